"""Format summaries as a terminal table."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

lazy from rich import box
lazy from rich.table import Table

from sengu.experiments.display.number_table import ROUGH_NOTE, UNDERSAMPLED_NOTE, number_cell
from sengu.experiments.results.estimates import FEW_YEARS
from sengu.experiments.results.formatting import format_minutes, format_seconds, short_number
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.wording import (
    CAUSES,
    METRICS,
    choose_formatter,
    format_probability,
    is_probability,
    strip_time_unit,
)

SIDE_BY_SIDE = 3
"""The maximum number of designs that fit side by side in 100 columns."""


def _cell(name: str, value: Interval | None) -> str:
    if is_probability(name):
        return format_probability(value)
    return number_cell(value, number=choose_formatter(name))


def _list_cells(name: str, values: Sequence[Interval | None]) -> list[str]:
    return [_cell(name, value) for value in values]


def render_summary(summaries: Sequence[DesignSummary]) -> Table:
    """Return the table of all metrics, laid out for 100 columns.

    Up to `SIDE_BY_SIDE` designs get a column each; more are shown as consecutive blocks. The
    caption explains the intervals and any rough estimates.
    """
    caption = _caption(summaries)
    # Keep the table wide enough for its caption.
    min_width = max(map(len, caption.splitlines()))
    table = Table(box=box.SIMPLE_HEAD, caption=caption, caption_justify="left", min_width=min_width)
    table.add_column("", no_wrap=True)

    if len(summaries) <= SIDE_BY_SIDE:
        for summary in summaries:
            table.add_column(f"{summary.design}\n{summary.profile}", overflow="fold")
        for row in _table_rows(summaries):
            table.add_row(*row)
        return table

    table.add_column("estimate (95 % CI)", overflow="fold")
    for summary in summaries:
        (_, sample_size), *rows = _table_rows([summary])
        table.add_row(f"{summary.design}, {summary.profile}", sample_size, style="bold")
        for label, cell in rows:
            table.add_row(label, cell)
        table.add_section()
    return table


def _caption(summaries: Sequence[DesignSummary]) -> str:
    values = [*_intervals(summary) for summary in summaries]

    lines = ["In brackets: 95 % CI."]
    if any(value.is_rough for value in values):
        lines.append(ROUGH_NOTE)
    if any(value.is_dwarfed for value in values):
        lines.append(UNDERSAMPLED_NOTE)
    if any(value.thin and value.assumes_longer_outage for value in values):
        lines += ["Upper bounds assume that nothing lasts longer than the longest incident seen."]
    if any(summary.unknown for summary in summaries):
        lines.append(
            "Only rows with 'uncertain rates' include the uncertainty of the failure rates."
        )

    return "\n".join(lines) + small_sample_note(summaries) + incident_mode_note(summaries)


def small_sample_note(summaries: Sequence[DesignSummary]) -> str:
    """Return a caption line if an interval was widened for a small sample, and "" otherwise."""
    means = (summary.estimate(DOWNTIME) for summary in summaries)
    if not any(mean and mean.has_mean and mean.assumes_longer_outage for mean in means):
        return ""
    return (
        f"\nFewer than {FEW_YEARS} years may miss the rare outages that dominate the mean, so "
        "rely on the interval."
    )


def incident_mode_note(summaries: Sequence[DesignSummary]) -> str:
    """Return a caption line that lists the means from incident mode, or "" if there are none."""
    labels = []
    sizes = []
    for summary in summaries:
        for name, value in summary.numbers.items():
            if value.period == INCIDENT and summary.observation != INCIDENT:
                labels.append(METRICS[name].label)
                sizes.append(value.n)
    if not labels:
        return ""

    listed = ", ".join(dict.fromkeys(labels))
    return f"\nEstimated from {min(sizes):,} individual incidents per design: {listed}."


def _intervals(summary: DesignSummary) -> Iterator[Interval]:
    yield from summary.numbers.values()
    yield from summary.by_origin(DOWNTIME).values()
    yield from summary.seconds_by_class.values()


def _table_rows(summaries: Sequence[DesignSummary]) -> Iterator[list[str]]:
    yield ["", *(_describe_sample(summary) for summary in summaries)]
    yield from _metric_rows(summaries)
    yield from _cause_rows(summaries)
    yield from _class_rows(summaries)


def _metric_rows(summaries: Sequence[DesignSummary]) -> Iterator[list[str]]:
    labelled = max(summaries, key=lambda summary: summary.runs)
    for name, wording in METRICS.items():
        if wording.hide_if_zero and _is_zero_everywhere(summaries, name):
            continue
        values = [summary.in_table(name) for summary in summaries]
        if all(value is None for value in values):
            continue

        label = strip_time_unit(labelled.label_of(name))
        yield [label, *_list_cells(name, values)]
        for store, store_values in metric_by_store(summaries, name):
            yield [f"  of {store}", *_list_cells(name, store_values)]


def _cause_rows(summaries: Sequence[DesignSummary]) -> Iterator[list[str]]:
    by_cause = [summary.by_origin(DOWNTIME) for summary in summaries]
    causes = list(dict.fromkeys(cause for parts in by_cause for cause in parts))
    if causes:
        yield ["downtime a year by cause", *("" for _ in summaries)]

    for cause in causes:
        means = (parts.get(cause) for parts in by_cause)
        cells = (number_cell(mean, number=format_minutes) for mean in means)
        yield [f"  {CAUSES.get(cause, cause)}", *cells]


def _class_rows(summaries: Sequence[DesignSummary]) -> Iterator[list[str]]:
    classes = dict.fromkeys(name for summary in summaries for name in summary.seconds_by_class)
    if classes:
        yield ["time a year by class", *("" for _ in summaries)]

    for name in classes:
        times = [summary.seconds_by_class.get(name) for summary in summaries]
        if name == "good":  # nearly the whole year, so rare causes hardly change it
            times = [mean and replace(mean, needed=None) for mean in times]

        if name == "split-brain":
            cells = _list_cells(SPLIT_BRAIN.number, times)
        else:
            cells = [number_cell(mean, number=format_seconds) for mean in times]
        yield [f"  {name}", *cells]


def metric_by_store(
    summaries: Sequence[DesignSummary], number: str
) -> Iterator[tuple[str, list[Interval | None]]]:
    """Yield each store with its metric in every summary, if any design has several stores."""
    stores: list[str] = []
    for summary in summaries:
        if len(summary.stores) > 1:
            stores += summary.stores

    for store in dict.fromkeys(stores):
        harms = (summary.stores.get(store) for summary in summaries)
        values = [None if harm is None else harm.numbers.get(number) for harm in harms]
        if any(values):
            yield store, values


def _is_zero_everywhere(summaries: Sequence[DesignSummary], name: str) -> bool:
    values = (summary.numbers.get(name) for summary in summaries)
    return all(value is None or value.estimate == 0 for value in values)


def _describe_sample(summary: DesignSummary) -> str:
    failed = f", {summary.failed} failed" if summary.failed else ""
    if not summary.runs:
        return f"no run finished{failed}"
    if summary.observation == INCIDENT:
        return f"{summary.runs:,} simulated incidents"

    per_year = short_number(summary.outages / summary.years)
    return f"{summary.runs} {summary.period}s{failed}, {per_year} outages a year (of any length)"
