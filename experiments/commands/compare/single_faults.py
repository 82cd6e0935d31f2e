"""The whole table of single faults of a comparison, and the trials of its scorecard."""

from collections.abc import Sequence

from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.assess import assess_faults
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.commands.base.fault_trials import compare_faults, tabulate_outcomes
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.display.progress import show_phase
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.fault_trials import FaultTrials
from sengu.experiments.study.plan import Study
from sengu.experiments.text.outcomes.comparison import list_differing_lines, warn_of_threshold
from sengu.experiments.workers.worker_map import worker_map
lazy from sengu.experiments.commands.compare.contrast import FaultContrast
lazy from sengu.experiments.study.execution import Execution


def contrast_faults(
    contrast: FaultContrast, loaded: Sequence[Design], study: Study, execution: Execution
) -> FaultTrials:
    """Simulate the single faults of a study's designs, and fill in their contrast."""
    specs = {point.design_name: point.design for point in study.points}
    outcomes = {
        name: single_faults(spec, TRIALS, study.seed, execution) for name, spec in specs.items()
    }

    profile = study.points[0].profile
    with worker_map(execution.workers, execution.dask) as map_over, show_phase("table"):
        columns = {}
        for name, design in zip(specs, loaded, strict=True):
            evaluator = FixEvaluator(
                design, map_over, outcomes[name], profile=profile, reporter=ProgressDisplay()
            )
            survival = assess_faults(evaluator).verdict.survival
            columns[name] = DesignTrials(evaluator, survival)
        trials = compare_faults(columns)
        table = tabulate_outcomes(columns)

    contrast.remarks = [*warn_of_threshold(table), *describe_commit_latency(specs)]
    contrast.sentences = [*list_differing_lines(table), *contrast.remarks]
    contrast.parts = [table.format()]
    return trials
