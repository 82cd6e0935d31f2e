"""The tables and incidents of a study's whole years, which are simulated on first use."""

from collections.abc import Mapping
from functools import cached_property
from pathlib import Path
from typing import Any, Union

lazy import pandas as pd

from sengu.experiments.api.arguments import (
    ArgumentError,
    expose_to_python,
    read_choice,
    read_integer,
)
from sengu.experiments.commands.run.annual_frames import AnnualFrames
from sengu.experiments.commands.run.data_frames import (
    add_swept_columns,
    convert_tables,
    tabulate_drawn_years,
)
from sengu.experiments.estimate.analysis.periods import (
    PERIODS,
    split_by_period,
)
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.results.metrics import CLASS_DOWN
from sengu.experiments.study.stored_years import StoredYears
from sengu.models.base.unlisted import unlisted
lazy from sengu.experiments.commands.incidents.question import replay, shrink
lazy from sengu.experiments.commands.incidents.replaying import Replay
lazy from sengu.experiments.commands.incidents.shrinking import Shrunk
lazy from sengu.experiments.results.tables import Tables

IncidentLike = Union[str, int, Mapping[str, Any], "pd.Series", "pd.DataFrame"]
"""A reference to an incident: its id, its rank among the worst, or its row."""


@unlisted("directory", "failed")
class YearTables(AnnualFrames):
    """The members of `Results` that need whole years."""

    def _estimate_from_years(self) -> StudyResult:
        """Return the result of the whole years; a study that lacks them simulates them once."""
        years = self._source.years if isinstance(self._source, StudyResult) else self._source
        return StudyResult.from_years(years, self._context)

    def _simulate_years(self) -> StoredYears:
        return self._estimate_from_years().simulate_years().stored

    @property
    def directory(self) -> Path:
        """The location of the tables; a temporary directory is removed with this object."""
        return self._simulate_years().directory

    @property
    def failed(self) -> int:
        """The number of failed runs. They appear in ``tables.runs`` and are otherwise ignored."""
        return self._simulate_years().failed

    @cached_property
    def tables(self) -> Tables:
        """The tables as data frames: ``tables.runs``, ``tables.incidents`` and others.

        ``help(results.tables)`` explains every column. Numbers are plain ``float64`` and ``int64``.
        In a sweep, each table has a column per varied parameter (durations in s). For monthly
        figures, use ``tables.incidents.groupby("month")`` or `by`.
        """
        return convert_tables(self._simulate_years().tables, self._values)

    @cached_property
    def years(self) -> pd.DataFrame:
        """A row for each year behind the printed percentiles, for your own histogram.

        Columns: design, profile, method, total_downtime_s, split_brain_s, writes_lost, and swept
        parameters. The method is "drawn" (from the annual model's sample of incidents) or
        "simulated" (whole years). Drawn years reuse those incidents, so their number says nothing
        about precision; take confidence intervals from `frame`.
        """
        if totals := self._stored.estimates.totals:
            return add_swept_columns(tabulate_drawn_years(totals), self._values)
        simulated = self.by("year").assign(method="simulated")
        return simulated.drop(columns=["replication", "year", CLASS_DOWN.column])

    def by(self, period: str = "month") -> pd.DataFrame:
        """Return the harm in each month, including months without an incident.

        Columns: design, profile, replication, month (within its run, from 1), class_down_s,
        split_brain_s, writes_lost, total_downtime_s, and swept parameters.

        Args:
            period: year, quarter, month, week or day. A month is a twelfth of a year. An incomplete
                period at the end of a run is ignored.

        Raises ValueError if the period is unknown or longer than the runs.
        """
        period = read_choice("period", period, list(PERIODS))
        periods = split_by_period(self.tables.runs, self.tables.incidents, period)
        if periods.empty:
            raise ArgumentError("period", f"no run is as long as a {period}")
        return add_swept_columns(periods, self._values)

    def incidents(self, worst: int | None = None, *, by: str = "total_downtime_s") -> pd.DataFrame:
        """Return the incidents, worst first.

        Args:
            worst: the number of incidents; by default all.
            by: the column of ``tables.incidents`` to sort by, such as ``writes_lost``.
                Incidents with 0 in that column are omitted.

        Raises ValueError for an unknown column.
        """
        table = self.tables.incidents
        numeric_columns = [str(name) for name in table.select_dtypes("number").columns]
        if by not in numeric_columns:
            choices = ", ".join(numeric_columns)
            raise ArgumentError("by", f"expected one of {choices}; got '{str(by)[:60]}'")

        harmful = table[table[by] > 0].sort_values(by, ascending=False, kind="stable")
        if worst is not None:
            harmful = harmful.head(read_integer("worst", worst, 1))
        return harmful.reset_index(drop=True)

    @expose_to_python
    def replay(self, incident: IncidentLike = 0) -> Replay:
        """Replay the events of an incident; see :func:`sengu.replay`.

        Args:
            incident: its id, its row of ``tables.incidents``, or its index in :meth:`incidents`
                (0 is the worst).
        """
        return replay(self.directory, self._resolve_incident_id(incident))

    @expose_to_python
    def shrink(self, incident: IncidentLike = 0, *, keep: str | None = None) -> Shrunk:
        """Find the fewest faults that still cause an incident, specified as in :meth:`replay`.

        See :func:`sengu.shrink`.
        """
        return shrink(self.directory, self._resolve_incident_id(incident), keep=keep)

    def _resolve_incident_id(self, incident: IncidentLike) -> str:
        """Return the id of an incident, or of the first of several."""
        if isinstance(incident, str):
            return incident

        if hasattr(incident, "__index__"):  # An integer, including those of NumPy.
            worst_first = self.incidents()["id"]
            rank = read_integer("incident", incident, 0, len(worst_first) - 1)
            return str(worst_first[rank])

        ids = incident["id"]  # A row has one id, and a data frame a column of them.
        return ids if isinstance(ids, str) else str(ids.iloc[0])
