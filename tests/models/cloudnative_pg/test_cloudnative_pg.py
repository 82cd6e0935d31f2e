"""CloudNativePG: when a replica is promoted, and what prevents that.

The times come from its source, its manual, and its users' measurements.
"""

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.base.stores.store import Store
from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.clock import from_seconds

MIN = 60.0


def seconds(column: str, faults: str | list[str], *settings: str) -> float:
    trials = sengu.inject("cloudnative-pg", faults, until="20min", settings=[*settings])
    return float(trials.milestones[column].iloc[0])


@pytest.mark.parametrize(
    ("fault", "settings", "least_s", "most_s"),
    [
        ("kill postgresql@node-a at 60s", (), 1, 6),
        # The lease is not released, so a replica waits 15 s for it to expire.
        ("kill instance-manager@node-a at 60s", (), 16, 23),
        # "about 40 to 55 seconds" in the manual, and 10 more since Kubernetes 1.32; then the lease.
        ("down node-a at 60s for 10min", (), 55, 77),
        # Users measured 35 to 42 s until the failover starts; see docs/models/cloudnative_pg.md.
        (
            "down node-a at 60s for 10min",
            (
                "kubernetes.node-monitor-grace-period=40s",
                "cloudnative-pg.orders.version=1.24.1",
            ),
            *(30, 50),
        ),
        ("switchover orders at 60s", (), 0, 4),
        # Its own tests allow 10 s (tests/e2e/fastfailover_test.go).
        ("drain node-a at 60s", (), 1, 10),
        ("evict node-a at 60s", (), 1, 10),
        ("drain node-b at 60s", (), 0, 0),
        # No failover happens while the primary is fenced or its WAL disk is full.
        ("fence instance-manager@node-a at 60s for 5min", (), 300, 315),
        ("disk-full postgresql@node-a at 60s for 5min", (), 300, 315),
        # No shutdown begins while it hangs, so switchoverDelay does not matter.
        (
            "hang postgresql@node-a at 60s for 10min",
            ("cloudnative-pg.orders.version=1.30.0", "cloudnative-pg.orders.switchover-delay=2min"),
            *(600, 610),
        ),
    ],
)
def test_write_outage_of_each_fault(
    fault: str, settings: tuple[str, ...], least_s: float, most_s: float
) -> None:
    """If this fails, the simulated outage would differ from the documented or measured one."""
    assert least_s <= seconds("class_down_s", fault, *settings) <= most_s


def test_api_server_outage_does_not_block_writes() -> None:
    """If this fails, the primary would step down, as it does with Patroni."""
    lost = [f"down control-{zone} at 60s for 10min" for zone in "ab"]
    assert seconds("class_down_s", lost) == 0.0


def test_operator_on_a_lost_node_returns_after_its_eviction() -> None:
    """The failover waits for the only operator pod, which is evicted after 5 min."""
    alone = "cloudnative-pg.orders.operator=[node-a]"
    assert 5 * MIN < seconds("class_down_s", "down node-a at 60s for 15min", alone) < 8 * MIN


def test_hung_primary_keeps_the_lease_in_1_30_0() -> None:
    """If this fails, 1.30.0 would fail over from a hung primary, or later versions would not."""
    hangs, old = "hang postgresql@node-a at 60s for 10min", "cloudnative-pg.orders.version=1.30.0"
    assert seconds("class_down_s", hangs, old) > 9 * MIN
    assert seconds("class_down_s", hangs) < 2 * MIN


def test_isolated_primary_accepts_writes_for_3_min() -> None:
    """The smart shutdown of an isolated primary waits for its connected clients."""
    cut = [f"cut zone-a-zone-{zone} at 60s for 5min" for zone in "bc"]
    no_wait = "cloudnative-pg.orders.smart-shutdown-timeout=0s"
    assert seconds("db_lost", cut) > 4 * seconds("db_lost", cut, no_wait) > 0


@pytest.mark.parametrize(("stop_delay", "waits_s"), [("30min", 180), ("3min", 0)])
def test_a_primary_that_is_deleted_waits_for_its_clients(stop_delay: str, waits_s: float) -> None:
    """The smartShutdownTimeout applies, unless stopDelay is too short."""
    settings = [f"cloudnative-pg.orders.stop-delay={stop_delay}"]
    _, design = load_design("cloudnative-pg", settings)
    script = parse_script(design, ("evict node-a at 60s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(400)))
    promoted = EventLog(trial.world.trace.records, trial.fault_ns).first("chosen")
    assert promoted is not None
    assert waits_s < promoted.at_s < waits_s + 5


def test_the_quorum_check_promotes_no_replica_that_may_lack_a_commit() -> None:
    """With the primary and one replica lost, a replica that may lack commits is not promoted."""
    lost = [f"down node-{node} at 60s for 10min" for node in "ab"]
    synchronous = "cloudnative-pg.orders.synchronous={number: 1, data-durability: preferred%s}"
    assert seconds("class_down_s", lost, synchronous % "") < 2 * MIN
    assert seconds("class_down_s", lost, synchronous % ", failover-quorum: yes") > 10 * MIN


@pytest.mark.parametrize(
    "fault", ["down node-a at 60s for 5min", "restart postgresql@node-b at 60s after 5min"]
)
def test_commits_that_need_every_replica_resume_when_all_are_back(fault: str) -> None:
    """The Service leaves the old primary, and a stopped server restarts."""
    down_s = seconds("class_down_s", fault, "cloudnative-pg.orders.synchronous={number: 2}")
    assert 5 * MIN <= down_s < 8 * MIN


def test_the_quorum_check_counts_only_the_replicas_that_commits_wait_for() -> None:
    """If this fails, a long-absent replica that is in no quorum would block the failover."""
    lost = ["down node-b at 60s for 1h", "down node-a at 5min for 1h"]
    synchronous = "{number: 1, data-durability: preferred, failover-quorum: yes}"
    assert (
        seconds("class_down_s", lost, f"cloudnative-pg.orders.synchronous={synchronous}") < 2 * MIN
    )


@pytest.mark.parametrize(("least", "waits_for"), [(0, 0), (1, 1)])
def test_max_sync_replicas_falls_to_the_minimum(least: int, waits_for: int) -> None:
    """With one of two replicas down, asynchronous replication does not count as synchronous."""
    synchronous = f"{{number: 2, data-durability: preferred, min-sync-replicas: {least}}}"
    _, design = load_design("cloudnative-pg", [f"cloudnative-pg.orders.synchronous={synchronous}"])
    script = parse_script(design, ("down node-b at 60s for 1h",))
    trial = run_trial(TrialConfig(design, script, from_seconds(300)))
    assert trial.world.stores["orders"].first_master.synchronous_number == waits_for


def test_a_replica_with_a_full_disk_blocks_failover() -> None:
    """If this fails, the operator would fail over although it is waiting for a larger volume."""
    faults = ["disk-full postgresql@node-b at 60s for 10min", "down node-a at 2min for 1h"]
    assert seconds("class_down_s", faults) > 9 * MIN


def test_a_target_on_a_lost_node_is_dropped_only_after_its_eviction() -> None:
    """If this fails, a second failure during a failover would cost 2 min instead of 7."""
    hit = [
        seconds("class_down_s", ["down node-a at 60s for 1h", f"down node-{host} at 119s for 1h"])
        for host in "bc"
    ]
    assert 6 * MIN < max(hit) < 8 * MIN
    assert min(hit) < 2 * MIN


def test_a_released_lease_is_taken_at_the_next_retry() -> None:
    """If this fails, a long retryPeriodSeconds would not delay a switchover."""
    slow = ["cloudnative-pg.orders.lease-retry-period=15s"]
    trials = sengu.inject("cloudnative-pg", "switchover orders at 60s", trials=8, settings=slow)
    assert 8 < trials.milestones["class_down_s"].max() < 19


def store_after(faults: list[str], *settings: str) -> Store:
    _, design = load_design(
        "cloudnative-pg", [f"cloudnative-pg.orders.{text}" for text in settings]
    )
    trial = run_trial(TrialConfig(design, parse_script(design, (*faults,)), from_seconds(300)))
    return trial.world.stores["orders"]


def test_a_killed_backend_ends_the_container() -> None:
    """PostgreSQL does not recover in place, as the operator turns restart_after_crash off."""
    store = store_after(["kill-backend postgresql@node-a at 60s"])
    assert [*store.writable_masters] not in ([], [store.first_master])


@pytest.mark.parametrize(("version", "accepts_writes"), [("1.24", False), ("1.25", True)])
def test_data_durability_exists_since_1_25(version: str, accepts_writes: bool) -> None:
    """If this fails, an old cluster would appear to accept writes without its replicas."""
    lost = [f"down node-{host} at 60s for 1h" for host in "bc"]
    synchronous = "synchronous={number: 1, data-durability: preferred}"
    assert (
        bool(store_after(lost, synchronous, f"version={version}").writable_masters)
        is accepts_writes
    )


@pytest.mark.parametrize(("version", "promotes"), [("1.26", True), ("1.27", False)])
def test_the_failover_quorum_exists_since_1_27(version: str, promotes: bool) -> None:
    """If this fails, an old cluster would seem safe from promoting a replica that lacks commits."""
    lost = [f"down node-{host} at 60s for 1h" for host in "ab"]
    synchronous = "synchronous={number: 1, data-durability: preferred, failover-quorum: yes}"
    assert bool(store_after(lost, synchronous, f"version={version}").writable_masters) is promotes


def test_required_durability_names_replicas_that_are_not_ready() -> None:
    """A replica that streams again acknowledges commits without waiting for its next probe."""
    primary = store_after(["down node-b at 60s for 1h"], "synchronous={number: 1}").first_master
    assert isinstance(primary, PostgresqlServer)
    assert {*primary.synchronous_standby_names} == {"postgresql@node-b", "postgresql@node-c"}
