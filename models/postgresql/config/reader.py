"""Read ``postgresql.conf``, for streaming replication without a failover manager.

If Patroni or a Kubernetes operator manages PostgreSQL, that manager's files are used instead.
Source: "Parameter Interaction via the Configuration File" and "Setting Up a Standby Server" in the
manual.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.addresses import Address
from sengu.models.base.files.chains import describe_chain
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.lines import numbered_lines
from sengu.models.base.files.groups import Group
from sengu.models.base.files.hosts import host_aliases
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.servers import Roster, Server
from sengu.models.base.files.sourced import Sourced

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.inventory import Inventory

SERVER: Final = Options(
    "postgresql.PostgresqlSpec",
    separator="_",
    exclude=("wal_per_write", "primary"),
)

_SETTING: Final = re.compile(r"([\w.]+)\s*=?\s*(?:'((?:[^']|'')*)'|([^\s#]*))")
_MANAGERS: Final = ("patroni", "cloudnative-pg")


def _read(text: str, name: str) -> Directive:
    matches = ((mark, _SETTING.match(line)) for mark, line in numbered_lines(text, name))
    lines = (
        Directive((match[1].lower(), (match[2] or match[3] or "").replace("''", "'")), mark)
        for mark, match in matches
        if match
    )
    return Directive((), Mark(name, 1, 1), tuple(lines))


def primary_conninfo(config: Config) -> dict[str, str]:
    """Return the keywords of ``primary_conninfo``; empty in a primary's data directory.

    A promotion leaves the line in place, but removes ``standby.signal``.
    """
    line, file = config.root.last("primary_conninfo"), Path(config.name)
    is_data_directory = (file.parent / "PG_VERSION").exists()
    if line is None or (is_data_directory and not (file.parent / "standby.signal").exists()):
        return {}
    words = re.findall(r"(\w+)\s*=\s*('[^']*'|\S+)", line.value)
    return {key: value.strip("'") for key, value in words}


def _unmanaged_files(deployment: Deployment) -> list[Config]:
    managed = any(config.program.block in _MANAGERS for config in deployment.configs)
    return [] if managed else deployment.of(POSTGRESQL_FILES)


def _locate(inventory: Inventory) -> None:
    """Add the primary, then the replicas, delayed ones last."""
    files = _unmanaged_files(inventory.deployment)
    if not files:
        return
    signalled = [file for file in files if Path(file.name).with_name("standby.signal").exists()]
    standbys = [config for config in signalled or files if "host" in primary_conninfo(config)]
    if not standbys:
        reason = (
            "this file does not show the replication topology; add a replica's postgresql.auto.conf"
        )
        raise files[0].root.mark.error(reason)
    lines = [line for config in standbys if (line := config.root.last("primary_conninfo"))]
    primary = Server(host_aliases([_choose_primary(inventory, standbys)]), lines[:1], first=True)
    replicas = (
        Server(host_aliases((), _get_host(inventory, file)), [line], first=False)
        for file, line in zip(standbys, lines, strict=True)
    )
    servers = Roster(inventory, [primary, *replicas])
    for listed in inventory.before("postgresql"):
        if servers.contains_any(backends := [*listed]):
            servers.add(backends)
    first, *others = servers.members("db")
    delayed = {
        inventory.machine(host_aliases((), _get_host(inventory, config)))
        for config in files
        if _is_delayed(config)
    }
    others.sort(key=lambda member: member.host in delayed)
    inventory.add(
        Group("postgresql", [first, *others], "postgresql", origin=inventory.origin(*lines))
    )


def _choose_primary(inventory: Inventory, standbys: Sequence[Config]) -> str:
    """Return the most followed host, if possible not a replica; report those who follow others."""

    def is_among(host: str, others: Sequence[str]) -> bool:
        return any(host == other or inventory.machines.same(host, other) for other in others)

    upstreams = [primary_conninfo(config)["host"].split(",") for config in standbys]
    replicas = [host for config in standbys for host in _get_host(inventory, config)]
    followed = [hosts[0] for hosts in upstreams]
    roots = [host for host in followed if not is_among(host, replicas)]
    primary = max(roots or followed, key=followed.count)
    for config, hosts in zip(standbys, upstreams, strict=True):
        if not is_among(primary, [*hosts, *_get_host(inventory, config)]):
            line = config.root.section("primary_conninfo")
            inventory.uncertain.append(describe_chain(inventory, line))
            break
    return primary


def _add(draft: Draft) -> None:
    """Add the servers, and an operator who promotes a replica."""
    files = _unmanaged_files(draft.deployment)
    if not files:
        return
    group = draft.groups["postgresql", "postgresql"]
    primary, *replicas = group.hosts
    block = {"primary": Sourced(primary, group.origin), "replicas": Sourced(replicas, group.origin)}
    draft.blocks["postgresql"] = {"postgresql": block}
    draft.stores["postgresql"] = {"resolver": "hosts"}
    draft.add_operator("postgresql", "patroni")
    sync_lines = (config.root.last("synchronous_standby_names") for config in files)
    if line := next((candidate for candidate in sync_lines if candidate and candidate.value), None):
        draft.origin(line)
        draft.doubts.append(
            f"{draft.place(line)}: commits wait for a synchronous standby, which is not simulated "
            "without Patroni. Clear synchronous_standby_names before the last such standby stops"
        )


def _get_host(inventory: Inventory, config: Config) -> tuple[str, ...]:
    return inventory.deployment.host_in(config.name.replace("/var/lib/", "/etc/"))


def _is_delayed(config: Config) -> bool:
    line = config.root.last("recovery_min_apply_delay")
    return line is not None and line.value != "0"


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in _unmanaged_files(deployment):
        yield Address("", primary_conninfo(config).get("port", "5432"))


POSTGRESQL_FILES: Final = ConfiguredProgram(
    "PostgreSQL",
    _read,
    re.compile(
        r"^[ \t]*(primary_conninfo|synchronous_standby_names|recovery_min_apply_delay)"
        r"[ \t]*=[ \t]*'?[\w\"*]",
        re.MULTILINE,
    ),
    known_options=KnownOptions("postgresql/config"),
    block="postgresql",
    locate=_locate,
    add=_add,
    store="postgresql",
    listens=_listen_addresses,
)
