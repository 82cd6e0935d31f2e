"""The losses of a site that break an SLO, however rare they are."""

from collections import defaultdict
from collections.abc import Iterator

from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.commands.run.promises import SloRequest
from sengu.experiments.estimate.analysis.promise import error_budget_s
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.operator_trials import attend_outcomes
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.formatting import format_elapsed
lazy from sengu.experiments.study.execution import Execution
lazy from sengu.experiments.study.plan import Study


def describe_site_losses(
    slo: SloRequest | None, study: Study | None, execution: Execution
) -> Iterator[str]:
    """With an SLO, yield a warning for each site loss that causes a lasting outage."""
    if slo is None or study is None:
        return

    budget = format_elapsed(error_budget_s(slo.per, slo.share))
    designs = {point.design_name: point for point in study.points}
    names_by_loss = defaultdict[str, list[str]](list)
    for name, point in designs.items():
        design = point.design
        site_losses = [
            mode
            for mode in possible_faults(design, REPAIRED_NS)
            if mode.fault.is_loss and mode.fault.target in design.sites
        ]
        outcomes = survey_faults(
            design, site_losses, trials=1, seed=study.seed, workers=execution.workers
        )

        for outcome in attend_outcomes(map, design, point.profile, outcomes):
            if not summarise(outcome).is_lasting:
                continue
            if finding := build_finding(outcome, design):
                names_by_loss[f"{finding.when}, {finding.effect}"].append(name)

    for loss, names in names_by_loss.items():
        prefix = f"With {' or '.join(names)}: " if len(names) < len(designs) else ""
        yield f"{prefix}{loss}; the SLO allows {budget}."
