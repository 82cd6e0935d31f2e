"""Autopilot: a dead server loses its vote, so that the quorum shrinks with the cluster (``new``).

Source: ``reconcile.go``, ``state.go`` and ``stable_promoter.go`` of raft-autopilot v0.1.6, with the
defaults in ``agent/consul/config.go`` of consul v1.19.2 (``CleanupDeadServers`` on, no
``MinQuorum``, ``ServerStabilizationTime`` 10 s).

Every 10 s the leader looks for servers that gossip holds for failed, and has them leave, as
``consul force-leave`` does: the node goes out of the catalogue with its services, and the server
out of the quorum. At one look these are never half of the servers or more. So of five servers that
fail one by one the last two still have a leader. Two servers stay two: both are needed. A server
that returns joins without a vote, and has it back when it has been well for 10 s.

Simplified: a server is well while it hears from the leader. In 2015 there is no autopilot, and only
a server that leaves on purpose loses its vote.
"""

from __future__ import annotations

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
LOOKS_EVERY_NS: Final = 10 * NS_PER_S
_HEALTH_EVERY_NS: Final = 2 * NS_PER_S
SERVER_STABILIZATION_NS: Final = 10 * NS_PER_S


class Autopilot(Entity):
    """The autopilot of one server, which acts while that server leads.

    ``others`` are those of the other servers, and ``views`` what this server's member list says of
    them, in the same order. ``well`` is due when this server, as one without a vote, has heard from
    a leader for long enough.
    """

    server: Final[Server]
    well: Final[Alarm]
    looks: Final[Ticker]
    others: tuple[Autopilot, ...] = state(())
    views: tuple[MemberView, ...] = state(())

    def __init__(self, server: Server, *, starts_with_leadership: bool) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.path}/autopilot")
        self.server = server
        self.well = Alarm(kernel, f"{self.path}/well")
        phase_ns = kernel.stream(self.path, "phase").between(0, LOOKS_EVERY_NS)
        self.looks = Ticker(
            kernel,
            f"{self.path}/looks",
            Regular(phase_ns, LOOKS_EVERY_NS),
            self._would_change_votes,
            self._look,
        )
        Watch(kernel, f"{self.path}/joined", self._waits_for_vote, self._joined, initial=False)
        if starts_with_leadership:
            Watch(kernel, f"{self.path}/leads", self._is_elected, self._restart_timer, False)

    # The server itself, as one that has no vote ----------------------------------------------

    def _waits_for_vote(self) -> bool:
        # Without a stale view it hears of every commit.
        return self.server.suffrage == "nonvoter" and self.server.stale_view is None

    def _joined(self, waits: bool) -> None:
        if waits:
            seen_ns = self.kernel.stream(self.path, "health").between(0, _HEALTH_EVERY_NS)
            self.well.arm(self.kernel.now + seen_ns + SERVER_STABILIZATION_NS)
        else:
            self.well.disarm()

    # The leader ------------------------------------------------------------------------------

    def _is_elected(self) -> bool:
        # The leader of term 1 took over long before the run, so its timer has a random phase.
        return self.server.established and self.server.term > 1

    def _restart_timer(self, is_elected: bool) -> None:
        """Start the ticker with the leadership (``Autopilot.run`` in Consul 1.7.3)."""
        if is_elected:
            self.looks.regrid(Regular(self.kernel.now + LOOKS_EVERY_NS, LOOKS_EVERY_NS))

    def _promoted(self) -> list[Server]:
        """Return the servers that get their vote now (``CalculatePromotionsAndDemotions``)."""
        return [one.server for one in self.others if one.well.due]

    def _removed(self) -> list[MemberView]:
        """Return the failed servers that are to leave now (``pruneDeadServers``)."""
        failed: dict[Suffrage, list[MemberView]] = {"voter": [], "nonvoter": [], "none": []}
        for other, view in zip(self.others, self.views, strict=True):
            if view.status == "failed":
                failed[other.server.suffrage].append(view)
        return failed["nonvoter"] + failed["voter"][: (self.server.voters - 1) // 2]

    def _would_change_votes(self) -> bool:
        server = self.server
        leads = server.role == "leader" and server.established and server.has_quorum
        return leads and bool(self._promoted() or self._removed())

    def _look(self) -> None:
        for server in self._promoted():
            self.server.commit(partial(setattr, server, "suffrage", "voter"))
        for view in self._removed():
            view.force_leave()
