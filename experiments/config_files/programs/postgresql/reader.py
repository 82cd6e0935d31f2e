"""Read ``postgresql.conf``, for streaming replication without a failover manager.

If Patroni or a Kubernetes operator manages PostgreSQL, that manager's files are used instead.
Source: "Parameter Interaction via the Configuration File" and "Setting Up a Standby Server" in the
manual.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.addresses import Address
from sengu.experiments.config_files.base.chains import describe_chain
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Roster, Server
from sengu.experiments.config_files.programs.postgresql.standby_names import (
    StandbyNames,
    read_standby_names,
)
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

SERVER: Final = Options(
    "postgresql.PostgresqlSpec",
    separator="_",
    exclude=("wal_per_write", "primary"),
)

_SETTING: Final = re.compile(r"([\w.]+)\s*=?\s*(?:'((?:[^']|'')*)'|([^\s#]*))")
_MANAGERS: Final = ("patroni", "cloudnative-pg")


def _read(text: str, name: str) -> Directive:
    lines = []
    for mark, line in numbered_lines(text, name):
        match = _SETTING.match(line)
        if match is None:
            continue

        key, quoted, bare = match.groups(default="")
        value = (quoted or bare).replace("''", "'")
        lines.append(Directive((key.lower(), value), mark))

    return Directive((), Mark(name, 1, 1), tuple(lines))


def primary_conninfo(config: Config) -> dict[str, str]:
    """Return the keywords of ``primary_conninfo``; empty in a primary's data directory.

    A promotion leaves the line in place, but removes ``standby.signal``.
    """
    line = config.root.last("primary_conninfo")
    directory = Path(config.name).parent
    is_data_directory = (directory / "PG_VERSION").exists()
    is_primary = is_data_directory and not (directory / "standby.signal").exists()
    if line is None or is_primary:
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
    primary, *replicas = _collect_servers(inventory, standbys, lines).members("db")

    delayed = set()
    for config in files:
        if _is_delayed(config):
            aliases = host_aliases((), _get_host(inventory.deployment, config))
            delayed.add(inventory.machine(aliases))
    replicas.sort(key=lambda member: member.host in delayed)

    origin = inventory.origin(*lines)
    inventory.add(Group("postgresql", [primary, *replicas], name="postgresql", origin=origin))


def _collect_servers(
    inventory: Inventory, standbys: Sequence[Config], conninfo_lines: list[Directive]
) -> Roster:
    """Collect the primary, its standbys, and the servers that a proxy lists together with them."""
    primary = _choose_primary(inventory, standbys)
    servers = [Server(host_aliases([primary]), conninfo_lines[:1], first=True)]
    for config, line in zip(standbys, conninfo_lines, strict=True):
        aliases = host_aliases((), _get_host(inventory.deployment, config))
        servers.append(Server(aliases, [line], first=False))

    roster = Roster(inventory, servers)
    for listed in inventory.before("postgresql"):
        backends = list(listed)
        if roster.contains_any(backends):
            roster.add(backends)
    return roster


def _choose_primary(inventory: Inventory, standbys: Sequence[Config]) -> str:
    """Return the most followed host, if possible not a replica; report those who follow others."""

    def is_among(host: str, others: Sequence[str]) -> bool:
        return any(host == other or inventory.machines.same(host, other) for other in others)

    upstreams = [primary_conninfo(config)["host"].split(",") for config in standbys]
    replicas = [*_get_host(inventory.deployment, config) for config in standbys]
    followed = [hosts[0] for hosts in upstreams]
    roots = [host for host in followed if not is_among(host, replicas)]
    primary = max(roots or followed, key=followed.count)

    for config, hosts in zip(standbys, upstreams, strict=True):
        if not is_among(primary, [*hosts, *_get_host(inventory.deployment, config)]):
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

    if settings := list_standby_names(draft.deployment):
        line = settings[0].line
        report_unsimulated_wait(draft, line)
        draft.doubts.append(
            f"{draft.place(line)}: commits wait for a synchronous standby, which is not simulated "
            "without Patroni. Clear synchronous_standby_names before the last such standby stops"
        )


def list_standby_names(deployment: Deployment) -> list[StandbyNames]:
    """Return the setting of each server whose commits wait; ``postgresql.auto.conf`` wins."""
    files = deployment.of(POSTGRESQL_FILES)
    parameters = defaultdict[object, list[Directive]](list)
    for config in sorted(files, key=lambda file: file.name.endswith(".auto.conf")):
        server = config.hosts or _get_host(deployment, config) or Path(config.name).parent
        parameters[server] += config.root.inside
    return [setting for lines in parameters.values() if (setting := read_standby_names(lines))]


def report_unsimulated_wait(draft: Draft, line: Directive) -> None:
    """Report that the design lacks the wait for a ``synchronous_standby_names``."""
    draft.origin(line)
    draft.decisive.append(
        f"that commits wait for no standby, despite synchronous_standby_names ({draft.place(line)})"
    )


def _get_host(deployment: Deployment, config: Config) -> tuple[str, ...]:
    return deployment.host_in(config.name.replace("/var/lib/", "/etc/"))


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
        r"[ \t]*=[ \t]*'?[\w\"*]"
        r"|\A# Do not edit this file manually!(?s:.*)^synchronous_",  # cleared by ALTER SYSTEM
        re.MULTILINE,
    ),
    known_options=KnownOptions("programs/postgresql"),
    block="postgresql",
    locate=_locate,
    add=_add,
    store="postgresql",
    listens=_listen_addresses,
)
