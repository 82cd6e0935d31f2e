"""Count the intervals of the default estimate that contain an answer in closed form.

The exit code is 1 if fewer than four in five do so for some harm.
"""

import argparse
import sys
from collections.abc import Sequence
from statistics import fmean, median
from typing import Final

import sengu
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.statistics.interval import Interval
from tests.validation.campaign.closed_forms import CASES, ClosedForm

_MIN_COVERAGE: Final = 0.8


def estimate_case(case: ClosedForm, seed: int = 0) -> YearlyTotal:
    """Return the default estimate of a case."""
    design = sengu.Design.of(case.design)
    return estimate_year(design.spec, sengu.Profile.of(case.profile).spec, seed)


def sweep_case(case: ClosedForm, seed: int = 0) -> sengu.Results:
    """Return the sweep of a case; its last row is the case itself."""
    assert case.swept is not None
    cause, other = case.swept
    vary = {f"profile.faults.{cause}.mtbf": [other, case.profile["faults"][cause]["mtbf"]]}
    return sengu.sweep(case.design, case.profile, vary, seed=seed, workers=1)


def read_last_row(sweep: sengu.Results) -> YearlyTotal:
    """Return the estimate of a sweep's last row."""
    *_, year = sweep._stored.estimates.totals.values()
    return year


def contains(interval: Interval, answer: float) -> bool:
    """Return whether an interval has both bounds, and the answer between them."""
    return (interval.low or 0.0) <= answer <= (interval.high or 0.0)


def report_case(name: str, seeds: range) -> bool:
    """Print a case alone and in its sweep, and return whether its coverage is sufficient."""
    case = CASES[name]()
    is_sufficient = _report_years(name, case, [estimate_case(case, seed) for seed in seeds])
    if case.swept:
        rows = [read_last_row(sweep_case(case, seed)) for seed in seeds]
        is_sufficient &= _report_years(f"{name}, in a sweep", case, rows)
    return is_sufficient


def _report_years(name: str, case: ClosedForm, years: Sequence[YearlyTotal]) -> bool:
    is_sufficient = True
    for harm, answer in case.answers.items():
        intervals = [year.interval_of(harm) for year in years]
        covered = sum(contains(interval, answer) for interval in intervals)
        mean = fmean(interval.estimate for interval in intervals)
        width = median((interval.high or 0.0) - (interval.low or 0.0) for interval in intervals)
        figures = f"{answer:,.0f} | {mean:,.0f} | {covered} | {100 * width / answer:.0f} %"
        print(f"| {name} | {harm} | {figures} |", flush=True)
        is_sufficient &= covered >= _MIN_COVERAGE * len(years)
    return is_sufficient


def main() -> int:
    """Print the table, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", default=[*CASES], help=", ".join(CASES))
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, default=20)
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.seeds)
    print("| case | harm | answer | mean estimate | intervals that contain it | median width |")
    print("| --- " * 6 + "|")
    verdicts = [report_case(name, seeds) for name in options.cases]
    return int(not all(verdicts))


if __name__ == "__main__":
    sys.exit(main())
