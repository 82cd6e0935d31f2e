"""`sengu.inject` and ``sengu inject``: inject faults at given times."""

from collections.abc import Sequence

from sengu.experiments.api.argument_types import Output
from sengu.experiments.commands.base.question import FileOption, ViewOption, question
lazy from sengu.experiments.api.arguments import read_workers
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.inject.answer import Trials, plan_trials


@question(
    examples=(
        'sengu inject deck-redis --fault "kill redis@a01 at 60s"',
        'sengu inject deck-redis --fault "cut east-west at 60s for 45s" --timeline cut.png',
        'sengu inject sentinel-3-hosts --fault "kill redis@a at 60s" --repeat 500 --csv trials.csv',
    ),
    typed={
        "faults": "--fault 'VERB TARGET at TIME'",
        "until": "--until TIME",
        "profile": "--profile PROFILE",
    },
    prints=(ViewOption("--all", "Print every event; with --repeat, every column.", "details"),),
    writes=(
        FileOption(
            "--timeline FILE",
            "Draw the first trial: .png, .svg or .pdf.",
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
    trials: int = 1,
    until: str | None = None,
    seed: int = 0,
    workers: int = 0,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
) -> Trials:
    """Inject faults at given times, and show what happens second by second.

    Nothing else fails. For a single trial, the text also says if other seeds end differently.
    With ``--repeat``, each trial injects these faults with different timer phases. The output is
    then the median and worst downtime, and the time of each milestone, such as detection, promotion
    and the first write on the new master.

    Args:
        design: a name from ``sengu list``, or a YAML file.
        faults: the fault and its time, such as ``kill redis@a01 at 60s``. Verbs: kill, restart,
            down, hang, slow, disk-stall, starve, isolate, cut, loss, delay, detour, resolv-conf,
            latent, logins, swap, kill-backend, shutdown, reboot, drain, evict, fence, reload,
            switchover, disk-full, partition, flap, stop-replication.
        trials: the number of trials.
        until: when to stop. Default: 5min after the last fault; a repeated trial continues until
            a slow recovery is complete.
        seed: the same seed gives the same numbers.
        workers: worker processes; 0 means one for each CPU.
        profile: use this profile's on-call response times, but not its random faults. Default: no
            operator.
        settings: overrides, each as ``path=value``.

    Raises SpecError for an invalid design or profile, and ValueError for any other invalid input.
    """
    loaded, configs = plan_trials(
        design,
        faults,
        trials=trials,
        until=until,
        seed=seed,
        settings=settings,
        profile=profile,
    )
    extends = until is None and len(configs) > 1
    return Trials(loaded, configs, workers=read_workers(workers), extends=extends)
