"""The result of `sengu explain`: incidents as text, JSON, a figure and a post-mortem."""

from __future__ import annotations

import csv
import warnings
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import UTC
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.api.answer import Rows, protect_cell
from sengu.experiments.api.argument_types import DesignLike
from sengu.experiments.api.arguments import ArgumentError, read_integer
from sengu.experiments.api.configs import draft
from sengu.experiments.api.designs import Design
from sengu.experiments.api.display import format_notes
from sengu.experiments.api.outputs import MANIFEST
from sengu.experiments.api.progress import print_status
from sengu.experiments.commands.explain.causes import format_host
from sengu.experiments.commands.explain.incident_report import IncidentReport, format_rows, to_utc
from sengu.experiments.commands.explain.incidents import Incident, IncidentFinder
from sengu.experiments.commands.explain.inferred_design import adapt_design, find_missing_managers
from sengu.experiments.commands.explain.local_time import LOCAL_TIME, LocalTime, make_local_time
from sengu.experiments.commands.explain.log_files import is_log
from sengu.experiments.commands.explain.log_merge import Logs, read_logs
from sengu.experiments.commands.explain.observed import NO_ERRORS_CAVEAT, select_notable_rows
from sengu.experiments.commands.explain.primaries import find_primary_at
from sengu.experiments.commands.explain.simulation_check import check_by_simulation
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.config_files.assembly.reading import ForeignFileError
from sengu.experiments.config_files.base.errors import SpecError
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_elapsed
from sengu.models.base.overwrite_guard import protect_input

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

    from sengu.experiments.figures.picture import Picture

_MAX_TRIALS: Final = 10_000
_MAX_INCIDENTS: Final = 20
"""The maximum number of incidents in a report; the longest are selected."""

_LARGE_BYTES: Final = 200_000_000
"""Heuristic: the size above which a status line is printed while a log is read."""


def explain_files(
    files: Sequence[str | Path],
    design: DesignLike | None,
    zone: str | None,
    trials: int,
    seed: int,
    on_read: Callable[[Path], object],
) -> Explanation:
    """Analyse the logs among ``files``; without ``design``, build one from the other files."""
    trials, seed = read_integer("trials", trials, 1, _MAX_TRIALS), read_integer("seed", seed)
    paths, configs = _separate_logs(files)
    if not paths:
        raise ArgumentError("", "none of these files is a log")

    def announce(path: Path) -> None:
        if path.stat().st_size > _LARGE_BYTES:
            print_status(f"reading {path}")
        on_read(path)

    logs = read_logs(paths, announce)
    loaded, design_note = None if design is None else Design.of(design), ""
    if loaded is None and configs:
        loaded, design_note = _draft_design(configs)
        if loaded is not None and (missing := find_missing_managers(loaded, logs)):
            loaded, design_note = None, f"the files for {join_words(missing)} are missing"
    design_note = design_note and f"the configuration files were not used: {design_note}"
    return Explanation(
        logs, loaded, design_note, trials=trials, seed=seed, clock=make_local_time(zone)
    )


def _separate_logs(files: Iterable[str | Path]) -> tuple[list[Path], list[Path]]:
    """Return the logs, and the files that may be configuration."""
    logs, other_files = list[Path](), list[Path]()
    for argument in map(Path, files):
        for path in (
            sorted(filter(Path.is_file, argument.rglob("*"))) if argument.is_dir() else [argument]
        ):
            if is_log(path):
                protect_input(path)
                logs.append(path)
            elif path.name != MANIFEST:
                other_files.append(path)
    return list(dict.fromkeys(logs)), list(dict.fromkeys(other_files))


def _draft_design(configs: Sequence[Path]) -> tuple[Design | None, str]:
    """Return the design that the files describe, or None and an error message."""
    from sengu.experiments.api.designs import design, parse_design

    if len(configs) == 1:
        try:
            return design(str(configs[0])), ""
        except SpecError:
            pass
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            drafted = parse_design(draft(*configs), name="your configuration files")
            return drafted.require_service(), ""
    except ForeignFileError:  # an unrelated file among the logs
        return None, ""
    except SpecError as error:
        return None, str(error)


class Explanation(Rows):
    """The outages found in a set of logs.

    Attributes:
        incidents: the incidents that affected writes, or may have done so, in time order.
        other_faults: the incidents that affected only servers on which writes do not depend.
        design: the design that hypotheses were simulated on; None without configuration.
        notes: notes on clock skew, and on files and lines that were ignored.
        logs: the merged logs.
    """

    def __init__(
        self,
        logs: Logs,
        design: Design | None,
        why_not: str = "",
        *,
        trials: int,
        seed: int,
        clock: LocalTime = LOCAL_TIME,
    ) -> None:
        """Find the incidents; if ``design`` is None, ``why_not`` may give the reason."""
        self.logs, self.design = logs, design
        self._clock = clock = LocalTime(UTC, named=False) if logs.zoneless else clock
        self._finder = finder = IncidentFinder(logs)

        def report(incident: Incident) -> IncidentReport:
            if design is not None and incident.affects_writes:
                primary = find_primary_at(finder.tenures, incident.window[0])
                adapted = adapt_design(design, logs, finder.peers, primary, incident.window[0])
                incident = check_by_simulation(incident, adapted, seed)
            return IncidentReport(incident, finder, trials, seed, clock)

        incidents = sorted(
            finder.incidents(), key=lambda incident: (not incident.affects_writes, -incident.down_s)
        )
        reports = [
            *map(report, sorted(incidents[:_MAX_INCIDENTS], key=lambda incident: incident.window))
        ]
        self.incidents = [report for report in reports if report.incident.affects_writes]
        self.other_faults = [report for report in reports if not report.incident.affects_writes]
        self.notes = (
            *_list_clock_notes(logs),
            *self._list_input_notes(len(incidents) - len(reports), why_not),
        )

    def _list_input_notes(self, omitted: int, design_note: str) -> Iterator[str]:
        finder, clock = self._finder, self._clock
        for periods, reason in (
            (finder.start_up_errors, "the cluster was starting"),
            (finder.unrelated_errors, "nothing links the errors to a data store"),
        ):
            if lasting := [period for period in periods if period.end_s > period.start_s]:
                start_s, end_s, runs = max(
                    lasting, key=lambda period: period.end_s - period.start_s
                )
                when = f"{clock.format_date(start_s)}, {clock.time(start_s)} to {clock.time(end_s)}"
                yield f"client errors ({when}, {runs[0].first}) are not counted: {reason}"
        for reason, files in self.logs.left_out.items():
            suffix = f" and {pluralise(len(files) - 1, 'other file')}" if len(files) > 1 else ""
            yield f"{files[0]}{suffix} left out: {reason}"
        if omitted:
            yield f"{pluralise(omitted, 'shorter incident')} not shown"
        if design_note:
            yield design_note
        elif self.incidents and self.design is None:
            yield "add configuration files or --design to simulate the hypotheses and get advice"

    @property
    def worst(self) -> IncidentReport | None:
        """The incident with the longest observed outage."""
        return max(self.incidents, key=lambda report: report.incident.down_s, default=None)

    @property
    def outages(self) -> list[Outage]:
        """The incidents as input for `sengu learn`."""
        return [report.outage for report in self.incidents]

    def csv(self) -> str:
        """Return the outages as a table for `sengu learn`."""
        rows = [("start", "end", "what", "where")]
        rows += [
            (str(outage.start), str(outage.end), outage.what, outage.where)
            for outage in self.outages
        ]
        text = StringIO()
        csv.writer(text, lineterminator="\n").writerows(map(protect_cell, row) for row in rows)
        return text.getvalue()

    @property
    def has_files(self) -> bool:
        """Whether there is an incident to write to the output files."""
        return bool(self.incidents)

    @property
    def rows(self) -> list[dict[str, Any]]:
        """One row for each incident."""
        return [report.row() for report in self.incidents]

    def json(self) -> object:
        """Return the worst incident at the top level, and a list of all incidents."""
        worst = self.worst.row() if self.worst else {}
        others = [report.row() for report in self.other_faults]
        return worst | {"incidents": self.rows, "other_faults": others, "notes": list(self.notes)}

    @property
    def events(self) -> pd.DataFrame:
        """One row for each recognised log line.

        The columns are time, host, program, event, means (the event's meaning), file and line.
        """
        import pandas as pd

        rows = [
            (to_utc(at_s), host, program, line.event, line.means, *position)
            for at_s, _, host, program, line, _, position in self.logs.events
        ]
        columns = ["time", "host", "program", "event", "means", "file", "line"]
        return pd.DataFrame(rows, columns=columns)

    def figure(
        self,
        incident: int | None = None,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the timeline of the incident with this index (default: the worst incident).

        The other arguments are as in :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.commands.explain.timeline import draw_incident
        from sengu.experiments.figures.picture import make_target

        report = self._select_report(incident)
        return draw_incident(
            report.incident,
            report.impact().partition(" (")[0],
            self._clock,
            make_target(ax, size, subtitle, footnote, title),
        )

    def post_mortem(self, incident: int | None = None) -> str:
        """Return the post-mortem of the incident with this index (default: the worst)."""
        from sengu.experiments.commands.explain.post_mortem import render_post_mortem

        report = self._select_report(incident)
        return render_post_mortem(
            report, self._clock.format_date(report.incident.start_s), self.notes
        )

    def _select_report(self, incident: int | None) -> IncidentReport:
        if (worst := self.worst) is None:
            raise ArgumentError("", "these logs show no outage")
        if incident is None:
            return worst
        return self.incidents[read_integer("incident", incident, 0, len(self.incidents) - 1)]

    def parts(self) -> Iterable[str]:
        """Yield the paragraphs of the report, with the worst incident first."""
        for report in sorted(self.incidents, key=lambda report: -report.incident.down_s):
            yield from (*report.parts(), "")
        for report in self.other_faults:
            yield from (report.headline(),) if self.incidents else (*report.parts(), "")
        if not self.incidents and not self.other_faults:
            yield f"These logs show no outage. {NO_ERRORS_CAVEAT}"
            yield from format_rows(
                select_notable_rows(self.logs.events, self._finder.peers, self._clock)
            )
            if not self.logs.events:
                yield "No server log line was recognised. For a list of outages: sengu learn FILE"
        yield from format_notes(self.notes)

    def __repr__(self) -> str:
        return f"<{len(self.incidents)} incidents in {self.logs.size_bytes / 1e6:.0f} MB of logs>"


def _list_clock_notes(logs: Logs) -> Iterator[str]:
    clocks = logs.clocks
    if logs.zones:
        label, zone_s = next(iter(logs.zones.items()))
        yield f"timestamps without a zone, as in {label}, are read as UTC{zone_s / 3600:+g}"
    for host, ahead_s in clocks.ahead_s.items():
        skew = f"{format_elapsed(abs(ahead_s))} {'ahead of' if ahead_s > 0 else 'behind'}"
        yield f"the clock of {host} was {skew} the majority; its times are corrected"
    if clocks.uncertain:
        yield (
            f"the order of lines is uncertain for {join_words(sorted(clocks.uncertain))}: another "
            "host logs the same event at a different time, but there is not enough evidence to "
            "correct the clock"
        )
    hosts = {source.host for source in logs.activity}
    unchecked = (
        hosts - clocks.uncertain - (clocks.verified[0] if len(clocks.verified[0]) > 1 else set())
    )
    if len(hosts) > 1 and unchecked:
        names = join_words(sorted(map(format_host, unchecked)))
        yield f"no shared event confirms the clock of {names}; its timestamps are not corrected"
