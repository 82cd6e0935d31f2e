"""Propagation of a Service's endpoints to kube-proxy.

Source: ``--iptables-min-sync-period`` and ``--nftables-min-sync-period`` of kube-proxy 1.34;
``tools/cache/reflector.go`` of client-go. Measured in
``tests/fidelity/data/patroni-kubernetes-real``.
"""

from collections.abc import Callable, Collection, Iterator
from typing import Final

from sengu.models.etcd.cluster import EtcdCluster
from sengu.sim.clock import from_seconds
from sengu.sim.state import Entity, hidden, state
from sengu.sim.tcp import compute_connect_time
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_SYNC_PERIOD_NS: Final = from_seconds(1)
_FIRST_BACKOFF_NS: Final = from_seconds(0.8)
_LONGEST_BACKOFF_NS: Final = from_seconds(30)
_READ_IDLE_NS: Final = from_seconds(30)
_PING_TIMEOUT_NS: Final = from_seconds(15)
"""HTTP/2 health check timeouts: ``readIdleTimeoutSeconds`` and ``pingTimeoutSeconds`` of client-go.
"""
_DIAL_TIMEOUT_NS: Final = from_seconds(30)
"""The connect timeout (``transport/cache.go`` of client-go)."""


class KubeProxy(Entity):
    """The kube-proxy on the clients' nodes.

    ``routed_host`` is the host of the pod that kube-proxy's rules currently route to, if any.
    ``api_lost_ns`` is when kube-proxy lost contact with the last API server. ``was_refused`` is set
    if all API servers have been down at some point since then, which closes kube-proxy's watch.
    """

    api: Final[EtcdCluster]
    nodes: Final[Collection[str]]
    endpoint: Final[Callable[[], str | None]]
    sync_timer: Final[Timer]
    routed_host: str | None = state(None)
    api_lost_ns: int = hidden(0)
    was_refused: bool = hidden(False)

    def __init__(
        self,
        api: EtcdCluster,
        store: str,
        nodes: Collection[str],
        endpoint: Callable[[], str | None],
    ) -> None:
        """Create the proxy for clients on ``nodes``.

        ``endpoint`` returns the host of the pod that the API lists for the Service.
        """
        super().__init__(api.kernel, f"kube-proxy/{store}")
        self.api, self.nodes, self.endpoint = api, nodes, endpoint
        self.routed_host = first = endpoint()
        self.sync_timer = Timer(self.kernel, f"{self.path}/pause")
        Watch(self.kernel, f"{self.path}/named", endpoint, self._update, initial=first)
        Watch(self.kernel, f"{self.path}/served", self._api_state, self._track_api, initial="up")

    def _update(self, endpoint: str | None) -> None:
        if not self.sync_timer.is_pending:
            self._sync()

    def _sync(self) -> None:
        if self.endpoint() != self.routed_host:
            self.routed_host = self.endpoint()
            self.sync_timer.set(self.kernel.now + _SYNC_PERIOD_NS, self._sync)

    def _api_state(self) -> str:
        """Return "up" if a node reaches an API server, "down" if none runs, else "silent"."""
        running = [server.process for server in self.api.members.values() if server.process.alive]
        route = self.api.network.route
        if any(route(node, server.host.name).open for server in running for node in self.nodes):
            return "up"
        return "silent" if running else "down"

    def _track_api(self, api_state: str) -> None:
        if api_state == "up":
            self.sync_timer.set(
                self._relist_time_ns() if self.was_refused else self._reconnect_time_ns(),
                self._sync,
            )
            self.api_lost_ns, self.was_refused = 0, False
        else:
            self.api_lost_ns = self.api_lost_ns or self.kernel.now
            self.was_refused |= api_state == "down"

    def _relist_time_ns(self) -> int:
        """Return when kube-proxy relists, in ns.

        This is one backoff delay after a restarted API server rejects the old watch.
        """
        at_ns, backoffs_ns = self.api_lost_ns, self._backoffs_ns()
        while at_ns < self.kernel.now:
            at_ns += next(backoffs_ns)
        return at_ns + next(backoffs_ns)

    def _reconnect_time_ns(self) -> int:
        """Return when kube-proxy reconnects after the API servers were unreachable, in ns.

        The watch survives a short outage, but is closed once an HTTP/2 ping times out.
        """
        now, backoffs_ns = self.kernel.now, self._backoffs_ns()
        ping_ns = self.api_lost_ns + self.kernel.stream(self.path, "ping").between(0, _READ_IDLE_NS)
        if now <= ping_ns + _PING_TIMEOUT_NS:
            return now

        def redial_ns(dialled_ns: int) -> int:
            return dialled_ns + _DIAL_TIMEOUT_NS + next(backoffs_ns)

        dialled_ns = ping_ns + _PING_TIMEOUT_NS + next(backoffs_ns)
        syns_ns = tuple(syn_ns for syn_ns in self.api.network.syns_ns if syn_ns < _DIAL_TIMEOUT_NS)
        return compute_connect_time(now, dialled_ns, redial_ns, syns_ns)[0]

    def _backoffs_ns(self) -> Iterator[int]:
        """Yield a reflector's backoff delays: exponential, with up to 100 % jitter."""
        draws, wait_ns = self.kernel.stream(self.path, "waits"), _FIRST_BACKOFF_NS
        while True:
            yield draws.between(wait_ns, 2 * wait_ns)
            wait_ns = min(2 * wait_ns, _LONGEST_BACKOFF_NS)
