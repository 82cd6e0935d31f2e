"""Scenarios from the talk for Redis, Sentinel, and the master's DNS name in Consul."""

from dataclasses import replace
from typing import Final

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from tests.fidelity.talk.durations import Durations
from tests.fidelity.talk.failure import (
    Command,
    Failure,
    run_trials,
)
from tests.fidelity.talk.predicates import has_lost_writes, has_no_master, logs_event

NO_SUPERVISOR: Final = "redis.foo.restart=null"

# A silent host ---------------------------------------------------------------------------------

SILENT: Final = Command("deck-redis", ("down a01 at 60s",), "25min", seed=4)
_IN_TIME_S: Final = 60.0


# Majorities ------------------------------------------------------------------------------------

ONE_EACH = Command(
    "sentinel-2-hosts", ("down a at 60s",), "3min", ("sentinel.foo.processes={s1: a, s2: b}",)
)
ONE_AND_TWO = replace(ONE_EACH, sets=())
_LOSSES = ("down redis@a01 at 1s for 60s", "down a02 at 1000s")
NEVER_MOVED = Command("deck-redis-never-moved", _LOSSES, "1120s")


def count_survivals(command: Command, n: int) -> int:
    """Return the number of trials in which a server accepts writes at the end."""
    return sum(
        bool(finished.world.service.accepting_masters) for finished, _ in run_trials(command, n)
    )


CUT = Command("deck-redis", ("cut east-west at 60s for 45s",), "4min")


def _make_sentinel_move(reset: str) -> Command:
    sets = (f"operator.move-sentinels={{after: 30s, reset: {reset}}}",)
    return Command("deck-redis", _LOSSES, "1120s", sets, seed=3)


WITHOUT_RESET = _make_sentinel_move("no")
WITH_RESET = _make_sentinel_move("yes")


# The name of the master ------------------------------------------------------------------------

CRASH = Command("deck-redis", ("kill redis@a01 at 60s",), "2min", (NO_SUPERVISOR,), seed=2)


def measure_publication_times(n: int) -> list[tuple[float, float, float]]:
    """Return the seconds from each crash to the promotion, new DNS record and old one's removal."""
    rows = []
    for _, log in run_trials(CRASH, n):
        promoted = log.first("role", entity="redis@a02", role="master")
        published = log.first("synced", entity="consul@a02", status="passing")
        removed = log.first("synced", entity="consul@a01", status="critical")
        assert promoted and published and removed
        rows.append((promoted.at_s, published.at_s, removed.at_s))
    return rows


# By then the name flaps in a regular cycle.
_SETTLED_S = 200.0


def measure_dns_answers(command: Command, n: int) -> Durations[tuple[str, ...]]:
    """Return the duration of each DNS answer on a third host, summed over all trials."""
    total: Durations[tuple[str, ...]] | None = None
    for replication in range(n):
        meters: list[Durations[tuple[str, ...]]] = []
        _run_with_dns_meter(command, replication, meters)
        meters[0].close()
        if total is None:
            total = meters[0]
        else:
            total.add(meters[0])
    assert total is not None
    return total


def _run_with_dns_meter(
    command: Command, replication: int, meters: list[Durations[tuple[str, ...]]]
) -> None:
    def attach(new_trial: Trial) -> None:
        consul, designed = new_trial.world.consul, new_trial.config.design.consul
        assert consul is not None and designed is not None
        name = designed.format_dns_name("foo-redis")

        def read() -> tuple[str, ...]:
            return consul.dns.answer(name, "admin01").addresses

        meters.append(Durations(new_trial, "answers", read, (), _SETTLED_S))

    run_trial(command.make_config(replication), attach)


HOUR_OF_SPLIT_BRAIN = Command("deck-redis", ("cut a01-a02 at 1s",), "3800s")


def make_split_brain(script: str) -> Command:
    """Return a command for an hour with two masters, using this health check script."""
    check = f"{{name: redis-master, interval: 30s, script: {script}}}"
    return replace(HOUR_OF_SPLIT_BRAIN, sets=(f"consul.services.foo-redis.check={check}",))


def _both_published(finished: Trial, log: EventLog) -> bool:
    """Return whether the new master is listed before the old one is removed."""
    new = log.first("synced", entity="consul@a02", status="passing")
    old = log.first("synced", entity="consul@a01", status="critical")
    return new is not None and old is not None and new.at_s < old.at_s


def _name_flaps(finished: Trial, log: EventLog) -> bool:
    """Return whether each master is removed from the name and returns."""
    return all(
        len(log.find_all("synced", entity=f"consul@{host}", status=status)) > 1
        for host in ("a01", "a02")
        for status in ("critical", "passing")
    )


FAILURES: Final = (
    Failure(
        "silent-host", SILENT, logs_event("role", _IN_TIME_S, entity="redis@a02", role="master")
    ),
    Failure("majority", ONE_EACH, has_no_master),
    Failure("cut", CUT, has_lost_writes),
    Failure("reset", WITHOUT_RESET, has_no_master),
    Failure("late-name", CRASH, logs_event("synced", 15.0, entity="consul@a02", status="passing")),
    Failure("two-names", Command("deck-redis", ("cut a01-a02 at 60s",), "8min"), _both_published),
    Failure(
        "flapping", Command("deck-redis", ("cut a01-a02 at 60s for 4min",), "7min"), _name_flaps
    ),
)
