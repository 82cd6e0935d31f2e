"""One Orchestrator's probes of the servers, and its failure analysis.

Source: ``ReadOutdatedInstanceKeys`` and ``ReadTopologyInstanceBufferable`` in ``instance_dao.go``;
``GetReplicationAnalysis`` in ``analysis_dao.go``.
"""

from __future__ import annotations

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

_LATE_NS: Final = NS_PER_S
"""``lastAttemptedCheckTimer``: after so long a source without an answer counts as failed."""
TCP_TIMEOUT_NS: Final = 10 * NS_PER_S
"""``MySQLDiscoveryReadTimeoutSeconds``: a replica only then (``count_valid_replicas``)."""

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
"""Those for which it promotes a replica."""


class Reading(NamedTuple):
    """A row of ``database_instance``. If the last check was not ``valid``, the rest is older."""

    valid: bool
    source: MySqlServer | None
    replicates: bool
    connects: bool
    lags: bool
    read_only: bool


class Probe(Entity):
    """The checks of one server. ``waits``: one is under way and gets no answer.

    ``lagging`` is due when the heartbeat in that server is too old.
    """

    end: Final[End]
    server: Final[MySqlServer]
    lagging: Final[Alarm]
    late: Final[Timer]
    seen: Reading = state(Reading(False, None, False, False, False, False))
    waits: bool = state(False)

    def __init__(self, end: End, server: MySqlServer, lagging: Alarm, poll_ns: int) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{end.process.path}/{server.address}")
        self.end, self.server, self.lagging = end, server, lagging
        self.late = Timer(kernel, f"{self.path}/late")
        # Times are whole seconds, and a reading must be older than InstancePollSeconds. Servers
        # that were discovered together are asked together.
        every_ns = poll_ns + NS_PER_S
        phase = kernel.stream(end.process.path, "polls").uniform_at(0)
        grid = Regular(int(phase * every_ns), every_ns)
        Ticker(kernel, f"{self.path}/poll", grid, lambda: self.has_news, self.read)

    @computed
    def found(self) -> str:
        """The result of a check now."""
        server = self.server
        return self.end.call(
            server.process, listening=server.listening and not server.refuses_logins
        )

    @property
    def answers(self) -> bool:
        """Whether the server would take a statement now."""
        return self.found == "answered"

    @property
    def _reading(self) -> Reading:
        if not self.answers:
            return self.seen._replace(valid=False)
        server = self.server
        io = server.io_thread.running
        replicates = io == "Yes" and server.sql_running
        return Reading(
            True, server.master, replicates, io == "Connecting", self.lagging.due, server.read_only
        )

    @computed
    def has_news(self) -> bool:
        """Whether a check would change what is known."""
        return self.end.process.running and not self.waits and self._reading != self.seen

    def read(self) -> None:
        """Check the server now."""
        if self.found in ("silent", "hung") and self.seen.valid:
            if not self.waits:
                self.waits = True
                patience_ns = _LATE_NS if self.seen.source is None else TCP_TIMEOUT_NS
                self.late.set(self.kernel.now + patience_ns, self._note)
        else:
            self._note()

    def _note(self) -> None:
        self.waits = False
        if self.end.process.running:
            self.seen = self._reading


def analysis_of(source: Reading, replicas: Sequence[Reading]) -> Analysis:
    """Return what is wrong with a source."""
    valid = [one for one in replicas if one.valid]
    replicating = any(one.replicates for one in valid)
    if source.valid:
        return (
            "NoWriteableMasterStructureWarning" if source.read_only and replicating else "NoProblem"
        )
    if not valid:
        return "DeadMasterAndReplicas"
    if not replicating:
        return "DeadMaster" if len(valid) == len(replicas) else "DeadMasterAndSomeReplicas"
    if all(one.lags for one in replicas):
        return "UnreachableMasterWithLaggingReplicas"
    return "UnreachableMaster"
