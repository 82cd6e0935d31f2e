"""The duration of an outage or a split brain, rounded as it is printed.

Vetoes and comparisons decide by these durations, so they cannot contradict a table.
"""

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.outcomes.consequences import LONG_S, Consequences, Return
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S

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


def _round_seconds(seconds: float) -> float:
    """Round a time to seconds, to minutes from 90 s, and to tenths of an hour from 90 min."""
    if seconds < 90:
        return max(1.0, round(seconds, 0))
    if seconds < 90 * 60:
        return round(seconds / 60, 0) * 60
    return round(seconds / 3600, 1) * 3600


NO_DURATION: Final = OutageDuration(NO_TIME, 0.0)

LONG: Final = OutageDuration(SOME_TIME, LONG_S)

SLOW: Final = OutageDuration(SOME_TIME, SLOW_S)
"""A longer failover is slow. Its cause is stated, and a table colours it."""


def measure_outage(trial: Consequences) -> OutageDuration:
    """Return the duration of a trial's outage."""
    return _duration_of(trial, trial.total_downtime_s, trial.serving, trial.after_repair_s)


def measure_split_brain(trial: Consequences) -> OutageDuration:
    """Return the duration of a trial's split brain."""
    return _duration_of(trial, trial.split_brain_s, trial.one_master)


def _duration_of(
    trial: Consequences, seconds: float, ends: Return, after_repair_s: float = 0.0
) -> OutageDuration:
    """Return the duration of a trial's outage or split brain, given how that has ended."""
    if ends == "after repair":
        return OutageDuration(REPAIR, after_repair_s)
    if ends == "by a person" and not trial.mended:
        return OutageDuration(PERSON, 0.0)
    return OutageDuration(SOME_TIME, seconds)


def find_median(durations: Sequence[OutageDuration]) -> OutageDuration:
    """Return the median of sorted durations; the lower middle one if the two end differently.

    Of durations that all end with the repair from the median on, it is the longest.
    """
    shorter = durations[(len(durations) - 1) // 2]
    longer = durations[len(durations) // 2]
    if shorter.ends == REPAIR == durations[-1].ends:
        return durations[-1]
    if shorter.ends != longer.ends:
        return shorter
    return OutageDuration(shorter.ends, (shorter.seconds + longer.seconds) / 2)
