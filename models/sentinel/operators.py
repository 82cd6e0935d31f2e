"""Manual operations on Sentinels.

The talk's operator moves a Sentinel to the other host after each failover. The on-call operator
demotes a second master if no Sentinel does.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.infrastructure import Infrastructure, ProcessTable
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

if TYPE_CHECKING:
    from sengu.models.sentinel.store_failover import Sentinels


class SentinelMover(Entity):
    """An operator who moves a Sentinel off the new master's host, as on slide 39 of the talk.

    The goal is one Sentinel on the master's host and two on the replica's host. After a failover,
    the operator stops a Sentinel on the new master's host, and starts one with a new run ID on the
    old master's host. Without SENTINEL RESET, the others keep counting the stopped one.

    RESET also forgets any Redis server that is detached at that moment, which would return as an
    unmonitored second master. The operator therefore waits until all replicas follow the master.
    """

    spec: Final[MoveSpec]
    store: Final[RedisStore]
    sentinel_spec: Final[SentinelSpec]
    group: Final[SentinelGroup]
    network: Final[Network]
    table: Final[ProcessTable]
    operator: Final[Operator]
    moved: int = hidden(0)
    reset_wanted: bool = state(False)

    def __init__(
        self,
        infra: Infrastructure,
        spec: MoveSpec,
        store: RedisStore,
        sentinel_spec: SentinelSpec,
        group: SentinelGroup,
    ) -> None:
        kernel = infra.kernel
        super().__init__(kernel, f"operator/sentinel-mover/{store.name}")
        self.spec = spec
        self.store = store
        self.sentinel_spec = sentinel_spec
        self.group = group
        self.network = infra.network
        self.table = infra.table

        self.operator = Operator(kernel, f"sentinel-mover/{store.name}", infra.trace)
        Watch(
            kernel, f"{self.path}/sees", self._crowded_master_host, self._schedule_move, initial=""
        )
        Watch(kernel, f"{self.path}/may-reset", self._may_reset, self._reset, initial=False)

    def _running_sentinels(self) -> list[Sentinel]:
        return [sentinel for sentinel in self.group.members if sentinel.process.running]

    def _crowded_master_host(self) -> str:
        """Return the master's host if the Sentinels agree on the master and most run on that host.

        A Sentinel that is down still counts, since it returns with its host.
        """
        running = self._running_sentinels()
        masters = {sentinel.reported_master for sentinel in running}
        if len(masters) != 1:
            return ""

        _, _, host = masters.pop().partition("@")
        hosts = [sentinel.process.host.name for sentinel in self.group.members]
        can_move = any(sentinel.process.host.name == host for sentinel in running)
        has_majority = 2 * hosts.count(host) > len(hosts)
        return host if can_move and has_majority else ""

    def _schedule_move(self, host: str) -> None:
        if host:
            self.operator.do_after(self.spec.after, self._move)

    def _move(self) -> bool:
        host = self._crowded_master_host()
        if not host:
            return False

        others = [name for name in self.store.spec.hosts if name != host]
        targets = [name for name in others if not self.table.hosts[name].down]
        if not targets:
            # All other hosts are down, so try again after another delay.
            self.operator.do_after(self.spec.after, self._move)
            return False

        self._relocate(host, targets[0])
        return True

    def _relocate(self, host: str, target: str) -> None:
        running = self._running_sentinels()
        leaving = next(sentinel for sentinel in running if sentinel.process.host.name == host)
        master = leaving.reported_master
        self.group.remove(leaving)

        self.moved += 1
        program = f"{self.store.name}-moved{self.moved}"
        process = self.table.make(
            program, target, self.sentinel_spec.restart, self.sentinel_spec.start_at_boot
        )
        process.start()
        added = self.group.add(process, self.sentinel_spec, self.network, master)
        self.operator.record("sentinel-moved", stopped=leaving.name, started=added.name)

        self.reset_wanted = self.spec.reset
        if self._crowded_master_host() == host:
            self.operator.do_after(self.spec.after, self._move)

    def _may_reset(self) -> bool:
        """Return whether a RESET is pending, and all replicas follow a single master."""
        if not self.reset_wanted:
            return False

        for link in self.store.links.values():
            if link.is_up:
                continue
            is_master = link.server.role == "master" and not link.server.master
            if not is_master:
                return False

        masters = sum(server.role == "master" for server in self.store.servers.values())
        return masters == 1

    def _reset(self, may_reset: bool) -> None:
        if may_reset:
            self.reset_wanted = False
            for sentinel in self._running_sentinels():
                sentinel.reset()


def rejoin_second_master(on_call: OnCall, sentinels: Sentinels) -> None:
    """Add an alert for a second master that no Sentinel demotes."""
    store, group = sentinels.store, sentinels.group

    def masters() -> list[RedisServer]:
        servers = sentinels.select_present(store.servers.values())
        return [server for server in servers if server.process.running and server.role == "master"]

    def has_two_masters() -> bool:
        return len(masters()) > 1

    def rejoin(operator: Operator) -> bool:
        """Send SLAVEOF to every other master, once all Sentinels agree on the current one."""
        answers = {
            sentinel.reported_master for sentinel in group.members if sentinel.process.running
        }
        if sentinels.absentees is not None and (promoted := sentinels.absentees.unconfirmed_master):
            answers = {promoted.address}
        if len(answers) != 1:
            operator.record("cannot-rejoin", reason="the Sentinels disagree")
            return True

        master = store.servers[answers.pop()]
        for server in masters():
            if server is not master:
                operator.record("rejoins", server=server.address, master=master.address)
                server.replicaof(master)
        return False

    on_call.add_alert(
        f"{REJOIN}/{store.name}", has_two_masters, rejoin, name=f"rejoiner/{store.name}"
    )
