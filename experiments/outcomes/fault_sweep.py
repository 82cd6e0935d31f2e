"""The record of a sweep of one fault: how each harm is spread over the trials of each point."""

from collections.abc import Mapping, Sequence
from math import inf
from statistics import median
from typing import NamedTuple

from sengu.experiments.outcomes.trial_summary import split_at_gaps
from sengu.experiments.results.metrics import Metric


class Spread(NamedTuple):
    """One harm in the trials of a point, grouped as in a scorecard's cell.

    Attributes:
        usual: the median of the largest group; infinite if at least half of the trials are lasting.
        ordinary: the amounts of that group, and any smaller ones.
        slow: the amounts that a wide gap separates from those.
        lasting: the amounts that were still growing when their trials ended.
    """

    usual: float
    ordinary: Sequence[float]
    slow: Sequence[float]
    lasting: Sequence[float]

    @classmethod
    def of(cls, ended: Sequence[float], lasting: Sequence[float]) -> Spread:
        """Group the amounts of the trials in which the harm ended, and of the others."""
        if not ended:
            return cls(usual=inf, ordinary=[], slow=[], lasting=lasting)

        largest_group, *_ = split_at_gaps(ended)
        limit = max(largest_group)
        return cls(
            usual=median(largest_group) if len(ended) > len(lasting) else inf,
            ordinary=[amount for amount in ended if amount <= limit],
            slow=[amount for amount in ended if amount > limit],
            lasting=lasting,
        )

    @property
    def amounts(self) -> list[float]:
        """The amounts of all trials."""
        return [*self.ordinary, *self.slow, *self.lasting]

    def share_of(self, amounts: Sequence[float]) -> float:
        """Return the share of the trials that some of their amounts make up."""
        return len(amounts) / len(self.amounts)


class FaultPoint(NamedTuple):
    """One combination of the swept values, and the results of its trials.

    Attributes:
        values: the label of each value, by the name of its setting in words.
        lasts_ns: the duration of the first fault, if it has one.
        is_current: whether the swept settings, apart from that duration, have their current values.
        is_hypothetical: whether the design has an option that the real program lacks.
        harms: the downtime and split brain in seconds, and the lost writes.
        p_failover: the share of the trials in which any data store failed over.
    """

    values: Mapping[str, str]
    lasts_ns: int | None
    is_current: bool
    is_hypothetical: bool
    harms: Mapping[Metric, Spread]
    p_failover: float
