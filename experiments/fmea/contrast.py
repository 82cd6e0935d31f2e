"""Contrast designs by their single faults: the sentences with which a comparison begins.

They need no rates and no years. What lasts until somebody acts comes first, then what strikes most
at once. If the first sentence speaks for one design, the second speaks for another, if any does.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import combinations
from statistics import median
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.changes import LEAST_S, MANY_WRITES, Change
from sengu.experiments.fmea.clauses import FaultClause, clause_of
from sengu.experiments.fmea.consequences import LONG_S, Consequences
from sengu.experiments.fmea.counterparts import MatchedFault, match_faults
from sengu.experiments.fmea.findings import finding_of
from sengu.experiments.fmea.wording import PERSON, SOME_TIME, fault_row
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.spec.host_ranges import in_short

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

QUOTED: Final = "“{}”"
"""The format of a design's name in a sentence: it may be any word, or several."""

MOST: Final = 3
"""Chosen: so many sentences are read."""

FEW: Final = 0.2
"""Chosen: a share of the users by which no design is better than another."""

Sides = Mapping[str, "FaultOutcome"]
"""The outcome of a fault in each design that can have it, by the quoted name of the design."""


class FaultContrast(NamedTuple):
    """The differing effect of one fault on several designs, and the designs that fare best."""

    text: str
    best: frozenset[str]


class ContrastSummary(NamedTuple):
    """A sentence that contrasts designs, and the quoted names of those that fare best.

    ``differ``: they do, even if none comes off best.
    """

    text: str
    best: frozenset[str] = frozenset()
    differ: bool = False


class Difference(NamedTuple):
    """A fault that distinguishes designs.

    ``otherwise``: what other designs call the target of ``clause``. ``on``: the host, site or
    link. ``order``: less for what is printed first.
    """

    clause: FaultClause
    otherwise: tuple[str, ...]
    said: FaultContrast
    on: str
    order: tuple[float, ...]


def contrast_designs(
    designs: Mapping[str, DesignSpec], found: Mapping[str, Sequence[FaultOutcome]]
) -> list[ContrastSummary]:
    """Contrast two designs or more by their single faults, in a few sentences."""
    rows = match_faults([(design, found[name]) for name, design in designs.items()])
    own = [row for row in rows if all(map(_strikes_own_users, filter(None, row.found)))]
    counted = _counted_otherwise(own, designs)
    little = {row.name for row in own}
    every = [one for row in rows if row.name not in little and (one := _difference(row, designs))]
    if every:
        every.sort(key=lambda one: one.order)
        return [*map(_sentence, _weightiest(every)), *_shared(rows, designs), *counted]
    names = join_words([QUOTED.format(name) for name in designs])
    pairs = (Change(row.name, *pair) for row in rows for pair in combinations(row.found, 2))
    if any(one.direction for one in pairs):
        said = f"No single fault makes much difference between {names}."
    else:
        said = f"No single fault distinguishes {names}."
    return [ContrastSummary(said), *_shared(rows, designs), *counted]


def _strikes_own_users(finding: FaultOutcome) -> bool:
    """Whether nobody suffers but a few: the users of one of many application servers."""
    lacking = finding.unserved
    few = (
        lacking.hosts == (finding.fault.rpartition(" ")[2].rpartition("@")[2],)
        and lacking.share <= FEW
    )
    return finding.harmless or (few and not finding.split_brain_s and finding.writes_lost < 1)


def _counted_otherwise(
    rows: Sequence[MatchedFault], designs: Mapping[str, DesignSpec]
) -> list[ContrastSummary]:
    """That one of many application servers is an outage in some designs only, by a threshold."""
    for row in rows:
        sides = {name: one for name, one in zip(designs, row.found, strict=True) if one}
        cells = {name: fault_row(outcome) for name, outcome in sides.items()}
        down = {name: row.share for name, row in cells.items() if row.is_lasting}
        if down and len(down) < len(sides):
            whose = join_words(
                [f"{share} with {QUOTED.format(name)}" for name, share in down.items()]
            )
            others = join_words([QUOTED.format(name) for name in sides if name not in down])
            text = (
                f"An application server that hangs fails its own users: {whose}, which counts as "
                f"down. With {others} they are too few to count (down-below). Fewer minutes "
                "of downtime for this reason do not mean a better service."
            )
            return [ContrastSummary(text, differ=True)]
    return []


def _shared(
    rows: Sequence[MatchedFault], designs: Mapping[str, DesignSpec]
) -> list[ContrastSummary]:
    """The worst that none of them survives: who asks which one does should not take either."""
    every = [
        row.found[0] for row in rows if all(one and fault_row(one).is_lasting for one in row.found)
    ]
    design = next(iter(designs.values()))
    lost = [outcome for outcome in every if outcome and outcome.fault.startswith("down ")]
    worst = min(lost, key=lambda outcome: _rank(outcome.fault, design), default=None)
    finding = worst and finding_of(worst, design)
    return [ContrastSummary(f"The same with each: w{finding.title[1:]}")] if finding else []


def _rank(fault: str, design: DesignSpec) -> int:
    """Less for a fault that strikes more at once: a site, a link, a data store, anything else.

    That nothing is left without the only site is no news, and comes last.
    """
    kind, _, target = fault.partition(" ")
    if kind in ("cut", "partition"):
        return 1
    if target in design.sites and target not in design.hosts:
        return 0 if len(design.sites) > 1 else 4
    hosts = {program.host for program in design.programs() if program.system.stores_data}
    return 2 if target.rpartition("@")[2] in hosts else 3


def _sentence(several: Sequence[Difference]) -> ContrastSummary:
    """Join faults with the same effect into one sentence."""
    one, *others = several
    targets = [difference.clause.target for difference in several]
    short = in_short(targets, least=MOST + 1)
    struck = f"{'one of ' * (len(short) < len(targets))}{join_words(short, 'or')}"
    if one.otherwise and not others:
        struck += f" ({', '.join(one.otherwise)})"
    text = f"When {one.clause.template.format(struck)}, {one.said.text}."
    return ContrastSummary(text, one.said.best, differ=True)


def _weightiest(every: Sequence[Difference]) -> list[list[Difference]]:
    """The few that are printed, each with all that do the same."""
    together: dict[tuple[str, FaultContrast], list[Difference]] = {}
    known = set[tuple[str, frozenset[str]]]()
    for one in every:
        if (one.on, one.said.best) not in known:  # a program says no more than its host
            known.add((one.on, one.said.best))
            together.setdefault((one.clause.template, one.said), []).append(one)
    first, *others = together.values()
    against = [one for one in others if not one[0].said.best & first[0].said.best][:1]
    return [first, *against, *(one for one in others if one not in against)][:MOST]


def _difference(row: MatchedFault, designs: Mapping[str, DesignSpec]) -> Difference | None:
    """Return how the effect of a fault differs between designs; None if it does not."""
    names = {QUOTED.format(name): design for name, design in designs.items()}
    sides = {name: one for name, one in zip(names, row.found, strict=True) if one is not None}
    lacking = [name for name in names if name not in sides]
    kind, _, target = row.name.partition(" ")
    back = "it is back" if kind == "down" else "it is repaired"
    found = ((harm, differs(sides, back, lacking)) for harm, differs in enumerate(_HARMS))
    harm, said = next((one for one in found if one[1] is not None), (0, None))
    if said is None:
        return None
    rivals = _masters(sides, back, lacking) if harm == 0 else None
    if rivals is not None and not said.best & rivals.best:
        # Who goes on by two masters does not come off best.
        said = FaultContrast(f"{said.text}; but {rivals.text}", frozenset())
    ranks = {name: _rank(outcome.fault, names[name]) for name, outcome in sides.items()}
    clauses = {name: clause_of(outcome.fault, names[name]) for name, outcome in sides.items()}
    known = min(ranks, key=ranks.__getitem__)
    otherwise = tuple(
        f"{outcome.fault.partition(' ')[2]} in {name}"
        for name, outcome in sides.items()
        if clauses[name].template == clauses[known].template and outcome.fault != sides[known].fault
    )
    if lacking:
        thing = "link" if kind == "cut" else "program" if "@" in target else "host or site"
        has = "has" if len(lacking) == 1 else "have"
        said = FaultContrast(
            f"{said.text}; {join_words(lacking)} {has} no such {thing}", said.best | {*lacking}
        )
    order = (bool(lacking), harm, ranks[known], "@" in target, kind != "down", kind == "partition")
    return Difference(clauses[known], otherwise, said, target.rpartition("@")[2], order)


def _service(sides: Sides, back: str, lacking: Sequence[str]) -> FaultContrast | None:
    """Contrast designs in which service continues with those in which it stops."""
    waits = {name: fault_row(one) for name, one in sides.items()}
    on = [name for name, one in waits.items() if one.down.ends <= SOME_TIME]
    groups: dict[tuple[int, str], list[str]] = {}
    for name, one in waits.items():
        if name not in on:
            groups.setdefault((one.down.ends, one.share), []).append(name)
    if not groups or len(groups) + bool(on) + bool(lacking) < 2:
        return None
    said = []
    if on:
        longest = max(waits[name].worst for name in on)
        mostly = "mostly " * (longest.ends > SOME_TIME)
        within = f" within {longest.text}" * (longest.seconds > 1 and not mostly)
        said.append(f"{join_words(on)} {mostly}{'goes' if len(on) == 1 else 'go'} on{within}")
    for (ends, share), names in sorted(groups.items()):
        verbs = ("does not", "do not") if on else ("is down", "are down")
        away = f"{join_words(names)} {verbs[len(names) > 1]}"
        if share:
            away = f"{share} of the users of {join_words(names)} are not served"
        said.append(f"{away} until {_end(ends, back)}")
    least = min(groups, key=lambda one: (one[0], sides[groups[one][0]].unserved.share))
    return FaultContrast(join_words(said), frozenset(on or ([] if lacking else groups[least])))


def _masters(sides: Sides, back: str, lacking: Sequence[str]) -> FaultContrast | None:
    """Contrast designs with a lasting split brain with those without."""
    lasts = ("after repair", "by a person")
    two = [name for name, one in sides.items() if _mostly(one, lambda of: of.one_master in lasts)]
    others = [name for name in sides if name not in two]
    if not two or not (others or lacking):
        return None
    text = f"two masters accept writes with {join_words(two)}"
    return FaultContrast(f"{text}, and not with {join_words(others, 'or')}" * bool(others) or text,
                frozenset(others))  # fmt: skip


def _writes(sides: Sides, back: str, lacking: Sequence[str]) -> FaultContrast | None:
    """Contrast designs that lose many acknowledged writes with those that lose few."""
    lost = {name: round(median(of.writes_lost for of in one.trials)) for name, one in sides.items()}
    least, most = 0 if lacking else min(lost.values()), max(lost.values())
    if most - least < max(MANY_WRITES, most / 2):
        return None
    said = [f"{f'about {lost[name]:,}' if lost[name] else 'none'} with {name}" for name in lost]
    best = frozenset(name for name in lost if lost[name] == least)
    return FaultContrast(f"acknowledged writes are lost: {join_words(said)}", best)


def _waits(sides: Sides, back: str, lacking: Sequence[str]) -> FaultContrast | None:
    """Contrast outage durations, if they differ consistently or one is long."""
    waits = {name: fault_row(one).down for name, one in sides.items()}
    best, worst = min(waits, key=waits.__getitem__), max(waits, key=waits.__getitem__)
    pairs = [*zip(sides[best].trials, sides[worst].trials, strict=False)]
    often = sum(its.down_s - mine.down_s > LEAST_S for mine, its in pairs) > len(pairs) / 2
    longer = often and Change("", sides[best], sides[worst]).columns[0] > 0
    if not longer and not (lacking and waits[worst].seconds >= LONG_S):
        return None
    said = [f"{wait.text or 'no time'} with {name}" for name, wait in waits.items()]
    return FaultContrast(f"users wait {join_words(said)}", frozenset({best} if longer else ()))


def _protection(sides: Sides, back: str, lacking: Sequence[str]) -> FaultContrast | None:
    """Contrast designs that stay unprotected until an operator acts with the others."""
    needed = [name for name, one in sides.items()
              if _mostly(one, lambda of: of.protection == "by a person")]  # fmt: skip
    others = [name for name in sides if name not in needed]
    if not needed or not others:
        return None
    text = f"an operator must act before the next failure with {join_words(needed)}"
    return FaultContrast(f"{text}, and not with {join_words(others, 'or')}", frozenset(others))


_HARMS: Final = (_service, _masters, _writes, _waits, _protection)
"""The harms by which designs are contrasted, the most serious first."""


def _end(ends: int, back: str) -> str:
    return "an operator acts" if ends == PERSON else back


def _mostly(finding: FaultOutcome, holds: Callable[[Consequences], bool]) -> bool:
    """Whether something is true of most trials: what one of eight brings may be chance."""
    return sum(map(holds, finding.trials)) > len(finding.trials) / 2
