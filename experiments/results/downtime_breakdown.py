"""Yearly downtime by stage of the outage and by cause, from stored tables."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Final

lazy import pandas as pd

from sengu.experiments.results.aftermath import iter_attributed_points
from sengu.experiments.results.estimates import estimate_minutes_by_cause
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.sample import NEEDED, Sample, read_sample
from sengu.experiments.results.statistics.differences import difference
from sengu.experiments.results.statistics.interval import Interval
from sengu.models.base.stores.stages import STAGES

COLUMNS: Final = ("downtime_min_per_year", "is_rough", "is_largest")


def downtime_by_stage(directory: Path) -> pd.DataFrame:
    """Return the annual downtime by stage, with one row per point and observed stage.

    The columns are ``design``, ``profile``, ``stage``, ``downtime_min_per_year`` and:

    - ``is_rough``: the stage occurred in too few years to quote a mean.
    - ``is_largest``: the stage has significantly more downtime than every other stage.

    Stages are ordered as in `STAGES`, and points are ordered by their first run. The rows of a
    point add up to its downtime; unserved time during a split brain is the stage ``split-brain``.
    Failed runs are ignored. Only one point is in memory at a time.

    Raises:
        ResultsError: if the study was written by a version that did not record stages.
    """
    return _read_breakdown(directory, "stages", "stage")


def downtime_by_cause(directory: Path) -> pd.DataFrame:
    """Return the annual downtime by cause, largest first; see `downtime_by_stage`."""
    return _read_breakdown(directory, "causes", "cause")


def read_minutes_by_stage(directory: Path) -> dict[tuple[str, str], dict[str, Interval]]:
    """Return the means of `downtime_by_stage` with their intervals, by point and stage."""
    return {
        point: _estimate_parts(sample)
        for point, sample in _iter_samples(directory, "stages", "stage")
    }


def tabulate_parts(
    points: Mapping[tuple[str, str], Mapping[str, Interval]], part: str
) -> pd.DataFrame:
    """Return the table of `downtime_by_stage` from each point's parts, in minutes."""
    rows = []
    for point, means in points.items():
        for name, mean in means.items():
            is_largest = leads_all_others(name, means)
            rows.append((*point, name, mean.estimate, mean.thin, is_largest))
    return pd.DataFrame(rows, columns=["design", "profile", part, *COLUMNS])


def leads_all_others(name: str, means: Mapping[str, Interval]) -> bool:
    """Return whether the interval of one part lies above those of all others."""
    others = (other.high or 0.0 for key, other in means.items() if key != name)
    return (means[name].low or 0.0) > max(others, default=0.0)


def _read_breakdown(directory: Path, table: str, part: str) -> pd.DataFrame:
    """Read the downtime by ``part`` (stage or cause) from a stored table."""
    rows: list[tuple[Any, ...]] = []
    for point, sample in _iter_samples(directory, table, part):
        rows += [(*point, *row) for row in _breakdown_rows(sample, part)]
    return pd.DataFrame(rows, columns=["design", "profile", part, *COLUMNS])


def _iter_samples(
    directory: Path, table: str, part: str
) -> Iterator[tuple[tuple[str, str], Sample]]:
    """Yield each point that has a finished run, with a sample whose causes are the parts."""
    # Stages cover only the class "down"; the sample attributes the rest to the split brain.
    downtime = "class_down_s" if part == "stage" else DOWNTIME.column
    wanted = ["replication", part, "class_down_s", downtime]
    columns = {name: NEEDED[name] for name in ("runs", "incidents")}
    columns[table] = tuple(dict.fromkeys(wanted))

    for point, batches in iter_attributed_points(directory, columns):
        # `Sample` groups by cause, so the stage column is renamed to "cause".
        parts = (batch.select(wanted).rename_columns(NEEDED["causes"]) for batch in batches[table])
        sample = read_sample(batches["runs"], batches["incidents"], parts)
        if sample.runs:
            yield point, sample


def _estimate_parts(sample: Sample) -> dict[str, Interval]:
    by_part = estimate_minutes_by_cause(sample, DOWNTIME.column)
    return {name: mean for name, mean in by_part.items() if mean.estimate}


def _breakdown_rows(sample: Sample, part: str) -> Iterator[tuple[str, float, bool, bool]]:
    """Yield each observed stage or cause, with its values for all `COLUMNS`."""
    means = _estimate_parts(sample)

    first = next(iter(means), "")
    seconds = sample.causes[DOWNTIME.column]
    is_largest = bool(first) and all(
        (difference(seconds[first] - seconds[other]).low or 0.0) > 0
        for other in means
        if other != first
    )

    order: list[str] = list(means)
    if part == "stage":
        order = [stage for stage in STAGES if stage in means]
        order += [stage for stage in means if stage not in STAGES]

    for name in order:
        mean = means[name]
        yield name, mean.estimate, mean.thin, is_largest and name == first
