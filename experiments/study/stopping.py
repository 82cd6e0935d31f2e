"""A study that ends when it knows enough looks at its own results while it runs.

All points stop together, at the first look at which every metric asked for is precise enough in
every point, or it is decided which design is better: paired comparisons need the same years of
each. A look reads replications 0 to n - 1, at sizes n that are fixed beforehand. So the end of a
study depends neither on workers, nor on chunks, nor on interruptions; only a limit of time moves
it, to an earlier look. The rules and how well they hold: ``stopping.py`` and ``decision.py`` in
:mod:`sengu.experiments.results.statistics`.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Final, NamedTuple

from sengu.experiments.results.estimates import unserved_minutes
from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, Metric, metric_of
from sengu.experiments.results.sample import Sample, read_sample
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.chunk_files import ChunkFiles
from sengu.experiments.study.decision import Decision, Goal, goal_from_json
from sengu.experiments.study.plan import Chunk, Study
from sengu.experiments.study.precision import MEASURED, Reach
from sengu.experiments.study.rare_causes import rare_causes

OF_DOWNTIME: Final = ("downtime", "availability")
"""The metrics that a rare cause may change, as goals call them."""

COUNTED: Final = ("kernel_events", "faults")


@dataclass(frozen=True)
class Look:
    """An interim look: what was known after ``years`` replications of each point.

    ``incidents``: how many single ones of a design have told what years did not; 0: none.
    """

    years: int
    reaches: tuple[Reach, ...]
    incidents: int = 0

    def worst(self) -> Reach:
        """The metric that is known least, the first of them."""
        return max(self.reaches, key=lambda one: one.share)

    def is_enough(self, goal: Goal) -> bool:
        """Whether all that was asked for is known."""
        return self.worst().share <= goal.bound

    def needed(self, goal: Goal) -> int | None:
        """The estimated years, or incidents, that it will take; None if unknown."""
        reach, size = self.worst().share, self.incidents or self.years
        return math.ceil(size * (reach / goal.bound) ** 2) if math.isfinite(reach) else None

    def to_json(self) -> dict[str, Any]:
        """For ``complete.json``; what is unknown is null."""
        reaches = [
            {**one._asdict(), "share": one.share if math.isfinite(one.share) else None}
            for one in self.reaches
        ]
        more = {"incidents": self.incidents} if self.incidents else {}
        return {"years": self.years, "reaches": reaches, **more}

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Look:
        """Read the output of `to_json`; raises KeyError or TypeError."""
        found = (
            Reach(**{**one, "share": math.inf if one["share"] is None else one["share"]})
            for one in document["reaches"]
        )
        return cls(document["years"], tuple(found), document.get("incidents", 0))


class IncidentMean(NamedTuple):
    """A yearly mean estimated from single incidents, in the unit of its metric."""

    design: str
    profile: str
    metric: str
    interval: Interval

    def to_json(self) -> dict[str, Any]:
        """For ``complete.json``."""
        interval = asdict(self.interval)
        # Single incidents are never too few for a rare cause.
        del interval["needed"]
        return {**self._asdict(), "interval": interval}

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> IncidentMean:
        """Read the output of `to_json`; raises KeyError or TypeError."""
        return cls(**{**document, "interval": Interval(**document["interval"])})


@dataclass(frozen=True)
class Stopping:
    """The interim checks of a study with a goal; the last one ended it.

    ``limit`` says what ended it if it does not know enough: "years" or "time". ``means`` are those
    that single incidents have told. ``downtime`` is the column that the looks at the downtime
    have read; earlier versions read ``downtime_s``.
    """

    precision: Goal
    looks: tuple[Look, ...]
    limit: str = ""
    means: tuple[IncidentMean, ...] = ()
    downtime: str = DOWNTIME.column

    def metric(self, word: str) -> Metric:
        """The metric that a word of its goal or of its means stands for."""
        if word == DOWNTIME.word and self.downtime == CLASS_DOWN.column:
            return CLASS_DOWN
        return CLASS_DOWN if word == CLASS_DOWN.column else metric_of(word)

    @property
    def decided(self) -> Metric | None:
        """The metric that the study was to decide by; None if its goal is a precision."""
        return self.metric(self.precision.metric) if isinstance(self.precision, Decision) else None

    @property
    def reached(self) -> bool:
        """Whether it knows what was asked for."""
        return not self.limit

    def to_json(self) -> dict[str, Any]:
        """For ``complete.json``."""
        return {
            "precision": self.precision.to_json(),
            "reached": self.reached,
            "limit": self.limit,
            "looks": [look.to_json() for look in self.looks],
            **({"means": [one.to_json() for one in self.means]} if self.means else {}),
            "downtime": self.downtime,
        }

    @classmethod
    def from_json(cls, document: Mapping[str, Any]) -> Stopping:
        """Read the output of `to_json`; raises ValueError, KeyError or TypeError."""
        precision = goal_from_json(document["precision"])
        looks = tuple(map(Look.from_json, document["looks"]))
        means = tuple(map(IncidentMean.from_json, document.get("means", ())))
        downtime = document.get("downtime", CLASS_DOWN.column)
        return cls(precision, looks, document["limit"], means, downtime)


class Costs(NamedTuple):
    """The cost, in events, of a year of every point and of an incident of one."""

    of_year: float
    of_incident: float

    @classmethod
    def of(cls, samples: Sequence[Sample]) -> Costs:
        """By the years so far, with their columns `COUNTED`."""
        from sengu.experiments.study.estimators.importance_sampling.cycles import (
            FIXED_COST,
            STREAM_SIZE,
        )

        finished = [one.columns for one in samples if one.runs]
        events, faults = (sum(float(one[name].mean()) for one in finished) for name in COUNTED)
        # A year needs a new world, of which incidents share one.
        worlds = STREAM_SIZE * FIXED_COST * len(finished)
        return cls(events + worlds, events / max(faults, 1.0) + FIXED_COST)


class Looks:
    """Reads the chunks since the last look, and estimates from all that it has read.

    It keeps some columns and sums of the runs, about 160 bytes a run.
    """

    def __init__(self, study: Study, files: ChunkFiles, goal: Goal) -> None:
        self.files, self.goal = files, goal
        self.points = study.points
        self.names = [(point.design_name, point.profile_name) for point in study.points]
        self.samples: list[list[Sample]] = [[] for _ in study.points]
        self.years = 0
        self.taken: list[Look] = []

    def costs(self) -> Costs:
        """The CPU cost of years and of incidents, from the runs so far."""
        return Costs.of([one for (one,) in self.samples])

    def take(self, years: int, chunks: Iterable[Chunk]) -> Look:
        """Look at replications 0 to ``years`` - 1 of each point, which ``chunks`` hold.

        Raises DamagedChunk if a file does not hold what its name says any more.
        """
        for chunk in sorted(chunks):
            if self.years <= chunk.first < years:
                tables = self.files.tables(chunk, ("runs", "incidents"))
                sample = read_sample(
                    [tables["runs"]],
                    [tables["incidents"]],
                    measured=(*MEASURED, *COUNTED, "service_year"),
                )
                self.samples[chunk.point].append(sample)
        # In one piece from here on: small arrays cost more than what they hold.
        self.samples = [[Sample.joined(pieces)] for pieces in self.samples]
        self.years = years
        samples = [one for (one,) in self.samples]
        needed = self._needed(samples)
        reaches = (
            # As far as if it took that many years for want of precision.
            one._replace(share=max(one.share, self.goal.bound * math.sqrt(needed[one.profile])))
            if one.metric in OF_DOWNTIME and needed[one.profile] > 1
            else one
            for one in self.goal.reaches(self.names, samples)
        )
        look = Look(years, tuple(reaches))
        self.taken.append(look)
        return look

    def _needed(self, samples: Sequence[Sample]) -> dict[str, float]:
        """How many times the years it takes to meet the rare causes of each profile."""
        found = dict.fromkeys((profile for _, profile in self.names), 0.0)
        for point, sample in zip(self.points, samples, strict=True):
            years = float(sample.years.sum()) if sample.runs else 0.0
            if years:
                minutes = unserved_minutes(sample).estimate
                for one in rare_causes(point.design, point.profile, years, minutes):
                    found[point.profile_name] = max(found[point.profile_name], one.years / years)
        return found
