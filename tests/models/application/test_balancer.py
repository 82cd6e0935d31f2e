"""The readiness check of the users' load balancer."""

import pytest

from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.errors import SpecError
from sengu.sim.clock import from_seconds
from tests.support.short_trials import downtime_s, parse_design, run_faults

SITES = """
hosts: {a: east, b: west, c: west, d: west}
redis: {shop: {master: b, replicas: [a]}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [a, d], stores: [shop]}}
"""
CUT = "cut east-west at 10s for 60s"
HANG = "hang redis@b at 10s for 4s"
EAGER = "fall: 1, interval: 1s, rise: 5"


def check(options: str = "") -> tuple[str, ...]:
    """Return the override that adds a readiness check."""
    return (f"applications.web.readiness-check={{{options}}}",)


@pytest.mark.parametrize(
    ("options", "low_s", "high_s"), [("", 7, 9), ("fall: 1", 1, 3), ("interval: 10s", 23, 33)]
)
def test_users_are_routed_away_after_fall_checks(options: str, low_s: int, high_s: int) -> None:
    """If this fails, an option is ignored, or a check does not wait for the client's timeout."""
    assert downtime_s(run_faults(SITES, CUT, until_s=90)) > 60
    assert (
        low_s - 1 <= downtime_s(run_faults(SITES, CUT, until_s=90, sets=check(options))) <= high_s
    )


def test_only_failing_closed_prolongs_an_outage_of_all_instances() -> None:
    """If this fails, `fail-open` has no effect."""
    without, closed, opened = (
        downtime_s(run_faults(SITES, HANG, until_s=60, sets=sets))
        for sets in ((), check(EAGER), check(f"{EAGER}, fail-open: yes"))
    )
    assert opened == without
    assert 3.0 < closed - without < 6.0


def test_the_wait_for_a_readiness_check_is_named_as_a_cause() -> None:
    """If this fails, instances that wait for their checks are called unreachable or overloaded."""
    design = parse_design(SITES, check("fall: 1, interval: 1s, rise: 30"))
    recorders: list[CauseRecorder] = []
    config = TrialConfig(design, parse_script(design, (HANG,)), from_seconds(90))
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    assert "pass its readiness check" in recorders[0].causes(trial)["outage"].text


def test_the_writes_of_a_removed_instance_move_to_the_other() -> None:
    """If this fails, a split brain loses too few writes while all users are on its losing side."""
    trial = run_faults(SITES, CUT, until_s=60, sets=check())
    acked = trial.servers["redis@b"].count_acked(trial.end_ns - from_seconds(10), trial.end_ns)
    assert acked == pytest.approx(2 * 50 * 10)


@pytest.mark.parametrize("options", ["", f"{EAGER}, fail-open: yes"])
def test_the_engines_agree(options: str) -> None:
    """If this fails, a skipped check would have changed something."""
    design = parse_design(SITES, check(options))
    faults = ("cut east-west at 5s for 20s", "down d at 12s for 5s", "hang redis@b at 30s for 9s")
    script = parse_script(design, faults)
    fast, naive, audit = (
        [*run_trial(TrialConfig(design, script, from_seconds(60), engine=e)).world.trace.records]
        for e in ("fast", "naive", "audit")
    )
    assert {"ready", "not-ready"} <= {record.event for record in fast}
    assert fast == naive == audit


def test_an_internal_application_has_no_readiness_check() -> None:
    """If this fails, the option is accepted where no load balancer reads it."""
    with pytest.raises(SpecError, match="readiness-check needs traffic 'public'"):
        parse_design(SITES, (*check(), "applications.web.traffic=internal"))
