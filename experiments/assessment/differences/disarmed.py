"""Find the failovers that a restart of their manager disarms, but did not before a change."""

from sengu.experiments.assessment.differences.changes import FaultChange
from sengu.experiments.assessment.differences.counterparts import Counterparts
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.restart_chains import list_chains, try_chains
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.outcomes.comparison import Quantity, compare_results
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.trial_summary import TrialSummary


def find_disarmed_failovers(*, before: FixEvaluator, now: FixEvaluator) -> list[FaultChange]:
    """Return the chains that leave users down in the changed design, but not in the old one."""
    counterparts = Counterparts(now.design.spec, before.design.spec)
    old_chains = list(list_chains(before.design.spec))

    changes = []
    for chain, outcome in try_chains(now, list_chains(now.design.spec)).items():
        if not TrialSummary(outcome).is_notable(Harm.DOWN):
            continue

        # A death that is fatal by itself has its own row.
        death = now.trials.replay_one(BASELINE, now.variants.faults(BASELINE)[chain.death])
        if not _is_down_more_often(death, outcome):
            continue

        # A manager that has moved is compared with the old one.
        store = counterparts.place(INITIAL._replace(store=chain.store)).store
        kinds = store, chain.restart.kind, chain.death.kind
        alike = [
            old for old in old_chains if (old.store, old.restart.kind, old.death.kind) == kinds
        ]
        same = [old for old in alike if (old.restart,) == counterparts.of([chain.restart])]
        for earlier in try_chains(before, (same or alike)[:1]).values():
            if _is_down_more_often(earlier, outcome):
                changes.append(FaultChange(outcome.fault, before=earlier, now=outcome))
    return changes


def _is_down_more_often(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    assert before is not None
    return Quantity.DOWN in compare_results(TrialSummary(before), TrialSummary(after)).worse
