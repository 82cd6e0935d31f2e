"""The metric tables of `Results.summary` and `Results.overview`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.display import Renderable, format_notes
from sengu.experiments.commands.run.data_frames import add_swept_columns
from sengu.experiments.figures.metrics_table import metrics_table
from sengu.experiments.results.metrics import (
    DETECTION_TIME,
    DOWNTIME,
    FAILOVERS_FALSE,
    REPORTED_COUNTERS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import INCIDENT
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.summary_table import render_summary
from sengu.experiments.study.analysis.metric_table import render_metrics
from sengu.experiments.study.analysis.sweep.metrics import add_sweep_metrics, read_sweep_points
from sengu.experiments.study.result import StudyResult

if TYPE_CHECKING:
    import pandas as pd
    from rich.table import Table

_FROM_WHOLE_YEARS: Final = (
    "These numbers come from whole simulated years, which can miss rare faults. The estimates "
    "that the results display are more precise; their .frame has them."
)


class Summary(Renderable):
    """All metrics of the designs, as `sengu run --all` prints them.

    Attributes:
        designs: a summary for each design and profile; its ``numbers`` map metric names to
            ``Interval`` objects.
        notes: the warnings of the results.
    """

    def __init__(
        self,
        designs: list[DesignSummary],
        notes: Sequence[str] = (),
        *,
        is_beside_model: bool = False,
    ) -> None:
        self.designs = designs
        self._is_beside_model = is_beside_model
        self.notes = tuple(notes)

    @property
    def frame(self) -> pd.DataFrame:
        """A data frame with one row per metric and its 95 % confidence interval.

        Columns: design, profile, runs (successful ones), period (year or run), metric (such as
        ``downtime_min_per_year``), estimate, low, high, events, thin (too few events for a
        reliable mean), p_any_high (if no event was seen, the upper bound on the share of periods
        with an event), text, and any swept parameters (durations in s).
        """
        values = {summary.design: summary.swept_values for summary in self.designs}
        return add_swept_columns(metrics_table(self.designs), values)

    def of(self, design: str, profile: str | None = None) -> DesignSummary:
        """Return the summary of one design and profile; raises ValueError if there is none."""
        for summary in self.designs:
            if summary.design == design and profile in (None, summary.profile):
                return summary
        names = ", ".join(dict.fromkeys(summary.design for summary in self.designs))
        profile_note = "" if profile is None else f" under '{str(profile)[:60]}'"
        raise ArgumentError(
            "", f"no design '{str(design)[:60]}'{profile_note}; choose from {names}"
        )

    def parts(self) -> Iterable[Table | str]:
        source = [_FROM_WHOLE_YEARS] if self._is_beside_model else []
        return [*source, render_summary(self.designs), *format_notes(self.notes)]

    def __repr__(self) -> str:
        return f"<summary of {', '.join(summary.design for summary in self.designs)}>"


class Overview(Summary):
    """The main metrics with one row per design, in the table of `sengu compare`."""

    def parts(self) -> Iterable[Table | str]:
        points = self._list_rows()
        optional = (DETECTION_TIME, *REPORTED_COUNTERS)
        seen = [metric for metric in optional if _is_seen(metric, points)]
        metrics = [DOWNTIME, *seen, FAILOVERS_FALSE, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST]

        for profile in dict.fromkeys(summary.profile for summary in points):
            rows = [summary for summary in points if summary.profile == profile]
            sample_sizes = sorted({row.runs for row in rows})
            runs = "/".join(str(size) for size in sample_sizes)
            unit = "incidents" if rows[0].observation == INCIDENT else "runs"
            title = f"under {profile}, {runs} {unit} per point"
            yield render_metrics(rows, metrics, title, ["", *(row.design for row in rows)])

    def _list_rows(self) -> list[DesignSummary]:
        return self.designs


def _is_seen(metric: Metric, summaries: Sequence[DesignSummary]) -> bool:
    """Return whether a metric's estimate is not 0 for some design."""
    return any(float(summary.estimate(metric) or 0) for summary in summaries)


class StudyOverview(Overview):
    """An overview that simulates whole years only when ``designs`` or ``frame`` needs them."""

    def __init__(self, stored: StudyResult) -> None:
        self._stored = stored
        self.notes = ()

    def _list_rows(self) -> list[DesignSummary]:
        return read_sweep_points(self._stored)

    @cached_property
    def designs(self) -> list[DesignSummary]:  # type: ignore[override]
        """The summaries of whole years; a metric that they lack is taken from the printed rows."""
        summaries = add_sweep_metrics(self._stored, self._stored.simulate_years().summaries)
        printed_numbers = {row.point: row.numbers for row in self._list_rows()}
        return [
            replace(summary, numbers={**printed_numbers[summary.point], **summary.numbers})
            for summary in summaries
        ]
