"""Small MySQL worlds for tests, with one server per host and an adjustable write rate."""

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.mysql.acked_writes import AckedWrites
from sengu.models.mysql.server import MySqlServer, WriteMeter
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql.store import MySqlGroup
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.tcp import SYNS_DOUBLING_NS
from sengu.sim.trace import Record, Trace
from tests.support.server_worlds import Clients, ServerWorld

IO_LAG_S = 0.1
SQL_LAG_S = 0.5
RATE_PER_S = 100.0


def make_mysql_spec(**options: object) -> MySqlSpec:
    """Return a spec with ``options`` and fixed lags, which make losses predictable."""
    lags: dict[str, object] = {
        "master": "db01",
        "gtid_mode": True,
        "io_thread_lag": Fixed(IO_LAG_S),
        "sql_thread_lag": Fixed(SQL_LAG_S),
        "crash_recovery": Fixed(40.0),
        "unsynced_binlog": Fixed(10.0),
    }
    return MySqlSpec.model_validate({**lags, **options})


def semi_sync(**options: object) -> MySqlSpec:
    """Return a spec with both semi-sync plugins enabled."""
    plugins = {"rpl_semi_sync_master_enabled": True, "rpl_semi_sync_slave_enabled": True}
    return make_mysql_spec(**{**plugins, **options})


class MySqlWorld(ServerWorld):
    """``count`` servers on db01, db02, ...; db01 is the master and has all the clients."""

    def __init__(
        self,
        count: int = 2,
        spec: MySqlSpec | None = None,
        *,
        specs: dict[str, MySqlSpec] | None = None,
        engine: Engine = "fast",
        seed: int = 1,
        supervisor_s: float | None = 1.0,
        boot_s: float = 60.0,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = [f"db{number:02d}" for number in range(1, count + 1)]
        self.hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in names}
        self.network = Network(
            self.kernel,
            dict.fromkeys(names, "dc"),
            lambda *_: 250_000,
            lambda *_: Fixed(0.2),
            SYNS_DOUBLING_NS,
        )
        supervisor = None if supervisor_s is None else Fixed(supervisor_s)
        self.acked_writes = AckedWrites(self.kernel)
        self.servers: dict[str, MySqlServer] = {}
        self.clients: dict[str, Clients] = {}
        for name, host in self.hosts.items():
            process = Process(
                self.kernel, f"mysql@{name}", host, supervisor=supervisor, boot=Fixed(boot_s)
            )
            server_spec = (specs or {}).get(name) or spec or make_mysql_spec()
            server = MySqlServer(process, server_spec, self.acked_writes, self.network)
            self.servers[name] = server
            self.clients[name] = Clients(self.kernel, f"clients/{name}")
        self.group = MySqlGroup(tuple(self.servers.values()))
        self.group.settle(self.servers["db01"])
        for name, server in self.servers.items():
            clients = self.clients[name]
            WriteMeter(server, lambda clients=clients: clients.rate_per_s)  # type: ignore[misc]
        self.clients["db01"].rate_per_s = RATE_PER_S
        self.kernel.settle()

    def __getitem__(self, name: str) -> MySqlServer:
        return self.servers[name]

    @property
    def now_s(self) -> float:
        """The current time in seconds."""
        return to_seconds(self.kernel.now)

    def do(self, *calls: object) -> None:
        """Call each of ``calls`` and settle the kernel, as at the end of an event."""
        for call in calls:
            call()  # type: ignore[operator]
        self.kernel.settle()

    def is_open(self, name: str) -> bool:
        """Return whether a server's port is open."""
        return self[name].listening

    def accepts(self, name: str) -> bool:
        """Return whether a server acknowledges writes."""
        return self[name].accepts_writes

    def promote(self, name: str) -> None:
        """Promote a server and point the other replicas to it, as mysqlfailover does."""
        new = self[name]
        for server in self.servers.values():
            if server is not new and server.master is not None and server.listening:
                server.change_master(new)
        new.reset_slave_all()
        for server in self.servers.values():
            server.start_slave()
        self.kernel.settle()

    def events(self, event: str, name: str | None = None) -> list[Record]:
        """Return the trace records of one event, optionally of one server, in order."""
        return [
            record
            for record in self.trace.records
            if record.event == event and name in (None, record.entity.partition("@")[2])
        ]

    def reported_lost(self) -> int:
        """Return the number of lost writes that the trace has reported so far."""
        return sum(int(str(dict(record.fields)["count"])) for record in self.events("writes-lost"))


def stop_sql_thread(server: MySqlServer) -> None:
    """Stop the SQL thread, as an error does. The relay log grows until START SLAVE."""
    server.set_applying(False)
    server.sql_running = False
