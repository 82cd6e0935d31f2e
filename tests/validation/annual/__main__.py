"""Compare the annual estimate, for several seeds, with a long study of whole years.

Prints a Markdown row for each design and metric, and then the totals. An interval *covers* the
reference if it contains it once it is widened by the reference's own error; *strictly* if it
contains the reference's estimate as it is.
"""

from __future__ import annotations

import argparse
import time
import warnings
from collections import Counter, defaultdict
from math import hypot
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final
from zlib import crc32

import numpy as np
import pandas as pd

import sengu
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.garbage import collect_between_runs
from sengu.experiments.study.annual_study import estimate_year
from sengu.sim.streams import Streams

HERE: Final = Path(__file__).parent
CASES: Final = {
    **dict.fromkeys(("readme", "carts", "consul"), "quick-repairs"),
    "ledger": "slow-repairs",
    **dict.fromkeys(("sessions", "fenced", "gateway", "two-stores"), "quick-repairs"),
    **dict.fromkeys(("quotes", "billing", "tokens"), "slow-repairs"),
    "queue": "patch-days",
    **dict.fromkeys(("stock", "scores", "search", "wiki"), "quick-repairs"),
    **dict.fromkeys(("patroni", "orders", "keepalived-pair", "innodb-cluster"), "quick-repairs"),
}
"""The profile of each design. All but the last four use the programs of the talk."""

METRICS: Final = ("downtime, s", "split brain, s", "risk, %", "p95, s", "lost writes")
STEP_YEARS: Final = 500
RESAMPLES: Final = 400

Reference = tuple[float, float]
"""An estimate and its standard error."""


def estimate(design: sengu.Design, profile: sengu.Profile, seed: int) -> list[Interval]:
    """Return the `METRICS` of the annual model."""
    year = estimate_year(design.spec, profile.spec, seed)
    assert year.distribution is not None and not year.fallback, year.fallback
    down, split, lost = map(year.interval_of, ("down_s", "split_brain_s", "writes_lost"))
    return [down, split, year.risk().scaled(100), year.distribution.quantile(0.95), lost]


def simulate_reference(
    design: sengu.Design, profile: sengu.Profile, error_share: float, limit_s: float
) -> tuple[list[Reference], int]:
    """Add whole years until the downtime has this relative standard error, or time runs out."""
    started_s, years = time.process_time(), 0
    # Designs share host names, so one seed would give their references the same error.
    seed = crc32(design.name.encode())
    with TemporaryDirectory() as directory:
        while True:
            years += max(STEP_YEARS, years // 2 // STEP_YEARS * STEP_YEARS)
            study = sengu.run(design, profile, years=years, seed=seed, workers=1, out=directory)
            references = _resample(study.tables.runs, study.tables.incidents)
            down_s, error_s = references[0]
            if error_s < error_share * down_s or time.process_time() - started_s > limit_s:
                return references, years


def _resample(runs: pd.DataFrame, incidents: pd.DataFrame) -> list[Reference]:
    """Return the `METRICS` of whole years, with errors from a bootstrap over the service lives."""
    long = incidents.loc[incidents["split_brain_s"] > LONG_SPLIT_BRAIN_S, "replication"]
    years = runs.assign(risk=100.0 * runs["replication"].isin(long))
    columns = ["unserved_s", "split_brain_s", "risk", "writes_lost"]
    lives = years[columns].to_numpy(dtype=float).reshape(-1, SERVICE_LIFE_YEARS, len(columns))
    generator = Streams(0, 0).stream("resample").generator()
    picks = generator.integers(len(lives), size=(RESAMPLES, len(lives)))
    samples = [
        [*sample.mean(axis=(0, 1))[:3], np.quantile(sample[..., 0], 0.95), sample[..., 3].mean()]
        for sample in (lives, *(lives[pick] for pick in picks))
    ]
    return [*zip(samples[0], np.std(samples[1:], axis=0).tolist(), strict=True)]


def judge(interval: Interval, reference: Reference) -> Counter[str]:
    """Return the tallies for one seed's estimate of one metric."""
    (truth, error), value = reference, interval.estimate
    reach = (interval.high or 0.0) - value if truth > value else value - (interval.low or 0.0)
    gap = abs(truth - value)
    return Counter(
        {
            "intervals": 1,
            "cover": int(gap <= hypot(reach, 1.96 * error) + 1e-9),
            "strictly": int(gap <= reach + 1e-9),
            "within 10 %": int(gap <= 0.1 * truth),
        }
    )


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(prog="python -m tests.validation.annual", description=__doc__)
    parser.add_argument("designs", nargs="*", default=[*CASES])
    parser.add_argument("--profile", help="instead of each design's own")
    parser.add_argument("--seeds", type=int, default=5)
    parser.add_argument("--error", type=float, default=0.035, help="of the reference's downtime")
    parser.add_argument("--limit-s", type=float, default=120, help="the reference's CPU time")
    options = parser.parse_args()
    warnings.simplefilter("ignore")
    collect_between_runs()
    totals = defaultdict[str, Counter[str]](Counter)
    print("| design | metric | by seed | reference (standard error) | cover | strictly |")
    print("| --- " * 6 + "|")
    for name in options.designs:
        file = HERE / "designs" / f"{name}.yaml"
        design = sengu.design(str(file) if file.exists() else name)
        profile = sengu.profile(options.profile or str(HERE / f"{CASES[name]}.yaml"))
        seeds = [estimate(design, profile, seed) for seed in range(options.seeds)]
        references, years = simulate_reference(design, profile, options.error, options.limit_s)
        label = f"{name}, {years:,} years"
        for metric, reference, *intervals in zip(METRICS, references, *seeds, strict=True):
            tally = sum((judge(interval, reference) for interval in intervals), Counter[str]())
            totals[metric] += tally
            values = ", ".join(f"{interval.estimate:.4g}" for interval in intervals)
            cells = f"{reference[0]:.4g} ({reference[1]:.2g})", tally["cover"], tally["strictly"]
            print(f"| {label} | {metric} | {values} | {' | '.join(map(str, cells))} |", flush=True)
            label = ""
    for metric, tally in totals.items():
        print(metric, ", ".join(f"{count} {name}" for name, count in tally.items()), sep=": ")


if __name__ == "__main__":
    main()
