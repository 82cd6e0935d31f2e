"""Manual corrections of a master's name, for as long as a fault keeps the name service wrong."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.faults import FaultBoard
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch


class LocalName(NamedTuple):
    """A name on one client's host."""

    resolver: SystemResolver
    name: str

    @property
    def published(self) -> tuple[str, ...]:
        """The hosts to which the name would send clients without its pin."""
        answer = self.resolver.resolve_unpinned(self.name)
        pairs = zip(answer.addresses, answer.shares, strict=True)
        return tuple(host for host, share in pairs if share)


class NameCorrections(Entity):
    """The names that operators have pinned to the master of one store.

    A pin does not follow a failover. It is removed when the name service works again.

    Attributes:
        pins: each pinned name, with the wrong answer that the pin has replaced.
    """

    runbook: Final[Runbook]
    board: Final[FaultBoard]
    pins: tuple[tuple[LocalName, tuple[str, ...]], ...] = state(())

    def __init__(self, runbook: Runbook, board: FaultBoard) -> None:
        super().__init__(runbook.kernel, f"corrections/{runbook.store.name}")
        self.runbook = runbook
        self.board = board
        no_names: tuple[LocalName, ...] = ()
        Watch(self.kernel, f"{self.path}/obsolete", self._find_obsolete, self._unpin, no_names)

    def correct(self, operator: Operator, local: LocalName, master_host: str) -> None:
        """Make a name resolve to the master's host.

        A name that is wrong without any fault is left to the escalation, which finds the cause.
        """
        resolver, name = local
        pinned = resolver.pinned_addresses(name)
        if self._leads_to_master(pinned or local.published):
            return
        if not pinned and not self.board.active:
            return

        operator.record("corrects-name", name=name, host=resolver.host.name, to=master_host)
        self._unpin([local])
        if not self._leads_to_master(local.published):
            resolver.pin(name, master_host)
            self.pins = (*self.pins, (local, local.published))

    def awaits_publishing(self) -> bool:
        """Return whether a pin hides a registration that no program will correct."""
        if not self.pins or self.runbook.planned:
            return False
        return self.runbook.is_name_stale()

    def publish(self, operator: Operator) -> bool:
        """Publish the master's name, which makes the pins obsolete. Return True to check again."""
        if self.awaits_publishing():
            operator.record("publishes-name", store=self.runbook.store.name)
            self.runbook.restore_service()
        return True

    def _leads_to_master(self, hosts: tuple[str, ...]) -> bool:
        if not hosts:
            return False
        servers = (self.runbook.store.server_on(host) for host in hosts)
        return all(server and server.accepts_writes for server in servers)

    def _find_obsolete(self) -> tuple[LocalName, ...]:
        """Return the names that work again; a frozen answer may be right only by chance."""
        obsolete = []
        for local, replaced in self.pins:
            may_be_frozen = local.published == replaced and self.board.active
            if not may_be_frozen and self._leads_to_master(local.published):
                obsolete.append(local)
        return tuple(obsolete)

    def _unpin(self, names: Iterable[LocalName]) -> None:
        for local in names:
            local.resolver.unpin(local.name)
            self.pins = tuple((other, replaced) for other, replaced in self.pins if other != local)
