"""The milestones of a trial: one row of event times, in seconds since the first fault.

An event that did not occur has no column.
"""

from __future__ import annotations

from typing import Final

from sengu.experiments.commands.inject.instruments import DEFAULT_SETUP, MeasurementSetup
from sengu.experiments.commands.inject.redis_milestones import (
    list_redis_columns,
    measure_redis_milestones,
)
from sengu.experiments.simulation.trials.event_log import EventLog, Milestones
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.stores.store import Store
from sengu.models.redis.store import RedisStore
from sengu.sim.clock import NS_PER_S

_LOGGED_EVENTS: Final = {
    column: event for system in SYSTEMS for column, event in system.milestones.items()
}


def milestones(trial: Trial, setup: MeasurementSetup = DEFAULT_SETUP) -> Milestones:
    """Return a trial's row as the instruments of ``setup`` would have measured it.

    Columns that begin with ``db_`` describe a store that is not Redis, and the others a Redis
    group; see `Trial.pick_store`. A design without data stores has no milestones.
    """
    row: Milestones = {}
    if type(redis := trial.store) is RedisStore:
        row |= measure_redis_milestones(trial, _read_log(trial, redis), setup)
    others = [store for store in trial.world.stores.values() if type(store) is not RedisStore]
    if (store := trial.pick_store(others)) is not None:
        row |= _measure_store_milestones(trial, _read_log(trial, store), store)
    return row


def _read_log(trial: Trial, store: Store) -> EventLog:
    """Return a trial's events, except those that the managers of other stores logged."""
    programs = {
        name: {program.process.path for program in manager.programs}
        for name, manager in trial.world.managers.items()
    }
    foreign = set[str]().union(*programs.values()) - programs[store.name]
    records = (record for record in trial.world.trace.records if record.entity not in foreign)
    return EventLog(records, trial.fault_ns)


def list_columns(design: DesignSpec) -> list[str]:
    """Return every column that `outcome` can have for a design and its initial Sentinels."""
    columns = ["down_s", "split_brain_s", "down_at_end", "lost_in_the_end"]
    if design.redis:
        sentinels = {name for group in design.sentinel.values() for name in group.processes}
        columns += list_redis_columns(sorted(sentinels))
    if any(store not in design.redis for store in design.stores):
        columns += [*_LOGGED_EVENTS, "db_name_gone", "db_name_back", "db_promoted"]
        columns += ["db_first_write", "db_failover", "db_final_master", "db_lost"]
    return [*columns, "unserved_s", "unserved_at_end", "swap_back", "split_brain_at_end"]


def outcome(trial: Trial) -> Milestones:
    """Return the impact of a trial together with its milestones.

    ``unserved_s`` is the downtime, and ``down_s`` the part of it outside a split brain.
    A column that ends in ``_at_end`` is present if that state outlasted the trial.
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
    if rollback := EventLog(trial.world.trace.records, trial.fault_ns).first("swap-back"):
        row["swap_back"] = rollback.at_s
    if trial.classes[-1][0] == "split-brain":
        row["split_brain_at_end"] = 1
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
