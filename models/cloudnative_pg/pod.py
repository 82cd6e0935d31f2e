"""Whether Kubernetes calls a pod ready, which is all that the operator goes by.

Source: ``evaluatePodReadinessGuards`` in CloudNativePG 1.30; "Detection of node-level failures" in
its manual; Kubernetes' kubelet (``pleg``, ``prober``) and ``pkg/controller/nodelifecycle``,
whose times are measured in ``tests/fidelity/data/kubernetes-nodes-real``.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Seen = Literal["unseen", "serves", "ended", "does not answer", "silent"]

_PROBED: Final = Uniform(0.0, 10.0)
"""``readinessProbe`` and ``startupProbe``: every 10 s (``specs/pods.go``)."""
_FAILED: Final = Uniform(20.0, 30.0)
"""Three failures of the readiness probe in a row."""
_ENDED: Final = Uniform(0.0, 1.0)
"""The kubelet lists its containers once a second."""
_RENEWAL_NS: Final = from_seconds(10)
"""So often a kubelet renews the lease of its node."""
_MONITOR_NS: Final = from_seconds(5)
"""``--node-monitor-period``."""


class Pod(Entity):
    """A pod; ``ready`` is its readiness condition in the API server."""

    server: Final[PostgresqlServer]
    answers: Final[Callable[[str], bool]]
    grace_ns: Final[int]
    change: Final[Timer]
    ready: bool = state(True)
    last_seen: Seen = hidden("serves")

    def __init__(
        self, server: PostgresqlServer, answers: Callable[[str], bool], grace_ns: int
    ) -> None:
        """``answers``: whether an API server answers that host."""
        super().__init__(server.kernel, f"{server.address}/pod")
        self.server = server
        self.answers = answers
        self.grace_ns = grace_ns
        self.change = Timer(self.kernel, f"{self.path}/change")
        well: Seen = "serves"
        Watch(self.kernel, f"{self.path}/seen", lambda: self.seen, self._see, initial=well)

    @computed
    def seen(self) -> Seen:
        """Its status at the API server; ``unseen`` while none works, and nothing changes."""
        process, host = self.server.process, self.server.process.host
        if not self.answers(""):
            return "unseen"
        if not (host.running and self.answers(host.name)):
            return "silent"
        if host.halting or not process.alive:
            return "ended"
        return "serves" if process.running and self.server.ready else "does not answer"

    def _see(self, seen: Seen) -> None:
        before, self.last_seen = self.last_seen, seen
        if (before, seen) == ("ended", "silent"):
            return  # its kubelet has reported its end
        self.change.clear()
        becomes = seen == "serves"
        if seen != "unseen" and self.ready is not becomes:
            self.change.set(self.kernel.now + self._after_ns(seen), lambda: self._become(becomes))

    def _after_ns(self, seen: Seen) -> int:
        draws = self.kernel.stream(self.path, "change")
        if seen == "silent":
            # The last renewal was seen at the next look, and the end of the grace period is, too.
            return self.grace_ns - draws.between(0, _RENEWAL_NS) + draws.between(0, _MONITOR_NS)
        delays: dict[Seen, Distribution] = {
            "serves": _PROBED,
            "ended": _ENDED,
            "does not answer": _FAILED,
        }
        return delays[seen].sample_ns(draws)

    def _become(self, ready: bool) -> None:
        self.ready = ready
        if not ready:
            self.server.record("not-ready")
