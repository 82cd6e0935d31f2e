"""The data of a server that acknowledges a write when the others have it: nothing is under way."""

from __future__ import annotations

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


class AgreedData(ReplicatedData):
    """A server whose data is replicated by consensus.

    ``source``: whose writes it gets. ``phase`` is ``open`` while clients can connect, and
    ``change`` leads to the next one.
    """

    greets: ClassVar[bool] = True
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

    def copied(self) -> ReplicatedData | None:
        """Return whose writes it gets."""
        return self.source

    def lag_ns(self, master: ReplicatedData) -> int:
        """No time: the others have a write when it is acknowledged."""
        return 0

    def receive(self, source: ReplicatedData | None) -> None:
        """Get what that one writes, and what was missing; None: keep what it has."""
        self.freeze_own()
        self.source, self.follows = source, source is not None
        if source is not None:
            self.head, self.head_since_ns = source.head_now(), self.kernel.now

    def copy(self, donor: ReplicatedData, others: Iterable[ReplicatedData] = ()) -> None:
        """Get what that one has, and nothing else. What ``others`` lack, too, is lost."""
        held, kept = self.head_now(), donor.head_now()
        self.source, self.follows = None, False
        self.head, self.head_since_ns = kept, self.kernel.now
        left: list[Head] = [kept, *(one.head_now() for one in others)]
        if self.branches.missing(held, left) >= 0.5:
            self.record("writes-lost", count=round(self.branches.discard(held, left)))

    def later(self, law: Distribution, call: Callable[[], object]) -> None:
        """Do the next change after a time; it replaces one that is under way."""
        self.change.set(self.kernel.now + self.takes_ns(law), call)
