"""Give the outcome table and the scorecard the same trials, so that a fault has one outage."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from sengu.experiments.assessment.table.rows import Case
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable


def tabulate_with_incidents(
    columns: Mapping[str, DesignTrials],
    names: Sequence[str],
    incidents: Sequence[ComparedFault],
    examples: Collection[Case],
) -> tuple[OutcomeTable, list[ComparedFault]]:
    """Return the outcome table, and a scorecard's incidents with the trials of that table.

    Each incident gets the larger of the two samples. ``names`` are those of the ``columns`` in the
    scorecard's study.
    """
    designs = dict(zip(names, columns.values(), strict=False))

    cases = set()
    for incident in incidents:
        for name in designs.keys() & incident.results.keys():
            case = incident.name_in(name), incident.placement
            first_seed = designs[name].evaluator.seeds.start
            seeds = range(first_seed, first_seed + incident.results[name].trials)
            designs[name].extend_to([case], seeds)
            cases.add(case)

    table = tabulate_outcomes(columns, examples, separate=cases)
    return table, [_reread(incident, designs) for incident in incidents]


def _reread(incident: ComparedFault, designs: Mapping[str, DesignTrials]) -> ComparedFault:
    results = dict(incident.results)
    for name in designs.keys() & results.keys():
        outcomes = designs[name].outcomes.get(incident.name_in(name), {})
        if outcome := outcomes.get(incident.placement):
            result = TrialSummary(outcome).detach()
            results[name] = replace(result, yields_to_operator=results[name].yields_to_operator)
    return incident._replace(results=results)
