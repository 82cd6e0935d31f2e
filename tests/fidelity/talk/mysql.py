"""Scenarios from the talk for MySQL, mysqlfailover and its hook scripts."""

from typing import Final

from tests.fidelity.talk.failure import Command, Failure, run_trials
from tests.fidelity.talk.predicates import (
    has_lost_writes,
    has_wrong_name,
    logs_event,
    stays_in_class,
)

NO_RECOVERY: Final = "mysql.foo-db.crash-recovery=10ms"
"""A mysqld that restarts at once, so that the outage is as long as the fault."""

SHORT_OUTAGE = Command(
    "deck-mysql", ("down mysql@db01 at 60s for 10s",), "3min", (NO_RECOVERY,), 12
)


def make_outage(lasts_s: int, kind: str) -> Command:
    """Return a short outage: the link refuses connections (``path``), or ``mysqld`` is down."""
    if kind == "path":
        return Command("deck-mysql", (f"cut admin01-db01 at 1s for {lasts_s}s refuse",), "80s")
    return Command("deck-mysql", (f"down mysql@db01 at 1s for {lasts_s}s",), "80s", (NO_RECOVERY,))


def measure_detection_times(command: Command, n: int) -> list[float]:
    """Return the seconds from the fault to each confirmation that the master is down."""
    events = (log.first("master-is-confirmed-down") for _, log in run_trials(command, n))
    return [event.at_s for event in events if event is not None]


KILLED = Command("deck-mysql", ("down mysql@db01 at 60s",), "3min")
SILENT = Command("deck-mysql", ("cut admin01-db01 at 60s",), "40min")


FALSE_FAILOVER = Command("deck-mysql", ("cut admin01-db01 at 60s for 45s refuse",), "5min")


TWO_FAILURES = Command(
    "deck-mysql",
    ("down mysql@db01 at 60s for 3min", "down mysql@db02 at 6min"),
    "9min",
    ("operator.restore-redundancy=null",),
)


NO_LEADER = Command(
    "deck-mysql",
    (
        "down consul@consul01 at 60s for 60s",
        "down consul@consul02 at 60s for 60s",
        "down mysql@db01 at 65s",
    ),
    "15min",
)
WITH_LEADER = Command("deck-mysql", ("down mysql@db01 at 65s",), "15min")


_BUSY = ("starve admin01 at 60s for 5min by 10 fsync 1500ms", "down mysql@db01 at 2min")
BUSY = Command("deck-full", _BUSY, "8min", seed=1)
QUIET = Command("deck-full-quiet-admin", _BUSY, "8min", seed=1)
BUSY_ONLY = Command("deck-full", _BUSY[:1], "8min")


def count_name_failures(command: Command, n: int) -> tuple[int, int, list[float]]:
    """Return the counts of lost leaders and wrong names, and the detection times in seconds."""
    leaders, wrong_names, detected = 0, 0, []
    for finished, log in run_trials(command, n):
        leaders += bool(log.first("leader-lost"))
        names = (name for name in finished.world.service.published if name.store.name == "foo-db")
        wrong_names += any(name.state != "right" for name in names)
        confirmation = log.first("master-is-confirmed-down")
        if confirmation is not None:
            detected.append(confirmation.at_s - 60.0)
    return leaders, wrong_names, detected


FAILURES: Final = (
    Failure("short-outage", SHORT_OUTAGE, stays_in_class("split-brain", 60.0)),
    Failure("silence", SILENT, logs_event("master-is-confirmed-down", 600.0)),
    Failure("stale-writes", FALSE_FAILOVER, has_lost_writes),
    Failure("second-failure", TWO_FAILURES, logs_event("exit", reason="no-candidate-found")),
    Failure("scripts", NO_LEADER, has_wrong_name),
    Failure("busy-disk", BUSY, has_wrong_name),
)
