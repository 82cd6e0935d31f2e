"""Give the outcome table and the scorecard the same trials, so that a fault has one outage."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from sengu.experiments.assessment.table.rows import Case
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.outcomes.placed_results import place_results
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
            first_seed = designs[name].evaluator.seeds.start
            for case, result in _list_results(incident, name).items():
                designs[name].extend_to([case], range(first_seed, first_seed + result.trials))
                cases.add(case)

    table = tabulate_outcomes(columns, examples, separate=cases)
    return table, [_reread(incident, designs) for incident in incidents]


def _list_results(incident: ComparedFault, name: str) -> dict[Case, FaultResult]:
    """Return the results of an incident in one design, by the rows of the table."""
    fault = incident.name_in(name)
    followed = incident.followed.get(name, ())
    return {
        (fault.move_to(placement.host) if placement.store in followed else fault, placement): result
        for placement, result in incident.results[name].trials.items()
    }


def _reread(incident: ComparedFault, designs: Mapping[str, DesignTrials]) -> ComparedFault:
    results = dict(incident.results)
    for name in designs.keys() & results.keys():
        trials = dict(results[name].trials)
        for (fault, placement), result in _list_results(incident, name).items():
            if outcome := designs[name].outcomes.get(fault, {}).get(placement):
                larger = TrialSummary(outcome).detach()
                trials[placement] = replace(larger, yields_to_operator=result.yields_to_operator)
        results[name] = place_results(trials)
    return incident._replace(results=results)
