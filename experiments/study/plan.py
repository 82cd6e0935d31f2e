"""The plan of a study: its points, and their division into chunks.

A chunk is the unit of work for a worker, and the most that a killed one loses. Each point's
first chunk is one service life; later ones are sized to about a second of CPU time. Chunking does
not affect the results.
"""

import dataclasses
import math
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal

from sengu.experiments.results.statistics.interval import MIN_RELIABLE_EVENTS
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.spec.completion import Completed
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.decision import Goal
from sengu.experiments.study.lasting_choices import has_lasting_choice
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS
from sengu.sim.engine import Engine

DEFAULT_YEARS: Final = 100

_DECAY: Final = 0.5
"""The per-chunk decay of the average cost of a run. A process's first run costs four times as much
as later ones.
"""

CHUNK_CPU_S: Final = 1.0
"""The target CPU time of a chunk.

It is short enough for a progress bar, and long compared with the cost of sending a
chunk (1 ms, or 15 ms with Dask).
"""


@dataclass(frozen=True)
class StudyPoint:
    """A design under a profile, with the names that identify them in the tables.

    ``written`` is the design as the user wrote it. ``arguments`` select both on the command line,
    if they are known. ``values`` has the text of each parameter that a sweep varies, by its short
    name. These three do not affect results.
    """

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    written: Completed | None = field(default=None, compare=False, repr=False)
    arguments: tuple[str, ...] = field(default=(), compare=False, repr=False)
    values: Mapping[str, str] = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class Study:
    """A study: ``replications`` runs of each point, each ``horizon_ns`` long.

    If ``precision`` is set, the study stops as soon as that goal is reached. For ``life_runs`` see
    `RunConfig`. ``estimator`` says whether the headline figures come from these whole years, or
    from the annual model; the goal applies to that method.
    """

    points: tuple[StudyPoint, ...]
    replications: int
    seed: int = 0
    horizon_ns: int = YEAR_NS
    engine: Engine = "fast"
    precision: Goal | None = None
    life_runs: int = 1
    estimator: Literal["years", "annual"] = "years"

    @property
    def runs(self) -> int:
        """The maximum number of runs."""
        return len(self.points) * self.replications

    def stages(self) -> Iterator[int]:
        """Yield the replication counts at which the study may stop, ending with the maximum."""
        if self.precision is None:
            return iter((self.replications,))

        sizes = self.precision.check_sizes(self.replications)
        if not any(has_lasting_choice(point.design) for point in self.points):
            return sizes
        # A few service lives can agree by chance, and would end the study too early.
        least = min(self.replications, MIN_RELIABLE_EVENTS * self.life_runs)
        return (size for size in sizes if size >= least)

    def order(self, point: int, replication: int) -> RunConfig:
        """Return the parameters of one run of the point with this index."""
        fields = {name: getattr(self.points[point], name) for name in _POINT_FIELDS}
        return RunConfig(
            **fields,
            seed=self.seed,
            replication=replication,
            horizon_ns=self.horizon_ns,
            engine=self.engine,
            life_runs=self.life_runs,
        )


_POINT_FIELDS: Final = tuple(
    field.name for field in dataclasses.fields(StudyPoint) if field.compare
)


@dataclass(frozen=True, order=True)
class Chunk:
    """Replications ``first`` to ``last`` of a point; chunks sort in the order of the tables."""

    point: int
    first: int
    last: int

    @property
    def runs(self) -> int:
        """The number of runs."""
        return self.last - self.first + 1

    @property
    def replications(self) -> range:
        """The replication numbers of its runs."""
        return range(self.first, self.last + 1)


class ChunkQueue:
    """The remaining chunks of a study, created on demand.

    Each point of unknown cost gets one chunk first, and then the points take turns. The remaining
    time is therefore known early, although a process's first runs are slower.

    Args:
        study: the study to divide.
        fixed_runs: the size of each chunk; by default it depends on the cost of the runs.
        saved: the finished chunks, which must not overlap, with their CPU seconds.

    Raises ValueError for a size below 1.
    """

    def __init__(
        self,
        study: Study,
        fixed_runs: int | None = None,
        saved: Mapping[Chunk, float] | None = None,
    ) -> None:
        if fixed_runs is not None and fixed_runs < 1:
            raise ValueError(f"a chunk must have at least 1 run, not {fixed_runs}")
        self.study = study
        self.fixed_runs = fixed_runs
        self.cpu_s = [0.0] * len(study.points)
        self.finished = [0] * len(study.points)
        self._weighted_runs = [0.0] * len(study.points)
        for chunk, cpu_s in (saved or {}).items():
            self.record_cost(chunk, cpu_s)
        self._gaps = _find_missing_chunks(study, saved or {})
        points = range(len(study.points))
        self._unknown = deque(p for p in points if self._gaps[p] and not self.finished[p])
        self._open = deque(points)

    def next(self) -> Chunk | None:
        """Return the next chunk, or None if all have been handed out."""
        if self._unknown:
            return self._take_chunk(self._unknown.popleft())
        while self._open:
            if self._gaps[self._open[0]]:
                self._open.rotate(-1)
                return self._take_chunk(self._open[-1])
            self._open.popleft()
        return None

    def record_cost(self, chunk: Chunk, cpu_s: float) -> None:
        """Record the cost of a finished chunk."""
        point = chunk.point
        self.cpu_s[point] = _DECAY * self.cpu_s[point] + cpu_s
        self._weighted_runs[point] = _DECAY * self._weighted_runs[point] + chunk.runs
        self.finished[point] += chunk.runs

    def cpu_left_s(self, replications: int | None = None) -> float | None:
        """Estimate the CPU seconds of the unfinished runs, or return None if none has finished.

        ``replications`` is the target per point; it defaults to the study's target. A point without
        finished runs is assumed to cost the average.
        """
        if not (total_runs := sum(self._weighted_runs)):
            return None
        mean_s = sum(self.cpu_s) / total_runs
        target = self.study.replications if replications is None else replications
        left_s = 0.0
        for finished, runs, cpu_s in zip(
            self.finished, self._weighted_runs, self.cpu_s, strict=True
        ):
            each_s = cpu_s / runs if runs else mean_s
            left_s += max(target - finished, 0) * each_s
        return left_s

    def _take_chunk(self, point: int) -> Chunk:
        gap = self._gaps[point].popleft()
        end = gap.first + self._chunk_size(point)
        if self.fixed_runs is None:
            # A chunk that starts within a service life has to simulate the earlier years again.
            end += -end % self.study.life_runs
        last = min(end - 1, gap.last)
        if last < gap.last:
            self._gaps[point].appendleft(Chunk(point, last + 1, gap.last))
        return Chunk(point, gap.first, last)

    def _chunk_size(self, point: int) -> int:
        if self.fixed_runs is not None:
            return self.fixed_runs
        runs, cpu_s = self._weighted_runs[point], self.cpu_s[point]
        if not runs:
            return 1
        # Round up, because a smaller chunk has the same overhead.
        return max(1, min(1000, math.ceil(CHUNK_CPU_S * runs / max(cpu_s, 1e-6))))


def _find_missing_chunks(study: Study, saved: Iterable[Chunk]) -> list[deque[Chunk]]:
    """Return the missing chunks of each point, in order."""
    gaps: list[deque[Chunk]] = [deque() for _ in study.points]
    ends = [0] * len(study.points)
    for chunk in sorted(saved):
        if ends[chunk.point] < chunk.first:
            gaps[chunk.point].append(Chunk(chunk.point, ends[chunk.point], chunk.first - 1))
        ends[chunk.point] = chunk.last + 1
    for point, end in enumerate(ends):
        if end < study.replications:
            gaps[point].append(Chunk(point, end, study.replications - 1))
    return gaps
