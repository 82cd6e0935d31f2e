"""Shrink a design that fails a check, and limit the CPU time of the check."""

import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from copy import deepcopy
from time import process_time
from types import FrameType
from typing import Any

Block = dict[str, Any]


class CpuLimitError(Exception):
    """A check took too long. Commands would report a TimeoutError as a failure of their output."""


def shrink_document(design: Block, still_fails: Callable[[Block], bool], cpu_s: float) -> Block:
    """Remove the parts of a design that a failure does not need, for at most ``cpu_s``."""
    until_s, before = process_time() + cpu_s, None
    # A host can only be removed once its programs are gone, so one pass is not enough.
    while design != before:
        before = design
        for path in [*_list_paths(design)]:
            if process_time() >= until_s:
                return design
            if (smaller := _remove(design, path)) and still_fails(smaller):
                design = smaller
    return design


def _remove(design: Block, path: tuple[Any, ...]) -> Block | None:
    """Return a copy without the value at a path; None if it is already gone."""
    copy = deepcopy(design)
    *parents, last = path
    block: Any = copy
    try:
        for key in parents:
            block = block[key]
        del block[last]
    except LookupError:
        return None
    return copy


def _list_paths(node: Any) -> Iterator[tuple[Any, ...]]:
    """Yield the path of each value, breadth first."""
    level: list[tuple[tuple[Any, ...], Any]] = [((), node)]
    while level:
        deeper = []
        for path, child in level:
            children = child.items() if isinstance(child, dict) else ()
            if isinstance(child, list):
                children = reversed(list(enumerate(child)))
            deeper += [((*path, key), value) for key, value in children]
        yield from (path for path, _ in deeper)
        level = deeper


@contextmanager
def cpu_limit(cpu_s: float) -> Iterator[None]:
    """Raise CpuLimitError in the block after ``cpu_s`` of CPU time, if the platform supports it."""

    def stop(number: int, frame: FrameType | None) -> None:
        raise CpuLimitError(f"more than {cpu_s:g} s")

    if not hasattr(signal, "setitimer"):
        yield
        return
    before = signal.signal(signal.SIGPROF, stop)
    signal.setitimer(signal.ITIMER_PROF, cpu_s)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGPROF, before)
