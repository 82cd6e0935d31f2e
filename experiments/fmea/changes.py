"""Compare the FMEA tables of a design before and after a change, fault by fault.

Both designs are simulated with the same seeds, so their timers have the same phases. A fault that
the change does not affect has exactly the same consequences.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import LONG_S, Consequences
from sengu.experiments.fmea.counterparts import SurveyedDesign, match_faults
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import (
    SOME_TIME,
    OutageDuration,
    fault_row,
    recovery_rank,
)
from sengu.experiments.spec.phrases import pluralise

NOTABLE: Final = 0.1
"""Heuristic: the relative difference above which a duration or a write count has changed."""

LEAST_S: Final = 2.0
"""Heuristic: smaller differences are ignored."""

MANY_WRITES: Final = 1000
"""Heuristic: the number of lost writes that is as serious as a long outage."""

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
            _compare_amounts(old.writes_lost, new.writes_lost, 1.0),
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


def _compare_durations(old: OutageDuration, new: OutageDuration) -> int:
    if old.text == new.text:
        return 0
    if old.ends != new.ends and max(old.ends, new.ends) > SOME_TIME:
        return 1 if new > old else -1
    return _compare_amounts(old.seconds, new.seconds, LEAST_S)


def _is_close(old: OutageDuration, new: OutageDuration) -> bool:
    return max(old.ends, new.ends) <= SOME_TIME and abs(new.seconds - old.seconds) < LONG_S


def _compare_amounts(old: float, new: float, minimum: float) -> int:
    if abs(new - old) <= max(minimum, NOTABLE * max(new, old)):
        return 0
    return 1 if new > old else -1


def _sign(difference: float) -> int:
    return (difference > 0) - (difference < 0)
