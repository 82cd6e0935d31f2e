"""Commands that scripts can send to a member of a group, as ``mysql -e`` sends them."""

from typing import Final

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.runbook import GroupRunbook

type MemberTarget = ServerTarget[GroupMember, GroupRunbook]


def _list_members(target: MemberTarget) -> list[dict[str, str]]:
    """Return the members in this server's view; only itself if it is in no group."""
    server, group = target.server, target.runbook.store.group
    listed = server.view.members if server.view is not None else (server.address,)
    primary = server.view.primary if server.view is not None else ""
    return [
        {
            "MEMBER_HOST": group.members[address].process.host.name,
            "MEMBER_STATE": _member_state(server, group.members[address]),
            "MEMBER_ROLE": "PRIMARY" if address == primary else "SECONDARY",
        }
        for address in listed
    ]


def _member_state(server: GroupMember, other: GroupMember) -> str:
    return "UNREACHABLE" if other.address in server.suspects else other.member_state


def _set_read_only(target: MemberTarget, setting: str) -> None:
    target.server.super_read_only = setting.lower() in ("on", "1")


GROUP_COMMANDS: Final = (
    Command("SELECT 1", lambda target: 1, "`1`"),
    Command(
        "SELECT @@super_read_only",
        lambda target: int(target.server.super_read_only),
        "`1` if it refuses writes",
    ),
    Command(
        "SELECT * FROM performance_schema.replication_group_members",
        _list_members,
        "a list of dicts with `MEMBER_HOST`, `MEMBER_STATE` and `MEMBER_ROLE`",
    ),
    Command("SET GLOBAL super_read_only = <on>", _set_read_only, "`None`", acts=True),
)
