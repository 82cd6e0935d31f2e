"""Operators' care for the Sentinels that were down or cut off during a manual promotion.

Such a Sentinel still names the old master. Unless another one tells it of a newer configuration, it
demotes the promoted server, and every write since is lost. Operators therefore correct its
configuration before it can reach that server.
"""

from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.sentinel.group import SentinelGroup
from sengu.models.sentinel.sentinel import Sentinel
from sengu.sim.state import Entity, state
from sengu.sim.watch import Watch


class AbsentSentinels(Entity):
    """The ``absent`` Sentinels, which have yet to learn of ``master`` and its ``epoch``."""

    group: Final[SentinelGroup]
    absent: tuple[Sentinel, ...] = state(())
    master: Server | None = state(None)
    epoch: int = state(0)

    def __init__(self, group: SentinelGroup) -> None:
        super().__init__(group.kernel, f"{group.path}/absent")
        self.group = group

        nobody: list[Sentinel] = []
        Watch(self.kernel, f"{self.path}/returned", self._find_returned, self._repoint, nobody)

    def announce(self, master: Server, epoch: int) -> None:
        """Point each Sentinel to a master: now, or as soon as it runs and reaches that master."""
        self.master = master
        self.epoch = epoch
        self.absent = tuple(each for each in self.group.members if each.master != master.address)
        self._repoint(self._find_returned())

    @property
    def unconfirmed_master(self) -> Server | None:
        """The promoted server, while some Sentinels are absent and no other has moved on."""
        if not self.absent:
            return None
        present = (sentinel for sentinel in self.group.members if sentinel not in self.absent)
        return None if any(each.config_epoch > self.epoch for each in present) else self.master

    def _find_returned(self) -> list[Sentinel]:
        master = self.master
        if master is None:
            return []
        running = (sentinel for sentinel in self.absent if sentinel.process.running)
        return [sentinel for sentinel in running if master.is_linked_to(sentinel.process)]

    def _repoint(self, sentinels: list[Sentinel]) -> None:
        self.absent = tuple(other for other in self.absent if other not in sentinels)
        for sentinel in sentinels:
            if self.master is not None and sentinel.master != self.master.address:
                sentinel.repoint(self.master.address, self.epoch)
