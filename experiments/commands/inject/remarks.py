"""Warnings about a trial: faults without effect, diverged replicas, an unfinished recovery.

A fault's effect is tested, not guessed. Random numbers are keyed by entity, so the same trial
without the fault has an identical trace and harm if and only if the fault had no effect.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from sengu.experiments.commands.inject.outlook import TrialOutlook
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.name_events import trace_names
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.simulation.world.unmodelled import (
    describe_omissions,
    find_reached_systems,
    list_optional_symptoms,
)
from sengu.models.application.system import APPLICATION
from sengu.models.assembly.faults.coverage import get_status
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.base.hosts.process import GracefulProgram
from sengu.models.base.system import System
from sengu.models.patroni.store_failover import PatroniCluster
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.clock import NS_PER_S, format_duration
from sengu.sim.trace import Record

_FAULT_ENTITY = "faults"
"""The entity that logs the beginning and end of a fault."""
_LINK_FAULTS = ("cut", "partition", "flap", "loss", "delay", "detour")


def list_remarks(trial: Trial, outlook: TrialOutlook | None = None) -> Iterator[str]:
    """Yield remarks on each fault of a finished trial, and on its final state.

    This runs additional trials; ``outlook`` may already have run one of them.
    """
    outlook = outlook or TrialOutlook(trial)

    for index, fault in enumerate(trial.config.faults):
        for remark in _list_fault_remarks(trial, index, fault):
            yield f"{_name_fault(fault)}: {remark}"

    for manager in trial.world.managers.values():
        if isinstance(manager.store, PostgresqlStore):
            has_patroni = isinstance(manager, PatroniCluster)
            yield from _describe_diverged(manager.store, has_patroni)

    for record in trial.world.trace.records:
        if record.event == "escalated":
            whole_seconds = (record.time_ns - trial.start_ns) // NS_PER_S
            at = format_duration(whole_seconds * NS_PER_S)
            yield (
                f"the incident escalated at {at}: the on-call operator's remedies did not end it. "
                "Its repair time is assumed (people.escalation)"
            )

    failures = describe_failures(trial.world)
    if failures:
        state = f"{trial.world.service.availability_class} ({_join_failures(failures)})"
        status = "not recovered" if trial.world.service.failing_applications else "not over"
        yield f"{status} when the trial ends: {state}. {outlook.describe()}"


def _name_fault(fault: FaultCommand) -> str:
    """Return a fault as in ``--fault``, without its duration."""
    return f"{fault.kind} {fault.target} at {format_duration(fault.at_ns)}"


def _list_fault_remarks(trial: Trial, index: int, fault: FaultCommand) -> Iterator[str]:
    """Yield what may surprise the user about the fault at ``index`` of the script."""
    world = trial.world

    # A fault that was injected has the leader's own name in place of the alias.
    if world.targets.names.find_leader_alias(fault.target):
        yield "not injected; there was no leader, or both ends of the link were the same host"
        return

    if fault.kind == "kill" and world.processes[fault.target].is_unsupervised:
        yield "the process stays down, because it has no restart setting"
    if fault.kind == "restart":
        program = world.processes[fault.target].program
        if isinstance(program, GracefulProgram):
            yield f"this kills the process; for a clean stop, use: down {fault.target}"

    if _has_no_effect(trial, index, fault):
        yield f"no effect in this trial; {_explain_no_effect(trial, fault)}"
    elif omission := _describe_omission(trial, fault):
        yield omission


def _find_reached_systems(trial: Trial, fault: FaultCommand) -> dict[str, set[System]]:
    """Return the systems that a fault reaches, for each symptom that only some models have."""
    design = trial.config.design
    names = trial.world.targets.names
    return {
        symptom: set(find_reached_systems(design, names, fault.kind, [fault.target]))
        for symptom in list_optional_symptoms(fault.kind, fault.options)
    }


def _describe_omission(trial: Trial, fault: FaultCommand) -> str:
    """Return which of the programs that a fault reaches ignore it; empty if none does."""
    omissions = describe_omissions(_find_reached_systems(trial, fault))
    return f"the simulation omits the effect of {omissions}" if omissions else ""


def _depends_on_timing(trial: Trial, fault: FaultCommand) -> bool:
    """Return whether other timer phases could give a fault an effect.

    Applications turn packet loss into a share of late replies, which is the same in each trial.
    """
    reached = _find_reached_systems(trial, fault)
    return not reached or any(
        get_status(system, symptom) == "simulated"
        for symptom, systems in reached.items()
        for system in systems - {APPLICATION}
    )


def _join_failures(reasons: Mapping[str, str]) -> str:
    """Join the failing instances, given with their reasons, so that each reason appears once."""
    instances_by_reason: dict[str, list[str]] = {}
    for instance, reason in reasons.items():
        instances_by_reason.setdefault(reason, []).append(instance)

    clauses = [f"{', '.join(names)}: {reason}" for reason, names in instances_by_reason.items()]
    return "; ".join(clauses)


def _explain_no_effect(trial: Trial, fault: FaultCommand) -> str:
    """Explain why a fault had no effect: a target already down, an unused link, or timing.

    The reason may also be that a model ignores the fault.
    """
    _, _, host = fault.target.rpartition("@")
    for earlier in trial.config.faults:
        has_same_target = earlier.target in (fault.target, host)
        if has_same_target and earlier.lasts_ns is None and earlier.at_ns < fault.at_ns:
            before = _name_fault(earlier)
            lasts = format_duration(fault.at_ns - earlier.at_ns)
            return f"{before} never ends. To end that fault at this time: {before} for {lasts}"

    if fault.kind == "stop-replication":
        return "it affects only a server that is a replica when the fault begins"
    if fault.kind == "latent":
        return "it shows only when the server is promoted"
    if fault.kind in _LINK_FAULTS and _affects_no_link(trial, fault):
        return "no programs of the design communicate across this link"

    reasons = []
    if omission := _describe_omission(trial, fault):
        reasons.append(omission)
    if _depends_on_timing(trial, fault):
        reasons.append("to try other timer phases: --repeat 100")
    return "; ".join(reasons) or "the programs that it reaches tolerate it"


def _affects_no_link(trial: Trial, fault: FaultCommand) -> bool:
    targets = trial.world.targets
    return not targets.paths(resolve_target(fault.kind, fault.target, targets.names))


def _describe_diverged(store: PostgresqlStore, has_patroni: bool) -> Iterator[str]:
    """Yield each replica whose WAL has diverged, with the way to rebuild it."""
    for address in store.diverged_servers:
        server = store.servers[address]
        if server.primary is not None and server.primary.timeline == server.timeline:
            command = "patronictl reinit" if has_patroni else "pg_basebackup"
            procedure = f"({command}); pg_rewind cannot, as both are on timeline {server.timeline}"
        elif has_patroni:
            procedure = "(patronictl reinit); with use-pg-rewind, Patroni does this automatically"
        else:
            procedure = "(pg_rewind, or pg_basebackup)"
        yield (
            f"{address} no longer replicates: its WAL has diverged from the new primary's. "
            f"An operator must rebuild it {procedure}"
        )


def _has_no_effect(trial: Trial, index: int, fault: FaultCommand) -> bool:
    """Return whether the trial has the same events and harm without the fault at ``index``."""
    events = _list_logged_events(trial)

    # No second trial is needed if the target logged an event when the fault began.
    at_ns = trial.start_ns + fault.at_ns
    if any(event.time_ns == at_ns and event.entity == fault.target for event in events):
        return False

    others = trial.config.faults[:index] + trial.config.faults[index + 1 :]
    without = run_trial(replace(trial.config, faults=others), trace_names)
    return _list_logged_events(without) == events and _measure(without) == _measure(trial)


def _measure(trial: Trial) -> tuple[object, ...]:
    """Return the harm of a trial, which a fault can cause without any program logging it."""
    return trial.class_seconds(), [store.lost_writes for store in trial.world.stores.values()]


def _list_logged_events(trial: Trial) -> list[Record]:
    """Return the events that the systems log, excluding the faults themselves."""
    return [record for record in trial.world.trace.records if record.entity != _FAULT_ENTITY]
