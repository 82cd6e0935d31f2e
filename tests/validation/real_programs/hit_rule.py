"""Decide whether a few measurements agree with a prediction.

The rule was fixed before the Consul trials were run.
"""

from collections.abc import Sequence
from statistics import fmean
from typing import Final

from sengu.sim.streams import Streams

_P_IN_RANGE: Final = 0.8
_RESAMPLES: Final = 2000
_TAIL: Final = _RESAMPLES // 200


def is_hit(predicted: Sequence[float], measured: Sequence[float], tolerance: float) -> bool:
    """Return whether the measured values agree with the simulated ones.

    At least 80 % must lie within ``tolerance`` of the simulated range. Their mean must lie within
    ``tolerance / 2`` of the central 99 % interval for the mean of equally many simulated trials.
    """
    low, high = min(predicted) - tolerance, max(predicted) + tolerance
    if sum(low <= value <= high for value in measured) < _P_IN_RANGE * len(measured):
        return False
    draw = Streams(0, 0).stream("hit-rule")
    means = sorted(fmean([draw.choice(predicted) for _ in measured]) for _ in range(_RESAMPLES))
    return means[_TAIL] - tolerance / 2 <= fmean(measured) <= means[-_TAIL - 1] + tolerance / 2


def describe(predicted: Sequence[float], measured: Sequence[float]) -> str:
    """Return the simulated range and mean, and all measured values."""
    simulated = f"{min(predicted):.1f} to {max(predicted):.1f} (mean {fmean(predicted):.1f})"
    return f"simulated {simulated}, measured {', '.join(f'{x:.1f}' for x in sorted(measured))}"
