"""Measure the coverage of downtime intervals when failure rates come from short records.

A team knows only the failures that it counted in 1, 3 or 10 years. Here the true rates are known,
and so is the true downtime: the sum over causes of rate x harm. Each sample draws a record,
estimates the rates from it, and simulates two designs at those rates (Poisson faults with random
downtime). It then computes the intervals for each rate, the downtime, and the difference.
"""

import sys
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.special import ndtri
from scipy.stats import poisson

from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.differences import difference_of_designs
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.unknown_rates import (
    RateUncertainty,
    add_rate_uncertainty,
    add_rate_uncertainty_to_difference,
    rate_bounds,
)
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Counted, Distribution
from sengu.sim.streams import Stream, Streams

Floats = NDArray[np.float64]

RECORDS: Final = (1, 3, 10)
"""The lengths of the failure records, in years."""
YEARS: Final = 100
"""The number of simulated years."""
SAMPLES: Final = 1_000
MIN_COVERAGE: Final = 0.94
YEAR_S: Final = to_seconds(YEAR_NS)


class Cause(NamedTuple):
    """A cause's annual rate per target, and its downtime under each design.

    The downtime is lognormal, with medians in minutes.
    """

    rate: float
    targets: int
    medians: tuple[float, float]
    log_sd: float

    def harm(self, design: int) -> float:
        """Return the mean downtime of one fault, in minutes."""
        return self.medians[design] * float(np.exp(self.log_sd**2 / 2))


CAUSES: Final = {
    "pause": Cause(2.0, 3, (0.5, 0.5), 0.7),
    "crash": Cause(0.3, 3, (0.6, 5.0), 1.0),
    "zone": Cause(0.05, 3, (2.0, 60.0), 1.2),
    "program": Cause(0.6, 9, (0.1, 0.2), 0.5),
}
"""Causes typical of three zones; the second design needs an operator more often."""

TRUTH: Final = tuple(
    sum(cause.rate * cause.targets * cause.harm(design) for cause in CAUSES.values())
    for design in (0, 1)
)
"""The true annual downtime of each design, in minutes."""


class Coverage(NamedTuple):
    """The coverage of the intervals for a rate, the downtime and the difference.

    ``years_alone``: the coverage for downtime if the estimated rates are treated as exact.
    """

    rate: float
    downtime: float
    difference: float
    years_alone: float


def measure(record: int, samples: int, seed: int = 1) -> Coverage:
    """Measure the coverage with a record of ``record`` years."""
    stream = Streams(seed, record).stream("records")
    return Coverage(*np.mean([_run_sample(record, stream) for _ in range(samples)], axis=0))


def _draw_uniforms(stream: Stream, number: int) -> Floats:
    return np.array([stream.uniform() for _ in range(number)])


def _run_sample(record: int, stream: Stream) -> tuple[float, bool, bool, bool]:
    rates: dict[str, Distribution] = {}
    for name, cause in CAUSES.items():
        exposure = cause.targets * record
        failures = poisson.ppf(stream.uniform(), cause.rate * exposure)
        rates[name] = Counted.from_event_count(int(failures), exposure)
    unknown = RateUncertainty(rates)
    rates_covered = [
        _covers(rate_bounds(rates[name]), cause.rate) for name, cause in CAUSES.items()
    ]
    totals, means, parts = [], [], []
    fault_counts = {
        name: poisson.ppf(
            _draw_uniforms(stream, YEARS), cause.targets * YEAR_S / rates[name].mean_s
        ).astype(np.int64)
        for name, cause in CAUSES.items()
    }
    lengths = {
        name: ndtri(_draw_uniforms(stream, int(fault_counts[name].sum()))) for name in CAUSES
    }
    for design in (0, 1):
        outages = {
            name: cause.medians[design] * np.exp(cause.log_sd * lengths[name])
            for name, cause in CAUSES.items()
        }
        by_cause = {name: _sum_by_year(fault_counts[name], outages[name]) for name in CAUSES}
        totals.append(np.sum([*by_cause.values()], axis=0))
        means.append(rare_event_mean(totals[-1], np.concatenate([*outages.values()])))
        parts.append({name: _estimate_cause_mean(years) for name, years in by_cause.items()})
    down = add_rate_uncertainty(means[1], parts[1], unknown)
    difference = difference_of_designs(totals[1], totals[0], (means[1], means[0]))
    widened = add_rate_uncertainty_to_difference(
        difference, (parts[1], parts[0]), (unknown, unknown)
    )
    return (
        float(np.mean(rates_covered)),
        _covers((down.low, down.high), TRUTH[1]),
        _covers((widened.low, widened.high), TRUTH[1] - TRUTH[0]),
        _covers((means[1].low, means[1].high), TRUTH[1]),
    )


def _sum_by_year(fault_counts: NDArray[np.int64], outages: Floats) -> Floats:
    years = np.zeros(YEARS)
    np.add.at(years, np.repeat(np.arange(YEARS), fault_counts), outages)
    return years


def _estimate_cause_mean(years: Floats) -> Interval:
    """Return a cause's mean downtime as a summary reports it."""
    return mean(years) if 2 * np.count_nonzero(years) > YEARS else rare_event_mean(years)


def _covers(bounds: tuple[float | None, float | None], truth: float) -> bool:
    low, high = bounds
    return low is not None and high is not None and low <= truth <= high


def main() -> int:
    """Print the table, and return 1 if any coverage is too low."""
    print("records of   rate   downtime   difference   downtime, rates treated as exact")
    results = {record: measure(record, SAMPLES) for record in RECORDS}
    for record, coverage in results.items():
        rate, *others = coverage
        print(
            f"{record:3} years    {rate:.3f}  " + "      ".join(f"{share:.3f}" for share in others)
        )
    return int(any(min(shares[:3]) < MIN_COVERAGE - 0.01 for shares in results.values()))


if __name__ == "__main__":
    sys.exit(main())
