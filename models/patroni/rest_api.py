"""Patroni's REST API on port 8008, from which proxies and other members learn a server's role.

Source: ``do_GET``, ``_readiness`` and ``get_postgresql_status`` in ``api.py``. Every endpoint
queries PostgreSQL first, so **none responds while PostgreSQL hangs**. ``/primary`` returns 200 as
soon as the leader key is acquired, before the promotion has finished. It returns 503 as soon as the
key's ttl expires, whatever PostgreSQL does. PostgreSQL's own role matters only in maintenance mode,
while the DCS is unreachable. An unknown path returns 503.
"""

from typing import TYPE_CHECKING, Final
from urllib.parse import parse_qs, urlsplit

from sengu.models.base.hosts.process import Process
from sengu.models.patroni.ha import MemberStatus
from sengu.models.patroni.versions import READINESS_NEEDS_STREAM
from sengu.sim.state import Entity

if TYPE_CHECKING:
    from sengu.models.patroni.patroni import Patroni

_SYNC: Final = ("/sync", "/synchronous")
_ASYNC: Final = ("/async", "/asynchronous")
_READ_ONLY_SYNC: Final = ("/read-only-sync", "/read-only-synchronous")
_TAG: Final = "tag_"


class RestApi(Entity):
    """The endpoints of one Patroni. They read only observable state, so they can be watched."""

    patroni: Final[Patroni]

    def __init__(self, patroni: Patroni) -> None:
        super().__init__(patroni.kernel, f"{patroni.path}/api")
        self.patroni = patroni

    @property
    def process(self) -> Process:
        """The process that serves the API."""
        return self.patroni.process

    @property
    def listening(self) -> bool:
        """Whether the port is open. It opens shortly after Patroni starts."""
        return self.process.alive and self.patroni.is_api_up

    @property
    def is_blocked(self) -> bool:
        """Whether requests block because PostgreSQL hangs."""
        server = self.patroni.server.process
        return server.alive and not server.running

    def answer(self, question: str) -> bool | None:
        """Return whether an endpoint such as ``/primary`` returns 200; None on a timeout."""
        code = self.status_code(question)
        return None if code is None else code == 200

    def status_code(self, question: str) -> int | None:
        """Return the status code of an endpoint, or None while it does not respond.

        ``question`` is the path, optionally with its method (``OPTIONS /primary``).
        """
        if self.is_blocked:
            return None
        request = urlsplit(question.rsplit(maxsplit=1)[-1] if question else "/")
        is_ok = self._is_ok(request.path.strip() or "/", parse_qs(request.query))
        return 200 if is_ok else 503

    @property
    def _reports_primary(self) -> bool:
        """Whether ``/primary`` returns 200."""
        patroni = self.patroni
        if patroni.paused and not patroni.last_dcs_read_ok:
            return patroni.server.is_ready and not patroni.server.in_recovery
        return patroni.is_leader

    def _is_ok(self, path: str, options: dict[str, list[str]]) -> bool:
        patroni = self.patroni
        if path == "/liveness":
            return True
        running = patroni.control.phase == "running" and patroni.server.is_ready
        if path == "/readiness":
            return patroni.is_leader or (running and self._is_caught_up(options))
        # As in Patroni, these match on a substring of the path.
        if path == "/" or any(word in path for word in ("leader", "master", "primary", "write")):
            return self._reports_primary and "standby" not in path
        if "replica" in path:
            return self._is_replica(options) and self._has_tags(options)
        if "read-only" in path and "sync" not in path and "quorum" not in path:
            return (self._reports_primary or self._is_replica(options)) and self._has_tags(options)
        if path == "/patroni" or "health" in path:
            return running or path == "/patroni"
        has_role = patroni.last_dcs_read_ok and self._has_synchronous_role(path, options)
        return has_role and self._has_tags(options)

    def _has_synchronous_role(self, path: str, options: dict[str, list[str]]) -> bool:
        """Return whether the server has the synchronous role that the endpoint selects."""
        patroni, replica = self.patroni, self._is_replica(options)
        named = patroni.name in patroni.cached_cluster.sync.standbys
        if path in _ASYNC:
            return replica and not named
        by_quorum = patroni.spec.synchronous_mode == "quorum"
        if path in (*_SYNC, "/quorum"):
            return replica and named and by_quorum == (path == "/quorum")
        if path in (*_READ_ONLY_SYNC, "/read-only-quorum"):
            mode_matches = by_quorum == (path == "/read-only-quorum")
            return self._reports_primary or (replica and named and mode_matches)
        return False

    def _is_replica(self, options: dict[str, list[str]]) -> bool:
        """Return whether the server is a standby that may serve clients.

        If the query has a ``lag`` parameter, the standby must also be streaming.
        """
        patroni = self.patroni
        running = patroni.control.phase == "running" and patroni.server.is_ready
        eligible = running and patroni.server.in_recovery and not patroni.tags.noloadbalance
        return eligible and ("lag" not in options or self._is_caught_up(options))

    def _is_caught_up(self, options: dict[str, list[str]]) -> bool:
        """Return whether the server passes the lag check, by streaming from the leader.

        The check applies to requests with a ``lag`` parameter and, since 4.1.0, to ``/readiness``.
        In the model, a streaming standby lags only by what is in flight.
        """
        patroni = self.patroni
        if "lag" not in options and not READINESS_NEEDS_STREAM.applies_to(patroni.spec.version):
            return True
        return patroni.server.is_streaming

    def _has_tags(self, options: dict[str, list[str]]) -> bool:
        """Return whether the member's tags match those in the query (``?tag_nosync=true``)."""
        tags = self.patroni.tags.as_strings
        expected = {key: value[0] for key, value in options.items() if key.startswith(_TAG)}
        return all(tags.get(key.removeprefix(_TAG)) == value for key, value in expected.items())

    # For other Patronis ------------------------------------------------------------------------

    def member_status(self) -> MemberStatus | None:
        """Return the answer of ``/patroni`` in a leader race; None if PostgreSQL is unavailable."""
        patroni = self.patroni
        server = patroni.server
        if not server.is_ready:
            return None
        position = server.position()
        priority = patroni.tags.failover_priority
        return MemberStatus(patroni.name, server.in_recovery, position, server.timeline, priority)
