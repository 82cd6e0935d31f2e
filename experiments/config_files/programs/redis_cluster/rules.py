"""Placement rules of a Redis Cluster: nodes that share a failure domain."""

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.redis_cluster.reader import clusters

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SOURCE: Final = "https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/"


@rule(
    "error",
    "The loss of one host leaves the Redis Cluster without a majority",
    happens="A failover needs the votes of more than half of the masters. Too few remain, so no "
    "replica is promoted, and the other shards stop too.",
    source=_SOURCE,
    effect="simulated",
)
def most_masters_on_one_host(deployment: Deployment) -> Iterator[Breach]:
    """Find a host whose loss leaves the remaining masters without a majority."""
    for shards in clusters(deployment):
        count = len(shards)
        masters_by_host = Counter(shard.hosts[0] for shard in shards)
        host, on_host = masters_by_host.most_common(1)[0]

        remaining = count - on_host
        majority = count // 2 + 1
        if remaining < majority:
            values = f"{count} masters - {on_host} on {host} = {remaining} < {majority}"
            line = next(shard.master for shard in shards if shard.hosts[0] == host)
            yield Breach(line.mark, values, "at least 3 masters, each on its own host")


@rule(
    "error",
    "All nodes of a shard are on one host",
    happens="When that host is lost, the shard is down until it returns. The other shards stop "
    "too, unless cluster-require-full-coverage is no.",
    source=_SOURCE,
    effect="simulated",
)
def no_replica_elsewhere(deployment: Deployment) -> Iterator[Breach]:
    """Find shards without a replica on another host."""
    for shards in clusters(deployment):
        for number, shard in enumerate(shards, 1):
            if len(set(shard.hosts)) == 1:
                values = f"shard {number}: {len(shard.hosts)} on {shard.hosts[0]}"
                yield Breach(shard.master.mark, values, "a replica on another host")
