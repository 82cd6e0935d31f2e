"""The VRRP state machine of one ``vrrp_instance`` on one host.

Source: RFC 3768 section 6; keepalived 2.2.7, ``vrrp_state_backup``, ``vrrp_state_master_rx`` and
``vrrp_state_become_master`` in ``vrrp.c``, ``vrrp_init_state`` in ``vrrp_scheduler.c``, and
``VRRP_MS_DOWN_TIMER`` in ``vrrp.h``. Advertisements are delivered without delay.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.keepalived.spec import VrrpInstanceSpec
from sengu.models.keepalived.track_script import TrackScript
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import ScheduledCall
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.watch import Watch

# vrrp.h: VRRP_GARP_DELAY, after which gratuitous ARPs are repeated.
_GARP_DELAY_NS: Final = 5 * NS_PER_S


class VrrpInstance(Entity):
    """One host's VRRP instance for a virtual IP address.

    Attributes:
        has_address: Whether the address is on the interface. It remains if keepalived is killed.
        others: The same instance on the other hosts.
        announce: Sends gratuitous ARPs.
        resigned: Whether it has advertised priority 0, so that the others need not wait.
        queued: The masters whose advertisements arrived while the process was suspended.
    """

    process: Final[Process]
    network: Final[Network]
    spec: Final[VrrpInstanceSpec]
    scripts: Final[tuple[TrackScript, ...]]
    announce: Final[Callable[[], object]]
    master_down: Final[Alarm]
    role: Literal["MASTER", "BACKUP", "FAULT"] = state("BACKUP")
    has_address: bool = state(False)
    others: tuple[VrrpInstance, ...] = state(())
    adverts: Regular = hidden(Regular(0, 1))
    previous_leaders: tuple[VrrpInstance, ...] = hidden(())
    queued: frozenset[str] = hidden(frozenset())
    rival_advert: ScheduledCall | None = hidden(None)
    ends_ns: int = hidden(0)
    resigned: bool = hidden(False)
    rank: int = hidden(0)

    def __init__(
        self,
        name: str,
        process: Process,
        network: Network,
        spec: VrrpInstanceSpec,
        scripts: tuple[TrackScript, ...],
        announce: Callable[[VrrpInstance], object],
    ) -> None:
        kernel, path = process.kernel, f"{process.path}/{name}"
        super().__init__(kernel, path)
        self.process, self.network, self.spec, self.scripts = process, network, spec, scripts
        self.announce = lambda: announce(self)
        self.master_down = Alarm(kernel, f"{path}/master-down")
        self.rank = kernel.claim_rank(f"{path}/advert")
        process.program = self
        no_peers: tuple[VrrpInstance, ...] = ()
        no_rivals: tuple[tuple[VrrpInstance, bool], ...] = ()
        Watch(kernel, f"{path}/leaders", lambda: self.leaders, self._follow, initial=no_peers)
        Watch(kernel, f"{path}/rivals", self._ranked_rivals, self._await_rival, initial=no_rivals)
        Watch(kernel, f"{path}/unread", self._unread_masters, self._queue, initial=no_peers)
        Watch(kernel, f"{path}/alone", self._is_master_down, self._take_over, initial=False)
        Watch(kernel, f"{path}/fault", lambda: self.in_fault, self._on_fault_change, initial=False)

    # State -------------------------------------------------------------------------------------

    @property
    def host(self) -> str:
        """The name of the instance's host."""
        return self.process.host.name

    @computed
    def priority(self) -> int:
        """The configured ``priority`` plus the weights of its scripts, clamped to 1 to 254."""
        total = self.spec.priority[self.host] + sum(script.weight for script in self.scripts)
        return min(max(total, 1), 254)

    def outranks(self, other: VrrpInstance) -> bool:
        """Return whether the instance wins against ``other``. On a tie, the higher IP address wins.

        IP addresses are assumed to be in the order of the host names.
        """
        return (self.priority, self.host) > (other.priority, other.host)

    @computed
    def masters(self) -> tuple[VrrpInstance, ...]:
        """The other masters whose advertisements arrive here. A paused machine receives none."""
        if self.process.host.paused:
            return ()
        return tuple(
            peer
            for peer in self.others
            if peer.role == "MASTER"
            and peer.process.running
            and self.network.path(peer.host, self.host).open
        )

    @property
    def leaders(self) -> tuple[VrrpInstance, ...]:
        """The masters whose advertisements keep this instance in the backup state."""
        accepts_any = self.spec.nopreempt
        return tuple(
            master for master in self.masters if accepts_any or master.priority >= self.priority
        )

    @property
    def rivals(self) -> tuple[VrrpInstance, ...]:
        """The other masters whose advertisements it receives while it is a master."""
        return self.masters if self.role == "MASTER" and self.process.running else ()

    # As a backup -----------------------------------------------------------------------------

    def _follow(self, leaders: tuple[VrrpInstance, ...]) -> None:
        """Start or stop the master-down timer when ``leaders`` changes."""
        now, previous = self.kernel.now, self.previous_leaders
        self.previous_leaders = leaders
        if leaders:
            if min(leader.adverts.first_tick_after(now - 1) for leader in leaders) < self.ends_ns:
                self.master_down.disarm()
        elif any(leader.resigned for leader in previous):
            self._arm_master_down(now, 0)
        else:
            self._arm_master_down(
                max(
                    (leader.adverts.last_tick_at_or_before(now) or now for leader in previous),
                    default=now,
                ),
                3,
            )

    def _arm_master_down(self, since_ns: int, adverts: int) -> None:
        """Arm the master-down timer: ``adverts`` intervals, plus a skew for low priority."""
        skew_ns = (256 - self.priority) * NS_PER_S // 256
        self.ends_ns = since_ns + adverts * self.spec.advert_ns + skew_ns
        self.master_down.arm(self.ends_ns)

    def _is_master_down(self) -> bool:
        return self.master_down.due and self.role == "BACKUP" and self.process.running

    def _take_over(self, is_master_down: bool) -> None:
        if not is_master_down:
            return
        self.master_down.disarm()
        self.adverts = Regular(self.kernel.now, self.spec.advert_ns)
        self._enter("MASTER")
        self._send_garp()

    def _send_garp(self) -> None:
        """Send a gratuitous ARP to all clients now, and repeat it later."""
        self.announce()
        self.kernel.call_at(self.kernel.now + _GARP_DELAY_NS, self.rank, self._repeat_garp)

    def _repeat_garp(self) -> None:
        if self.role == "MASTER" and self.process.running:
            self.announce()

    # As a master -----------------------------------------------------------------------------

    def _ranked_rivals(self) -> tuple[tuple[VrrpInstance, bool], ...]:
        """Return each rival master, and whether it currently outranks this instance."""
        return tuple((rival, rival.outranks(self)) for rival in self.rivals)

    def _await_rival(self, ranked: tuple[tuple[VrrpInstance, bool], ...]) -> None:
        """Schedule the next advertisement from a rival, preferring one of higher priority."""
        if self.rival_advert is not None:
            self.rival_advert.cancel()
        if ranked:
            _, at_ns, rival = min(
                (not is_higher, peer.adverts.first_tick_after(self.kernel.now - 1), peer.host)
                for peer, is_higher in ranked
            )
            self.rival_advert = self.kernel.call_at(at_ns, self.rank, lambda: self._receive(rival))

    def _receive(self, host: str) -> None:
        """Handle an advertisement: yield to a higher priority, or reply with a gratuitous ARP."""
        rival = next((peer for peer in self.rivals if peer.host == host), None)
        if rival is None:
            return
        if rival.outranks(self):
            if self.spec.higher_prio_send_advert and self in rival.rivals:
                rival._send_garp()
            self._step_down()
            return
        self._send_garp()
        if self in rival.rivals:
            rival._step_down()

    def _step_down(self) -> None:
        self._enter("BACKUP")
        self._reset_master_down()

    def _enter(self, role: Literal["MASTER", "BACKUP", "FAULT"]) -> None:
        self.role, self.has_address, self.resigned = role, role == "MASTER", role == "FAULT"
        self.process.record(f"Entering {role} STATE")

    # Track scripts and process lifecycle -------------------------------------------------------

    @property
    def in_fault(self) -> bool:
        """Whether a script without a weight has failed."""
        return any(not script.is_passing and script.spec.weight == 0 for script in self.scripts)

    def _on_fault_change(self, in_fault: bool) -> None:
        if self.process.running:
            self._enter("FAULT" if in_fault else "BACKUP")
            self._reset_master_down()

    def _reset_master_down(self) -> None:
        """Restart the master-down timer, ignoring advertisements that were missed earlier."""
        self.master_down.disarm()
        if not self.leaders:
            self._arm_master_down(self.kernel.now, 3)

    def settle(self) -> None:
        """Start as the master, as in the steady state."""
        self.adverts = Regular(
            self.kernel.stream(self.path, "phase").between(0, self.spec.advert_ns),
            self.spec.advert_ns,
        )
        self.role, self.has_address = "MASTER", True

    def on_start(self) -> None:
        """Remove a leftover address and start as a backup, whatever ``state`` says."""
        self._enter("FAULT" if self.in_fault else "BACKUP")
        self._reset_master_down()

    def on_stop(self) -> None:
        """Release the address on SIGTERM (``vrrp_restore_interface``).

        After SIGKILL the address stays on the interface, unless the host is down too.
        """
        self.master_down.disarm()
        self.queued = frozenset()
        self.role, self.resigned = "BACKUP", not self.process.enabled
        self.has_address = self.has_address and not self.resigned and not self.process.host.down

    def on_resume(self, paused_ns: int) -> None:
        """Read the queued advertisements, and send an advertisement if one is overdue.

        Advertisements are queued only for a suspended process (SIGSTOP). When a paused machine
        resumes, the rival receives the overdue advertisement first and steps down silently, so
        nothing corrects the clients' ARP entries.
        """
        queued, self.queued = self.queued, frozenset()
        for host in sorted(queued):
            self._receive(host)
        now = self.kernel.now
        if self.role == "MASTER" and self.adverts.first_tick_after(now - paused_ns) <= now:
            self.adverts = Regular(now, self.spec.advert_ns)

    def _unread_masters(self) -> tuple[VrrpInstance, ...]:
        """Return the masters whose advertisements the kernel queues for a suspended process."""
        return self.masters if self.process.alive and not self.process.running else ()

    def _queue(self, masters: tuple[VrrpInstance, ...]) -> None:
        self.queued |= {master.host for master in masters}
