"""The text of a change for Redis Cluster."""

import shlex
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import BlockChange, Path, Step, require
from sengu.experiments.config_files.programs.redis.instructions import MANUAL, RedisRenderer
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis_cluster.reader import any_node_address

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


class _RedisClusterRenderer(RedisRenderer):
    units: ClassVar = {"cluster-node-timeout": "ms"}
    members = ("shards",)
    joining = "a node on {hosts} is a member of its shard"
    leaving = "the cluster has forgotten the node on {hosts}"
    procedure = f"{MANUAL}/scaling.md"
    # Source: ``src/config.c`` of these releases, and of those before them.
    first_releases: ClassVar = {
        "cluster-replica-no-failover": "4.0.9",
        "cluster-allow-reads-when-down": "6.0.0",
        "cluster-allow-replica-migration": "6.2.2",
    }
    risks: ClassVar = {
        **RedisRenderer.risks,
        "cluster-node-timeout": "a command that blocks a master for {value} starts a failover",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if not change.old or change.old.shards == change.new.shards:
            yield from super().change_members(change)
            return

        shards = []
        for number, (master, *replicas) in enumerate(change.new.shards, 1):
            hosts = ", ".join(replicas)
            shards.append(f"shard {number} has its master on {master} and replicas on {hosts}")
        if change.removed:
            shards.append(
                f"the cluster has forgotten any other node on {', '.join(change.removed)}"
            )
        yield require("; ".join(shards), self.procedure, targets=change.member_targets)

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        files = (config.root for config in deployment.of(REDIS_FILES))
        return (file for file in files if file.last("cluster-enabled"))

    def commands(self, change: BlockChange) -> Iterable[Step]:
        call = ("redis-cli", "--cluster", "call", any_node_address(change.deployment))
        options = self.spell(change).items()
        lines = (shlex.join((*call, "CONFIG", "SET", *option)) for option in options)
        return [Step("on any host", tuple(lines))]


RENDERER: Final = _RedisClusterRenderer()
