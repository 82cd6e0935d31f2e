"""The outage per failover at each point of a sweep, from trials in which a master's host dies.

Failovers are rare, so a timer that doubles their outage can leave the annual downtime unchanged.
The outage is a median, because a few failed failovers would decide a mean.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.simulation.trials.slow_failovers import (
    FAILOVER_TRIALS,
    SLOW_S,
    find_slow_case,
)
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

_FIRST_TRIALS: Final = 3
"""Heuristic: the trials of every master's host, which show where the points differ."""

_MAX_OUTAGE_S: Final = 0.99 * FAILURE_DURATION_S
"""A longer outage has lasted until the end of its trial."""


class FailoverOutages(NamedTuple):
    """The outcome of the trials at each point of a sweep.

    Attributes:
        host: the master's host whose outages were measured; empty if the points share none.
        seconds: those outages, at each point that usually recovers.
        other_fatal_hosts: by point, the other masters' hosts whose death leaves users down.
    """

    host: str
    seconds: Mapping[str, Floats]
    other_fatal_hosts: Mapping[str, Sequence[str]] = {}

    def list_fatal_hosts(self, point: str) -> list[str]:
        """Return the hosts after whose death most trials of a point end with users down."""
        hosts = list(self.other_fatal_hosts.get(point, ()))
        if self.host and point not in self.seconds:
            hosts.append(self.host)
        return sorted(hosts)

    def median(self, point: str) -> Interval:
        """Return the outage per failover of a point, in seconds."""
        return quantile(self.seconds[point], 0.5, period="trial")

    def describe_slow_trials(self, points: Sequence[str]) -> str:
        """Warn of the point whose median hides the most slow trials; "" if none hides any."""
        cases = {}
        for point in points:
            is_usually_fast = point in self.seconds and self.median(point).estimate <= SLOW_S
            if is_usually_fast and (case := find_slow_case(self.seconds[point])):
                cases[point] = case
        if not cases:
            return ""

        worst = max(cases, key=lambda point: cases[point].slow_trials)
        others = " Other values have such trials too." if len(cases) > 1 else ""
        return f"Warning: with {worst}, {cases[worst].text}.{others}"

    def subtract(self, first: str, second: str) -> Interval:
        """Return the paired difference of two points' medians.

        Two sample medians are as correlated as the events that a trial exceeds them.
        """
        medians = [self.median(point) for point in (first, second)]
        one, other = (self.seconds[p] > self.median(p).estimate for p in (first, second))
        return difference_of_means(*medians, correlation=2 * float(np.mean(one == other)) - 1)


def measure_failover_outages(study: Study, workers: int) -> FailoverOutages | None:
    """Try the death of every master's host, and measure the one for which the points differ most.

    Return None for a design without data stores, or with scripts, since only a study can record
    the failure of a script.
    """
    designs = {point.design_name: point.design for point in study.points}
    if any(design.scripts or not design.stores for design in designs.values()):
        return None
    shared = sorted(set.intersection(*({*find_master_hosts(d)} for d in designs.values())))

    with worker_map(workers) as map_over:
        screen = partial(_screen_hosts, shared=shared, seed=study.seed)
        screened = dict(zip(designs, map_over(screen, designs.values()), strict=True))

        host = ""
        seconds = {}
        if shared:
            host = _choose_host(list(screened.values()), shared)
            measure = partial(_measure_host, host=host, seed=study.seed)
            seconds = dict(zip(designs, map_over(measure, designs.values()), strict=True))

    other_fatal_hosts = {}
    for name, design in designs.items():
        others = sorted(_find_writer_hosts(design) - {host})
        other_fatal_hosts[name] = [other for other in others if _is_fatal(screened[name][other])]

    recovering = {name: trials_s for name, trials_s in seconds.items() if not _is_fatal(trials_s)}
    return FailoverOutages(host, recovering, other_fatal_hosts)


def _find_writer_hosts(design: DesignSpec) -> set[str]:
    """Return the hosts of all masters, including those without a replica."""
    servers = [program for program in design.programs() if program.system.stores_data]
    return {server.host for server in servers if not server.copies}


def _is_fatal(trials_s: Floats) -> bool:
    return bool(np.median(trials_s) >= _MAX_OUTAGE_S)


def _screen_hosts(design: DesignSpec, *, shared: Sequence[str], seed: int) -> dict[str, Floats]:
    """Return the outages of each host: a few, or all of them if only some end with users down."""
    hosts = sorted({*shared, *_find_writer_hosts(design)})
    first_s = _run_trials(design, hosts, seed, _FIRST_TRIALS)

    by_host = {}
    for host, trials_s in zip(hosts, first_s.T, strict=True):
        is_undecided = trials_s.min() < _MAX_OUTAGE_S <= trials_s.max()
        by_host[host] = _measure_host(design, host=host, seed=seed) if is_undecided else trials_s
    return by_host


def _choose_host(points: Sequence[Mapping[str, Floats]], hosts: Sequence[str]) -> str:
    """Return the host whose first outages differ most between the points."""
    first_s = np.array([[point[host][:_FIRST_TRIALS] for host in hosts] for point in points])
    means_s = np.maximum(first_s.mean(axis=2), 1e-9)
    ratios = means_s.max(axis=0) / means_s.min(axis=0)
    index = int(np.lexsort((means_s.min(axis=0), -ratios))[0])
    return hosts[index]


def _measure_host(design: DesignSpec, *, host: str, seed: int) -> Floats:
    return _run_trials(design, [host], seed, FAILOVER_TRIALS)[:, 0]


def _run_trials(design: DesignSpec, hosts: Sequence[str], seed: int, trials: int) -> Floats:
    """Return the outages in seconds, by trial and host."""
    profile = no_faults()
    return np.array(
        [measure_waits_s(design, profile, seed, trial, hosts) for trial in range(trials)]
    )
