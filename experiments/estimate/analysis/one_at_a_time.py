"""One-at-a-time sensitivity: the effect of moving each parameter to the ends of its range.

All points use common random numbers: first the baseline, then each parameter at both ends. The
method does not reveal interactions.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

lazy import pandas as pd

from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.analysis.ranges import Range
from sengu.experiments.migration.effects import migrate_metric_name
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    FAILOVERS_MISSED,
    FAILOVERS_NEEDLESS,
    PAGES,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.schema import ResultsError
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.storage import is_effect_table

if TYPE_CHECKING:
    from sengu.experiments.estimate.result import StudyResult

BASELINE: Final = "as it is"

SENSITIVITY: Final = "sensitivity.csv"
"""The name of the table's file in the study directory."""

MEASURES: Final = {
    metric.word: metric
    for metric in (
        DOWNTIME,
        SPLIT_BRAIN,
        SPLIT_BRAIN_RISK,
        WRITES_LOST,
        FAILOVERS_FALSE,
        FAILOVERS_MISSED,
        FAILOVERS_NEEDLESS,
        PAGES,
    )
}
"""Metrics by command-line name."""


def build_tornado_points(ranges: Sequence[Range]) -> list[tuple[str, list[str]]]:
    """Return the name and the overrides of each point; an end is named by its override."""
    points: list[tuple[str, list[str]]] = [(BASELINE, [])]
    for span in ranges:
        for value in (span.low, span.high):
            override = f"{span.path}={value}"
            points.append((override, [override]))
    return points


class End(NamedTuple):
    """One end of a range: its value, and the annual mean there.

    ``more`` is the paired difference of that mean from the baseline.
    """

    value: str
    mean: Interval
    more: Interval


class Effect(NamedTuple):
    """The effect of one parameter at the two ends of its range.

    ``number`` is the metric's name in a summary, and ``base`` its mean at the baseline.
    """

    parameter: str
    number: str
    base: Interval
    low: End
    high: End

    @property
    def width(self) -> float:
        """The range spanned by the means at the baseline and at both ends."""
        means = [self.base.estimate, self.low.mean.estimate, self.high.mean.estimate]
        return max(means) - min(means)


def effects(result: StudyResult, ranges: Sequence[Range], metric: str) -> list[Effect]:
    """Return the effect of each range, largest first; ranges without a run are omitted.

    ``metric`` is a key of `MEASURES`.
    """
    estimates = result.estimates
    measure = MEASURES[metric]
    points = {summary.design: summary.point for summary in estimates.summaries}

    baseline = points[BASELINE]
    baseline_mean = estimates.estimate(baseline, measure)
    if baseline_mean is None:
        return []

    def build_end(path: str, value: str) -> End | None:
        point = points.get(f"{path}={value}")
        if point is None:
            return None

        mean = estimates.estimate(point, measure)
        difference = estimates.difference(measure, point, baseline)
        if mean and difference is None and measure == SPLIT_BRAIN_RISK:
            difference = difference_of_means(mean, baseline_mean)  # Equally many whole years.
        if mean is None or difference is None:
            return None
        return End(value=value, mean=mean, more=difference)

    results = []
    for span in ranges:
        low = build_end(span.path, span.low)
        high = build_end(span.path, span.high)
        if low is not None and high is not None:
            effect = Effect(
                parameter=span.path, number=measure.number, base=baseline_mean, low=low, high=high
            )
            results.append(effect)
    return sorted(results, key=lambda effect: effect.width, reverse=True)


def effects_to_frame(results: Sequence[Effect]) -> pd.DataFrame:
    """Return a data frame with one row per effect, as ``plot_tornado`` expects.

    Columns: parameter, low and high (the two values), metric, base, at_low and at_high (annual
    means), and low_less_base and high_less_base (differences from the baseline). Each estimate has
    its 95 % CI in two more columns, such as at_low_low and at_low_high.
    """
    rows = []
    for effect in results:
        row: dict[str, object] = {
            "parameter": effect.parameter,
            "low": effect.low.value,
            "high": effect.high.value,
            "metric": effect.number,
        }
        numbers = {
            "base": effect.base,
            "at_low": effect.low.mean,
            "at_high": effect.high.mean,
            "low_less_base": effect.low.more,
            "high_less_base": effect.high.more,
        }
        for name, value in numbers.items():
            row[name] = value.estimate
            row[f"{name}_low"] = value.low
            row[f"{name}_high"] = value.high
        rows.append(row)
    return pd.DataFrame(rows)


def save_effects(table: pd.DataFrame, directory: Path, name: str = SENSITIVITY) -> None:
    """Write the table to the study directory, where ``sengu plot tornado`` finds it.

    Raises StudyRefused if a file of that name is not such a table.
    """
    file = directory / name
    if file.is_file() and not is_effect_table(file):
        raise StudyRefused(f"{file} was not written by sengu; move it, and run the command again")

    with atomic_write(file) as path:
        table.to_csv(path, index=False)


def load_effects(result: StudyResult) -> list[Effect]:
    """Load the effects of a sensitivity study; raises ResultsError for any other study.

    Only the varied ranges are read from the table. The estimates are recomputed from the runs by
    this version.
    """
    directory = result.directory
    if directory is None:
        raise ResultsError("this is not a sensitivity study with the one-at-a-time method")

    path = directory / SENSITIVITY
    if not path.is_file():
        raise ResultsError(f"{directory} is not a sensitivity study: there is no {SENSITIVITY}")

    names_by_number = {measure.number: word for word, measure in MEASURES.items()}
    try:
        table = pd.read_csv(path, dtype=str)
        ranges = [
            Range(path=str(row["parameter"]), low=str(row["low"]), high=str(row["high"]), kind="")
            for row in table.to_dict("records")
        ]
        number = migrate_metric_name(str(table["metric"].iloc[0])) if ranges else DOWNTIME.number
        metric = names_by_number[number]
    except (OSError, ValueError, KeyError) as error:
        reason = " ".join(str(error).split())[:200]
        raise ResultsError(f"{path} cannot be read: {reason}") from None
    return effects(result, ranges, metric)
