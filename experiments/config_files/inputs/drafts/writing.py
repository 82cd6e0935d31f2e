"""Format a draft as YAML that reads like a hand-written file.

Provenance and assumptions come first; every other value has its file and line in a comment. The
text is generated directly, because YAML libraries can neither align comments nor choose which
mappings fit on one line.
"""

import json
import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from sengu.experiments.config_files.assembly.draft import Draft, strip_origins
from sengu.experiments.config_files.assembly.summary import DeploymentSummary
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.inputs.drafts.sites import assign_sites
from sengu.experiments.spec.scalars import parse_plain_scalar
from sengu.models.base.spec.assumed import BOOT, NETWORK, RATE, RESTART_DELAY, TIMEOUTS
from sengu.models.base.spec.host_ranges import MIN_RANGE_HOSTS, compress_table, natural_key
from sengu.models.base.spec.quantities import NAME_PATTERN, printable
from sengu.models.base.spec.sourced import (
    ASSUMED_HOSTS,
    DRAFT_FORMAT,
    RESTART,
    SOURCES_HEADING,
    Sourced,
    as_name,
)
lazy from sengu.experiments.spec.absences import list_absences

_WIDTH: Final = 98
_MAX_INLINE: Final = 60
"""The maximum width of an inline mapping, and of a line that comments are aligned to."""

_PLAIN: Final = re.compile(r"[&*]?[A-Za-z0-9][\w./%@ -]*")
"""Text that needs no quotes unless it is a number. & and * are YAML's anchor and alias."""

_NOT_SET: Final = "not set in any file"


_HEADER: Final = """\
# Made from {names}. Save it as my-design.yaml, then run:
#   sengu faults my-design.yaml                       what happens when each part fails
#   sengu run my-design.yaml --profile evidence-2026  annual downtime
title: {title}

{provenance}
# Assumed: no configuration file states these values. Replace them with your own.
"""


def format_draft(draft: Draft, title: str) -> str:
    """Return the text of a drafted design."""
    names = [draft.label(config.name) for config in draft.deployment.configs]
    assumed = _assumptions(draft)
    blocks = assumed | draft.blocks
    if not draft.outline:
        blocks = _add_absences(blocks)

    assumptions = _format_blocks({key: blocks[key] for key in assumed})
    head = _HEADER.format(
        names=printable(", ".join(dict.fromkeys(names))),
        title=title,
        provenance="".join(f"{line}\n" for line in _provenance(draft)),
    )

    from_files = _format_blocks({key: blocks[key] for key in blocks if key not in assumed})
    return f"{head}{assumptions}\n{SOURCES_HEADING}\n{from_files}"


def _add_absences(blocks: dict[str, Any]) -> dict[str, Any]:
    """Return the blocks with a value for each typical setting that the files lack."""
    for path, value in list_absences(strip_origins(blocks)):
        blocks = _insert(blocks, path, value)
    return blocks


def _insert(block: Any, path: Sequence[str], value: Any) -> Any:
    """Return a copy of a block with a new value. A block with an origin is written on one line."""
    if isinstance(block, Sourced):
        inner = _insert(block.value, path, value)
        return Sourced(strip_origins(inner), block.origin)

    key, *rest = path
    child = _insert(block[key], rest, value) if rest else Sourced(value, _NOT_SET)
    return {**block, key: child}


def _provenance(draft: Draft) -> Iterator[str]:
    """Yield the lines of the ``provenance`` block. Call this after all hosts are placed."""
    summary = DeploymentSummary(draft)
    not_simulated = draft.list_unsimulated()
    lists = {
        "read": summary.read,
        "uncertain": summary.uncertain,
        "guessed": summary.guesses,
        "not-simulated": not_simulated,
        "doubts": dict.fromkeys(draft.doubts),
    }

    yield "provenance:  # Check this first. Delete an entry once you have corrected the design."
    for key, items in lists.items():
        if items:
            yield f"  {key}:"
        for item in items:
            # YAML folds a line break in a scalar into one space.
            yield from textwrap.wrap(
                _format_inline(" ".join(printable(item).split())),
                _WIDTH,
                initial_indent="  - ",
                subsequent_indent="    ",
                break_on_hyphens=False,
                break_long_words=False,
            )
    yield f"  assumed-hosts: {_format_inline(sorted(draft.assumed_hosts, key=natural_key))}"
    yield f"  format: {DRAFT_FORMAT}"


def _proxy_hosts(draft: Draft) -> list[str]:
    """Return the hosts of redundant MySQL proxies that have local clients and no virtual IP."""
    if "keepalived" in draft.blocks:
        return []

    keys = ["mysql-router", "proxysql"]
    if "galera" in draft.blocks:
        keys.append("haproxy")

    for key in keys:
        for proxy in draft.blocks.get(key, {}).values():
            hosts: list[str] = proxy["hosts"].value
            if len(hosts) > 1:
                return hosts
    return []


def _assumptions(draft: Draft) -> dict[str, Any]:
    """Return the assumed blocks: sites, delays, and an application that uses each store."""
    # The application's hosts are added to the draft first, so that they get a site too.
    candidates = _proxy_hosts(draft)[: len(ASSUMED_HOSTS)] or ASSUMED_HOSTS
    app_hosts = draft.client_hosts or [draft.host(host) for host in candidates]
    instances = {f"app{number}": host for number, host in enumerate(app_hosts, 1)}

    return {
        "hosts": compress_table(_build_hosts(draft), MIN_RANGE_HOSTS),
        "network": NETWORK,
        "applications": _build_applications(draft, instances),
    }


def _build_hosts(draft: Draft) -> dict[str, Any]:
    """Return the ``hosts`` block, with a comment on each assumed host."""
    sites = assign_sites(draft)
    assumed = draft.assumed_hosts

    hosts: dict[str, Any] = {}
    for host in sorted(draft.hosts, key=natural_key):
        options: dict[str, Any] = {"site": sites[host], "boot": BOOT}
        if host in draft.pods:
            options["pod"] = "yes"
            if draft.pods[host]:
                options["hands-over"] = draft.pods[host]
        options |= _aliases(draft, host)
        hosts[host] = Sourced(options, "not mentioned in any file") if host in assumed else options
    return hosts


def _build_applications(draft: Draft, app_instances: Mapping[str, str]) -> dict[str, Any]:
    """Return the ``applications`` block: the assumed client, and each service that it calls."""
    anchor = RESTART.removeprefix("*")
    app: dict[str, Any] = {"instances": app_instances, "restart": f"&{anchor} {RESTART_DELAY}"}

    if draft.stores:
        app["stores"] = {}
        for name, use in draft.stores.items():
            timeouts = {} if "client" in use else _TIMEOUTS
            app["stores"][name] = _DEFAULT_STORE_OPTIONS | timeouts | use

    if draft.services:
        app["calls"] = {
            name: {
                "resolver": "consul",
                **draft.service_resolvers.get(name, {}),
                "request-rate": RATE,
            }
            for name in draft.services
        }

    applications = {"app": app}
    for name, service_hosts in draft.services.items():
        instances = {f"{name}{number}": host for number, host in enumerate(service_hosts, 1)}
        applications[name] = {"instances": instances, "traffic": "internal", "restart": RESTART}
    return applications


def _aliases(draft: Draft, host: str) -> dict[str, list[str]]:
    """Return the other names that the files use for a host."""
    others = []
    for alias in draft.machines.words(host):
        is_name = re.fullmatch(NAME_PATTERN, alias) and not is_placeholder(alias)
        if is_name and as_name(alias) != host and host not in alias:
            others.append(alias)
    return {"also": others} if others else {}


_DEFAULT_STORE_OPTIONS: Final = {
    "resolver": "fixed",
    "write-rate": RATE,
}
_TIMEOUTS: Final = {
    key: Sourced(value, "assumed; delete this line if you set client")
    for key, value in TIMEOUTS.items()
}


def _format_blocks(blocks: Mapping[str, Any]) -> str:
    """Format blocks as YAML, with the comments of each block aligned."""
    text = ""
    for key, block in blocks.items():
        lines = [*_format_lines(key, block, "")]
        ends = [len(line) for line, origin in lines if origin and len(line) <= _MAX_INLINE]
        column = max(ends, default=0)

        for line, origin in lines:
            text += f"{line.ljust(column)}  # {origin}\n" if origin else f"{line}\n"
    return text


def _format_lines(key: str, item: Any, indent: str) -> Iterator[tuple[str, str]]:
    """Yield each line with its comment."""
    sourced = item if isinstance(item, Sourced) else Sourced(item, "")
    value = sourced.value
    is_top_level = not indent

    if isinstance(value, Mapping) and (is_top_level or (not sourced.origin and _is_large(value))):
        yield f"{indent}{_format_inline(key)}:", sourced.origin
        for inner, child in value.items():
            yield from _format_lines(inner, child, f"{indent}  ")
    else:
        yield f"{indent}{_format_inline(key)}: {_format_inline(value)}", sourced.origin


def _is_large(value: Mapping[str, Any]) -> bool:
    is_nested = any(isinstance(child, (Mapping, Sourced)) for child in value.values())
    return is_nested or len(_format_inline(value)) > _MAX_INLINE


def _format_inline(value: Any) -> str:
    match value:
        case Mapping():
            pairs = (
                f"{_format_inline(key)}: {_format_inline(child)}" for key, child in value.items()
            )
            return f"{{{', '.join(pairs)}}}"
        case list():
            return f"[{', '.join(map(_format_inline, value))}]"
        case None:
            return "null"
        case bool():
            return "yes" if value else "no"
        case str():
            return value if _is_plain(value) else json.dumps(value, ensure_ascii=False)
        case _:
            return str(value)


def _is_plain(value: str) -> bool:
    """Return whether YAML reads a value as text without quotes."""
    try:
        return _PLAIN.fullmatch(value) is not None and isinstance(parse_plain_scalar(value), str)
    except ValueError:  # such as 010, which some YAML parsers read as octal
        return False
