"""Log message patterns of MariaDB with Galera.

Source: ``evs_proto.cpp``, ``gmcast.cpp`` and ``gcs_group.cpp``. The patterns match the logs of the
measured clusters (``tests/fidelity/data/galera``).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.log_lines import LogContext, LogLine, Meaning, Notice, ProgramLog
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.models.galera.member import Arbitrator
    from sengu.models.galera.node import GaleraNode

PEER_TIMEOUT_S: Final = 3.0
"""The default of ``gmcast.peer_timeout``."""


def _wsrep_line(event: str, pattern: str, means: Meaning = "", **options: Any) -> LogLine:
    return LogLine(event, f"WSREP: {pattern}", means, **options)


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    member_id, other = context.member_id(context.host), event_fields.get("member", context.host)
    return {
        "self": f"({member_id[:8]}-{member_id[8:12]}, 'tcp://0.0.0.0:4567')",
        "member": context.member_id(other)[:8],
        "address": f"tcp://{context.address_of(other)}:4567",
        "state": "8d85bff4-fe73-11f1-8a50-520559a7af87",
        "seconds": "9.1",
        "bootstrap": "no",
        "place": "0",
        "path": "/usr/sbin/mariadbd",
        "who": "unknown",
        "file": "./mysqld-bin.000007",
    }


def _iter_notices(node: GaleraNode | Arbitrator) -> Iterator[Notice]:
    """Yield what each node logs; the trace records these events for only one of them."""
    member = node.member
    if member.view is None:
        return
    if member.view.number:
        primary = "yes" if member.view.primary else "no"
        yield Notice(f"component primary={primary} members={len(member.view.members)}")
    for peer in member.cluster_state.missing:
        if member.cluster.members[peer].process.refuses_connections:
            yield Notice(f"nonlive member={peer}", ends="all-reachable")
            yield Notice(f"peer-refuses member={peer}", 1.0)
        else:
            yield Notice(f"nonlive member={peer}", PEER_TIMEOUT_S, "all-reachable")
            yield Notice(f"peer-silent member={peer}", PEER_TIMEOUT_S)
        yield Notice(
            f"suspecting member={peer}", to_seconds(member.cluster.spec.evs_suspect_timeout)
        )


GALERA_LOG: Final = ProgramLog(
    "galera",
    tags=("mariadbd", "mariadb"),
    form=r"(?:\d{4}-\d\d-\d\d +\d{1,2}:\d\d:\d\d )?\d+ \[(?:Note|Warning|ERROR)\] ",
    known_by=("WSREP",),
    level="Note",
    begins="{at:%Y-%m-%d %H:%M:%S} 0 [{level}] ",
    file="mysql/error.log",
    values=_extract_fields,
    notices=_iter_notices,
    lines=(
        _wsrep_line(
            "nonlive", "{self...} turning message relay requesting on, nonlive peers: {address...}",
            "noticed", at="nonlive",
        ),
        _wsrep_line(
            "silent", "{self...} connection to peer {member} with addr {address} timed out",
            "cut off", at="peer-silent", suffix=", no messages seen in PT3S",
        ),
        _wsrep_line(
            "peer-refuses", "Failed to establish connection: Connection refused", "cut off",
            at="peer-refuses",
        ),
        _wsrep_line(
            "suspects", "{self...} suspecting node: {member}", "agreed",
            shared_id="suspects {member}",
            at="suspecting",  # not every node logs it
        ),
        _wsrep_line(
            "view",
            "New COMPONENT: primary = yes, bootstrap = {bootstrap}, my_idx = {place}, memb_num = "
            "{members}", "promoted", shared_id="{members} nodes", at="component primary=yes",
        ),
        _wsrep_line("removed", "forgetting {member} ({address})", "elected", shared_id="removed"),
        _wsrep_line(
            "all-reachable", "{self...} turning message relay requesting off", "found",
            at="all-reachable",
        ),
        _wsrep_line(
            "stood-still", "last inactive check more than PT1.5S ago (PT{seconds}S)", "hung",
            at="resumed", suffix=", skipping check", level="Warning",
        ),
        _wsrep_line(
            "no-majority", "New COMPONENT: primary = no", "steps down", at="component primary=no"
        ),
        _wsrep_line("no-majority", "New COMPONENT: primary = no", "steps down", at="shutdown"),
        _wsrep_line("synced", "Synchronized with group, ready for connections", at="synced"),
        _wsrep_line("copies", "Member {place} ({name}) requested state transfer from {donor...}. "),
        _wsrep_line(
            "refuses", "It may not be safe to bootstrap the cluster from this node", "held back",
            at="not-safe-to-bootstrap",
        ),
        _wsrep_line("no-cluster", "failed to open gcomm backend connection: 110: ", "held back"),
        # A clean shutdown saves the sequence number, so -1 means a crash.
        _wsrep_line("crashed", "Found saved state: {state}:-1", "crashed", at="recovers"),
        LogLine("crashed", "InnoDB: Starting crash recovery from checkpoint", "crashed"),
        LogLine(
            "stops", "{path} (initiated by: {who...}): Normal shutdown", "ordered", at="shutdown"
        ),
        LogLine("starts", "Starting MariaDB ", "starts", at="started", suffix="10.11.19-MariaDB"),
        LogLine("ready", "{path}: ready for connections.", "starts"),
        LogLine(
            "disk-full", "{path}: Disk is full writing '{file...}'", "full disk",
            at="waits-for-space", suffix=' (Errcode: 28 "No space left on device").',
        ),
        LogLine("disk-full", "{what...}No space left on device", "full disk"),
        LogLine(
            "too-many", "Aborted connection {connection...} (Too many connections)", "overloaded",
            setting="max_connections",
        ),
    ),
)  # fmt: skip
