"""Choose the single faults whose outcome differs between some designs.

A *case* is a fault with a placement of the masters. The rows show each design's worst difference
from the reference, and then the cases of the most basic faults; none repeats another's pattern.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import zip_longest
from typing import Final

from sengu.experiments.assessment.verdict.outcome_wording import has_wait
from sengu.experiments.estimate.analysis.verdict import SignTestCounts
from sengu.experiments.estimate.fault_trials import Mark
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import FATAL, Harm, TrialSummary
from sengu.experiments.results.margins import LARGE_WRITES, NOTABLE_S, Margin, judge_trials
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.text.outcomes.outcome_rows import DesignTrials, Row

MAX_DIFFERING: Final = 3
"""Heuristic: a reader compares no more rows at a glance."""

KINDS: Final = ("down", "cut", "kill", "partition", "hang")
"""The kinds of fault that a row may show, the most basic first."""

_OTHER_PATTERN_S: Final = Margin(share=0.4, amount=5.0)
"""Heuristic: two rows whose outages all differ by less show the same pattern."""

_MIN_TESTED: Final = 8
"""Heuristic: fewer trials only screen a fault, so any notable difference between them counts."""


@dataclass(eq=False)
class ComparedCase:
    """A fault in one placement of the masters, in designs of which the first is the reference."""

    row: Row
    placement: Placement

    @property
    def key(self) -> tuple[Fault, Placement]:
        """The identifier of the case, which more trials do not change."""
        return self.row.fault, self.placement

    @cached_property
    def trials(self) -> list[TrialSummary | None]:
        """Its trials in each design; None if that lacks the target or the placement."""
        return [cell.trials.get(self.placement) if cell else None for cell in self.row.cells]

    @cached_property
    def marks(self) -> list[Mark]:
        """Whether each design does clearly better or worse than the reference."""
        return [_compare(self.trials[0], trials) for trials in self.trials]

    @cached_property
    def kinds(self) -> list[tuple[object, ...] | None]:
        """The usual lasting harms in each design, and whether they stop all users."""
        return [
            (*filter(trials.is_usual, FATAL), trials.stops_all_users) if trials else None
            for trials in self.trials
        ]

    @property
    def changes_kind(self) -> bool:
        """Whether the usual lasting harms differ between the designs that have the fault."""
        return len(set(filter(None, self.kinds))) > 1

    @property
    def differs(self) -> bool:
        """Whether the outcome clearly differs between the designs."""
        return any(self.marks) or (self.changes_kind and _has_other_harms(self.trials))

    @property
    def is_fatal_in_all(self) -> bool:
        """Whether every design usually has a lasting harm."""
        return all(trials and trials.is_usually_fatal for trials in self.trials)

    @property
    def rank(self) -> tuple[object, ...]:
        """A sort key: a host's loss before other faults, and a change of kind before any other."""
        fault = self.row.fault
        waits_s = [trials.wait_s for trials in self.trials if trials]
        return (
            self.placement != INITIAL,
            fault.sort == "site" or fault.kind in ("partition", "hang"),
            KINDS.index(fault.kind),
            not self.changes_kind,
            min(waits_s) - max(waits_s),
            self.key,
        )

    def measure_difference(self, column: int) -> tuple[bool, bool, float]:
        """Return whether a design is worse, whether in a lasting harm, and by how many seconds."""
        before, after = self.trials[0], self.trials[column]
        if not self.marks[column] or after is None:
            return False, False, 0.0

        is_worse = self.marks[column] == "worse"
        if before is None or self.kinds[0] != self.kinds[column]:
            return is_worse, True, 1.0
        return is_worse, False, abs(after.wait_s - before.wait_s) + 1.0

    def repeats(self, other: ComparedCase) -> bool:
        """Return whether another case has about the same outcome in every design."""
        if self.kinds != other.kinds or not set(other.marks).issuperset(self.marks):
            return False

        pairs = zip(self.trials, other.trials, strict=True)
        return all(_is_alike(one, two) for one, two in pairs if one and two and has_wait(one))


def list_cases(rows: Sequence[Row]) -> Iterator[ComparedCase]:
    """Yield each fault that a row may show, in each placement that the reference was tried in."""
    for row in rows:
        if row.fault.kind not in KINDS:
            continue

        yield ComparedCase(row, INITIAL)
        reference = row.cells[0]
        if reference is None:
            continue

        for placement in reference.trials:
            if placement != INITIAL and not placement.is_temporary:
                yield ComparedCase(row, placement)


def choose_cases(cases: Sequence[ComparedCase], reference: DesignTrials) -> list[ComparedCase]:
    """Return the cases that differ, and then one that is fatal in every design, if there is one."""
    differing = sorted((case for case in cases if case.differs), key=lambda case: case.rank)
    chosen = _cover_designs(differing)
    for case in differing:
        if len(chosen) < MAX_DIFFERING and not any(map(case.repeats, chosen)):
            chosen.append(case)
    chosen.sort(key=lambda case: case.rank)

    def rank_fatal(case: ComparedCase) -> tuple[object, ...]:
        waits_first = any(trials and has_wait(trials) for trials in case.trials)
        per_year = reference.rates.per_year(case.row.fault)
        return case.placement != INITIAL, waits_first, -per_year, case.rank

    # No design survives the loss of its only site.
    has_sites = len(reference.design.sites) > 1
    fatal = [case for case in cases if case.is_fatal_in_all and not case.differs]
    fatal = [case for case in fatal if has_sites or case.row.fault.sort != "site"]
    if fatal and not any(case.is_fatal_in_all for case in chosen):
        chosen.append(min(fatal, key=rank_fatal))
    return chosen


def _cover_designs(differing: Sequence[ComparedCase]) -> list[ComparedCase]:
    """Return few cases that show the worst difference of each design (a greedy set cover)."""
    columns = range(len(differing[0].trials)) if differing else ()
    worst = {
        column: max(case.measure_difference(column) for case in differing) for column in columns
    }
    uncovered = {column for column in columns if any(worst[column])}

    def list_covered(case: ComparedCase) -> set[int]:
        covered = set()
        for column in uncovered:
            *kind, size_s = case.measure_difference(column)
            *worst_kind, worst_s = worst[column]
            if kind == worst_kind and size_s >= worst_s / 2:
                covered.add(column)
        return covered

    chosen: list[ComparedCase] = []
    while uncovered and len(chosen) < MAX_DIFFERING:
        chosen.append(max(differing, key=lambda case: len(list_covered(case))))
        uncovered -= list_covered(chosen[-1])
    return chosen


def _is_alike(one: TrialSummary, other: TrialSummary) -> bool:
    """Return whether two faults cause about the same outage, or may, given their trials."""
    if judge_trials(one.wait_s, other.wait_s, _OTHER_PATTERN_S) == "small":
        return True

    shorter, longer = sorted((one, other), key=lambda trials: trials.wait_s)
    high_s = quantile(shorter.waits_s[0], 0.5).high or shorter.wait_s
    low_s = quantile(longer.waits_s[0], 0.5).low or longer.wait_s
    return low_s <= high_s


def _has_other_harms(trials: Sequence[TrialSummary | None]) -> bool:
    """Return whether some design has a harm clearly more often than the reference, or less."""
    first, *others = filter(None, trials)
    return any(first.has_more_harm(other) or other.has_more_harm(first) for other in others)


def _compare(before: TrialSummary | None, after: TrialSummary | None) -> Mark:
    """Judge lasting harms, or else the wait and the lost writes. A mixed change has no mark."""
    if after is None or after is before:
        return ""
    if before is None:  # The reference lacks the target.
        return "worse" if after.is_usually_fatal else ""

    grown = set(after.list_grown_harms(before)) - {Harm.SLOW}
    shrunk = set(before.list_grown_harms(after)) - {Harm.SLOW}
    if grown or shrunk:
        return "" if grown and shrunk else ("worse" if grown else "better")

    judgements = set()
    if has_wait(before) and has_wait(after):
        if after.has_more_harm(before) != before.has_more_harm(after):
            judgements.add("worse" if after.has_more_harm(before) else "better")
        if _waits_differ(before, after):
            judgements.add(judge_trials(before.wait_s, after.wait_s, NOTABLE_S))
    if not before.is_usually_fatal and (before.loses_writes or after.loses_writes):
        judgements.add(judge_trials(before.writes_lost, after.writes_lost, LARGE_WRITES))

    judgements.discard("small")
    return "worse" if judgements == {"worse"} else "better" if judgements == {"better"} else ""


def _waits_differ(before: TrialSummary, after: TrialSummary) -> bool:
    """Apply the sign test to the outages of the trials with the same seed."""
    old_s = map(before.measure_wait_s, before.outcome.trials)
    new_s = map(after.measure_wait_s, after.outcome.trials)
    if before.longest_wait_s and after.longest_wait_s:
        gaps_s = [new - old for old, new in zip(old_s, new_s, strict=False)]
    else:  # A fault without any outage has got no further trials.
        gaps_s = [new - old for old, new in zip_longest(old_s, new_s, fillvalue=0.0)]
    less = sum(gap_s < 0 for gap_s in gaps_s)
    more = sum(gap_s > 0 for gap_s in gaps_s)
    return len(gaps_s) < _MIN_TESTED or SignTestCounts(less, more, len(gaps_s)).is_significant()
