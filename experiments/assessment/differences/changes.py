"""Compare the FMEA tables of a design before and after a change, fault by fault.

Both designs are simulated with the same seeds, so their timers have the same phases. A fault that
the change does not affect has exactly the same consequences.
"""

from collections.abc import Iterable, Sequence
from statistics import fmean
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import SurveyedDesign, match_faults
from sengu.experiments.outcomes.consequences import LONG_S, Consequences
from sengu.experiments.outcomes.fault_row import (
    LONG,
    PERSON,
    OutageDuration,
    fault_row,
    recovery_rank,
)
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.margins import (
    LARGE_S,
    LARGE_WRITES,
    MANY_WRITES,
    NOTABLE_S,
    NOTABLE_WRITES,
    SERIOUS_WRITES,
    Margin,
    judge_trials,
)
from sengu.experiments.simulation.trials.causes import HarmKind

BETTER: Final = -1
UNCHANGED: Final = 0
WORSE: Final = 1
"""The directions in which a column of the table can change."""

FEW_WRITES: Final = 10
"""Heuristic: up to this many writes may be in flight during a normal failover."""

ENOUGH: Final = 0.5
"""Heuristic: a change helps if at most this share of a harm remains."""

ENOUGH_FOR_DELAY: Final = 0.7
"""Heuristic: the same for an outage that ends by itself, which is a sum of several waits."""

_WIDER_SHARE: Final = 0.1
"""Heuristic: an outage has spread if its share of the users has grown by more than this."""

OUTAGE: Final = "service is down for more than {limit}"
TWO_MASTERS: Final = "two masters accept writes for more than {limit}"
LOST: Final = f"{MANY_WRITES:,} more acknowledged writes are lost"
"""The reasons why a CI check fails. Each fault has at most one."""


class Directions(NamedTuple):
    """The change in each column of the FMEA table: `BETTER`, `UNCHANGED` or `WORSE`."""

    median_outage: int
    worst_outage: int
    split_brain: int
    lost_writes: int
    recovery: int
    needs_operator: int


class FaultChange(NamedTuple):
    """The outcomes of a fault before and after a change; None if a design lacks the target.

    ``placement`` is that of the masters in the changed design, and ``old_placement`` in the other.
    """

    fault: str
    before: FaultOutcome | None
    now: FaultOutcome | None
    placement: Placement = INITIAL
    old_placement: Placement = INITIAL

    @property
    def name(self) -> str:
        """The fault, and any masters that have moved before it."""
        has_several = any(outcome.several_stores for outcome in (self.before, self.now) if outcome)
        return self.placement.qualify(self.fault, names_stores=has_several)

    @property
    def kind(self) -> str:
        """The kind of the fault; that of the first, for a pair."""
        outcome = self.now or self.before
        assert outcome is not None
        return outcome.mode.fault.kind

    @property
    def columns(self) -> Directions:
        """The direction of change in each column of the table.

        A column is unchanged if the difference is small, may be due to chance, or is lost in
        rounding.
        """
        old = fault_row(self.before)
        new = fault_row(self.now)

        # Small differences in both directions are noise between trials.
        median_outage = _compare_durations(old.down, new.down)
        worst_outage = _compare_durations(old.worst, new.worst)
        is_small = _is_close(old.down, new.down) and _is_close(old.worst, new.worst)
        if is_small and self._trials_disagree("outage"):
            median_outage = worst_outage = UNCHANGED

        lasts_in_both = not old.worst.is_brief and not new.worst.is_brief
        if lasts_in_both and worst_outage == UNCHANGED:
            worst_outage = _compare(old.affects_all_users, new.affects_all_users)

        split_brain = _compare_durations(old.two_masters, new.two_masters)
        if _is_close(old.two_masters, new.two_masters) and self._trials_disagree("split brain"):
            split_brain = UNCHANGED

        return Directions(
            median_outage=median_outage,
            worst_outage=worst_outage,
            split_brain=split_brain,
            lost_writes=_compare_amounts(old.writes_lost, new.writes_lost, NOTABLE_WRITES),
            recovery=_compare(recovery_rank(old.returns), recovery_rank(new.returns)),
            needs_operator=_compare(old.requires_operator, new.requires_operator),
        )

    @property
    def direction(self) -> int:
        """`WORSE` if any column is worse, else `BETTER` if any is better, else `UNCHANGED`."""
        columns = self.columns
        if WORSE in columns:
            return WORSE
        return BETTER if BETTER in columns else UNCHANGED

    @property
    def mixed(self) -> bool:
        """Whether one column is worse and another is better."""
        columns = self.columns
        return WORSE in columns and BETTER in columns

    @property
    def only_after(self) -> bool:
        """Whether the only change is that redundancy is not restored after the fault."""
        columns = self.columns
        changed = [column for column in columns if column != UNCHANGED]
        return columns.needs_operator == WORSE and len(changed) == 1

    def exceeds(self, limit_s: float) -> str:
        """Return the harm by which this fault fails a CI check; empty if it passes.

        Only a harm that has grown counts, since the earlier design had the others too.
        """
        if self.now is None:
            return ""

        columns = self.columns
        new = fault_row(self.now)
        is_longer = WORSE in (columns.median_outage, columns.worst_outage)
        if is_longer and (self.now.down_worst_s > limit_s or new.worst.ends == PERSON):
            return OUTAGE

        is_long_split = self.now.split_brain_s > limit_s or new.two_masters.ends == PERSON
        if columns.split_brain == WORSE and is_long_split:
            return TWO_MASTERS
        if columns.recovery == WORSE and new.returns == "by a person":
            return OUTAGE

        added_loss = new.writes_lost - fault_row(self.before).writes_lost
        return LOST if columns.lost_writes == WORSE and added_loss >= MANY_WRITES else ""

    def _trials_disagree(self, harm: HarmKind) -> bool:
        """Return whether a harm has grown with one seed, and shrunk with another."""
        if self.before is None or self.now is None:
            return False

        pairs = zip(self.before.trials, self.now.trials, strict=False)
        directions = {_compare(old.amount_of(harm), new.amount_of(harm)) for old, new in pairs}
        return WORSE in directions and BETTER in directions


def find_changes(before: SurveyedDesign, now: SurveyedDesign) -> list[FaultChange]:
    """Return the faults whose outcome has changed, with the masters as designed."""
    changes = []
    for row in match_faults([now, before]):
        new_outcome, old_outcome = row.found
        change = FaultChange(row.name, before=old_outcome, now=new_outcome)
        if change.direction != UNCHANGED:
            changes.append(change)
    return sort_changes(changes)


def sort_changes(changes: Iterable[FaultChange]) -> list[FaultChange]:
    """Sort some changes: worse, mixed, less protected, then better. Each group keeps its order."""
    return sorted(changes, key=lambda change: (-change.direction, change.only_after, change.mixed))


def change_headline(changed: Sequence[FaultChange], now: str, before: str) -> str:
    """Summarise a change in one sentence: ``new against old: 2 faults are worse; 1 is better``."""
    names = f"{now} against {before}"
    better = sum(change.direction == BETTER for change in changed)
    if better == len(changed):
        return f"{names}: nothing is worse, {better or 'nothing'} better"

    mixed = sum(change.mixed for change in changed)
    unprotected = sum(change.only_after for change in changed)
    counts = {
        "worse": len(changed) - better - mixed - unprotected,
        "worse in one way and better in another": mixed,
        "as harmful as before, but an operator must act before the next fault": unprotected,
        "better": better,
    }

    clauses: list[str] = []
    for description, count in counts.items():
        if count == 0:
            continue
        subject = str(count) if clauses else pluralise(count, "fault")
        verb = "is" if count == 1 else "are"
        clauses.append(f"{subject} {verb} {description}")
    return f"{names}: {'; '.join(clauses)}"


def worsened_harm(before: FaultOutcome | None, after: FaultOutcome) -> HarmKind | None:
    """Return the most serious harm of a fault that has grown by a large margin."""
    if _is_split_brain_worse(before, after):
        return "split brain"
    if _is_outage_worse(before, after):
        return "outage"
    if _has_grown(fault_row(before).writes_lost, fault_row(after).writes_lost, LARGE_WRITES):
        return "lost writes"
    return None


def _is_split_brain_worse(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a long split brain ends in a worse way than before, or much later."""
    old = fault_row(before).two_masters
    new = fault_row(after).two_masters
    if new <= old or new < LONG:
        return False
    return new.ends > old.ends or _has_grown(old.seconds, new.seconds, LARGE_S)


def _is_outage_worse(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a wait is much longer, or a lasting outage ends worse or has spread."""
    old = fault_row(before)
    new = fault_row(after)

    if new.worst.is_brief:
        # The median, since one split vote more or less among a few trials is chance.
        return old.worst.is_brief and _has_grown(old.down.seconds, new.down.seconds, LARGE_S)

    if new.worst.ends != old.worst.ends:
        return new.worst.ends > old.worst.ends
    return before is not None and after.unserved.share > before.unserved.share + _WIDER_SHARE


def is_serious(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a change makes a fault's harm lasting or total, or loses much more data."""
    old = fault_row(before)
    new = fault_row(after)

    if new.is_lasting and not old.is_lasting:
        return True

    was_total = old.affects_all_users and not old.worst.is_brief
    is_total = new.affects_all_users and not new.worst.is_brief
    if is_total and not was_total:
        return True

    if old.two_masters.is_brief and not new.two_masters.is_brief:
        return True
    return _has_grown(old.writes_lost, new.writes_lost, SERIOUS_WRITES)


def is_reduced(before: FaultOutcome, after: FaultOutcome, harm: HarmKind) -> bool:
    """Return whether a harm is much smaller on average, and never greater, without loss of data."""
    old = fault_row(before)
    new = fault_row(after)

    if _has_grown(old.writes_lost, new.writes_lost, SERIOUS_WRITES):
        return False
    if _is_split_brain_worse(before, after):
        return False

    no_longer_needs_operator = old.worst.ends == PERSON and new.worst.ends != PERSON
    if harm == "outage" and no_longer_needs_operator:
        return True

    if harm == "split brain":
        if _ends_split_of_one_store(before, after):
            return True  # Each data store needs its own change.
        still_loses = old.writes_lost > FEW_WRITES and new.writes_lost > ENOUGH * old.writes_lost
        if still_loses:
            return False

    is_delay = harm == "outage" and old.worst.is_brief
    max_share = ENOUGH_FOR_DELAY if is_delay else ENOUGH
    old_amounts, new_amounts = measure_alike(harm, before, after)
    is_much_smaller = fmean(new_amounts) <= max_share * fmean(old_amounts)
    return is_much_smaller and max(new_amounts) <= max(old_amounts)


def _ends_split_of_one_store(before: FaultOutcome, after: FaultOutcome) -> bool:
    """Return whether some, but not all, data stores are rid of a split brain that matters."""
    split_before = set(before.two_masters_of)
    split_after = set(after.two_masters_of)
    if not split_after or not split_after < split_before:
        return False

    least_s = min(LONG_S, ENOUGH * before.split_brain_s)
    for store in split_before - split_after:
        if any(trial.two_masters_s_of.get(store, 0.0) >= least_s for trial in before.trials):
            return True
    return False


def measure_alike(harm: HarmKind, *outcomes: FaultOutcome) -> list[list[float]]:
    """Return a harm in each trial of some outcomes, so that they can be compared.

    An outage is weighted by the share of users affected. Durations that the end of a trial has cut
    off differ only in when they began, so each counts as the longest of them.
    """
    all_trials = [*outcome.trials for outcome in outcomes]
    cut_off = [trial.amount_of(harm) for trial in all_trials if _is_cut_off(trial, harm)]

    def measure(trial: Consequences) -> float:
        amount = max(cut_off) if _is_cut_off(trial, harm) else trial.amount_of(harm)
        if harm == "outage":
            return amount * trial.unserved.share
        return amount

    return [[measure(trial) for trial in outcome.trials] for outcome in outcomes]


def _is_cut_off(trial: Consequences, harm: HarmKind) -> bool:
    """Return whether an outage or a split brain waits for an operator at the end of a trial."""
    endings = {"outage": trial.serving, "split brain": trial.one_master}
    return endings.get(harm) == "by a person" and not trial.mended


def _is_close(old: OutageDuration, new: OutageDuration) -> bool:
    """Return whether two harms both end by themselves, less than `LONG_S` apart."""
    return old.is_brief and new.is_brief and abs(new.seconds - old.seconds) < LONG_S


def _has_grown(old: float, new: float, margin: Margin) -> bool:
    return _compare_amounts(old, new, margin) == WORSE


def _compare_durations(old: OutageDuration, new: OutageDuration) -> int:
    """Compare two rounded durations: by how they end if either lasts, and then by their length."""
    both_are_brief = old.is_brief and new.is_brief
    if old.ends != new.ends and not both_are_brief:
        return _compare(old.ends, new.ends)
    return _compare_amounts(old.seconds, new.seconds, NOTABLE_S)


def _compare_amounts(old: float, new: float, margin: Margin) -> int:
    """Compare two amounts of a harm; a difference within the margin is no change."""
    if judge_trials(old, new, margin) == "small":
        return UNCHANGED
    return _compare(old, new)


def _compare(old: float, new: float) -> int:
    """Compare two values, of which the greater is worse."""
    if new == old:
        return UNCHANGED
    return WORSE if new > old else BETTER
