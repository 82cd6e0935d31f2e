"""The text of a change for Consul, in the format of the user's files: HCL or JSON."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import PurePath
from typing import Any, ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    caution,
    format_json,
    nest,
    require,
    to_json_value,
)
from sengu.models.base.places import Place, find_places, format_places
from sengu.models.consul.config.reader import CONSUL_FILES
from sengu.models.consul.config.services import registrations
from sengu.models.consul.spec import RELEASES

_PLACES: Final = {
    ("raft-multiplier",): ("performance", "raft_multiplier"),
    ("dns-config", "service-ttl"): ("dns_config", "service_ttl", "*"),
}
"""The options whose path in Consul's file is not that in a design."""

_FAILS_EARLY_READS: Final = RELEASES.since("1.2.3")
"""Source: https://github.com/hashicorp/consul/pull/4554."""


class _ConsulRenderer(Renderer):
    """Consul, which rejects a duration without a suffix, except for ``min_ttl``."""

    file = "consul.json"
    separator = "_"
    unit = ""
    units: ClassVar = {"min-ttl": "s"}
    members = ("servers",)
    joining = "Consul on {hosts} is a server, and a voter"
    leaving = "the server on {hosts} has left the Raft configuration"
    procedure = (
        "https://github.com/hashicorp/consul/blob/091e247b20/website/source/docs/guides/"
        "servers.html.md"
    )
    advice: ClassVar = {
        "external-nodes": "the master, {value}, is registered as a node without an agent "
        "(PUT /v1/catalog/register)",
        "exit-code": "the script of the check exits with {value} when it fails",
        "script": "the script of the check is the variant {value} of docs/models/consul.md",
    }
    risks: ClassVar = {
        "timeout": "an instance that answers later than {value} leaves DNS",
        "probe-interval": "packet loss or load can mark a live member as failed",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if change.is_new:
            state = f"Consul servers run {change.where}, and an agent on every other host"
            yield require(state, self.procedure)
        else:
            yield from super().change_members(change)

    def write(self, change: BlockChange) -> Iterator[Step]:
        is_stale = change.values.get(("dns-config", "allow-stale"))
        if is_stale and not _FAILS_EARLY_READS.applies_to(change.version):
            yield caution("before 1.2.3, a restarted server can give empty answers")
        agent: dict[Path, object] = {}
        checks: dict[str, dict[str, object]] = {}
        for path, value in change.values.items():
            if path[-1] in ("of", "name", "latency"):
                continue
            written = to_json_value(self.value(path, value))
            if path[0] != "services":
                keys = (key.replace("gossip", "gossip_lan").replace("-", "_") for key in path)
                agent[_PLACES.get(path, tuple(keys))] = written
            elif path[-1] == "service-ttl":
                agent["dns_config", "service_ttl", path[1]] = written
            else:
                checks.setdefault(path[1], {})[self.name(path)] = written
        if agent:
            text = "in {} for every agent; needs a restart, during which its host has no Consul DNS"
            places = _locate_agent_options(change, agent)
            yield from _edit(text, nest(agent.items()), places, self.file)
        for service, check in checks.items():
            if ("services", service, "of") in change.values:
                options = ", ".join(f"{name} {value}" for name, value in check.items())
                yield require(f"each host of {service} registers it, with an HTTP check: {options}")
                continue
            text = f"in the check of the service {service} in {{}}; {self.activation}"
            yield from _edit(text, check, _locate_checks(change, service, check), "service.json")


def _locate_agent_options(change: BlockChange, paths: Iterable[Path]) -> list[Place]:
    """Return the lines that set some options, and the agents' files if one of them is not set."""
    files = [c.root for c in change.deployment.of(CONSUL_FILES)] if change.deployment else []
    places = []
    for path in paths:
        marks = [line.mark for file in files if (line := file.at(*path))]
        places += [Place(mark.source, mark.line) for mark in marks] or [
            Place(file.mark.source)
            for file in files
            if {line.words[0] for line in file.inside} - {"service", "services", "check", "checks"}
        ]
    return places


def _locate_checks(change: BlockChange, service: str, names: Iterable[str]) -> list[Place]:
    """Return the places of some options in the checks of a service."""
    configs = change.deployment.of(CONSUL_FILES) if change.deployment else []
    own = (each for each in registrations(configs) if each.name == service)
    checks = [check for registration in own for check in registration.checks]
    return [place for name in names for place in find_places(checks, name)]


def _edit(text: str, content: Mapping[str, Any], places: list[Place], file: str) -> Iterator[Step]:
    """Yield some options once for each format among their files; ``text`` takes the places."""
    for is_hcl in (True, False):
        own = [place for place in places or [Place(file)] if place.file.endswith(".hcl") == is_hcl]
        if own:
            lines = _format_hcl(content) if is_hcl else format_json(content)
            yield Step(text.format(format_places(own)), lines, PurePath(own[0].file).name)


def _format_hcl(content: Mapping[str, Any]) -> tuple[str, ...]:
    lines: list[str] = []
    for key, value in content.items():
        name = key if key.isidentifier() else json.dumps(key)
        if isinstance(value, dict):
            lines += [f"{name} {{", *(f"  {line}" for line in _format_hcl(value)), "}"]
        else:
            lines.append(f"{name} = {json.dumps(value)}")
    return tuple(lines)


RENDERER: Final = _ConsulRenderer()
