"""Gossip: failure detection, and the merge of member lists after a partition.

Source: memberlist (``state.go``, ``suspicion.go``, ``util.go``, ``config.go``) and serf
(``reconnect`` in ``serf.go``). Individual probes are not simulated. The detection time is drawn
instead: the wait for the first probe, one probe interval, the suspicion timeout, and the spread of
the message. The draw is keyed by member and instant, so simultaneous observers agree.

Only silence makes a member fail; packet loss and slow hosts do not. In measurements with seven serf
agents that all lose packets, a live member was briefly declared failed 0 times an hour at 10 %
loss, twice an hour at 20 % and 13 times an hour at 30 %. A single member that loses 30 % is never
declared failed (``serf_loss.csv`` in ``tests/fidelity/data/own``).
"""

import math
from collections.abc import Mapping, Sequence
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.consul.raft import Server
from sengu.models.consul.spec import SMOOTH_SUSPICION, ConsulSpec
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.network import Network, Route
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

MemberStatus = Literal["alive", "failed", "left"]
Contact = Literal["unknown", "heard", "silent"]

GOSSIP_INTERVAL_S: Final = 0.2
"""memberlist's ``GossipInterval``. A message reaches the leader within about one round."""

# ``ReconnectInterval`` in serf: how often a member tries to contact a failed member.
_RECONNECT_S: Final = 30.0
# Since 0.7, Consul gossips to a failed member for 30 s (``GossipToTheDeadTime``), so a short
# partition may heal at once. In measurements, 12 of 24 healed within 2 s; in the others no message
# was left to gossip (``serf_cuts.csv`` in ``tests/fidelity/data/own``).
_GOSSIP_TO_THE_DEAD_NS: Final = 30 * NS_PER_S
_SHORT_SPLIT_S: Final = 2.0
_P_GOSSIP_HEALS: Final = 0.5
# ``SuspicionMaxTimeoutMult`` in memberlist's ``DefaultLANConfig``.
_SUSPICION_MAX_MULT: Final = 6
# ``AwarenessMaxMultiplier``: a member whose probes all fail slows them down by up to this factor.
_AWARENESS_MAX_MULT: Final = 8


def suspicion_s(members: int, spec: ConsulSpec) -> float:
    """Return the minimum suspicion timeout, in seconds (``suspicionTimeout``).

    That is multiplier * max(1, log10 N) probe intervals; before 0.7.2 the last factor is
    ceil(log10(N + 1)).
    """
    if SMOOTH_SUSPICION.applies_to(spec.version):
        scale = max(1.0, math.log10(members))
    else:
        scale = math.ceil(math.log10(members + 1))

    interval_s: float = spec.gossip.probe_interval / NS_PER_S
    return spec.suspicion_multiplier * scale * interval_s


def lifeguard_factor(members: int, probers: int, spec: ConsulSpec) -> float:
    """Return the factor by which too few confirmations extend a suspicion (``suspicion.go``).

    The timeout starts at six times its minimum, and shrinks as other members confirm the
    suspicion. It stays long on the minority side of a partition, where few members can confirm.
    """
    expected = spec.suspicion_multiplier - 2
    if expected < 1 or members - 2 < expected:
        return 1.0

    progress = math.log(probers) / math.log(expected + 1)
    return max(1.0, _SUSPICION_MAX_MULT - progress * (_SUSPICION_MAX_MULT - 1))


def first_probe_intervals(members: int, probers: int, u: float) -> float:
    """Return the wait for the first probe of a dead member, in probe intervals.

    Each prober walks a shuffled list (``probe`` in ``state.go``), so the wait is the minimum of
    uniformly distributed times. It is scaled to the means from a simulation of these lists with N -
    1 probers: 0.74 intervals for 3 members, 0.9 for 5 and 1 for 10 or more, with linear
    interpolation. ``u`` is a uniform random number.
    """
    if members >= 10:
        mean = 1.0
    elif members >= 5:
        mean = 0.9 + 0.02 * (members - 5)
    else:
        mean = 0.74 + 0.08 * (members - 3)
    return mean * max(2, members) * (1.0 - math.pow(u, 1.0 / probers))


class Gossip:
    """The gossip pool of a datacenter.

    Attributes:
        members: The Consul process of each host.
        views: Each server's view of each member, by (server host, member host). Filled while the
            world is built.
    """

    def __init__(
        self, kernel: Kernel, network: Network, spec: ConsulSpec, members: Mapping[str, Process]
    ) -> None:
        self.kernel = kernel
        self.network = network
        self.spec = spec
        self.members = members
        self.views: dict[tuple[str, str], MemberView] = {}

    def get_views(self, host: str) -> list[MemberView]:
        """Return all servers' views of the member on ``host``."""
        return [view for (_, member), view in self.views.items() if member == host]

    def _member_list(self, server: Server) -> list[MemberView]:
        return [self.views[server.host, host] for host in self.members]

    def _neighbours(self, observer_host: str) -> list[str]:
        """Return the running members that ``observer_host`` reaches directly, including itself."""
        neighbours = []
        for host, process in self.members.items():
            if not process.running:
                continue
            if host == observer_host or self.network.route(observer_host, host).open:
                neighbours.append(host)
        return neighbours

    def can_probe(self, observer_host: str, server: Server) -> bool:
        """Return whether ``server`` answers a direct or indirect probe from the observer."""
        if not server.process.running:
            return False
        return any(
            host == server.host or self.network.route(host, server.host).open
            for host in self._neighbours(observer_host)
        )

    def detection_ns(self, observer_host: str, member: Process, server: Server) -> int:
        """Return the time that ``observer_host`` needs to declare a newly lost member failed.

        ``server`` supplies the member list, from which long-failed members have been dropped.
        """
        spec = self.spec
        members = len(self.members)
        if spec.simulated_era == "new":
            probers = max(1, len(self._neighbours(observer_host)))
            alive = sum(view.status == "alive" for view in self._member_list(server))
            factor = lifeguard_factor(alive, probers, spec)
        else:
            probers = max(1, members - 1)
            factor = 1.0

        # The draws are keyed by member and instant, so simultaneous observers agree.
        now = self.kernel.now
        stream = self.kernel.stream("consul/gossip", member.path)
        wait_intervals = first_probe_intervals(members, probers, stream.uniform_at(2 * now))
        spread_s = GOSSIP_INTERVAL_S * stream.uniform_at(2 * now + 1)

        # The failing probe itself takes one more interval.
        interval_s = spec.gossip.probe_interval / NS_PER_S
        probe_s = (wait_intervals + 1.0) * interval_s
        timeout_s = factor * suspicion_s(members, spec)
        return from_seconds(probe_s + timeout_s + spread_s)

    def list_decay_ns(self, observer_host: str) -> int:
        """Return how long an isolated client takes to mark all servers failed, after the first.

        Return 0 if the client is not isolated. It suspects one member for each slowed probe. The
        last of S servers in a shuffled list of N - 1 members is at the mean position S N / (S + 1).
        """
        if self.spec.simulated_era == "2015" or len(self._neighbours(observer_host)) > 1:
            return 0

        servers = len(self.spec.servers)
        probes = servers * len(self.members) / (servers + 1) - 1
        return round(probes * _AWARENESS_MAX_MULT * self.spec.gossip.probe_interval)

    def merge_wait_s(self, server: Server) -> float:
        """Return the time from the end of a partition until the member lists merge.

        Each member of both sides tries to reconnect every 30 s. The first attempt that crosses
        the old partition merges both lists, including members that have left. Observers on both
        sides get the same result.
        """
        member_list = self._member_list(server)
        heard = [view for view in member_list if view.answers_probe()]
        near = [view for view in heard if view.status == "alive"]
        far = [view for view in heard if view.status != "alive" and not view.has_restarted]
        dead = sum(view.status == "failed" and not view.answers_probe() for view in member_list)

        smaller, larger = sorted((near, far), key=_side_sort_key)
        now = self.kernel.now
        stream = self.kernel.stream("consul/gossip", "re-merge")
        from_smaller_s = _first_reconnect_s(smaller, larger, dead, stream.uniform_at(2 * now))
        from_larger_s = _first_reconnect_s(larger, smaller, dead, stream.uniform_at(2 * now + 1))
        return min(_RECONNECT_S, from_smaller_s, from_larger_s)


def _side_sort_key(side: Sequence[MemberView]) -> tuple[int, list[str]]:
    """Order the sides of a partition in the same way for all observers."""
    return len(side), [view.member.path for view in side]


def _first_reconnect_s(
    callers: Sequence[MemberView], others: Sequence[MemberView], dead: int, u: float
) -> float:
    """Return the time until the first of ``callers`` contacts one of ``others``.

    A member makes its attempt with probability failed / alive, and picks any failed member.
    Members that have left are never contacted.
    """
    targets = sum(not view.has_left for view in others)
    if not (callers and targets):
        return math.inf

    p_hit = targets / max(targets + dead, len(callers))
    first_attempt_s = _RECONNECT_S * (1.0 - math.pow(1.0 - u, 1.0 / len(callers)))
    return first_attempt_s / p_hit


class MemberView(Entity):
    """One member's entry in the member list of one server.

    Attributes:
        deadline_ns: When the current suspicion expires; -1 if there is none.
        rejoins: How many times the member has rejoined.
        other_views: The other servers' views of the same member.
    """

    observer: Final[Server]
    member: Final[Process]
    direct: Final[Route | None]
    gossip: Final[Gossip]
    status_timer: Final[Timer]
    other_views: tuple[MemberView, ...] = hidden(())
    status: MemberStatus = state("left")
    rejoins: int = state(0)
    incarnation: int = hidden(0)
    deadline_ns: int = hidden(-1)
    failed_at_ns: int = hidden(0)

    def __init__(self, observer: Server, member: Process, gossip: Gossip) -> None:
        kernel = observer.kernel
        super().__init__(kernel, f"{observer.path}/member/{member.host.name}")
        self.observer = observer
        self.member = member

        source = observer.host
        target = member.host.name
        self.direct = gossip.network.route(source, target) if source != target else None
        self.gossip = gossip

        self.status_timer = Timer(kernel, f"{self.path}/verdict")
        unknown: Contact = "unknown"
        Watch(kernel, f"{self.path}/sight", self._contact_state, self._on_contact, initial=unknown)

    @property
    def has_restarted(self) -> bool:
        """Whether the member has restarted since the observer lost it."""
        return self.member.incarnation != self.incarnation

    @property
    def has_left(self) -> bool:
        """Whether any server lists the member as having left."""
        return any(view.status == "left" for view in (self, *self.other_views))

    def answers_probe(self) -> bool:
        """Return whether the member answers a direct or an indirect probe (``probeNode``)."""
        if not self.member.running:
            return False
        if self.direct is None or self.direct.open:
            return True

        route = self.gossip.network.route
        source = self.observer.host
        target = self.member.host.name
        for host, relay in self.gossip.members.items():
            if host in (source, target):
                continue
            if route(source, host).open and route(host, target).open and relay.running:
                return True
        return False

    def _contact_state(self) -> Contact:
        if not self.observer.process.running:
            return "unknown"
        return "heard" if self.answers_probe() else "silent"

    def _on_contact(self, contact: Contact) -> None:
        self._cancel_pending()
        if contact == "heard":
            self._on_reachable()
        elif contact == "silent" and self.status == "alive":
            self.incarnation = self.member.incarnation
            self._schedule("failed", self._detection_at_ns())

    def _on_reachable(self) -> None:
        if self.status == "alive":
            return  # It refuted the suspicion in time.
        if self.has_restarted:
            self._set("alive")  # A restarted agent joins at once.
            return

        now = self.kernel.now
        if self._heals_by_gossip():
            draw = self.kernel.stream("consul/gossip", "re-merge")
            wait_s = _SHORT_SPLIT_S * draw.uniform_at(2 * now)
        else:
            wait_s = self.gossip.merge_wait_s(self.observer)
        self._schedule("alive", now + from_seconds(wait_s))

    def _heals_by_gossip(self) -> bool:
        now = self.kernel.now
        failed_for_ns = now - self.failed_at_ns
        if self.observer.era == "2015" or failed_for_ns >= _GOSSIP_TO_THE_DEAD_NS:
            return False

        stream = self.kernel.stream("consul/gossip", "left-to-say")
        return stream.uniform_at(now) < _P_GOSSIP_HEALS

    def _detection_at_ns(self) -> int:
        """Return when the suspicion expires. If a reachable server has a deadline, use that one."""
        now = self.kernel.now
        for other in self.other_views:
            if not self.observer.reaches(other.observer):
                continue
            if other.status == "failed":
                return now + from_seconds(GOSSIP_INTERVAL_S)
            if other.deadline_ns >= 0:
                return other.deadline_ns

        return now + self.gossip.detection_ns(self.observer.host, self.member, self.observer)

    def _schedule(self, status: MemberStatus, at_ns: int) -> None:
        if status == "failed":
            self.deadline_ns = at_ns
        self.status_timer.set(at_ns, lambda: self._set(status))

    def _cancel_pending(self) -> None:
        self.deadline_ns = -1
        self.status_timer.clear()

    def _set(self, status: MemberStatus) -> None:
        self._cancel_pending()
        self.status = status
        if status == "failed":
            self.failed_at_ns = self.kernel.now
        else:
            self.rejoins += 1

    def join(self) -> None:
        """Mark a member as alive after it leaves and restarts at the same instant."""
        if self.status == "left" and self._contact_state() == "heard":
            self._set("alive")

    def leave(self) -> None:
        """Mark the member as having left, if its message arrives."""
        if self._contact_state() == "heard":
            self._cancel_pending()
            self.status = "left"

    def force_leave(self) -> None:
        """Mark a failed member as having left, on all servers (``consul force-leave``).

        A server that misses the message now receives it before it can become leader.
        """
        for view in (self, *self.other_views):
            if view.status == "failed":
                view.status = "left"
