"""Read the selected part of a stored study for plotting, one column at a time."""

from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any

lazy import pandas as pd

from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.plot_options import PlotOptions
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.figures.sample_text import describe_study
lazy from sengu.experiments.results.parquet import read_columns
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.study.stopping import Stopping


class StoredStudy:
    """A complete study, restricted to a selection.

    Raises NotDrawable if the study lacks a selected name.
    """

    def __init__(self, result: StudyResult, choice: PlotOptions) -> None:
        self.result = result
        self.choice = choice
        self.document = result.document

        self._require_known("design", choice.designs)
        if choice.profile is not None:
            self._require_known("profile", [choice.profile])

    def _list_names(self, kind: str) -> list[str]:
        """Return the distinct names of the study's points; ``kind`` is "design" or "profile"."""
        return list(dict.fromkeys(str(point[kind]) for point in self.document["points"]))

    def _require_known(self, kind: str, chosen: Sequence[str]) -> None:
        available = self._list_names(kind)
        for name in chosen:
            if name not in available:
                listed = ", ".join(available)
                place = f"{self.directory}: " if self.result.has_years else ""
                raise NotDrawable(f"{place}no {kind} '{name[:60]}'; available: {listed}")

    @property
    def directory(self) -> Path:
        """The directory with the whole years, which the command has simulated."""
        assert self.result.stored_years is not None
        return self.result.stored_years.directory

    @property
    def seed(self) -> int:
        """The seed of the study."""
        return int(self.document["seed"])

    def select(self, table: pd.DataFrame) -> pd.DataFrame:
        """Return the rows of the selected profile and designs, in the order of the selection."""
        if self.choice.profile is not None:
            table = table[table["profile"] == self.choice.profile]
        if not self.choice.designs:
            return table.reset_index(drop=True)
        parts = [table[table["design"] == design] for design in self.choice.designs]
        return pd.concat(parts, ignore_index=True)

    def table(self, name: str, columns: Sequence[str]) -> pd.DataFrame:
        """Return the selected rows of a table, with design, profile and the given columns."""
        return self.select(read_columns(self.directory, name, ["design", "profile", *columns]))

    def runs(self, *columns: str) -> pd.DataFrame:
        """Return the finished runs, with replication, status, horizon_s and the given columns."""
        runs = self.table("runs", ["replication", "status", "horizon_s", *columns])
        finished = runs[runs["status"] == "ok"].reset_index(drop=True)
        if finished.empty:
            raise NotDrawable(f"{self.directory}: no selected run finished")
        return finished

    @cached_property
    def sample(self) -> str:
        """A description of the sample, for the footnote."""
        return describe_study(self.finished_summaries, self.seed)

    @cached_property
    def summaries(self) -> list[DesignSummary]:
        """The summaries of all points."""
        return self.result.estimates.summaries

    @property
    def selected_summaries(self) -> list[DesignSummary]:
        """The summaries of the selected designs under the selected profile."""
        summaries = list(self.summaries)
        if self.choice.designs:
            summaries = [summary for summary in summaries if summary.design in self.choice.designs]
        if self.choice.profile is not None:
            summaries = [summary for summary in summaries if summary.profile == self.choice.profile]
        return summaries

    @property
    def stopping(self) -> Stopping | None:
        """The outcome of the study's stopping rule, if it has one."""
        return self.result.stopping

    @property
    def finished_summaries(self) -> list[DesignSummary]:
        """The selected summaries that have finished runs, in the order of the selection."""
        finished = [summary for summary in self.selected_summaries if summary.numbers]
        if not finished:
            raise NotDrawable(f"{self.directory}: no selected run finished")

        if self.choice.designs:
            finished.sort(key=lambda summary: self.choice.designs.index(summary.design))
        return finished

    def require_single_profile(self) -> None:
        """Raise NotDrawable if there are several profiles, and none is selected."""
        names = self._list_names("profile")
        if self.choice.profile is None and len(names) > 1:
            raise NotDrawable(f"the study has several profiles; choose {' or '.join(names)}")


def count_hosts(document: Mapping[str, Any]) -> dict[str, int]:
    """Return the number of hosts of each design, from a study's ``spec.json``."""
    designs = document["designs"]
    return {
        str(point["design"]): len(designs[point["design-spec"]]["hosts"])
        for point in document["points"]
    }
