"""The few rows of the outcome table that the first screen shows, each cell in one short line.

A row shows the worst placement of its fault: the usual outcome, and at most one addition.
"""

from collections.abc import Collection, Container, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.table.rows import Case, Row, TriedFaults
from sengu.experiments.assessment.verdict.outcome_wording import (
    IN_ORDER_OF_TIME,
    NOT_APPLICABLE,
    describe_usual_wait,
    name_harm,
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
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.results.wording import MAX_STORES
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import name_share
from sengu.experiments.text.outcomes.outcome_table import Line, OutcomeTable, describe_duration
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import format_possessive

MAX_LINES: Final = 4
"""Heuristic: a reader compares no more rows at a glance."""

MAX_CELL: Final = 25
"""The characters of a cell: two of them and a label fit into 80 columns."""


class _Subject(NamedTuple):
    """The fault of a row. One that hits the master of some ``stores`` follows it to other hosts."""

    fault: Fault
    stores: tuple[str, ...] = ()


def list_summary_cases(
    designs: Sequence[TriedFaults], rows: Sequence[Row], examples: Collection[Case]
) -> Iterator[tuple[int, list[Case]]]:
    """Yield the cases of each cell of the summary, which need enough trials, with its column."""
    for subject, row in _choose_subjects(designs[0], rows, examples):
        for column, (fault, trials) in enumerate(zip(row.faults, designs, strict=True)):
            if fault:
                yield column, _list_cases(subject._replace(fault=fault), trials)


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


# The rows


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
            return _Subject(_move_fault(fault, host), tuple(hit))
    return _Subject(fault)


def _list_servers(store: str, design: DesignSpec) -> list[tuple[str, ...]]:
    """Return the process and the host of each server of a store."""
    servers = [program for program in design.programs() if program.system.stores_data]
    return [(server.process, server.host) for server in servers if server.group == store]


def _move_fault(fault: Fault, host: str) -> Fault:
    return fault._replace(names=(*fault.names[:-1], host))


def _covers(subject: _Subject, other: _Subject) -> bool:
    return subject.fault == other.fault and {*other.stores} <= {*subject.stores}


def _build_line(subject: _Subject, row: Row, designs: Sequence[TriedFaults]) -> Line:
    texts = []
    shown: list[TrialSummary | None] = []
    for fault, trials in zip(row.faults, designs, strict=True):
        if fault is None:
            texts.append(NOT_APPLICABLE)
            shown.append(None)
            continue

        cases = {
            placement: TrialSummary(trials.outcomes[own][placement])
            for own, placement in _list_cases(subject._replace(fault=fault), trials)
            if placement in trials.outcomes.get(own, ())
        }
        texts.append(describe_briefly(cases, follows_master=bool(subject.stores)))
        shown.append(max(cases.values(), key=_rank))

    label = _label(subject, designs[0].design)
    return Line(label=label, texts=tuple(texts), rows=(row,), trials=tuple(shown))


def _list_cases(subject: _Subject, trials: TriedFaults) -> list[Case]:
    """Return a row's fault in each placement that matters, the initial first."""
    faults: dict[Placement, Fault] = {}
    for placement in trials.read(subject.fault).stated:
        if placement.moves.keys().isdisjoint(subject.stores):
            faults[placement] = subject.fault

    for placement in trials.placements:
        if placement.store in subject.stores and not placement.others:
            faults[placement] = _move_fault(subject.fault, placement.host)

    return [(fault, placement) for placement, fault in faults.items()]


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


# The cells


def describe_briefly(cases: Mapping[Placement, TrialSummary], *, follows_master: bool) -> str:
    """Describe the worst placement of a fault in at most `MAX_CELL` characters."""
    worst = max(cases.values(), key=_rank)
    if worst.is_usually_fatal:
        texts = _list_fatal_texts(worst, cases, follows_master)
    else:
        texts = _list_recovery_texts(worst)
    return next(text for text in texts if len(text) <= MAX_CELL)


def _rank(trials: TrialSummary) -> tuple[object, ...]:
    """Return a sort key: a harm that does not end by itself, then lost writes, then slowness."""
    return (
        trials.is_usual(Harm.DATA_LOST),
        trials.stops_all_users,
        trials.is_usual(Harm.TWO_MASTERS),
        trials.is_usual(Harm.DOWN),
        [trials.is_notable(harm) for harm in FATAL],
        trials.loses_writes,
        trials.wait_s > SLOW_S,
        trials.is_notable(Harm.SLOW),
        trials.wait_s,
    )


def _list_recovery_texts(trials: TrialSummary) -> Iterator[str]:
    """Yield the texts for trials that usually recover, the most complete first."""
    fatal = [harm for harm in FATAL if trials.is_notable(harm)]
    wait = describe_usual_wait(trials)
    if fatal:
        addition = f"sometimes {name_harm(trials, fatal[0])}"
    elif trials.loses_writes:
        addition = "writes lost"
    elif trials.is_notable(Harm.SLOW) and trials.wait_s <= SLOW_S:
        addition = "sometimes slow"
    else:
        yield wait
        return

    yield f"{wait}, {addition}"
    yield addition


def _list_fatal_texts(
    worst: TrialSummary, cases: Mapping[Placement, TrialSummary], follows_master: bool
) -> Iterator[str]:
    """Yield the texts for trials that are usually fatal, the most complete first."""
    harms = list(filter(worst.is_usual, IN_ORDER_OF_TIME))
    is_partial = len(harms) > 1 and not worst.affects_all_users
    gravest = harms[-1] if is_partial else min(harms, key=FATAL.index)
    name = name_harm(worst, gravest)

    # Without its condition, the harm would seem to threaten the design as it is written.
    if not cases[INITIAL].is_usually_fatal:
        hosts = _list_master_hosts([key for key in cases if cases[key].is_usual(gravest)])
        if hosts and follows_master:
            yield f"{name} if it is on {hosts}"
        elif hosts:
            yield f"{name} if {hosts} is master"
        yield f"{name} at worst"

    # The design as it is written leaves some users down, and another placement all of them.
    initial = cases[INITIAL]
    if worst.stops_all_users and initial.is_usual(Harm.DOWN) and not initial.affects_all_users:
        for harm in (Harm.DATA_LOST, Harm.TWO_MASTERS):
            if any(trials.is_usual(harm) for trials in cases.values()):
                yield f"{name_share(initial.down_share, is_short=True)}+ down, {harm.value}"
        yield f"{name_harm(initial, Harm.DOWN)}, or all"

    if len(harms) > 1:
        first, second = (name_harm(worst, harm) for harm in harms[:2])
        link = "then" if worst.outcome.mode.is_loss else "with"
        yield f"{first}, {link} {second}"
        yield f"{first}, {second}"
        yield f"{name_harm(worst, harms[0], is_short=True)}, {second}"

    for trials in cases.values():
        for harm in FATAL:
            if trials.is_usual(harm) and harm not in harms:
                yield from _list_alternatives({gravest: worst, harm: trials})

    for harm in FATAL:
        if worst.is_notable(harm) and harm not in harms:
            yield f"{name}, maybe {name_harm(worst, harm)}"

    if worst.has_wait and round(worst.wait_s):
        yield f"{describe_usual_wait(worst)}, then {name}"
    if worst.loses_writes and harms == [Harm.DOWN]:
        yield f"{name}, writes lost"
    yield name if worst.is_nearly_certain(gravest) else f"often {name}"


def _list_alternatives(cases: Mapping[Harm, TrialSummary]) -> Iterator[str]:
    """Yield the texts for harms that each occur in another placement, the most complete first."""
    harms = sorted(cases, key=IN_ORDER_OF_TIME.index, reverse=True)
    for is_short in (False, True):
        yield ", or ".join(name_harm(cases[harm], harm, is_short=is_short) for harm in harms)


def _list_master_hosts(placements: Sequence[Placement]) -> str:
    """Name the new master of each placement in which only one has moved."""
    hosts = {placement.host for placement in placements if not placement.others}
    return join_words(sorted(hosts), "or")
