"""Models with exact solutions: replications, estimators, and rows that compare the two."""

import math
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from dataclasses import dataclass
from functools import partial
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.workers.pool import map_in_order
from sengu.sim.engine import Kernel, compute_rank

WITHIN_STANDARD_ERRORS: Final = 3.0
MIN_EVENTS: Final = 5
"""The minimum number of events (for a proportion, expected events) for a verdict."""
CLOSE_SHARE: Final = 0.01
"""The relative error that counts as close; the rarest figures are too costly to reach it."""

Samples = NDArray[np.float64]
"""The results of a model's replications: shape (replications, values per replication)."""

Column = NDArray[np.float64]
"""One value per replication: shape (replications,)."""


class Row(NamedTuple):
    """An exact value, its estimate, and the estimate's standard error, all in ``unit``.

    ``printed`` is the published figure, if any. An infinite standard error means that the sample
    has too few events. If the row comes from a second sample, ``first_z`` is the z-score of the
    first.
    """

    name: str
    exact: float
    estimate: float
    standard_error: float
    unit: str = ""
    printed: str = ""
    first_z: float | None = None

    @property
    def z(self) -> float:
        """The z-score of the estimate."""
        error_of_estimate = self.estimate - self.exact
        if self.standard_error > 0:
            return error_of_estimate / self.standard_error
        return 0.0 if math.isclose(self.estimate, self.exact, rel_tol=1e-9) else math.inf

    @property
    def judged(self) -> bool:
        """Whether there were enough events for a verdict."""
        return math.isfinite(self.standard_error)

    @property
    def off_share(self) -> float:
        """The relative error of the estimate."""
        return self.estimate / self.exact - 1

    @property
    def is_close(self) -> bool:
        """Whether the estimate is within 1 % of the exact value."""
        return abs(self.off_share) <= CLOSE_SHARE

    @property
    def matches_published(self) -> bool:
        """Whether the published figure is within one unit in its last digit of the exact value."""
        if not self.printed:
            return True
        mantissa, _, power = self.printed.partition("e")
        digits = len(mantissa.partition(".")[2])
        return abs(float(self.printed) - self.exact) <= 10.0 ** (int(power or 0) - digits)

    def holds(self, standard_errors: float = WITHIN_STANDARD_ERRORS) -> bool:
        """Return whether the estimate is within ``standard_errors``, or has no verdict."""
        return not self.judged or abs(self.z) <= standard_errors

    def sentence(self) -> str:
        """Describe the deviation in one line."""
        return (
            f"{self.name}: exact {self.exact:.6g} {self.unit}, estimated {self.estimate:.6g} "
            f"+- {self.standard_error:.2g}, z = {self.z:+.2f}"
        )


Estimate = tuple[float, float]
"""An estimate and its standard error."""


def mean_of(values: Column) -> Estimate:
    """Return the mean of independent values and its standard error.

    The error is infinite if too few values are nonzero to estimate it.
    """
    mean = float(np.mean(values))
    if np.count_nonzero(values) < min(MIN_EVENTS, len(values)):
        return mean, math.inf
    return mean, float(np.std(values, ddof=1)) / math.sqrt(len(values))


def ratio_of(numerator: Column, denominator: Column) -> Estimate:
    """Return the ratio estimator of two totals and its standard error."""
    if min(np.sum(numerator), np.sum(denominator)) < MIN_EVENTS:
        return math.nan, math.inf
    ratio = float(np.sum(numerator) / np.sum(denominator))
    residuals = numerator - ratio * denominator
    error = (
        float(np.std(residuals, ddof=1)) / math.sqrt(len(residuals)) / float(np.mean(denominator))
    )
    return ratio, error


def share_of(happened: Column, exact: float) -> Estimate:
    """Return the proportion of ones, and the binomial standard error at the exact value."""
    share = float(np.mean(happened))
    if exact * len(happened) < MIN_EVENTS:
        return share, math.inf
    return share, math.sqrt(exact * (1 - exact) / len(happened))


def estimate_variance(values: Column) -> Estimate:
    """Return the variance of independent values and its standard error (fourth moment)."""
    variance = float(np.var(values, ddof=1))
    fourth = float(np.mean((values - np.mean(values)) ** 4))
    return variance, math.sqrt(max(fourth - variance**2, 0.0) / len(values))


def estimate_quantile(
    values: Column, p: float, exact: float, cdf: Callable[[float], float]
) -> Estimate:
    """Return the p-quantile, and its standard error from the exact density at ``exact``."""
    step = 1e-4 * exact
    density = (cdf(exact + step) - cdf(exact - step)) / (2 * step)
    return float(np.quantile(values, p)), math.sqrt(p * (1 - p) / len(values)) / density


Run = Callable[[Kernel], Sequence[float]]
"""A picklable function that builds a model on a kernel, runs it, and returns its results."""


_CHUNKS: Final = 20
"""The number of chunks per model; enough to keep two processes busy until the end."""


@dataclass(frozen=True)
class Model:
    """A model: the function for one replication, and the one that turns samples into rows.

    ``quick`` is the number of replications for tests, which take half a second or less.
    """

    name: str
    run: Run
    rows: Callable[[Samples], list[Row]]
    replications: int
    quick: int

    def sample(
        self, replications: int | None = None, *, seed: int = 0, pool: Executor | None = None
    ) -> Samples:
        """Return the results of the replications, in order regardless of the worker."""
        count = self.replications if replications is None else replications
        size = max(1, -(-count // _CHUNKS))
        chunks = [range(start, min(start + size, count)) for start in range(0, count, size)]
        run = partial(_replicate, self.run, seed + compute_rank(self.name))
        parts = map(run, chunks) if pool is None else map_in_order(pool, run, chunks)
        return np.array([*part for part in parts], dtype=np.float64)


def _replicate(run: Run, seed: int, replications: range) -> list[Sequence[float]]:
    return [run(Kernel(seed=seed, replication=number)) for number in replications]


@dataclass(frozen=True)
class Family:
    """Related models, which share one table of the report."""

    title: str
    models: tuple[Model, ...]
