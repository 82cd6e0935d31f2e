"""Translate the values of well-known Helm charts into the configuration files of their pods.

Sources: ``values.yaml`` and the scripts of ``redis`` 23.1, ``valkey``, ``redis-cluster``, ``mysql``
and ``mariadb-galera`` in bitnami/charts, of ``redis-ha`` 4.39 in DandyDeveloper/charts, and of
``cluster`` 0.8 in cloudnative-pg/charts.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import reduce
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.kubernetes import mysql_operators, pod_files
from sengu.models.assembly.configs.kubernetes.operators import cloudnative_pg_files, pooler_file
from sengu.models.assembly.configs.kubernetes.pod_files import (
    PodFile,
    directive,
    numbered_pod_set,
    parse_redis_lines,
    pod_count,
)
from sengu.models.assembly.configs.processes import overlay_settings
from sengu.models.assembly.configs.text import read_text_or_empty
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.mappings import read_documents
from sengu.models.base.files.sourced import as_name
from sengu.models.base.files.values import is_enabled, read_int
from sengu.models.kubernetes.config.pods import (
    NODE,
    PREFERS_NODES,
    ZONE,
    PodSet,
    Spread,
    enabled_paths,
    pod_names,
    unknown_keys,
)

Chart = Callable[[Directive, str], Iterator[PodFile]]
"""A translator from a chart's values and release name (if known) to the files of its pods."""

CHART_KEYS: Final = re.compile(
    r"(?:^|[{,-])[ \t]*(?:architecture|instances|postgresql|pgpool|nodes|hardAntiAffinity"
    r"|replicaCount|sentinel|masterGroupName|galera|rootUser)[ \t]*:",
    re.MULTILINE,
)
"""Keys that identify the values file of a known chart."""

_BITNAMI_KEYS: Final = (
    r"architecture|master|primary|replica|sentinel|count|replicaCount|\w*[cC]onfiguration|quorum"
    r"|downAfterMilliseconds|failoverTimeout|(?:master|primary)Set|useHostnames"
)
_REDIS_HA_KEYS: Final = r"replicas|redis|sentinel|\w*[pP]assword|authKey"
"""The keys that are read here or are harmless; any other key is reported.

Checked against ``values.yaml`` and the templates of ``redis`` 23.1.1 and ``redis-ha`` 4.39.0.
"""

_REDIS_HA_UNREAD: Final = (
    *("redis.customConfig", "redis.customCommand", "redis.customArgs", "redis.disableCommands"),
    *("sentinel.customConfig", "sentinel.customCommand", "sentinel.customArgs"),
    "sentinel.config.parallel-syncs",
)
"""Nested keys that replace or change the configuration."""

_CLUSTER_KEYS: Final = (
    r"instances|image\w+|storage|walStorage|postgres[UG]ID|resources|priorityClassName|affinity"
    r"|primaryUpdate\w+|stopDelay|logLevel|env|envFrom|certificates|\w*[sS]uperuser\w+|enablePDB"
    r"|plugins|monitoring|postgresql|replicationSlots|serviceAccountTemplate|\w*[sS]ecurityContext"
)
"""The keys under ``cluster`` that ``templates/cluster.yaml`` (0.8.1) copies to the resource."""
_OTHER_CLUSTER_KEYS: Final = r"services|roles|initdb|additionalLabels|annotations|console"
"""The other keys under ``cluster`` in the chart's ``values.yaml``."""

_NO_HAPROXY: Final = "that clients ask the Sentinels (the chart's HAProxy is not simulated)"
_VOLATILE: Final = "disabled persistence: a deleted pod restarts without its data"


def _full_name(values: Directive, release: str, chart: str) -> str:
    """Return the prefix of the pods' names (``common.names.fullname``)."""
    joined = release if chart in release else "-".join(filter(None, (release, chart)))
    return as_name(values.text("fullnameOverride") or joined)


def _bitnami_pods(name: str, section: Directive, key: str, default: int) -> PodSet:
    """Return a set of Bitnami pods. A custom ``affinity`` replaces the preset."""
    pods = numbered_pod_set("redis", name, section, key, default)
    preset = section.last("podAntiAffinityPreset")
    presets: dict[str, Spread] = {"soft": PREFERS_NODES, "hard": ((NODE, "required"),)}
    anti_affinity = (
        () if section.inside_of("affinity") else presets.get(preset.value if preset else "soft", ())
    )
    return replace(
        pods,
        name_pattern=rf"(?:.+-)?{pods.name_pattern}",
        spread=(*pods.spread, *anti_affinity),
        remedy="podAntiAffinityPreset: hard, without a custom affinity",
        budget=section.last("pdb"),
        unsimulated=_describe_persistence(section),
    )


def _describe_persistence(*sections: Directive) -> tuple[str, ...]:
    """Return a note if any of these sections disables the data volume."""
    switches = filter(None, (section.at("persistence", "enabled") for section in sections))
    return () if all(map(is_enabled, switches)) else (_VOLATILE,)


def _bitnami_redis_files(values: Directive, release: str) -> Iterator[PodFile]:
    sentinel, is_valkey = values.section("sentinel"), values.last("primary") is not None
    chart, first = ("valkey", "primary") if is_valkey else ("redis", "master")
    name, replica = _full_name(values, release, chart), values.section("replica")
    defaults = directive(values.mark, "commonConfiguration", 'appendonly yes\nsave ""')
    common = parse_redis_lines(values.last("commonConfiguration") or defaults)
    sections = (values, values.section(first), replica, sentinel)
    unknown = [key for section in sections for key in unknown_keys(section, _BITNAMI_KEYS)]
    unknown += enabled_paths(values, "sentinel.persistence.enabled", "sentinel.configuration")
    is_standalone = values.values("architecture") == ("standalone",)
    if is_standalone or not is_enabled(sentinel.last("enabled")):
        master = _bitnami_pods(f"{name}-{first}", values.section(first), "count", 1)
        servers = [values.section(first)] if is_standalone else [values.section(first), replica]
        others = 0 if is_standalone else min(read_int(replica.last("replicaCount"), 3), 99)
        pods = replace(
            master,
            pods=(master.pods[0], *pod_names(f"{name}-replicas", others)),
            name_pattern=rf"(?:.+-)?{re.escape(name)}-(?:{first}|replicas)-\d+",
            scale_up_setting="architecture: replication, with sentinel.enabled: true",
            budget=None,
            unsimulated=(*_describe_persistence(*servers), *unknown),
        )
        yield from pod_files.redis_files(
            pods, [*common, *parse_redis_lines(values.at(first, "configuration"))]
        )
        return
    pods = _bitnami_pods(f"{name}-node", replica, "replicaCount", 3)
    pods = replace(pods, hands_over="safely", unsimulated=(*pods.unsimulated, *unknown))
    pods = replace(
        pods, sentinel_version=pod_files.parse_tag_version(sentinel.text("image", "tag"))
    )
    policy = replica.last("podManagementPolicy")
    if (
        policy
        and policy.value == "Parallel"
        and not is_enabled(sentinel.at("persistence", "enabled"))
    ):
        pods = replace(pods, parallel_start=policy)
    yield from pod_files.redis_files(
        pods, [*common, *parse_redis_lines(replica.last("configuration"))]
    )
    options = {
        "quorum": sentinel.last("quorum") or 2,
        "down-after-milliseconds": sentinel.last("downAfterMilliseconds") or 60000,
        "failover-timeout": sentinel.last("failoverTimeout") or 180000,
    }
    master_name = sentinel.text(f"{first}Set") or f"my{first}"
    hostnames = _bitnami_hostname_lines(values)
    yield from pod_files.sentinel_files(pods, pods.pods[0], master_name, options, hostnames)


def _bitnami_hostname_lines(values: Directive) -> Iterator[Directive]:
    """Yield the options with which Sentinel uses the pods' names (``scripts-configmap.yaml``)."""
    switch = values.last("useHostnames")
    if switch is not None and not is_enabled(switch):
        return
    mark = (switch or values.section("sentinel")).mark
    for option in ("resolve-hostnames", "announce-hostnames"):
        if f"sentinel {option} no" not in values.text("sentinel", "configuration"):
            yield directive(mark, "sentinel", option, "yes")


def _bitnami_redis_cluster_files(values: Directive, release: str) -> Iterator[PodFile]:
    cluster, name = values.section("cluster"), _full_name(values, release, "redis-cluster")
    count, replicas = (
        pod_count(cluster.last("nodes"), 6),
        max(read_int(cluster.last("replicas"), 1), 0),
    )
    pods = replace(_bitnami_pods(name, values.section("redis"), "", count), mark=cluster.mark)
    pods = replace(pods, unsimulated=_describe_persistence(values))
    server = values.last("valkey") or values.section("redis")
    switch = server.last("useAOFPersistence") or directive(cluster.mark, "useAOFPersistence", "yes")
    appendonly = directive(switch.mark, "appendonly", "yes" if is_enabled(switch) else "no")
    settings = [*parse_redis_lines(server.last("configmap")), appendonly]
    masters = max(count // (replicas + 1), 1)
    yield from pod_files.redis_cluster_files(pods, masters, dict.fromkeys(pods.pods, settings))


def _redis_ha_files(values: Directive, release: str) -> Iterator[PodFile]:
    """Yield the files of the ``redis-ha`` chart, whose master rejects writes without a replica."""
    mark, hard = values.mark, values.last("hardAntiAffinity")
    servers = replace(
        values, inside=tuple(entry for entry in values.inside if entry.words[0] != "haproxy")
    )
    pods = numbered_pod_set(
        "redis", f"{_full_name(values, release, 'redis-ha')}-server", servers, "replicas", 3
    )
    spread = values.at("topologySpreadConstraints", "enabled")
    volume = values.at("persistentVolume", "enabled")
    pods = replace(
        pods,
        name_pattern=rf"(?:.+-)?{pods.name_pattern}",
        spread=(
            (NODE, "required" if hard is None or is_enabled(hard) else "preferred"),
            *(pods.spread if spread is None or is_enabled(spread) else ()),
        ),
        remedy="hardAntiAffinity: true",
        hands_over="plain",
        budget=values.last("podDisruptionBudget"),
        guesses=(_NO_HAPROXY,) if is_enabled(values.at("haproxy", "enabled")) else (),
        unsimulated=(
            *unknown_keys(values, _REDIS_HA_KEYS),
            *enabled_paths(values, *_REDIS_HA_UNREAD),
            *(() if volume is None or is_enabled(volume) else (_VOLATILE,)),
        ),
    )
    defaults = {"min-replicas-to-write": "1", "min-replicas-max-lag": "5", "save": "900 1"}
    server = {key: directive(mark, key, value) for key, value in defaults.items()}
    server |= {line.words[0]: line for line in values.section("redis", "config").inside}
    texts = (
        directive(entry.mark, key, f"{key} " + (entry.value or '""'))
        for key, entry in server.items()
    )
    yield from pod_files.redis_files(pods, parse_redis_lines(*texts))
    config = values.section("sentinel", "config")
    options = {
        "quorum": values.at("sentinel", "quorum") or 2,
        "down-after-milliseconds": config.last("down-after-milliseconds") or 10000,
        "failover-timeout": config.last("failover-timeout") or 180000,
    }
    master_name = values.text("redis", "masterGroupName") or "mymaster"
    yield from pod_files.sentinel_files(pods, pods.pods[0], master_name, options)


def _cloudnative_pg_files(values: Directive, release: str) -> Iterator[PodFile]:
    """Yield the resources of the ``cluster`` chart, which forwards only some keys to ``spec``."""
    cluster = values.section("cluster")
    mark = cluster.mark
    forwarded = [line for line in cluster.inside if re.fullmatch(_CLUSTER_KEYS, line.words[0])]
    defaults = directive(mark, "instances", 3), directive(mark, "primaryUpdateMethod", "switchover")
    zones = directive(mark, "topologyKey", ZONE)
    affinity = directive(mark, "affinity", inside=(zones, *cluster.inside_of("affinity")))
    spec = directive(mark, "spec", inside=(*defaults, *forwarded, affinity))
    metadata = directive(mark, "metadata", inside=cluster.each("annotations"))
    resource = directive(mark, inside=[metadata, spec])
    for file in cloudnative_pg_files(resource, spec, _full_name(values, release, "cluster")):
        assert file.pod_set is not None
        dropped = tuple(
            line
            for line in cluster.inside
            if not re.fullmatch(f"{_CLUSTER_KEYS}|{_OTHER_CLUSTER_KEYS}", line.words[0])
        )
        unsimulated = file.pod_set.unsimulated
        if values.text("mode") == "replica":
            unsimulated += ("mode: replica, which accepts no writes",)
        yield file._replace(pod_set=replace(file.pod_set, dropped=dropped, unsimulated=unsimulated))
    for entry in values.each("poolers"):
        if entry.inside:
            yield pooler_file(entry, "instances", 1)


def _bitnami_galera_files(values: Directive, release: str) -> Iterator[PodFile]:
    pods = _bitnami_pods(_full_name(values, release, "mariadb-galera"), values, "replicaCount", 3)
    unknown = unknown_keys(values, r"replicaCount|galera|db|rootUser|mariadbConfiguration")
    pods = replace(pods, store="mysql", unsimulated=(*pods.unsimulated, *unknown))
    return mysql_operators.galera_files(pods, values.last("mariadbConfiguration"))


def _refuse_repmgr(values: Directive, release: str) -> Iterator[PodFile]:
    raise values.mark.error(
        "repmgr and Pgpool are not simulated. With a single Pgpool pod (replicaCount), the loss of "
        "its node stops all writes for 6 min, even with repmgr"
    )


def _bitnami_mysql_files(values: Directive, release: str) -> Iterator[PodFile]:
    """Yield the files of a primary and its replicas. The ``mariadb`` chart has the same values."""
    name, primary = _full_name(values, release, "mysql"), values.section("primary")
    first = _bitnami_pods(f"{name}-primary", primary, "", 1)
    replicas = _bitnami_pods(f"{name}-secondary", values.section("secondary"), "replicaCount", 1)
    pods = replace(
        replicas,
        store="mysql",
        pods=(*first.pods, *replicas.pods),
        scale_up_setting="",
        unsimulated=first.unsimulated or replicas.unsimulated,
        budget=None,
    )
    yield next(pod_files.mysql_files(pods, primary.last("configuration")))
    options, source_option = values.at("secondary", "configuration"), f"master-host={first.pods[0]}"
    yield from [*pod_files.mysql_files(pods, options, source_option)][1:]


def _refuse_without_failover(values: Directive, release: str) -> Iterator[PodFile]:
    raise values.mark.error(
        "this chart has no automatic failover: if the primary's node or zone is lost, "
        "writes fail until the primary is back or an operator intervenes"
    )


_BY_NAME: Final[dict[str, Chart]] = {
    "redis": _bitnami_redis_files,
    "valkey": _bitnami_redis_files,
    "redis-cluster": _bitnami_redis_cluster_files,
    "redis-ha": _redis_ha_files,
    "postgresql-ha": _refuse_repmgr,
    "mariadb-galera": _bitnami_galera_files,
}


def _detect_chart(values: Directive) -> Chart | None:
    """Detect the chart that these values belong to. A subchart's values are under its name."""
    name, keys = "".join(values.words[:1]), {line.words[0] for line in values.inside}
    cluster = {line.words[0] for line in values.inside_of("cluster")}
    login = {line.words[0] for line in values.inside_of("auth")} & {"database", "postgresPassword"}
    is_sql = login or keys & {"readReplicas", "secondary"} or re.match("postgres|mysql|maria", name)
    is_bitnami = values.values("architecture") in (("replication",), ("standalone",))
    is_redis = {"master", "replica", "sentinel"} & keys or name in ("redis", "valkey")
    evidence: dict[Chart, object] = {
        _cloudnative_pg_files: cluster & {"instances", "postgresql"},
        _refuse_repmgr: "pgpool" in keys,
        _bitnami_galera_files: name == "mariadb-galera"
        or values.at("galera", "mariabackup")
        or {"galera", "rootUser"} <= keys,
        # An application's settings list the nodes; the chart counts them.
        _bitnami_redis_cluster_files: values.text("cluster", "nodes").isdecimal()
        or (cluster - {"nodes"} and "redis" in keys),
        _bitnami_mysql_files: values.text("architecture") == "replication"
        and (
            "secondary" in keys
            or re.match("mysql|maria", name)
            or values.at("auth", "rootPassword")
        ),
        _refuse_without_failover: is_sql and is_bitnami,
        _redis_ha_files: name == "redis-ha"
        or "hardAntiAffinity" in keys
        or values.at("redis", "masterGroupName")
        or ("replicas" in keys and values.at("sentinel", "config")),
        _bitnami_redis_files: values.at("sentinel", "enabled")
        or values.at("replica", "replicaCount")
        or (is_bitnami and (is_redis or values.values("architecture") == ("replication",))),
    }
    return next((chart for chart, is_evident in evidence.items() if is_evident), None)


def find_charts(values: Directive, name: str = "") -> Iterator[tuple[Chart, Directive]]:
    """Yield each known Helm chart with its values; ``name`` is the chart's name, if given."""
    if (enabled := values.last("enabled")) is not None and not is_enabled(enabled):
        return
    if chart := _detect_chart(values) or _BY_NAME.get(name):
        yield chart, values
        return
    for line in values.inside:
        yield from find_charts(line)


def read_release_charts(resource: Directive) -> Iterator[tuple[str, Directive]]:
    """Yield the charts and values of a Flux HelmRelease, a HelmChart or an Argo CD Application."""
    spec = resource.section("spec")
    for source in (spec, *spec.each("source"), *spec.each("sources")):
        chart = source.text("chart", "spec", "chart") or source.text("chart")
        helm = source.last("helm") or source
        values = next(
            filter(None, map(helm.last, ("valuesObject", "valuesContent", "values"))), None
        )
        if values is not None and values.value:
            texts = read_documents(values.value, values.mark.source, values.mark.line)
            values = next(iter(texts), None)
        files = [
            root for name in helm.values("valueFiles") for root in _read_values_file(name, helm)
        ]
        if files:
            values = reduce(overlay_settings, [*files, *filter(None, [values])])
        if chart or values is not None:
            yield chart.rpartition("/")[2], values or directive(source.mark)


def _read_values_file(name: str, section: Directive) -> list[Directive]:
    """Read a ``$values/path`` file of Argo CD, whose path is relative to the repository root."""
    directories = (
        Path(section.mark.source).parents if name.startswith("$") and ".." not in name else ()
    )
    files = (directory / name.partition("/")[2] for directory in directories)
    file = str(next(filter(Path.is_file, files), ""))
    return read_documents(read_text_or_empty(file), file)[:1]
