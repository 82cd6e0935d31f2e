"""Notes and JSON for the annual estimates of a study."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import asdict

from sengu.experiments.annual.summary import AnnualSummary
from sengu.experiments.api.annual_table import describe_escalation, describe_first_year
from sengu.experiments.results.summary_table import replace_infinities
from sengu.experiments.study.result import StudyResult


def describe_estimates(summaries: Sequence[AnnualSummary]) -> Iterator[str]:
    """Yield the notes on each point's first year and on escalated incidents."""
    has_profiles = len({summary.profile for summary in summaries}) > 1
    for summary in summaries:
        name = summary.design + f" under {summary.profile}" * has_profiles
        notes = describe_first_year(summary.year), describe_escalation(summary.year)
        if text := " ".join(filter(None, notes)):
            yield f"{name}: {text[0].lower()}{text[1:]}" if len(summaries) > 1 else text


def summary_to_json(summary: AnnualSummary) -> dict[str, object]:
    """Return an estimate as plain values, under the names of a summary of whole years."""
    by_name = {
        "numbers": summary.numbers,
        "unserved_minutes_by_cause": summary.unserved_minutes_by_cause,
        "unserved_minutes_by_stage": summary.minutes_by_stage(),
    }
    return {
        "design": summary.design,
        "profile": summary.profile,
        "incidents": summary.runs,
        "long_split_brain_s": summary.long_split_brain_s,
        **{
            key: {name: replace_infinities(asdict(value)) for name, value in values.items()}
            for key, values in by_name.items()
        },
    }


def estimates_to_json(result: StudyResult, **more: object) -> dict[str, object]:
    """Return the key ``annual`` of a JSON document; nothing for a study of whole years."""
    if not (summaries := result.annual_summaries()):
        return {}
    notes = [*result.describe_methods()]
    return {"annual": {"summaries": [*map(summary_to_json, summaries)], "notes": notes, **more}}
