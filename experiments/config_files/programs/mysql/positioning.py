"""Find a replica that replicates by log file and position, instead of GTID auto-positioning.

An option of CHANGE MASTER keeps its value until another statement sets it, so each replica's last
explicit value counts. Files that no script runs are taken in the order of their names.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.mysql.reader import is_mariadb, mysql_servers
from sengu.experiments.config_files.programs.mysql.topology import TOPOLOGY_FILES, topology_lines

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.inventory import Inventory


class Positioning(NamedTuple):
    """The auto-positioning option in a statement, or in Orchestrator's topology.

    Attributes:
        value: ``on``, ``off``, ``unknown``, ``default`` if it is not set, or ``seen`` if it is on
            in a running replica.
        replica: empty if it may concern any replica.
        option: the name of the option that enables it.
    """

    value: str
    replica: str
    option: str
    line: Directive


def find_file_positioning(inventory: Inventory) -> Positioning | None:
    """Return the statement that leaves a replica without auto-positioning."""
    replicas = [*group.hosts[1:] for group in inventory.groups_of("mysql")]
    statements = list(_list_statements(inventory, replicas))
    is_set_anywhere = any(statement.value not in ("default", "off") for statement in statements)

    for replica in replicas:
        last = _find_effective(statements, replica)
        if last is None:
            continue
        if last.value == "off":
            return last

        is_unset = last.value == "default" and (last.replica or not is_set_anywhere)
        if is_unset and not _has_mariadb(inventory.deployment):  # its default is not assumed
            return last
    return None


def _has_mariadb(deployment: Deployment) -> bool:
    has_section = any(is_mariadb(deployment, server) for server in mysql_servers(deployment))
    return has_section or deployment.release("mariadb") is not None


def _find_effective(statements: Sequence[Positioning], replica: str) -> Positioning | None:
    """Return a replica's last explicit value. Its own files override those for all replicas."""
    own_files = {
        statement.line.mark.source for statement in statements if statement.replica == replica
    }

    def rank(statement: Positioning) -> tuple[bool, bool, bool]:
        is_observed = statement.value == "seen"
        is_explicit = statement.value != "default"
        is_in_own_file = statement.line.mark.source in own_files
        return is_observed, is_explicit, is_in_own_file

    candidates = [statement for statement in statements if statement.replica in ("", replica)]
    return max(reversed(candidates), key=rank, default=None)


def _list_statements(inventory: Inventory, replicas: Sequence[str]) -> Iterator[Positioning]:
    """Yield the statements about positioning.

    In MariaDB, a log file or position alone turns GTIDs off (MDEV-19801; case 9 of
    ``rpl_using_gtid_default.test``). In MySQL it does not.
    """
    has_mariadb = _has_mariadb(inventory.deployment)
    for config, line in _list_lines(inventory.deployment):
        _, value, host, option = line.words
        if value == "coordinates":
            if not has_mariadb:
                continue
            value = "off"

        names = [host]
        if not host:
            stem = PurePath(line.mark.source).stem
            names = [stem, *re.split("[._-]", stem), inventory.find_host_for_file(config)]

        hosts = (inventory.machines.name(name) for name in names if name)
        replica = next((host for host in hosts if host in replicas), "")
        yield Positioning(value, replica, option, line)


def _list_lines(deployment: Deployment) -> Iterator[tuple[Config, Directive]]:
    """Yield the ``positioning`` lines in the order in which they take effect.

    An evaluated file replaces its raw text, except for an ``on`` that the evaluation did not reach.
    That, and an ``on`` in a failover script, come first: they only override the default.
    """
    configs = sorted(deployment.of(TOPOLOGY_FILES), key=lambda config: config.name)
    lines = [(config, line) for config in configs for line in config.root.each("positioning")]

    evaluated = [line for config, line in lines if config.instance]
    evaluated_files = {line.mark.source for line in evaluated}
    enabling_files = {line.mark.source for line in evaluated if line.words[1] == "on"}
    setup_lines = set(topology_lines(deployment, "positioning"))

    setup = []
    for config, line in lines:
        is_setup = line in setup_lines
        is_replaced = not config.instance and line.mark.source in evaluated_files
        is_already_enabled = is_setup and line.mark.source in enabling_files
        if is_setup and not is_replaced:
            setup.append((config, line))
        elif line.words[1] == "on" and not is_already_enabled:
            yield config, line

    yield from setup
