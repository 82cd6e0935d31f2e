"""Simulate chosen single faults of a design, for tests of findings and fixes."""

from dataclasses import replace

import sengu
from sengu.experiments.assessment.analysis import (
    Analysis,
    analyse,
    estimate_baseline,
    find_weaknesses,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.assessment.findings.ranking import rank_findings
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.estimate.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.estimate.annual.harm import coefficients_of
from sengu.experiments.estimate.annual.model import random_signs
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, FailureMode, possible_faults
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome, sort_worst_first
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.spec.profile import ProfileSpec

_CRASH = {"fault": "down", "on": "hosts", "every": "5y", "lasts": "5min", "source": "assumed"}
HOST_CRASHES = sengu.profile({"title": "Host crashes", "faults": {"crash": _CRASH}}).spec
"""A profile whose annual estimate is quick."""


def modes_of(design, *faults):
    """Return the table's rows of some named faults."""
    modes = [mode for mode in possible_faults(design.spec, REPAIRED_NS) if mode.name in faults]
    assert len(modes) == len(faults)
    return modes


def survey(design, *faults, trials=1):
    """Return the outcome of each named fault."""
    return survey_faults(design.spec, modes_of(design, *faults), trials=trials, seed=0, workers=1)


def make_trial(lost=0, **harms):
    """Return the consequences of a trial with these lost writes and other fields, and no more."""
    harmless = Consequences(0.0, 0.0, lost, "never gone", "never gone", "never gone")
    return replace(harmless, **harms)


def make_outcome(name, *trials):
    """Return given trials as the outcome of a fault of a host or a process."""
    kind, target = name.split()
    fault = Fault(kind, "process" if "@" in target else "host", tuple(target.split("@")))
    return FaultOutcome(FailureMode((fault,), (f"{name} at 60s",), (), False), "5min", 0, trials)


def rank_weaknesses(design, profile, outcomes, moved=None):
    """Return the findings of some outcomes, without an annual estimate."""
    return rank_findings(list_weaknesses(design, profile, outcomes, moved))


def analyse_under(design: sengu.Design, profile: ProfileSpec) -> tuple[Analysis, YearlyTotal]:
    """Return the analysis of a design under a profile, without fixes, and its annual estimate."""
    evaluator = FixEvaluator(design, map, profile=profile)
    table = evaluator.trials.replay(BASELINE, possible_faults(design.spec, REPAIRED_NS, profile))
    outcomes, year = sort_worst_first(table.values()), estimate_baseline(evaluator)
    assert year is not None
    return analyse(evaluator, outcomes, find_weaknesses(evaluator, outcomes), year), year


def year_with(**means: float) -> YearlyTotal:
    """Return an annual estimate with these means, each known to 1 %."""
    mean = sum(value * coefficients_of(harm, ()) for harm, value in means.items())
    errors = 0.01 * random_signs(1, str(means)) * mean
    return YearlyTotal(
        (YearlyFault(IncidentSource("crash", "a", 1.0), (), mean, errors, 0 * mean),)
    )


def outcome_rows(design: sengu.Design, verdict: DesignVerdict) -> dict[str, str]:
    """Return the cell of each row of a verdict's outcome table, with no further trials."""
    evaluator = FixEvaluator(design, map, profile=HOST_CRASHES, has_fixed_trials=True)
    evaluator.trials.seeds = range(1)
    table = tabulate_outcomes({"": DesignTrials(evaluator, verdict.survival)})
    return {line.label: line.texts[0] for line in table.lines}
