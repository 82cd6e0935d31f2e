"""Compare the FMEA tables of a design before and after a change, fault by fault.

Both designs are tried at the same moments of the same timers' cycles. So a fault that the change
does not touch has the same consequences, to the last digit.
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
    returns_rank,
)
from sengu.experiments.spec.phrases import pluralise

NOTABLE: Final = 0.1
"""Chosen: a time or a number of writes has changed if it differs by more than this share."""

LEAST_S: Final = 2.0
"""Chosen: a difference of less than this is none."""

MANY_WRITES: Final = 1000
"""Chosen: so many acknowledged writes are lost as is as bad as a long outage."""

AWAY: Final = "service is away for more than {limit}"
TWO_MASTERS: Final = "two masters accept writes for more than {limit}"
LOST: Final = f"{MANY_WRITES:,} acknowledged writes more are lost"
"""Why a check of a change fails, followed by the faults: one reason for each of them."""


class Change(NamedTuple):
    """A fault before and now; None where the design has nothing that it could strike."""

    fault: str
    before: FaultOutcome | None
    now: FaultOutcome | None

    @property
    def columns(self) -> tuple[int, ...]:
        """For each column of the table 1 if it is worse now, -1 if it is better, 0 if it is as it
        was: nobody would notice a difference, it may be chance, or the table has the same words.
        """
        old, new = fault_row(self.before), fault_row(self.now)
        return (
            *self._longer(lambda one: one.unserved_s, (old.down, new.down), (old.worst, new.worst)),
            *self._longer(lambda one: one.split_brain_s, (old.two_masters, new.two_masters)),
            _more(old.writes_lost, new.writes_lost, 1.0),
            _sign(returns_rank(new.returns) - returns_rank(old.returns)),
            _sign(new.for_people - old.for_people),
        )

    def _longer(
        self,
        seconds: Callable[[Consequences], float],
        *waits: tuple[OutageDuration, OutageDuration],
    ) -> list[int]:
        """The same for the waits of one field of the table; ``seconds``: those of a trial."""
        found = [_longer(old, new) for old, new in waits]
        before, now = (one.trials if one is not None else () for one in (self.before, self.now))
        signs = {_sign(seconds(new) - seconds(old)) for old, new in zip(before, now, strict=False)}
        if {1, -1} <= signs and all(_is_close(*pair) for pair in waits):
            # Worse in some trials and better in others, by little: that is how trials vary.
            return [0] * len(waits)
        return found

    @property
    def direction(self) -> int:
        """1 if anything is worse now, else -1 if anything is better, else 0."""
        return max(self.columns) or min(self.columns)

    @property
    def mixed(self) -> bool:
        """Whether something is worse now, and something better."""
        return {1, -1} <= {*self.columns}

    @property
    def only_after(self) -> bool:
        """Whether the fault itself does what it did, and only then the next one is not survived."""
        *during, after = self.columns
        return after > 0 and not any(during)

    def exceeds(self, limit_s: float) -> str:
        """Return the harm by which this fault fails a CI check; empty if it passes."""
        if self.direction < 1 or self.now is None:
            return ""
        if self.now.exceeds(limit_s):
            return AWAY
        if self.now.split_brain_s > limit_s:
            return TWO_MASTERS
        more = fault_row(self.now).writes_lost - fault_row(self.before).writes_lost
        return LOST if more >= MANY_WRITES else ""


def changes(before: SurveyedDesign, now: SurveyedDesign) -> list[Change]:
    """Return the faults that are worse now, mixed, worse only for the next one, and better.

    Within each the worst comes first.
    """
    every = [Change(row.name, *row.found[::-1]) for row in match_faults([now, before])]
    changed = [one for one in every if one.direction]
    return sorted(changed, key=lambda one: (-one.direction, one.only_after, one.mixed))


def change_headline(found: Sequence[Change], now: str, before: str) -> str:
    """Summarise a change in one sentence, without its full stop."""
    names = f"{now} against {before}"
    better = sum(one.direction < 0 for one in found)
    if better == len(found):
        return f"{names}: nothing is worse, {better or 'nothing'} better"
    mixed, after = sum(one.mixed for one in found), sum(one.only_after for one in found)
    parts = (
        (len(found) - better - mixed - after, "{are} worse"),
        (mixed, "{are} worse in one way and better in another"),
        (after, "{are} as harmful as before, but an operator must act before the next"),
        (better, "{are} better"),
    )
    (first, said), *others = (
        (number, words.format(are="is" if number == 1 else "are"))
        for number, words in parts
        if number
    )
    more = "".join(f"; {number} {words}" for number, words in others)
    return f"{names}: {pluralise(first, 'fault')} {said}{more}"


def _longer(old: OutageDuration, new: OutageDuration) -> int:
    if old.text == new.text:
        return 0
    if old.ends != new.ends and max(old.ends, new.ends) > SOME_TIME:
        return 1 if new > old else -1
    return _more(old.seconds, new.seconds, LEAST_S)


def _is_close(old: OutageDuration, new: OutageDuration) -> bool:
    return max(old.ends, new.ends) <= SOME_TIME and abs(new.seconds - old.seconds) < LONG_S


def _more(old: float, new: float, least: float) -> int:
    if abs(new - old) <= max(least, NOTABLE * max(new, old)):
        return 0
    return 1 if new > old else -1


def _sign(difference: float) -> int:
    return (difference > 0) - (difference < 0)
