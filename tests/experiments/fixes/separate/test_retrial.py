"""The fix of an intermittent harm must hold in new trials."""

from pathlib import Path

import pytest

from sengu.experiments.api.designs import Design
from sengu.experiments.fixes.separate.retrial import is_cure, retry_remedy
from sengu.experiments.fixes.separate.screening import reduces
from sengu.experiments.fmea.differences.evaluator import BASELINE, FixEvaluator
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.experiments.fmea.findings.finding_builder import describe_harm
from sengu.models.base.system import ProposedChange


@pytest.mark.parametrize(
    ("before", "after", "expected"), [(3, 0, False), (4, 0, True), (19, 10, False), (19, 3, True)]
)
def test_a_cure_makes_bad_trials_far_rarer(before, after, expected):
    """Chance, or a harm that is only somewhat rarer, would pass for a cure."""
    assert is_cure(before, after) == expected


@pytest.mark.slow
def test_a_lucky_timer_is_no_cure():
    """A fix would promise a short wait, although a fifth of the crashes still need an operator."""
    design = Design.of(Path(__file__).parents[1] / "designs/starts-read-only.yaml")
    evaluator = FixEvaluator(design, map)
    modes = {mode.name: mode for mode in evaluator.faults(BASELINE).values()}
    outcome = evaluator.replay_one(BASELINE, modes["kill mysql@db1"])
    finding = describe_harm(outcome, "outage", design.spec, BASELINE.placement)

    def retry(setting):
        assert reduces(finding, evaluator, (setting,))
        return retry_remedy(finding, Remedy(ProposedChange("Set it", (setting,)), ""), evaluator)

    assert retry("mysqlfailover.monitor.interval=5s").objection == "unconfirmed"
    cure = retry("mysql.parcels.read-only=no")
    assert not cure.objection
    assert cure.result_seeds == range(68)
