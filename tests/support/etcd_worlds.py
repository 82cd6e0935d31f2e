"""Small etcd clusters for tests, with Patroni's client on each host."""

from collections.abc import Callable

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Work
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.etcd.spec import EtcdSpec
from sengu.models.patroni.dcs import Dcs
from sengu.models.patroni.etcd3 import Etcd3
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.trace import Record, Trace

TTL_S = 30.0
RETRY_TIMEOUT_S = 10.0


class Caller:
    """A process that runs ``work`` with the client; by default it only connects."""

    def __init__(self, process: Process, client: Dcs) -> None:
        self.process = process
        self.client = client
        self.thread = Thread(f"{process.path}/main", process, lambda reason: None)
        self.work: Callable[[], Work[None]] = client.connect
        process.program = self

    def on_start(self) -> None:
        """Start the client and the work."""
        self.client.on_start()
        self.thread.run(self.work())

    def on_stop(self) -> None:
        """Stop the work and the client."""
        self.thread.stop()
        self.client.on_stop()

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a suspension."""
        self.client.on_resume()
        self.thread.on_resume()

    def begin[T](self, call: Callable[[], Work[T]]) -> list[tuple[float, T | str]]:
        """Start a call, and return an empty list.

        When the call ends, its duration in seconds and its result or error are appended to it.
        """
        kernel = self.process.kernel
        since_ns = kernel.now
        results: list[tuple[float, T | str]] = []

        def work() -> Work[None]:
            answer: T | str
            try:
                answer = yield from call()
            except Exception as error:
                answer = type(error).__name__
            results.append((to_seconds(kernel.now - since_ns), answer))

        self.thread.run(work())
        kernel.settle()
        return results

    def call[T](self, call: Callable[[], Work[T]]) -> tuple[float, T | str]:
        """Run a call to completion; return its duration in seconds and its result or error."""
        results, kernel = self.begin(call), self.process.kernel
        while not results:
            kernel.run_until(kernel.now + from_seconds(0.01))
        return results[0]


class EtcdWorld:
    """An etcd member on each of the hosts a, b and c, and a client on each of a, b, c and d."""

    def __init__(
        self,
        *,
        engine: Engine = "fast",
        seed: int = 1,
        leader: str = "a",
        spec: EtcdSpec | None = None,
        version: str = "4.1",
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = ("a", "b", "c", "d")
        self.hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in names}
        self.network = Network(
            self.kernel, dict.fromkeys(names, "dc"), lambda *_: 50_000, lambda *_: Fixed(0.2)
        )
        self.etcd = {name: self._process("etcd", name) for name in "abc"}
        self.cluster = EtcdCluster(
            self.kernel,
            self.trace,
            self.network,
            spec or EtcdSpec(members=tuple("abc")),
            self.etcd,
        )
        self.callers: dict[str, Caller] = {}
        self.clients: dict[str, Etcd3] = {}
        for name in names:
            process = self._process("patroni", name)
            client = Etcd3(
                process,
                self.cluster.connections(process),
                self.cluster.keys,
                name,
                ttl_ns=from_seconds(TTL_S),
                loop_wait_ns=from_seconds(10),
                retry_timeout_ns=from_seconds(RETRY_TIMEOUT_S),
                version=version,
            )
            self.clients[name] = client
            self.callers[name] = Caller(process, client)
        for process in self.etcd.values():
            process.start()
        self.cluster.bootstrap(leader)
        for caller in self.callers.values():
            caller.process.start()
        self.kernel.settle()
        self.run(1.0)

    def _process(self, program: str, host: str) -> Process:
        return Process(
            self.kernel, f"{program}@{host}", self.hosts[host], supervisor=None, boot=Fixed(5.0)
        )

    def __getitem__(self, name: str) -> Etcd3:
        return self.clients[name]

    def run(self, seconds: float) -> None:
        """Advance the simulation by this many seconds."""
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def isolate(self, host: str, by: int = 1) -> None:
        """Drop everything to and from a host (``by=-1``: heal)."""
        for path in self.network.host_fault_paths(host):
            path.dropping += by
        self.kernel.settle()

    def call[T](self, name: str, call: Callable[[], Work[T]]) -> tuple[float, T | str]:
        """Run a call to completion; return its duration in seconds and its result or error."""
        return self.callers[name].call(call)

    def events(self, event: str) -> list[Record]:
        """Return the trace records of one event, in order."""
        return [record for record in self.trace.records if record.event == event]
