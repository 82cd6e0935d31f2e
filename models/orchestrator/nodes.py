"""The Orchestrators of one MySQL topology: their leader election and shared recovery state."""

from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import ClassVar, Final, cast

from sengu.models.base.fencing.actions import Fencing
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.people.on_call import PROMOTE, OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.mysql.semisync import describe_blocked_replica
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysql.store import MySqlStore
from sengu.models.orchestrator.choice import CandidateSelector
from sengu.models.orchestrator.node import Orchestrator
from sengu.models.orchestrator.probe import DEAD
from sengu.models.orchestrator.spec import OrchestratorSpec
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.network import Network
from sengu.sim.state import computed, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_RAFT_ELECTION_TIME: Final[Distribution] = Uniform(1.0, 3.0)
"""``DefaultConfig`` of hashicorp/raft: every 1 to 2 s, a follower checks whether the leader has
been silent for 1 s.
"""
_DATABASE_ELECTION_TIME: Final[Distribution] = Uniform(5.0, 7.0)
"""``AttemptElection`` in ``election_dao.go``: ``ActiveNodeExpireSeconds``, in whole seconds."""

_BLOCKERS: Final = {
    "no-filter-matches": Cause(
        "no pattern of RecoverMasterClusterFilters matches the cluster", key="no-filter-matches"
    ),
    "recoveries-disabled": Cause(
        "Orchestrator's recoveries are disabled", key="recoveries-disabled"
    ),
    "downtimed": Cause(
        "Orchestrator's recovery promoted no replica, and is not retried",
        key="recovery-not-retried",
    ),
    "recovery-blocked": Cause(
        "an earlier recovery blocks this one", key="recovery-blocked"
    ).suspecting("recovery-period-block-seconds", "RecoveryPeriodBlockSeconds"),
}


class Orchestrators(ManagerOf[MySqlStore]):
    """The Orchestrators of one MySQL topology, and their shared state.

    Attributes:
        unblocked: due when no recovery is in its active period.
        downtimed: a source whose failover was attempted. The failover is not retried until that
            source is back.
        paused: whether recoveries are disabled.
        lag_alarms: an alarm for each server, due while its replication heartbeat is too old.
    """

    title: ClassVar[str] = "Orchestrator"
    spec: Final[OrchestratorSpec]
    network: Final[Network]
    sites: Final[Mapping[str, str]]
    consul: Final[ConsulCluster | None]
    lag_alarms: Final[Mapping[MySqlServer, Alarm]]
    unblocked: Final[Alarm]
    election: Final[Timer]
    programs: Final[tuple[Orchestrator, ...]]
    leader: Orchestrator = state(cast("Orchestrator", None))
    downtimed: MySqlServer | None = state(None)
    paused: bool = state(False)
    runbook: Runbook | None = state(None)

    def __init__(self, infra: Infrastructure, store: MySqlStore, clusters: Clusters) -> None:
        """Start the nodes in the steady state, in which the source has been made writable."""
        super().__init__(infra, store)
        kernel, self.spec = infra.kernel, infra.design.orchestrator[store.name]
        self.network, self.consul = infra.network, clusters.get("consul")
        self.sites = {name: host.site for name, host in infra.design.hosts.items()}
        self.fencing = Fencing(infra, store)
        store.first_master.read_only = False
        self.lag_alarms = {
            server: self._create_lag_alarm(server) for server in store.servers.values()
        }
        self.unblocked = Alarm(kernel, f"{self.path}/active-period")
        self.unblocked.arm(0)
        self.election = Timer(kernel, f"{self.path}/election")
        make = partial(infra.table.make, "orchestrator", group=store.name)
        self.programs = tuple(
            Orchestrator(make(host, self.spec.restart, self.spec.start_at_boot), self)
            for host in self.spec.hosts
        )
        self.leader = self.programs[0]
        for node in self.programs:
            node.process.start()
            node.settle()
        Watch(kernel, f"{self.path}/leaderless", self._is_leaderless, self._call_election, False)
        Watch(kernel, f"{self.path}/back", self._has_downtime_ended, self._end_downtime, False)

    def _create_lag_alarm(self, server: MySqlServer) -> Alarm:
        alarm = Alarm(self.kernel, f"{self.path}/lag/{server.address}")

        def is_stalled() -> bool:
            return server.master is not None and not server.is_replicating

        def on_stall_change(stalled: bool) -> None:
            alarm.disarm()
            if stalled:
                alarm.arm(self.kernel.now + self.spec.reasonable_replication_lag_seconds)

        if self.spec.replication_lag_query:
            Watch(self.kernel, f"{alarm.path}/grows", is_stalled, on_stall_change, False)
        return alarm

    # Leader election ---------------------------------------------------------------------------

    def _could_lead(self, node: Orchestrator) -> bool:
        if not node.process.running:
            return False
        reachable = sum(
            peer is node or node.end.receives_from(peer.process) for peer in self.programs
        )
        return 2 * reachable > len(self.programs) or not self.spec.raft_enabled

    @computed
    def _is_leader_working(self) -> bool:
        return self._could_lead(self.leader)

    def is_leader(self, node: Orchestrator) -> bool:
        """Return whether this node is the working leader."""
        return node is self.leader and self._is_leader_working

    def _is_leaderless(self) -> bool:
        return not self._is_leader_working and any(map(self._could_lead, self.programs))

    def _call_election(self, leaderless: bool) -> None:
        self.election.clear()
        if leaderless:
            duration = _RAFT_ELECTION_TIME if self.spec.raft_enabled else _DATABASE_ELECTION_TIME
            takes_ns = duration.sample_ns(self.kernel.stream(self.path, "election"))
            self.election.set(self.kernel.now + takes_ns, self._elect)

    def _elect(self) -> None:
        candidates = [node for node in self.programs if self._could_lead(node)]
        self.leader = candidates[
            int(self.kernel.stream(self.path, "winner").uniform() * len(candidates))
        ]
        self.leader.process.record("leader-elected")

    # Shared state ------------------------------------------------------------------------------

    @computed
    def source(self) -> MySqlServer:
        """The most recently promoted server or, if clients write to a replica, its source."""
        server = self.store.authoritative or self.store.first_master
        return server.master or server

    @property
    def blocker(self) -> str:
        """The reason why Orchestrator would not fail over now, or an empty string."""
        if not self.spec.recover_master_cluster_filters:
            return "no-filter-matches"
        if self.paused:
            return "recoveries-disabled"
        if self.downtimed is self.source:
            return "downtimed"
        return "" if self.unblocked.due else "recovery-blocked"

    @property
    def has_blocked_replica(self) -> bool:
        """Whether the SQL thread of a replica is stuck in a commit."""
        return any(server.is_sql_thread_blocked for server in self.store.servers.values())

    @property
    def is_downtime_planned(self) -> bool:
        """Whether operators have announced a planned write stop."""
        return self.runbook is not None and self.runbook.planned

    def candidate_selector(self, dead: MySqlServer) -> CandidateSelector:
        """Return the selector of a replacement for the source ``dead``."""
        return CandidateSelector(self.spec, self.sites, dead)

    def record_recovery(self, dead: MySqlServer, started_ns: int) -> None:
        """Record a recovery, whether or not it promoted a replica."""
        self.downtimed = dead
        self.block_recoveries(started_ns)

    def block_recoveries(self, started_ns: int) -> None:
        """Start the active period of a recovery, which blocks further automatic ones."""
        self.unblocked.arm(started_ns + self.spec.recovery_period_block_seconds)

    def _has_downtime_ended(self) -> bool:
        server = self.downtimed
        return server is not None and (server is not self.source or server.accepts_writes)

    def _end_downtime(self, is_back: bool) -> None:
        if is_back:
            self.downtimed = None

    def publish(self, source: MySqlServer, host: str) -> None:
        """Register the new source in Consul through this host's agent, with a single attempt."""
        published = self.store.spec.published
        if published is not None and self.consul is not None:
            api, address = self.consul.http(host), source.process.host.name
            api.register_node(published.master_name, address, lambda status: None)

    # Measurement -------------------------------------------------------------------------------

    def may_promote(self, server: Server) -> bool:
        """Return whether the server's promotion rule allows a promotion."""
        return self.spec.promotion_rules.get(server.process.host.name) != "must_not"

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether enough Orchestrators run on other hosts, and nothing blocks a recovery."""
        remaining = sum(
            node.process.running and node.process.host.name != lost_host for node in self.programs
        )
        enough = 2 * remaining > len(self.programs) if self.spec.raft_enabled else remaining > 0
        allowed = self.candidate_selector(self.source).allows(self.store.servers[replica.address])
        applies = self.spec.completes_promotion
        is_blocked = self.blocker or self.has_blocked_replica
        return self.has_manual_failover or (enough and allowed and applies and not is_blocked)

    @property
    def stage(self) -> Stage:
        """The stage of the leader's recovery."""
        leader = self.leader
        if leader.operation and leader.process.running:
            return "repair" if self.has_blocked_replica else "promote"
        if not self._is_leader_working:
            return "elect" if self._is_leaderless() else "repair"
        if self.blocker or leader.probes[self.source].is_responsive:
            return "repair"
        analysis = leader.analysis
        return (
            "repair"
            if analysis == "DeadMasterAndReplicas"
            else "agree"
            if leader.suspects_source
            else "detect"
        )

    @property
    def obstacle(self) -> Cause:
        """The reason why no failover happens: no leader, a blocked recovery, or no replica."""
        if not self._is_leader_working:
            if not self.spec.raft_enabled:
                return Cause("Orchestrator is not running", key="orchestrator-down")
            processes = [node.process for node in self.programs]
            return describe_lost_majority(processes, "Orchestrator nodes")
        if self.leader.analysis == "DeadMasterAndReplicas":
            return Cause(
                "Orchestrator reaches neither the source nor a replica", key="orchestrator-isolated"
            )
        if self.has_blocked_replica and self.leader.analysis in DEAD:
            return describe_blocked_replica(self.store.servers.values())
        if self.fencing is not None and self.fencing.obstacle and self.blocker:
            return self.fencing.obstacle
        return _BLOCKERS.get(self.blocker, NO_CAUSE)

    @property
    def detection_ns(self) -> int:
        """The time until the replicas time out on an unresponsive source, plus one poll."""
        polls_ns = self.spec.instance_poll_seconds + 3 * NS_PER_S
        return self.store.spec.net_timeout_ns + polls_ns

    @property
    def retained_state(self) -> Mapping[str, object]:
        """Whether each process is the leader."""
        return {node.process.path: node is self.leader for node in self.programs}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """One timeline lane for each Orchestrator."""
        return tuple(
            Lane.of(node.process, "orchestrator", partial(self._lane_state, node))
            for node in self.programs
        )

    def _lane_state(self, node: Orchestrator) -> str:
        if node.operation:
            return node.operation
        if node.analysis in DEAD:
            return "held back" if self.blocker else "source dead"
        return (
            "source unreachable"
            if node.suspects_source
            else "leader"
            if self.is_leader(node)
            else "follower"
        )

    # For operators --------------------------------------------------------------------------------

    def set_runbook(self, runbook: Runbook) -> None:
        """Store the runbook, which reports when planned work is in progress."""
        self.runbook = runbook

    @property
    def is_promoting(self) -> bool:
        """Whether a takeover or failover is in progress."""
        return bool(self.leader.operation)

    def accepts(self, replica: Server) -> bool:
        """Return whether there is a working leader that may promote this replica."""
        return self._is_leader_working and self.may_promote(replica)

    def request_switchover(self, replica: Server) -> bool:
        """Request a takeover, and acknowledge it so that it does not block the next failover."""
        if self.accepts(replica) and not self.is_promoting:
            self.leader.take_over(self.store.servers[replica.address])
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the takeover commands; ``-auto`` makes the old source a replica afterwards."""
        old, new = self.source.process.host.name, replica.process.host.name
        return (
            f"orchestrator-client -c graceful-master-takeover-auto -i {old}:3306 -d {new}:3306",
            f"orchestrator-client -c ack-cluster-recoveries -i {new}:3306 -r planned",
        )

    def pause(self, paused: bool) -> tuple[str, ...]:
        """Disable or enable recoveries."""
        self.paused = paused
        return (f"orchestrator-client -c {'disable' if paused else 'enable'}-global-recoveries",)

    def restart(self, master: Server) -> None:
        """Acknowledge the last recovery, as the operator does after repairing the topology."""
        self.acknowledge_recoveries()

    def acknowledge_recoveries(self) -> None:
        """Run ``ack-cluster-recoveries``, so that earlier recoveries block no failover."""
        self.unblocked.arm(0)

    def assign_operators(self, infra: Infrastructure, on_call: OnCall | None) -> Iterable[Operator]:
        """Have the on-call operator run a blocked failover manually (``-c recover``)."""

        def is_failover_blocked() -> bool:
            if (
                self.store.writable_masters
                or self.is_downtime_planned
                or not self._is_leader_working
            ):
                return False
            return bool(self.blocker) and self.leader.analysis in DEAD and not self.is_promoting

        def request_recovery(operator: Operator) -> bool:
            if not is_failover_blocked():
                return False
            if self.leader.reaches_only_cut_off_replicas:
                return True
            operator.record("orders-recovery", server=self.source.address)
            self.leader.recover(is_manual=True)
            return False

        if on_call is not None and not self.has_manual_failover:
            on_call.add_alert(f"{PROMOTE}/{self.store.name}", is_failover_blocked, request_recovery)
        return super().assign_operators(infra, on_call)


def start_orchestrator(
    infra: Infrastructure, stores: Mapping[str, MySqlStore], clusters: Clusters
) -> Iterator[Orchestrators]:
    """Start the Orchestrators of each MySQL topology that has any."""
    for name in sorted(infra.design.orchestrator):
        yield Orchestrators(infra, stores[name], clusters)
