"""Group Replication: members that stay outside, and groups that are two."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import number
from sengu.models.group_replication.config import has_old_defaults
from sengu.models.mysql.config import group_members, is_on

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_MANUAL: Final = "https://dev.mysql.com/doc/refman/8.4/en"


def _set(server: Directive, name: str) -> Directive | None:
    """The line that sets an option to a value that is there."""
    found = server.last(name)
    return found if found is not None and is_filled_in(found) else None


@rule(
    "error",
    "After a restart this server begins a second group",
    happens="It does not join the others, and takes writes beside them. Both groups have the same "
    "name, and what one of them took is lost.",
    source=f"{_MANUAL}/group-replication-bootstrap.html",
)
def begins_a_second_group(deployment: Deployment) -> Iterator[Breach]:
    """``group_replication_bootstrap_group = ON`` in a file: it is for the first start alone."""
    for server in group_members(deployment):
        found = _set(server, "group-replication-bootstrap-group")
        if found is not None and is_on(found):
            values = "group_replication_bootstrap_group = ON"
            yield Breach(found.mark, values, "group_replication_bootstrap_group = OFF")


@rule(
    "warning",
    "A member that was cut off does not come back by itself",
    happens="It is expelled, refuses writes, and waits until somebody starts its replication. "
    "Meanwhile the group has a member less to lose.",
    source=f"{_MANUAL}/group-replication-responses-failure-rejoin.html",
)
def never_comes_back(deployment: Deployment) -> Iterator[Breach]:
    """``group_replication_autorejoin_tries`` is 0; that was the default before 8.0.21."""
    old = has_old_defaults(deployment)
    for server in group_members(deployment):
        name = "group_replication_autorejoin_tries"
        found = server.last("group-replication-autorejoin-tries")
        if found is None and old:
            upgrade = " (needs MySQL 8.0.16)" * bool(deployment.older("mysql", "8.0.16"))
            yield Breach(server.mark, f"{name} = 0 (default)", f"{name} = 3{upgrade}")
        elif found is not None and is_filled_in(found) and number(found, 3) == 0:
            yield Breach(found.mark, f"{name} = 0", f"{name} = 3")


@rule(
    "warning",
    "After a restart this server stays outside its group",
    happens="It joins only when somebody starts its replication. Meanwhile the group has a member "
    "less to lose.",
    source=f"{_MANUAL}/group-replication-configuring-instances.html",
)
def stays_out_after_restart(deployment: Deployment) -> Iterator[Breach]:
    """``group_replication_start_on_boot`` is off, as the manual has it for the first start."""
    for server in group_members(deployment):
        found = _set(server, "group-replication-start-on-boot")
        if found is not None and not is_on(found):
            option = "group_replication_start_on_boot"
            yield Breach(found.mark, f"{option} = OFF", f"{option} = ON")


@rule(
    "warning",
    "With an even number of members one is of no use",
    happens="More than half of them must be there. With two, the loss of either stops all writes "
    "until somebody acts; with four, that of any two.",
    source=f"{_MANUAL}/group-replication-responses-failure-partition.html",
)
def even_number_in_group(deployment: Deployment) -> Iterator[Breach]:
    """The inventory has two, four or more members."""
    for group, mark in deployment.inventory.quorums("group-replication"):
        if len(group.voters) % 2 == 0:
            instead = f"{len(group.voters) + 1} members"
            yield Breach(mark, group.describe_tolerance("members"), instead)


@rule(
    "warning",
    "A restarted member may stay outside, and take writes there",
    happens="The group still lists the process that has died, and refuses the new one. That gives "
    "up after 60 s, and then does what super_read_only says.",
    source="https://github.com/mysql/mysql-server/blob/8.4/plugin/group_replication/include/plugin.h",
)
def expels_too_late(deployment: Deployment) -> Iterator[Breach]:
    """``member_expel_timeout`` is longer than 30 s.

    A member is expelled up to 6 s of silence, a multiple of 15 s and 1 s later; a new process
    needs up to 14 s to get in (``tests/fidelity/data/mysql-group``).
    """
    for server in group_members(deployment):
        found = _set(server, "group-replication-member-expel-timeout")
        if found is not None and number(found, 5) > 30:
            option = "group_replication_member_expel_timeout"
            yield Breach(found.mark, f"{option} = {found.value}", f"{option} = 30 or less")


@rule(
    "warning",
    "After a power cut each server takes writes of its own",
    happens="If all members were down, none of them finds a group. Each gives up after 60 s, and "
    "then takes writes that the others never get.",
    source=f"{_MANUAL}/start-group-replication.html",
)
def writes_without_a_group(deployment: Deployment) -> Iterator[Breach]:
    """``super_read_only`` is not on in the file: the primary of a group switches it off."""
    for server in group_members(deployment):
        found = server.last("super-read-only")
        if found is None or (is_filled_in(found) and not is_on(found)):
            said = "OFF" if found else "OFF (default)"
            mark = (found or server).mark
            yield Breach(mark, f"super_read_only = {said}", "super_read_only = ON")
