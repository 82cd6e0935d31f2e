"""Scenarios from the talk for Consul, the generated hosts files, and the backends in them."""

from dataclasses import replace
from typing import Final

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.simulation.world.world import World
from tests.fidelity.talk.durations import Durations
from tests.fidelity.talk.failure import (
    Command,
    Failure,
    run_trials,
)
from tests.fidelity.talk.predicates import logs_event, stays_in_class

_NO_CONSUL = ("down consul@consul01 at 60s for 3min", "down consul@admin01 at 60s for 3min")
BY_CONSUL = Command("deck-mysql", (*_NO_CONSUL, "restart web1@web01 at 90s after 5s"), "6min")
BY_HOSTS = Command("deck-full", (*_NO_CONSUL, "restart a1@a01 at 90s after 5s"), "6min")


def measure_connect_delays(command: Command, n: int, application: str, server: str) -> list[float]:
    """Return the seconds that a restarted instance waited for its connection to a server."""
    waits_s = []
    for _, log in run_trials(command, n):
        started = log.first("started", entity=application)
        connected = log.first("connected", entity=application, server=server)
        assert started and connected
        waits_s.append(connected.at_s - started.at_s)
    return waits_s


FIRST_LINE = Command("deck-names", ("down foo-app01 at 60s",), "3min")
_BY_DNS = "applications.bar-app.calls.foo-app.resolver=consul"


def compute_load_shares(world: World, application: str) -> list[float]:
    """Return each instance's current share of the calls, ordered by name."""
    loads = [instance.load_per_s for instance in world.applications[application]]
    total = sum(loads)
    return [load / total if total else 0.0 for load in loads]


_TOO_SMALL = "applications.foo-app.capacity=60/s"
OVERLOAD = Command("deck-names", ("down bar2@bar-app02 at 60s for 1min",), "4min", (_TOO_SMALL,))
OVERLOAD_SPREAD = replace(OVERLOAD, sets=(_TOO_SMALL, _BY_DNS))


def measure_overload(command: Command, n: int) -> tuple[float, list[float]]:
    """Return the fraction of the last 7 min with an overload, and each trial's mean period.

    The period is the time in seconds from the start of one overload to the start of the next.
    """
    failing, periods = 0.0, []
    longer = replace(command, until="10min")
    for replication in range(n):
        meters: list[Durations[tuple[bool, ...]]] = []

        def attach(new_trial: Trial, meters: list[Durations[tuple[bool, ...]]] = meters) -> None:
            group = new_trial.world.applications["foo-app"]

            def read() -> tuple[bool, ...]:
                return tuple(instance.is_overloaded for instance in group)

            meters.append(Durations(new_trial, "overloaded", read, (), 120.0))

        run_trial(longer.make_config(replication), attach)
        (durations,) = meters
        durations.close()
        shares = durations.shares()
        failing += sum(part for overloaded, part in shares.items() if any(overloaded)) / n
        turns = sum(durations.starts.values()) - durations.starts[False, False, False]
        periods.append(sum(durations.seconds.values()) / turns if turns else float("inf"))
    return failing, periods


FAILOVER = Command("deck-full", ("down mysql@db01 at 60s",), "3min")
HANGING_HOST = Command("deck-full", ("hang b02 at 60s for 20s",), "5min")


def make_lossy_link(p: int) -> Command:
    """Return a command that drops ``p`` percent of the packets between the sites for 20 min."""
    return Command("deck-redis", (f"loss east-west at 60s for 20min p {p}%",), "25min")


def _second_backend_has_all_load(finished: Trial, log: EventLog) -> bool:
    """Return whether the whole load has moved to the second backend in the hosts file."""
    return compute_load_shares(finished.world, "foo-app") == [0.0, 1.0, 0.0]


def _dnsmasq_restarted_everywhere(finished: Trial, log: EventLog) -> bool:
    """Return whether dnsmasq was restarted on every host."""
    names = finished.world.names
    return names is not None and all(dnsmasq.restarts for dnsmasq in names.dnsmasqs.values())


FAILURES: Final = (
    Failure(
        "no-consul",
        BY_CONSUL,
        logs_event("connected", 60.0, entity="web1@web01", server="mysql@db01"),
    ),
    Failure("first-line", FIRST_LINE, _second_backend_has_all_load),
    Failure("overload", OVERLOAD, stays_in_class("down", 60.0)),
    Failure("dnsmasq", FAILOVER, _dnsmasq_restarted_everywhere),
    Failure("lost-leader", replace(make_lossy_link(20), seed=2), logs_event("leader-lost")),
)
