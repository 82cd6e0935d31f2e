"""The result of a complete study, loaded lazily from its directory."""

from __future__ import annotations

import shutil
import weakref
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from tempfile import mkdtemp
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.results.checksums import COMPLETE, digest
from sengu.experiments.results.estimates import uptime_numbers
from sengu.experiments.results.metrics import DOWNTIME, LONG_SPLIT_BRAIN_S
from sengu.experiments.results.parquet import count_rows, iter_batches, read_columns, read_tables
from sengu.experiments.results.summary import summarise_stored
from sengu.experiments.results.tables import Tables
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.rare_causes import account_for_rare_causes
from sengu.experiments.study.spec_json import (
    SPEC,
    Document,
    describe_changes,
    study_from_document,
    study_to_document,
)
from sengu.experiments.study.storage import (
    count_failed_runs,
    read_document,
    read_json_object,
    read_stopping_outcome,
)
from sengu.experiments.study.version import program_version
from sengu.experiments.study.version_check import verify_complete_study

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates
    from sengu.experiments.study.analysis.whole_years import WholeYears
    from sengu.experiments.study.failover_outages import FailoverOutages
    from sengu.experiments.study.plan import Study, StudyPoint
    from sengu.experiments.study.stopping import Stopping

_PROVENANCE: Final = ("version", "source", "seed", "years", "horizon_s", "engine")


class FailedRun(NamedTuple):
    """The name of a run (``design/profile/replication``) and the last line of its traceback."""

    name: str
    reason: str


class Scratch:
    """A temporary directory that is removed when this object is garbage collected."""

    def __init__(self) -> None:
        self.path = Path(mkdtemp(prefix="sengu-"))
        self._removal = weakref.finalize(self, shutil.rmtree, self.path, ignore_errors=True)


class StudyResult:
    """The tables of a complete study, the number of its failed runs, and its annual estimates.

    Attributes:
        scratch: the temporary directory of an unsaved study, removed with this object.
        long_split_brain_s: the threshold of the split-brain risk in the estimates; set it first.
        short_runs: a small study of the same points, which measures the load without whole years.
        effects: the table of a sensitivity analysis that was just run.
        current: for a sweep that was just run, each parameter's unchanged value, if it is swept.
        outages: the outage per failover of such a sweep.
    """

    long_split_brain_s = LONG_SPLIT_BRAIN_S
    short_runs: StudyResult | None = None
    effects: pd.DataFrame | None = None
    current: Mapping[str, str] = MappingProxyType({})
    outages: FailoverOutages | None = None

    def __init__(self, directory: Path, failed: int, scratch: Scratch | None = None) -> None:
        self.directory = directory
        self.failed = failed
        self.scratch = scratch

    @property
    def has_years(self) -> bool:
        """Whether the whole years have been simulated."""
        return True

    @property
    def load_runs(self) -> StudyResult | None:
        """The runs that have measured the load on each instance, if any."""
        return self if self.has_years else self.short_runs

    @cached_property
    def document(self) -> Document:
        """The contents of ``spec.json``."""
        return read_document(self.directory)

    @cached_property
    def study(self) -> Study | None:
        """The study, or None if this version cannot read its designs."""
        try:
            return study_from_document(self.document, self.directory)
        except StudyRefused:
            return None

    @property
    def points(self) -> tuple[StudyPoint, ...]:
        """The points of the study; none if this version cannot read them."""
        return () if self.study is None else self.study.points

    @cached_property
    def estimates(self) -> AnnualEstimates:
        """The estimates to print, by the study's method. It may be set."""
        from sengu.experiments.study.annual_tables import estimate_study

        return estimate_study(self, self.directory)

    @cached_property
    def whole_years(self) -> WholeYears:
        """The estimates of the tables, whatever the method."""
        from sengu.experiments.study.analysis.whole_years import WholeYears

        # A copy, since a reference cycle through this object would delay the removal of `scratch`.
        tables = StudyResult(self.directory, self.failed)
        tables.long_split_brain_s = self.long_split_brain_s
        tables.estimates = tables.whole_years = WholeYears(tables)
        return tables.whole_years

    def describe_methods(self) -> list[str]:
        """Say why whole years replace or contradict the model, and name any other version."""
        return [*self.estimates.describe_method(self), *self.describe_version()]

    def describe_version(self) -> list[str]:
        """Say which other version of sengu computed the estimates; nothing if this one did."""
        versions = self.estimates.versions if self.estimates.totals else [self.document["version"]]
        if not (others := {*map(str, versions)} - {program_version()}):
            return []
        return [
            f"These figures were computed by sengu {' and '.join(sorted(others))}, and may differ "
            "in this version. To compute them again, repeat the study with --out NEW_DIRECTORY."
        ]

    def annual_json(self, **more: object) -> dict[str, object]:
        """Return the key ``annual`` of a JSON document; nothing for a study of whole years."""
        if not (summaries := self.estimates.to_json()):
            return {}
        for note in self.describe_version():
            more["version_note"] = note
        notes = [*self.estimates.describe_method(self)]
        return {"annual": {"summaries": summaries, "notes": notes, **more}}

    @cached_property
    def stopping(self) -> Stopping | None:
        """The outcome of the stopping rule; None for a study without one."""
        return read_stopping_outcome(self.directory)

    @cached_property
    def tables(self) -> Tables:
        """All tables, in memory."""
        return read_tables(self.directory)

    def load_columns(self, name: str, columns: Sequence[str]) -> pd.DataFrame:
        """Load some columns of one table."""
        return read_columns(self.directory, name, columns)

    def summaries(self) -> list[DesignSummary]:
        """Return the summary of each point; see `read_summaries`."""
        return read_summaries(self.directory, self.long_split_brain_s)

    def first_failure(self) -> FailedRun | None:
        """Return the first failed run in table order, if any."""
        names = ("design", "profile", "replication", "status", "error")
        for rows in iter_batches(self.directory, "runs", names):
            if "failed" in (statuses := rows["status"].to_pylist()):
                return failed_run(rows.to_pylist()[statuses.index("failed")])
        return None


class DeferredResult(StudyResult):
    """An unsaved study whose whole years are simulated only when something needs them."""

    def __init__(self, study: Study, simulate: Callable[[], StudyResult]) -> None:
        self.study, self._simulate, self.stopping = study, simulate, None
        self.document = study_to_document(study)

    @property
    def has_years(self) -> bool:
        return "directory" in vars(self)

    def __getattr__(self, name: str) -> Any:
        if name not in ("directory", "failed", "scratch"):
            raise AttributeError(name)
        years = self._simulate()
        super().__init__(years.directory, years.failed, years.scratch)
        return getattr(self, name)


def read_summaries(
    directory: Path, long_split_brain_s: float = LONG_SPLIT_BRAIN_S
) -> list[DesignSummary]:
    """Return the summary of each point of a study, reading one point at a time.

    Means from incident mode replace the means from whole years. A summary is marked if it has too
    few years for a rare cause.
    """
    stopping = read_stopping_outcome(directory)
    overrides: dict[tuple[str, str], dict[str, Interval]] = {}
    excess: dict[tuple[str, str], dict[tuple[str, str], Interval]] = {}
    if stopping is not None:
        for mean in stopping.means:
            numbers = overrides.setdefault((mean.design, mean.profile), {})
            metric = stopping.metric(mean.metric)
            numbers[metric.number] = mean.interval
            if mean.excess is not None:
                excess[mean.design, mean.profile] = {(metric.number, mean.best): mean.excess}
            if metric == DOWNTIME:
                numbers |= uptime_numbers(mean.interval)
    summaries = (
        replace(
            summary,
            numbers={**summary.numbers, **overrides.get(summary.point, {})},
            paired_excess=excess.get(summary.point, {}),
        )
        for summary in summarise_stored(directory, long_split_brain_s)
    )
    return account_for_rare_causes(summaries, read_document(directory))


def load_if_complete(directory: Path, study: Study) -> StudyResult | None:
    """Return the stored result if ``directory`` contains this study in full, else None.

    A study that was ended early, by a time limit or ``--as-is``, does not count as complete,
    because it may get further this time. Raises StudyRefused if its files are damaged, or this
    version of sengu gives different results.
    """
    failed = count_failed_runs(directory)
    if failed is None or describe_changes(read_document(directory), study, directory):
        return None
    stopping = read_stopping_outcome(directory)
    if stopping is not None and stopping.limit == "time":
        return None
    years = study.replications if stopping is None else stopping.looks[-1].years
    stored_runs = count_rows(directory, "runs")
    if stored_runs != years * len(study.points):
        return None
    verify_complete_study(directory, study, stored_runs)
    return StudyResult(directory, failed)


def failed_run(row: Mapping[str, object]) -> FailedRun:
    """Return the name and reason of a failed run from its row of ``runs``."""
    name = f"{row['design']}/{row['profile']}/{row['replication']}"
    return FailedRun(name, str(row["error"]).strip().splitlines()[-1])


def read_provenance(result: StudyResult) -> dict[str, Any]:
    """Return the data that identifies a study, so that a reported figure can be traced to it.

    The data consists of sengu's version and source hash, the seed, years, horizon, engine and
    points. ``spec`` is the SHA-256 of ``spec.json``; studies with the same hash have the same
    tables. ``years`` is the largest number of years of any point, and ``stopping`` is present if a
    goal determined that number.
    """
    document = read_document(result.directory)
    identity: dict[str, Any] = {name: document.get(name) for name in _PROVENANCE}
    identity["spec"] = digest((result.directory / SPEC).read_bytes())
    names = ("design", "profile")
    identity["points"] = [{name: point[name] for name in names} for point in document["points"]]
    # For a study that was ended early, 0.1.0 reported the requested years; stay compatible.
    if result.stopping is not None or identity["version"] != "0.1.0":
        identity["years"] = read_json_object(result.directory / COMPLETE)["years"]
    if result.stopping is not None:
        identity["stopping"] = result.stopping.to_json()
    return identity
