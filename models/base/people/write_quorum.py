"""Operators' remedy for a master that refuses writes because its replicas are down.

They lower ``min-replicas-to-write``, the wait count of semi-sync, or the number of synchronous
standbys, to the replicas that are left. The setting rises again as each replica catches up.
"""

from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.people.disaster_recovery import Remedy
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class WriteQuorum(Operator):
    """The operator who lowers the write quorum of a store's master, and restores it."""

    runbook: Final[Runbook]

    def __init__(self, runbook: Runbook, trace: Trace) -> None:
        super().__init__(runbook.kernel, f"quorum/{runbook.store.name}", trace)
        self.runbook = runbook

        nothing: list[tuple[Server, int | None]] = []
        Watch(self.kernel, f"{self.path}/outdated", self._find_new_limits, self._raise, nothing)

    @property
    def remedy(self) -> Remedy:
        """Lowering the quorum, as a job of disaster recovery."""
        return Remedy(f"lift-quorum/{self.runbook.store.name}", self._find_deserted, self._lift)

    def _find_deserted(self) -> list[Server]:
        """Return the working masters that lack replicas, none of which is only cut off."""
        if self.runbook.planned:
            return []
        return [
            master
            for master in self.runbook.list_working_masters()
            if master.lacks_replicas and not has_cut_off_replica(self.runbook, master)
        ]

    def _lift(self, operator: Operator) -> None:
        for master in self._find_deserted():
            master.quorum_limit = master.acknowledging_replicas
            self.record("lifts-write-quorum", server=master.address, replicas=master.quorum_limit)

            servers = self.runbook.store.servers.values()
            self.runbook.mark_stale(server for server in servers if server is not master)

    def _find_new_limits(self) -> list[tuple[Server, int | None]]:
        """Return each server whose limit can rise, with the new one; None for no limit."""
        limits: list[tuple[Server, int | None]] = []
        for server in self.runbook.store.servers.values():
            if server.quorum_limit is None:
                continue

            replicas = server.acknowledging_replicas
            if not server.is_master or replicas >= server.write_quorum:
                limits.append((server, None))
            elif replicas > server.quorum_limit:
                limits.append((server, replicas))
        return limits

    def _raise(self, limits: list[tuple[Server, int | None]]) -> None:
        for server, limit in limits:
            server.quorum_limit = limit
            if limit is None:
                self.record("restores-write-quorum", server=server.address)


def has_cut_off_replica(runbook: Runbook, master: Server) -> bool:
    """Return whether a server runs beyond a partition, where it may be promoted.

    A master that operators have abandoned does not count: they have chosen against it.
    """
    return any(
        server.process.running
        and not master.is_linked_to(server.process)
        and not (server.is_master and server in runbook.manager.abandoned)
        for server in runbook.store.servers.values()
    )
