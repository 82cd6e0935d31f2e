"""Measure the error rate of sequential comparisons between two designs.

A row sets the outage rate of each design, the rate of shared outages, and the distribution of
outage lengths. Studies are sampled from that definition, with the interim analyses of
`experiments/study`. A decision is wrong if it prefers the worse design, calls equal designs
different, or calls different designs equal. Exits with 1 if a row exceeds the nominal error rate.
"""

import math
import sys
from collections.abc import Iterator
from itertools import product
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.results.statistics.decision import CONFIDENCE, RISK, decision_distance
from sengu.experiments.results.statistics.differences import difference_of_designs
from sengu.experiments.study.decision import Decision
from sengu.experiments.workers.pool import count_processors, map_in_order, process_pool
from tests.validation.coverage.differences import Pair, Scenario

PAIRS: Final = (
    *((1.0, 1.0, 0.0), (5.0, 5.0, 0.0), (5.0, 5.0, 4.0)),
    *((1.0, 0.5, 0.0), (5.0, 4.0, 0.0), (0.2, 0.02, 0.0), (5.0, 4.0, 4.0)),
)
"""Outages per year of each design, and shared ones. Equal rates test for false positives."""
DISTRIBUTIONS: Final = ("exponential", "s = 0.9", "s = 1.4", "s = 1.94")
GOAL: Final = Decision("downtime", margin_share=0.2)
MAX_YEARS: Final = 3_200
STUDIES: Final = 500


class DecisionRates(NamedTuple):
    """The fractions of right and wrong decisions for a pair, and the median years to decide."""

    pair: tuple[float, float, float]
    distribution: str
    right: float
    wrong: float
    years: float


def measure(row: tuple[tuple[float, float, float], str], studies: int = STUDIES) -> DecisionRates:
    """Run sequential studies of a pair until they stop."""
    (high_rate, low_rate, shared), distribution = row
    pair = Pair(Scenario(high_rate, low_rate, distribution, MAX_YEARS, shared), studies)
    right, wrong, final_years = 0, 0, []
    for study in range(studies):
        for years in GOAL.check_sizes(MAX_YEARS):
            both = [*zip(pair.years(study, years), pair.means(study, years), strict=True)]
            worse, better = reversed(sorted(both, key=lambda design: float(design[0].sum())))
            means, better_mean = (worse[1], better[1]), float(better[0].mean())
            if decision_distance(worse[0], better[0], GOAL.margin_share, means) <= GOAL.bound:
                interval = difference_of_designs(worse[0], better[0], means, CONFIDENCE)
                equal = (
                    interval.high is not None and interval.high <= GOAL.margin_share * better_mean
                )
                is_right = equal if high_rate == low_rate else worse is both[0] and not equal
                right, wrong = right + is_right, wrong + (not is_right)
                break
        final_years.append(years)
    return DecisionRates(
        row[0], distribution, right / studies, wrong / studies, float(np.median(final_years))
    )


def list_scenarios() -> Iterator[tuple[tuple[float, float, float], str]]:
    """Yield all rows of the table."""
    yield from product(PAIRS, DISTRIBUTIONS)


def main() -> int:
    """Measure all rows in parallel and return the exit code."""
    with process_pool(count_processors()) as pool:
        results = list(map_in_order(pool, measure, list_scenarios()))
    print(
        f"Decisions between two designs, within {MAX_YEARS:,} years; a difference below "
        f"{100 * GOAL.margin_share:g} % does not matter.\n{STUDIES:,} studies per row. "
        "first, second, shared: outages per year; lengths: their distribution;\n"
        "right, wrong: fraction of decisions; years: median at the stop.\n"
    )
    print(
        f"{'first':>6}{'second':>7}{'shared':>7}  {'lengths':<12}{'right':>7}{'wrong':>7}"
        f"{'years':>8}"
    )
    for result in results:
        print(
            f"{result.pair[0]:>6g}{result.pair[1]:>7g}{result.pair[2]:>7g}  "
            f"{result.distribution:<12}{result.right:>7.3f}"
            f"{result.wrong:>7.3f}{result.years:>8,.0f}"
        )
    error = math.sqrt(RISK * (1 - RISK) / STUDIES)
    failed = [result for result in results if result.wrong > RISK + 2 * error]
    print(f"\n{len(failed)} rows with more wrong decisions than {100 * RISK:g} %")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
