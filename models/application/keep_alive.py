"""Connection reuse: requests stay with a backend for as long as it answers.

The pool has no size limit, like Go's ``DefaultTransport`` and Node's ``globalAgent``. Once a
backend stops answering, its requests therefore open new connections at once. They all wait until
the first of these is established, and then stay there. Connections are never idle for long enough
to be closed.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.application.dialing import BackendShare, Dial, scale
from sengu.models.application.spec import CallSpec
from sengu.models.base.hosts.process import Process
from sengu.sim.alarm import Alarm
from sengu.sim.clock import FOREVER_NS
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_NO_SHARE: Final = 1e-9
"""The rounding error in a sum of shares."""


class KeepAlive(Entity):
    """The open connections of one caller to the instances of one application.

    ``opened`` has the share of requests that go to each backend, with the incarnations of the
    caller and the backend. ``in_time`` is due once a new connection will be established before a
    request that starts now times out.
    """

    process: Final[Process]
    spec: Final[CallSpec]
    dial: Final[Callable[[], Dial]]
    answers: Final[Callable[[BackendShare], bool]]
    in_time: Final[Alarm]
    established: Final[Timer]
    opened: tuple[tuple[BackendShare, tuple[int, int]], ...] = state(())
    established_ns: int = hidden(0)
    delay_ns: int = hidden(0)

    def __init__(
        self,
        path: str,
        process: Process,
        spec: CallSpec,
        dial: Callable[[], Dial],
        answers: Callable[[BackendShare], bool],
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, path)
        self.process = process
        self.spec = spec
        self.dial = dial
        self.answers = answers

        self.in_time = Alarm(kernel, f"{path}/in-time")
        self.established = Timer(kernel, path)
        Watch(kernel, f"{path}/dial", self._reconnect_ns, self._on_reconnect, initial=None)

    @computed
    def working(self) -> tuple[BackendShare, ...]:
        """The backends that answer on open connections, with their shares of all requests."""
        return tuple(
            target
            for target, incarnations in self.opened
            if incarnations == self._incarnations(target) and self.answers(target)
        )

    @property
    def unconnected_share(self) -> float:
        """The share of requests that need a new connection."""
        share = 1.0 - sum(target.share for target in self.working)
        return share if share > _NO_SHARE else 0.0

    def _incarnations(self, target: BackendShare) -> tuple[int, int]:
        return self.process.incarnation, target.backend.process.incarnation

    def _candidates(self) -> list[BackendShare]:
        return [target for target in self.dial().reached if target.share and self.answers(target)]

    def _reconnect_ns(self) -> int | None:
        """Return the time to replace the lost connections; None if needless or impossible."""
        needs_connection = self.process.running and self.unconnected_share > 0.0
        if not needs_connection or not self._candidates():
            return None

        if self.spec.library.dials_in_background:
            limit_ns = FOREVER_NS
        else:
            limit_ns = self.spec.timeout or FOREVER_NS

        shortest_delay_ns, _ = self.dial().delays[0]
        return shortest_delay_ns if shortest_delay_ns < limit_ns else None

    def _on_reconnect(self, delay_ns: int | None) -> None:
        if delay_ns is None:
            self.established.clear()
            self.in_time.disarm()
            return

        at_ns = self.kernel.now + delay_ns
        if self.established.is_pending:
            # The attempt under way meets any further silent address too.
            added_delay_ns = max(delay_ns - self.delay_ns, 0)
            at_ns = min(at_ns, self.established_ns + added_delay_ns)

        self.established_ns = at_ns
        self.delay_ns = delay_ns
        self.established.set(at_ns, self._establish)
        self.in_time.arm(at_ns - self.spec.deadline_ns)

    def _establish(self) -> None:
        """Spread the unconnected requests over the backends that now answer."""
        shares = {target.backend: target for target in self.working}
        for target in scale(self._candidates(), self.unconnected_share):
            share = target.share
            if target.backend in shares:
                share += shares[target.backend].share
            shares[target.backend] = target._replace(share=share)

        self.opened = tuple((target, self._incarnations(target)) for target in shares.values())
