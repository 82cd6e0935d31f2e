"""A row of the FMEA table: the trials of one fault, rounded as they are printed.

Vetoes and comparisons decide by these rows, so they cannot contradict the table.
"""

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.outcomes.consequences import (
    LASTING_RETURNS,
    LONG_S,
    RETURNS,
    Consequences,
    Return,
)
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import ALL_USERS, name_share

NO_TIME, SOME_TIME, REPAIR, PERSON = range(4)
"""The end of an outage, from best to worst: no outage, by itself, by repair, by an operator."""

_MIN_REPORTED_S: Final = {NO_TIME: math.inf, SOME_TIME: 0.5, REPAIR: 60.0}
"""Heuristic: a shorter time is not reported."""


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
            ends = NO_TIME if self.is_brief else self.ends
            return OutageDuration(ends, 0.0)
        return OutageDuration(self.ends, _round_seconds(self.seconds))

    @property
    def text(self) -> str:
        """The text of a cell; empty for no harm."""
        if self.ends == NO_TIME:
            return ""
        if self.ends == SOME_TIME:
            return format_seconds(self.seconds)
        if self.ends == PERSON:
            return "until an operator acts"
        if self.seconds:
            return f"until repaired (+ {format_seconds(self.seconds)})"
        return "until repaired"


def _round_seconds(seconds: float) -> float:
    """Round a time to seconds, to minutes from 90 s, and to tenths of an hour from 90 min."""
    if seconds < 90:
        return max(1.0, round(seconds, 0))
    if seconds < 90 * 60:
        return round(seconds / 60, 0) * 60
    return round(seconds / 3600, 1) * 3600


LONG: Final = OutageDuration(SOME_TIME, LONG_S)

SLOW: Final = OutageDuration(SOME_TIME, SLOW_S)
"""A longer failover is slow. Its cause is stated, and a table colours it."""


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
        affects_all_users: False if the outage leaves a notable share of the users served.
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
    affects_all_users: bool = True

    @property
    def downtime_cell(self) -> str:
        """The downtime cell: the median and the worst trial."""
        usual = self.down.text
        worst = self.worst.text
        if usual == worst:
            return worst
        if not self.worst.is_brief:
            return f"{worst} (usually {usual or 'not'})"
        if self.down.ends == NO_TIME:
            return f"up to {worst}"
        return f"{usual}, up to {worst}"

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
        if not self.lost_of:
            return f"{self.writes_lost:,}"
        return ", ".join(f"{lost:,.0f} {store}" for store, lost in self.lost_of)

    @property
    def affected_users(self) -> str:
        """The affected users, as the subject of a sentence."""
        return "users" if self.affects_all_users else f"{self.share} of the users"

    @property
    def share_suffix(self) -> str:
        """The suffix of the downtime cell if only some users are affected."""
        if self.affects_all_users or self.worst.ends == NO_TIME:
            return ""
        return f" ({self.share})"

    @property
    def stores_suffix(self) -> str:
        """The suffix of the split-brain cell that names the stores, if there are several."""
        return f" ({', '.join(self.two_masters_of)})" if self.two_masters_of else ""


NO_DURATION: Final = OutageDuration(NO_TIME, 0.0)

NO_HARM: Final = FaultRow(
    down=NO_DURATION,
    worst=NO_DURATION,
    two_masters=NO_DURATION,
    writes_lost=0,
    returns="never gone",
    unprotected=False,
)
"""The row of a harmless fault."""


def fault_row(outcome: FaultOutcome | None) -> FaultRow:
    """Return the table row of a fault. Pass None if the design does not have the fault."""
    if outcome is None:
        return NO_HARM

    outages = sorted(
        _duration_of(trial, trial.total_downtime_s, trial.serving, trial.after_repair_s)
        for trial in outcome.trials
    )
    usual = _median(outages)
    worst = outages[-1]
    if usual.ends == REPAIR and worst.ends == REPAIR:
        usual = worst

    longest_split = max(
        _duration_of(trial, trial.split_brain_s, trial.one_master) for trial in outcome.trials
    )

    # An operator who must act anyway restores the protection, too.
    unprotected = outcome.unprotected and outcome.service != "by a person"

    share = outcome.unserved.share
    affects_all_users = share >= ALL_USERS

    return FaultRow(
        down=usual.rounded,
        worst=worst.rounded,
        two_masters=longest_split.rounded,
        writes_lost=round(outcome.writes_lost) if outcome.writes_lost >= 1 else 0,
        returns=outcome.service,
        unprotected=unprotected,
        share=name_share(share),
        two_masters_of=outcome.two_masters_of,
        lost_of=tuple(outcome.writes_lost_of.items()),
        affects_all_users=affects_all_users,
    )


def failover_row(outcome: FaultOutcome) -> FaultRow:
    """Return the row of a loss, with only the outage before the repair.

    An outage that is not slow keeps its seconds, so 91 s reads as 1.5 min, as in a sweep.
    """
    early = outcome.before_repair
    row = fault_row(early)
    if not row.worst.is_brief:
        return row

    if LONG < row.down < SLOW:
        row = row._replace(down=OutageDuration(SOME_TIME, round(early.down_median_s)))
    if LONG < row.worst < SLOW:
        row = row._replace(worst=OutageDuration(SOME_TIME, round(early.down_worst_s)))
    return row


def _duration_of(
    trial: Consequences, seconds: float, ends: Return, after_repair_s: float = 0.0
) -> OutageDuration:
    """Return the duration of a trial's outage or split brain, given how that has ended."""
    if ends == "after repair":
        return OutageDuration(REPAIR, after_repair_s)
    if ends == "by a person" and not trial.mended:
        return OutageDuration(PERSON, 0.0)
    return OutageDuration(SOME_TIME, seconds)


def _median(durations: Sequence[OutageDuration]) -> OutageDuration:
    """Return the median of sorted durations; the lower middle one if the two end differently."""
    shorter = durations[(len(durations) - 1) // 2]
    longer = durations[len(durations) // 2]
    if shorter.ends != longer.ends:
        return shorter
    return OutageDuration(shorter.ends, (shorter.seconds + longer.seconds) / 2)


def recovery_rank(recovery: Return) -> int:
    """Rank a kind of recovery; 0 if it is automatic."""
    return max(0, RETURNS.index(recovery) - 1)
