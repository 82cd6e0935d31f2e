"""An incident second by second, from its run simulated anew."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.display import Verbatim
from sengu.experiments.commands.incidents.listing import find_incident
from sengu.experiments.commands.incidents.stored_run import faults_in, order_of, simulated_anew
from sengu.experiments.simulation.recording.driven_world import RunOrder
from sengu.experiments.simulation.recording.rows import Point, stage_rows
from sengu.experiments.simulation.timeline.timeline import Timeline, tables_of
from sengu.experiments.simulation.trials.event_log import as_events
from sengu.models.base.stores.stages import StageSeconds
from sengu.models.script.blocks import option_for_scripts
from sengu.sim.recorded_faults import RecordedFault
from sengu.sim.trace import Record

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.figures.picture import Picture

AROUND_SHARE: Final = 0.05
"""What is told before and after the incident, as a share of its length."""

HEAD: Final = f"{'time_s':>14}  {'entity':<24} event and its words"
"""The columns of a line of the trace."""


MOST_LINES: Final = 200
"""What is printed unless all is asked for: about what one reads; a long incident has thousands."""


@dataclass(frozen=True, repr=False)
class Replay(Answer):
    """An incident, simulated again event by event.

    Attributes:
        incident: its row of the table ``incidents``, as it comes out today.
        order: the run that it is of.
        stages: the seconds down by stage of the outage.
        faults: those that stood at some moment of it, in the order of their beginning.
        records: the trace from a little before until a little after it.
        timeline: the lanes and marks of that time.
        start_ns, end_ns: the incident, on the kernel's clock (ns).
        difference: in what it is another than the stored one, in a line; empty if it is the same.
        losses_end_ns: until when lost writes are charged to it: the next incident begins.
    """

    incident: dict[str, Any]
    order: RunOrder
    stages: dict[str, float]
    faults: tuple[RecordedFault, ...]
    records: tuple[Record, ...]
    timeline: Timeline
    start_ns: int
    end_ns: int
    difference: str = ""
    losses_end_ns: int = 0

    def trace(self) -> str:
        """One line an event, with the heads of its columns; s since the start of the incident."""
        lines = (str(one._replace(time_ns=one.time_ns - self.start_ns)) for one in self.records)
        return "\n".join([HEAD, *lines])

    def figure(
        self, *, ax: Axes | None = None, size: str | tuple[float, float] = "slide"
    ) -> Picture:
        """The lanes of the incident, to be shown or saved.

        ``ax`` and ``size`` are those of :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.commands.incidents.figure import draw_incident, incident_title
        from sengu.experiments.figures.picture import picture_on, place_of

        place, differs = place_of(ax, size), bool(self.difference)
        drawn = draw_incident(self.incident, self.timeline, place, differs=differs)
        return picture_on(drawn, f"{incident_title(self.incident)} ({self.incident['id']})")

    def parts(self) -> Iterable[str]:
        """The beginning of the trace."""
        first, left = self.trace().splitlines(), len(self.records) - MOST_LINES
        more = f"... {left} more lines; --all prints them, --trace FILE keeps them"
        return [Verbatim("\n".join([*first[: MOST_LINES + 1], *[more][: max(0, left)]]))]

    def whole(self) -> Iterable[str]:
        """All of the trace."""
        return [Verbatim(self.trace())]

    def lines(self) -> str:
        """The same as the text of a file."""
        return f"{self.trace()}\n"

    def json(self) -> object:
        """The incident, where the time went, and each event."""
        events = as_events(self.records, self.start_ns)
        return {"incident": self.incident, "stages": self.stages, "events": events}

    def remarks(self) -> Iterable[str]:
        """In what it came out otherwise than it is stored."""
        return [self.difference] if self.difference else []

    def _repr_html_(self) -> None:
        """Jupyter shows the post-mortem."""

    def _repr_markdown_(self) -> str:
        return self.post_mortem()

    def __repr__(self) -> str:
        told = f"; {self.difference}" if self.difference else ""
        return f"<replay of {self.incident['id']}: {len(self.records)} events{told}>"

    def post_mortem(self) -> str:
        """A post-mortem in Markdown: events, impact, cause, and each observer's view."""
        from sengu.experiments.commands.incidents.post_mortem import post_mortem

        return post_mortem(
            *(self.incident, self.start_ns, self.faults, self.stages, self.timeline),
            difference=self.difference,
            code=option_for_scripts([self.order.design]),
        )


def replayed(directory: Path | str, identity: str) -> Replay:
    """Repeat the run of an incident, and report it until shortly after its end.

    What is wrong is told as by :func:`~sengu.experiments.commands.incidents.question.replay`.
    """
    place = Path(directory)
    stored = find_incident(place, identity)
    order = order_of(place, stored)
    again = simulated_anew(order, stored, AROUND_SHARE)
    recorder, records = again.run.recorder, again.run.world.trace.records
    incident = recorder.incidents[again.number]
    point = Point(order.design_name, order.profile_name, order.replication)
    start_ns, end_ns = again.start_ns, again.end_ns
    return Replay(
        incident=again.incident,
        order=order,
        stages=StageSeconds(
            (row["stage"], row["downtime_s"])
            for row in stage_rows(point, recorder)
            if row["incident"] == again.number
        ),
        faults=tuple(
            one
            for one in faults_in(records)
            if one.start_ns <= incident.end_ns
            and (one.end_ns is None or one.end_ns >= incident.start_ns)
        ),
        records=tuple(one for one in records if start_ns <= one.time_ns <= end_ns),
        timeline=tables_of(again.collector, start_ns, end_ns, incident.start_ns),
        start_ns=incident.start_ns,
        end_ns=incident.end_ns,
        losses_end_ns=again.losses_end_ns,
        difference=again.difference,
    )
