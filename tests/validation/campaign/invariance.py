"""A design's name, the order of its entries and the number of workers must change no result."""

from difflib import unified_diff
from typing import Any, Final

import pandas as pd

import sengu
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import survey_faults
from tests.validation.campaign.cases import (
    Case,
    Disagreement,
    Figures,
    forget_incidents,
    run_afresh,
)
from tests.validation.campaign.paired import choose_alternative
from tests.validation.campaign.restored import one_of_each_kind

_YEARS: Final = 20
"""Two service lives, so that two workers have a task each."""


def check_rewritten(case: Case) -> Figures:
    """Compare single faults and the annual estimate of a renamed copy with shuffled keys."""

    def shuffle(node: Any) -> Any:
        if not isinstance(node, dict):
            return node
        return {key: shuffle(node[key]) for key in case.shuffled(" ".join(node), [*node])}

    original, copy = case.load(), case.load(shuffle(case.document), f"copy-{case.seed}")
    faults = one_of_each_kind(case, possible_faults(original.spec, REPAIRED_NS))
    surveys = (
        survey_faults(design.spec, faults, trials=1, seed=case.seed, workers=1)
        for design in (original, copy)
    )
    for first, second in zip(*surveys, strict=True):
        if first != second or first.trials[0].reasons != second.trials[0].reasons:
            raise Disagreement("a fault depends on the order", f"\n  {first}\n  {second}")
    profile = case.short_profile()

    def estimate(design: sengu.Design) -> pd.DataFrame:
        return run_afresh([design], profile, case.seed).frame.drop(columns="design")

    if not (expected := estimate(original)).equals(actual := estimate(copy)):
        renamed = estimate(original.named(copy.name))
        _require_equal("the annual estimate depends on the name", expected, renamed)
        _require_equal("the annual estimate depends on the order", expected, actual)
    return {"trials": len(faults)}


def check_workers(case: Case) -> Figures:
    """Compare single faults, fixes, annual estimates and whole years, with one worker and two."""
    designs, profile = [case.load(), choose_alternative(case)], case.short_profile()
    alone, shared = (_analyse_faults(case, workers) for workers in (1, 2))
    if difference := "\n".join(unified_diff(alone, shared, lineterm="")):
        raise Disagreement("single faults or their fixes depend on the workers", difference)
    frames = (run_afresh(designs, profile, case.seed, workers=n).frame for n in (1, 2))
    _require_equal("the annual estimate depends on the workers", *frames)
    tables = (
        sengu.run(designs, profile, years=_YEARS, seed=case.seed, workers=n).tables.incidents
        for n in (1, 2)
    )
    _require_equal("whole years depend on the workers", *tables)
    return {}


def _analyse_faults(case: Case, workers: int) -> list[str]:
    """Return a line for each trial of the single faults, and the findings with their fixes."""
    forget_incidents()
    profile = case.short_profile().spec
    faults = analyse_design(case.load(), profile=profile, seed=case.seed, workers=workers)
    trials = [
        f"{each.fault}: {trial.severity}" for each in faults.outcomes for trial in each.trials
    ]
    return [*trials, *str(faults).splitlines()]


def _require_equal(kind: str, first: pd.DataFrame, second: pd.DataFrame) -> None:
    if first.shape != second.shape:
        raise Disagreement(kind, f"the shapes are {first.shape} and {second.shape}")
    if not first.equals(second):
        raise Disagreement(
            kind, "\n" + first.compare(second).head(3).T.to_string(float_format=repr)
        )
