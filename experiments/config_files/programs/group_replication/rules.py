"""Lint rules for Group Replication: bootstrapping, rejoining and quorum."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.group_replication.instructions import (
    NEW_MEMBER_WARNING,
    READ_ONLY_WARNING,
    RENDERER,
)
from sengu.experiments.config_files.programs.group_replication.reader import has_old_defaults
from sengu.experiments.config_files.programs.mysql.reader import group_members, is_on

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_MANUAL: Final = "https://dev.mysql.com/doc/refman/8.4/en"


def _find_explicit_setting(server: Directive, name: str) -> Directive | None:
    """Return the line that sets an option, unless its value is a placeholder."""
    line = server.last(name)
    return line if line is not None and is_filled_in(line) else None


@rule(
    "error",
    "After a restart, this server bootstraps a second group",
    happens="The server accepts writes on its own instead of joining the existing group. Both "
    "groups have the same name, and the writes to one of them are lost.",
    source=f"{_MANUAL}/group-replication-bootstrap.html",
    effect="blocks failover",
)
def begins_a_second_group(deployment: Deployment) -> Iterator[Breach]:
    """Find ``group_replication_bootstrap_group = ON``, which is only for the first start."""
    for server in group_members(deployment):
        line = _find_explicit_setting(server, "group-replication-bootstrap-group")
        if line is not None and is_on(line):
            values = "group_replication_bootstrap_group = ON"
            yield Breach(line.mark, values, "group_replication_bootstrap_group = OFF")


@rule(
    "warning",
    "An expelled member does not rejoin automatically",
    happens="After a partition, the member rejects writes until an operator restarts Group "
    "Replication on it. Until then, the group's fault tolerance is reduced by one.",
    source=f"{_MANUAL}/group-replication-responses-failure-rejoin.html",
)
def never_comes_back(deployment: Deployment) -> Iterator[Breach]:
    """Find ``group_replication_autorejoin_tries = 0``, the default before 8.0.21."""
    name = "group_replication_autorejoin_tries"
    is_old = has_old_defaults(deployment)

    for server in group_members(deployment):
        line = server.last("group-replication-autorejoin-tries")
        if line is None and is_old:
            upgrade = " (needs MySQL 8.0.16)" if deployment.older("mysql", "8.0.16") else ""
            yield Breach(server.mark, f"{name} = 0 (default)", f"{name} = 3{upgrade}")
        elif line is not None and is_filled_in(line) and read_int(line, 3) == 0:
            yield Breach(line.mark, f"{name} = 0", f"{name} = 3")


@rule(
    "warning",
    "After a restart, this server does not rejoin its group",
    happens="The server stays out of the group until an operator starts Group Replication on it. "
    "Until then, the group's fault tolerance is reduced by one.",
    source=f"{_MANUAL}/group-replication-configuring-instances.html",
)
def stays_out_after_restart(deployment: Deployment) -> Iterator[Breach]:
    """Find ``group_replication_start_on_boot = OFF``, which the manual uses for the first start."""
    for server in group_members(deployment):
        line = _find_explicit_setting(server, "group-replication-start-on-boot")
        if line is not None and not is_on(line):
            option = "group_replication_start_on_boot"
            yield Breach(line.mark, f"{option} = OFF", f"{option} = ON")


@rule(
    "warning",
    "An even number of members adds no fault tolerance",
    happens="The group needs a majority of its members. If it loses one of two, or two of four, "
    "all writes stop until an operator intervenes.",
    source=f"{_MANUAL}/group-replication-responses-failure-partition.html",
)
def even_number_in_group(deployment: Deployment) -> Iterator[Breach]:
    """Find groups with an even number of members."""
    for group, mark in deployment.inventory.quorums("group-replication"):
        if len(group.voters) % 2 == 0:
            yield Breach(
                mark,
                values=group.describe_tolerance("members"),
                instead=f"{len(group.voters) + 1} members",
                warnings=(NEW_MEMBER_WARNING,),
            )


@rule(
    "warning",
    "A restarted member may fail to rejoin, and then accept writes outside the group",
    happens="The group still lists the dead process, so it rejects the new process. The server "
    "gives up after 60 s, and then accepts writes unless super_read_only is on.",
    source="https://github.com/mysql/mysql-server/blob/8.4/plugin/group_replication/include/plugin.h",
)
def expels_too_late(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``member_expel_timeout`` above 30 s.

    Expelling a member takes up to 6 s of silence, plus the timeout rounded up to a multiple of 15
    s, plus 1 s. A new process needs up to 14 s to join (``tests/fidelity/data/mysql-group``).
    """
    for server in group_members(deployment):
        line = _find_explicit_setting(server, "group-replication-member-expel-timeout")
        if line is not None and read_int(line, 5) > 30:
            option = "group_replication_member_expel_timeout"
            risk = RENDERER.risks["group-replication-member-expel-timeout"]
            yield Breach(
                line.mark,
                values=f"{option} = {line.value}",
                instead=f"{option} = 30 or less",
                warnings=(risk,),
            )


@rule(
    "warning",
    "After a power failure, each server accepts writes independently",
    happens="If all members were down, there is no group to join. Each server gives up after 60 s, "
    "and then accepts writes that the others never receive.",
    source=f"{_MANUAL}/start-group-replication.html",
)
def writes_without_a_group(deployment: Deployment) -> Iterator[Breach]:
    """Find members that start without ``super_read_only``; even the primary can safely set it."""
    for server in group_members(deployment):
        line = server.last("super-read-only")
        is_writable = line is None or (is_filled_in(line) and not is_on(line))
        if is_writable:
            value = "OFF" if line else "OFF (default)"
            yield Breach(
                (line or server).mark,
                values=f"super_read_only = {value}",
                instead="super_read_only = ON",
                warnings=(READ_ONLY_WARNING,),
            )
