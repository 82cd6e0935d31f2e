"""Lint rules for Redis Cluster: nodes that share a failure domain, and ignored priorities."""

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.redis_cluster.creation import node_files
from sengu.experiments.config_files.programs.redis_cluster.reader import clusters

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SOURCE: Final = "https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/"
_DEFAULT_PRIORITY: Final = "100"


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


@rule(
    "notice",
    "Redis Cluster ignores replica-priority",
    happens="Only Sentinel reads this option. A cluster may promote any replica, even one with "
    "priority 0, so priorities do not keep the masters at one site.",
    source="https://github.com/redis/redis/issues/13654",
)
def cluster_ignores_priority(deployment: Deployment) -> Iterator[Breach]:
    """Find priorities that differ or are 0, among the nodes that may be promoted."""
    lines = [
        _find_last(file, "replica-priority", "slave-priority")
        for file in node_files(deployment)
        if not is_enabled(
            _find_last(file, "cluster-replica-no-failover", "cluster-slave-no-failover")
        )
    ]
    values = {line.value if line else _DEFAULT_PRIORITY for line in lines}
    priorities = sorted(filter(str.isdecimal, values), key=lambda value: (len(value), value))
    if len(priorities) < 2 and "0" not in priorities:
        return

    unusual = next(priority for priority in priorities if priority != _DEFAULT_PRIORITY)
    line = next(line for line in lines if line and line.value == unusual)
    instead = "cluster-replica-no-failover yes, on each replica that must never be promoted"
    yield Breach(line.mark, f"{line.words[0]} {', '.join(priorities)}", instead)


def _find_last(file: Config, *names: str) -> Directive | None:
    """Return the last line that sets an option, under any of its names."""
    return next((line for line in reversed(file.root.inside) if line.words[0] in names), None)
