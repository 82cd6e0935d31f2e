"""The milestones of a trial: one row of event times, in seconds since the first fault.

An event that did not occur has no column.
"""

from typing import Final

from sengu.experiments.commands.inject.instruments import DEFAULT_SETUP, MeasurementSetup
from sengu.experiments.commands.inject.redis_milestones import (
    list_redis_columns,
    measure_redis_milestones,
)
from sengu.experiments.simulation.trials.event_log import Event, EventLog, Milestones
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

    main_store = trial.store
    if type(main_store) is RedisStore:
        row |= measure_redis_milestones(trial, _read_log(trial, main_store), setup)

    databases = [store for store in trial.world.stores.values() if type(store) is not RedisStore]
    database = trial.pick_store(databases)
    if database is not None:
        row |= _measure_store_milestones(trial, _read_log(trial, database), database)
    return row


def _read_log(trial: Trial, store: Store) -> EventLog:
    """Return a trial's events, except those that the managers of other stores logged."""
    managers = trial.world.managers
    all_paths = {
        program.process.path for manager in managers.values() for program in manager.programs
    }
    store_paths = {program.process.path for program in managers[store.name].programs}
    foreign = all_paths - store_paths

    records = (record for record in trial.world.trace.records if record.entity not in foreign)
    return EventLog(records, trial.fault_ns)


def list_columns(design: DesignSpec) -> list[str]:
    """Return every column that `outcome` can have for a design and its initial Sentinels."""
    columns = ["class_down_s", "split_brain_s", "class_down_at_end", "lost_in_the_end"]
    if design.redis:
        sentinels = {*group.processes for group in design.sentinel.values()}
        columns += list_redis_columns(sorted(sentinels))
    if any(store not in design.redis for store in design.stores):
        columns += [*_LOGGED_EVENTS, "db_name_gone", "db_name_back", "db_promoted"]
        columns += ["db_first_write", "db_failover", "db_final_master", "db_lost"]
    columns += ["total_downtime_s", "outage_at_end", "swap_back", "split_brain_at_end"]
    return [*columns, "unserved_share"]


def outcome(trial: Trial) -> Milestones:
    """Return the impact of a trial together with its milestones.

    ``total_downtime_s`` is the downtime, and ``class_down_s`` the part of it outside a split brain.
    A column that ends in ``_at_end`` is present if that state outlasted the trial.
    ``lost_in_the_end`` counts the acknowledged writes that are lost, or will inevitably be lost.
    ``unserved_share`` is present if only that share of the users was down for most of the downtime.
    """
    seconds = trial.class_seconds()
    final_class, *_ = trial.classes[-1]

    row: Milestones = {"class_down_s": seconds.get("down", 0.0)}
    if "split-brain" in seconds:
        row["split_brain_s"] = seconds["split-brain"]
    if final_class == "down":
        row["class_down_at_end"] = 1

    lost_writes = sum(store.lost for store in harm_of(trial))
    if lost_writes >= 1:
        row["lost_in_the_end"] = lost_writes

    row |= milestones(trial)

    row["total_downtime_s"] = trial.total_downtime_s
    if trial.world.service.failing_applications:
        row["outage_at_end"] = 1

    rollback = EventLog(trial.world.trace.records, trial.fault_ns).first("swap-back")
    if rollback:
        row["swap_back"] = rollback.at_s
    if final_class == "split-brain":
        row["split_brain_at_end"] = 1

    share = next(iter(trial.downtime_by_share_s), 1.0)
    if share < 1:
        row["unserved_share"] = share
    return row


def read_impact(row: Milestones) -> dict[str, object]:
    """Return the columns of a data frame that give the impact of a trial on users."""
    return {
        "total_downtime_s": row["total_downtime_s"],
        "split_brain_s": row.get("split_brain_s", 0.0),
        "writes_lost": row.get("lost_in_the_end", 0.0),
        "recovered": "outage_at_end" not in row,
    }


def _measure_store_milestones(trial: Trial, log: EventLog, store: Store) -> Milestones:
    """Return the ``db_`` columns: the failover of a store that is not Redis."""
    events = {column: log.first(name) for column, name in _LOGGED_EVENTS.items()}
    if store.consul_node:
        events["db_name_gone"] = log.first("deregister-node", node=store.consul_node)
        events["db_name_back"] = log.first("register-node", node=store.consul_node)
    row: Milestones = {column: event.at_s for column, event in events.items() if event}

    promotion = _find_promotion(log, store)
    if promotion is not None:
        row["db_promoted"] = promotion.at_s
        first_write_ns = trial.servers[promotion.entity].next_ack_ns(trial.fault_ns)
        if first_write_ns is not None:
            row["db_first_write"] = (first_write_ns - trial.fault_ns) / NS_PER_S

    promoted_servers = [server for server in store.servers if store.was_promoted(server)]
    row["db_failover"] = int(promotion is not None)
    row["db_final_master"] = promoted_servers[0] if promoted_servers else ""
    row["db_lost"] = store.lost_writes
    return row


def _find_promotion(log: EventLog, store: Store) -> Event | None:
    """Return the first event in which a server other than the initial master becomes master."""
    initial_master = store.first_master.address
    for event in log.find_all("role"):
        is_other_server = event.entity in store.servers and event.entity != initial_master
        if is_other_server and event.words["role"] in ("master", "primary"):
            return event
    return None
