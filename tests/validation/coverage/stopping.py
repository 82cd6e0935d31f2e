"""Measure the coverage of intervals from studies that stop at a target precision.

A row sets the distribution of annual downtime (Poisson outages with lognormal or exponential
lengths) and the target precision. Studies are sampled from that definition, with the interim
analyses of `experiments/study`; the interval at the stop is the one that a summary prints. Exits
with 1 if a row's coverage is below `MIN_COVERAGE` by more than its Monte Carlo error.
"""

import math
import sys
from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.stats import poisson

from sengu.experiments.results.statistics.compound_poisson import compound_bounds, unseen_factor
from sengu.experiments.results.statistics.stopping import (
    FIRST_CHECK_SIZE,
    MIN_EVENTS,
    allowed_half_width,
    interim_sample_sizes,
)
from sengu.experiments.workers.pool import count_processors, map_in_order, process_pool
from sengu.sim.streams import Streams
from tests.validation.coverage.downtime import (
    CONFIDENCE,
    LOG_SDS,
    MIN_COVERAGE,
    SEED,
    lengths,
    uniforms,
)

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]

DISTRIBUTIONS: Final = (
    (6.0, "exponential"),
    (6.0, "s = 0.9"),
    (6.0, "s = 1.4"),
    (2.0, "s = 1.4"),
    (2.0, "s = 1.94"),
    (0.2, "s = 1.4"),
    (0.02, "s = 1.94"),
)
"""Outages per year and the distribution of their lengths, from frequent to rare and variable."""
ERRORS: Final = (0.5, 0.2, 0.1, 0.05)
MAX_YEARS: Final = 20_000_000
"""The limit at which a study stops regardless of precision, like ``--max-years``."""
STUDIES: Final = 2_000
MAX_DRAWS_PER_ROW: Final = 2e8
BATCH_DRAWS: Final = 4e6


class Scenario(NamedTuple):
    """One scenario: ``per_year`` outages of mean length 1, with relative error ``error_share``."""

    per_year: float
    distribution: str
    error_share: float

    @property
    def min_years(self) -> float:
        """The years needed if only the mean were unknown."""
        s = LOG_SDS[self.distribution]
        second_moment = math.exp(s * s) if s else 2.0
        return (1.96 / allowed_half_width(self.error_share)) ** 2 * second_moment / self.per_year


class StoppingResult(NamedTuple):
    """The result of a scenario: fractions of the studies, and the years at the stop.

    ``within``: the estimate is within the target error. ``bias_share``: the relative bias of the
    estimates.
    """

    scenario: Scenario
    studies: int
    coverage: float
    above: float
    below: float
    within: float
    bias_share: float
    median_years: float

    @property
    def error(self) -> float:
        """The Monte Carlo standard error of ``coverage``, at the nominal level."""
        return math.sqrt(CONFIDENCE * (1 - CONFIDENCE) / self.studies)


class _Studies:
    """The running sums that the intervals of a set of studies need."""

    def __init__(self, studies: int) -> None:
        self.count = np.zeros(studies, np.int64)
        self.total, self.squares, self.longest, self.year_squares = np.zeros((4, studies))

    def add(self, indexes: Ints, scenario: Scenario, years: int, name: tuple[str, ...]) -> None:
        """Extend the studies ``indexes`` by ``years``; ``name`` keys the random numbers."""
        streams = Streams(SEED, 0)
        quantiles = uniforms(streams.stream(*name, "outages"), indexes.size)
        counts = poisson.ppf(quantiles, scenario.per_year * years).astype(np.int64)
        number = int(counts.sum())
        outages = lengths(scenario.distribution, uniforms(streams.stream(*name, "length"), number))
        study_index = np.repeat(np.arange(indexes.size), counts)
        positions = uniforms(streams.stream(*name, "year"), number)
        year = study_index * years + (years * positions).astype(np.int64)
        totals = np.bincount(year, weights=outages, minlength=indexes.size * years)
        longest = np.zeros(indexes.size)
        np.maximum.at(longest, study_index, outages)
        self.count[indexes] += counts
        self.total[indexes] += np.bincount(study_index, weights=outages, minlength=indexes.size)
        self.squares[indexes] += np.bincount(
            study_index, weights=outages**2, minlength=indexes.size
        )
        self.year_squares[indexes] += (totals.reshape(indexes.size, years) ** 2).sum(axis=1)
        self.longest[indexes] = np.maximum(self.longest[indexes], longest)

    def bounds(self, indexes: Ints, years: int) -> tuple[Floats, Floats]:
        """Return the bounds of `rare_mean` for each study, multiplied by ``years``."""
        total = self.total[indexes]
        scatter = (self.year_squares[indexes] - total**2 / years) * years / (years - 1)
        squares = np.maximum(self.squares[indexes], scatter)
        unseen = self.longest[indexes] * unseen_factor(self.count[indexes].astype(np.float64))
        return compound_bounds(total, squares, unseen, CONFIDENCE)


def measure(scenario: Scenario, studies: int = STUDIES) -> StoppingResult:
    """Sample studies and run each until it reaches the target precision."""
    per_study = 1.5 * scenario.min_years * max(1.0, 2 * scenario.per_year)
    studies = max(1, min(studies, int(MAX_DRAWS_PER_ROW / per_study)))
    state, active = _Studies(studies), np.arange(studies)
    results = np.full((4, studies), math.nan)
    before = 0
    for years in interim_sample_sizes(FIRST_CHECK_SIZE, MAX_YEARS):
        size = (years - before) * max(1.0, 2 * scenario.per_year)
        pieces = np.array_split(active, math.ceil(active.size * size / BATCH_DRAWS))
        for number, piece in enumerate(pieces):
            name = (
                f"{scenario.per_year:g}",
                scenario.distribution,
                f"{scenario.error_share:g}",
                str(years),
            )
            state.add(piece, scenario, years - before, (*name, str(number)))
        before = years
        seen = active[state.count[active] >= MIN_EVENTS]
        low, high = state.bounds(seen, years)
        centre = state.total[seen]
        half_width = np.maximum(high - centre, centre - low) / centre
        is_precise = (half_width <= allowed_half_width(scenario.error_share)) | (years == MAX_YEARS)
        for row, values in enumerate((low / years, high / years, centre / years)):
            results[row, seen[is_precise]] = values[is_precise]
        results[3, seen[is_precise]] = years
        active = np.setdiff1d(active, seen[is_precise])
        if not active.size:
            break
    return _summarise(scenario, results)


def _summarise(scenario: Scenario, results: Floats) -> StoppingResult:
    low, high, estimate, years = results
    truth = scenario.per_year
    above, below = float(np.mean(low > truth)), float(np.mean(high < truth))
    return StoppingResult(
        scenario,
        studies=low.size,
        coverage=1 - above - below,
        above=above,
        below=below,
        within=float(np.mean(np.abs(estimate - truth) <= scenario.error_share * truth)),
        bias_share=float(np.mean(estimate)) / truth - 1,
        median_years=float(np.median(years)),
    )


def list_scenarios() -> Iterator[Scenario]:
    """Yield all rows of the table."""
    for per_year, distribution in DISTRIBUTIONS:
        for error_share in ERRORS:
            yield Scenario(per_year, distribution, error_share)


def format_row(result: StoppingResult) -> str:
    """Format a row of the table."""
    scenario = result.scenario
    return (
        f"{scenario.per_year:>6g}  {scenario.distribution:<12}{100 * scenario.error_share:>4g} %"
        f"{result.studies:>8,}"
        f"{result.coverage:>8.3f}{result.above:>7.3f}{result.below:>7.3f}{result.within:>8.3f}"
        f"{100 * result.bias_share:>+7.2f} %{result.median_years:>11,.0f}"
        f"{scenario.min_years:>11,.0f}"
    )


def main() -> int:
    """Measure all rows in parallel and return the exit code."""
    with process_pool(count_processors()) as pool:
        results = list(map_in_order(pool, measure, list_scenarios()))
    print(
        "Studies that run until mean yearly downtime is known to a relative error: nominal "
        f"{100 * CONFIDENCE:g} % intervals at the stop.\nFirst interim analysis at "
        f"{FIRST_CHECK_SIZE} years, then at "
        f"sqrt(2) times as many;\nat least {MIN_EVENTS} outages. Seed {SEED}.\n"
        "covers: fraction of intervals that contain the true mean; above, below: fraction entirely "
        "above or below it;\nwithin: fraction of estimates within the target error; bias: mean "
        "relative error; years: median at the stop;\nleast: (1.96 / g')^2 CV^2, the years needed "
        "if only the mean is unknown.\n"
    )
    print(
        f"{'a year':>6}  {'lengths':<12}{'error':>6}{'studies':>8}{'covers':>8}{'above':>7}"
        f"{'below':>7}{'within':>8}{'bias':>9}{'years':>11}{'least':>11}"
    )
    print(*map(format_row, results), sep="\n")
    failed = [result for result in results if result.coverage < MIN_COVERAGE - 2 * result.error]
    worst = min(results, key=lambda result: result.coverage)
    print(f"\n{len(results)} rows; lowest coverage {worst.coverage:.3f}: {worst.scenario}")
    print(
        f"{len(failed)} below {MIN_COVERAGE}"
        + "".join(f"\n  {result.scenario}" for result in failed)
    )
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
