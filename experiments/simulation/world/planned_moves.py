"""Move leaders and virtual IPs off a host before maintenance.

Each function changes the simulated world, and reports the equivalent shell commands.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Final

from sengu.models.assembly.faults.kinds import build_effect
from sengu.models.base.network.server import Server
from sengu.models.base.stores.fronts import Addresses
from sengu.models.keepalived.vrrp import VrrpInstance
lazy from sengu.experiments.simulation.world.world import World

_AWAIT_ADDRESS: Final = "ssh {} ip -br -4 address   # until it has the moving address"


def move_leader(world: World, target: str, remaining: Sequence[str]) -> Iterator[str]:
    """Move etcd leadership off a member that will stop, preferably to an already updated member.

    The leader at maintenance time is not known in advance, so the command is issued for every
    member.
    """
    etcd = world.clusters.get("etcd")
    host = target.rpartition("@")[2]
    if etcd is None or host not in etcd.members or target not in (host, f"etcd@{host}"):
        return

    member = etcd.members[host]
    if not member.others or world.service.design.hosts[host].pod:
        return

    pending_hosts = {name.rpartition("@")[2] for name in remaining}
    successor = min(reversed(member.others), key=lambda other: other.host in pending_hosts)
    member.move_leader(successor)

    successor_id = f"$(ssh {successor.host} etcdctl endpoint status | cut -d, -f2)"
    yield f'ssh {host} etcdctl move-leader {successor_id}   # "no leader endpoint given" is as good'


def preemption_commands(world: World, target: str) -> Iterator[str]:
    """Yield the command that waits until a host has taken back its virtual IP.

    The preemption breaks connections.
    """
    for instance in _vrrp_instances(world):
        loses_address = target in (instance.host, instance.process.path) and instance.has_address
        if not loses_address or instance.spec.nopreempt:
            continue
        if all(instance.priority > other.priority for other in instance.others):
            yield _AWAIT_ADDRESS.format(instance.host)


def _vrrp_instances(world: World) -> list[VrrpInstance]:
    instances = []
    for front in world.frontends.values():
        if not isinstance(front, Addresses):
            continue
        for address in front.values():
            instances += [holder for holder in address.holders if isinstance(holder, VrrpInstance)]
    return instances


class ManualAddressMoves:
    """Manual moves of virtual IPs that point directly at a store and do not track its master.

    keepalived releases an address when it is stopped. An instance that would preempt the address
    stays stopped, even across a reboot, until the master is back on its host.
    """

    def __init__(self, world: World, cause: str) -> None:
        self.world = world
        self.cause = cause
        self._vrrp_instances: Final = _vrrp_instances(world)
        self._stopped: dict[VrrpInstance, tuple[str, Callable[[], object]]] = {}

    @property
    def is_settled(self) -> bool:
        """Whether no host is about to take over an address."""
        running = (instance for instance in self._vrrp_instances if instance.process.running)
        return all(instance.role != "BACKUP" or instance.leaders for instance in running)

    def waiting_stores(self) -> list[str]:
        """Return the stores whose master must move back before their keepalived is restarted."""
        return sorted({store for store, _ in self._stopped.values()})

    def move_address(self, store: str, old: Server, successor: Server) -> Iterator[None]:
        """Move the address during a switchover, yielding whenever the operator has to wait.

        The address may move first, to a read-only replica that is still being promoted.
        """
        servers = self.world.stores[store]
        runbook = self.world.runbooks[store]
        by_host = {instance.host: instance for instance in self._find_store_instances(store)}
        previous = by_host.get(old.process.host.name)
        new = by_host.get(successor.process.host.name)
        if previous is None or new is None:
            return

        was_stopped = new in self._stopped
        if successor.read_only and not servers.writable_masters:
            self._move(store, new)
        while {*servers.writable_masters} <= {old}:
            yield

        # The promoted server need not be the intended one.
        promoted = servers.writable_masters[0]
        new = by_host.get(promoted.process.host.name, new)
        self._move(store, new)
        runbook.execute(lambda: None, _AWAIT_ADDRESS.format(new.host))

        undo = f"{_systemctl(previous, 'start')}; {_systemctl(new, 'stop')}"
        runbook.undoes = f"{runbook.undoes}; {undo}" if runbook.undoes else undo

        while not new.has_address:
            yield
        for other in new.others:
            if other.spec.nopreempt or other.priority <= new.priority:
                self._start(other)

        commands = [_systemctl(other, "disable") for other in new.others if other in self._stopped]
        if was_stopped:
            commands.append(_systemctl(new, "enable"))
        runbook.execute(lambda: None, *commands)

    def _move(self, store: str, new: VrrpInstance) -> None:
        """Stop every instance that holds the address or outranks ``new``."""
        self._start(new)
        for other in new.others:
            if other not in self._stopped and (other.has_address or other.outranks(new)):
                self._stop(store, other)

    def start_all(self) -> None:
        """Restart all stopped instances, even if the work was abandoned."""
        for instance in [*self._stopped]:
            self._start(instance)

    def _find_store_instances(self, store: str) -> list[VrrpInstance]:
        """Return the instances that can hold an address by which clients reach a store directly."""
        uses = (pool.spec for pool in self.world.service.pools.get(store, ()))
        if not any(use.resolver == "keepalived" and use.haproxy is None for use in uses):
            return []

        instances = []
        for instance in self._vrrp_instances:
            has_server = self.world.stores[store].server_on(instance.host) is not None
            tracks_master = any(script.spec.asks == "role:master" for script in instance.scripts)
            if has_server and not tracks_master:
                instances.append(instance)
        return instances

    def _stop(self, store: str, instance: VrrpInstance) -> None:
        board = self.world.board
        path = instance.process.path
        effect = build_effect(self.cause, "down", path, self.world.targets)
        fault = board.begin(self.cause, "down", path, effect)

        self._stopped[instance] = store, partial(board.end, fault)
        self.world.runbooks[store].execute(lambda: None, _systemctl(instance, "stop"))

    def _start(self, instance: VrrpInstance) -> None:
        if instance in self._stopped:
            store, end_fault = self._stopped.pop(instance)
            end_fault()
            runbook = self.world.runbooks[store]
            runbook.execute(instance.process.start, _systemctl(instance, "start"))


def _systemctl(instance: VrrpInstance, verb: str) -> str:
    return f"ssh {instance.host} systemctl {verb} keepalived"
