"""Detect swept parameters that have no effect, and explain why."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.results.metrics import ESTIMATED
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.catalogue import PROFILE_PREFIX
from sengu.experiments.spec.json_schema import describe_key
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.analysis.sweep import group_into_lines, swept_values
from sengu.experiments.study.analysis.sweep_metrics import BUSIEST_SHARE
from sengu.models.application.loose_ends import find_unread_part
from sengu.models.assembly.design.design import DesignSpec

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates
    from sengu.experiments.study.plan import StudyPoint


def describe_ineffective(
    estimates: AnnualEstimates,
    summaries: Sequence[DesignSummary],
    paths: Sequence[str],
    points: Sequence[StudyPoint],
) -> dict[str, str]:
    """Return a note by each parameter that nothing reads, or whose values give identical results.

    ``paths`` are the full keys, in the order in which they appear in the points' names.
    """
    evidence = "every run is identical for all values"
    if estimates.totals:
        evidence = f"no fault of {points[0].profile_name} exercises it"

    notes = {}
    for name, path in zip(swept_values(summaries[0].design), paths, strict=False):
        lines = group_into_lines(summaries, name)
        unused = [find_unread_part(point.design, path) for point in points]
        if all(unused) and (part := unused[0]):
            notes[name] = f"Nothing reads {name}: {part.problem}. Write {part.instead}."
        elif all(len(line) > 1 and _have_equal_results(estimates, line) for line in lines):
            reason = _describe_reason(path, summaries, points[0])
            notes[name] = f"{name} has no effect here: {evidence}. {reason}".rstrip()
    return notes


def _have_equal_results(estimates: AnnualEstimates, line: Sequence[DesignSummary]) -> bool:
    first, *others = line
    if not estimates.totals:
        numbers = [{**summary.numbers, **summary.unserved_minutes_by_cause} for summary in line]
        return bool(first.numbers) and all(other == numbers[0] for other in numbers)
    gaps = (
        estimates.difference(m, other.point, first.point) for other in others for m in ESTIMATED
    )
    loads = {repr(summary.estimate(BUSIEST_SHARE.number)) for summary in line}
    return len(loads) == 1 and all(gap and gap.p_any_high for gap in gaps)


def _describe_reason(path: str, summaries: Sequence[DesignSummary], point: StudyPoint) -> str:
    """Describe the key's role in the model, and mention if no failover occurred."""
    if path.startswith(PROFILE_PREFIX):
        for cause, fault in point.profile.faults.items():
            is_varied = f"{path}.".startswith(f"{PROFILE_PREFIX}faults.{cause}.")
            if is_varied and not resolve_targets(fault, point.design):
                return f"The fault {cause} affects {fault.on}, and the design has none."
        role = describe_key(ProfileSpec, path.removeprefix(PROFILE_PREFIX))
    else:
        role = describe_key(DesignSpec, path)
    reasons = [f"In the model: {role.removesuffix('.')}."] if role else []
    seen = {
        kind: any(summary.numbers[f"failovers_{kind}_per_year"].estimate for summary in summaries)
        for kind in ("true", "false", "missed")
    }
    if point.design.stores and not (seen["true"] or seen["false"]):
        missed = ", although some were needed; `sengu check` may show why" if seen["missed"] else ""
        reasons.append(f"There was no failover{missed}.")
    return " ".join(reasons)
