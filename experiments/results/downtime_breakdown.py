"""Yearly downtime by stage of the outage and by cause, from stored tables."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.results.aftermath import iter_attributed_points
from sengu.experiments.results.estimates import estimate_minutes_by_cause, unserved_minutes
from sengu.experiments.results.formatting import format_minutes
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.sample import NEEDED, Sample, read_sample
from sengu.experiments.results.statistics.differences import difference
from sengu.experiments.results.statistics.interval import Interval
from sengu.models.base.stores.stages import STAGES

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.summary import DesignSummary

COLUMNS: Final = ("downtime_min_per_year", "is_rough", "is_largest", "mean_text", "total_text")


def downtime_by_stage(directory: Path, summaries: Sequence[DesignSummary] = ()) -> pd.DataFrame:
    """Return the annual downtime by stage, with one row per point and observed stage.

    The columns are ``design``, ``profile``, ``stage``, ``downtime_min_per_year`` and:

    - ``is_rough``: the stage occurred in too few years to quote a mean.
    - ``is_largest``: the stage has significantly more downtime than every other stage.
    - ``mean_text``: the formatted mean and confidence interval.
    - ``total_text``: the same for the point's total downtime, taken from ``summaries`` if given.

    Stages are ordered as in `STAGES`, and points are ordered by their first run. The rows of a
    point add up to its downtime; unserved time during a split brain is the stage ``split-brain``.
    Failed runs are ignored. Only one point is in memory at a time.

    Raises:
        ResultsError: if the study was written by a version that did not record stages.
    """
    return _read_breakdown(directory, "stages", "stage", summaries)


def downtime_by_cause(directory: Path, summaries: Sequence[DesignSummary] = ()) -> pd.DataFrame:
    """Return the annual downtime by cause, largest first; see `downtime_by_stage`."""
    return _read_breakdown(directory, "causes", "cause", summaries)


def tabulate_parts(
    points: Mapping[tuple[str, str], tuple[Mapping[str, Interval], Interval]], part: str
) -> pd.DataFrame:
    """Return the table of `downtime_by_stage` from each point's parts and total, in minutes."""
    import pandas as pd

    rows = []
    for point, (means, total) in points.items():
        for name, mean in means.items():
            others = (other.high or 0.0 for key, other in means.items() if key != name)
            is_largest = (mean.low or 0.0) > max(others, default=0.0)
            texts = _format_mean(mean), total.text(format_minutes)
            rows.append((*point, name, mean.estimate, mean.thin, is_largest, *texts))
    return pd.DataFrame(rows, columns=["design", "profile", part, *COLUMNS])


def _read_breakdown(
    directory: Path, table: str, part: str, summaries: Sequence[DesignSummary]
) -> pd.DataFrame:
    """Read the downtime by ``part`` (stage or cause) from a stored table."""
    import pandas as pd

    totals = {
        summary.point: summary.estimate(DOWNTIME.number) for summary in summaries if summary.numbers
    }
    # Stages cover only the class "down"; the sample attributes the rest to the split brain.
    unserved = "downtime_s" if part == "stage" else DOWNTIME.column
    wanted = ["replication", part, "downtime_s", unserved]
    columns = {name: NEEDED[name] for name in ("runs", "incidents")}
    columns[table] = tuple(dict.fromkeys(wanted))
    rows: list[tuple[Any, ...]] = []
    for point, batches in iter_attributed_points(directory, columns):
        # `Sample` groups by cause, so the stage column is renamed to "cause".
        parts = (batch.select(wanted).rename_columns(NEEDED["causes"]) for batch in batches[table])
        sample = read_sample(batches["runs"], batches["incidents"], parts)
        if sample.runs:
            total = totals.get(point) or unserved_minutes(sample)
            total_text = total.text(format_minutes)
            rows += [(*point, *row, total_text) for row in _breakdown_rows(sample, part)]
    return pd.DataFrame(rows, columns=["design", "profile", part, *COLUMNS])


def _breakdown_rows(sample: Sample, part: str) -> Iterator[tuple[str, float, bool, bool, str]]:
    """Yield each observed stage or cause, with its values for all `COLUMNS` but the total."""
    by_part = estimate_minutes_by_cause(sample, DOWNTIME.column)
    means = {name: mean for name, mean in by_part.items() if mean.estimate}
    first = next(iter(means), "")
    seconds = sample.causes[DOWNTIME.column]
    is_largest = bool(first) and all(
        (difference(seconds[first] - seconds[other]).low or 0.0) > 0
        for other in means
        if other != first
    )
    order: list[str] = list(means)
    if part == "stage":
        order = [
            *(stage for stage in STAGES if stage in means),
            *(stage for stage in means if stage not in STAGES),
        ]
    for name in order:
        mean = means[name]
        yield name, mean.estimate, mean.thin, is_largest and name == first, _format_mean(mean)


def _format_mean(mean: Interval) -> str:
    """Format a mean, or return an empty string if there are too few years for it."""
    return mean.text(format_minutes) if mean.needed is None else ""
