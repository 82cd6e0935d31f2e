"""Warnings about a trial: faults without effect, lagging replicas, an unfinished recovery.

Whether anything follows from a fault is not guessed at. Every draw belongs to a named thing, so the
same trial without the fault has the same trace unless something followed from it.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.still_failing import still_failing
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.hosts.process import OrderlyProgram
from sengu.models.patroni.patronis import PatroniCluster
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.clock import NS_PER_S, format_duration
from sengu.sim.trace import Record

_FAULTS = "faults"
"""Who logs that a fault begins and ends."""
_HOUR_NS = 3600 * NS_PER_S


def remarks_on(trial: Trial) -> Iterator[str]:
    """Remarks on the faults of a trial that is over, in their order, and on its end.

    Runs trials of its own.
    """
    for place, fault in enumerate(trial.config.faults):
        said = f"{fault.kind} {fault.target} at {format_duration(fault.at_ns)}"
        if fault.kind == "kill" and trial.world.processes[fault.target].stays_dead:
            yield f"{said}: it stays dead from then on, as no restart is set for it"
        program = trial.world.processes[fault.target].program if fault.kind == "restart" else None
        if isinstance(program, OrderlyProgram):
            yield f"{said}: it is killed; to stop it as systemctl does: down {fault.target}"
        if _nothing_follows(trial, place, fault):
            yield f"{said}: nothing follows from it in this trial; {_why_nothing(trial, fault)}"
    for manager in trial.world.managers.values():
        store, how = manager.store, "(pg_rewind, or pg_basebackup)"
        if isinstance(manager, PatroniCluster):
            how = "(patronictl reinit); with use-pg-rewind Patroni mends it"
        for address in store.left_behind if isinstance(store, PostgresqlStore) else ():
            yield (
                f"{address} gets no more writes: its log has something that the new primary lacks. "
                f"Somebody must copy the data anew {how}"
            )
    if reasons := still_failing(trial.world):
        instances: dict[str, list[str]] = {}
        for path, reason in reasons.items():
            instances.setdefault(reason, []).append(path)
        said = "; ".join(f"{', '.join(paths)}: {reason}" for reason, paths in instances.items())
        yield (
            f"it is not over when the trial ends: {trial.world.service.second} ({said}). "
            f"{_what_ends_it(trial)}"
        )


def _what_ends_it(trial: Trial) -> str:
    """Look further, to see whether time does."""
    until_ns = trial.config.until_ns
    longer_ns = _HOUR_NS if until_ns < _HOUR_NS else 10 * until_ns
    later = run_trial(replace(trial.config, until_ns=longer_ns)).world
    if not still_failing(later):
        return f"To see more: --until {format_duration(longer_ns)}"
    gone = sorted({fault.target for fault in later.board.faults})
    stays = f"it stays so until {join_words(gone)} {'are' if gone[1:] else 'is'} back"
    if trial.config.people is not None:
        return f"Operators cannot help: {stays}" if gone else "The profile's operators do not help"
    stays = stays if gone else "it stays so until somebody acts"
    return f"Nobody is on call in a trial: {stays}. To have operators: --profile evidence-2026"


def _why_nothing(trial: Trial, fault: FaultCommand) -> str:
    """Because the target is gone for good by then, or by chance."""
    for one in trial.config.faults:
        same = one.target in (fault.target, fault.target.rpartition("@")[2])
        if same and one.lasts_ns is None and one.at_ns < fault.at_ns:
            before = f"{one.kind} {one.target} at {format_duration(one.at_ns)}"
            lasts = format_duration(fault.at_ns - one.at_ns)
            return f"{before} has no end. To end it then: {before} for {lasts}"
    return "it may at another moment of the timers' cycles: --repeat 100"


def _nothing_follows(trial: Trial, place: int, fault: FaultCommand) -> bool:
    at_ns, told = trial.start_ns + fault.at_ns, _logged_events(trial)
    if any(one.time_ns == at_ns and one.entity == fault.target for one in told):
        return False
    others = trial.config.faults[:place] + trial.config.faults[place + 1 :]
    return _logged_events(run_trial(replace(trial.config, faults=others))) == told


def _logged_events(trial: Trial) -> list[Record]:
    """The events that the systems log, without the faults themselves."""
    return [record for record in trial.world.trace.records if record.entity != _FAULTS]
