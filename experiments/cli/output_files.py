"""Keep a command's report out of its files, and say if a closed pipe cancels one."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, redirect_stdout, suppress
from pathlib import Path

from sengu.experiments.cli.reporting import print_note
lazy from sengu.experiments.results.atomic_write import is_special_file
lazy from sengu.experiments.results.open_streams import is_standard_output


@contextmanager
def reserve_stdout(paths: Sequence[Path], *, as_json: bool) -> Iterator[None]:
    """Print the report on stderr if one of the outputs is stdout. JSON stays on stdout."""
    shared = next(filter(is_standard_output, paths), None)
    if shared is None:
        yield
    elif as_json:
        print_note(f"warning: {shared} is standard output, so it is mixed with the JSON")
        yield
    else:
        with redirect_stdout(sys.stderr):
            yield


@contextmanager
def report_cancelled_files(paths: Sequence[Path]) -> Iterator[None]:
    """Name the files that were not written because the reader of the report has gone."""
    before = {path: _identify(path) for path in paths if not _is_stream(path)}
    try:
        yield
    except BrokenPipeError, SystemExit:  # rich exits if the pipe is closed
        for path, identity in before.items():
            if _identify(path) == identity:
                with suppress(OSError):
                    print_note(f"{path} was not written, because standard output was closed")
        raise


def _is_stream(path: Path) -> bool:
    """Return whether a path is a descriptor, a device or a pipe. An invalid path is none."""
    with suppress(OSError, ValueError):
        return is_special_file(path) and not path.is_dir()
    return False


def _identify(path: Path) -> tuple[int, int] | None:
    """Return what changes when a path is written; None if it does not exist."""
    try:
        status = path.stat()
    except OSError, ValueError:
        return None
    return status.st_ino, status.st_mtime_ns
