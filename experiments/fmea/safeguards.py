"""The effect of assumed safeguards on a verdict: the single faults, simulated without each."""

from __future__ import annotations

from collections.abc import Iterator

from sengu.experiments.fmea.changes import worsened_harm
from sengu.experiments.fmea.clauses import describe_effect
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.failure_modes import lasting_stops
from sengu.experiments.fmea.regressions import summarise_regressions
from sengu.experiments.fmea.survey import survey_with
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.spec.safeguards import assumed_safeguards
from sengu.models.base.system import ProposedChange
from sengu.models.haproxy.system import HAPROXY


def describe_safeguards(evaluator: FixEvaluator, *, with_minor: bool = True) -> Iterator[str]:
    """Yield remarks that name the assumed safeguards, with what happens without each.

    A safeguard is *minor* if no single fault is much worse without it.
    """
    design, minor = evaluator.design, []
    for safeguard, settings in assumed_safeguards(design.spec, design.assumptions).items():
        if regressions := evaluator.regressions(ProposedChange(safeguard.name, settings)):
            effect = summarise_regressions(regressions)
        else:
            effect = _describe_stop(evaluator, settings) if safeguard.key == "track-script" else ""
        if effect:
            yield f"This assumes {safeguard.name} (off by default). Without it, {effect}."
        else:
            minor.append(safeguard.name)
    if minor and with_minor:
        absent = "it" if len(minor) == 1 else "any one of them"
        yield (
            f"This assumes {join_words(minor, 'and')} (off by default). "
            f"Without {absent}, no single fault is much worse."
        )


def _describe_stop(evaluator: FixEvaluator, settings: tuple[str, ...]) -> str:
    """Describe an HAProxy that stays down, if the overrides make that worse.

    The table of single faults lacks this one, since a supervisor restarts a crashed process.
    """
    design, changed = evaluator.design.spec, evaluator.build(Scenario(settings))
    assert changed is not None
    faults = lasting_stops(design, design.processes_of(HAPROXY))
    before, after = (
        {
            outcome.mode: outcome
            for outcome in survey_with(evaluator.map_over, spec, faults, evaluator.seeds)
        }
        for spec in (design, changed)
    )
    for mode in faults:
        if harm := worsened_harm(before[mode], after[mode]):
            effect = describe_effect(after[mode], harm)
            return f"when haproxy on {mode.fault.host} stops and stays down, {effect}"
    return ""
