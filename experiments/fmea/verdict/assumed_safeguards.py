"""The effect of assumed safeguards on a verdict: the single faults, simulated without each."""

from __future__ import annotations

from collections.abc import Iterator

from sengu.experiments.fmea.differences.changes import worsened_harm
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.differences.regressions import summarise_regressions
from sengu.experiments.fmea.trials.clauses import describe_effect
from sengu.experiments.fmea.trials.failure_modes import FailureMode, lasting_stops
from sengu.experiments.fmea.trials.survey import FaultOutcome, survey_with
from sengu.experiments.phrases import join_words
from sengu.experiments.spec.assumed_safeguards import AssumedSafeguard, assumed_safeguards
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange
from sengu.models.haproxy.system import HAPROXY


def describe_safeguards(evaluator: FixEvaluator, *, with_minor: bool = True) -> Iterator[str]:
    """Yield remarks that name the assumed safeguards, with what happens without each.

    A safeguard is *minor* if no single fault is much worse without it.
    """
    minor = []
    for safeguard, effect in try_without_safeguards(evaluator):
        if effect is None:
            minor.append(safeguard.name)
        else:
            yield f"This assumes {safeguard.name} (off by default). Without it, {effect}."

    if minor and with_minor:
        absent = "it" if len(minor) == 1 else "any one of them"
        yield (
            f"This assumes {join_words(minor, 'and')} (off by default). "
            f"Without {absent}, no single fault is much worse."
        )


def try_without_safeguards(
    evaluator: FixEvaluator,
) -> Iterator[tuple[AssumedSafeguard, str | None]]:
    """Yield each assumed safeguard, and what happens without it; None if it is minor."""
    design = evaluator.design
    for safeguard, settings in assumed_safeguards(design.spec, design.assumptions).items():
        regressions = evaluator.regressions(ProposedChange(safeguard.name, settings))
        effect: str | None = None
        if regressions:
            effect = summarise_regressions(regressions)
        elif safeguard.key == "track-script":
            effect = _describe_stopped_haproxy(evaluator, settings)
        yield safeguard, effect


def _describe_stopped_haproxy(evaluator: FixEvaluator, settings: tuple[str, ...]) -> str | None:
    """Describe an HAProxy that stays down; None unless the overrides make that worse.

    The table of single faults lacks this one, since a supervisor restarts a crashed process.
    """
    design = evaluator.design.spec
    changed = evaluator.build(Scenario(settings))
    assert changed is not None
    stops = lasting_stops(design, design.processes_of(HAPROXY))

    def simulate(spec: DesignSpec) -> dict[FailureMode, FaultOutcome]:
        outcomes = survey_with(evaluator.map_over, spec, stops, evaluator.seeds)
        return {outcome.mode: outcome for outcome in outcomes}

    before = simulate(design)
    after = simulate(changed)

    for stop in stops:
        harm = worsened_harm(before[stop], after[stop])
        if harm:
            effect = describe_effect(after[stop], harm)
            return f"when haproxy on {stop.fault.host} stops and stays down, {effect}"
    return None
