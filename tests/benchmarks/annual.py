"""Compare the CPU time that the annual model and whole years need for the same error.

Run with ``python -m tests.benchmarks.annual``. The error of the model is the standard deviation
over its seeds. That of whole years falls with the square root of their number, so it is measured on
a long study and scaled.
"""

import argparse
import time
import warnings
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

import numpy as np

import sengu
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS

DESIGN: Final = str(Path(__file__).parent / "inputs/readme.yaml")
PROFILE: Final = "two-regions"
QUORUM: Final = "sentinel.shop.quorum"


def _timed[T](work: Callable[[], T]) -> tuple[T, float]:
    forget_outcomes()
    started_s = time.process_time()
    return work(), time.process_time() - started_s


def compare_errors(seeds: int, years: int) -> None:
    """Print the speed-ups for the downtime of quorum 3 minus 2, and for the risk of quorum 2."""
    designs = [sengu.design(DESIGN).set(QUORUM, quorum, name=f"q{quorum}") for quorum in (2, 3)]
    rates = sengu.profile(PROFILE).spec
    figures, model_s = [], 0.0
    for seed in range(seeds):
        (two, two_s), (three, three_s) = (
            _timed(partial(estimate_year, design.spec, rates, seed)) for design in designs
        )
        risk, risk_s = _timed(two.risk)
        figures.append((two.reduction("total_downtime_s", three).estimate, risk.estimate))
        model_s += (two_s + three_s + risk_s) / seeds
    tables, years_s = _timed(lambda: sengu.run(designs, PROFILE, years=years, workers=1).tables)
    total_downtime_s = tables.runs.pivot(
        index="replication", columns="design", values="total_downtime_s"
    )
    long = tables.incidents.query(f"design == 'q2' and longest_split_s > {LONG_SPLIT_BRAIN_S}")
    yearly = (
        (total_downtime_s["q3"] - total_downtime_s["q2"]).to_numpy(),
        total_downtime_s.index.isin(long["replication"]),
    )
    for label, values, own in zip(
        ("difference", "risk"), yearly, np.transpose(figures), strict=True
    ):
        lives = values.reshape(-1, SERVICE_LIFE_YEARS).mean(axis=1)
        error, own_error = lives.std(ddof=1) / np.sqrt(lives.size), own.std(ddof=1)
        print(
            f"{label}: model {own.mean():.3g} ± {own_error:.2g} in {model_s:.1f} s, whole years "
            f"{lives.mean():.3g} ± {error:.2g} in {years_s:.0f} s; "
            f"speed-up {years_s / model_s * (error / own_error) ** 2:.0f}"
        )


def compare_sweeps() -> None:
    """Print the CPU time of the default quorum sweep, and of the same with 100 whole years."""
    sweep = partial(sengu.sweep, DESIGN, PROFILE, {QUORUM: [1, 2, 3]}, workers=1)
    default_s, years_s = _timed(lambda: str(sweep()))[1], _timed(lambda: str(sweep(years=100)))[1]
    print(f"sweep: default {default_s:.1f} s, 100 whole years {years_s:.1f} s")


def main() -> None:
    """Run the benchmarks and print the results."""
    parser = argparse.ArgumentParser(prog="annual", description=__doc__)
    parser.add_argument("--seeds", type=int, default=8)
    parser.add_argument("--years", type=int, default=1000)
    options = parser.parse_args()
    warnings.simplefilter("ignore")
    compare_sweeps()
    compare_errors(options.seeds, options.years)


if __name__ == "__main__":
    main()
