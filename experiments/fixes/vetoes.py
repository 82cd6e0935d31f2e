"""Vetoes: why the winner of a race does not become a step."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from sengu.experiments.fixes.steps import PlanStep
from sengu.experiments.fmea.annual_effect import Objection
from sengu.experiments.fmea.evaluator import Settings
from sengu.experiments.fmea.regressions import Regression
from sengu.models.base.system import ProposedChange


class Veto(NamedTuple):
    """A change that fails the check against all single faults.

    With neither a cost nor an objection, it causes a split brain without any fault.

    Attributes:
        base: the overrides of the steps on top of which it was tried.
        cost: the worst of the faults that it makes unacceptably worse.
        gain_s: the weighted harm a year that it would remove, in the sample.
    """

    change: ProposedChange
    base: Settings = ()
    cost: Regression | None = None
    objection: Objection = ""
    gain_s: float = 0.0


def select_vetoes(vetoes: Iterable[Veto], steps: Sequence[PlanStep]) -> tuple[Veto, ...]:
    """Return the last veto of each change on the way to some steps, unless they make it anyway."""
    stages = [(), *(step.settings for step in steps)]
    by_change = {}
    for veto in vetoes:
        settings = frozenset(veto.change.settings)
        if veto.base in stages and not settings.issubset(stages[-1]):
            by_change[settings] = veto
    return tuple(by_change.values())
