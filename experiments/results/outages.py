"""Per-run statistics of individual outages, for the confidence interval of a mean.

The interval depends on the length of each outage, but a run records only their total. That total is
therefore divided among the run's incidents in proportion to their duration. The runs determine the
estimate, and the incidents determine the width of the interval.

Only per-run sums are stored. They are accumulated one incident at a time in table order, so they do
not depend on the batch size.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.compound_poisson import Parts

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]
Columns = tuple[str, ...]

FAILING_CLASSES: Final = ("class_down_s", "split_brain_s")
"""The columns of the availability classes in which requests may fail."""

_WEIGHTS: Final[tuple[Columns, ...]] = (
    ("class_down_s",),
    ("split_brain_s",),
    ("total_downtime_s",),
    FAILING_CLASSES,
    ("longest_split_s",),
    ("failover_fault_s",),
)


class Sums(NamedTuple):
    """Count, sum, sum of squares and maximum of the non-zero incident durations in each run.

    Each array has one element per run. Durations are in seconds.
    """

    events: Ints
    total: Floats
    squares: Floats
    longest: Floats


class Outages:
    """Accumulator of incident durations for a set of runs."""

    def __init__(self, numbers: Ints) -> None:
        """Create an empty accumulator; ``numbers`` are distinct replication numbers, shape (n,)."""
        self.runs = int(numbers.size)
        self._order = np.argsort(numbers, kind="stable")
        self._sorted = numbers[self._order]
        self._sums = {columns: _zero_sums(self.runs) for columns in _WEIGHTS}

    def add(self, replications: Ints, seconds: dict[str, Floats]) -> None:
        """Add incidents, given their replication numbers and their seconds by column.

        Incidents from runs outside this set are ignored, and a missing column counts as zero.
        """
        indices, is_known = self.find_indices(replications)
        for columns, sums in self._sums.items():
            if any(name not in seconds for name in columns):
                continue

            weight = np.sum([seconds[name][is_known] for name in columns], axis=0)
            is_positive = weight > 0
            run = indices[is_positive]
            weight = weight[is_positive]

            # `add.at` adds one incident at a time, so rounding does not depend on the batches.
            np.add.at(sums.events, run, 1)
            np.add.at(sums.total, run, weight)
            np.add.at(sums.squares, run, weight * weight)
            np.maximum.at(sums.longest, run, weight)

    def find_indices(self, replications: Ints) -> tuple[Ints, NDArray[np.bool_]]:
        """Return the run index of each known replication, and a mask of which ones are known."""
        if not self.runs:
            return np.zeros(0, np.int64), np.zeros(replications.size, bool)

        indices = np.searchsorted(self._sorted, replications).clip(max=self.runs - 1)
        is_known = self._sorted[indices] == replications
        return self._order[indices[is_known]], is_known

    @classmethod
    def concatenate(cls, pieces: Sequence[Outages]) -> Outages:
        """Concatenate the outages of one or more disjoint sets of runs."""
        combined = cls(np.concatenate([piece.numbers() for piece in pieces]))
        for columns in _WEIGHTS:
            sums = [piece._sums[columns] for piece in pieces]
            combined._sums[columns] = Sums(*map(np.concatenate, zip(*sums, strict=True)))
        return combined

    def numbers(self) -> Ints:
        """Return the replication numbers in run order."""
        numbers = np.empty_like(self._sorted)
        numbers[self._order] = self._sorted
        return numbers

    @property
    def count(self) -> int:
        """The number of incidents with downtime."""
        return int(self._sums["class_down_s",].events.sum())

    def longest_s(self, column: str) -> Floats:
        """Return the largest value of a column in any incident of each run; shape (runs,)."""
        return self._sums[column,].longest

    def tally(self, column: str) -> tuple[int, float]:
        """Return the number of incidents with a positive value in a column, and their sum."""
        sums = self._sums[column,]
        return int(sums.events.sum()), float(sums.total.sum())

    def parts(self, values: Floats, *columns: str) -> Parts:
        """Split one value per run into positive parts, one per incident.

        Each part is proportional to the sum of the incident's ``columns``, which must be one of
        `_WEIGHTS`. A run without such an incident contributes its whole value as one part.
        """
        sums = self._sums[columns]
        split = (values > 0) & (sums.total > 0)
        unsplit = values[(values > 0) & (sums.total <= 0)]
        scale = values[split] / sums.total[split]

        longest_split = float((scale * sums.longest[split]).max(initial=0.0))
        longest_unsplit = float(unsplit.max(initial=0.0))
        longest = max(longest_split, longest_unsplit)
        if longest == 0.0:
            return Parts(events=0, total=0.0, longest=0.0, squares=0.0)

        split_squares = float(np.sum((scale / longest) ** 2 * sums.squares[split]))
        unsplit_squares = float(np.sum((unsplit / longest) ** 2))
        return Parts(
            events=int(sums.events[split].sum()) + int(unsplit.size),
            total=float(values[split].sum() + unsplit.sum()),
            longest=longest,
            squares=split_squares + unsplit_squares,
        )


def _zero_sums(runs: int) -> Sums:
    return Sums(
        events=np.zeros(runs, np.int64),
        total=np.zeros(runs),
        squares=np.zeros(runs),
        longest=np.zeros(runs),
    )
