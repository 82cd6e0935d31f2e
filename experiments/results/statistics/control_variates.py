"""Variance reduction by control variates, with cross-fitted weights.

A weighted sum of control variates is subtracted from each observation. The variates have mean 0
(`sim/control_variates.py`), so the expected value is unchanged, while the variance falls by the
part that they explain (A. M. Law, "Simulation Modeling and Analysis", section 11.4).

Fitting the weights to the observations that they correct would bias the mean and understate the
variance. The sample is therefore split into `FOLDS`, and each fold uses weights fitted to the
others. The mean is then unbiased for any weights. Variates are selected greedily by the residual
variance that they explain (orthogonal matching pursuit), at most one per `RUNS_PER_CONTROL`
observations.

Measured coverage of the nominal 95 % interval (Hall's, `means.py`), for 12 Poisson outages a year,
lognormal with s = 0.8, one in ten of them harmless, with two informative variates and 8 to 20
uninformative ones (2,000 samples, 800 from n = 100; Monte Carlo error .005 and .008). From n = 30,
the variance of an observation is 9 to 10 times smaller:

    n             20     30     50     100    300
    plain         .949   .942   .941   .953   .941
    adjusted      .929   .937   .927   .956   .960

Samples of fewer than `MIN_OBSERVATIONS` observations are not adjusted.
"""

from __future__ import annotations

from typing import Final

import numpy as np
from numpy.typing import NDArray

Floats = NDArray[np.float64]

MIN_OBSERVATIONS: Final = 30
"""The minimum sample size; below it the interval undercovers for little gain."""

FOLDS: Final = 5
"""The number of cross-fitting folds: the weights are fitted to four fifths of the sample."""

RUNS_PER_CONTROL: Final = 10
"""The number of observations required per weight, following the rule of thumb for regression."""

_MIN_STANDARD_ERRORS: Final = 3.0
"""The minimum correlation of a selected variate with the residuals, in standard errors.

A standard error is 1 / sqrt(n). Among dozens of candidates, some reach two by chance.
"""


def adjusted(values: Floats, controls: Floats) -> Floats:
    """Return the adjusted observations, shape (n,), whose expected value is unchanged.

    Args:
        values: shape (n,).
        controls: the control variates of each observation in any units, shape (n, k).

    Raises ValueError if the shapes do not match.
    """
    if values.ndim != 1 or controls.ndim != 2 or len(values) != len(controls):
        raise ValueError(f"incompatible shapes: values {values.shape}, controls {controls.shape}")

    residuals = values.astype(np.float64, copy=True)
    if values.size < MIN_OBSERVATIONS:
        return residuals

    fold = np.arange(values.size) % FOLDS
    for number in range(FOLDS):
        held_out = fold == number
        training = ~held_out
        weights = _fit_weights(values[training], controls[training])
        residuals[held_out] -= controls[held_out] @ weights
    return residuals


def _fit_weights(values: Floats, controls: Floats) -> Floats:
    """Fit the weight of each variate, shape (k,); unselected variates get 0."""
    weights = np.zeros(controls.shape[1])
    centred = values - values.mean()
    scale = np.sqrt((controls**2).mean(axis=0))
    usable = np.flatnonzero(scale > 0)
    if not usable.size:
        return weights

    # The true mean is 0, so the sample mean of each variate provides the correction.
    unit = controls[:, usable] / scale[usable]
    spread = unit - unit.mean(axis=0)
    length = np.linalg.norm(spread, axis=0)

    selected: list[int] = []
    fitted = np.zeros(0)
    residuals = centred
    max_selected = min(values.size // RUNS_PER_CONTROL, usable.size)
    for _ in range(max_selected):
        explained = np.abs(residuals @ spread) / np.where(length > 0, length, np.inf)
        explained[selected] = 0.0
        best = int(explained.argmax())

        threshold = _MIN_STANDARD_ERRORS**2 * float(residuals @ residuals)
        may_be_chance = explained[best] ** 2 * values.size <= threshold
        if may_be_chance:
            break

        selected.append(best)
        fitted = np.linalg.lstsq(spread[:, selected], centred, rcond=None)[0]
        residuals = centred - spread[:, selected] @ fitted

    weights[usable[selected]] = fitted / scale[usable[selected]]
    return weights
