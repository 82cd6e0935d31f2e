"""Compare the FMEA tables of a design before and after a change, fault by fault.

Both designs are simulated with the same seeds, so their timers have the same phases. A fault that
the change does not affect has exactly the same consequences.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from statistics import fmean
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import LONG_S, Consequences
from sengu.experiments.fmea.counterparts import SurveyedDesign, match_faults
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import (
    LONG,
    PERSON,
    SOME_TIME,
    OutageDuration,
    fault_row,
    recovery_rank,
)
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.spec.phrases import pluralise
from sengu.experiments.study.analysis.materiality import (
    LARGE_S,
    LARGE_WRITES,
    MANY_WRITES,
    NOTABLE_S,
    NOTABLE_WRITES,
    SERIOUS_WRITES,
    Margin,
    judge_trials,
)

FEW_WRITES: Final = 10
"""Heuristic: up to this many writes may be in flight during a normal failover."""

ENOUGH, ENOUGH_FOR_DELAY = 0.5, 0.7
"""Heuristic: a change helps if at most this share of a harm, or of a sum of waits, remains."""

_SIGNS: Final = {"worse": 1, "better": -1}

OUTAGE: Final = "service is down for more than {limit}"
TWO_MASTERS: Final = "two masters accept writes for more than {limit}"
LOST: Final = f"{MANY_WRITES:,} more acknowledged writes are lost"
"""The reasons why a CI check fails. Each fault has at most one."""


class Change(NamedTuple):
    """The outcomes of a fault before and after a change; None if a design lacks the target."""

    fault: str
    before: FaultOutcome | None
    now: FaultOutcome | None

    @property
    def columns(self) -> tuple[int, ...]:
        """The direction of change in each table column: 1 worse, -1 better, 0 unchanged.

        A column is unchanged if the difference is small, may be due to chance, or is lost in
        rounding.
        """
        old, new = fault_row(self.before), fault_row(self.now)
        return (
            *self._compare_durations(
                lambda trial: trial.unserved_s, (old.down, new.down), (old.worst, new.worst)
            ),
            *self._compare_durations(
                lambda trial: trial.split_brain_s, (old.two_masters, new.two_masters)
            ),
            _compare_amounts(old.writes_lost, new.writes_lost, NOTABLE_WRITES),
            _sign(recovery_rank(new.returns) - recovery_rank(old.returns)),
            _sign(new.requires_operator - old.requires_operator),
        )

    def _compare_durations(
        self,
        seconds: Callable[[Consequences], float],
        *durations: tuple[OutageDuration, OutageDuration],
    ) -> list[int]:
        """Compare the durations of one table cell; ``seconds`` reads a trial's value."""
        directions = [_compare_durations(old, new) for old, new in durations]
        before, now = (
            outcome.trials if outcome is not None else () for outcome in (self.before, self.now)
        )
        signs = {_sign(seconds(new) - seconds(old)) for old, new in zip(before, now, strict=False)}
        if {1, -1} <= signs and all(_is_close(*pair) for pair in durations):
            # Small differences in both directions are noise between trials.
            return [0] * len(durations)
        return directions

    @property
    def direction(self) -> int:
        """1 if any column is worse, else -1 if any is better, else 0."""
        return max(self.columns) or min(self.columns)

    @property
    def worse_harms(self) -> list[HarmKind]:
        """The harms that have grown. An outage must grow in most trials, since one is chance."""
        outage, _, split_brain, lost_writes, _, _ = self.columns
        is_exposed = (
            fault_row(self.now).unprotected and not fault_row(self.before).requires_operator
        )
        signs: dict[HarmKind, int] = {
            "outage": outage if self._is_mostly_longer else 0,
            "split brain": split_brain,
            "lost writes": lost_writes,
            "lost redundancy": is_exposed,
        }
        return [harm for harm, sign in signs.items() if sign > 0]

    @property
    def _is_mostly_longer(self) -> bool:
        if self.before is None or self.now is None:
            return True
        old, new = measure_alike("outage", self.before, self.now)
        longer = [late - early > NOTABLE_S.amount for early, late in zip(old, new, strict=False)]
        return fmean(longer) > 0.5

    @property
    def mixed(self) -> bool:
        """Whether one column is worse and another is better."""
        return {1, -1} <= {*self.columns}

    @property
    def only_after(self) -> bool:
        """Whether the only regression is that redundancy is not restored after the fault."""
        *during, after = self.columns
        return after > 0 and not any(during)

    def exceeds(self, limit_s: float) -> str:
        """Return the harm by which this fault fails a CI check; empty if it passes."""
        if self.direction < 1 or self.now is None:
            return ""
        if self.now.exceeds(limit_s):
            return OUTAGE
        if self.now.split_brain_s > limit_s:
            return TWO_MASTERS
        more = fault_row(self.now).writes_lost - fault_row(self.before).writes_lost
        return LOST if more >= MANY_WRITES else ""


def find_changes(before: SurveyedDesign, now: SurveyedDesign) -> list[Change]:
    """Return the faults whose outcome changed: worse, mixed, less protected, then better.

    Within each group, the most harmful fault comes first.
    """
    matched = [Change(row.name, *row.found[::-1]) for row in match_faults([now, before])]
    changed = [change for change in matched if change.direction]
    return sorted(changed, key=lambda change: (-change.direction, change.only_after, change.mixed))


def change_headline(changed: Sequence[Change], now: str, before: str) -> str:
    """Summarise a change in one sentence, without a final full stop."""
    names = f"{now} against {before}"
    better = sum(change.direction < 0 for change in changed)
    if better == len(changed):
        return f"{names}: nothing is worse, {better or 'nothing'} better"
    mixed, after = (
        sum(change.mixed for change in changed),
        sum(change.only_after for change in changed),
    )
    parts = (
        (len(changed) - better - mixed - after, "{are} worse"),
        (mixed, "{are} worse in one way and better in another"),
        (after, "{are} as harmful as before, but an operator must act before the next fault"),
        (better, "{are} better"),
    )
    (first, first_text), *others = (
        (number, words.format(are="is" if number == 1 else "are"))
        for number, words in parts
        if number
    )
    more = "".join(f"; {number} {words}" for number, words in others)
    return f"{names}: {pluralise(first, 'fault')} {first_text}{more}"


def worsened_harm(before: FaultOutcome | None, after: FaultOutcome) -> HarmKind | None:
    """Return the most serious harm of a fault that has grown by a large margin."""
    old, new = fault_row(before), fault_row(after)
    if new.two_masters > old.two_masters and new.two_masters >= LONG:
        is_longer = _compare_amounts(old.two_masters.seconds, new.two_masters.seconds, LARGE_S) > 0
        if is_longer or new.two_masters.ends > old.two_masters.ends:
            return "split brain"
    if new.worst.is_brief:
        # The median, since one split vote more or less among a few trials is chance.
        is_longer = _compare_amounts(old.down.seconds, new.down.seconds, LARGE_S) > 0
        is_worse = old.worst.is_brief and is_longer
    else:
        is_wider = before is not None and after.unserved.share > before.unserved.share + 0.1
        is_worse = (new.worst.ends, is_wider) > (old.worst.ends, False)
    if is_worse:
        return "outage"
    is_lossier = _compare_amounts(old.writes_lost, new.writes_lost, LARGE_WRITES) > 0
    return "lost writes" if is_lossier else None


def is_serious(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a change makes a fault's harm lasting or total, or loses much more data."""
    old, new = fault_row(before), fault_row(after)
    was_total, is_total = (not (row.worst.is_brief or row.share) for row in (old, new))
    is_split = old.two_masters.is_brief and not new.two_masters.is_brief
    is_lasting = new.is_lasting and not old.is_lasting
    is_lossier = _compare_amounts(old.writes_lost, new.writes_lost, SERIOUS_WRITES) > 0
    return is_lasting or (is_total and not was_total) or is_split or is_lossier


def is_reduced(before: FaultOutcome, after: FaultOutcome, harm: HarmKind) -> bool:
    """Return whether a harm is much smaller on average, and never greater, without loss of data."""
    old, new = fault_row(before), fault_row(after)
    is_lossier = _compare_amounts(old.writes_lost, new.writes_lost, SERIOUS_WRITES) > 0
    if is_lossier or worsened_harm(before, after) == "split brain":
        return False
    if harm == "outage" and new.worst.ends < old.worst.ends == PERSON:
        return True
    if harm == "split brain":
        if _ends_split_of_one_store(before, after):
            return True  # Each data store needs its own change.
        if old.writes_lost > FEW_WRITES and new.writes_lost > ENOUGH * old.writes_lost:
            return False
    earlier, now = measure_alike(harm, before, after)
    share = ENOUGH_FOR_DELAY if harm == "outage" and old.worst.is_brief else ENOUGH
    return fmean(now) <= share * fmean(earlier) and max(now) <= max(earlier)


def _ends_split_of_one_store(before: FaultOutcome, after: FaultOutcome) -> bool:
    """Return whether some, but not all, data stores are rid of a split brain that matters."""
    old = {*fault_row(before).two_masters_of}
    new = {*fault_row(after).two_masters_of}
    least_s = min(LONG_S, ENOUGH * before.split_brain_s)
    return set() < new < old and any(
        trial.two_masters_s_of.get(store, 0.0) >= least_s
        for trial in before.trials
        for store in old - new
    )


def measure_alike(harm: HarmKind, *outcomes: FaultOutcome) -> list[list[float]]:
    """Return a harm in each trial of some outcomes, so that they can be compared.

    An outage is weighted by the share of users affected. Durations that the end of a trial has cut
    off differ only in when they began, so each counts as the longest of them.
    """
    trials = [trial for outcome in outcomes for trial in outcome.trials]
    cut_off = [trial.amount_of(harm) for trial in trials if _is_cut_off(trial, harm)]

    def measure(trial: Consequences) -> float:
        amount = max(cut_off) if _is_cut_off(trial, harm) else trial.amount_of(harm)
        return amount * trial.unserved.share if harm == "outage" else amount

    return [[*map(measure, outcome.trials)] for outcome in outcomes]


def _is_cut_off(trial: Consequences, harm: HarmKind) -> bool:
    """Return whether an outage or a split brain waits for an operator at the end of a trial."""
    endings = {"outage": trial.serving, "split brain": trial.one_master}
    return endings.get(harm) == "by a person" and not trial.mended


def _compare_durations(old: OutageDuration, new: OutageDuration) -> int:
    if old.text == new.text:
        return 0
    if old.ends != new.ends and max(old.ends, new.ends) > SOME_TIME:
        return 1 if new > old else -1
    return _compare_amounts(old.seconds, new.seconds, NOTABLE_S)


def _is_close(old: OutageDuration, new: OutageDuration) -> bool:
    return max(old.ends, new.ends) <= SOME_TIME and abs(new.seconds - old.seconds) < LONG_S


def _compare_amounts(old: float, new: float, margin: Margin) -> int:
    return _SIGNS.get(judge_trials(old, new, margin), 0)


def _sign(difference: float) -> int:
    return (difference > 0) - (difference < 0)
