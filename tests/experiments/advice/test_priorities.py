"""A design's priorities guide every choice, and change no estimate."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.cache.keys import hash_design
from sengu.experiments.commands.assess.introduction import format_design
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.search import TuningGoal
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.priorities import Priorities, read_priorities
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.study.plan import StudyPoint
from tests.support.given_sweeps import given_sweep, scorecard_of
from tests.support.single_faults import year_with

SHOP = (Path(__file__).with_name("designs") / "my-design.yaml").read_text(encoding="utf-8")

FAST = {"total_downtime_s": 240, "split_brain_s": 60, "writes_lost": 500}
SAFE = {"total_downtime_s": 360, "split_brain_s": 60, "writes_lost": 100}

PAIR = """
hosts: [a, b, c, web]
redis: {kv: {master: a, replicas: [b], appendonly: yes}}
sentinel: {kv: [a, b, c]}
applications: {web: [web, a]}
"""
FAULTS = {
    "faults": {
        "crash": {"fault": "down", "on": ["b"], "mtbf": "1y", "mttr": "60min"},
        "cut": {"fault": "isolate", "on": ["a"], "mtbf": "1y", "mttr": "10min"},
    }
}


def prioritise(text, priorities):
    return sengu.design(f"{text}\npriorities: {{{priorities}}}\n")


@pytest.mark.parametrize(
    ("priorities", "weighted_s"),
    [("", 330), ("lost-writes: 100", 3300), ("split-brain: 0, lost-writes: 0", 240)],
)
def test_each_priority_is_a_factor_on_its_weight(priorities, weighted_s):
    """A ledger and a cache would value a lost write alike."""
    stated = read_priorities(prioritise(SHOP, priorities).spec)
    assert stated.weigh_year(year_with(**FAST)) == pytest.approx(weighted_s)


@pytest.mark.parametrize(
    ("priorities", "message"),
    [
        ("downtime: -1", "downtime"),
        ("lost-writes: .inf", "not a finite number"),
        ("lost-writes: 2000000", "lost-writes"),
        ("downtime: high", "downtime"),
        ("lost-write: 5", "lost-writes"),
        ("downtime: 0, split-brain: 0, lost-writes: 0", "at least one"),
    ],
)
def test_a_bad_priority_is_refused(priorities, message):
    """The search would minimise nothing, or seek a harm."""
    with pytest.raises(SpecError, match=message):
        prioritise(SHOP, priorities)


def test_priorities_change_no_cached_incident_but_the_plan():
    """Stating them would repeat the estimate, or return the plan without them."""
    plain, stated = sengu.design(SHOP), prioritise(SHOP, "lost-writes: 100")
    assert hash_design(plain.spec) == hash_design(stated.spec)
    assert plain.cache_key[0] != stated.cache_key[0]


def test_the_screen_names_them():
    """A reader would not know why the plan differs from that of the same design elsewhere."""
    design = prioritise(SHOP, "split-brain: 0, lost-writes: 2500")
    lines = list(format_design(design, everything=False))
    assert (
        "Findings and changes follow the priorities split-brain 0 and lost-writes 2,500." in lines
    )


def test_a_harm_with_the_priority_0_is_no_gain_and_no_loss():
    """A step would be made, or refused, for a harm that does not matter."""
    years = year_with(**FAST), year_with(**SAFE)
    for_cache = AnnualEffect(*years, Priorities(lost_writes=0))
    for_ledger = AnnualEffect(*years, Priorities(downtime=0))

    assert (for_cache.has_gain, for_cache.has_loss, for_cache.net_gain_s) == (False, True, -120)
    assert (for_ledger.has_gain, for_ledger.has_loss, for_ledger.net_gain_s) == (True, False, 24)
    assert "downtime rises" in for_ledger.cost


@pytest.mark.parametrize(("factor", "is_safe_better"), [(1, False), (100, True)])
def test_tune_follows_them(factor, is_safe_better):
    """The best timeout of a ledger would trade its writes for seconds of downtime."""
    priorities = Priorities(lost_writes=factor)
    fast, safe = (
        Measured(values=(), waits_s=(1.0,), priorities=priorities, **vars(year_with(**means)))
        for means in (FAST, SAFE)
    )
    assert TuningGoal(fast).is_better(safe, fast) == is_safe_better
    assert (safe.weigh_s() < fast.weigh_s()) == is_safe_better


@pytest.mark.parametrize(("owner", "leader"), [("fast", "safe"), ("safe", "fast")])
def test_a_comparison_takes_those_of_its_baseline(owner, leader):
    """The leader of a trade-off would ignore the team, or follow each rival's own priorities."""
    profile = sengu.profile("two-regions").spec
    designs = {"fast": sengu.design(SHOP), "safe": sengu.design(SHOP)}
    designs[owner] = prioritise(SHOP, "lost-writes: 100")
    inputs = {name: StudyPoint(name, each.spec, "p", profile) for name, each in designs.items()}

    points = given_sweep([*designs], {DOWNTIME: [4, 6], WRITES_LOST: [500, 100]}, inputs=inputs)
    assert conclude(points).leader.name == leader

    is_stated = "Chosen by the priorities lost-writes 100." in scorecard_of(points).cautions
    assert is_stated == (owner == "fast")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("priorities", "harm"), [("", "split brain"), ("downtime: 1000", "outage")]
)
def test_the_first_finding_follows_them(priorities, harm):
    """The findings would begin with a harm that hardly matters to the team."""
    faults = sengu.faults(prioritise(PAIR, priorities), profile=FAULTS, trials=1, workers=1)
    assert faults._analysis.findings[0].harm == harm
