"""Try the faults of a design without and with its steps, and find what those make worse."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import Final

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.table.rows import Row, list_example_cases, reread_rows
from sengu.experiments.assessment.table.trials import DesignTrials, complete_rows, list_rows
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.estimate.annual.time_shares import measure_time_share
from sengu.experiments.outcomes.comparison import HARMS, WIDE, compare_results
from sengu.experiments.outcomes.failure_modes import OPERATIONS
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import FATAL, Harm
from sengu.experiments.outcomes.gravity import GRAVEST_FIRST, select_gravest
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.text.advice.before_after import (
    MAX_LOSSES,
    FaultEffect,
    Outlook,
    group_by_store,
)
from sengu.experiments.text.outcomes.outcome_summary import list_summary_cases, summarise_outcomes
from sengu.experiments.text.outcomes.outcome_table import (
    CHANGED,
    NOW,
    OutcomeTable,
)
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.advice.effects.residual import RemainingCost
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.advice.search.final_check import is_weakness
lazy from sengu.experiments.assessment.verdict.verdict import DesignVerdict

MAX_WORSE: Final = 3
"""Heuristic: the statements on faults that get worse; further faults are only counted."""

_HARM_KINDS: Final[Mapping[Harm | None, tuple[HarmKind, ...]]] = {
    Harm.DATA_LOST: ("lost writes",),
    Harm.DOWN: ("outage",),
    Harm.TWO_MASTERS: ("split brain",),
    Harm.SLOW: ("outage",),
    None: ("outage", "lost writes"),
}
"""The harms of a step's cost that each harm of a `FaultEffect` can be."""


class BeforeAfter:
    """Tabulates a design alone, and later beside its changed form; both tables share trials."""

    def __init__(
        self, evaluator: FixEvaluator, verdict: DesignVerdict, findings: Sequence[Finding]
    ) -> None:
        # The search for changes must give the same steps, whether or not a table came first.
        self._evaluator = evaluator.fork()
        self._now = DesignTrials(self._evaluator, verdict.survival)
        self._examples = list_example_cases(findings)

    def tabulate(self, plan: AdvicePlan | None = None) -> OutcomeTable:
        """Return the table; it has a second column if the steps of a ``plan`` are examined."""
        with self._evaluator.reporter.phase("table"):
            return tabulate_outcomes(self.list_columns(plan), self._examples)

    def tabulate_whole(self, plan: AdvicePlan) -> Outlook:
        """Return that table as an outlook without statements."""
        design = plan.residual.survival.design if plan.residual else self._now.design
        return Outlook(self.tabulate(plan), design)

    def summarise(self, plan: AdvicePlan | None = None) -> Outlook:
        """Return what the first screen shows of that table. Only that gets further trials."""
        return self.attend(self.outline(plan), plan)

    def attend(self, outlook: Outlook, plan: AdvicePlan | None = None) -> Outlook:
        """Add to the statements of an `outline` whether an operator ends their outages."""
        *_, final = self.list_columns(plan).values()
        with self._evaluator.reporter.phase("table"):
            worse = [_add_operator(effect, final) for effect in outlook.worse]
            fatal_losses = [_add_operator(effect, final) for effect in outlook.fatal_losses]
        return outlook._replace(worse=worse, fatal_losses=fatal_losses)

    def outline(self, plan: AdvicePlan | None = None) -> Outlook:
        """Return the result of `summarise` without the trials that have operators."""
        columns = self.list_columns(plan)
        designs = list(columns.values())
        final = designs[-1]

        with self._evaluator.reporter.phase("table"):
            rows = list_rows(designs, self._examples)
            complete_rows([row for row in rows if row.gets_worse], designs)
            fatal_losses = _find_fatal_losses(final)
            summary_cases = list_summary_cases(designs, rows, self._examples)
            for trials, cases in zip(designs, summary_cases, strict=True):
                trials.complete(cases)  # All at once, so that they share their worlds.
            table = summarise_outcomes(columns, rows, self._examples)

            rows = reread_rows(rows, designs)
            all_worse = [_find_grown_harm(row) for row in rows if row.gets_worse]
            if plan and plan.residual:
                all_worse = [self._blame_step(effect, plan) for effect in all_worse]
                all_worse = _add_new_dangers(all_worse, plan.residual.costs)

        all_worse = [_add_frequency(effect, final, plan) for effect in all_worse]
        worse = _select_worse(all_worse)
        fatal_losses = [_add_frequency(effect, final, plan) for effect in fatal_losses]
        fatal_losses = _sort_losses([each for each in fatal_losses if not _is_stated(each, worse)])
        more_worse = [effect for effect in all_worse if effect not in worse]

        named = {(effect.fault, effect.harm) for effect in (*worse, *fatal_losses)}
        named.update(_list_fatal_lines(table))
        others = [each for each in _list_fatal_faults(rows, final.design) if each not in named]
        return Outlook(
            table=table,
            design=final.design,
            worse=worse,
            more_worse=more_worse,
            fatal_losses=fatal_losses,
            other_fatal=sorted(others, key=lambda each: (-final.rates.per_year(each[0]), each[0])),
        )

    def list_columns(self, plan: AdvicePlan | None) -> dict[str, DesignTrials]:
        """Return the trials of the design, and those with the steps if they are examined."""
        columns = {NOW: self._now}
        if plan and plan.residual:
            columns[CHANGED] = DesignTrials(self._evaluator, plan.residual.survival, plan.settings)
        return columns

    def _blame_step(self, effect: FaultEffect, plan: AdvicePlan) -> FaultEffect:
        """Add the step with which a harm appears, or without which its placement is impossible."""
        costs = plan.residual.costs if plan.residual else ()
        for cost in costs:
            is_same_fault = cost.regression.mode.fault == effect.fault
            if is_same_fault and cost.regression.harm in _HARM_KINDS[effect.harm]:
                return effect._replace(step=cost.step)

        # Stage 0 is the unchanged design, which blames no step.
        stages = [(), *(step.settings for step in plan.steps)]
        for number, settings in enumerate(stages):
            if self._evaluator.variants.build(Scenario(settings, effect.placement)):
                return effect._replace(step=number)
        return effect


def _add_new_dangers(
    effects: Sequence[FaultEffect], costs: Iterable[RemainingCost]
) -> list[FaultEffect]:
    """Add the dangers to the data that the search's final check has left, one for each fault.

    The table can miss them: a fault that trades an outage for lost writes is no worse overall.
    """
    by_fault = {effect.fault: effect for effect in effects}
    for cost in costs:
        regression = cost.regression
        if regression.harm == "outage" or not is_weakness(regression):
            continue

        effect = FaultEffect(
            trials=TrialSummary(regression.outcome),
            placement=regression.placement,
            harm=Harm.TWO_MASTERS if regression.harm == "split brain" else None,
            before=TrialSummary(regression.before) if regression.before else None,
            step=cost.step,
        )
        known = by_fault.get(effect.fault)
        if effect.endangers_data and not (known and known.endangers_data):
            by_fault[effect.fault] = effect
    return list(by_fault.values())


def _add_frequency(
    effect: FaultEffect, final: DesignTrials, plan: AdvicePlan | None
) -> FaultEffect:
    """Add the rate of the fault, and the share of the time in its placement."""
    effect = effect._replace(per_year=final.rates.per_year(effect.fault))
    if effect.placement == INITIAL or not (plan and plan.residual and plan.effect):
        return effect

    share = measure_time_share(final.design, plan.effect.after, [effect.placement])
    return effect._replace(time_share=share)


def _add_operator(effect: FaultEffect, final: DesignTrials) -> FaultEffect:
    """Add whether an operator would end the outage."""
    if effect.harm is not Harm.DOWN or effect.trials.is_down_after_repair:
        return effect

    outlasts_repair = effect.is_site_loss and Harm.DOWN in effect.trials.ended_by_operator
    is_ended = outlasts_repair or final.yields_to_operator(effect.trials, effect.placement)
    return effect._replace(awaits_operator=is_ended)


def _select_worse(effects: Sequence[FaultEffect]) -> list[FaultEffect]:
    """Return the effects of `MAX_WORSE` statements: the gravest, and the likeliest."""

    def rank(effect: FaultEffect) -> tuple[object, ...]:
        return effect.ranked.gravity, effect.ranked.likelihood, effect.fault.kind not in OPERATIONS

    groups = group_by_store(sorted(effects, key=rank, reverse=True))

    # One step's outages must not hide what another step makes worse.
    harms = {index: group[0].ranked for index, group in enumerate(groups)}
    likeliest = max(harms, key=lambda index: harms[index].likelihood, default=None)

    def identify(index: int) -> object:
        effect = groups[index][0]
        is_own = effect.endangers_data or not effect.step or index == likeliest
        return index if is_own else ("step", effect.step)

    return [*groups[index] for index in select_gravest(harms, MAX_WORSE, identify)]


def _is_stated(loss: FaultEffect, worse: Sequence[FaultEffect]) -> bool:
    """Return whether a statement covers a fatal loss. One after a failover covers only its kind."""
    return any(
        (effect.fault, effect.harm) == (loss.fault, loss.harm)
        and (effect.placement == INITIAL or loss.placement != INITIAL)
        for effect in worse
    )


def _sort_losses(losses: Sequence[FaultEffect]) -> list[FaultEffect]:
    """Sort some fatal losses, so that the first `MAX_LOSSES` are the gravest and the likeliest."""
    harms = {index: effect.ranked for index, effect in enumerate(losses)}
    order = [*select_gravest(harms, MAX_LOSSES), *select_gravest(harms, len(harms))]
    return [losses[index] for index in dict.fromkeys(order)]


def _find_grown_harm(row: Row) -> FaultEffect:
    """Return the gravest way in which the steps make a fault worse."""
    old, new = row.cells
    assert new is not None

    effects = []
    for placement in new.list_worse_placements(old, WIDE):
        trials = new.trials[placement]
        before = old.trials.get(placement, old.initial) if old else None
        harms = trials.harms
        if before:
            grown = compare_results(before, trials, WIDE).worse
            harms = [HARMS[quantity] for quantity in grown if quantity in HARMS]
        effect = FaultEffect(trials, placement, harm=None, before=before)
        effects += [effect._replace(harm=harm) for harm in harms] or [effect]
    return max(effects, key=lambda effect: (effect.ranked.gravity, effect.ranked.likelihood))


def _find_fatal_losses(final: DesignTrials) -> list[FaultEffect]:
    """Return each notable fatal harm of each loss, in the first placement that usually has it."""
    effects = []
    for outcome in final.table:
        fault = outcome.mode.fault
        if not fault.is_loss or _is_only_site(fault, final.design):
            continue

        stated = final.read(fault).stated
        cases = final.complete([(fault, key) for key in stated if stated[key].is_fatal])
        for harm in FATAL:
            harmful = [case for case in cases if cases[case].is_notable(harm)]
            usual = [case for case in harmful if cases[case].is_usual(harm)]
            for case in (usual or harmful)[:1]:
                _, placement = case
                effects.append(FaultEffect(cases[case], placement, harm))
    return effects


def _list_fatal_faults(rows: Sequence[Row], design: DesignSpec) -> Iterator[tuple[Fault, Harm]]:
    """Yield each fault with a fatal trial in the last design, and its gravest harm."""
    for row in rows:
        fault, cell = row.faults[-1], row.cells[-1]
        if fault and cell and cell.is_fatal and not _is_only_site(fault, design):
            yield fault, min(cell.harms.intersection(FATAL), key=GRAVEST_FIRST.index)


def _list_fatal_lines(table: OutcomeTable) -> Iterator[tuple[Fault, Harm]]:
    """Yield the fatal harms that the cells of the last column name, with their faults."""
    for line in table.lines:
        if trials := line.trials[-1]:
            faults = {trials.outcome.mode.fault, *filter(None, line.rows[0].faults[-1:])}
            yield from product(faults, filter(trials.is_notable, FATAL))


def _is_only_site(fault: Fault, design: DesignSpec) -> bool:
    """Return whether a fault is the loss of a design's only site, which nothing survives."""
    return fault.is_loss and fault.sort == "site" and len(design.sites) == 1
