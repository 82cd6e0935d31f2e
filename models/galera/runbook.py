"""Runbook of a Galera cluster: bootstrap it when no component has a majority.

Source: MariaDB's documentation, "Restarting the Cluster" and "Resetting the Quorum".
"""

from functools import partial

from sengu.models.base.network.server import Server
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.galera.node import GaleraNode
from sengu.models.galera.store import GaleraStore
from sengu.models.mysql.runbook import CLIENTS


class GaleraRunbook(RunbookOf[GaleraStore]):
    """An operator's actions on a Galera cluster."""

    def promotable_replicas(self) -> list[GaleraNode]:
        """Return the running nodes other than the writer."""
        return [node for node in self.store.spares if node not in self.store.writable_masters]

    def has_caught_up(self, server: Server) -> bool:
        """Return whether the node is synced."""
        return self.store.servers[server.address].synced

    def stop_writes(self) -> None:
        """Do nothing: every node already has all writes."""

    def resume_writes(self) -> None:
        """Do nothing: writes were never stopped."""

    def promote(self, server: Server) -> None:
        """Make the proxies route to this node."""
        self.request_switchover(server)

    def force_promotion(self, server: Server) -> None:
        """Bootstrap a second primary component. The older one aborts when the two meet."""
        _bootstrap(self.store.servers[server.address])

    def drop_clients(self, old: Server) -> None:
        """Kill the node's client connections, which a proxy would leave open."""
        cli, node = f"mysql -h {old.process.host.name}", self.store.servers[old.address]
        self.execute(
            partial(_kill_connections, node), f'{cli} --force <<< "$({cli} -Ne "{CLIENTS}")"'
        )

    def restore_service(self) -> None:
        """Bootstrap a primary component from the remaining nodes, if there is none."""
        nodes = [node for node in self.store.servers.values() if node.member.reachable_members]
        views = [node.member.view for node in nodes]
        nodes = self.manager.access.select(nodes)
        if not nodes or any(view is not None and view.primary for view in views):
            return
        first = max(
            nodes, key=lambda node: (len(node.member.reachable_members), node.current_head().offset)
        )
        host = first.process.host.name
        if first.listening:
            statement = "SET GLOBAL wsrep_provider_options='pc.bootstrap=YES'"
            commands = [f'mysql -h {host} -e "{statement}"']
        else:
            state = "/var/lib/mysql/grastate.dat"
            statement = f"sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' {state}"
            arbitrators = self.store.spec.garbd  # a lone arbitrator makes joining nodes abort
            commands = [
                *(f"ssh {other} systemctl stop garb" for other in arbitrators),
                f"ssh {host} '{statement} && systemctl stop mysql && galera_new_cluster'",
                *(f"ssh {other} systemctl start garb" for other in arbitrators),
            ]
        self.execute(partial(_bootstrap, first), *commands)

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return no servers: a running node rejoins by itself."""
        return ()

    def reconfigure(self) -> None:
        """Do nothing: a running node rejoins by itself."""


def _kill_connections(node: GaleraNode) -> None:
    node.disconnections += 1


def _bootstrap(node: GaleraNode) -> None:
    cluster = node.member.cluster
    cluster.install(node.member.reachable_members, primary=True)
