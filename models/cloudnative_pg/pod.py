"""Pod readiness in Kubernetes, which is the operator's only failure signal.

Source: ``evaluatePodReadinessGuards`` in CloudNativePG 1.30; "Detection of node-level failures" in
its manual; Kubernetes' kubelet (``pleg``, ``prober``) and ``pkg/controller/nodelifecycle``, whose
times are measured in ``tests/fidelity/data/kubernetes-nodes-real``.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

PodStatus = Literal["unseen", "serves", "ended", "does not answer", "silent"]
"""A pod's status.

The pod passes its readiness probe (``serves``), fails the probe (``does not answer``), has exited
(``ended``), or is on an unreachable node (``silent``). ``unseen`` means that the API is down.
"""

_PROBE_DELAY: Final = Uniform(0.0, 10.0)
"""The wait for the next ``readinessProbe`` or ``startupProbe``, which run every 10 s
(``specs/pods.go``).
"""
_PROBE_FAILURE_DELAY: Final = Uniform(20.0, 30.0)
"""The time until the readiness probe has failed three times in a row."""
_EXIT_DELAY: Final = Uniform(0.0, 1.0)
"""The delay until the kubelet, which lists its containers once a second, notices an exit."""
_RENEWAL_NS: Final = from_seconds(10)
"""The interval at which a kubelet renews its node lease."""
_MONITOR_NS: Final = from_seconds(5)
"""The interval between the node controller's checks (``--node-monitor-period``)."""


class Pod(Entity):
    """A pod; ``ready`` is its readiness condition in the API server."""

    server: Final[PostgresqlServer]
    is_api_reachable: Final[Callable[[str], bool]]
    grace_ns: Final[int]
    readiness_timer: Final[Timer]
    ready: bool = state(True)
    last_status: PodStatus = hidden("serves")

    def __init__(
        self, server: PostgresqlServer, is_api_reachable: Callable[[str], bool], grace_ns: int
    ) -> None:
        """Create the pod. ``is_api_reachable`` returns whether a host can reach an API server."""
        super().__init__(server.kernel, f"{server.address}/pod")
        self.server = server
        self.is_api_reachable = is_api_reachable
        self.grace_ns = grace_ns
        self.readiness_timer = Timer(self.kernel, f"{self.path}/change")
        healthy: PodStatus = "serves"
        Watch(
            self.kernel,
            f"{self.path}/seen",
            lambda: self.status,
            self._on_status_change,
            initial=healthy,
        )

    @computed
    def status(self) -> PodStatus:
        """The pod's status in the API server; ``unseen`` while the API is down."""
        process, host = self.server.process, self.server.process.host
        if not self.is_api_reachable(""):
            return "unseen"
        if not (host.running and self.is_api_reachable(host.name)):
            return "silent"
        if host.halting or not process.alive:
            return "ended"
        return "serves" if process.running and self.server.is_ready else "does not answer"

    def _on_status_change(self, status: PodStatus) -> None:
        previous, self.last_status = self.last_status, status
        if (previous, status) == ("ended", "silent"):
            return  # its kubelet has already reported the exit
        self.readiness_timer.clear()
        is_ready = status == "serves"
        if status != "unseen" and self.ready is not is_ready:
            self.readiness_timer.set(
                self.kernel.now + self._draw_delay_ns(status), lambda: self._set_ready(is_ready)
            )

    def _draw_delay_ns(self, status: PodStatus) -> int:
        draws = self.kernel.stream(self.path, "change")
        if status == "silent":
            # The node controller notices the last renewal, and later the expiry, only when it
            # checks.
            return self.grace_ns - draws.between(0, _RENEWAL_NS) + draws.between(0, _MONITOR_NS)
        delays: dict[PodStatus, Distribution] = {
            "serves": _PROBE_DELAY,
            "ended": _EXIT_DELAY,
            "does not answer": _PROBE_FAILURE_DELAY,
        }
        return delays[status].sample_ns(draws)

    def _set_ready(self, ready: bool) -> None:
        self.ready = ready
        if not ready:
            self.server.record("not-ready")
