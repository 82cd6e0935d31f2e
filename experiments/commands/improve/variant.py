"""A design with some changes, and its annual harm.

All designs are simulated with the same incidents (common random numbers), so few incidents are
enough to estimate their differences.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.decisions.materiality import judge_harm, may_gain
from sengu.experiments.fmea.differences.annual_effect import AnnualEffect
from sengu.experiments.fmea.differences.regressions import Regression
from sengu.experiments.phrases import lowercase_first
from sengu.experiments.results.metrics import SPLIT_BRAIN, TROUBLE, Metric
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import merge_settings
from sengu.models.base.system import ProposedChange


@dataclass(frozen=True, eq=False)
class Variant(YearlyTotal):
    """A design with zero or more changes, and its annual harm.

    Attributes:
        changes: the changes; empty for the baseline.
        design: the changed design.
        regressions: the single faults that get worse; simulated only for helpful changes.
        is_rough: whether the estimate is only precise enough to screen the change, not to recommend
            it.
    """

    changes: tuple[ProposedChange, ...]
    design: DesignSpec
    regressions: tuple[Regression, ...] = field(default=(), compare=False)
    is_rough: bool = False

    @property
    def text(self) -> str:
        """The change, as an instruction."""
        first, *others = (change.text for change in self.changes)
        return " and ".join([first, *map(lowercase_first, others)])

    @property
    def settings(self) -> tuple[str, ...]:
        """The changes as ``--set`` overrides, without duplicates (two may add the same host)."""
        return merge_settings(*(value for change in self.changes for value in change.settings))

    @property
    def added_latency_ns(self) -> int:
        """The added latency of each write."""
        return sum(change.slower_ns for change in self.changes)

    @property
    def hosts(self) -> int:
        """The number of hosts that run a program."""
        return len(list_paid_hosts(self.design))

    def list_possible_gains(self, baseline: Variant) -> list[Metric]:
        """Return the harms whose estimated reduction is large enough to matter."""
        return [harm for harm in NEGLIGIBLE if may_gain(harm, baseline, self)]

    def is_promising(self, baseline: Variant) -> bool:
        """Return whether the change may reduce a harm, or saves hosts, and may be harmless."""
        if AnnualEffect(baseline, self).is_harmful:
            return False
        return self.hosts < baseline.hosts or bool(self.list_possible_gains(baseline))

    def helps(self, harm: Metric, baseline: Variant) -> bool:
        """Return whether a full estimate shows a large enough, significant reduction of a harm."""
        return not self.is_rough and judge_harm(harm, baseline, self) == "better"

    def worse(self, baseline: Variant) -> list[Metric]:
        """Return the harms that increase significantly. Any of them makes a change a trade-off."""
        return AnnualEffect(baseline, self).worse

    def is_trade_off(self, baseline: Variant) -> bool:
        """Return whether an annual metric gets worse, or a single fault is no longer tolerated."""
        is_fragile = any(regression.is_serious for regression in self.regressions)
        return is_fragile or bool(self.worse(baseline))

    def reduced_harms(self, baseline: Variant) -> list[Metric]:
        """Return the harms that are reduced, the most important first.

        Less split brain does not count if downtime grows by as much.
        """
        reduced = [harm for harm in NEGLIGIBLE if self.helps(harm, baseline)]
        if self.mean_of(TROUBLE) >= baseline.mean_of(TROUBLE):
            return [harm for harm in reduced if harm != SPLIT_BRAIN]
        return reduced

    def is_worthwhile(self, baseline: Variant, *, has_prices: bool = False) -> bool:
        """Return whether the change reduces a harm at a fair cost, or only saves hosts.

        With ``has_prices``, the reader judges a new host by its price.
        """
        if self.reduced_harms(baseline):
            added_hosts = 0 if has_prices else self.hosts - baseline.hosts
            return not AnnualEffect(baseline, self).find_objection(added_hosts)
        return self.hosts < baseline.hosts and not self.worse(baseline)

    def beats(self, other: Variant) -> bool:
        """Return whether this change dominates another: better in one way, and worse in none."""
        return (
            self._is_as_cheap(other) and bool(self.reduced_harms(other)) and not self.worse(other)
        )

    def is_outdone(self, rivals: Iterable[Variant], baseline: Variant) -> bool:
        """Return whether rough estimates show that the change helps, and that a rival beats it."""
        return bool(AnnualEffect(baseline, self).better) and any(
            rival._is_as_cheap(self)
            and AnnualEffect(self, rival).better
            and not self.list_possible_gains(rival)
            for rival in rivals
            if rival is not self
        )

    def _is_as_cheap(self, other: Variant) -> bool:
        return self.hosts <= other.hosts and self.added_latency_ns <= other.added_latency_ns
