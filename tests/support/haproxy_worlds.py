"""A small world with one HAProxy and the servers that it checks."""

from collections.abc import Callable, Mapping
from typing import Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.haproxy.proxy import CheckedServer, Haproxy, Listen
from sengu.models.haproxy.spec import HaproxySpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace

DELAY_NS = 50_000


class FakeBackend(Entity):
    """A program whose replies to health checks are set by the test."""

    process: Final[Process]
    right: bool = state(True)

    def __init__(self, process: Process) -> None:
        super().__init__(process.kernel, f"{process.path}/answering")
        self.process = process

    @property
    def listening(self) -> bool:
        return self.process.listening

    def answer(self, question: str) -> bool | None:
        return self.right


class HaproxyWorld:
    """HAProxy on ``proxy``, with the servers ``web@a``, ``web@b``, ... behind section ``s``."""

    def __init__(
        self,
        section: Mapping[str, object],
        *,
        servers: str = "a",
        options: Mapping[str, object] | None = None,
        engine: Engine = "fast",
        seed: int = 1,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        names = ["proxy", *servers]
        self.hosts = {name: Host(self.kernel, name, self.trace, DELAY_NS) for name in names}
        self.network = Network(
            self.kernel, dict.fromkeys(names, "dc"), lambda *_: DELAY_NS, lambda *_: Fixed(0.0)
        )
        self.proxy = self._process("haproxy", "proxy")
        self.ports = {name: FakeBackend(self._process("web", name)) for name in servers}
        timeouts = {"timeout-connect": "4s", "timeout-server": "1min"}
        spec = HaproxySpec.model_validate(
            {"hosts": ("proxy",), **timeouts, "listen": {"s": {"of": "web", **section}}}
            | (options or {})
        )
        lines = tuple(
            CheckedServer(self.proxy, self.network, spec, "s", port.process.path, port)
            for port in self.ports.values()
        )
        self.section = Listen(self.proxy, "s", lines)
        self.haproxy = Haproxy(self.proxy, {"s": self.section})
        self.kernel.settle()
        self.trace.records.clear()

    def _process(self, program: str, host: str) -> Process:
        path, machine = f"{program}@{host}", self.hosts[host]
        process = Process(self.kernel, path, machine, supervisor=Fixed(1.0), boot=Fixed(1.0))
        process.start()
        return process

    def at(self, at_s: float, call: Callable[[], object]) -> None:
        """Schedule ``call`` at a time in seconds."""
        rank = self.kernel.claim_rank(f"test/{at_s}")
        self.kernel.call_at(from_seconds(at_s), rank, call)

    def cut(self, host: str, by: int = 1) -> None:
        """Drop all packets of a host; ``by=-1`` undoes that."""
        for path in self.network.host_fault_paths(host):
            path.dropping += by

    def run_until(self, at_s: float) -> None:
        self.kernel.run_until(from_seconds(at_s))

    def marked(self, event: str) -> list[float]:
        """Return the times in seconds at which servers were marked ``UP`` or ``DOWN``."""
        return [
            to_seconds(record.time_ns) for record in self.trace.records if record.event == event
        ]
