"""One ``vrrp_instance`` on one host: when it takes the address, and when it gives it back.

Source: RFC 3768 section 6; keepalived 2.2.7, ``vrrp_state_backup``, ``vrrp_state_master_rx`` and
``vrrp_state_become_master`` of ``vrrp.c``, ``vrrp_init_state`` of ``vrrp_scheduler.c``, and
``VRRP_MS_DOWN_TIMER`` of ``vrrp.h``. Advertisements take no time here.
"""

from __future__ import annotations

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
_REPEATED_NS: Final = 5 * NS_PER_S


class VrrpInstance(Entity):
    """One host's VRRP instance for a virtual IP address.

    ``holds``: the address is on the interface. It stays there if keepalived is killed.

    ``others``: the same instance on the other hosts. ``announce`` sends gratuitous ARPs.
    ``gave_up``: it has told the others, by an advertisement of priority 0, not to wait for it.
    """

    process: Final[Process]
    network: Final[Network]
    spec: Final[VrrpInstanceSpec]
    scripts: Final[tuple[TrackScript, ...]]
    announce: Final[Callable[[], object]]
    silence: Final[Alarm]
    role: Literal["MASTER", "BACKUP", "FAULT"] = state("BACKUP")
    holds: bool = state(False)
    others: tuple[VrrpInstance, ...] = state(())
    adverts: Regular = hidden(Regular(0, 1))
    followed: tuple[VrrpInstance, ...] = hidden(())
    queued: frozenset[str] = hidden(frozenset())
    meeting: ScheduledCall | None = hidden(None)
    ends_ns: int = hidden(0)
    gave_up: bool = hidden(False)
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
        self.silence = Alarm(kernel, f"{path}/master-down")
        self.rank = kernel.claim_rank(f"{path}/advert")
        process.program = self
        nobody: tuple[VrrpInstance, ...] = ()
        unheard: tuple[tuple[VrrpInstance, bool], ...] = ()
        Watch(kernel, f"{path}/leaders", lambda: self.leaders, self._follow, initial=nobody)
        Watch(kernel, f"{path}/rivals", self._heard, self._meet, initial=unheard)
        Watch(kernel, f"{path}/unread", self._unread, self._queue, initial=nobody)
        Watch(kernel, f"{path}/alone", self._alone, self._take_over, initial=False)
        Watch(kernel, f"{path}/fault", lambda: self.in_fault, self._fail, initial=False)

    # What it knows ---------------------------------------------------------------------------

    @property
    def host(self) -> str:
        """The name of its host."""
        return self.process.host.name

    @computed
    def priority(self) -> int:
        """Its ``priority`` with the weights of its scripts, within 1 to 254."""
        wanted = self.spec.priority[self.host] + sum(script.weight for script in self.scripts)
        return min(max(wanted, 1), 254)

    def outranks(self, other: VrrpInstance) -> bool:
        """Whether it keeps the address if both have it; of equals the higher IP address does.

        The address is taken to be in the order of the names.
        """
        return (self.priority, self.host) > (other.priority, other.host)

    @computed
    def masters(self) -> tuple[VrrpInstance, ...]:
        """The others whose advertisements arrive here. A paused machine receives none."""
        if self.process.host.paused:
            return ()
        return tuple(
            one
            for one in self.others
            if one.role == "MASTER"
            and one.process.running
            and self.network.path(one.host, self.host).open
        )

    @property
    def leaders(self) -> tuple[VrrpInstance, ...]:
        """Those of them by whom it stays a backup."""
        obeys = self.spec.nopreempt
        return tuple(one for one in self.masters if obeys or one.priority >= self.priority)

    @property
    def rivals(self) -> tuple[VrrpInstance, ...]:
        """Those that have the address as well."""
        return self.masters if self.role == "MASTER" and self.process.running else ()

    # As a backup -----------------------------------------------------------------------------

    def _follow(self, leaders: tuple[VrrpInstance, ...]) -> None:
        """Take over some time after the last advertisement of those it has followed."""
        now, before = self.kernel.now, self.followed
        self.followed = leaders
        if leaders:
            if min(one.adverts.after(now - 1) for one in leaders) < self.ends_ns:
                self.silence.disarm()
        elif any(one.gave_up for one in before):
            self._wait(now, 0)
        else:
            self._wait(max((one.adverts.until(now) or now for one in before), default=now), 3)

    def _wait(self, since_ns: int, adverts: int) -> None:
        """Wait for so many advertisements; a host of low priority waits a little longer."""
        skew_ns = (256 - self.priority) * NS_PER_S // 256
        self.ends_ns = since_ns + adverts * self.spec.advert_ns + skew_ns
        self.silence.arm(self.ends_ns)

    def _alone(self) -> bool:
        return self.silence.due and self.role == "BACKUP" and self.process.running

    def _take_over(self, alone: bool) -> None:
        if not alone:
            return
        self.silence.disarm()
        self.adverts = Regular(self.kernel.now, self.spec.advert_ns)
        self._enter("MASTER")
        self._claim()

    def _claim(self) -> None:
        """Send a gratuitous ARP to all clients now, and once more later."""
        self.announce()
        self.kernel.call_at(self.kernel.now + _REPEATED_NS, self.rank, self._claim_again)

    def _claim_again(self) -> None:
        if self.role == "MASTER" and self.process.running:
            self.announce()

    # As a master -----------------------------------------------------------------------------

    def _heard(self) -> tuple[tuple[VrrpInstance, bool], ...]:
        """The other masters, and whether each is the better one: that may change at any time."""
        return tuple((one, one.outranks(self)) for one in self.rivals)

    def _meet(self, heard: tuple[tuple[VrrpInstance, bool], ...]) -> None:
        """Hear of another master by its next advertisement; what a better one says counts."""
        if self.meeting is not None:
            self.meeting.cancel()
        if heard:
            _, at_ns, rival = min(
                (not better, one.adverts.after(self.kernel.now - 1), one.host)
                for one, better in heard
            )
            self.meeting = self.kernel.call_at(at_ns, self.rank, lambda: self._receive(rival))

    def _receive(self, host: str) -> None:
        """Give way to a higher priority. Answer a lower one at once, and send a gratuitous ARP."""
        rival = next((one for one in self.rivals if one.host == host), None)
        if rival is None:
            return
        if rival.outranks(self):
            if self.spec.higher_prio_send_advert and self in rival.rivals:
                rival._claim()
            self._step_down()
            return
        self._claim()
        if self in rival.rivals:
            rival._step_down()

    def _step_down(self) -> None:
        self._enter("BACKUP")
        self._listen()

    def _enter(self, role: Literal["MASTER", "BACKUP", "FAULT"]) -> None:
        self.role, self.holds, self.gave_up = role, role == "MASTER", role == "FAULT"
        self.process.record(f"Entering {role} STATE")

    # Scripts, and the life of its process ------------------------------------------------------

    @property
    def in_fault(self) -> bool:
        """Whether a script without weight has failed."""
        return any(not one.good and one.spec.weight == 0 for one in self.scripts)

    def _fail(self, in_fault: bool) -> None:
        if self.process.running:
            self._enter("FAULT" if in_fault else "BACKUP")
            self._listen()

    def _listen(self) -> None:
        """Begin as a backup: nothing that was missed before counts."""
        self.silence.disarm()
        if not self.leaders:
            self._wait(self.kernel.now, 3)

    def settle(self) -> None:
        """Have the address, as in the steady state."""
        self.adverts = Regular(
            self.kernel.stream(self.path, "phase").between(0, self.spec.advert_ns),
            self.spec.advert_ns,
        )
        self.role, self.holds = "MASTER", True

    def started(self) -> None:
        """Take away an address that was left, and listen, whatever ``state`` says."""
        self._enter("FAULT" if self.in_fault else "BACKUP")
        self._listen()

    def stopped(self) -> None:
        """Give the address up on SIGTERM (``vrrp_restore_interface``).

        A killed one leaves it on the interface, unless the host is gone too.
        """
        self.silence.disarm()
        self.queued = frozenset()
        self.role, self.gave_up = "BACKUP", not self.process.enabled
        self.holds = self.holds and not self.gave_up and not self.process.host.down

    def resumed(self, paused_ns: int) -> None:
        """Read the queued advertisements, and send its own if that is overdue.

        Only a stopped process has any queued. After a paused machine, the rival hears the overdue
        advertisement first and steps down silently, so nobody corrects the clients' ARP entries.
        """
        queued, self.queued = self.queued, frozenset()
        for host in sorted(queued):
            self._receive(host)
        now = self.kernel.now
        if self.role == "MASTER" and self.adverts.after(now - paused_ns) <= now:
            self.adverts = Regular(now, self.spec.advert_ns)

    def _unread(self) -> tuple[VrrpInstance, ...]:
        """Return the masters whose advertisements the kernel queues for a stopped process."""
        return self.masters if self.process.alive and not self.process.running else ()

    def _queue(self, masters: tuple[VrrpInstance, ...]) -> None:
        self.queued |= {master.host for master in masters}
