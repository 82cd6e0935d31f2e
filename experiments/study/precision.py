"""Precision targets that end a study, and the metrics that they can apply to."""

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Final, NamedTuple

from sengu.experiments.results.estimates import (
    downtime_min,
    recovery_debt_s,
    request_failure_share,
    split_brain_s,
    writes_lost,
)
from sengu.experiments.results.metrics import FAILED_REQUESTS, REQUEST_SUCCESS
from sengu.experiments.results.sample import Sample
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.stopping import (
    FIRST_CHECK_SIZE,
    allowed_half_width,
    interim_sample_sizes,
    relative_half_width,
)

PRECISION_ESTIMATORS: Final[Mapping[str, Callable[[Sample], Interval]]] = {
    "downtime": downtime_min,
    "split-brain": split_brain_s,
    "writes-lost": writes_lost,
    FAILED_REQUESTS: request_failure_share,
    "recovery-debt": recovery_debt_s,
}
"""The metrics that a precision target can apply to."""

MEASURED: Final = (
    *("horizon_s", "good_s", REQUEST_SUCCESS, "total_downtime_s", "split_brain_s", "writes_lost"),
    "recovery_debt_s",
)
"""The columns of ``runs`` that these metrics need."""


class GoalDistance(NamedTuple):
    """The distance of one point's metric from the study's goal.

    ``share`` is the relative half-width of the metric's interval, or a `Decision`'s distance. It
    shrinks with the square root of the number of years, and is inf if unknown. ``events`` is the
    number of events observed, or None if they are not counted.
    """

    design: str
    profile: str
    metric: str
    share: float
    events: int | None


class IncidentMean(NamedTuple):
    """A yearly mean from single incidents, which the outcome of a stopping rule may contain.

    For a decision, ``excess`` is the paired difference from the mean of the design ``best``.
    """

    design: str
    profile: str
    metric: str
    interval: Interval
    best: str = ""
    excess: Interval | None = None

    def to_json(self) -> dict[str, Any]:
        """Serialise the mean for ``complete.json``."""
        document = self._asdict()
        if self.excess is None:
            del document["best"], document["excess"]
        for name in {"interval", "excess"} & document.keys():
            document[name] = asdict(document[name])
            # `needed` never applies to single incidents.
            del document[name]["needed"]
        return document

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> IncidentMean:
        """Read the output of `to_json`; raises KeyError or TypeError."""
        names = {"interval", "excess"} & document.keys()
        return cls(**{**document, **{name: Interval(**document[name]) for name in names}})


@dataclass(frozen=True)
class Precision:
    """The precision target of a study, for some metrics.

    Attributes:
        error_share: the relative error that the estimates may have, such as 0.05.
        metrics: keys of `PRECISION_ESTIMATORS`.
        first_look: the number of replications before the first interim check.

    Raises ValueError for an unknown metric or a number out of range.
    """

    error_share: float
    metrics: tuple[str, ...] = ("downtime",)
    first_look: int = FIRST_CHECK_SIZE

    def __post_init__(self) -> None:
        unknown = [name for name in self.metrics if name not in PRECISION_ESTIMATORS]
        if unknown or not self.metrics:
            known = ", ".join(PRECISION_ESTIMATORS)
            raise ValueError(f"expected one of {known}; got '{', '.join(unknown)}'")
        if not 0 < self.error_share < 1:
            raise ValueError(
                f"the error must be between 0 % and 100 %, not {100 * self.error_share:g} %"
            )
        if self.first_look < FIRST_CHECK_SIZE:
            raise ValueError(f"the first interim check needs at least {FIRST_CHECK_SIZE} years")

    @property
    def bound(self) -> float:
        """The relative half-width at which a metric is precise enough."""
        return allowed_half_width(self.error_share)

    def check_sizes(self, limit: int) -> Iterator[int]:
        """Yield the replication counts of the interim checks, ending with ``limit``."""
        return interim_sample_sizes(min(self.first_look, limit), limit)

    def measure(
        self, names: Sequence[tuple[str, str]], samples: Sequence[Sample]
    ) -> Iterator[GoalDistance]:
        """Yield the precision of each metric of each point; ``names`` are (design, profile)."""
        for (design, profile), sample in zip(names, samples, strict=True):
            for metric in self.metrics:
                if not sample.runs:
                    yield GoalDistance(design, profile, metric, math.inf, None)
                    continue
                interval = PRECISION_ESTIMATORS[metric](sample)
                yield GoalDistance(
                    design, profile, metric, relative_half_width(interval), interval.events
                )

    def to_json(self) -> dict[str, Any]:
        """Serialise the goal for ``spec.json``."""
        return {
            "error": self.error_share,
            "metrics": list(self.metrics),
            "first-look": self.first_look,
        }

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Precision:
        """Read the output of `to_json`; raises ValueError, KeyError or TypeError."""
        return cls(
            document["error"],
            tuple(document["metrics"]),
            document["first-look"],
        )
