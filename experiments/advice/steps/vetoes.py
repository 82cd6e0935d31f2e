"""Vetoes: why a change that pays does not become a step."""

from collections.abc import Iterable
from typing import NamedTuple

from sengu.experiments.assessment.differences.annual_effect import Objection
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.models.base.system import ProposedChange


class Veto(NamedTuple):
    """A rejected change. Without a cost or an objection, it causes a split brain without any fault.

    Attributes:
        cost: the fault that it makes unacceptably worse in the final design.
        objection: what its own annual estimates have shown.
    """

    change: ProposedChange
    cost: Regression | None = None
    objection: Objection = ""


def adds_constant_split(evaluator: FixEvaluator, settings: Settings) -> bool:
    """Return whether a design has a split brain without any fault only with some overrides."""
    changed = evaluator.variants.require(Scenario(settings))
    return splits_without_faults(changed) and not splits_without_faults(evaluator.design.spec)


def select_vetoes(vetoes: Iterable[Veto], settings: Settings) -> tuple[Veto, ...]:
    """Return the last veto of each change that some overrides do not include."""
    by_change = {frozenset(veto.change.settings): veto for veto in vetoes}
    return tuple(veto for vetoed, veto in by_change.items() if not vetoed.issubset(settings))
