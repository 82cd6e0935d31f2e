"""Behaviour that differs between versions of Patroni, from a comparison of its release tags.

The behaviour itself is implemented where each flag is used.
"""

from typing import Final

from sengu.models.base.spec.releases import Releases

RELEASES: Final = Releases("Patroni", {"3.0": "3.0.2", "4.1": "4.1.5"}, "3.0.2", "4.1.6")

CHECKS_KEY_OWNER: Final = RELEASES.since("3.0.3")
"""A renewal does not take the key from a new leader (``dcs/etcd3.py``, ``update_leader``)."""

WAITS_FOR_LEADER: Final = RELEASES.since("3.0.3")
"""A replica's cycle follows that of the leader (``dcs/etcd3.py``, ``watch``)."""

RESTARTS_AS_PRIMARY: Final = RELEASES.since("3.0.4")
"""A crashed primary restarts as a primary, not as a standby (``ha.py``, ``recover``)."""

KNOWS_LAST_TIMELINE: Final = RELEASES.since("3.1.0")
"""An old primary on an outdated timeline does not take a free key (``is_healthiest_node``)."""

CHECKS_STANDBY_NAMES: Final = RELEASES.since("3.1.2")
"""The chosen standby is also compared with PostgreSQL's setting (``postgresql/sync.py``)."""

DELETES_KEY_BY_NAME: Final = RELEASES.since("3.2.0")
"""The key is released based on its value in etcd, not on the last read (``_delete_leader``)."""

CORRECTS_TIMERS: Final = RELEASES.since("3.2.0")
"""Timers are adjusted so that ``loop_wait + 2 * retry_timeout <= ttl`` (``config.py``,
``_validate_and_adjust_timeouts``).
"""

HAS_PRIORITIES: Final = RELEASES.since("3.2.0")
"""``failover_priority`` is supported (``ha.py``, ``_is_healthiest_node``)."""

WAITS_FOR_REPLICAS: Final = RELEASES.since("3.2.1")
"""If a stopping primary is still waiting for a standby, the key is released one second later
(``ha.py``, ``on_shutdown``).
"""

RENEWS_IN_EACH_CYCLE: Final = RELEASES.since("3.3.7", "4.0.6")
"""A replica renews its lease in every cycle, not every other one (``dcs/etcd3.py``, ``watch``)."""

TRIES_NEXT_MEMBER: Final = RELEASES.since("3.3.7", "4.0.6")
"""If an etcd member has no leader, the next member is tried (``_handle_server_response``)."""

DEMOTES_IN_CYCLE: Final = RELEASES.since("3.3.7", "4.0.6")
"""A primary without the DCS demotes in the cycle, not in the background (``_handle_dcs_error``)."""

FAILSAFE_SURVIVES_REFRESH_ERROR: Final = RELEASES.since("3.3.8", "4.0.7")
"""``failsafe_mode`` also works when etcd's member list cannot be refreshed (``api_execute``)."""

YIELDS_ONLY_TO_CANDIDATE: Final = RELEASES.since("3.3.9", "4.0.8", "4.1.1")
"""In a switchover without a candidate, replicas do not wait 2 s (``process_unhealthy_cluster``)."""

RECHECKS_OLD_TIMELINE: Final = RELEASES.since("3.3.9", "4.0.8", "4.1.1")
"""A standby on an old timeline is compared with the leader again (``ha.py``, ``follow``)."""

SHARES_THREAD_POOL: Final = RELEASES.since("3.3.9", "4.0.8", "4.1.1")
"""All races share one thread pool, so members are polled sooner (``fetch_nodes_statuses``)."""

HAS_QUORUM_COMMIT: Final = RELEASES.since("4.0.0")
"""``synchronous_mode: quorum`` is supported (``quorum.py``)."""

READS_ARCHIVE_COMMAND: Final = RELEASES.since("4.1.0")
"""Before stopping a primary, Patroni reads an option from ``postgres`` (``get_archive_command``).
"""

WAITS_FOR_CLOSED_CONNECTION: Final = RELEASES.since("4.1.2")
"""Stopping PostgreSQL takes at least a second on every member, not only on the leader
(``postgresql/__init__.py``, ``_do_stop`` and ``_wait_for_connection_close``).
"""

KEEPS_WATCHDOG_ARMED: Final = RELEASES.since("4.1.4")
"""The watchdog stays armed while a primary waits for its standbys. Earlier versions disarm it once
the clients are gone (``postgresql/__init__.py``, ``_do_stop``; ``wait_for_user_backends_to_close``
now returns None if they are gone already).
"""

DISARMS_WATCHDOG_AGAIN: Final = RELEASES.since("4.1.6")
"""It is disarmed again if no client is left (``wait_for_user_backends_to_close``)."""

RELOADS_WATCHDOG: Final = RELEASES.since("4.1.6")
"""A reload applies a new watchdog mode (``watchdog/base.py``, ``reload_config``)."""

READINESS_NEEDS_STREAM: Final = RELEASES.since("4.1.0")
"""``/readiness`` fails on a replica that is not streaming (``api.py``, ``_readiness``)."""

STRICT_KEEPS_STANDBYS: Final = RELEASES.since("5.0.0")
"""Without an eligible standby, strict mode waits for those of the ``sync`` key instead of for any
(``ha.py``, ``_handle_synchronous_strict_mode`` and ``_process_multisync_prepromote``).
"""
