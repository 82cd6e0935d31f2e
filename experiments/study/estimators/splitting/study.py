"""A splitting study: the mean over independent roots and their branches.

The roots are the years of ``sengu run --fresh-start``, so the result is that of the first year of
service. They give every study a built-in check: the mean over the trees has the same expected value
as the mean over the roots alone. The interval is that of a mean over years
(``experiments/results/statistics/compound_poisson.py``), with one tree per year.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.interval import MIN_RELIABLE_EVENTS, Interval
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.splitting.restart import (
    Splits,
    TargetState,
    Tree,
    WorldTrajectory,
    simulate_tree,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS, to_seconds

HARMS: Final[dict[str, TargetState]] = {"unserved_s": "down", "split_brain_s": "split-brain"}
"""The kinds of outage that splitting can estimate, by column of ``runs``."""

SPLITS: Final = (1, 8, 8)
"""Heuristic: the default splitting factors. Single faults are frequent, and need no splitting."""

MAX_BRANCHES: Final = 100_000
"""Heuristic: the limit on the product of the splitting factors; more is probably a typo."""

_ROUNDING_SHARE: Final = 1e-9
"""Heuristic: a relative tolerance well above rounding errors."""

Floats = NDArray[np.float64]
Map = Callable[[Callable[[int], Tree], Iterable[int]], Iterable[Tree]]


@dataclass(frozen=True)
class SplittingConfig:
    """The configuration of a splitting study: a design, a profile and a metric.

    ``splits`` are the splitting factors for one, two, ... active faults.
    """

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    roots: int = 100
    horizon_ns: int = YEAR_NS
    splits: tuple[int, ...] = SPLITS
    metric: Metric = DOWNTIME
    seed: int = 0

    @property
    def label(self) -> str:
        """The metric's name and unit, per year or per run."""
        is_year = self.horizon_ns == YEAR_NS
        return self.metric.label if is_year else self.metric.label.replace("/year", "/run")


@dataclass(frozen=True)
class SplittingStudy:
    """The result of a splitting study.

    Attributes:
        order: the study's configuration.
        interval: the mean per run, in the unit of the metric's column.
        standard_error: the standard error of that mean.
        effective: Kish's effective sample size of the trees' totals.
        own_mean_s: the mean of the roots alone, which are plain runs.
        z: the paired z-score of the difference between the two means; 0 if no tree differs from its
            root.
        reached: the number of times that a run or branch reached level 1, 2, ...
        branches: the number of runs and branches simulated.
    """

    order: SplittingConfig
    interval: Interval
    standard_error: float
    effective: float
    own_mean_s: float
    z: float
    reached: tuple[int, ...]
    branches: int


def run_splitting_study(
    config: SplittingConfig,
    map_over: Map = map,
    progress: Callable[[int], object] = lambda roots: None,
) -> SplittingStudy:
    """Run a study, calling ``progress`` as each root finishes.

    The result depends only on ``config``, so ``map_over`` may be parallel.
    """
    trees = []
    for tree in map_over(partial(_simulate_tree, config), range(config.roots)):
        trees.append(tree)
        progress(1)
    return _summarise_trees(config, trees)


def check_splits(splits: Sequence[int]) -> None:
    """Raise ValueError unless the factors are positive and their product is within the limit."""
    if not splits or min(splits) < 1 or math.prod(splits) > MAX_BRANCHES:
        raise ValueError(
            "expected positive whole numbers, for example 1,8,8, with a product of at "
            f"most {MAX_BRANCHES:,}"
        )


def _simulate_tree(config: SplittingConfig, root: int) -> Tree:
    run = RunConfig(
        config.design_name,
        config.design,
        config.profile_name,
        config.profile,
        seed=config.seed,
        replication=root,
    )
    begin = partial(WorldTrajectory, run, HARMS[config.metric.column])
    tree = simulate_tree(begin, Splits(config.splits), config.horizon_ns)
    collect_after_run()
    return tree


def _summarise_trees(config: SplittingConfig, trees: Sequence[Tree]) -> SplittingStudy:
    harms_s = np.array([tree.harm_s for tree in trees])
    own_s = np.array([tree.own_s for tree in trees])
    squares = float((harms_s**2).sum())
    effective = float(harms_s.sum()) ** 2 / squares if squares else 0.0
    is_year = config.horizon_ns == YEAR_NS
    interval = rare_event_mean(
        harms_s, largest=to_seconds(config.horizon_ns), period="year" if is_year else "run"
    )
    return SplittingStudy(
        config,
        replace(interval, thin=bool(squares) and effective < MIN_RELIABLE_EVENTS),
        _standard_error(harms_s),
        effective,
        float(own_s.mean()),
        _z_score(harms_s - own_s, _ROUNDING_SHARE * float(own_s.max())),
        tuple(map(sum, zip(*(tree.reached for tree in trees), strict=True))),
        sum(tree.branches for tree in trees),
    )


def _standard_error(values: Floats) -> float:
    return float(values.std(ddof=1)) / math.sqrt(values.size) if values.size > 1 else math.inf


def _z_score(differences: Floats, rounding: float) -> float:
    """Return the z-score of the mean difference, or 0 if all are within ``rounding``."""
    if np.abs(differences).max() <= rounding:
        return 0.0
    error = _standard_error(differences)
    return float(differences.mean()) / error if error else math.inf
