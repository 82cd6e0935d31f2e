"""The outcome table of a design without and with its recommended steps."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.api.progress import show_phase
from sengu.experiments.fmea.evaluator import Scenario
from sengu.experiments.fmea.findings import list_examples
from sengu.experiments.fmea.outcome_rows import DesignTrials
from sengu.experiments.fmea.outcome_table import (
    CHANGED,
    FEW_ROWS,
    NOW,
    OutcomeTable,
    tabulate_outcomes,
)
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.trial_summary import FATAL, Harm, TrialSummary

if TYPE_CHECKING:
    from sengu.experiments.fixes.plan import Plan
    from sengu.experiments.fmea.evaluator import FixEvaluator
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.outcome_cell import Cell
    from sengu.experiments.fmea.outcome_rows import Row
    from sengu.experiments.fmea.verdict import DesignVerdict


class LastingLoss(NamedTuple):
    """The loss of a host or site that is usually fatal with all steps.

    Attributes:
        per_year: its frequency; 0 without a rate.
        step: the number of the step that makes it fatal; 0 if it already was.
    """

    fault: Fault
    per_year: float
    step: int


class BeforeAfter:
    """Tabulates a design alone, and later beside its changed form; both tables share trials."""

    def __init__(
        self, evaluator: FixEvaluator, verdict: DesignVerdict, findings: Sequence[Finding]
    ) -> None:
        # The search for changes must give the same steps, whether or not a table came first.
        self._evaluator = evaluator.fork()
        self._now = DesignTrials(self._evaluator, verdict.survival)
        self._examples = list_examples(findings)

    def tabulate(self, plan: Plan | None = None) -> OutcomeTable:
        """Return the table; it has a second column if the steps of a ``plan`` are examined."""
        columns = {NOW: self._now}
        if plan and plan.residual:
            columns[CHANGED] = DesignTrials(self._evaluator, plan.residual.survival, plan.settings)

        with show_phase("table"):
            return tabulate_outcomes(columns, self._examples, FEW_ROWS)

    def find_lasting_loss(self, table: OutcomeTable, plan: Plan) -> LastingLoss | None:
        """Return the loss that matters most after the steps: a new one, or else an outage."""
        design = self._evaluator.require(Scenario(plan.settings))
        candidates = []
        for row in table.rows:
            cell = row.cells[-1]
            is_only_site = row.fault.sort == "site" and len(design.sites) == 1
            if cell and row.fault.is_loss and not is_only_site and cell.is_usually_fatal:
                candidates.append((row, cell))
        if not candidates:
            return None

        alternative_sites = plan.alternative.sites if plan.alternative else ()

        def rank(candidate: tuple[Row, Cell]) -> tuple[object, ...]:
            row, cell = candidate
            has_alternative = row.fault.target in alternative_sites
            return _becomes_fatal(row), has_alternative, cell.worst.is_usual(Harm.DOWN)

        row, cell = max(candidates, key=rank)
        fault = cell.initial.outcome.mode.fault
        per_year, _ = FaultRates(design, self._evaluator.profile).explain([fault])
        step = self._find_cause(cell, plan) if _becomes_fatal(row) else 0
        return LastingLoss(fault=fault, per_year=per_year, step=step)

    def _find_cause(self, cell: Cell, plan: Plan) -> int:
        """Return the number of the step from which on a loss has all its usual harms."""
        is_fatal_at_once = cell.initial.is_usually_fatal
        trials = cell.initial if is_fatal_at_once else cell.worst
        placement = INITIAL if is_fatal_at_once else cell.placement
        harms = [harm for harm in FATAL if trials.is_usual(harm)]

        number = len(plan.steps)
        for earlier in reversed(plan.steps[:-1]):
            scenario = Scenario(earlier.settings, placement)
            outcome = self._evaluator.replay_one(scenario, trials.outcome.mode)
            if outcome is None or not all(map(TrialSummary(outcome).is_usual, harms)):
                break
            number -= 1
        return number


def _becomes_fatal(row: Row) -> bool:
    """Return whether a loss was survived before the steps, at least until a master had moved."""
    before, after = row.cells
    if before is None or not before.is_usually_fatal:
        return True
    return bool(after and after.initial.is_usually_fatal and not before.initial.is_usually_fatal)
