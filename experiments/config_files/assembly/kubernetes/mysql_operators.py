"""Translate the resources of MySQL operators into the configuration files of their pods.

Sources: ``pxc_types.go``, ``haproxy-global.cfg`` and ``haproxy_add_pxc_nodes.sh`` of
percona/percona-xtradb-cluster-operator; ``crd.yaml`` and ``cluster_controller.py`` of
mysql/mysql-operator; ``docs/HA.md`` and the API reference of mariadb-operator.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.kubernetes import pod_files
from sengu.experiments.config_files.assembly.kubernetes.pod_files import (
    PodFile,
    numbered_pod_set,
    proxy_files,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.kubernetes.pods import (
    NODE,
    PodSet,
    pod_names,
    unknown_keys,
)
from sengu.experiments.config_files.programs.mysql_router.reader import ROUTER_FILES
from sengu.experiments.config_files.programs.proxysql.reader import PROXYSQL_FILES

_HAPROXY: Final = (
    "defaults\nmode tcp\nretries 10\ntimeout client 28800s\ntimeout connect 100500\n"
    "timeout server 28800s\nlisten galera-nodes\nbind *:3306\noption external-check\n"
    "external-check command haproxy_check_pxc.sh\ndefault-server check inter 10000 rise 1 fall 2\n"
)
_RECOVERY: Final = (
    "that the operator does not restart the cluster after all its pods have stopped",
)
_HARMLESS: Final = (
    r"pxc|haproxy|proxysql|crVersion|\w*[uU]nsafe\w+|size|configuration|backup\w*|pmm|logcollector"
    r"|upgradeOptions|expose|instances|router|version|mycnf|myCnf|podSpec|tls\w+|datadir\w+"
    r"|replicas|galera|username|database|\w+Service|\w*[cC]onnection|podDisruptionBudget"
)
"""Keys that are read here or do not affect failover; any other key is reported."""


def galera_files(pods: PodSet, options: Directive | None, *defaults: str) -> Iterator[PodFile]:
    """Yield each Galera node's option file, with the member list and the user's ``options``."""
    members = f"wsrep_cluster_address=gcomm://{','.join(pods.pods)}"
    return pod_files.mysql_files(pods, options, "wsrep_on=ON", members, *defaults)


def percona_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a Percona XtraDB Cluster.

    The cluster has 3 or 5 nodes unless unsafe sizes are allowed. HAProxy sends writes to pod 0.
    """
    pxc = spec.section("pxc")
    pods = numbered_pod_set("mysql", f"{name}-pxc", pxc, "size", 3)
    unsafe_switches = (spec.last("allowUnsafeConfigurations"), spec.at("unsafeFlags", "pxcSize"))
    if not any(is_enabled(switch) for switch in unsafe_switches):
        safe_size = 3 if len(pods.pods) < 4 else 5
        pods = replace(pods, pods=pod_names(pods.group, safe_size))

    key = pxc.text("affinity", "antiAffinityTopologyKey") or NODE
    if key != "none" and not pxc.at("affinity", "advanced"):
        pods = replace(pods, spread=(*pods.spread, (key, "required")))

    unsimulated = [*unknown_keys(spec, _HARMLESS), *unknown_keys(pxc, _HARMLESS)]
    for proxy in ("haproxy", "proxysql"):
        if spec.at(proxy, "configuration"):
            unsimulated.append(f"{proxy}.configuration")
    pods = replace(pods, unsimulated=tuple(unsimulated), guesses=_RECOVERY)

    yield from galera_files(pods, pxc.last("configuration"))
    yield from _percona_proxy_files(spec, name, pods)


def _percona_proxy_files(spec: Directive, name: str, pods: PodSet) -> Iterator[PodFile]:
    haproxy = spec.section("haproxy")
    proxysql = spec.section("proxysql")

    first, *backups = pods.pods
    if is_enabled(haproxy.last("enabled")):
        servers = "".join(f"server {pod} {pod}:3306 backup\n" for pod in reversed(backups))
        text = f"{_HAPROXY}server {first} {first}:3306 on-marked-up shutdown-backup-sessions\n"
        yield from proxy_files(HAPROXY_FILES, text + servers, f"{name}-haproxy", haproxy, "size")
    elif is_enabled(proxysql.last("enabled")):
        servers = ",".join(f'{{address="{pod}"}}' for pod in pods.pods)
        text = f"mysql_servers=({servers})"
        yield from proxy_files(PROXYSQL_FILES, text, f"{name}-proxysql", proxysql, "size")


def innodb_cluster_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of an InnoDB Cluster.

    Expelled members shut down. MySQL Shell sets the remaining options.
    """
    servers = replace(spec, inside=tuple(line for line in spec.inside if line.words != ("router",)))
    pods = numbered_pod_set("mysql", name, servers, "instances", 1)
    pods = replace(pods, unsimulated=unknown_keys(spec, _HARMLESS), guesses=_RECOVERY)

    seeds = ",".join(f"{pod}:3306" for pod in pods.pods)
    defaults = (
        f"group_replication_group_seeds={seeds}",
        "group_replication_exit_state_action=ABORT_SERVER",
        "super_read_only=${SHELL}",
    )
    yield from pod_files.mysql_files(pods, spec.last("mycnf"), *defaults)

    router = spec.section("router")
    if router.text("instances") != "0":
        text = "[metadata_cache:group]"
        yield from proxy_files(ROUTER_FILES, text, f"{name}-router", router, "instances")


def mariadb_files(resource: Directive, spec: Directive, name: str) -> Iterator[PodFile]:
    """Yield the files of a mariadb-operator resource. Only Galera mode is simulated."""
    if not is_enabled(spec.at("galera", "enabled")):
        raise spec.mark.error("mariadb-operator is simulated only with galera.enabled")

    pods = numbered_pod_set("mysql", name, spec, "replicas", 1)
    affinity = spec.section("affinity")
    if is_enabled(affinity.last("antiAffinityEnabled") or affinity.last("enableAntiAffinity")):
        pods = replace(pods, spread=(*pods.spread, (NODE, "required")))

    guess = "that clients try each Galera node (its primary Service and MaxScale are not simulated)"
    pods = replace(pods, unsimulated=unknown_keys(spec, _HARMLESS), guesses=(guess, *_RECOVERY))

    option_lines = spec.section("galera").inside_of("providerOptions")
    options = ";".join("=".join(line.words) for line in option_lines)
    provider = [f'wsrep_provider_options="{options}"'] if options else []
    yield from galera_files(pods, spec.last("myCnf"), *provider)
