"""Proxies that poll the servers for the writer and route clients to it: ProxySQL, MySQL Router."""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import End
from sengu.models.base.network.resolution import Resolution, make_proxy_resolver
from sengu.models.base.network.server import Relay
from sengu.models.base.stores.fronts import BuildContext
from sengu.models.base.stores.store import Store
from sengu.models.base.system import Lane
from sengu.sim.network import Network
from sengu.sim.state import Entity

if TYPE_CHECKING:
    from sengu.models.application.spec import StoreUseSpec


class _WriterRelay(Relay):
    removed_label: ClassVar[str] = "is not among the writers"


class RoutingProxy(Entity):
    """A proxy that routes to the writer. ``lines`` holds its relays, by server address."""

    monitor_name: ClassVar[str]
    """The name of the component that polls the servers."""
    process: Final[Process]
    end: Final[End]
    lines: Final[Mapping[str, Relay]]
    servers: Final[Mapping[str, Any]]

    def __init__(
        self,
        process: Process,
        store: Store,
        network: Network,
        state_command: str,
        *,
        refusal_ns: int,
        unreachable_ns: int,
    ) -> None:
        super().__init__(process.kernel, f"{process.path}/{self.monitor_name}")
        self.process, self.end, self.servers = process, End(process, network), store.servers
        waits = {"refusal_ns": refusal_ns, "unreachable_ns": unreachable_ns}
        self.lines = frozendict(
            {
                address: _WriterRelay(process, address, state_command, **waits)
                for address in store.servers
            }
        )
        process.program = self

    @property
    def target_addresses(self) -> tuple[str, ...]:
        """The addresses of the servers that new connections go to."""
        raise NotImplementedError

    @property
    def display_state(self) -> str:
        """The timeline label of the running proxy."""
        raise NotImplementedError

    def make_resolver(self, client: End, use: StoreUseSpec) -> Callable[[], Resolution]:
        """Return the lookup function of a client that connects through this proxy."""

        def find() -> Resolution:
            servers = tuple(self.servers[address] for address in self.target_addresses)
            relays = tuple(self.lines[address] for address in self.target_addresses)
            return Resolution(servers, relays=relays, proxy=self.process)

        return make_proxy_resolver(self.process, client, use.connect_timeout, find)

    def record_route(self) -> None:
        """Trace a change of routing."""
        self.process.record("leads-to", servers=" ".join(self.target_addresses))

    # Lifecycle ---------------------------------------------------------------------------------

    def settle(self) -> None:
        """Initialise the steady state."""

    def on_start(self) -> None:
        """Start without routes, until the first poll is answered."""
        raise NotImplementedError

    def on_stop(self) -> None:
        """Drop all connections."""
        raise NotImplementedError

    def on_resume(self, paused_ns: int) -> None:
        """Resume after a pause, with all connections intact."""


class RoutingProxies[P: RoutingProxy](dict[str, list[P]]):
    """The proxies of one kind, keyed by store name. ``lane`` is their kind of timeline lane."""

    def __init__(
        self,
        infra: Infrastructure,
        context: BuildContext,
        blocks: Mapping[str, Any],
        make: Callable[[Process, Any, Any, Network], P],
        program: str,
        lane: str,
    ) -> None:
        """Start all proxies in the steady state; ``make`` creates the program for a process.

        ``blocks`` are specs with ``hosts`` and ``restart``, such as a ``MySqlRouterSpec``.
        """
        super().__init__()
        self.lane = lane
        for name, spec in sorted(blocks.items()):
            self[name] = []
            for host in spec.hosts:
                process = infra.table.make(
                    program, host, spec.restart, spec.start_at_boot, group=name
                )
                proxy = make(process, spec, context.stores[name], infra.network)
                process.start()
                proxy.settle()
                self[name].append(proxy)

    def nearest_proxy(self, store: str, host: str) -> P:
        """Return the store's proxy on ``host``, or the store's first proxy if ``host`` has none."""
        proxies = self[store]
        return next((proxy for proxy in proxies if proxy.process.host.name == host), proxies[0])

    @property
    def lanes(self) -> list[Lane]:
        """The timeline lanes of the proxies."""

        def lane_of(proxy: P) -> Lane:
            return Lane.of(proxy.process, self.lane, lambda: proxy.display_state)

        return [lane_of(proxy) for proxies in self.values() for proxy in proxies]

    @property
    def retained_state(self) -> dict[str, list[tuple[str, ...]]]:
        """The current routes of each proxy."""
        return {
            name: [proxy.target_addresses for proxy in proxies] for name, proxies in self.items()
        }
