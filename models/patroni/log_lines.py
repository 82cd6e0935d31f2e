"""Log message patterns of Patroni: ``ha.py`` and ``api.py`` of 2.0.2, 3.0.2 and 4.1.0."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from sengu.models.base.log_lines import LogContext, LogLine, ProgramLog
from sengu.models.postgresql.log_lines import POSTGRESQL_LOG


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    member = event_fields.get("member", "")
    return {
        "url": f"http://{context.address_of(member)}:8008",
        "reason": event_fields["event"].partition("because ")[2],
        "address": context.address_of(member),
    }


PATRONI_LOG: Final = ProgramLog(
    "patroni",
    tags=("patroni",),
    form=r"(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} )?(?:DEBUG|INFO|WARNING|ERROR|CRITICAL): ",
    # Many Python applications use the same format.
    known_by=("Lock owner: ", "no action. ", "session lock", "leader lock", "ing self", "DCS"),
    child=POSTGRESQL_LOG,
    begins="{at:%Y-%m-%d %H:%M:%S},{ms} {level}: ",
    values=_extract_fields,
    lines=(
        # In failsafe mode, the primary polls the members in every loop.
        LogLine("asks-failsafe", "Got response from {member} {url}/failsafe: "),
        # Members poll each other when the leader key expires, or on a switchover.
        LogLine(
            "leader-race", "Got response from {member} ", "noticed", "leader race", at="asks",
            suffix='{url}/patroni: {{"state": "running", "role": "replica", "server_version": '
            '150010, "dcs_last_seen": 1766416035, "patroni": {{"version": "3.0.2"}}}}',
        ),
        LogLine(
            "leader-race", "Request failed to {member}: GET ", "noticed", "leader race",
            at="asks-in-vain", level="WARNING",
            suffix="{url}/patroni (HTTPConnectionPool(host='{address}', port=8008): Max retries "
            "exceeded with url: /patroni (Caused by ConnectTimeoutError('timed out')))",
        ),
        LogLine("released-lock", "Leader key released", "noticed", at="released-lock"),
        LogLine(
            "acquired-lock", "promoted self to leader by acquiring session lock", "elected",
            at="acquired-lock",
        ),
        LogLine(
            "acquired-lock", "promoted self to leader because I had the session lock", "elected",
            at="promoted self to leader because",
        ),
        LogLine(
            "acquired-lock", "promoted self to leader because i had the session lock", "elected"
        ),
        # The old primary has kept its role.
        LogLine("leads", "acquired session lock as a leader", "leads"),
        LogLine("demoting-self", "Demoting self ({mode})", "steps down", at="demoting-self"),
        LogLine("demoting-self", "Demoting self because {reason...}", "steps down"),
        LogLine(
            "demoting-self", "demoting self because {reason...}", "steps down",
            at="demoting self because",
        ),
        LogLine(
            "demoting-self", "demoted self because {reason...}", "steps down",
            at="demoted self because",
        ),
        LogLine(
            "leads", "no action. I am ({leader}), the leader with the lock", "leads",
            at="no action. I am the leader with the lock", repeats=True,
        ),
        LogLine("leads", "no action. I am ({leader}) the leader with the lock", "leads"),
        LogLine("leads", "no action.  i am the leader with the lock", "leads"),
        LogLine(
            "follows",
            "no action. I am ({name}), a secondary, and following a leader ({leader})",
            "follows", at="no action. I am a secondary", repeats=True,
        ),
        LogLine(
            "follows",
            "no action. I am a secondary ({name}) and following a leader ({leader})",
            "follows",
        ),
        LogLine("follows", "no action.  i am a secondary and i am following a leader", "follows"),
        LogLine("lock-owner", "Lock owner: {leader}; I am {name}"),
        LogLine("switchover", "received switchover request", "ordered"),
        LogLine("switchover", "received failover request", "ordered"),
        LogLine("switchover", "manual failover: demoting myself", "ordered"),
        LogLine(
            "switchover", "switchover: demoting myself", "ordered",
            at="switchover: demoting myself",
        ),
        LogLine(
            "no-DCS", "Error communicating with DCS", "cut off",
            at="demoting-self mode=offline", level="ERROR",
        ),
        LogLine("no-DCS", "DCS is not accessible", "cut off", at="DCS is not accessible"),
        # dcs/kubernetes.py: the DCS is the Kubernetes API.
        LogLine("no-API", "ObjectCache.run ", "cut off"),
        LogLine("no-DCS", "failed to update leader lock", "cut off"),
        LogLine(
            "failsafe", "continue to run as a leader because failsafe mode is enabled",
            at="continue to run as a leader because failsafe", repeats=True,
            suffix=" and all members are accessible",
        ),
        # Logged when Patroni starts beside a running server, and on a reload.
        LogLine("starts", "No PostgreSQL configuration items changed", "starts", at="started",
                suffix=", nothing to reload."),
        LogLine("late", "Loop time exceeded, rescheduling immediately.", level="WARNING"),
        LogLine("rewinds", "running pg_rewind from {leader}", at="running pg_rewind"),
        LogLine("reinitialises", "Removing data directory: "),
        LogLine("primary-crashed", "Primary crashed. Failing over.", "crashed"),
        # The `pg_controldata` state after a crash; a clean stop leaves "shut down".
        LogLine(
            "server-crashed",
            "  Database cluster state: in production",
            "crashed",
            at="doing crash recovery in a single user mode",
        ),
        LogLine("synchronous", "Synchronous standby status assigned to {standbys...}"),
        LogLine(
            "lags",
            "My wal position exceeds maximum replication lag",
            "held back",
            setting="maximum_lag_on_failover",
        ),
        LogLine(
            "lags",
            "Member {member} exceeds maximum replication lag",
            "held back",
            setting="maximum_lag_on_failover",
        ),
        LogLine("behind", "Wal position of {member} is ahead of my wal position"),
        LogLine("not-healthy", "following a different leader because I am not the healthiest node"),
        LogLine("old-leader-alive", "Primary ({member}) is still alive", "held back"),
        LogLine(
            "no-quorum", "Quorum requirement {number} can not be reached", "held back",
            setting="synchronous_mode",
        ),
        LogLine(
            "not-synchronous",
            "{action...} candidate={name} does not match with sync_standbys",
            "held back",
        ),
        LogLine(
            "no-failover",
            "Member {member} is not allowed to promote",
            "held back",
            setting="nofailover",
        ),
        LogLine(
            "no-watchdog",
            "Not promoting self because watchdog could not be activated",
            "held back",
            setting="watchdog",
            at="Not promoting self because watchdog",
        ),
        LogLine(
            "no-standby",
            "No standbys available!",
            "held back",
            setting="synchronous_mode_strict",
        ),
        LogLine(
            "no-failover",
            "following a different leader because I am not allowed to promote",
            "held back",
            setting="nofailover",
        ),
        LogLine("not-running", "PAUSE: {program} is not running", "killed"),
        LogLine("paused", "PAUSE: ", "held back", setting="pause"),
        LogLine(
            "starts-slowly",
            "PostgreSQL is still starting up, {left} seconds until timeout",
            "held back",
            setting="primary_start_timeout",
        ),
        LogLine(
            "starts-slowly",
            "Postgresql is still starting up, {left} seconds until timeout",
            "held back",
            setting="primary_start_timeout",
        ),
    ),
)  # fmt: skip
