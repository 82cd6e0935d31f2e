"""How often the range of the downtime holds the truth, where rates come from short records.

A team knows only what it has counted in 1, 3 or 10 years. The true rates are known here, and so is
the true downtime: the sum over causes of rate x harm. Each sample draws a record, takes the rates
from it, simulates years of two designs under these (Poisson faults, each with its minutes of
downtime), and asks for the ranges: of each rate, of the downtime, and of the difference.
"""

from __future__ import annotations

import sys
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy.special import ndtri
from scipy.stats import poisson

from sengu.experiments.results.statistics.compound_poisson import rare_mean
from sengu.experiments.results.statistics.differences import difference_of_designs
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.unknown_rates import (
    Unknown,
    difference_with_unknown_rates,
    rate_bounds,
    with_unknown_rates,
)
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Counted, Distribution
from sengu.sim.streams import Stream, Streams

Floats = NDArray[np.float64]

RECORDS: Final = (1, 3, 10)
"""How many years a team has written down what failed."""
YEARS: Final = 100
"""Simulated years."""
SAMPLES: Final = 1_000
LEAST: Final = 0.94
YEAR_S: Final = to_seconds(YEAR_NS)


class Cause(NamedTuple):
    """How often a year it strikes each of the targets, and its downtime with either design.

    That is lognormal, with its median in minutes.
    """

    rate: float
    targets: int
    medians: tuple[float, float]
    log_sd: float

    def harm(self, design: int) -> float:
        """The mean downtime of a strike, min."""
        return self.medians[design] * float(np.exp(self.log_sd**2 / 2))


CAUSES: Final = {
    "pause": Cause(2.0, 3, (0.5, 0.5), 0.7),
    "crash": Cause(0.3, 3, (0.6, 5.0), 1.0),
    "zone": Cause(0.05, 3, (2.0, 60.0), 1.2),
    "program": Cause(0.6, 9, (0.1, 0.2), 0.5),
}
"""As three zones have them; the second design needs a person more often."""

TRUTH: Final = tuple(
    sum(one.rate * one.targets * one.harm(design) for one in CAUSES.values()) for design in (0, 1)
)
"""Minutes down a year."""


class Held(NamedTuple):
    """The share of samples whose range holds the truth: of a rate, the downtime, the difference.

    ``years_alone``: of the downtime, if the rates of the record are taken for true.
    """

    rate: float
    downtime: float
    difference: float
    years_alone: float


def measure(record: int, samples: int, seed: int = 1) -> Held:
    """What holds after so many years of records."""
    stream = Streams(seed, record).stream("records")
    return Held(*np.mean([_sample(record, stream) for _ in range(samples)], axis=0))


def _shares(stream: Stream, number: int) -> Floats:
    return np.array([stream.uniform() for _ in range(number)])


def _sample(record: int, stream: Stream) -> tuple[float, bool, bool, bool]:
    rates: dict[str, Distribution] = {}
    for name, one in CAUSES.items():
        exposure = one.targets * record
        seen = poisson.ppf(stream.uniform(), one.rate * exposure)
        rates[name] = Counted.in_years(int(seen), exposure)
    unknown = Unknown(rates)
    known = [_holds(rate_bounds(rates[name]), one.rate) for name, one in CAUSES.items()]
    totals, means, parts = [], [], []
    struck = {
        name: poisson.ppf(_shares(stream, YEARS), one.targets * YEAR_S / rates[name].mean_s).astype(
            np.int64
        )
        for name, one in CAUSES.items()
    }
    lengths = {name: ndtri(_shares(stream, int(struck[name].sum()))) for name in CAUSES}
    for design in (0, 1):
        outages = {
            name: one.medians[design] * np.exp(one.log_sd * lengths[name])
            for name, one in CAUSES.items()
        }
        by_cause = {name: _by_year(struck[name], outages[name]) for name in CAUSES}
        totals.append(np.sum([*by_cause.values()], axis=0))
        means.append(rare_mean(totals[-1], np.concatenate([*outages.values()])))
        parts.append({name: _part(years) for name, years in by_cause.items()})
    down = with_unknown_rates(means[1], parts[1], unknown)
    apart = difference_of_designs(totals[1], totals[0], (means[1], means[0]))
    more = difference_with_unknown_rates(apart, (parts[1], parts[0]), (unknown, unknown))
    return (
        float(np.mean(known)),
        _holds((down.low, down.high), TRUTH[1]),
        _holds((more.low, more.high), TRUTH[1] - TRUTH[0]),
        _holds((means[1].low, means[1].high), TRUTH[1]),
    )


def _by_year(struck: NDArray[np.int64], outages: Floats) -> Floats:
    years = np.zeros(YEARS)
    np.add.at(years, np.repeat(np.arange(YEARS), struck), outages)
    return years


def _part(years: Floats) -> Interval:
    """What a summary has of a cause."""
    return mean(years) if 2 * np.count_nonzero(years) > YEARS else rare_mean(years)


def _holds(bounds: tuple[float | None, float | None], truth: float) -> bool:
    low, high = bounds
    return low is not None and high is not None and low <= truth <= high


def main() -> int:
    """Print the table; 1 if a range holds the truth too seldom."""
    print("records of   rate   downtime   difference   downtime, rates taken for true")
    found = {record: measure(record, SAMPLES) for record in RECORDS}
    for record, held in found.items():
        rate, *others = held
        print(f"{record:3} years    {rate:.3f}  " + "      ".join(f"{one:.3f}" for one in others))
    return int(any(min(one[:3]) < LEAST - 0.01 for one in found.values()))


if __name__ == "__main__":
    sys.exit(main())
