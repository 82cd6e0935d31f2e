"""The logged steps of a failover, and the time between them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from sengu.experiments.commands.explain.log_events import Event, Span
from sengu.models.base.stores.stages import Stage

_STAGE_ENDED_BY: Final[dict[str, Stage]] = {
    "noticed": "detect",
    "agreed": "agree",
    "elected": "elect",
    "promoted": "promote",
    "published": "publish",
    "reconnected": "reconnect",
}

_STEP_S: Final = 60.0
"""Heuristic: the longest time between two steps of the same failover attempt."""

_JITTER_S: Final = 0.05


def find_failover_steps(events: Sequence[Event], old_primary: str) -> dict[str, float]:
    """Return the time of each logged step of the first failover among ``events``."""
    events = [event for event in events if event.program != "galera"]  # it has no failover
    anchors = (event for event in events if event.line.means in ("elected", "promoted"))
    anchor = next(
        (event for event in anchors if not _is_from_old_primary(event, old_primary)), None
    )
    if anchor is None:
        moved = [event.at_s for event in events if event.line.event == "Entering MASTER STATE"]
        return {"published": moved[0]} if moved else {}
    recoveries = (event.at_s for event in events if event.line.event in ("-sdown", "reachable"))
    since_s = max((at_s for at_s in recoveries if at_s < anchor.at_s), default=0.0)
    moments: dict[str, float] = {}
    promoted = ""
    for step in [*_STAGE_ENDED_BY][:-1]:
        lines = (
            event
            for event in events
            if event.line.means == step
            and since_s - _JITTER_S <= event.at_s < anchor.at_s + _STEP_S
            if step not in ("noticed", "agreed") or event.at_s <= anchor.at_s
            if not _is_from_old_primary(event, old_primary) or event.line.event == "released-lock"
            # A proxy has a backend for the replicas, too.
            if event.fields.get("server", promoted) == promoted or not promoted
        )
        if line := next(lines, None):
            moments[step] = since_s = line.at_s
            promoted = line.host if step == "promoted" else promoted
    return moments


def _is_from_old_primary(event: Event, old_primary: str) -> bool:
    """Return whether a line comes from the old primary itself, and so is not a failover step.

    Lines from a Sentinel on the old primary's host are an exception: it runs independently.
    """
    return event.host == old_primary and event.program != "sentinel"


def compute_stage_lengths(moments: Mapping[str, float], errors: Span | None) -> dict[Stage, float]:
    """Return the seconds between steps; the first and last stages are based on client errors."""
    steps = [*moments.items()]
    if errors and "noticed" in moments:
        steps.insert(0, ("", errors[0]))
    lengths = {
        _STAGE_ENDED_BY[step]: to_s - from_s for (_, from_s), (step, to_s) in pairwise(steps)
    }
    return {stage: length_s for stage, length_s in lengths.items() if length_s >= _JITTER_S}
