"""Estimate the annual harm of the changes that the search for fixes has found, and rank them.

The changes are the recommended steps, the alternatives of ``fixes/separate/remedies.py``, and the
removal of a replica.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.fixes.candidates.changes import proposed_changes
from sengu.experiments.fixes.candidates.redundancy import preserve_redundancy
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.search.confirmation import estimate_effect
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange

Changes = tuple[ProposedChange, ...]


class SearchResult(NamedTuple):
    """The result of a search: the baseline, the helpful changes (best first), and the rest.

    ``dominated`` lists the helpful changes that another change beats at no higher cost. ``moved``
    lists those that only move a weakness to another host, site or link.
    """

    baseline: Variant
    helpful: list[Variant]
    dominated: list[Variant]
    ineffective: list[Variant]
    moved: Sequence[Variant] = ()


class Search:
    """A search for helpful changes to a design; the result depends only on the seed.

    ``evaluator`` supplies the annual estimates. ``build`` returns the design with some settings, or
    None if it is invalid. ``on_result`` is called with each evaluated design. ``make_counter``
    receives the total number of estimates, and returns a progress callback. With ``has_prices``,
    the user's prices judge a new host.
    """

    def __init__(
        self,
        evaluator: FixEvaluator,
        build: Callable[[tuple[str, ...]], DesignSpec | None],
        on_result: Callable[[Variant], object],
        make_counter: Callable[[int], Callable[[int], object]],
        *,
        has_prices: bool,
    ) -> None:
        self._evaluator, self._build, self._make_counter = evaluator, build, make_counter
        self._on_result = on_result
        self._has_prices, self._variants = has_prices, dict[tuple[Changes, bool], Variant]()
        self._designs: dict[Changes, DesignSpec] = {(): evaluator.design.spec}

    def run(
        self, worth: Callable[[Variant, Variant], float], remedies: Iterable[Remedy]
    ) -> SearchResult:
        """Evaluate some remedies; ``worth`` rates a change against the baseline."""
        (first,) = self._simulate([()], rough=True)
        fixes, moves = list[Changes](), list[Changes]()
        for remedy in remedies:
            (moves if remedy.objection else fixes).append((remedy.change,))
        for change in proposed_changes(first.design):
            if change.against == "hosts" and preserve_redundancy(self._evaluator, change) == change:
                fixes.append((change,))
        variants = self._evaluate(dict.fromkeys(fixes), first)
        (baseline,) = self._simulate([()])

        def rank(variant: Variant) -> tuple[bool, float]:
            """Return a sort key that puts recommended changes before trade-offs."""
            return bool(variant.worse(baseline)), -worth(variant, baseline)

        rough = self._simulate([variant.changes for variant in variants], rough=True)
        outdone = [
            variant for variant in variants if variant.is_rough and variant.is_outdone(rough, first)
        ]
        variants = [variant for variant in variants if variant not in outdone]
        only_moves = (move for move in dict.fromkeys(moves) if move not in fixes)
        moved = self._simulate([*filter(self._is_valid, only_moves)], rough=True)
        good = sorted((each for each in variants if self._is_worthwhile(each, baseline)), key=rank)
        helpful = [variant for variant in good if not any(other.beats(variant) for other in good)]
        dominated = [*(variant for variant in good if variant not in helpful), *outdone]
        ineffective = [variant for variant in variants if variant not in good]
        return SearchResult(baseline, helpful, dominated, ineffective, moved=moved)

    def add_steps(
        self, result: SearchResult, plan: Plan, worth: Callable[[Variant, Variant], float]
    ) -> SearchResult:
        """Add the design after each step of a plan to the helpful changes, if it is worthwhile."""
        steps = []
        for count, step in enumerate(plan.steps, 1):
            design = self._build(step.settings)
            assert design is not None
            year = estimate_effect(self._evaluator, step.settings).after
            changes = tuple(each.remedy.change for each in plan.steps[:count])
            steps.append(Variant(changes=changes, design=design, **vars(year)))
        good = [step for step in steps if self._is_worthwhile(step, result.baseline)]

        def select_others(variants: Iterable[Variant]) -> list[Variant]:
            return [each for each in variants if all(each.design != step.design for step in good)]

        helpful = [*good, *select_others(result.helpful)]
        helpful.sort(key=lambda variant: -worth(variant, result.baseline))
        return result._replace(
            helpful=helpful,
            dominated=select_others(result.dominated),
            ineffective=select_others(result.ineffective),
        )

    def _is_worthwhile(self, variant: Variant, baseline: Variant) -> bool:
        return variant.is_worthwhile(baseline, has_prices=self._has_prices)

    def _evaluate(self, candidates: Iterable[Changes], baseline: Variant) -> list[Variant]:
        """Screen each change with a rough estimate, and run a full one if it may be the best."""
        valid = (changes for changes in candidates if self._is_valid(changes))
        rough_baseline, *variants = self._simulate([baseline.changes, *valid], rough=True)
        promising = (
            variant.changes
            for variant in variants
            if variant.is_promising(rough_baseline)
            and not variant.is_outdone(variants, rough_baseline)
        )
        refined = self._simulate([baseline.changes, *promising])
        by_changes = {variant.changes: variant for variant in refined}
        return [by_changes.get(variant.changes, variant) for variant in variants]

    def _is_valid(self, changes: Changes) -> bool:
        if changes not in self._designs:
            settings = dict.fromkeys(value for change in changes for value in change.settings)
            design = self._build(tuple(settings))
            if design is None:
                return False
            self._designs[changes] = design
        return True

    def _simulate(self, candidates: Sequence[Changes], *, rough: bool = False) -> list[Variant]:
        new = [changes for changes in candidates if (changes, rough) not in self._variants]
        on_finished = self._make_counter(len(self._variants) + len(new))
        designs = [self._designs[changes] for changes in new]
        years = self._evaluator.estimate_designs(designs, rough=rough, on_finished=on_finished)
        for changes, year in zip(new, years, strict=True):
            design = self._designs[changes]
            variant = Variant(changes=changes, design=design, is_rough=rough, **vars(year))
            self._variants[changes, rough] = variant
            self._on_result(variant)
        return [self._variants[changes, rough] for changes in candidates]
