"""Measure the coverage of confidence intervals for the difference between two designs.

A row sets the outage rate of each design, the rate of shared outages, the distribution of outage
lengths, and the number of years. The interval under test is the one that comparisons print, which
uses individual outages. The interval from annual totals alone and Hall's (`means.py`) are computed
on the same samples. Exits with 1 if a row's coverage is below `MIN_COVERAGE` by more than its Monte
Carlo error.
"""

import math
import sys
from collections.abc import Iterator
from itertools import product
from operator import attrgetter
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.stats import poisson

from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.differences import difference, difference_of_designs
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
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

PAIRS: Final = (
    *((5.0, 5.0, 0.0), (1.0, 1.0, 0.0), (0.2, 0.2, 0.0), (1.0, 0.05, 0.0), (5.0, 0.02, 0.0)),
    *((5.0, 5.0, 4.0), (5.0, 4.0, 4.0)),
)
"""Outages per year of each design, and those that both share."""
YEARS: Final = (10, 30, 100, 1_000)
SAMPLES: Final = 2_000


class Scenario(NamedTuple):
    """The outage rates of two designs, the distribution of lengths, and the number of years.

    ``shared`` is the rate of outages that both designs have.
    """

    first: float
    second: float
    distribution: str
    years: int
    shared: float = 0.0


class Coverage(NamedTuple):
    """The coverage in one scenario, as fractions of the samples.

    ``above``, ``below``: the interval lies above or below the true value. ``by_years``, ``hall``:
    the coverage of the interval from annual totals and of Hall's. Widths are medians, in standard
    deviations of the mean difference.
    """

    scenario: Scenario
    above: float
    below: float
    by_years: float
    hall: float
    width: float
    width_by_years: float
    hall_width: float

    @property
    def coverage(self) -> float:
        """The fraction of intervals that contain the true value."""
        return 1 - self.above - self.below


class OutageSample:
    """Sampled outages of one design, with a mean length of 1."""

    def __init__(self, scenario: Scenario, per_year: float, samples: int, label: str) -> None:
        name = (
            f"{scenario.first:g}",
            f"{scenario.second:g}",
            scenario.distribution,
            str(scenario.years),
            label,
        )
        streams, years = Streams(SEED, 0), samples * scenario.years
        quantiles = uniforms(streams.stream(*name, "outages"), years)
        counts = poisson.ppf(quantiles, per_year).astype(np.int64)
        self.lengths = lengths(
            scenario.distribution, uniforms(streams.stream(*name, "length"), int(counts.sum()))
        )
        self.ends = np.concatenate([[0], np.cumsum(counts)])
        totals = np.bincount(np.repeat(np.arange(years), counts), self.lengths, years)
        self.years = totals.astype(np.float64).reshape(samples, scenario.years)

    def outages_of(self, sample: int, years: int) -> Floats:
        """Return the outages in the first ``years`` of a sample."""
        begin = sample * self.years.shape[1]
        return self.lengths[self.ends[begin] : self.ends[begin + years]]


class Pair:
    """Two designs that share some of their outages."""

    def __init__(self, scenario: Scenario, samples: int) -> None:
        rates = scenario.first - scenario.shared, scenario.second - scenario.shared
        self.shared = OutageSample(scenario, scenario.shared, samples, "shared")
        self.own = [
            OutageSample(scenario, rate, samples, label)
            for rate, label in zip(rates, ("first", "second"), strict=True)
        ]

    def years(self, sample: int, years: int) -> list[Floats]:
        """Return each design's annual downtime in the first ``years`` of a sample."""
        shared = self.shared.years[sample, :years]
        return [own.years[sample, :years] + shared for own in self.own]

    def means(self, sample: int, years: int) -> tuple[Interval, Interval]:
        """Return each design's mean downtime, estimated from its outages."""
        shared = self.shared.outages_of(sample, years)
        first, second = (
            rare_event_mean(values, np.concatenate([own.outages_of(sample, years), shared]))
            for values, own in zip(self.years(sample, years), self.own, strict=True)
        )
        return first, second


def measure(scenario: Scenario, samples: int = SAMPLES) -> Coverage:
    """Draw samples and measure the coverage of each interval."""
    truth, pair, bounds = scenario.first - scenario.second, Pair(scenario, samples), []
    for sample in range(samples):
        first, second = pair.years(sample, scenario.years)
        if (first != second).any():
            means = pair.means(sample, scenario.years)
            paired = difference_of_designs(first, second, means)
            bounds.append(
                [*map(_get_bounds, (paired, difference(first - second), mean(first - second)))]
            )
    lows, highs = np.array(bounds).transpose(2, 1, 0)
    above, below = (lows > truth).sum(axis=1) / samples, (highs < truth).sum(axis=1) / samples
    s = LOG_SDS[scenario.distribution]
    second_moment = math.exp(s * s) if s else 2.0
    differing = scenario.first + scenario.second - 2 * scenario.shared
    widths = np.median(highs - lows, axis=1) / math.sqrt(differing * second_moment / scenario.years)
    coverage = 1 - above - below
    return Coverage(scenario, above[0], below[0], coverage[1], coverage[2], *widths)


def _get_bounds(interval: Interval) -> tuple[float, float]:
    low = -math.inf if interval.low is None else interval.low
    return low, math.inf if interval.high is None else interval.high


def list_scenarios() -> Iterator[Scenario]:
    """Yield all rows of the table."""
    for (first, second, shared), distribution, years in product(PAIRS, LOG_SDS, YEARS):
        yield Scenario(first, second, distribution, years, shared)


def format_row(result: Coverage) -> str:
    """Format a row of the table."""
    scenario = result.scenario
    return (
        f"{scenario.first:>6g}{scenario.second:>7g}{scenario.shared:>7g}  "
        f"{scenario.distribution:<12}{scenario.years:>6,}"
        f"{result.coverage:>8.3f}{result.above:>7.3f}{result.below:>7.3f}{result.width:>7.3g}"
        f"{result.by_years:>9.3f}{result.width_by_years:>7.3g}{result.hall:>9.3f}"
        f"{result.hall_width:>7.3g}"
    )


def format_summary(results: list[Coverage]) -> Iterator[str]:
    """Yield the summary: the lowest coverage by distribution and number of years."""
    yield f"{'':<12}" + "".join(f"{f'n = {years:,}':^23}" for years in YEARS).rstrip()
    yield f"{'':<12}" + (f"{'this':>7}{'years':>7}{'Hall':>7}  " * len(YEARS)).rstrip()
    for distribution in LOG_SDS:
        text = f"{distribution:<12}"
        for years in YEARS:
            rows = [
                result
                for result in results
                if (result.scenario.distribution, result.scenario.years) == (distribution, years)
            ]
            minima = (min(map(getter, rows)) for getter in (_coverage, _by_years, _hall))
            text += "".join(f"{share:>7.3f}" for share in minima) + "  "
        yield text.rstrip()


_coverage, _by_years, _hall = (attrgetter(name) for name in ("coverage", "by_years", "hall"))


def main() -> int:
    """Measure all rows in parallel and return the exit code."""
    with process_pool(count_processors()) as pool:
        results = list(map_in_order(pool, measure, list_scenarios()))
    error = math.sqrt(CONFIDENCE * (1 - CONFIDENCE) / SAMPLES)
    print(
        f"Nominal {100 * CONFIDENCE:g} % intervals of the difference in mean yearly downtime "
        f"between two designs.\nSeed {SEED}, {SAMPLES:,} samples per row, Monte Carlo error "
        f"{error:.3f}. first, second, shared: outages per year. covers: fraction of\n"
        "intervals that contain the true value; above, below: fraction entirely above or below it;"
        "\nwidth: median, in standard "
        "deviations of the mean difference (3.92 if only the mean is unknown);\n"
        "second years column: coverage of the interval from annual totals alone.\n"
    )
    print(
        f"{'first':>6}{'second':>7}{'shared':>7}  {'lengths':<12}{'years':>6}{'covers':>8}"
        f"{'above':>7}{'below':>7}{'width':>7}{'years':>9}{'width':>7}{'Hall':>9}{'width':>7}"
    )
    print(*map(format_row, results), sep="\n")
    print("\nLowest coverage of each interval, on the same samples:\n")
    print(*format_summary(results), sep="\n")
    failed = [result for result in results if result.coverage < MIN_COVERAGE - 2 * error]
    worst = min(results, key=lambda result: result.coverage)
    print(f"\n{len(results)} rows; lowest coverage {worst.coverage:.3f}: {worst.scenario}")
    print(
        f"{len(failed)} below {MIN_COVERAGE}"
        + "".join(f"\n  {result.scenario}" for result in failed)
    )
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
