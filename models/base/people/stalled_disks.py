"""Operators' remedy for a stalled disk that blocks commits while every health check passes.

They fence the server, so that the store fails over as after a crash, and start it again when the
disk works. Fencing is simulated as a kill. A real process cannot exit while it waits for its disk,
so a real operator may have to block its port or power off its host instead.
"""

from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.state import state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class StalledServers(Operator):
    """The operator who fences the stalled servers of a store.

    ``fenced`` lists each such server with the processes that were stopped for it.
    """

    runbook: Final[Runbook]
    fenced: tuple[tuple[Server, tuple[Process, ...]], ...] = state(())

    def __init__(self, runbook: Runbook, trace: Trace) -> None:
        super().__init__(runbook.kernel, f"disks/{runbook.store.name}", trace)
        self.runbook = runbook
        Watch(self.kernel, f"{self.path}/repaired", self._has_repaired_disk, self._release, False)

    def fence(self, operator: Operator) -> bool:
        """Fence the server that blocks the store's commits. Return whether there was one."""
        server = self.runbook.stalled_server()
        if server is None:
            return False
        process, was_master = server.process, server.is_master
        if was_master and not self._has_reachable_spare():
            return True
        operator.record("fences-stalled-server", server=server.address)
        stopped = tuple(each for each in self.runbook.list_processes(server) if each.enabled)
        self.fenced = (*self.fenced, (server, stopped))
        process.kill()
        for each in stopped:
            each.stop()
        if was_master and self.runbook.promotes_after_fencing:
            self._promote(operator)
        return True

    def _has_reachable_spare(self) -> bool:
        return bool(self.runbook.manager.access.select(self.runbook.store.spares))

    def _promote(self, operator: Operator) -> None:
        if (candidate := self.runbook.reachable_candidate()) is not None:
            self.runbook.promote_by_hand(operator, candidate)

    def _has_repaired_disk(self) -> bool:
        return any(_can_return(server) for server, _ in self.fenced)

    def _release(self, is_repaired: bool) -> None:
        """Start the servers whose disks work again."""
        fenced = self.fenced
        self.fenced = tuple(entry for entry in fenced if not _can_return(entry[0]))
        for server, stopped in (entry for entry in fenced if entry not in self.fenced):
            for process in stopped:
                process.enabled = True
            for process in (process for process in stopped if process.boot is not None):
                self.record("starts", program=process.path)
                if process is server.process:
                    self.runbook.start_server(server)
                else:
                    process.start()


def _can_return(server: Server) -> bool:
    return not (server.process.host.disk_stalls or server.process.held_down)
