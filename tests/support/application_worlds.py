"""A small world with one application instance, and stores that the test controls."""

from collections.abc import Callable, Mapping

from sengu.models.application.application import Application
from sengu.models.application.pool import Pool, Resolution
from sengu.models.application.spec import ApplicationSpec, StoreUseSpec
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace

RETRY_S, CONNECT_S, READ_S, RATE_PER_S = 1.0, 3.0, 4.0, 10.0
DELAY_NS = 250_000


class FakeServer(Server):
    """A server whose replies are set by the test."""

    accepts: bool = state(True)
    is_master: bool = state(True)
    read_only: bool = state(False)
    blocks_writes: bool = state(False)
    recovering: bool = state(False)
    refuses_logins: bool = state(False)

    @property
    def listening(self) -> bool:
        return self.process.listening and not self.recovering

    @property
    def accepts_writes(self) -> bool:
        return self.process.running and self.accepts

    @property
    def refusal(self) -> tuple[str, str]:
        return "a test says so", ""


class Names(Entity):
    """A fake name service, whose answer for the master is set by the test."""

    answer: Resolution = state(Resolution())


class PoolWorld:
    """An application instance on ``web``, and servers on ``db1``, ``db2``, ...

    The store's name initially resolves to db1.
    """

    def __init__(
        self,
        servers: int = 2,
        *,
        engine: Engine = "fast",
        seed: int = 1,
        options: Mapping[str, object] | None = None,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = ["web", *(f"db{number}" for number in range(1, servers + 1))]
        self.hosts = {name: Host(self.kernel, name, self.trace, DELAY_NS) for name in names}
        self.network = Network(
            self.kernel, dict.fromkeys(names, "dc"), lambda *_: DELAY_NS, lambda *_: Fixed(0.0)
        )
        self.servers = [FakeServer(self._process(name), self.network) for name in names[1:]]
        self.names = Names(self.kernel, "names")
        self.lookups = 0
        plain = {
            "resolver": "fixed",
            "write-rate": RATE_PER_S,
            "connect-timeout": from_seconds(CONNECT_S),
            "read-timeout": from_seconds(READ_S),
            "retry-interval": from_seconds(RETRY_S),
        }
        overrides = {file_key(key): value for key, value in (options or {}).items()}
        if "client" in overrides:
            plain = {"resolver": "fixed", "write-rate": RATE_PER_S}
        spec = StoreUseSpec.model_validate({**plain, **overrides})
        process = self._process("web")
        application_spec = ApplicationSpec.model_validate(
            {"instances": {"web": "web"}, "stores": {"s": spec}}
        )
        self.application = Application(self.kernel, "web", process, application_spec)
        self.pool = Pool(self.kernel, process, "s", spec, self.network, self._resolve)
        self.application.by_store = ((self.pool,),)
        self.resolve_to(self.servers[0])
        self.pool.settle(self.servers[0])
        self.kernel.settle()
        self.trace.records.clear()

    def _process(self, host: str) -> Process:
        process = Process(
            self.kernel,
            f"program@{host}",
            self.hosts[host],
            supervisor=None,
            boot=Fixed(0.0),
        )
        process.start()
        return process

    def _resolve(self) -> Resolution:
        self.lookups += 1
        return self.names.answer

    def resolve_to(self, *servers: Server, shares: tuple[float, ...] = (), **more: object) -> None:
        """Make the name resolve to these servers."""
        self.names.answer = Resolution(servers, shares=shares)._replace(**more)  # type: ignore[arg-type]

    def at(self, at_s: float, call: Callable[[], object]) -> None:
        """Schedule ``call`` at a time in seconds."""
        rank = self.kernel.claim_rank(f"test/{at_s}")
        self.kernel.call_at(from_seconds(at_s), rank, call)

    def run_until(self, at_s: float) -> None:
        self.kernel.run_until(from_seconds(at_s))

    def events(self, event: str) -> list[tuple[float, dict[str, object]]]:
        """Return the events with this name, as (time in seconds, fields)."""
        return [
            (to_seconds(record.time_ns), dict(record.fields))
            for record in self.trace.records
            if record.event == event
        ]
