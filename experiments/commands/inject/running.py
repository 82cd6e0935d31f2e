"""Run planned trials on the workers."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from sengu.experiments.commands.inject.milestones import outcome
from sengu.experiments.display.progress import show_progress
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.slow_recovery import await_recovery
from sengu.experiments.simulation.trials.trial import (
    Trial,
    TrialConfig,
    run_trial,
)
from sengu.experiments.workers.worker_map import worker_map

_BATCHES = 50
"""The number of batches into which the trials are split for the workers."""


class FinishedTrial(NamedTuple):
    """A trial with its final length, its row, and whether any data store failed over."""

    config: TrialConfig
    row: Milestones
    has_failover: bool


class _Result(NamedTuple):
    """A worker's result: a `FinishedTrial` without the design, which the caller has."""

    until_ns: int
    row: Milestones
    has_failover: bool


def run_trials(
    configs: Sequence[TrialConfig], workers: int, *, extends: bool
) -> list[FinishedTrial]:
    """Run trials, and return them in order. With ``extends``, each awaits a slow recovery."""
    numbered = list(enumerate(configs))
    batch_count = min(_BATCHES, len(configs))
    batches = [numbered[first::_BATCHES] for first in range(batch_count)]

    results: dict[int, _Result] = {}
    with show_progress(0) as progress, worker_map(workers) as map_over:
        count_finished = progress.make_counter(len(configs))
        for batch in map_over(partial(_run_batch, extends=extends), batches):
            results |= batch
            count_finished(len(batch))

    finished = []
    for number, config in numbered:
        until_ns, row, has_failover = results[number]
        finished.append(FinishedTrial(replace(config, until_ns=until_ns), row, has_failover))
    return finished


def _run_batch(configs: Iterable[tuple[int, TrialConfig]], *, extends: bool) -> dict[int, _Result]:
    """Run a batch of trials, and return them by trial number."""
    results = {}
    for number, config in configs:
        results[number] = _finish_trial(config, extends=extends)
        collect_after_run()
    return results


def _finish_trial(config: TrialConfig, *, extends: bool) -> _Result:
    """Run a trial; if it ``extends``, and the service recovers only later, run it until then."""
    trial = run_trial(config)
    result = _read_result(trial)
    if extends and (extension_ns := await_recovery(trial)):
        longer = replace(config, until_ns=config.until_ns + extension_ns)
        return _read_result(run_trial(longer))
    return result


def _read_result(trial: Trial) -> _Result:
    failovers = trial.recorder.failovers
    has_failover = failovers.true_count + failovers.false_count > 0
    return _Result(trial.config.until_ns, outcome(trial), has_failover)
