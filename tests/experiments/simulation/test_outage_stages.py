"""Attribution of downtime to stages: each stage of an outage, triggered by its cause."""

import pytest

from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.simulation.trials.trial import (
    Trial,
    TrialConfig,
    no_faults,
    parse_script,
    run_trial,
)
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import NS_PER_S, to_seconds
from tests.support.shipped_specs import AS_MEASURED, design_of


def trial(design: str, *faults: str, until_s: int = 600) -> Trial:
    """Run a design under a fault script."""
    spec = design_of(design, AS_MEASURED if design.startswith("sentinel-") else ())
    return run_trial(TrialConfig(spec, parse_script(spec, faults), until_s * NS_PER_S, 0, 1))


def stages(finished: Trial) -> dict[str, float]:
    """Return the downtime by stage, and check that it adds up to the total."""
    totals_ns = {
        stage: ns for stage, ns in finished.recorder.stages.totals_ns.items() if stage is not None
    }
    assert sum(totals_ns.values()) == finished.recorder.classes.totals_ns.get("down", 0)
    return {stage: to_seconds(ns) for stage, ns in totals_ns.items()}


def test_a_failover_goes_through_its_stages() -> None:
    """If this fails, Consul's check interval is attributed to Sentinel, or the reverse."""
    seconds = stages(trial("deck-redis", "kill redis@a01 at 60s"))
    assert list(seconds) == ["detect", "agree", "elect", "promote", "publish"]
    # down-after-milliseconds of 5 s, plus the preceding PING; the rest is under a second.
    assert 4.0 < seconds["detect"] < 6.3
    assert max(seconds["agree"], seconds["elect"], seconds["promote"]) < 1.2
    # The check of the name runs every 30 s.
    assert seconds["publish"] < 31.0


def test_a_needless_failover_is_a_false_alarm() -> None:
    """If this fails, the cost of a false failover looks like the cost of a failure."""
    seconds = stages(trial("deck-redis", "cut east-west at 60s for 45s"))
    assert set(seconds) == {"path", "false-alarm", "stuck"}
    assert 5.0 < seconds["path"] < 7.5
    assert seconds["false-alarm"] + seconds["stuck"] > 60.0


def test_clients_that_stay_on_the_demoted_master_are_stuck() -> None:
    """If this fails, minutes that one client option removes are attributed to the failover."""
    cut = "cut east-west at 60s for 45s"
    assert stages(trial("deck-redis", cut))["stuck"] > 60.0
    spec = design_of("deck-redis", ("applications.app.stores.foo.leaves-on-read-only=yes",))
    leaving = run_trial(TrialConfig(spec, parse_script(spec, [cut]), 600 * NS_PER_S, 0, 1))
    assert "stuck" not in stages(leaving)


def test_without_a_replica_the_stage_is_no_spare() -> None:
    """If this fails, a design without a replica is blamed for slow detection."""
    seconds = stages(trial("sentinel-2-hosts", "down b at 60s for 5min", "kill redis@a at 80s"))
    # From the kill until b has booted, which takes 10 s.
    assert seconds["no-spare"] == pytest.approx(300.0 - 20.0 + 30.0, abs=25.0)


def test_without_a_majority_an_operator_must_act() -> None:
    """If this fails, Sentinels without a majority appear to be about to elect a leader."""
    down = ("kill s2@b at 60s", "kill s3@c at 60s", "kill redis@a at 80s")
    assert stages(trial("sentinel-3-hosts", *down)) == {"repair": 520.0}


def test_dead_instances_are_not_blamed_on_their_store() -> None:
    """If this fails, the loss of all instances is attributed to their store."""
    down = ("down a01 at 60s for 5min", "down a02 at 60s for 5min")
    # Both web hosts boot for 2 min.
    assert stages(trial("deck-redis", *down, until_s=500))["backend"] >= 420.0


def test_a_short_partition_has_the_stages_path_and_reconnect() -> None:
    """If this fails, a partition too short for a failover is reported as the start of one."""
    seconds = stages(trial("deck-redis", "isolate a01 at 60s for 2s"))
    assert seconds["path"] == pytest.approx(2.0)
    assert set(seconds) == {"path", "reconnect"}


def test_monitor_retries_count_as_the_agree_stage() -> None:
    """If this fails, the nine seconds of mysqlfailover's pings count as detection."""
    seconds = stages(trial("deck-mysql", "kill mysql@db01 at 60s"))
    assert seconds["agree"] == pytest.approx(9.0, abs=0.2)
    assert {"detect", "agree", "promote", "publish"} <= set(seconds)


def test_a_planned_swap_has_its_own_stage() -> None:
    """If this fails, the cost of a planned swap is counted among the failures."""
    swaps = "operator.swaps={every: 10min, stores: [foo-db], takes: 30s}"
    _, design = load_design("deck-mysql", [swaps])
    config = RunConfig("swaps", design, "calm", no_faults(), horizon_ns=1500 * NS_PER_S)
    rows = simulate(config).rows["stages"]
    planned = [row["class_down_s"] for row in rows if row["stage"] == "planned-swap"]
    assert len(planned) == 2
    assert planned == pytest.approx([30.0, 30.0], abs=1.0)
