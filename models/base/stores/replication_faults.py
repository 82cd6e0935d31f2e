"""Broken replication: errors that recur on a replica however often it is restarted or repointed."""

from collections.abc import Callable
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.sim.state import Entity, hidden, state

STOP_REPLICATION: Final = "stop-replication"
"""The kind of fault that breaks replication."""


class ReplicationFaults(Entity):
    """The ``stop-replication`` faults of one server, which implements their effects.

    Attributes:
        receiver: the number of faults that keep it from logging in to any master.
        applier: the number of faults that keep it from applying what it has received.
        promotions: how often it was promoted, which ends all of them.
        loss_cause: why it lacked more than its usual lag when it was promoted, if it did.
        on_change: called after a fault has begun, or has been repaired.
    """

    server: Final[Server]
    on_change: Final[Callable[[], object]]
    receiver: int = state(0)
    applier: int = state(0)
    promotions: int = hidden(0)
    loss_cause: Cause = hidden(NO_CAUSE)

    def __init__(self, server: Server, on_change: Callable[[], object] = lambda: None) -> None:
        super().__init__(server.kernel, f"{server.address}/replication-faults")
        self.server = server
        self.on_change = on_change

    @property
    def is_active(self) -> bool:
        """Whether the receiver or the applier is broken."""
        return bool(self.receiver or self.applier)

    def begin(self, *, applier: bool) -> int | None:
        """Break a replica, and return the token for `end`. A master is not affected."""
        if self.server.is_master:
            return None
        self._add(1, applier=applier)
        return self.promotions

    def end(self, token: int | None, *, applier: bool) -> None:
        """Repair a fault, unless it had no effect or a promotion has ended it."""
        if token == self.promotions:
            self._add(-1, applier=applier)

    def _add(self, count: int, *, applier: bool) -> None:
        if applier:
            self.applier += count
        else:
            self.receiver += count
        self.on_change()

    def on_promotion(self) -> None:
        """End all faults, and record them as the cause of the writes that the server lacks."""
        if self.is_active:
            self.blame_stopped_replication()
        self.receiver = self.applier = 0
        self.promotions += 1

    def blame_stopped_replication(self) -> None:
        """Record that the server lacks writes because its replication had stopped."""
        text = "{} is promoted although its replication had stopped"
        self.loss_cause = Cause(
            text, (self.server.process.host.name,), key="broken-replica-promoted"
        )


def get_replication_faults(program: object) -> ReplicationFaults | None:
    """Return the faults of a server, or None if its model cannot break replication."""
    return getattr(program, "replication_faults", None)
