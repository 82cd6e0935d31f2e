"""Read a Redis Cluster from ``redis.conf`` and the output of ``CLUSTER NODES``."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import Edit, insert_line_after, replace_value
from sengu.models.base.files.formats.lines import read_lines
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import is_generic_host
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import Sourced
from sengu.models.redis.config.reader import (
    REDIS_FILES,
    drop_included,
    option_lines,
    report_left_out,
    server_options,
)
from sengu.models.redis_cluster.config.creation import (
    find_created_nodes,
    node_files,
    parse_bitnami_creation,
    parse_create_command,
)

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import DesignFileBuilder
    from sengu.models.assembly.configs.inventory import Inventory

SERVER: Final = Options(
    "redis_cluster.RedisClusterSpec",
    synonyms={"replica": "slave"},
)


_FIRST_SLOTS: Final = 8
"""The index of a master's first slot range in a line of CLUSTER NODES."""


@dataclass(frozen=True)
class ShardLines:
    """The CLUSTER NODES lines of one shard: a master that has slots, and its replicas."""

    master: Directive
    replicas: tuple[Directive, ...]

    @property
    def nodes(self) -> tuple[Directive, ...]:
        """The master, then its replicas."""
        return self.master, *self.replicas

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host of each node."""
        return tuple(map(node_host, self.nodes))


def node_host(node: Directive) -> str:
    """Return the host of an address such as ``192.0.2.11:6379@16379,name``.

    IPv6 addresses have no brackets. A node that has met no peer has an empty host.
    """
    return node.words[1].partition("@")[0].rpartition(":")[0]


def parse_shards(config: Config) -> tuple[ShardLines, ...]:
    """Return the shards in an output of CLUSTER NODES or in a ``nodes.conf``."""
    nodes = [line for line in config.root.inside if "@" in "".join(line.words[1:2])]
    masters = [node for node in nodes if len(node.words) > _FIRST_SLOTS and node.words[3] == "-"]
    masters.sort(key=_first_slot)
    return tuple(
        ShardLines(master, tuple(node for node in nodes if node.words[3:4] == master.words[:1]))
        for master in masters
    )


def _first_slot(master: Directive) -> int:
    first = master.words[_FIRST_SLOTS].partition("-")[0]
    return int(first) if first.isdigit() else 0


def _node_lists(deployment: Deployment) -> Iterator[Config]:
    """Yield one node list for each cluster; every node's ``nodes.conf`` lists all nodes.

    The output of a running cluster takes precedence over what a chart or script would create.
    """
    seen_ids: set[str] = set()
    files = [file for file in deployment.of(CLUSTER_NODES) if not file.root.last("create")]
    for config in (
        [file for file in files if not file.pod_set] or files or _planned_cluster(deployment)
    ):
        nodes = {line.words[0] for line in config.root.inside if "@" in "".join(line.words[1:2])}
        if not nodes & seen_ids:
            yield config
        seen_ids |= nodes


def _planned_cluster(deployment: Deployment) -> list[Config]:
    """Return the cluster of the longest create command, or else of all nodes in the files."""
    lines = [line for file in deployment.of(CLUSTER_NODES) for line in file.root.each("create")]
    root = find_created_nodes(
        deployment, max(lines, key=lambda line: len(line.words), default=None)
    )
    files = (*deployment.of(CLUSTER_NODES), *node_files(deployment))
    return (
        [replace(files[0], program=CLUSTER_NODES, name=root.mark.source, root=root)] if root else []
    )


def clusters(deployment: Deployment) -> Iterator[tuple[ShardLines, ...]]:
    """Yield the shards of each cluster whose nodes all have a real host."""
    for config in _node_lists(deployment):
        shards = parse_shards(config)
        if shards and not any(is_generic_host(host) for shard in shards for host in shard.hosts):
            yield shards


def _locate(inventory: Inventory) -> None:
    """Add each cluster whose nodes are known; only its masters vote."""
    files = inventory.deployment.of(CLUSTER_NODES)
    for number, config in enumerate(_node_lists(inventory.deployment), 1):
        shards = parse_shards(config)
        if not shards:
            raise config.root.mark.error(
                "no master here has slots, so the cluster has not been created yet"
            )
        if len(shards) < 3 and any(f.root.last("create") for f in files):
            reason = "redis-cli would refuse fewer than 3 masters"
            inventory.uncertain.append(f"the nodes of Redis Cluster ({reason})")
        if not files:
            counts = f"{len(shards)} masters and {len(config.root.inside) - len(shards)} replicas"
            inventory.guesses.append(f"that Redis Cluster has {counts} (no create command found)")
        nodes = {node: inventory.origin(node) for shard in shards for node in shard.nodes}
        members = [
            Member(inventory.host(node_host(node), origin), origin)
            for node, origin in nodes.items()
        ]
        masters = [inventory.host(shard.hosts[0]) for shard in shards]
        line = None if any(is_generic_host(node_host(node)) for node in nodes) else shards[0].master
        name, title = "cache" if number == 1 else f"cache{number}", "masters of Redis Cluster"
        inventory.add(Group("redis-cluster", members, name, line, masters, title))
    if inventory.groups_of("redis-cluster"):
        return
    for file in node_files(inventory.deployment):
        line = file.root.section("cluster-enabled")
        if not inventory.groups_of("redis"):
            raise line.mark.error(
                "this is a Redis Cluster node, but no file lists the other nodes; add the script "
                "that creates the cluster, or run: redis-cli CLUSTER NODES > nodes.txt"
            )
        report_left_out(inventory, file, line, "Redis Cluster, but no file lists its other nodes")


def _add(draft: Draft) -> None:
    """Add each cluster, with the options of its nodes."""
    groups = draft.groups_of("redis-cluster")
    for group, config in zip(groups, _node_lists(draft.deployment), strict=True):
        shards = parse_shards(config)
        hosts = [[*map(draft.host, shard.hosts)] for shard in shards]
        origin = draft.origin(*(node for shard in shards for node in shard.nodes))
        draft.blocks.setdefault("redis-cluster", {})[group.name] = {
            "shards": Sourced(hosts, origin),
            **draft.version_option("redis"),
            **_options(draft, group),
            **draft.restart_option("redis-server"),
        }
        draft.stores[group.name] = {"resolver": "cluster"}


def _options(draft: Draft, group: Group) -> dict[str, Sourced]:
    files = node_files(draft.deployment)
    draft.origin(*(file.root.section("cluster-enabled") for file in files))
    servers = (draft.server_settings(file, option_lines(file)) for file in drop_included(files))
    foreign = {host for other in draft.groups_of("redis-cluster") for host in other.hosts}
    foreign -= {*group.hosts}
    return server_options(draft, [each for each in servers if each.host not in foreign], SERVER)


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    for config in deployment.of(REDIS_FILES):
        enabled, line = config.root.last("cluster-enabled"), config.root.last(name)
        if line is not None:
            yield Edit(line.mark, replace_value(line.words, value), f"{name} {value}")
        elif enabled is not None:
            yield Edit(enabled.mark, insert_line_after(f"{name} {value}"), f"{name} {value}")


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the output of CLUSTER NODES that a design implies."""
    if store not in writer.design.redis_cluster:
        return
    spec, path = writer.design.redis_cluster[store], ("redis-cluster", store)
    lines = []
    for shard, hosts in enumerate(spec.shards):
        shards_path = [*path, "shards"]
        for number, host in enumerate(hosts):
            role = ("slave", f"{store}-m{shard}") if number else ("master", "-")
            rest = ("0", "0", "1", "connected", *(() if number else ("0-1",)))
            node_id = f"{store}-r{shard}-{number}" if number else f"{store}-m{shard}"
            lines.append(writer.line(shards_path, node_id, f"{host}:6379@16379", *role, *rest))
    yield writer.config(CLUSTER_NODES, path, lines)
    yield writer.unit("redis-server", spec, path)


def any_node_address(deployment: Deployment | None) -> str:
    """Return the address of a node, from which ``redis-cli --cluster call`` finds the others."""
    shards = next(clusters(deployment), ()) if deployment else ()
    return shards[0].master.words[1].partition("@")[0] if shards else "NODE:6379"


CLUSTER_NODES: Final = ConfiguredProgram(
    "Redis Cluster",
    read_lines,
    re.compile(r"^[ \t]*([0-9a-f]{40})[ \t]+\S*:\d+@\d+", re.MULTILINE),
    versions=("redis", "valkey"),
    block="redis-cluster",
    from_command=parse_bitnami_creation,
    in_script=parse_create_command,
    locate=_locate,
    add=_add,
    tuned=("cluster-node-timeout",),
    edit_option=_iter_edits,
    written=_to_configs,
)
