"""Load balance: each instance's share of the requests, and its load after another one dies.

The shares can depend on the order of the lines in a hosts file, which some designs shuffle. All
runs of one service life have the same shuffle, so they are not independent samples.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.migration.known_errors import ignores_shuffles
from sengu.experiments.results.parquet import read_row_ranges, read_rows
from sengu.experiments.results.statistics.clustering import (
    bound_unseen_choice,
    widen_for_clustering,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.simulation.world.building import build_world
from sengu.sim.engine import Kernel
lazy from sengu.experiments.estimate.analysis.whole_years import WholeYears
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.study.plan import StudyPoint
lazy from sengu.experiments.study.stored_years import StoredYears

if TYPE_CHECKING:
    from sengu.experiments.estimate.result import StudyResult

_COLUMNS: Final = ("application", "backend", "share", "takeover_per_s", "overloaded_s")
_WORLDS: Final = 8
"""Heuristic: the number of replications that `has_uneven_loads` compares.

One is too few, since a shuffled order may happen to equal the sorted one.
"""


@dataclass(frozen=True)
class Balance:
    """The load on the instances of one application at one point of a study.

    Attributes:
        shares: each instance's mean share of the requests, 0 to 1.
        busiest_percent: the share of a run's busiest instance, in per cent.
        takeover_per_s: a run's highest load on one instance while another was dead, in requests per
            second; None if no instance died, or if the stored study lacks this column.
        overload_minutes: the minutes per year above capacity, summed over the instances.
    """

    design: str
    profile: str
    application: str
    shares: Mapping[str, float]
    busiest_percent: Interval
    takeover_per_s: Interval | None
    overload_minutes: Interval


def read_balances(result: StudyResult) -> list[Balance]:
    """Return the load balance of each called application, if a study has measured it."""
    runs = result.own_years
    return list(result.context.loads) if runs is None else measure_balances(runs)


def measure_balances(runs: WholeYears) -> list[Balance]:
    """Return the load balance of each called application, reading one point at a time."""
    directory = runs.stored.directory
    row_ranges = read_row_ranges(directory, "loads")
    runs_per_shuffle: dict[str, int] = {}
    if not ignores_shuffles(runs.stored.document):
        runs_per_shuffle = _count_runs_per_shuffle(runs.stored)

    balances: list[Balance] = []
    for summary in runs.summaries:
        if summary.point in row_ranges:
            rows = read_rows(directory, "loads", _COLUMNS, row_ranges[summary.point])
            balances += _summarise_load_balance(summary, rows, runs_per_shuffle.get(summary.design))
    return balances


def list_shuffled_designs(stored: StoredYears) -> list[str]:
    """Return the designs whose loads were measured with a shuffled order of hosts lines."""
    shuffled = _count_runs_per_shuffle(stored)
    if not shuffled:
        return []

    measured = read_row_ranges(stored.directory, "loads")
    return list(dict.fromkeys(design for design, _ in measured if design in shuffled))


def _count_runs_per_shuffle(stored: StoredYears) -> dict[str, int]:
    """Return how many runs share one order of hosts lines, for each design that shuffles them."""
    life_runs = stored.study.life_runs if stored.study else 1
    return {
        point.design_name: life_runs for point in stored.points if point.design.has_shuffled_lines
    }


def _summarise_load_balance(
    summary: DesignSummary, rows: Any, runs_per_shuffle: int | None
) -> Iterator[Balance]:
    """Yield the balance of each application, from one point's rows of the table ``loads``."""
    applications = np.array(rows["application"].to_pylist())
    backends = np.array(rows["backend"].to_pylist())
    all_shares = np.array(rows["share"].to_pylist(), dtype=np.float64)
    all_takeovers_per_s = np.array(rows["takeover_per_s"].to_pylist(), dtype=np.float64)
    all_overloads_s = np.array(rows["overloaded_s"].to_pylist(), dtype=np.float64)

    for application in dict.fromkeys(applications.tolist()):
        is_application = applications == application
        instances = list(dict.fromkeys(backends[is_application].tolist()))

        # Every run has the same instances in the same order: shape (runs, instances).
        shape = (-1, len(instances))
        shares = all_shares[is_application].reshape(shape)
        takeovers_per_s = all_takeovers_per_s[is_application].reshape(shape)
        overloads_s = all_overloads_s[is_application].reshape(shape)

        # Each of these has one value per run.
        busiest_percent = 100.0 * shares.max(axis=1)
        peaks_per_s = takeovers_per_s.max(axis=1)
        overload_min_per_year = overloads_s.sum(axis=1) / 60.0 * summary.runs / summary.years

        has_takeover = peaks_per_s > 0
        takeover_per_s = None
        if has_takeover.any():
            takeover_per_s = _mean_level(peaks_per_s[has_takeover], summary.period)

        balance = Balance(
            design=summary.design,
            profile=summary.profile,
            application=application,
            shares=dict(zip(instances, shares.mean(axis=0).tolist(), strict=True)),
            busiest_percent=_mean_level(busiest_percent, summary.period, largest=100.0),
            takeover_per_s=takeover_per_s,
            overload_minutes=_mean_level(overload_min_per_year, summary.period),
        )
        if runs_per_shuffle:
            balance = _allow_for_shuffles(balance, busiest_percent, runs_per_shuffle)
        yield balance


def _allow_for_shuffles(
    balance: Balance, busiest_by_run: NDArray[np.float64], runs_per_shuffle: int
) -> Balance:
    """Widen the interval of the busiest share, since consecutive runs have the same shuffle.

    A few shuffles can agree by chance, so the interval allows for an order that none of them had.
    """
    # The busiest instance has at least an even share, and at most all requests.
    even_percent = 100.0 / len(balance.shares)
    busiest = widen_for_clustering(
        balance.busiest_percent, busiest_by_run, runs_per_shuffle, (even_percent, 100.0)
    )
    shuffles = math.ceil(busiest_by_run.size / runs_per_shuffle)
    p_unseen = bound_unseen_choice(shuffles, busiest.confidence)
    if not p_unseen or len(balance.shares) == 1:
        return replace(balance, busiest_percent=busiest)

    # An unseen order could give either extreme.
    estimate = busiest.estimate
    low = min(busiest.low or estimate, estimate - p_unseen * (estimate - even_percent))
    high = max(busiest.high or estimate, estimate + p_unseen * (100.0 - estimate))

    takeover_per_s = balance.takeover_per_s
    if takeover_per_s is not None:
        takeover_per_s = replace(takeover_per_s, thin=True)
    return replace(
        balance,
        busiest_percent=replace(busiest, low=low, high=high, thin=True),
        takeover_per_s=takeover_per_s,
        overload_minutes=replace(balance.overload_minutes, thin=True),
    )


def _mean_level(values: NDArray[np.float64], period: str, largest: float = math.inf) -> Interval:
    """Estimate the mean of a quantity measured in every run; the estimate is never marked rough."""
    interval = replace(mean(values, period=period), thin=False)
    if interval.low is None and len(values) > 1:
        return replace(interval, low=interval.estimate, high=interval.estimate)
    if interval.high:
        return replace(interval, high=min(interval.high, largest))
    return interval


def has_uneven_loads(points: Sequence[StudyPoint], seed: int) -> bool:
    """Return whether the points spread their requests differently even without a fault."""
    for replication in range(_WORLDS):
        first, *others = [_measure_initial_shares(point, seed, replication) for point in points]
        if any(shares != first for shares in others):
            return True
        if not first:  # No application is called.
            return False
    return False


def _measure_initial_shares(point: StudyPoint, seed: int, replication: int) -> dict[str, float]:
    """Return each called instance's share of the requests before any fault, rounded to 1 %."""
    kernel = Kernel(seed=seed, replication=replication)
    world = build_world(point.design, point.profile, kernel, traced=False, driven=True)
    world.kernel.settle()

    loads_per_s = {app.process.path: app.load_per_s for app in world.instances if app.callers}
    total_per_s = sum(loads_per_s.values()) or 1.0
    return {path: round(load / total_per_s, 2) for path, load in loads_per_s.items()}


def is_load_notable(balances: Sequence[Balance]) -> bool:
    """Return whether an instance's share differs by 1 % between points, or any is overloaded."""
    first_shares: dict[str, Mapping[str, float]] = {}
    for balance in balances:
        # Each point is compared with the first that has the same application.
        baseline = first_shares.setdefault(balance.application, balance.shares)
        gaps = [abs(share - baseline.get(name, 0.0)) for name, share in balance.shares.items()]
        if max(gaps) >= 0.01 or balance.overload_minutes.estimate:
            return True
    return False
