"""A change with its costs and its configuration lines. The package ``advice`` searches for it."""

from typing import NamedTuple

from sengu.experiments.assessment.differences.cost_wording import list_costs
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.config_files.base.instructions import Step, describe_risks
from sengu.models.base.system import ProposedChange


class Remedy(NamedTuple):
    """A change, with its costs as far as they have been simulated.

    Attributes:
        change: the instruction, and its ``--set`` arguments.
        regressions: the faults that the change makes worse, the most serious first.
        steps: the lines and commands that apply the change to the real programs.
        worst_cost: the single fault that gets worst.
        added_hosts, added_sites: the further hosts and sites that it needs.
    """

    change: ProposedChange
    regressions: tuple[Regression, ...] = ()
    steps: tuple[Step, ...] = ()
    worst_cost: Regression | None = None
    added_hosts: int = 0
    added_sites: int = 0

    @property
    def costs(self) -> tuple[str, ...]:
        """Everything that gets worse, each as a clause."""
        return list_costs(self.change, self.regressions)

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
