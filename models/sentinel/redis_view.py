"""One Sentinel's view of one Redis server, based on PING and INFO replies.

Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelCheckSubjectivelyDown`` (SDOWN),
``sentinelSendPeriodicCommands`` (the INFO period) and ``sentinelRefreshInstanceInfo`` (the
reconfiguration of old masters and of replicas that follow the wrong master).
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.redis.instance import Info, Instance
from sengu.models.redis.versions import PINGS_BESIDE_INFO, POLLS_FAST_IF_UNLINKED
from sengu.models.sentinel.link import Link, TcpConnection
from sengu.models.sentinel.timers import (
    CONVERT_WAIT_NS,
    FAST_INFO_NS,
    HELLO_NS,
    INFO_NS,
    MASTER_SANE_INFO_NS,
    SILENT_SUBSCRIPTION_NS,
    TURNAROUND_NS,
    WRONG_ROLE_GRACE_NS,
    periodic_ticks,
)
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.grid import Grid, Ticks
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


Reconfiguration = Literal["none", "sent", "inprog", "done"]


class RedisView(Entity):
    """A Sentinel's record of a Redis master or replica.

    Attributes:
        seen: the last INFO reply that reported a change.
        has_info: whether any INFO was answered (``info_refresh`` is not 0 in ``sentinel.c``).
        slave_offset: the offset in the last simulated INFO that reported the role slave.
        link_down_ns: when its replication link went down according to that INFO; None if up.
        down_since_ns: the start of the last SDOWN. As in Redis, it remains after the SDOWN ends.
        last_silence: the INFO schedule before the last silence, and when that silence began.
    """

    sentinel: Final[Sentinel]
    instance: Final[Instance]
    address: Final[str]
    link: Final[Link]
    subscription: Final[TcpConnection]
    info: Final[Ticker]
    period_changes: Final[Watch[bool]]
    wrong_role: Final[Alarm]
    reboot: Final[Reboot]
    seen: Info | None = state(None)
    sdown: bool = state(False)
    reconf: Reconfiguration = state("none")
    has_info: bool = hidden(False)
    info_ns: int = hidden(-1)
    last_silence: tuple[Grid, int] | None = hidden(None)
    info_phase_ns: int = hidden(0)
    role_ns: int = hidden(0)
    master_ns: int = hidden(0)
    down_since_ns: int = hidden(-1)
    slave_offset: float = hidden(0.0)
    link_down_ns: int | None = hidden(None)
    reconf_sent_ns: int = hidden(0)
    info_rank: int = hidden(0)

    def __init__(
        self, kernel: Kernel, path: str, sentinel: Sentinel, instance: Instance, link: Link
    ) -> None:
        super().__init__(kernel, path)
        self.sentinel = sentinel
        self.instance = instance
        self.address = instance.address
        self.link = link

        route = link.tcp.route
        self.subscription = TcpConnection(
            kernel, f"{path}/subscription", route, link.peer, lambda: sentinel.ticks
        )
        self.subscription.waiting_since = lambda cut_ns: cut_ns
        self.subscription.first_reopening = self._resubscribes_at_ns

        self.info_rank = kernel.claim_rank(f"{path}/info-message")
        self.info_phase_ns = sentinel.phases.info_ns
        self.wrong_role = Alarm(kernel, f"{path}/wrong-role")
        limit_ns = sentinel.spec.master_reboot_down_after_period
        self.reboot = Reboot(kernel, f"{path}/reboot", instance, limit_ns)

        self.info = Ticker(
            kernel,
            f"{path}/info",
            self._build_grid(sentinel.ticks),
            self._has_update,
            self.ask_info,
        )
        self.period_changes = Watch(
            kernel,
            f"{path}/info-period",
            lambda: self.is_fast_polling,
            self._on_period_changed,
            initial=False,
        )

        if not PINGS_BESIDE_INFO.applies_to(sentinel.spec.version):
            link.info_first = lambda: self._is_info_overdue
        link.on_up = self._on_link_up
        link.on_silent = self._on_link_silent

    # The Sentinel's view ---------------------------------------------------------------------

    @property
    def is_master(self) -> bool:
        """Whether this is the configured master rather than one of its replicas."""
        return self.sentinel.master_view is self

    @property
    def role(self) -> str:
        """The server's role in log messages."""
        return "master" if self.is_master else "slave"

    @property
    def meets_sdown_condition(self) -> bool:
        """Whether the server meets a condition for SDOWN.

        Either a PONG is overdue, or a master has reported the wrong role or been loading its data
        for too long.
        """
        if self.link.is_ping_overdue:
            return True
        if not self.is_master:
            return False
        return self.wrong_role.due or self.reboot.is_loading_overdue

    @computed
    def sdown_would_change(self) -> bool:
        """Whether the next tick would begin or end an SDOWN."""
        return self.meets_sdown_condition != self.sdown

    @property
    def is_fast_polling(self) -> bool:
        """Whether INFO is sent every second instead of every 10 s.

        This applies to replicas while the master is ODOWN or a failover is in progress. Since 3.2.2
        it also applies while the replica's link to its master is down.
        """
        if self.is_master:
            return False

        link_down = self.seen is not None and self.seen.role == "slave" and not self.seen.link_up
        fast_by_link = link_down and POLLS_FAST_IF_UNLINKED.applies_to(self.sentinel.spec.version)
        return self.sentinel.odown or self.sentinel.is_failing_over or fast_by_link

    def has_info_within(self, limit_ns: int) -> bool:
        """Return whether the last INFO reply is at most ``limit_ns`` old."""
        return self.has_info and self.kernel.now - self._last_info_ns() <= limit_ns

    @property
    def looks_sane(self) -> bool:
        """Whether replicas may be pointed at this master (``sentinelMasterLooksSane``)."""
        says_master = self.seen is None or self.seen.role == "master"
        is_up = not self.sdown and not self.sentinel.odown
        return says_master and is_up and self.has_info_within(MASTER_SANE_INFO_NS)

    def has_no_sdown_within(self, wait_ns: int) -> bool:
        """Return whether no SDOWN has begun within the last ``wait_ns``."""
        return self.down_since_ns < 0 or self.kernel.now - self.down_since_ns > wait_ns

    @property
    def is_subscribed(self) -> bool:
        """Whether the Sentinel receives the messages published on this server."""
        return (
            self.link.connected
            and self.link.own_process.running
            and self.subscription.is_delivering
        )

    def _resubscribes_at_ns(self, cut_ns: int) -> int | None:
        """Return when the subscription reopens: on reconnection, or after 6 s of silence."""
        if not self.link.connected:
            earliest_ns = max(cut_ns, self.link.reconnect_phase_ns)
            return self.link.reconnect.grid.first_tick_after(earliest_ns - 1)

        # The silence began with the last hello of any peer.
        publishers = max(1, len(self.sentinel.peers))
        stream = self.kernel.stream(self.path, "last-heard")
        age_in_periods = min(stream.uniform() for _ in range(publishers))
        last_heard_ns = cut_ns - round(age_in_periods * HELLO_NS)

        ticks = self.sentinel.ticks
        closed_ns = ticks.first_tick_after(last_heard_ns + SILENT_SUBSCRIPTION_NS)
        return ticks.first_tick_after(closed_ns)

    # INFO ------------------------------------------------------------------------------------

    def _build_grid(self, ticks: Ticks) -> Grid:
        period_ns = FAST_INFO_NS if self.is_fast_polling else INFO_NS
        return periodic_ticks(period_ns, self.info_phase_ns, ticks)

    def _has_update(self) -> bool:
        """Return whether an INFO reply would report a change or could trigger a reconfiguration."""
        if not self.link.is_responsive:
            return False
        return self.instance.info != self.seen or self.is_misconfigured

    @property
    def is_misconfigured(self) -> bool:
        """Whether this replica reports that it is a master, or follows the wrong master."""
        if self.seen is None or self.is_master:
            return False
        return self.seen.role == "master" or self.seen.master != self.sentinel.master

    def ask_info(self) -> None:
        """Send INFO; the reply describes the server as it is when the request arrives."""
        own_host = self.sentinel.process.host.name
        server_host = self.link.peer.host.name
        network = self.sentinel.network
        self.info_ns = self.kernel.now

        def reply() -> None:
            info_reply = self.instance.info
            offset, link_down_ns = self._replication_state(info_reply)
            loop = self.sentinel.event_loop

            def handle_reply() -> None:
                self._on_info_reply(info_reply, offset, link_down_ns)

            network.send(server_host, own_host, self.info_rank, lambda: loop.receive(handle_reply))

        network.send(own_host, server_host, self.info_rank, lambda: self.link.peer.deliver(reply))

    def _replication_state(self, info_reply: Info) -> tuple[float, int | None]:
        """Return a replica's offset, and when its replication link went down (None if it is up).

        Both change continuously, so they are not part of :class:`Info`. They are unused for a
        master.
        """
        if info_reply.role != "slave":
            return 0.0, None

        down_ns = self.instance.link_down_ns()
        down_since_ns = self.kernel.now - down_ns if down_ns else None
        return self.instance.offset(), down_since_ns

    def _last_info_ns(self) -> int:
        if self.link.is_responsive:
            return self._last_poll_ns((self.info.grid, self.kernel.now))
        return self._last_poll_ns(self.last_silence)

    def _last_poll_ns(self, answered_polls: tuple[Grid, int] | None) -> int:
        if answered_polls is None:
            return self.info_ns

        grid, until_ns = answered_polls
        tick = grid.last_tick_at_or_before(until_ns)
        return self.info_ns if tick is None else max(tick, self.info_ns)

    def master_link_down_time(self) -> int:
        """Return how long the replication link had been down at the last INFO, in ns."""
        if self.link_down_ns is None:
            return 0

        down_ns = self._last_info_ns() - self.link_down_ns
        whole_seconds = max(0, down_ns // NS_PER_S)
        return whole_seconds * NS_PER_S

    def last_answer_ns(self) -> int | None:
        """Return the time of the last INFO reply in ns, or None if there was none."""
        return self._last_info_ns() if self.has_info else None

    def inherit_schedules(self, info_ns: int | None, last_published_ns: int) -> None:
        """Continue the INFO and hello schedules of the record that this one replaces."""
        self.sentinel.get_channel(self).restart_schedule(last_published_ns)
        if info_ns is not None:
            self.has_info = True
            self.info_ns = info_ns
            self.reschedule_info(info_ns + INFO_NS + TURNAROUND_NS)

    def _on_period_changed(self, fast: bool) -> None:
        """Switch the INFO period, counting from the last INFO, and send any overdue INFO."""
        period_ns = FAST_INFO_NS if fast else INFO_NS
        self.info_ns = self._last_info_ns()

        is_overdue = self.kernel.now - self.info_ns > period_ns
        if self.link.is_responsive and is_overdue:
            if self.sentinel.failover.forced:
                # SENTINEL FAILOVER arrived between two ticks, so the next tick sends the INFO.
                self.reschedule_info(self.kernel.now)
                return
            # Send INFO even if nothing has changed, to get the offset, which a master's INFO lacks.
            self.ask_info()

        self.reschedule_info(self.info_ns + period_ns + TURNAROUND_NS)

    def _on_link_up(self) -> None:
        """Handle the link's recovery by sending any INFO that became due during the outage."""
        if self._is_info_overdue:
            if self._has_update():
                self.ask_info()
            self.info_ns = self.kernel.now
            period_ns = FAST_INFO_NS if self.is_fast_polling else INFO_NS
            self.reschedule_info(self.kernel.now + period_ns + TURNAROUND_NS)

        if not self.link.tcp.is_fresh:
            self.sentinel.get_channel(self).catch_up()

    @property
    def _is_info_overdue(self) -> bool:
        """Whether an INFO has become due since the last reply (``sentinelSendPeriodicCommands``).

        For a new record it is due immediately.
        """
        tick = self.info.grid.last_tick_at_or_before(self.kernel.now)
        if not self.has_info:
            return True
        return tick is not None and tick > self._last_poll_ns(self.last_silence)

    def _on_link_silent(self) -> None:
        self.last_silence = self.info.grid, self.kernel.now

    def reschedule_info(self, phase_ns: int) -> None:
        """Schedule INFO at the absolute time ``phase_ns``, and periodically after that."""
        self.info_phase_ns = phase_ns
        self.info.reschedule_ticks(self._build_grid(self.sentinel.ticks))

    def reschedule_ticks(self, ticks: Ticks) -> None:
        """Switch to the ticks of the Sentinel's restarted timer."""
        self.link.reschedule_ticks(ticks)
        self.info.reschedule_ticks(self._build_grid(ticks))

    # Handling of INFO replies ------------------------------------------------------------------

    def _on_info_reply(self, info_reply: Info, offset: float, link_down_ns: int | None) -> None:
        previous = self.seen
        self._store_info(info_reply, offset, link_down_ns)
        now = self.kernel.now

        has_restarted = previous is not None and previous.incarnation != info_reply.incarnation
        if has_restarted:
            self.sentinel.record("+reboot", self)
            self.reboot.start(info_reply.incarnation)

        previous_role = self.role if previous is None else previous.role
        if info_reply.role != previous_role:
            self.role_ns = now
            as_configured = info_reply.role == self.role
            self.sentinel.record("+role-change" if as_configured else "-role-change", self)

        if previous is None or previous.master != info_reply.master:
            self.master_ns = now
        self._check_master_role(info_reply)

        if self.is_master and info_reply.role == "master":
            self.sentinel.discover_replicas(info_reply.replicas)
        if not self.sentinel.tilt:
            self.sentinel.act_on_info(self)

    def _store_info(self, info_reply: Info, offset: float, link_down_ns: int | None) -> None:
        self.seen = info_reply
        self.has_info = True
        self.link_down_ns = link_down_ns
        if info_reply.role == "slave":
            self.slave_offset = offset

    def _check_master_role(self, info_reply: Info) -> None:
        if not self.is_master or info_reply.role == "master":
            self.wrong_role.disarm()
        elif not self.wrong_role.due:
            grace_ns = self.sentinel.spec.down_after_milliseconds + WRONG_ROLE_GRACE_NS
            self.wrong_role.arm(self.role_ns + grace_ns)

    def may_convert(self) -> bool:
        """Return whether an old master that is back may be demoted. Sentinel first waits 8 s."""
        long_enough = self.kernel.now - self.role_ns > CONVERT_WAIT_NS
        sane = self.sentinel.master_view.looks_sane
        return sane and long_enough and self.has_no_sdown_within(CONVERT_WAIT_NS)

    def may_repoint(self) -> bool:
        """Return whether a replica of the wrong master may be repointed (``+fix-slave-config``).

        Sentinel first waits for ``failover-timeout``.
        """
        wait_ns = self.sentinel.spec.failover_timeout
        return (
            self.sentinel.master_view.looks_sane
            and self.has_no_sdown_within(wait_ns)
            and self.kernel.now - self.master_ns > wait_ns
        )

    def send_replicaof(self, address: str) -> None:
        """Send REPLICAOF ``address``. It is lost if the server is unreachable."""
        self._send(lambda: self.instance.replicaof(address))

    def send_replicaof_no_one(self) -> None:
        """Send REPLICAOF NO ONE, which makes the server a master."""
        self._send(self.instance.replicaof_no_one)

    def _send(self, command: Callable[[], object]) -> None:
        """Send a command, followed by any INFO that is due at the same tick.

        The real loop handles a master before its replicas (``sentinelHandleDictOfRedisInstances``),
        and both commands share one connection. The INFO reply therefore already reflects the
        command.
        """
        own_host = self.sentinel.process.host.name
        server_host = self.link.peer.host.name
        self.sentinel.network.send(
            own_host, server_host, self.info_rank, lambda: self.link.peer.deliver(command)
        )

        now = self.kernel.now
        is_info_due = self.link.is_responsive and self.info.grid.last_tick_at_or_before(now) == now
        if is_info_due:
            self.ask_info()

    # Lifecycle -------------------------------------------------------------------------------

    def reset(self, wait_ns: int = 0) -> None:
        """Clear all recorded information about the server, and reconnect after ``wait_ns``."""
        self.link.reset(wait_ns)
        self.sentinel.get_channel(self).restart_schedule(self.kernel.now)
        self.wrong_role.disarm()

        self.seen = None
        self.has_info = False
        self.last_silence = None
        self.sdown = False
        self.reconf = "none"
        self.slave_offset = 0.0
        self.link_down_ns = None

        self.info_ns = self.kernel.now
        self.role_ns = self.kernel.now
        self.master_ns = self.kernel.now
        self.down_since_ns = -1

    def retire(self) -> None:
        """Drop the record, after SENTINEL RESET or the removal of its owner."""
        super().retire()
        for part in (self.link, self.subscription, self.info, self.period_changes):
            part.retire()
        self.wrong_role.disarm()

    def settle(self) -> None:
        """Initialise the steady state, in which the server's current state is known."""
        self.link.settle()
        info_reply = self.instance.info
        offset, link_down_ns = self._replication_state(info_reply)
        self._store_info(info_reply, offset, link_down_ns)


# A restarted master answers PING with LOADING while it loads its data, and Sentinel accepts that as
# a sign of life. With a large data set there is thus neither a master nor a failover.
# ``master-reboot-down-after-period`` limits this time.
#
# Source: Redis 7.0.15, ``src/sentinel.c``. ``sentinelRefreshInstanceInfo`` detects the restart by
# the new run ID, ``sentinelPingReplyCallback`` clears it at the first PONG, and
# ``sentinelCheckSubjectivelyDown`` checks the limit. The model notices the end of loading at once,
# not at the next PING.


class Reboot(Entity):
    """The last restart of a server that a Sentinel has detected.

    ``incarnation`` identifies the restarted process. A ``limit_ns`` of 0 means no limit.
    """

    instance: Final[Instance]
    limit_ns: Final[int]
    timeout: Final[Alarm]
    incarnation: int = state(0)

    def __init__(self, kernel: Kernel, path: str, instance: Instance, limit_ns: int) -> None:
        super().__init__(kernel, path)
        self.instance = instance
        self.limit_ns = limit_ns
        self.timeout = Alarm(kernel, f"{path}/over")

    def start(self, incarnation: int) -> None:
        """Start timing the load after a restart."""
        if self.limit_ns:
            self.incarnation = incarnation
            self.timeout.arm(self.kernel.now + self.limit_ns)

    @property
    def is_loading_overdue(self) -> bool:
        """Whether the server has been loading for longer than the limit."""
        same_run = self.instance.process.incarnation == self.incarnation
        return self.timeout.due and same_run and self.instance.loading
