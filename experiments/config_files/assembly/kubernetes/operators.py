"""Translate custom resources of Kubernetes operators into the configuration files of their pods.

Sources: ``pkg/util/config/config.go`` of zalando/postgres-operator 2.0;
``internal/patroni/config.go`` and ``postgrescluster/topology.go`` of CrunchyData/postgres-operator
6.0 (also part of Percona's operator 3.0); ``v1/defaults.go`` and ``service/generator.go`` of
spotahome/redis-operator 1.3; ``pkg/specs/pods.go`` of CloudNativePG 1.30.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.kubernetes import mysql_operators, opstree, pod_files
from sengu.experiments.config_files.assembly.kubernetes.pod_files import (
    PodFile,
    directive,
    numbered_pod_set,
    parse_redis_lines,
    pod_count,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.cloudnative_pg.reader import (
    CLOUDNATIVE_PG_FILES,
    UNSIMULATED,
)
from sengu.experiments.config_files.programs.kubernetes.pods import (
    NO_VOLUME,
    NODE,
    PREFERS_NODES,
    REDIS_OPERATOR,
    ZONE,
    PodSet,
    Spread,
    enabled_paths,
    pod_names,
    read_allowed_zones,
    read_spread,
    unknown_keys,
)
from sengu.experiments.config_files.programs.kubernetes.reader import MANIFESTS
from sengu.models.base.spec.sourced import as_name

Translator = Callable[[Directive, Directive, str], Iterator[PodFile]]
"""A translator from a resource, its ``spec`` and its name to the files of its pods."""

ZALANDO_ANTI_AFFINITY: Final = "enable_pod_antiaffinity: true, in the configuration of the operator"

_ZALANDO_KEYS: Final = (
    r"teamId|numberOfInstances|patroni|postgresql|users\w*|\w*[dD]atabases|additionalVolumes|clone"
    r"|\w*[cC]onnectionPooler\w*|\w*[lL]ogicalBackup\w*|\w*LoadBalancer|allowedSourceRanges"
    r"|spilo\w+|enableShmVolume"
)
_CRUNCHY_KEYS: Final = (
    r"instances|patroni|proxy|postgresVersion|postGISVersion|crVersion|backups|users|dataSource"
    r"|databaseInitSQL|metadata|openshift|pmm|expose\w*|extensions|disableDefaultPodScheduling"
)
"""Top-level keys of ``spec`` that are read here or are harmless; any other key is reported.

Sources: ``PostgresSpec`` in Zalando's ``postgresql_type.go``, ``PostgresClusterSpec`` in Crunchy's
``postgrescluster_types.go``, and ``PerconaPGClusterSpec`` in ``perconapgcluster_types.go``.
"""


def cloudnative_pg_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the file of a CloudNativePG cluster. By default, pods prefer separate nodes."""
    pods = numbered_pod_set("postgresql", name, spec, "instances", 1, first=1)

    affinity = spec.section("affinity")
    anti_affinity: Spread = ()
    switch = affinity.last("enablePodAntiAffinity")
    if switch is None or is_enabled(switch):
        is_required = affinity.values("podAntiAffinityType") == ("required",)
        key = (NODE, *affinity.values("topologyKey"))[-1]  # a chart's default comes first
        anti_affinity = ((key, "required" if is_required else "preferred"),)

    running = resource.values("status", "instanceNames")
    primaries = resource.values("status", "currentPrimary")
    names = running if len(running) == len(pods.pods) else pods.pods
    primary_first = sorted(map(as_name, names), key=lambda pod: pod not in primaries)

    scale_up_setting = pods.scale_up_setting
    if scale_up_setting:
        scale_up_setting += "; or, only to drain its node, enablePDB: false"

    budget = spec.last("enablePDB")
    pods = replace(
        pods,
        pods=tuple(primary_first),
        spread=(*pods.spread, *anti_affinity),
        remedy="affinity: {enablePodAntiAffinity: true, podAntiAffinityType: required}",
        hands_over="safely" if budget is None or is_enabled(budget) else "",
        scale_up_setting=scale_up_setting,
        labels={"cnpg.io/cluster": name},
        unsimulated=enabled_paths(resource, *UNSIMULATED),
    )
    yield PodFile(CLOUDNATIVE_PG_FILES, resource, pods)


def _patroni_files(pods: PodSet, dynamic: list[Directive]) -> Iterator[PodFile]:
    """Yield Patroni's files. All three operators enable ``pg_rewind``."""
    mark = pods.mark
    settings = [directive(mark, "use_pg_rewind", "true")]
    for section in dynamic:
        if section.words[0] == "postgresql":
            settings += section.inside

    postgresql = directive(mark, "postgresql", inside=settings)
    dcs = directive(mark, "dcs", inside=[*dynamic, postgresql])
    bootstrap = directive(mark, "bootstrap", inside=[dcs])
    return pod_files.patroni_files(pods, [directive(mark, "kubernetes"), bootstrap])


def _zalando_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    pods = replace(
        numbered_pod_set("postgresql", name, spec, "numberOfInstances", 1),
        remedy=ZALANDO_ANTI_AFFINITY,
        hands_over="safely",
        labels={"application": "spilo", "cluster-name": name},
        unsimulated=unknown_keys(spec, _ZALANDO_KEYS),
    )

    # ``TEMPLATE`` in Spilo's ``configure_spilo.py``; Patroni's own default is 1 MiB.
    lag = directive(pods.mark, "maximum_lag_on_failover", 32 * 2**20)
    yield from _patroni_files(pods, [lag, *spec.inside_of("patroni"), *spec.each("postgresql")])

    switch = spec.last("enableConnectionPooler")
    section = spec.last("connectionPooler")
    if is_enabled(switch) or (switch is None and section is not None):
        yield pooler_file(section or switch or spec, "numberOfInstances", 2)


def pooler_file(section: Directive, key: str, default: int) -> PodFile:
    """Represent a PgBouncer deployment as a CloudNativePG ``Pooler`` resource."""
    mark = (section.last(key) or section).mark
    count = directive(mark, "instances", read_int(section.last(key), default))
    kind = directive(mark, "kind", "Pooler")
    spec = directive(mark, "spec", inside=[count])
    return PodFile(MANIFESTS, directive(mark, inside=[kind, spec]))


def _crunchy_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a Crunchy cluster. The operator sets ``ttl`` and ``loop_wait`` itself."""
    overwritten = {"ttl": "leaderLeaseDurationSeconds", "loop_wait": "syncPeriodSeconds"}
    patroni = spec.section("patroni")

    dynamic = []
    unsimulated = list(unknown_keys(spec, _CRUNCHY_KEYS))
    for setting in patroni.inside_of("dynamicConfiguration"):
        key = setting.words[0]
        if field := overwritten.get(key):
            unsimulated.append(f"{key}, which the operator overwrites with patroni.{field}")
        else:
            dynamic.append(setting)
    for key, field in overwritten.items():
        dynamic += [directive(line.mark, key, line.value) for line in patroni.each(field)]

    pods = _crunchy_pods(spec, name, tuple(unsimulated))
    # The container's command is Patroni itself (``internal/patroni``), unlike in Spilo.
    yield from (file._replace(is_main_process=True) for file in _patroni_files(pods, dynamic))
    if section := spec.at("proxy", "pgBouncer"):
        yield pooler_file(section, "replicas", 1)


def _crunchy_pods(spec: Directive, name: str, unsimulated: tuple[str, ...]) -> PodSet:
    """Return the pods of all instance sets of a Crunchy cluster."""
    sets = list(spec.each("instances")) or [spec]
    count = sum(pod_count(entry.last("replicas"), 1) for entry in sets)

    spread: Spread = tuple(pair for entry in sets for pair in read_spread(entry))
    if not is_enabled(spec.last("disableDefaultPodScheduling")):
        spread = (*spread, *PREFERS_NODES, (ZONE, "preferred"))

    are_all_pinned = all(read_allowed_zones(entry) for entry in sets)
    zones = read_allowed_zones(directive(spec.mark, inside=sets)) if are_all_pinned else ()

    return PodSet(
        store="postgresql",
        group=name,
        pods=pod_names(name, count),
        mark=(sets[0].last("replicas") or sets[0]).mark,
        name_pattern=rf"{re.escape(name)}-(?!repo-host)[\w-]+-[a-z0-9]{{4}}-0",
        spread=spread,
        zones=zones,
        scale_up_setting="replicas: 3",
        is_guess=not all((entry.text("replicas") or "1").isdecimal() for entry in sets),
        labels={"postgres-operator.crunchydata.com/cluster": name},
        budget=sets[0] if len(sets) == 1 else None,
        unsimulated=unsimulated,
    )


def _spotahome_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the Redis and Sentinel files of a Spotahome ``RedisFailover``.

    The operator's timers apply only if ``customConfig`` is empty.
    """

    def make_pod_set(section: Directive, prefix: str) -> PodSet:
        pods = numbered_pod_set("redis", f"{prefix}-{name}", section, "replicas", 3)
        custom = () if section.last("affinity") else PREFERS_NODES
        return replace(pods, group=name, spread=(*pods.spread, *custom))

    redis = spec.section("redis")
    notes = [REDIS_OPERATOR]
    if redis.at("storage", "persistentVolumeClaim") is None:  # see getRedisDataVolume
        notes.append(NO_VOLUME)
    servers = replace(make_pod_set(redis, "rfr"), hands_over="plain", unsimulated=tuple(notes))

    saves = [directive(servers.mark, "save", *rule) for rule in ((900, 1), (300, 10))]
    settings = saves + parse_redis_lines(*redis.each("customConfig"))
    yield from pod_files.redis_files(servers, settings)

    sentinel = spec.section("sentinel")
    sentinel_pods = replace(
        make_pod_set(sentinel, "rfs"),
        name_pattern=rf"rfs-{re.escape(name)}-\w+-\w+",
        scale_up_setting="",
    )

    custom = {line.words[0]: line for line in parse_redis_lines(*sentinel.each("customConfig"))}
    options: dict[str, Directive | int] = {
        "quorum": len(sentinel_pods.pods) // 2 + 1,
        "down-after-milliseconds": 1000 if custom else 5000,
        "failover-timeout": 3000 if custom else 10000,
        **custom,
    }
    yield from pod_files.sentinel_files(sentinel_pods, servers.pods[0], "mymaster", options)


_OPSTREE: Final = "redis.redis.opstreelabs.in"

RESOURCES: Final[Mapping[tuple[str, str], Translator]] = {
    ("postgresql.cnpg.io", "Cluster"): cloudnative_pg_files,
    ("acid.zalan.do", "postgresql"): _zalando_files,
    ("postgres-operator.crunchydata.com", "PostgresCluster"): _crunchy_files,
    ("pgv2.percona.com", "PerconaPGCluster"): _crunchy_files,
    ("databases.spotahome.com", "RedisFailover"): _spotahome_files,
    (_OPSTREE, "Redis"): opstree.redis_files,
    (_OPSTREE, "RedisReplication"): opstree.redis_files,
    (_OPSTREE, "RedisSentinel"): opstree.sentinel_files,
    (_OPSTREE, "RedisCluster"): opstree.cluster_files,
    ("pxc.percona.com", "PerconaXtraDBCluster"): mysql_operators.percona_files,
    ("mysql.oracle.com", "InnoDBCluster"): mysql_operators.innodb_cluster_files,
    ("k8s.mariadb.com", "MariaDB"): mysql_operators.mariadb_files,
    ("mariadb.mmontes.io", "MariaDB"): mysql_operators.mariadb_files,
}
"""The translator of each API group and kind."""


def kind_of(resource: Directive) -> tuple[str, str]:
    """Return the API group and kind of a resource; the core group is empty."""
    return resource.text("apiVersion").rpartition("/")[0], resource.text("kind")


def resource_name(resource: Directive) -> str:
    """Return the name of a resource, as a valid name in a design."""
    return as_name(resource.text("metadata", "name") or "database")


def translate_resource(resource: Directive) -> Iterator[PodFile]:
    """Yield the files of a custom resource's pods, if its operator is supported."""
    if translate := RESOURCES.get(kind_of(resource)):
        spec = resource.section("spec")
        yield from translate(resource, spec, resource_name(resource))
