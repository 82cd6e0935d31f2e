"""Estimate the remaining time of a long job from its recent rate of progress.

Only the second half of the elapsed time counts. The first items are slowest, because modules are
imported and processes start. The load on the machine may also change.
"""

from __future__ import annotations

import time
from collections import deque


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
        return (now_s - since_s) / (done - done_before) * left if done > done_before else None
