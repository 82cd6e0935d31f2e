"""The text of a change for Redis Cluster: one command for all nodes, and their files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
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

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps of each shard. Source: redis.io/commands/cluster-failover."""
        if not change.old or change.old.shards == change.new.shards:
            yield from super().change_members(change)
            return
        for number, (old, new) in enumerate(
            zip(change.old.shards, change.new.shards, strict=True), 1
        ):
            shard = f"shard {number} (master on {old[0]})"
            if added := ", ".join(Counter(new) - Counter(old)):
                yield Step(f"for {shard}: {self.joining.format(hosts=added)}")
            if new[0] != old[0]:
                text = f"for {shard}, once its replica on {new[0]} is in sync"
                yield Step(text, (f"redis-cli -h {new[0]} -p PORT CLUSTER FAILOVER",))
            if removed := ", ".join(Counter(old) - Counter(new)):
                yield Step(f"for shard {number}: {self.leaving.format(hosts=removed)}")

    def commands(self, change: BlockChange) -> Iterable[Step]:
        call = f"redis-cli --cluster call {any_node_address(change.deployment)} "
        (step,) = super().commands(change)
        lines = tuple(line.replace("redis-cli ", call) for line in step.lines)
        return [Step(step.text.replace(change.where, "on any host"), lines)]


RENDERER: Final = _RedisClusterRenderer()
