"""`sengu.sensitivity` and ``sengu sensitivity``: which value matters most."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from sengu.experiments.api.question import question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Varied
    from sengu.experiments.commands.sensitivity.answer import Sensitivity


@question(
    examples=(
        "sengu sensitivity deck-redis --profile cloud-2015 --vary "
        "sentinel.foo.down-after-milliseconds=1s,60s --vary "
        "profile.faults.vpn-flap.every.mean=7d,365d --out results",
    ),
    typed={
        "vary": "--vary PATH=LOW,HIGH",
        "metric": "--metric NAME",
        "method": "--method NAME",
        "samples": "--samples N",
    },
)
def sensitivity(
    base: DesignLike,
    profile: ProfileLike,
    vary: Varied,
    *,
    metric: str = "downtime",
    method: str = "one-at-a-time",
    samples: int = 16,
    years: int = 50,
    seed: int = 0,
    workers: int = 0,
    horizon: str = "1y",
    out: Path | str | None = None,
    force: bool = False,
    dask: str | None = None,
    settings: Sequence[str] = (),
    fresh_start: bool = False,
) -> Sensitivity:
    """Find out which value matters most.

    Give each value the range that you think possible. Each is set to both ends of its range while
    the others stay. ``sengu plot tornado`` draws the result if you keep it with ``--out``.

    Args:
        base: a name as in ``sengu list``, or a YAML file.
        profile: what goes wrong.
        vary: a setting and the two ends of its range: ``sentinel.foo.quorum=1,3``. Settings of the
            profile begin with ``profile.``
        metric: of what: downtime, split-brain, writes-lost, false-failovers, missed-failovers,
            needless-failovers, pages.
        method: one-at-a-time, or all values at once: morris (few runs) or sobol (shares of the
            spread).
        samples: how many, with morris and sobol (for sobol 4, 8, 16, ...).
        years: as the other arguments, see :func:`run`, which has the errors, too.
    """
    from sengu.experiments.api.studies import build_execution
    from sengu.experiments.commands.sensitivity.answer import measured

    of: Any = {"years": years, "seed": seed, "horizon": horizon, "settings": settings}
    of["fresh_start"] = fresh_start
    of |= {"metric": metric, "method": method, "samples": samples}
    return measured(base, profile, vary, build_execution(workers, dask), out, force=force, **of)
