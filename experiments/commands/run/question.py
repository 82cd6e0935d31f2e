"""`sengu.run`, `sengu.resume` and `sengu.adjust`, with their commands."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.api.argument_types import HORIZON, SAVED_THRESHOLD, YEARS, Share
from sengu.experiments.api.question import ViewOption, question

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Script
    from sengu.experiments.commands.run.adjusted import Adjusted
    from sengu.experiments.commands.run.answer import Results


@question(
    examples=(
        "sengu run deck-redis deck-full --profile cloud-2015 --out results",
        "sengu run deck-redis deck-full --profile cloud-2015 --decide downtime",
        "sengu run my-design.yaml --profile evidence-2026 --slo 99.95%",
    ),
    also=("simulate", "start"),
    prints=(ViewOption("--all", "Print all numbers.", "every_number"),),
)
def run(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike],
    *,
    years: int | None = YEARS,
    seed: int = 0,
    workers: int = 0,
    horizon: str = HORIZON,
    precision: Share | None = None,
    metrics: Sequence[str] = ("downtime",),
    max_years: int | None = 100_000,
    out: Path | str | None = None,
    force: bool = False,
    decide: str | None = None,
    worth: Share = 0.1,
    dask: str | None = None,
    max_time: str | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    settings: Sequence[str] = (),
    long_split_brain: str = "60s",
    fresh_start: bool = False,
) -> Results:
    """Estimate a year: downtime, split-brain risk, lost writes.

    Single incidents are simulated, and years are drawn from them. With ``--years``, whole years
    are simulated instead. All designs meet the same faults, with any number of workers.

    Args:
        designs, profile: one or more names, paths or objects.
        years: any value, even 100, selects whole years instead of the annual model. With
            ``precision`` or ``decide``, it is the minimum.
        seed, workers, horizon, settings: random seed; processes; the length of a run; overrides.
        precision, metrics: run until each metric's mean has this relative error (0.05 is 5 %).
        max_years, max_time: limits for ``precision`` and ``decide``.
        out, force: a directory to save the results in; overwrite its contents.
        decide, worth: run until it is clear which design has less downtime, split-brain or
            writes-lost; differences below this share count as a tie.
        dask: the address of a Dask scheduler, or ``"local"`` to start one on this machine.
        slo, at_most: a monthly SLO such as 0.9995, and the share of months that may miss it.
        long_split_brain: the duration above which a split brain counts towards split-brain risk.
        fresh_start: start every year from the initial state, instead of in ten-year service lives.

    Raises SpecError for an invalid file, ValueError for another invalid argument, or StudyError.
    """
    from sengu.experiments.api.planning import StudyRequest
    from sengu.experiments.api.studies import build_execution
    from sengu.experiments.commands.run.answer import run_designs
    from sengu.experiments.commands.run.promises import read_slo

    target = read_slo(slo, at_most)
    execution = build_execution(workers, dask, max_time)
    request = StudyRequest(
        years=years, seed=seed, horizon=horizon, settings=settings,
        fresh_start=fresh_start, long_split_brain=long_split_brain,
        precision=precision, metrics=metrics, decide=decide, worth=worth, max_years=max_years,
    )  # fmt: skip
    return run_designs(designs, profile, request, execution, slo=target, out=out, force=force)


@question(
    examples=("sengu resume results", "sengu resume results --slo 99.95%"),
    also=("continue",),
    typed={"directory": "DIR"},
    prints=(ViewOption("--all", "Print all numbers.", "every_number"),),
)
def resume(
    directory: Path | str,
    *,
    workers: int = 0,
    as_is: bool = False,
    dask: str | None = None,
    scripts: Script | Sequence[Script] = (),
    max_time: str | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    long_split_brain: str = SAVED_THRESHOLD,
) -> Results:
    """Resume an interrupted study, or show a finished one again.

    The result is the same as without the interruption. If another version of sengu began the study,
    some of its years are simulated again first. The study resumes only if the results match;
    otherwise the error shows the difference.

    Args:
        directory: a results directory, written by ``--out``.
        workers: processes; 0 means one for each processor.
        as_is: finish the study with the runs completed so far.
        dask: as for :func:`run`.
        scripts: the unchanged code of the study's scripts, as for :func:`design`.
        max_time: more time for a study that stopped at its time limit.
        slo, at_most: as for :func:`run`.
        long_split_brain: as for :func:`run`; by default the value that the study was run with.

    Raises StudyRefused if there is no study, its scripts' code is missing, or this version of sengu
    gives different results; StudyError if it cannot be finished.
    """
    from sengu.experiments.api.arguments import read_threshold_override
    from sengu.experiments.api.designs import load_scripts
    from sengu.experiments.api.studies import build_execution
    from sengu.experiments.commands.run.answer import resume_results
    from sengu.experiments.commands.run.promises import read_slo
    from sengu.models.script.code import use_code

    target = read_slo(slo, at_most)
    execution = build_execution(workers, dask, max_time)
    long_split_brain_s = read_threshold_override(long_split_brain)
    with use_code(load_scripts(scripts)):
        return resume_results(Path(directory), execution, target, long_split_brain_s, as_is=as_is)


@question(examples=("sengu adjust results",), typed={"directory": "DIR"})
def adjust(directory: Path | str) -> Adjusted:
    """Narrow the confidence intervals of a study without simulating more years.

    By chance, some simulated years have more or longer faults than expected. That deviation is
    known, so its effect can be subtracted (control variates). This helps most for split brain, and
    little for downtime. Percentiles and the worst years are unchanged.

    Args:
        directory: a results directory, written by ``--out``.
    """
    from sengu.experiments.commands.run.adjusted import Adjusted

    return Adjusted(Path(directory))
