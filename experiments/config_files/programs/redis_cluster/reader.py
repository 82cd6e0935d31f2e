"""Read a Redis Cluster from ``redis.conf`` and the output of ``CLUSTER NODES``."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit, insert_line_after, replace_value
from sengu.experiments.config_files.base.formats.lines import read_lines
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import is_generic_host
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.redis.reader import (
    REDIS_FILES,
    drop_included,
    option_lines,
    report_left_out,
    server_options,
)
from sengu.experiments.config_files.programs.redis_cluster.creation import (
    find_created_nodes,
    node_files,
    parse_bitnami_creation,
    parse_create_command,
)
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

SERVER: Final = Options(
    "redis_cluster.RedisClusterSpec",
    synonyms={"replica": "slave"},
    exclude=("replica_priority",),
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
    host, _, _ = _node_address(node).rpartition(":")
    return host


def _node_address(node: Directive) -> str:
    """Return a node's host and client port."""
    address, _, _ = node.words[1].partition("@")
    return address


def _node_lines(config: Config) -> list[Directive]:
    return [line for line in config.root.inside if len(line.words) > 1 and "@" in line.words[1]]


def parse_shards(config: Config) -> tuple[ShardLines, ...]:
    """Return the shards in an output of CLUSTER NODES or in a ``nodes.conf``."""
    nodes = _node_lines(config)
    masters = [node for node in nodes if len(node.words) > _FIRST_SLOTS and node.words[3] == "-"]
    masters.sort(key=_first_slot)

    shards = []
    for master in masters:
        master_id = master.words[0]
        replicas = tuple(node for node in nodes if node.words[3:4] == (master_id,))
        shards.append(ShardLines(master, replicas))
    return tuple(shards)


def _first_slot(master: Directive) -> int:
    first = master.words[_FIRST_SLOTS].partition("-")[0]
    return int(first) if first.isdigit() else 0


def _node_lists(deployment: Deployment) -> Iterator[Config]:
    """Yield one node list for each cluster; every node's ``nodes.conf`` lists all nodes.

    The output of a running cluster takes precedence over what a chart or script would create.
    """
    files = [file for file in deployment.of(CLUSTER_NODES) if not file.root.last("create")]
    running = [file for file in files if not file.pod_set]
    configs = running or files or _planned_cluster(deployment)

    seen_ids: set[str] = set()
    for config in configs:
        node_ids = {line.words[0] for line in _node_lines(config)}
        if node_ids.isdisjoint(seen_ids):
            yield config
        seen_ids |= node_ids


def _planned_cluster(deployment: Deployment) -> list[Config]:
    """Return the cluster of the longest create command, or else of all nodes in the files."""
    lines = [*file.root.each("create") for file in deployment.of(CLUSTER_NODES)]
    longest = max(lines, key=lambda line: len(line.words), default=None)
    root = find_created_nodes(deployment, longest)
    if root is None:
        return []

    files = (*deployment.of(CLUSTER_NODES), *node_files(deployment))
    return [replace(files[0], program=CLUSTER_NODES, name=root.mark.source, root=root)]


def clusters(deployment: Deployment) -> Iterator[tuple[ShardLines, ...]]:
    """Yield the shards of each cluster whose nodes all have a real host."""
    for config in _node_lists(deployment):
        shards = parse_shards(config)
        if shards and _has_real_hosts(shards):
            yield shards


def _has_real_hosts(shards: Sequence[ShardLines]) -> bool:
    return not any(is_generic_host(host) for shard in shards for host in shard.hosts)


def _locate(inventory: Inventory) -> None:
    """Add each cluster whose nodes are known."""
    for number, config in enumerate(_node_lists(inventory.deployment), 1):
        shards = parse_shards(config)
        if not shards:
            message = "no master here has slots, so the cluster has not been created yet"
            raise config.root.mark.error(message)

        _report_guesses(inventory, config, masters=len(shards))
        name = "cache" if number == 1 else f"cache{number}"
        inventory.add(_build_group(inventory, name, shards))

    if not inventory.groups_of("redis-cluster"):
        _report_lone_nodes(inventory)


def _report_guesses(inventory: Inventory, node_list: Config, masters: int) -> None:
    files = inventory.deployment.of(CLUSTER_NODES)
    has_create_command = any(file.root.last("create") for file in files)
    if masters < 3 and has_create_command:
        reason = "redis-cli would refuse fewer than 3 masters"
        inventory.uncertain.append(f"the nodes of Redis Cluster ({reason})")

    if not files:
        replicas = len(node_list.root.inside) - masters
        counts = f"{masters} masters and {replicas} replicas"
        inventory.guesses.append(f"that Redis Cluster has {counts} (no create command found)")


def _build_group(inventory: Inventory, name: str, shards: Sequence[ShardLines]) -> Group:
    """Return the nodes of a cluster; only its masters vote."""
    origins = {node: inventory.origin(node) for shard in shards for node in shard.nodes}
    members = []
    for node, origin in origins.items():
        host = inventory.host(node_host(node), origin)
        members.append(Member(host, origin))

    return Group(
        "redis-cluster",
        members,
        name=name,
        line=shards[0].master if _has_real_hosts(shards) else None,
        voters=[inventory.host(shard.hosts[0]) for shard in shards],
        title="masters of Redis Cluster",
    )


def _report_lone_nodes(inventory: Inventory) -> None:
    """Leave out the nodes of an unknown cluster, or raise if there is no other Redis."""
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
        hosts = [[draft.host(host) for host in shard.hosts] for shard in shards]
        origin = draft.origin(*(node for shard in shards for node in shard.nodes))

        draft.blocks.setdefault("redis-cluster", {})[group.name] = {
            "shards": Sourced(hosts, origin),
            **draft.version_option("redis"),
            **_options(draft, group),
            **draft.supervision_options("redis-server"),
        }
        draft.stores[group.name] = {"resolver": "cluster"}


def _options(draft: Draft, group: Group) -> dict[str, Sourced]:
    files = node_files(draft.deployment)
    draft.origin(*(file.root.section("cluster-enabled") for file in files))
    servers = (draft.server_settings(file, option_lines(file)) for file in drop_included(files))

    foreign = {*other.hosts for other in draft.groups_of("redis-cluster")}
    foreign -= set(group.hosts)
    own_servers = [server for server in servers if server.host not in foreign]
    return server_options(draft, own_servers, SERVER)


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    wanted = f"{name} {value}"
    for config in deployment.of(REDIS_FILES):
        enabled = config.root.last("cluster-enabled")
        line = config.root.last(name)
        if line is not None:
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif enabled is not None:
            yield Edit(enabled.mark, insert_line_after(wanted), wanted)


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the output of CLUSTER NODES that a design implies."""
    if store not in writer.design.redis_cluster:
        return

    spec = writer.design.redis_cluster[store]
    path = ("redis-cluster", store)
    shards_path = [*path, "shards"]
    status = ("0", "0", "1", "connected")

    lines = []
    for shard, (master, *replicas) in enumerate(spec.shards):
        master_id = f"{store}-m{shard}"
        node = (master_id, f"{master}:6379@16379", "master", "-")
        lines.append(writer.line(shards_path, *node, *status, "0-1"))

        for number, host in enumerate(replicas, 1):
            node = (f"{store}-r{shard}-{number}", f"{host}:6379@16379", "slave", master_id)
            lines.append(writer.line(shards_path, *node, *status))

    yield writer.config(CLUSTER_NODES, path, lines)
    yield writer.unit("redis-server", spec, path)


def any_node_address(deployment: Deployment | None) -> str:
    """Return the address of a node, from which ``redis-cli --cluster call`` finds the others."""
    shards = next(clusters(deployment), ()) if deployment else ()
    return _node_address(shards[0].master) if shards else "NODE:6379"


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
