"""Run, resume or extend a study and show its progress, in Python or on the command line."""

import math
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, Final

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.api.arguments import expose_to_python, read_duration, read_workers
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import list_titles
from sengu.experiments.cache.session import find_session
from sengu.experiments.commands.base.designs import load_designs
from sengu.experiments.commands.base.missing_operators import describe_missing_operators
from sengu.experiments.commands.base.planning import ADVANCED_OPTIONS, StudyRequest, build_study
from sengu.experiments.display.progress import (
    ANNUAL_ESTIMATE,
    Notes,
    print_status,
    print_status_once,
    show_progress,
    warn_caller,
)
from sengu.experiments.errors import StudyError, StudyRefused, describe_choices
from sengu.experiments.estimate.analysis.loads import read_balances
from sengu.experiments.estimate.context import StudyContext, save_context
from sengu.experiments.estimate.frequent_faults import list_excessive_faults, refuse_frequent_faults
from sengu.experiments.estimate.lasting_outages import find_lasting_outages
from sengu.experiments.estimate.result import PlannedYears, StudyResult
from sengu.experiments.phrases import pluralise
from sengu.experiments.study.chunk_files import count_saved_runs
from sengu.experiments.study.claiming import claim_directory, contains_unfinished, hold_directory
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.execution import (
    Execution,
    StartCallback,
    extend_study,
    resume_study,
    run_study,
)
from sengu.experiments.study.growth import can_grow
from sengu.experiments.study.plan import DEFAULT_YEARS, Study
from sengu.experiments.study.saved_years import SavedYears
from sengu.experiments.study.spec_json import has_same_source, study_from_document
from sengu.experiments.study.stopping import Stopping
from sengu.experiments.study.storage import (
    Preparer,
    add_tables,
    begin_study,
    count_failed_runs,
    finish_without_years,
    is_model_study,
    is_unfinished,
    lacks_tables,
    lock_directory,
    read_document,
    read_stopping_outcome,
    reopen,
    require_complete,
)
from sengu.experiments.study.stored_specs import adopt_fresh_start, match_stored_study
from sengu.experiments.study.stored_years import Scratch, StoredYears, load_if_complete
from sengu.experiments.study.study_directory import StudyDirectory
from sengu.experiments.workers.pace import TaskProgress
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.base.spec.remarks import warn_once
from sengu.sim.clock import YEAR_NS, to_seconds
lazy from sengu.experiments.commands.base.fault_trials import try_faults
lazy from sengu.experiments.estimate.annual_tables import TableMaps, estimate_study, group_points
lazy from sengu.experiments.estimate.fault_trials import FaultTrials
lazy from sengu.experiments.text.estimates.interim_means import InterimMeans

_INTERRUPTED: Final[list[Scratch]] = []
"""The temporary directory of the last interrupted study that was run without ``out``."""

_MIN_SIDE_BY_SIDE: Final = 4
"""Heuristic: so many tables get a worker each, even if other workers then stay idle.

Eight workers that share the incidents of one table are only about three times as fast as one.
"""


def build_execution(
    workers: int, dask: str | None = None, max_time: str | None = None
) -> Execution:
    """Build the execution settings from the arguments of the same names; raises ArgumentError."""
    options = ADVANCED_OPTIONS.get()
    return Execution(
        workers=read_workers(workers),
        chunk_runs=options.chunk_runs,
        on_error=options.on_error,
        dask=dask,
        max_time_s=None if max_time is None else to_seconds(read_duration("max_time", max_time)),
        find_lasting=find_lasting_outages,
    )


def simulate_designs(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike],
    request: StudyRequest,
    execution: Execution,
    out: Path | str | None = None,
    *,
    force: bool = False,
    before_start: Callable[[Study, Execution], FaultTrials | None] = lambda study, execution: None,
) -> tuple[StudyResult, list[str]]:
    """Simulate designs under profiles; return the result and warnings about the input.

    ``before_start`` may return the trials of single faults, which are saved with the study.
    """
    warnings_on_input: list[str] = []
    study = build_study(designs, profile, request, warnings_on_input.append)

    # A refusal would repeat these warnings, so they wait for the result.
    deferred = list_excessive_faults(study)
    notes = Notes()
    for warning in warnings_on_input:
        if warning not in deferred:
            notes.add(warning)

    context = StudyContext(request.long_split_brain_s)
    if trials := before_start(study, execution):
        context = context.with_trials(trials)
    if len(names := dict.fromkeys(point.design_name for point in study.points)) > 1:
        loaded = load_designs(designs, settings=())
        context = replace(context, titles=list_titles(dict(zip(names, loaded, strict=True))))

    result = simulate_study(study, execution, out, context, force=force)
    for warning in deferred:
        notes.add(warning)
    return result, [*notes, *describe_missing_operators(study, result)]


def simulate_study(
    study: Study,
    execution: Execution,
    out: Path | str | None = None,
    context: StudyContext | None = None,
    *,
    force: bool = False,
) -> StudyResult:
    """Run a study and show its progress.

    A study that uses the annual model simulates its whole years only on demand.
    """
    directory = None if out is None else Path(out)
    context = context or StudyContext()
    try:
        with nullcontext() if directory is None else hold_directory(directory):
            result = _simulate_study(study, execution, directory, context, force=force)
    except KeyboardInterrupt as interruption:
        if study.estimator == "annual" and "place" not in vars(interruption):
            _note_kept_work(interruption, out)
        raise

    arguments = {(point.design_name, point.profile_name): point.arguments for point in study.points}
    return replace(result, arguments=arguments)


def _note_kept_work(interruption: KeyboardInterrupt, out: Path | str | None) -> None:
    """Record what an interruption of the annual model keeps, for Python and the command line."""
    if find_session():
        kept = "the simulations so far are cached, and a repeat continues from them"
    elif out is None:
        kept = "nothing is kept, because the cache is off"
    else:
        kept = f"the finished estimates are saved in {out}"
    vars(interruption)["kept"] = kept
    interruption.add_note(kept)


def _simulate_study(
    study: Study,
    execution: Execution,
    directory: Path | None,
    context: StudyContext,
    *,
    force: bool,
) -> StudyResult:
    if study.estimator == "annual" and directory is None:
        context = complete_context(context, study, execution)
        return load_estimates(plan_years(study, execution), context, execution)

    if directory is not None and _is_for_model(study, directory, force=force):
        begin_model_study(study, directory, context, force=force)
        return finish_model_study(directory, context, execution)

    years = _simulate_years(study, context, execution, directory, force=force)
    context = complete_context(replace(context, needs_loads=False), study, execution)
    save_context(years.directory, context)
    if directory is not None:
        years = _open_saved_years(directory, execution)
    if study.estimator == "years":
        # The directory may hold the same years as a study of the annual model.
        return StudyResult.from_years(years, context)
    return load_estimates(years, context, execution)


def _is_for_model(study: Study, directory: Path, *, force: bool) -> bool:
    """Return whether a study uses the annual model, and has no whole years to continue."""
    if study.estimator != "annual":
        return False
    claim_directory(directory, force=force, study=study)
    if force or is_model_study(directory):
        return True
    if is_unfinished(directory):
        return awaits_model(directory)
    return count_failed_runs(directory) is None


def awaits_model(directory: Path) -> bool:
    """Return whether an unfinished study uses the annual model, and has begun no whole years."""
    return read_document(directory)["estimator"] == "annual" and not count_saved_runs(directory)


def begin_model_study(study: Study, directory: Path, context: StudyContext, *, force: bool) -> None:
    """Write the inputs of a study, unless its claimed and locked directory has them already.

    A study that ran out of time begins again; the cache has its samples.
    """
    stopping = read_stopping_outcome(directory)
    force |= stopping is not None and stopping.limit == "time"
    if not force and count_failed_runs(directory) is not None:
        _report_complete(directory)
    elif force or not is_unfinished(directory):
        begin_study(directory, study, _make_context_saver(context))


def _make_context_saver(context: StudyContext) -> Preparer:
    """Return a callback that saves the context, so that a study resumes without its command."""
    return lambda directory, document: save_context(directory, context, document)


def _report_complete(directory: Path) -> None:
    version = read_document(directory)["version"]
    print_status_once(
        f"{directory} already contains this study, saved by sengu {version}; "
        + describe_choices(directory)
    )


def finish_model_study(directory: Path, context: StudyContext, execution: Execution) -> StudyResult:
    """Compute what a locked study of the annual model lacks, and mark it complete."""
    study = study_from_document(read_document(directory), directory)
    context = complete_context(context, study, execution)
    save_context(directory, context)

    result = load_estimates(plan_years(study, execution, directory), context, execution)
    if is_unfinished(directory):
        finish_without_years(directory, result.stopping)
    return result


def open_years(directory: Path, execution: Execution | None = None) -> StoredYears | PlannedYears:
    """Return the whole years of a complete study, which may have to be simulated on first use.

    Raises StudyRefused if there is no such study.
    """
    execution = execution or build_execution(workers=0)
    require_complete(directory)
    if not is_model_study(directory):
        return _open_saved_years(directory, execution)
    study = study_from_document(read_document(directory), directory)
    return plan_years(study, execution, directory)


def _open_saved_years(directory: Path, execution: Execution) -> SavedYears:
    return SavedYears(directory, require_complete(directory), _defer_years(execution, home=None))


def plan_years(study: Study, execution: Execution, directory: Path | None = None) -> PlannedYears:
    """Return the whole years of a study of the annual model, to be simulated on first use."""
    home = None if directory is None else StudyDirectory(directory)
    return PlannedYears(study, _defer_years(execution, home), home)


def _defer_years(
    execution: Execution, home: StudyDirectory | None
) -> Callable[[Study], StoredYears]:
    # The callbacks are left out, for `pickle`.
    options = {name: value for name, value in vars(execution).items() if not callable(value)}
    return partial(_simulate_on_demand, home=home, **options)


def complete_context(
    context: StudyContext, study: Study | None, execution: Execution
) -> StudyContext:
    """Return the context with the single faults and the loads, if it still needs them."""
    if study is None:
        return context

    if context.needs_outages:
        context = context.with_trials(try_faults(study, context.current, execution.workers))

    if context.needs_loads:
        # The annual model does not measure the load of each instance, so runs of a month do.
        month = Study(study.points, DEFAULT_YEARS, study.seed, horizon_ns=YEAR_NS // 12)
        loads = read_balances(simulate_study(month, execution))
        context = replace(context, needs_loads=False, loads=tuple(loads))
    return context


def add_outages(result: StudyResult, *, with_rows: bool = False) -> StudyResult:
    """Return the annual estimates of several designs with the single faults that a run omits.

    Without them, a design that never fails over could lead a comparison, with no warning.
    """
    designs = {point.design_name for point in result.points}
    is_complete = result.context.outages is not None or result.context.paths
    if is_complete or len(designs) < 2 or result.study is None or not result.estimates.totals:
        return result

    trials = try_faults(result.study, current={}, workers=1, with_rows=with_rows)
    return replace(result, context=result.context.with_trials(trials))


def load_estimates(
    years: StoredYears | PlannedYears, context: StudyContext, execution: Execution
) -> StudyResult:
    """Call `estimate_study` with workers, and show its progress."""

    @contextmanager
    def start_workers(missing: int) -> Iterator[TableMaps]:
        assert years.study is not None  # Otherwise no worker is needed.
        points = years.study.points
        is_side_by_side = missing >= max(2, min(_MIN_SIDE_BY_SIDE, execution.workers))

        with show_progress(100, label=ANNUAL_ESTIMATE) as display:
            progress = TaskProgress(len(group_points(points)), display.make_gauge())
            means = InterimMeans(points, display)
            with worker_map(
                execution.workers, execution.dask, long=is_side_by_side, on_progress=progress
            ) as map_over:
                if is_side_by_side:
                    yield TableMaps(progress, map_tables=map_over, on_estimate=means.add)
                else:
                    yield TableMaps(progress, map_incidents=map_over, on_estimate=means.add)

    return estimate_study(years, context, start_workers, max_time_s=execution.max_time_s)


@expose_to_python
def _simulate_on_demand(study: Study, home: StudyDirectory | None, **options: Any) -> StoredYears:
    """Return the planned years of a study; ``options`` are those of `Execution`.

    A saved study keeps them if this same source made it, and it is still in a writable directory.
    """
    execution = Execution(**options, find_lasting=find_lasting_outages)
    directory = None if home is None else home.find()
    if directory is not None and is_unfinished(directory):
        refuse_frequent_faults(study)
        continue_study(directory, execution)  # They replace the annual model.
    if directory is not None and not lacks_tables(directory):
        return _open_saved_years(directory, execution)

    refuse_frequent_faults(study)  # Before the years are announced.
    if study.precision is None:
        print_status(f"simulating {pluralise(study.runs, 'whole year')}")
    years = _simulate_years(study, StudyContext(), execution, None, force=False)
    if home is None or directory is None:
        return years

    with suppress(OSError, StudyRefused), lock_directory(directory):
        if home.find() and has_same_source(read_document(directory)):
            add_tables(directory, years.directory)
            return _open_saved_years(directory, execution)
    return years


def _simulate_years(
    study: Study,
    context: StudyContext,
    execution: Execution,
    directory: Path | None,
    *,
    force: bool,
) -> StoredYears:
    """Simulate whole years with `finish_study`, and warn if any run failed."""
    refuse_frequent_faults(study)
    if directory is not None and not force:
        study, difference = match_stored_study(adopt_fresh_start(study, directory), directory)
        if difference:
            warn_once(
                f"{directory}: continuing with the stored design and profile; the shipped ones "
                f"have changed since ({difference}). To use the new ones, choose another directory"
            )
    execution = replace(execution, prepare=_make_context_saver(context))
    with _track_progress(study, execution, directory) as (tracked, begun):
        years = finish_study(study, tracked, directory, force=force, begun=begun)
    if years.failed and (first := years.first_failure()):
        warn_caller(f"{years.failed} runs failed; the first, {first.name}: {first.reason}")
    return years


def continue_study(directory: Path, execution: Execution) -> StoredYears:
    """Resume the study in a directory, whether it is complete or not."""
    is_complete = count_failed_runs(directory) is not None
    if is_complete:
        study = study_from_document(read_document(directory), directory)
    else:
        study, _ = reopen(directory)
    with _track_progress(study, execution, directory) as (tracked, begun):
        if is_complete:
            return extend_study(directory, study.replications, tracked, begun=begun)
        return resume_study(directory, tracked, begun=begun)


@contextmanager
def _track_progress(
    study: Study, execution: Execution, directory: Path | None
) -> Iterator[tuple[Execution, StartCallback]]:
    """Show the study's progress; on an interruption, note how many runs are saved."""
    with show_progress(study.runs) as progress:

        def on_start(saved: int, damaged: int) -> None:
            if directory is not None and (saved or damaged):
                rerun = f", {damaged} damaged files will be redone" if damaged else ""
                at_most = "at most " if study.precision is not None else ""
                print_status_once(
                    f"{directory}: {saved} of {at_most}{study.runs} runs already done{rerun}"
                )
            progress.finished(saved)

        try:
            yield progress.attach_to(execution), on_start
        except (KeyboardInterrupt, StudyError) as error:
            vars(error)["place"] = directory
            # Without a directory, the saved runs are lost when the process ends.
            if isinstance(error, KeyboardInterrupt) and (directory or hasattr(sys, "ps1")):
                error.add_note(f"{progress.done:,} runs are saved; repeat the call to resume")
            raise


def finish_study(
    study: Study,
    execution: Execution,
    out: Path | None = None,
    *,
    force: bool = False,
    begun: StartCallback = lambda saved, damaged: None,
) -> StoredYears:
    """Run a study, or load it if ``out`` already contains it.

    A partial study in ``out`` is resumed, and ``begun`` is called as in `resume_study`. Without
    ``out``, the last study that was interrupted in this process can be resumed. Raises StudyRefused
    if ``out`` contains anything else and ``force`` is not set. Other errors are the same as for
    `run_study`.
    """
    if out is None:
        return _finish_in_scratch(study, execution, begun)
    claim_directory(out, force=force, study=study)
    if not force:
        if (stored := load_if_complete(out, study)) is not None:
            _report_complete(out)
            return stored
        if can_grow(out, study):
            return extend_study(out, study.replications, execution, begun=begun)
        if is_unfinished(out):
            return resume_study(out, execution, begun=begun)
    return run_study(study, execution, directory=out)


def _finish_in_scratch(study: Study, execution: Execution, begun: StartCallback) -> StoredYears:
    scratch = Scratch()
    if _INTERRUPTED and contains_unfinished(_INTERRUPTED[0].path, study):
        scratch = _INTERRUPTED.pop()
    try:
        years = finish_study(study, execution, scratch.path, begun=begun)
    except KeyboardInterrupt:
        _INTERRUPTED[:] = [scratch]
        raise
    return StoredYears(years.directory, years.failed, scratch)


def derive_exit_status(result: StudyResult) -> ExitStatus:
    """Return the exit status, which is 1 if a run failed or the stopping goal was not reached."""
    years = result.years
    failed = years.first_failure() if isinstance(years, StoredYears) and years.failed else None
    if failed is None:
        return ExitStatus() if result.stopping is None else _derive_goal_status(result.stopping)

    assert isinstance(years, StoredYears)
    runs = sum(
        summary.runs + summary.failed for summary in years.summaries(result.long_split_brain_s)
    )
    path = years.directory / "runs.parquet"
    hint = f"; tracebacks: column 'error' of {path}" if years.scratch is None else ""
    details = f"the first, {failed.name}: {failed.reason}{hint}"
    return ExitStatus(1, (f"{years.failed} of {runs} runs failed; {details}",))


def _derive_goal_status(stopping: Stopping) -> ExitStatus:
    look = stopping.looks[-1]
    goal = stopping.precision
    sample = look.describe_sample()
    within = f"within --max-{stopping.limit}"
    if isinstance(goal, Decision):
        if stopping.is_goal_reached:
            return ExitStatus()
        needed = look.required_sample_size(goal)
        advice = "too few events to estimate how many are needed"
        if needed is not None:
            longer = f"--max-years {needed}" if stopping.limit == "years" else "a longer --max-time"
            advice = f"about {needed:,} are needed: try {longer}, or a larger --worth"
        return ExitStatus(1, (f"not decided {within}, after {sample}; {advice}",))
    target_percent = 100 * goal.error_share
    if stopping.is_goal_reached:
        return ExitStatus(0, (f"{target_percent:g} % reached after {sample}",))
    worst = look.worst()
    error_share = worst.share / (1 - worst.share) if worst.share < 1 else math.inf
    precision = (
        f"known to {100 * error_share:.3g} %" if math.isfinite(error_share) else "still unknown"
    )
    seen = "" if worst.events is None else f", {worst.events:,} seen"
    message = (
        f"{target_percent:g} % not reached {within}: after {sample} the "
        f"{worst.metric} of {worst.design} under {worst.profile} is {precision}{seen}"
    )
    return ExitStatus(1, (message,))
