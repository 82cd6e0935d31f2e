"""The rules that merge and order findings, on made-up ones."""

from types import SimpleNamespace
from typing import NamedTuple

import pytest

from sengu.experiments.assessment.findings.ranking import (
    covers,
    explains,
    is_example_for,
    rank_findings,
)
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES

LOST = "lost writes"
SPLIT = "split brain"


class GivenFinding(NamedTuple):
    """A `Finding` whose classification is given, and not derived from trials."""

    outcome: SimpleNamespace
    reason: SimpleNamespace
    root_cause: str
    harm: str
    annual: SimpleNamespace | None
    is_flaw: bool = False
    is_rare: bool = False
    assumed: bool = False
    incident: bool = False
    loses_all_data: bool = False
    inherent: str = ""
    placement: str = "initial"
    stores: frozenset = frozenset()
    others: tuple = ()
    repeats: tuple = ()
    fatal_loss: object = None

    @property
    def known_cause(self):
        return self.reason

    @property
    def root_causes(self):
        return {self.root_cause}

    @property
    def outcomes(self):
        return self.outcome, *self.others

    @property
    def amounts(self):
        return {self.harm: self.annual.totals[self.harm]} if self.annual else {}

    @property
    def weighted_s(self):
        return WEIGHTS_S[METRIC_OF_HARM[self.harm]] * self.amounts.get(self.harm, 0)


def limit(fault, amount=None, harm="outage", *, causes="", lost=0, split_s=0, **fields):
    """Return a finding that is no flaw. Each letter of ``causes`` is one, and the root is first."""
    causes = causes or fault
    annual = None
    if amount is not None:
        annual = SimpleNamespace(
            group=SimpleNamespace(harm=harm), totals={harm: amount}, priorities=NO_PRIORITIES
        )

    return GivenFinding(
        outcome=SimpleNamespace(mode=fault, writes_lost=lost, split_brain_s=split_s),
        reason=SimpleNamespace(mechanisms=set(causes)),
        root_cause=causes[0],
        harm=harm,
        annual=annual,
        **fields,
    )


def flaw(*arguments, **fields):
    return limit(*arguments, is_flaw=True, **fields)


def faults_of(findings):
    """Return one word for each finding, with one letter for each of its faults."""
    words = ["".join(outcome.mode for outcome in finding.outcomes) for finding in findings]
    return " ".join(words)


LIMITS = [limit("a", 800), limit("b", 600), limit("c", 480)]
FLAWS = [flaw("a", 800), flaw("b", 600), flaw("c", 480)]
THREE_HARMS = [limit("a", 800), limit("b", 600, SPLIT), limit("c", 8000, LOST)]


@pytest.mark.parametrize(
    ("rated", "weaknesses", "order"),
    [
        (LIMITS[::-1], [], "a b c"),
        ([], [limit("c"), flaw("b", is_rare=True), flaw("a")], "a b c"),
        ([limit("a", 900, assumed=True), limit("b", 100)], [], "b a"),
        # One flaw is always shown; a limit below 5 % of the harm gives way to any flaw.
        (LIMITS, [flaw("x"), flaw("y")], "a b x c y"),
        (THREE_HARMS, [flaw("x")], "a b x c"),
        ([limit("a", 95), limit("b", 5)], [flaw("x"), flaw("y")], "a b x y"),
        ([limit("a", 96), limit("b", 4)], [flaw("x"), flaw("y")], "a x y b"),
        ([limit("a", 96), limit("b", 4)], [flaw("x")], "a b x"),
        # The main source of each harm is shown, if that harm matters.
        ([*FLAWS, limit("d", 2, SPLIT), limit("e", 3, SPLIT)], [], "a b e c d"),
        ([*FLAWS, limit("d", 0.5, SPLIT)], [], "a b c d"),
        ([*FLAWS, flaw("d", 100, LOST)], [], "a b d c"),
        ([*FLAWS, limit("d", 100, LOST)], [], "a b c d"),
        ([*FLAWS, limit("d", 2000, LOST)], [], "a b d c"),
        ([*FLAWS, flaw("d", 400), limit("e", 2000, LOST)], [], "a b e c d"),
        ([limit("a", 1)], [flaw("x"), flaw("y"), flaw("z")], "a x y z"),
        ([*THREE_HARMS[:2], flaw("c", 8000, LOST), flaw("d", 700)], [], "a b c d"),
        # A few lost writes come last, and only as a flaw.
        ([*FLAWS, flaw("d", 99, LOST)], [limit("x")], "a b c x d"),
        ([limit("a", 99, LOST)], [], ""),
        ([limit("a", 99, LOST, loses_all_data=True)], [], "a"),
        # Faults with one cause are one finding.
        ([flaw("a", 10)], [flaw("x", causes="a")], "ax"),
        ([flaw("a", 10, incident=True)], [flaw("x", causes="a")], "x"),
        ([], [limit("a"), flaw("x", causes="a")], "x"),
    ],
)
def test_the_order_of_findings(rated, weaknesses, order):
    """The first three findings would omit a flaw, or the main source of a harm."""
    assert faults_of(rank_findings(weaknesses, rated)) == order


@pytest.mark.parametrize(
    ("rated", "weaknesses", "order"),
    [
        (FLAWS, [], "a b x c"),
        ([*FLAWS, flaw("d", 1, causes="x")], [], "a b d c"),
        ([flaw("a", 9, causes="x"), *FLAWS[1:], flaw("x", 1)], [], "b c x a"),
        ([], [flaw("y")], "y x"),
        ([], [flaw("y", causes="x")], "xy"),
        ([], [flaw("y", causes="x", placement="moved")], "x"),
    ],
)
def test_the_worst_loss_is_shown_once(rated, weaknesses, order):
    """The loss that a design does not survive would be hidden, or repeated."""
    assert faults_of(rank_findings(weaknesses, rated, worst_loss=flaw("x"))) == order


@pytest.mark.parametrize(
    ("known", "weakness", "is_covered"),
    [
        (flaw("a"), flaw("a"), True),
        (flaw("a"), flaw("b"), False),
        (flaw("a"), limit("a"), True),
        (limit("a"), flaw("a"), False),
        (limit("a", inherent="brief"), limit("b", inherent="brief"), True),
        (limit("a", inherent="brief"), limit("a", inherent="one site"), False),
        (limit("a", 10, inherent="brief"), limit("b", inherent="brief"), False),
        (flaw("a", lost=999), flaw("a", 10, LOST, lost=1000), False),
        (flaw("a", lost=1000), flaw("a", 10, LOST, lost=1000), True),
        (flaw("a", lost=10), flaw("a", 10, LOST, lost=999), True),
        (flaw("a", lost=10), flaw("a", 10, SPLIT, lost=1000), True),
        (flaw("a", lost=10), flaw("a", None, LOST, lost=1000), True),
        (flaw("a", incident=True), flaw("a", causes="ab"), False),
        (flaw("a", incident=True), limit("a", causes="ab"), True),
    ],
)
def test_a_finding_covers_only_a_repetition(known, weakness, is_covered):
    """A flaw or a large loss would disappear behind a milder finding."""
    assert covers(known, weakness) == is_covered


@pytest.mark.parametrize(
    ("other", "is_explained", "is_example"),
    [
        (flaw("x", causes="ab", stores={"db"}), True, True),
        (limit("x", causes="ab", stores={"db"}), True, False),
        (flaw("x", causes="a", stores={"db"}), True, False),
        (flaw("x", causes="abc", stores={"db"}), False, False),
        (flaw("x", causes="ab", stores={"cache"}), False, False),
        (flaw("x", causes="ab"), True, False),
    ],
)
def test_causes_and_stores_must_match(other, is_explained, is_example):
    """A fault would be attributed to another cause, or to another data store."""
    known = flaw("a", causes="ab", stores={"db"})
    assert explains(known, other) == is_explained
    assert is_example_for(known, other) == is_example


@pytest.mark.parametrize(("split_s", "count"), [(0, 0), (60, 1)])
def test_few_lost_writes_are_listed_beside_a_split_brain(split_s, count):
    """A reader would expect fencing to save the writes that replication had not delivered."""
    finding = limit("a", 30, "lost writes", split_s=split_s)
    assert len(rank_findings([], [finding], None)) == count
