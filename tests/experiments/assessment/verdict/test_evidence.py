"""A fault is judged on all its trials, and gets more of them where they differ."""

from dataclasses import replace

import pytest

import sengu
from sengu.experiments.assessment.analysis import judge_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.assessment.verdict.evidence import extend_trials, extend_varying
from sengu.experiments.commands.base.before_after import BeforeAfter
from tests.support.single_faults import HOST_CRASHES, make_trial, survey

OLD_SENTINEL = sengu.parse_design("""
hosts: [k1, k2, k3, w1, w2]
redis: {kv: {version: "2015", master: k1, replicas: [k2]}}
sentinel: {kv: {version: "2015", processes: [k1, k2, k3], down-after-milliseconds: 5s}}
applications: {web: [w1, w2]}
""")


def judge(design, *faults, **options):
    outcomes = survey(design, *faults, trials=8)
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES, **options)
    return evaluator, judge_design(evaluator, outcomes, [])


def count_trials(verdict):
    cases = verdict.survival.cases
    return {each.fault: len(each.trials) for each, placement in cases if not placement.moves}


def test_a_loss_whose_trials_differ_gets_a_hundred():
    """Eight trials would miss the failure that an old Sentinel sometimes has."""
    evaluator, verdict = judge(OLD_SENTINEL, "down k1", "down w1")

    assert count_trials(verdict) == {"down k1": 100, "down w1": 8}
    assert "survives" not in verdict.text and not verdict.is_sound
    first, *_ = BeforeAfter(evaluator, verdict, []).tabulate().lines
    assert first.label == "k1 dies" and "over 5 min in 1 of 10 trials" in first.texts[0]


@pytest.mark.parametrize(
    ("settings", "options"),
    [(["sentinel.kv.version=7.2"], {}), ([], {"has_fixed_trials": True})],
    ids=["equal trials", "a gate or --repeat"],
)
def test_a_master_s_host_keeps_thirty_trials(settings, options):
    """Every design, and every gate, would pay for a hundred trials."""
    _, verdict = judge(sengu.Design.of(OLD_SENTINEL, settings), "down k1", **options)
    assert count_trials(verdict) == {"down k1": 30}


@pytest.mark.parametrize(
    ("fatal_seeds", "expected"),
    [({3, 29}, 30), ({3}, 100), ({3, 30}, 100), (set(), 100)],
    ids=["two of 30", "one of 30", "the second is late", "none"],
)
def test_trials_stop_at_thirty_only_if_clearly_fatal(fatal_seeds, expected, monkeypatch):
    """A fatal loss would cost 70 needless trials, or a rare one would rest on a single trial."""
    (outcome,) = survey(OLD_SENTINEL, "down k1")

    def make_outcome(seeds):
        services = ["by a person" if seed in fatal_seeds else "never gone" for seed in seeds]
        trials = tuple(make_trial(serving=service) for service in services)
        return replace(outcome, first_seed=seeds.start, trials=trials)

    def replay(scenario, modes, seeds):
        return {mode: make_outcome(seeds) for mode in modes}

    few = make_outcome(range(8))
    evaluator = FixEvaluator(OLD_SENTINEL, map, [few])
    monkeypatch.setattr(evaluator.trials, "replay", replay)

    (extended,) = extend_varying(evaluator, BASELINE, [few]).values()
    assert len(extended.trials) == expected


def test_extended_trials_equal_those_of_one_survey():
    """A seed would be skipped or counted twice."""
    (few,) = survey(OLD_SENTINEL, "down k1", trials=2)
    (many,) = survey(OLD_SENTINEL, "down k1", trials=11)
    evaluator = FixEvaluator(OLD_SENTINEL, map, [few])

    (extended,) = extend_trials(evaluator, BASELINE, [few], range(11)).values()
    assert (extended.seeds, extended.trials) == (many.seeds, many.trials)
