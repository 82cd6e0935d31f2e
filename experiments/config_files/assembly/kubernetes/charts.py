"""Translate the values of well-known Helm charts into the configuration files of their pods.

Sources: ``values.yaml`` and the scripts of ``redis`` 23.1, ``valkey``, ``redis-cluster``, ``mysql``
and ``mariadb-galera`` in bitnami/charts, of ``redis-ha`` 4.39 in DandyDeveloper/charts, and of
``cluster`` 0.8 in cloudnative-pg/charts.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import reduce
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.kubernetes import mysql_operators, pod_files
from sengu.experiments.config_files.assembly.kubernetes.chart_versions import ChartRelease
from sengu.experiments.config_files.assembly.kubernetes.operators import (
    cloudnative_pg_files,
    pooler_file,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_files import (
    PodFile,
    directive,
    numbered_pod_set,
    parse_redis_lines,
    pod_count,
)
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive, overlay_settings
from sengu.experiments.config_files.base.formats.mappings import read_documents
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.kubernetes.pods import (
    NODE,
    PREFERS_NODES,
    ZONE,
    PodSet,
    Spread,
    enabled_paths,
    pod_names,
    unknown_keys,
)
from sengu.models.base.spec.sourced import as_name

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
    "redis.customConfig",
    "redis.customCommand",
    "redis.customArgs",
    "redis.disableCommands",
    "sentinel.customConfig",
    "sentinel.customCommand",
    "sentinel.customArgs",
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
    if override := values.text("fullnameOverride"):
        return as_name(override)
    if chart in release:
        return as_name(release)
    return as_name(f"{release}-{chart}" if release else chart)


def _name_pattern(name: str) -> str:
    """Return the pattern of a `_full_name` in a cluster.

    If the release is unknown, ``name`` is only the chart's. The release then precedes it, or
    replaces it if it contains it.
    """
    if name in _BY_NAME:
        return f"[a-z0-9-]*{re.escape(name)}[a-z0-9-]*"
    return f"(?:.+-)?{re.escape(name)}"


def _bitnami_pods(name: str, section: Directive, key: str, default: int) -> PodSet:
    """Return a set of Bitnami pods. A custom ``affinity`` replaces the preset."""
    pods = numbered_pod_set("redis", name, section, key, default)

    anti_affinity: Spread = ()
    if not section.inside_of("affinity"):
        preset = section.last("podAntiAffinityPreset")
        if preset is None or preset.value == "soft":
            anti_affinity = PREFERS_NODES
        elif preset.value == "hard":
            anti_affinity = ((NODE, "required"),)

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
    if any(_is_disabled(section.at("persistence", "enabled")) for section in sections):
        return (_VOLATILE,)
    return ()


def _is_disabled(switch: Directive | None) -> bool:
    """Return whether a switch is present and off."""
    return switch is not None and not is_enabled(switch)


def _bitnami_redis_files(values: Directive, release: str) -> Iterator[PodFile]:
    """Yield the files of the ``redis`` or ``valkey`` chart, with or without Sentinel."""
    is_valkey = values.last("primary") is not None
    first = "primary" if is_valkey else "master"
    name = _full_name(values, release, "valkey" if is_valkey else "redis")
    replica = values.section("replica")
    sentinel = values.section("sentinel")

    defaults = directive(values.mark, "commonConfiguration", 'appendonly yes\nsave ""')
    common = parse_redis_lines(values.last("commonConfiguration") or defaults)

    sections = (values, values.section(first), replica, sentinel)
    unknown = [*unknown_keys(section, _BITNAMI_KEYS) for section in sections]
    unknown += enabled_paths(values, "sentinel.persistence.enabled", "sentinel.configuration")

    is_standalone = values.values("architecture") == ("standalone",)
    if is_standalone or not is_enabled(sentinel.last("enabled")):
        master = _bitnami_pods(f"{name}-{first}", values.section(first), "count", 1)
        servers = [values.section(first)] if is_standalone else [values.section(first), replica]
        others = 0 if is_standalone else min(read_int(replica.last("replicaCount"), 3), 99)
        pods = replace(
            master,
            pods=(master.pods[0], *pod_names(f"{name}-replicas", others)),
            name_pattern=rf"{_name_pattern(name)}-(?:{first}|replicas)-\d+",
            scale_up_setting="architecture: replication, with sentinel.enabled: true",
            budget=None,
            unsimulated=(*_describe_persistence(*servers), *unknown),
        )
        settings = common + parse_redis_lines(values.at(first, "configuration"))
        yield from pod_files.redis_files(pods, settings)
        return

    pods = _bitnami_pods(f"{name}-node", replica, "replicaCount", 3)
    pods = replace(
        pods,
        name_pattern=rf"{_name_pattern(name)}-node-\d+",
        hands_over="safely",
        asks_sentinel="each start",  # start-node.sh
        unsimulated=(*pods.unsimulated, *unknown),
        sentinel_version=pod_files.parse_tag_version(sentinel.text("image", "tag")),
    )
    policy = replica.last("podManagementPolicy")
    starts_in_parallel = policy and policy.value == "Parallel"
    if starts_in_parallel and not is_enabled(sentinel.at("persistence", "enabled")):
        pods = replace(pods, parallel_start=policy)

    settings = common + parse_redis_lines(replica.last("configuration"))
    yield from pod_files.redis_files(pods, settings)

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
    if _is_disabled(switch):
        return

    mark = (switch or values.section("sentinel")).mark
    for option in ("resolve-hostnames", "announce-hostnames"):
        if f"sentinel {option} no" not in values.text("sentinel", "configuration"):
            yield directive(mark, "sentinel", option, "yes")


def _bitnami_redis_cluster_files(values: Directive, release: str) -> Iterator[PodFile]:
    name = _full_name(values, release, "redis-cluster")
    cluster = values.section("cluster")
    count = pod_count(cluster.last("nodes"), 6)
    replicas = max(read_int(cluster.last("replicas"), 1), 0)
    pods = _bitnami_pods(name, values.section("redis"), key="", default=count)
    pods = replace(pods, mark=cluster.mark, unsimulated=_describe_persistence(values))

    server = values.last("valkey") or values.section("redis")
    switch = server.last("useAOFPersistence") or directive(cluster.mark, "useAOFPersistence", "yes")
    appendonly = directive(switch.mark, "appendonly", "yes" if is_enabled(switch) else "no")
    settings = [*parse_redis_lines(server.last("configmap")), appendonly]

    masters = max(count // (replicas + 1), 1)
    yield from pod_files.redis_cluster_files(pods, masters, dict.fromkeys(pods.pods, settings))


def _redis_ha_pods(values: Directive, release: str) -> PodSet:
    name = _full_name(values, release, "redis-ha")
    without_haproxy = tuple(entry for entry in values.inside if entry.words[0] != "haproxy")
    servers = replace(values, inside=without_haproxy)
    pods = numbered_pod_set("redis", f"{name}-server", servers, "replicas", 3)

    is_soft = _is_disabled(values.last("hardAntiAffinity"))
    spread: Spread = ((NODE, "preferred" if is_soft else "required"),)
    if not _is_disabled(values.at("topologySpreadConstraints", "enabled")):
        spread += pods.spread

    unsimulated = list(unknown_keys(values, _REDIS_HA_KEYS))
    unsimulated += enabled_paths(values, *_REDIS_HA_UNREAD)
    if _is_disabled(values.at("persistentVolume", "enabled")):
        unsimulated.append(_VOLATILE)

    return replace(
        pods,
        name_pattern=rf"{_name_pattern(name)}-server-\d+",
        spread=spread,
        remedy="hardAntiAffinity: true",
        hands_over="plain",
        asks_sentinel="each pod",  # config-init.sh, in an init container
        service_roles=("announce", "server"),  # redis-ha-announce-service.yaml
        budget=values.last("podDisruptionBudget"),
        guesses=(_NO_HAPROXY,) if is_enabled(values.at("haproxy", "enabled")) else (),
        unsimulated=tuple(unsimulated),
    )


def _redis_ha_files(values: Directive, release: str) -> Iterator[PodFile]:
    """Yield the files of the ``redis-ha`` chart, whose master rejects writes without a replica."""
    pods = _redis_ha_pods(values, release)

    defaults = {"min-replicas-to-write": "1", "min-replicas-max-lag": "5", "save": "900 1"}
    server = {key: directive(values.mark, key, value) for key, value in defaults.items()}
    server |= {line.words[0]: line for line in values.section("redis", "config").inside}
    texts = []
    for key, entry in server.items():
        value = entry.value or '""'
        texts.append(directive(entry.mark, key, f"{key} {value}"))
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

    known_keys = f"{_CLUSTER_KEYS}|{_OTHER_CLUSTER_KEYS}"
    dropped = tuple(line for line in cluster.inside if not re.fullmatch(known_keys, line.words[0]))
    for file in cloudnative_pg_files(resource, spec, _full_name(values, release, "cluster")):
        assert file.pod_set is not None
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
    name = _full_name(values, release, "mysql")
    primary = values.section("primary")
    first = _bitnami_pods(f"{name}-primary", primary, key="", default=1)
    replicas = _bitnami_pods(f"{name}-secondary", values.section("secondary"), "replicaCount", 1)
    pods = replace(
        replicas,
        store="mysql",
        pods=(*first.pods, *replicas.pods),
        name_pattern=rf"{_name_pattern(name)}-(?:primary|secondary)-\d+",
        scale_up_setting="",
        unsimulated=first.unsimulated or replicas.unsimulated,
        budget=None,
    )

    yield next(pod_files.mysql_files(pods, primary.last("configuration")))

    options = values.at("secondary", "configuration")
    _, *replica_files = pod_files.mysql_files(pods, options, f"master-host={first.pods[0]}")
    yield from replica_files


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
    name = values.words[0] if values.words else ""
    keys = {line.words[0] for line in values.inside}
    cluster_keys = {line.words[0] for line in values.inside_of("cluster")}
    if cluster_keys & {"instances", "postgresql"}:
        return _cloudnative_pg_files
    if "pgpool" in keys:
        return _refuse_repmgr

    has_galera_keys = values.at("galera", "mariabackup") or {"galera", "rootUser"} <= keys
    if name == "mariadb-galera" or has_galera_keys:
        return _bitnami_galera_files

    # An application's settings list the nodes; the chart counts them.
    counts_nodes = values.text("cluster", "nodes").isdecimal()
    if counts_nodes or (cluster_keys - {"nodes"} and "redis" in keys):
        return _bitnami_redis_cluster_files

    has_mysql_keys = "secondary" in keys or values.at("auth", "rootPassword")
    is_mysql = has_mysql_keys or re.match("mysql|maria", name)
    if is_mysql and values.text("architecture") == "replication":
        return _bitnami_mysql_files

    is_replicated = values.values("architecture") == ("replication",)
    is_standalone = values.values("architecture") == ("standalone",)
    login = {line.words[0] for line in values.inside_of("auth")} & {"database", "postgresPassword"}
    is_sql = login or keys & {"readReplicas", "secondary"} or re.match("postgres|mysql|maria", name)
    if is_sql and (is_replicated or is_standalone):
        return _refuse_without_failover

    has_redis_ha_keys = "hardAntiAffinity" in keys or values.at("redis", "masterGroupName")
    has_sentinel_config = "replicas" in keys and values.at("sentinel", "config")
    if name == "redis-ha" or has_redis_ha_keys or has_sentinel_config:
        return _redis_ha_files

    has_bitnami_keys = values.at("sentinel", "enabled") or values.at("replica", "replicaCount")
    is_redis = {"master", "replica", "sentinel"} & keys or name in ("redis", "valkey")
    if has_bitnami_keys or is_replicated or (is_standalone and is_redis):
        return _bitnami_redis_files
    return None


def find_charts(values: Directive, name: str = "") -> Iterator[tuple[Chart, Directive]]:
    """Yield each known Helm chart with its values; ``name`` is the chart's name, if given."""
    if _is_disabled(values.last("enabled")):
        return
    if chart := _detect_chart(values) or _BY_NAME.get(name):
        yield chart, values
        return

    for line in values.inside:
        yield from find_charts(line)


def read_release_charts(resource: Directive) -> Iterator[tuple[ChartRelease, Directive]]:
    """Yield the charts and values of a Flux HelmRelease, a HelmChart or an Argo CD Application."""
    spec = resource.section("spec")
    for source in (spec, *spec.each("source"), *spec.each("sources")):
        chart = source.text("chart", "spec", "chart") or source.text("chart")
        helm = source.last("helm") or source
        values = helm.last("valuesObject") or helm.last("valuesContent") or helm.last("values")
        if values is not None and values.value:
            texts = read_documents(values.value, values.mark.source, values.mark.line)
            values = next(iter(texts), None)

        layers = []
        for name in helm.values("valueFiles"):
            layers += _read_values_file(name, helm)
        if values is not None:
            layers.append(values)
        if layers:
            values = reduce(overlay_settings, layers)

        if chart or values is not None:
            version = source.text("chart", "spec", "version") or source.text("version")
            name = chart.rpartition("/")[2]
            release = ChartRelease(name, version or source.text("targetRevision"))
            yield release, values or directive(source.mark)


def _read_values_file(name: str, section: Directive) -> list[Directive]:
    """Read a ``$values/path`` file of Argo CD, whose path is relative to the repository root."""
    file = ""
    if name.startswith("$") and ".." not in name:
        relative_path = name.partition("/")[2]
        for directory in Path(section.mark.source).parents:
            if (directory / relative_path).is_file():
                file = str(directory / relative_path)
                break
    return read_documents(read_text_or_empty(file), file)[:1]
