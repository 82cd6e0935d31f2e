"""The outage per failover of each design or swept point: the trials in which a master's host dies.

Failovers are rare, so a timer that doubles their outage can leave the annual downtime unchanged.
The outage is a median, because a few failed failovers would decide a mean.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.results.margins import LARGE_S, judge_trials
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.simulation.trials.waits import (
    FAILURE_DURATION_S,
)


class FailoverOutages(NamedTuple):
    """The outcome of the trials at each point of a sweep.

    Attributes:
        host: the master's host whose outages were measured; empty if the points share none.
        seconds: those outages, at each point that usually recovers.
        other_fatal_hosts: by point, the other hosts whose death leaves users down.
        store: the swept data store whose master is on ``host``, if any.
        write_seconds: how long that store could not be written, where it usually recovers.
        later_fatal_hosts: by point, the hosts whose death does that only after a failover.
    """

    host: str
    seconds: Mapping[str, Floats]
    other_fatal_hosts: Mapping[str, Sequence[str]] = {}
    store: str = ""
    write_seconds: Mapping[str, Floats] = {}
    later_fatal_hosts: Mapping[str, Sequence[str]] = {}

    @property
    def of_writes(self) -> FailoverOutages:
        """The same trials, with the outages of the store in place of those of the users."""
        return FailoverOutages(self.host, self.write_seconds)

    @property
    def outlasts_store(self) -> bool:
        """Whether, at some point, users are down much longer than the store cannot be written."""
        return any(
            judge_trials(self.of_writes._median_s(point), self._median_s(point), LARGE_S) == "worse"
            for point in self.write_seconds
        )

    def _median_s(self, point: str) -> float:
        return self.median(point).estimate if point in self.seconds else FAILURE_DURATION_S

    def list_fatal_hosts(self, point: str) -> list[str]:
        """Return the hosts after whose death most trials of a point end with users down."""
        hosts = list(self.other_fatal_hosts.get(point, ()))
        if self.host and point not in self.seconds:
            hosts.append(self.host)
        return sorted(hosts)

    def count_fatal_hosts(self, point: str) -> int:
        """Return the number of hosts whose death leaves users down in any placement."""
        return len(self.list_fatal_hosts(point)) + len(self.later_fatal_hosts.get(point, ()))

    def median(self, point: str) -> Interval:
        """Return the outage per failover of a point, in seconds."""
        return quantile(self.seconds[point], 0.5, period="trial")

    def subtract_endless(self, first: str, second: str) -> Interval | None:
        """Return the least difference if exactly one of two points outlasts its trials."""
        if (first in self.seconds) == (second in self.seconds):
            return None

        gap_s = self._median_s(first) - self._median_s(second)
        low, high = (None, gap_s) if first in self.seconds else (gap_s, None)
        return Interval(gap_s, low, high, "censored at the end of the trials", n=0, events=None)

    def subtract(self, first: str, second: str) -> Interval:
        """Return the paired difference of two points' medians.

        Two sample medians are as correlated as the events that a trial exceeds them.
        """
        medians = [self.median(point) for point in (first, second)]
        shared = min(len(self.seconds[first]), len(self.seconds[second]))
        one, other = (self.seconds[p][:shared] > self.median(p).estimate for p in (first, second))
        return difference_of_means(*medians, correlation=2 * float(np.mean(one == other)) - 1)
