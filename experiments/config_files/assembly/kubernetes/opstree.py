"""Translate the resources of OpsTree's Redis operator into the configuration files of their pods.

Sources: ``api/common`` and ``internal/k8sutils`` of OT-CONTAINER-KIT/redis-operator 0.26, and
``entrypoint.sh`` of its image, OT-CONTAINER-KIT/redis (066d622). The operator's feature gate
``GenerateConfigInInitContainer`` is taken to be off, which is its default.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.embedded import read_environment
from sengu.experiments.config_files.assembly.kubernetes import pod_files
from sengu.experiments.config_files.assembly.kubernetes.pod_files import (
    PodFile,
    directive,
    numbered_pod_set,
    parse_redis_lines,
    pod_count,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.kubernetes.pods import (
    NO_VOLUME,
    REDIS_OPERATOR,
    PodSet,
    enabled_paths,
    pod_names,
    read_spread,
)
from sengu.models.base.spec.sourced import as_name

INCLUDE: Final = "redisConfig.additionalRedisConfig"
"""The directive that stands for a ConfigMap. It is reported if that ConfigMap is not provided."""

INCLUDED_KEY: Final = "redis-additional.conf"

_PERSISTENCE: Final = "save 900 1\nsave 300 10\nsave 60 10000\nappendonly yes"
_CLUSTER: Final = "cluster-node-timeout 5000\ncluster-require-full-coverage no"


def redis_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a ``Redis`` or a ``RedisReplication``; a volume enables persistence.

    A switchover precedes the shutdown of the master's pod only if the resource has Sentinels.
    """
    sentinel = spec.last("sentinel")
    servers = replace(spec, inside=tuple(line for line in spec.inside if line is not sentinel))
    pods = replace(
        numbered_pod_set("redis", name, servers, "clusterSize", 1),
        hands_over="" if sentinel is None else "plain",
        scale_up_setting="a RedisReplication with clusterSize: 3, and Sentinels",
    )

    claim = spec.section("storage", "volumeClaimTemplate", "spec")
    persistence = claim if claim.inside else None
    pods = _note_omissions(pods, has_volume=persistence is not None)
    yield from pod_files.redis_files(pods, _list_settings(spec, spec, persistence))

    if sentinel is not None:
        sentinel_pods = numbered_pod_set("redis", f"{name}-s", sentinel, "size", 3)
        image = sentinel.text("image")
        yield from _configure_sentinels(sentinel_pods, name, "mymaster", sentinel, image)


def cluster_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a ``RedisCluster``, whose volume also needs ``persistenceEnabled``."""
    size = pod_count(spec.last("clusterSize"), 3)
    switch = spec.last("persistenceEnabled")
    persistence = switch if is_enabled(switch) and spec.last("storage") else None
    implied = parse_redis_lines(directive(spec.mark, "cluster", _CLUSTER))

    settings = {}
    for role in ("leader", "follower"):
        section = spec.section(f"redis{role.title()}")
        count = pod_count(section.last("replicas"), size)
        for pod in pod_names(f"{name}-{role}", count):
            settings[pod] = [*implied, *_list_settings(spec, section, persistence)]

    pods = PodSet(
        store="redis",
        group=name,
        pods=tuple(settings),
        mark=spec.mark,
        name_pattern=rf"{re.escape(name)}-(?:leader|follower)-\d+",
        spread=read_spread(spec),
        hands_over="safely",
    )
    pods = _note_omissions(pods, has_volume=persistence is not None)
    leaders = pod_count(spec.at("redisLeader", "replicas"), size)
    return pod_files.redis_cluster_files(pods, leaders, settings)


def _note_omissions(pods: PodSet, *, has_volume: bool) -> PodSet:
    """Note the operator, and a missing volume: ``statefulset.go`` adds one only for persistence."""
    notes = [REDIS_OPERATOR] if len(pods.pods) > 1 else []
    if not has_volume:
        notes.append(NO_VOLUME)
    return replace(pods, unsimulated=tuple(notes))


def _list_settings(
    spec: Directive, role: Directive, persistence: Directive | None
) -> Iterator[Directive]:
    """Yield the image's settings, then the user's; ``persistence`` is the line that enables it."""
    if variable := dict(read_environment(spec)).get("PERSISTENCE_ENABLED"):
        persistence = variable if variable.value == "true" else None
    if persistence:
        yield from parse_redis_lines(directive(persistence.mark, "persistence", _PERSISTENCE))

    if config_map := role.at("redisConfig", "additionalRedisConfig"):
        yield directive(config_map.mark, INCLUDE, config_map.value)

    for line in parse_redis_lines(*spec.section("redisConfig").each("dynamicConfig")):
        if line.words[0] == "save":  # CONFIG SET replaces the rules, whereas a file adds to them
            yield directive(line.mark, "save", "")
        yield line


def sentinel_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a ``RedisSentinel``."""
    config = spec.section("redisSentinelConfig")
    pods = numbered_pod_set("redis", f"{name}-sentinel", spec, "clusterSize", 3)
    replication = as_name(config.text("redisReplicationName") or name)
    image = spec.text("kubernetesConfig", "image")
    master_name = config.text("masterGroupName") or "myMaster"
    return _configure_sentinels(pods, replication, master_name, config, image)


def _configure_sentinels(
    pods: PodSet, replication: str, name: str, config: Directive, image: str
) -> Iterator[PodFile]:
    options = {
        "quorum": config.last("quorum") or 2,
        "down-after-milliseconds": config.last("downAfterMilliseconds") or 5000,
        "failover-timeout": config.last("failoverTimeout") or 10000,
    }
    pods = replace(
        pods,
        group=replication,
        scale_up_setting="",
        unsimulated=enabled_paths(config, "additionalSentinelConfig"),
        sentinel_version=pod_files.parse_tag_version(image),
    )

    hostnames = []
    for verb in ("resolve", "announce"):
        for line in config.each(f"{verb}Hostnames"):
            hostnames.append(directive(line.mark, "sentinel", f"{verb}-hostnames", line.value))
    return pod_files.sentinel_files(pods, f"{replication}-0", name, options, hostnames)
