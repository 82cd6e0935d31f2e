"""Behaviour that differs between versions of Redis, Sentinel and Redis Cluster.

The differences were found by comparing release tags. They are implemented in ``models/redis``,
``models/sentinel`` and ``models/redis_cluster``. Valkey was forked from Redis 7.2.4, and has its
own differences since 8.0.
"""

from typing import Final

from sengu.models.base.spec.releases import Releases

_VALKEY: Final = "valkey-"


class _Redis(Releases):
    """Releases of Redis. Valkey counts as the Redis release that it was forked from."""

    def release(self, version: str) -> str:
        return "7.2.4" if version.startswith(_VALKEY) else super().release(version)

    def read(self, value: object) -> str:
        text = str(value).strip().lower()
        if text.startswith("valkey"):
            number = text.removeprefix("valkey").lstrip("-: ")
            return _VALKEY + VALKEY.read(number)
        return super().read(value)


class _OnlyValkey(Releases):
    """Releases of Valkey. Every Redis release counts as older than all of them."""

    def release(self, version: str) -> str:
        return version.removeprefix(_VALKEY) if version.startswith(_VALKEY) else "0.0.0"


REDIS_RELEASES: Final = _Redis("Redis", {"2015": "3.0.7", "7.0": "7.0.15"}, "2.8.0", "7.4.1")
VALKEY: Final = Releases("Valkey", {}, "7.2.5", "8.0.1")
_SINCE_VALKEY: Final = _OnlyValkey("Valkey", {}, VALKEY.oldest, VALKEY.newest)

USES_REPLICA_TERM: Final = REDIS_RELEASES.since("5.0.0")
"""``REPLICAOF`` and ``min-replicas-to-write`` replace the older names that contain "slave"."""


HANDS_OVER: Final = REDIS_RELEASES.since("6.2.0")
"""``FAILOVER``: the master pauses writes until a replica has caught up, then the two swap roles
(``failoverCommand`` and ``updateFailoverStatus`` in ``replication.c``).
"""


def option_for_version(option: str, version: str) -> str:
    """Return the name of an option in a version; empty stands for the newest."""
    is_old = version and not USES_REPLICA_TERM.applies_to(version)
    return option.replace("replica", "slave") if is_old else option


def command_for_version(command: str, version: str) -> str:
    """Translate a command into the syntax of a version."""
    if USES_REPLICA_TERM.applies_to(version):
        return command
    return command.replace("REPLICAOF", "SLAVEOF").replace("min-replicas", "min-slaves")


# The server --------------------------------------------------------------------------------------

RESYNCS_AFTER_FAILOVER: Final = REDIS_RELEASES.since("4.0.0")
"""Partial resync works across a failover or a restart (``replid2`` in ``replication.c``)."""

SAVES_HOURLY: Final = REDIS_RELEASES.since("6.2.0")
"""The default is ``save 3600 1 300 100 60 10000`` instead of ``900 1 300 10 60 10000``."""

CONNECTS_AT_ONCE: Final = REDIS_RELEASES.since("6.2.0")
"""A replica connects to a new master at once, not a second later (``replicationSetMaster``)."""

REPORTS_NEVER_LINKED: Final = REDIS_RELEASES.since("6.2.2")
"""INFO reports -1 for a replica that has never connected to its master. Earlier versions report the
seconds since 1970, which rules out promotion (``master_link_down_since_seconds`` in ``server.c``).
"""

SYNCS_DISKLESS: Final = REDIS_RELEASES.since("7.0.0")
"""``repl-diskless-sync`` defaults to ``yes`` in ``redis.conf``."""

WAITS_FOR_REPLICAS: Final = REDIS_RELEASES.since("7.0.0")
"""A graceful shutdown waits until the replicas have caught up (``prepareForShutdown``)."""

LARGE_BACKLOG_BYTES: Final = 10 << 20
HAS_LARGE_BACKLOG: Final = _SINCE_VALKEY.since("8.0.0")
"""``repl-backlog-size`` defaults to 10 MB instead of 1 MB (``config.c``)."""

# Sentinel ----------------------------------------------------------------------------------------

RECONNECTS_EACH_SECOND: Final = REDIS_RELEASES.since("3.2.0")
"""Sentinel reconnects once a second instead of at every tick (``sentinelReconnectInstance``)."""

POLLS_FAST_IF_UNLINKED: Final = REDIS_RELEASES.since("3.2.2")
"""INFO is sent every second while a replica's link is down (``sentinelSendPeriodicCommands``)."""

PINGS_BESIDE_INFO: Final = REDIS_RELEASES.since("4.0.10")
"""A tick can send both INFO and PING (``sentinelSendPeriodicCommands``)."""

KNOWS_LOADING: Final = REDIS_RELEASES.since("7.0.0")
"""``master-reboot-down-after-period`` is supported (``sentinelCheckSubjectivelyDown``)."""

SYNCS_DIRECTORY: Final = REDIS_RELEASES.since("7.0.3")
"""Each write of ``sentinel.conf`` costs three fsyncs instead of one (``config.c``)."""

SYNCS_FILE_ONCE: Final = REDIS_RELEASES.since("7.2.0")
"""Each write of ``sentinel.conf`` costs two fsyncs instead of three (``sentinelFlushConfig``)."""

# The cluster: ``cluster.c``, and ``cluster_legacy.c`` of Valkey -----------------------------------

MOVES_TO_PROMOTED: Final = REDIS_RELEASES.since("3.0.6")
"""A spare replica migrates, after 5 s, to any master that has lost its replicas or was promoted.
Earlier versions migrate at once, and only while a failed replica still follows that master
(``clusterHandleSlaveMigration``).
"""

GOSSIPS_ALL_SUSPECTS: Final = REDIS_RELEASES.since("4.0.0")
"""Each PING gossips about all suspected nodes instead of a sample (``clusterSendPing``), and
carries the time at which the others were last heard (``clusterProcessGossipSection``).
"""

PINGS_ONLY_LINKED: Final = REDIS_RELEASES.since("6.0.0")
"""A refused connection does not start the node timeout. In earlier versions it did, so a killed
node was detected as soon as that timeout expired (``clusterCron``, ``clusterLinkConnectHandler``).
"""

REPLICAS_BROADCAST_FAIL: Final = REDIS_RELEASES.since("6.0.6")
"""A replica that detects a failed master broadcasts it (``markNodeAsFailingIfNeeded``)."""

_PAUSES_WRITES: Final = REDIS_RELEASES.since("6.2.0")
_ENDS_PAUSE: Final = REDIS_RELEASES.since("6.2.8")


def leaves_writers_paused(version: str) -> bool:
    """Return whether CLUSTER FAILOVER blocks writers for 10 s (``resetManualFailover``)."""
    return _PAUSES_WRITES.applies_to(version) and not _ENDS_PAUSE.applies_to(version)


FORGETS_OLD_ELECTION: Final = _SINCE_VALKEY.since("8.0.0")
"""A replica that follows a new master can start the next election at once (``clusterSetPrimary``).
"""

RANKS_BY_ID: Final = _SINCE_VALKEY.since("8.0.0")
"""Tied replicas are ranked by ID, so one waits a second longer (``clusterGetReplicaRank``)."""
