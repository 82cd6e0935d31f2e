"""The Orchestrators of one MySQL together: who leads, and what they remember of failovers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import ClassVar, Final, cast

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.people.on_call import PROMOTE, OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysql.store import MySqlStore
from sengu.models.orchestrator.choice import Choice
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

_BY_RAFT: Final[Distribution] = Uniform(1.0, 3.0)
"""``DefaultConfig`` of hashicorp/raft: a follower looks every 1 to 2 s whether the leader has been
silent for 1 s."""
_BY_DATABASE: Final[Distribution] = Uniform(5.0, 7.0)
"""``AttemptElection`` in ``election_dao.go``: ``ActiveNodeExpireSeconds``, in whole seconds."""

_HELD_BACK: Final = {
    "no-filter-matches": "no pattern of RecoverMasterClusterFilters matches the cluster",
    "recoveries-disabled": "Orchestrator's recoveries are disabled",
    "downtimed": "Orchestrator has downtimed the source after a recovery that failed",
    "recovery-blocked": "an earlier recovery blocks this one (RecoveryPeriodBlockSeconds)",
}


class Orchestrators(ManagerOf[MySqlStore]):
    """The Orchestrators of one MySQL topology, and their shared state.

    ``unblocked`` is due when no failover is in its active period.

    ``downtimed``: a source of which a failover was tried; none is tried again until it was back.
    ``paused``: recoveries are disabled. ``lags``: due while a server's heartbeat is too old.
    """

    title: ClassVar[str] = "Orchestrator"
    spec: Final[OrchestratorSpec]
    network: Final[Network]
    sites: Final[Mapping[str, str]]
    consul: Final[ConsulCluster | None]
    lags: Final[Mapping[MySqlServer, Alarm]]
    unblocked: Final[Alarm]
    election: Final[Timer]
    programs: Final[tuple[Orchestrator, ...]]
    leader: Orchestrator = state(cast("Orchestrator", None))
    downtimed: MySqlServer | None = state(None)
    paused: bool = state(False)
    runbook: Runbook | None = state(None)

    def __init__(self, ground: Infrastructure, store: MySqlStore, clusters: Clusters) -> None:
        """Start them in the steady state, in which the source has been made writable."""
        super().__init__(ground, store)
        kernel, self.spec = ground.kernel, ground.design.orchestrator[store.name]
        self.network, self.consul = ground.network, clusters.get("consul")
        self.sites = {name: host.site for name, host in ground.design.hosts.items()}
        store.first_master.read_only = False
        self.lags = {one: self._lag_of(one) for one in store.servers.values()}
        self.unblocked = Alarm(kernel, f"{self.path}/active-period")
        self.unblocked.arm(0)
        self.election = Timer(kernel, f"{self.path}/election")
        make = partial(ground.table.make, "orchestrator")
        self.programs = tuple(
            Orchestrator(make(host, self.spec.restart), self) for host in self.spec.hosts
        )
        self.leader = self.programs[0]
        for node in self.programs:
            node.process.start()
            node.settle()
        Watch(kernel, f"{self.path}/leaderless", self._is_leaderless, self._call_election, False)
        Watch(kernel, f"{self.path}/back", self._is_back, self._end_downtime, False)

    def _lag_of(self, server: MySqlServer) -> Alarm:
        alarm = Alarm(self.kernel, f"{self.path}/lag/{server.address}")

        def is_old() -> bool:
            return server.master is not None and not (server.io_thread.flows and server.sql_running)

        def changed(old: bool) -> None:
            alarm.disarm()
            if old:
                alarm.arm(self.kernel.now + self.spec.reasonable_replication_lag_seconds)

        if self.spec.replication_lag_query:
            Watch(self.kernel, f"{alarm.path}/grows", is_old, changed, False)
        return alarm

    # Who leads ---------------------------------------------------------------------------------

    def _could_lead(self, node: Orchestrator) -> bool:
        if not node.process.running:
            return False
        heard = sum(one is node or node.end.hears(one.process) for one in self.programs)
        return 2 * heard > len(self.programs) or not self.spec.raft_enabled

    @computed
    def _leader_works(self) -> bool:
        return self._could_lead(self.leader)

    def leads(self, node: Orchestrator) -> bool:
        """Whether that one may act."""
        return node is self.leader and self._leader_works

    def _is_leaderless(self) -> bool:
        return not self._leader_works and any(map(self._could_lead, self.programs))

    def _call_election(self, leaderless: bool) -> None:
        self.election.clear()
        if leaderless:
            law = _BY_RAFT if self.spec.raft_enabled else _BY_DATABASE
            takes_ns = law.sample_ns(self.kernel.stream(self.path, "election"))
            self.election.set(self.kernel.now + takes_ns, self._elect)

    def _elect(self) -> None:
        able = [one for one in self.programs if self._could_lead(one)]
        self.leader = able[int(self.kernel.stream(self.path, "winner").uniform() * len(able))]
        self.leader.process.record("leader-elected")

    # What they share ---------------------------------------------------------------------------

    @computed
    def source(self) -> MySqlServer:
        """The server that was promoted last; if clients have gone to a replica, its source."""
        line = self.store.line or self.store.first_master
        return line.master or line

    @property
    def holds_back(self) -> str:
        """Why it would make no failover now; nothing if it would."""
        if not self.spec.recover_master_cluster_filters:
            return "no-filter-matches"
        if self.paused:
            return "recoveries-disabled"
        if self.downtimed is self.source:
            return "downtimed"
        return "" if self.unblocked.due else "recovery-blocked"

    @property
    def planned(self) -> bool:
        """Whether operators have stopped writes on purpose, and announced that."""
        return self.runbook is not None and self.runbook.planned

    def choice(self, dead: MySqlServer) -> Choice:
        """Return how it chooses among the replicas of that one."""
        return Choice(self.spec, self.sites, dead)

    def recovered(self, dead: MySqlServer, begun_ns: int) -> None:
        """Note a failover, whether it has promoted a replica or not."""
        self.downtimed = dead
        self.block_recoveries(begun_ns)

    def block_recoveries(self, begun_ns: int) -> None:
        """Begin the active period of a recovery, in which no other one starts by itself."""
        self.unblocked.arm(begun_ns + self.spec.recovery_period_block_seconds)

    def _is_back(self) -> bool:
        server = self.downtimed
        return server is not None and (server is not self.source or server.accepts_writes)

    def _end_downtime(self, is_back: bool) -> None:
        if is_back:
            self.downtimed = None

    def publish(self, source: MySqlServer, host: str) -> None:
        """Write the new source into Consul by the agent on a host; it is tried once."""
        published = self.store.spec.published
        if published is not None and self.consul is not None:
            api, address = self.consul.http(host), source.process.host.name
            api.register_node(published.master_name, address, lambda status: None)

    # For meters --------------------------------------------------------------------------------

    def may_promote(self, server: Server) -> bool:
        """Whether its promotion rule lets it."""
        return self.spec.promotion_rules.get(server.process.host.name) != "must_not"

    def would_promote(self, stand_by: Server, without: str) -> bool:
        """Whether enough of them are on other hosts, and nothing holds them back."""
        left = sum(
            one.process.running and one.process.host.name != without for one in self.programs
        )
        enough = 2 * left > len(self.programs) if self.spec.raft_enabled else left > 0
        allowed = self.choice(self.source).allows(self.store.servers[stand_by.address])
        applies = self.spec.apply_mysql_promotion_after_master_failover
        return self.by_hand or (enough and allowed and applies and not self.holds_back)

    @property
    def stage(self) -> Stage:
        """The stage of the leader's recovery."""
        leader = self.leader
        if leader.doing and leader.process.running:
            return "promote"
        if not self._leader_works:
            return "elect" if self._is_leaderless() else "repair"
        if self.holds_back or leader.probes[self.source].answers:
            return "repair"
        found = leader.analysis
        return (
            "repair"
            if found == "DeadMasterAndReplicas"
            else "agree"
            if leader.suspects
            else "detect"
        )

    @property
    def obstacle(self) -> str:
        """It has no leader, holds a recovery back, or sees no replica."""
        if not self._leader_works:
            if not self.spec.raft_enabled:
                return "Orchestrator is not running"
            processes = [node.process for node in self.programs]
            return describe_lost_majority(processes, "Orchestrator nodes")
        if self.leader.analysis == "DeadMasterAndReplicas":
            return "Orchestrator reaches neither the source nor a replica"
        return _HELD_BACK.get(self.holds_back, "")

    @property
    def detection_ns(self) -> int:
        """Until the replicas give a silent source up, and a poll."""
        polls_ns = self.spec.instance_poll_seconds + 3 * NS_PER_S
        return self.store.spec.net_timeout_ns + polls_ns

    @property
    def remembered(self) -> Mapping[str, object]:
        """The leader."""
        return {one.process.path: one is self.leader for one in self.programs}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """Their lanes."""
        return tuple(
            Lane.of(one.process, "orchestrator", partial(self._shown_as, one))
            for one in self.programs
        )

    def _shown_as(self, node: Orchestrator) -> str:
        if node.doing:
            return node.doing
        if node.analysis in DEAD:
            return "held back" if self.holds_back else "source dead"
        return (
            "source unreachable" if node.suspects else "leader" if self.leads(node) else "follower"
        )

    # For operators --------------------------------------------------------------------------------

    def begin(self, runbook: Runbook) -> None:
        """Know when operators are at work."""
        self.runbook = runbook

    @property
    def at_work(self) -> bool:
        """Whether a takeover goes on."""
        return bool(self.leader.doing)

    def accepts(self, stand_by: Server) -> bool:
        """Whether one leads, and may promote that replica."""
        return self._leader_works and self.may_promote(stand_by)

    def hand_over(self, stand_by: Server) -> bool:
        """Order a takeover, and acknowledge it: it would block the next failover."""
        if self.accepts(stand_by) and not self.at_work:
            self.leader.take_over(self.store.servers[stand_by.address])
        return True

    def hand_over_commands(self, stand_by: Server) -> tuple[str, ...]:
        """Return that. With ``-auto`` the old source replicates afterwards."""
        old, new = self.source.process.host.name, stand_by.process.host.name
        return (
            f"orchestrator-client -c graceful-master-takeover-auto -i {old}:3306 -d {new}:3306",
            f"orchestrator-client -c ack-cluster-recoveries -i {new}:3306 -r planned",
        )

    def pause(self, paused: bool) -> tuple[str, ...]:
        """Have it make no failover, or make them again."""
        self.paused = paused
        return (f"orchestrator-client -c {'disable' if paused else 'enable'}-global-recoveries",)

    def restart(self, master: Server) -> None:
        """Acknowledge the last failover, as whoever has put the servers right does."""
        self.unblocked.arm(0)

    def assign_operators(
        self, ground: Infrastructure, on_call: OnCall | None
    ) -> Iterable[Operator]:
        """Have those on call order the failover that it holds back (``-c recover``)."""

        def is_held_back() -> bool:
            if self.store.accepting or self.planned or not self._leader_works:
                return False
            return bool(self.holds_back) and self.leader.analysis in DEAD and not self.at_work

        def order(operator: Operator) -> bool:
            if is_held_back():
                operator.record("orders-recovery", server=self.source.address)
                self.leader.recover(ordered=True)
            return False

        if on_call is not None and not self.by_hand:
            on_call.add_alert(f"{PROMOTE}/{self.store.name}", is_held_back, order)
        return ()


def start_orchestrator(
    ground: Infrastructure, stores: Mapping[str, MySqlStore], clusters: Clusters
) -> Iterator[Orchestrators]:
    """Start those of each MySQL that has some."""
    for name in sorted(ground.design.orchestrator):
        yield Orchestrators(ground, stores[name], clusters)
