"""The text of a change for Redis Cluster: one command for all nodes, and their files."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Step,
)
from sengu.models.redis.instructions import RedisRenderer
from sengu.models.redis_cluster.config import any_node_address


class _RedisClusterRenderer(RedisRenderer):
    units: ClassVar = {"cluster-node-timeout": "ms"}
    members = ("shards",)
    joining = "on {hosts}, start an empty node, and join it as a replica of its shard's master"
    leaving = "then remove the old node of {hosts} with redis-cli --cluster del-node"
    risks: ClassVar = {
        **RedisRenderer.risks,
        "cluster-node-timeout": "a command that blocks a master for {value} starts a failover",
    }

    def commands(self, change: BlockChange) -> Iterable[Step]:
        call = f"redis-cli --cluster call {any_node_address(change.deployment)} "
        (step,) = super().commands(change)
        lines = tuple(line.replace("redis-cli ", call) for line in step.lines)
        return [Step(step.text.replace(change.where, "on any host"), lines)]


RENDERER: Final = _RedisClusterRenderer()
