"""The milestones of a Redis group, in the same columns as the measurements of real failovers.

Names and meanings follow ``tests/fidelity/data/redis-real`` (README "Columns"). Values are seconds
since the first fault, and absent if the event did not occur. ``S1_...`` refers to process
``s1@...``.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from sengu.experiments.commands.inject.instruments import Instruments, MeasurementSetup
from sengu.experiments.simulation.trials.event_log import EventLog, Milestones
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.sentinels import Sentinels
from sengu.sim.clock import NS_PER_S

# Maps each column to its event in the real log. "_first" and "_last" are used where several
# Sentinels may log it. SLAVEOF NO ONE is sent in the tick that starts waiting for the promotion.
_SINGLE_EVENTS: Final = {
    "elected": "+elected-leader",
    "selected_slave": "+selected-slave",
    "slaveof_noone_sent": "+failover-state-wait-promotion",
    "promoted": "+promoted-slave",
    "reconf_sent": "+slave-reconf-sent",
    "reconf_done": "+slave-reconf-done",
    "failover_end": "+failover-end",
    "convert_first": "+convert-to-slave",
}
_PER_SENTINEL_EVENTS: Final = {
    "odown": "+odown",
    "try": "+try-failover",
    "elected": "+elected-leader",
    "promoted": "+promoted-slave",
    "switch": "+switch-master",
    "convert": "+convert-to-slave",
}
_HOST_FAULTS: Final = ("down", "hang", "isolate")
_OTHER_COLUMNS: Final = (
    *("new_master_first_write", "old_demoted", "old_link_up", "linkup_after_restart"),
    *("demote_after_restart", "demote_after_cont", "demote_after_heal", "dual_master_s"),
    *("w_acked_before_fault", "w_acked_after_fault"),
    *("ret_lost", "lost_before_fault", "lost_after_fault"),
    *("failover", "n_try", "n_switch", "n_sdown", "n_unsdown", "final_master"),
    *("n_candidates_first_epoch", "first_election_failed"),
)


def list_redis_columns(sentinels: Iterable[str]) -> list[str]:
    """Return every possible column, given the process names of the Sentinels."""
    spans = "sdown", "odown", "try", "switch", "addr_visible"
    views = "sdown", "unsdown", "sdown_replica", "sdown_sentinel", "addr_visible"
    events = *_PER_SENTINEL_EVENTS, *views
    return [
        *(f"{span}_{end}" for span in spans for end in ("first", "last")),
        *_SINGLE_EVENTS,
        *(f"{name.upper()}_{event}" for name in sentinels for event in events),
        *_OTHER_COLUMNS,
    ]


def measure_redis_milestones(trial: Trial, log: EventLog, setup: MeasurementSetup) -> Milestones:
    """Return the measured columns as the instruments of ``setup`` would have recorded them."""
    instruments = Instruments(trial.world.kernel, setup)
    row = _build_failover_columns(trial, log) | _build_sentinel_columns(trial, log)
    row |= _build_address_columns(trial, log, instruments)
    row |= _build_master_columns(trial, log, instruments, row)
    row |= _build_write_columns(trial, log, setup)
    return row | _build_count_columns(trial, log)


def get_sentinels(trial: Trial) -> tuple[Sentinel, ...]:
    """Return the Sentinels of the trial's store."""
    managers = trial.world.managers.values()
    manager = next((manager for manager in managers if manager.store is trial.store), None)
    return manager.programs if isinstance(manager, Sentinels) else ()


def _build_failover_columns(trial: Trial, log: EventLog) -> Milestones:
    row: Milestones = {}
    sdowns = log.find_all("+sdown", role="master", name=trial.old_master)
    events_by_column = {
        "sdown": sdowns,
        "odown": log.find_all("+odown"),
        "try": log.find_all("+try-failover"),
    }
    events_by_column["switch"] = log.find_all("+switch-master")
    for column, events in events_by_column.items():
        if events:
            row[f"{column}_first"], row[f"{column}_last"] = events[0].at_s, events[-1].at_s
    for column, name in _SINGLE_EVENTS.items():
        if event := log.first(name):
            row[column] = event.at_s
    return row


def _map_column_prefixes(trial: Trial) -> dict[str, str]:
    """Map each Sentinel process (``s1@a``) to its column prefix (``S1``)."""
    return {
        sentinel.name: sentinel.name.partition("@")[0].upper() for sentinel in get_sentinels(trial)
    }


def _build_sentinel_columns(trial: Trial, log: EventLog) -> Milestones:
    row: Milestones = {}
    master = trial.old_master
    for process, prefix in _map_column_prefixes(trial).items():
        events = {
            column: log.first(name, entity=process) for column, name in _PER_SENTINEL_EVENTS.items()
        } | {
            "sdown": log.first("+sdown", entity=process, role="master", name=master),
            "unsdown": log.first("-sdown", entity=process, role="master", name=master),
            "sdown_replica": log.first("+sdown", entity=process, role="slave"),
            "sdown_sentinel": log.first("+sdown", entity=process, role="sentinel"),
        }
        row |= {f"{prefix}_{column}": event.at_s for column, event in events.items() if event}
    return row


def _build_address_columns(trial: Trial, log: EventLog, instruments: Instruments) -> Milestones:
    """Return when each Sentinel reports the new address.

    The leader reports it after +promoted-slave, and the others after +switch-master. The
    ``_first`` and ``_last`` columns exclude Sentinels on a failed host, which could not be polled.
    """
    row: Milestones = {}
    failed_hosts = {fault.target for fault in trial.config.faults if fault.kind in _HOST_FAULTS}
    reachable = []
    for process, prefix in _map_column_prefixes(trial).items():
        promoted = log.first("+promoted-slave", entity=process)
        switched = log.first("+switch-master", entity=process)
        changed = min((event.at_s for event in (promoted, switched) if event), default=None)
        if changed is not None:
            row[f"{prefix}_addr_visible"] = observed_s = instruments.observe_address_s(changed)
            if process.partition("@")[2] not in failed_hosts:
                reachable.append(observed_s)
    if reachable:
        row["addr_visible_first"], row["addr_visible_last"] = min(reachable), max(reachable)
    return row


def _build_master_columns(
    trial: Trial, log: EventLog, instruments: Instruments, earlier_columns: Milestones
) -> Milestones:
    """Return the new master's first write, and the old master's restart, demotion and resync."""
    row: Milestones = {}
    old = trial.old_master
    if "slaveof_noone_sent" in earlier_columns and trial.store is not None:
        accepting_ns = [
            at_ns
            for address, meter in trial.servers.items()
            if address != old and address in trial.store.servers
            if (at_ns := meter.next_accept_ns(trial.fault_ns)) is not None
        ]
        if accepting_ns:
            writable_s = (min(accepting_ns) - trial.fault_ns) / NS_PER_S
            row["new_master_first_write"] = instruments.observe_first_write_s(writable_s)
    demotion = log.first("role", entity=old, role="slave")
    if demotion is None:
        return row
    demoted_s = instruments.observe_role_s(demotion.at_s, killed=True)
    row["old_demoted"] = demoted_s
    recoveries = {
        "restart": log.first("started", entity=old),
        "cont": log.first("resumed", entity=old),
        "heal": log.first("fault-end", kind="isolate") or log.first("fault-end", kind="cut"),
    }
    for action, event in recoveries.items():
        if event:
            row[f"demote_after_{action}"] = demoted_s - event.at_s
    linked = [
        event.at_s for event in log.find_all("link-up", entity=old) if event.at_s >= demotion.at_s
    ]
    if linked:
        row["old_link_up"] = linked_s = instruments.observe_role_s(linked[0])
        if restart := recoveries["restart"]:
            row["linkup_after_restart"] = linked_s - restart.at_s
    accepting_starts = [
        start for start, _ in trial.servers[old].accepting_intervals if start < trial.end_ns
    ]
    if accepting_starts and "new_master_first_write" in row:
        accepting_since_s = (accepting_starts[-1] - trial.fault_ns) / NS_PER_S
        row["dual_master_s"] = demoted_s - max(
            accepting_since_s, float(row["new_master_first_write"])
        )
    return row


def _build_write_columns(trial: Trial, log: EventLog, setup: MeasurementSetup) -> Milestones:
    """Count acknowledged and lost writes before the fault, after the fault and after a restart.

    The most recently acknowledged writes are lost first: those after the restart (``ret_lost``),
    then those after the fault, then those before it. The exception is a restart without a failover,
    which loses the earlier writes.
    """
    meter = trial.servers[trial.old_master]
    restart = log.first("started", entity=trial.old_master)
    failed_over = log.first("+switch-master") is not None
    stop_ns = trial.end_ns
    if not failed_over:
        stop_ns = min(stop_ns, trial.fault_ns + round(min(setup.writer_stops_s, 1e6) * NS_PER_S))
    restart_ns = trial.fault_ns + round(restart.at_s * NS_PER_S) if restart else trial.end_ns
    acked_before = meter.count_acked(0, trial.fault_ns)
    acked_until_restart = meter.count_acked(trial.fault_ns, min(restart_ns, stop_ns))
    acked_after_restart = meter.count_acked(restart_ns, stop_ns)
    lost = trial.store.lost_writes if trial.store is not None else 0.0
    row: Milestones = {
        "w_acked_before_fault": acked_before,
        "w_acked_after_fault": acked_until_restart + (0 if failed_over else acked_after_restart),
    }
    if restart is not None and failed_over:
        row["ret_lost"] = lost_after_restart = min(lost, acked_after_restart)
        lost -= lost_after_restart
    lost_after_fault = (
        0.0 if restart is not None and not failed_over else min(lost, acked_until_restart)
    )
    return row | {
        "lost_before_fault": lost - lost_after_fault,
        "lost_after_fault": lost_after_fault,
    }


def _build_count_columns(trial: Trial, log: EventLog) -> Milestones:
    attempts = log.find_all("+try-failover")
    master = trial.old_master
    row: Milestones = {
        "failover": int(bool(log.find_all("+switch-master"))),
        "n_try": len(attempts),
        "n_switch": len(log.find_all("+switch-master")),
        "n_sdown": len(log.find_all("+sdown", role="master", name=master)),
        "n_unsdown": len(log.find_all("-sdown", role="master", name=master)),
        "final_master": _find_final_master(trial),
    }
    if attempts:
        # A Sentinel logs its new epoch immediately before +try-failover.
        epochs = [log.find_all("+new-epoch", entity=attempt.entity) for attempt in attempts]
        attempt_epochs = [
            max((e for e in own_epochs if e.at_s <= attempt.at_s), key=lambda e: e.at_s).words[
                "epoch"
            ]
            for attempt, own_epochs in zip(attempts, epochs, strict=True)
        ]
        row["n_candidates_first_epoch"] = attempt_epochs.count(attempt_epochs[0])
        failed = log.first("-failover-abort-not-elected")
        elected = log.first("+elected-leader")
        row["first_election_failed"] = int(
            failed is not None and (elected is None or failed.at_s < elected.at_s)
        )
    return row


def _find_final_master(trial: Trial) -> str:
    """Return the master address that most running Sentinels report at the end."""
    running = [
        sentinel.reported_master for sentinel in get_sentinels(trial) if sentinel.process.running
    ]
    return max(sorted(set(running)), key=running.count, default="")
