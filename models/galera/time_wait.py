"""``gmcast.time_wait``: the temporary exclusion of a process that connects during a view change.

At each primary view the members forget every connected process that is not in the view, and refuse
it for half of ``gmcast.time_wait`` (``handle_stable_view`` in ``gmcast.cpp``, Galera 26.4.18). This
affects a node that restarts before its old process is removed, because the members drop its
messages until then (``handle_foreign`` in ``evs_proto.cpp``). It also affects the second of two
nodes that start together.
"""

from typing import TYPE_CHECKING, Final

from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer

if TYPE_CHECKING:
    from sengu.models.galera.member import Member

CONNECT_LOOP_NS: Final = from_seconds(0.5)
"""The period of the loop in ``PC::connect`` (``pc.cpp``). A new process is seen one period after it
connects. One period after the view is installed, it sends its state, which all nodes wait for.
"""
_REFUSED_NS: Final = from_seconds(2.5)
_RECONNECT_DELAY: Final[Distribution] = Uniform(0.25, 1.75)
"""The process retries after 1 s, and both sides check every 0.5 s (``handle_failed``,
``reconnect``).
"""
_REGATHER_TIME: Final[Distribution] = Uniform(1.0, 4.5)
"""The fitted time from the end of a failed gather phase to the merge."""


class TimeWait(Entity):
    """The temporary exclusion of one new process.

    Attributes:
        active: whether the other members ignore it.
        connected_ns: when it first connected to its peers.
        deadlock_end_ns: the earliest time at which a merge with it can succeed; writes block until
            the merge.
    """

    member: Final[Member]
    expiry: Final[Timer]
    active: bool = state(False)
    connected_ns: int = hidden(0)
    deadlock_end_ns: int = hidden(0)

    def __init__(self, member: Member) -> None:
        super().__init__(member.kernel, f"{member.path}/time-wait")
        self.member = member
        self.expiry = Timer(self.kernel, f"{self.path}/expiry")

    def connect(self) -> None:
        """Register a new process, and exclude it if a view was installed before it is seen."""
        now, view_ns = self.kernel.now, self.member.cluster.primary_view_ns
        self.connected_ns, self.deadlock_end_ns = now - CONNECT_LOOP_NS, 0
        if view_ns is not None and self.connected_ns < view_ns <= now:
            self.begin(view_ns)

    def begin(self, view_ns: int) -> None:
        """Exclude the process because a primary view was installed at ``view_ns``.

        If the process gets no answer, it installs a view of its own after
        ``evs.join_retrans_period``. If it is still connected then, it starts a gather phase with
        peers that ignore it. After it reconnects, the join messages of the two sides contradict
        each other for ``evs.suspect_timeout``. Then ``asymmetry_elimination`` drops the process,
        and a new attempt can succeed.
        """
        spec, draws = self.member.cluster.spec, self.kernel.stream(self.path, "reconnect")
        end_ns = view_ns + _REFUSED_NS + _RECONNECT_DELAY.sample_ns(draws)
        if self.connected_ns + spec.evs_join_retrans_period < view_ns:
            regather_ns = _REGATHER_TIME.sample_ns(draws)
            self.deadlock_end_ns = end_ns + spec.evs_suspect_timeout + regather_ns
        self.active = True
        self.expiry.set(end_ns, self._expire)

    def _expire(self) -> None:
        self.active = False
        self.member.cluster.install([self.member.address], primary=False)

    def clear(self) -> None:
        """Cancel the exclusion after the process has ended."""
        self.active = False
        self.expiry.clear()
