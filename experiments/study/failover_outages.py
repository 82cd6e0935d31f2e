"""The outage per failover at each point of a sweep, from trials in which a master's host dies.

Failovers are rare, so a timer that doubles their outage can leave the annual downtime unchanged.
The outage is a median, because a few failed failovers would decide a mean.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.trials.waits import (
    FAILURE_DURATION_S,
    find_master_hosts,
    measure_waits_s,
)
from sengu.experiments.study.worker_map import worker_map

if TYPE_CHECKING:
    from sengu.experiments.annual.harm import Floats
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.plan import Study
    from sengu.models.assembly.design.design import DesignSpec

_FIRST_TRIALS, _TRIALS = 3, 30
"""Heuristic: the trials that show whether the points differ at all, and those that measure it."""

_MAX_OUTAGE_S: Final = 0.99 * FAILURE_DURATION_S
"""A longer outage has lasted until the end of its trial."""

_SLOW_FACTOR: Final = 3.0
_SLOW_MARGIN_S: Final = 30.0
"""Heuristic: a trial takes far longer than the median if it exceeds it by both of these."""


class FailoverOutages(NamedTuple):
    """A master's host, and the outages after its failure at each point that usually recovers."""

    host: str
    seconds: Mapping[str, Floats]

    def median(self, point: str) -> Interval:
        """Return the outage per failover of a point, in seconds."""
        return quantile(self.seconds[point], 0.5, period="trial")

    def describe_slow_trials(self, points: Sequence[str]) -> str:
        """Warn of the point with the most trials far above its median; "" if none has any."""
        counts = {point: self._count_slow(point) for point in points if point in self.seconds}
        affected = [point for point, count in counts.items() if count]
        if not affected:
            return ""
        worst = max(affected, key=lambda point: counts[point])
        trials_s = self.seconds[worst]
        longest = format_seconds(trials_s.max())
        if trials_s.max() >= _MAX_OUTAGE_S:
            longest += " or more"
        others = " Other values have such trials too." if len(affected) > 1 else ""
        return (
            f"Warning: with {worst}, {counts[worst]} of {len(trials_s)} trials took far longer, "
            f"up to {longest}.{others}"
        )

    def _count_slow(self, point: str) -> int:
        median_s = self.median(point).estimate
        limit_s = max(_SLOW_FACTOR * median_s, median_s + _SLOW_MARGIN_S)
        return int(np.sum(self.seconds[point] > limit_s))

    def subtract(self, first: str, second: str) -> Interval:
        """Return the paired difference of two points' medians.

        Two sample medians are as correlated as the events that a trial exceeds them.
        """
        medians = [self.median(point) for point in (first, second)]
        one, other = (self.seconds[p] > self.median(p).estimate for p in (first, second))
        return difference_of_means(*medians, correlation=2 * float(np.mean(one == other)) - 1)


def measure_failover_outages(study: Study, workers: int) -> FailoverOutages | None:
    """Return the outages of the master for which the points differ most; None if there are none.

    A design with scripts is not tried, since only a study can record the failure of a script.
    """
    designs = {point.design_name: point.design for point in study.points}
    hosts = sorted(set.intersection(*({*find_master_hosts(d)} for d in designs.values())))
    if not hosts or any(design.scripts or not design.stores for design in designs.values()):
        return None
    with worker_map(workers) as map_over:

        def measure(hosts: Sequence[str], trials: int) -> Floats:
            work = partial(_run_trials, hosts=hosts, seed=study.seed, trials=trials)
            return np.array([*map_over(work, designs.values())])  # by point, trial and host

        first_s = measure(hosts, _FIRST_TRIALS)
        means_s = np.maximum(first_s.mean(axis=1), 1e-9)
        ratios = means_s.max(axis=0) / means_s.min(axis=0)
        index = int(np.lexsort((means_s.min(axis=0), -ratios))[0])
        host, is_equal = hosts[index], ratios[index] == 1
        outages_s = first_s[..., index] if is_equal else measure([host], _TRIALS)[..., 0]
    by_point = zip(designs, outages_s, strict=True)
    return FailoverOutages(host, {name: s for name, s in by_point if np.median(s) < _MAX_OUTAGE_S})


def _run_trials(
    design: DesignSpec, *, hosts: Sequence[str], seed: int, trials: int
) -> list[list[float]]:
    return [measure_waits_s(design, no_faults(), seed, trial, hosts) for trial in range(trials)]
