"""A member of Galera's membership protocol (EVS): a node or an arbitrator.

Source: ``evs_proto.cpp``. ``check_inactive`` suspects a member that has been silent for
``evs.suspect_timeout``. The others then enter the gather state. They install a view without that
member when the next join messages arrive, after ``evs.join_retrans_period``
(``handle_retrans_timer``).
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.galera.time_wait import CONNECT_LOOP_NS, TimeWait
from sengu.sim.clock import from_seconds
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.galera.cluster import Cluster

_MERGE_NS: Final = from_seconds(0.05)
_MAX_ROUNDS: Final = 3
"""Measured: the merge of a partitioned node takes 0 to 3 rounds of join messages."""
_P_JOIN_ROUND: Final = 0.25
_P_KEEPALIVE: Final = 0.55
"""Measured probabilities that a new process also waits for the next join messages, and for the next
keepalive (``tests/fidelity/data/mysql-sheets``). With a single peer, the process waits for neither.
"""


class View(NamedTuple):
    """A membership view; a ``primary`` component accepts writes.

    ``number`` is 0 for a new process that has not installed a view yet.
    """

    number: int
    members: tuple[str, ...]
    primary: bool


class ClusterState(NamedTuple):
    """The cluster as one member sees it: reachable members, their views, and missing members."""

    reachable_members: tuple[str, ...] = ()
    views: tuple[View, ...] = ()
    missing: tuple[str, ...] = ()


class Member(Entity):
    """One member's protocol state.

    Attributes:
        view: the current view; None while it is not connected.
        last_primary: the last primary view, which survives a crash (``gvwstate.dat``).
        suspects: the members that it is about to remove.
        merging: whether it is merging components, which blocks all writes.
        silent_since: the unresponsive members, each with the start of its silence.
        on_view: called with each new view.
        time_wait: its temporary exclusion as a new process (``gmcast.time_wait``).
        timer: schedules the next step of a view change.
    """

    process: Final[Process]
    address: Final[str]
    cluster: Final[Cluster]
    checks: Final[Regular]
    timer: Final[Timer]
    time_wait: Final[TimeWait]
    view: View | None = state(None)
    last_primary: View | None = hidden(None)
    suspects: tuple[str, ...] = state(())
    merging: bool = state(False)
    silent_since: tuple[tuple[str, int], ...] = hidden(())
    heard_until_ns: int = hidden(0)
    on_view: Callable[[View], object] = hidden(lambda view: None)

    def __init__(self, cluster: Cluster, process: Process) -> None:
        kernel, path = process.kernel, f"{process.path}/gcomm"
        super().__init__(kernel, path)
        self.process, self.address, self.cluster = process, process.path, cluster
        period_ns = cluster.spec.evs_inactive_check_period
        phase_ns = kernel.stream(path, "checks").between(0, period_ns)
        self.checks = Regular(phase_ns, period_ns)
        self.timer = Timer(kernel, f"{path}/step")
        self.time_wait = TimeWait(self)

    def watch(self) -> None:
        """Start monitoring the other members, once all of them are built."""
        Watch(
            self.kernel,
            f"{self.path}/outlook",
            lambda: self.cluster_state,
            self._plan_view_change,
            ClusterState(),
        )

    # Reachability ------------------------------------------------------------------------------

    @computed
    def reachable_members(self) -> tuple[str, ...]:
        """The members that this one can reach, directly or by relay, including itself."""
        return self.cluster.find_component(self)

    @computed
    def cluster_state(self) -> ClusterState:
        """The cluster state that determines the next view change."""
        views = tuple(map(self.cluster.get_view, self.reachable_members))
        missing = {*view.members for view in views} - {*self.reachable_members}
        return ClusterState(self.reachable_members, views, tuple(sorted(missing)))

    @computed
    def is_operational(self) -> bool:
        """Whether its view is primary, and all members of the view acknowledge writes now."""
        view, reachable_members = self.view, self.reachable_members
        if view is None or not view.primary or not {*view.members} <= {*reachable_members}:
            return False
        return not (
            self.cluster.members[reachable_members[0]].merging or self.cluster.is_stalled(view)
        )

    # View changes ------------------------------------------------------------------------------

    def _plan_view_change(self, cluster_state: ClusterState) -> None:
        """Schedule the next view, if this member proposes it (``is_representative``)."""
        now, known = self.kernel.now, dict(self.silent_since)
        since_ns = self.heard_until_ns or now
        self.silent_since = tuple(
            (peer, known.get(peer, since_ns)) for peer in cluster_state.missing
        )
        self.heard_until_ns, self.suspects, self.merging = 0, (), False
        self.timer.clear()
        if (
            not cluster_state.reachable_members
            or cluster_state.reachable_members[0] != self.address
        ):
            return
        if cluster_state.missing:
            self.timer.set(self._suspicion_ns(cluster_state), self._suspect_silent_members)
        elif len({*cluster_state.views}) > 1:
            self._plan_merge(cluster_state)

    def _suspicion_ns(self, cluster_state: ClusterState) -> int:
        """Return the time by which each unresponsive member is suspected by at least one peer."""
        spec = self.cluster.spec
        timeout_ns = min(spec.evs_suspect_timeout, spec.evs_inactive_timeout)
        members = [self.cluster.members[peer] for peer in cluster_state.reachable_members]
        due_ns = 0
        for peer, own_ns in self.silent_since:
            silent_ns = min(dict(other.silent_since).get(peer, own_ns) for other in members)
            late_ns = max(silent_ns + timeout_ns, self.kernel.now)
            due_ns = max(due_ns, min(other.checks.first_tick_after(late_ns) for other in members))
        return due_ns

    def _suspect_silent_members(self) -> None:
        """Declare the silent members inactive, and wait for the next join messages."""
        self.suspects = tuple(peer for peer, _ in self.silent_since)
        for peer in self.suspects:
            self.process.record("suspects", member=peer)
        period_ns = self.cluster.spec.evs_join_retrans_period
        self.timer.set(self.kernel.now + period_ns, self._install_view)

    def _plan_merge(self, cluster_state: ClusterState) -> None:
        """Schedule a merge of components or the admission of new processes; writes wait for it."""
        spec, draws = self.cluster.spec, self.kernel.stream(self.path, "rounds")
        soonest_ns = self.kernel.now + _MERGE_NS
        if len({view for view in cluster_state.views if view.number}) > 1:
            rounds = int(draws.uniform() * (_MAX_ROUNDS + 1))
            peers = (self.cluster.members[peer] for peer in cluster_state.reachable_members)
            deadlocks_ns = (peer.time_wait.deadlock_end_ns for peer in peers)
            due_ns = max(soonest_ns + rounds * spec.evs_join_retrans_period, *deadlocks_ns)
        else:
            delay_ns = (draws.uniform() < _P_JOIN_ROUND) * spec.evs_join_retrans_period
            delay_ns += (draws.uniform() < _P_KEEPALIVE) * spec.evs_keepalive_period
            view_ns = soonest_ns + (delay_ns if len(cluster_state.views) > 2 else 0)
            if any(view.primary for view in cluster_state.views):
                self.cluster.primary_view_ns = view_ns
            due_ns = view_ns + CONNECT_LOOP_NS
        self.merging = due_ns > soonest_ns
        self.timer.set(due_ns, self._install_view)

    def _install_view(self) -> None:
        self.cluster.install(self.reachable_members)

    def adopt(self, view: View) -> None:
        """Install a new view."""
        self.view, self.suspects, self.merging = view, (), False
        if view.primary:
            self.last_primary = view
        self.on_view(view)

    # Process lifecycle -------------------------------------------------------------------------

    def connect(self) -> None:
        """Connect to the other members as a new process."""
        self.view = View(0, (self.address,), primary=False)
        self.time_wait.connect()

    def leave(self) -> None:
        """Leave gracefully: the others continue at once, and ``gvwstate.dat`` is deleted."""
        view, self.view, self.last_primary = self.view, None, None
        self.time_wait.clear()
        if view is not None:
            self.cluster.remove_member(self, view)

    def on_stop(self) -> None:
        """Reset the protocol state after the process has ended."""
        self.view = None
        self.timer.clear()
        self.time_wait.clear()
        self.silent_since, self.suspects, self.merging = (), (), False
        if not self.cluster.spec.pc_recovery:
            self.last_primary = None

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a pause, during which the member received no messages."""
        self.heard_until_ns = self.kernel.now - paused_ns


class Arbitrator:
    """The arbitrator ``garbd``: a voting member without data."""

    def __init__(self, member: Member) -> None:
        self.member = member
        member.process.program = self

    def on_start(self) -> None:
        """Connect at once: there is no data to recover."""
        self.member.connect()

    def terminate(self) -> None:
        """Leave the cluster, and exit."""
        self.member.leave()
        self.member.process.finished()

    def on_stop(self) -> None:
        """Reset the protocol state after the process has ended."""
        self.member.on_stop()

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a pause."""
        self.member.on_resume(paused_ns)
