"""The outage per failover of each design or swept point, from trials in which a master's host dies.

Failovers are rare, so a timer that doubles their outage can leave the annual downtime unchanged.
The outage is a median, because a few failed failovers would decide a mean.

The hosts that come first in a name of the hosts files are tried too, since they get its requests.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.swept_parts import find_first_hosts, find_swept_stores
from sengu.experiments.results.margins import LARGE_S, NOTABLE_S, judge_trials
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.trials.slow_failovers import (
    FAILOVER_TRIALS,
    SLOW_S,
    find_slow_case,
)
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.trials.waits import (
    FAILURE_DURATION_S,
    find_master_hosts,
    measure_host_loss,
    measure_waits_s,
)
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.study.plan import Study

_FIRST_TRIALS: Final = 3
"""Heuristic: the trials of every host, which show where the points differ."""

_MAX_OUTAGE_S: Final = 0.99 * FAILURE_DURATION_S
"""A longer outage has lasted until the end of its trial."""


class FailoverOutages(NamedTuple):
    """The outcome of the trials at each point of a sweep.

    Attributes:
        host: the master's host whose outages were measured; empty if the points share none.
        seconds: those outages, at each point that usually recovers.
        other_fatal_hosts: by point, the other hosts whose death leaves users down.
        store: the swept data store whose master is on ``host``, if any.
        write_seconds: how long that store could not be written, where it usually recovers.
        worst_first_s: if ``host`` comes first in a name at only some points, each point's longest
            median outage among all such hosts.
    """

    host: str
    seconds: Mapping[str, Floats]
    other_fatal_hosts: Mapping[str, Sequence[str]] = {}
    store: str = ""
    write_seconds: Mapping[str, Floats] = {}
    worst_first_s: Mapping[str, float] = {}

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

    def only_moves(self, first: str, second: str) -> bool:
        """Return whether the point with the shorter outage has that weakness at another host."""
        shorter, longer = sorted((first, second), key=self._median_s)
        if self.worst_first_s:
            worst_s = self.worst_first_s
            return judge_trials(worst_s[longer], worst_s[shorter], NOTABLE_S) != "better"

        newly_fatal = set(self.list_fatal_hosts(shorter)) - set(self.list_fatal_hosts(longer))
        return bool(newly_fatal) and longer not in self.seconds

    def _median_s(self, point: str) -> float:
        return self.median(point).estimate if point in self.seconds else FAILURE_DURATION_S

    def list_fatal_hosts(self, point: str) -> list[str]:
        """Return the hosts after whose death most trials of a point end with users down."""
        hosts = list(self.other_fatal_hosts.get(point, ()))
        if self.host and point not in self.seconds:
            hosts.append(self.host)
        return sorted(hosts)

    def median(self, point: str) -> Interval:
        """Return the outage per failover of a point, in seconds."""
        return quantile(self.seconds[point], 0.5, period="trial")

    def describe_slow_trials(self, labels: Mapping[str, str]) -> str:
        """Warn, by its label, of the point whose median hides the most slow trials, if any."""
        cases = {}
        for point, label in labels.items():
            is_usually_fast = point in self.seconds and self.median(point).estimate <= SLOW_S
            if is_usually_fast and (case := find_slow_case(self.seconds[point])):
                cases[label] = case
        if not cases:
            return ""

        worst = max(cases, key=lambda label: cases[label].slow_trials)
        others = " Other values have such trials too." if len(cases) > 1 else ""
        return f"Warning: with {worst}, {cases[worst].text}.{others}"

    def subtract(self, first: str, second: str) -> Interval:
        """Return the paired difference of two points' medians.

        Two sample medians are as correlated as the events that a trial exceeds them.
        """
        medians = [self.median(point) for point in (first, second)]
        one, other = (self.seconds[p] > self.median(p).estimate for p in (first, second))
        return difference_of_means(*medians, correlation=2 * float(np.mean(one == other)) - 1)


def measure_failover_outages(
    study: Study, workers: int, *, prefer_recovering: bool = False
) -> FailoverOutages | None:
    """Try the death of each master's host and first host, and measure one master's in full.

    That is the master of a swept store; among several, the one for which the points differ most.
    With ``prefer_recovering``, points that stay down decide last, since they are reported anyway.
    Return None for a design without data stores, or with scripts, since only a study can record
    the failure of a script.
    """
    designs = {point.design_name: point.design for point in study.points}
    if any(design.scripts or not design.stores for design in designs.values()):
        return None
    shared = sorted(set.intersection(*({*find_master_hosts(d)} for d in designs.values())))
    swept_stores = _find_swept_masters(list(designs.values()))
    candidates = [host for host in shared if host in swept_stores] or shared

    first_by_point = [find_first_hosts(design) for design in designs.values()]
    first_hosts = set.union(*first_by_point)
    moving_hosts = first_hosts - first_hosts.intersection(*first_by_point)

    outages = FailoverOutages("", {})
    with worker_map(workers) as map_over:
        screen = partial(_screen_hosts, further={*shared, *first_hosts}, seed=study.seed)
        screened = dict(zip(designs, map_over(screen, designs.values()), strict=True))

        if candidates:
            host = _choose_host(list(screened.values()), candidates, prefer_recovering)
            outages = _measure_points(map_over, designs, host, swept_stores.get(host), study.seed)
        if outages.host in moving_hosts:
            measure = partial(_measure_worst_s, hosts=moving_hosts, seed=study.seed)
            worst_s = dict(zip(designs, map_over(measure, designs.values()), strict=True))
            outages = outages._replace(worst_first_s=worst_s)

    other_fatal_hosts = {}
    for name, design in designs.items():
        others = (_find_writer_hosts(design) | first_hosts) - {outages.host}
        fatal = [host for host, trials_s in screened[name].items() if _is_fatal(trials_s)]
        other_fatal_hosts[name] = [host for host in fatal if host in others]
    return outages._replace(other_fatal_hosts=other_fatal_hosts)


def _find_swept_masters(designs: Sequence[DesignSpec]) -> dict[str, str]:
    """Return the swept stores by the hosts of their masters, where all designs agree on them."""
    swept = find_swept_stores(designs)
    masters = []
    for design in designs:
        stores = [*design.parts_of(store) for store in swept]
        replicas = [program for program in design.programs() if program.copies]
        masters.append({(each.copies, each.group) for each in replicas if each.group in stores})
    return dict(sorted(set.intersection(*masters)))


def _measure_points(
    map_over: MapInOrder, designs: Mapping[str, DesignSpec], host: str, store: str | None, seed: int
) -> FailoverOutages:
    """Run all trials of one host at each point."""

    def select_recovering(trials: Iterable[Floats]) -> dict[str, Floats]:
        by_point = zip(designs, trials, strict=True)
        return {name: trials_s for name, trials_s in by_point if not _is_fatal(trials_s)}

    if store is None:
        trials = map_over(partial(_measure_host, host=host, seed=seed), designs.values())
        return FailoverOutages(host, select_recovering(trials))

    measure = partial(_measure_with_store, host=host, store=store, seed=seed)
    of_users, of_store = zip(*map_over(measure, designs.values()), strict=True)
    return FailoverOutages(
        host=host,
        seconds=select_recovering(of_users),
        store=store,
        write_seconds=select_recovering(of_store),
    )


def _find_writer_hosts(design: DesignSpec) -> set[str]:
    """Return the hosts of all masters, including those without a replica."""
    servers = [program for program in design.programs() if program.system.stores_data]
    return {server.host for server in servers if not server.copies}


def _is_fatal(trials_s: Floats) -> bool:
    return bool(np.median(trials_s) >= _MAX_OUTAGE_S)


def _screen_hosts(design: DesignSpec, *, further: set[str], seed: int) -> dict[str, Floats]:
    """Return the outages of each host: a few, or all of them if only some end with users down."""
    hosts = sorted(further.intersection(design.hosts) | _find_writer_hosts(design))
    first_s = _run_trials(design, hosts, seed, _FIRST_TRIALS)

    by_host = {}
    for host, trials_s in zip(hosts, first_s.T, strict=True):
        is_undecided = trials_s.min() < _MAX_OUTAGE_S <= trials_s.max()
        by_host[host] = _measure_host(design, host=host, seed=seed) if is_undecided else trials_s
    return by_host


def _choose_host(
    points: Sequence[Mapping[str, Floats]], hosts: Sequence[str], prefer_recovering: bool = False
) -> str:
    """Return the host whose first outages differ most between the points."""
    first_s = np.array([[point[host][:_FIRST_TRIALS] for host in hosts] for point in points])
    means_s = np.maximum(first_s.mean(axis=2), 1e-9)
    ratios = means_s.max(axis=0) / means_s.min(axis=0)
    keys = [means_s.min(axis=0), -ratios]
    if prefer_recovering:
        longest_s = np.where(means_s < _MAX_OUTAGE_S, means_s, 0.0).max(axis=0)
        spreads = zip(means_s.min(axis=0), longest_s, strict=True)
        keys.append([judge_trials(*spread, LARGE_S) != "worse" for spread in spreads])
    index = int(np.lexsort(keys)[0])
    return hosts[index]


def _measure_host(design: DesignSpec, *, host: str, seed: int) -> Floats:
    return _run_trials(design, [host], seed, FAILOVER_TRIALS)[:, 0]


def _measure_with_store(
    design: DesignSpec, *, host: str, store: str, seed: int
) -> tuple[Floats, Floats]:
    """Return the outages of the users, and those of the store."""
    trials = range(FAILOVER_TRIALS)
    losses = [measure_host_loss(design, seed, trial, host, store) for trial in trials]
    of_users = np.array([loss.outage_s for loss in losses])
    of_store = np.array([loss.write_outage_s for loss in losses])
    return of_users, of_store


def _measure_worst_s(design: DesignSpec, *, hosts: set[str], seed: int) -> float:
    """Return the longest median outage among some hosts."""
    present = sorted(hosts.intersection(design.hosts))
    return max(float(np.median(_measure_host(design, host=host, seed=seed))) for host in present)


def _run_trials(design: DesignSpec, hosts: Sequence[str], seed: int, trials: int) -> Floats:
    """Return the outages in seconds, by trial and host."""
    profile = no_faults()
    return np.array(
        [measure_waits_s(design, profile, seed, trial, hosts) for trial in range(trials)]
    )
