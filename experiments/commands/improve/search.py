"""Select the candidate changes to a design, and evaluate them.

The candidates are the fixes of the findings, and the systems' proposals against the costliest
faults. Each is judged by its annual estimate, and further ones are tried on top of the best.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.candidates import are_disjoint, may_mitigate, proposed_changes
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.screening import list_moves
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange

MAX_ADDITIONS: Final = 4
"""Heuristic: the maximum number of changes to try on top of the best one."""

EARLY_CANDIDATES: Final = 3
"""Heuristic: the best of this many most promising changes is reported before the rest are tried."""

Changes = tuple[ProposedChange, ...]


class SearchResult(NamedTuple):
    """The result of a search: the baseline, the helpful changes (best first), and the rest.

    ``dominated`` lists the helpful changes that another change beats at no higher cost. ``best`` is
    the change on top of which others were tried, and ``redundant`` lists the changes that added
    nothing to it. ``moved`` lists those that only move a weakness to another host, site or link.
    """

    baseline: Variant
    helpful: list[Variant]
    dominated: list[Variant]
    ineffective: list[Variant]
    best: Variant | None
    redundant: list[Variant]
    moved: Sequence[Variant] = ()


class Search:
    """A search for helpful changes to a design; the result depends only on the seed.

    ``evaluator`` supplies the annual estimates. ``build`` returns the design with some settings, or
    None if it is invalid. ``on_result`` is called with each evaluated design, and ``on_first_gain``
    with the first significant improvement and the baseline. ``make_counter`` receives the total
    number of estimates, and returns a progress callback. With ``has_prices``, the user's prices
    judge a new host.
    """

    def __init__(
        self,
        evaluator: FixEvaluator,
        build: Callable[[tuple[str, ...]], DesignSpec | None],
        on_result: Callable[[Variant], object],
        on_first_gain: Callable[[Variant, Variant], object],
        make_counter: Callable[[int], Callable[[int], object]],
        *,
        has_prices: bool,
    ) -> None:
        self._evaluator, self._build, self._make_counter = evaluator, build, make_counter
        self._on_result, self._on_first_gain = on_result, on_first_gain
        self._has_prices, self._variants = has_prices, dict[tuple[Changes, bool], Variant]()
        self._designs: dict[Changes, DesignSpec] = {(): evaluator.design.spec}
        self._findings: list[Finding] = []

    def run(
        self, worth: Callable[[Variant, Variant], float], findings: Iterable[Finding] = ()
    ) -> SearchResult:
        """Evaluate the promising changes, and the fixes of the design's ``findings``.

        ``worth`` rates a change against the baseline. ``findings`` is read after the first report.
        """
        (first,) = self._simulate([()], rough=True)
        safe = map(self._evaluator.preserve_redundancy, self._candidates(first))
        proposed = [(change,) for change in safe if change is not None]
        self._report_first(proposed[:EARLY_CANDIDATES], lambda variant: worth(variant, first))
        self._findings = [*findings]
        fixes = [(finding.remedy.change,) for finding in self._findings if finding.remedy]
        variants = self._evaluate(dict.fromkeys((*proposed, *fixes)), first)
        (baseline,) = self._simulate([()])

        def is_worthwhile(variant: Variant) -> bool:
            return variant.is_worthwhile(baseline, has_prices=self._has_prices)

        def rank(variant: Variant) -> tuple[bool, float]:
            """Return a sort key that puts recommended changes before trade-offs."""
            return bool(variant.worse(baseline)), -worth(variant, baseline)

        rough = self._simulate([variant.changes for variant in variants], rough=True)
        outdone = [
            variant for variant in variants if variant.is_rough and variant.is_outdone(rough, first)
        ]
        variants = [variant for variant in variants if variant not in outdone]
        moved = [*filter(self._moves_weakness, filter(is_worthwhile, variants))]
        variants = [variant for variant in variants if variant not in moved]
        good = sorted(filter(is_worthwhile, variants), key=rank)
        helpful = [variant for variant in good if not any(other.beats(variant) for other in good)]
        dominated = [*(variant for variant in good if variant not in helpful), *outdone]
        ineffective = [variant for variant in variants if variant not in good]
        best = next((variant for variant in helpful if variant.helps("down_s", baseline)), None)
        addition, redundant = self._extend_best(best) if best else (None, [])
        if addition and is_worthwhile(addition) and not self._moves_weakness(addition):
            helpful = sorted((*helpful, addition), key=rank)
        return SearchResult(baseline, helpful, dominated, ineffective, best, redundant, moved)

    def _moves_weakness(self, variant: Variant) -> bool:
        """Return whether a change moves the weakness of a finding, and is no other's fix."""
        fixes = {finding.remedy.change for finding in self._findings if finding.remedy}
        change = ProposedChange(variant.text, variant.settings)
        return not fixes.issuperset(variant.changes) and any(
            list_moves(finding, self._evaluator, change) for finding in self._findings
        )

    def _report_first(
        self, candidates: Iterable[Changes], worth: Callable[[Variant], float]
    ) -> None:
        """Report the best of the ``candidates`` early, if its gain is significant."""
        variants = self._simulate(
            [changes for changes in candidates if self._is_valid(changes)], rough=True
        )
        if variants:
            leader = max(variants, key=worth)
            (baseline,) = self._simulate([()])
            (best,) = self._simulate([leader.changes])
            if best.helps("down_s", baseline) and not best.worse(baseline):
                self._on_first_gain(best, baseline)

    def _extend_best(self, best: Variant) -> tuple[Variant | None, list[Variant]]:
        """Try further changes with the best one; return the best, and those that add nothing."""
        remaining = [
            (*best.changes, change)
            for change in self._candidates(best)
            if change.against == "down_s"
            and all(are_disjoint(change, each) for each in best.changes)
        ]
        valid = filter(self._is_valid, remaining[:MAX_ADDITIONS])
        alone, *variants = self._simulate([best.changes, *valid], rough=True)
        redundant = [variant for variant in variants if not variant.may_help("down_s", alone)]
        promising = [variant for variant in variants if variant not in redundant]
        if not promising:
            return None, redundant
        leader = max(promising, key=lambda variant: AnnualEffect(alone, variant).net_gain_s)
        (leader,) = self._simulate([leader.changes])
        if not leader.helps("down_s", best):
            return None, [*redundant, leader]
        return leader if leader.is_worthwhile(
            best, has_prices=self._has_prices
        ) else None, redundant

    def _candidates(self, variant: Variant) -> list[ProposedChange]:
        """Return the changes that the design's systems propose, the most promising first."""
        specs, names = self._evaluator.profile.faults, list_targets(variant.design)
        sources = [
            (Fault.resolve(specs[each.source.cause].fault, target, names), each)
            for each in variant.faults
            if each.source.cause in specs
            for target in each.source.target.split(", ")
        ]
        gains = {}
        for change in proposed_changes(variant.design):
            if change.against == "hosts":
                gains[change] = 0.0
                continue
            faults = {each.name: each for fault, each in sources if may_mitigate(change, fault)}
            exposed = variant.restrict_to(faults.values()) if change.struck else variant
            gain = exposed.mean_of(change.against)
            if gain >= max(
                NEGLIGIBLE[change.against], ANNUAL_SHARE * variant.mean_of(change.against)
            ):
                gains[change] = gain
        return sorted(gains, key=lambda change: (change.against != "down_s", -gains[change]))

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
