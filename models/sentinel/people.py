"""Operators who see to Sentinels.

The talk's operator moves one to the other host after each failover. Those on call make a second
master a replica when no Sentinel does it.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.hosts.ground import Infrastructure, ProcessTable
from sengu.models.base.people.on_call import REJOIN, OnCall
from sengu.models.base.people.operator import MoveSpec, Operator
from sengu.models.redis.server import RedisServer
from sengu.models.redis.store import RedisStore
from sengu.models.sentinel.group import SentinelGroup
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.spec import SentinelSpec
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch


class SentinelMover(Entity):
    """Moves a Sentinel from the new master's host to the other, as slide 39 of the talk asks.

    The counts are 1 on the master's host and 2 on the slave's. After a failover one Sentinel on
    the new master's host is stopped and another is set up on the old master's host: a new process
    with a new run id. Without SENTINEL RESET the others go on counting the stopped one. A RESET
    also forgets a Redis that is not attached at that moment, which then comes back as a second
    master that no Sentinel knows; so the operator resets once all of them follow the master.
    """

    spec: Final[MoveSpec]
    store: Final[RedisStore]
    watchers: Final[SentinelSpec]
    group: Final[SentinelGroup]
    network: Final[Network]
    table: Final[ProcessTable]
    operator: Final[Operator]
    moved: int = hidden(0)
    reset_wanted: bool = state(False)

    def __init__(
        self,
        ground: Infrastructure,
        spec: MoveSpec,
        store: RedisStore,
        watchers: SentinelSpec,
        group: SentinelGroup,
    ) -> None:
        kernel = ground.kernel
        super().__init__(kernel, f"operator/sentinel-mover/{store.name}")
        self.spec = spec
        self.store = store
        self.watchers = watchers
        self.group = group
        self.network = ground.network
        self.table = ground.table
        self.operator = Operator(kernel, f"sentinel-mover/{store.name}", ground.trace)
        Watch(kernel, f"{self.path}/sees", self._wrong_host, self._plan, initial="")
        Watch(kernel, f"{self.path}/may-reset", self._may_reset, self._reset, initial=False)

    def _living(self) -> list[Sentinel]:
        return [sentinel for sentinel in self.group.members if sentinel.process.running]

    def _wrong_host(self) -> str:
        """Return the master's host if all running Sentinels agree on it and it has too many."""
        living = self._living()
        masters = {sentinel.answer for sentinel in living}
        if len(masters) != 1:
            return ""
        host = masters.pop().partition("@")[2]
        here = sum(sentinel.process.host.name == host for sentinel in living)
        return host if here > len(living) - here else ""

    def _plan(self, host: str) -> None:
        if host:
            self.operator.do_after(self.spec.after, self._move)

    def _move(self) -> bool:
        host = self._wrong_host()
        others = [name for name in self.store.spec.hosts if name != host]
        targets = [name for name in others if not self.table.hosts[name].down]
        if not host:
            return False
        if not targets:
            # Nowhere to put it yet: look again when that host is back, not sooner.
            self.operator.do_after(self.spec.after, self._move)
            return False
        self._relocate(host, targets[0])
        return True

    def _relocate(self, host: str, target: str) -> None:
        leaving = next(s for s in self._living() if s.process.host.name == host)
        master = leaving.answer
        self.group.remove(leaving)
        self.moved += 1
        program = f"{self.store.name}-moved{self.moved}"
        process = self.table.make(program, target, self.watchers.restart)
        process.start()
        made = self.group.add(process, self.watchers, self.network, master)
        self.operator.record("sentinel-moved", stopped=leaving.name, started=made.name)
        self.reset_wanted = self.spec.reset
        if self._wrong_host() == host:
            self.operator.do_after(self.spec.after, self._move)

    def _may_reset(self) -> bool:
        return (
            self.reset_wanted
            and all(
                link.up or (link.server.role == "master" and not link.server.master)
                for link in self.store.links.values()
            )
            and sum(server.role == "master" for server in self.store.servers.values()) == 1
        )

    def _reset(self, may_reset: bool) -> None:
        if may_reset:
            self.reset_wanted = False
            for sentinel in self._living():
                sentinel.reset()


def rejoin_second_master(on_call: OnCall, store: RedisStore, group: SentinelGroup) -> None:
    """Have operators make a second master a replica again, when no Sentinel does it."""

    def masters() -> list[RedisServer]:
        servers = store.servers.values()
        return [one for one in servers if one.process.running and one.role == "master"]

    def two() -> bool:
        return len(masters()) > 1

    def rejoin(operator: Operator) -> bool:
        """SLAVEOF, sent to every master but the one that all Sentinels name, once they agree."""
        answers = {sentinel.answer for sentinel in group.members if sentinel.process.running}
        if len(answers) != 1:
            operator.record("cannot-rejoin", reason="the Sentinels disagree")
            return True
        master = store.servers[answers.pop()]
        for server in masters():
            if server is not master:
                operator.record("rejoins", server=server.address, master=master.address)
                server.replicaof(master)
        return False

    on_call.add_alert(f"{REJOIN}/{store.name}", two, rejoin, name=f"rejoiner/{store.name}")
