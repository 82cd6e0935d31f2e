"""Find out whether an operator ends an outage that lasts until the repair.

The trials of single faults have no operator. A fault with such an outage gets one more trial, in
which operators are on call and the repair takes a day.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.trials.fault_script import set_duration
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import format_duration, from_seconds

OPERATORS: Final = "evidence-2026"
"""The profile whose operators act in a trial. It is shipped, so anyone can replay the trial."""

_DELAY_S: Final = 24 * 3600.0
"""Heuristic: if the repair is this late, there is time for any remedy, and for an escalation."""

_MAX_DOWN_SHARE: Final = 0.9
"""Heuristic: an outage of at most this share of that delay has not waited for the repair."""

type OperatorTrial = tuple[FailureMode, int]
"""A fault, and the seed of a trial in which its outage lasts until the repair."""


def _choose_trial(outcome: FaultOutcome) -> OperatorTrial | None:
    """Return the trial to repeat with operators; None if no outage gives them the time to act."""
    if all((command.lasts_ns or 0) < REPAIRED_NS for command in outcome.mode.script):
        return None

    trials = zip(outcome.seeds, outcome.trials, strict=True)
    seeds = [seed for seed, trial in trials if trial.serving == "after repair"]
    return (outcome.mode, seeds[0]) if seeds else None


def attend_outcomes(
    map_over: MapInOrder,
    design: DesignSpec,
    profile: ProfileSpec,
    outcomes: Sequence[FaultOutcome],
    known: dict[OperatorTrial, bool] | None = None,
) -> list[FaultOutcome]:
    """Return some outcomes with their ``yields_to_operator``.

    ``known`` has the answers so far for this design, and receives the new ones.
    """
    known = {} if known is None else known
    trials = [_choose_trial(outcome) if profile.people else None for outcome in outcomes]

    untried = [trial for trial in dict.fromkeys(trials) if trial and trial not in known]
    known |= _run_with_operators(map_over, design, untried)

    return [
        replace(outcome, yields_to_operator=trial is not None and known[trial])
        for outcome, trial in zip(outcomes, trials, strict=True)
    ]


def _run_with_operators(
    map_over: MapInOrder, design: DesignSpec, trials: Iterable[OperatorTrial]
) -> dict[OperatorTrial, bool]:
    """Return whether operators end the outage of each trial before a late repair."""
    by_seed = defaultdict[int, dict[FailureMode, FailureMode]](dict)
    for mode, seed in trials:
        by_seed[seed][_delay_repair(mode)] = mode

    answers = {}
    for seed, originals in by_seed.items():
        for outcome in survey_with(map_over, design, list(originals), range(seed, seed + 1)):
            (trial,) = outcome.trials
            is_ended = trial.before_repair_s < _MAX_DOWN_SHARE * _DELAY_S
            answers[originals[outcome.mode], seed] = is_ended
    return answers


def _delay_repair(mode: FailureMode) -> FailureMode:
    """Return a fault with operators on call, in which the parts that end last end a day later."""
    repair_ns = mode.end_ns - mode.runs_on_ns

    orders = []
    script = []
    for order, command in zip(mode.orders, mode.script, strict=True):
        if command.lasts_ns and command.at_ns + command.lasts_ns == repair_ns:
            lasts_ns = command.lasts_ns + from_seconds(_DELAY_S)
            orders.append(set_duration(order, format_duration(lasts_ns)))
            script.append(replace(command, lasts_ns=lasts_ns))
        else:
            orders.append(order)
            script.append(command)
    return mode._replace(orders=tuple(orders), script=tuple(script), operators=OPERATORS)
