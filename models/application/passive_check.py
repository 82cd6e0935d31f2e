"""nginx's passive health check: a backend is skipped for a while after a request to it has failed.

Source: nginx 1.22, ``ngx_http_upstream_round_robin.c`` and ``ngx_http_upstream.c``. Only nginx's
own error or timeout counts, so a client that leaves earlier never marks a backend as failed.
"""

from collections.abc import Callable
from typing import Final

from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch


class PassiveCheck(Entity):
    """One caller's record of one backend.

    ``failure_ns`` returns how long a request takes to fail, or None if no failure would be
    recorded. ``answers`` returns whether the backend works. After ``fail_timeout_ns``, one request
    tries a skipped backend again: the round robin needs ``turn_ns`` to reach it, and ``is_probing``
    is true for that long.
    """

    failure_ns: Final[Callable[[], int | None]]
    answers: Final[Callable[[], bool]]
    fail_timeout_ns: Final[int]
    turn_ns: Final[int]
    next_step: Final[Timer]
    retry: Final[Ticker]
    is_skipped: bool = state(False)
    is_probing: bool = state(False)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        failure_ns: Callable[[], int | None],
        answers: Callable[[], bool],
        fail_timeout_ns: int,
        turn_ns: int,
    ) -> None:
        super().__init__(kernel, path)
        self.failure_ns = failure_ns
        self.answers = answers
        self.fail_timeout_ns = fail_timeout_ns
        self.turn_ns = turn_ns

        self.next_step = Timer(kernel, path)
        grid = Regular(0, fail_timeout_ns)
        self.retry = Ticker(kernel, f"{path}/retry", grid, self._retry_matters, self._retry)
        Watch(kernel, f"{path}/failing", self._time_to_failure_ns, self._on_failing, initial=None)

    def _time_to_failure_ns(self) -> int | None:
        return None if self.is_skipped else self.failure_ns()

    def _on_failing(self, failure_ns: int | None) -> None:
        if failure_ns is not None:
            self.next_step.set(self.kernel.now + failure_ns, self._skip)
        elif not self.is_skipped:
            self.next_step.clear()

    def _skip(self) -> None:
        self.is_skipped = True
        self._retry_after(0)

    def _retry_after(self, failure_ns: int) -> None:
        first_ns = self.kernel.now + failure_ns + self.fail_timeout_ns
        self.retry.reschedule_ticks(Regular(first_ns, self.fail_timeout_ns))

    def _retry_matters(self) -> bool:
        """Return whether a retry has any effect; a refused one has none."""
        return self.is_skipped and self.failure_ns() != 0

    def _retry(self) -> None:
        if self.answers():
            self.is_skipped = False
            self.is_probing = False
            return

        self.is_probing = True
        self.next_step.set(self.kernel.now + self.turn_ns, self._end_probe)
        self._retry_after(self.failure_ns() or 0)

    def _end_probe(self) -> None:
        self.is_probing = False
