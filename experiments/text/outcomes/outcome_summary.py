"""The few rows of the outcome table that the first screen shows, each with all placements."""

from collections.abc import Collection, Container, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.table.rows import Case, Row, TriedFaults
from sengu.experiments.assessment.verdict.outcome_wording import (
    NOT_APPLICABLE,
)
from sengu.experiments.outcomes.clauses import (
    build_label,
    hosts_of_masters,
    list_stores_by_master,
)
from sengu.experiments.outcomes.comparison import are_alike
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import FATAL, Harm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.phrases import join_first
from sengu.experiments.results.wording import MAX_STORES
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.text.outcomes.cell_words import word_cell
from sengu.experiments.text.outcomes.outcome_table import Line, OutcomeTable, describe_duration
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import format_possessive

MAX_LINES: Final = 4
"""Heuristic: a reader compares no more rows at a glance."""


class _Subject(NamedTuple):
    """The fault of a row. One that hits the master of some ``stores`` follows it to other hosts."""

    fault: Fault
    stores: tuple[str, ...] = ()


def list_summary_cases(
    designs: Sequence[TriedFaults], rows: Sequence[Row], examples: Collection[Case]
) -> list[list[Case]]:
    """Return the cases of each column of the summary, which need enough trials."""
    columns: list[list[Case]] = [[] for _ in designs]
    for subject, row in _choose_subjects(designs[0], rows, examples):
        for cases, fault, trials in zip(columns, row.faults, designs, strict=True):
            if fault:
                cases.extend(trials.list_cases(fault, subject.stores))
    return columns


def summarise_outcomes(
    columns: Mapping[str, TriedFaults], rows: Sequence[Row], examples: Collection[Case]
) -> OutcomeTable:
    """Return the death of each store's master and then the ``examples``, out of all ``rows``."""
    designs = list(columns.values())
    subjects = _choose_subjects(designs[0], rows, examples)
    return OutcomeTable(
        heading=f"Usual outcome of a fault of {describe_duration(designs[0])}",
        names=tuple(columns),
        lines=tuple(_build_line(subject, row, designs) for subject, row in subjects),
        rows=tuple(rows),
    )


def _choose_subjects(
    first: TriedFaults, rows: Sequence[Row], examples: Collection[Case]
) -> list[tuple[_Subject, Row]]:
    # A row that the first design has only by an equivalent fault is about another one elsewhere.
    by_fault = {row.fault: row for row in rows if row.faults[0] == row.fault}

    subjects = _list_master_deaths(first, by_fault)
    for fault, placement in examples:
        subject = _follow_master(fault, placement, first.design)
        if subject.fault in by_fault and not any(_covers(each, subject) for each in subjects):
            subjects.append(subject)
    return [(subject, by_fault[subject.fault]) for subject in subjects[:MAX_LINES]]


def _list_master_deaths(trials: TriedFaults, tried: Container[Fault]) -> list[_Subject]:
    """Return the loss of each master's host; of many, the worst ones that differ."""
    hosts = [host for host in list_stores_by_master(trials.design) if lose_host(host) in tried]
    deaths = [_follow_master(lose_host(host), INITIAL, trials.design) for host in hosts]
    initial = {death: trials.read(death.fault).initial for death in deaths}
    deaths.sort(key=lambda death: _rank(initial[death]), reverse=True)
    if len(deaths) <= MAX_STORES:
        return deaths

    distinct: list[_Subject] = []
    for death in deaths:
        if not any(are_alike(initial[death], initial[other]) for other in distinct):
            distinct.append(death)
    return distinct[:MAX_STORES]


def _follow_master(fault: Fault, placement: Placement, design: DesignSpec) -> _Subject:
    """Return a fault of a master's host or process as that of the initial master."""
    replicated = hosts_of_masters(design)
    for host, stores in list_stores_by_master(design).items():
        hit = [store for store in stores if placement.moves.get(store, host) == fault.host]
        if fault.sort == "process":
            hit = [store for store in hit if fault.names in _list_servers(store, design)]
        if hit and host in replicated:
            return _Subject(fault.move_to(host), tuple(hit))
    return _Subject(fault)


def _list_servers(store: str, design: DesignSpec) -> list[tuple[str, ...]]:
    """Return the process and the host of each server of a store."""
    servers = [program for program in design.programs() if program.system.stores_data]
    return [(server.process, server.host) for server in servers if server.group == store]


def _covers(subject: _Subject, other: _Subject) -> bool:
    return subject.fault == other.fault and {*other.stores} <= {*subject.stores}


def _build_line(subject: _Subject, row: Row, designs: Sequence[TriedFaults]) -> Line:
    pairs = zip(row.faults, designs, strict=True)
    cells = [trials.read(fault, subject.stores) if fault else None for fault, trials in pairs]
    known = [cell for cell in cells if cell]

    texts = [
        word_cell(cell, known, trials.design).line if cell else NOT_APPLICABLE
        for cell, trials in zip(cells, designs, strict=True)
    ]
    gravest = [max(cell.trials.values(), key=_rank) if cell else None for cell in cells]
    label = _label(subject, designs[0].design)
    return Line(label=label, texts=tuple(texts), rows=(row,), trials=tuple(gravest))


def _label(subject: _Subject, design: DesignSpec) -> str:
    """Name a row, such as ``db's master dies`` or ``db's mysql crashes``."""
    clause = build_label(subject.fault, design)
    if not subject.stores:
        return clause.text

    part = subject.fault.names[0] if subject.fault.sort == "process" else "master"
    if len(subject.stores) > 1:
        return clause.template.format(f"the {part} of {join_first(subject.stores, 2)}")

    (store,) = subject.stores
    return clause.template.format(f"{format_possessive(store)} {part}")


def _rank(trials: TrialSummary) -> tuple[object, ...]:
    """Return a sort key: a harm that does not end by itself, then lost writes, then slowness."""
    return (
        trials.is_usual(Harm.DATA_LOST),
        trials.is_usual(Harm.TWO_MASTERS),
        trials.stops_all_users,
        trials.is_usual(Harm.DOWN),
        [trials.is_notable(harm) for harm in FATAL],
        trials.loses_writes,
        trials.wait_s > SLOW_S,
        trials.is_notable(Harm.SLOW),
        trials.wait_s,
    )
