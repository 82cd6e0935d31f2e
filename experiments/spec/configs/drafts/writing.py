"""Format a draft as YAML that reads like a hand-written file.

Provenance and assumptions come first; every other value has its file and line in a comment. The
text is generated directly, because YAML libraries can neither align comments nor choose which
mappings fit on one line.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterator, Mapping
from typing import Any, Final

from sengu.experiments.spec.configs.drafts.sites import assign_sites
from sengu.experiments.spec.scalars import parse_plain_scalar
from sengu.models.assembly.configs.draft import Draft
from sengu.models.assembly.configs.summary import Summary
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.sourced import ASSUMED_HOSTS, RESTART, Sourced, as_name
from sengu.models.base.spec.assumed import BOOT, NETWORK, RATE, RESTART_DELAY, TIMEOUTS
from sengu.models.base.spec.host_ranges import MIN_RANGE_HOSTS, compress_table, natural_key
from sengu.models.base.spec.quantities import NAME_PATTERN, printable

_WIDTH: Final = 98
_MAX_INLINE: Final = 60
"""The maximum width of an inline mapping, and of a line that comments are aligned to."""

_PLAIN: Final = re.compile(r"[&*]?[A-Za-z0-9][\w./%@ -]*")
"""Text that needs no quotes unless it is a number. & and * are YAML's anchor and alias."""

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
    assumptions = _format_blocks(_assumptions(draft))
    head = _HEADER.format(
        names=printable(", ".join(dict.fromkeys(names))),
        title=title,
        provenance="".join(f"{line}\n" for line in _provenance(draft)),
    )
    from_files = "# From your files; each comment gives the source.\n" + _format_blocks(
        draft.blocks
    )
    return f"{head}{assumptions}\n{from_files}"


def _provenance(draft: Draft) -> Iterator[str]:
    """Yield the lines of the ``provenance`` block. Call this after all hosts are placed."""
    summary, not_simulated = Summary(draft), draft.list_unsimulated()
    lists = {
        "read": summary.read,
        "uncertain": summary.uncertain,
        "guessed": summary.guesses,
        "not-simulated": not_simulated,
        "doubts": dict.fromkeys(draft.doubts),
    }
    yield "provenance:  # Check this first. Delete an entry once you have corrected the design."
    for key, items in lists.items():
        yield from [f"  {key}:"] * bool(items)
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


def _proxy_hosts(draft: Draft) -> list[str]:
    """Return the hosts of redundant MySQL proxies that have local clients and no virtual IP."""
    blocks = ["mysql-router", "proxysql", *["haproxy"] * ("galera" in draft.blocks)]
    host_lists = (
        proxy["hosts"].value for key in blocks for proxy in draft.blocks.get(key, {}).values()
    )
    redundant: list[str] = next((hosts for hosts in host_lists if len(hosts) > 1), [])
    return [] if "keepalived" in draft.blocks else redundant


def _assumptions(draft: Draft) -> dict[str, Any]:
    """Return the assumed blocks: sites, delays, and an application that uses each store."""
    client_hosts = zip(ASSUMED_HOSTS, _proxy_hosts(draft) or ASSUMED_HOSTS, strict=False)
    app_hosts = draft.client_hosts or [draft.host(host) for _, host in client_hosts]
    instances = {f"app{number}": host for number, host in enumerate(app_hosts, 1)}
    sites = assign_sites(draft)
    pods = {
        host: {"pod": "yes", **({"hands-over": handover} if handover else {})}
        for host, handover in draft.pods.items()
    }
    hosts = {
        host: {"site": sites[host], "boot": BOOT, **pods.get(host, {}), **_aliases(draft, host)}
        for host in sorted(draft.hosts, key=natural_key)
    }
    assumed = draft.assumed_hosts
    marked = {
        host: Sourced(values, "not mentioned in any file") if host in assumed else values
        for host, values in hosts.items()
    }
    applications: dict[str, Any] = {
        "app": {"instances": instances, "restart": f"&{RESTART.removeprefix('*')} {RESTART_DELAY}"}
    }
    if draft.stores:
        uses = {
            name: _DEFAULT_STORE_OPTIONS | ({} if "client" in use else _TIMEOUTS) | use
            for name, use in draft.stores.items()
        }
        applications["app"]["stores"] = uses
    if draft.services:
        applications["app"]["calls"] = {
            name: {
                "resolver": "consul",
                **draft.service_resolvers.get(name, {}),
                "request-rate": RATE,
            }
            for name in draft.services
        }
    for name, service_hosts in draft.services.items():
        instances = {f"{name}{number}": host for number, host in enumerate(service_hosts, 1)}
        applications[name] = {"instances": instances, "traffic": "internal", "restart": RESTART}
    return {
        "hosts": compress_table(marked, MIN_RANGE_HOSTS),
        "network": NETWORK,
        "applications": applications,
    }


def _aliases(draft: Draft, host: str) -> dict[str, list[str]]:
    """Return the other names that the files use for a host."""
    names = (alias for alias in draft.machines.words(host) if re.fullmatch(NAME_PATTERN, alias))
    known = (alias for alias in names if not is_placeholder(alias))
    others = [alias for alias in known if as_name(alias) != host and host not in alias]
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
    if isinstance(value, Mapping) and (not indent or (not sourced.origin and _is_large(value))):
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
