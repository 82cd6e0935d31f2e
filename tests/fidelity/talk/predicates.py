"""Predicates that recognise a failure in a trial."""

from collections.abc import Callable

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.simulation.world.service_state import AvailabilityClass

Predicate = Callable[[Trial, EventLog], bool]


def logs_event(event: str, after_s: float = 0.0, **words: str) -> Predicate:
    """Return a predicate: the event first occurs at least ``after_s`` after the first fault."""

    def predicate(finished: Trial, log: EventLog) -> bool:
        first = log.first(event, **words)
        return first is not None and first.at_s >= after_s

    return predicate


def stays_in_class(second: AvailabilityClass, longer_than_s: float) -> Predicate:
    """Return a predicate: the service is in this class for longer than ``longer_than_s``."""
    return lambda finished, log: finished.class_seconds().get(second, 0.0) > longer_than_s


def has_no_master(finished: Trial, log: EventLog) -> bool:
    """Return whether no server accepts writes at the end."""
    return not finished.world.service.accepting_masters


def has_wrong_name(finished: Trial, log: EventLog) -> bool:
    """Return whether a name does not point to its master at the end."""
    return any(name.state != "right" for name in finished.world.service.published)


def has_false_failover(finished: Trial, log: EventLog) -> bool:
    """Return whether a healthy master was replaced."""
    return finished.recorder.failovers.false_count > 0


def has_lost_writes(finished: Trial, log: EventLog) -> bool:
    """Return whether there were two masters, and acknowledged writes were lost."""
    return (
        finished.class_seconds().get("split-brain", 0.0) > 0 and finished.recorder.writes_lost > 0
    )
