"""Estimate the remaining time of a long job from its recent rate of progress.

Only the second half of the elapsed time counts. The first items are slowest, because modules are
imported and processes start. The load on the machine may also change.
"""

import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from typing import Final

_MIN_WINDOW: Final = 0.25
"""Heuristic: a pace that was measured over a smaller share of the elapsed time is not reported."""

REPORT_TO_PARENT: Final = ContextVar[Callable[[float], object]](
    "report_to_parent", default=lambda share: None
)
"""In a local worker, the function that sends a task's progress to the parent; pickle needs it."""


class Pace:
    """A tracker of the rate of progress since it was created."""

    def __init__(self) -> None:
        self._began_s = time.monotonic()
        self._marks = deque([(self._began_s, 0.0)])

    def estimate_seconds(self, done: float, left: float) -> float | None:
        """Estimate the seconds for the remaining work, or return None if unknown.

        ``done`` and ``left`` are in any common unit, such as runs or CPU seconds.
        """
        now_s = time.monotonic()
        if done != self._marks[-1][1]:
            if now_s - self._marks[-1][0] > (now_s - self._began_s) / 2:
                self._marks.clear()
            self._marks.append((now_s, done))
        half_s = (self._began_s + now_s) / 2
        while len(self._marks) > 2 and self._marks[0][0] < half_s:
            self._marks.popleft()
        since_s, done_before = self._marks[0]
        if done <= done_before or now_s - since_s < _MIN_WINDOW * (now_s - self._began_s):
            return None
        return (now_s - since_s) / (done - done_before) * left


class TaskProgress:
    """The progress of equal tasks; it is called with the work done on unfinished ones, in tasks.

    ``on_progress`` is called with the share of all the work. A copy that is sent to a local worker
    reports through its map. Tasks on a cluster count only when they have finished.
    """

    def __init__(
        self, tasks: int = 1, on_progress: Callable[[float], object] = lambda share: None
    ) -> None:
        self._tasks = tasks
        self._on_progress = on_progress
        self._finished = 0
        self._ahead = 0.0

    def __call__(self, share: float) -> None:
        self._ahead = share
        self._on_progress((self._finished + share) / self._tasks)

    def __reduce__(self) -> tuple[Callable[[], TaskProgress], tuple[()]]:
        return _make_worker_progress, ()

    def track[T](self, items: Iterable[T]) -> Iterator[T]:
        """Yield an item for each task, and count the task as finished when the loop continues."""
        for item in items:
            yield item
            self._finished += 1
            self(max(0.0, self._ahead - 1))


def _make_worker_progress() -> TaskProgress:
    return TaskProgress(1, REPORT_TO_PARENT.get())
