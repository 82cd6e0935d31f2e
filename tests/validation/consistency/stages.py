"""Check over ten thousand years that outage stages add up to the downtime, to the nanosecond.

A run fails if its stages do not add up
(:func:`sengu.experiments.simulation.recording.rows.stage_rows`). This check recomputes the sums
from the stored tables, per incident and per run.
"""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import pandas as pd

from sengu.experiments.results.parquet import read_columns
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.sim.clock import to_seconds
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report

YEARS: Final = {
    "deck-redis": 2000,
    "deck-redis-never-moved": 4000,
    "sentinel-2-hosts": 20,
    "sentinel-3-hosts": 30,
    "deck-mysql": 2000,
    "deck-names": 1300,
    "deck-full": 200,
    "deck-full-third-site": 150,
    "deck-full-quiet-admin": 150,
    "deck-full-manual": 150,
}
"""The simulated years per design: ten thousand in all, mostly of cheap designs.

The designs that mirror the measured clusters have no supervisor: a killed process stays dead, and
Sentinels retry all year, at fifty times the cost.
"""

PROFILE: Final = "cloud-2015"
_INCIDENT: Final = ["replication", "incident"]


def validate_stages(*, share: float = 1.0, workers: int = 1) -> list[Report]:
    """Simulate each design for a ``share`` of its `YEARS`, and return one report."""
    facts = [
        _check_design(design, max(1, round(share * years)), workers)
        for design, years in YEARS.items()
    ]
    total = sum(max(1, round(share * years)) for years in YEARS.values())
    return [Report(f"Stages against downtime, {total:,} years under {PROFILE}", facts=facts)]


def _check_design(design: str, years: int, workers: int) -> Fact:
    point = StudyPoint(design, design_of(design), PROFILE, profile_of(PROFILE))
    with TemporaryDirectory(prefix="sengu-stages-") as directory:
        result = run_study(Study((point,), years), Execution(workers), directory=Path(directory))
        runs = read_columns(Path(directory), "runs", ["replication", "class_down_s"])
        incidents = read_columns(Path(directory), "incidents", [*_INCIDENT, "class_down_s"])
        stages = read_columns(Path(directory), "stages", [*_INCIDENT, "class_down_ns"])
    by_incident = stages.groupby(_INCIDENT)["class_down_ns"].sum()
    by_run = stages.groupby("replication")["class_down_ns"].sum()
    mismatches = _count_mismatches(incidents.set_index(_INCIDENT), by_incident)
    mismatches += _count_mismatches(runs.set_index("replication"), by_run)
    down = int((incidents["class_down_s"] > 0).sum())
    return Fact(
        f"{design}: {years:,} years, {down:,} incidents with downtime, {len(stages):,} stages: "
        f"{mismatches:,} incidents or years inconsistent, {result.failed} runs failed",
        mismatches == 0 and result.failed == 0,
    )


def _count_mismatches(rows: pd.DataFrame, sums_ns: pd.Series[int]) -> int:
    """Count the rows whose downtime differs from the sum of their stages."""
    summed_s = sums_ns.reindex(rows.index, fill_value=0).map(to_seconds)
    return int((rows["class_down_s"].astype(float) != summed_s).sum())
