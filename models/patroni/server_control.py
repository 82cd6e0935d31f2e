"""Patroni's control of its PostgreSQL server: start, stop, promote and follow.

Source: ``start``, ``stop``, ``promote`` and ``follow`` in ``postgresql/__init__.py``. While the
server starts, Patroni polls it once a second.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.patroni.versions import WAITS_FOR_CLOSED_CONNECTION
from sengu.models.postgresql.server import PostgresqlServer, StopMode
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state

Role = Literal["replica", "promoted", "primary", "demoted"]
Phase = Literal["starting", "running", "stopping", "stopped", "crashed", "start failed"]

# ``pg_ctl_timeout`` of Patroni's configuration.
_START_TIMEOUT_NS: Final = 60 * NS_PER_S
# A new Python process starts the postmaster. This took 0.6 to 2 s on the busy machine of
# tests/fidelity/data/patroni-real.
_SPAWN_NS: Final = from_seconds(0.6)
# The time until the server answers ``pg_isready``, if there is nothing to recover.
_PORT_OPENS_NS: Final = from_seconds(0.4)
# A CHECKPOINT of a small database, before a clean shutdown.
_CHECKPOINT_NS: Final = from_seconds(0.3)
# The time until ``pg_ctl promote`` returns and the promotion starts. Measured as the median time
# from ``key_taken`` to ``promoted`` in tests/fidelity/data/patroni-real.
_PG_CTL_NS: Final = from_seconds(0.08)


class ServerControl(Entity):
    """Patroni's control of its PostgreSQL server.

    ``role`` and ``phase`` are Patroni's view of the server, which it publishes in the DCS.
    """

    server: Final[PostgresqlServer]
    record: Final[Callable[[str], object]]
    waits_for_close: Final[bool]
    role: Role = state("replica")
    phase: Phase = state("stopped")
    since_ns: int = hidden(0)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        server: PostgresqlServer,
        record: Callable[[str], object],
        version: str,
    ) -> None:
        super().__init__(kernel, path)
        self.server = server
        self.record = record
        self.waits_for_close = WAITS_FOR_CLOSED_CONNECTION.applies_to(version)

    def enter(self, phase: Phase) -> None:
        """Enter a phase, and record the time."""
        self.phase, self.since_ns = phase, self.kernel.now

    def adopt(self) -> None:
        """Take over an existing server, as a newly started Patroni does."""
        if self.server.process.alive:
            self.role = "replica" if self.server.in_recovery else "primary"
            self.enter("running" if self.server.is_ready else "starting")
        else:
            self.role = "replica"
            self.enter("stopped")

    @property
    def is_primary(self) -> bool:
        """Whether the server is running as a primary.

        A server that cannot be queried, because it is shutting down, keeps its last known role.
        """
        if not self.server.process.alive:
            return False
        return not self.server.in_recovery if self.server.is_ready else self.role == "primary"

    def scaled_wait(self, duration_ns: int) -> Wait:
        """Return a wait of this duration, scaled by the host's slowdown."""
        return Wait(self.kernel.now + round(duration_ns * self.server.process.host.slow_factor))

    def query(self) -> Work[bool]:
        """Query the server; return False if it is unavailable. A hung server blocks the loop."""
        process = self.server.process
        while process.alive and not process.running:
            yield Wait(None, lambda: process.running or not process.alive)
        return process.alive and self.server.is_ready

    # Start -------------------------------------------------------------------------------------

    def start(
        self, *, standby: bool, primary: PostgresqlServer | None, timeout_ns: int | None = None
    ) -> Work[bool | None]:
        """Start the server and wait; return None if it is still starting at the default timeout."""
        if self.server.process.alive:
            self.enter("starting")
            return True
        self.role = "replica" if standby else "primary"
        self.enter("starting")
        limit_ns = self.kernel.now + (timeout_ns or _START_TIMEOUT_NS)
        yield self.scaled_wait(_SPAWN_NS)
        self.server.start(standby=standby, primary=primary)
        yield self.scaled_wait(_PORT_OPENS_NS)
        while self.check_for_startup():
            if self.kernel.now >= limit_ns:
                return None if timeout_ns is None else False
            yield Wait(self.kernel.now + NS_PER_S)
        return self.phase == "running"

    def check_for_startup(self) -> bool:
        """Update the phase, and return whether the start is in progress (``check_for_startup``)."""
        if self.phase != "starting":
            return False
        if not self.server.process.alive:
            self.enter("start failed")
        elif self.server.is_ready:
            self.enter("running")
        return self.phase == "starting"

    def follow(
        self, primary: PostgresqlServer | None, *, timeout_ns: int | None = None
    ) -> Work[bool | None]:
        """Set or clear the server's primary, and start it as a standby if it is down."""
        if self.server.process.alive:
            self.server.follow(primary)
            self.role = "replica"
            return True
        started = yield from self.start(standby=True, primary=primary, timeout_ns=timeout_ns)
        return started or None

    # Stop --------------------------------------------------------------------------------------

    def stop(
        self,
        mode: StopMode,
        *,
        checkpoint: bool = False,
        on_safepoint: Callable[[], object] | None = None,
        on_shutdown: Callable[[], Work[None]] | None = None,
    ) -> Work[None]:
        """Shut the server down and wait for it to exit; with ``checkpoint``, checkpoint first.

        ``on_safepoint`` runs once the clients' backends have exited, which a hang or a stalled disk
        prevents.

        ``on_shutdown`` runs once the server has written its last record but is still waiting for a
        standby (``on_shutdown`` of ``_do_stop``). Patroni checks for that state once a second.
        """
        process = self.server.process
        if process.alive:
            if checkpoint:
                yield self.scaled_wait(_CHECKPOINT_NS)
            self.enter("stopping")
            self.server.stop(mode)
            if on_safepoint is not None or on_shutdown is not None or self.waits_for_close:
                yield Wait(self.kernel.now + NS_PER_S)
            if on_safepoint is not None:
                yield Wait(None, self._have_backends_exited)
                on_safepoint()
            while on_shutdown is not None and process.alive:
                if self.server.checkpointed:
                    yield from on_shutdown()
                    break
                yield Wait(self.kernel.now + NS_PER_S)
            yield Wait(None, lambda: not process.alive)
        self.enter("stopped")

    def _have_backends_exited(self) -> bool:
        process = self.server.process
        return not process.alive or (process.running and not self.server.has_stalled_disk)

    # Promote -----------------------------------------------------------------------------------

    def promote(self, wait_ns: int) -> Work[bool | None]:
        """Promote the server, and poll once a second, for up to ``wait_ns``, until it is done."""
        if self.role in ("promoted", "primary"):
            return True
        yield self.scaled_wait(_PG_CTL_NS)
        self.server.promote()
        self.role = "promoted"
        self.record("promoted")
        until_ns = self.kernel.now + wait_ns
        while self.kernel.now < until_ns:
            yield Wait(self.kernel.now + NS_PER_S)
            if self.is_primary:
                self.role = "primary"
                return True
        return None
