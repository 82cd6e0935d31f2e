"""The stopping goal for a study that runs until it can rank designs by one metric."""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.estimates import measure_overlap_harms
from sengu.experiments.results.metrics import HARM, Metric
from sengu.experiments.results.sample import Sample
from sengu.experiments.results.statistics.decision import decision_distance
from sengu.experiments.results.statistics.stopping import interim_sample_sizes
from sengu.experiments.study.precision import (
    PRECISION_ESTIMATORS,
    GoalDistance,
    Precision,
)

DECIDABLE: Final[Mapping[str, Metric]] = {metric.word: metric for metric in HARM}
"""The metrics by which a study can rank designs."""

DEFAULT_MARGIN: Final = 0.1
"""The default equivalence margin.

Heuristic: failure rates are less precise than this, so a smaller difference changes no design
decision. Resolving this margin takes a quarter of the years that a 5 % margin would.
"""

MIN_YEARS: Final = 10
"""The number of years before the first interim check.

``statistics/decision.py`` gives the resulting error rate.
"""


@dataclass(frozen=True)
class Decision:
    """The stopping goal of a study: decide which design has the lowest value of a metric.

    Under each profile the best design is compared with each other one.

    Attributes:
        metric: a key of `DECIDABLE`.
        margin_share: the equivalence margin, as a share of the best design's mean.
        first_look: the number of replications before the first interim check.

    Raises ValueError for an unknown metric or a number out of range.
    """

    metric: str
    margin_share: float = DEFAULT_MARGIN
    first_look: int = MIN_YEARS

    def __post_init__(self) -> None:
        if self.metric not in DECIDABLE:
            raise ValueError(f"expected one of {', '.join(DECIDABLE)}; got '{self.metric[:60]}'")
        if not 0 < self.margin_share < 1:
            raise ValueError(
                f"the margin must be between 0 % and 100 %, not {100 * self.margin_share:g} %"
            )
        if self.first_look < MIN_YEARS:
            raise ValueError(f"the first interim check needs at least {MIN_YEARS} years")

    @property
    def bound(self) -> float:
        """The distance at or below which the comparison is decided."""
        return 1.0

    def check_sizes(self, limit: int) -> Iterator[int]:
        """Yield the replication counts of the interim checks, ending with ``limit``."""
        # Each check can decide wrongly, so use few of them.
        return interim_sample_sizes(min(self.first_look, limit), limit, growth=2.0)

    def measure(
        self, names: Sequence[tuple[str, str]], samples: Sequence[Sample]
    ) -> Iterator[GoalDistance]:
        """Yield how far each comparison with the best design is from being decided."""
        for profile in dict.fromkeys(profile for _, profile in names):
            by_design = {
                design: sample
                for (design, point_profile), sample in zip(names, samples, strict=True)
                if point_profile == profile
            }
            years = {design: self._annual_values(sample) for design, sample in by_design.items()}
            common = set.intersection(*(set(by_year) for by_year in years.values()))
            values = {
                design: np.array([by_year[number] for number in sorted(common)])
                for design, by_year in years.items()
            }
            if not common:
                # No year was finished by every design.
                yield from (
                    GoalDistance(name, profile, self.metric, math.inf, 0) for name in [*values][1:]
                )
                continue
            means = {
                design: PRECISION_ESTIMATORS[self.metric](sample)
                for design, sample in by_design.items()
            }
            unseen = {design: self._bound_overlaps(sample) for design, sample in by_design.items()}
            best = min(values, key=lambda name: (values[name].sum(), name))
            for design, own_values in values.items():
                if design != best:
                    mean_pair = means[design], means[best]
                    share = decision_distance(
                        own_values,
                        values[best],
                        self.margin_share,
                        mean_pair,
                        overlaps=(unseen[design], unseen[best]),
                    )
                    differing_years = int(np.count_nonzero(own_values - values[best]))
                    yield GoalDistance(design, profile, self.metric, share, differing_years)

    def _bound_overlaps(self, sample: Sample) -> float:
        """Return what the overlaps that a sample lacks could add to the metric."""
        return measure_overlap_harms(sample)[DECIDABLE[self.metric].number].unseen

    def _annual_values(self, sample: Sample) -> dict[int, float]:
        """Return the annual value of each successful replication, in the metric's unit."""
        metric = DECIDABLE[self.metric]
        values: NDArray[np.float64] = sample.per_year(metric.column) / metric.scale
        return dict(zip(sample.outages.numbers().tolist(), values.tolist(), strict=True))

    def to_json(self) -> dict[str, Any]:
        """Serialise the goal for ``spec.json``."""
        return {
            "decide": self.metric,
            "worth": self.margin_share,
            "first-look": self.first_look,
        }

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Decision:
        """Read the output of `to_json`; raises ValueError, KeyError or TypeError."""
        return cls(
            document["decide"],
            document["worth"],
            document["first-look"],
        )


Goal = Precision | Decision
"""The condition on which a study stops."""


def goal_from_json(document: Mapping[str, Any]) -> Goal:
    """Read a stored `Decision` or `Precision`; raises ValueError, KeyError or TypeError."""
    return (Decision if "decide" in document else Precision).from_json(document)
