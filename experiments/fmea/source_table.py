"""The table of sources: the part of each annual harm that comes from each fault of a profile."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.api.annual_table import HEADLINE, formatter_for
from sengu.experiments.results.metrics import HARM
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.wording import cause_label
from sengu.experiments.study.analysis.assumed_rates import describe_frequency
from sengu.experiments.study.analysis.materiality import NOTEWORTHY

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.spec.profile import ProfileSpec

MAIN_SOURCES: Final = 4
MIN_SHARE: Final = 0.01
"""Heuristic: the faults that always have a row, and the share of a harm that one needs."""

OTHERS: Final = "all other faults"


def split_by_source(
    years: Sequence[YearlyTotal | DesignSummary],
    harms: Iterable[str] = HEADLINE,
    findings: Iterable[Finding] = (),
) -> tuple[list[str], dict[str, list[list[float]]]]:
    """Return the labels of the rows, and for each harm a column of amounts for each estimate.

    The main source of each harm has a row, as have the faults of ``findings``. `OTHERS` is not the
    largest row of a harm that matters. Overlapping faults count towards the first of them.
    """
    sums = {}
    for harm in harms:
        columns = [_sum_by_cause(year, harm) for year in years]
        number = formatter_for(harm)
        if any(number(sum(column.values())) != number(0.0) for column in columns):
            sums[harm] = columns
    ranks = _rank_causes(sums)
    ranked = sorted(ranks, key=lambda cause: -ranks[cause])
    main = [cause for cause in ranked[:MAIN_SOURCES] if ranks[cause] >= MIN_SHARE]
    cited = [source for finding in findings for source in finding.sources] if sums else []
    named = [*dict.fromkeys((*main, *cited))]
    for harm, columns in sums.items():
        for column in columns:
            if sum(column.values()) >= NOTEWORTHY[harm]:
                named += _select_more(column, named)
    downtimes = sums.get("down_s", [{}])
    named.sort(key=lambda cause: -max(column.get(cause, 0.0) for column in downtimes))
    rows = [(cause_label(cause), [cause]) for cause in named]
    if others := [cause for cause in ranked if cause not in named]:
        rows.append((OTHERS, others))
    amounts = {
        harm: [
            [sum(column.get(cause, 0.0) for cause in causes) for _, causes in rows]
            for column in columns
        ]
        for harm, columns in sums.items()
    }
    return [label for label, _ in rows], amounts


def _rank_causes(sums: Mapping[str, Sequence[Mapping[str, float]]]) -> dict[str, float]:
    """Return each fault's largest share of a harm that matters; 1 for the main source of any."""
    ranks = defaultdict[str, float](float)
    for harm, columns in sums.items():
        total = max(sum(column.values()) for column in columns)
        largest = max(amount for column in columns for amount in column.values())
        is_notable = harm == "down_s" or total >= NOTEWORTHY[harm]
        for column in columns:
            for cause, amount in column.items():
                share = amount / total if is_notable else 0.0
                ranks[cause] = max(ranks[cause], 1.0 if amount == largest else share)
    return ranks


def _select_more(amounts: Mapping[str, float], named: Sequence[str]) -> list[str]:
    """Return the faults that need a row too, for the rest to be less than the largest."""
    rest = sorted((cause for cause in amounts if cause not in named), key=amounts.__getitem__)
    more = []
    while sum(amounts[cause] for cause in rest) >= max(amounts.values()):
        more.append(rest.pop())
    return more


def _sum_by_cause(year: YearlyTotal | DesignSummary, harm: str) -> dict[str, float]:
    if isinstance(year, DesignSummary):
        metric = next(metric for metric in HARM if HARM_OF[metric] == harm)
        parts = year.by_origin(metric.number).items()
        return {cause: metric.scale * part.estimate for cause, part in parts if part.estimate}
    return {cause: part.estimate for cause, part in year.intervals_by_cause(harm).items()}


def format_shares(amounts: Sequence[float]) -> list[str]:
    """Format amounts as whole percentages of their sum, each rounded by itself."""
    return [_format_share(amount / sum(amounts)) if amount else "-" for amount in amounts]


def _format_share(share: float) -> str:
    return f"{round(100 * share) or '< 1'} %"


def list_share_rows(
    year: YearlyTotal | DesignSummary, findings: Iterable[Finding] = ()
) -> list[tuple[str, ...]]:
    """Return the headings and the rows of one estimate's table; nothing if it has no harm."""
    labels, amounts = split_by_source([year], findings=findings)
    columns = ([HEADLINE[harm], *format_shares(column)] for harm, (column,) in amounts.items())
    return [*zip(["Where it comes from", *labels], *columns, strict=True)] if labels else []


def format_sources(
    year: YearlyTotal | DesignSummary, profile: ProfileSpec | None, findings: Iterable[Finding] = ()
) -> Iterator[Table | str]:
    """Yield the table for a terminal, with a blank line after it."""
    if rows := list_share_rows(year, findings):
        yield _add_frequencies(rows, profile)
        yield ""


def format_study_sources(
    summaries: Sequence[DesignSummary], profile: ProfileSpec | None
) -> Iterator[Table | str]:
    """Like `format_sources` for the designs of one profile; several have their downtime only."""
    if len(summaries) == 1:
        yield from format_sources(summaries[0], profile)
        return
    labels, amounts = split_by_source(summaries, ["down_s"])
    if not labels:
        return
    columns = [["Where downtime comes from", *labels]]
    for summary, times_s in zip(summaries, amounts["down_s"], strict=True):
        cells = (formatter_for("down_s")(time_s) if time_s else "-" for time_s in times_s)
        columns.append([summary.design, *cells])
    yield _add_frequencies([*zip(*columns, strict=True)], profile)
    yield ""


def _add_frequencies(rows: Sequence[Sequence[str]], profile: ProfileSpec | None) -> Table:
    """Build the table, with each fault's MTBF unless the profile is unknown."""
    if profile is None:
        return compact_table(*rows)
    (title, *heads), *faults = rows
    rated = ([cause, describe_frequency(cause, profile), *cells] for cause, *cells in faults)
    return compact_table([title, "how often (MTBF)", *heads], *rated, text_columns=2)
