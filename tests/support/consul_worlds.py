"""Small Consul worlds for tests: hosts, a network, agents, and a Redis whose role a test sets."""

from collections.abc import Sequence
from typing import Literal

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.consul.checks import Check
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.spec import CheckSpec, ConsulServiceSpec, ConsulSpec, DnsConfigSpec, Era
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.trace import Record, Trace
from sengu.sim.watch import Watch

Role = Literal["master", "slave", "down", "hung"]
VERSIONS = {"2015": "0.5.2", "new": "1.19.2"}


class FakeRedis(Entity):
    """A stand-in for Redis whose role the test sets."""

    role: Role = state("slave")


class ConsulWorld:
    """A Consul agent on each of ``hosts``. The first ``servers`` agents are servers."""

    def __init__(
        self,
        hosts: Sequence[str],
        servers: int,
        *,
        era: Era = "2015",
        version: str = "",
        multiplier: int | None = None,
        engine: Engine = "fast",
        seed: int = 1,
        redis: Sequence[str] = (),
        check: CheckSpec | None = None,
        boot_s: float = 20.0,
        supervisor_s: float = 1.0,
        dns_config: DnsConfigSpec | None = None,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        self.hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in hosts}
        self.network = Network(
            self.kernel, dict.fromkeys(hosts, "dc"), lambda *_: 250_000, lambda *_: Fixed(0.2)
        )
        self.processes = {
            name: Process(
                self.kernel,
                f"consul@{name}",
                host,
                supervisor=Fixed(supervisor_s),
                boot=Fixed(boot_s),
            )
            for name, host in self.hosts.items()
        }
        check = check or CheckSpec(name="redis")
        self.spec = ConsulSpec(
            version=version or VERSIONS[era],
            servers=tuple(hosts[:servers]),
            raft_multiplier=multiplier,
            dns_config=dns_config or DnsConfigSpec(),
            services={"foo-redis": ConsulServiceSpec(of="foo", tags=("master",), check=check)},
        )
        self.cluster = ConsulCluster(
            self.kernel, self.trace, self.network, self.spec, self.processes
        )
        self.redis = {name: FakeRedis(self.kernel, f"redis/{name}") for name in redis}
        self.checks = {name: self._check(name, check) for name in redis}
        if self.redis:
            next(iter(self.redis.values())).role = "master"
        for process in self.processes.values():
            process.start()
        self.cluster.bootstrap()
        self.history: list[tuple[int, tuple[str, ...]]] = [(0, self.listed())]
        if redis:
            Watch(self.kernel, "test/listed", self.listed, self._record, initial=self.listed())
        self.kernel.settle()

    def _check(self, host: str, spec: CheckSpec) -> Check:
        redis = self.redis[host]
        return self.cluster.register_check(host, "foo-redis", ("master",), spec, lambda: redis.role)

    def _record(self, listed: tuple[str, ...]) -> None:
        self.history.append((self.kernel.now, listed))

    def run(self, seconds: float) -> None:
        """Advance the simulation by ``seconds``."""
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def isolate(self, host: str, by: int = 1) -> None:
        """Drop everything to and from a host (``by=-1``: heal)."""
        for path in self.network.host_fault_paths(host):
            path.dropping += by

    def refuse(self, host: str, by: int = 1) -> None:
        """Reject everything to and from a host (``by=-1``: heal), so that no call hangs."""
        for path in self.network.host_fault_paths(host):
            path.refusing += by

    def listed(self) -> tuple[str, ...]:
        """Return the hosts that are listed under the Redis service name."""
        return self.cluster.listed("foo-redis")

    def listed_s(self, since_ns: int) -> dict[tuple[str, ...], float]:
        """Return the seconds for which each set of hosts has been listed since ``since_ns``."""
        seconds: dict[tuple[str, ...], float] = {}
        ends = [at for at, _ in self.history[1:]] + [self.kernel.now]
        for (start, listed), end in zip(self.history, ends, strict=True):
            listed_ns = max(0, end - max(start, since_ns))
            seconds[listed] = seconds.get(listed, 0.0) + to_seconds(listed_ns)
        return seconds

    def events(self, event: str) -> list[Record]:
        """Return the trace records of one event, in order."""
        return [record for record in self.trace.records if record.event == event]
