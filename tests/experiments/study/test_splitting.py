"""Multilevel splitting (RESTART), a rare-event estimator, against exact results and plain runs.

A *root* is an ordinary run. When its number of active faults reaches a *level*, it is copied into
*branches* of smaller weight. A root and its branches form a *tree*.
"""

from __future__ import annotations

from functools import partial

import numpy as np
import pytest
from scipy.stats import kstest

from sengu.experiments.results.metrics import parse_metric
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.study.estimators.splitting.restart import (
    Splits,
    Tree,
    WorldTrajectory,
    simulate_tree,
)
from sengu.experiments.study.estimators.splitting.study import (
    SplittingConfig,
    _z_score,
    run_splitting_study,
)
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Distribution, Fixed, Replay, Weibull
from sengu.sim.engine import Kernel
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.exact.model import mean_of
from tests.validation.exact.parts import Outages, Unit, board_of, exponential_h, hours, wear
from tests.validation.exact.splitting import Units, UnitsWalk, down_h, model_of

UNITS = Units(3, 20.0, (5, 10))
LIFE_H = 10.0
HORIZON_H = 40.0


class WornWalk(UnitsWalk):
    """Three units with Weibull lifetimes of shape 0.7, which are not memoryless."""

    def __init__(self, replication: int) -> None:
        self.kernel = Kernel(seed=20261130, replication=replication)
        self._board = board_of(self.kernel)
        every = Weibull.from_mean_shape(LIFE_H * 3600, 0.7)
        for number in range(3):
            unit = Unit(self.kernel, f"unit/{number}")
            lasts = exponential_h(1.0)
            wear(self.kernel, self._board, unit.path, unit.effect(), every, lasts=lasts)
        self._outages = Outages(self.kernel, "system", lambda: self._board.active < 3)


def worn_tree(replication: int, *splits: int) -> Tree:
    """Simulate one root of `WornWalk` with its branches."""
    return simulate_tree(partial(WornWalk, replication), Splits(splits), hours(HORIZON_H))


@pytest.mark.slow
def test_splitting_is_unbiased_and_reduces_variance() -> None:
    """If this fails, an unweighted branch, or one that outlives its level, would count too much."""
    tree_h = model_of(UNITS).sample(50)[:, 0]
    mean_h, error_h = mean_of(tree_h)
    assert abs(mean_h - down_h(UNITS)) < 3.5 * error_h
    plain_h = model_of(UNITS._replace(splits=(1, 1))).sample(300, seed=1)[:, 0]
    assert np.mean(tree_h > 0) > 5 * np.mean(plain_h > 0)
    assert float(tree_h.var()) < float(plain_h.var()) / 2


@pytest.mark.slow
def test_splitting_is_unbiased_for_non_exponential_lifetimes() -> None:
    """If this fails, a branch that forgot a unit's age would sample the wrong lifetimes."""
    plain_h = np.array([worn_tree(number, 1).harm_s for number in range(1000, 4000)])
    split = [worn_tree(number, 3, 6) for number in range(150)]
    (plain, plain_error), (mean, error) = (
        mean_of(values) for values in (plain_h, np.array([tree.harm_s for tree in split]))
    )
    assert abs(plain - mean) < 3.5 * float(np.hypot(plain_error, error))
    assert [sum(tree.reached[level] for tree in split) > 150 for level in (0, 1)] == [True, True]


def test_a_root_equals_a_plain_run() -> None:
    """If this fails, the built-in check against plain runs would be meaningless."""
    alone = [worn_tree(number, 1).harm_s for number in range(60)]
    assert [worn_tree(number, 2, 3).own_s for number in range(60)] == alone
    assert any(alone)


@pytest.mark.parametrize("waited_h", [0.2, 3.0])
def test_a_branch_draws_lifetimes_conditional_on_age(waited_h: float) -> None:
    """If this fails, lifetimes drawn from age 0 would be too long for aged units."""
    distribution = Weibull.from_mean_shape(LIFE_H * 3600, 2.0)
    left_s = []
    for replication in range(2500):
        kernel = Kernel(seed=5, replication=replication)
        starts_ns: list[int] = []
        unit = Unit(kernel, "unit")
        board = board_of(kernel)
        # The first life began before the run; the second begins when the first fault is over.
        wear(kernel, board, unit.path, unit.effect(), distribution, lasts=Fixed(0.0))
        board.listen(
            lambda fault, began, to=starts_ns: to.append(fault.start_ns) if began else None
        )
        while not starts_ns:
            kernel.step()
        born_ns = kernel.now
        kernel.run_until(born_ns + hours(waited_h))
        if len(starts_ns) == 1:
            kernel.branch(1)
            while len(starts_ns) == 1:
                kernel.step()
            left_s.append(to_seconds(starts_ns[1] - born_ns))
    since_s = waited_h * 3600
    survived = 1 - distribution.cdf(since_s)
    assert len(left_s) > 2000 * survived
    fit = kstest(
        left_s, lambda x: (np.vectorize(distribution.cdf)(x) - distribution.cdf(since_s)) / survived
    )
    assert fit.pvalue > 1e-3


@pytest.mark.parametrize("law", [Fixed(3600.0), Replay((3600.0, 7200.0))])
def test_deterministic_lifetimes_are_unaffected_by_branching(law: Distribution) -> None:
    """If this fails, a trace would skip a value, or a fixed time would restart."""
    histories = set()
    for number in (0, 1, 2):
        kernel = Kernel(seed=0)
        unit, board = Unit(kernel, "unit"), board_of(kernel)
        wear(kernel, board, unit.path, unit.effect(), law, lasts=Fixed(60.0))
        starts_ns: list[int] = []
        board.listen(
            lambda fault, began, to=starts_ns: to.append(fault.start_ns) if began else None
        )
        # The first life began at an unknown time before the run, so it may be redrawn.
        kernel.run_until(hours(1.5))
        if number:
            kernel.branch(number)
        kernel.run_until(hours(6.0))
        histories.add(tuple(starts_ns))
    assert len(histories) == 1


def test_the_result_does_not_depend_on_the_workers() -> None:
    """If this fails, studies from different machines could not be compared."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    names = ("deck-redis", design, "clean-lab", profile)
    study = run_splitting_study(config := SplittingConfig(*names, roots=4, splits=(3, 2), seed=3))
    with worker_map(2) as map_over:
        assert study == run_splitting_study(config, map_over)
    assert study.branches > 2 * study.order.roots and study.reached[0] > study.reached[1] >= 0
    rows = [simulate(RunConfig(*names, seed=3, replication=number)).run for number in range(4)]
    own_s = np.mean([row["unserved_s"] for row in rows])
    assert study.own_mean_s == pytest.approx(own_s, rel=1e-12)


def test_the_level_follows_the_active_faults() -> None:
    """If this fails, a level that never falls would split years at harmless faults."""
    names = ("deck-full", design_of("deck-full"), "cloud-2015", profile_of("cloud-2015"))
    run = WorldTrajectory(RunConfig(*names), "down")
    levels = [run.level()]
    while run.kernel.now < YEAR_NS // 6:
        run.kernel.step()
        if run.level() != levels[-1]:
            levels.append(run.level())
    assert levels.count(0) > 20
    active = len(run._world.board.faults)
    sources = {source.path: source for source in run._world.sources}
    for path in ("fault/pause/a01", "fault/pause/b01"):
        sources[path].trigger()
        run.kernel.settle()
    assert run.level() == active + 2


def test_a_mean_of_few_trees_is_rough() -> None:
    """If this fails, two lucky branches would look like a reliable result."""
    config = SplittingConfig(
        "deck-redis",
        design_of("deck-redis"),
        "no-faults",
        profile_of("no-faults"),
        roots=40,
        horizon_ns=YEAR_NS // 12,
        metric=parse_metric("split-brain"),
    )
    uneventful = run_splitting_study(config)
    assert uneventful.interval.estimate == uneventful.effective == uneventful.z == 0
    assert uneventful.interval.p_any_high is not None and uneventful.branches == 40
    few = SplittingConfig(
        "deck-redis",
        design_of("deck-redis"),
        "clean-lab",
        profile_of("clean-lab"),
        roots=5,
        splits=(1,),
    )
    assert run_splitting_study(few).interval.thin


def test_rounding_errors_give_a_z_score_of_zero() -> None:
    """If this fails, rounding would look like a significant difference, or cause a division by
    0.
    """
    assert _z_score(np.array([1e-16, 1e-16]), 1e-9) == 0
    assert _z_score(np.array([3.0, 3.0]), 1e-9) == np.inf
    assert _z_score(np.array([1.0, 3.0]), 1e-9) == pytest.approx(2.0)
