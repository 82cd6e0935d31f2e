"""Options of a Redis Cluster, named as in redis.conf."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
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
    """One shard as a Redis group.

    The servers are named after the shard, because a host may run several of them.
    """

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its servers, such as ``cache-1@a``; a second one there is ``cache-1.2@a``."""
        per_host: Counter[str] = Counter()
        for program in super().programs(name, hosts):
            per_host[program.host] += 1
            number = per_host[program.host]
            process = name if number == 1 else f"{name}.{number}"
            yield program._replace(process=process, group=name)


class RedisClusterSpec(RedisSpec):
    """A Redis Cluster. Options are named as in redis.conf, with the defaults of Redis 7.0.15."""

    kind: ClassVar[str] = "redis-cluster"
    units: ClassVar[Mapping[str, str]] = {**RedisSpec.units, "cluster-node-timeout": "ms"}
    short_form: ClassVar[tuple[str, ...] | None] = ("shards",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {"cluster_node_timeout": ("1s", "1min")}
    other_names: ClassVar[Mapping[str, str]] = {
        "masters": "use 'shards', and list the hosts of each shard's master and replicas",
        "cluster-slave-validity-factor": "cluster-replica-validity-factor",
        "cluster-slave-no-failover": "cluster-replica-no-failover",
        "min-slaves-to-write": "min-replicas-to-write",
        "min-slaves-max-lag": "min-replicas-max-lag",
        "cluster-enabled": "redis-cluster implies this option; remove it",
    }
    shards: tuple[Annotated[tuple[Name, ...], Field(min_length=1)], ...] = Field(
        min_length=1, examples=[[["a", "b"], ["b", "c"], ["c", "a"]]]
    )
    """The hosts of each shard: its initial master, then its replicas. `[[a, b], [b, c], [c, a]]` is
    three masters with one replica each. The shards of `cache` are the data stores `cache-1`,
    `cache-2` and so on, and the server of `cache-1` on `a` is `cache-1@a`.
    """
    version: RedisVersion = "7.0"
    """The release, such as `6.2.14` or `valkey-8.0.1`. `7.0` means 7.0.15, and `2015` means 3.0.
    The model card lists how the release affects failovers.
    """
    cluster_node_timeout: PositiveDuration = from_seconds(15)
    """Maximum time that a PING may go unanswered before the node is suspected of having failed."""
    cluster_replica_validity_factor: int = Field(default=10, ge=0)
    """A replica is not promoted if it has been disconnected from its master for longer than this
    factor times `cluster-node-timeout`, plus 10 s. 0 disables the check.
    """
    cluster_require_full_coverage: YesNo = True
    """Reject all commands while any shard has no master. With `no`, the other shards keep serving.
    """
    cluster_allow_reads_when_down: YesNo = False
    """Keep serving reads while the cluster is down. This matters for applications with `reads`."""
    cluster_replica_no_failover: YesNo = False
    """Disable automatic failover."""
    cluster_migration_barrier: int = Field(default=1, ge=0)
    """The minimum number of replicas that a master must keep when another of its replicas migrates
    to an orphaned master.
    """
    cluster_allow_replica_migration: YesNo = True
    """Whether replicas migrate at all. Before 6.2.2, use a high `cluster-migration-barrier`
    instead.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def shard_specs(self, name: str) -> dict[str, ShardGroupSpec]:
        """Return the spec of each shard as a data store, by name."""
        options = {key: getattr(self, key) for key in RedisSpec.model_fields}
        del options["replica_priority"]  # only Sentinel reads it
        options["restart"] = self.restart
        options["start_at_boot"] = self.start_at_boot
        return {
            f"{name}-{number}": ShardGroupSpec(master=master, replicas=tuple(replicas), **options)
            for number, (master, *replicas) in enumerate(self.shards, 1)
        }

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for number, (shard, group) in enumerate(self.shard_specs(name).items()):
            for place, program in enumerate(group.programs(shard, hosts)):
                yield program._replace(place=("shards", number, place))

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each shard can accept writes."""
        fewest = min(len(shard) for shard in self.shards) - 1
        if self.min_replicas_to_write > fewest:
            raise FieldError(
                (*place, "min-replicas-to-write"),
                f"{self.min_replicas_to_write} replicas are required, but a shard has {fewest}, "
                "so it could never accept a write",
            )
