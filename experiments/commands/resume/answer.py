"""Reopen a stored study; a sweep or a comparison prints its scorecard again."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.api.argument_types import Script
from sengu.experiments.api.arguments import (
    ArgumentError,
    expose_to_python,
)
from sengu.experiments.api.designs import load_scripts
from sengu.experiments.commands.base.studies import (
    awaits_model,
    begin_model_study,
    complete_context,
    continue_study,
    finish_model_study,
    load_estimates,
    open_years,
)
from sengu.experiments.commands.run.answer import Comparison, Results
from sengu.experiments.commands.run.promises import (
    SloRequest,
    derive_slo_exit_code,
)
from sengu.experiments.commands.sweep.answer import Sweep
from sengu.experiments.estimate.context import read_context, save_context
from sengu.experiments.estimate.result import PlannedYears, StudyResult
from sengu.experiments.study.execution import Execution, end_study
from sengu.experiments.study.spec_json import read_swept_values, study_from_document
from sengu.experiments.study.storage import (
    count_failed_runs,
    is_model_study,
    is_unfinished,
    lock_directory,
    read_document,
    read_stopping_outcome,
)
from sengu.experiments.study.stored_years import StoredYears


@expose_to_python
def open_study(directory: Path | str, *, scripts: Script | Sequence[Script] = ()) -> Results:
    """Open a results directory, written by ``out`` or by a command.

    ``scripts`` supplies the code of the study's scripts, as for :func:`design`; it is needed only
    to replay incidents. Raises StudyRefused if there is no complete study.
    """
    load_scripts(scripts)
    years = open_years(Path(directory))
    return _wrap(years, None)


def resume_results(
    directory: Path,
    execution: Execution,
    slo: SloRequest | None,
    long_split_brain_s: float | None,
    *,
    as_is: bool,
) -> Results:
    """Resume a study, or load it if it is complete."""
    document = read_document(directory)
    failed = count_failed_runs(directory)
    stopping = read_stopping_outcome(directory)
    has_more_time = execution.max_time_s is not None
    if has_more_time and "precision" not in document:
        problem = "requires --precision or --decide, and this study has neither"
        raise ArgumentError("max_time", problem)
    ran_out = stopping is not None and stopping.limit == "time"
    continues = ran_out and has_more_time and not as_is
    if failed is None or continues:
        with lock_directory(directory):
            result = _finish(directory, execution, as_is=as_is)
            if result is None or long_split_brain_s is not None:
                result = _load_result(directory, long_split_brain_s, execution)
        return _wrap(result, slo)

    results = _wrap(_load_result(directory, long_split_brain_s, execution), slo)
    # The stopping outcome was reported when the study finished.
    message = f"{directory}: the study is already complete"
    if has_more_time and not ran_out:
        message += ", so --max-time has no effect"
    results.ending = ExitStatus(derive_slo_exit_code(results.slo_results), (message,))
    return results


def _finish(directory: Path, execution: Execution, *, as_is: bool) -> StudyResult | None:
    """Finish a locked study that was interrupted or ran out of time; return any annual estimate."""
    if as_is:
        end_study(directory)
        return None

    if is_model_study(directory):
        study = study_from_document(read_document(directory), directory)
        begin_model_study(study, directory, read_context(directory), force=False)
    if is_unfinished(directory) and awaits_model(directory):
        return finish_model_study(directory, read_context(directory), execution)

    continue_study(directory, execution)
    return None


def _load_result(
    directory: Path, long_split_brain_s: float | None, execution: Execution
) -> StudyResult:
    """Return the result of a complete study, after any work that follows its whole years."""
    years = open_years(directory, execution)
    context = read_context(directory)
    if context.needs_outages:
        context = complete_context(context, years.study, execution)
        if saved_in := years.saved_in:
            save_context(saved_in, context)
    return load_estimates(years, context.with_threshold(long_split_brain_s), execution)


def _wrap(source: StudyResult | StoredYears | PlannedYears, slo: SloRequest | None) -> Results:
    """Return the kind of results that the study's command returned."""
    if read_swept_values(source.document):
        return Sweep(source, slo=slo)

    if _has_single_faults(source):
        with suppress(ValueError):  # A study that ended early may lack a design.
            return Comparison(source, slo=slo)
    return Results(source, slo=slo)


def _has_single_faults(source: StudyResult | StoredYears | PlannedYears) -> bool:
    """Return whether a study stores trials of single faults, which `run` does not."""
    if isinstance(source, StudyResult):
        return source.context.outages is not None
    return source.saved_in is not None and read_context(source.saved_in).outages is not None
