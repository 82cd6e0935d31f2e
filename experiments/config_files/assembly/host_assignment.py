"""Assign programs to hosts: by ``--place``, or by the directory that holds their files."""

from dataclasses import replace
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import HostAliases
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.sourced import PLACED
lazy from sengu.experiments.config_files.assembly.config import Config

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory

_SHARES_HOSTS: Final = ("sentinel", "app")
"""Programs that can run several instances on one host."""


def placed_hosts(inventory: Inventory, program: str) -> list[str]:
    """Register and return the hosts that ``--place`` assigns to a program, if any."""
    inventory.placeable.add(program)
    hosts = [inventory.host(name, PLACED) for name in inventory.deployment.places.get(program, ())]

    has_duplicates = len(set(hosts)) < len(hosts)
    if has_duplicates and program not in _SHARES_HOSTS:
        raise SpecError(f"{PLACED} {program}", 0, 0, "a host is listed twice")
    if len(hosts) > 1 and program == "mysqlfailover":
        raise SpecError(f"{PLACED} {program}", 0, 0, "expected one host")
    return hosts


def place_group(inventory: Inventory, group: Group) -> Group:
    """Move a group to the hosts given with ``--place``, if there are any for this group.

    A member that is already on one of these hosts keeps its settings. The settings of the other
    members go to the remaining hosts, in order. A Redis Cluster cannot be placed, because a list of
    hosts does not say which shard each host belongs to.
    """
    if group.block == "redis-cluster" or group.origin == PLACED:
        return group

    program = "patroni" if group.title == "Patroni" else group.block
    hosts = placed_hosts(inventory, program)
    if not hosts:
        return group

    settings = {member.host: member.settings for member in group.members}
    moved = (member.settings for member in group.members if member.host not in hosts)
    members = []
    for host in hosts:
        own_settings = settings[host] if host in settings else next(moved, None)
        members.append(Member(host, PLACED, own_settings))

    voters = hosts if group.voters else ()
    return replace(group, members=members, voters=voters, origin=PLACED)


def require_known_programs(inventory: Inventory) -> None:
    """Raise SpecError if ``--place`` names a program that the deployment does not have."""
    unknown = inventory.deployment.places.keys() - inventory.placeable
    if unknown:
        program = min(unknown)
        choices = ", ".join(sorted(inventory.placeable))
        message = f"no such program in these files; choose from {choices}"
        raise SpecError(f"{PLACED} {program}", 0, 0, message)


def find_host_for_file(inventory: Inventory, config: Config) -> str:
    """Return the host that a configuration belongs to, or an empty string if that is unknown.

    The candidates are, in order: the declared host, the name of the directory above ``etc``, and
    the innermost directory that is named after a known machine.
    """
    if config.instance:
        return inventory.machine(HostAliases(config.hosts[:1]))

    directories = (parent.name for parent in PurePath(config.name).parents)
    names = (*inventory.deployment.host_in(config.name), *directories)
    for name in filter(None, names):
        if machine := inventory.machine(HostAliases((), (name,))):
            return machine
    return ""
