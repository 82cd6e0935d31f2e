"""Confirm the fix of an intermittent harm on new trials.

Almost any change shifts some timers, so one bad trial of eight can vanish by chance. The search
tries many changes on the same seeds, and would select just such a change.

A trial is *bad* unless it is clearly better than the worst trial of the finding.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from sengu.experiments.fixes.separate.result_clause import describe_result
from sengu.experiments.fmea.differences.changes import is_reduced
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.fmea.trials.survey import FaultOutcome

NEW_TRIALS: Final = 60
"""Heuristic: enough to show a harm of one trial in eight about seven times."""

_MOST_TRIALS: Final = 0.75
"""Heuristic: a change that helps in this share of a finding's trials needs no new ones."""

_MIN_RATIO: Final = 4
"""Heuristic: a fix must make bad trials this many times rarer."""


def retry_remedy(finding: Finding, remedy: Remedy, evaluator: FixEvaluator) -> Remedy:
    """Return a remedy with its result in enough trials, or with the objection "unconfirmed"."""
    mode = finding.outcome.mode
    unchanged = Scenario((), finding.placement)
    changed = Scenario(remedy.change.settings, finding.placement)
    after = evaluator.replay(changed, [mode])[mode]
    if _helps_in_most_trials(finding, after):
        return remedy

    seeds = range(after.seeds.stop, after.seeds.stop + NEW_TRIALS)
    new_before = evaluator.replay(unchanged, [mode], seeds)[mode]
    new_after = evaluator.replay(changed, [mode], seeds)[mode]
    if not is_cure(_count_bad(finding, new_before), _count_bad(finding, new_after)):
        return remedy._replace(objection="unconfirmed")

    all_after = replace(after, trials=after.trials + new_after.trials)
    return remedy._replace(result=describe_result(finding, all_after), result_seeds=all_after.seeds)


def is_cure(bad_before: int, bad_after: int) -> bool:
    """Return whether bad trials are far rarer with a change, even if it had had one more."""
    return bad_before >= _MIN_RATIO * (bad_after + 1)


def _helps_in_most_trials(finding: Finding, after: FaultOutcome) -> bool:
    pairs = list(zip(_split_trials(finding.outcome), _split_trials(after), strict=False))
    helped = 0
    for old, new in pairs:
        if old.amount_of(finding.harm) > 0 and is_reduced(old, new, finding.harm):
            helped += 1
    return helped >= _MOST_TRIALS * len(pairs)


def _count_bad(finding: Finding, outcome: FaultOutcome) -> int:
    worst = _split_trials(finding.outcome)[finding.seed - finding.outcome.first_seed]
    return sum(not is_reduced(worst, trial, finding.harm) for trial in _split_trials(outcome))


def _split_trials(outcome: FaultOutcome) -> list[FaultOutcome]:
    return [replace(outcome, trials=(trial,)) for trial in outcome.trials]
