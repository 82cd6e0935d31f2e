"""The table of each instance's share of the requests, and its load after another one dies."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

lazy from rich.table import Table

from sengu.experiments.display.number_table import number_cell, number_table
from sengu.experiments.estimate.analysis.loads import Balance
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import format_minutes, short_number
from sengu.experiments.results.statistics.interval import NONE_SEEN, Interval
lazy from sengu.experiments.study.plan import StudyPoint

_HEADINGS: Final = (
    "mean share of\neach instance",
    "share of the\nbusiest instance",
    "peak load after\nan instance dies",
    "overloaded\na year",
)

_SHARES_PER_LINE: Final = 2


def render_balances(balances: Sequence[Balance], points: Sequence[StudyPoint]) -> Iterator[Table]:
    """Yield a table per application, with one row per point; ``points`` give the capacities."""
    designs = {(point.design_name, point.profile_name): point.design for point in points}
    several_profiles = len({balance.profile for balance in balances}) > 1

    for application in dict.fromkeys(balance.application for balance in balances):
        table = number_table(f"Load on the instances of {application}", _HEADINGS)
        for balance in balances:
            if balance.application != application:
                continue

            name = balance.design.replace(", ", "\n")
            if several_profiles:
                name += f"\n{balance.profile}"

            design = designs.get((balance.design, balance.profile))
            capacity_per_s = design.applications[application].capacity if design else None
            overload = balance.overload_minutes
            table.add_row(
                name,
                _shares_cell(balance.shares),
                _level_cell(balance.busiest_percent, " %"),
                _takeover_cell(balance.takeover_per_s, capacity_per_s),
                NONE_SEEN if is_unseen(overload) else number_cell(overload, number=format_minutes),
            )
        yield table


def _shares_cell(shares: Mapping[str, float]) -> str:
    entries = []
    for path, share in shares.items():
        instance, _, _ = path.partition("@")
        entries.append(f"{instance} {100 * share:.0f} %")

    lines = []
    for start in range(0, len(entries), _SHARES_PER_LINE):
        lines.append(", ".join(entries[start : start + _SHARES_PER_LINE]))
    return ",\n".join(lines)


def _level_cell(level: Interval, unit: str) -> str:
    """Format a level, omitting the interval if both bounds round to the same text."""
    if level.low is None or short_number(level.low) == short_number(level.high or 0.0):
        return f"{short_number(level.estimate)}{unit}"
    return number_cell(level, unit)


def _takeover_cell(takeover_per_s: Interval | None, capacity_per_s: float | None) -> str:
    if takeover_per_s is None:
        return "-"
    load = _level_cell(takeover_per_s, "/s")
    if capacity_per_s is None:
        return load
    return f"{load}\n{100 * takeover_per_s.estimate / capacity_per_s:.0f} % of capacity"
