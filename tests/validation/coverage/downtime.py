"""Measure the coverage of the confidence interval for annual downtime, over a grid.

A cell sets an unavailability, a mean outage length, a distribution of lengths, and a number of
years. Samples are Poisson outages spread over the years. Each gets the interval of
`statistics/compound_poisson.py`, bounded only by the length of a year, and Hall's interval
(`means.py`) for comparison. Exits with 1 if a cell's coverage is below `MIN_COVERAGE` by more than
its Monte Carlo error.
"""

import hashlib
import math
import sys
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.special import ndtri
from scipy.stats import poisson, t

from sengu.experiments.results.estimates import MINUTES_PER_YEAR
from sengu.experiments.results.statistics.compound_poisson import compound_bounds, unseen_factor
from sengu.experiments.results.statistics.means import inverse_cubic, zero_sample_interval
from sengu.experiments.workers.pool import count_processors, map_in_order, process_pool
from sengu.sim.streams import Stream, Streams

Floats = NDArray[np.float64]

SEED: Final = 20_261_124
CONFIDENCE: Final = 0.95
MIN_COVERAGE: Final = 0.94
"""The minimum acceptable coverage; the nominal level is `CONFIDENCE`."""

UNAVAILABILITIES: Final = tuple(10.0**-k for k in range(2, 9))
MEAN_OUTAGES_MIN: Final = {"15 s": 0.25, "10 min": 10.0, "1 h": 60.0, "4 h": 240.0}
"""A failover, a restart, a manual repair, and a manual repair on site."""
MAX_PER_YEAR: Final = 30.0
"""Higher outage rates are unrealistic for such designs, and easy for any interval."""
YEARS: Final = (30, 100, 1_000, 10_000)
LOG_SDS: Final = {"exponential": 0.0, "s = 0.9": 0.9, "s = 1.4": 1.4, "s = 1.94": 1.94}
"""Distributions of outage length: exponential, or lognormal with this sigma."""

MIXED: Final = "1 in 100 by hand"
"""A distribution that violates the interval's assumption.

Most outages are failovers (median 15 s, s = 0.5), but one in 100 is ended by an operator (median 2
h; s = 1.253, as for hardware repairs in LANL's failure data of 1996 to 2005).
"""

SAMPLES: Final = 4_000
MAX_DRAWS_PER_CELL: Final = 4e8
BATCH_DRAWS: Final = 4e6


class Cell(NamedTuple):
    """One scenario: ``per_year`` outages of ``mean_min`` minutes, over ``years`` years."""

    unavailability: float
    outage: str
    years: int
    distribution: str

    @property
    def mean_min(self) -> float:
        """The mean length of an outage, in minutes."""
        return MEAN_OUTAGES_MIN[self.outage]

    @property
    def per_year(self) -> float:
        """The number of outages per year."""
        return self.unavailability * MINUTES_PER_YEAR / self.mean_min


class Coverage(NamedTuple):
    """The coverage in one cell, as fractions of the samples.

    Attributes:
        above, below: the interval lies above or below the true mean.
        hall: the coverage of Hall's interval.
        width: the median of (high - low) / true mean, over samples with an outage; NaN if none.
        zeros: the samples without an outage.
    """

    cell: Cell
    samples: int
    coverage: float
    above: float
    below: float
    hall: float
    width: float
    zeros: float

    @property
    def error(self) -> float:
        """The Monte Carlo standard error of ``coverage``, at the nominal level."""
        return math.sqrt(CONFIDENCE * (1 - CONFIDENCE) / self.samples)


def grid() -> Iterator[Cell]:
    """Yield all cells with at most `MAX_PER_YEAR` outages per year."""
    for unavailability in UNAVAILABILITIES:
        for outage in MEAN_OUTAGES_MIN:
            for years in YEARS:
                cells = [
                    Cell(unavailability, outage, years, distribution) for distribution in LOG_SDS
                ]
                if cells[0].per_year <= MAX_PER_YEAR:
                    yield from cells


def uniforms(stream: Stream, count: int) -> Floats:
    """Return ``count`` uniform numbers in (0, 1) for a stream's key, faster than the stream can.

    They are the same on every machine: 52-bit values from SHAKE-256 of the key, centred in their
    bins.
    """
    digest = hashlib.shake_256(stream.key).digest(8 * count)
    cells = (np.frombuffer(digest, dtype="<u8") >> np.uint64(12)).astype(np.float64)
    centres: Floats = (cells + 0.5) * 2.0**-52
    return centres


def lengths(distribution: str, quantiles: Floats) -> Floats:
    """Return the given quantiles of a distribution of outage lengths with mean 1."""
    if distribution == MIXED:
        return _compute_mixture_quantiles(quantiles)
    s = LOG_SDS[distribution]
    values: Floats = np.exp(s * ndtri(quantiles) - s * s / 2) if s else -np.log(quantiles)
    return values


def _compute_mixture_quantiles(quantiles: Floats) -> Floats:
    is_manual = quantiles >= 0.99
    within = np.where(is_manual, (quantiles - 0.99) / 0.01, quantiles / 0.99)
    # The lowest quantile of the manual repairs may round to 0.
    z = ndtri(np.maximum(within, 2.0**-53))
    values: Floats = np.where(is_manual, 7200.0 * np.exp(1.253 * z), 15.0 * np.exp(0.5 * z))
    return values / (0.01 * 7200.0 * math.exp(1.253**2 / 2) + 0.99 * 15.0 * math.exp(0.5**2 / 2))


class Samples(NamedTuple):
    """A batch of m samples.

    ``counts``: the outages per sample, shape (m,). ``parts``: all outage lengths in minutes, sample
    by sample. ``totals``: the annual downtime in minutes, shape (m, years).
    """

    counts: NDArray[np.int64]
    parts: Floats
    totals: Floats


def draw(cell: Cell, samples: int, batch: int = 0) -> Samples:
    """Draw samples of a cell; the random numbers are keyed by the cell and the batch."""
    streams = Streams(SEED, batch)
    name = (f"{cell.unavailability:g}", cell.outage, str(cell.years), cell.distribution)
    expected = cell.per_year * cell.years
    quantiles = uniforms(streams.stream(*name, "outages"), samples)
    counts: NDArray[np.int64] = poisson.ppf(quantiles, expected).astype(np.int64)
    outages = int(counts.sum())
    parts = cell.mean_min * lengths(
        cell.distribution, uniforms(streams.stream(*name, "length"), outages)
    )
    year = (cell.years * uniforms(streams.stream(*name, "year"), outages)).astype(np.int64)
    year += np.repeat(np.arange(samples) * cell.years, counts)
    totals = np.bincount(year, weights=parts, minlength=samples * cell.years).astype(np.float64)
    return Samples(counts, parts, totals.reshape(samples, cell.years))


def measure(cell: Cell, samples: int = SAMPLES) -> Coverage:
    """Measure a cell's coverage from ``samples`` samples, or fewer if they are too large."""
    size = max(cell.years, cell.per_year * cell.years)
    samples = min(samples, int(MAX_DRAWS_PER_CELL / size))
    batch_size = max(1, int(BATCH_DRAWS / size))
    truth = cell.per_year * cell.mean_min
    above, below, hall, zeros, widths = 0, 0, 0, 0, []
    for batch, first in enumerate(range(0, samples, batch_size)):
        sampled = draw(cell, min(batch_size, samples - first), batch)
        low, high = bounds(sampled, cell.years)
        above += int((low > truth).sum())
        below += int((high < truth).sum())
        hall_low, hall_high = hall_bounds(sampled, cell.years)
        hall += int(((hall_low <= truth) & (truth <= hall_high)).sum())
        seen = sampled.counts > 0
        zeros += int((~seen).sum())
        widths.append((high - low)[seen] / truth)
    all_widths = np.concatenate(widths)
    return Coverage(
        cell,
        samples,
        coverage=1 - (above + below) / samples,
        above=above / samples,
        below=below / samples,
        hall=hall / samples,
        width=float(np.median(all_widths)) if all_widths.size else math.nan,
        zeros=zeros / samples,
    )


def _compute_bound_without_outages(years: int) -> float:
    return zero_sample_interval(years, CONFIDENCE, largest=MINUTES_PER_YEAR).high or 0.0


def bounds(sampled: Samples, years: int) -> tuple[Floats, Floats]:
    """Vectorised `rare_mean`: return the bounds of each sample. A test compares the two."""
    sample = np.repeat(np.arange(sampled.counts.size), sampled.counts)
    squares = np.bincount(sample, weights=sampled.parts**2, minlength=sampled.counts.size)
    squares = np.maximum(squares, years * sampled.totals.var(axis=1, ddof=1))
    seen = sampled.counts > 0
    starts = (np.cumsum(sampled.counts) - sampled.counts)[seen]
    unseen = np.maximum.reduceat(sampled.parts, starts) if starts.size else np.zeros(0)
    unseen = unseen * unseen_factor(sampled.counts[seen].astype(np.float64))
    low, high = np.zeros(seen.size), np.full(seen.size, _compute_bound_without_outages(years))
    low[seen], high[seen] = compound_bounds(
        sampled.totals[seen].sum(axis=1), squares[seen], unseen, CONFIDENCE
    )
    high[seen] = np.minimum(high[seen] / years, MINUTES_PER_YEAR)
    return low / years, high


def hall_bounds(sampled: Samples, years: int) -> tuple[Floats, Floats]:
    """Vectorised `mean`; does not handle samples whose years are all equal and nonzero."""
    centre = sampled.totals.mean(axis=1)
    deviations = sampled.totals - centre[:, None]
    spread = np.sqrt((deviations**2).sum(axis=1) / (years - 1))
    seen = spread > 0
    scale = np.where(seen, spread, 1.0)
    third = (deviations**3).sum(axis=1) * years / ((years - 1) * (years - 2))
    critical_t = float(t.ppf((1 + CONFIDENCE) / 2, years - 1))
    error = spread / math.sqrt(years)
    low = centre - inverse_cubic(critical_t, third / scale**3, years) * error
    high = centre - inverse_cubic(-critical_t, third / scale**3, years) * error
    return np.where(seen, low, 0.0), np.where(seen, high, _compute_bound_without_outages(years))


def format_table(results: Sequence[Coverage]) -> Iterator[str]:
    """Yield the table's lines, with the distributions side by side."""
    distributions = list(LOG_SDS)
    yield f"{'':40}" + "".join(f"{distribution:^28}" for distribution in distributions).rstrip()
    heads = f"{'covers':>7}{'above':>6}{'below':>6}{'width':>9}"
    yield f"{'unavail.':>8}{'outage':>8}{'a year':>9}{'years':>7}{'zeros':>8}" + heads * len(
        distributions
    )
    for first in range(0, len(results), len(distributions)):
        row = results[first : first + len(distributions)]
        cell = row[0].cell
        yield (
            f"{cell.unavailability:>8.0e}{cell.outage:>8}{cell.per_year:>9.2g}{cell.years:>7}"
            f"{row[0].zeros:>8.3f}"
        ) + "".join(
            f"{result.coverage:>7.3f}{result.above:>6.3f}{result.below:>6.3f}"
            + (f"{result.width:>9.3g}" if math.isfinite(result.width) else f"{'-':>9}")
            for result in row
        )


def format_summary(results: Sequence[Coverage]) -> Iterator[str]:
    """Yield the summary: the lowest coverage by distribution and number of years."""
    yield f"{'lengths':<12}" + "".join(f"{f'n = {years:,}':^18}" for years in YEARS).rstrip()
    yield f"{'':<12}" + (f"{'gamma':>9}{'Hall':>7}  " * len(YEARS)).rstrip()
    for distribution in LOG_SDS:
        line = f"{distribution:<12}"
        for years in YEARS:
            cells = [
                result
                for result in results
                if (result.cell.distribution, result.cell.years) == (distribution, years)
            ]
            line += f"{min(c.coverage for c in cells):>9.3f}{min(c.hall for c in cells):>7.3f}  "
        yield line.rstrip()


def format_mixture_coverage() -> Iterator[str]:
    """Yield the coverage under `MIXED`, by the number of outages expected in 1,000 years."""
    yield f"Outage lengths ({MIXED}): a 15 s failover, or a 2 h manual repair."
    for power in range(2, 7):
        cell = Cell(10.0**-power, "1 h", 1_000, MIXED)
        result = measure(cell)
        outages = cell.per_year * cell.years
        yield (
            f"{outages:>8,.0f} outages expected, {outages / 100:>7,.1f} manual: "
            f"coverage {result.coverage:.3f}, Hall's {result.hall:.3f}"
        )


def main() -> int:
    """Measure all cells in parallel and return the exit code."""
    with process_pool(count_processors()) as pool:
        results = list(map_in_order(pool, measure, grid()))
    print(
        f"Nominal {100 * CONFIDENCE:g} % intervals of mean yearly downtime: Poisson outages,"
        " lengths exponential or\nlognormal (s: standard deviation of the log). Seed "
        f"{SEED}, {min(result.samples for result in results):,} to {SAMPLES:,} samples per cell, "
        f"Monte Carlo "
        f"error {min(result.error for result in results):.4f} to "
        f"{max(result.error for result in results):.4f}.\n"
        "a year: outages per year. zeros: fraction of samples without an outage (first "
        "distribution).\ncovers: fraction of intervals that contain the true mean; above, below: "
        "fraction entirely above or\nbelow it. width: median of (high - low) / true mean, over the "
        "samples with an outage.\n"
    )
    print(*format_table(results), sep="\n")
    print("\nLowest coverage of this interval and of Hall's, on the same samples:\n")
    print(*format_summary(results), sep="\n")
    print("\nWhen the interval's assumption is violated, which no sample can reveal:\n")
    print(*format_mixture_coverage(), sep="\n")
    failed = [result for result in results if result.coverage < MIN_COVERAGE - 2 * result.error]
    worst = min(results, key=lambda result: result.coverage)
    print(f"\n{len(results)} cells; lowest coverage {worst.coverage:.4f}: {worst.cell}")
    print(
        f"{len(failed)} below {MIN_COVERAGE}" + "".join(f"\n  {result.cell}" for result in failed)
    )
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
