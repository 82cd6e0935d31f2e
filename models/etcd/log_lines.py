"""Log message patterns of etcd 3.3 to 3.7: ``raft.go``, ``wal.go`` and ``peer_status.go``.

Since 3.5 etcd logs JSON (zap). The patterns list the JSON fields after the message, as in
``peer-id=8e9e05c5``.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Final

from sengu.models.base.log_lines import LogContext, LogLine, Notice, ProgramLog

if TYPE_CHECKING:
    from sengu.models.etcd.member import Member

_PEER_TIMEOUT_S: Final = 4.3
"""The time until etcd reports a silent peer (``ConnReadTimeout`` of rafthttp is 5 s)."""


def _iter_notices(member: Member) -> Iterator[Notice]:
    for peer in member.others if member.process.running else ():
        if not member.reaches(peer):
            after_s = 0.0 if peer.process.refuses_connections else _PEER_TIMEOUT_S
            field = f"member={peer.host}"
            yield Notice(f"peer-inactive {field}", after_s, f"peer-active {field}")


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    """Return the fields of a line; etcd identifies members by a hash of their names."""
    member_id = context.member_id(context.host)
    return {
        "id": member_id,
        "voter": member_id,
        "member": context.member_id(event_fields.get("member", context.host)),
        "leader": context.member_id(event_fields.get("member", context.host)),
        "old": str(int(event_fields.get("term", 1)) - 1),
    }


ETCD_LOG: Final = ProgramLog(
    "etcd",
    tags=("etcd",),
    form=(
        r"(?:raft)?\d{4}[-/]\d\d[-/]\d\d \d\d:\d\d:\d\d(?:\.\d+)? "
        r"(?:(?:INFO|WARN|ERROR|DEBUG): "
        r"|[A-Z] \| (?:raft|rafthttp|etcdserver|etcdmain|embed|wal|(?:etcdserver|pkg)/\w+): )"
    ),
    level="info",
    begins='{{"level":"{level}","ts":"{at:%Y-%m-%dT%H:%M:%S}.{ms}Z",'
    '"caller":"etcdserver/server.go:2062","msg":"',
    ends='"}',
    values=_extract_fields,
    notices=_iter_notices,
    lines=(
        # A candidate and its voters log the election within one round trip.
        LogLine(
            "candidate", "{member} became candidate at term {term}",
            shared_id="vote {member} {term}",
            at="became-leader",
        ),
        LogLine(
            "asked",
            "{voter} [term: {old}] received a MsgVote message with higher term "
            "from {member} [term: {term}]",
            shared_id="vote {member} {term}", at="asked",
        ),
        LogLine(
            "elected", "raft.node: {id} elected leader {leader} at term {term}",
            at="became-leader",
        ),
        LogLine(
            "elected", "raft.node: {id} elected leader {leader} at term {term}", at="asked"
        ),
        LogLine("leaderless", "raft.node: {id} lost leader {leader} at term {term}"),
        LogLine(
            "no-quorum", "{id} stepped down to follower since quorum is not active", "cut off",
            at="stepped-down reason=no-quorum", level="warn",
        ),
        # Not a shared event: a starting member discovers its peers only at this point.
        LogLine("peer-active", "peer {member} became active"),
        LogLine("peer-active", "peer became active peer-id={member}", at="peer-active"),
        LogLine(
            "peer-inactive", "peer {member} became inactive", "cut off", "peer {member} inactive"
        ),
        LogLine(
            "peer-inactive",
            "peer became inactive (message send to peer failed) peer-id={member}", "cut off",
            "peer {member} inactive", at="peer-inactive", level="warn",
        ),
        LogLine(
            "slow-disk", "slow fdatasync", "slow disk", at="slow-disk", level="warn",
            suffix=" took={took} expected-duration=1s",
        ),
        LogLine("slow-disk", "sync duration of {duration}, expected less than", "slow disk"),
        # etcd blames the disk, but logs the same after any pause of the process.
        LogLine("late", "failed to send out heartbeat on time", "hung"),
        LogLine("late", "leader failed to send out heartbeat on time", "hung"),
        LogLine("starts", "ready to serve client requests", "starts", at="started"),
        LogLine("stops", "received signal; shutting down", "ordered", at="stopped"),
        LogLine("stops", "received terminated signal, shutting down", "ordered"),
        LogLine("slow", "apply request took too long"),
        LogLine("slow", "waiting for ReadIndex response took too long"),
        LogLine("disk-full", "{what...}: no space left on device", "full disk"),
        LogLine("disk-full", "alarm raised alarm=NOSPACE", "full disk"),
    ),
)  # fmt: skip
