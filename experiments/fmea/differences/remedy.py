"""The fix of a finding, with its result and its costs. The package ``fixes`` searches for it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.instructions import Step, describe_risks
from sengu.experiments.fmea.differences.annual_effect import OBJECTIONS
from sengu.experiments.fmea.differences.regressions import Regression, list_costs, summarise_costs

if TYPE_CHECKING:
    from sengu.experiments.fmea.differences.annual_effect import AnnualEffect, Objection
    from sengu.models.base.system import ProposedChange

NO_RATE: Final = "The profile has no rate for this fault, so annual figures omit this gain."


class Remedy(NamedTuple):
    """A change that was simulated against a finding, and against all other single faults.

    Attributes:
        change: the instruction, and its ``--set`` arguments.
        result: the effect of the finding's fault after the change, as a clause.
        remains: another fault of the finding that still does the harm, as a clause; or empty.
        regressions: the other faults that the change makes worse, the most serious first.
        annual: the annual estimates without and with the change.
        steps: the lines and commands that apply the change to the real programs.
        is_unrated: the profile has no rate for the faults of the finding.
        gain: for a new host, the annual gain on the finding's faults, as a sentence; or empty.
        objection: why the change is not worth making; empty if it is.
        worst_cost: the single fault that gets worst, which may be the finding's own.
        added_hosts, added_sites: the further hosts and sites that it needs.
        result_seeds: the trials that ``result`` describes, if they are more than the finding's.
    """

    change: ProposedChange
    result: str
    remains: str = ""
    regressions: tuple[Regression, ...] = ()
    annual: AnnualEffect | None = None
    steps: tuple[Step, ...] = ()
    is_unrated: bool = False
    objection: Objection = ""
    gain: str = ""
    worst_cost: Regression | None = None
    added_hosts: int = 0
    added_sites: int = 0
    result_seeds: range | None = None

    @property
    def costs(self) -> tuple[str, ...]:
        """Everything that gets worse, each as a clause."""
        return list_costs(self.change, self.regressions)

    @property
    def cost(self) -> str:
        """The costs in one short clause; empty if there are none."""
        return summarise_costs(self.change, self.regressions)

    @property
    def main_costs(self) -> list[Regression]:
        """The fault that gets worst, a newly serious loss of a host or site, a slower failover."""
        costs = [self.worst_cost] if self.worst_cost else []

        if not any(cost.mode.fault.is_loss for cost in costs):
            serious_losses = [
                cost for cost in self.regressions if cost.is_serious and cost.mode.fault.is_loss
            ]
            costs += serious_losses[:1]

        if not any(cost.is_slower_failover for cost in costs):
            slower_failovers = [cost for cost in self.regressions if cost.is_slower_failover]
            costs += slower_failovers[:1]
        return costs

    @property
    def warning(self) -> str:
        """The warnings that must be printed with the change, as sentences."""
        return describe_risks(self.steps)

    @property
    def rejection(self) -> str:
        """The change and the objection to it as a clause, with what gets worse; or empty."""
        if not self.objection:
            return ""

        text = f"“{self.change.text}”, {OBJECTIONS[self.objection]}"
        if self.objection == "harmful" and self.annual:
            text += f": {self.annual.balance}"
        if self.objection in ("harmful", "moved") and self.cost:
            text += f". Cost: {self.cost}"
        return text

    @property
    def text(self) -> str:
        """The change, its result, what remains, its costs and its warning, as sentences."""
        change = self.change
        annual = self.annual

        sentences = [f"{change.text}. Then {self.result}."]
        if self.remains:
            sentences.append(f"It still happens when {self.remains}.")

        if self.is_unrated:
            sentences.append(NO_RATE)
            if annual and annual.better:
                sentences.append("It also helps against other faults.")

        has_annual_balance = annual is not None and bool(annual.balance)
        if self.gain and not has_annual_balance:
            sentences.append(self.gain)
        if annual and annual.text:
            sentences.append(annual.text)

        if self.cost:
            sentences.append(f"Cost: {self.cost}.")
        if change.requires:
            sentences.append(f"Requires {change.requires}.")
        if change.note:
            sentences.append(f"Note: {change.note}.")
        if self.warning:
            sentences.append(self.warning)
        return " ".join(sentences)

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {
            "change": self.change.text,
            "set": list(self.change.settings),
            "apply": [step.to_json() for step in self.steps],
            "result": self.result,
            "remains": self.remains,
            "costs": list(self.costs),
            "note": self.change.note,
            "has_rate": not self.is_unrated,
            "annual": self.annual.to_json() if self.annual else None,
        }
