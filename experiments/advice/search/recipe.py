"""The recipe: the changes that lead to the textbook design, all made at once.

A forward search misses changes that help only together. The recipe first *spreads* majorities,
failover managers, data stores and applications over the hosts and sites. It then sets the
*options*: the safeguards, the systems' other proposals, and the usual timers.

Much of it does not pay, and some of it does harm. ``recipe_pruning.py`` omits those parts by name.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from itertools import takewhile
from typing import Final, NamedTuple

from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator, merge_changes
from sengu.experiments.assessment.candidates.changes import (
    adds_second_site,
    candidate_fixes,
    proposed_changes,
)
from sengu.experiments.assessment.candidates.errors import adds_error
from sengu.experiments.assessment.candidates.first_failover import (
    find_first_failovers,
    list_fatal_deaths,
)
from sengu.experiments.assessment.candidates.options import list_option_blocks
from sengu.experiments.assessment.candidates.redundancy import (
    list_redundant_variants,
    preserve_redundancy,
)
from sengu.experiments.assessment.candidates.tiebreakers import count_majorities, list_monitor_moves
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.spec.catalogue import read_path
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import list_new_hosts
from sengu.models.base.system import ChangeKind, ProposedChange

NEW_SITE: Final = "a new site"
"""The name of the part that all changes which add a site share."""

_Filter = Callable[[ProposedChange], bool]


class Recipe(NamedTuple):
    """Changes in the order in which they are made, and the names of the parts that are omitted."""

    spread: tuple[ProposedChange, ...] = ()
    options: tuple[ProposedChange, ...] = ()
    omitted: frozenset[str] = frozenset()

    @property
    def changes(self) -> tuple[ProposedChange, ...]:
        """All changes."""
        return *self.spread, *self.options

    @property
    def settings(self) -> Settings:
        """The overrides of all changes."""
        return merge_changes(self.changes)

    @property
    def adds_site(self) -> bool:
        """Whether a change needs a new site."""
        return any(change.adds_site for change in self.changes)


def build_recipe(evaluator: FixEvaluator) -> Recipe:
    """Return the whole recipe for the evaluator's design.

    If spreading gives a data store no working failover, the recipe begins with one.
    """
    recipe = _complete(evaluator, Recipe(), may_spread=lambda change: True)
    if not list_fatal_deaths(evaluator, recipe.settings):
        return recipe

    failovers = find_first_failovers(evaluator, list_fatal_deaths(evaluator))
    if not failovers:
        return recipe
    return _complete(evaluator, Recipe(spread=failovers), may_spread=lambda change: True)


def omit_parts(evaluator: FixEvaluator, recipe: Recipe, *names: str) -> Recipe:
    """Build a recipe again without some parts, so that the later changes choose their hosts anew.

    No other way of spreading replaces an omitted one, since that would hide its cost.
    """
    omitted = recipe.omitted.union(names)
    kept = tuple(takewhile(lambda change: omitted.isdisjoint(list_parts(change)), recipe.changes))
    spread_count = len(recipe.spread)
    start = Recipe(spread=kept[:spread_count], options=kept[spread_count:], omitted=omitted)

    spread_names = {name_change(change) for change in recipe.spread}
    return _complete(evaluator, start, lambda change: name_change(change) in spread_names)


def name_change(change: ProposedChange) -> str:
    """Return a name that does not depend on the hosts that a change has chosen."""
    first = change.actions[0]
    return first.edits[0] if first.changes_topology else read_path(first.settings[0])


def list_parts(change: ProposedChange) -> list[str]:
    """Return the names of what can be omitted of a change: itself, and each of its purchases."""
    name = name_change(change)
    parts = [name]
    if change.new_hosts:
        parts.append(f"a new host for {name}")
    if change.adds_site:
        parts.append(NEW_SITE)
    return parts


def _complete(evaluator: FixEvaluator, recipe: Recipe, may_spread: _Filter) -> Recipe:
    """Add the changes that a recipe still lacks."""
    current = ChangedEvaluator(evaluator, recipe.settings)

    def is_allowed(change: ProposedChange) -> bool:
        if change.price or not recipe.omitted.isdisjoint(list_parts(change)):
            return False
        if set(change.settings) <= set(current.settings) or current.is_undone_by(change):
            return False
        if adds_second_site(current.design.spec, change):
            return False
        return current.variants.build(Scenario(change.settings)) is not None

    while not recipe.options:
        spread = _find_spread(current, lambda change: may_spread(change) and is_allowed(change))
        if spread is None:
            break
        recipe = recipe._replace(spread=(*recipe.spread, spread))
        current = ChangedEvaluator(evaluator, recipe.settings)

    while option := next(_list_options(current, is_allowed), None):
        recipe = recipe._replace(options=(*recipe.options, option))
        current = ChangedEvaluator(evaluator, recipe.settings)
    return recipe


def _find_spread(evaluator: ChangedEvaluator, is_allowed: _Filter) -> ProposedChange | None:
    """Return the cheapest change that leaves fewer weak parts."""
    design = evaluator.design.spec
    weak_parts = _count_weak_parts(design)
    if not weak_parts:
        return None

    ranks = {}
    for change in (*proposed_changes(design), *list_monitor_moves(design)):
        if change.against != "outage" or not is_allowed(change):
            continue
        changed = evaluator.variants.require(Scenario(change.settings))
        left = _count_weak_parts(changed)

        # With a single site left, no site counts as weak, but nothing is spread.
        if left < weak_parts and len(changed.sites) >= len(design.sites):
            ranks[change] = (len(list_new_hosts(design, change.new_hosts)), left, change.adds_site)
    return min(ranks, key=lambda change: ranks[change], default=None)


def _count_weak_parts(design: DesignSpec) -> int:
    """Count the majorities, monitors, data stores and applications that one loss takes away."""
    hosts_of_store = defaultdict[str, set[str]](set)
    for program in design.programs():
        if program.system.stores_data:
            hosts_of_store[program.group].add(program.host)
    hosts_of_applications = [set(each.instances.values()) for each in design.applications.values()]

    count = count_majorities(design) + len(list_monitor_moves(design))
    count += sum(len(hosts) == 1 for hosts in hosts_of_applications)
    if len(design.sites) > 1:
        for hosts in (*hosts_of_store.values(), *hosts_of_applications):
            sites = {design.hosts[host].site for host in hosts}
            count += len(sites) == 1
    return count


def _list_options(evaluator: ChangedEvaluator, is_allowed: _Filter) -> Iterator[ProposedChange]:
    """Yield the safeguards with the replicas that they need, other proposals, and usual timers."""
    design = evaluator.design.spec
    safeguards: list[ProposedChange] = []
    timers: list[ProposedChange] = []
    for block in list_option_blocks(design):
        safeguards += block.propose(block.list_fullest_safeguards())
        timers += block.propose(block.list_timers())

    # These lack the options that the design's versions do not have, and have the best texts.
    candidates = {change.settings: change for change in candidate_fixes(design, ())}
    for option in (*safeguards, *proposed_changes(design), *timers):
        change = candidates.get(option.settings)
        if change is None or change.changes_topology or not is_allowed(change):
            continue

        is_safeguard = option in safeguards
        if not is_safeguard and adds_error(evaluator, change):
            continue
        if change.kind != ChangeKind.WRITE_GUARD:
            yield change
            continue

        # Such a safeguard refuses writes without a replica. If possible, no site may become fatal.
        yield from list_redundant_variants(evaluator, change, is_allowed, sites=design.sites)
        if variant := preserve_redundancy(evaluator, change, is_allowed):
            yield variant
