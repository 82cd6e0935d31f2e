"""The weighted harm: all harms as seconds of downtime, under the priorities of a design.

For example, a year has 240 s of downtime, 60 s of split brain and 500 lost writes. By default, that
weighs 240 + 60 + 30 = 330 s. With ``lost-writes: 100`` it weighs 3,300 s, so a change that saves
400 of the writes is worth 40 min more downtime.
"""

from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import WEIGHTS_S, harm_names, index_of
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.models.assembly.design.design import DesignSpec

_HARM_OF: Final = {WORST_YEAR: DOWNTIME, SPLIT_BRAIN_RISK: SPLIT_BRAIN}
"""The metrics that are another view of a harm."""


class Priorities(NamedTuple):
    """The factor on the weight of each harm, in the order of `WEIGHTS_S`."""

    downtime: float = 1.0
    split_brain: float = 1.0
    lost_writes: float = 1.0

    @property
    def text(self) -> str:
        """The factors that are not 1, such as ``split-brain 0 and lost-writes 100``."""
        names = (field.replace("_", "-") for field in self._fields)
        stated = zip(names, self, strict=True)
        return join_words([f"{name} {factor:,.15g}" for name, factor in stated if factor != 1])

    def get_factor(self, metric: Metric) -> float:
        """Return the factor of a harm, or of a metric that describes one; 1 for any other."""
        factors = dict(zip(WEIGHTS_S, self, strict=True))
        return factors.get(_HARM_OF.get(metric, metric), 1.0)

    def get_weight_s(self, harm: Metric) -> float:
        """Return the seconds of downtime that one second of a harm, or one write, is worth."""
        return WEIGHTS_S[harm] * self.get_factor(harm)

    def weigh(self, metric: Metric, amount: float) -> float:
        """Convert an amount of a harm to seconds of downtime; return 0 for any other metric."""
        if metric not in HARM:
            return 0.0
        return self.get_weight_s(metric) * metric.scale * amount

    def weigh_year(self, year: YearlyTotal) -> float:
        """Return all harm of a year, as seconds of downtime."""
        return sum(self.get_weight_s(harm) * year.mean_of(harm) for harm in WEIGHTS_S)

    def apply(self, year: YearlyTotal) -> YearlyTotal:
        """Return a year with each harm times its factor, which only its weighted harm may read."""
        factors = np.ones(len(harm_names(year.stores)))
        factors[[index_of(harm.harm, year.stores) for harm in WEIGHTS_S]] = self
        return replace(year, faults=tuple(fault.scaled(factors) for fault in year.faults))


NO_PRIORITIES: Final = Priorities()
"""Those of a design that states none."""


def read_priorities(design: DesignSpec) -> Priorities:
    """Return the priorities that a design states."""
    spec = design.priorities
    if spec is None:
        return NO_PRIORITIES
    return Priorities(spec.downtime, spec.split_brain, spec.lost_writes)
