"""Fast-forward a retry loop that keeps failing.

A program that has lost its servers may retry every few seconds for days. After many consecutive
failures, the next attempt is simulated only when the relevant state changes, at a random phase of
the retry cycle. As a precaution, an attempt is also simulated whenever the outage has grown by a
tenth.
"""

from collections.abc import Callable, Hashable
from typing import Final

from sengu.models.base.hosts.thread import Wait, Work
from sengu.sim.engine import Kernel
from sengu.sim.streams import Stream

_MAX_SIMULATED: Final = 30


class RetrySkipper:
    """Skips the failing attempts of a retry loop.

    ``read_state`` returns the state that determines whether an attempt succeeds.
    """

    def __init__(self, kernel: Kernel, draws: Stream, read_state: Callable[[], Hashable]) -> None:
        self.kernel = kernel
        self.draws = draws
        self.read_state = read_state
        self.failure_count, self.since_ns, self.attempt_ns = 0, 0, 0

    def record_success(self) -> None:
        """Reset the count of failures."""
        self.failure_count = 0

    def record_failure(self) -> int:
        """Count a failed attempt, and return how long further attempts can be skipped, in ns."""
        if not self.failure_count:
            self.since_ns = self.kernel.now
        self.failure_count += 1
        elapsed_ns = self.kernel.now - self.since_ns
        if self.failure_count <= _MAX_SIMULATED:
            self.attempt_ns = elapsed_ns // self.failure_count
            return 0
        return elapsed_ns // 10

    def skip_failures(self) -> Work[bool]:
        """Count a failure and wait while retries would fail too. Return whether it waited."""
        wait_ns = self.record_failure()
        if not wait_ns:
            return False
        initial_state = self.read_state()
        yield Wait(self.kernel.now + wait_ns, lambda: self.read_state() != initial_state)
        if self.read_state() != initial_state:
            self.record_success()
            yield Wait(self.kernel.now + round(self.draws.uniform() * self.attempt_ns))
        return True
