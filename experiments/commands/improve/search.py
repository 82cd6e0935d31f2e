"""Candidate changes of a design, and the order in which they are tried.

First each alone, where there is something to gain. Then two that are in vain alone, together. Then
what the best one leaves to do.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from itertools import combinations
from typing import Final, NamedTuple

from sengu.experiments.commands.improve.variant import NOTABLE, Variant, could_gain
from sengu.experiments.fmea.remedies import proposed_changes
from sengu.experiments.fmea.single_incidents import (
    REPLICATIONS,
    IncidentSource,
    YearSample,
    sample_year,
    sources_of,
)
from sengu.experiments.fmea.yearly import LEAST, YearlyFault, by_weight
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.workers import MapInOrder
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange

MOST_PAIRS: Final = 4
"""Chosen: so many pairs are tried of changes that are in vain alone."""

MOST_AFTER: Final = 4
"""Chosen: so many changes are tried beside the best one."""

FIRST: Final = 3
"""Chosen: the best of so many changes, those with most to gain, is told before others are tried."""

Changes = tuple[ProposedChange, ...]


class Found(NamedTuple):
    """The search's results: the baseline, the helpful changes (best first), and the rest.

    ``lesser``: what helps, and another one does the same or more for no more. ``best``: the change
    with which others were tried, ``beside`` those that bring nothing then.
    """

    today: Variant
    helpful: list[Variant]
    lesser: list[Variant]
    vain: list[Variant]
    best: Variant | None
    beside: list[Variant]


class Search:
    """Tries changes of a design; the result depends on the seed alone.

    ``built`` makes the design with some settings, or None if the programs would refuse it.
    ``told`` hears of each design as soon as it was looked at, ``sure`` of the first change that
    helps for sure, and of the design without it. ``finished_of`` hears of how many looks there will
    be; what it returns hears of each that is done.
    """

    def __init__(
        self,
        design: DesignSpec,
        profile: ProfileSpec,
        built: Callable[[tuple[str, ...]], DesignSpec | None],
        seed: int,
        map_over: MapInOrder,
        told: Callable[[Variant], object] = lambda tried: None,
        sure: Callable[[Variant, Variant], object] = lambda tried, today: None,
        finished_of: Callable[[int], Callable[[int], object]] = lambda total: lambda looks: None,
    ) -> None:
        self._design, self._profile, self._built = design, profile, built
        self._map_over, self._finished_of = map_over, finished_of
        self._told, self._sure = told, sure
        self._seed, self._looks = seed, dict[tuple[Changes, int], YearSample]()
        self._sources: dict[Changes, list[IncidentSource]] = {}
        self._designs: dict[Changes, DesignSpec] = {(): design}

    def found(self, worth: Callable[[Variant, Variant], float]) -> Found:
        """Try what could help; ``worth`` says what a change is worth against today."""
        (first,) = self._tried([()], range(1))
        self._told(first)
        proposed = [(one,) for one in self._proposed(first)]
        self._report_first(proposed[:FIRST], lambda one: worth(one, first))
        tried = self._judged(proposed, first)
        (today,) = self._tried([()], range(REPLICATIONS))
        least_s = min((one.mean_of("down_s") for one in tried), default=0.0)
        if least_s > today.mean_of("down_s") / 2:
            tried += self._judged(
                _pairs([one for one in tried if not one.is_worth(today)], today), today
            )

        def rank(variant: Variant) -> tuple[bool, float]:
            """Recommended changes come before trade-offs."""
            return bool(variant.worse(today)), -worth(variant, today)

        good = sorted((one for one in tried if one.is_worth(today)), key=rank)
        helpful = [one for one in good if not any(other.beats(one) for other in good)]
        lesser = [one for one in good if one not in helpful]
        vain = [one for one in tried if one not in good]
        if not helpful or not helpful[0].helps("down_s", today):
            return Found(today, helpful, lesser, vain, None, [])
        best = helpful[0]
        beside = self._beside(best)
        more = [one for one in beside if one.helps("down_s", best)]
        helpful += sorted(more, key=rank)[:1]
        helpful.sort(key=rank)
        return Found(today, helpful, lesser, vain, best, [one for one in beside if one not in more])

    def _report_first(self, several: Iterable[Changes], worth: Callable[[Variant], float]) -> None:
        """Report the best of some changes early, if its gain is significant."""
        some = self._tried([one for one in several if self._can_be(one)], range(1))
        if some:
            leader = max(some, key=worth)
            (today,) = self._tried([()], range(REPLICATIONS))
            (best,) = self._surer([leader], today)
            if best.helps("down_s", today) and not best.worse(today):
                self._sure(best, today)

    def _beside(self, best: Variant) -> list[Variant]:
        """Try further changes together with the best one."""
        done = {path for one in best.changes for path in _paths(one)}
        left = [
            one
            for one in self._proposed(best)
            if one.against == "down_s" and not done & _paths(one)
        ]
        return self._judged([(*best.changes, one) for one in left[:MOST_AFTER]], best)

    def _proposed(self, to: Variant) -> list[ProposedChange]:
        """The changes that the design's systems propose, by their possible gain."""
        proposed = proposed_changes(to.design)
        gains = {one: could_gain(one, to.faults) for one in proposed}

        def is_little(one: ProposedChange) -> bool:
            if one.against == "hosts":
                return False
            return gains[one] < max(LEAST[one.against], NOTABLE * to.mean_of(one.against))

        left = [one for one in proposed if not is_little(one)]
        return sorted(left, key=lambda one: (one.against != "down_s", -gains[one]))

    def _judged(self, several: Iterable[Changes], before: Variant) -> list[Variant]:
        """Look at each once, and again at what helps and is beaten by none."""
        once = self._tried([one for one in several if self._can_be(one)], range(1))
        good = [one for one in once if one.is_worth(before)]
        best = [one for one in good if not any(other.beats(one) for other in good)]
        (before,) = self._tried([before.changes], range(REPLICATIONS))
        surer = {one.changes: one for one in self._surer(best, before)}
        return [surer.get(one.changes, one) for one in once]

    def _surer(self, several: Sequence[Variant], before: Variant) -> list[Variant]:
        """Look again at each, for as long as it is likely to help."""
        found = {one.changes: one for one in several}
        for looks in range(2, REPLICATIONS + 1):
            left = [one.changes for one in found.values() if one.may_be_worth(before, REPLICATIONS)]
            found |= {one.changes: one for one in self._tried(left, range(looks))}
        return [*found.values()]

    def _can_be(self, changes: Changes) -> bool:
        if changes not in self._designs:
            settings = dict.fromkeys(value for one in changes for value in one.settings)
            design = self._built(tuple(settings))
            if design is None:
                return False
            self._designs[changes] = design
        return True

    def _tried(self, several: Sequence[Changes], looks: range) -> list[Variant]:
        work = [
            (changes, look)
            for changes in several
            for look in looks
            if (changes, look) not in self._looks
        ]
        finished = self._finished_of(len(self._looks) + len(work))
        orders = [(self._designs[changes], look) for changes, look in work]
        done = self._map_over(partial(_look, self._profile, self._seed), orders)
        for place, (sources, look) in zip(work, done, strict=True):
            self._sources[place[0]], self._looks[place] = sources, look
            finished(1)
            if place[0] and place[1] == 0:
                self._told(self._of(place[0], looks=range(1)))
        return [self._of(changes, looks) for changes in several]

    def _of(self, changes: Changes, looks: range) -> Variant:
        seen = [self._looks[changes, look] for look in looks]
        faults = [
            YearlyFault(one, tuple(look.a_year[one.number] for look in seen))
            for one in self._sources[changes]
        ]
        return Variant(tuple(by_weight(faults)), changes, self._designs[changes])


def _look(
    profile: ProfileSpec, seed: int, order: tuple[DesignSpec, int]
) -> tuple[list[IncidentSource], YearSample]:
    design, number = order
    sources = sources_of(design, profile)
    return sources, sample_year(design, profile, sources, seed, number)


def _pairs(vain: Iterable[Variant], today: Variant) -> Iterator[Changes]:
    """Two changes against the same harm that are in vain alone, the most to gain first."""
    alone = sorted((one.changes[0] for one in vain), key=lambda one: -could_gain(one, today.faults))
    found = [
        pair
        for pair in combinations(alone, 2)
        if pair[0].against == pair[1].against != "hosts" and not _paths(pair[0]) & _paths(pair[1])
    ]
    yield from found[:MOST_PAIRS]


def _paths(change: ProposedChange) -> set[str]:
    """The settings that a change touches; a new host can serve two changes."""
    paths = {one.partition("=")[0] for one in change.settings}
    return {one for one in paths if not one.startswith("hosts.new-")}
