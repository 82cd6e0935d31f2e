"""Contrast designs by their single faults, as rows of a table and as sentences.

This needs no failure rates; ``changes.py`` decides what differs. Lasting harm comes first, then the
faults with the widest scope. If the first sentence favours one design, the second favours another
where possible.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.changes import Change, is_serious, worsened_harm
from sengu.experiments.fmea.clauses import FaultClause, build_clause, describe_effect
from sengu.experiments.fmea.counterparts import MatchedFault, match_faults
from sengu.experiments.fmea.harm_cells import summarise_harms
from sengu.experiments.fmea.harm_rules import harms_of
from sengu.experiments.fmea.verdict_table import list_stores_by_master
from sengu.experiments.fmea.wording import LONG, fault_row
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec

QUOTED: Final = "“{}”"
"""The format of a design's name in a sentence, since a name may be any words."""

MAX_SENTENCES: Final = 3
"""Heuristic: the maximum number of sentences about differences."""

SMALL_SHARE: Final = 0.2
"""Heuristic: a share of users that is too small to distinguish designs."""

Designs = Mapping[str, "DesignSpec"]


class Contrast(NamedTuple):
    """A sentence that contrasts designs. One about a fault also has its clause and its outcomes."""

    text: str
    differ: bool = False
    fault: str = ""
    outcomes: tuple[FaultOutcome | None, ...] = ()


class _Difference(NamedTuple):
    """A fault that distinguishes designs. ``order`` is a sort key, lowest first."""

    order: tuple[int, ...]
    row: MatchedFault
    clause: FaultClause
    aliases: list[str]
    effects: str
    best: frozenset[str]


def contrast_designs(
    designs: Designs, outcomes: Mapping[str, Sequence[FaultOutcome]]
) -> list[Contrast]:
    """Contrast two or more designs by their single faults, in a few sentences."""
    rows = match_faults([(design, outcomes[name]) for name, design in designs.items()])
    quoted = _quote_names(designs)
    major = (_find_difference(row, quoted) for row in rows if not _is_minor(row))
    differences = sorted(filter(None, major), key=lambda difference: difference.order)
    sentences = [*map(_join_differences, _select_differences(differences))]
    if not sentences:
        pairs = (pair for row in rows for pair in permutations(row.found, 2))
        is_alike = not any(Change("", *pair).direction for pair in pairs)
        verb = "distinguishes" if is_alike else "makes much difference between"
        sentences.append(Contrast(f"No single fault {verb} {join_words([*quoted])}."))
    shown = [sentence.outcomes for sentence in sentences if sentence.outcomes]
    shared = (
        each for each in _describe_shared_weakness(rows, quoted) if each.outcomes not in shown
    )
    return [*sentences, *shared, *_warn_of_threshold(rows, quoted)]


def list_contrast_rows(
    designs: Designs, outcomes: Mapping[str, Sequence[FaultOutcome]], contrasts: Sequence[Contrast]
) -> list[tuple[str, tuple[FaultOutcome | None, ...]]]:
    """Return the contrasts' faults and the deaths of masters that differ, with their outcomes."""
    rows = [(each.fault, each.outcomes) for each in contrasts if each.outcomes]
    masters = list_stores_by_master(next(iter(designs.values())))
    deaths = [
        row
        for row in match_faults([(design, outcomes[name]) for name, design in designs.items()])
        if (first := row.found[0])
        and first.mode.fault.is_loss
        and first.mode.fault.host in masters
        and any(Change("", *pair).direction for pair in permutations(row.found, 2))
    ]
    for death in deaths[:MAX_SENTENCES]:
        if all(death.found[0] is not shown[0] for _, shown in rows):
            _, clause, aliases = _name_fault(death, _quote_names(designs))
            rows.append((_name_targets([clause], aliases), death.found))
    return [(label_fault(fault, designs), found) for fault, found in rows]


def label_fault(clause: str, designs: Designs) -> str:
    """Turn the clause of a fault into the label of a row: ``host a dies``."""
    subject = clause.partition(" ")[0].rstrip(",")
    is_host = any(subject in design.hosts for design in designs.values())
    return f"host {clause}" if is_host else clause.removeprefix("the ")


def _quote_names(designs: Designs) -> Designs:
    return {QUOTED.format(name): design for name, design in designs.items()}


def _is_minor(row: MatchedFault) -> bool:
    """Return whether a fault affects at most the users of one of many application servers."""
    return all(
        outcome.harmless
        or (
            outcome.unserved.hosts == (outcome.mode.fault.host,)
            and outcome.unserved.share <= SMALL_SHARE
            and not outcome.split_brain_s
            and outcome.writes_lost < 1
        )
        for outcome in filter(None, row.found)
    )


def _warn_of_threshold(rows: Sequence[MatchedFault], designs: Designs) -> Iterator[Contrast]:
    """Warn if the loss of one application server is downtime in only some of the designs."""
    for row in filter(_is_minor, rows):
        cells = {name: fault_row(own) for name, own in zip(designs, row.found, strict=True) if own}
        shares = [f"{cell.share} with {name}" for name, cell in cells.items() if cell.is_lasting]
        others = [name for name, cell in cells.items() if not cell.is_lasting]
        if shares and others:
            text = (
                f"A fault affects only the users of some servers: {join_words(shares)}, which "
                f"counts as downtime. With {join_words(others)}, their share is too small to count "
                "(down-below). Less downtime for this reason does not mean a better service."
            )
            yield Contrast(text, differ=True)
            return


def _describe_shared_weakness(rows: Sequence[MatchedFault], designs: Designs) -> Iterator[Contrast]:
    """Describe the worst loss of a host or site that no design survives, with each effect."""
    losses = (
        row
        for row in rows
        if row.faults[0].is_loss and all(fault_row(side).is_lasting for side in row.found)
    )
    if (row := min(losses, key=lambda row: _name_fault(row, designs)[0], default=None)) is None:
        return
    _, clause, aliases = _name_fault(row, designs)
    sides, outcomes = dict(zip(designs, row.found, strict=True)), [*filter(None, row.found)]
    harms = {harm for outcome in outcomes for harm in harms_of(outcome)[:1]}
    if not all(fault_row(outcome).worst.is_brief for outcome in outcomes):
        harms.add("outage")
    if effects := _describe_effects(row, sides, harms):
        difference = _Difference((), row, clause, aliases, effects, frozenset())
        yield _join_differences([difference])._replace(differ=False)
    elif harms:
        effect = describe_effect(outcomes[0], max(harms))
        yield Contrast(
            f"In all designs: when {clause.text}, {effect}.", fault=clause.text, outcomes=row.found
        )


def _name_fault(row: MatchedFault, designs: Designs) -> tuple[int, FaultClause, list[str]]:
    """Return the rank of a fault, a clause that fits all designs, and its other targets."""
    faults = {name: own.mode.fault for name, own in zip(designs, row.found, strict=True) if own}
    ranks = {name: _rank(fault, designs[name]) for name, fault in faults.items()}
    # A site is "the only site" only if no design has another.
    widest = max(designs.values(), key=lambda design: len(design.sites))
    clauses = {
        name: build_clause(fault, widest if fault.sort == "site" else designs[name])
        for name, fault in faults.items()
    }
    # A smaller design may stand in with an equivalent fault, which is another fault in the others.
    alike = [name for name in faults if faults[name].kind == row.faults[0].kind]
    of_sites = [name for name in alike if faults[name].target in designs[name].sites]
    main = min(of_sites or alike or faults, key=ranks.__getitem__)
    aliases = [
        f"{fault.target} in {name}"
        for name, fault in faults.items()
        if clauses[name].template == clauses[main].template and fault != faults[main]
    ]
    return ranks[main], clauses[main], aliases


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


def _select_differences(differences: Sequence[_Difference]) -> list[list[_Difference]]:
    """Group the differences by their effects, and select the groups to print."""
    together, known = defaultdict[object, list[_Difference]](list), set[object]()
    for difference in differences:
        fault = difference.row.faults[0]
        # A process adds nothing to its host.
        if (key := (fault.host or fault.target, difference.best)) not in known:
            known.add(key)
            together[difference.clause.template, difference.effects].append(difference)
    groups = [*together.values()]
    opposing = (group for group in groups[1:] if not group[0].best & groups[0][0].best)
    if second := next(opposing, None):
        groups.insert(1, groups.pop(groups.index(second)))
    return groups[:MAX_SENTENCES]


def _join_differences(differences: Sequence[_Difference]) -> Contrast:
    """Join faults with the same effects into one sentence."""
    first = differences[0]
    faults = _name_targets([each.clause for each in differences], first.aliases)
    # A row shows more harms than the sentence, so it may stand for fewer faults.
    cells = [*map(summarise_harms, first.row.found)]
    equal = [
        each.clause for each in differences if [*map(summarise_harms, each.row.found)] == cells
    ]
    return Contrast(
        f"When {faults}: {first.effects}.",
        differ=True,
        fault=_name_targets(equal, first.aliases),
        outcomes=first.row.found,
    )


def _name_targets(clauses: Sequence[FaultClause], aliases: Sequence[str]) -> str:
    """Join clauses that differ only in their targets; a single one also names its aliases."""
    targets = [clause.target for clause in clauses]
    short = compress_names(targets, min_length=MAX_SENTENCES + 1)
    subject = join_words(short, "or")
    if len(short) < len(targets):
        subject = f"one of {subject}"
    if aliases and len(clauses) == 1:
        subject += f" ({', '.join(aliases)})"
    return clauses[0].template.format(subject)


def _find_difference(row: MatchedFault, designs: Designs) -> _Difference | None:
    """Return how the effects of a fault differ between designs; None if they do not."""
    sides = dict(zip(designs, row.found, strict=True))
    # A normal failover is no disadvantage against a design that lacks the fault's target.
    changes = [
        (name, before, after)
        for (_, before), (name, after) in permutations(sides.items(), 2)
        if after and (before or fault_row(after).longest_harm >= LONG or is_serious(None, after))
    ]
    worse = [(name, harm) for name, *pair in changes for harm in Change("", *pair).worse_harms]
    if any(harm == "outage" for _, harm in worse):
        worse = [(name, harm) for name, harm in worse if _is_major(sides[name], harm)]
    if not (effects := _describe_effects(row, sides, {harm for _, harm in worse})):
        return None
    kind, sort, _ = row.faults[0]
    rank, clause, aliases = _name_fault(row, designs)
    order = (
        None in row.found,
        not any(is_serious(before, after) for _, before, after in changes),
        not any(worsened_harm(before, after) for _, before, after in changes),
        rank,
        sort == "process",
        kind != "down",
        kind == "partition",
    )
    best = frozenset(designs).difference(name for name, _ in worse)
    return _Difference(order, row, clause, aliases, effects, best)


def _is_major(outcome: FaultOutcome | None, harm: HarmKind) -> bool:
    """Return whether a harm deserves mention beside a difference in the outage."""
    row = fault_row(outcome)
    is_split = harm == "split brain" and not row.two_masters.is_brief
    return harm == "outage" or is_split or (harm == "lost writes" and row.writes_lost > MANY_WRITES)


def _describe_effects(
    row: MatchedFault, sides: Mapping[str, FaultOutcome | None], harms: set[HarmKind]
) -> str:
    """Describe the harms that differ, for each design; empty if all designs have the same words."""
    second: HarmKind = "split brain" if "split brain" in harms else "lost writes"
    shown = [harm for harm in ("outage", second) if harm in harms] or [*harms]
    noun = {"pair": "link", "process": "program"}.get(row.faults[0].sort, "host or site")
    names = defaultdict[str, list[str]](list)
    for name, outcome in sorted(sides.items(), key=lambda side: side[1] is None):
        effects = [describe_effect(outcome, harm) for harm in shown if outcome]
        names[", and ".join(effects) if outcome else f"there is no such {noun}"].append(name)
    if not harms or len(names) < 2:
        return ""
    return "; ".join(f"with {join_words(own)}, {effects}" for effects, own in names.items())
