"""The text of a change for Consul, in the format of the user's files: HCL or JSON."""

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import PurePath
from typing import Any, ClassVar, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
    caution,
    format_json,
    nest,
    require,
    to_json_value,
)
from sengu.experiments.config_files.base.places import FilePlace, find_places, format_places
from sengu.experiments.config_files.base.targets import HostState
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.consul.services import registrations
from sengu.models.base.spec.quantities import file_key
from sengu.models.consul.spec import FIRST_RELEASE, RELEASES

_PLACES: Final = {
    ("raft-multiplier",): ("performance", "raft_multiplier"),
    ("dns-config", "service-ttl"): ("dns_config", "service_ttl", "*"),
}
"""The options whose path in Consul's file is not that in a design."""

_REGISTRATION_KEYS: Final = frozenset({"service", "services", "check", "checks"})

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
        "external-nodes": "the master, {value}, is registered as the node {key}, without an agent "
        "(PUT /v1/catalog/register)",
        "exit-code": "the script of the check exits with {value} when it fails",
        "down-exit-code": "the script of the check exits with {value} when Redis is down",
        "script": "the script of the check is the variant {value} of docs/models/consul.md",
    }
    title = "Consul"
    releases = RELEASES
    first_releases: ClassVar = {file_key(name): first for name, first in FIRST_RELEASE.items()}
    risks: ClassVar = {
        "timeout": "an instance that answers later than {value} leaves DNS",
        "probe-interval": "packet loss or load can mark a live member as failed",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if change.is_new:
            clients = [host for host in change.design.hosts if host not in change.hosts]
            state = f"Consul servers run {change.where}"
            yield require(state, self.procedure, targets=change.member_targets)
        else:
            clients = [host for host in change.removed if host not in change.hosts]
            yield from super().change_members(change)

        if clients:
            state = f"Consul runs as a client agent on {', '.join(clients)}"
            yield require(state, targets=HostState.AGENT.on("consul", clients))

    def write(self, change: BlockChange) -> Iterator[Step]:
        allows_stale = change.values.get(("dns-config", "allow-stale"))
        if allows_stale and not _FAILS_EARLY_READS.applies_to(change.version):
            yield caution("before 1.2.3, a restarted server can give empty answers")

        agent: dict[Path, object] = {}
        checks: dict[str, dict[str, object]] = {}
        for path, value in change.values.items():
            if path[-1] in ("of", "name", "latency"):
                continue
            written = to_json_value(self.value(path, value))
            if path[0] != "services":
                agent[_to_agent_path(path)] = written
                continue

            service = path[1]
            if path[-1] == "service-ttl":
                agent["dns_config", "service_ttl", service] = written
            else:
                check = checks.setdefault(service, {})
                check[self.name(path)] = written

        if agent:
            text = "in {} for every agent; needs a restart, during which its host has no Consul DNS"
            places = _locate_agent_options(change, agent)
            yield from _edit(text, nest(agent.items()), places, self.file)

        for service, check in checks.items():
            is_new_service = ("services", service, "of") in change.values
            if is_new_service:
                yield _describe_service(change, service, check)
            else:
                text = f"in the check of the service {service} in {{}}; {self.activation}"
                places = _locate_checks(change, service, check)
                yield from _edit(text, check, places, "service.json")


def _describe_service(change: BlockChange, name: str, check: Mapping[str, object]) -> Step:
    """Return the registration of a new service, which is that of an application."""
    service = change.new.services[name]
    if service.check:
        raise MissingTextError("the script of a new check")

    hosts = dict.fromkeys(change.design.applications[service.of].instances.values())
    options = ", ".join(f"{key} {value}" for key, value in check.items())
    return require(
        f"Consul's agent on {', '.join(hosts)} registers the service {name} for {service.of}, "
        f"with an HTTP check: {options}",
        targets=HostState.LISTED.on(f"consul.services.{name}", hosts),
    )


def _to_agent_path(path: Path) -> Path:
    """Return the path in Consul's file of a design's option."""
    keys = (key.replace("gossip", "gossip_lan").replace("-", "_") for key in path)
    return _PLACES.get(path, tuple(keys))


def _locate_agent_options(change: BlockChange, paths: Iterable[Path]) -> list[FilePlace]:
    """Return the lines that set some options, and the agents' files if one of them is not set."""
    configs = change.deployment.of(CONSUL_FILES) if change.deployment else []
    roots = [config.root for config in configs]

    places = []
    for path in paths:
        lines = [root.at(*path) for root in roots]
        marks = [line.mark for line in lines if line]
        if marks:
            places += [FilePlace(mark.source, mark.line) for mark in marks]
        else:
            places += [FilePlace(root.mark.source) for root in roots if _has_agent_options(root)]
    return places


def _has_agent_options(root: Directive) -> bool:
    return any(line.words[0] not in _REGISTRATION_KEYS for line in root.inside)


def _locate_checks(change: BlockChange, service: str, names: Iterable[str]) -> list[FilePlace]:
    """Return the places of some options in the checks of a service."""
    configs = change.deployment.of(CONSUL_FILES) if change.deployment else []
    checks: list[Directive] = []
    for registration in registrations(configs):
        if registration.name == service:
            checks += registration.checks

    return [*find_places(checks, name) for name in names]


def _edit(
    text: str, content: Mapping[str, Any], places: list[FilePlace], file: str
) -> Iterator[Step]:
    """Yield some options once for each format among their files; ``text`` takes the places."""
    places = places or [FilePlace(file)]
    for is_hcl in (True, False):
        in_format = [place for place in places if place.file.endswith(".hcl") == is_hcl]
        if not in_format:
            continue

        lines = _format_hcl(content) if is_hcl else format_json(content)
        file_name = PurePath(in_format[0].file).name
        yield Step(text.format(format_places(in_format)), lines, file_name)


def _format_hcl(content: Mapping[str, Any]) -> tuple[str, ...]:
    lines: list[str] = []
    for key, value in content.items():
        name = key if key.isidentifier() else json.dumps(key)
        if isinstance(value, dict):
            lines.append(f"{name} {{")
            lines += [f"  {line}" for line in _format_hcl(value)]
            lines.append("}")
        else:
            lines.append(f"{name} = {json.dumps(value)}")
    return tuple(lines)


RENDERER: Final = _ConsulRenderer()
