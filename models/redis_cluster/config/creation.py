"""The nodes of a new Redis Cluster: from the command that creates it, or else by convention.

Source: redis 7.2 ``src/redis-cli.c``, ``clusterManagerCommandCreate``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import chain, zip_longest
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.hosts import host_of, own_aliases
from sengu.models.base.files.shell.expansion import is_known
from sengu.models.base.files.shell.utilities import Command
from sengu.models.base.files.values import is_enabled
from sengu.models.redis.config.reader import REDIS_FILES

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_SLOTS: Final = 16384
_MIN_MASTERS: Final = 3


def parse_create_command(command: Command) -> Iterator[Directive]:
    """Yield ``create REPLICAS ADDRESS...`` for ``redis-cli --cluster create`` or redis-trib."""
    words = [span.text for span in command.spans]
    if "create" in words and ("--cluster" in words or any("redis-trib" in word for word in words)):
        replicas = command.option("--cluster-replicas", "--replicas") or "0"
        addresses = (word for word in words if re.fullmatch(r"[^-]\S*:[\w${}]+", word))
        yield Directive(("create", replicas, *addresses), command.mark)


def parse_bitnami_creation(container: Container) -> Iterator[Directive]:
    """Yield a ``create`` line if this Bitnami ``redis-cluster`` container creates the cluster."""
    creator, nodes = map(container.variables.get, ("REDIS_CLUSTER_CREATOR", "REDIS_NODES"))
    if nodes and creator and is_enabled(creator):
        replicas = container.setting("REDIS_CLUSTER_REPLICAS", default="1")[0].words
        line = Directive(("create", *replicas, *re.findall(r"[^\s,;]+", nodes.value)), nodes.mark)
        yield Directive((), nodes.mark, (line,))


def cluster_nodes(hosts: Sequence[str], masters: int, mark: Mark) -> Directive:
    """Return the ``CLUSTER NODES`` output of a new cluster with a node on each of these hosts.

    Like ``redis-cli``, it spreads the masters over the hosts, and separates replicas from their
    masters.
    """
    by_host = ([host] * hosts.count(host) for host in dict.fromkeys(hosts))
    spread = [*filter(None, chain(*zip_longest(*by_host)))]
    nodes, rest = spread[:masters], spread[masters:]
    if any(map(str.__eq__, nodes, rest)):
        rest = [*rest[1:], *rest[:1]]
    lines = []
    for index, host in enumerate((*nodes, *rest)):
        role = "master -" if index < masters else f"slave {index % masters + 1:040x}"
        slots = f"{index * _SLOTS // masters}-{(index + 1) * _SLOTS // masters - 1}"
        fields = (f"{index + 1:040x}", f"{host}:6379@16379", *f"{role} 0 0 1 connected".split())
        lines.append(Directive((*fields, *[slots][: index < masters]), mark))
    return Directive((), mark, tuple(lines))


def node_files(deployment: Deployment) -> list[Config]:
    """Return the configurations that have ``cluster-enabled yes``."""
    return [
        file for file in deployment.of(REDIS_FILES) if is_enabled(file.root.last("cluster-enabled"))
    ]


def find_created_nodes(deployment: Deployment, command: Directive | None) -> Directive | None:
    """Return the nodes that a ``create`` line joins; None if there are fewer than three.

    Without such a line, all nodes in the files join. With six or more nodes, half are replicas, as
    in the Redis Cluster tutorial.
    """
    files = node_files(deployment)
    if command and not files and not (command.words[4:] and all(map(is_known, command.words))):
        files = deployment.of(REDIS_FILES)
    file_hosts = [
        deployment.machines.find(next(own_aliases(file))) or "".join(file.hosts[:1])
        for file in files
    ]
    declared = [host for host, file in zip(file_hosts, files, strict=True) if file.hosts]
    declared = [host for host in declared if not re.search("init|creat|setup", host)]
    replicas, *addresses = command.words[1:] if command else ("",)
    hosts = [deployment.machines.name(host_of(address)) for address in addresses]
    # Published ports and Docker-assigned addresses refer to the declared containers.
    if not {*hosts} & {*declared} or not all(map(is_known, hosts)):
        fits = len(declared) >= len(hosts) or len(hosts) < _MIN_MASTERS
        hosts = declared[: len(hosts) if len(hosts) > 2 else None] if fits else hosts
    if not hosts and len({file.name for file in files}) >= _MIN_MASTERS:
        hosts = [host or "localhost" for host in file_hosts]
    if len(hosts) < _MIN_MASTERS:
        return None
    shard = int(replicas) + 1 if re.fullmatch(r"\d", replicas) else 1 + (len(hosts) > 5)
    mark = command.mark if command else files[0].root.section("cluster-enabled").mark
    return cluster_nodes(hosts, max(len(hosts) // shard, 1), mark)
