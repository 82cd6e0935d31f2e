"""Log message patterns of Group Replication in MySQL 8: ``share/messages_to_error_log.txt``."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.log_lines import LogContext, LogLine, Meaning, Notice, ProgramLog
from sengu.models.mysql.log_lines import MYSQL_LOG, SERVER_LINES, STOPS

if TYPE_CHECKING:
    from sengu.models.group_replication.member import GroupMember


def _plugin_line(event: str, pattern: str, means: Meaning = "", **options: Any) -> LogLine:
    line = LogLine(event, f"Plugin group_replication reported: '{pattern}", means, **options)
    return line._replace(suffix=f"{line.suffix}'")


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    member = f"{context.address_of(event_fields.get('member', context.leader))}:3306"
    members = ", ".join(
        f"{context.address_of(host)}:3306" for host in event_fields.get("hosts", "").split(",")
    )
    primary = context.address_of(event_fields.get("of", context.leader))
    fields = {"member": member, "members": members, "primary": primary, "socket": "43"}
    return {**MYSQL_LOG.values(event_fields, context), **fields}


def _iter_notices(member: GroupMember) -> Iterator[Notice]:
    if not member.super_read_only:
        yield Notice("takes-writes")
    if member.view is not None and member.group is not None:
        hosts = ",".join(peer.rpartition("@")[2] for peer in member.view.members)
        yield Notice(f"view view={member.view.number} hosts={hosts}")
        if member.member_state == "ONLINE":
            yield Notice(
                "is-primary"
                if member.is_writable_primary
                else f"is-secondary of={member.view.primary}"
            )
        for peer in member.view.members:
            if member.group.members[peer].process.refuses_connections:
                yield Notice(f"closed member={peer}")


GROUP_LOG: Final = ProgramLog(
    "mysql",
    tags=("mysqld", "mysql"),
    form=r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+\S* \d+ \[\w+\] \[MY-\d+\] \[\w+\] ",
    level=MYSQL_LOG.level,
    begins=MYSQL_LOG.begins,
    file=MYSQL_LOG.file,
    values=_extract_fields,
    notices=_iter_notices,
    lines=(
        *SERVER_LINES,
        STOPS._replace(at="shutdown"),
        # With log_error_verbosity 3: the peer's host is up, and has closed the connection.
        _plugin_line(
            "closed", "[GCS] Failure reading from fd={socket} n=0 from {member}", "cut off",
            at="closed", level="Note",
        ),
        _plugin_line(
            "unreachable", "Member with address {member} has become unreachable.", "noticed",
            at="unreachable", level="Warning",
        ),
        _plugin_line(
            "reachable", "Member with address {member} is reachable again.", "found",
            at="reachable", level="Warning",
        ),
        _plugin_line(
            "no-majority", "This server is not able to reach a majority of members in the group.",
            "steps down", at="no-majority", level="ERROR",
        ),
        _plugin_line(
            "majority-restored", "The member has resumed contact with a majority", "found",
            at="majority-restored", level="Warning", suffix=" of the members in the group.",
        ),
        _plugin_line("removed", "Members removed from the group: {member}", at="expelled"),
        _plugin_line(
            "primary-left",
            "Primary server with address {source} left the group. Electing new Primary.", "agreed",
            shared_id="primary left {source}",
        ),
        _plugin_line(
            "primary-elected", "A new primary with address {member} was elected. ", "elected",
            shared_id="elected {member}", at="primary-elected",
        ),
        _plugin_line("switchover", "Starting group operation local execution: Primary", "ordered"),
        _plugin_line("takes-writes", "Setting super_read_only=OFF.", "promoted", at="takes-writes"),
        _plugin_line(
            "leads", "This server is working as primary member.", "leads", at="is-primary"
        ),
        _plugin_line(
            "follows", "This server is working as secondary member with primary member address "
            "{primary}:", "follows", at="is-secondary", suffix="3306.",
        ),
        _plugin_line(
            "view", "Group membership changed to {members...} on view {view}.", shared_id="{view}",
            at="view",
        ),
        _plugin_line(
            "was-expelled", "Member was expelled from the group due to network failures",
            "steps down", at="was-expelled", level="ERROR",
        ),
        _plugin_line(
            "left", "Group membership changed: This member has left the group.", "steps down"
        ),
        _plugin_line(
            "online", "This server was declared online within the replication group.", at="online"
        ),
        _plugin_line(
            "no-group", "Timeout on wait for view after joining group", "held back", at="no-group",
            level="ERROR",
        ),
        _plugin_line(
            "refused", "This member has more executed transactions than those present", "held back"
        ),
        _plugin_line(
            "old-incarnation", "[GCS] Old incarnation found while trying to add node {node} ",
            "held back", setting="group_replication_member_expel_timeout",
        ),
    ),
)  # fmt: skip
