"""Credit a step with a finding: the step whose trials reduce its harm most."""

from __future__ import annotations

from collections.abc import Sequence

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.fixes.attribution import MIN_EFFECT
from sengu.experiments.fixes.screening import reduces, replay_worst
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.changes import measure_trials
from sengu.experiments.fmea.evaluator import FixEvaluator, Settings
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, MAJOR_SHARE


def find_reducing_step(
    finding: Finding,
    evaluator: FixEvaluator,
    stages: Sequence[Settings],
    effect: AnnualEffect | None,
) -> int:
    """Return the number of a step, or 0. ``stages`` are the overrides after each step."""
    for number, settings in enumerate(stages, 1):
        if _includes_fix(settings, finding) and reduces(finding, evaluator, settings):
            return number
    if _persists(finding, effect) or not reduces(finding, evaluator, stages[-1]):
        return 0
    amounts = [_measure_worst(finding, evaluator, settings) for settings in ((), *stages)]
    numbers = sorted(range(1, len(amounts)), key=lambda n: amounts[n] - amounts[n - 1])
    return next(number for number in numbers if reduces(finding, evaluator, stages[number - 1]))


def _includes_fix(settings: Settings, finding: Finding) -> bool:
    return finding.remedy is not None and {*finding.remedy.change.settings} <= {*settings}


def _measure_worst(finding: Finding, evaluator: FixEvaluator, settings: Settings) -> float:
    trial = replay_worst(finding, evaluator, settings)
    return measure_trials(finding.harm, trial)[0] if trial else 0.0


def _persists(finding: Finding, effect: AnnualEffect | None) -> bool:
    """Return whether a major finding's fault costs as much a year, whatever its trial shows."""
    annual = finding.annual
    if annual is None or effect is None or annual.share_of(annual.group.harm) < MAJOR_SHARE:
        return False
    harm = annual.group.harm

    def measure(year: YearlyTotal) -> float:
        faults = (fault for fault in year.faults if fault.source.cause in annual.group.causes)
        return year.restrict_to(faults).mean_of(ANNUAL_HARMS[harm])

    return measure(effect.before) - measure(effect.after) < MIN_EFFECT * annual.amounts[harm]
