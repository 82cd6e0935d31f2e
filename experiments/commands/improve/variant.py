"""A design with some changes, and what its faults bring in a year.

All designs meet the same incidents: faults of the same lengths, at the same moments. So their
difference is known from few of them.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.remedies import strikes
from sengu.experiments.fmea.yearly import (
    HARM_OF,
    LEAST,
    YearlyFault,
    YearlyTotal,
    recommend_by_incidents,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange

NOTABLE: Final = 0.05
"""Chosen: who changes a design wants at least so much less of a harm."""


@dataclass(frozen=True)
class Variant(YearlyTotal):
    """A design with some changes, or with none, and what a year has with them.

    Attributes:
        changes: what is changed; empty for the design as it is.
        design: with the changes.
    """

    changes: tuple[ProposedChange, ...]
    design: DesignSpec

    @property
    def text(self) -> str:
        """The change, as an instruction."""
        first, *others = (one.text for one in self.changes)
        return " and ".join([first, *(f"{one[:1].lower()}{one[1:]}" for one in others)])

    @property
    def settings(self) -> tuple[str, ...]:
        """The changes as ``--set`` takes them; two may need the same new host."""
        return tuple(dict.fromkeys(value for one in self.changes for value in one.settings))

    @property
    def slower_ns(self) -> int:
        """By how much each write takes longer."""
        return sum(one.slower_ns for one in self.changes)

    @property
    def hosts(self) -> int:
        """How many hosts have something to do."""
        return len(list_paid_hosts(self.design))

    def may_help(self, harm: str, before: Variant) -> bool:
        """Whether there is so much less of it that somebody would notice."""
        less = self.less(harm, before).estimate
        return less >= max(LEAST[harm], NOTABLE * before.mean_of(harm))

    def helps(self, harm: str, before: Variant, looks: int = 0) -> bool:
        """The same, and significantly."""
        less = self.less(harm, before, looks)
        return self.may_help(harm, before) and (less.low is None or less.low > 0)

    def worse(self, before: Variant) -> list[str]:
        """The harms of which there is significantly more: with any, a change is a trade-off."""
        found = recommend_by_incidents({"changed": self, "before": before})
        return [HARM_OF[metric] for metric in found.better["before", "changed"]]

    def helped(self, before: Variant) -> list[str]:
        """The harms of which there is less, the weightiest first.

        Who has less of two masters and so much more downtime has gained nothing.
        """
        found = [one for one in LEAST if self.helps(one, before)]
        if self.in_trouble_s >= before.in_trouble_s:
            return [one for one in found if one != "split_brain_s"]
        return found

    def may_be_worth(self, before: Variant, looks: int) -> bool:
        """Whether it is likely to be worth it after so many looks."""
        return self.hosts < before.hosts or any(self.helps(one, before, looks) for one in LEAST)

    def is_worth(self, before: Variant) -> bool:
        """Whether there is less of some harm, or as little with fewer hosts."""
        if self.helped(before):
            return True
        return self.hosts < before.hosts and not self.worse(before)

    def beats(self, other: Variant) -> bool:
        """Whether it is better than another change in something, and worse in nothing."""
        costs = self.hosts, self.slower_ns
        if any(mine > its for mine, its in zip(costs, (other.hosts, other.slower_ns), strict=True)):
            return False
        return bool(self.helped(other)) and not self.worse(other)


def could_gain(change: ProposedChange, faults: Iterable[YearlyFault]) -> float:
    """How much of a harm comes from the faults against which a change may help."""
    harm = change.against
    return (
        0.0
        if harm == "hosts"
        else sum(
            one.mean_of(harm)
            for one in faults
            if not change.struck or strikes(one.source.target, change.struck)
        )
    )
