"""What `compare_results` means for a gate, and for the cost or the gain of a change."""

from collections.abc import Iterable, Sequence
from statistics import fmean
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import SurveyedDesign, match_faults
from sengu.experiments.outcomes.comparison import (
    COSTS,
    GATE,
    Quantity,
    ResultDifference,
    Verdict,
    compare_results,
)
from sengu.experiments.outcomes.consequences import LONG_S, Consequences
from sengu.experiments.outcomes.durations import LONG, PERSON
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.margins import (
    MANY_WRITES,
    SERIOUS_WRITES,
    Margin,
    judge_trials,
)
from sengu.experiments.simulation.trials.causes import HarmKind

FEW_WRITES: Final = 10
"""Heuristic: up to this many writes may be in flight during a normal failover."""

ENOUGH: Final = 0.5
"""Heuristic: a change helps if at most this share of a harm remains."""

ENOUGH_FOR_DELAY: Final = 0.7
"""Heuristic: the same for an outage that ends by itself, which is a sum of several waits."""

OUTAGE: Final = "service is down for more than {limit}"
TWO_MASTERS: Final = "two masters accept writes for more than {limit}"
LOST: Final = f"{MANY_WRITES:,} more acknowledged writes are lost"
"""The reasons why a CI check fails. Each fault has at most one."""


_OF_OUTAGE: Final = {
    Quantity.DOWN, Quantity.USERS, Quantity.SLOW, Quantity.WAIT, Quantity.WORST_OUTAGE,
}  # fmt: skip
_OF_SPLIT_BRAIN: Final = {Quantity.TWO_MASTERS, Quantity.WORST_SPLIT_BRAIN}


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
        """The kind of the fault; that of the second, for a pair."""
        outcome = self.now or self.before
        assert outcome is not None
        return outcome.mode.faults[-1].kind

    @property
    def difference(self) -> ResultDifference:
        """The quantities that have changed, in the usual trial or in the worst."""
        return compare_results(summarise(self.before), summarise(self.now), GATE)

    @property
    def verdict(self) -> Verdict:
        """The verdict of that difference."""
        return self.difference.verdict

    @property
    def only_after(self) -> bool:
        """Whether the only change is that redundancy is not restored after the fault."""
        return self.difference.quantities == (Quantity.OPERATOR,) and self.verdict == "worse"

    def exceeds(self, limit_s: float) -> str:
        """Return the harm by which this fault fails a CI check; empty if it passes.

        Only a harm that has grown counts, since the earlier design had the others too.
        """
        if self.now is None:
            return ""

        worse = set(self.difference.worse)
        new = summarise(self.now)
        if worse & _OF_OUTAGE and (
            self.now.down_worst_s > limit_s or new.worst_outage.ends == PERSON
        ):
            return OUTAGE

        is_long_split = self.now.split_brain_s > limit_s or new.worst_split_brain.ends == PERSON
        if worse & _OF_SPLIT_BRAIN and is_long_split:
            return TWO_MASTERS
        if Quantity.RECOVERY in worse and new.recovery == "by a person":
            return OUTAGE

        added_loss = new.most_writes_lost - summarise(self.before).most_writes_lost
        return LOST if Quantity.WORST_LOST_WRITES in worse and added_loss >= MANY_WRITES else ""


def find_changes(before: SurveyedDesign, now: SurveyedDesign) -> list[FaultChange]:
    """Return the faults whose outcome has changed, with the masters as designed."""
    changes = []
    for row in match_faults([now, before]):
        new_outcome, old_outcome = row.found
        change = FaultChange(row.name, before=old_outcome, now=new_outcome)
        if change.verdict != "alike":
            changes.append(change)
    return sort_changes(changes)


def sort_changes(changes: Iterable[FaultChange]) -> list[FaultChange]:
    """Sort some changes: worse, mixed, less protected, then better. Each group keeps its order."""

    def rank(change: FaultChange) -> tuple[bool, ...]:
        return change.verdict == "better", change.only_after, change.verdict == "trade-off"

    return sorted(changes, key=rank)


def change_headline(changed: Sequence[FaultChange], now: str, before: str) -> str:
    """Summarise a change in one sentence: ``new against old: 2 faults are worse; 1 is better``."""
    names = f"{now} against {before}"
    better = sum(change.verdict == "better" for change in changed)
    if better == len(changed):
        return f"{names}: nothing is worse, {better or 'nothing'} better"

    mixed = sum(change.verdict == "trade-off" for change in changed)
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
    old, new = summarise(before), summarise(after)
    worse = compare_results(old, new, COSTS).worse
    if Quantity.WORST_SPLIT_BRAIN in worse and new.worst_split_brain >= LONG:
        return "split brain"

    # Of brief outages the median counts, since one split vote more among a few trials is chance.
    # A lasting one must end in a worse way, or stop more users.
    if new.worst_outage.is_brief:
        is_graver = old.worst_outage.is_brief and Quantity.WAIT in worse
    else:
        is_other = (
            new.worst_outage.ends != old.worst_outage.ends or new.worst_share > old.worst_share
        )
        is_graver = is_other and Quantity.WORST_OUTAGE in worse
    if is_graver:
        return "outage"
    return "lost writes" if Quantity.WORST_LOST_WRITES in worse else None


def is_serious(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a change makes a fault's harm lasting or total, or loses much more data."""
    old = summarise(before)
    new = summarise(after)

    if new.is_lasting and not old.is_lasting:
        return True

    was_total = old.can_affect_all_users and not old.worst_outage.is_brief
    is_total = new.can_affect_all_users and not new.worst_outage.is_brief
    if is_total and not was_total:
        return True

    if old.worst_split_brain.is_brief and not new.worst_split_brain.is_brief:
        return True
    return _has_grown(old.most_writes_lost, new.most_writes_lost, SERIOUS_WRITES)


def is_reduced(before: FaultOutcome, after: FaultOutcome, harm: HarmKind) -> bool:
    """Return whether a harm is much smaller on average, and never greater, without loss of data."""
    old = summarise(before)
    new = summarise(after)

    if _has_grown(old.most_writes_lost, new.most_writes_lost, SERIOUS_WRITES):
        return False
    if worsened_harm(before, after) == "split brain":
        return False

    no_longer_needs_operator = old.worst_outage.ends == PERSON and new.worst_outage.ends != PERSON
    if harm == "outage" and no_longer_needs_operator:
        return True

    if harm == "split brain":
        if _ends_split_of_one_store(before, after):
            return True  # Each data store needs its own change.
        still_loses = (
            old.most_writes_lost > FEW_WRITES
            and new.most_writes_lost > ENOUGH * old.most_writes_lost
        )
        if still_loses:
            return False

    is_delay = harm == "outage" and old.worst_outage.is_brief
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


def _has_grown(old: float, new: float, margin: Margin) -> bool:
    return judge_trials(old, new, margin) == "worse"
