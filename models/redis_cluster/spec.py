"""Options of a Redis Cluster, by redis.conf's own names."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place
from sengu.models.base.system import PlacedProgram
from sengu.models.redis.spec import RedisGroupSpec, RedisSpec, RedisVersion
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ShardGroupSpec(RedisGroupSpec):
    """One shard as a Redis group. Its servers are called by it, as a host may have several."""

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its servers: ``cache-1@a``, and ``cache-1.2@a`` for a second one there."""
        beside: Counter[str] = Counter()
        for program in super().programs(name, hosts):
            beside[program.host] += 1
            number = beside[program.host]
            process = name if number == 1 else f"{name}.{number}"
            yield program._replace(process=process, group=name)


class RedisClusterSpec(RedisSpec):
    """A Redis Cluster, under the option names of redis.conf. Defaults are those of Redis 7.0.15."""

    kind: ClassVar[str] = "redis-cluster"
    units: ClassVar[Mapping[str, str]] = {**RedisSpec.units, "cluster-node-timeout": "ms"}
    short_form: ClassVar[tuple[str, ...] | None] = ("shards",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {"cluster_node_timeout": ("1s", "1min")}
    other_names: ClassVar[Mapping[str, str]] = {
        "masters": "write shards, each with the hosts of its master and of its replicas",
        "cluster-slave-validity-factor": "cluster-replica-validity-factor",
        "cluster-slave-no-failover": "cluster-replica-no-failover",
        "min-slaves-to-write": "min-replicas-to-write",
        "min-slaves-max-lag": "min-replicas-max-lag",
        "cluster-enabled": "a redis-cluster is one; leave it out",
    }
    shards: tuple[Annotated[tuple[Name, ...], Field(min_length=1)], ...] = Field(
        min_length=1, examples=[[["a", "b"], ["b", "c"], ["c", "a"]]]
    )
    """The hosts of each shard, that of its first master before those of its replicas. So
    `[[a, b], [b, c], [c, a]]` are three masters and a replica of each. The shards of `cache` are
    the data stores `cache-1`, `cache-2` and so on, and the server of `cache-1` on `a` is
    `cache-1@a`."""
    version: RedisVersion = "7.0"
    """Such as `6.2.14`, or `valkey-8.0.1`. `7.0` stands for 7.0.15, and `2015` for 3.0. It decides
    how masters are replaced: the page about the model says how."""
    cluster_node_timeout: PositiveDuration = from_seconds(15)
    """How long a node may leave a PING without an answer until another one takes it for down."""
    cluster_replica_validity_factor: int = Field(default=10, ge=0)
    """A replica whose link to its master broke longer ago than so many times
    `cluster-node-timeout`, and 10 s, is not promoted. With 0 each may be."""
    cluster_require_full_coverage: YesNo = True
    """Refuse all commands while one shard has no master. Otherwise the other shards go on."""
    cluster_allow_reads_when_down: YesNo = False
    """Go on to answer reads while the cluster is down. It matters to applications with `reads`."""
    cluster_replica_no_failover: YesNo = False
    """Promote no replica, but by hand."""
    cluster_migration_barrier: int = Field(default=1, ge=0)
    """A replica moves to a master that has lost all of its own if so many others stay behind."""
    cluster_allow_replica_migration: YesNo = True
    """Whether replicas move at all. Before 6.2.2 a high `cluster-migration-barrier` keeps them."""
    restart: SupervisorDelay = None

    def in_shards(self, name: str) -> dict[str, ShardGroupSpec]:
        """Return its shards by name, each as the data store that it is."""
        own = {key: getattr(self, key) for key in RedisSpec.model_fields}
        own["restart"] = self.restart
        return {
            f"{name}-{number}": ShardGroupSpec(master=master, replicas=tuple(replicas), **own)
            for number, (master, *replicas) in enumerate(self.shards, 1)
        }

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for number, (shard, group) in enumerate(self.in_shards(name).items()):
            for place, program in enumerate(group.programs(shard, hosts)):
                yield program._replace(place=("shards", number, place))

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each shard can accept writes."""
        fewest = min(len(one) for one in self.shards) - 1
        if self.min_replicas_to_write > fewest:
            raise FieldError(
                (*place, "min-replicas-to-write"),
                f"{self.min_replicas_to_write} replicas, and a shard has {fewest}: "
                "it could never accept a write",
            )
