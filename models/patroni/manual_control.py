"""Operators' control of a cluster whose primary they have promoted without the DCS.

Real operators stop Patroni, run ``pg_ctl promote``, and start Patroni again when the DCS is back,
first on the new primary. Maintenance mode has the same effect, so the model uses that.
"""

from collections.abc import Mapping
from typing import Final

from sengu.models.patroni.patroni import Patroni
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch


class ManualControl(Entity):
    """Pauses the Patronis of a cluster until the ``chosen`` server is the leader, or has failed."""

    store: Final[PostgresqlStore]
    patronis: Final[Mapping[str, Patroni]]
    chosen: PostgresqlServer | None = state(None)

    def __init__(self, store: PostgresqlStore, patronis: Mapping[str, Patroni]) -> None:
        super().__init__(store.kernel, f"manual-control/{store.name}")
        self.store = store
        self.patronis = patronis

        nothing: list[PostgresqlServer] = []
        Watch(self.kernel, f"{self.path}/rivals", self._find_rivals, self._stop, nothing)
        Watch(self.kernel, f"{self.path}/over", self._is_over, self._end, initial=False)

    def begin(self, standby: PostgresqlServer) -> None:
        """Keep every Patroni from changing roles, before ``standby`` is promoted."""
        self.chosen = standby
        for patroni in self.patronis.values():
            patroni.paused = True
            patroni.wake_up()

    def _find_rivals(self) -> list[PostgresqlServer]:
        """Return the old primaries that the new one reaches; one may hold the leader key."""
        chosen = self.chosen
        if chosen is None or not chosen.is_healthy_master:
            return []
        others = (server for server in self.store.servers.values() if server is not chosen)
        return [old for old in others if old.is_healthy_master and chosen.is_linked_to(old.process)]

    def _stop(self, rivals: list[PostgresqlServer]) -> None:
        for server in rivals:
            server.stop("immediate")

    def _is_over(self) -> bool:
        """Return whether the chosen server leads, was never promoted, or has been replaced."""
        chosen = self.chosen
        if chosen is None:
            return False
        if chosen.in_recovery:
            return not chosen.process.alive

        leaders = (patroni.server for patroni in self.patronis.values() if patroni.is_leader)
        return any(each.is_healthy_master and each.timeline >= chosen.timeline for each in leaders)

    def _end(self, is_over: bool) -> None:
        if not is_over:
            return

        self.chosen = None
        for patroni in self.patronis.values():
            if patroni.is_leader:
                patroni.rewind.reset()  # pg_rewind waits until it announces a checkpoint.
            patroni.paused = bool(patroni.spec.pause)
            patroni.wake_up()
