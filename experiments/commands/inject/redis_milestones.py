"""The milestones of a Redis group, in the same columns as the measurements of real failovers.

Names and meanings follow ``tests/fidelity/data/redis-real`` (README "Columns"). Values are seconds
since the first fault, and absent if the event did not occur. ``S1_...`` refers to process
``s1@...``.
"""

from collections.abc import Iterable
from typing import Final

from sengu.experiments.commands.inject.instruments import Instruments, MeasurementSetup
from sengu.experiments.simulation.trials.event_log import Event, EventLog, Milestones
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.store_failover import Sentinels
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
    columns = []
    for event in ("sdown", "odown", "try", "switch", "addr_visible"):
        columns += [f"{event}_first", f"{event}_last"]
    columns += _SINGLE_EVENTS

    observations = "sdown", "unsdown", "sdown_replica", "sdown_sentinel", "addr_visible"
    for name in sentinels:
        columns += [f"{name.upper()}_{event}" for event in (*_PER_SENTINEL_EVENTS, *observations)]
    return [*columns, *_OTHER_COLUMNS]


def measure_redis_milestones(trial: Trial, log: EventLog, setup: MeasurementSetup) -> Milestones:
    """Return the measured columns as the instruments of ``setup`` would have recorded them."""
    instruments = Instruments(trial.world.kernel, setup)
    row = _build_failover_columns(trial, log) | _build_sentinel_columns(trial, log)
    row |= _build_address_columns(trial, log, instruments)

    first_write_s = None
    if "slaveof_noone_sent" in row:
        first_write_s = _observe_first_write_s(trial, instruments)
    if first_write_s is not None:
        row["new_master_first_write"] = first_write_s

    row |= _build_old_master_columns(trial, log, instruments, first_write_s)
    row |= _build_write_columns(trial, log, setup)
    return row | _build_count_columns(trial, log)


def get_sentinels(trial: Trial) -> tuple[Sentinel, ...]:
    """Return the Sentinels of the trial's store."""
    for manager in trial.world.managers.values():
        if manager.store is trial.store:
            return manager.programs if isinstance(manager, Sentinels) else ()
    return ()


def _build_failover_columns(trial: Trial, log: EventLog) -> Milestones:
    """Return the time of each step of the failover, whichever Sentinel logged it."""
    events_by_step = {
        "sdown": log.find_all("+sdown", role="master", name=trial.old_master),
        "odown": log.find_all("+odown"),
        "try": log.find_all("+try-failover"),
        "switch": log.find_all("+switch-master"),
    }

    row: Milestones = {}
    for step, events in events_by_step.items():
        if events:
            row[f"{step}_first"] = events[0].at_s
            row[f"{step}_last"] = events[-1].at_s

    for column, name in _SINGLE_EVENTS.items():
        event = log.first(name)
        if event:
            row[column] = event.at_s
    return row


def _map_column_prefixes(trial: Trial) -> dict[str, str]:
    """Map each Sentinel process (``s1@a``) to its column prefix (``S1``)."""
    prefixes = {}
    for sentinel in get_sentinels(trial):
        name, _, _ = sentinel.name.partition("@")
        prefixes[sentinel.name] = name.upper()
    return prefixes


def _build_sentinel_columns(trial: Trial, log: EventLog) -> Milestones:
    """Return when each Sentinel first logged each event."""
    row: Milestones = {}
    master = trial.old_master
    for process, prefix in _map_column_prefixes(trial).items():
        events = {
            column: log.first(name, entity=process) for column, name in _PER_SENTINEL_EVENTS.items()
        }
        events |= {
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
    failed_hosts = {fault.target for fault in trial.config.faults if fault.kind in _HOST_FAULTS}

    row: Milestones = {}
    polled_times_s = []
    for process, prefix in _map_column_prefixes(trial).items():
        promoted = log.first("+promoted-slave", entity=process)
        switched = log.first("+switch-master", entity=process)
        change_times_s = [event.at_s for event in (promoted, switched) if event]
        if not change_times_s:
            continue

        observed_s = instruments.observe_address_s(min(change_times_s))
        row[f"{prefix}_addr_visible"] = observed_s
        _, _, host = process.partition("@")
        if host not in failed_hosts:
            polled_times_s.append(observed_s)

    if polled_times_s:
        row["addr_visible_first"] = min(polled_times_s)
        row["addr_visible_last"] = max(polled_times_s)
    return row


def _observe_first_write_s(trial: Trial, instruments: Instruments) -> float | None:
    """Return when a polled write first succeeds on a server other than the old master."""
    if trial.store is None:
        return None

    accept_times_ns = []
    for address, meter in trial.servers.items():
        if address != trial.old_master and address in trial.store.servers:
            accept_ns = meter.next_accept_ns(trial.fault_ns)
            if accept_ns is not None:
                accept_times_ns.append(accept_ns)
    if not accept_times_ns:
        return None

    writable_s = (min(accept_times_ns) - trial.fault_ns) / NS_PER_S
    return instruments.observe_first_write_s(writable_s)


def _build_old_master_columns(
    trial: Trial, log: EventLog, instruments: Instruments, first_write_s: float | None
) -> Milestones:
    """Return the times of the old master's demotion and resync; empty if it is not demoted.

    ``first_write_s`` is the time of the first write on the new master, if there was one.
    """
    old_master = trial.old_master
    demotion = log.first("role", entity=old_master, role="slave")
    if demotion is None:
        return {}
    demoted_s = instruments.observe_role_s(demotion.at_s, killed=True)
    row: Milestones = {"old_demoted": demoted_s}

    restart = log.first("started", entity=old_master)
    recoveries = {
        "restart": restart,
        "cont": log.first("resumed", entity=old_master),
        "heal": log.first("fault-end", kind="isolate") or log.first("fault-end", kind="cut"),
    }
    for action, event in recoveries.items():
        if event:
            row[f"demote_after_{action}"] = demoted_s - event.at_s

    link_ups = log.find_all("link-up", entity=old_master)
    link_times_s = [event.at_s for event in link_ups if event.at_s >= demotion.at_s]
    if link_times_s:
        linked_s = instruments.observe_role_s(link_times_s[0])
        row["old_link_up"] = linked_s
        if restart:
            row["linkup_after_restart"] = linked_s - restart.at_s

    # There are two masters from when both accept writes until the demotion.
    intervals = trial.servers[old_master].accepting_intervals
    starts_ns = [start_ns for start_ns, _ in intervals if start_ns < trial.end_ns]
    if starts_ns and first_write_s is not None:
        accepting_since_s = (starts_ns[-1] - trial.fault_ns) / NS_PER_S
        row["dual_master_s"] = demoted_s - max(accepting_since_s, first_write_s)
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
        writer_stops_s = min(setup.writer_stops_s, 1e6)  # Infinity cannot be rounded.
        stop_ns = min(stop_ns, trial.fault_ns + round(writer_stops_s * NS_PER_S))
    restart_ns = trial.fault_ns + round(restart.at_s * NS_PER_S) if restart else trial.end_ns

    acked_before = meter.count_acked(0, trial.fault_ns)
    acked_until_restart = meter.count_acked(trial.fault_ns, min(restart_ns, stop_ns))
    acked_after_restart = meter.count_acked(restart_ns, stop_ns)
    acked_after_fault = acked_until_restart
    if not failed_over:
        acked_after_fault += acked_after_restart
    row: Milestones = {
        "w_acked_before_fault": acked_before,
        "w_acked_after_fault": acked_after_fault,
    }

    lost = trial.store.lost_writes if trial.store is not None else 0.0
    if restart is None:
        lost_after_fault = min(lost, acked_until_restart)
    elif failed_over:
        lost_after_restart = min(lost, acked_after_restart)
        row["ret_lost"] = lost_after_restart
        lost -= lost_after_restart
        lost_after_fault = min(lost, acked_until_restart)
    else:
        lost_after_fault = 0.0

    row["lost_before_fault"] = lost - lost_after_fault
    row["lost_after_fault"] = lost_after_fault
    return row


def _build_count_columns(trial: Trial, log: EventLog) -> Milestones:
    """Count the suspicions, attempts and switches, and describe the first election."""
    attempts = log.find_all("+try-failover")
    switches = log.find_all("+switch-master")
    master = trial.old_master
    row: Milestones = {
        "failover": 1 if switches else 0,
        "n_try": len(attempts),
        "n_switch": len(switches),
        "n_sdown": len(log.find_all("+sdown", role="master", name=master)),
        "n_unsdown": len(log.find_all("-sdown", role="master", name=master)),
        "final_master": _find_final_master(trial),
    }
    if not attempts:
        return row

    epochs = [_find_epoch(log, attempt) for attempt in attempts]
    row["n_candidates_first_epoch"] = epochs.count(epochs[0])

    aborted = log.first("-failover-abort-not-elected")
    elected = log.first("+elected-leader")
    has_failed = aborted is not None and (elected is None or aborted.at_s < elected.at_s)
    row["first_election_failed"] = int(has_failed)
    return row


def _find_epoch(log: EventLog, attempt: Event) -> object:
    """Return the epoch of a +try-failover; its Sentinel logs +new-epoch immediately before it."""
    new_epochs = log.find_all("+new-epoch", entity=attempt.entity)
    earlier = [event for event in new_epochs if event.at_s <= attempt.at_s]
    latest = max(earlier, key=lambda event: event.at_s)
    return latest.words["epoch"]


def _find_final_master(trial: Trial) -> str:
    """Return the master address that most running Sentinels report at the end."""
    running = [sentinel for sentinel in get_sentinels(trial) if sentinel.process.running]
    addresses = [sentinel.reported_master for sentinel in running]
    return max(sorted(set(addresses)), key=addresses.count, default="")
