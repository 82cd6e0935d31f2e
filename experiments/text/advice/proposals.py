"""The recommended changes in words, for the terminal, the review page and the board."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.annual_effect import OBJECTIONS
from sengu.experiments.assessment.differences.cost_wording import describe_cost, list_costs
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.estimate.annual.amounts import format_mean, write_downtime
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.wording import formatter_for
from sengu.experiments.text.advice.error_line import describe_errors
lazy from sengu.experiments.advice.effects.free_plan import FreePlan
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.advice.steps.alternative import Alternative
lazy from sengu.experiments.advice.steps.step import PlanStep

POWER_CONTROL: Final = "power control that survives a partition"


class Proposal(NamedTuple):
    """A step, as a reader sees it.

    Attributes:
        label: its number.
        remedy: the change, with its costs.
        settings: the overrides that simulate it, with those of the earlier steps.
        results: sentences on what it does in a trial.
        findings: the numbers of the findings that it reduces.
        is_main: it is one of the `AdvicePlan.main_steps`.
        completed_by, has_final_costs: see `PlanStep`.
        harm: the name of the harm that falls most in the example of a step.
        aims: what a required step does, such as "fixes majority-at-one-site".
    """

    label: str
    remedy: Remedy
    settings: Settings = ()
    results: tuple[str, ...] = ()
    findings: tuple[int, ...] = ()
    is_main: bool = False
    completed_by: int = 0
    harm: str = ""
    aims: tuple[str, ...] = ()
    has_final_costs: bool = False

    @property
    def name(self) -> str:
        """A few words for each edit."""
        return " + ".join(dict.fromkeys(self.remedy.change.edits))

    @property
    def title(self) -> str:
        """The change as an instruction, with the findings and the errors that it addresses."""
        purposes = []
        if self.findings:
            noun = "finding" if len(self.findings) == 1 else "findings"
            purposes.append(f"{noun} {_join_numbers(self.findings)}")
        purposes += self.aims

        text = self.remedy.change.text
        return f"{text} ({'; '.join(purposes)})." if purposes else f"{text}."

    def list_remarks(self, *, everything: bool = False, brief: bool = False) -> Iterator[str]:
        """Yield its results, what it needs, its main costs, perhaps its note, and its warnings.

        ``brief`` omits the results, and does not describe a cost that a later step removes.
        """
        remedy = self.remedy
        if not brief:
            yield from self.results

        needs = list_needs([remedy])
        if needs:
            yield f"Needs: {'; '.join(needs)}."

        costs = list_costs(remedy.change, remedy.main_costs)
        names_removed_cost = self.completed_by and not (brief or self.has_final_costs)
        if self.completed_by and not names_removed_cost:
            yield f"Harmful alone; apply it with step {self.completed_by}."
            costs = costs if self.has_final_costs else costs[1:]
        if costs:
            yield f"Cost: {'; '.join(costs)}."
        if names_removed_cost:
            which_cost = "that cost" if len(costs) == 1 else "the first of these costs"
            yield f"Do not stop here: step {self.completed_by} removes {which_cost}."

        if everything and remedy.change.note:
            yield f"Note: {remedy.change.note}."
        if remedy.warning:
            yield remedy.warning


class OpenFindings(NamedTuple):
    """The numbers of the flaws that no single step is credited with.

    Attributes:
        reduced_jointly: those that the steps reduce together.
        reduced_partly: those of which the steps reduce only a secondary harm.
        unfixed: the others.
        persists: the unfixed ones are shown to remain; otherwise a gain is only unclear.
    """

    reduced_jointly: list[int]
    reduced_partly: list[int]
    unfixed: list[int]
    persists: bool


def list_needs(remedies: Sequence[Remedy]) -> list[str]:
    """Return the hosts, sites and other parts that some changes need together."""
    hosts = sum(remedy.added_hosts for remedy in remedies)
    sites = sum(remedy.added_sites for remedy in remedies)
    added = count_purchases(hosts=hosts, sites=sites)

    needs = [added] if added else []
    for remedy in remedies:
        if remedy.change.needs_power_control:
            needs.append(POWER_CONTROL)
        if remedy.change.requires:
            needs.append(remedy.change.requires)
    return list(dict.fromkeys(needs))


def count_purchases(*, hosts: int, sites: int) -> str:
    """Count some further hosts and sites; empty for none."""
    counts = {"more host": hosts, "more site": sites}
    return join_words([pluralise(count, noun) for noun, count in counts.items() if count > 0])


def describe_price(alternative: Alternative) -> str:
    """Return the purchases and the downtime of an alternative, as the object of "takes"."""
    purchases = count_purchases(hosts=alternative.added_hosts, sites=alternative.added_sites)
    downtime = write_downtime(alternative.year).estimate
    return f"{purchases or 'other changes'}, with {downtime} of downtime a year"


def describe_steps(plan: AdvicePlan) -> list[Proposal]:
    """Return the steps of a plan, numbered from 1."""
    proposals = []
    for number, step in enumerate(plan.steps, 1):
        earlier_steps = plan.steps[: number - 1]
        proposal = Proposal(
            label=str(number),
            remedy=step.remedy,
            settings=step.settings,
            results=tuple(_describe_step(step, earlier_steps)),
            findings=plan.list_reduced_findings(number),
            is_main=number in plan.main_steps,
            completed_by=step.completed_by,
            harm=step.reduced_harm,
            has_final_costs=step.has_final_costs,
            aims=tuple(_describe_aims(step)),
        )
        proposals.append(proposal)
    return proposals


def _describe_aims(step: PlanStep) -> Iterator[str]:
    if step.fixed_rules:
        yield f"fixes {join_words(step.fixed_rules)}"
    if step.shortens_failover:
        yield "shortens the failover"
    if step.cures_losses:
        yield "makes the loss of a host or site survivable"


def _describe_step(step: PlanStep, earlier: Sequence[PlanStep]) -> Iterator[str]:
    if step.example:
        yield step.example.text
    hosts = {*step.remedy.change.new_hosts}
    for number, other in enumerate(earlier, 1):
        if hosts.intersection(other.remedy.change.new_hosts):
            yield f"It shares the new host of step {number}."
            return


def describe_downtime_costs(plan: AdvicePlan) -> Iterator[str]:
    """Yield a sentence for each step that clearly raises the annual downtime."""
    if plan.effect is None:
        return

    with_all = format_mean(plan.effect.after, DOWNTIME)
    for number, step in enumerate(plan.steps, 1):
        if step.downtime_without_s is not None:
            without = formatter_for(DOWNTIME)(step.downtime_without_s)
            yield f"Step {number} raises the downtime from {without} to {with_all} a year."


def describe_vetoes(plan: AdvicePlan) -> Iterator[tuple[str, str]]:
    """Yield each vetoed change with the reason as a clause."""
    for veto in plan.vetoes:
        title = veto.change.text
        if veto.cost:
            yield title, describe_cost(veto.cost)
        elif veto.objection:
            yield title, f"it {OBJECTIONS[veto.objection]}"
        else:
            yield title, "two masters accept writes without any fault"


def find_open_findings(plan: AdvicePlan) -> OpenFindings:
    """Return the flaws that the titles of the changes do not name."""
    reduced_jointly = [
        number for number, credit in plan.credits.items() if credit.is_reduced and not credit.steps
    ]

    reduced_partly = []
    unfixed = []
    for number, finding in enumerate(plan.findings, 1):
        if not finding.reason or finding.inherent or number in plan.reduced_by:
            continue

        credit = plan.credits.get(number)
        if credit and credit.reduces_other_harm:
            reduced_partly.append(number)
        else:
            unfixed.append(number)

    credits = [credit for number, credit in plan.credits.items() if number in unfixed]
    return OpenFindings(
        reduced_jointly=reduced_jointly,
        reduced_partly=reduced_partly,
        unfixed=unfixed,
        persists=all(credit.persists for credit in credits),
    )


def describe_empty_plan(plan: AdvicePlan, subject: str = "No change") -> str:
    """Return the sentence for a plan without steps, with the constraints that are the reason."""
    return f"{state_empty_plan(plan, subject)}."


def state_empty_plan(plan: AdvicePlan, subject: str) -> str:
    """Return `describe_empty_plan` as a title, without a full stop."""
    if not plan.forbidden_by:
        return f"{subject} is recommended"

    constraints = join_words([f"“{constraint}”" for constraint in plan.forbidden_by])
    verb = "forbids" if len(plan.forbidden_by) == 1 else "forbid"
    return f"{subject} is recommended: {constraints} {verb} what would help"


def describe_unfixed(plan: AdvicePlan) -> Iterator[str]:
    """Yield sentences on the `OpenFindings`."""
    if plan.forbidden_by:
        yield describe_empty_plan(plan)

    left = find_open_findings(plan)
    if left.reduced_jointly:
        yield f"Together, the steps reduce finding {_join_numbers(left.reduced_jointly)}."
    if left.reduced_partly:
        yield f"The steps reduce finding {_join_numbers(left.reduced_partly)} only in part."
    if not left.unfixed:
        return

    numbers = _join_numbers(left.unfixed, "or")
    if plan.steps:
        yield f"No step {'reduces' if left.persists else 'clearly reduces'} finding {numbers}."
    elif not plan.forbidden_by:
        yield f"No change worth making was found for finding {numbers}."


def _join_numbers(numbers: Iterable[int], conjunction: str = "and") -> str:
    return join_words([str(number) for number in numbers], conjunction)


def describe_unchanged_errors(plan: AdvicePlan) -> Iterator[str]:
    """Yield a sentence on what the errors of a design need, if it has some and gets no step."""
    if plan.errors:
        yield describe_errors(plan.errors)


def list_free_steps(plan: FreePlan) -> list[tuple[int, str]]:
    """Return the number and the sentence of each step of a plan without purchases."""
    return [(number, f"{step.remedy.change.text}.") for number, step in enumerate(plan.steps, 1)]
