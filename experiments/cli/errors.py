"""Error reporting of the command line: one line on stderr, and an exit code.

Exit code 2 means invalid input; 1 means that the command or its output failed.
"""

import errno
import os
import sys
import tempfile
import traceback
from collections.abc import Sequence
from contextlib import suppress
from io import TextIOWrapper
from typing import Any, Final, TextIO, cast

from sengu.experiments.commands.base.question import get_usage
from sengu.experiments.display.terminal import print_to_stderr
from sengu.models.base import local_shell
from sengu.models.base.errors import SenguError
lazy from sengu.experiments.api.arguments import ArgumentError
lazy from sengu.experiments.simulation.world.faults import first_store_host
lazy from sengu.experiments.spec.catalogue import load_design
lazy from sengu.experiments.spec.credentials import redact_secrets
lazy from sengu.experiments.spec.errors import SpecError
lazy from sengu.experiments.version import program_version

_READERS: Final = "sengu.experiments.config_files."
"""The package that handles the text of configuration files."""

_WRITE_FAILURES: Final = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO)
"""The errors for which the disk is to blame, and not the path that the user gave."""

_FAULT_SWEEP: Final = "sengu inject DESIGN --fault FAULT --vary PATH=V1,V2,..."


class UsageError(SenguError):
    """Raised for an invalid command line."""


class StoppedError(SenguError):
    """Raised if a command ends early: it was interrupted or terminated, or its study failed."""

    def __init__(self, message: str, exit_code: int) -> None:
        super().__init__(message)
        self.exit_code = exit_code


def report_error(error: Exception) -> int | None:
    """Print an expected error and return its exit code; return None for a bug in sengu."""
    if isinstance(error, SenguError):
        return _print_error(_format_error(error), error.exit_code)
    if isinstance(error, MemoryError):
        return _print_error("sengu: out of memory; try fewer --workers", 1)
    # Duck-type Typer's own errors (unknown option, bad value): their module varies by version.
    format_message = getattr(error, "format_message", None)
    return None if format_message is None else _report_usage_error(error, str(format_message()))


def _format_error(error: SenguError) -> str:
    if isinstance(error, ArgumentError) and error.argument:
        return f"sengu: {get_usage(error.argument).partition(' ')[0]}: {error.why}"
    return str(error) if error.has_location else f"sengu: {error}"


def _report_usage_error(error: Exception, message: str) -> int:
    if not message:
        # Called without a command: the help has been printed.
        return 2
    context, parameter = getattr(error, "ctx", None), getattr(error, "param", None)
    # This option accepts any string, so it can only be wrong by being missing.
    if parameter is not None and parameter.name == "faults":
        message += _suggest_fault(_find_design(context))
    is_sweep = getattr(context, "info_name", "") == "sweep"
    if is_sweep and getattr(error, "option_name", "") == "--fault":
        message = "--fault is not an option. To sweep one fault, run: " + _FAULT_SWEEP
    return _print_error(
        f"{getattr(context, 'command_path', 'sengu')}: {' '.join(message.split())}", 2
    )


def _find_design(context: Any) -> str | None:
    """Return the command's first positional argument, or None if none was parsed."""
    for parameter in getattr(getattr(context, "command", None), "params", ()):
        if parameter.param_type_name == "argument" and (
            value := context.params.get(parameter.name)
        ):
            return str(value[0] if isinstance(value, (list, tuple)) else value)
    return None


def _suggest_fault(design: str | None) -> str:
    """Suggest a fault to inject. If the design can be loaded, target one of its hosts."""
    try:
        host = first_store_host(load_design(design)[1]) if design else ""
    except SpecError:
        host = ""
    return f' Name the fault to inject: try --fault "down {host or "a01"} at 60s for 5min".'


def _print_error(text: str, code: int) -> int:
    print_to_stderr(text)
    return code


def prepare_streams() -> None:
    """Replace closed standard streams, and make the streams escape unencodable characters.

    Writing to a closed stdout then fails with an OSError; messages to a closed stderr are dropped.
    """
    if cast("TextIO | None", sys.stdout) is None:
        sys.stdout = _open_unwritable()
    if cast("TextIO | None", sys.stderr) is None:
        sys.stderr = open(os.devnull, "w", encoding="utf-8")  # noqa: SIM115
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, TextIOWrapper):
            stream.reconfigure(errors="backslashreplace")


def _open_unwritable() -> TextIO:
    """Open a stream that rejects writes, so that no other file reuses the descriptor."""
    return open(os.open(os.devnull, os.O_RDONLY), "w", encoding="utf-8")


def report_os_error(error: OSError) -> int:
    """Report an operating-system error on the output or a named file; return the exit code.

    A closed pipe (head, less) prints nothing, and gives the exit code of SIGPIPE.
    """
    _discard_buffered_output(sys.stdout)
    if error.errno == errno.EPIPE:
        return 141
    reason = (error.strerror or str(error)).lower()
    subject = "the output" if error.filename is None else os.fsdecode(error.filename)
    with suppress(OSError):
        print_to_stderr(f"sengu: {subject}: {reason}")
    return 1 if error.filename is None or error.errno in _WRITE_FAILURES else 2


def report_bug(error: Exception, argv: Sequence[str]) -> int:
    """Report an internal error in one line, save its traceback, and return the exit code."""
    if _may_quote_config(error):
        summary = type(error).__name__
        details = _format_without_messages(error)
    else:
        message = " ".join(redact_secrets(str(error)).split())
        summary = f"{type(error).__name__}: {message[:200]}"
        details = redact_secrets("".join(traceback.format_exception(error)))

    command = local_shell.join(["sengu", *map(redact_secrets, argv)])
    report = (
        f"sengu {program_version()}, Python {sys.version.split()[0]}, {sys.platform}\n"
        f"{command}\n\n{details}"
    )
    try:
        descriptor, location = tempfile.mkstemp(prefix="sengu-error-", suffix=".txt")
        with open(descriptor, "w", encoding="utf-8", errors="backslashreplace") as file:
            file.write(report)
    except OSError:
        print_to_stderr(report)
        location = "the text above"
    print_to_stderr(
        f"sengu: internal error ({summary}). This is a bug in sengu, not in your files. "
        f"Please report it, with {location} and your input files, without their passwords"
    )
    return 1


def _list_chain(error: BaseException) -> list[BaseException]:
    """Return an exception and those that led to it, earliest first."""
    chain = [error]
    while (earlier := chain[0].__cause__ or chain[0].__context__) and earlier not in chain:
        chain.insert(0, earlier)
    return chain


def _may_quote_config(error: BaseException) -> bool:
    """Return whether an exception comes from a reader, whose messages may quote any password."""
    return any(
        frame.f_globals.get("__name__", "").startswith(_READERS)
        for link in _list_chain(error)
        for frame, _ in traceback.walk_tb(link.__traceback__)
    )


def _format_without_messages(error: BaseException) -> str:
    lines = []
    for link in _list_chain(error):
        lines.append("Traceback (most recent call last):\n")
        lines += traceback.format_tb(link.__traceback__)
        lines.append(f"{type(link).__name__} (its message could contain a password)\n")
    return "".join(lines)


def flush_stderr() -> None:
    """Flush stderr, and discard the buffered messages if that fails.

    Otherwise the flush would fail again at exit, and Python would change the exit code to 120.
    """
    try:
        sys.stderr.flush()
    except OSError, ValueError:
        _discard_buffered_output(sys.stderr)


def _discard_buffered_output(stream: TextIO) -> None:
    """Send buffered output to the null device, so that Python does not retry at exit."""
    with suppress(OSError, ValueError):
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, stream.fileno())
        os.close(null)
