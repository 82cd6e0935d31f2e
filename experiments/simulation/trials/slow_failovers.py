"""The slow case of a failover, which its median outage hides.

The *outage of a failover* is the downtime between the death of a master's host and its repair.
Verdicts and sweeps report the median of `FAILOVER_TRIALS` such outages, and the slow case.
"""

from collections.abc import Collection
from typing import Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds

FAILOVER_TRIALS: Final = 30
"""Heuristic: these show the slow case in 99 % of the samples if a quarter of failovers are slow."""

SLOW_S: Final = 300.0
"""Heuristic: a failover with a longer outage is slow."""

_MIN_COUNT: Final = 2
_MIN_SHARE: Final = 0.1
"""Heuristic: fewer slow trials are not reported."""


class SlowCase(NamedTuple):
    """The number of slow trials, the number of all trials, and the longest outage."""

    slow_trials: int
    trials: int
    longest_s: float

    @property
    def text(self) -> str:
        """The count as a clause: ``8 of 30 trials take over 5 min``."""
        return f"{self.slow_trials} of {self.trials} trials take over {format_seconds(SLOW_S)}"


def find_slow_case(outages_s: Collection[float]) -> SlowCase | None:
    """Return the slow case if at least two outages, and a tenth of all, exceed `SLOW_S`."""
    slow_s = [outage_s for outage_s in outages_s if outage_s > SLOW_S]
    if len(slow_s) < _MIN_COUNT or len(slow_s) / len(outages_s) < _MIN_SHARE:
        return None
    return SlowCase(slow_trials=len(slow_s), trials=len(outages_s), longest_s=float(max(slow_s)))
