"""Cloud faults: starved hosts, network detours, drifted replicas, and files that a boot resets."""

from collections.abc import Callable

import pytest

from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.faults.kinds import build_effect, target_host
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import Targets
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.sentinel.event_loop import EventLoop
from sengu.models.sentinel.timers import TILT_TRIGGER_NS
from sengu.sim.clock import NS_PER_MS, NS_PER_S, from_seconds, to_seconds
from sengu.sim.distributions import Exponential, Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.fault_sources import FaultSource, TriggeredSource, source_path
from sengu.sim.faults import Effect, FaultBoard, FaultOccurrence, ScriptedFault
from sengu.sim.network import Network
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace
from tests.support.consul_worlds import ConsulWorld

S = NS_PER_S
STANDBY = "mysql@db02"


class World:
    """Two database hosts at two sites, a fault board, and one operator who takes 10 s + 90 s."""

    def __init__(self, engine: Engine = "audit", hosts: tuple[str, ...] = ("db01", "db02")) -> None:
        self.kernel = Kernel(engine=engine, seed=4)
        self.trace = Trace()
        sites = {name: f"site-{name}" for name in hosts}
        self.network = Network(
            self.kernel, sites, lambda _a, _b: NS_PER_MS, lambda _a, _b: Fixed(0.2)
        )
        self.hosts = {name: Host(self.kernel, name, self.trace, 250_000) for name in hosts}
        self.processes = {f"mysql@{name}": self._mysql(host) for name, host in self.hosts.items()}
        self.targets = Targets(self.hosts, self.processes, self.network)
        self.board = FaultBoard(self.kernel, self.trace)
        self.crew = Crew(self.kernel, "crew", 1, Fixed(10.0), Fixed(90.0), self.trace)

    def _mysql(self, host: Host) -> Process:
        process = Process(
            self.kernel, f"mysql@{host.name}", host, supervisor=None, boot=Fixed(30.0)
        )
        process.start()
        return process

    @property
    def standby(self) -> Process:
        return self.processes[STANDBY]

    def effect(self, kind: str, target: str, **options: object) -> Effect:
        return build_effect("drift", kind, target, self.targets, FaultOptions(**options))  # type: ignore[arg-type]

    def order(self, kind: str, target: str, at_s: float, lasts_s: float, **options: object) -> None:
        order = ScriptedFault(kind, target, from_seconds(at_s), from_seconds(lasts_s))
        self.board.schedule_scripted(order, self.effect(kind, target, **options))

    def drift(self, *, crew: bool = True, **options: object) -> FaultSource:
        """Add latent faults of the replica, each 1000 s after the previous one was repaired."""
        members = [(STANDBY, self.effect("latent", STANDBY, **options))]
        path, lasts = source_path("drift", STANDBY), None if crew else Fixed(500.0)
        helper = self.crew if crew else None
        every = Fixed(1000.0)
        return FaultSource(
            self.kernel, self.board, path, "drift", "latent", members, every, lasts, helper
        )

    def at(self, at_s: float, call: Callable[[], object]) -> None:
        rank = self.kernel.claim_rank(f"test/{at_s}")
        self.kernel.call_at(from_seconds(at_s), rank, call)

    def fail_over(self, at_s: float) -> None:
        """Promote the replica. If it has drifted it fails to serve, which reveals the fault."""

        def promote() -> None:
            if self.standby.latent_faults:
                self.standby.latent_noticed = True

        self.at(at_s, promote)

    def run(self, until_s: float) -> None:
        self.kernel.run_until(from_seconds(until_s) + 1)

    def traced_events(self) -> list[tuple[float, str]]:
        """Return the time and name of each event that the board and the crew traced."""
        return [
            (round(to_seconds(record.time_ns), 3), record.event)
            for record in self.trace.records
            if record.entity in ("faults", "crew")
        ]


# ------------------------------------------------------------------ counters


def test_program_level_faults_are_counted() -> None:
    """If this fails, the end of one of two faults undoes the other too."""
    world = World()
    host, process = world.hosts["db01"], world.processes["mysql@db01"]
    for at_s in (10.0, 20.0):
        world.order("resolv-conf", "db01", at_s, 30.0)
        world.order("logins", "mysql@db01", at_s, 30.0)
        world.order("latent", "mysql@db01", at_s, 30.0)
    observed = []
    for until_s in (5.0, 15.0, 25.0, 45.0, 55.0):
        world.run(until_s)
        observed.append((host.resolv_conf_lost, process.logins_refused, process.latent_faults))
    assert observed == [(0, 0, 0), (1, 1, 1), (2, 2, 2), (1, 1, 1), (0, 0, 0)]
    assert process.running


def test_faults_survive_a_restart() -> None:
    """If this fails, a restart heals a drifted configuration or a wrong password."""
    world = World()
    world.order("logins", STANDBY, 10.0, 100.0)
    world.order("latent", STANDBY, 10.0, 100.0)
    world.order("restart", STANDBY, 20.0, 5.0)
    world.run(30.0)
    assert world.standby.incarnation == 2
    assert (world.standby.logins_refused, world.standby.latent_faults) == (1, 1)


# ------------------------------------------------------------------ starved hosts


def test_a_starved_host_is_slow_in_both_ways_and_recovers_exactly() -> None:
    """If this fails, an episode of I/O starvation leaves a host slightly slow forever."""
    world = World()
    host = world.hosts["db01"]
    world.order("starve", "db01", 10.0, 30.0, factor=20.0, added_fsync_ns=2 * S)
    world.order("slow", "db01", 20.0, 30.0, factor=1.1)
    world.order("disk-stall", "db01", 25.0, 4.0)
    observed = []
    for until_s in (15.0, 26.0, 45.0, 55.0):
        world.run(until_s)
        observed.append((host.slow_factor, host.fsync_ns // S))
    assert observed == [(20.0, 2), (pytest.approx(22.0), 5), (1.1, 0), (1.0, 0)]


def _starve(world: ConsulWorld, host: str, factor: float) -> Effect:
    targets = Targets(world.hosts, {}, world.network)
    options = FaultOptions(factor=factor, added_fsync_ns=3 * S)
    return build_effect("io", "starve", host, targets, options)


def test_a_starved_consul_leader_loses_its_leadership() -> None:
    """If this fails, a loaded disk has no effect on a Consul server."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.run(100.0)
    leader = world.cluster.leader
    assert leader is not None
    _starve(world, leader.host, 20.0).begin()
    world.redis["d"].role, world.redis["e"].role = "slave", "master"
    world.run(60.0)
    assert [event.fields for event in world.events("leader-lost")] == [(("reason", "slow-fsync"),)]
    assert world.cluster.leader is not None
    assert world.cluster.leader.host != leader.host


def test_a_check_script_on_a_starved_host_times_out() -> None:
    """If this fails, a check is as fast on a loaded host as on any other."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.run(100.0)
    assert world.listed() == ("d",)
    effect = _starve(world, "d", 400.0)
    effect.begin()
    world.run(100.0)
    assert world.listed() == ()
    effect.end()
    world.run(100.0)
    assert world.listed() == ("d",)


def test_a_sentinel_on_a_starved_host_enters_tilt() -> None:
    """If this fails, a starved disk does not delay a Sentinel's configuration writes."""
    world = World()
    held_until: list[int] = []
    event_loop = EventLoop(world.standby, world.network, 1, held_until.append)
    event_loop.flush_config()
    world.order("starve", "db02", 10.0, 30.0, factor=20.0, added_fsync_ns=2 * S)
    world.run(20.0)
    event_loop.flush_config()
    quick_ns, slow_ns = held_until[0], held_until[1] - world.kernel.now
    assert quick_ns < TILT_TRIGGER_NS < slow_ns


# ------------------------------------------------------------------ detours


@pytest.mark.parametrize("target", ["db01-db02", "site-db02-site-db01"])
def test_a_detour_adds_latency_and_loss_in_both_directions(target: str) -> None:
    """If this fails, a detour only adds latency, only loses packets, or never ends."""
    world = World()
    world.order("detour", target, 10.0, 100.0, added_delay_ns=200 * NS_PER_MS, p_loss=1.0)
    paths = [world.network.path("db01", "db02"), world.network.path("db02", "db01")]
    world.run(9.0)
    assert [path.delay_ns // NS_PER_MS for path in paths] == [1, 1]
    world.run(60.0)
    assert [path.delay_ns // NS_PER_MS for path in paths] == [201, 201]
    # Total loss is a cut.
    assert [path.open for path in paths] == [False, False]
    world.run(111.0)
    assert [(path.delay_ns // NS_PER_MS, path.open) for path in paths] == [(1, True)] * 2


# ------------------------------------------------------------------ latent faults


def test_a_latent_fault_waits_until_it_is_noticed() -> None:
    """If this fails, a crew repairs a replica that is not known to be broken, or never does."""
    world = World()
    world.drift()
    notifications: list[tuple[str, bool]] = []
    world.board.listen(lambda fault, began: notifications.append((fault.kind, began)))
    world.fail_over(5000.0)
    world.run(4999.0)
    (started_s, _), *_ = world.traced_events()
    assert started_s < 1000.0
    assert (world.standby.latent_faults, world.board.active, world.crew.pages) == (1, 0, 0)
    assert notifications == []
    world.run(5050.0)
    assert (world.board.active, world.crew.pages) == (1, 1)
    assert notifications == [("latent", True)]
    world.run(5101.0)
    assert world.traced_events() == [
        (started_s, "fault-begin"),
        (5000.0, "fault-noticed"),
        (5000.0, "page"),
        (5010.0, "acknowledged"),
        (5100.0, "fixed"),
        (5100.0, "fault-end"),
    ]
    assert notifications == [("latent", True), ("latent", False)]
    assert (world.standby.latent_faults, world.standby.latent_noticed) == (0, False)
    # The next time to failure starts at the repair, and the next fault is latent too.
    world.run(7000.0)
    assert (6100.0, "fault-begin") in world.traced_events()
    assert (world.board.active, world.crew.pages) == (0, 1)


def test_a_monitored_replica_is_repaired_at_once() -> None:
    """If this fails, a design gains nothing by monitoring its replicas."""
    world = World()
    world.drift(noticed="at-once")
    world.run(1000.0)
    events = [event for _, event in world.traced_events()]
    assert events[:2] == ["fault-begin", "page"]
    assert "fault-noticed" not in events


def test_a_latent_fault_that_passes_unnoticed_was_never_active() -> None:
    """If this fails, an incident stays open for months because a replica has drifted."""
    world = World()
    world.drift(crew=False)
    notifications: list[bool] = []
    world.board.listen(lambda _fault, began: notifications.append(began))
    world.run(10_000.0)
    assert [event for _, event in world.traced_events()][:2] == ["fault-begin", "fault-end"]
    assert notifications == []
    assert world.board.active == 0
    assert world.board.dormant == {fault.number for fault in world.board.faults}


def test_latent_faults_of_one_process_are_noticed_together() -> None:
    """If this fails, the repair of a replica misses a second latent fault."""
    world = World()
    world.order("latent", STANDBY, 10.0, 1000.0)
    world.drift()
    world.fail_over(1500.0)
    world.run(990.0)
    assert world.standby.latent_faults == 2
    world.at(995.0, lambda: setattr(world.standby, "latent_noticed", True))
    world.run(996.0)
    assert world.board.active == 2
    # The scripted fault ends at 1010 s; the remaining one is still known.
    world.run(1011.0)
    assert (world.standby.latent_faults, world.standby.latent_noticed) == (1, True)
    world.run(1096.0)
    assert (world.standby.latent_faults, world.standby.latent_noticed) == (0, False)
    assert world.board.active == 0


def test_a_latent_fault_that_begins_under_repair_is_noticed_at_once() -> None:
    """If this fails, a latent fault that occurs during a repair goes unnoticed."""
    world = World()
    world.order("latent", STANDBY, 10.0, 1000.0)
    world.fail_over(20.0)
    notifications: list[FaultOccurrence] = []
    world.board.listen(lambda fault, _began: notifications.append(fault))
    world.order("latent", STANDBY, 30.0, 1000.0)
    world.run(31.0)
    assert [to_seconds(fault.start_ns) for fault in notifications] == [10.0, 30.0]


def test_engines_agree_on_latent_faults() -> None:
    """If this fails, the discovery of a latent fault depends on the engine."""

    def story(engine: Engine) -> list[str]:
        world = World(engine)
        world.drift()
        for at_s in (3000.0, 3050.0, 9000.0):
            world.fail_over(at_s)
        world.run(20_000.0)
        return [str(record) for record in world.trace.records]

    naive = story("naive")
    assert len(naive) > 10
    assert story("fast") == story("audit") == naive


# ------------------------------------------------------------------ faults at boot


def _simulate_boots(
    p_trigger: float, *, lasts: Fixed | Exponential | None, hosts: tuple[str, ...] = ("db01",)
) -> World:
    """Boot each host every 1000 s, overwriting resolv.conf with the given probability."""
    world = World(hosts=hosts)
    for host in hosts:
        source = TriggeredSource(
            world.kernel,
            world.board,
            source_path("dhcp", host),
            "dhcp",
            "resolv-conf",
            (host, build_effect("dhcp", "resolv-conf", host, world.targets)),
            p_trigger,
            lasts,
            None if lasts else world.crew,
        )
        target_host("resolv-conf", host, world.targets).at_boot(source.on_trigger)
        down = [(host, build_effect("power", "down", host, world.targets))]
        path = source_path("power", host)
        args = (world.kernel, world.board, path, "power", "down", down)
        FaultSource(*args, Fixed(900.0), Fixed(100.0))
    return world


def _fault_times_s(world: World, host: str) -> list[float]:
    return [
        round(to_seconds(record.time_ns), 3)
        for record in world.trace.records
        if record.event == "fault-begin"
        and {("kind", "resolv-conf"), ("target", host)} <= set(record.fields)
    ]


def _boot_times_s(world: World, host: str) -> list[float]:
    return [
        round(to_seconds(record.time_ns), 3)
        for record in world.trace.records
        if record.event == "up" and record.entity == f"host/{host}"
    ]


def test_a_boot_fault_occurs_at_the_boot() -> None:
    """If this fails, a boot fault occurs at another time, or not at all."""
    world = _simulate_boots(1.0, lasts=Fixed(200.0))
    world.run(10_000.0)
    booted_s = _boot_times_s(world, "db01")
    assert len(booted_s) >= 9
    assert _fault_times_s(world, "db01") == booted_s
    host = world.hosts["db01"]
    world.run(booted_s[-1] + 1100.0)
    assert host.resolv_conf_lost == 1
    world.run(booted_s[-1] + 1250.0)
    assert host.resolv_conf_lost == 0


def test_a_boot_during_the_fault_adds_no_second_fault() -> None:
    """If this fails, a host that boots twice has to be repaired twice."""
    world = _simulate_boots(1.0, lasts=Fixed(2500.0))
    world.run(20_000.0)
    booted_s = _boot_times_s(world, "db01")
    assert _fault_times_s(world, "db01") == booted_s[::3]


def test_a_boot_fault_waits_for_the_crew() -> None:
    """If this fails, a boot fault heals by itself."""
    world = _simulate_boots(1.0, lasts=None)
    world.run(2000.0)
    struck_s = _fault_times_s(world, "db01")
    assert [at_s for at_s, event in world.traced_events() if event == "page"] == struck_s
    assert (round(struck_s[0] + 100.0, 3), "fixed") in world.traced_events()


def test_the_share_of_faulty_boots_matches_the_probability() -> None:
    """If this fails, the share of faulty boots is not the probability in the profile."""
    world = _simulate_boots(0.3, lasts=Fixed(1.0))
    world.run(400_000.0)
    affected, boots = len(_fault_times_s(world, "db01")), len(_boot_times_s(world, "db01"))
    assert boots == 400
    assert abs(affected - 120) < 4 * (400 * 0.3 * 0.7) ** 0.5


def test_boot_faults_are_independent_of_other_hosts_and_durations() -> None:
    """If this fails, adding a host changes which boots of another host are faulty."""
    alone = _simulate_boots(0.3, lasts=Fixed(1.0))
    both = _simulate_boots(0.3, lasts=Fixed(1500.0), hosts=("db02", "db01"))
    for world in (alone, both):
        world.run(100_000.0)
    often, rarely = _fault_times_s(alone, "db01"), _fault_times_s(both, "db01")
    assert _boot_times_s(alone, "db01") == _boot_times_s(both, "db01")
    assert set(rarely) <= set(often)
    # Only a boot during an active fault is missing.
    missing = set(often) - set(rarely)
    assert all(any(0 < late - at_s <= 1500.0 for at_s in rarely) for late in missing)
    assert len(rarely) > 10


def test_a_boot_fault_needs_exactly_one_way_to_end() -> None:
    """If this fails, a boot fault may have no end, or two."""
    world = World()
    member = ("db01", world.effect("resolv-conf", "db01"))
    args = (world.kernel, world.board, "fault/dhcp/db01", "dhcp", "resolv-conf", member)
    with pytest.raises(ValueError, match="either a duration or a repair crew"):
        TriggeredSource(*args, 0.5, None)
    with pytest.raises(ValueError, match="either a duration or a repair crew"):
        TriggeredSource(*args, 0.5, Fixed(1.0), world.crew)
    with pytest.raises(ValueError, match=r"between 0 and 1, not 1\.5"):
        TriggeredSource(*args, 1.5, Fixed(1.0))


def test_a_boot_fault_follows_its_target_host() -> None:
    """If this fails, a boot fault is triggered by the boot of the wrong host."""
    world = World()
    assert target_host("resolv-conf", "db01", world.targets) is world.hosts["db01"]
    assert target_host("latent", STANDBY, world.targets) is world.hosts["db02"]
    with pytest.raises(ValueError, match="'db01-db02' is a pair; only hosts can boot"):
        target_host("loss", "db01-db02", world.targets)


# ------------------------------------------------------------------ in a profile

PROFILE = """\
title: Drift
faults:
  trouble:
    {fault}
    source: assumed
people:
  crew: 1
  acknowledge: 4min
  fix: 75min
  restart: 3min
  manual-failover: 32min
  source: assumed
"""


def _profile(fault: str) -> ProfileSpec:
    return parse_spec(PROFILE.format(fault=fault.replace("; ", "\n    ")), "p.yaml", ProfileSpec)


@pytest.mark.parametrize(
    ("fault", "options"),
    [
        (
            "fault: starve; on: busy-hosts; every: 30d; lasts: 30s; factor: 20; fsync: 2s",
            FaultOptions(factor=20, added_fsync_ns=2 * S),
        ),
        (
            "fault: detour; on: site-paths; every: 30d; lasts: 30min; delay: 50ms; p-loss: 5%",
            FaultOptions(added_delay_ns=50 * NS_PER_MS, p_loss=0.05),
        ),
        ("fault: resolv-conf; on: names-hosts; at-boot: 10%; lasts: 44min", FaultOptions()),
        ("fault: latent; on: mysql; every: 365d; repaired-by: crew", FaultOptions()),
        (
            "fault: latent; on: stores; every: 365d; repaired-by: crew; noticed: at-once",
            FaultOptions(noticed="at-once"),
        ),
        ("fault: logins; on: [mysql@db01]; every: 365d; lasts: 10min", FaultOptions()),
    ],
)
def test_a_profile_accepts_these_faults(fault: str, options: FaultOptions) -> None:
    """If this fails, a fault that can be injected cannot be put in a profile."""
    assert _profile(fault).faults["trouble"].options == options


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("fault: resolv-conf; on: hosts; lasts: 1h", "'resolv-conf' needs either every or at-boot"),
        (
            "fault: resolv-conf; on: hosts; lasts: 1h; every: 30d; at-boot: 10%",
            "'resolv-conf' needs either every or at-boot",
        ),
        ("fault: resolv-conf; on: hosts; at-boot: 10%", "needs either lasts or repaired-by: crew"),
        (
            "fault: kill; on: mysql; at-boot: 10%",
            "'kill' is instantaneous, so it cannot occur at boot",
        ),
        (
            "fault: cut; on: site-paths; at-boot: 10%; lasts: 1h",
            "'at-boot' does not apply here, because 'cut' targets links",
        ),
        (
            "fault: resolv-conf; on: hosts; at-boot: 10%; lasts: 1h; together: yes",
            "'together' cannot be combined with 'at-boot'",
        ),
        (
            "fault: latent; on: mysql; every: 365d; lasts: 30d; noticed: at-once",
            "'noticed' requires repaired-by: crew",
        ),
        (
            "fault: resolv-conf; on: hosts; every: 30d; repaired-by: crew; noticed: at-once",
            "resolv-conf has no option noticed",
        ),
        ("fault: starve; on: hosts; every: 30d; lasts: 1h; factor: 2", "needs fsync"),
        ("fault: latent; on: mysql; every: 365d", "needs either lasts or repaired-by: crew"),
    ],
)
def test_an_invalid_profile_is_rejected(fault: str, message: str) -> None:
    """If this fails, a profile accepts a fault with an unused option, or without an end."""
    with pytest.raises(SpecError) as caught:
        _profile(fault)
    assert message in str(caught.value)
    assert "\n" not in str(caught.value)
