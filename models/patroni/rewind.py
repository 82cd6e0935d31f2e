"""Patroni's check for a diverged server, and its repair by rewind or reinitialisation.

Source: ``postgresql/rewind.py``. ``pg_rewind`` needs a checkpoint on the new primary. The new
leader's Patroni requests a checkpoint after the promotion, and announces its completion in the
member key.
"""

from collections.abc import Callable, Hashable
from typing import Final, Literal

from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.base.network.retry_skipper import RetrySkipper
from sengu.models.patroni.server_control import ServerControl
from sengu.models.patroni.spec import RewindSpec
from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.alarm import Alarm
from sengu.sim.state import Entity, state

RewindStatus = Literal["initial", "checkpoint", "check", "need", "not-need", "success", "failed"]


class Rewind(Entity):
    """Patroni's decision to run ``pg_rewind``.

    ``status`` is Patroni's own state machine, and ``can_query`` tests whether a server can be
    queried. ``pg_rewind`` keeps failing while the disk is full. After many failures,
    ``failure_conditions`` records the conditions under which it failed, so that identical attempts
    can be skipped.
    """

    spec: Final[RewindSpec]
    control: Final[ServerControl]
    can_query: Final[Callable[[PostgresqlServer], bool]]
    attempts: Final[RetrySkipper]
    next_attempt: Final[Alarm]
    status: RewindStatus = state("initial")
    failure_conditions: Hashable = state(None)

    def __init__(
        self,
        spec: RewindSpec,
        control: ServerControl,
        can_query: Callable[[PostgresqlServer], bool],
    ) -> None:
        super().__init__(control.kernel, f"{control.path}/rewind")
        self.spec = spec
        self.control = control
        self.can_query = can_query
        draws = self.kernel.stream(self.path, "attempts")
        self.attempts = RetrySkipper(self.kernel, draws, self._retry_conditions)
        self.next_attempt = Alarm(self.kernel, f"{self.path}/next-attempt")

    def _retry_conditions(self) -> Hashable:
        server = self.control.server
        return server.process.disk_full, server.primary

    @property
    def is_backing_off(self) -> bool:
        """Whether attempts are being skipped after many identical failures."""
        return self.failure_conditions == self._retry_conditions() and not self.next_attempt.due

    @property
    def is_needed(self) -> bool:
        """Whether a check or a rewind is pending, and not being skipped."""
        return self.status in ("check", "need") and not self.is_backing_off

    @property
    def starts_server(self) -> bool:
        """Whether even a paused Patroni starts the server: a rewind is pending or has succeeded."""
        return self.is_needed or self.status == "success"

    @property
    def was_executed(self) -> bool:
        """Whether a rewind has been attempted."""
        return self.status in ("success", "failed")

    def reset(self) -> None:
        """Return to the initial state."""
        self.status = "initial"
        self.attempts.record_success()

    def schedule_check(self) -> None:
        """Schedule a divergence check against the next leader (``trigger_check_diverged_lsn``)."""
        allowed = self.spec.use_pg_rewind or self.spec.remove_data_directory_on_diverged_timelines
        if allowed and self.status != "need":
            self.status = "check"

    def check_if_needed(self, leader: PostgresqlServer | None) -> bool:
        """Run the divergence check if it is due; return whether a repair is needed."""
        if leader is None or leader is self.control.server:
            return False
        if self.status == "check" and self.can_query(leader) and not leader.in_recovery:
            diverged = self.control.server.needs_rewind(leader)
            self.status = "need" if diverged else "not-need"
            if not diverged:
                self.attempts.record_success()
        return self.status == "need"

    def execute(self, leader: PostgresqlServer, *, after_checkpoint: bool) -> Work[bool | None]:
        """Stop the server and rewind it; return None if the leader is not ready."""
        control = self.control
        yield from control.stop("fast")
        if not after_checkpoint or not self.can_query(leader) or leader.in_recovery:
            return None
        yield Wait(control.kernel.now + control.server.rewind(leader))
        if not self.can_query(leader):
            self.status = "need"
        elif control.server.has_diverged_from(leader):
            self.status = "failed"
            if wait_ns := self.attempts.record_failure():
                self.next_attempt.arm(self.kernel.now + wait_ns)
                self.failure_conditions = self._retry_conditions()
        else:
            self.status = "success"
            self.attempts.record_success()
        return False

    def copy(self, leader: PostgresqlServer) -> Work[bool | None]:
        """Stop the server, and reinitialise it from the leader (``_do_reinitialize``)."""
        control = self.control
        yield from control.stop("immediate")
        self.reset()
        yield Wait(control.kernel.now + control.server.copy(leader))
        return (yield from control.follow(leader)) is not False
