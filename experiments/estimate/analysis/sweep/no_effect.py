"""Detect swept parameters that have no effect, and explain why."""

from collections.abc import Sequence
from math import isclose

from sengu.experiments.estimate.analysis.sweep.grid import group_into_lines
from sengu.experiments.estimate.analysis.sweep.metrics import BUSIEST_SHARE
from sengu.experiments.results.metrics import (
    ESTIMATED,
    FAILOVERS_FALSE,
    FAILOVERS_MISSED,
    FAILOVERS_TRUE,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.catalogue import PROFILE_PREFIX
from sengu.experiments.spec.json_schema import describe_key
from sengu.experiments.spec.loose_ends import find_unread_part
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
lazy from sengu.experiments.study.plan import StudyPoint


def describe_ineffective(
    estimates: AnnualEstimates,
    summaries: Sequence[DesignSummary],
    paths: Sequence[str],
    points: Sequence[StudyPoint],
) -> dict[str, str]:
    """Return a note for each swept parameter without effect, by the parameter's name.

    A parameter has no effect if no program reads it, or if all its values give identical results.
    ``paths`` are the full keys, in the order in which they appear in the points' names.
    """
    evidence = "every run is identical for all values"
    if estimates.totals:
        evidence = f"no fault of {points[0].profile_name} exercises it"

    notes = {}
    for name, path in zip(summaries[0].swept_values, paths, strict=False):
        unread_parts = [find_unread_part(point.design, path) for point in points]
        part = unread_parts[0]
        if part and all(unread_parts):
            notes[name] = f"Nothing reads {name}: {part.problem}. Write {part.instead}."
            continue

        # The points of a line differ only in this parameter.
        lines = group_into_lines(summaries, name)
        if all(len(line) > 1 and _have_equal_results(estimates, line) for line in lines):
            reason = _describe_reason(path, summaries, points[0])
            notes[name] = f"{name} has no effect here: {evidence}. {reason}".rstrip()
    return notes


def _have_equal_results(estimates: AnnualEstimates, line: Sequence[DesignSummary]) -> bool:
    """Return whether all points of a line have the same results."""
    first, *others = line
    is_whole_years = not estimates.totals
    if is_whole_years:
        numbers = [{**summary.numbers, **summary.downtime_by_cause} for summary in line]
        return bool(first.numbers) and all(other == numbers[0] for other in numbers)

    # Equal means can hide another distribution of the years.
    for metric in (BUSIEST_SHARE, WORST_YEAR, SPLIT_BRAIN_RISK):
        values = [float(summary.estimate(metric) or 0.0) for summary in line]
        if not isclose(min(values), max(values)):
            return False

    for other in others:
        for metric in ESTIMATED:
            gap = estimates.difference(metric, other.point, first.point)
            never_differed = gap is not None and gap.p_any_high
            if not never_differed:
                return False
    return True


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

    reasons = []
    if role:
        reasons.append(f"In the model: {role.removesuffix('.')}.")

    has_failover = _is_seen(FAILOVERS_TRUE, summaries) or _is_seen(FAILOVERS_FALSE, summaries)
    has_replica = any(program.copies for program in point.design.programs())
    if has_replica and not has_failover:
        sentence = "There was no failover"
        if _is_seen(FAILOVERS_MISSED, summaries):
            sentence += ", although some were needed; `sengu check` may show why"
        reasons.append(f"{sentence}.")
    return " ".join(reasons)


def _is_seen(metric: Metric, summaries: Sequence[DesignSummary]) -> bool:
    return any(summary.numbers[metric.number].estimate for summary in summaries)
