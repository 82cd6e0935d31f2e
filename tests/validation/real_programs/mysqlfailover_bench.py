"""A test bench for mysqlfailover: the tool, a master, a replica and one fault.

The reference figures come from the tool's own loop, run against stub servers on a virtual clock.
This is the same bench around the model. A trial starts in the steady state at a given phase of the
cycle, and takes only a few events.
"""

from collections.abc import Sequence
from concurrent.futures import Executor
from dataclasses import dataclass
from functools import partial
from typing import Final, Literal, NamedTuple, cast

from sengu.experiments.workers.pool import map_in_order
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysqlfailover.spec import MysqlFailoverSpec
from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.tcp import SYNS_DOUBLING_NS, SYNS_LINEAR_NS
from sengu.sim.trace import Trace

FaultKind = Literal["crash", "host-loss", "silence"]

# Longer than any detection: an open connection blocks for at most 924.6 s, and connects follow.
_MAX_TRIAL_S: Final = 3000.0
_CHUNK: Final = 200


@dataclass(frozen=True)
class Bench:
    """A setup: the tool's options, the distance of the servers, and the fault.

    ``lasts_s`` is the fault's duration, or None if it is permanent. ``delay_s`` is the one-way
    network delay. ``real`` selects a 2026 Linux kernel with the servers in its ARP table; the stub
    runs had no ARP.
    """

    spec: MysqlFailoverSpec
    trouble: FaultKind
    routed: bool = False
    lasts_s: float | None = None
    delay_s: float = 0.0
    real: bool = False


class Outcome(NamedTuple):
    """A trial's detection time in seconds (None if not detected), and whether the tool exited."""

    detected_s: float | None
    exited: bool


def run_stratified_trials(bench: Bench, trials: int, pool: Executor | None = None) -> list[Outcome]:
    """Return the outcomes of faults at ``trials`` times spread evenly over one cycle."""
    chunks = [range(at, min(at + _CHUNK, trials)) for at in range(0, trials, _CHUNK)]
    work = partial(_run_chunk, bench, trials)
    parts = map(work, chunks) if pool is None else map_in_order(pool, work, chunks)
    return [*part for part in parts]


def _run_chunk(bench: Bench, trials: int, numbers: Sequence[int]) -> list[Outcome]:
    return [run_bench_trial(bench, (number + 0.5) / trials, number) for number in numbers]


def run_bench_trial(bench: Bench, phase_share: float, number: int = 0) -> Outcome:
    """Run one trial with the fault at this share of the cycle; ``number`` seeds it."""
    kernel, trace = Kernel(replication=number), Trace()
    hosts = {name: Host(kernel, name, trace, 0) for name in ("admin", "master", "slave")}
    sites = {name: "far" if bench.routed and name != "admin" else "here" for name in hosts}
    delay_ns = from_seconds(bench.delay_s)
    # The kernels of the stub runs had no linear SYN timeouts.
    syns_ns = SYNS_LINEAR_NS if bench.real else SYNS_DOUBLING_NS
    network = Network(kernel, sites, lambda *_: delay_ns, lambda *_: Fixed(0.0), syns_ns)
    master, slave = (_StubServer(hosts[name]) for name in ("master", "slave"))
    slave.master = master
    process = Process(kernel, "mysqlfailover@admin", hosts["admin"], supervisor=None, boot=_BOOT)
    # The stubs implement only what the tool asks of a server.
    servers = cast("dict[str, MySqlServer]", {"master": master, "slave": slave})
    tool = MysqlFailover(process, network, bench.spec, servers)
    process.start()
    period_ns = tool.current_cycle.period_ns
    # Inject the fault a nanosecond from now, so that it never ties with a tick.
    tool.settle(round(phase_share * period_ns))
    if not bench.real:
        for link in tool.links.values():
            link.arp_stale_ns = None
    rank = kernel.claim_rank("trouble")
    kernel.call_at(1, rank, lambda: _apply_fault(bench, network, master, +1))
    if bench.lasts_s is not None:
        until_ns = 1 + from_seconds(bench.lasts_s)
        kernel.call_at(until_ns, rank, lambda: _apply_fault(bench, network, master, -1))
    kernel.run_until(from_seconds(_MAX_TRIAL_S))
    confirmed_ns = [
        record.time_ns for record in trace.records if record.event == "master-is-confirmed-down"
    ]
    detected_s = to_seconds(confirmed_ns[0]) if confirmed_ns else None
    return Outcome(detected_s, detected_s is None and not process.alive)


def _apply_fault(bench: Bench, network: Network, master: _StubServer, by: int) -> None:
    process = master.process
    match bench.trouble:
        case "crash" if by > 0:
            process.kill()
        case "crash":
            process.start()
        case "host-loss":
            process.host.power_off() if by > 0 else process.host.power_on()
        case "silence":
            for path in network.host_fault_paths("master"):
                path.dropping += by


_BOOT: Final = Fixed(0.0)


class _StubServer(Entity):
    """A mysqld without data, which is always eligible and never lags."""

    process: Final[Process]
    master: _StubServer | None = state(None)
    failover_console: str = state("")
    refuses_logins: Final[bool]
    is_eligible: Final[bool]
    blocks_status_queries: Final[bool]

    def __init__(self, host: Host) -> None:
        super().__init__(host.kernel, f"server/{host.name}")
        self.process = Process(host.kernel, f"mysql@{host.name}", host, supervisor=None, boot=_BOOT)
        self.process.start()
        self.refuses_logins = False
        self.is_eligible = True
        self.blocks_status_queries = False

    @property
    def errant_check_state(self) -> None:
        """Always None, because there are no writes."""

    @property
    def address(self) -> str:
        return self.process.path

    @property
    def listening(self) -> bool:
        return self.process.alive

    def relay_wait_ns(self) -> int | None:
        return 0

    def count_missing_sources(self, other: _StubServer) -> int:
        return 0

    def fetch_from(self, other: _StubServer) -> int:
        return 0

    def stop_slave(self) -> None:
        pass

    def change_master(self, master: _StubServer) -> None:
        self.master = master

    def reset_slave_all(self) -> None:
        self.master = None

    def start_slave(self) -> None:
        pass

    def count_errant_sources(self, others: tuple[_StubServer, ...]) -> int:
        return 0
