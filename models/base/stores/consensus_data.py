"""Synchronously replicated data: a write is acknowledged only once the other servers have it."""

from collections.abc import Callable, Iterable
from typing import ClassVar, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.branches import Branches, Head
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.sim.distributions import Distribution
from sengu.sim.network import Network
from sengu.sim.state import hidden, state
from sengu.sim.timer import Timer

Phase = Literal["down", "starting", "joining", "open", "stopping"]


class ConsensusData(ReplicatedData):
    """A server whose data is replicated by consensus.

    ``source`` is the server whose writes it receives. ``phase`` is ``open`` while clients can
    connect, and the timer ``change`` drives the transition to the next phase.
    """

    sends_greeting: ClassVar[bool] = True
    branches: Final[Branches]
    change: Final[Timer]
    phase: Phase = state("down")
    source: ReplicatedData | None = hidden(None)

    def __init__(self, process: Process, branches: Branches, network: Network) -> None:
        super().__init__(process, network)
        self.branches = branches
        self.change = Timer(process.kernel, f"{self.path}/change")

    @property
    def listening(self) -> bool:
        """Whether clients can connect."""
        return self.phase == "open"

    def replication_source(self) -> ReplicatedData | None:
        """Return the server that this one replicates from."""
        return self.source

    def lag_ns(self, master: ReplicatedData) -> int:
        """Return 0, because a write is acknowledged only after every server has it."""
        return 0

    def receive(self, source: ReplicatedData | None) -> None:
        """Catch up with ``source`` and follow its writes. With None, stop receiving writes."""
        self.snapshot_position()
        self.source, self.follows = source, source is not None
        if source is not None:
            self.head, self.head_since_ns = source.current_head(), self.kernel.now

    def copy(self, donor: ReplicatedData, others: Iterable[ReplicatedData] = ()) -> None:
        """Replace the data with the donor's.

        Writes that neither the donor nor any of the ``others`` has are counted as lost.
        """
        own_head, donor_head = self.current_head(), donor.current_head()
        self.source, self.follows = None, False
        self.head, self.head_since_ns = donor_head, self.kernel.now
        surviving: list[Head] = [donor_head, *(server.current_head() for server in others)]
        if self.branches.count_missing_writes(own_head, surviving) >= 0.5:
            self.record("writes-lost", count=round(self.branches.discard(own_head, surviving)))

    def schedule_transition(self, delay: Distribution, call: Callable[[], object]) -> None:
        """Schedule the next phase transition, replacing any pending one."""
        self.change.set(self.kernel.now + self.draw_duration_ns(delay), call)
