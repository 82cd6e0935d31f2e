"""`sengu.inject` and ``sengu inject``: inject faults at given times."""

from collections.abc import Sequence
from typing import overload

from sengu.experiments.api.argument_types import Output, Varied
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import ArgumentError, read_workers
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.inject.answer import Trials
lazy from sengu.experiments.commands.inject.planning import plan_trials
lazy from sengu.experiments.commands.inject.running import run_trials
lazy from sengu.experiments.commands.inject.sweep_answer import FaultSweep
lazy from sengu.experiments.commands.inject.sweep_planning import plan_sweep
lazy from sengu.experiments.simulation.trials.slow_failovers import FAILOVER_TRIALS


@overload
def inject(
    design: DesignLike,
    faults: str | Sequence[str],
    *,
    trials: int | None = None,
    until: str | None = None,
    seed: int = 0,
    workers: int = 0,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
) -> Trials: ...


@overload
def inject(
    design: DesignLike,
    faults: str | Sequence[str],
    *,
    vary: Varied,
    metric: str | None = None,
    trials: int | None = None,
    until: str | None = None,
    seed: int = 0,
    workers: int = 0,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
) -> FaultSweep: ...


@question(
    examples=(
        'sengu inject deck-redis --fault "kill redis@a01 at 60s"',
        'sengu inject deck-redis --fault "cut east-west at 60s for 45s" --timeline cut.png',
        'sengu inject sentinel-3-hosts --fault "kill redis@a at 60s" --repeat 500 --csv trials.csv',
        'sengu inject deck-redis --fault "hang redis@a01 at 60s" --vary fault.lasts=2s,10s,40s '
        "--vary sentinel.foo.down-after-milliseconds=5s,30s --figure pauses.png",
    ),
    typed={
        "faults": "--fault 'VERB TARGET at TIME'",
        "vary": "--vary PATH=V1,V2,...",
        "metric": "--metric NAME",
        "until": "--until TIME",
        "profile": "--profile PROFILE",
    },
    prints=(ViewOption("--all", "Print every event; with --repeat, every column.", "details"),),
    writes=(
        FileOption(
            "--timeline FILE",
            "Draw the trial with the median downtime: .png, .svg or .pdf.",
            "figure",
            Output.PICTURE,
            excludes=frozendict({"--vary": "use --figure, or choose one value with --set"}),
        ),
        FileOption(
            "--figure FILE",
            "Draw the result of --vary, or else the timeline: .png, .svg or .pdf.",
            "figure",
            Output.PICTURE,
        ),
        FileOption("--csv FILE", "Write a table with one row for each trial.", "csv"),
    ),
)
def inject(
    design: DesignLike,
    faults: str | Sequence[str],
    *,
    vary: Varied = (),
    metric: str | None = None,
    trials: int | None = None,
    until: str | None = None,
    seed: int = 0,
    workers: int = 0,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
) -> Trials | FaultSweep:
    """Inject faults at given times, and show what happens second by second.

    Nothing else fails. For a single trial, the text also says if other seeds end differently.
    With ``--repeat``, each trial injects these faults with different timer phases. The output is
    then the median and worst downtime, and the time of each milestone, such as detection, promotion
    and the first write on the new master. With ``--vary``, each value of a setting gets the same
    seeds, and a table compares their outages, failovers and lost writes.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        faults: the fault and its time, such as ``kill redis@a01 at 60s``. Verbs: kill, restart,
            down, hang, slow, disk-stall, starve, isolate, cut, loss, delay, detour, resolv-conf,
            latent, logins, swap, kill-backend, shutdown, reboot, drain, evict, fence, reload,
            switchover, disk-full, partition, flap, stop-replication.
        vary: a setting and its values, as for ``sengu sweep``. ``fault.lasts=2s,10s`` varies the
            duration of the only fault.
        metric: with ``--vary``, the metric to draw: downtime, split-brain or writes-lost. Default:
            downtime; with ``fault.lasts``, the share of the trials with a failover.
        trials: the number of trials. Default: 1; with ``--vary``, 30 for each value.
        until: when to stop. Default: 5min after the last fault; a repeated trial continues until
            a slow recovery is complete.
        seed: the same seed gives the same numbers.
        workers: worker processes; 0 means one for each CPU.
        profile: use this profile's on-call response times, but not its random faults. Default: no
            operator.
        settings: overrides, each as ``path=value``.

    Raises SpecError for an invalid design or profile, and ValueError for any other invalid input.
    """
    if vary:
        plan = plan_sweep(
            design,
            faults,
            vary,
            trials=FAILOVER_TRIALS if trials is None else trials,
            until=until,
            seed=seed,
            settings=settings,
            profile=profile,
        )
        return FaultSweep(plan, metric, workers=read_workers(workers), extends=until is None)
    if metric is not None:
        raise ArgumentError("metric", "requires vary", other="vary")

    loaded, configs = plan_trials(
        design,
        faults,
        trials=1 if trials is None else trials,
        until=until,
        seed=seed,
        settings=settings,
        profile=profile,
    )
    processes = min(read_workers(workers), len(configs))
    extends = until is None and len(configs) > 1
    return Trials(loaded, run_trials(configs, processes, extends=extends))
