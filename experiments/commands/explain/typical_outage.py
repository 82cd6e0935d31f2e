"""Simulate how long an outage with a given cause typically lasts with the user's settings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np

from sengu.experiments.commands.explain.causes import Kind
from sengu.experiments.commands.explain.hypothesis_runner import HypothesisRunner, SimulatedOutcome
from sengu.experiments.commands.explain.inferred_design import InferredDesign
from sengu.models.base.stores.stages import Stage, StageSeconds

_TYPICAL_QUANTILES: Final = (0.1, 0.9)
"""The quantiles that bound a typical duration."""

TOLERANCE: Final = 0.15
"""Heuristic: the relative tolerance for a real outage, as programs start slowly on busy hosts."""


@dataclass(frozen=True)
class TypicalOutage:
    """The simulated outages of one fault, over trials with different timer phases.

    Attributes:
        order: the fault in the syntax of ``sengu inject``.
        down_s: the outage length in each trial.
        stages: the seconds spent in each stage, for each trial.
        endless: whether the outage lasts until an operator acts.
    """

    kind: Kind
    order: str
    down_s: tuple[float, ...]
    stages: tuple[Mapping[Stage, float], ...]
    endless: bool

    @property
    def range_s(self) -> tuple[float, float]:
        """The 10th and 90th percentiles of the outage length, in seconds."""
        return _compute_typical_range(self.down_s)

    def of_stage(self, stage: Stage) -> tuple[float, float]:
        """Return the 10th and 90th percentiles of a stage's length, in seconds."""
        return _compute_typical_range([trial.get(stage, 0.0) for trial in self.stages])

    def explains(self, down_s: float) -> bool:
        """Return whether an outage of this length is within the simulated range."""
        low_s, high_s = min(self.down_s) * (1 - TOLERANCE), max(self.down_s) * (1 + TOLERANCE)
        return self.endless or low_s <= down_s <= high_s


def simulate_typical_outage(
    design: InferredDesign, fitted: SimulatedOutcome, trials: int, seed: int
) -> TypicalOutage:
    """Repeat a simulated fault ``trials`` times, each with different timer phases."""
    hypothesis, lasts_s = fitted.suspect, fitted.lasts_s
    runners = (HypothesisRunner(design, seed + trial) for trial in range(trials))
    outcomes = [runner.run(hypothesis, lasts_s) for runner in runners]
    return TypicalOutage(
        hypothesis.kind,
        "; ".join(hypothesis.script(f"{lasts_s:.0f}s")),
        tuple(outcome.down_s for outcome in outcomes),
        tuple(StageSeconds(outcome.stages) for outcome in outcomes),
        sum(outcome.is_endless for outcome in outcomes) > trials / 2,
    )


def _compute_typical_range(seconds: Sequence[float]) -> tuple[float, float]:
    low_s, high_s = np.quantile(seconds, _TYPICAL_QUANTILES)
    return float(low_s), float(high_s)
