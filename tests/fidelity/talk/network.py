"""Scenarios from the talk in which a bad network breaks an otherwise healthy system."""

from collections.abc import Sequence
from typing import Final

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial
from tests.fidelity.talk.failure import Command, Failure
from tests.fidelity.talk.predicates import has_false_failover, stays_in_class


def make_detour(p: int) -> Command:
    """Return a command that adds 80 ms of latency and ``p`` percent packet loss for 30 min."""
    fault = f"detour east-west at 60s for 30min by 80ms p {p}%"
    return Command("deck-full", (fault,), "31min", seed=2)


_FAILURES = ("kill redis@a01 at 5min", "down mysql@db01 at 15min")
CLEAN = Command("deck-full", _FAILURES, "30min")
LOSSY_VPN = Command(
    "deck-full", ("detour east-west at 1s for 30min by 80ms p 30%", *_FAILURES), "30min", seed=3
)


CUT = Command("deck-full", ("cut east-west at 60s for 45s refuse",), "4min")

_REACTIONS: Final = {
    "Consul declares hosts failed": ("EventMemberFailed", {}),
    "Sentinel promotes a replica": ("+promoted-slave", {}),
    "Consul's check publishes it": ("synced", {"status": "passing"}),
    "mysqlfailover promotes the slave": ("failover-complete", {}),
    "Sentinel demotes the old master": ("+convert-to-slave", {}),
}


def find_first_times(logs: Sequence[EventLog], event: str, **words: str) -> list[float]:
    """Return the seconds from the partition to an event, for the trials that have it."""
    events = (log.first(event, **words) for log in logs)
    return [first.at_s for first in events if first is not None]


def _all_layers_react(finished: Trial, log: EventLog) -> bool:
    """Return whether each layer reacts to the partition."""
    return all(log.first(event, **words) for event, words in _REACTIONS.values())


FAILURES: Final = (
    Failure("detour", make_detour(30), has_false_failover),
    Failure("two-networks", LOSSY_VPN, stays_in_class("down", 300.0)),
    Failure("all-layers", CUT, _all_layers_react),
)
