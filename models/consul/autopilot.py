"""Autopilot: dead servers lose their vote, so the quorum shrinks with the cluster (since 0.8).

Source: ``reconcile.go``, ``state.go`` and ``stable_promoter.go`` of raft-autopilot v0.1.6, with the
defaults in ``agent/consul/config.go`` of consul v1.19.2 (``CleanupDeadServers`` on, no
``MinQuorum``, ``ServerStabilizationTime`` 10 s).

Every 10 s the leader removes the servers that gossip reports as failed, like ``consul
force-leave``. The node and its services leave the catalogue, and the server leaves the quorum. One
pass removes fewer than half of the voters. So if five servers fail one by one, the last two still
have a leader; if one of those two fails, it cannot be removed. A returning server joins as a
non-voter, and is promoted once it has been healthy for 10 s.

Simplification: a server is healthy while it hears from the leader.
"""

from functools import partial
from typing import Final

from sengu.models.consul.gossip import MemberView
from sengu.models.consul.raft import Server, Suffrage
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

# ``AutopilotInterval`` and ``ServerHealthInterval`` in ``agent/consul/config.go``.
AUTOPILOT_INTERVAL_NS: Final = 10 * NS_PER_S
_HEALTH_INTERVAL_NS: Final = 2 * NS_PER_S
SERVER_STABILIZATION_NS: Final = 10 * NS_PER_S


class Autopilot(Entity):
    """The autopilot of one server, active while that server leads.

    ``others`` are the autopilots of the other servers, and ``views`` are this server's views of
    those servers, in the same order. ``stable`` is due once this server, as a non-voter, has been
    healthy for long enough.
    """

    server: Final[Server]
    stable: Final[Alarm]
    ticker: Final[Ticker]
    others: tuple[Autopilot, ...] = state(())
    views: tuple[MemberView, ...] = state(())

    def __init__(self, server: Server, *, starts_with_leadership: bool) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.path}/autopilot")
        self.server = server
        self.stable = Alarm(kernel, f"{self.path}/well")

        phase_ns = kernel.stream(self.path, "phase").between(0, AUTOPILOT_INTERVAL_NS)
        self.ticker = Ticker(
            kernel,
            f"{self.path}/looks",
            Regular(phase_ns, AUTOPILOT_INTERVAL_NS),
            self._should_reconcile,
            self._reconcile,
        )

        Watch(
            kernel,
            f"{self.path}/joined",
            self._is_waiting_for_vote,
            self._on_waiting_change,
            initial=False,
        )
        if starts_with_leadership:
            Watch(
                kernel, f"{self.path}/leads", self._is_elected, self._restart_timer, initial=False
            )

    # As a non-voter --------------------------------------------------------------------------

    def _is_waiting_for_vote(self) -> bool:
        # Without a stale view, it receives every commit.
        return self.server.suffrage == "nonvoter" and self.server.stale_view is None

    def _on_waiting_change(self, is_waiting: bool) -> None:
        if is_waiting:
            noticed_ns = self.kernel.stream(self.path, "health").between(0, _HEALTH_INTERVAL_NS)
            self.stable.arm(self.kernel.now + noticed_ns + SERVER_STABILIZATION_NS)
        else:
            self.stable.disarm()

    # As the leader ---------------------------------------------------------------------------

    def _is_elected(self) -> bool:
        # The leader of term 1 took over long before the run, so its timer has a random phase.
        return self.server.established and self.server.term > 1

    def _restart_timer(self, is_elected: bool) -> None:
        """Start the ticker with the leadership (``Autopilot.run`` in Consul 1.7.3)."""
        if is_elected:
            first_ns = self.kernel.now + AUTOPILOT_INTERVAL_NS
            self.ticker.reschedule_ticks(Regular(first_ns, AUTOPILOT_INTERVAL_NS))

    def _servers_to_promote(self) -> list[Server]:
        """Return the servers to promote to voters (``CalculatePromotionsAndDemotions``)."""
        return [pilot.server for pilot in self.others if pilot.stable.due]

    def _servers_to_remove(self) -> list[MemberView]:
        """Return the failed servers to remove (``pruneDeadServers``)."""
        failed: dict[Suffrage, list[MemberView]] = {"voter": [], "nonvoter": [], "none": []}
        for other, view in zip(self.others, self.views, strict=True):
            if view.status == "failed":
                failed[other.server.suffrage].append(view)

        # One pass removes fewer than half of the voters.
        max_removed_voters = (self.server.voters - 1) // 2
        return failed["nonvoter"] + failed["voter"][:max_removed_voters]

    def _should_reconcile(self) -> bool:
        server = self.server
        leads = server.role == "leader" and server.established and server.has_quorum
        return leads and bool(self._servers_to_promote() or self._servers_to_remove())

    def _reconcile(self) -> None:
        for server in self._servers_to_promote():
            self.server.commit(partial(setattr, server, "suffrage", "voter"))
        for view in self._servers_to_remove():
            view.force_leave()
