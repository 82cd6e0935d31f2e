"""The outcome table: what single faults do to some designs, side by side.

`faults`, `compare` and the review page all show this record, and the first screen a summary of it.
``assessment/table`` ranks its rows, and ``outcome_wording.py`` words them.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

lazy from rich.table import Table

from sengu.experiments.assessment.table.rows import Case, Row, TriedFaults, rank_rows
from sengu.experiments.assessment.verdict.outcome_wording import (
    NO_OUTAGE,
    NOT_APPLICABLE,
    describe_placement,
    describe_trials,
    hits_moved_master,
    identify_role,
)
from sengu.experiments.display.number_table import compact_table
from sengu.experiments.outcomes.clauses import build_label, label_faults, list_stores_by_master
from sengu.experiments.outcomes.comparison import (
    MARKS,
    WIDE,
    Margins,
    Quantity,
    Verdict,
    are_alike,
    compare_results,
    is_worse,
)
from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.placements import Placement, host_signature
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.text.outcomes.annual_rows import ANNUAL_HEADING
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds
lazy from sengu.experiments.display.compact_table import Section

NOW: Final = "now"
CHANGED: Final = "with the changes"
"""The columns of a design without and with the recommended changes."""

MAX_ROWS: Final = 12
"""Heuristic: further faults are only counted."""

_DANGERS: Final = (Harm.DATA_LOST, Harm.TWO_MASTERS)
"""The harms that no count may hide."""

_SAFELY_BRIEF_S: Final = 0.75 * LONG_S
"""Heuristic: trials that all stay below this are called brief, since others may be longer."""


class Line(NamedTuple):
    """A printed row: its label, its text for each design, and the faults that it stands for.

    A line that only counts faults has no ``rows``, and one that bounds their outages no ``trials``.
    """

    label: str
    texts: tuple[str, ...]
    rows: tuple[Row, ...] = ()
    trials: tuple[TrialSummary | None, ...] = ()


class _Entry(NamedTuple):
    """A fault in one placement. Entries that behave alike share a line."""

    row: Row
    placement: Placement

    @property
    def trials(self) -> tuple[TrialSummary | None, ...]:
        """Its trials in each design; None if that lacks the target or the placement."""
        return tuple(cell.trials.get(self.placement) if cell else None for cell in self.row.cells)

    def is_worse(self, column: int, margins: Margins = MARKS) -> bool:
        """Return whether a design does clearly worse than the first."""
        before, after = self.trials[0], self.trials[column]
        if column == 0 or after is None:
            return False
        if before:
            return is_worse(before, after, margins)

        first, cell = self.row.cells[0], self.row.cells[column]
        return cell is not None and self.placement in cell.list_worse_placements(first, margins)

    def judge(self, column: int) -> Verdict:
        """Return the verdict on a design that `is_worse`, which may be a trade-off."""
        before, after = self.trials[0], self.trials[column]
        return compare_results(before, after).verdict if before and after else "worse"

    @property
    def is_judged_by_wait(self) -> bool:
        """Whether the length of the outage decides the mark of any design."""
        before, *others = self.trials
        differences = [compare_results(before, each) for each in others if before and each]
        return any(each.is_worse and each.deciding is Quantity.WAIT for each in differences)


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
        lines = [[line.label, *line.texts] for line in self.lines]
        names = self.names if len(self.names) > 1 else ("",)
        if not annual:
            return compact_table([self.heading, *names], *lines, text_columns=None)

        if lines:
            lines.insert(0, [Section(self.heading)])
        return compact_table([ANNUAL_HEADING, *names], *annual, *lines, text_columns=None)


def select_rows(
    rows: Sequence[Row], designs: Sequence[TriedFaults], examples: Collection[Case]
) -> list[Row]:
    """Return the rows that the table shows. ``examples`` are those of the findings."""
    required, optional = rank_rows(rows, designs, [fault for fault, _ in examples])
    return _select_rows(required, optional, designs)


def build_table(
    columns: Mapping[str, TriedFaults],
    all_rows: Sequence[Row],
    selected: Sequence[Row],
    separate: Collection[Case] = (),
) -> OutcomeTable:
    """Return the table of the selected rows. The other designs are compared with the first.

    The ``separate`` cases share no line, so their figures are those of their own trials.
    """
    designs = list(columns.values())
    shown = {row.fault: row for row in selected}
    rows = {row.fault: row for row in all_rows} | shown

    groups = _group_entries(shown.values(), designs, separate)
    lines = [_build_line(group, designs) for group in groups]
    lines.sort(key=_order_lines)
    omitted = [row for fault, row in rows.items() if fault not in shown]

    losses = [line for line in lines if line.rows[0].fault.is_loss]
    others = lines[len(losses) :]
    other_losses = _summarise_other_losses(omitted, list(shown.values()), designs)
    return OutcomeTable(
        heading=f"One fault of {describe_duration(designs[0])}",
        names=tuple(columns),
        lines=(*losses, *other_losses, *others, *_count_omitted(omitted, len(designs))),
        rows=tuple(rows.values()),
    )


def describe_duration(trials: TriedFaults) -> str:
    """Return the time until the repair of each fault."""
    return format_seconds(to_seconds(trials.lasts_ns))


def _select_rows(
    required: Sequence[Row], optional: Sequence[Row], designs: Sequence[TriedFaults]
) -> list[Row]:
    """Return the rows of the first lines. An optional row must show something new."""
    groups = _group_entries(required, designs)[:MAX_ROWS]

    def describe(entry: _Entry) -> object:
        fault = entry.row.fault
        harms = [trials and (*trials.harms, trials.loses_writes) for trials in entry.trials]
        return fault.host or fault.target, *harms

    seen = {describe(entry) for group in groups for entry in group}
    for group in _group_entries(optional, designs):
        if len(groups) < MAX_ROWS and describe(group[0]) not in seen:
            seen.update(map(describe, group))
            groups.append(group)

    selected = {entry.row.fault: entry.row for group in groups for entry in group}
    return list(selected.values())


def _list_entries(row: Row) -> list[_Entry]:
    """Return a row in each placement. A host that matters only as a master is shown only so."""
    initial, *moved = (_Entry(row, placement) for placement in row.placements)
    is_later_master = any(hits_moved_master(row.fault, entry.placement) for entry in moved)
    is_minor = all(_is_minor(cell.initial) for cell in row.known_cells)
    gets_worse = any(initial.is_worse(column, WIDE) for column in range(len(row.cells)))
    return moved if is_later_master and is_minor and not gets_worse else [initial, *moved]


def _is_minor(trials: TrialSummary) -> bool:
    if trials.harms or trials.loses_writes or trials.promotes_replica:
        return False
    return trials.wait_s < LONG_S


def _group_entries(
    rows: Collection[Row], designs: Sequence[TriedFaults], separate: Collection[Case] = ()
) -> list[list[_Entry]]:
    """Group the entries that differ only in their targets, in the order of the rows."""
    groups: list[list[_Entry]] = []
    by_label: dict[object, list[list[_Entry]]] = {}
    for entry in (entry for row in rows for entry in _list_entries(row)):
        fault = entry.row.fault
        if (fault, entry.placement) in separate:
            groups.append([entry])
            continue

        template, _ = build_label(fault, _choose_design(entry.row, designs))
        role = identify_role(fault, entry.placement)
        candidates = by_label.setdefault((template, fault.sort, role), [])

        group = next((each for each in candidates if _behave_alike(each[0], entry, designs)), [])
        if not group:
            candidates.append(group)
            groups.append(group)
        group.append(entry)
    return groups


def _behave_alike(first: _Entry, second: _Entry, designs: Sequence[TriedFaults]) -> bool:
    """Return whether two entries read the same, or differ by chance on hosts of one role."""
    if _describe_cells([first], designs) == _describe_cells([second], designs):
        return True

    role = _describe_role(first.row, designs)
    if role is None or role != _describe_role(second.row, designs):
        return False

    pairs = zip(first.trials, second.trials, strict=True)
    return all(are_alike(one, other) if one and other else one is other for one, other in pairs)


def _describe_role(row: Row, designs: Sequence[TriedFaults]) -> object:
    """Return a key for a fault's process and the programs of its host; None without a host."""
    for fault, trials in zip(row.faults, designs, strict=True):
        if fault and fault.host:
            _site, *programs = host_signature(trials.design, fault.host)
            return fault.names[:-1], programs
    return None


def _order_lines(line: Line) -> tuple[bool, ...]:
    """Return a sort key: sites, hosts, partitions, and other faults, each by importance."""
    fault = line.rows[0].fault
    return not fault.is_loss, fault.sort != "site", not fault.is_partition


def _build_line(group: Sequence[_Entry], designs: Sequence[TriedFaults]) -> Line:
    rows = tuple(entry.row for entry in group)
    faults = [row.fault for row in rows]
    design = _choose_design(rows[0], designs)
    return Line(
        label=label_faults(faults, design) + describe_placement(faults, group[0].placement, design),
        texts=_describe_cells(group, designs),
        rows=rows,
        trials=_pool_trials(group),
    )


def _choose_design(row: Row, designs: Sequence[TriedFaults]) -> DesignSpec:
    """Return the design that names a fault. A site is "the only site" only if none has another."""
    owners = [trials.design for fault, trials in zip(row.faults, designs, strict=True) if fault]
    return max(owners, key=lambda design: len(design.sites))


def _pool_trials(group: Sequence[_Entry]) -> tuple[TrialSummary | None, ...]:
    """Return the trials of some entries together, for each design."""
    if len(group) == 1:
        return group[0].trials

    pooled: list[TrialSummary | None] = []
    for column in zip(*(entry.trials for entry in group), strict=True):
        outcomes = [summary.outcome for summary in column if summary]
        trials = tuple(trial for outcome in outcomes for trial in outcome.trials)
        pooled.append(TrialSummary(replace(outcomes[0], trials=trials)) if outcomes else None)
    return tuple(pooled)


def _describe_cells(group: Sequence[_Entry], designs: Sequence[TriedFaults]) -> tuple[str, ...]:
    shows_wait = any(entry.is_judged_by_wait for entry in group)
    texts = []
    for column, trials in enumerate(_pool_trials(group)):
        if trials is None:
            texts.append(NOT_APPLICABLE)
            continue

        names_store = _leaves_store_open(trials.outcome.mode.fault, designs[column].design)
        text = describe_trials(trials, names_store=names_store, shows_wait=shows_wait)
        verdicts = {entry.judge(column) for entry in group if entry.is_worse(column)}
        texts.append(f"{max(verdicts)}: {text}" if verdicts else text)
    return tuple(texts)


def _leaves_store_open(fault: Fault, design: DesignSpec) -> bool:
    """Return whether a fault's target has the servers of several data stores, or of none."""
    hosts = fault.list_hosts(design)
    servers = [program for program in design.programs() if program.system.stores_data]
    return len({server.group for server in servers if server.host in hosts}) != 1


def _summarise_other_losses(
    omitted: Sequence[Row], shown: Sequence[Row], designs: Sequence[TriedFaults]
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
        outcomes = [*trials.outcomes[fault].values() for fault in faults]
        longest_s = max((TrialSummary(outcome).longest_wait_s for outcome in outcomes), default=0)
        texts.append(_describe_bound(longest_s))
    yield Line(label=label, texts=tuple(texts), rows=tuple(rows))


def _is_survived(row: Row, shown: Sequence[Row], designs: Sequence[TriedFaults]) -> bool:
    """Return whether no trial of a loss is slow or fatal, and nothing casts doubt on that."""
    for column, trials in enumerate(designs):
        fault = row.faults[column]
        if fault is None:
            continue

        provenance = trials.design.provenance
        outcomes = trials.outcomes[fault]
        if provenance and provenance.decisive:
            return False
        summaries = map(TrialSummary, outcomes.values())
        if any(summary.harms or summary.loses_writes for summary in summaries):
            return False

        is_tried_as_master = any(placement.host == fault.host for placement in outcomes)
        if not is_tried_as_master and _may_inherit_harm(fault, column, shown, trials):
            return False
    return True


def _may_inherit_harm(loss: Fault, column: int, shown: Sequence[Row], trials: TriedFaults) -> bool:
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

        cells = [cell for row in fatal if (cell := row.cells[column])]
        counts = {f"with {h.value}": sum(h in cell.harms for cell in cells) for h in _DANGERS}
        counts["worse"] = fatal_and_worse
        parts = [f"{count} {words}" for words, count in counts.items() if count]
        suffix = f" ({', '.join(parts)})" if parts else ""
        fatal_texts.append(f"{len(fatal)}{suffix}")
        worse_counts.append(len(worse) - fatal_and_worse)

    if set(fatal_texts) != {"0"}:
        yield Line("other fatal faults", tuple(fatal_texts))
    if any(worse_counts):
        yield Line("other faults that get worse", ("", *map(str, worse_counts[1:])))
