"""Global sensitivity analysis with SALib: Morris screening and Sobol indices.

Points come in blocks: a Morris trajectory, or a Sobol base sample with its variations. SALib cannot
handle missing results, so a block is dropped, and counted, if any of its points has no successful
run. All points use common random numbers, which cancels their shared sampling error.
:attr:`Indices.noise_share` estimates how much of the remaining variance is noise.

Sources: Morris, Technometrics 33 (1991); Campolongo et al., Environmental Modelling & Software 22
(2007) for mu_star; Saltelli et al., Computer Physics Communications 181 (2010) for the estimators
of S1 and ST. The intervals are SALib's 95 % bootstrap confidence intervals.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from importlib import import_module
from typing import Any, Final, Literal

import numpy as np
lazy import pandas as pd
lazy from SALib.analyze.morris import analyze as analyse_morris
lazy from SALib.analyze.sobol import analyze as analyse_sobol
lazy from SALib.sample import morris, sobol

from sengu.experiments.estimate.analysis.ranges import Range
from sengu.experiments.estimate.annual.harm import Floats

Method = Literal["morris", "sobol"]

LEVELS: Final = 4
"""The number of grid levels for Morris: the usual choice (Morris 1991, section 3)."""

_FOR_SEED_0: Final = 2**32 - 1
"""The substitute for seed 0: NumPy's largest seed, which is unlikely to be in use."""

MIN_BLOCKS: Final = 4
"""The minimum number of blocks for a bootstrap interval."""


class NotInstalled(Exception):
    """Raised if SALib is not installed; the message says how to install it."""


@dataclass(frozen=True)
class Indices:
    """The sensitivity indices of all parameters, computed by one method.

    Attributes:
        table: one row per path, in the given order. Morris: mu_star (the mean absolute elementary
            effect, in the metric's unit), its half-width mu_star_conf, and sigma (the spread of the
            effects, from interactions or non-linearity). Sobol: the first-order index S1, the
            total-order index ST, and their half-widths.
        blocks: the number of blocks used.
        left_out: the number of blocks dropped because a point failed.
        noise_share: the mean squared standard error of a point, divided by the variance of all
            points.
    """

    table: pd.DataFrame
    blocks: int
    left_out: int
    noise_share: float


def sample(method: Method, ranges: Sequence[Range], blocks: int, seed: int) -> Floats:
    """Return points in the unit cube, block after block, of shape (n, paths).

    Raises NotInstalled if SALib is missing.
    """
    _require_salib()
    problem = _salib_problem(ranges)
    if method == "morris":
        points = morris.sample(problem, blocks, num_levels=LEVELS, seed=seed)
    else:
        points = sobol.sample(problem, blocks, calc_second_order=False, seed=seed)
    return np.asarray(points, dtype=np.float64)


def analyse(
    method: Method,
    ranges: Sequence[Range],
    points: Floats,
    results: Floats,
    errors: Floats,
    seed: int,
) -> Indices:
    """Compute the sensitivity indices from the results at the sampled points.

    Args:
        method, ranges, seed: as for `sample`.
        points: the output of `sample`, shape (n, paths).
        results: the metric at each point, shape (n,); NaN where no run has finished.
        errors: the standard error of each result, shape (n,).

    Raises ValueError if fewer than `MIN_BLOCKS` blocks are complete, or all results are equal.
    """
    # A block has one point for each parameter, and one (Morris) or two (Sobol) base points.
    base_points = 1 if method == "morris" else 2
    block_size = len(ranges) + base_points
    is_complete = np.isfinite(results).reshape(-1, block_size).all(axis=1)
    is_used = np.repeat(is_complete, block_size)

    blocks = int(is_complete.sum())
    if blocks < MIN_BLOCKS:
        raise ValueError(
            f"only {blocks} of {is_complete.size} samples have finished, which is too few"
        )

    values = results[is_used]
    variance = float(np.var(values))
    if variance == 0.0:
        raise ValueError(
            "all points gave equal results: no parameter matters, or there are too few years"
        )

    noise_variance = float(np.mean(errors[is_used] ** 2))
    return Indices(
        table=_compute_indices(method, ranges, points[is_used], values, seed),
        blocks=blocks,
        left_out=is_complete.size - blocks,
        noise_share=noise_variance / variance,
    )


def _compute_indices(
    method: Method, ranges: Sequence[Range], points: Floats, values: Floats, seed: int
) -> pd.DataFrame:
    problem = _salib_problem(ranges)
    if method == "morris":
        indices = analyse_morris(problem, points, values, num_levels=LEVELS, seed=seed)
        columns = ["mu_star", "mu_star_conf", "sigma"]
    else:
        # SALib treats 0 as no seed, which would make the bootstrap irreproducible.
        indices = analyse_sobol(problem, values, calc_second_order=False, seed=seed or _FOR_SEED_0)
        columns = ["S1", "S1_conf", "ST", "ST_conf"]

    table: dict[str, Any] = {
        "parameter": [span.path for span in ranges],
        "low": [span.low for span in ranges],
        "high": [span.high for span in ranges],
    }
    for name in columns:
        table[name] = np.asarray(indices[name], dtype=np.float64)
    return pd.DataFrame(table)


def _salib_problem(ranges: Sequence[Range]) -> dict[str, Any]:
    paths = [span.path for span in ranges]
    return {"num_vars": len(paths), "names": paths, "bounds": [[0.0, 1.0]] * len(paths)}


def _require_salib() -> None:
    try:
        import_module("SALib")
    except ImportError:
        raise NotInstalled("SALib is not installed; run pip install 'sengu[sensitivity]'") from None
