"""A Sentinel process: its timer, its view of the group, and its reactions.

Source: ``src/sentinel.c`` of Redis 7.0.15, with 2.8.19 and 3.0.0 as options. The C functions named
in this package are in that file. Model card: ``docs/models/sentinel.md``.
"""

from typing import TYPE_CHECKING, Final, cast

from sengu.models.base.hosts.process import Process
from sengu.models.redis.versions import SYNCS_DIRECTORY, SYNCS_FILE_ONCE
from sengu.models.sentinel import known_instances
from sengu.models.sentinel.client_view import ClientView
from sengu.models.sentinel.event_loop import EventLoop
from sengu.models.sentinel.failover import Election, Failover
from sengu.models.sentinel.hello import HelloChannel
from sengu.models.sentinel.peer_view import PeerView
from sengu.models.sentinel.redis_view import RedisView
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.sentinel.timers import (
    TICK_GAPS_NS,
    TILT_NS,
    TILT_TRIGGER_NS,
    Phases,
)
from sengu.sim.alarm import Alarm
from sengu.sim.grid import Shuffled
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker

if TYPE_CHECKING:
    from sengu.models.sentinel.group import SentinelGroup


class Sentinel(Entity):
    """A Sentinel process.

    ``name`` serves as its run ID, so a replacement Sentinel has a new name. ``views`` are its
    records of Redis servers, and ``peers`` those of other Sentinels, including dead ones.
    """

    name: Final[str]
    process: Final[Process]
    spec: Final[SentinelSpec]
    network: Final[Network]
    group: Final[SentinelGroup]
    event_loop: Final[EventLoop]
    client_view: Final[ClientView]
    election: Final[Election]
    failover: Final[Failover]
    phases: Final[Phases]
    tilt_timeout: Final[Alarm]
    timer: Final[Ticker]
    current_epoch: int = state(0)
    config_epoch: int = state(0)
    master_view: RedisView = state(cast("RedisView", None))
    odown: bool = state(False)
    tilt: bool = state(False)
    views: tuple[RedisView, ...] = state(())
    peers: tuple[PeerView, ...] = state(())
    stale_entries: int = state(0)
    channels: tuple[HelloChannel, ...] = hidden(())
    ticks: Shuffled = hidden(cast("Shuffled", None))
    timer_restarts: int = hidden(0)

    def __init__(
        self,
        process: Process,
        spec: SentinelSpec,
        network: Network,
        group: SentinelGroup,
        master: str,
        phases: Phases,
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/sentinel")
        self.name = process.path
        self.process = process
        self.spec = spec
        self.network = network
        self.group = group
        self.phases = phases

        fsyncs = 3 if SYNCS_DIRECTORY.applies_to(spec.version) else 1
        if SYNCS_FILE_ONCE.applies_to(spec.version):
            fsyncs -= 1
        self.event_loop = EventLoop(process, network, fsyncs, self._on_blocked)

        first_gap_ns = kernel.stream(self.path, "timer").between(0, max(TICK_GAPS_NS))
        self.ticks = self._new_ticks(kernel.now + first_gap_ns)

        self.election = Election(self)
        self.failover = Failover(self)
        self.tilt_timeout = Alarm(kernel, f"{self.path}/tilt-over")
        self.master_view = known_instances.add_redis(self, group.instances[master])
        self.client_view = ClientView(self)

        self.timer = Ticker(
            kernel,
            f"{self.path}/timer",
            self.ticks,
            self._is_tick_due,
            self._tick,
            acts_always=True,
        )
        process.program = self

    # Its view of the group -------------------------------------------------------------------

    @property
    def master(self) -> str:
        """The address of the configured master."""
        return self.master_view.address

    @property
    def master_sdown(self) -> bool:
        """Whether the Sentinel considers the master subjectively down (SDOWN)."""
        return self.master_view.sdown

    @property
    def is_failing_over(self) -> bool:
        """Whether this Sentinel is attempting a failover."""
        return self.failover.stage != "none"

    @property
    def voters(self) -> int:
        """The number of known Sentinels, including itself and dead ones."""
        return 1 + len(self.peers) + self.stale_entries

    @property
    def meets_odown_condition(self) -> bool:
        """Whether ODOWN applies: the master is SDOWN here, and a quorum agrees."""
        if not self.master_view.sdown:
            return False

        agreeing_peers = sum([peer.reported_down for peer in self.peers])
        return 1 + agreeing_peers >= self.spec.quorum

    @property
    def reported_master(self) -> str:
        """The reply to ``SENTINEL get-master-addr-by-name``."""
        return self.client_view.master

    @property
    def current_master(self) -> str:
        """The master that the Sentinel announces. In a failover, it changes at +promoted-slave."""
        chosen = self.failover.chosen
        if chosen is not None and self.failover.stage in ("reconf-slaves", "update-config"):
            return chosen.address
        return self.master

    def reports_down(self, master: str) -> bool:
        """Answer ``is-master-down-by-addr``. The reply is False in TILT or for another master."""
        return not self.tilt and self.master == master and self.master_view.sdown

    # The timer -------------------------------------------------------------------------------

    def _is_tick_due(self) -> bool:
        due = self.tilt_timeout.due if self.tilt else self._is_work_due
        return due and self.process.running

    @property
    def _is_work_due(self) -> bool:
        for view in self.views:
            if view.sdown_would_change:
                return True

        for peer in self.peers:
            if peer.sdown_would_change or peer.has_expired or peer.is_unanswered:
                return True

        if self.meets_odown_condition != self.odown:
            return True
        return self.failover.is_start_due or self.failover.is_step_due

    def _tick(self) -> None:
        """Run one tick of ``sentinelTimer``: first the master, then replicas, then peers."""
        if not self.process.running:
            return

        # In TILT mode, a Sentinel does not act.
        was_in_tilt = self.tilt
        if was_in_tilt:
            if not self.tilt_timeout.due:
                return
            self.tilt = False
            self.record("-tilt")

        sdown_changed = self._check_sdown(self.master_view)
        needs_opinions = self.master_sdown and (sdown_changed or was_in_tilt)
        self._check_odown()

        needs_votes = self.failover.is_start_due
        if needs_votes:
            self.failover.start()
        self.failover.step()

        self._expire_answers()
        for peer in self.peers:
            if needs_opinions or needs_votes:
                peer.ask_now()
            else:
                peer.repeat_request()

        records: tuple[RedisView | PeerView, ...] = (*self.views, *self.peers)
        for record in records:
            self._check_sdown(record)

        if self.failover.stage == "update-config" and self.failover.chosen is not None:
            for peer in self.peers:
                peer.ask_before_switch()
            self.switch_master(self.failover.chosen.address)

    def _check_sdown(self, view: RedisView | PeerView) -> bool:
        """Begin or end an instance's SDOWN, and return whether it changed."""
        if not view.sdown_would_change:
            return False

        view.sdown = not view.sdown
        if view.sdown:
            view.down_since_ns = self.kernel.now
        self.record("+sdown" if view.sdown else "-sdown", view)
        return True

    def _check_odown(self) -> None:
        if self.meets_odown_condition != self.odown:
            self.odown = self.meets_odown_condition
            self.record("+odown" if self.odown else "-odown", self.master_view)

    def _expire_answers(self) -> None:
        for peer in self.peers:
            if peer.has_expired:
                peer.forget_answer()

    # INFO, hello, switching ---------------------------------------------------------------------

    def discover_replicas(self, replicas: tuple[str, ...]) -> None:
        """Add the unknown replicas that the master's INFO lists."""
        for address in replicas:
            if known_instances.discover_replica(self, address):
                self.event_loop.flush_config()

    def act_on_info(self, view: RedisView) -> None:
        """Advance the failover or reconfigure a replica after its INFO. Not called in TILT."""
        if view.is_master or view.seen is None:
            return

        self.failover.track_reconfiguration(view)

        if view.seen.role != "master":
            follows_wrong_master = view.seen.master != self.master
            if follows_wrong_master and view.may_repoint():
                self.record("+fix-slave-config", view)
                view.send_replicaof(self.master)
            return

        # A replica that claims to be a master was either just promoted, or must be demoted.
        if view is self.failover.chosen:
            if self.failover.stage == "wait-promotion":
                self.failover.on_promoted()
        elif view.may_convert():
            self.record("+convert-to-slave", view)
            view.send_replicaof(self.master)

    def hello(self) -> tuple[str, int, str, int]:
        """Return the fields of a hello: name, current epoch, master and configuration epoch."""
        return self.name, self.current_epoch, self.current_master, self.config_epoch

    @computed
    def outdated_peers(self) -> tuple[Sentinel, ...]:
        """The other Sentinels for which a hello from this one would contain new information."""
        return tuple(
            other
            for other in self.group.members
            if other is not self and other._would_be_updated_by(self)
        )

    def _would_be_updated_by(self, other: Sentinel) -> bool:
        """Return whether a hello from ``other`` would contain new information."""
        is_new = (
            other.current_epoch > self.current_epoch
            or other.config_epoch > self.config_epoch
            or other.name not in self.peer_names
        )
        news = other.name, other.current_epoch, other.config_epoch
        return is_new and self.process.running and news not in self.event_loop.unread

    @computed
    def peer_names(self) -> frozenset[str]:
        """The names of the Sentinel's peers."""
        return frozenset(peer.address for peer in self.peers)

    def is_subscribed_to(self, address: str) -> bool:
        """Return whether this Sentinel is subscribed to the hellos on the server at ``address``."""
        for view in self.views:
            if view.address == address:
                return view.is_subscribed
        return False

    def process_hello(self, name: str, epoch: int, master: str, config_epoch: int) -> None:
        """Process a hello; the higher configuration epoch wins."""
        if name not in self.peer_names:
            known_instances.add_sentinel(self, self.group.member(name))
            self.event_loop.flush_config()

        if epoch > self.current_epoch:
            self.adopt_epoch(epoch)

        if config_epoch > self.config_epoch:
            self.config_epoch = config_epoch
            if master != self.master:
                self.record("+config-update-from", source=name)
                self.switch_master(master)
                self.group.reconfig_script(self.process.host.name, master)

    def get_channel(self, view: RedisView | PeerView) -> HelloChannel:
        """Return the Sentinel's hello channel to this instance."""
        return next(channel for channel in self.channels if channel.target == view.address)

    def publish_hellos_soon(self) -> None:
        """Publish a hello on every channel at the next tick."""
        for channel in self.channels:
            channel.publish_soon()

    def switch_master(self, address: str) -> None:
        """Switch to a new master, resetting the records of Redis servers but not of peers.

        The master's record keeps its INFO, hello and reconnection schedules, because
        ``sentinelResetMasterAndChangeAddress`` changes only its address. The new master is
        therefore contacted when the old one was due, and the replicas at the next tick. The peers'
        replies about the old master remain valid for their 5 s, so a ``down-after-milliseconds``
        that ends before the connection is made starts a second failover (redis issue 8607).
        """
        old_address = self.master
        info_ns = self.master_view.last_answer_ns()
        last_published_ns = self.get_channel(self.master_view).last_published_ns()
        wait_ns = self.master_view.link.next_attempt_ns() - self.kernel.now

        view = next((view for view in self.views if view.address == address), None)
        if view is None:
            view = known_instances.add_redis(self, self.group.instances[address])

        self.record("+switch-master", old=old_address, new=address)
        self.failover.clear(allow_retry=True)
        self.master_view = view
        self.odown = False

        for record in self.views:
            # At least a nanosecond, because the leader switches at the end of a tick.
            record.reset(max(1, wait_ns) if record is view else 1)
        view.inherit_schedules(info_ns, last_published_ns)

        self.event_loop.flush_config()
        self.client_view.publish_switch(address)

    def repoint(self, address: str, epoch: int) -> None:
        """Monitor the master that an operator names, with this configuration epoch."""
        self.adopt_epoch(max(epoch, self.current_epoch))
        self.config_epoch = epoch
        self.switch_master(address)

    def adopt_epoch(self, epoch: int) -> None:
        """Adopt a higher epoch."""
        self.current_epoch = epoch
        self.event_loop.flush_config()
        self.record("+new-epoch", epoch=epoch)

    # Lifecycle -------------------------------------------------------------------------------

    def _new_ticks(self, phase_ns: int) -> Shuffled:
        self.timer_restarts += 1
        stream = self.kernel.stream(self.path, "hz", str(self.timer_restarts))
        return Shuffled(phase_ns, TICK_GAPS_NS, stream)

    def _on_blocked(self, until_ns: int) -> None:
        """Delay the next tick if it falls within a configuration write."""
        if self.ticks.first_tick_after(self.kernel.now) < until_ns:
            self._restart_timer(until_ns, gap_ns=until_ns - self.kernel.now)

    def _restart_timer(self, phase_ns: int, gap_ns: int) -> None:
        """Restart the timer at ``phase_ns``, and enter TILT if ``gap_ns`` exceeds 2 s.

        ``gap_ns`` is the length of the pause. The real program measures the gap from the last tick,
        which is up to 0.1 s earlier.
        """
        self.ticks = self._new_ticks(phase_ns)
        self.timer.reschedule_ticks(self.ticks)
        for record in self._records():
            record.reschedule_ticks(self.ticks)

        if gap_ns > TILT_TRIGGER_NS:
            self.tilt = True
            self.tilt_timeout.arm(phase_ns + TILT_NS)
            self.record("+tilt")

    def on_resume(self, paused_ns: int) -> None:
        """Fire the overdue timer immediately."""
        self._restart_timer(self.kernel.now, paused_ns)

    def on_stop(self) -> None:
        """Discard the in-memory state: SDOWN flags, delays and any attempt in progress.

        From +promoted-slave on, the configuration file names the promoted master
        (``rewriteConfigSentinelOption`` calls ``sentinelGetCurrentMasterAddress``).
        """
        self.master_view = next(view for view in self.views if view.address == self.current_master)
        self.tilt = False
        self.tilt_timeout.disarm()
        self.odown = False
        self.failover.clear(allow_retry=True)

        for view in self.views:
            view.reset()
        for peer in self.peers:
            peer.reset()

    def on_start(self) -> None:
        """Start from the configuration file: epochs, vote, master and known instances."""
        self._restart_timer(self.kernel.now, gap_ns=0)
        for view in self.views:
            view.reset()
        for peer in self.peers:
            peer.reset()
        self.client_view.update()

    def reset(self) -> None:
        """Handle SENTINEL RESET: forget the replicas, the peers and any attempt.

        The master's next INFO restores its replicas, and hellos restore the live peers. The reset
        speeds up neither, because ``sentinelResetMaster`` preserves ``info_refresh`` and
        ``last_pub_time``.
        """
        info_ns = self.master_view.last_answer_ns()
        last_published_ns = self.get_channel(self.master_view).last_published_ns()

        self.record("+reset-master")
        self.failover.clear(allow_retry=True)
        self.odown = False

        known_instances.forget_all(self)
        self.master_view.reset()
        self.master_view.inherit_schedules(info_ns, last_published_ns)

    def retire(self) -> None:
        """Release a Sentinel that an operator has removed permanently."""
        super().retire()
        self.timer.retire()
        self.client_view.retire()
        for record in self._records():
            record.retire()

    def _records(self) -> tuple[RedisView | PeerView | HelloChannel, ...]:
        return (*self.views, *self.peers, *self.channels)

    def record(
        self, event: str, subject: RedisView | PeerView | None = None, **details: object
    ) -> None:
        """Trace an event under its name in the real log."""
        self.client_view.record(event, subject, **details)
