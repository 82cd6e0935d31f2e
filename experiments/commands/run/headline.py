"""The headline of `sengu run`: an average year, and where its harm comes from."""

from collections.abc import Iterator, Sequence

lazy from rich.table import Table

from sengu.experiments.display.rendering import format_paragraph
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.interval import INCIDENT
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.estimates.assumed_rates import (
    describe_mistakes,
    describe_profile_mismatch,
    merge_faults,
    suggest_own_rate,
)
from sengu.experiments.text.estimates.latent_faults import describe_study_latent_faults
from sengu.experiments.text.estimates.summary_table import (
    incident_mode_note,
    small_sample_note,
)
from sengu.experiments.text.estimates.year_table import describe_intervals, read_summary, year_table
from sengu.experiments.text.outcomes.source_table import format_study_sources
lazy from sengu.experiments.study.plan import StudyPoint


def headline(
    summaries: Sequence[DesignSummary], points: Sequence[StudyPoint] = (), advice: str = ""
) -> Iterator[Table | str]:
    """Yield any warning about too few years with ``advice``, and the tables of each profile.

    ``points`` is empty if this version cannot read the study's designs and profiles.
    """
    warnings = dict.fromkeys(
        f"{summary.sample_warning}." for summary in summaries if summary.sample_warning
    )
    if warnings:
        sentences = list(warnings)
        if advice:
            sentences.append(advice)
        yield from format_paragraph(sentences)

    for profile in dict.fromkeys(summary.profile for summary in summaries):
        yield from _format_profile(
            [summary for summary in summaries if summary.profile == profile],
            [point for point in points if point.profile_name == profile],
        )

    yield from _suggest_own_rate(summaries, points)
    yield from describe_study_latent_faults(points)
    yield from describe_mistakes(point.profile for point in points)


def _format_profile(
    summaries: Sequence[DesignSummary], points: Sequence[StudyPoint]
) -> Iterator[Table | str]:
    """Yield the annual table of one profile, its legend, and the table of sources."""
    name = summaries[0].profile
    if points:
        widest = max(points, key=lambda point: len(point.design.sites))
        yield from describe_profile_mismatch(widest.design, name, widest.profile)

    has_stores = not points or any(point.design.stores for point in points)
    columns = {
        summary.design: read_summary(summary, has_stores=has_stores) for summary in summaries
    }
    yield year_table(name, columns)

    lead = f"{summaries[0].design}, from" if len(summaries) == 1 else "From"
    legend = f"{lead} {_describe_sample(summaries)}. {describe_intervals(summaries)}".rstrip()
    yield legend + small_sample_note(summaries) + incident_mode_note(summaries)
    yield ""
    yield from format_study_sources(summaries, merge_faults(points))


def _suggest_own_rate(
    summaries: Sequence[DesignSummary], points: Sequence[StudyPoint]
) -> Iterator[str]:
    """Yield the override of the rate that causes the most downtime in the first design."""
    if not points:
        return

    downtime_by_cause = summaries[0].by_origin(DOWNTIME)
    main_cause = next(iter(downtime_by_cause), "")
    if main_cause:
        yield from suggest_own_rate(main_cause, points[0].profile_name, points[0].profile)


def _describe_sample(summaries: Sequence[DesignSummary]) -> str:
    """Describe the sample size: ``100 simulated years of each design``."""
    observations = {summary.observation for summary in summaries}
    if observations == {INCIDENT}:
        return f"{sum(summary.runs for summary in summaries):,} simulated incidents"

    sample_sizes = sorted({summary.runs for summary in summaries})
    runs = "/".join(f"{size:,}" for size in sample_sizes)
    of_each = " of each design" if len(summaries) > 1 else ""
    if observations == {"year"}:
        return f"{runs} simulated years{of_each}"

    largest = max(summaries, key=lambda summary: summary.runs)
    return f"{runs} simulated runs{of_each}, {largest.period_length} long"
