"""The final design is checked against the unchanged one: a safeguard, a drop, or a stated cost."""

from types import SimpleNamespace

import numpy as np
import pytest

from sengu.experiments.advice.search import final_check
from sengu.experiments.advice.search.final_check import check_final_design, is_weakness
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.steps.final_table import list_worse_cases
from sengu.experiments.advice.steps.step import get_settings, make_steps
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import find_regression
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, STOP_ALL, possible_faults
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL
from sengu.models.base.system import ProposedChange
from tests.support.made_up_trials import DOWN, QUICK, SPLIT, TWO, outage, outcomes_of
from tests.support.single_faults import HOST_CRASHES, year_with

# Too few Sentinels can agree to replace a master that is cut off, so there is never a second one.
CAUTIOUS = parse_design("""
hosts: [a, b, c, web]
redis: {kv: {master: a, replicas: [b, c], appendonly: yes}}
sentinel: {kv: {processes: [a, b, c], quorum: 3}}
applications: {web: [web]}
""")
SINGLE_REPLICA = Design.of(CAUTIOUS, ["redis.kv.replicas=[b]", "sentinel.kv.quorum=2"])

QUORUM = "sentinel.kv.quorum=2"
GUARD = "redis.kv.min-replicas-to-write=1"
REPLICA = "redis.kv.replicas=[b, c]"


def check(design, gains_s, *settings, years_s=None):
    """Return the checked steps and their search. Each setting saves its entry of ``gains_s``.

    ``years_s`` are the gains in the annual estimates, if there are any.
    """

    def left_s(made, gains):
        return 10_000 - sum(gains.get(setting, 0) for setting in made)

    def measure(made, base=(), numbers=None):
        return np.array([[left_s(made, gains_s), 0.0, 0.0]])

    def confirm(made, on_progress):
        year = year_with(total_downtime_s=left_s(made, years_s))
        return AnnualEffect(year, year)

    sample = SimpleNamespace(settings=(), cases=[], measure=measure, has_year=bool(years_s))
    evaluator = FixEvaluator(design, map, profile=HOST_CRASHES)
    evaluator.trials.seeds = range(1)
    evaluator.years.confirm = confirm

    search = StepSearch(evaluator, sample, SearchHistory(original_s=10_000, samples=[sample]))
    steps = make_steps(evaluator, [ProposedChange(setting, (setting,)) for setting in settings])
    return check_final_design(search, steps), search


def list_split_brains(search, steps):
    costs = list_worse_cases(search.evaluator, get_settings(steps))
    return [cost.fault for cost in costs if cost.harm == "split brain"]


@pytest.mark.parametrize("gain_s", [20, 600])
def test_a_new_split_brain_gets_a_safeguard(gain_s):
    """The advice would add a split brain that one more setting prevents."""
    steps, search = check(CAUTIOUS, {QUORUM: gain_s}, QUORUM)
    assert {QUORUM, GUARD} <= set(get_settings(steps))
    assert [step.reduced_harm for step in steps if step.is_safeguard] == ["split brain"]
    assert not list_split_brains(search, steps)


@pytest.mark.parametrize("gain_s", [50, 70, 3000])
def test_without_a_safeguard_a_step_that_adds_a_split_brain_is_dropped(gain_s, monkeypatch):
    """A lasting split brain would be the price of less downtime."""
    monkeypatch.setattr(final_check, "list_safeguards", lambda *_: [])
    steps, search = check(CAUTIOUS, {QUORUM: gain_s}, QUORUM)
    assert QUORUM not in get_settings(steps)
    assert not list_split_brains(search, steps)
    assert [veto.cost.harm for veto in search.history.vetoes] == ["split brain"]


@pytest.mark.parametrize(("cost_s", "is_kept"), [(2000, True), (4000, False)])
@pytest.mark.parametrize("is_sampled", [True, False], ids=["sampled", "only in the estimate"])
def test_a_step_and_its_costly_safeguard_stay_or_go_together(cost_s, is_kept, is_sampled):
    """The plan would keep the split brain, or a pair of steps that is worse than neither."""
    both_s = {QUORUM: 3000, GUARD: -cost_s}
    gains_s, years_s = (both_s, None) if is_sampled else ({QUORUM: 3000}, both_s)

    steps, search = check(CAUTIOUS, gains_s, QUORUM, years_s=years_s)
    assert (QUORUM in get_settings(steps), GUARD in get_settings(steps)) == (is_kept, is_kept)
    assert not list_split_brains(search, steps)


@pytest.mark.parametrize("is_valuable", [True, False])
def test_a_safeguard_buys_a_host_only_for_a_valuable_step(is_valuable, monkeypatch):
    """A user would buy a host to keep a step that saves a few seconds a year."""
    replica = ProposedChange("replica", ("hosts.d={}", "redis.kv.replicas=[b, c, d]"))
    monkeypatch.setattr(final_check, "list_safeguards", lambda *_: [replica])
    _, search = check(CAUTIOUS, {})
    trial = SimpleNamespace(stores_of=lambda harm: ["kv"])
    cost = SimpleNamespace(harm="split brain", outcome=SimpleNamespace(trial_of=lambda harm: trial))
    safeguard = final_check._find_safeguard(search, (), 0, cost, is_valuable=is_valuable)
    assert bool(safeguard) == is_valuable


@pytest.mark.parametrize(("gain_s", "is_guarded"), [(200, False), (3000, True)])
def test_a_safeguard_may_not_cancel_the_gain_of_its_step(gain_s, is_guarded, monkeypatch):
    """A step and its safeguard would together be worse than neither, if the estimate is rough."""
    monkeypatch.setattr(AnnualEffect, "worse", [])
    steps, _ = check(CAUTIOUS, {QUORUM: gain_s}, QUORUM, years_s={QUORUM: gain_s, GUARD: -1000})
    assert (GUARD in get_settings(steps)) == is_guarded


@pytest.mark.parametrize(
    ("gain_s", "partners", "years_s", "is_kept"),
    [
        (20, (), None, False),
        (70, (), None, True),
        (20, (REPLICA,), None, True),
        (20, (), {GUARD: 3000}, True),
    ],
    ids=["small gain", "large gain", "a later step cures it", "the sample misses the gain"],
)
def test_a_small_gain_allows_no_lasting_outage(gain_s, partners, years_s, is_kept):
    """The loss of a host would become fatal for seconds, or a cured cost would drop a step."""
    steps, _ = check(SINGLE_REPLICA, {GUARD: gain_s}, GUARD, *partners, years_s=years_s)
    assert (GUARD in get_settings(steps)) == is_kept


def test_a_split_brain_is_found_with_the_master_on_a_new_replica():
    """A replica that is cut off with its clients would become a second master unnoticed."""
    design = parse_design("""
        hosts: {east: [a, b, s], west: [c, web]}
        redis: {kv: {master: a, replicas: [b]}}
        sentinel: {kv: [a, b, s]}
        applications: {web: [web]}
    """)
    evaluator = FixEvaluator(design, map, profile=HOST_CRASHES)
    evaluator.trials.seeds = range(1)
    costs = list_worse_cases(evaluator, ("redis.kv.replicas=[c]",))

    splits = {(cost.fault, cost.placement.host) for cost in costs if cost.harm == "split brain"}
    assert ("cut east-west", "c") in splits


@pytest.mark.parametrize(
    ("before", "after", "changes", "expected"),
    [
        (QUICK, SPLIT, {}, True),
        (DOWN, SPLIT, {}, True),
        (QUICK, SPLIT, {"is_rare": True}, True),
        (QUICK, DOWN, {"is_rare": True}, False),
        (QUICK, outage(20, lost=9000), {"is_rare": True}, False),
        (QUICK, DOWN, {}, True),
        (SPLIT, DOWN, {}, False),
        (QUICK, outage(200), {}, False),
        (QUICK, outage(20, lost=9000), {}, True),
        (outage(20, lost=2000), outage(20, lost=9000), {}, False),
    ],
)
def test_only_a_new_kind_of_harm_is_a_weakness(before, after, changes, expected):
    """A harm that the design already has would veto the steps that reduce it elsewhere."""
    (old,), (new,) = (outcomes_of(TWO, {"hang c": [trial]}) for trial in (before, after))
    rates = FixEvaluator(TWO, map, profile=HOST_CRASHES).rates
    cost = find_regression(old, new, INITIAL, TWO.spec, rates)
    assert is_weakness(cost._replace(**changes)) == expected


@pytest.mark.parametrize(
    ("after", "expected"), [(DOWN, False), (SPLIT, True), (outage(20, lost=9000), True)]
)
def test_a_restart_of_all_servers_may_only_get_an_outage(after, expected):
    """The advice would not start MySQL read-only, and a lost site would return as a master."""
    modes = possible_faults(TWO.spec, REPAIRED_NS)
    (mode,) = (mode for mode in modes if mode.fault.kind == STOP_ALL)
    old, new = (FaultOutcome(mode, "1h", 0, (trial,)) for trial in (QUICK, after))
    rates = FixEvaluator(TWO, map, profile=HOST_CRASHES).rates
    cost = find_regression(old, new, INITIAL, TWO.spec, rates)
    assert is_weakness(cost) == expected
