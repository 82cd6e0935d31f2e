"""Small worlds for mysqlfailover: an admin host, and fake servers that a test controls."""

from collections.abc import Callable, Mapping
from typing import Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.mysqlfailover.hooks import Hook, Hooks
from sengu.models.mysqlfailover.spec import MysqlFailoverSpec
from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state
from sengu.sim.tcp import SYNS_DOUBLING_NS
from sengu.sim.trace import Record, Trace


class FakeServer(Entity):
    """A fake mysqld whose state a test sets. It logs the statements that it receives.

    Attributes:
        sources: the source UUIDs of the server's transactions.
        fetch_s: the time needed to fetch and apply missing transactions.
        relay_s: the lag of the SQL thread, or None if the thread is stopped.
    """

    process: Final[Process]
    recovering: bool = state(False)
    refuses_logins: bool = state(False)
    is_eligible: bool = state(True)
    master: FakeServer | None = state(None)
    failover_console: str = state("")
    sources: tuple[str, ...] = state(())
    relay_s: float | None = state(0.0)
    fetch_s: float = state(0.0)
    is_replicating: bool = state(False)
    is_sql_thread_blocked: bool = state(False)
    blocks_status_queries: bool = state(False)
    is_connected_to_master: bool = state(True)
    read_only: bool = state(False)
    statements: tuple[str, ...] = hidden(())

    def __init__(self, process: Process) -> None:
        super().__init__(process.kernel, f"{process.path}/server")
        self.process = process

    @property
    def address(self) -> str:
        """The server's name."""
        return self.process.path

    @property
    def listening(self) -> bool:
        """Whether its port is open."""
        return self.process.alive and not self.recovering

    @property
    def errant_check_state(self) -> tuple[object, ...]:
        """The state on which its errant transactions depend."""
        return self.sources, self.master

    def relay_wait_ns(self) -> int | None:
        """Return the lag of the SQL thread."""
        return None if self.relay_s is None else from_seconds(self.relay_s)

    def count_missing_sources(self, other: FakeServer) -> int:
        """Return the number of sources that only the other server has."""
        assert isinstance(other, FakeServer)
        return len({*other.sources} - {*self.sources})

    def fetch_from(self, other: FakeServer) -> int:
        """Copy the other server's transactions at once, but report ``fetch_s`` as the duration."""
        self._log("fetch", other.address)
        assert isinstance(other, FakeServer)
        self.master = other
        self.sources = tuple(sorted({*self.sources, *other.sources}))
        return from_seconds(self.fetch_s)

    def stop_slave(self) -> None:
        """STOP SLAVE."""
        self._log("stop")
        self.is_replicating = False

    def change_master(self, master: FakeServer) -> None:
        """CHANGE MASTER."""
        self._log("change", master.address)
        self.master = master

    def reset_slave_all(self) -> None:
        """RESET SLAVE ALL."""
        self._log("reset")
        self.master = None

    def start_slave(self) -> None:
        """START SLAVE."""
        self._log("start")
        self.is_replicating = True

    def count_errant_sources(self, others: tuple[FakeServer, ...]) -> int:
        """Return the number of sources that no other server has."""
        elsewhere = {*other.sources for other in others if isinstance(other, FakeServer)}
        return len({*self.sources} - elsewhere)

    def _log(self, *words: str) -> None:
        self.statements = (*self.statements, " ".join(words))


class Script:
    """A fake hook with a fixed duration and exit code, which records its calls."""

    def __init__(self, kernel: Kernel, name: str, lasts_s: float = 0.0, code: int = 0) -> None:
        self.kernel = kernel
        self.lasts_s = lasts_s
        self.code = code
        self.name = name
        self.calls: list[tuple[float, str, str]] = []

    def __call__(self, tool: MysqlFailover, old: FakeServer, new: FakeServer | None) -> Work[int]:
        """Record the call, and wait for the script's exit."""
        now = self.kernel.now
        self.calls.append((to_seconds(now), old.address, "" if new is None else new.address))
        yield Wait(now + from_seconds(self.lasts_s))
        return self.code


class FailoverWorld:
    """One tool on each of ``admins``, the master db01 and its replicas, each on its own host.

    ``site_of`` places hosts in other sites. ``hooks`` creates the scripts from the kernel. The
    tools start ``settled`` seconds into a cycle. If ``settled`` is None, they run their start-up.
    """

    def __init__(
        self,
        *,
        engine: Engine = "fast",
        seed: int = 1,
        slaves: int = 2,
        admins: tuple[str, ...] = ("admin01",),
        site_of: Mapping[str, str] | None = None,
        hooks: Callable[[Kernel], Mapping[str, Hook]] | None = None,
        settled: float | None = 0.0,
        supervisor_s: float | None = None,
        syns_ns: tuple[int, ...] = SYNS_DOUBLING_NS,
        **options: object,
    ) -> None:
        self.kernel = kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = [f"db{number:02}" for number in range(1, slaves + 2)]
        sites = {name: "dc" for name in (*admins, *names)} | dict(site_of or {})
        self.hosts = {name: Host(kernel, name, self.trace, 250_000) for name in sites}
        self.network = Network(kernel, sites, lambda *_: 100_000, lambda *_: Fixed(0.0), syns_ns)
        self.servers = {name: self._server(name) for name in names}
        first = self.servers["db01"]
        for name in names[1:]:
            self.servers[name].master = first
        spec = MysqlFailoverSpec.model_validate(
            {"master": "db01", "slaves": tuple(names[1:]), **options}
        )
        scripts = Hooks(**(hooks(kernel) if hooks else {}))
        supervisor = None if supervisor_s is None else Fixed(supervisor_s)
        self.tools = {}
        for admin in admins:
            process = Process(
                kernel,
                f"mysqlfailover@{admin}",
                self.hosts[admin],
                supervisor=supervisor,
                boot=Fixed(5.0),
            )
            self.tools[admin] = MysqlFailover(
                process,
                self.network,
                spec,
                self.servers,
                scripts,
            )
        for tool in self.tools.values():
            tool.process.start()
            if settled is not None:
                tool.settle(from_seconds(settled))
        kernel.settle()

    def _server(self, name: str) -> FakeServer:
        process = Process(
            self.kernel, f"mysql@{name}", self.hosts[name], supervisor=None, boot=Fixed(60.0)
        )
        process.start()
        return FakeServer(process)

    @property
    def tool(self) -> MysqlFailover:
        """The first tool."""
        return next(iter(self.tools.values()))

    def run(self, seconds: float) -> None:
        """Advance the simulation by ``seconds``."""
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def at(self, at_s: float, act: Callable[[], object], name: str = "") -> None:
        """Schedule ``act`` at an absolute time in seconds."""
        rank = self.kernel.claim_rank(f"test/{at_s}/{name}")
        self.kernel.call_at(from_seconds(at_s), rank, act)

    def cut(self, first: str, second: str, by: int = 1, *, refuse: bool = False) -> None:
        """Drop or reject all packets between two hosts. ``by=-1`` heals the partition."""
        for path in (self.network.path(first, second), self.network.path(second, first)):
            if refuse:
                path.refusing += by
            else:
                path.dropping += by

    def isolate(self, host: str, by: int = 1) -> None:
        """Partition a host from all others."""
        for path in self.network.host_fault_paths(host):
            path.dropping += by

    def events(self, event: str) -> list[Record]:
        """Return the trace records of one event, in order."""
        return [record for record in self.trace.records if record.event == event]

    def time_of(self, event: str) -> float | None:
        """Return the time of an event's first occurrence in seconds, or None."""
        records = self.events(event)
        return to_seconds(records[0].time_ns) if records else None

    def phase(self) -> str:
        """Return the first tool's current phase."""
        return self.tool.phase

    def reason(self) -> str:
        """Return the reason for the tool's exit, or an empty string if it has not exited."""
        exits = self.events("exit")
        return str(dict(exits[0].fields)["reason"]) if exits else ""
