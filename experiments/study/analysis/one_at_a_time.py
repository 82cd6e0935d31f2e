"""One-at-a-time sensitivity: what each value changes if it alone goes to the ends of its range.

All points are simulated in the same years: first the design as it is, then each path at its two
ends. It says nothing about two values together.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    FAILOVERS_FALSE,
    FAILOVERS_MISSED,
    FAILOVERS_NEEDLESS,
    PAGES,
    SPLIT_BRAIN,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.schema import ResultsError
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.analysis.paired_comparison import difference_between
from sengu.experiments.study.analysis.ranges import Range
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.result import StudyResult

AS_IT_IS: Final = "as it is"

SENSITIVITY: Final = "sensitivity.csv"
"""The file with the table, beside those of its study."""

MEASURES: Final[dict[str, Metric]] = {
    "downtime": DOWNTIME,
    "split-brain": SPLIT_BRAIN,
    "writes-lost": WRITES_LOST,
    "false-failovers": FAILOVERS_FALSE,
    "missed-failovers": FAILOVERS_MISSED,
    "needless-failovers": FAILOVERS_NEEDLESS,
    "pages": PAGES,
}
"""Metrics by the words for them."""


def yearly_words(metric: str) -> str:
    """A metric with its unit, for a heading: ``downtime, min a year``."""
    unit = MEASURES[metric].unit
    return f"{metric}{f',{unit}' if unit else ''} a year"


def end_points(ranges: Sequence[Range]) -> list[tuple[str, str | None]]:
    """The points of the study: their names, and what each sets (None: nothing)."""
    ends = [
        (f"{one.path}={value}", f"{one.path}={value}")
        for one in ranges
        for value in (one.low, one.high)
    ]
    return [(AS_IT_IS, None), *ends]


def yearly_values(runs: pd.DataFrame, metric: str) -> pd.DataFrame:
    """The finished runs, with the metric of a year in the column ``value``."""
    finished, measure = runs[runs["status"] == "ok"], MEASURES[metric]
    years = finished["horizon_s"].astype(float) / YEAR_S
    values = finished[measure.column].astype(float) / measure.scale / years
    return finished.assign(value=values)


class End(NamedTuple):
    """One end of a range: its value, the mean a year with it, and how much more that is.

    ``more``: than as it is, in the same years, as a comparison has it.
    """

    value: str
    mean: Interval
    more: Interval


class Effect(NamedTuple):
    """The effect of one value at the two ends of its range.

    ``number``: the name of the mean in a summary; ``base``: that mean as it is.
    """

    parameter: str
    number: str
    base: Interval
    low: End
    high: End

    @property
    def width(self) -> float:
        """From the least mean to the greatest, the one as it is among them."""
        means = [self.base.estimate, self.low.mean.estimate, self.high.mean.estimate]
        return max(means) - min(means)


def runs_of(result: StudyResult, metric: str) -> pd.DataFrame:
    """Return the columns of a study's runs that `effects_among` needs."""
    columns = ("design", "profile", "replication", "status", "horizon_s", MEASURES[metric].column)
    return result.only("runs", columns).runs


def effects(result: StudyResult, ranges: Sequence[Range], metric: str) -> list[Effect]:
    """Return the effect of each range, the greatest first; those without a run are left out."""
    return effects_among(runs_of(result, metric), result.summaries(), ranges, metric)


def effects_among(
    runs: pd.DataFrame, summaries: Sequence[DesignSummary], ranges: Sequence[Range], metric: str
) -> list[Effect]:
    """The same, of runs and summaries whose designs are called as in `end_points`."""
    measure = MEASURES[metric]
    numbers = {one.design: one.numbers.get(measure.number) for one in summaries}
    base = numbers[AS_IT_IS]
    if base is None:
        return []

    def end(path: str, value: str) -> End | None:
        name = f"{path}={value}"
        mean = numbers.get(name)
        more = difference_between(runs, summaries, measure, name, AS_IT_IS)
        return None if mean is None or more is None else End(value, mean, more)

    found = []
    for one in ranges:
        low, high = end(one.path, one.low), end(one.path, one.high)
        if low is not None and high is not None:
            found.append(Effect(one.path, measure.number, base, low, high))
    return sorted(found, key=lambda effect: -effect.width)


def as_frame(found: Sequence[Effect]) -> pd.DataFrame:
    """A row for each effect: what ``plot_tornado`` wants.

    Columns: parameter, low, high (the two values), metric, base, at_low, at_high (means a year),
    low_less_base and high_less_base (how much more these are). Each number has its 95 % interval in
    two more columns, such as at_low_low and at_low_high.
    """
    import pandas as pd

    rows = []
    for one in found:
        row: dict[str, object] = {"parameter": one.parameter}
        row |= {"low": one.low.value, "high": one.high.value, "metric": one.number}
        numbers = {
            "base": one.base,
            "at_low": one.low.mean,
            "at_high": one.high.mean,
            "low_less_base": one.low.more,
            "high_less_base": one.high.more,
        }
        for name, value in numbers.items():
            row |= {name: value.estimate, f"{name}_low": value.low, f"{name}_high": value.high}
        rows.append(row)
    return pd.DataFrame(rows)


def keep(table: pd.DataFrame, directory: Path, name: str = SENSITIVITY) -> None:
    """Write the table beside those of its study, where ``sengu plot tornado`` finds it."""
    with atomic_write(directory / name) as path:
        table.to_csv(path, index=False)


def kept(directory: Path) -> list[Effect]:
    """The effects that a study was made for; raises ResultsError if it was made for none.

    Its table says what was varied. The numbers are made anew from the runs, so that they are those
    of this version.
    """
    import pandas as pd

    from sengu.experiments.study.result import StudyResult

    path = directory / SENSITIVITY
    if not path.is_file():
        raise ResultsError(f"{directory}: holds no sensitivities: there is no {SENSITIVITY}")
    words = {measure.number: word for word, measure in MEASURES.items()}
    words[CLASS_DOWN.number] = CLASS_DOWN.word
    try:
        table = pd.read_csv(path, dtype=str)
        ranges = [
            Range(str(row["parameter"]), str(row["low"]), str(row["high"]), "")
            for row in table.to_dict("records")
        ]
        metric = words[str(table["metric"].iloc[0])] if ranges else "downtime"
    except (OSError, ValueError, KeyError) as error:
        reason = " ".join(str(error).split())[:200]
        raise ResultsError(f"{path}: cannot be read: {reason}") from None
    return effects(StudyResult(directory, 0), ranges, metric)
