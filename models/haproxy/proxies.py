"""The HAProxy instances of a world: what they check, and how applications use them."""

from collections.abc import Callable

from sengu.models.application.application import Application
from sengu.models.application.dialing import BackendShare
from sengu.models.application.spec import StoreUseSpec
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.connection import End, Port
from sengu.models.base.network.resolution import Resolution, make_proxy_resolver
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.store import Store
from sengu.models.base.system import Lane
from sengu.models.haproxy.proxy import CheckedServer, Haproxy, Listen
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec


class Proxies:
    """All HAProxy instances by host. A section is identical on each host of its block."""

    def __init__(self, infra: Infrastructure, context: BuildContext) -> None:
        """Start the instances in their steady state. Their backends must already exist."""
        self.by_host: dict[str, Haproxy] = {}
        self.sections: dict[str, list[Listen]] = {}
        self.context = context
        for _, spec in sorted(infra.design.haproxy.items()):
            for host in spec.hosts:
                self._start(infra, spec, host)

    def _ports(self, section: ListenSpec) -> dict[str, Port]:
        """Return the ports that answer the checks of a section, by server address."""
        if section.of in self.context.applications:
            group = self.context.applications[section.of]
            return {instance.process.path: instance for instance in group}
        manager = self.context.managers[section.of]
        servers = manager.store.servers
        return {address: manager.health_port(address, section.check) for address in servers}

    def _start(self, infra: Infrastructure, spec: HaproxySpec, host: str) -> None:
        process = infra.table.make("haproxy", host, spec.restart, spec.start_at_boot)
        sections = {
            name: Listen(
                process,
                name,
                tuple(
                    CheckedServer(process, infra.network, spec, name, address, port)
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
        """The timeline lane of each instance."""
        return [_build_lane(proxy) for _, proxy in sorted(self.by_host.items())]

    @property
    def retained_state(self) -> None:
        """Always None: health checks refresh all state, so nothing persists after an incident."""

    def nearest_section(self, name: str, host: str) -> Listen:
        """Return the named section on ``host``, or else on the first host that has it."""
        sections = self.sections[name]
        return next(
            (section for section in sections if section.process.host.name == host), sections[0]
        )


def store_resolver(
    section: Listen, store: Store, client: End, use: StoreUseSpec
) -> Callable[[], Resolution]:
    """Return the function by which an instance finds a store's servers through a section."""
    proxy = section.process

    def resolve() -> Resolution:
        lines = section.active_servers
        servers = tuple(store.servers[line.address] for line in lines)
        return Resolution(servers, shares=section.shares, relays=lines, proxy=proxy)

    return make_proxy_resolver(proxy, client, use.connect_timeout, resolve)


def backend_resolver(
    section: Listen, instances: tuple[Application, ...]
) -> Callable[[], tuple[BackendShare, ...]]:
    """Return the function that lists the backends of a section, with their shares of requests."""
    by_address = {instance.process.path: instance for instance in instances}

    def resolve() -> tuple[BackendShare, ...]:
        pairs = zip(section.active_servers, section.shares, strict=True)
        return tuple(
            BackendShare(by_address[line.address], share, section.process) for line, share in pairs
        )

    return resolve


def _build_lane(haproxy: Haproxy) -> Lane:
    """Return the timeline lane of an HAProxy: whether every section has a server that is up."""

    def state() -> str:
        return (
            "servers up"
            if all(section.active_servers for section in haproxy.sections.values())
            else "no server"
        )

    return Lane.of(haproxy.process, "haproxy", state)
