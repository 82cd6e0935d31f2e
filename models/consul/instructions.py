"""The text of a change for Consul, as JSON, which every version reads."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    format_json,
    nest,
    to_json_value,
)

_PLACES: Final = {
    ("raft-multiplier",): ("performance", "raft_multiplier"),
    ("dns-config", "service-ttl"): ("dns_config", "service_ttl", "*"),
}
"""The options whose path in Consul's file is not that in a design."""


class _ConsulRenderer(Renderer):
    """Consul, which rejects a duration without a suffix, except for ``min_ttl``."""

    file = "consul.json"
    separator = "_"
    unit = ""
    units: ClassVar = {"min-ttl": "s"}
    members = ("servers",)
    joining = (
        'start the agent on {hosts} with "server": true and the other servers in retry_join, one '
        "at a time and while a majority is up"
    )
    leaving = "then run consul leave on the old server {hosts}"
    advice: ClassVar = {
        "external-nodes": "register the master, {value}, as a node without an agent "
        "(PUT /v1/catalog/register)",
        "exit-code": "make the script of the check exit with {value} when it fails",
        "script": "rewrite the script of the check as the variant {value} of docs/models/consul.md",
    }
    risks: ClassVar = {"timeout": "an instance that answers later than {value} leaves DNS"}

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if not change.is_new:
            yield from super().change_members(change)
            return
        servers = [*change.hosts]
        lines = format_json(
            {"server": True, "bootstrap_expect": len(servers), "retry_join": servers}
        )
        text = f"in {self.file} {change.where}; on all other hosts, only retry_join"
        yield Step(text, lines, self.file)

    def write(self, change: BlockChange) -> Iterator[Step]:
        agent: list[tuple[Path, object]] = []
        checks: dict[str, dict[str, object]] = {}
        for path, value in change.values.items():
            if path[-1] in ("of", "name", "latency"):
                continue
            written = to_json_value(self.value(path, value))
            if path[0] != "services":
                keys = (key.replace("gossip", "gossip_lan").replace("-", "_") for key in path)
                agent.append((_PLACES.get(path, tuple(keys)), written))
            elif path[-1] == "service-ttl":
                agent.append((("dns_config", "service_ttl", path[1]), written))
            else:
                checks.setdefault(path[1], {})[self.name(path)] = written
        if agent:
            text = f"merge into {self.file} of every agent, then {self.activation}"
            yield Step(text, format_json(nest(agent)), self.file)
        for service, check in checks.items():
            text = f"in the check of the service {service} on each of its hosts, then consul reload"
            content = check
            if ("services", service, "of") in change.values:
                url = {"http": "http://127.0.0.1:PORT/HEALTH"}
                content = {"service": {"name": service, "check": url | check}}
                text = f"in a new file of the agent on each host of {service}, then consul reload"
            yield Step(text, format_json(content), "service.json")


RENDERER: Final = _ConsulRenderer()
