"""`sengu.sweep` and ``sengu sweep``: vary settings under common random numbers."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from sengu.experiments.api.argument_types import Output, Share, Varied
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import ArgumentError
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.planning import StudyRequest
lazy from sengu.experiments.commands.base.studies import build_execution
lazy from sengu.experiments.commands.run.promises import read_slo
lazy from sengu.experiments.commands.sweep.answer import Sweep, run_sweep


@question(
    examples=(
        "sengu sweep deck-redis --profile cloud-2015 --vary "
        "sentinel.foo.down-after-milliseconds=1s,5s,30s,60s",
        "sengu sweep deck-mysql --profile cloud-2015 --vary mysqlfailover.monitor.pings=1,3,10 "
        "--figure pings.png",
    ),
    typed={"vary": "--vary PATH=V1,V2,...", "metric": "--metric NAME"},
    writes=(
        FileOption(
            "--figure FILE", "Draw the result: .png, .svg or .pdf.", "_draw", Output.PICTURE
        ),
    ),
    prints=(ViewOption("--all", "Print every metric, and the paired differences.", "details"),),
)
def sweep(
    design: DesignLike,
    profile: ProfileLike | None = None,
    vary: Varied = (),
    *,
    years: int | None = None,
    seed: int = 0,
    workers: int = 0,
    out: Path | str | None = None,
    force: bool = False,
    dask: str | None = None,
    horizon: str | None = None,
    settings: Sequence[str] = (),
    long_split_brain: str = "60s",
    fresh_start: bool = False,
    metric: str | None = None,
    precision: Share | None = None,
    max_years: int | None = 10_000,
    max_time: str | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
) -> Sweep:
    """Simulate several values of a setting, all with the same fault sequence.

    Every combination is simulated. A scorecard shows the single faults that distinguish the values,
    and the downtime, split-brain risk and lost writes of each. Its headline chooses a value as
    ``sengu compare`` would. A failure rate is not a choice; sweep it together with a setting to
    see whether the choice holds at each rate.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        profile: the failure profile; by default the one that matches the design's sites.
        vary: a setting and its values: ``sentinel.foo.quorum=1,2,3``. For a setting of the
            profile, add a prefix: ``profile.people.crew=1,2``. In Python, a dict may name the
            values.
        metric: the metric to draw, or two as A,B, named as for ``sengu plot curve``. The tables
            then include them. By default, the figure is the scorecard. For one data store, add
            its name to split-brain, split-brain-risk or writes-lost, as in
            ``split-brain-risk:cache``.
        years: see :func:`run` for this and the remaining arguments, and for the errors.
    """
    if not vary and isinstance(profile, Mapping):
        raise ArgumentError("vary", "there is nothing to vary; without a profile, write vary={...}")

    target = read_slo(slo, at_most, per)
    request = StudyRequest(
        years=years,
        seed=seed,
        horizon=horizon,
        settings=settings,
        fresh_start=fresh_start,
        long_split_brain=long_split_brain,
        precision=precision,
        max_years=max_years,
    )
    execution = build_execution(workers, dask, max_time)
    request = request.choose_method()
    return run_sweep(
        design, profile, vary, request, execution, out, force=force, metric=metric, slo=target
    )
