"""One Orchestrator's probes of the servers, and its failure analysis.

Source: ``ReadOutdatedInstanceKeys`` and ``ReadTopologyInstanceBufferable`` in ``instance_dao.go``;
``GetReplicationAnalysis`` in ``analysis_dao.go``.
"""

from collections.abc import Sequence
from typing import Final, Literal, NamedTuple

from sengu.models.base.network.connection import End
from sengu.models.mysql.server import MySqlServer
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer

_SOURCE_TIMEOUT_NS: Final = NS_PER_S
"""``lastAttemptedCheckTimer``: the time after which an unresponsive source counts as failed."""
TCP_TIMEOUT_NS: Final = 10 * NS_PER_S
"""``MySQLDiscoveryReadTimeoutSeconds``: the time after which an unresponsive replica counts as
failed (``count_valid_replicas``).
"""

Analysis = Literal[
    "NoProblem",
    "DeadMaster",
    "DeadMasterAndSomeReplicas",
    "DeadMasterAndReplicas",
    "UnreachableMaster",
    "UnreachableMasterWithLaggingReplicas",
    "NoWriteableMasterStructureWarning",
]

DEAD: Final = ("DeadMaster", "DeadMasterAndSomeReplicas")
"""The analyses that lead to a promotion."""


class Reading(NamedTuple):
    """A row of ``database_instance``. If ``valid`` is false, the other fields are stale."""

    valid: bool
    source: MySqlServer | None
    is_replicating: bool
    is_connecting: bool
    is_lagging: bool
    read_only: bool


class Probe(Entity):
    """The health checks of one server.

    ``is_pending`` is set while a check gets no response. ``lagging`` is due when the server's
    replication heartbeat is too old.
    """

    end: Final[End]
    server: Final[MySqlServer]
    lagging: Final[Alarm]
    timeout: Final[Timer]
    last_reading: Reading = state(Reading(False, None, False, False, False, False))
    is_pending: bool = state(False)

    def __init__(self, end: End, server: MySqlServer, lagging: Alarm, poll_ns: int) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{end.process.path}/{server.address}")
        self.end, self.server, self.lagging = end, server, lagging
        self.timeout = Timer(kernel, f"{self.path}/late")
        # Times are whole seconds, and a reading must be older than InstancePollSeconds. Servers
        # that were discovered together are polled together.
        every_ns = poll_ns + NS_PER_S
        phase = kernel.stream(end.process.path, "polls").uniform_at(0)
        grid = Regular(int(phase * every_ns), every_ns)
        Ticker(kernel, f"{self.path}/poll", grid, lambda: self.is_outdated, self.read)

    @computed
    def outcome(self) -> str:
        """The result that a check would have now. It includes SHOW MASTER STATUS."""
        server = self.server
        listening = server.listening and not server.refuses_logins
        outcome = self.end.call(server.process, listening=listening)
        return "hung" if outcome == "answered" and server.blocks_status_queries else outcome

    @property
    def is_responsive(self) -> bool:
        """Whether the server would accept a statement now."""
        return self.outcome == "answered"

    @property
    def _reading(self) -> Reading:
        if not self.is_responsive:
            return self.last_reading._replace(valid=False)
        server = self.server
        io = server.io_thread.running
        replicates = io == "Yes" and server.sql_running
        return Reading(
            True, server.master, replicates, io == "Connecting", self.lagging.due, server.read_only
        )

    @computed
    def is_outdated(self) -> bool:
        """Whether a check would change the last reading."""
        return (
            self.end.process.running and not self.is_pending and self._reading != self.last_reading
        )

    def read(self) -> None:
        """Check the server now."""
        if self.outcome in ("silent", "hung") and self.last_reading.valid:
            if not self.is_pending:
                self.is_pending = True
                timeout_ns = (
                    _SOURCE_TIMEOUT_NS if self.last_reading.source is None else TCP_TIMEOUT_NS
                )
                self.timeout.set(self.kernel.now + timeout_ns, self._store_reading)
        else:
            self._store_reading()

    def _store_reading(self) -> None:
        self.is_pending = False
        if self.end.process.running:
            self.last_reading = self._reading


def analyse_source(source: Reading, replicas: Sequence[Reading]) -> Analysis:
    """Return the failure analysis of a source."""
    valid = [replica for replica in replicas if replica.valid]
    replicating = any(replica.is_replicating for replica in valid)
    if source.valid:
        return (
            "NoWriteableMasterStructureWarning" if source.read_only and replicating else "NoProblem"
        )
    if not valid:
        return "DeadMasterAndReplicas"
    if not replicating:
        return "DeadMaster" if len(valid) == len(replicas) else "DeadMasterAndSomeReplicas"
    if all(replica.is_lagging for replica in replicas):
        return "UnreachableMasterWithLaggingReplicas"
    return "UnreachableMaster"
