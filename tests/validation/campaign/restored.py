"""A restored world must give exactly the trace of a fresh one, after any other trial."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from typing import Final

from sengu.experiments.outcomes.consequences import ConsequenceRecorder
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, FailureMode, possible_faults
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.spec.profile import DAY_NS, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S
from tests.validation.campaign.cases import Case, Disagreement, Figures

_AFTER_NS: Final = 600 * NS_PER_S
_TRIALS: Final = 4
_PARTITIONS: Final = 12
_OTHER_INCIDENTS: Final = 2
_NETWORK_KINDS: Final = ("isolate", "cut", "loss", "delay", "detour")
_LONG_FAULT: Final = 0.99
"""The quantile of each duration. Most faults are too short for a failover."""


def check_restored(case: Case) -> Figures:
    """Compare scripted trials, and incidents of a shipped profile, in restored and new worlds."""
    design, profile = case.load().spec, case.profile().spec
    trials = _check_trials(case, design, profile) + _check_incidents(case, design, profile)
    return {"trials": trials}


def one_of_each_kind(case: Case, faults: Sequence[FailureMode]) -> list[FailureMode]:
    """Return a random fault of each kind, such as ``down`` or ``cut``; all if ``thorough``."""
    shuffled = case.shuffled("faults", faults)
    by_kind = {fault.name.split()[0]: fault for fault in shuffled}
    kinds = case.shuffled("kinds", [*by_kind])
    return shuffled if case.thorough else [by_kind[kind] for kind in kinds]


def _check_trials(case: Case, design: DesignSpec, profile: ProfileSpec) -> int:
    """Check the trials of ``faults`` and ``tune``; every other design has operators on call."""
    people = profile.people if case.seed % 2 else None
    config = TrialConfig(design, (), 0, case.seed, people=people)
    reused = ConsequenceRecorder()
    runner = TrialRunner(config, reused.attach)

    def observe(trial: Trial, recorder: ConsequenceRecorder, fault: FailureMode) -> list[object]:
        consequences = recorder.consequences(trial, passes=fault.passes)
        return [*trial.world.trace.records, consequences, consequences.reasons]

    def in_restored(fault: FailureMode) -> list[object]:
        return observe(runner.run(fault.script, fault.end_ns + _AFTER_NS), reused, fault)

    def in_fresh(fault: FailureMode) -> list[object]:
        recorder = ConsequenceRecorder()
        own = replace(config, faults=fault.script, until_ns=fault.end_ns + _AFTER_NS)
        return observe(run_trial(own, recorder.attach), recorder, fault)

    faults = one_of_each_kind(case, possible_faults(design, REPAIRED_NS))
    faults = faults if case.thorough else faults[:_TRIALS]
    return _compare(case, {fault.name: fault for fault in faults}, in_restored, in_fresh)


def _check_incidents(case: Case, design: DesignSpec, profile: ProfileSpec) -> int:
    """Check the incidents of the annual model, whose checkpoints follow an earlier incident."""
    config = RunConfig("", design, "", profile, case.seed)
    build = partial(build_run, config, traced=True, driven=True)
    sources = build().world.sources
    order = case.shuffled("incidents", range(len(sources)))
    by_cause = {sources[number].cause: number for number in order}
    earlier, *others = case.shuffled("causes", [*by_cause.values()])
    # Links are created on first use, so faults of the network add the most to a world.
    network = [n for n in order if profile.faults[sources[n].cause].fault in _NETWORK_KINDS]
    numbers = order if case.thorough else [*network[:_PARTITIONS], *others[:_OTHER_INCIDENTS]]

    def simulate(run: DrivenWorld, number: int) -> DrivenWorld:
        run.kernel.streams.branch(case.seed + number)
        run.kernel.run_until(run.kernel.now + DAY_NS)
        run.trigger(number, _LONG_FAULT)
        run.kernel.run_until(run.kernel.now + DAY_NS)
        return run

    def observe(run: DrivenWorld) -> list[object]:
        run.recorder.close()
        return [*run.world.trace.records, run.recorder.writes_lost, run.recorder.classes.totals_ns]

    reused = Resettable(lambda: simulate(build(), earlier))
    return _compare(
        case,
        {
            f"{sources[number].cause} {', '.join(sources[number].targets)}": number
            for number in numbers
        },
        lambda number: observe(simulate(reused.reset(), number)),
        lambda number: observe(simulate(simulate(build(), earlier), number)),
    )


def _compare[T](
    case: Case,
    trials: dict[str, T],
    in_restored: Callable[[T], Iterable[object]],
    in_fresh: Callable[[T], Iterable[object]],
) -> int:
    """Run each trial twice in one world, in random order; return the number of comparisons."""
    expected = {name: in_fresh(trial) for name, trial in trials.items()}
    names = case.shuffled("order", [*trials, *trials])
    for name in names:
        for restored, fresh in zip_longest(in_restored(trials[name]), expected[name]):
            if restored != fresh:
                details = f"{name}\n  restored: {restored}\n  fresh:    {fresh}"
                raise Disagreement("a restored world differs", details)
    return len(names)
