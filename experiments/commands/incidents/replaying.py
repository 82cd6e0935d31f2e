"""Replay an incident event by event, by simulating its run again."""

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

lazy from matplotlib.axes import Axes

from sengu.experiments.api.answer import Answer
from sengu.experiments.commands.incidents.listing import find_incident
from sengu.experiments.commands.incidents.stored_run import (
    extract_faults,
    load_run_config,
    resimulate,
)
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.rows import RunKey, stage_rows
from sengu.experiments.simulation.timeline.record import Timeline
from sengu.experiments.simulation.timeline.timeline import build_timeline
from sengu.experiments.simulation.trials.event_log import as_events
from sengu.models.base.stores.stages import Stage, StageSeconds
from sengu.models.script.blocks import format_script_options
from sengu.sim.recorded_faults import RecordedFault
from sengu.sim.trace import Record
lazy from sengu.experiments.commands.incidents.figure import draw_incident, format_incident_title
lazy from sengu.experiments.commands.incidents.post_mortem import post_mortem
lazy from sengu.experiments.figures.picture import Picture, make_target, to_picture

MARGIN_SHARE: Final = 0.05
"""The margin reported before and after the incident, as a fraction of the incident's duration."""

_TRACE_HEADER: Final = f"{'time_s':>14}  {'entity':<24} event and details"
"""The header line of the trace."""


MAX_LINES: Final = 200
"""The number of events printed without ``--all``; a long incident has thousands."""


@dataclass(frozen=True, repr=False)
class Replay(Answer):
    """An incident, simulated again event by event.

    Attributes:
        incident: the incident's row in the ``incidents`` table, as simulated by this version.
        order: the configuration of the run in which the incident occurred.
        stages: the downtime in seconds, by stage.
        faults: the faults that were active at any time during the incident, by start time.
        records: the trace from shortly before the incident until shortly after it.
        timeline: the lanes and marks of that period.
        start_ns, end_ns: the start and end of the incident, on the kernel's clock.
        difference: how the replay differs from the stored incident; empty if it does not.
        losses_end_ns: the start of the next incident. Writes lost before then are attributed to
            this incident.
    """

    incident: dict[str, Any]
    order: RunConfig
    stages: dict[Stage, float]
    faults: tuple[RecordedFault, ...]
    records: tuple[Record, ...]
    timeline: Timeline
    start_ns: int
    end_ns: int
    difference: str = ""
    losses_end_ns: int = 0

    def trace(self) -> str:
        """Return a header and one line per event, with times since the incident's start."""
        lines = (
            str(record._replace(time_ns=record.time_ns - self.start_ns)) for record in self.records
        )
        return "\n".join([_TRACE_HEADER, *lines])

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Return the timeline of the incident, to be shown or saved.

        The arguments are as for :meth:`sengu.Results.figure`.
        """
        target, differs = make_target(ax, size, subtitle, footnote, title), bool(self.difference)
        axes = draw_incident(self.incident, self.timeline, target, differs=differs)
        heading = format_incident_title(self.incident, self.timeline)
        return to_picture(axes, f"{heading} ({self.incident['id']})")

    def parts(self) -> Iterable[str]:
        """Return the first `MAX_LINES` events of the trace."""
        lines, omitted = self.trace().splitlines(), len(self.records) - MAX_LINES
        footer = f"... {omitted} more lines; --all prints them, --trace FILE saves them"
        return [Verbatim("\n".join([*lines[: MAX_LINES + 1], *[footer][: max(0, omitted)]]))]

    def whole(self) -> Iterable[str]:
        """Return the whole trace."""
        return [Verbatim(self.trace())]

    def lines(self) -> str:
        """Return the whole trace as the text of a file."""
        return f"{self.trace()}\n"

    def json(self) -> object:
        """Return the incident, its stages and its events."""
        events = as_events(self.records, self.start_ns)
        return {"incident": self.incident, "stages": self.stages, "events": events}

    def remarks(self) -> Iterable[str]:
        """Return a note if the replay differs from the stored incident."""
        return [self.difference] if self.difference else []

    def _repr_html_(self) -> None:
        """Return None, so that Jupyter shows the Markdown post-mortem."""

    def _repr_markdown_(self) -> str:
        return self.post_mortem()

    def __repr__(self) -> str:
        suffix = f"; {self.difference}" if self.difference else ""
        return f"<replay of {self.incident['id']}: {len(self.records)} events{suffix}>"

    def post_mortem(self) -> str:
        """Return a Markdown post-mortem: events, impact, cause, and each observer's view."""
        return post_mortem(
            *(self.incident, self.start_ns, self.faults, self.stages, self.timeline),
            difference=self.difference,
            code=format_script_options([self.order.design]),
        )


def replay_incident(directory: Path | str, incident_id: str) -> Replay:
    """Simulate the run of an incident again, until shortly after the incident's end.

    Raises the errors of :func:`~sengu.experiments.commands.incidents.question.replay`.
    """
    path = Path(directory)
    stored = find_incident(path, incident_id)
    config = load_run_config(path, stored)
    rerun = resimulate(config, stored, MARGIN_SHARE)
    recorder, records = rerun.run.recorder, rerun.run.world.trace.records
    incident = recorder.incidents[rerun.number]
    point = RunKey(config.design_name, config.profile_name, config.replication)
    start_ns, end_ns = rerun.start_ns, rerun.end_ns
    return Replay(
        incident=rerun.incident,
        order=config,
        stages=StageSeconds(
            (row["stage"], row["class_down_s"])
            for row in stage_rows(point, recorder)
            if row["incident"] == rerun.number
        ),
        faults=tuple(
            fault
            for fault in extract_faults(records)
            if fault.start_ns <= incident.end_ns
            and (fault.end_ns is None or fault.end_ns >= incident.start_ns)
        ),
        records=tuple(record for record in records if start_ns <= record.time_ns <= end_ns),
        timeline=build_timeline(rerun.collector, start_ns, end_ns, incident.start_ns),
        start_ns=incident.start_ns,
        end_ns=incident.end_ns,
        losses_end_ns=rerun.losses_end_ns,
        difference=rerun.difference,
    )
