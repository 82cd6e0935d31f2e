"""Check output files and directories in advance, so that user data is never overwritten."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from sengu.experiments.api.argument_types import Output
from sengu.experiments.api.arguments import ArgumentError, report_write_errors
from sengu.experiments.results.atomic_write import (
    is_special_file,
    require_unprotected,
    temporary_path,
)
from sengu.experiments.results.open_streams import require_open
from sengu.experiments.results.paths import path_exists
from sengu.models.base.overwrite_guard import InputIsOutput, declare_outputs
lazy from sengu.experiments.study.chunk_files import CHUNKS
lazy from sengu.experiments.study.spec_json import SPEC
lazy from sengu.experiments.study.storage import FILES

PICTURE_SUFFIXES: Final = (".png", ".svg", ".pdf")


Target = tuple[str, Path, Output]
"""The name of an argument, its path, and the kind of output."""


@contextmanager
def guard_outputs(targets: Sequence[Target]) -> Iterator[None]:
    """Check that the targets can be written, and that the ``with`` block reads none of them.

    Raises ArgumentError.
    """
    named: dict[Path, str] = {}
    for argument, path, kind in targets:
        with report_write_errors(argument, path):
            _require_writable(argument, path, kind)
        if not is_special_file(path) and named.setdefault(path.resolve(), argument) != argument:
            raise ArgumentError(argument, f"{path} is used for two outputs; choose another file")
    try:
        with declare_outputs((argument, path) for argument, path, _ in targets):
            yield
    except InputIsOutput as error:
        why = f"{error.path} is also an input, and would be overwritten; choose another file"
        raise ArgumentError(error.argument, why) from None


def _require_writable(argument: str, path: Path, kind: Output) -> None:
    if kind is Output.FOLDER:
        path.mkdir(parents=True, exist_ok=True)
        return
    if kind is Output.PICTURE and path.suffix.lower() not in PICTURE_SUFFIXES:
        formats = " or ".join(PICTURE_SUFFIXES)
        raise ArgumentError(argument, f"{path}: figures are written as {formats}")
    if not path.absolute().parent.is_dir():
        raise ArgumentError(argument, f"{path}: no such directory")
    if path.is_dir():
        raise ArgumentError(argument, f"{path} is a directory; specify a file in it")
    if is_special_file(path):
        require_open(path)
        return
    if path_exists(path) and _is_part_of_study(path.resolve()):
        raise ArgumentError(argument, f"{path} is part of a stored study; choose another file")
    require_unprotected(path)

    # Test by writing: permissions do not reveal a read-only file system to root.
    probe = temporary_path(path.resolve())
    probe.touch()
    probe.unlink()


def _is_part_of_study(path: Path) -> bool:
    if path.parent.name == CHUNKS:
        return path.parent.with_name(SPEC).is_file()
    return path.name in FILES and path.with_name(SPEC).is_file()
