"""Small PostgreSQL clusters for tests, with adjustable write rates."""

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.replicated_data import WriteMeter
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.spec import PostgresqlSpec
from sengu.models.postgresql.store import PostgresqlGroup
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.trace import Record, Trace
from tests.support.server_worlds import Clients, ServerWorld

RATE_PER_S = 100.0


def make_spec(**options: object) -> PostgresqlSpec:
    """Return a spec with fixed times, and ``options``."""
    times: dict[str, object] = {
        "start_time": Fixed(0.3),
        "crash_recovery": Fixed(2.0),
        "shutdown_time": Fixed(0.15),
        "promotion_time": Fixed(0.2),
        "rewind_time": Fixed(3.0),
        "copy_time": Fixed(5.0),
    }
    return PostgresqlSpec.model_validate({"primary": "db01", **times, **options})


class PostgresqlWorld(ServerWorld):
    """Servers on db01, db02, ...; db01 is the primary and has all the clients."""

    def __init__(
        self,
        count: int = 3,
        spec: PostgresqlSpec | None = None,
        *,
        engine: Engine = "fast",
        seed: int = 1,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = [f"db{number:02d}" for number in range(1, count + 1)]
        self.hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in names}
        self.network = Network(
            self.kernel, dict.fromkeys(names, "dc"), lambda *_: 250_000, lambda *_: Fixed(0.2)
        )
        self.branches = Branches()
        self.servers: dict[str, PostgresqlServer] = {}
        self.clients: dict[str, Clients] = {}
        for name, host in self.hosts.items():
            process = Process(self.kernel, f"postgres@{name}", host, supervisor=None, boot=None)
            self.servers[name] = PostgresqlServer(
                process, spec or make_spec(), self.branches, self.network
            )
            self.clients[name] = Clients(self.kernel, f"clients/{name}")
        self.group = PostgresqlGroup(tuple(self.servers.values()))
        self.group.settle(self.servers["db01"])
        for name, server in self.servers.items():
            clients = self.clients[name]
            WriteMeter(server, lambda clients=clients: clients.rate_per_s)  # type: ignore[misc]
        self.clients["db01"].rate_per_s = RATE_PER_S
        self.kernel.settle()

    def __getitem__(self, name: str) -> PostgresqlServer:
        return self.servers[name]

    @property
    def now_s(self) -> float:
        """The simulated time in seconds."""
        return to_seconds(self.kernel.now)

    def do(self, *calls: object) -> None:
        """Run the calls, then let the watches react, as at the end of an event."""
        for call in calls:
            call()  # type: ignore[operator]
        self.kernel.settle()

    def events(self, event: str, name: str | None = None) -> list[Record]:
        """Return the trace records of one event, optionally for one server."""
        return [
            record
            for record in self.trace.records
            if record.event == event and name in (None, record.entity.partition("@")[2])
        ]
