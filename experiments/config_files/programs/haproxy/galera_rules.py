"""Lint rules for HAProxy in front of Galera: health checks and the number of writers."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.galera.reader import nodes
from sengu.experiments.config_files.programs.haproxy.backends import Backend
from sengu.experiments.config_files.programs.haproxy.instructions import CHECK_WARNING
from sengu.experiments.config_files.programs.haproxy.reader import backends
from sengu.experiments.config_files.programs.haproxy.rules import READER_BACKEND

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


def _galera_backends(deployment: Deployment) -> Iterator[Backend]:
    """Yield the checked backends that have several Galera nodes."""
    if not any(nodes(deployment)):
        return

    for backend in backends(deployment):
        if backend.store == "mysql" and backend.server_count > 1 and backend.checked_servers:
            yield backend


@rule(
    "error",
    "HAProxy routes clients to a node that refuses every query",
    happens="A node outside the primary component accepts logins, but answers each query with "
    "error 1047. HAProxy considers the node healthy, so the requests sent there fail.",
    source="https://github.com/olafz/percona-clustercheck",
    effect="simulated",
)
def login_tells_nothing(deployment: Deployment) -> Iterator[Breach]:
    """Find checks that connect or log in, but do not test whether the node is synced."""
    for backend in _galera_backends(deployment):
        check = backend.check
        if check.passes != "anyone" or check.kind == "httpchk":
            continue

        method = "only connects" if check.kind == "connect" else f"option {check.kind}"
        yield Breach(
            check.line.mark,
            values=f"{backend.name}: {method}",
            instead="option httpchk, and on each server: check port 9200, with clustercheck there",
            warnings=(CHECK_WARNING.format("on port 9200"),),
        )


@rule(
    "warning",
    "Clients stay connected to a node that fails its check",
    happens="HAProxy routes only new connections to another node. Open connections hang if the "
    "node is unresponsive, and their queries fail if it has left the primary component.",
    source="https://docs.haproxy.org/2.6/configuration.html#5.2-on-marked-down",
)
def sessions_stay_on_node(deployment: Deployment) -> Iterator[Breach]:
    """Find backends without ``on-marked-down``, except those that ``sessions-stay`` reports."""
    for backend in _galera_backends(deployment):
        if backend.check.passes == "leader" or not backend.has_known_defaults:
            continue

        for server in backend.checked_servers:
            if server.option("on-marked-down") is None and server.has_known_options:
                values = f"{backend.name} has no on-marked-down"
                instead = "default-server on-marked-down shutdown-sessions, above the servers"
                yield Breach(server.line.mark, values, instead)
                break


@rule(
    "warning",
    "Clients write to several nodes at once",
    happens="When two nodes change the same row, one commit fails with error 1213 (deadlock), even "
    "for a single statement. An application that does not retry loses that write.",
    source="https://galeracluster.com/library/kb/deadlock-found.html",
)
def several_nodes_written(deployment: Deployment) -> Iterator[Breach]:
    """Find write backends with several servers that are not marked ``backup``."""
    for backend in _galera_backends(deployment):
        active = [server for server in backend.servers if not server.option("backup")]
        if len(active) > 1 and not READER_BACKEND.search(backend.name):
            values = f"{backend.name}: {len(active)} servers without backup"
            yield Breach(active[1].line.mark, values, "backup, on all servers but the first")
