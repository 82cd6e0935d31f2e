"""Operators' care for the replicas that were absent when they let a master accept writes.

Promoting such a replica would lose every write since. Until it has caught up, it therefore runs
only while it reaches a master that has those writes. A real operator disables its service, or
keeps its host off the network.
"""

from typing import Final, NamedTuple

from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.state import state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class _Changes(NamedTuple):
    """The stale servers that have caught up, that must stop, and that may start again."""

    caught_up: tuple[Server, ...] = ()
    to_stop: tuple[Server, ...] = ()
    to_start: tuple[Server, ...] = ()


class StaleReplicas(Operator):
    """The operator who keeps the stale servers of a store from being promoted.

    ``held`` are those of them that are stopped for that reason.
    """

    runbook: Final[Runbook]
    held: tuple[Server, ...] = state(())

    def __init__(self, runbook: Runbook, trace: Trace) -> None:
        super().__init__(runbook.kernel, f"stale-replicas/{runbook.store.name}", trace)
        self.runbook = runbook
        Watch(self.kernel, f"{self.path}/changes", self._find_changes, self._apply, _Changes())

    def _find_changes(self) -> _Changes:
        stale = self.runbook.stale
        if not stale:
            return _Changes()

        store = self.runbook.store
        present = self.runbook.manager.select_present(store.servers.values())
        masters = [server for server in present if server.is_healthy_master]
        sources = [master for master in masters if master not in stale]
        for master in masters:
            in_sync = store.in_sync_replicas(master)
            if master in stale and any(replica not in stale for replica in in_sync):
                # The servers with the newer writes have discarded them.
                return _Changes(caught_up=stale, to_start=self.held)

        def has_source(server: Server) -> bool:
            return any(source.is_linked_to(server.process) for source in sources)

        followers = [*store.in_sync_replicas(source) for source in sources]
        replicas = (each for each in stale if each.process.running and not each.is_master)
        return _Changes(
            caught_up=tuple(server for server in stale if server in followers),
            to_stop=tuple(server for server in replicas if not has_source(server)),
            to_start=tuple(filter(has_source, self.held)),
        )

    def _apply(self, changes: _Changes) -> None:
        runbook = self.runbook
        complete = [server for server in changes.to_stop if not self._lacks_writes(server)]
        cleared = (*changes.caught_up, *complete)
        runbook.stale = tuple(server for server in runbook.stale if server not in cleared)

        for server in (server for server in changes.to_stop if server not in complete):
            self.held = (*self.held, server)
            self.record("holds-back", server=server.address)
            for process in runbook.list_processes(server):
                process.hold_down()
                process.kill()

        for server in changes.to_start:
            self.held = tuple(other for other in self.held if other is not server)
            self.record("lets-back", server=server.address)
            for process in runbook.list_processes(server):
                process.release()

    def _lacks_writes(self, server: Server) -> bool:
        """Return whether the master has accepted any write without this server."""
        store = self.runbook.store
        others = (other for other in store.servers.values() if other not in self.runbook.stale)
        return any(store.count_exclusive_writes(other, [server]) >= 1 for other in others)
