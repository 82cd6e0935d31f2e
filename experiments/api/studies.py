"""Run, resume or extend a study, with progress, for Python and the command line alike."""

from __future__ import annotations

import math
import sys
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import read_duration, read_workers
from sengu.experiments.api.missing_operators import describe_missing_operators
from sengu.experiments.api.planning import ADVANCED_OPTIONS, build_study
from sengu.experiments.api.progress import Notes, is_command_line, print_status_once, show_progress
from sengu.experiments.study.claiming import claim_directory, holds_part_of
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.errors import StudyError
from sengu.experiments.study.execution import (
    Begun,
    Execution,
    extend_study,
    resume_study,
    run_study,
)
from sengu.experiments.study.growth import can_grow
from sengu.experiments.study.plan import Study
from sengu.experiments.study.result import Scratch, StudyResult, already_there
from sengu.experiments.study.spec_json import study_from
from sengu.experiments.study.stopping import Stopping
from sengu.experiments.study.storage import failed_in, is_unfinished, read_document, reopen
from sengu.experiments.study.stored_specs import adopt_fresh_start, match_stored_study
from sengu.models.base.spec.remarks import user_stacklevel, warn_once
from sengu.sim.clock import to_seconds

_INTERRUPTED: Final[list[Scratch]] = []
"""Where the study is that was interrupted last, if nobody had named a directory for it."""


def build_execution(
    workers: int, dask: str | None = None, max_time: str | None = None
) -> Execution:
    """Build the execution settings from the arguments of the same names; raises ArgumentError."""
    ways = ADVANCED_OPTIONS.get()
    return Execution(
        read_workers(workers),
        ways.chunk_runs,
        ways.on_error,
        dask=dask,
        max_time_s=None if max_time is None else to_seconds(read_duration("max_time", max_time)),
    )


def simulate_designs(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike],
    how: Execution,
    out: Path | str | None = None,
    *,
    force: bool = False,
    first: Callable[[Study, Execution], object] = lambda study, how: None,
    **of: Any,
) -> tuple[StudyResult, list[str]]:
    """Simulate designs under profiles; return the result and warnings about the input.

    ``of`` are further arguments of `build_study`; ``first`` is done before the study has begun.
    """
    notes = Notes()
    study = build_study(designs, profile, note=notes.add, **of)
    first(study, how)
    result = simulate_study(study, how, out, force=force)
    unattended = describe_missing_operators(study, result)
    return result, [*notes, *unattended]


def simulate_study(
    study: Study, how: Execution, out: Path | str | None = None, *, force: bool = False
) -> StudyResult:
    """Run a study as `finish_study` does, with progress; warn if runs have failed."""
    place = None if out is None else Path(out)
    if place is not None and not force:
        study, difference = match_stored_study(adopt_fresh_start(study, place), place)
        if difference:
            warn_once(
                f"{place}: continues with the design and profile that it stores; the shipped ones "
                f"have changed since ({difference}). For these, name another directory"
            )
    with _track_progress(study, how, place) as (shown, begun):
        result = finish_study(study, shown, place, force=force, begun=begun)
    failed = result.first_failure() if result.failed and not is_command_line() else None
    if failed is not None:
        told = f"{result.failed} runs failed; the first, {failed.name}: {failed.reason}"
        warnings.warn(told, UserWarning, stacklevel=user_stacklevel())
    return result


def continue_study(place: Path, how: Execution) -> StudyResult:
    """Resume the study in a directory, whether it is complete or not."""
    is_complete = failed_in(place) is not None
    study = study_from(read_document(place), place) if is_complete else reopen(place)[0]
    with _track_progress(study, how, place) as (shown, begun):
        if is_complete:
            return extend_study(place, study.replications, shown, begun=begun)
        return resume_study(place, shown, begun=begun)


@contextmanager
def _track_progress(
    study: Study, how: Execution, place: Path | None
) -> Iterator[tuple[Execution, Begun]]:
    """Show the study's progress; on an interruption, note how many runs are saved."""
    with show_progress(study.runs) as progress:

        def begun(kept: int, damaged: int) -> None:
            if place is not None:
                again = f", {damaged} damaged files are run again" if damaged else ""
                most = "at most " if study.precision is not None else ""
                print_status_once(f"{place}: {kept} of {most}{study.runs} runs are there{again}")
            progress.finished(kept)

        try:
            yield progress.attach_to(how), begun
        except (KeyboardInterrupt, StudyError) as error:
            vars(error)["place"] = place
            # Without a directory, what is kept ends with the process.
            if isinstance(error, KeyboardInterrupt) and (place or hasattr(sys, "ps1")):
                error.add_note(f"{progress.done:,} runs are kept: the same call goes on with them")
            raise


def finish_study(
    study: Study,
    how: Execution,
    out: Path | None = None,
    *,
    force: bool = False,
    begun: Begun = lambda kept, damaged: None,
) -> StudyResult:
    """Run a study, or read it if ``out`` holds this very one complete.

    If ``out`` holds a part of it, it goes on from that; ``begun`` is called as by `resume_study`.
    Without ``out``, this process knows where the study is that was interrupted last. Raises
    StudyRefused if ``out`` holds anything else, unless ``force``; and as `run_study`.
    """
    if out is None:
        return _finish_in_scratch(study, how, begun)
    claim_directory(out, force=force, study=study)
    if not force:
        if (kept := already_there(out, study)) is not None:
            print_status_once(f"{out}: has this study already; --force runs it again")
            return kept
        if can_grow(out, study):
            return extend_study(out, study.replications, how, begun=begun)
        if is_unfinished(out):
            return resume_study(out, how, begun=begun)
    return run_study(study, how, directory=out)


def _finish_in_scratch(study: Study, how: Execution, begun: Begun) -> StudyResult:
    scratch = Scratch()
    if _INTERRUPTED and holds_part_of(_INTERRUPTED[0].path, study):
        scratch = _INTERRUPTED.pop()
    try:
        result = finish_study(study, how, scratch.path, begun=begun)
    except KeyboardInterrupt:
        _INTERRUPTED[:] = [scratch]
        raise
    return StudyResult(result.directory, result.failed, scratch)


def derive_exit_status(result: StudyResult) -> ExitStatus:
    """Return exit code 1 if runs have failed, or the stopping rule's goal was not reached."""
    failed = result.first_failure() if result.failed else None
    if failed is None:
        return ExitStatus() if result.stopping is None else _exit_status_of_goal(result.stopping)
    runs = sum(summary.runs + summary.failed for summary in result.summaries())
    place = result.directory / "runs.parquet"
    more = f"; tracebacks: the column error of {place}" if result.scratch is None else ""
    told = f"the first, {failed.name}: {failed.reason}{more}"
    return ExitStatus(1, (f"{result.failed} of {runs} runs failed; {told}",))


def _exit_status_of_goal(stopping: Stopping) -> ExitStatus:
    look, goal = stopping.looks[-1], stopping.precision
    within = f"within --max-{stopping.limit}"
    if isinstance(goal, Decision):
        if stopping.reached:
            return ExitStatus()
        wanted = look.needed(goal)
        more = "too little happened to say how many would do"
        if wanted is not None:
            longer = f"--max-years {wanted}" if stopping.limit == "years" else "a longer --max-time"
            more = f"about {wanted:,} may do: try {longer}, or a greater --worth"
        return ExitStatus(1, (f"not decided {within}, after {look.years:,} years; {more}",))
    asked = 100 * goal.error_share
    if stopping.reached:
        singles = f" and {look.incidents:,} single incidents" if look.incidents else ""
        return ExitStatus(0, (f"{asked:g} % reached after {look.years:,} years{singles}",))
    worst = look.worst()
    reach = worst.share / (1 - worst.share) if worst.share < 1 else math.inf
    known = f"known to {100 * reach:.3g} %" if math.isfinite(reach) else "hardly known at all"
    seen = "" if worst.events is None else f", {worst.events:,} seen"
    told = (
        f"{asked:g} % not reached {within}: after {look.years:,} years the {worst.metric} of "
        f"{worst.design} under {worst.profile} is {known}{seen}"
    )
    return ExitStatus(1, (told,))
