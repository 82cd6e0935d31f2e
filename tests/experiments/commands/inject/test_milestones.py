"""The meaning of each milestone column, and the delays of the measuring instruments."""

import math

import pytest

import sengu
from sengu.experiments.commands.inject.instruments import (
    DEFAULT_SETUP,
    Instruments,
    MeasurementSetup,
)
from sengu.experiments.commands.inject.milestones import milestones, outcome
from sengu.experiments.commands.inject.tables import (
    compute_quantiles,
    describe_user_impact,
    format_csv,
)
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.trial import (
    REST_NS,
    Trial,
    TrialConfig,
    parse_script,
    run_trial,
)
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine, Kernel
from tests.support.shipped_specs import AS_MEASURED, design_of


def trial(
    *faults: str,
    design: str = "sentinel-3-hosts",
    until_s: int = 40,
    replication: int = 0,
    engine: Engine = "fast",
) -> Trial:
    spec = design_of(design, AS_MEASURED if design.startswith("sentinel-") else ())
    script = parse_script(spec, faults)
    until_ns = until_s * NS_PER_S
    return run_trial(TrialConfig(spec, script, until_ns, replication=replication, engine=engine))


def row(*faults: str, **options: object) -> Milestones:
    return milestones(trial(*faults, **options))  # type: ignore[arg-type]


def test_a_failover_passes_its_milestones_in_order() -> None:
    """If this fails, a column shows a different event from the one that it is named after."""
    result = row("kill redis@a at 5s")
    order = ["sdown_first", "odown_first", "try_first", "elected", "selected_slave"]
    order += ["slaveof_noone_sent", "new_master_first_write", "promoted", "addr_visible_first"]
    order += ["switch_first", "switch_last"]
    times = [float(result[column]) for column in order]
    assert times == sorted(times)
    assert result["failover"] == 1
    assert result["final_master"] in ("redis@b", "redis@c")


def test_times_count_from_the_first_fault() -> None:
    """If this fails, shifting a script by 20 s shifts its milestones."""
    early, late = row("kill redis@a at 5s"), row("kill redis@a at 25s", until_s=60)
    assert 5 < float(early["sdown_first"]) < 5.3
    assert 5 < float(late["sdown_first"]) < 5.3


def test_an_event_that_did_not_occur_has_no_value() -> None:
    """If this fails, a hang that is too short for a failover appears to have caused one."""
    result = row("hang redis@a at 5s for 3s")
    assert "sdown_first" not in result
    assert "switch_first" not in result
    assert "old_demoted" not in result
    assert (result["failover"], result["n_try"], result["final_master"]) == (0, 0, "redis@a")


def test_a_sentinel_has_its_own_columns() -> None:
    """If this fails, S1 is not the process s1@a, which cannot see its own master from outside."""
    result = row("isolate a at 5s for 10s", until_s=60)
    assert "S1_sdown" not in result
    assert float(result["S1_sdown_replica"]) > 5
    assert float(result["S1_switch"]) > 10 > float(result["addr_visible_last"])


def test_writes_of_a_split_brain_are_counted_and_lost() -> None:
    """If this fails, the writes that the isolated master acknowledged do not match those that were
    lost.
    """
    result = row("isolate a at 5s for 10s", until_s=60)
    demoted_s = float(result["old_demoted"])
    assert result["lost_after_fault"] == pytest.approx(result["w_acked_after_fault"], abs=0.5)
    assert float(result["w_acked_after_fault"]) == pytest.approx(100 * demoted_s, abs=12)
    assert float(result["lost_before_fault"]) < 0.5
    assert float(result["demote_after_heal"]) == pytest.approx(demoted_s - 10)


def test_a_restart_without_data_loses_earlier_writes() -> None:
    """If this fails, an empty master that comes back in time seems harmless."""
    result = row("restart redis@a at 5s after 1s")
    assert result["lost_before_fault"] == pytest.approx(result["w_acked_before_fault"], abs=0.5)
    assert result["lost_after_fault"] == 0


def test_phases_are_random_at_the_fault() -> None:
    """If this fails, the fault hits every trial at the same phase of the timers."""
    rests = {trial("kill redis@a at 1s", until_s=2, replication=n).start_ns for n in range(20)}
    assert len(rests) == 20
    assert max(rests) - min(rests) > REST_NS // 2


def test_milestones_do_not_depend_on_the_engine() -> None:
    """If this fails, the fast engine reports a different failover from the oracle."""
    fault = "isolate a at 5s for 6s"
    assert row(fault, engine="fast") == row(fault, engine="naive")


def test_instrument_delays_match_the_measured_ones() -> None:
    """If this fails, a poll reads before the change, or later than it can."""
    for replication in range(50):
        kernel = Kernel(replication=replication)
        tools = Instruments(kernel, DEFAULT_SETUP)
        assert 0 <= tools.observe_address_s(6.2) - 6.2 <= 0.05
        assert 0.02 <= tools.observe_first_write_s(5.4) - 5.4 <= 0.065
        assert 0.05 <= tools.observe_role_s(20.0, killed=True) - 20.0 <= 0.1
        assert 0 <= tools.observe_role_s(20.0) - 20.0 <= 0.05
    assert math.isinf(MeasurementSetup().writer_stops_s)


def test_events_that_did_not_occur_are_left_empty(tmp_path) -> None:
    """If this fails, a quantile counts trials in which nothing happened."""
    rows: list[Milestones] = [{"a": 1.0, "who": "x"}, {"a": 3.0, "b": 2.0}]
    by_column = {spread.column: spread for spread in compute_quantiles(rows)}
    assert (by_column["a"].n, by_column["a"].median, by_column["b"].n) == (2, 2.0, 1)
    assert "who" not in by_column
    (tmp_path / "t.csv").write_text(format_csv(rows, ["a", "who", "b"]))
    assert (tmp_path / "t.csv").read_text() == "trial,a,who,b\n0,1.0,x,\n1,3.0,,2.0\n"


def test_rows_begin_with_the_downtime() -> None:
    """If this fails, a table lists each step, but not how long the service was down."""
    replaced = trial("down a at 0s", design="patroni-3-hosts", until_s=120)
    result = outcome(replaced)
    assert next(iter(result)) == "class_down_s"
    assert result["class_down_s"] == pytest.approx(replaced.class_seconds()["down"])
    assert "class_down_at_end" not in result
    assert 25 < float(result["class_down_s"]) < 45
    unrecovered = outcome(trial("down k at 5s", design="patroni-3-hosts", until_s=40))
    assert unrecovered["class_down_at_end"] == 1
    assert unrecovered["class_down_s"] == pytest.approx(35.0, abs=1.5)
    sentence = describe_user_impact(
        [
            {"total_downtime_s": 2.0},
            {"total_downtime_s": 7.0, "outage_at_end": 1},
            {"total_downtime_s": 3.0},
        ]
    )
    assert sentence == (
        "Users were down for 3.0 s (median). They were still down at the end of 1 of 3 trials."
    )


@pytest.mark.parametrize("fault", ["down a01", "hang a01", "down b01", "cut east-west"])
def test_csv_columns_do_not_depend_on_the_results(fault: str) -> None:
    """If this fails, a script that reads the CSV breaks on another seed, or misses a column."""
    quiet = sengu.inject("deck-full", "hang a01 at 5s for 1ms", until="6s")
    trials = sengu.inject("deck-full", [f"{fault} at 5s for 2min", "kill mysql@db01 at 5s"])
    header = trials.csv().splitlines()[0]
    assert header == quiet.csv().splitlines()[0]
    assert trials.rows[0].keys() <= {*header.split(",")}


@pytest.mark.parametrize("later", [[], ["down a01 at 40s"]])
def test_redis_milestones_describe_one_group(later: list[str]) -> None:
    """If this fails, the master or the Sentinels of another store count as this group's."""
    for faults in (["down b01 at 5s", *later], later or ["down a01 at 5s"]):
        (row,) = sengu.inject("deck-full", faults).rows
        steps = "sdown_first", "odown_first", "elected", "new_master_first_write"
        times_s = [float(row[step]) for step in steps]
        assert times_s == sorted(times_s)


def test_the_headline_names_the_lost_writes() -> None:
    """If this fails, a trial that loses all data would be headed by its brief outage alone."""
    rows = [{"total_downtime_s": 0.1, "lost_in_the_end": lost} for lost in (3318.2, 0.0, 4000.0)]

    assert describe_user_impact(rows).endswith(" Lost writes: 3,318 (median), at most 4,000.")
