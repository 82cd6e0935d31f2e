"""`sengu.sweep` and ``sengu sweep``: vary settings under common random numbers."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import HORIZON, YEARS
from sengu.experiments.api.question import ViewOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Varied
    from sengu.experiments.commands.sweep.answer import Sweep


@question(
    examples=(
        "sengu sweep deck-redis --profile cloud-2015 --vary "
        "sentinel.foo.down-after-milliseconds=1s,5s,30s,60s",
        "sengu sweep deck-mysql --profile cloud-2015 --vary mysqlfailover.monitor.pings=1,3,10",
    ),
    typed={"vary": "--vary PATH=V1,V2,..."},
    prints=(ViewOption("--all", "Print every column, with its intervals.", "details"),),
)
def sweep(
    design: DesignLike,
    profile: ProfileLike,
    vary: Varied,
    *,
    years: int = YEARS,
    seed: int = 0,
    workers: int = 0,
    out: Path | str | None = None,
    force: bool = False,
    dask: str | None = None,
    horizon: str = HORIZON,
    settings: Sequence[str] = (),
    long_split_brain: str = "60s",
    fresh_start: bool = False,
) -> Sweep:
    """Simulate several values of a setting, all with the same fault sequence.

    Every combination is simulated. The output is a table and one conclusion. If the study is saved,
    ``sengu plot curve`` draws any metric against a varied value.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        profile: the failure profile.
        vary: a setting and its values: ``sentinel.foo.quorum=1,2,3``. For a setting of the
            profile, add a prefix: ``profile.people.crew=1,2``.
        years: see :func:`run` for this and the remaining arguments, and for the errors.
    """
    from sengu.experiments.api.planning import StudyRequest
    from sengu.experiments.api.studies import build_execution
    from sengu.experiments.commands.sweep.answer import run_sweep

    request = StudyRequest(years, seed, horizon, settings, fresh_start, long_split_brain)
    execution = build_execution(workers, dask)
    return run_sweep(design, profile, vary, request.choose_method(), execution, out, force=force)
