"""`sengu.sensitivity` and ``sengu sensitivity``: rank settings by their effect."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.api.argument_types import Varied
from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.planning import StudyRequest
lazy from sengu.experiments.commands.base.studies import build_execution
lazy from sengu.experiments.commands.sensitivity.answer import Sensitivity, analyse_sensitivity

_YEARS: Final = 50
"""The whole years of each point, where the annual model does not apply."""


@question(
    examples=(
        "sengu sensitivity deck-redis --profile cloud-2015 --vary "
        "sentinel.foo.down-after-milliseconds=1s,60s --vary "
        "profile.faults.vpn-flap.mtbf=7d,365d --out results",
    ),
    typed={
        "vary": "--vary PATH=LOW,HIGH",
        "metric": "--metric NAME",
        "method": "--method NAME",
        "samples": "--samples N",
    },
)
def sensitivity(
    design: DesignLike,
    profile: ProfileLike | None = None,
    vary: Varied = (),
    *,
    metric: str = "downtime",
    method: str = "one-at-a-time",
    samples: int = 16,
    years: int | None = None,
    seed: int = 0,
    workers: int = 0,
    horizon: str | None = None,
    out: Path | str | None = None,
    force: bool = False,
    dask: str | None = None,
    settings: Sequence[str] = (),
    fresh_start: bool = False,
) -> Sensitivity:
    """Find out which setting affects the result most.

    Give each setting a plausible range. Each setting is simulated at both ends of its range while
    the others stay fixed. Save the result with ``--out`` to draw it with ``sengu plot tornado``.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        profile: the failure profile; by default the one that matches the design's sites.
        vary: a setting and the two ends of its range: ``sentinel.foo.quorum=1,3``. For a setting
            of the profile, add a prefix: ``profile.people.crew=1,2``.
        metric: the metric to analyse: downtime, split-brain, split-brain-risk, writes-lost,
            false-failovers, missed-failovers, needless-failovers or pages.
        method: one-at-a-time or, to vary all settings together, morris (few runs) or
            sobol (shares of the variance).
        samples: the number of samples for morris and sobol; a power of two for sobol.
        years: see :func:`run` for this and the remaining arguments, and for the errors.
    """
    request = StudyRequest(years, seed, horizon, settings, fresh_start).choose_method()
    if years is None:
        request = replace(request, years=_YEARS)
    execution = build_execution(workers, dask)
    return analyse_sensitivity(
        design, profile, vary, request, execution, out, metric, method, samples, force=force
    )
