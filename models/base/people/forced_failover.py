"""A forced failover: operators promote a server against its manager, or across a partition.

They cannot reach the servers beyond the partition, so an old master there stays writable. They
demote it as soon as the partition ends.
"""

from collections.abc import Sequence
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class ForcedFailover(Operator):
    """The operator who forces a failover of a store, and takes its abandoned servers back."""

    runbook: Final[Runbook]

    def __init__(self, runbook: Runbook, trace: Trace) -> None:
        super().__init__(runbook.kernel, f"forced-failover/{runbook.store.name}", trace)
        self.runbook = runbook

        nothing: list[tuple[Server, Server]] = []
        Watch(self.kernel, f"{self.path}/returned", self._find_returned, self._take_back, nothing)

    def promote(self, candidates: Sequence[Server]) -> None:
        """Make the candidate with the newest data the master."""
        runbook = self.runbook
        master = runbook.store.select_newest(candidates)
        servers = runbook.store.servers.values()
        runbook.manager.abandoned = tuple(
            server for server in servers if not master.is_linked_to(server.process)
        )

        self.record("promotes", server=master.address)
        runbook.force_promotion(master)
        runbook.note_promotion(master)

    def _find_returned(self) -> list[tuple[Server, Server]]:
        """Return each abandoned server that a working master reaches again, with that master."""
        returned = []
        for server in self.runbook.manager.abandoned:
            masters = self.runbook.list_working_masters()
            linked = [master for master in masters if master.is_linked_to(server.process)]
            if linked:
                returned.append((server, linked[0]))
        return returned

    def _take_back(self, returned: list[tuple[Server, Server]]) -> None:
        manager = self.runbook.manager
        for server, master in returned:
            manager.abandoned = tuple(other for other in manager.abandoned if other is not server)
            if server.process.running:
                self.record("rejoins", server=server.address, master=master.address)
                self.runbook.take_back(server, master)
