"""The nodes of a new Redis Cluster: from the command that creates it, or else by convention.

Source: redis 7.2 ``src/redis-cli.c``, ``clusterManagerCommandCreate``.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise, zip_longest
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import host_of, own_aliases
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SLOTS: Final = 16384
_MIN_MASTERS: Final = 3
_LOGIN_FLAGS: Final = ("-a", "--pass", "--password", "--user", "-u")


def parse_create_command(command: Command) -> Iterator[Directive]:
    """Yield ``create REPLICAS ADDRESS...`` for ``redis-cli --cluster create`` or redis-trib."""
    words = [span.text for span in command.spans]
    is_cluster_tool = "--cluster" in words or any("redis-trib" in word for word in words)
    if not is_cluster_tool or "create" not in words:
        return

    replicas = command.option("--cluster-replicas", "--replicas") or "0"
    operands = [word for flag, word in pairwise(words) if flag not in _LOGIN_FLAGS]
    addresses = [word for word in operands if re.fullmatch(r"[^-]\S*:[\w${}]+", word)]
    yield Directive(("create", replicas, *addresses), command.mark)


def parse_bitnami_creation(container: Container) -> Iterator[Directive]:
    """Yield a ``create`` line if this Bitnami ``redis-cluster`` container creates the cluster."""
    creator = container.variables.get("REDIS_CLUSTER_CREATOR")
    nodes = container.variables.get("REDIS_NODES")
    if nodes is None or not is_enabled(creator):
        return

    replicas = container.setting("REDIS_CLUSTER_REPLICAS", default="1")[0]
    addresses = re.findall(r"[^\s,;]+", nodes.value)
    line = Directive(("create", *replicas.words, *addresses), nodes.mark)
    yield Directive((), nodes.mark, (line,))


def cluster_nodes(hosts: Sequence[str], masters: int, mark: Mark) -> Directive:
    """Return the ``CLUSTER NODES`` output of a new cluster with a node on each of these hosts.

    Like ``redis-cli``, it spreads the masters over the hosts, and separates replicas from their
    masters.
    """
    spread = _interleave(hosts)
    master_hosts = spread[:masters]
    replica_hosts = spread[masters:]

    pairs = zip(master_hosts, replica_hosts, strict=False)
    if any(master == replica for master, replica in pairs):
        replica_hosts = [*replica_hosts[1:], replica_hosts[0]]

    lines = []
    for index, host in enumerate(master_hosts + replica_hosts):
        lines.append(Directive(_node_fields(index, host, masters), mark))
    return Directive((), mark, tuple(lines))


def _interleave(hosts: Sequence[str]) -> list[str]:
    """Order the nodes round-robin: each host's first node, then each host's second, and so on."""
    nodes_by_host = [[host] * hosts.count(host) for host in dict.fromkeys(hosts)]
    return [host for turn in zip_longest(*nodes_by_host) for host in turn if host]


def _node_fields(index: int, host: str, masters: int) -> tuple[str, ...]:
    """Return one line of ``CLUSTER NODES``. The masters come first, and share the slots evenly."""
    identity = (_node_id(index), f"{host}:6379@16379")
    status = ("0", "0", "1", "connected")
    if index >= masters:
        master_id = _node_id(index % masters)
        return (*identity, "slave", master_id, *status)

    first_slot = index * _SLOTS // masters
    last_slot = (index + 1) * _SLOTS // masters - 1
    return (*identity, "master", "-", *status, f"{first_slot}-{last_slot}")


def _node_id(index: int) -> str:
    return f"{index + 1:040x}"


def node_files(deployment: Deployment) -> list[Config]:
    """Return the configurations that have ``cluster-enabled yes``."""
    files = deployment.of(REDIS_FILES)
    return [file for file in files if is_enabled(file.root.last("cluster-enabled"))]


def find_created_nodes(deployment: Deployment, command: Directive | None) -> Directive | None:
    """Return the nodes that a ``create`` line joins; None if there are fewer than three.

    Without such a line, all nodes in the files join. With six or more nodes, half are replicas, as
    in the Redis Cluster tutorial.
    """
    replicas = command.words[1] if command else ""
    addresses = command.words[2:] if command else ()

    files = node_files(deployment)
    if command and not files:
        lists_all_nodes = len(addresses) >= _MIN_MASTERS and all(map(is_known, command.words))
        if not lists_all_nodes:
            files = deployment.of(REDIS_FILES)

    hosts = _find_hosts(deployment, files, addresses)
    if len(hosts) < _MIN_MASTERS:
        return None

    if re.fullmatch(r"\d", replicas):
        shard_size = int(replicas) + 1
    else:
        shard_size = 2 if len(hosts) >= 2 * _MIN_MASTERS else 1
    masters = max(len(hosts) // shard_size, 1)

    origin = command or files[0].root.section("cluster-enabled")
    return cluster_nodes(hosts, masters, origin.mark)


def _find_hosts(
    deployment: Deployment, files: Sequence[Config], addresses: Sequence[str]
) -> list[str]:
    """Return the host of each node, from the command's addresses or else from the files."""
    file_hosts = []
    declared = []
    for file in files:
        host = deployment.machines.find(next(own_aliases(file))) or "".join(file.hosts[:1])
        file_hosts.append(host)
        is_setup_job = re.search("init|creat|setup", host)
        if file.hosts and not is_setup_job:
            declared.append(host)

    # Published ports and Docker-assigned addresses refer to the declared containers.
    hosts = [deployment.machines.name(host_of(address)) for address in addresses]
    if set(hosts).isdisjoint(declared) or not all(map(is_known, hosts)):
        if len(hosts) < _MIN_MASTERS:
            hosts = declared
        elif len(declared) >= len(hosts):
            hosts = declared[: len(hosts)]

    file_names = {file.name for file in files}
    if not hosts and len(file_names) >= _MIN_MASTERS:
        return [host or "localhost" for host in file_hosts]
    return hosts
