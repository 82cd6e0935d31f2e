"""Contrast designs by their single faults, in sentences.

This needs no failure rates; ``changes.py`` decides what differs. The most severe difference comes
first: a loss of all data, then a lasting harm. Of equal ones, the fault with the widest scope wins.
If the first sentence favours one design, the second favours another where possible.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from enum import IntEnum
from itertools import permutations
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.decisions.materiality import MANY_WRITES
from sengu.experiments.fmea.differences.changes import Change, is_serious, worsened_harm
from sengu.experiments.fmea.differences.counterparts import MatchedFault, match_faults
from sengu.experiments.fmea.findings.harm_rules import harms_of
from sengu.experiments.fmea.trials.clauses import FaultClause, build_clause, describe_effect
from sengu.experiments.fmea.trials.fault_row import LONG, fault_row
from sengu.experiments.phrases import join_words
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from sengu.experiments.fmea.tables.outcome_table import OutcomeTable
    from sengu.experiments.fmea.trials.fault import Fault
    from sengu.experiments.fmea.trials.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.models.assembly.design.design import DesignSpec

QUOTED: Final = "“{}”"
"""The format of a design's name in a sentence, since a name may be any words."""

MAX_SENTENCES: Final = 3
"""Heuristic: the maximum number of sentences about differences."""

SMALL_SHARE: Final = 0.2
"""Heuristic: a share of users that is too small to distinguish designs."""

_TARGET_NOUNS: Final = {"pair": "link", "process": "program"}

Designs = Mapping[str, "DesignSpec"]


class Contrast(NamedTuple):
    """A sentence that contrasts designs. One about a fault also has its outcomes."""

    text: str
    differ: bool = False
    outcomes: tuple[FaultOutcome | None, ...] = ()


class _Scope(IntEnum):
    """The rank of a fault's target. The loss of the only site is obvious, and ranks last."""

    SITE = 0
    LINK = 1
    DATA_STORE = 2
    OTHER = 3
    ONLY_SITE = 4


class _NamedFault(NamedTuple):
    """A fault's rank, a clause that fits all designs, and its targets in the other designs."""

    rank: _Scope
    clause: FaultClause
    aliases: list[str]


class _Order(NamedTuple):
    """The sort key of a difference. The lowest is printed first, so each flag moves it back."""

    erases_no_store: bool
    lacks_target: bool
    is_not_serious: bool
    worsens_no_harm: bool
    rank: _Scope
    is_process: bool
    is_not_down: bool
    is_not_crash: bool
    is_partition: bool


class _Difference(NamedTuple):
    """A fault that distinguishes designs. ``best`` are those without its most severe harm."""

    order: _Order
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

    differences = []
    for row in rows:
        if _is_minor(row):
            continue
        difference = _find_difference(row, quoted)
        if difference is not None:
            differences.append(difference)
    differences.sort(key=lambda difference: difference.order)

    sentences = [_join_differences(group) for group in _select_differences(differences)]
    if not sentences:
        differ_slightly = any(_differs(row) for row in rows)
        verb = "makes much difference between" if differ_slightly else "distinguishes"
        sentences.append(Contrast(f"No single fault {verb} {join_words(list(quoted))}."))

    shown = [sentence.outcomes for sentence in sentences]
    weakness = _describe_shared_weakness(rows, quoted)
    if weakness is not None and weakness.outcomes not in shown:
        sentences.append(weakness)

    warning = _warn_of_threshold(rows, quoted)
    if warning is not None:
        sentences.append(warning)
    return sentences


def list_remarks(contrasts: Sequence[Contrast], table: OutcomeTable) -> list[str]:
    """Return the sentences that add to a table, and do not contradict it.

    The table has more trials than they do, and other placements of the masters. But it omits some
    harms, such as lost redundancy, so equal columns do not show that the designs are alike.
    """
    if any(row.differs for row in table.rows):
        return [each.text for each in contrasts if each.differ and not each.outcomes]
    return [each.text for each in contrasts if each.differ or not each.outcomes]


def _quote_names(designs: Designs) -> Designs:
    return {QUOTED.format(name): design for name, design in designs.items()}


def _differs(row: MatchedFault) -> bool:
    """Return whether a fault is better or worse in any design than in another."""
    return any(Change("", before, after).direction for before, after in permutations(row.found, 2))


def _is_minor(row: MatchedFault) -> bool:
    """Return whether a fault affects at most the users of one of many application servers."""
    for outcome in row.found:
        if outcome is None or outcome.harmless:
            continue

        users = outcome.unserved
        affects_few_users = users.hosts == (outcome.mode.fault.host,) and users.share <= SMALL_SHARE
        harms_data = outcome.split_brain_s > 0 or outcome.writes_lost >= 1
        if harms_data or not affects_few_users:
            return False
    return True


def _warn_of_threshold(rows: Sequence[MatchedFault], designs: Designs) -> Contrast | None:
    """Warn if the loss of one application server is downtime in only some of the designs."""
    for row in rows:
        if not _is_minor(row):
            continue

        counted = []
        not_counted = []
        for name, outcome in zip(designs, row.found, strict=True):
            if outcome is None:
                continue
            cells = fault_row(outcome)
            if cells.is_lasting:
                counted.append(f"{cells.share} with {name}")
            else:
                not_counted.append(name)

        if counted and not_counted:
            text = (
                f"A fault affects only the users of some servers: {join_words(counted)}, which "
                f"counts as downtime. With {join_words(not_counted)}, their share is too small to "
                "count (down-below). Less downtime for this reason does not mean a better service."
            )
            return Contrast(text, differ=True)
    return None


def _describe_shared_weakness(rows: Sequence[MatchedFault], designs: Designs) -> Contrast | None:
    """Describe the worst loss of a host or site that no design survives, with each effect."""
    losses = [
        row
        for row in rows
        if row.faults[0].is_loss and all(fault_row(outcome).is_lasting for outcome in row.found)
    ]
    if not losses:
        return None
    row = min(losses, key=lambda loss: _name_fault(loss, designs).rank)
    named = _name_fault(row, designs)

    outcomes = [outcome for outcome in row.found if outcome is not None]
    harms: set[HarmKind] = set()
    for outcome in outcomes:
        harms.update(harms_of(outcome)[:1])
        if not fault_row(outcome).worst.is_brief:
            harms.add("outage")
    if not harms:
        return None

    sides = dict(zip(designs, row.found, strict=True))
    effects = _describe_effects(row, sides, harms)
    if effects:
        fault = _name_targets([named.clause], named.aliases)
        return Contrast(f"When {fault}: {effects}.", outcomes=row.found)

    fault = named.clause.text
    effect = describe_effect(outcomes[0], max(harms))
    return Contrast(f"In all designs: when {fault}, {effect}.", outcomes=row.found)


def _name_fault(row: MatchedFault, designs: Designs) -> _NamedFault:
    """Choose one name for a fault whose target may have another name in each design."""
    faults = {
        name: outcome.mode.fault
        for name, outcome in zip(designs, row.found, strict=True)
        if outcome is not None
    }

    # A site is "the only site" only if no design has another.
    widest = max(designs.values(), key=lambda design: len(design.sites))
    ranks = {}
    clauses = {}
    for name, fault in faults.items():
        ranks[name] = _rank(fault, designs[name])
        clauses[name] = build_clause(fault, widest if fault.sort == "site" else designs[name])

    # A smaller design may stand in with an equivalent fault, which is another fault in the others.
    same_kind = [name for name, fault in faults.items() if fault.kind == row.faults[0].kind]
    on_site = [name for name in same_kind if faults[name].target in designs[name].sites]
    candidates = on_site or same_kind or list(faults)
    main = min(candidates, key=lambda name: ranks[name])

    aliases = [
        f"{fault.target} in {name}"
        for name, fault in faults.items()
        if clauses[name].template == clauses[main].template and fault != faults[main]
    ]
    return _NamedFault(rank=ranks[main], clause=clauses[main], aliases=aliases)


def _rank(fault: Fault, design: DesignSpec) -> _Scope:
    """Rank a fault by its scope, the widest first."""
    if fault.is_partition:
        return _Scope.LINK
    if fault.sort == "site":
        return _Scope.SITE if len(design.sites) > 1 else _Scope.ONLY_SITE

    store_hosts = {program.host for program in design.programs() if program.system.stores_data}
    return _Scope.DATA_STORE if fault.host in store_hosts else _Scope.OTHER


def _select_differences(differences: Sequence[_Difference]) -> list[list[_Difference]]:
    """Group the differences by their effects, and select the groups to print."""
    by_wording: dict[tuple[str, str], list[_Difference]] = defaultdict(list)
    seen = set()
    for difference in differences:
        # A process adds nothing to its host, unless only one of them loses all data.
        fault = difference.row.faults[0]
        place = fault.host or fault.target
        key = place, difference.best, difference.order.erases_no_store
        if key in seen:
            continue
        seen.add(key)
        by_wording[difference.clause.template, difference.effects].append(difference)

    groups = list(by_wording.values())
    if not groups:
        return []
    groups = _postpone_further_losses(groups)

    # If possible, the second sentence favours other designs than the first.
    favoured = [group[0].best for group in groups]
    for index in range(1, len(groups)):
        if favoured[index].isdisjoint(favoured[0]):
            opposing = groups.pop(index)
            groups.insert(1, opposing)
            break
    return groups[:MAX_SENTENCES]


def _postpone_further_losses(groups: Sequence[list[_Difference]]) -> list[list[_Difference]]:
    """Move back each repeated loss of the same data, so that other differences get a place."""
    distinct = []
    repeated = []
    seen_losses = set()
    for group in groups:
        erased = tuple(outcome.erased if outcome else () for outcome in group[0].row.found)
        if not group[0].order.erases_no_store and erased in seen_losses:
            repeated.append(group)
        else:
            distinct.append(group)
        seen_losses.add(erased)
    return distinct + repeated


def _join_differences(differences: Sequence[_Difference]) -> Contrast:
    """Join faults with the same effects into one sentence."""
    first = differences[0]
    faults = _name_targets([difference.clause for difference in differences], first.aliases)
    return Contrast(f"When {faults}: {first.effects}.", differ=True, outcomes=first.row.found)


def _name_targets(clauses: Sequence[FaultClause], aliases: Sequence[str]) -> str:
    """Join clauses that differ only in their targets; a single one also names its aliases."""
    targets = [clause.target for clause in clauses]
    compressed = compress_names(targets, min_length=MAX_SENTENCES + 1)

    subject = join_words(compressed, "or")
    if len(compressed) < len(targets):
        subject = f"one of {subject}"
    if aliases and len(clauses) == 1:
        subject += f" ({', '.join(aliases)})"
    return clauses[0].template.format(subject)


def _find_difference(row: MatchedFault, designs: Designs) -> _Difference | None:
    """Return how the effects of a fault differ between designs; None if they do not."""
    sides = dict(zip(designs, row.found, strict=True))

    # Compare each design with each other one, and note the harms in which it is worse.
    compared = []
    erasing = set()
    seriously_worse = set()
    worse: list[tuple[str, HarmKind]] = []
    for other, name in permutations(sides, 2):
        before = sides[other]
        after = sides[name]
        if after is None:
            continue
        # A normal failover is no disadvantage against a design that lacks the fault's target.
        if before is None and fault_row(after).longest_harm < LONG and not is_serious(None, after):
            continue
        compared.append((before, after))
        if _erases_more(before, after):
            erasing.add(name)
        if is_serious(before, after):
            seriously_worse.add(name)
        for harm in _list_worse_harms(before, after):
            worse.append((name, harm))

    if any(harm == "outage" for _, harm in worse):
        worse = [(name, harm) for name, harm in worse if _is_major(sides[name], harm)]
    worse_designs = erasing or seriously_worse or {name for name, _ in worse}
    harms = {harm for _, harm in worse}

    effects = _describe_effects(row, sides, harms)
    if not effects:
        return None

    fault = row.faults[0]
    named = _name_fault(row, designs)
    order = _Order(
        erases_no_store=not erasing,
        lacks_target=None in row.found,
        is_not_serious=not seriously_worse,
        worsens_no_harm=not any(worsened_harm(before, after) for before, after in compared),
        rank=named.rank,
        is_process=fault.sort == "process",
        is_not_down=fault.kind != "down",
        is_not_crash=fault.kind != "kill",
        is_partition=fault.kind == "partition",
    )
    return _Difference(
        order=order,
        row=row,
        clause=named.clause,
        aliases=named.aliases,
        effects=effects,
        best=frozenset(designs) - worse_designs,
    )


def _list_worse_harms(before: FaultOutcome | None, after: FaultOutcome) -> set[HarmKind]:
    """Return the harms that are greater. A lasting outage or a total loss counts in any trial."""
    harms = set(Change("", before, after).worse_harms)
    if fault_row(before).worst.is_brief and not fault_row(after).worst.is_brief:
        harms.add("outage")
    if _erases_more(before, after):
        harms.add("lost writes")
    return harms


def _erases_more(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether more stores lose all their data; their names may differ by design."""
    erased_before = before.erased if before else ()
    return len(after.erased) > len(erased_before)


def _is_major(outcome: FaultOutcome | None, harm: HarmKind) -> bool:
    """Return whether a harm deserves mention beside a difference in the outage."""
    if harm == "split brain":
        return not fault_row(outcome).two_masters.is_brief
    if harm == "lost writes":
        is_total = outcome is not None and bool(outcome.erased)
        return is_total or fault_row(outcome).writes_lost > MANY_WRITES
    return harm == "outage"


def _describe_effects(
    row: MatchedFault, sides: Mapping[str, FaultOutcome | None], harms: set[HarmKind]
) -> str:
    """Describe the harms that differ, for each design; empty if all designs have the same words."""
    if not harms:
        return ""

    # Show the outage and one harm to the data; any other harm only if there is neither.
    has_total_loss = "lost writes" in harms and any(each.erased for each in row.found if each)
    shows_split = "split brain" in harms and not has_total_loss
    data_harm: HarmKind = "split brain" if shows_split else "lost writes"
    shown = [harm for harm in ("outage", data_harm) if harm in harms]
    if not shown:
        shown = list(harms)

    designs_by_effect: dict[str, list[str]] = defaultdict(list)
    for name, outcome in sides.items():
        if outcome is not None:
            effect = ", and ".join(describe_effect(outcome, harm) for harm in shown)
            designs_by_effect[effect].append(name)

    # The designs that lack the target come last.
    noun = _TARGET_NOUNS.get(row.faults[0].sort, "host or site")
    for name, outcome in sides.items():
        if outcome is None:
            designs_by_effect[f"there is no such {noun}"].append(name)

    if len(designs_by_effect) < 2:
        return ""
    return "; ".join(
        f"with {join_words(names)}, {effect}" for effect, names in designs_by_effect.items()
    )
