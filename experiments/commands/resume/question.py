"""`sengu.resume` and ``sengu resume``."""

from collections.abc import Sequence
from pathlib import Path

from sengu.experiments.api.argument_types import Script, Share
from sengu.experiments.commands.base.question import ViewOption, question
lazy from sengu.experiments.api.arguments import read_threshold_override
lazy from sengu.experiments.api.designs import load_scripts
lazy from sengu.experiments.commands.base.studies import build_execution
lazy from sengu.experiments.commands.resume.answer import resume_results
lazy from sengu.experiments.commands.run.answer import Results
lazy from sengu.experiments.commands.run.promises import read_slo
lazy from sengu.models.script.code import use_code


@question(
    examples=("sengu resume results", "sengu resume results --slo 99.95%"),
    also=("continue",),
    typed={"directory": "DIR"},
    prints=(ViewOption("--all", "Print all numbers.", "details"),),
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
    per: str = "month",
    long_split_brain: str | None = None,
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
        slo, at_most, per: as for :func:`run`.
        long_split_brain: as for :func:`run`; by default the value that the study was run with.

    Raises StudyRefused if there is no study, its scripts' code is missing, or this version of sengu
    gives different results; StudyError if it cannot be finished.
    """
    target = read_slo(slo, at_most, per)
    execution = build_execution(workers, dask, max_time)
    long_split_brain_s = read_threshold_override(long_split_brain)
    with use_code(load_scripts(scripts)):
        return resume_results(Path(directory), execution, target, long_split_brain_s, as_is=as_is)
