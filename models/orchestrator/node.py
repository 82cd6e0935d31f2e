"""One Orchestrator: what it does about a source, each second, and the steps of a failover.

Source: ``ContinuousDiscovery`` in ``orchestrator.go``; ``runEmergentOperations``,
``checkAndRecoverDeadMaster`` and ``GracefulMasterTakeover`` in ``topology_recovery.go``.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.models.base.network.connection import End
from sengu.models.mysql.server import MySqlServer
from sengu.models.orchestrator.probe import DEAD, TCP_TIMEOUT_NS, Analysis, Probe, analysis_of
from sengu.models.orchestrator.spec import OrchestratorSpec
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, state
from sengu.sim.ticker import Ticker

if TYPE_CHECKING:
    from sengu.models.orchestrator.nodes import Orchestrators

_GRACE_NS: Final = from_seconds(5)
"""``emergencyOperationGracefulPeriodMap``: no failover so soon after it restarted replication."""
_RESTARTS_EVERY_NS: Final = from_seconds(30)
"""``emergencyRestartReplicaTopologyInstanceMap``."""
_CATCHES_UP_NS: Final = from_seconds(20)
"""``ReasonableMaintenanceReplicationLagSeconds``: no takeover by a replica further behind."""
_ORDERS: Final = 5
"""Chosen: how often an operator orders a takeover that is refused."""
_SILENT_REPLICA: Final[Distribution] = Uniform(3.0, 17.0)
"""Measured: what the attempts to stop a silent replica add to a failover. Each takes 2 s on a new
connection, and 10 s on one that was open."""
_STOPS_NS: Final = from_seconds(2)
"""Measured: so long STOP REPLICA takes while the replica tries to connect to a silent source."""
_STATEMENTS: Final[Distribution] = Uniform(0.6, 1.5)
"""Measured: all statements of a failover together."""


class Orchestrator(Entity):
    """One Orchestrator process.

    ``doing``: the failover or takeover under way. ``logged``: the last analysis in its log.

    ``ripe`` is due when it has run for three polls, ``graced`` when the grace period is over,
    ``may_restart`` when it may restart replication again.
    """

    process: Final[Process]
    cluster: Final[Orchestrators]
    spec: Final[OrchestratorSpec]
    end: Final[End]
    probes: Final[Mapping[MySqlServer, Probe]]
    thread: Final[Thread]
    ripe: Final[Alarm]
    graced: Final[Alarm]
    may_restart: Final[Alarm]
    doing: str = state("")
    logged: str = state("NoProblem")

    def __init__(self, process: Process, cluster: Orchestrators) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/logic")
        self.process, self.cluster, self.spec = process, cluster, cluster.spec
        self.end = End(process, cluster.network)
        poll_ns = self.spec.instance_poll_seconds
        self.probes = {one: Probe(self.end, one, lag, poll_ns) for one, lag in cluster.lags.items()}
        self.thread = Thread(f"{self.path}/recovery", process, lambda reason: None)
        self.ripe = Alarm(kernel, f"{self.path}/ripe")
        self.graced = Alarm(kernel, f"{self.path}/graced")
        self.may_restart = Alarm(kernel, f"{self.path}/may-restart")
        grid = Regular(kernel.stream(self.path, "phase").between(0, NS_PER_S), NS_PER_S)
        Ticker(kernel, f"{self.path}/analyse", grid, self._next_step, self._step)
        process.program = self

    # What it makes of the servers --------------------------------------------------------------

    @property
    def _replicas(self) -> list[Probe]:
        source = self.cluster.source
        return [one for one in self.probes.values() if one.seen.source is source]

    @computed
    def analysis(self) -> Analysis:
        """Its failure analysis of the source."""
        source = self.probes[self.cluster.source]
        return analysis_of(source.seen, [one.seen for one in self._replicas])

    @property
    def suspects(self) -> bool:
        """Whether its last check of the source has failed."""
        return not self.probes[self.cluster.source].seen.valid

    @property
    def _urgent(self) -> list[Probe]:
        """The servers that it probes again before the next poll."""
        source, replicas = self.probes[self.cluster.source], self._replicas
        asked = []
        if self.analysis == "UnreachableMaster":
            asked = [source, *replicas]
        elif any(one.seen.valid and one.seen.connects for one in replicas):
            asked = [source]
        return [one for one in asked if one.has_news]

    def _next_step(self) -> Callable[[], object] | None:
        """Its next action in this second."""
        if not (self.process.running and self.ripe.due) or self.doing:
            return None
        if self._urgent:
            return self._ask_again
        if not self.cluster.leads(self):
            return None
        found = self.analysis
        if found == "UnreachableMasterWithLaggingReplicas":
            if self.may_restart.due and not self.cluster.paused:
                return self._restart_replication
        elif found in DEAD:
            if self.graced.due and not self.cluster.holds_back:
                return self.recover
        elif found == "NoWriteableMasterStructureWarning" and self._makes_writable:
            return self._make_writable
        return self._log_analysis if self._verdict != self.logged else None

    def _step(self) -> None:
        if step := self._next_step():
            step()

    @property
    def _verdict(self) -> str:
        held = self.cluster.holds_back if self.analysis in DEAD else ""
        return f"{self.analysis} {held}".strip()

    def _log_analysis(self) -> None:
        self.logged = self._verdict
        found, _, held = self.logged.partition(" ")
        source = self.cluster.source.address
        if found.startswith(("Dead", "Unreachable")):
            self.process.record(found, server=source)
        if held:
            self.process.record(held, server=source)

    def _ask_again(self) -> None:
        for probe in self._urgent:
            probe.read()

    def _restart_replication(self) -> None:
        """A replica that has to connect anew says at once that it cannot."""
        self._log_analysis()
        self.graced.arm(self.kernel.now + _GRACE_NS)
        self.may_restart.arm(self.kernel.now + _RESTARTS_EVERY_NS)
        for probe in self._replicas:
            if probe.answers:
                probe.server.io_thread.stop()
                probe.server.io_thread.start()

    @property
    def _makes_writable(self) -> bool:
        cluster = self.cluster
        wanted = self.spec.recover_non_writeable_master and not (cluster.paused or cluster.planned)
        return wanted and cluster.unblocked.due and self.probes[cluster.source].answers

    def _make_writable(self) -> None:
        """``checkAndRecoverNonWriteableMaster``: a recovery too, so it blocks the next one."""
        self.cluster.block_recoveries(self.kernel.now)
        self.cluster.source.set_read_only(False)
        self.probes[self.cluster.source].read()

    # A failover --------------------------------------------------------------------------------

    def recover(self, *, ordered: bool = False) -> None:
        """Begin a failover; ``ordered``: by an operator, who also does what its settings omit."""
        if self.logged != self.analysis:
            self._log_analysis()
        self._begin("recovers", self._recovery(self.cluster.source, ordered))

    def _begin(self, doing: str, steps: Work[None]) -> None:
        def work() -> Work[None]:
            yield from steps
            self.look()
            self.doing = ""

        self.doing = doing
        self.thread.run(work())

    def _sleep(self, law: Distribution) -> Wait:
        return Wait(self.kernel.now + law.sample_ns(self.kernel.stream(self.path, "takes")))

    def _recovery(self, dead: MySqlServer, ordered: bool) -> Work[None]:
        begun_ns = self.kernel.now
        if self.spec.raft_enabled:
            # ``AttemptRecoveryRegistration`` sends it to the followers, and each stores it as its
            # own. So it blocks the next leader, too, if this one is lost before it has finished.
            self.cluster.block_recoveries(begun_ns)
        self.process.record("recover-dead-master", server=dead.address)
        yield self._sleep(self.spec.pre_failover_processes)
        known = self._replicas
        if self.probes[dead].found in ("silent", "hung"):
            yield Wait(self.kernel.now + _STOPS_NS)
        if len(known) > 1:
            yield from self._stop_nicely(known)
        replicas = [one.server for one in known if one.answers and one.server.master is dead]
        chosen = yield from self._regroup(dead, replicas)
        yield self._sleep(_STATEMENTS)
        if chosen is not None and not ordered and not (yield from self._may_go_on(dead, chosen)):
            chosen = None
        applies = ordered or self.spec.apply_mysql_promotion_after_master_failover
        self.cluster.recovered(dead, begun_ns)
        if chosen is None or not self.probes[chosen].answers:
            self.process.record("no-replica-promoted", server=dead.address)
        elif applies:
            self._promote(chosen)
            yield from self._shut_out(dead)

    def _stop_nicely(self, replicas: Sequence[Probe]) -> Work[None]:
        """Let them receive nothing more and apply what they have, for a while."""
        reached = [one.server for one in replicas if one.answers]
        for server in reached:
            server.start_slave()
            server.io_thread.stop()
        most_ns = self.spec.instance_bulk_operations_wait_timeout_seconds
        applied_ns = max((min(one.relay_wait_ns() or 0, most_ns) for one in reached), default=0)
        until = Wait(self.kernel.now + applied_ns)
        if any(one.found in ("silent", "hung") for one in replicas):
            yield self._sleep(_SILENT_REPLICA)
        yield until
        for probe in replicas:
            if probe.answers:
                probe.server.stop_slave()

    def _regroup(self, dead: MySqlServer, replicas: list[MySqlServer]) -> Work[MySqlServer | None]:
        """Put the others below the one to promote, but for those that have more than it."""
        choice = self.cluster.choice(dead)
        furthest = choice.furthest(replicas)
        if furthest is None:
            return None
        others = [
            one for one in replicas if one is not furthest and not furthest.missing_sources(one)
        ]
        chosen = choice.instead_of(furthest, others)
        if chosen is not furthest:
            yield Wait(self.kernel.now + min(chosen.fetch_from(furthest), _CATCHES_UP_NS))
            chosen.change_master(dead)
        for server in (furthest, *others):
            if server is not chosen and self.probes[server].answers:
                server.change_master(chosen)
                server.start_slave()
        return chosen

    def _may_go_on(self, dead: MySqlServer, chosen: MySqlServer) -> Work[bool]:
        """``overrideMasterPromotion``."""
        if not self.cluster.choice(dead).allows(chosen):
            return False
        behind_ns = chosen.sql_thread.wait_ns(self.kernel.now)
        if behind_ns and self.spec.delay_master_promotion_if_sql_thread_not_up_to_date:
            chosen.sql_thread.start(self.kernel.now)
            yield Wait(self.kernel.now + behind_ns)
        return not (behind_ns and self.spec.fail_master_promotion_if_sql_thread_not_up_to_date)

    def _promote(self, chosen: MySqlServer) -> None:
        chosen.reset_slave_all()
        chosen.set_read_only(False)
        self.process.record("promoted", server=chosen.address)
        self.cluster.publish(chosen, self.process.host.name)
        self.look()

    def _shut_out(self, old: MySqlServer) -> Work[None]:
        """One attempt to make the old source read-only; it is not repeated."""
        probe = self.probes[old]
        if probe.found == "hung":
            yield Wait(self.kernel.now + TCP_TIMEOUT_NS, lambda: probe.found != "hung")
        if probe.answers:
            old.set_read_only(True)

    # A takeover --------------------------------------------------------------------------------

    def take_over(self, chosen: MySqlServer) -> None:
        """``graceful-master-takeover-auto``."""
        self._begin("takes over", self._takeover(self.cluster.source, chosen))

    def _takeover(self, old: MySqlServer, chosen: MySqlServer) -> Work[None]:
        for _ in range(_ORDERS):
            if chosen.io_lag_ns() + chosen.sql_lag_ns() <= _CATCHES_UP_NS:
                break
            yield Wait(self.kernel.now + NS_PER_S)
        else:
            return
        if not (
            self.probes[old].answers and self.probes[chosen].answers and chosen.io_thread.flows
        ):
            return
        self.process.record("graceful-master-takeover", server=chosen.address)
        old.set_read_only(True)
        yield Wait(self.kernel.now + chosen.io_lag_ns() + chosen.fetch_from(old))
        yield self._sleep(_STATEMENTS)
        if not self.probes[chosen].answers:
            return  # and the source stays read-only
        others = [one.server for one in self._replicas if one.answers and one.server is not chosen]
        self._promote(chosen)
        for server in (*others, old):
            if self.probes[server].answers:
                server.change_master(chosen)
                server.start_slave()

    # Life --------------------------------------------------------------------------------------

    def look(self) -> None:
        """Check all servers now."""
        for probe in self.probes.values():
            probe.read()

    def settle(self) -> None:
        """Have run for long."""
        self.ripe.arm(0)

    def started(self) -> None:
        """Do nothing for three polls."""
        self.look()
        self.ripe.arm(self.kernel.now + 3 * self.spec.instance_poll_seconds)
        self.graced.arm(0)
        self.may_restart.arm(0)

    def stopped(self) -> None:
        """Leave a failover where it is; without Raft, the next leader begins it anew."""
        self.thread.stop()
        self.doing = ""

    def resumed(self, paused_ns: int) -> None:
        """Go on with a failover."""
        self.thread.resumed()
