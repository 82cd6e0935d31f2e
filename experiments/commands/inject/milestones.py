"""The milestones of a trial: one row of event times, in seconds since the first fault.

An event that did not occur has no column.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from sengu.experiments.commands.inject.instruments import DEFAULT_SETUP, Setup
from sengu.experiments.commands.inject.redis_milestones import measure_redis_milestones
from sengu.experiments.simulation.trials.event_log import EventLog, Milestones
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.stores.store import Store
from sengu.models.redis.store import RedisStore
from sengu.sim.clock import NS_PER_S

_ColumnBuilder = Callable[[Trial, EventLog, Setup], Milestones]

_MEASURED_STORES: Final[Mapping[type[Store], _ColumnBuilder]] = {
    RedisStore: measure_redis_milestones
}
"""The store types whose real failovers were measured, with the builders of their columns."""

_LOGGED_EVENTS: Final = {
    column: event for system in SYSTEMS for column, event in system.milestones.items()
}


def milestones(trial: Trial, setup: Setup = DEFAULT_SETUP) -> Milestones:
    """Return a trial's row as the instruments of ``setup`` would have measured it.

    Columns that begin with ``db_`` describe the first store that is not Redis. The other columns
    describe the first Redis group. A design without data stores has no milestones.
    """
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    stores = trial.world.stores.values()
    measured = next(
        (_MEASURED_STORES[type(store)] for store in stores if type(store) in _MEASURED_STORES), None
    )
    row = measured(trial, log, setup) if measured is not None else {}
    store = next((other for other in stores if type(other) not in _MEASURED_STORES), None)
    return row | _measure_store_milestones(trial, log, store) if store is not None else row


def outcome(trial: Trial) -> Milestones:
    """Return the impact of a trial together with its milestones.

    ``unserved_s`` is the downtime, and ``down_s`` the part of it outside a split brain.
    ``unserved_at_end`` and ``down_at_end`` are present if that state outlasted the trial.
    ``lost_in_the_end`` counts the acknowledged writes that are lost, or will inevitably be lost.
    """
    seconds = trial.class_seconds()
    row: Milestones = {"down_s": seconds.get("down", 0.0)}
    if "split-brain" in seconds:
        row["split_brain_s"] = seconds["split-brain"]
    if trial.classes[-1][0] == "down":
        row["down_at_end"] = 1
    if (lost := sum(store.lost for store in harm_of(trial))) >= 1:
        row["lost_in_the_end"] = lost
    row |= milestones(trial) | {"unserved_s": trial.unserved_s}
    if trial.world.service.failing_applications:
        row["unserved_at_end"] = 1
    return row


def _measure_store_milestones(trial: Trial, log: EventLog, store: Store) -> Milestones:
    row: Milestones = {
        column: event.at_s for column, name in _LOGGED_EVENTS.items() if (event := log.first(name))
    }
    if node := store.consul_node:
        deregistered, registered = (
            log.first("deregister-node", node=node),
            log.first("register-node", node=node),
        )
        name_events = {"db_name_gone": deregistered, "db_name_back": registered}
        row |= {column: event.at_s for column, event in name_events.items() if event}
    old = store.first_master.address
    roles = [event for event in log.find_all("role") if event.entity in store.servers]
    promoted = (event for event in roles if event.words["role"] in ("master", "primary"))
    new = next((event for event in promoted if event.entity != old), None)
    if new is not None:
        row["db_promoted"] = new.at_s
        served_ns = trial.servers[new.entity].next_ack_ns(trial.fault_ns)
        if served_ns is not None:
            row["db_first_write"] = (served_ns - trial.fault_ns) / NS_PER_S
    row["db_failover"] = int(new is not None)
    row["db_final_master"] = next(
        (server for server in store.servers if store.was_promoted(server)), ""
    )
    row["db_lost"] = store.lost_writes
    return row
