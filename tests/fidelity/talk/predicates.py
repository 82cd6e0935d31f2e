"""Predicates that recognise a failure in a trial."""

from __future__ import annotations

from collections.abc import Callable

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.simulation.world.service_state import SecondClass

Shows = Callable[[Trial, EventLog], bool]


def logged(event: str, after_s: float = 0.0, **words: str) -> Shows:
    """Return a predicate: the event first occurs at least ``after_s`` after the first fault."""

    def shows(finished: Trial, log: EventLog) -> bool:
        first = log.first(event, **words)
        return first is not None and first.at_s >= after_s

    return shows


def lasts(second: SecondClass, longer_than_s: float) -> Shows:
    """Return a predicate: the service is in this class for longer than ``longer_than_s``."""
    return lambda finished, log: finished.class_seconds().get(second, 0.0) > longer_than_s


def no_master(finished: Trial, log: EventLog) -> bool:
    """Return whether no server accepts writes at the end."""
    return not finished.world.service.accepting


def wrong_name(finished: Trial, log: EventLog) -> bool:
    """Return whether a name does not point to its master at the end."""
    return any(name.state != "right" for name in finished.world.service.published)


def needless_failover(finished: Trial, log: EventLog) -> bool:
    """Return whether a healthy master was replaced."""
    return finished.recorder.failovers.false > 0


def lost_writes(finished: Trial, log: EventLog) -> bool:
    """Return whether there were two masters, and acknowledged writes were lost."""
    return (
        finished.class_seconds().get("split-brain", 0.0) > 0 and finished.recorder.writes_lost > 0
    )
