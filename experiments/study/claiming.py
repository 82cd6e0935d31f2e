"""Check that a study may be written to a directory, before hours of work begin."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from sengu.experiments.errors import StudyRefused, describe_choices
from sengu.experiments.results.checksums import COMPLETE
from sengu.experiments.results.parquet import read_column_names
from sengu.experiments.results.paths import path_exists
from sengu.experiments.results.schema import ResultsError
from sengu.experiments.study.chunk_files import CHUNKS, count_saved_runs
from sengu.experiments.study.plan import Study
from sengu.experiments.study.spec_json import SPEC, describe_changes, is_utf_8
from sengu.experiments.study.storage import (
    ANNUAL,
    CONTEXT,
    FILES,
    LOCK,
    TABLE_FILES,
    describe_os_error,
    is_model_study,
    is_unfinished,
    lock_directory,
    read_document,
    read_json_object,
    refuse_protected_study,
    translate_disk_errors,
)
from sengu.models.base.local_shell import quote


@contextmanager
def hold_directory(directory: Path) -> Iterator[None]:
    """Lock a directory while a study is written there. A new one is removed if it stays empty.

    Raises StudyRefused if it cannot be created, or another process is using it.
    """
    is_new = not (path_exists(directory) and directory.is_dir())
    if is_new:
        claim_directory(directory)
        with translate_disk_errors(directory):
            directory.mkdir(parents=True, exist_ok=True)

    try:
        with lock_directory(directory):
            yield
    finally:
        if is_new:
            with suppress(OSError):
                directory.rmdir()


def claim_directory(directory: Path, *, force: bool = False, study: Study | None = None) -> None:
    """Check that the results of ``study`` may be written to ``directory``.

    Raises StudyRefused if ``directory`` is not a writable directory or, unless ``force`` is set, if
    it contains anything other than all or part of this study. A study that is running is refused
    even with ``force``.
    """
    if path_exists(directory) and not directory.is_dir():
        raise StudyRefused(f"{directory} is a file, not a directory")
    if not is_utf_8(str(directory)):
        raise StudyRefused(f"{directory}: the name is not valid UTF-8; choose another directory")
    try:
        entries = [*directory.iterdir()] if directory.exists() else []
        names = {entry.name for entry in entries if not _is_remnant(entry)}
    except OSError as error:
        raise StudyRefused(f"{directory} cannot be read: {describe_os_error(error)}") from None
    if directory / LOCK in entries:
        with lock_directory(directory):
            pass  # A killed process has left the file.

    if names and not names >= {SPEC, COMPLETE} and not is_unfinished(directory) and not force:
        missing = f", because {COMPLETE} is missing" if names >= {SPEC, *TABLE_FILES} else ""
        raise StudyRefused(
            f"{directory} is not empty and contains no study{missing}; choose another directory, "
            "or use --force to write there anyway"
        )
    if is_unfinished(directory) and not force:
        if study is None or not contains_unfinished(directory, study):
            raise StudyRefused(_describe_unfinished(directory, study))
        return
    if names >= {SPEC, COMPLETE} and study is not None and not force:
        _refuse_other_study(directory, study)
        # The study may only need to be read.
        return
    _refuse_foreign_files(directory)
    nearest = next(path for path in (directory, *directory.absolute().parents) if path.exists())
    try:
        # Try to write instead of calling os.access, which is unreliable for root.
        with TemporaryDirectory(dir=nearest):
            pass
    except OSError as error:
        prefix = "" if nearest == directory else f"{nearest}: "
        raise StudyRefused(f"{directory}: {prefix}{describe_os_error(error)}") from None
    refuse_protected_study(directory)


def _is_remnant(path: Path) -> bool:
    """Return whether a study may have left this entry before it wrote ``spec.json``."""
    if path.name in (CHUNKS, ANNUAL):
        return path.is_dir() and not any(path.iterdir())
    return path.name in (LOCK, CONTEXT) or path.match(f".{SPEC}.*.tmp")


def contains_unfinished(directory: Path, study: Study) -> bool:
    """Return whether ``directory`` contains this study, unfinished."""
    with suppress(StudyRefused):
        return is_unfinished(directory) and not describe_changes(
            read_document(directory), study, directory
        )
    return False


def _refuse_other_study(directory: Path, study: Study) -> None:
    try:
        document = read_document(directory)
        if is_model_study(directory):
            document["years"] = study.replications
        changes = describe_changes(document, study, directory, may_have_fewer_years=True)
    except StudyRefused as error:
        raise StudyRefused(f"{error}; {describe_choices(directory)}") from None
    if changes:
        raise StudyRefused(
            f"{directory} contains another complete study: {changes}; {describe_choices(directory)}"
        )
    if is_model_study(directory) and study.estimator == "years":
        raise StudyRefused(
            f"{directory} contains an annual estimate, which whole years would replace; "
            + describe_choices(directory)
        )


def _describe_unfinished(directory: Path, study: Study | None) -> str:
    document = read_document(directory)
    points, years = document.get("points"), document.get("years")
    if not isinstance(points, list) or not isinstance(years, int):
        raise StudyRefused(f"{directory / SPEC} is damaged: unexpected contents")
    at_most = "at most " if "precision" in document else ""
    done = f"{count_saved_runs(directory)} of {at_most}{len(points) * years} runs done"
    try:
        changes = describe_changes(document, study, directory) if study is not None else ""
    except StudyRefused as error:
        raise StudyRefused(f"{error}; use `--force` to start over") from None
    other = f"another unfinished study ({done}): {changes}" if changes else ""
    return (
        f"{directory} contains {other or f'this study, which is unfinished ({done})'}; "
        f"run `sengu resume {quote(str(directory))}` to continue, or use `--force` to start over"
    )


def _refuse_foreign_files(directory: Path) -> None:
    """Raise StudyRefused if a file that would be overwritten is clearly not sengu's."""
    for name in FILES:
        path = directory / name
        try:
            keys = read_json_object(path) if path.suffix == ".json" else read_column_names(path)
        except StudyRefused, OSError, ResultsError:
            # The file is missing or damaged; --force may overwrite it.
            continue
        if keys and not {"points", "runs", "design"} & {*keys}:
            raise StudyRefused(
                f"{path} is not a sengu file and would be overwritten; choose another directory"
            )
