"""One etcd cluster: its members, and the keys that they have agreed on.

Model card: ``docs/models/etcd.md``.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import combinations
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.leased_keys import LeasedKeys, LeaseTimes
from sengu.models.base.stores.store import Store
from sengu.models.base.system import Lane
from sengu.models.etcd.commands import ETCD_COMMANDS
from sengu.models.etcd.member import Member
from sengu.models.etcd.requests import Connection
from sengu.models.etcd.spec import EtcdSpec
from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.packet_loss import LossyConnection, interpolate_wait_s, p_silence, silence_s
from sengu.sim.state import Entity, computed
from sengu.sim.trace import Trace

if TYPE_CHECKING:
    from sengu.models.application.application import Application

_CLOSED_AFTER_S: Final = 5.0

# Chosen so that clusters of three lose their leader as often, and know one for as long, as real
# ones (``etcd_loss.csv`` in ``tests/fidelity/data/own``).
_P_MEASURED: Final = (0.0, 0.1, 0.2, 0.3, 0.4)
_WAIT_MEASURED_S: Final = (0.2, 0.25, 0.35, 0.35, 0.6)


class Heartbeats(LossyConnection):
    """The connection between two members, on a network that loses packets.

    ``stalled``: no heartbeat arrives, for longer than ``shortest_s``, the election time-out. A
    leader sends one every 100 ms, whether or not the last one has arrived. **A member that has
    heard nothing for 5 s closes the connection** and opens another (``ConnReadTimeout`` in
    ``rafthttp/peer.go`` of etcd 3.4.23). So TCP never gets as slow as for clients that wait.
    """

    @property
    def _wait_s(self) -> float:
        """Until TCP sends a lost heartbeat again."""
        return interpolate_wait_s(self.loss.p, _P_MEASURED, _WAIT_MEASURED_S)

    def begins_per_s(self) -> float:
        """Return how often a second a silence begins while heartbeats arrive."""
        return self.exchanges_per_s * p_silence(self.loss.p, self._wait_s, self.shortest_s)

    def length_s(self) -> float:
        """Return how long the silence that begins now lasts, s."""
        drawn_s = silence_s(self.loss.p, self._wait_s, self.shortest_s, self.uniform())
        return min(drawn_s, max(_CLOSED_AFTER_S, self.shortest_s))


def lease_times(spec: EtcdSpec) -> LeaseTimes:
    """Return the rules of ``lease/lessor.go`` (``runLoop``, ``Promote``) in etcd 3.4.23."""
    # minTTL in ``NewServer`` (etcdserver/server.go): 1.5 election timeouts, in whole seconds.
    least_ns = -(-spec.election_timeout * 3 // 2 // NS_PER_S) * NS_PER_S
    return LeaseTimes(least_ns, spec.election_timeout, from_seconds(0.5))


class EtcdCluster(Entity):
    """The whole cluster. ``processes`` has the etcd process of each member, by host.

    That of a Kubernetes control plane has another ``name``, and leases with other ``times``.

    Raises ValueError if a member of the spec has no process.
    """

    network: Final[Network]
    spec: Final[EtcdSpec]
    keys: Final[LeasedKeys]
    members: Final[dict[str, Member]]
    commands: ClassVar = ETCD_COMMANDS

    def __init__(
        self,
        kernel: Kernel,
        trace: Trace,
        network: Network,
        spec: EtcdSpec,
        processes: Mapping[str, Process],
        name: str = "etcd",
        times: LeaseTimes | None = None,
    ) -> None:
        super().__init__(kernel, name)
        missing = sorted(set(spec.members) - set(processes))
        if missing:
            raise ValueError(f"etcd members without a process: {', '.join(missing)}")
        self.network = network
        self.spec = spec
        self.keys = LeasedKeys(
            kernel, name, trace, lambda: self.leader is not None, times or lease_times(spec)
        )
        hosts = sorted(set(spec.members))
        self.members = {host: Member(processes[host], network, self.keys, spec) for host in hosts}
        self._connect(network)

    def connections(self, client: Process) -> tuple[Connection, ...]:
        """Return the connections of a client to the members, closed."""
        return tuple(Connection(client, self.network, one) for one in self.members.values())

    def _connect(self, network: Network) -> None:
        shortest_s = to_seconds(self.spec.election_timeout)
        connections = {
            (one, other): Heartbeats(
                self.kernel,
                f"{self.path}/heartbeats/{one}={other}",
                network.route(one, other).loss,
                exchanges_per_s=1 / to_seconds(self.spec.heartbeat_interval),
                shortest_s=shortest_s,
            )
            for one, other in combinations(self.members, 2)
        }
        for host, member in self.members.items():
            member.others = tuple(one for one in self.members.values() if one is not member)
            member.connections = tuple(
                connections[min(host, one.host), max(host, one.host)] for one in member.others
            )

    @computed
    def leader(self) -> Member | None:
        """The leader that can commit now, if there is one."""
        leading = [one for one in self.members.values() if one.role == "leader" and one.has_quorum]
        return max(leading, key=lambda one: one.term, default=None)

    @property
    def programs(self) -> Iterable[Member]:
        """Those that understand ``commands``."""
        return self.members.values()

    @property
    def lane(self) -> Lane:
        """Its lane in a timeline: does it have a leader, and do all members follow?"""

        def state() -> str:
            leader = self.leader
            if leader is None:
                return "no leader"
            in_step = all(one is leader or leader.reaches(one) for one in self.members.values())
            return "leader" if in_step else "members missing"

        return Lane(self.path, self.path, state)

    def bootstrap(self, leader: str = "") -> None:
        """Put the cluster into its steady state now; call it once, before the run.

        ``leader`` is the host whose member leads; otherwise it is drawn.
        """
        running = [member for member in self.members.values() if member.process.running]
        if not running:
            return
        first = self.kernel.stream(self.path, "first-leader").choice(running)
        first = self.members.get(leader, first)
        for member in self.members.values():
            member.term = 1
        first.lead()


def build_etcd(
    ground: Infrastructure,
    stores: Mapping[str, Store],
    applications: Mapping[str, tuple[Application, ...]],
) -> EtcdCluster:
    """Start its members in the steady state; whoever keeps keys there comes later."""
    spec = ground.design.etcd
    assert spec is not None
    return started_cluster(ground, spec, "etcd", spec.restart)


def started_cluster(
    ground: Infrastructure, spec: EtcdSpec, program: str, restart: Distribution | None, *more: Any
) -> EtcdCluster:
    """Start members that run in this program; ``more`` are further arguments of the cluster."""
    hosts = sorted(spec.members)
    processes = {host: ground.table.make(program, host, restart) for host in hosts}
    cluster = EtcdCluster(ground.kernel, ground.trace, ground.network, spec, processes, *more)
    for process in processes.values():
        process.start()
    cluster.bootstrap()
    return cluster
