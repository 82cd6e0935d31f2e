"""Print notes on stderr, stream partial results, and report interrupted or failed studies."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from sengu.experiments.cli.errors import StoppedError
from sengu.experiments.cli.output import show
from sengu.experiments.display.progress import Part, send_output_to
from sengu.experiments.display.terminal import print_to_stderr
from sengu.experiments.workers.command_scope import share_workers
from sengu.experiments.workers.interruption import Terminated
from sengu.models.base.local_shell import join
lazy from sengu.experiments.errors import StudyError, StudyRefused
lazy from sengu.experiments.study.chunk_files import count_saved_runs
lazy from sengu.experiments.study.storage import is_unfinished
lazy from sengu.models.script.code import available_files, format_script_args


def print_note(line: str) -> None:
    """Print a line on stderr, where it is not mistaken for a part of the result."""
    print_to_stderr(f"sengu: {line}")


@contextmanager
def stream_output(*, silent: bool = False) -> Iterator[list[Part]]:
    """Print output as it is produced inside the ``with`` block.

    An interruption or a failed study is reported in one line. Yields a list of the parts printed so
    far. With ``silent``, nothing is printed early.
    """
    early: list[Part] = []

    def print_immediately(part: Part) -> None:
        early.append(part)
        show([part])
        sys.stdout.flush()  # stdout may be a pipe

    with (
        report_early_end(),
        share_workers(),
        send_output_to(None if silent else print_immediately),
    ):
        yield early


@contextmanager
def report_early_end() -> Iterator[None]:
    """Report an interrupted or failed study in one line, with the command that resumes it."""
    try:
        yield
    except StudyRefused:
        raise
    except StudyError as error:
        raise StoppedError(f"{error}{_suggest_resume(error)}", 1) from None
    except Terminated as stop:
        raise StoppedError(f"terminated{_suggest_resume(stop)}", stop.exit_code) from None
    except KeyboardInterrupt as stop:
        raise StoppedError(f"interrupted{_suggest_resume(stop)}", 130) from None


def _suggest_resume(stop: BaseException) -> str:
    if kept := getattr(stop, "kept", ""):
        return f"; {kept}"

    directory: Path | None = getattr(stop, "place", None)
    if directory is None or not is_unfinished(directory):
        return ""
    command = join(["sengu", "resume", str(directory), *format_script_args(available_files())])
    return f"; {count_saved_runs(directory)} runs are saved, and `{command}` continues the study"
