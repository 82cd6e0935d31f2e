"""The report on one incident, as text and as JSON: observations first, then inferences."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from functools import cached_property
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.api.display import Verbatim
from sengu.experiments.commands.explain.advice import Advice, find_advice
from sengu.experiments.commands.explain.causes import LIKELY, SuspectedCause
from sengu.experiments.commands.explain.incidents import MIN_OUTAGE_S, Incident, IncidentFinder
from sengu.experiments.commands.explain.inferred import (
    describe_advice,
    list_inferences,
    summarise_cause,
)
from sengu.experiments.commands.explain.local_time import LocalTime
from sengu.experiments.commands.explain.observed import (
    TimelineRow,
    list_observations,
    summarise_impact,
    timeline_rows,
)
from sengu.experiments.commands.explain.typical_outage import TypicalOutage, simulate_typical_outage
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.results.formatting import format_elapsed, format_range

if TYPE_CHECKING:
    from collections.abc import Sequence

_MAX_ADVICE: Final = 3
_FIRST_ROWS: Final = 20
_LAST_ROWS: Final = 12
"""The terminal shows this many first and last timeline rows; the post-mortem and JSON show all."""


class IncidentReport:
    """The report on one incident.

    Attributes:
        incident: the underlying observations and hypotheses.
    """

    def __init__(
        self, incident: Incident, finder: IncidentFinder, trials: int, seed: int, clock: LocalTime
    ) -> None:
        self.incident, self._finder, self._clock = incident, finder, clock
        self._trials, self._seed = trials, seed

    @property
    def outage(self) -> Outage:
        """The incident as input for `sengu learn`; an uncertain cause is given as unknown."""
        incident, cause = self.incident, self.incident.cause
        kind = cause.kind if cause.sure >= LIKELY else "unknown"
        return Outage(
            to_utc(incident.start_s), to_utc(incident.end_s), kind, ", ".join(cause.where)
        )

    @cached_property
    def advice(self) -> list[Advice]:
        """The recommended changes for the inferred cause, best first."""
        return find_advice(self.incident, self._seed)[:_MAX_ADVICE]

    @property
    def would_be_s(self) -> list[float | None]:
        """The simulated outage with each change; None where it was not simulated."""
        return [advice.down_s for advice in self.advice]

    @cached_property
    def usual(self) -> TypicalOutage | None:
        """The typical outage for the inferred cause; None without a design or a likely cause."""
        incident = self.incident
        if incident.stood is None or incident.fit is None or incident.cause.sure < LIKELY:
            return None
        return simulate_typical_outage(
            incident.stood, incident.fit.played, self._trials, self._seed
        )

    def impact(self) -> str:
        """Return one sentence that describes the impact on writes."""
        return summarise_impact(self.incident, self._finder.logs, self._clock)

    def headline(self) -> str:
        """Return one sentence on the observed impact, and one on the inferred cause."""
        return f"{self.impact()} {summarise_cause(self.incident)}"

    def observations(self) -> list[str]:
        """Return what the logs show, as sentences."""
        return [*list_observations(self.incident, self._finder.logs, self._clock)]

    def timeline_rows(self) -> list[TimelineRow]:
        """Return the notable log lines, each with its time, host, file and line number."""
        return timeline_rows(self.incident, self._finder.peers, self._clock)

    def sentences(self) -> list[str]:
        """Return one sentence for each recommended change."""
        return [*map(describe_advice, self.advice)]

    def inferences(self) -> Iterator[tuple[str, list[str]]]:
        """Yield each inference as a sentence, with its evidence."""
        yield from list_inferences(self.incident, self._clock)
        if (typical := self.usual) is not None and max(typical.down_s) >= MIN_OUTAGE_S:
            length = f"of {format_range(*typical.range_s, format_elapsed)}"
            length = "that lasts until an operator acts" if typical.endless else length
            faults = "these faults cause" if len(self.incident.faults) > 1 else "this fault causes"
            yield f"In a simulation with your settings, {faults} an outage {length}.", []
        yield from ((sentence, []) for sentence in self.sentences())

    def parts(self) -> Iterator[str]:
        """Yield the report's paragraphs."""
        yield self.impact()
        yield summarise_cause(self.incident)
        yield "\nObserved"
        yield from (f"  {sentence}" for sentence in self.observations())
        yield from format_rows(self.timeline_rows())
        yield "\nInferred (hypotheses; the scores are heuristics, not probabilities)"
        for sentence, details in self.inferences():
            yield f"  {sentence}"
            yield from (f"    {detail}" for detail in details)

    def row(self) -> dict[str, Any]:
        """Return the report as `sengu explain --json` prints it; times are UTC."""
        incident, typical = self.incident, self.usual
        runner_up = incident.others[0][0] if incident.others else None
        return {
            "from": _format_iso(incident.start_s),
            "until": None if incident.goes_on else _format_iso(incident.end_s),
            "down_s": round(incident.down_s, 3),
            "length": "at least" if incident.down_s >= MIN_OUTAGE_S else "unknown",
            **_serialise_cause(incident.cause),
            "second": runner_up and _serialise_cause(runner_up),
            "before": [*map(_serialise_fault, incident.before)],
            "then": [*map(_serialise_fault, incident.then)],
            "stages": {step: _format_iso(at_s) for step, at_s in incident.moments.items()},
            "stages_s": {stage: round(seconds, 3) for stage, seconds in incident.stages.items()},
            "setting": self.advice[0].setting if self.advice else None,
            "advice": [*map(_serialise_advice, self.advice)],
            "interruptions": [[*map(_format_iso, span)] for span in incident.interruptions],
            "masters": [
                {
                    "host": tenure.host,
                    "from": _format_iso(tenure.start_s),
                    "until": _format_iso(tenure.end_s),
                    "demoted": tenure.gave_up,
                }
                for tenure in incident.reigns
            ],
            "two_masters": [[*map(_format_iso, span)] for span in incident.two_masters],
            "usual_s": typical and [round(seconds, 1) for seconds in typical.range_s],
            "simulated": typical and typical.order,
            "observed": self.observations(),
            "timeline": [row._asdict() for row in self.timeline_rows()],
            "inferred": [" ".join([text, *details]) for text, details in self.inferences()],
        }


def format_rows(rows: Sequence[TimelineRow]) -> Iterator[str]:
    """Yield a blank line, followed by the rows of a timeline formatted for the terminal."""
    width = max((len(row.host) for row in rows), default=0)
    yield from [""] * bool(rows)
    lines = [
        f"  {time}  {host:<{width}}  {text}  ({position})" for time, host, text, position in rows
    ]
    if len(lines) > _FIRST_ROWS + _LAST_ROWS + 1:
        hidden = len(lines) - _FIRST_ROWS - _LAST_ROWS
        lines[_FIRST_ROWS:-_LAST_ROWS] = [f"  ... {hidden} more lines; see --out or --json"]
    yield from map(Verbatim, lines)


def _serialise_cause(cause: SuspectedCause) -> dict[str, Any]:
    return {"kind": cause.kind, "where": list(cause.where), "sure": cause.sure}


def _serialise_fault(cause: SuspectedCause) -> dict[str, Any]:
    return _serialise_cause(cause) | {"at": cause.at_s and _format_iso(cause.at_s)}


def _serialise_advice(advice: Advice) -> dict[str, Any]:
    row = {name: getattr(advice, name) for name in ("setting", "file", "was", "better", "why")}
    return row | {"down_s": advice.down_s and round(advice.down_s, 1)}


def _format_iso(at_s: float) -> str:
    return to_utc(at_s).isoformat(timespec="milliseconds")


def to_utc(at_s: float) -> datetime:
    """Convert seconds since 1970 to a time in UTC."""
    return datetime.fromtimestamp(at_s, UTC)
