"""Whole failovers, with clients and hooks, compared with the real mysqlfailover and MySQL."""

from statistics import median
from typing import Final

import pytest

from sengu.experiments.assessment.candidates.changes import proposed_changes
from tests.support.parameters import slow_unless
from tests.validation.real_programs.mysqlfailover_failovers import (
    SCENARIOS,
    SEEDS,
    SLACK,
    compare,
    load_design,
    predict,
    read_trials,
)

OUTAGES: Final = ("outage_1_s", "outage_2_s")
TIMES: Final = ("promoted_s", *OUTAGES)
KNOWN_DIFFERENCES: Final = {
    # The predicted outages are longer than the six measured ones.
    "routed-silent": OUTAGES,
    # The lab's machine was overloaded, which delayed the tool by several seconds.
    "absent-first-replica": TIMES,
    "restart-with-force": TIMES,
    "start-read-only": TIMES,
    # Stalls of the lab's machine count as outages; the promotions agree.
    "restart-delayed": OUTAGES,
    "restart-delayed-interval": OUTAGES,
    # One crash interrupted the health report, which is too rare to occur in 20 seeds.
    "semi-sync": ("last_promoted", "monitor_alive", *OUTAGES),
}
QUICK: Final = ("semi-sync-infinite", "power-off-partition", "unreachable-abort", "move-address")


@pytest.mark.parametrize("name", slow_unless(QUICK.__contains__, SCENARIOS))
def test_the_model_agrees_with_the_real_failovers(name: str) -> None:
    """If this fails, a failover or a fix no longer has the effect that was measured."""
    rows = [row for row in compare(name, predict(name)) if not row.agrees]
    assert [str(row) for row in rows if row.quantity not in KNOWN_DIFFERENCES.get(name, ())] == []


@pytest.mark.parametrize(
    ("name", "calm_scenario"),
    [
        # The same fault and settings, measured while the lab's machine did not stall.
        ("restart-delayed", "start-read-only"),
        ("restart-delayed-interval", "start-read-only"),
        *((name, name) for name in ("start-read-only", "absent-first-replica", "semi-sync")),
        ("restart-with-force", "restart-with-force"),
    ],
)
def test_writes_resume_as_soon_after_the_promotion_as_measured(
    name: str, calm_scenario: str
) -> None:
    """If this fails, an outage in `KNOWN_DIFFERENCES` could be of any length."""
    trials = [row for row in read_trials(calm_scenario) if row["promoted_s"]]
    prediction = predict(name)

    for outage in OUTAGES:
        measured = [float(row[outage]) - float(row["promoted_s"]) for row in trials]
        pairs = zip(prediction[outage], prediction["promoted_s"], strict=True)
        simulated = [outage_s - promoted_s for outage_s, promoted_s in pairs]
        assert simulated == pytest.approx([median(measured)] * SEEDS, abs=SLACK[outage])


@pytest.mark.parametrize(
    "name", ["power-off-partition", "start-read-only", "semi-sync", "lossless-kill"]
)
def test_the_measured_fixes_are_those_that_sengu_proposes(name: str) -> None:
    """If this fails, the advice has changed since it was tried on the real programs."""
    scenario = SCENARIOS[name]
    tried = {f"{key}={value}" for key, value in scenario["set"].items()}
    if name == "power-off-partition":  # ``test_proved_plans.py`` has the trials of this part.
        tried.add("mysqlfailover.monitor.register-retry=5s")

    changes = proposed_changes(load_design(scenario["design"]))
    assert tried in [{*change.settings} for change in changes]


@pytest.mark.parametrize("name", ["restart-delayed", "restart-delayed-interval"])
def test_the_measured_restart_delay_is_the_one_that_sengu_proposes(name: str) -> None:
    """If this fails, the delay has changed since it was tried on the real programs."""
    scenario = SCENARIOS[name]
    sets = [f"{key}={value}" for key, value in scenario["set"].items()]
    delay = scenario["faults"][0].rpartition(" after ")[2]

    changes = proposed_changes(load_design(scenario["design"], [*sets, "mysql.db.restart=1s"]))
    assert any(f"mysql.db.restart={delay}" in change.settings for change in changes)
