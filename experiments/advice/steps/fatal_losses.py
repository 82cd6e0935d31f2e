"""A quick verdict on the loss of each host and site in a changed design."""

from itertools import islice

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.findings.weaknesses import MAX_PLACEMENTS
from sengu.experiments.assessment.verdict.survival import FatalFault, Survival, judge_losses
from sengu.experiments.outcomes.placements import INITIAL, reached_placements
from sengu.experiments.outcomes.trial_summary import summarise


def replay_losses(
    evaluator: FixEvaluator, settings: Settings, site_seeds: range | None = None
) -> Survival:
    """Judge each loss, wherever failovers leave the masters; by default, on one trial."""
    first_seed = evaluator.seeds[:1]
    tables = {}

    # A breadth-first search: the loop also visits the placements that it appends.
    placements = [INITIAL]
    for placement in islice(placements, 1 + MAX_PLACEMENTS):
        scenario = Scenario(settings, placement)
        losses = [
            mode for fault, mode in evaluator.variants.faults(scenario).items() if fault.is_loss
        ]
        table = evaluator.trials.replay(scenario, losses, first_seed)
        placements += [new for new in reached_placements(table.values()) if new not in placements]

        site_losses = [mode for mode in losses if mode.fault.sort == "site"]
        table |= evaluator.trials.replay(scenario, site_losses, site_seeds or first_seed)
        tables[placement] = list(table.values())

    return judge_losses(evaluator.variants.require(Scenario(settings)), tables)


def is_cured(evaluator: FixEvaluator, settings: Settings, loss: FatalFault) -> bool:
    """Return whether other overrides end the harm of a fatal loss, in one trial."""
    scenario = Scenario(settings, loss.placement)
    after = evaluator.trials.replay_one(scenario, loss.outcome.mode, evaluator.seeds[:1])
    return after is not None and not summarise(after).is_lasting
