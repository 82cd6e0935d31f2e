"""Interim checks that stop a study when it reaches its goal.

All points stop together, because paired comparisons need the same years of each point. They stop at
the first check (a *look*) at which every requested metric is precise enough, or the best design is
decided. A check reads replications 0 to n - 1 for predetermined sizes n, so the result does not
depend on workers, chunks or interruptions; only a time limit can stop a study earlier. For the
rules and their error rates, see ``stopping.py`` and ``decision.py`` in
:mod:`sengu.experiments.results.statistics`.
"""

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from sengu.experiments.migration.tables import migrate_column_name
from sengu.experiments.results.estimates import downtime_min
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    FAILED_REQUESTS,
    Metric,
    parse_metric,
)
from sengu.experiments.results.sample import Sample, read_sample
from sengu.experiments.results.summary import Point
from sengu.experiments.results.unseen_overlaps import NO_LASTING_OUTAGES, LastingOutages
from sengu.experiments.study.chunk_files import ChunkFiles
from sengu.experiments.study.decision import Decision, Goal, goal_from_json
from sengu.experiments.study.plan import Chunk, Study
from sengu.experiments.study.precision import MEASURED, GoalDistance, IncidentMean
from sengu.experiments.study.rare_causes import rare_causes

DOWNTIME_METRICS: Final = (DOWNTIME.word, FAILED_REQUESTS)
"""The goal metrics that a rare cause may affect."""


@dataclass(frozen=True)
class Look:
    """An interim check after ``years`` replications of each point.

    ``reaches`` holds the distance of each point's metrics from the goal. ``incidents`` is the
    least number of incidents of a design if the check used the annual model, and otherwise 0.
    """

    years: int
    reaches: tuple[GoalDistance, ...]
    incidents: int = 0

    def describe_sample(self, period: str = "year") -> str:
        """Return the size of the sample: ``200 years``, ``4,100 single incidents``."""
        sizes = {f"{period}s": self.years, "single incidents": self.incidents}
        return " and ".join(f"{size:,} {unit}" for unit, size in sizes.items() if size)

    def worst(self) -> GoalDistance:
        """Return the metric that is furthest from the goal; the first one in case of a tie."""
        return max(self.reaches, key=lambda reach: reach.share)

    def reaches_goal(self, goal: Goal) -> bool:
        """Return whether the goal is reached."""
        return self.worst().share <= goal.bound

    def required_sample_size(self, goal: Goal) -> int | None:
        """Estimate the years, or incidents, needed to reach the goal; None if unknown."""
        reach, size = self.worst().share, self.incidents or self.years
        return math.ceil(size * (reach / goal.bound) ** 2) if math.isfinite(reach) else None

    def to_json(self) -> dict[str, Any]:
        """Serialise the check for ``complete.json``; unknown distances are null."""
        reaches = [
            {**reach._asdict(), "share": reach.share if math.isfinite(reach.share) else None}
            for reach in self.reaches
        ]
        extra = {"incidents": self.incidents} if self.incidents else {}
        return {"years": self.years, "reaches": reaches, **extra}

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Look:
        """Read the output of `to_json`; raises KeyError or TypeError."""
        reaches = (
            GoalDistance(
                **{**entry, "share": math.inf if entry["share"] is None else entry["share"]}
            )
            for entry in document["reaches"]
        )
        return cls(document["years"], tuple(reaches), document.get("incidents", 0))


@dataclass(frozen=True)
class Stopping:
    """The interim checks of a study with a goal, up to the check that ended the study.

    ``limit`` is "years" or "time" if that limit stopped the study before its goal. ``means`` are
    estimates from single incidents, if the study stored any. ``downtime`` is the column that the
    checks used for downtime.
    """

    precision: Goal
    looks: tuple[Look, ...]
    limit: str = ""
    means: tuple[IncidentMean, ...] = ()
    downtime: str = DOWNTIME.column

    def metric(self, name: str) -> Metric:
        """Return the metric for a name in the goal or in ``means``."""
        if name == DOWNTIME.word and self.downtime == CLASS_DOWN.column:
            return CLASS_DOWN
        return CLASS_DOWN if migrate_column_name(name) == CLASS_DOWN.column else parse_metric(name)

    @property
    def decision_metric(self) -> Metric | None:
        """The metric by which the study ranks designs; None if its goal is a precision."""
        return self.metric(self.precision.metric) if isinstance(self.precision, Decision) else None

    @property
    def is_goal_reached(self) -> bool:
        """Whether the goal was reached."""
        return not self.limit

    def to_json(self) -> dict[str, Any]:
        """Serialise the record for ``complete.json``."""
        return {
            "precision": self.precision.to_json(),
            "reached": self.is_goal_reached,
            "limit": self.limit,
            "looks": [look.to_json() for look in self.looks],
            **({"means": [mean.to_json() for mean in self.means]} if self.means else {}),
            "downtime": self.downtime,
        }

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Stopping:
        """Read the output of `to_json`; raises ValueError, KeyError or TypeError."""
        precision = goal_from_json(document["precision"])
        looks = tuple(map(Look.from_json, document["looks"]))
        means = tuple(map(IncidentMean.from_json, document.get("means", ())))
        return cls(precision, looks, document["limit"], means, document["downtime"])


class InterimChecks:
    """The interim checks of a running study, each of which reads only the new chunks.

    The retained columns and sums take about 160 bytes per run.
    """

    def __init__(
        self, study: Study, files: ChunkFiles, goal: Goal, lasting: Mapping[Point, LastingOutages]
    ) -> None:
        self.files, self.goal = files, goal
        self.lasting = lasting
        self.points = study.points
        self.names = [(point.design_name, point.profile_name) for point in study.points]
        self.samples: list[list[Sample]] = [[] for _ in study.points]
        self.years = 0
        self.completed: list[Look] = []

    def run_check(self, years: int, chunks: Iterable[Chunk]) -> Look:
        """Check replications 0 to ``years`` - 1 of each point, which must be in ``chunks``.

        Raises DamagedChunk if a file has been damaged.
        """
        for chunk in sorted(chunks):
            if self.years <= chunk.first < years:
                tables = self.files.tables(chunk, ("runs", "incidents"))
                sample = read_sample(
                    [tables["runs"]],
                    [tables["incidents"]],
                    measured=(*MEASURED, "service_year"),
                )
                self.samples[chunk.point].append(sample)
        # Merge the samples, because many small arrays waste memory.
        self.samples = [[Sample.concatenate(pieces)] for pieces in self.samples]
        self.years = years
        samples = [sample for (sample,) in self.samples]
        for name, sample in zip(self.names, samples, strict=True):
            sample.lasting = self.lasting.get(name, NO_LASTING_OUTAGES)

        needed = self._required_growth(samples)
        reaches = (
            # Raise the distance so that it implies the years that the rare causes need.
            reach._replace(
                share=max(reach.share, self.goal.bound * math.sqrt(needed[reach.profile]))
            )
            if reach.metric in DOWNTIME_METRICS and needed[reach.profile] > 1
            else reach
            for reach in self.goal.measure(self.names, samples)
        )
        look = Look(years, tuple(reaches))
        self.completed.append(look)
        return look

    def _required_growth(self, samples: Sequence[Sample]) -> dict[str, float]:
        """Return, by profile, the factor by which the years must grow to sample its rare causes."""
        factors = dict.fromkeys((profile for _, profile in self.names), 0.0)
        for point, sample in zip(self.points, samples, strict=True):
            years = float(sample.years.sum()) if sample.runs else 0.0
            if years:
                minutes = downtime_min(sample).estimate
                for cause in rare_causes(point.design, point.profile, years, minutes):
                    factors[point.profile_name] = max(
                        factors[point.profile_name], cause.years / years
                    )
        return factors
