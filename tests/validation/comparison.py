"""Compare simulated values with a measured sample or a published figure."""

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np
from rich.table import Table

from sengu.experiments.results.statistics.quantiles import quantile

MIN_SAMPLES: Final = 40
"""The minimum number of measured values for a verdict; smaller samples are only shown."""

MEDIAN_WITHIN_S: Final = 0.060
P90_WITHIN_S: Final = 0.120
LOST_WITHIN_SHARE: Final = 0.03


class Quantiles(NamedTuple):
    """The 10th percentile, median and 90th percentile of a sample."""

    p10: float
    median: float
    p90: float


def quantiles(values: Sequence[float]) -> Quantiles:
    """Return the three quantiles of a sample, interpolated as in the data sets' tables."""
    return Quantiles(*(float(q) for q in np.quantile(values, (0.1, 0.5, 0.9))))


class Tolerance(NamedTuple):
    """The allowed error of a median and a p90: the larger of a relative and an absolute limit."""

    median_share: float
    median_s: float
    p90_share: float
    p90_s: float

    def allow(self, real: Quantiles, median_off: float, p90_off: float) -> tuple[bool, bool]:
        """Return whether the median and the p90 are each within tolerance."""
        return (
            abs(median_off) <= max(self.median_s, self.median_share * abs(real.median)),
            abs(p90_off) <= max(self.p90_s, self.p90_share * abs(real.p90)),
        )


class Comparison(NamedTuple):
    """The measured and simulated samples of one milestone, in seconds or writes.

    ``tolerance`` replaces the default rule and applies to the median and the p90 separately. With
    fewer than ``min_samples`` measured values there is no verdict.
    """

    column: str
    real: Sequence[float]
    simulated: Sequence[float]
    counts_writes: bool = False
    tolerance: Tolerance | None = None
    min_samples: int = MIN_SAMPLES

    @property
    def judged(self) -> bool:
        """Whether there are enough measured values for a verdict."""
        return len(self.real) >= self.min_samples

    @property
    def median_off(self) -> float:
        """The simulated median minus the measured median."""
        return quantiles(self.simulated).median - quantiles(self.real).median

    @property
    def p90_off(self) -> float:
        """The simulated p90 minus the measured p90."""
        return quantiles(self.simulated).p90 - quantiles(self.real).p90

    @property
    def passes(self) -> bool:
        """Whether it is within tolerance; by default 3 % for writes, 60 and 120 ms for times."""
        if not self.simulated:
            return False
        if self.tolerance is not None:
            return all(self._allowed)
        if self.counts_writes:
            # Measured counts are integers, so allow half a write.
            allowed = max(0.5, LOST_WITHIN_SHARE * quantiles(self.real).median)
            return abs(self.median_off) <= allowed
        return abs(self.median_off) <= MEDIAN_WITHIN_S and abs(self.p90_off) <= P90_WITHIN_S

    @property
    def _allowed(self) -> tuple[bool, bool]:
        if self.tolerance is None:
            return False, False
        return self.tolerance.allow(quantiles(self.real), self.median_off, self.p90_off)

    @property
    def within_sampling_error(self) -> bool:
        """Whether the simulated median and p90 lie in the 99 % intervals of the measured ones."""
        if not self.simulated:
            return False
        predicted = quantiles(self.simulated)
        return all(
            allowed or low <= value <= high
            for allowed, value, (low, high) in zip(
                self._allowed,
                predicted[1:],
                (self.measured_interval(0.5), self.measured_interval(0.9)),
                strict=True,
            )
        )

    @property
    def verdict(self) -> str:
        """``ok``, ``sample`` (a miss within sampling error), ``MISS``, or ``-`` (no verdict)."""
        if not self.judged:
            return "-"
        if self.passes:
            return "ok"
        return "sample" if self.within_sampling_error else "MISS"

    def measured_interval(self, p: float) -> tuple[float, float]:
        """Return the 99 % confidence interval of the measured p-quantile, by order statistics."""
        interval = quantile(self.real, p, confidence=0.99, period="trial")
        low = -math.inf if interval.low is None else interval.low
        high = math.inf if interval.high is None else interval.high
        return low, high

    @property
    def distance(self) -> float:
        """Kolmogorov-Smirnov distance: the largest difference of the distribution functions."""
        if not (self.real and self.simulated):
            return 1.0
        real, simulated = np.sort(self.real), np.sort(self.simulated)
        points = np.concatenate([real, simulated])
        below_real = np.searchsorted(real, points, side="right") / len(real)
        below_simulated = np.searchsorted(simulated, points, side="right") / len(simulated)
        return float(np.max(np.abs(below_real - below_simulated)))

    def describe_intervals(self) -> str:
        """Describe in one line how the simulated quantiles relate to the measured intervals."""
        if not self.simulated:
            return f"{self.column}: measured in {len(self.real)} trials, but never simulated"
        predicted, texts = quantiles(self.simulated), []
        for name, p, value in (("median", 0.5, predicted.median), ("p90", 0.9, predicted.p90)):
            low, high = self.measured_interval(p)
            position = "inside" if low <= value <= high else "outside"
            texts.append(f"{name} {value:.3f} {position} {low:.3f}..{high:.3f}")
        return f"{self.column}: " + ", ".join(texts)


class Figure(NamedTuple):
    """A published figure, its simulated value, and the allowed difference, in ``unit``.

    ``sampling`` is the 99 % interval of a published figure that comes from a sample, if known. If
    ``judged`` is false, the figure is only shown, with its ``note``.
    """

    name: str
    real: float
    simulated: float
    allowed: float
    unit: str = "s"
    sampling: tuple[float, float] | None = None
    judged: bool = True
    note: str = ""

    @property
    def off(self) -> float:
        """The simulated value minus the published value."""
        return self.simulated - self.real

    @property
    def verdict(self) -> str:
        """``ok``, ``sample`` (a miss within sampling error), ``MISS``, or ``-`` (no verdict)."""
        if not self.judged:
            return "-"
        if abs(self.off) <= self.allowed:
            return "ok"
        if self.sampling is not None and self.sampling[0] <= self.real <= self.sampling[1]:
            return "sample"
        return "MISS"

    def sentence(self) -> str:
        """Describe the deviation in one line."""
        return (
            f"{self.name}: published {self.real:g} {self.unit}, simulated {self.simulated:.2f}, "
            f"allowed +- {self.allowed:.2f}"
        )


def make_figure_table(figures: Sequence[Figure]) -> Table:
    """Return the figures as a table."""
    table = Table(box=None, pad_edge=False, padding=(0, 1), header_style="")
    table.add_column("figure", no_wrap=True)
    for name in ("published", "simulated", "difference", "allowed", ""):
        table.add_column(name, justify="right", no_wrap=True)
    table.add_column("", no_wrap=True)
    for figure in figures:
        table.add_row(
            figure.name,
            f"{figure.real:g} {figure.unit}",
            f"{figure.simulated:.2f}",
            f"{figure.off:+.2f}",
            f"{figure.allowed:.2f}" if figure.judged else "-",
            figure.verdict,
            figure.note,
        )
    return table
