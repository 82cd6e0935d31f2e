"""The status of a long command that has several stages, such as "stage 3 of 7: ...".

A stage has no progress bar and no remaining time: those would restart with each part of the work.
"""

import time
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from typing import Final

from sengu.experiments.display.progress import show_phase, show_status
from sengu.experiments.reporter import Reporter

_QUIET_S: Final = 10.0
"""A pipe gets no line for a stage that begins this soon after the first."""


class ProgressDisplay(Reporter):
    """Shows the stages and the phases of a computation in a terminal, a pipe or a notebook."""

    def __init__(self) -> None:
        self._names: tuple[str, ...] = ()
        self._started_s = 0.0
        self._begun: set[str] = set()

    def expect_stages(self, *names: str) -> None:
        """Number the stages, unless the caller already counts them among its own."""
        if not self._names:
            self._names = names
            self._started_s = time.monotonic()

    def stage(self, name: str) -> AbstractContextManager[None]:
        """Show a stage in place of the progress of its parts. An unexpected one has no effect."""
        if name not in self._names:
            return nullcontext()

        status = f"stage {self._names.index(name) + 1} of {len(self._names)}: {name}"
        is_late = time.monotonic() - self._started_s >= _QUIET_S
        is_new = name not in self._begun
        self._begun.add(name)
        return show_status(status, in_pipe=is_late and is_new)

    def phase(self, label: str) -> AbstractContextManager[Callable[[float], None]]:
        return show_phase(label)
