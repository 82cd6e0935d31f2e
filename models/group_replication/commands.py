"""Commands that scripts can send to a member of a group, as ``mysql -e`` sends them."""

from __future__ import annotations

from typing import Final, TypeAlias

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.runbook import GroupRunbook

MemberCalled: TypeAlias = ServerTarget[GroupMember, GroupRunbook]


def _members(at: MemberCalled) -> list[dict[str, str]]:
    """The view of this server; itself alone if it is in no group."""
    server, group = at.server, at.runbook.store.group
    listed = server.view.members if server.view is not None else (server.address,)
    primary = server.view.primary if server.view is not None else ""
    return [
        {
            "MEMBER_HOST": group.members[one].process.host.name,
            "MEMBER_STATE": _state(server, group.members[one]),
            "MEMBER_ROLE": "PRIMARY" if one == primary else "SECONDARY",
        }
        for one in listed
    ]


def _state(server: GroupMember, other: GroupMember) -> str:
    return "UNREACHABLE" if other.address in server.suspects else other.member_state


def _read_only(at: MemberCalled, setting: str) -> None:
    at.server.super_read_only = setting.lower() in ("on", "1")


GROUP_COMMANDS: Final = (
    Command("SELECT 1", lambda at: 1, "`1`"),
    Command(
        "SELECT @@super_read_only",
        lambda at: int(at.server.super_read_only),
        "`1` if it refuses writes",
    ),
    Command(
        "SELECT * FROM performance_schema.replication_group_members",
        _members,
        "a list of dicts with `MEMBER_HOST`, `MEMBER_STATE` and `MEMBER_ROLE`",
    ),
    Command("SET GLOBAL super_read_only = <on>", _read_only, "`None`", acts=True),
)
