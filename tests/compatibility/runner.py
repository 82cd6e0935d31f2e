"""Run `sengu ...` and `python ...` command lines, each in a fork of one preloaded process.

A fork is as isolated as a new interpreter, and spares a second or two of imports. In a child of
`multiprocessing` sengu uses one worker, so no process pool is started either.
"""

from __future__ import annotations

import multiprocessing
import os
import runpy
import shlex
import sys
import traceback
import warnings
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from contextlib import nullcontext
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple, TypeVar

from tests.support.estimates import drop_estimates
from tests.support.few_trials import one_trial_each

T = TypeVar("T")

TIMEOUT_S: Final = 900
TRACEBACK: Final = "Traceback (most recent call last):"

_CONTEXT: Final = multiprocessing.get_context("spawn" if os.name == "nt" else "forkserver")
_CONTEXT.set_forkserver_preload(["pytest", "tests.compatibility.preload"])


class Output(NamedTuple):
    """The result of a command: its exit code, and stdout followed by stderr."""

    code: int
    text: str


def run(command: str, directory: Path, *, few_trials: bool = False) -> Output:
    """Run a command line in ``directory``; the output is free of what depends on the machine."""
    with TemporaryDirectory() as scratch:
        streams = Path(scratch, "stdout"), Path(scratch, "stderr")
        arguments = shlex.split(command), directory, streams, few_trials
        process = _CONTEXT.Process(target=_execute, args=arguments)
        process.start()
        process.join(TIMEOUT_S)
        if process.exitcode is None:
            process.kill()
            raise TimeoutError(command)
        text = "".join(stream.read_text(encoding="utf-8") for stream in streams)
    text = text.replace(str(directory), ".")
    lines = [line.rstrip() for line in drop_estimates(text).rstrip().splitlines()]
    if TRACEBACK in lines:
        lines = [*lines[: lines.index(TRACEBACK)], lines[-1]]
    return Output(process.exitcode, "\n".join(lines))


def call(function: Callable[..., T], *arguments: object) -> T:
    """Call a module-level function in a fork, and return its result."""
    with ProcessPoolExecutor(1, _CONTEXT) as pool:
        return pool.submit(function, *arguments).result()


def _execute(
    words: list[str], directory: Path, streams: tuple[Path, Path], few_trials: bool
) -> None:
    os.chdir(directory)
    for descriptor, stream in enumerate(streams, start=1):
        os.dup2(os.open(stream, os.O_WRONLY | os.O_CREAT), descriptor)
    sys.stdout, sys.stderr = (os.fdopen(fd, "w", encoding="utf-8", closefd=False) for fd in (1, 2))
    try:
        with one_trial_each() if few_trials else nullcontext():
            _interpret(words)
    except Exception:
        traceback.print_exc()
        sys.exit(1)


def _interpret(words: list[str]) -> None:
    match words:
        case ["sengu", *_]:
            sys.argv = words
            runpy.run_module("sengu", run_name="__main__")
        case ["python", "-W", "ignore", *rest]:
            warnings.simplefilter("ignore")
            _interpret(["python", *rest])
        case ["python", "-c", program]:
            exec(program, {"__name__": "__main__"})
        case ["python", file]:
            sys.argv = [file]
            runpy.run_path(file, run_name="__main__")
        case _:
            raise ValueError(f"cannot run {shlex.join(words)}")
