"""Compare the annual estimate, for several seeds, with a long study of whole years.

Prints a Markdown row for each design and profile. *Spread* is the largest deviation of a seed from
the mean of all. *Covered* counts the seeds whose 95 % interval contains the mean of the others,
allowing for the error of that mean. *Speed-up* compares the CPU time to a sampling error of 10 %.
"""

from __future__ import annotations

import argparse
import time
import warnings
from math import sqrt
from pathlib import Path
from statistics import fmean
from typing import Final

import sengu
from sengu.experiments.annual.estimator import estimate_year
from sengu.experiments.results.statistics.interval import Interval

HERE: Final = Path(__file__).parent
DESIGNS: Final = {file.stem: str(file) for file in sorted(HERE.glob("designs/*.yaml"))}
PROFILES: Final = {"two-regions": "two-regions", "frequent": str(HERE / "frequent-faults.yaml")}
REFERENCE_SEED: Final = 1000
PILOT_YEARS: Final = 10
MIN_YEARS: Final = 100

HEAD: Final = (
    "| design | profile | downtime, s a year, by seed | spread | covered | CPU s "
    "| whole years (95 % CI) | years | speed-up |\n" + "| --- " * 9 + "|"
)


def compare(design_name: str, profile_name: str, seeds: int, reference_s: float) -> str:
    """Return the row of one design under one profile; ``reference_s`` is a budget of CPU time."""
    design = sengu.design(DESIGNS.get(design_name, design_name))
    profile = sengu.profile(PROFILES.get(profile_name, profile_name))
    started_s = time.process_time()
    results = [estimate_year(design.spec, profile.spec, seed) for seed in range(seeds)]
    each_s = (time.process_time() - started_s) / seeds
    intervals = [result.interval_of("down_s") for result in results]
    means = [interval.estimate for interval in intervals]
    spread = max(abs(mean - fmean(means)) for mean in means) / (fmean(means) or 1.0)
    fallback = " (whole years)" * any(result.fallback for result in results)
    cells = [design_name, profile_name, ", ".join(f"{mean:.0f}" for mean in means) + fallback]
    cells += [f"{100 * spread:.0f} %", f"{_count_covered(intervals)}/{seeds}", f"{each_s:.1f}"]
    if reference_s:
        years = _affordable_years(design, profile, reference_s)
        reference, error_share, study_s = _simulate_years(design, profile, years)
        own_share = fmean(_half_width(interval) / 1.96 for interval in intervals) / fmean(means)
        # Both methods get no credit for an error below 10 %, unless they can do less work.
        speed_up = study_s * (error_share / 0.1) ** 2 / (each_s * max(1.0, (own_share / 0.1) ** 2))
        cells += [reference.text(lambda value: f"{value:.0f}", brief=True), str(years)]
        cells.append(f"{speed_up:.2g}")
    return f"| {' | '.join(cells)} |"


def _affordable_years(design: sengu.Design, profile: sengu.Profile, budget_s: float) -> int:
    """Return the years, in hundreds, that can be simulated in some CPU time."""
    sengu.run(design, profile, years=1, workers=1)  # Imports are not part of the pace.
    started_s = time.process_time()
    sengu.run(design, profile, years=PILOT_YEARS, workers=1)
    years = PILOT_YEARS * budget_s / (time.process_time() - started_s)
    return MIN_YEARS * max(1, round(years / MIN_YEARS))


def _simulate_years(
    design: sengu.Design, profile: sengu.Profile, years: int
) -> tuple[Interval, float, float]:
    """Return the downtime of whole years in seconds, its relative standard error, and the CPU s."""
    started_s = time.process_time()
    results = sengu.run(design, profile, years=years, seed=REFERENCE_SEED, workers=1)
    study_s = time.process_time() - started_s
    runs = results.tables.runs
    lives = runs.groupby(runs["replication"] // 10)["unserved_s"].mean()
    downtime = results.summary().designs[0].numbers["unserved_minutes_per_year"].scaled(60)
    return downtime, float(lives.std() / sqrt(len(lives)) / lives.mean()), study_s


def _half_width(interval: Interval) -> float:
    return ((interval.high or 0.0) - (interval.low or 0.0)) / 2


def _count_covered(intervals: list[Interval]) -> int:
    covered = 0
    for interval in intervals:
        others = [other for other in intervals if other is not interval]
        truth = fmean(other.estimate for other in others)
        slack = sum(_half_width(other) ** 2 for other in others) / len(others) ** 2
        covered += abs(interval.estimate - truth) <= sqrt(_half_width(interval) ** 2 + slack)
    return covered


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(prog="python -m tests.validation.annual", description=__doc__)
    parser.add_argument("designs", nargs="*", default=[*DESIGNS, *sengu.designs()])
    parser.add_argument("--profile", action="append", help=f"default: {', '.join(PROFILES)}")
    parser.add_argument("--seeds", type=int, default=5)
    parser.add_argument("--reference-s", type=float, default=20, help="its CPU time; 0: none")
    options = parser.parse_args()
    warnings.simplefilter("ignore")
    print(HEAD)
    for design in options.designs:
        for profile in options.profile or PROFILES:
            print(compare(design, profile, options.seeds, options.reference_s), flush=True)


if __name__ == "__main__":
    main()
