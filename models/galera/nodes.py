"""The nodes of a Galera cluster, as their own failover manager."""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import ClassVar

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.galera.store import GaleraStore


class GaleraManager(ManagerOf[GaleraStore]):
    """The membership protocol of all nodes and arbitrators."""

    title: ClassVar[str] = "Galera"
    needs_bootstrap: ClassVar[bool] = True

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether the other nodes would keep a quorum if ``lost_host`` crashed now."""
        node = self.store.servers[replica.address]
        view, members = node.member.view, self.store.cluster.members
        if view is None or node.process.host.name == lost_host:
            return False
        remaining = [
            address for address in view.members if members[address].process.host.name != lost_host
        ]
        return self.store.cluster.has_quorum(view, remaining)

    @property
    def stage(self) -> Stage:
        """The failover stage of the primary component, if there is one."""
        members = self.store.cluster.members.values()
        views = [member.view for member in members if member.process.running]
        if not any(view is not None and view.primary for view in views):
            return "repair"
        return "agree" if any(member.suspects for member in members) else "detect"

    @property
    def obstacle(self) -> Cause:
        """The reason why no primary component is left."""
        processes = [member.process for member in self.store.cluster.members.values()]
        if all(process.running for process in processes):
            return Cause("no Galera node is in a primary component", key="galera-no-primary")
        left = [process for process in processes if process.running]
        return self._describe_weights(left) or describe_lost_majority(processes, "Galera nodes")

    @property
    def minority_note(self) -> Cause:
        """The votes of the nodes that cannot reach the first, if they are most of the nodes."""
        if not self.store.spec.weights or not (first := self.store.first_master.process).running:
            return NO_CAUSE
        route = partial(self.store.cluster.network.route, first.host.name)
        processes = [member.process for member in self.store.cluster.members.values()]
        others = [process for process in processes if not route(process.host.name).open]
        return self._describe_weights(others) if 2 * len(others) > len(processes) else NO_CAUSE

    def _describe_weights(self, side: Sequence[Process]) -> Cause:
        """Report that some nodes lack a quorum under unequal weights, if they do."""
        processes = [member.process for member in self.store.cluster.members.values()]
        left, total = (
            sum(self.store.spec.weights.get(process.host.name, 1) for process in group)
            for group in (side, processes)
        )
        if total == len(processes) or 2 * left > total:
            return NO_CAUSE
        return Cause(
            "pc.weight leaves the other Galera nodes {} of {} votes",
            (left, total),
            key="galera-weights",
        )

    @property
    def fencing_gap(self) -> Cause:
        """The reason why both sides of a partition can write: an ignored quorum, or a bootstrap."""
        spec = self.store.spec
        if spec.pc_ignore_quorum or spec.pc_ignore_sb:
            option = "pc.ignore_quorum" if spec.pc_ignore_quorum else "pc.ignore_sb"
            return Cause(
                f"{option} lets both sides accept writes", key=f"galera-ignored-quorum/{option}"
            )
        return Cause(
            "a bootstrapped node forms a second primary component", key="galera-second-primary"
        )

    @property
    def detection_ns(self) -> int:
        """The time until an unresponsive node is removed."""
        spec = self.store.spec
        timeout_ns = min(spec.evs_suspect_timeout, spec.evs_inactive_timeout)
        return timeout_ns + spec.evs_inactive_check_period + spec.evs_join_retrans_period

    @property
    def retained_state(self) -> Mapping[str, object]:
        """The view of each member."""
        members = self.store.cluster.members.values()
        return {
            member.address: member.view and (member.view.members, member.view.primary)
            for member in members
        }

    # For operators --------------------------------------------------------------------------------

    def request_switchover(self, replica: Server) -> bool:
        """Desync the other writers, so that clustercheck and ProxySQL route around them.

        A desynced node still accepts writes. The setting is cleared when the node restarts.
        """
        for node in self.store.writable_masters:
            node.desynced = node.address != replica.address
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the commands that desync the current writers."""
        sql = "SET GLOBAL wsrep_desync = ON"
        return tuple(
            f'mysql -h {node.process.host.name} -e "{sql}"' for node in self.store.writable_masters
        )

    @property
    def fails_over_by_quorum(self) -> bool:
        """True: only a primary component accepts writes."""
        return True

    @property
    def demotes_second_master(self) -> bool:
        """Always true: when two primary components merge, the older one aborts and resyncs."""
        return True
