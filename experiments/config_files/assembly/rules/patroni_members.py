"""Lint rules for the members of a Patroni cluster: names, addresses and failover candidates."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import OTHER_GROUP, Breach, rule
from sengu.experiments.config_files.base.hosts import is_local
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.haproxy.reader import backends
from sengu.experiments.config_files.programs.patroni.reader import (
    PATRONI_FILES,
    dynamic_setting,
    format_setting_advice,
    has_nofailover,
)
from sengu.experiments.config_files.programs.patroni.standby_names import list_user_standby_names
from sengu.experiments.config_files.programs.postgresql.reader import list_standby_names
from sengu.experiments.config_files.programs.postgresql.standby_names import StandbyNames
from sengu.models.base.spec.sourced import as_name

_DOCS: Final = "https://patroni.readthedocs.io/en/latest"
_SYNCHRONOUS_REPLICATION: Final = (
    "https://www.postgresql.org/docs/current/warm-standby.html#SYNCHRONOUS-REPLICATION-HA"
)


def _iter_clusters(deployment: Deployment) -> Iterator[tuple[str, list[Config], int]]:
    """Yield the ``scope`` of each cluster, its files, and its number of servers."""
    files: dict[str, list[Config]] = {}
    for config in deployment.of(PATRONI_FILES):
        if scope := config.root.at("scope"):
            files.setdefault(scope.value, []).append(config)

    for name, configs in files.items():
        group_name = "postgresql" if is_placeholder(name) else as_name(name)
        # The inventory has only the first cluster.
        group = deployment.inventory.groups.get(("postgresql", group_name))
        server_count = len(group.known_hosts) if group else len(configs)
        yield name, configs, server_count


def _haproxy_write_servers(deployment: Deployment) -> list[str]:
    """Return the servers to which HAProxy routes writes, as they appear in its configuration."""
    for backend in backends(deployment):
        if backend.is_other_cluster:
            continue
        if backend.store == "postgresql" and backend.check.passes == "leader":
            return [" ".join(server.line.words[:4]) for server in backend.servers]
    return []


@rule(
    "error",
    "No replica is allowed to take over",
    happens="Patroni promotes no replica. If the primary fails, writes fail until it is back.",
    source=f"{_DOCS}/yaml_configuration.html#tags",
    effect="simulated",
)
def nobody_may_take_over(deployment: Deployment) -> Iterator[Breach]:
    """Find clusters in which at most one known server lacks ``nofailover``."""
    for scope, members, count in _iter_clusters(deployment):
        excluded = [config for config in members if has_nofailover(config)]
        candidate_count = count - len(excluded)
        if excluded and candidate_count < 2:
            tags = excluded[0].root.at("tags") or excluded[0].root
            tag = "nofailover: false" if tags.last("nofailover") else "failover_priority: 1"
            values = f"{scope}: {count} servers, {len(excluded)} with nofailover"
            yield Breach(tags.mark, values, tag)


@rule(
    "error",
    "Two servers of one cluster have the same name",
    happens="Patroni does not start on the second one, so the cluster has one replica fewer.",
    source=f"{_DOCS}/yaml_configuration.html#global-universal",
    prevents_start=True,
    effect="blocks failover",
)
def same_name(deployment: Deployment) -> Iterator[Breach]:
    """Find members with the same ``name`` but different addresses (``patroni/__main__.py``)."""
    for _, members, _ in _iter_clusters(deployment):
        addresses: dict[tuple[str, str], str] = {}
        for config in members:
            name = config.root.at("name")
            address = config.root.at("postgresql", "connect_address")
            if name is None or address is None or is_placeholder(name.value + address.value):
                continue

            namespace = config.root.text("namespace").strip("/") or "service"
            first_address = addresses.setdefault((namespace, name.value), address.value)
            if first_address != address.value:
                values = f"{name.value} at {first_address} and at {address.value}"
                doubt = config.find_doubt(name) or config.find_doubt(config.root.at("scope"))
                yield Breach(name.mark, values, "another name for each server", unless=doubt)


@rule(
    "error",
    "A server advertises a loopback address",
    happens="Replicas connect to connect_address. With 127.0.0.1 they reach themselves, so "
    "they replicate nothing, and none can be promoted.",
    source=f"{_DOCS}/yaml_configuration.html#postgresql",
    effect="blocks failover",
)
def server_at_localhost(deployment: Deployment) -> Iterator[Breach]:
    """Find a loopback ``connect_address`` while HAProxy has servers on other hosts."""
    remote_servers = [words for words in _haproxy_write_servers(deployment) if not is_local(words)]
    if len(remote_servers) < 2:
        return

    files = deployment.of(PATRONI_FILES)
    remote_scopes = set()
    for config in files:
        host = config.root.text("postgresql", "connect_address")
        if host and not is_local(host):
            remote_scopes.add(config.root.text("scope"))

    for config in files:
        address = config.root.at("postgresql", "connect_address")
        if address is not None and is_local(address.value):
            values = f"connect_address {address.value}, but HAProxy lists servers on other hosts"
            instead = "the address by which other hosts reach this one"
            is_other_cluster = remote_scopes and config.root.text("scope") not in remote_scopes
            doubt = OTHER_GROUP if is_other_cluster else config.find_doubt(address)
            yield Breach(address.mark, values, instead, unless=doubt)


@rule(
    "warning",
    "The loss of the only replica stops all writes",
    happens="In strict mode, or with synchronous_standby_names, the primary waits until a replica "
    "has each write. With two servers, losing either one stops all writes.",
    source=f"{_DOCS}/replication_modes.html#synchronous-mode",
)
def strict_with_one_replica(deployment: Deployment) -> Iterator[Breach]:
    """Find ``synchronous_mode_strict`` with two servers, and standby names without a spare."""
    yield from _find_needed_standbys(deployment)

    for scope, members, count in _iter_clusters(deployment):
        if count != 2:
            continue

        for config in members:
            strict = dynamic_setting(deployment, config, "synchronous_mode_strict")
            if strict is not None and is_enabled(strict):
                values = f"{scope}: synchronous_mode_strict, 2 servers"
                instead = format_setting_advice(
                    deployment, config, "synchronous_mode_strict: false"
                )
                yield Breach(strict.mark, values, f"a third server, or {instead}")


def _find_needed_standbys(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``synchronous_standby_names`` that needs all its standbys, also without Patroni."""
    shared = [config for config in deployment.of(PATRONI_FILES) if not config.root.at("scope")]
    for _, members, count in _iter_clusters(deployment):
        settings = list_user_standby_names(deployment, [*members, *shared])
        instead = format_setting_advice(deployment, members[0], "synchronous_mode: true")
        yield from _report_standbys(settings, count, instead)

    settings = list_standby_names(deployment)
    if settings and not deployment.of(PATRONI_FILES):
        group = deployment.inventory.groups.get(("postgresql", "postgresql"))
        instead = "synchronous_standby_names = '' (a failover may then lose writes)"
        yield from _report_standbys(settings, len(group.hosts) if group else 0, instead)


def _report_standbys(settings: list[StandbyNames], servers: int, instead: str) -> Iterator[Breach]:
    for setting in settings:
        if setting.needs_every_standby(servers):
            yield Breach(
                setting.line.mark,
                f"synchronous_standby_names = {setting.line.value}: no standby to spare",
                f"one more standby that the setting names, or {instead}",
                source=_SYNCHRONOUS_REPLICATION,
                title="The loss of one replica stops all writes" if servers > 2 else "",
            )
