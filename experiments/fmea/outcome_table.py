"""The outcome table: what single faults do to some designs, side by side.

The first screen, `faults`, `compare` and the review page all show this record. ``outcome_rows.py``
ranks its rows, and ``outcome_cell.py`` words its cells.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.annual_rows import ANNUAL_HEADING
from sengu.experiments.fmea.clauses import build_label, label_faults, list_stores_by_master
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.fault import lose_host
from sengu.experiments.fmea.outcome_cell import NO_OUTAGE, Cell
from sengu.experiments.fmea.outcome_rows import (
    DesignTrials,
    Row,
    complete_rows,
    list_rows,
    rank_rows,
)
from sengu.experiments.fmea.trial_summary import TrialSummary
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.number_table import compact_table
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.fmea.fault import Fault
    from sengu.models.assembly.design.design import DesignSpec

NOW: Final = "now"
CHANGED: Final = "with the changes"
"""The columns of a design without and with the recommended changes."""

MAX_ROWS: Final = 10
"""Heuristic: further faults are only counted."""

FEW_ROWS: Final = 5
"""Heuristic: beside findings and changes, a table has less room for its less important rows."""

_SAFELY_BRIEF_S: Final = 0.75 * LONG_S
"""Heuristic: trials that all stay below this are called brief, since others may be longer."""


class Line(NamedTuple):
    """A printed row: its label, its text for each design, and the faults that it stands for.

    A line that only counts faults has no ``rows``.
    """

    label: str
    texts: tuple[str, ...]
    rows: tuple[Row, ...] = ()


class OutcomeTable(NamedTuple):
    """The outcomes of single faults, with a column for each design.

    Attributes:
        heading: the title of the first column, with the duration of the faults.
        names: the titles of the other columns.
        lines: the printed rows.
        rows: all faults, including those that are only counted.
    """

    heading: str
    names: tuple[str, ...]
    lines: tuple[Line, ...]
    rows: tuple[Row, ...]

    def format(self, annual: Sequence[Sequence[str]] = ()) -> Table:
        """Return the table for a terminal, below any ``annual`` rows."""
        from sengu.experiments.results.compact_table import Section

        lines = [[line.label, *line.texts] for line in self.lines]
        names = self.names if len(self.names) > 1 else ("",)
        if not annual:
            return compact_table([self.heading, *names], *lines, text_columns=None)

        has_shares = any("%" in text for line in self.lines for text in line.texts)
        heading = [Section(self.heading + (" (% of its trials)" if has_shares else ""))]
        return compact_table([ANNUAL_HEADING, *names], *annual, heading, *lines, text_columns=None)


def tabulate_outcomes(
    columns: Mapping[str, DesignTrials],
    examples: Collection[Fault] = (),
    filled_rows: int = MAX_ROWS,
) -> OutcomeTable:
    """Select the rows, and simulate the further trials that they need.

    The other designs are compared with the first. ``examples`` are the faults of the findings.
    Less important rows are added only up to ``filled_rows``.
    """
    designs = list(columns.values())
    rows = {row.fault: row for row in list_rows(designs)}
    required, optional = rank_rows(list(rows.values()), designs, examples)

    selected = _select_rows(required, optional, designs, filled_rows)
    shown = {row.fault: row for row in complete_rows(selected, designs)}
    rows |= shown

    lines = [_build_line(group, designs) for group in _group_rows(shown.values(), designs)]
    lines.sort(key=_order_lines)
    omitted = [row for fault, row in rows.items() if fault not in shown]

    losses = [line for line in lines if line.rows[0].fault.is_loss]
    others = lines[len(losses) :]
    other_losses = _summarise_other_losses(omitted, list(shown.values()), designs)
    lasts_s = to_seconds(designs[0].evaluator.lasts_ns)
    return OutcomeTable(
        heading=f"One fault of {format_seconds(lasts_s)}",
        names=tuple(columns),
        lines=(*losses, *other_losses, *others, *_count_omitted(omitted, len(designs))),
        rows=tuple(rows.values()),
    )


def _select_rows(
    required: Sequence[Row], optional: Sequence[Row], designs: Sequence[DesignTrials], filled: int
) -> list[Row]:
    """Return the rows of the first groups. An optional row must show something new."""
    groups = _group_rows(required, designs)[:MAX_ROWS]
    selected = [row for group in groups for row in group]

    def describe(row: Row) -> object:
        place = row.fault.host or row.fault.target
        return place, tuple(cell and frozenset(cell.harms) for cell in row.cells)

    seen = set(map(describe, selected))
    count = len(groups)
    for group in _group_rows(optional, designs):
        if count < filled and describe(group[0]) not in seen:
            seen.update(map(describe, group))
            selected += group
            count += 1
    return selected


def _group_rows(rows: Collection[Row], designs: Sequence[DesignTrials]) -> list[list[Row]]:
    """Group the rows that differ only in their targets. One with a share of trials stays alone."""
    groups: dict[object, list[Row]] = {}
    for row in rows:
        template, _ = build_label(row.fault, _choose_design(row, designs))
        key = (template, row.fault.sort, _describe_cells(row, designs))
        groups.setdefault(row.fault if row.varies else key, []).append(row)
    return list(groups.values())


def _order_lines(line: Line) -> tuple[bool, ...]:
    """Return a sort key: sites, hosts, partitions, and other faults, each by importance."""
    fault = line.rows[0].fault
    return not fault.is_loss, fault.sort != "site", not fault.is_partition


def _build_line(group: Sequence[Row], designs: Sequence[DesignTrials]) -> Line:
    label = label_faults([row.fault for row in group], _choose_design(group[0], designs))
    return Line(label=label, texts=_describe_cells(group[0], designs), rows=tuple(group))


def _choose_design(row: Row, designs: Sequence[DesignTrials]) -> DesignSpec:
    """Return the design that names a fault. A site is "the only site" only if none has another."""
    owners = [trials.design for fault, trials in zip(row.faults, designs, strict=True) if fault]
    return max(owners, key=lambda design: len(design.sites))


def _describe_cells(row: Row, designs: Sequence[DesignTrials]) -> tuple[str, ...]:
    texts = []
    for column, (cell, trials) in enumerate(zip(row.cells, designs, strict=True)):
        if cell is None:
            texts.append("does not apply")
            continue

        text = cell.describe(row.fault.host, names_store=_leaves_store_open(cell, trials))
        texts.append(f"{text} (worse)" if column and row.is_worse(column) else text)
    return tuple(texts)


def _leaves_store_open(cell: Cell, trials: DesignTrials) -> bool:
    """Return whether a fault's target has the servers of several data stores, or of none."""
    hosts = cell.initial.outcome.mode.fault.list_hosts(trials.design)
    servers = [program for program in trials.design.programs() if program.system.stores_data]
    return len({server.group for server in servers if server.host in hosts}) != 1


def _summarise_other_losses(
    omitted: Sequence[Row], shown: Sequence[Row], designs: Sequence[DesignTrials]
) -> Iterator[Line]:
    """Yield the line for the losses without a row, if every trial of each is survived."""
    hosts = [row for row in omitted if row.fault.is_loss and row.fault.sort == "host"]
    sites = [row for row in omitted if row.fault.is_loss and row.fault.sort == "site"]
    if not hosts or not all(_is_survived(row, shown, designs) for row in hosts):
        return

    label = "any other host dies"
    rows = hosts
    if sites and all(_is_survived(row, shown, designs) for row in sites):
        label = "any other host or site is lost"
        rows = [*hosts, *sites]

    texts = []
    for column, trials in enumerate(designs):
        faults = filter(None, (row.faults[column] for row in rows))
        outcomes = [outcome for fault in faults for outcome in trials.outcomes[fault].values()]
        longest_s = max((TrialSummary(outcome).longest_wait_s for outcome in outcomes), default=0)
        texts.append(_describe_bound(longest_s))
    yield Line(label=label, texts=tuple(texts), rows=tuple(rows))


def _is_survived(row: Row, shown: Sequence[Row], designs: Sequence[DesignTrials]) -> bool:
    """Return whether no trial of a loss is slow or fatal, and nothing casts doubt on that."""
    for column, trials in enumerate(designs):
        fault = row.faults[column]
        if fault is None:
            continue

        provenance = trials.design.provenance
        outcomes = trials.outcomes[fault]
        if provenance and provenance.decisive:
            return False
        if any(TrialSummary(outcome).harms for outcome in outcomes.values()):
            return False

        is_tried_as_master = any(placement.host == fault.host for placement in outcomes)
        if not is_tried_as_master and _may_inherit_harm(fault, column, shown, trials):
            return False
    return True


def _may_inherit_harm(loss: Fault, column: int, shown: Sequence[Row], trials: DesignTrials) -> bool:
    """Return whether a host can succeed a master whose loss is not survived."""
    successions: set[str] = set()
    for row in shown:
        cell = row.cells[column]
        if cell is None or not cell.initial.harms:
            continue

        outcome = cell.initial.outcome
        stores = list_stores_by_master(trials.design).get(outcome.mode.fault.host, ())
        if outcome.mode.is_loss and any(trial.new_masters for trial in outcome.trials):
            successions.update(stores)

    replicas = [each for each in trials.design.programs() if each.system.stores_data]
    return any(each.group in successions and lose_host(each.host) == loss for each in replicas)


def _describe_bound(longest_s: float) -> str:
    if not longest_s:
        return NO_OUTAGE
    bound_s = LONG_S if longest_s < _SAFELY_BRIEF_S else SLOW_S
    return f"under {bound_s / 60:g} min"


def _count_omitted(omitted: Sequence[Row], columns: int) -> Iterator[Line]:
    """Yield the number of fatal faults without a row, and of other faults that get worse."""
    fatal_texts = []
    worse_counts = []
    for column in range(columns):
        fatal = [row for row in omitted if (cell := row.cells[column]) and cell.is_fatal]
        worse = [row for row in omitted if column and row.is_worse(column)]
        fatal_and_worse = sum(row in fatal for row in worse)

        suffix = f" ({fatal_and_worse} worse)" if fatal_and_worse else ""
        fatal_texts.append(f"{len(fatal)}{suffix}")
        worse_counts.append(len(worse) - fatal_and_worse)

    if set(fatal_texts) != {"0"}:
        yield Line("other fatal faults", tuple(fatal_texts))
    if any(worse_counts):
        yield Line("other faults that get worse", ("", *map(str, worse_counts[1:])))
