"""Find the sections of ``haproxy.cfg`` that route to a database cluster outside the deployment."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.addresses import address_of
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.programs.mysql.topology import topology_lines
from sengu.experiments.config_files.programs.patroni.hosts import select_first_cluster
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
lazy from sengu.experiments.config_files.programs.haproxy.backends import Backend

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

STORE_PORTS: Final = {"redis": "6379", "postgresql": "5432", "mysql": "3306"}

_DATABASE: Final = re.compile("mysql|mariadb|galera|postgres|pgsql|redis|valkey", re.IGNORECASE)
_REPLICAS: Final = re.compile(
    "read(?!.?write)|slave|replica|standby|secondar|backup|(?<![a-z])ro?(?![a-z])", re.IGNORECASE
)
"""Heuristic: the name of a section that may list only the replicas of a cluster."""


def is_database(backend: Backend, deployment: Deployment) -> bool:
    """Return whether a section routes to some data store, by its check, ports or name."""
    if backend.store:
        return True
    if backend.proxy or backend.mode != "tcp":
        return False

    database_ports = set(STORE_PORTS.values())
    for addresses in deployment.listening.values():
        database_ports.update(address.port for address in addresses)
    if all(server.address.port in database_ports for server in backend.servers):
        return True

    return backend.check.kind != "httpchk" and _DATABASE.search(backend.name) is not None


def find_other_clusters(backends: Sequence[Backend], deployment: Deployment) -> Iterator[Backend]:
    """Yield the sections of one file whose cluster is not the one in the deployment's files.

    A section for replicas may list other hosts of the same cluster, so only Patroni's ports count.
    """
    for store in STORE_PORTS:
        sections = [backend for backend in backends if backend.store == store]
        groups = _group_by_servers(sections, deployment)
        if len(groups) > 1:
            yield from _select_other_groups(groups, deployment, store)


def _select_other_groups(
    groups: list[list[Backend]], deployment: Deployment, store: str
) -> Iterator[Backend]:
    writable = [group for group in groups if any(map(_may_take_writes, group))]
    simulated = _choose_clusters(writable, deployment, store)

    knows_patroni_port = False
    if store == "postgresql":
        knows_patroni_port = any(_has_known_port(group, deployment, store) for group in simulated)

    for group in groups:
        if group in writable:
            is_other = group not in simulated
        else:
            is_other = knows_patroni_port and not _has_known_port(group, deployment, store)
        if is_other:
            yield from group


def _choose_clusters(
    clusters: list[list[Backend]], deployment: Deployment, store: str
) -> list[list[Backend]]:
    """Return the clusters with known hosts and ports. Without a known host, the first is taken."""
    hosts = set(_list_known_hosts(deployment, store))
    by_host = [group for group in clusters if any(_compare_hosts(group, hosts, deployment))]

    candidates = by_host or clusters
    by_port = [group for group in candidates if _has_known_port(group, deployment, store)]
    if by_host:
        return by_port or by_host
    if not by_port:
        return clusters[:1]

    first_of_port: dict[str, list[Backend]] = {}
    for group in by_port:
        first_server = group[0].servers[0]
        first_of_port.setdefault(first_server.address.port, group)
    return list(first_of_port.values())


def _has_known_port(group: Sequence[Backend], deployment: Deployment, store: str) -> bool:
    """Return whether a store's files have a port of these sections; for Patroni, its API port."""
    check_ports = {*backend.separate_check_ports for backend in group}
    if store == "postgresql" and check_ports:
        api_ports = _list_api_ports(deployment)
        if api_ports:
            return bool(check_ports & api_ports)

    known_ports = {address.port for address in deployment.listening[store]}
    server_ports = {server.address.port for backend in group for server in backend.servers}
    return bool(server_ports & known_ports)


def _list_api_ports(deployment: Deployment) -> set[str]:
    """Return the ports of the REST API in the Patroni cluster that is simulated."""
    ports = set()
    for file in select_first_cluster(deployment.of(PATRONI_FILES)):
        for key in ("listen", "connect_address"):
            address = address_of(file.root.text("restapi", key))
            if address.port.isdecimal():
                ports.add(address.port)
    return ports


def _may_take_writes(backend: Backend) -> bool:
    if backend.check.passes in ("leader", "readers"):
        return backend.check.passes == "leader"
    return _REPLICAS.search(backend.section.words[1]) is None


def _group_by_servers(backends: Sequence[Backend], deployment: Deployment) -> list[list[Backend]]:
    """Group the sections that may share a server, in the order of the file."""
    groups: list[list[Backend]] = []
    for backend in backends:
        related = [group for group in groups if _may_belong(backend, group, deployment)]
        if not related:
            groups.append([backend])
            continue

        # A section that is related to several groups merges them.
        first, *others = related
        first.append(backend)
        for group in others:
            first += group
            groups.remove(group)
    return groups


def _may_belong(backend: Backend, group: Sequence[Backend], deployment: Deployment) -> bool:
    # Some files have a section for each server: node1, node2.
    stems = {re.sub(r"\d", "", other.name) for other in group if other.server_count == 1}
    if backend.server_count == 1 and re.sub(r"\d", "", backend.name) in stems:
        return True

    hosts = {server.address.host for server in backend.servers}
    alike = [other for other in group if _may_share_port(backend, other)]
    return any(same is not False for same in _compare_hosts(alike, hosts, deployment))


def _may_share_port(backend: Backend, other: Backend) -> bool:
    """Return whether two sections may use one port. A pooler has its own, but shares the check."""
    ports = _list_ports(backend)
    other_ports = _list_ports(other)
    has_unknown_port = any(not port.isdecimal() for port in ports | other_ports)
    return has_unknown_port or bool(ports & other_ports)


def _list_ports(backend: Backend) -> set[str]:
    return backend.separate_check_ports | {server.address.port for server in backend.servers}


def _compare_hosts(
    group: Sequence[Backend], hosts: Iterable[str], deployment: Deployment
) -> Iterator[bool | None]:
    """Yield whether each host is each server of some sections; None where that is unknown."""
    listed = {server.address.host for backend in group for server in backend.servers}
    return (deployment.machines.same(host, other) for host in hosts for other in listed)


def _list_known_hosts(deployment: Deployment, store: str) -> Iterator[str]:
    """Yield the names and addresses that the files of a kind of store give to its servers."""
    for address in deployment.listening[store]:
        yield address.host

    for config in deployment.configs:
        if config.program.store == store:
            for aliases in own_aliases(config):
                yield from aliases.addresses
                yield from aliases.names

    if store == "mysql":
        for line in topology_lines(deployment, "server"):
            yield line.words[2]
