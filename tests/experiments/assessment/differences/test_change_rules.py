"""The rules for "better" and "worse", on made-up trials: a case on each side of each condition."""

from dataclasses import replace

import pytest

from sengu.experiments.assessment.differences.changes import (
    LOST,
    OUTAGE,
    TWO_MASTERS,
    FaultChange,
    change_headline,
    is_reduced,
    is_serious,
    worsened_harm,
)
from sengu.experiments.outcomes.comparison import Quantity, compare_results
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from tests.support.single_faults import make_outcome, make_trial

REPAIR = "after repair"
OPERATOR = "by a person"
HARMLESS = make_trial()
UNPROTECTED = make_trial(protection=OPERATOR)


def outage(seconds, ends="by itself", share=1.0, lost=0):
    return make_trial(
        total_downtime_s=seconds, serving=ends, unserved=UnservedUsers(share), lost=lost
    )


def outages(*times_s):
    return [outage(seconds) for seconds in times_s]


def split(seconds, ends="by itself", lost=0):
    return make_trial(split_brain_s=seconds, one_master=ends, lost=lost)


def split_stores(**times_s):
    return replace(split(max(times_s.values())), two_masters_s_of=times_s)


def loss(writes):
    return make_trial(lost=writes)


def outcome_of(trials):
    """Return the outcome of one trial or a list of them; None stands for an absent target."""
    if trials is None:
        return None
    if not isinstance(trials, list):
        trials = [trials]
    return replace(make_outcome("down a", *trials), several_stores=True)


def change_of(before, now):
    return FaultChange("down a", outcome_of(before), outcome_of(now))


@pytest.mark.parametrize(
    ("before", "now", "worse"),
    [
        (outage(10), outage(12), ""),
        (outage(10), outage(13), "WAIT WORST_OUTAGE"),
        (outage(60), outage(66), ""),
        (outage(60), outage(67), "WAIT WORST_OUTAGE"),
        # Worst trials that are printed alike are equal.
        (outage(100), outage(140), "WAIT"),
        (outage(100), outage(160), "WAIT WORST_OUTAGE"),
        (outages(10, 10, 10), outages(10, 10, 30), "WORST_OUTAGE"),
        # Trials that disagree are noise, unless the sign test or a wide gap says otherwise.
        (outages(10, 10, 10), outages(11, 20, 20), "WAIT WORST_OUTAGE"),
        (outages(10, 10, 10), outages(9, 20, 20), ""),
        (outages(*[10] * 12), outages(9, *[20] * 11), "WAIT WORST_OUTAGE"),
        (outages(10, 10, 10), outages(9, 20, 69), ""),
        (outages(10, 10, 10), outages(9, 20, 70), "WORST_OUTAGE"),
        (outages(10, 10, 80), outages(9, 80, 80), "WAIT"),
        ([split(10), split(10)], [split(11), split(20)], "WORST_SPLIT_BRAIN"),
        ([split(10), split(10)], [split(9), split(20)], ""),
        ([split(10), split(10)], [split(9), split(80)], "WORST_SPLIT_BRAIN"),
        (loss(100), loss(110), ""),
        (loss(100), loss(120), "WORST_LOST_WRITES"),
        (loss(100), loss(200), "LOST_WRITES WORST_LOST_WRITES"),
        (HARMLESS, loss(1), ""),
        (HARMLESS, loss(2), "WORST_LOST_WRITES"),
        (HARMLESS, outage(1), ""),
        (outage(80), outage(300, REPAIR), "DOWN WORST_OUTAGE RECOVERY"),
        (outage(300, REPAIR, share=0.5), outage(300, REPAIR, share=0.59), ""),
        (outage(300, REPAIR, share=1 / 3), outage(300, REPAIR, share=2 / 3), "USERS WORST_OUTAGE"),
        (outage(295), outage(305), ""),
        ([outage(8), outage(900, OPERATOR)], [outage(68), outage(900, OPERATOR)], "WAIT"),
        (outage(200), outage(600), "SLOW WAIT WORST_OUTAGE"),
        (split(300, REPAIR), split(900, OPERATOR), "WORST_SPLIT_BRAIN RECOVERY OPERATOR"),
        (HARMLESS, UNPROTECTED, "OPERATOR"),
        (None, outage(10), "WAIT WORST_OUTAGE"),
    ],
)
def test_a_quantity_changes_only_by_a_notable_difference(before, now, worse):
    """A comparison would report noise as a change, or hide a real one."""
    expected = tuple(Quantity[name] for name in worse.split())
    assert change_of(before, now).difference[:2] == (expected, ())
    assert change_of(now, before).difference[:2] == ((), expected)


@pytest.mark.parametrize(
    ("before", "now", "verdict", "deciding"),
    [
        (outage(32), outage(42), "worse", Quantity.WAIT),
        (split(300, REPAIR), outage(54), "better", Quantity.TWO_MASTERS),
        (split(300, REPAIR), outage(300, REPAIR), "trade-off", Quantity.DOWN),
        (outage(5, lost=3000), outage(25), "better", Quantity.LOST_WRITES),
        (outage(5, lost=3000), outage(90), "trade-off", Quantity.WAIT),
        (outage(25), outage(5, lost=3000), "worse", Quantity.LOST_WRITES),
        (outage(10), outage(11), "alike", None),
    ],
)
def test_the_gravest_quantity_decides_the_verdict(before, now, verdict, deciding):
    """A wait would outweigh a split brain, or a safeguard be blamed for its few seconds."""
    old, new = (summarise(outcome_of(each)) for each in (before, now))
    difference = compare_results(old, new)
    assert (difference.verdict, difference.deciding) == (verdict, deciding)
    assert difference.mark == {"trade-off": "worse", "alike": ""}.get(verdict, verdict)

    opposite = {"better": "worse", "worse": "better"}.get(verdict, verdict)
    assert compare_results(new, old).verdict == opposite


@pytest.mark.parametrize(
    ("before", "now", "verdict", "only_after"),
    [
        (outage(10), outage(10), "alike", False),
        (outage(30), outage(10), "better", False),
        (outage(10), outage(30), "worse", False),
        (outage(30), outage(10, lost=50), "trade-off", False),
        (split(300, REPAIR), outage(54), "trade-off", False),
        (HARMLESS, UNPROTECTED, "worse", True),
        (UNPROTECTED, HARMLESS, "better", False),
        (outage(30), UNPROTECTED, "trade-off", False),
        (HARMLESS, outage(900, OPERATOR), "worse", False),
    ],
)
def test_one_worse_column_makes_a_fault_worse(before, now, verdict, only_after):
    """A gain in one column would hide a loss in another from the gate."""
    change = change_of(before, now)
    assert (change.verdict, change.only_after) == (verdict, only_after)
    assert change.difference.is_worse == (verdict in ("worse", "trade-off"))


@pytest.mark.parametrize(
    ("before", "now", "reason"),
    [
        (outage(10), outage(60), ""),
        (outage(10), outage(61), OUTAGE),
        (outage(300), outage(300), ""),
        (outage(600), outage(300), ""),
        (split(10), split(60), ""),
        (split(10), split(61), TWO_MASTERS),
        (loss(100), loss(1099), ""),
        (loss(100), loss(1100), LOST),
    ],
)
def test_a_check_fails_only_for_a_worse_fault_above_its_limit(before, now, reason):
    """CI would fail for an old weakness, or pass a new one."""
    assert change_of(before, now).exceeds(60) == reason


@pytest.mark.parametrize(
    ("before", "after", "harm"),
    [
        (HARMLESS, split(59), None),
        (HARMLESS, split(60), "split brain"),
        (split(50), split(70), None),
        (split(40), split(70), "split brain"),
        (split(600), split(300, REPAIR), "split brain"),
        (split(300, REPAIR), split(300, REPAIR), None),
        (split(300, REPAIR), split(600), None),
        (outage(10), outage(25), None),
        (outage(10), outage(26), "outage"),
        (outage(40), outage(59), None),
        (outage(40), outage(61), "outage"),
        (outages(10, 10, 10), outages(10, 10, 80), None),
        (outage(300, REPAIR), outage(80), None),
        (outage(80), outage(300, REPAIR), "outage"),
        (None, outage(300, REPAIR), "outage"),
        (outage(300, REPAIR), outage(900, OPERATOR), "outage"),
        (outage(900, OPERATOR, share=0.5), outage(300, REPAIR), None),
        (outage(300, REPAIR, share=0.5), outage(300, REPAIR, share=0.59), None),
        (outage(300, REPAIR, share=0.5), outage(300, REPAIR, share=0.61), "outage"),
        (HARMLESS, loss(50), None),
        (HARMLESS, loss(51), "lost writes"),
        (loss(200), loss(290), None),
        (loss(200), loss(310), "lost writes"),
        (HARMLESS, outage(80, lost=500), "outage"),
        (HARMLESS, replace(split(80), total_downtime_s=80, serving="by itself"), "split brain"),
    ],
)
def test_only_a_large_growth_is_a_cost(before, after, harm):
    """A fix would be blamed for a harm that it reduces, or a real cost would go unreported."""
    assert worsened_harm(outcome_of(before), outcome_of(after)) == harm


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (outage(10), outage(600), False),
        (outage(10), outage(300, REPAIR, share=0.5), True),
        (outage(300, REPAIR), outage(900, OPERATOR), False),
        (outage(300, REPAIR, share=0.5), outage(300, REPAIR, share=0.94), False),
        (outage(300, REPAIR, share=0.5), outage(300, REPAIR, share=0.95), True),
        (outage(300, REPAIR), split(80), False),
        (outage(300, REPAIR), split(300, REPAIR), True),
        (split(300, REPAIR), split(900, OPERATOR), False),
        (HARMLESS, loss(1000), False),
        (HARMLESS, loss(1001), True),
        (loss(2000), loss(4000), False),
        (loss(2000), loss(4001), True),
    ],
)
def test_a_cost_is_serious_if_it_becomes_lasting_or_total(before, after, expected):
    """A fix that causes a lasting outage would be recommended, or a harmless one rejected."""
    assert is_serious(outcome_of(before), outcome_of(after)) is expected


@pytest.mark.parametrize(
    ("before", "after", "harm", "expected"),
    [
        (outage(100), outage(69), "outage", True),
        (outage(100), outage(71), "outage", False),
        (outage(300, REPAIR), outage(150), "outage", True),
        (outage(300, REPAIR), outage(151), "outage", False),
        (outage(300, REPAIR), outage(300, REPAIR, share=0.5), "outage", True),
        (outage(900, OPERATOR), outage(800), "outage", True),
        (outage(900, OPERATOR), outage(100, OPERATOR), "outage", False),
        (outages(80, 80, 80), outages(1, 1, 80), "outage", True),
        (outages(80, 80, 80), outages(1, 1, 81), "outage", False),
        (outage(100), outage(10, lost=1000), "outage", True),
        (outage(100), outage(10, lost=1001), "outage", False),
        (outage(100), split(59), "outage", True),
        (outage(100), split(60), "outage", False),
        (split(100), split(50), "split brain", True),
        (split(100), split(51), "split brain", False),
        (split(100, lost=10), split(10, lost=10), "split brain", True),
        (split(100, lost=12), split(10, lost=7), "split brain", False),
        (split(100, lost=12), split(10, lost=6), "split brain", True),
        # One data store is rid of its split brain, while another keeps its own.
        (split_stores(a=300, b=60), split_stores(a=300), "split brain", True),
        (split_stores(a=300, b=59), split_stores(a=300), "split brain", False),
        (split_stores(a=40, b=20), split_stores(a=40), "split brain", True),
        (split_stores(a=40, b=19), split_stores(a=40), "split brain", False),
        (split_stores(a=300, b=300), split_stores(a=300, b=10), "split brain", False),
        (split_stores(a=300, b=300), split_stores(a=300, c=300), "split brain", False),
        (replace(split_stores(a=300), writes_lost=50), loss(50), "split brain", False),
        (loss(100), loss(50), "lost writes", True),
        (loss(100), loss(51), "lost writes", False),
        (UNPROTECTED, HARMLESS, "lost redundancy", True),
        (UNPROTECTED, UNPROTECTED, "lost redundancy", False),
    ],
)
def test_a_harm_is_reduced_only_if_much_smaller_and_never_greater(before, after, harm, expected):
    """A change that barely helps, or trades one harm for a worse one, would count as a fix."""
    assert is_reduced(outcome_of(before), outcome_of(after), harm) is expected


BETTER = change_of(outage(30), outage(10))
WORSE = change_of(outage(10), outage(30))
MIXED = change_of(outage(30), outage(10, lost=50))


@pytest.mark.parametrize(
    ("changes", "summary"),
    [
        ([], "nothing is worse, nothing better"),
        ([BETTER, BETTER], "nothing is worse, 2 better"),
        ([WORSE, WORSE, BETTER], "2 faults are worse; 1 is better"),
        ([MIXED], "1 fault is worse in one way and better in another"),
        (
            [WORSE, change_of(HARMLESS, UNPROTECTED)],
            "1 fault is worse; 1 is as harmful as before, "
            "but an operator must act before the next fault",
        ),
    ],
)
def test_the_headline_counts_each_fault_once(changes, summary):
    """The headline of a comparison would contradict its table."""
    assert change_headline(changes, "new", "old") == f"new against old: {summary}"
