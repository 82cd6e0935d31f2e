"""The HAProxies of a world: what they check, and how applications connect through them."""

from __future__ import annotations

from collections.abc import Callable

from sengu.models.application.application import Application
from sengu.models.application.call import Addressed
from sengu.models.application.spec import StoreUseSpec
from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.network.connection import End, Port
from sengu.models.base.network.resolution import Resolution, via_proxy
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.store import Store
from sengu.models.base.system import Lane
from sengu.models.haproxy.proxy import CheckedServer, Haproxy, Listen
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec


class Proxies:
    """All HAProxies, by host; a section is the same on each host of its block."""

    def __init__(self, ground: Infrastructure, behind: BuildContext) -> None:
        """Start them in the steady state; what they check is there."""
        self.by_host: dict[str, Haproxy] = {}
        self.sections: dict[str, list[Listen]] = {}
        self.behind = behind
        for _, spec in sorted(ground.design.haproxy.items()):
            for host in spec.hosts:
                self._start(ground, spec, host)

    def _ports(self, section: ListenSpec) -> dict[str, Port]:
        """Return what answers the checks of a section, by the address of each server."""
        if section.of in self.behind.applications:
            group = self.behind.applications[section.of]
            return {one.process.path: one for one in group}
        manager = self.behind.managers[section.of]
        servers = manager.store.servers
        return {address: manager.health_port(address, section.check) for address in servers}

    def _start(self, ground: Infrastructure, spec: HaproxySpec, host: str) -> None:
        process = ground.table.make("haproxy", host, spec.restart)
        sections = {
            name: Listen(
                process,
                name,
                tuple(
                    CheckedServer(process, ground.network, spec, name, address, port)
                    for address, port in self._ports(section).items()
                ),
            )
            for name, section in sorted(spec.listen.items())
        }
        process.start()
        self.by_host[host] = Haproxy(process, sections)
        for name, section in sections.items():
            self.sections.setdefault(name, []).append(section)

    @property
    def lanes(self) -> list[Lane]:
        """Their lanes in a timeline."""
        return [_lane_of(one) for _, one in sorted(self.by_host.items())]

    @property
    def remembered(self) -> None:
        """Nothing: health checks have refreshed all their state."""

    def near(self, name: str, host: str) -> Listen:
        """Return the section of that name on a host, or else on the first one that has it."""
        found = self.sections[name]
        return next((one for one in found if one.process.host.name == host), found[0])


def connects_through(
    section: Listen, store: Store, client: End, use: StoreUseSpec
) -> Callable[[], Resolution]:
    """Return how an instance finds servers of a store through a section of HAProxy."""
    proxy = section.process

    def find() -> Resolution:
        lines = section.used
        servers = tuple(store.servers[line.address] for line in lines)
        return Resolution(servers, shares=section.shares, relays=lines, proxy=proxy)

    return via_proxy(proxy, client, use.connect_timeout, find)


def passed_on(
    section: Listen, instances: tuple[Application, ...]
) -> Callable[[], tuple[Addressed, ...]]:
    """Return to which instances a section of HAProxy passes requests on, and how many."""
    by_address = {one.process.path: one for one in instances}

    def find() -> tuple[Addressed, ...]:
        pairs = zip(section.used, section.shares, strict=True)
        return tuple(
            Addressed(by_address[line.address], share, section.process) for line, share in pairs
        )

    return find


def _lane_of(haproxy: Haproxy) -> Lane:
    """Return the lane of a HAProxy: whether each of its sections has a server."""

    def state() -> str:
        return "servers up" if all(one.used for one in haproxy.sections.values()) else "no server"

    return Lane.of(haproxy.process, "haproxy", state)
