"""The status of a long command that has several stages, such as "stage 3 of 7: ...".

A stage has no progress bar and no remaining time: those would restart with each part of the work.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final, NamedTuple

from sengu.experiments.api.progress import show_status

_QUIET_S: Final = 10.0
"""A pipe gets no line for a stage that begins this soon after the first."""


class _Stages(NamedTuple):
    names: tuple[str, ...]
    started_s: float
    begun: set[str]


_STAGES: Final = ContextVar[_Stages | None]("stages", default=None)


@contextmanager
def expect_stages(*names: str) -> Iterator[None]:
    """Number the stages of the block, unless an outer block counts them among its own."""
    token = _STAGES.set(_STAGES.get() or _Stages(names, time.monotonic(), begun=set()))
    try:
        yield
    finally:
        _STAGES.reset(token)


@contextmanager
def show_stage(name: str) -> Iterator[None]:
    """Show a stage in place of the progress of its parts. An unexpected one has no effect."""
    stages = _STAGES.get()
    if stages is None or name not in stages.names:
        yield
        return

    status = f"stage {stages.names.index(name) + 1} of {len(stages.names)}: {name}"
    is_late = time.monotonic() - stages.started_s >= _QUIET_S
    is_new = name not in stages.begun
    stages.begun.add(name)
    with show_status(status, in_pipe=is_late and is_new):
        yield
