"""Contrast designs by their single faults, in the sentences that open a comparison.

This needs no failure rates. Lasting harm comes first, then the faults with the widest scope. If the
first sentence favours one design, the second favours another where possible.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import combinations
from statistics import median
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.changes import Change
from sengu.experiments.fmea.clauses import FaultClause, build_clause
from sengu.experiments.fmea.consequences import LASTING_RETURNS, LONG_S, Consequences
from sengu.experiments.fmea.counterparts import MatchedFault, match_faults
from sengu.experiments.fmea.findings import build_finding
from sengu.experiments.fmea.wording import PERSON, SOME_TIME, FaultRow, fault_row
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import NOTABLE_S, SERIOUS_WRITES
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

QUOTED: Final = "“{}”"
"""The format of a design's name in a sentence, since a name may be any words."""

MAX_SENTENCES: Final = 3
"""Heuristic: the maximum number of sentences about differences."""

SMALL_SHARE: Final = 0.2
"""Heuristic: a share of users that is too small to distinguish designs."""

Sides = Mapping[str, "FaultOutcome"]
"""The outcome of a fault in each design that can have it, by the quoted name of the design."""


class FaultContrast(NamedTuple):
    """The differing effect of one fault on several designs, and the designs that fare best."""

    text: str
    best: frozenset[str]


class ContrastSummary(NamedTuple):
    """A sentence that contrasts designs, and the quoted names of those that fare best.

    ``differ`` is true if the designs differ, even if none is best. A sentence about a fault also
    has that fault as a clause, and its outcomes.
    """

    text: str
    best: frozenset[str] = frozenset()
    differ: bool = False
    fault: str = ""
    sides: Sides | None = None


class Difference(NamedTuple):
    """A fault that distinguishes designs.

    ``aliases``: the target's names in other designs. ``on``: the host, site or link. ``order``: a
    sort key, lowest first.
    """

    clause: FaultClause
    aliases: tuple[str, ...]
    contrast: FaultContrast
    on: str
    order: tuple[float, ...]
    sides: Sides


def contrast_designs(
    designs: Mapping[str, DesignSpec], outcomes: Mapping[str, Sequence[FaultOutcome]]
) -> list[ContrastSummary]:
    """Contrast two or more designs by their single faults, in a few sentences."""
    rows = match_faults([(design, outcomes[name]) for name, design in designs.items()])
    minor = [row for row in rows if all(map(_affects_only_own_users, filter(None, row.found)))]
    caveat = _threshold_caveat(minor, designs)
    minor_names = {row.name for row in minor}
    differences = [
        entry
        for row in rows
        if row.name not in minor_names and (entry := _find_difference(row, designs))
    ]
    if differences:
        differences.sort(key=lambda difference: difference.order)
        return [
            *map(_join_differences, _select_differences(differences)),
            *_describe_shared_weakness(rows, designs),
            *caveat,
        ]
    names = join_words([QUOTED.format(name) for name in designs])
    pairs = (Change(row.name, *pair) for row in rows for pair in combinations(row.found, 2))
    if any(change.direction for change in pairs):
        text = f"No single fault makes much difference between {names}."
    else:
        text = f"No single fault distinguishes {names}."
    return [ContrastSummary(text), *_describe_shared_weakness(rows, designs), *caveat]


def _affects_only_own_users(outcome: FaultOutcome) -> bool:
    """Return whether a fault affects only the users of one of many application servers."""
    users = outcome.unserved
    is_minor = users.hosts == (outcome.mode.fault.host,) and users.share <= SMALL_SHARE
    return outcome.harmless or (is_minor and not outcome.split_brain_s and outcome.writes_lost < 1)


def _threshold_caveat(
    rows: Sequence[MatchedFault], designs: Mapping[str, DesignSpec]
) -> list[ContrastSummary]:
    """Warn if the loss of one application server is downtime in only some of the designs."""
    for row in rows:
        sides = {name: side for name, side in zip(designs, row.found, strict=True) if side}
        cells = {name: fault_row(outcome) for name, outcome in sides.items()}
        down = {name: row.share for name, row in cells.items() if row.is_lasting}
        if down and len(down) < len(sides):
            shares = join_words(
                [f"{share} with {QUOTED.format(name)}" for name, share in down.items()]
            )
            others = join_words([QUOTED.format(name) for name in sides if name not in down])
            text = (
                f"A fault affects only the users of some servers: {shares}, which counts as "
                f"downtime. With {others}, their share is too small to count (down-below). Less "
                "downtime for this reason does not mean a better service."
            )
            return [ContrastSummary(text, differ=True)]
    return []


def _describe_shared_weakness(
    rows: Sequence[MatchedFault], designs: Mapping[str, DesignSpec]
) -> list[ContrastSummary]:
    """Describe the worst loss of a host or site that none of the designs survives."""
    losses = [
        [*zip(filter(None, row.found), designs.values(), strict=True)]
        for row in rows
        if row.faults[0].is_loss and all(side and fault_row(side).is_lasting for side in row.found)
    ]

    def rank(side: tuple[FaultOutcome, DesignSpec]) -> int:
        return _rank(side[0].mode.fault, side[1])

    sides = min(losses, key=lambda sides: min(map(rank, sides)), default=[])
    findings = [*filter(None, (build_finding(*side) for side in sorted(sides, key=rank)))]
    if not findings:
        return []
    is_same = len({finding.effect for finding in findings}) == 1
    effect = findings[0].effect if is_same else "the service does not recover by itself"
    return [ContrastSummary(f"In all designs: w{findings[0].when[1:]}, {effect}.")]


def _rank(fault: Fault, design: DesignSpec) -> int:
    """Rank a fault by its scope: a site, a link, a data store, then anything else.

    The loss of the only site is obvious, and ranks last.
    """
    if fault.is_partition:
        return 1
    if fault.sort == "site":
        return 0 if len(design.sites) > 1 else 4
    hosts = {program.host for program in design.programs() if program.system.stores_data}
    return 2 if fault.host in hosts else 3


def _join_differences(differences: Sequence[Difference]) -> ContrastSummary:
    """Join faults with the same effect into one sentence."""
    first, *others = differences
    targets = [difference.clause.target for difference in differences]
    short = compress_names(targets, min_length=MAX_SENTENCES + 1)
    subject = f"{'one of ' * (len(short) < len(targets))}{join_words(short, 'or')}"
    if first.aliases and not others:
        subject += f" ({', '.join(first.aliases)})"
    fault = first.clause.template.format(subject)
    text = f"When {fault}, {first.contrast.text}."
    return ContrastSummary(text, first.contrast.best, differ=True, fault=fault, sides=first.sides)


def _select_differences(differences: Sequence[Difference]) -> list[list[Difference]]:
    """Group the differences by their effect, and select the groups to print."""
    together: dict[tuple[str, FaultContrast], list[Difference]] = {}
    known = set[tuple[str, frozenset[str]]]()
    for difference in differences:
        if (
            difference.on,
            difference.contrast.best,
        ) not in known:  # a process adds nothing to its host
            known.add((difference.on, difference.contrast.best))
            together.setdefault((difference.clause.template, difference.contrast), []).append(
                difference
            )
    first, *others = together.values()
    opposing = [group for group in others if not group[0].contrast.best & first[0].contrast.best][
        :1
    ]
    return [first, *opposing, *(group for group in others if group not in opposing)][:MAX_SENTENCES]


def _find_difference(row: MatchedFault, designs: Mapping[str, DesignSpec]) -> Difference | None:
    """Return how the effect of a fault differs between designs; None if it does not."""
    names = {QUOTED.format(name): design for name, design in designs.items()}
    sides = {name: side for name, side in zip(names, row.found, strict=True) if side is not None}
    absent = [name for name in names if name not in sides]
    kind, sort, _ = row.faults[0]
    until = "it is back" if kind == "down" else "it is repaired"
    contrasts = ((harm, compare(sides, until, absent)) for harm, compare in enumerate(_HARMS))
    harm, contrast = next((pair for pair in contrasts if pair[1] is not None), (0, None))
    if contrast is None:
        return None
    rivals = _contrast_split_brains(sides, until, absent) if harm == 0 else None
    if rivals is not None and not contrast.best & rivals.best:
        # A design that stays up only through a split brain is not the best.
        contrast = FaultContrast(f"{contrast.text}; but {rivals.text}", frozenset())
    faults = {name: outcome.mode.fault for name, outcome in sides.items()}
    ranks = {name: _rank(fault, names[name]) for name, fault in faults.items()}
    clauses = {name: build_clause(fault, names[name]) for name, fault in faults.items()}
    # A smaller design may stand in with an equivalent fault, which is another fault in the others.
    alike = [name for name in sides if faults[name].kind == kind]
    of_sites = [name for name in alike if faults[name].target in names[name].sites]
    main = min(of_sites or alike or sides, key=ranks.__getitem__)
    aliases = tuple(
        f"{fault.target} in {name}"
        for name, fault in faults.items()
        if clauses[name].template == clauses[main].template and fault != faults[main]
    )
    if absent:
        noun = {"pair": "link", "process": "program"}.get(sort, "host or site")
        has = "has" if len(absent) == 1 else "have"
        contrast = FaultContrast(
            f"{contrast.text}; {join_words(absent)} {has} no such {noun}", contrast.best | {*absent}
        )
    order = (
        bool(absent),
        harm,
        ranks[main],
        sort == "process",
        kind != "down",
        kind == "partition",
    )
    on = row.faults[0].host or row.faults[0].target
    return Difference(clauses[main], aliases, contrast, on, order, sides)


def _contrast_outages(sides: Sides, until: str, absent: Sequence[str]) -> FaultContrast | None:
    """Contrast the designs by whether they recover from a fault by themselves."""
    rows = {name: fault_row(outcome) for name, outcome in sides.items()}
    surviving = [name for name, row in rows.items() if row.down.ends <= SOME_TIME]
    groups: dict[tuple[int, str], list[str]] = {}
    for name, row in rows.items():
        if name not in surviving:
            groups.setdefault((row.down.ends, row.share), []).append(name)
    if not groups or len(groups) + bool(surviving) + bool(absent) < 2:
        return None
    clauses = _describe_recoveries({name: rows[name] for name in surviving})
    for (ends, share), names in sorted(groups.items()):
        verbs = ("does not", "do not") if surviving else ("is down", "are down")
        clause = f"{join_words(names)} {verbs[len(names) > 1]}"
        if share:
            clause = f"{share} of the users of {join_words(names)} are not served"
        clauses.append(f"{clause} until {_describe_end(ends, until)}")
    mildest = min(groups, key=lambda key: (key[0], sides[groups[key][0]].unserved.share))
    return FaultContrast(
        join_words(clauses), frozenset(surviving or ([] if absent else groups[mildest]))
    )


def _describe_recoveries(rows: Mapping[str, FaultRow]) -> list[str]:
    """Say how soon designs recover; those that take over half the longest time share a clause."""
    if not rows:
        return []
    longest = max(row.worst for row in rows.values())
    faster = {name: row for name, row in rows.items() if row.worst.seconds < longest.seconds / 2}
    names = [name for name in rows if name not in faster]
    mostly = "mostly " * (longest.ends > SOME_TIME)
    within = f" within {longest.text}" * (longest.seconds > 1 and not mostly)
    verb = "recovers" if len(names) == 1 else "recover"
    return [*_describe_recoveries(faster), f"{join_words(names)} {mostly}{verb}{within}"]


def _contrast_split_brains(sides: Sides, until: str, absent: Sequence[str]) -> FaultContrast | None:
    """Contrast the designs by whether a fault causes a lasting split brain."""
    split = [
        name
        for name, outcome in sides.items()
        if _is_true_of_most_trials(outcome, lambda trial: trial.one_master in LASTING_RETURNS)
    ]
    others = [name for name in sides if name not in split]
    if not split or not (others or absent):
        return None
    text = f"two masters accept writes with {join_words(split)}"
    return FaultContrast(f"{text}, and not with {join_words(others, 'or')}" * bool(others) or text,
                frozenset(others))  # fmt: skip


def _contrast_lost_writes(sides: Sides, until: str, absent: Sequence[str]) -> FaultContrast | None:
    """Contrast the designs by the number of acknowledged writes that they lose."""
    lost = {
        name: round(median(trial.writes_lost for trial in outcome.trials))
        for name, outcome in sides.items()
    }
    least, most = 0 if absent else min(lost.values()), max(lost.values())
    if not SERIOUS_WRITES.is_exceeded(most - least, most):
        return None
    amounts = [f"{f'about {lost[name]:,}' if lost[name] else 'none'} with {name}" for name in lost]
    best = frozenset(name for name in lost if lost[name] == least)
    return FaultContrast(f"acknowledged writes are lost: {join_words(amounts)}", best)


def _contrast_durations(sides: Sides, until: str, absent: Sequence[str]) -> FaultContrast | None:
    """Contrast outage durations, if they differ consistently or one is long."""
    waits = {name: fault_row(outcome).down for name, outcome in sides.items()}
    best, worst = min(waits, key=waits.__getitem__), max(waits, key=waits.__getitem__)
    pairs = [*zip(sides[best].trials, sides[worst].trials, strict=False)]
    often = sum(high.down_s - low.down_s > NOTABLE_S.amount for low, high in pairs) > len(pairs) / 2
    longer = often and Change("", sides[best], sides[worst]).columns[0] > 0
    if not longer and not (absent and waits[worst].seconds >= LONG_S):
        return None
    durations = [f"{wait.text or 'no time'} with {name}" for name, wait in waits.items()]
    return FaultContrast(f"users wait {join_words(durations)}", frozenset({best} if longer else ()))


def _contrast_redundancy(sides: Sides, until: str, absent: Sequence[str]) -> FaultContrast | None:
    """Contrast the designs by whether an operator must restore their redundancy."""
    exposed = [
        name
        for name, outcome in sides.items()
        if _is_true_of_most_trials(outcome, lambda trial: trial.protection == "by a person")
    ]
    others = [name for name in sides if name not in exposed]
    if not exposed or not others:
        return None
    text = f"an operator must act before the next failure with {join_words(exposed)}"
    return FaultContrast(f"{text}, and not with {join_words(others, 'or')}", frozenset(others))


_HARMS: Final = (
    _contrast_outages,
    _contrast_split_brains,
    _contrast_lost_writes,
    _contrast_durations,
    _contrast_redundancy,
)
"""The harms by which designs are contrasted, the most serious first."""


def _describe_end(ends: int, until: str) -> str:
    return "an operator acts" if ends == PERSON else until


def _is_true_of_most_trials(
    outcome: FaultOutcome, predicate: Callable[[Consequences], bool]
) -> bool:
    """Return whether a predicate is true of most trials; a single trial may be chance."""
    return sum(map(predicate, outcome.trials)) > len(outcome.trials) / 2
