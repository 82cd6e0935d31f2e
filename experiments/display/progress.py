"""Progress bars, time estimates, and output that is printed before the result is complete."""

import sys
import time
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache
from importlib import import_module
from typing import Any, Final

lazy from rich.console import Console, RenderableType
lazy from rich.progress import BarColumn, MofNCompleteColumn, TaskProgressColumn, TextColumn
lazy from rich.progress import Progress as RichProgress
lazy from rich.spinner import Spinner
lazy from rich.table import Table

from sengu.experiments.display.terminal import (
    TransientDisplay,
    hide_display,
    print_to_stderr,
    show_display,
)
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.workers.pace import Pace, TaskProgress
from sengu.models.base.spec.remarks import user_stacklevel
lazy from sengu.experiments.study.execution import Execution

_MIN_ANNOUNCED_S: Final = 10.0
"""The shortest remaining time that is worth announcing."""

_WARM_UP_S: Final = 8.0
"""The delay before the first estimate. The first runs are slow, so early estimates are too high."""

_CHANGE_FACTOR: Final = 1.5
"""The factor by which an estimate must change to be announced again."""

_REFRESH_S: Final = 0.25
"""The period at which rich redraws a terminal."""

_RUNS: Final = "runs"
"""The label of progress that is counted in runs. Any other phase is shown in percent."""

ANNUAL_ESTIMATE: Final = "annual estimate"
"""The label of the annual model's progress."""


class Progress:
    """A progress tracker for a running study, which calls ``update`` to display each change."""

    def __init__(self, update: Callable[..., object] = lambda **fields: None) -> None:
        self._update = update
        self._started_s = time.monotonic()
        self.done = 0

    def finished(self, runs: int) -> None:
        """Count runs that have finished."""
        self.done += runs
        self._update(completed=self.done)

    def set_time_left(self, seconds: float) -> None:
        """Report the study's estimate of the remaining time."""
        if time.monotonic() - self._started_s >= _WARM_UP_S:
            self._update(left=f"about {format_seconds(seconds)} left", left_s=seconds)

    def make_counter(self, total: int) -> Callable[[int], None]:
        """Return a callback that counts finished runs and estimates the time remaining."""
        self.set_total(total)
        pace, done_at_start = Pace(), self.done

        def finished(runs: int) -> None:
            self.finished(runs)
            left_s = pace.estimate_seconds(self.done - done_at_start, max(0, total - self.done))
            if left_s is not None:
                self.set_time_left(left_s)

        return finished

    def make_gauge(self) -> Callable[[float], None]:
        """Return a callback that shows the share that is done, and estimates the time remaining.

        The share falls if the work turns out to be larger; the pace is then measured anew.
        """
        pace, start, last = Pace(), 0.0, 0.0

        def set_share(share: float) -> None:
            nonlocal pace, start, last
            if share < last:
                pace, start = Pace(), share
            elif int(100 * share) == int(100 * last):
                return
            last = share
            self._update(completed=int(100 * share))
            if (left_s := pace.estimate_seconds(share - start, 1.0 - share)) is not None:
                self.set_time_left(left_s)

        return set_share

    def set_total(self, runs: int) -> None:
        """Update the total number of runs."""
        self._update(total=runs)

    def show(self, render: Callable[[], RenderableType]) -> None:
        """Show interim results below the progress bar; ``render`` is called on each refresh."""
        self._update(below=render)

    def attach_to(self, execution: Execution) -> Execution:
        """Return a copy of ``execution`` whose callbacks report to this tracker."""
        return replace(
            execution, finished=self.finished, left=self.set_time_left, expected=self.set_total
        )


type Part = Table | str
Listener = Callable[[Part], object]
type _Update = Callable[..., object]


def _ignore_part(part: Part) -> None:
    """Ignore early output: a Python caller gets all output with the result."""


_LISTENER: Final = ContextVar[Listener | None]("listener", default=_ignore_part)
"""Receives early output. A command and its public function share one signature, which has no
parameter for it.
"""

_STATUS: Final = ContextVar["_Update | None"]("status", default=None)
"""Receives the progress while a status line is shown. A terminal has one such line."""


@contextmanager
def send_output_to(listener: Listener | None) -> Iterator[None]:
    """Send the parts that are emitted inside the ``with`` block to ``listener``.

    With None, neither early output nor progress is shown.
    """
    token = _LISTENER.set(listener)
    try:
        yield
    finally:
        _LISTENER.reset(token)


def emit(*parts: Part) -> None:
    """Emit parts of the result as early output, so that the command can print them immediately."""
    if listener := _LISTENER.get():
        with hide_display():
            for part in parts:
                listener(part)


def announce(line: str) -> None:
    """Print an important line: on stdout for the command line, on stderr for JSON or Python."""
    if is_printing():
        emit(line)
    else:
        print_to_stderr(f"sengu: {line}")


def print_status(message: str) -> None:
    """Print a status line on stderr, unless only the result is wanted (``--json``)."""
    if _LISTENER.get():
        print_to_stderr(f"sengu: {message}")


def warn_caller(message: str) -> None:
    """Warn a Python caller of a failure that a command reports with its exit status."""
    if not is_command_line():
        warnings.warn(message, UserWarning, stacklevel=user_stacklevel())


def is_command_line() -> bool:
    """Return whether the caller is the command line rather than a Python program."""
    return _LISTENER.get() is not _ignore_part


def is_printing() -> bool:
    """Return whether emitted parts go to the command line's output."""
    return is_command_line() and _LISTENER.get() is not None


def print_status_once(message: str) -> None:
    """Print a status line once, and only for the command line."""
    if is_command_line():
        _print_once(_LISTENER.get(), message)


@lru_cache(maxsize=64)
def _print_once(listener: Listener | None, message: str) -> None:
    """Print a line once per command, even if the command reads the same file several times."""
    print_status(message)


class Notes(list[str]):
    """Warnings about the input, without duplicates.

    The command line prints each warning immediately; in Python, warnings are collected and shown
    with the result.
    """

    def __init__(self) -> None:
        super().__init__()
        self._seen: set[str] = set()

    def add(self, warning: str) -> None:
        """Add a warning, unless it is a duplicate."""
        if warning not in self._seen:
            self._seen.add(warning)
            if is_command_line():
                print_to_stderr(f"sengu: note: {warning}")
            else:
                self.append(warning)


@contextmanager
def show_progress(total: int, *, silent: bool = False, label: str = _RUNS) -> Iterator[Progress]:
    """Show the number of finished runs and the remaining time while the ``with`` block runs.

    Progress appears below the cell in Jupyter, and otherwise on stderr. In a pipe or in CI, a
    single line gives the estimate.
    """
    if silent or _LISTENER.get() is None:
        yield Progress()
    elif update := _STATUS.get():
        yield Progress(update)
    elif _is_jupyter():
        line = _NotebookProgressBar(total, label)
        try:
            yield Progress(line.update)
        finally:
            line.clear()
    elif sys.stderr.isatty():
        with _show_in_terminal(total, label) as progress:
            yield progress
    else:
        yield Progress(_EstimatePrinter(total, label).update)


@contextmanager
def show_annual_progress(estimates: int = 1) -> Iterator[TaskProgress]:
    """Like `show_progress`, for some estimates of the annual model."""
    with show_phase(ANNUAL_ESTIMATE) as set_share:
        yield TaskProgress(estimates, set_share)


@contextmanager
def show_phase(label: str) -> Iterator[Callable[[float], None]]:
    """Like `show_progress`, in percent; yields a callback that takes the share that is done."""
    with show_progress(100, label=label) as progress:
        yield progress.make_gauge()


@contextmanager
def show_status(status: str, *, in_pipe: bool) -> Iterator[None]:
    """Show a line in place of any progress bar and remaining time; in a pipe, only on request."""
    with _display_status(status, in_pipe=in_pipe) as update:
        token = _STATUS.set(update)
        try:
            yield
        finally:
            _STATUS.reset(token)


@contextmanager
def _display_status(status: str, *, in_pipe: bool) -> Iterator[_Update]:
    """Yield the receiver of the progress. Only a terminal shows some: the interim results."""
    if _LISTENER.get() is None:
        yield lambda **fields: None
    elif _is_jupyter():
        handle: Any = import_module("IPython.display").DisplayHandle()
        handle.display({"text/plain": status}, raw=True)
        try:
            yield lambda **fields: None
        finally:
            handle.update({}, raw=True)
    elif sys.stderr.isatty():
        display = TransientDisplay(Console(stderr=True), Spinner("line", status))
        with show_display(display):
            yield _InterimResults(display).update
    else:
        if in_pipe:
            print_status(status)
        yield lambda **fields: None


class _InterimResults:
    """Shows the results that `Progress.show` provides below a display."""

    def __init__(self, display: TransientDisplay) -> None:
        self._display = display
        self._render: Callable[[], RenderableType] | None = None
        self._rendered_s = 0.0

    def update(self, *, below: Callable[[], RenderableType] | None = None, **_: object) -> None:
        """Render in this thread: it holds the process lock, so rich's refresh thread cannot."""
        self._render = below or self._render
        if self._render and time.monotonic() - self._rendered_s >= _REFRESH_S:
            self._display.show_below(self._render())
            self._rendered_s = time.monotonic()


def _is_jupyter() -> bool:
    """Return whether this process is a Jupyter kernel, as opposed to IPython in a terminal."""
    ipython = sys.modules.get("IPython")
    return ipython is not None and hasattr(ipython.get_ipython(), "kernel")


@contextmanager
def _show_in_terminal(total: int, label: str) -> Iterator[Progress]:
    columns = (
        TextColumn(label),
        BarColumn(),
        MofNCompleteColumn() if label == _RUNS else TaskProgressColumn(),
        TextColumn("{task.fields[left]}"),
    )
    console = Console(stderr=True)
    line = RichProgress(*columns, console=console)
    task = line.add_task(label, total=total, left="estimating")
    display = TransientDisplay(console, line)
    interim_results = _InterimResults(display)

    def update(**fields: Any) -> None:
        line.update(task, **fields)
        interim_results.update(**fields)

    with show_display(display):
        yield Progress(update)


class _EstimatePrinter:
    """A progress reporter for pipes that prints the estimate whenever it changes substantially."""

    def __init__(self, total: int, label: str = _RUNS) -> None:
        self.total, self._label = total, label
        self._end_s: float | None = None
        self._started_s = self._announced_s = time.monotonic()

    def update(self, *, total: int | None = None, left_s: float = 0.0, **_: object) -> None:
        """Record the total, and print the remaining time if it is long and has changed."""
        self.total = total or self.total
        now_s = time.monotonic()
        if left_s < _MIN_ANNOUNCED_S or not self._should_announce(now_s, left_s):
            return
        estimate = f"about {format_seconds(left_s)}"
        work = f"{self.total:,} runs" if self._label == _RUNS else self._label
        message = f"{work}, {estimate}" if self._end_s is None else f"{estimate} left"
        self._end_s, self._announced_s = now_s + left_s, now_s
        print_to_stderr(f"sengu: {message}")

    def _should_announce(self, now_s: float, left_s: float) -> bool:
        """Return whether the estimate has changed substantially and was not printed recently."""
        if self._end_s is None:
            return True
        least_s, most_s = sorted((left_s, max(self._end_s - now_s, 0.0)))
        differs = most_s - least_s > _MIN_ANNOUNCED_S and most_s > _CHANGE_FACTOR * least_s
        # The pauses double, so even a long job prints few lines.
        pause_s = max(2 * _MIN_ANNOUNCED_S, self._announced_s - self._started_s)
        return differs and now_s - self._announced_s > pause_s


class _NotebookProgressBar:
    """A progress bar below a notebook cell; rich would need ipywidgets."""

    def __init__(self, total: int, label: str = _RUNS) -> None:
        self._label = label
        display: Any = import_module("IPython.display")
        self._fields: dict[str, Any] = {"completed": 0, "total": total, "left": "estimating"}
        self._handle: Any = display.DisplayHandle()
        self._handle.display(self._build_mime_bundle(), raw=True)

    def _build_mime_bundle(self) -> dict[str, str]:
        done, total = self._fields["completed"], self._fields["total"]
        # The total may not be known yet.
        counted = f"{done:,} of {total:,} runs, " if total else ""
        if self._label != _RUNS:
            counted = f"{self._label}: {done} %, "
        text = f"{counted}{self._fields['left']}"
        bar = f'<progress value="{done}" max="{total or 1}"></progress>'
        return {"text/plain": text, "text/html": f"{bar} {text}"}

    def update(self, **fields: object) -> None:
        """Update the bar."""
        self._fields |= fields
        self._handle.update(self._build_mime_bundle(), raw=True)

    def clear(self) -> None:
        """Remove the bar."""
        self._handle.update({}, raw=True)
