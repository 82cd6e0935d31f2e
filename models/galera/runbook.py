"""Runbook of a Galera cluster: bootstrap it when no component has a majority.

Source: MariaDB's documentation, "Restarting the Cluster" and "Resetting the Quorum".
"""

from __future__ import annotations

from functools import partial

from sengu.models.base.network.server import Server
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.galera.node import GaleraNode
from sengu.models.galera.store import GaleraStore
from sengu.models.mysql.runbook import CLIENTS


class GaleraRunbook(RunbookOf[GaleraStore]):
    """The runbook of a cluster."""

    def promotable_replicas(self) -> list[GaleraNode]:
        """Return the other nodes that run."""
        return [one for one in self.store.spares if one not in self.store.accepting]

    def caught_up(self, server: Server) -> bool:
        """Whether it is synced."""
        return self.store.servers[server.address].synced

    def stop_writes(self) -> None:
        """Nothing is to do: each node has what the others take."""

    def resume_writes(self) -> None:
        """Nothing was stopped."""

    def promote(self, server: Server) -> None:
        """Have proxies lead to the others."""
        self.hand_over(server)

    def drop_clients(self, old: Server) -> None:
        """KILL the connections of its clients: a proxy leaves them where they are."""
        cli, node = f"mysql -h {old.process.host.name}", self.store.servers[old.address]
        self.execute(partial(_kill, node), f'{cli} --force <<< "$({cli} -Ne "{CLIENTS}")"')

    def restore_service(self) -> None:
        """Go on with the nodes that are left, if none of them has a majority."""
        nodes = [one for one in self.store.servers.values() if one.member.reachable_members]
        views = [one.member.view for one in nodes]
        if not nodes or any(view is not None and view.primary for view in views):
            return
        first = max(
            nodes, key=lambda one: (len(one.member.reachable_members), one.head_now().offset)
        )
        host = first.process.host.name
        if first.listening:
            sets = "SET GLOBAL wsrep_provider_options='pc.bootstrap=YES'"
            boots = [f'mysql -h {host} -e "{sets}"']
        else:
            state = "/var/lib/mysql/grastate.dat"
            sets = f"sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' {state}"
            arbitrators = self.store.spec.garbd  # one that was left alone makes nodes abort
            boots = [
                *(f"ssh {other} systemctl stop garb" for other in arbitrators),
                f"ssh {host} '{sets} && systemctl stop mysql && galera_new_cluster'",
                *(f"ssh {other} systemctl start garb" for other in arbitrators),
            ]
        self.execute(partial(_bootstrap, first), *boots)

    def misconfigured(self) -> tuple[str, ...]:
        """Nobody: a node that runs comes back by itself."""
        return ()

    def reconfigure(self) -> None:
        """Nothing is to do."""


def _kill(node: GaleraNode) -> None:
    node.disconnections += 1


def _bootstrap(node: GaleraNode) -> None:
    cluster = node.member.cluster
    cluster.install(node.member.reachable_members, primary=True)
