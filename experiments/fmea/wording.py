"""The text of the FMEA table's cells, and its headline.

Tables, figures and the review page take their text from here. The headline counts the cells, and
``changes.py`` compares them, so neither can contradict the table.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import (
    LASTING_RETURNS,
    LONG_S,
    RETURNS,
    Consequences,
    Return,
)
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.spec.phrases import pluralise

NO_TIME, SOME_TIME, REPAIR, PERSON = range(4)
"""The ways in which an outage ends, from best to worst."""


class OutageDuration(NamedTuple):
    """The duration of an outage or a split brain. Instances sort from best to worst.

    If it lasts until the repair, ``seconds`` is the time after the repair. The repair time and the
    operator's response time depend on the trial, not on the design.
    """

    ends: int
    seconds: float

    @property
    def is_brief(self) -> bool:
        """Whether it ends by itself, without a repair or an operator."""
        return self.ends <= SOME_TIME

    @property
    def rounded(self) -> OutageDuration:
        """The duration rounded as it is printed. Only rounded durations are compared."""
        if self.ends == PERSON or self.seconds < _MIN_REPORTED_S[self.ends]:
            return OutageDuration(self.ends if self.ends > SOME_TIME else NO_TIME, 0.0)
        unit_s, digits = next(
            (unit_s, digits) for limit_s, unit_s, digits in _UNITS if self.seconds < limit_s
        )
        return OutageDuration(self.ends, max(1.0, round(self.seconds / unit_s, digits) * unit_s))

    @property
    def text(self) -> str:
        """The text of a cell; empty for no harm."""
        if self.ends == REPAIR:
            after = f" (+ {format_seconds(self.seconds)})" if self.seconds else ""
            return f"until repaired{after}"
        if self.ends == PERSON:
            return "until an operator acts"
        return format_seconds(self.seconds) if self.ends else ""


LONG: Final = OutageDuration(SOME_TIME, LONG_S)

SLOW: Final = OutageDuration(SOME_TIME, 300.0)
"""Heuristic: a longer failover is slow. Its cause is stated, and a table colours it."""

_MIN_REPORTED_S: Final = {NO_TIME: math.inf, SOME_TIME: 0.5, REPAIR: 60.0}
"""Heuristic: a shorter time is not reported."""

_UNITS: Final = ((90.0, 1, 0), (5400.0, 60, 0), (math.inf, 3600, 1))
"""The units of `format_seconds`: upper limit in s, unit in s, and decimal places."""


class FaultRow(NamedTuple):
    """A row of the FMEA table.

    Attributes:
        down: the median downtime.
        worst: the longest downtime. The next fields also describe the worst trial.
        two_masters: the duration of the split brain.
        writes_lost: acknowledged writes that are lost.
        returns: how service recovers.
        unprotected: redundancy stays lost until an operator acts.
        share: the share of users who are not served, in words; empty for all users.
        two_masters_of: the stores with a split brain, if the design has several.
        lost_of: the lost writes by store, if the design has several.
    """

    down: OutageDuration
    worst: OutageDuration
    two_masters: OutageDuration
    writes_lost: int
    returns: Return
    unprotected: bool
    share: str = ""
    two_masters_of: tuple[str, ...] = ()
    lost_of: tuple[tuple[str, float], ...] = ()

    @property
    def downtime_cell(self) -> str:
        """The downtime cell: the median and the worst trial."""
        usual, worst = self.down, self.worst
        if usual.text == worst.text:
            return worst.text
        if worst.ends == SOME_TIME:
            return f"{usual.text}, up to {worst.text}".removeprefix(", ")
        return f"{worst.text} (usually {usual.text or 'not'})"

    def duration_of(self, harm: HarmKind) -> OutageDuration:
        """Return the longest outage, or for the other harms the longest split brain."""
        return self.worst if harm == "outage" else self.two_masters

    @property
    def longest_harm(self) -> OutageDuration:
        """The longer of the outage and the split brain."""
        return max(self.worst, self.two_masters)

    @property
    def is_lasting(self) -> bool:
        """Whether the harm lasts until the fault is repaired or an operator acts."""
        return self.returns in LASTING_RETURNS

    @property
    def is_slow(self) -> bool:
        """Whether the median outage ends by itself, but only after more than `SLOW`."""
        return self.down.is_brief and self.down > SLOW

    @property
    def requires_operator(self) -> bool:
        """Whether an operator must act to restore service or redundancy."""
        return self.unprotected or self.returns == "by a person"

    @property
    def lost_writes_cell(self) -> str:
        """The lost-writes cell, by store if there are several; empty for none."""
        if not self.writes_lost:
            return ""
        return ", ".join(f"{lost:,.0f} {name}" for name, lost in self.lost_of) or (
            f"{self.writes_lost:,}"
        )

    @property
    def affected_users(self) -> str:
        """The affected users, as the subject of a sentence."""
        return f"{self.share} of the users" if self.share else "users"

    @property
    def share_suffix(self) -> str:
        """The suffix of the downtime cell if only some users are affected."""
        return f" ({self.share})" if self.share and self.worst.ends else ""

    @property
    def stores_suffix(self) -> str:
        """The suffix of the split-brain cell that names the stores, if there are several."""
        return f" ({', '.join(self.two_masters_of)})" if self.two_masters_of else ""

    @property
    def recovery_cell(self) -> str:
        """The recovery cell: how service recovers, and whether redundancy does."""
        words = _RECOVERY.get(self.returns, self.returns)
        return f"{words} (unprotected)".strip() if self.unprotected else words


_RECOVERY: Final = {"never gone": "", "by a person": "by an operator"}
"""The printed names of the kinds of recovery, where they differ from the JSON values."""

_ALL: Final = 0.95
"""Heuristic: the share from which an outage affects all users."""

_PARTS: Final = {1 / 4: "a quarter", 1 / 3: "a third", 1 / 2: "half", 2 / 3: "two thirds"}

_NO_DURATION: Final = OutageDuration(NO_TIME, 0.0)

NO_HARM: Final = FaultRow(_NO_DURATION, _NO_DURATION, _NO_DURATION, 0, "never gone", False)
"""The row of a harmless fault."""


def fault_row(outcome: FaultOutcome | None) -> FaultRow:
    """Return the table row of a fault. Pass None if the design does not have the fault."""
    if outcome is None:
        return NO_HARM
    down = sorted(
        _duration_of(trial, trial.unserved_s, trial.serving, trial.after_repair_s)
        for trial in outcome.trials
    )
    usual, worst = _median(down), down[-1]
    needs_operator = outcome.service == "by a person"
    return FaultRow(
        (worst if usual.ends == worst.ends == REPAIR else usual).rounded,
        worst.rounded,
        max(
            _duration_of(trial, trial.split_brain_s, trial.one_master) for trial in outcome.trials
        ).rounded,
        round(outcome.writes_lost) if outcome.writes_lost >= 1 else 0,
        outcome.service,
        # An operator who must act anyway restores the protection, too.
        outcome.unprotected and not needs_operator,
        _share_in_words(outcome.unserved.share),
        outcome.two_masters_of,
        tuple(outcome.writes_lost_of.items()),
    )


def _share_in_words(share: float) -> str:
    """Describe a share of the users; return an empty string for nearly all."""
    if share >= _ALL:
        return ""
    return next(
        (words for fraction, words in _PARTS.items() if abs(share - fraction) < 0.01),
        f"{share:.0%}",
    )


def _duration_of(
    trial: Consequences, seconds: float, ends: Return, after_s: float = 0.0
) -> OutageDuration:
    if ends == "after repair":
        return OutageDuration(REPAIR, after_s)
    if ends == "by a person" and not trial.mended:
        return OutageDuration(PERSON, 0.0)
    return OutageDuration(SOME_TIME, seconds)


def _median(durations: Sequence[OutageDuration]) -> OutageDuration:
    """Return the median, or the lower middle value if the two cannot be averaged."""
    shorter, longer = durations[(len(durations) - 1) // 2], durations[len(durations) // 2]
    if shorter.ends != longer.ends:
        return shorter
    return OutageDuration(shorter.ends, (shorter.seconds + longer.seconds) / 2)


def headline(outcomes: Sequence[FaultOutcome], design: str) -> str:
    """Summarise the harmful faults in one sentence, without a final full stop."""
    if not outcomes:
        return f"{design}: no single fault does harm"
    rows = [fault_row(outcome) for outcome in outcomes]
    lasting = [
        (number, words)
        for recovery, words in (
            ("by a person", "until an operator acts"),
            ("after repair", "until repaired"),
        )
        if (number := sum(row.returns == recovery for row in rows))
    ]
    if len(outcomes[0].parts) > 1:
        do = "does" if len(rows) == 1 else "do"
        ends = "; ".join(f"{number} {words}" for number, words in lasting)
        text = f"{design}: {pluralise(len(rows), 'pair')} of faults {do} more harm than each alone"
        return f"{text}: {ends}" if ends else text
    if not lasting:
        return f"{design} {_describe_recovery(rows)}"
    (number, words), *others = lasting
    last = "lasts" if number == 1 else "last"
    more = "".join(f", {number} {words}" for number, words in others)
    return f"{design}: {pluralise(number, 'single fault')} {last} {words}{more}"


def _describe_recovery(rows: Sequence[FaultRow]) -> str:
    """Return the headline of a design that always recovers by itself."""
    longest = max(row.longest_harm for row in rows)
    text = (
        f"recovers from every single fault by itself, within {longest.text}"
        if longest.ends
        else "keeps serving users after every single fault"
    )
    unprotected = sum(row.unprotected for row in rows)
    return f"{text}; {unprotected} leave it unprotected" if unprotected else text


def recovery_rank(recovery: Return) -> int:
    """Rank a kind of recovery; 0 if it is automatic."""
    return max(0, RETURNS.index(recovery) - 1)
