"""An etcd cluster: its members and its committed keys.

Model card: ``docs/models/etcd.md``.
"""

from collections.abc import Iterable, Mapping
from itertools import combinations
from typing import Any, ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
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
from sengu.sim.watch import Watch

_CLOSED_AFTER_S: Final = 5.0

# Fitted so that three-member clusters match real ones in how often they lose their leader, and in
# how long they have a leader (``etcd_loss.csv`` in ``tests/fidelity/data/own``).
_P_MEASURED: Final = (0.0, 0.1, 0.2, 0.3, 0.4)
_WAIT_MEASURED_S: Final = (0.2, 0.25, 0.35, 0.35, 0.6)


class Heartbeats(LossyConnection):
    """The connection between two members on a lossy network.

    It is ``stalled`` when no heartbeat arrives for longer than ``shortest_s``, the election
    timeout. The leader sends one every 100 ms, whether or not the previous one arrived. **After 5 s
    of silence a member closes the connection** and opens a new one (``ConnReadTimeout`` in
    ``rafthttp/peer.go`` of etcd 3.4.23), so TCP's backoff never grows as long as for a client.
    """

    @property
    def _wait_s(self) -> float:
        """The time until TCP retransmits a lost heartbeat."""
        return interpolate_wait_s(self.loss.p, _P_MEASURED, _WAIT_MEASURED_S)

    def stalls_per_s(self) -> float:
        """Return the rate per second at which stalls start."""
        return self.exchanges_per_s * p_silence(self.loss.p, self._wait_s, self.shortest_s)

    def draw_stall_length_s(self) -> float:
        """Sample the length in seconds of a stall that starts now."""
        drawn_s = silence_s(self.loss.p, self._wait_s, self.shortest_s, self.uniform())
        return min(drawn_s, max(_CLOSED_AFTER_S, self.shortest_s))


def lease_times(spec: EtcdSpec) -> LeaseTimes:
    """Return the lease timing of etcd 3.4.23 (``runLoop``, ``Promote`` in ``lease/lessor.go``)."""
    # minTTL in ``NewServer`` (etcdserver/server.go): 1.5 election timeouts, in whole seconds.
    min_ttl_ns = -(-spec.election_timeout * 3 // 2 // NS_PER_S) * NS_PER_S
    return LeaseTimes(min_ttl_ns, spec.election_timeout, from_seconds(0.5))


class EtcdCluster(Entity):
    """An etcd cluster. ``processes`` has the etcd process of each member, by host.

    A Kubernetes control plane passes its own ``name`` and lease ``times``. Raises ValueError if a
    member has no process.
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

        nobody: list[Member] = []
        Watch(kernel, f"{self.path}/returned", self._find_returned, self._add_back, nobody)

    def connections(self, client: Process) -> tuple[Connection, ...]:
        """Create a client's connections to the members, initially closed."""
        return tuple(Connection(client, self.network, member) for member in self.members.values())

    def _connect(self, network: Network) -> None:
        shortest_s = to_seconds(self.spec.election_timeout)
        connections = {
            (first, second): Heartbeats(
                self.kernel,
                f"{self.path}/heartbeats/{first}={second}",
                network.route(first, second).loss,
                exchanges_per_s=1 / to_seconds(self.spec.heartbeat_interval),
                shortest_s=shortest_s,
            )
            for first, second in combinations(self.members, 2)
        }
        for host, member in self.members.items():
            member.others = tuple(peer for peer in self.members.values() if peer is not member)
            member.connections = tuple(
                connections[min(host, peer.host), max(host, peer.host)] for peer in member.others
            )

    @computed
    def leader(self) -> Member | None:
        """The leader that can commit now, if there is one."""
        leaders = [
            member
            for member in self.members.values()
            if member.role == "leader" and member.has_quorum
        ]
        return max(leaders, key=lambda member: member.term, default=None)

    @property
    def programs(self) -> Iterable[Member]:
        """The members, which accept ``commands``."""
        return self.members.values()

    @property
    def lane(self) -> Lane:
        """The timeline lane, which shows whether there is a leader that all members follow."""

        def state() -> str:
            leader = self.leader
            if leader is None:
                return "no leader"
            is_complete = all(
                member is leader or leader.reaches(member) for member in self.members.values()
            )
            return "leader" if is_complete else "members missing"

        return Lane(self.path, self.path, state)

    def force_new_cluster(self) -> tuple[str, ...]:
        """Remove the members that are down if they are the majority, and return the others.

        This is the effect of ``--force-new-cluster`` on one survivor, and of ``member add`` for the
        others. The keys and leases stay. Operators empty a removed member before they add it back,
        since the removed ones form a second cluster if they cannot reach a survivor. Measurements:
        ``tests/fidelity/data/lost-majority``.
        """
        running = [member for member in self.members.values() if member.takes_part]
        if not running or len(running) >= running[0].majority:
            return ()

        for member in self.members.values():
            if member in running:
                member.on_start()
            else:
                member.step_down("removed")
                member.is_removed = True
        return tuple(member.host for member in running)

    def _find_returned(self) -> list[Member]:
        removed = [member for member in self.members.values() if member.is_removed]
        if not removed or (leader := self.leader) is None:
            return []
        running = (member for member in removed if member.process.running)
        return [member for member in running if self.network.route(leader.host, member.host).tcp]

    def _add_back(self, members: list[Member]) -> None:
        for member in members:
            member.is_removed, member.term = False, 0
            member.process.record("member-added")

    def bootstrap(self, leader: str = "") -> None:
        """Put the cluster into its steady state; call this once, before the run.

        ``leader`` is the host of the initial leader; by default it is random.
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
    infra: Infrastructure,
    stores: Mapping[str, Store],
    applications: Mapping[str, object],
) -> EtcdCluster:
    """Start the members in the steady state; their clients are built later."""
    spec = infra.design.etcd
    assert spec is not None
    return start_etcd_cluster(infra, spec, "etcd", spec.restart)


def start_etcd_cluster(
    infra: Infrastructure, spec: EtcdSpec, program: str, restart: Distribution | None, *args: Any
) -> EtcdCluster:
    """Start a cluster whose members run as ``program``; ``args`` go to `EtcdCluster`."""
    hosts = sorted(spec.members)
    processes = {
        host: infra.table.make(program, host, restart, spec.start_at_boot) for host in hosts
    }
    cluster = EtcdCluster(infra.kernel, infra.trace, infra.network, spec, processes, *args)
    for process in processes.values():
        process.start()
    cluster.bootstrap()
    return cluster
