"""Small Redis worlds for tests, with one server per host and an adjustable write rate."""

from collections.abc import Callable

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.branches import Head
from sengu.models.base.stores.replicated_data import WriteMeter
from sengu.models.redis.history import History
from sengu.models.redis.replication import Replication
from sengu.models.redis.server import RedisServer
from sengu.models.redis.spec import RedisSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch
from tests.support.server_worlds import Clients, ServerWorld

RATE_PER_S = 100.0


class AckCounter:
    """Counts the writes that one server has acknowledged to its clients."""

    def __init__(self, server: RedisServer, clients: Clients) -> None:
        self.server, self.clients = server, clients
        self.count, self.rate_per_s, self.since_ns = 0.0, 0.0, 0
        path = f"test/{server.address}/acknowledged"
        Watch(server.kernel, path, self._get_accepted_rate, self.change, initial=0.0)

    def _get_accepted_rate(self) -> float:
        return self.clients.rate_per_s if self.server.accepts_writes else 0.0

    def change(self, rate_per_s: float) -> None:
        """Accumulate the writes so far, and continue at a new rate."""
        now = self.server.kernel.now
        self.count += self.rate_per_s * to_seconds(now - self.since_ns)
        self.rate_per_s, self.since_ns = rate_per_s, now

    def count_so_far(self) -> float:
        """Return the number of writes acknowledged so far."""
        self.change(self.rate_per_s)
        return self.count


class RedisWorld(ServerWorld):
    """``count`` servers on r1, r2, ...; r1 is the master and has all the clients."""

    def __init__(
        self,
        count: int = 3,
        spec: RedisSpec | None = None,
        *,
        engine: Engine = "fast",
        seed: int = 1,
        delay_s: float = 50e-6,
        supervisor_s: float | None = 1.0,
        boot_s: float = 30.0,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = [f"r{number}" for number in range(1, count + 1)]
        hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in names}
        sites = dict.fromkeys(names, "dc")
        self.network = Network(
            self.kernel, sites, lambda *_: from_seconds(delay_s), lambda *_: Fixed(0.2)
        )
        self.history = History()
        self.servers: dict[str, RedisServer] = {}
        self.links: dict[str, Replication] = {}
        self.clients: dict[str, Clients] = {}
        supervisor = None if supervisor_s is None else Fixed(supervisor_s)
        for name, host in hosts.items():
            process = Process(
                self.kernel, f"redis@{name}", host, supervisor=supervisor, boot=Fixed(boot_s)
            )
            options = spec if spec is not None else RedisSpec(save="")
            self.servers[name] = server = RedisServer(process, options, self.history, self.network)
            if name != "r1":
                server.saved_role, server.saved_master = "slave", self.servers["r1"]
            self.links[name] = Replication(server)
            self.clients[name] = Clients(self.kernel, f"clients/{name}")
        self._settle()
        self.acknowledged = [
            AckCounter(server, self.clients[name]) for name, server in self.servers.items()
        ]
        self.write("r1", RATE_PER_S)

    def _settle(self) -> None:
        for name, server in self.servers.items():
            server.group = tuple(self.servers.values())
            self.links[name].links = tuple(self.links.values())
            clients = self.clients[name]
            WriteMeter(server, lambda clients=clients: clients.rate_per_s)  # type: ignore[misc]
            server.process.start()
        for link in self.links.values():
            link.settle()

    def __getitem__(self, name: str) -> RedisServer:
        return self.servers[name]

    def do(self, call: Callable[[], object]) -> None:
        """Call ``call`` and settle the kernel, as at the end of an event."""
        call()
        self.kernel.settle()

    def acked_writes(self) -> float:
        """Return how many writes were ever acknowledged."""
        return sum(counter.count_so_far() for counter in self.acknowledged)

    def count_stored_writes(self) -> float:
        """Return the number of distinct writes that exist in memory or on disk anywhere."""
        seen: list[Head] = []
        total = 0.0
        for server in self.servers.values():
            head = server.recoverable_head()
            shared = max(
                (self.history.count_shared_writes(head, other) for other in seen), default=0.0
            )
            total += max(0.0, head.offset - shared)
            seen.append(head)
        return total
