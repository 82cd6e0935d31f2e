"""The effect of each kind of fault: the state of its target during and after the fault."""

from dataclasses import replace
from typing import NamedTuple

import pytest

from sengu.models.assembly.faults.kinds import FAULT_KINDS, POD_KINDS, build_effect
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import PodOperations, Targets
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.sim.clock import NS_PER_MS, NS_PER_S, from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.faults import Effect, FaultBoard, FaultOccurrence, ScriptedFault
from sengu.sim.network import Network
from sengu.sim.trace import Trace

S = NS_PER_S
SUPERVISOR_S, BOOT_S, FSYNC_NS = 5.0, 20.0, 250_000


class Memory:
    """A program that logs its lifecycle events, and loses its memory when it stops."""

    def __init__(self) -> None:
        self.events: list[str] = []

    def on_start(self) -> None:
        self.events.append("started")

    def on_stop(self) -> None:
        self.events.append("stopped")

    def on_resume(self, paused_ns: int) -> None:
        self.events.append(f"resumed after {to_seconds(paused_ns):g}s")


class World:
    """Three hosts at two sites. The first runs a supervised and an unsupervised process."""

    def __init__(self, engine: Engine = "audit") -> None:
        self.kernel = Kernel(engine=engine, seed=1)
        self.trace = Trace()
        sites = {"a01": "east", "a02": "east", "b01": "west"}
        self.network = Network(self.kernel, sites, lambda _a, _b: NS_PER_MS, lambda _a, _b: FIXED)
        self.hosts = {name: Host(self.kernel, name, self.trace, FSYNC_NS) for name in sites}
        self.memory: dict[str, Memory] = {}
        self.processes = {
            name: self._process(name, supervisor)
            for name, supervisor in {
                "redis@a01": Fixed(SUPERVISOR_S),
                "s1@a01": None,
                "mysql@a02": None,
                "postgresql@a02": None,
                "haproxy@a02": None,
                "instance-manager@a02": None,
            }.items()
        }
        self.swaps: list[str] = []
        swaps = {"foo": lambda: self.swaps.append("foo")}
        self.switchovers: list[str] = []
        ordered = {"foo": lambda fenced: self.switchovers.append("foo")}
        self.targets = Targets(
            self.hosts,
            self.processes,
            self.network,
            swaps,
            switchovers=ordered,
            members={"foo": ("a01",)},
        )
        self.board = FaultBoard(self.kernel, self.trace)

    def _process(self, name: str, supervisor: Fixed | None) -> Process:
        host = self.hosts[name.split("@")[1]]
        process = Process(self.kernel, name, host, supervisor=supervisor, boot=Fixed(BOOT_S))
        self.memory[name] = Memory()
        process.program = self.memory[name]
        process.start()
        self.memory[name].events.clear()
        return process

    def order(
        self, kind: str, target: str, at_s: float, lasts_s: float | None, **options: object
    ) -> None:
        """Schedule a fault."""
        effect = build_effect("script", kind, target, self.targets, FaultOptions(**options))  # type: ignore[arg-type]
        lasts_ns = None if lasts_s is None else from_seconds(lasts_s)
        self.board.schedule_scripted(
            ScriptedFault(kind, target, from_seconds(at_s), lasts_ns), effect
        )

    def run(self, until_s: float) -> None:
        """Run until just after the given time."""
        self.kernel.run_until(from_seconds(until_s) + 1)

    def closed(self) -> dict[str, str]:
        """Return the blocked paths, and whether each drops or refuses packets."""
        return {
            f"{source}>{target}": "refuse" if path.refusing else "drop"
            for (source, target), path in self.network.paths.items()
            if not path.open
        }


FIXED = Fixed(0.5)


class VisibleState(NamedTuple):
    """The externally visible state of a process."""

    alive: bool
    hung: int
    running: bool
    listening: bool
    refuses: bool
    incarnation: int


def observe(process: Process) -> VisibleState:
    return VisibleState(
        process.alive,
        process.hung,
        process.running,
        process.listening,
        process.refuses_connections,
        process.incarnation,
    )


WELL = VisibleState(True, 0, True, True, False, 1)
AGAIN = WELL._replace(incarnation=2)
DEAD = VisibleState(False, 0, False, False, True, 1)
SILENT = VisibleState(False, 0, False, False, False, 1)
HUNG = VisibleState(True, 1, False, True, False, 1)
PAUSED = VisibleState(True, 0, False, False, False, 1)
DIES = ["stopped", "started"]

# Each row: the fault (at 10 s for 30 s); the state of redis@a01 during it, at 40 s and at 100 s;
# and the lifecycle events of its program.
ROWS = [
    ("kill", "redis@a01", 0.0, DEAD, AGAIN, AGAIN, DIES),
    ("restart", "redis@a01", 30.0, DEAD, AGAIN, AGAIN, DIES),
    ("down", "redis@a01", 30.0, DEAD, AGAIN, AGAIN, DIES),
    ("down", "a01", 30.0, SILENT, DEAD, AGAIN, DIES),
    ("down", "east", 30.0, SILENT, DEAD, AGAIN, DIES),
    ("hang", "redis@a01", 30.0, HUNG, WELL, WELL, ["resumed after 30s"]),
    ("hang", "a01", 30.0, PAUSED, WELL, WELL, ["resumed after 30s"]),
    ("slow", "a01", 30.0, WELL, WELL, WELL, []),
    ("disk-stall", "a01", 30.0, WELL, WELL, WELL, []),
    ("isolate", "a01", 30.0, WELL, WELL, WELL, []),
    ("isolate", "east", 30.0, WELL, WELL, WELL, []),
    ("cut", "a01-a02", 30.0, WELL, WELL, WELL, []),
    ("loss", "a01", 30.0, WELL, WELL, WELL, []),
    ("loss", "east-west", 30.0, WELL, WELL, WELL, []),
    ("delay", "a01", 30.0, WELL, WELL, WELL, []),
    ("delay", "east-west", 30.0, WELL, WELL, WELL, []),
    ("starve", "a01", 30.0, WELL, WELL, WELL, []),
    ("detour", "east-west", 30.0, WELL, WELL, WELL, []),
    ("resolv-conf", "a01", 30.0, WELL, WELL, WELL, []),
    ("latent", "redis@a01", 30.0, WELL, WELL, WELL, []),
    ("logins", "mysql@a02", 30.0, WELL, WELL, WELL, []),
    ("stop-replication", "redis@a01", 30.0, WELL, WELL, WELL, []),
    ("swap", "foo", 0.0, WELL, WELL, WELL, []),
    ("kill-backend", "postgresql@a02", 0.0, WELL, WELL, WELL, []),
    ("disk-full", "postgresql@a02", 30.0, WELL, WELL, WELL, []),
    ("shutdown", "a01", 30.0, SILENT, DEAD, AGAIN, DIES),
    ("reboot", "a01", 30.0, SILENT, AGAIN, AGAIN, DIES),
    ("drain", "a01", 30.0, SILENT, AGAIN, AGAIN, DIES),
    ("evict", "a01", 30.0, SILENT, AGAIN, AGAIN, DIES),
    ("stop-all", "foo", 30.0, SILENT, DEAD, AGAIN, DIES),
    ("rolling-update", "foo", 0.0, WELL, WELL, WELL, []),
    ("fence", "instance-manager@a02", 30.0, WELL, WELL, WELL, []),
    ("reload", "haproxy@a02", 0.0, WELL, WELL, WELL, []),
    ("switchover", "foo", 0.0, WELL, WELL, WELL, []),
    ("partition", "a01,west", 30.0, WELL, WELL, WELL, []),
    ("flap", "a01", 30.0, WELL, WELL, WELL, []),
    ("flap", "east-west", 30.0, WELL, WELL, WELL, []),
]
OPTIONS: dict[str, dict[str, object]] = {
    "slow": {"factor": 10.0},
    "loss": {"p_loss": 1.0},
    "flap": {"period_ns": 7 * S},
    "delay": {"added_delay_ns": 80 * NS_PER_MS},
    "starve": {"factor": 20.0, "added_fsync_ns": 2 * S},
    "detour": {"added_delay_ns": 80 * NS_PER_MS, "p_loss": 1.0},
}


@pytest.mark.parametrize(("kind", "target", "lasts_s", "during", "after", "late", "events"), ROWS)
def test_the_effect_of_each_fault_on_a_process(
    kind: str,
    target: str,
    lasts_s: float,
    during: VisibleState,
    after: VisibleState,
    late: VisibleState,
    events: list[str],
) -> None:
    """If this fails, silence, refusal, memory or restart differ from the fault reference."""
    world = World()
    redis = world.processes["redis@a01"]
    if kind in (*POD_KINDS, "rolling-update"):
        world.targets = replace(world.targets, pods=PodOperations(("a01",)))
    world.order(kind, target, 10.0, lasts_s, **OPTIONS.get(kind, {}))
    world.run(9.0)
    assert observe(redis) == WELL
    world.run(12.0)
    assert observe(redis) == during
    assert world.hosts["a01"].running == (
        target not in ("a01", "east", "foo")
        or kind not in ("down", "hang", "shutdown", "reboot", "stop-all", *POD_KINDS)
    )
    world.run(40.0)
    assert observe(redis) == after
    assert world.hosts["a01"].running
    world.run(100.0)
    assert observe(redis) == late
    assert world.memory["redis@a01"].events == events
    assert (world.board.active, world.closed()) == (0, {})
    assert world.swaps == (["foo"] if kind == "swap" else [])
    assert world.switchovers == (["foo"] if kind == "switchover" else [])


def test_every_row_of_the_table_is_tested() -> None:
    """If this fails, a kind of fault was added without a test."""
    world = World()
    tested = set()
    for kind, target, *_ in ROWS:
        tested.add((kind, world.targets.names.resolve(target, tuple(FAULT_KINDS[kind].rows)).sort))
    assert tested == {(kind, sort) for kind, item in FAULT_KINDS.items() for sort in item.rows}


@pytest.mark.parametrize(
    ("kind", "target", "options", "closed"),
    [
        ("isolate", "a01", {}, ["a01>a02", "a01>b01", "a02>a01", "b01>a01"]),
        ("partition", "east", {}, ["a01>b01", "a02>b01", "b01>a01", "b01>a02"]),
        ("partition", "a01,west", {}, ["a01>a02", "a02>a01", "a02>b01", "b01>a02"]),
        ("partition", "a01,west", {"one_way": True}, ["a01>a02", "b01>a02"]),
        ("isolate", "west", {}, ["a01>b01", "a02>b01", "b01>a01", "b01>a02"]),
        ("isolate", "a01", {"direction": "inbound"}, ["a02>a01", "b01>a01"]),
        ("isolate", "a01", {"direction": "outbound"}, ["a01>a02", "a01>b01"]),
        ("cut", "a01-a02", {}, ["a01>a02", "a02>a01"]),
        ("cut", "a02-a01", {"one_way": True}, ["a02>a01"]),
        ("cut", "east-west", {}, ["a01>b01", "a02>b01", "b01>a01", "b01>a02"]),
        ("cut", "west-east", {"one_way": True}, ["b01>a01", "b01>a02"]),
        ("cut", "a01-west", {}, ["a01>b01", "b01>a01"]),
        ("cut", "a01-east", {}, ["a01>a02", "a02>a01"]),
    ],
)
@pytest.mark.parametrize("refuse", [False, True])
def test_a_partition_blocks_the_right_paths(
    kind: str, target: str, options: dict[str, object], closed: list[str], refuse: bool
) -> None:
    """If this fails, a partition blocks the wrong paths, or refuses where it should drop."""
    world = World()
    world.order(kind, target, 10.0, 30.0, refuse=refuse, **options)
    world.run(11.0)
    assert world.closed() == dict.fromkeys(closed, "refuse" if refuse else "drop")
    world.run(40.0)
    assert world.closed() == {}


def test_slowness_and_stalls_of_a_host_add_up_and_end_exactly() -> None:
    """If this fails, overlapping slowdowns leave a host slightly slow forever."""
    world = World()
    host = world.hosts["a01"]
    world.order("slow", "a01", 10.0, 30.0, factor=3.0)
    world.order("slow", "a01", 20.0, 30.0, factor=1.1, added_fsync_ns=300 * NS_PER_MS)
    world.order("disk-stall", "a01", 25.0, 4.0)
    observed = []
    for at_s in (15.0, 22.0, 26.0, 45.0, 60.0):
        world.run(at_s)
        observed.append((host.slow_factor, host.fsync_ns - FSYNC_NS))
    assert observed == [
        (3.0, 0),
        (pytest.approx(3.3), 300 * NS_PER_MS),
        (pytest.approx(3.3), 3 * S - 1 + 300 * NS_PER_MS),  # 1 ns after the 26th second
        (1.1, 300 * NS_PER_MS),
        (1.0, 0),
    ]


def test_an_open_ended_stall_uses_the_linux_command_timeout() -> None:
    """If this fails, a stall that lasts until a crew repairs it delays no fsync."""
    world = World()
    world.order("disk-stall", "a01", 10.0, None)
    world.run(11.0)
    assert world.hosts["a01"].stall_left_ns == 30 * S


def test_delay_is_added_each_way() -> None:
    """If this fails, a slow link is slow one way only, or stays slow."""
    world = World()
    world.order("delay", "east-west", 10.0, 30.0, added_delay_ns=80 * NS_PER_MS)
    world.order("delay", "a01", 20.0, 30.0, added_delay_ns=NS_PER_MS)
    path, back = world.network.path("a01", "b01"), world.network.path("b01", "a01")
    observed = []
    for at_s in (15.0, 30.0, 45.0, 60.0):
        world.run(at_s)
        observed.append((path.delay_ns // NS_PER_MS, back.delay_ns // NS_PER_MS))
    assert observed == [(81, 81), (82, 82), (2, 2), (1, 1)]


@pytest.mark.parametrize(
    ("first", "second", "during", "between", "after"),
    [
        (("down", "redis@a01"), ("restart", "redis@a01"), DEAD, DEAD, AGAIN),
        (("down", "redis@a01"), ("down", "redis@a01"), DEAD, DEAD, AGAIN),
        (("hang", "redis@a01"), ("hang", "redis@a01"), HUNG._replace(hung=2), HUNG, WELL),
        (("down", "a01"), ("down", "a01"), SILENT, SILENT, DEAD),
        (("hang", "a01"), ("hang", "a01"), PAUSED, PAUSED, WELL),
        # A process that is held down stays down when its host boots.
        (("down", "a01"), ("down", "redis@a01"), SILENT, DEAD, AGAIN),
        # A process that was hung when its host lost power returns healthy.
        (("hang", "redis@a01"), ("down", "a01"), SILENT, SILENT, DEAD),
    ],
)
def test_overlapping_faults_end_one_by_one(
    first: tuple[str, str],
    second: tuple[str, str],
    during: VisibleState,
    between: VisibleState,
    after: VisibleState,
) -> None:
    """If this fails, the end of one fault restores a target that another still affects."""
    world = World()
    world.order(*first, 10.0, 30.0)
    world.order(*second, 20.0, 60.0)
    redis = world.processes["redis@a01"]
    looks = []
    for at_s in (25.0, 70.0, 80.0):
        world.run(at_s)
        looks.append(observe(redis))
    assert looks == [during, between, after]
    world.run(200.0)
    assert redis.running


def test_overlapping_cuts_end_one_by_one() -> None:
    """If this fails, a link opens at the end of the first of two cuts."""
    world = World()
    world.order("isolate", "a01", 10.0, 30.0)
    world.order("cut", "east-west", 20.0, 60.0, refuse=True)
    world.run(30.0)
    assert world.network.refuses("a01", "b01") is False
    world.run(41.0)
    assert world.closed() == dict.fromkeys(["a01>b01", "a02>b01", "b01>a01", "b01>a02"], "refuse")
    world.run(81.0)
    assert world.closed() == {}


def test_a_hung_process_that_is_killed_returns_healthy() -> None:
    """If this fails, SIGSTOP or SIGCONT reaches the successor of a process."""
    world = World()
    redis = world.processes["redis@a01"]
    world.order("hang", "redis@a01", 10.0, 30.0)
    world.order("kill", "redis@a01", 20.0, 0.0)
    world.run(30.0)
    assert observe(redis) == AGAIN
    world.run(50.0)
    assert observe(redis) == AGAIN


def test_a_kill_without_a_supervisor_is_permanent() -> None:
    """If this fails, a process without a supervisor restarts by itself."""
    world = World()
    world.order("kill", "s1@a01", 10.0, 0.0)
    world.run(1000.0)
    assert observe(world.processes["s1@a01"]) == DEAD


def test_a_process_stopped_on_purpose_is_not_started_by_the_end_of_a_fault() -> None:
    """If this fails, the end of an unrelated fault restarts a service that is in maintenance."""
    world = World()
    world.processes["s1@a01"].stop()
    world.order("down", "s1", 10.0, 30.0)
    world.order("restart", "s1", 20.0, 30.0)
    world.run(100.0)
    assert not world.processes["s1@a01"].alive


@pytest.mark.parametrize("p_loss", [0.3, 1.0])
def test_packet_loss_delays_replies_and_total_loss_is_a_cut(p_loss: float) -> None:
    """If this fails, packet loss has no effect, acts like a cut, or outlasts its fault."""
    world = World()
    world.order("loss", "a01-b01", 10.0, 900.0, p_loss=p_loss)
    route = world.network.route("a01", "b01")
    silent = 0
    while world.kernel.peek() < 900 * S:
        world.kernel.step()
        silent += not route.is_responsive
        assert route.open == (p_loss < 1.0) or world.kernel.now < 10 * S
    assert silent
    world.run(911.0)
    assert route.is_responsive
    assert world.closed() == {}


def test_a_partial_zone_failure_affects_some_hosts() -> None:
    """If this fails, a partial zone failure affects all hosts, or always the same ones."""
    world, affected = World(), {"a01": 0, "a02": 0}
    both = 0
    for second in range(400):
        world.order("down", "east", 10.0 + 2 * second, 1.0, share=0.25)
    for second in range(400):
        world.run(10.5 + 2 * second)
        down = [name for name, host in world.hosts.items() if host.down]
        for name in down:
            affected[name] += 1
        both += len(down) == 2
    world.run(900.0)
    assert not any(host.down for host in world.hosts.values())
    assert all(70 <= number <= 130 for number in affected.values())
    assert 10 <= both <= 40


def test_the_board_traces_causes_before_consequences() -> None:
    """If this fails, the trace of an incident begins with a symptom."""
    world = World()
    notifications: list[tuple[str, bool, int]] = []
    world.board.listen(
        lambda fault, began: notifications.append((fault.kind, began, world.board.active))
    )
    world.trace.records.clear()
    world.order("down", "a01", 10.0, 30.0)
    world.order("kill", "redis@a01", 15.0, 0.0)
    world.run(45.0)
    assert notifications == [
        ("down", True, 1),
        ("kill", True, 2),
        ("kill", False, 1),
        ("down", False, 0),
    ]
    assert [record.event for record in world.trace.records] == [
        *("fault-begin", "down", "lost", "lost", "fault-begin", "fault-end", "fault-end", "up"),
    ]
    assert str(world.trace.records[0]).split()[1:] == [
        *("faults", "fault-begin", "cause=script", "kind=down", "target=a01", "fault=1"),
    ]


def test_the_board_rejects_invalid_transitions() -> None:
    """If this fails, an effect is applied twice and undone once, or a fault ends twice."""
    world = World()
    effect = Effect(lambda: None, lambda: None)
    fault = world.board.begin("c", "down", "a01", effect)
    assert world.board.faults == (FaultOccurrence(1, "c", "down", "a01", 0),)
    with pytest.raises(ValueError, match="already applied"):
        world.board.begin("c", "down", "a01", effect)
    world.board.end(fault)
    with pytest.raises(ValueError, match="is not in progress"):
        world.board.end(fault)
    world.run(10.0)
    with pytest.raises(ValueError, match="in the past"):
        world.board.schedule_scripted(ScriptedFault("down", "a01", 5, None), effect)


@pytest.mark.parametrize(
    ("kind", "target", "options", "message"),
    [
        ("explode", "a01", {}, "unknown kind of fault 'explode'; available: kill, restart"),
        ("kill", "a01", {}, "'a01' is a host, not a process"),
        ("isolate", "a01", {"one_way": True}, "isolate has no option one_way"),
        ("loss", "a01", {}, "loss needs p_loss"),
        ("slow", "a01", {}, "slow needs factor or added_fsync_ns"),
        ("starve", "a01", {"factor": 20.0}, "starve needs added_fsync_ns"),
        ("detour", "east-west", {"p_loss": 0.1}, "detour needs added_delay_ns"),
        ("detour", "a01", {"p_loss": 0.1, "added_delay_ns": 1}, "'a01' is a host, not a pair"),
        (
            "logins",
            "s1@a01",
            {},
            "logins applies only to mysql or postgresql or redis processes, not to 's1@a01'",
        ),
        ("kill", "redis@a01", {"noticed": "at-once"}, "kill has no option noticed"),
        ("down", "a01", {"share": 0.5}, "share applies only to a site, but 'a01' is a host"),
    ],
)
def test_an_invalid_effect_is_rejected(
    kind: str, target: str, options: dict[str, object], message: str
) -> None:
    """If this fails, a profile accepts an option that has no effect."""
    world = World()
    with pytest.raises(ValueError, match=message):
        build_effect("c", kind, target, world.targets, FaultOptions(**options))  # type: ignore[arg-type]


@pytest.mark.parametrize(
    "wrong", [{"factor": 0.5}, {"p_loss": 0.0}, {"p_loss": 1.1}, {"added_delay_ns": 0}]
)
def test_options_are_checked(wrong: dict[str, float]) -> None:
    """If this fails, a profile can speed a host up, or lose 110 % of the packets."""
    with pytest.raises(ValueError):
        FaultOptions(**wrong)  # type: ignore[arg-type]


def test_a_flapping_link_is_down_for_half_of_each_period() -> None:
    """If this fails, a flapping link stays down, stays up, or is left down when the fault ends."""
    world = World()
    world.order("flap", "a01-a02", 10.0, 22.0, period_ns=10 * S)
    down = []
    for at_s in (11.0, 16.0, 21.0, 26.0, 31.0, 33.0, 41.0):
        world.run(at_s)
        down.append(bool(world.closed()))
    assert down == [True, False, True, False, True, False, False]
