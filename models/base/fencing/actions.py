"""The effects of the named hook actions, and the operator's work after a host was powered off.

A manager creates one :class:`Fencing`, and calls :meth:`Fencing.run` from its failover thread.
Model card: ``docs/models/fencing.md``.
"""

from collections.abc import Callable
from typing import Final, NamedTuple, Protocol

from sengu.models.base.fencing.names import FENCING_ACTIONS, MAKE_WRITABLE, POWER_OFF, SET_READ_ONLY
from sengu.models.base.fencing.spec import FencingSpec
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.network.connection import End
from sengu.models.base.network.server import Server
from sengu.models.base.people.on_call import REJOIN, OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.store import Store
from sengu.sim.state import Entity, state


class Fenceable(Protocol):
    """A server on which the actions can run."""

    @property
    def process(self) -> Process:
        """Its process."""

    @property
    def listening(self) -> bool:
        """Whether its port is open."""

    @property
    def refuses_logins(self) -> bool:
        """Whether it rejects new logins."""

    def set_read_only(self, read_only: bool) -> None:
        """Reject or accept writes until the next restart."""

    def fence(self, *, persist: bool) -> None:
        """Reject writes and drop the clients, until it is made a replica or writable.

        Without ``persist``, a restart ends this too.
        """


class MovableAddress(Protocol):
    """A virtual IP on one of the hosts that can hold it."""

    @property
    def host(self) -> str:
        """The name of the host."""

    @property
    def has_address(self) -> bool:
        """Whether the address is assigned to the host."""

    def set(self, has_address: bool) -> None:
        """Add the address to the host, or remove it."""

    def take(self) -> None:
        """Add the address to the host, and announce it."""


class HookCall(NamedTuple):
    """One run of a hook: the process that runs it, its options, and the two masters."""

    end: End
    spec: FencingSpec
    old: Fenceable
    new: Fenceable | None


class Fencing(Entity):
    """The hook actions of one store's failover manager.

    Attributes:
        addresses: the store's virtual IPs on each of their hosts.
        powered_off: the servers whose hosts stay off until an operator powers them on.
        outcome: why the latest fencing may have left two masters.
        has_aborted: whether the latest failover was aborted because fencing failed.
    """

    store: Final[Store]
    hosts: Final[tuple[Host, ...]]
    addresses: tuple[MovableAddress, ...] = state(())
    powered_off: tuple[Fenceable, ...] = state(())
    outcome: Cause = state(NO_CAUSE)
    has_aborted: bool = state(False)

    def __init__(self, infra: Infrastructure, store: Store) -> None:
        super().__init__(infra.kernel, f"fencing/{store.name}")
        self.store = store
        self.hosts = tuple(infra.hosts.values())

    @property
    def obstacle(self) -> Cause:
        """The reason why the latest failover was aborted, if it was."""
        if not self.has_aborted:
            return NO_CAUSE
        text = f"the failover is aborted because {self.outcome.text}"
        return Cause(text, key=f"aborted/{self.outcome.key}")

    def run(self, action: str, call: HookCall, *, aborts: bool = False) -> Work[bool]:
        """Run an action, and return whether the failover continues.

        With ``aborts``, it does not continue if the old master could not be fenced.
        """
        if action == POWER_OFF:
            error = yield from self._power_off(call)
        elif action == SET_READ_ONLY:
            error = yield from self._set_read_only(call)
        elif call.new is None:
            return True
        elif action == MAKE_WRITABLE:
            error = yield from self._make_writable(call, call.new)
        else:
            error = yield from self._move_address(call, call.new)
        server = call.old if action in FENCING_ACTIONS or call.new is None else call.new
        host = server.process.host.name
        fields = {"error": _ERRORS[error].format(host=host)} if error else {}
        call.end.process.record(action, host=host, **fields)
        if action not in FENCING_ACTIONS:
            return True

        self.outcome = _describe_outcome(action, error)
        self.has_aborted = bool(error) and aborts
        yield Wait(self.kernel.now)  # The action may have powered off the caller's own host.
        return not self.has_aborted

    def _await(self, call: HookCall, answers: Callable[[], object]) -> Work[bool]:
        yield Wait(self.kernel.now + call.spec.timeout, answers)
        return bool(answers())

    def _fails_by_chance(self, call: HookCall) -> bool:
        p_failure = call.spec.p_failure
        return p_failure > 0 and self.kernel.stream(self.path, "failure").uniform() < p_failure

    # Power -----------------------------------------------------------------------------------

    def _reaches_power_controller(self, call: HookCall) -> bool:
        """Return whether the old master's power controller answers.

        It outlives a crash of its host. Heuristic: it has no power if all the hosts of its site are
        down, and there are several.
        """
        host, site_of = call.old.process.host, call.end.network.site_of
        site = [other for other in self.hosts if site_of[other.name] == site_of[host.name]]
        if len(site) > 1 and all(other.down for other in site):
            return False
        return call.spec.power_control == "out-of-band" or call.end.route(call.old.process).open

    def _power_off(self, call: HookCall) -> Work[str]:
        old = call.old
        if not (yield from self._await(call, lambda: self._reaches_power_controller(call))):
            return "power-unreachable"
        if self._fails_by_chance(call):
            return "power-rejected"
        stream = self.kernel.stream(self.path, "power-off")
        yield Wait(self.kernel.now + call.spec.power_off_time.sample_ns(stream))
        if old not in self.powered_off:
            self.powered_off = (*self.powered_off, old)
            old.process.host.power_off()
        return ""

    # Statements --------------------------------------------------------------------------------

    def _connect(self, call: HookCall, server: Fenceable) -> Work[str]:
        """Log in to a server, and return the outcome: that of a call, or ``denied``."""

        def outcome() -> str:
            return call.end.call(server.process, listening=server.listening)

        yield from self._await(call, lambda: outcome() in ("answered", "refused"))
        return "denied" if outcome() == "answered" and server.refuses_logins else outcome()

    def _set_read_only(self, call: HookCall) -> Work[str]:
        """Make the old master read-only. A refused connection is taken for a stopped server."""
        old = call.old
        outcome = "refused" if old in self.powered_off else (yield from self._connect(call, old))
        if outcome == "refused":
            return ""
        if outcome != "answered":
            return _login_error(outcome)
        if self._fails_by_chance(call):
            return "denied"
        old.fence(persist=False)
        return ""

    def _make_writable(self, call: HookCall, new: Fenceable) -> Work[str]:
        outcome = yield from self._connect(call, new)
        if outcome != "answered":
            return _login_error(outcome)
        new.set_read_only(False)
        return ""

    # Virtual IPs -------------------------------------------------------------------------------

    def _move_address(self, call: HookCall, new: Fenceable) -> Work[str]:
        """Remove the addresses from the old host if it answers, then add them to the new one."""
        old_host, new_host = call.old.process.host, new.process.host
        is_off = call.old in self.powered_off
        if not is_off and (yield from self._await(call, lambda: call.end.reaches(old_host))):
            for address in self.addresses:
                if address.host == old_host.name:
                    address.set(False)
        if not (yield from self._await(call, lambda: call.end.reaches(new_host))):
            return "silent"
        for address in self.addresses:
            if address.host == new_host.name:
                address.take()
        return ""

    # For operators -----------------------------------------------------------------------------

    def assign_operators(self, on_call: OnCall | None) -> None:
        """Page the on-call operator while a host is powered off or the master lacks an address."""
        if on_call is None:
            return
        name = self.store.name
        on_call.add_alert(f"{REJOIN}/{name}", lambda: bool(self.powered_off), self.power_on)
        if self.addresses:
            on_call.add_alert(f"address/{name}", self._is_address_missing, self._restore_address)

    def power_on(self, operator: Operator) -> bool:
        """Power the fenced hosts on. The operator makes sure that their servers start read-only."""
        servers, self.powered_off = self.powered_off, ()
        for server in servers:
            operator.record("powers-on", host=server.process.host.name)
            server.fence(persist=True)
            server.process.host.power_on()
        return False

    def place_addresses(self, master: Server) -> None:
        """Move the addresses to a master by hand."""
        for address in self.addresses:
            if address.host == master.process.host.name:
                address.take()
            else:
                address.set(False)

    def _is_address_missing(self) -> bool:
        masters = self.store.writable_masters
        return len(masters) == 1 and any(
            address.has_address != (address.host == master.process.host.name)
            for master in masters
            for address in self.addresses
        )

    def _restore_address(self, operator: Operator) -> bool:
        if self._is_address_missing():
            (master,) = self.store.writable_masters
            operator.record("moves-address", host=master.process.host.name)
            self.place_addresses(master)
        return False


_LIMITS: Final[dict[str, str]] = {
    POWER_OFF: "takes effect only later",
    SET_READ_ONLY: "has no effect on a server that refuses connections or restarts",
}
"""Why an action that succeeded can still leave two masters."""

_ERRORS: Final = {
    "power-unreachable": "the power controller of {host} is unreachable",
    "power-rejected": "the power controller rejects the request",
    "denied": "{host} rejects the login",
    "refused": "{host} refuses the connection",
    "silent": "{host} does not answer",
}
"""The errors that an action can return, and their messages."""


def _login_error(outcome: str) -> str:
    return outcome if outcome in ("denied", "refused") else "silent"


def _describe_outcome(action: str, error: str) -> Cause:
    """Return why a fencing action may leave two masters."""
    if not error:
        return Cause(f"{action} {_LIMITS[action]}", key=f"fencing-limit/{action}")

    # Without the host's name, the cause is the same wherever the master was.
    reason = _ERRORS[error].format(host="the old master")
    return Cause(f"{action} fails ({reason})", key=f"fencing-error/{action}/{error}")
