"""Repeated trials as tables: one CSV row for each trial, and the quantiles of each milestone."""

import csv
from collections.abc import Iterable, Sequence
from io import StringIO
from math import inf
from statistics import median_high
from typing import Final, NamedTuple

import numpy as np
from rich.table import Table

from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import Formatter, format_elapsed
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.unserved import name_users

_SECONDS: Final = "{:,.1f}".format

_HARMS: Final[dict[str, tuple[str, Formatter]]] = {
    "total_downtime_s": ("downtime, s", _SECONDS),
    "split_brain_s": ("split brain, s", _SECONDS),
    "lost_in_the_end": ("acknowledged writes lost", "{:,.0f}".format),
}

UNFINISHED: Final = {
    "total_downtime_s": "outage_at_end",
    "class_down_s": "class_down_at_end",
    "split_brain_s": "split_brain_at_end",
    "lost_in_the_end": "split_brain_at_end",
}
"""For each harm, the column which says that it was still growing when the trial ended."""

_MAIN_MILESTONES: Final = {
    "sdown_first": "a Sentinel suspects the master (+sdown)",
    "odown_first": "the quorum agrees (+odown)",
    "elected": "a Sentinel is elected",
    "new_master_first_write": "the new Redis master accepts writes",
    "switch_first": "Sentinel announces the new master (+switch-master)",
    "old_demoted": "the old Redis master is demoted",
    "db_suspected": "mysqlfailover suspects the master",
    "db_confirmed": "mysqlfailover confirms the failure",
    "db_elected": "the group elects a primary",
    "db_promoted": "a database replica is promoted",
    "db_first_write": "first write on the new database master",
    "db_name_back": "the database's name is registered in Consul",
    "swap_back": "an operator rolls the switchover back",
}
"""The columns of the default table, with their labels."""


class ColumnQuantiles(NamedTuple):
    """The quantiles of a column over the ``n`` trials in which it has a value.

    ``unfinished`` is the least value that the end of a trial cut short. A quantile that reaches it
    is only a lower bound.
    """

    column: str
    n: int
    smallest: float
    p10: float
    median: float
    p90: float
    largest: float
    unfinished: float


def compute_quantiles(rows: Sequence[Milestones]) -> list[ColumnQuantiles]:
    """Return the quantiles of every numeric column, in order of first appearance."""
    results = []
    for column in columns(rows):
        values = [row[column] for row in rows if column in row]
        numeric = [float(value) for value in values if not isinstance(value, str)]
        if numeric:
            quantiles = [float(q) for q in np.quantile(numeric, (0.0, 0.1, 0.5, 0.9, 1.0))]
            smallest, p10, median, p90, largest = quantiles
            unfinished = _find_least_unfinished(rows, column)
            results.append(
                ColumnQuantiles(
                    column, len(numeric), smallest, p10, median, p90, largest, unfinished
                )
            )
    return results


def _find_least_unfinished(rows: Sequence[Milestones], column: str) -> float:
    """Return the least value of a harm that outlasted its trial; infinite if none did."""
    cut_short = [row for row in rows if column in row and UNFINISHED.get(column) in row]
    return min((float(row[column]) for row in cut_short), default=inf)


def find_median_trial(rows: Sequence[Milestones]) -> int:
    """Return the number of the trial with the median downtime; the other harms break ties."""
    harms = [[float(row.get(column, 0)) for column in _HARMS] for row in rows]
    ranking = sorted(range(len(rows)), key=harms.__getitem__)
    return ranking[len(rows) // 2]


def columns(rows: Sequence[Milestones]) -> list[str]:
    """Return the columns of all rows, in order of first appearance."""
    return list(dict.fromkeys(column for row in rows for column in row))


def describe_user_impact(rows: Sequence[Milestones]) -> str:
    """Describe the downtime, the lost writes, and the split brains that outlasted their trials."""
    if len(rows) == 1:
        return _describe_single_trial(rows[0])

    sentences = [_describe_downtime(rows)]
    if lasting := sum("split_brain_at_end" in row for row in rows):
        sentences.append(f"A split brain outlasted {lasting} of {len(rows)} trials.")

    lost = [round(float(row.get("lost_in_the_end", 0))) for row in rows]
    if any(lost):
        median = np.median(lost)
        sentences.append(f"Lost writes: {median:,.0f} (median), at most {max(lost):,}.")
    return " ".join(sentences)


def _describe_single_trial(row: Milestones) -> str:
    downtime_s = float(row["total_downtime_s"])
    if downtime_s:
        sentences = [f"{_name_affected([row])} were down for {format_elapsed(downtime_s)}."]
    else:
        sentences = ["Users were never down."]

    if "outage_at_end" in row:
        sentences.append("They were still down at the end of the trial.")
    if "split_brain_at_end" in row:
        sentences.append("A split brain outlasted the trial.")
    return " ".join(sentences)


def _describe_downtime(rows: Sequence[Milestones]) -> str:
    """Describe the downtime of the median and the worst trial."""
    downtimes_s = [float(row["total_downtime_s"]) for row in rows]
    if not any(downtimes_s):
        return "Users were never down."

    users = _name_affected(rows)
    median_s = float(np.median(downtimes_s))
    median = format_elapsed(median_s)
    unrecovered = sum("outage_at_end" in row for row in rows)
    if not unrecovered:
        worst = format_elapsed(max(downtimes_s))
        return f"{users} were down for {median} (median), {worst} at worst."

    if median_s >= _find_least_unfinished(rows, "total_downtime_s"):
        median = f"more than {median}"
    return (
        f"{users} were down for {median} (median). "
        f"They were still down at the end of {unrecovered} of {len(rows)} trials."
    )


def _name_affected(rows: Sequence[Milestones]) -> str:
    """Name the users who were down in the median trial with an outage."""
    shares = [float(row.get("unserved_share", 1)) for row in rows if row["total_downtime_s"]]
    return capitalise_first(name_users(median_high(shares)))


def build_main_table(rows: Sequence[Milestones], title: str) -> Table:
    """Tabulate the impact and the main milestones, over the trials in which each occurred."""
    by_column = {stats.column: stats for stats in compute_quantiles(rows)}
    table = _make_empty_table(title, label_heading="", count_heading="trials")

    for column, (label, formatter) in _HARMS.items():
        stats = by_column.get(column)
        if stats and stats.largest:
            table.add_row(label, *_format_quantiles(stats, formatter))

    reached = [by_column[column] for column in _MAIN_MILESTONES if column in by_column]
    if reached:
        table.add_row("seconds after the first fault:", style="bold")
    for stats in sorted(reached, key=lambda stats: stats.median):
        table.add_row(f"  {_MAIN_MILESTONES[stats.column]}", *_format_quantiles(stats, _SECONDS))
    return table


def build_full_table(rows: Sequence[Milestones], title: str) -> Table:
    """Return a table with the quantiles of every column, labelled as in the CSV file."""
    table = _make_empty_table(title, label_heading="column", count_heading="n")
    for stats in compute_quantiles(rows):
        table.add_row(stats.column, *_format_quantiles(stats, _format_decimal))
    return table


def _make_empty_table(title: str, label_heading: str, count_heading: str) -> Table:
    table = Table(title=title, title_justify="left", box=None, pad_edge=False)
    table.add_column(label_heading, no_wrap=True)
    for heading in (count_heading, "min", "p10", "median", "p90", "max"):
        table.add_column(heading, justify="right", no_wrap=True)
    return table


def _format_quantiles(stats: ColumnQuantiles, formatter: Formatter) -> Iterable[str]:
    """Return the cells of a row: the number of trials, and each quantile."""
    quantiles = stats.smallest, stats.p10, stats.median, stats.p90, stats.largest
    cells = [str(stats.n)]
    for quantile in quantiles:
        sign = ">" if quantile >= stats.unfinished else ""
        cells.append(sign + formatter(quantile))
    return cells


def _format_decimal(value: float) -> str:
    """Format a number with up to three decimals, without trailing zeros."""
    return f"{value:.3f}".rstrip("0").rstrip(".") or "0"


def format_csv(rows: Sequence[Milestones], names: Sequence[str]) -> str:
    """Return one CSV row for each trial; a cell is empty if its event did not occur."""
    text = StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(["trial", *names])
    for trial, row in enumerate(rows):
        writer.writerow([trial, *(_format_csv_cell(row.get(name, "")) for name in names)])
    return text.getvalue()


def _format_csv_cell(value: object) -> object:
    return round(value, 6) if isinstance(value, float) else value
