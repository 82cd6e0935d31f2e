"""One Orchestrator process: its analysis loop, and the steps of a failover or takeover.

Source: ``ContinuousDiscovery`` in ``orchestrator.go``; ``runEmergentOperations``,
``checkAndRecoverDeadMaster`` and ``GracefulMasterTakeover`` in ``topology_recovery.go``.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.models.base.fencing.actions import HookCall
from sengu.models.base.fencing.names import FENCING_ACTIONS, list_actions
from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.models.base.network.connection import End
from sengu.models.mysql.server import MySqlServer
from sengu.models.orchestrator.probe import DEAD, TCP_TIMEOUT_NS, Analysis, Probe, analyse_source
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
"""The time after a replication restart in which no failover starts
(``emergencyOperationGracefulPeriodMap``).
"""
_RESTART_INTERVAL_NS: Final = from_seconds(30)
"""The minimum time between replication restarts (``emergencyRestartReplicaTopologyInstanceMap``).
"""
_MAX_TAKEOVER_LAG_NS: Final = from_seconds(20)
"""``ReasonableMaintenanceReplicationLagSeconds``: the maximum lag for a takeover."""
_TAKEOVER_ATTEMPTS: Final = 5
"""The number of times that an operator is assumed to request a takeover before giving up."""
_SILENT_REPLICA_DELAY: Final[Distribution] = Uniform(3.0, 17.0)
"""Measured delay caused by the attempts to stop an unresponsive replica. Each attempt takes 2 s on
a new connection, and 10 s on an open one.
"""
_STOP_REPLICA_NS: Final = from_seconds(2)
"""Measured duration of STOP REPLICA while the replica is connecting to an unresponsive source."""
_STATEMENT_TIMEOUT_NS: Final = from_seconds(600)
"""``MySQLTopologyReadTimeoutSeconds``, which ends a STOP REPLICA that does not return."""
_STATEMENTS_DURATION: Final[Distribution] = Uniform(0.6, 1.5)
"""Measured total duration of the statements of a failover."""


class Orchestrator(Entity):
    """One Orchestrator process.

    Attributes:
        operation: the failover or takeover in progress, if any.
        demotion: the goroutine that sets the old source read-only after a failover.
        late_stop: a STOP REPLICA that the new source still executes after its timeout.
        logged_analysis: the analysis that was logged last.
        warmed_up: due once the process has run for three poll intervals.
        grace_period: due when the grace period after a replication restart is over.
        restart_cooldown: due when the process may restart replication again.
    """

    process: Final[Process]
    cluster: Final[Orchestrators]
    spec: Final[OrchestratorSpec]
    end: Final[End]
    probes: Final[Mapping[MySqlServer, Probe]]
    thread: Final[Thread]
    demotion: Final[Thread]
    late_stop: Final[Thread]
    warmed_up: Final[Alarm]
    grace_period: Final[Alarm]
    restart_cooldown: Final[Alarm]
    operation: str = state("")
    logged_analysis: str = state("NoProblem")

    def __init__(self, process: Process, cluster: Orchestrators) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/logic")
        self.process, self.cluster, self.spec = process, cluster, cluster.spec
        self.end = End(process, cluster.network)
        poll_ns = self.spec.instance_poll_seconds
        self.probes = {
            server: Probe(self.end, server, lag, poll_ns)
            for server, lag in cluster.lag_alarms.items()
        }
        self.thread = Thread(f"{self.path}/recovery", process, lambda reason: None)
        self.demotion = Thread(f"{self.path}/demotion", process, lambda reason: None)
        self.late_stop = Thread(f"{self.path}/late-stop", process, lambda reason: None)
        self.warmed_up = Alarm(kernel, f"{self.path}/ripe")
        self.grace_period = Alarm(kernel, f"{self.path}/graced")
        self.restart_cooldown = Alarm(kernel, f"{self.path}/may-restart")
        grid = Regular(kernel.stream(self.path, "phase").between(0, NS_PER_S), NS_PER_S)
        Ticker(kernel, f"{self.path}/analyse", grid, self._next_step, self._step)
        process.program = self

    # Failure analysis --------------------------------------------------------------------------

    @property
    def _replicas(self) -> list[Probe]:
        source = self.cluster.source
        return [probe for probe in self.probes.values() if probe.last_reading.source is source]

    @computed
    def analysis(self) -> Analysis:
        """Orchestrator's failure analysis of the source."""
        source = self.probes[self.cluster.source]
        return analyse_source(source.last_reading, [probe.last_reading for probe in self._replicas])

    @property
    def suspects_source(self) -> bool:
        """Whether the node's last check of the source has failed."""
        return not self.probes[self.cluster.source].last_reading.valid

    @property
    def _urgent_probes(self) -> list[Probe]:
        """The probes that the node repeats without waiting for the next poll."""
        source, replicas = self.probes[self.cluster.source], self._replicas
        probes = []
        if self.analysis == "UnreachableMaster":
            probes = [source, *replicas]
        elif any(
            probe.last_reading.valid and probe.last_reading.is_connecting for probe in replicas
        ):
            probes = [source]
        return [probe for probe in probes if probe.is_outdated]

    def _next_step(self) -> Callable[[], object] | None:
        """Return the action to take in this second, if any."""
        if not (self.process.running and self.warmed_up.due) or self.operation:
            return None
        if self._urgent_probes:
            return self._probe_urgently
        if not self.cluster.is_leader(self):
            return None
        analysis = self.analysis
        if analysis == "UnreachableMasterWithLaggingReplicas":
            if self.restart_cooldown.due and not self.cluster.paused:
                return self._restart_replication
        elif analysis in DEAD:
            if self.grace_period.due and not self.cluster.blocker:
                return self.recover
        elif analysis == "NoWriteableMasterStructureWarning" and self._should_make_writable:
            return self._make_writable
        return self._log_analysis if self._analysis_with_blocker != self.logged_analysis else None

    def _step(self) -> None:
        if step := self._next_step():
            step()

    @property
    def _analysis_with_blocker(self) -> str:
        blocker = self.cluster.blocker if self.analysis in DEAD else ""
        return f"{self.analysis} {blocker}".strip()

    def _log_analysis(self) -> None:
        self.logged_analysis = self._analysis_with_blocker
        analysis, _, blocker = self.logged_analysis.partition(" ")
        source = self.cluster.source.address
        if analysis.startswith(("Dead", "Unreachable")):
            self.process.record(analysis, server=source)
        if blocker:
            self.process.record(blocker, server=source)

    def _probe_urgently(self) -> None:
        for probe in self._urgent_probes:
            probe.read()

    def _restart_replication(self) -> None:
        """Restart replication, so that the replicas notice immediately if the source is gone."""
        self._log_analysis()
        self.grace_period.arm(self.kernel.now + _GRACE_NS)
        self.restart_cooldown.arm(self.kernel.now + _RESTART_INTERVAL_NS)
        for probe in self._replicas:
            if probe.is_responsive:
                probe.server.io_thread.stop()
                probe.server.io_thread.start()

    @property
    def _should_make_writable(self) -> bool:
        cluster = self.cluster
        is_enabled = self.spec.recover_non_writeable_master and not (
            cluster.paused or cluster.is_downtime_planned
        )
        return is_enabled and cluster.unblocked.due and self.probes[cluster.source].is_responsive

    def _make_writable(self) -> None:
        """Make the source writable (``checkAndRecoverNonWriteableMaster``).

        This counts as a recovery, so it runs ``PreFailoverProcesses``, and blocks the next one.
        """
        self.cluster.block_recoveries(self.kernel.now)
        self._start_operation("recovers", self._run_read_only_recovery(self.cluster.source))

    def _run_read_only_recovery(self, source: MySqlServer) -> Work[None]:
        fences = self.spec.fences_non_writeable_master
        may_continue = yield from self._run_pre_failover_hook(source, fences=fences)
        if may_continue and self.probes[source].is_responsive:
            source.set_read_only(False)

    # A failover --------------------------------------------------------------------------------

    @property
    def reaches_only_cut_off_replicas(self) -> bool:
        """Whether a failover would promote a replica that clients cannot use."""
        replicas = [probe.server for probe in self._replicas if probe.is_responsive]
        return bool(replicas) and not self.cluster.access.select(replicas)

    def recover(self, *, is_manual: bool = False) -> None:
        """Start a failover. ``is_manual`` is true if an operator requested it.

        A manual failover completes the promotion even if the settings would prevent it.
        """
        if self.logged_analysis != self.analysis:
            self._log_analysis()
        self._start_operation("recovers", self._run_recovery(self.cluster.source, is_manual))

    def _start_operation(self, operation: str, steps: Work[None]) -> None:
        def work() -> Work[None]:
            yield from steps
            self.probe_all()
            self.operation = ""

        self.operation = operation
        self.thread.run(work())

    def _sleep(self, duration: Distribution) -> Wait:
        return Wait(self.kernel.now + duration.sample_ns(self.kernel.stream(self.path, "takes")))

    def _run_recovery(self, dead: MySqlServer, is_manual: bool) -> Work[None]:
        started_ns = self.kernel.now
        if self.spec.raft_enabled:
            # ``AttemptRecoveryRegistration`` replicates the recovery to the followers. The next
            # leader is therefore blocked too, if this leader is lost during the recovery.
            self.cluster.block_recoveries(started_ns)
        self.process.record("recover-dead-master", server=dead.address)
        if not (yield from self._run_pre_failover_hook(dead, fences=True)):
            # The recovery stays registered, so it is retried only after its active period.
            self.cluster.block_recoveries(started_ns)
            return
        probes = self._replicas
        if is_manual:
            for probe in probes:
                probe.server.semisync.clear_stall()
        if self.probes[dead].outcome in ("silent", "hung"):
            yield Wait(self.kernel.now + _STOP_REPLICA_NS)
        if len(probes) > 1:
            yield from self._stop_replicas_gracefully(probes, is_manual)
        replicas = [
            probe.server for probe in probes if probe.is_responsive and probe.server.master is dead
        ]
        if is_manual:
            replicas = self.cluster.access.select(replicas)
        chosen = yield from self._regroup(dead, replicas)
        yield self._sleep(_STATEMENTS_DURATION)
        if (
            chosen is not None
            and not is_manual
            and not (yield from self._may_promote(dead, chosen))
        ):
            chosen = None
        applies = is_manual or self.spec.apply_mysql_promotion_after_master_failover
        self.cluster.record_recovery(dead, started_ns)
        if chosen is None or not self.probes[chosen].is_responsive:
            self.process.record("no-replica-promoted", server=dead.address)
            return
        if is_manual:
            self._promote(chosen)
        elif self.spec.completes_promotion:
            yield from self._stop_and_promote(dead, chosen)
        if applies:
            self.demotion.run(self._demote_old_source(dead))
        yield from self._run_hook(list_actions(self.spec.post_failover_processes), dead, chosen)

    def _stop_and_promote(self, dead: MySqlServer, chosen: MySqlServer) -> Work[None]:
        """Promote a replica (``ResetReplicationOperation``), whose STOP REPLICA may block.

        The reset is tried twice. If both time out, the recovery continues without it.
        """
        yield from self._stop_replicas([self.probes[chosen]], 2 * _STATEMENT_TIMEOUT_NS)
        if not self.probes[chosen].is_responsive:
            return
        if not chosen.is_sql_thread_blocked:
            self._promote(chosen)
            return
        self._announce(chosen)
        self.late_stop.run(self._await_late_stop(dead, chosen))

    def _await_late_stop(self, dead: MySqlServer, chosen: MySqlServer) -> Work[None]:
        """Treat a promoted replica as a source once it has stopped, unless it was replaced."""
        yield Wait(None, lambda: not chosen.sql_running or self.cluster.downtimed is not dead)
        if self.cluster.downtimed is dead and not self.operation:
            chosen.reset_slave_all()

    def _stop_replicas(self, replicas: Sequence[Probe], timeout_ns: int) -> Work[None]:
        """Send STOP REPLICA, and wait until it has returned everywhere or has timed out."""
        reached = [probe for probe in replicas if probe.is_responsive]
        for probe in reached:
            probe.server.request_stop_slave()
        yield Wait(
            self.kernel.now + timeout_ns,
            lambda: not any(probe.server.is_sql_thread_blocked for probe in reached),
        )
        for probe in reached:
            if probe.is_responsive:
                probe.server.request_stop_slave()

    def _run_pre_failover_hook(self, old: MySqlServer, *, fences: bool) -> Work[bool]:
        """Run ``PreFailoverProcesses``, and return whether the recovery continues."""
        before = self.spec.pre_failover_processes
        if isinstance(before, str | tuple):
            return (yield from self._run_hook(list_actions(before) if fences else (), old, None))
        yield self._sleep(before)
        return True

    def _run_hook(
        self, actions: Iterable[str], old: MySqlServer, new: MySqlServer | None
    ) -> Work[bool]:
        """Run a hook, and return whether the recovery continues (``executeProcesses``).

        Only a failure before the promotion, when there is no ``new`` source yet, can abort it.
        """
        fencing, call = self.cluster.fencing, HookCall(self.end, self.spec.fencing, old, new)
        aborts = new is None and self.spec.fencing.on_failure != "continue"
        assert fencing is not None
        for action in actions:
            if not (yield from fencing.run(action, call, aborts=aborts)):
                return False
        return True

    def _stop_replicas_gracefully(self, replicas: Sequence[Probe], is_manual: bool) -> Work[None]:
        """Stop the IO threads, and wait a limited time for the relay logs to be applied."""
        reached = [probe.server for probe in replicas if probe.is_responsive]
        for server in reached:
            server.start_slave()
            server.io_thread.stop()
        timeout_ns = self.spec.instance_bulk_operations_wait_timeout_seconds
        applied_ns = max(
            (min(self._relay_wait_ns(server), timeout_ns) for server in reached), default=0
        )
        until = Wait(self.kernel.now + applied_ns)
        if any(probe.outcome in ("silent", "hung") for probe in replicas):
            yield self._sleep(_SILENT_REPLICA_DELAY)
        yield until
        if not is_manual:
            yield from self._stop_replicas(replicas, _STATEMENT_TIMEOUT_NS)
            return
        for probe in replicas:
            if probe.is_responsive:
                probe.server.stop_slave()  # The operator turns semi-sync off for the moment.

    def _relay_wait_ns(self, server: MySqlServer) -> int:
        """Return the duration of ``WaitForSQLThreadUpToDate``, which needs steady progress."""
        stale_ns = self.spec.reasonable_replication_lag_seconds
        resumes_in_time = 0 < server.semisync.stall_left_ns() <= stale_ns
        if _is_stuck(server) and not resumes_in_time:
            return stale_ns
        return server.relay_wait_ns() or 0

    def _regroup(self, dead: MySqlServer, replicas: list[MySqlServer]) -> Work[MySqlServer | None]:
        """Repoint the replicas to the candidate, except those that are ahead or blocked."""
        choice = self.cluster.candidate_selector(dead)
        most_advanced = choice.find_most_advanced(replicas)
        if most_advanced is None:
            return None
        others = [
            replica
            for replica in replicas
            if replica is not most_advanced and not most_advanced.count_missing_sources(replica)
            if not replica.is_sql_thread_blocked
        ]
        able = [replica for replica in others if not replica.replication_faults.is_active]
        chosen = choice.find_replacement(most_advanced, able)
        if chosen is not most_advanced:
            yield Wait(
                self.kernel.now + min(chosen.fetch_from(most_advanced), _MAX_TAKEOVER_LAG_NS)
            )
            chosen.change_master(dead)
        for server in (most_advanced, *others):
            if server is not chosen and self.probes[server].is_responsive:
                server.change_master(chosen)
                server.start_slave()
        return chosen

    def _may_promote(self, dead: MySqlServer, chosen: MySqlServer) -> Work[bool]:
        """Return whether the promotion may proceed (``overrideMasterPromotion``)."""
        if not self.cluster.candidate_selector(dead).allows(chosen):
            return False
        delays = self.spec.delay_master_promotion_if_sql_thread_not_up_to_date
        fails = self.spec.fail_master_promotion_if_sql_thread_not_up_to_date
        if delays and _is_stuck(chosen):
            stale_ns = self.kernel.now + self.spec.reasonable_replication_lag_seconds
            yield Wait(stale_ns, lambda: not _is_halted(chosen))
        if _is_halted(chosen):
            return not (_is_stuck(chosen) and (delays or fails))
        is_behind = chosen.sql_thread.wait_ns(self.kernel.now) or chosen.semisync.has_left_backlog()
        if delays and is_behind:
            chosen.set_applying(True)
            yield Wait(self.kernel.now + chosen.sql_thread.wait_ns(self.kernel.now))
        return not (fails and is_behind)

    def _promote(self, chosen: MySqlServer) -> None:
        chosen.reset_slave_all()
        self._announce(chosen)

    def _announce(self, chosen: MySqlServer) -> None:
        chosen.set_read_only(False)
        self.process.record("promoted", server=chosen.address)
        self.cluster.publish(chosen, self.process.host.name)
        self.probe_all()

    def _demote_old_source(self, old: MySqlServer) -> Work[None]:
        """Make a single attempt to set the old source read-only, while the hooks run."""
        probe = self.probes[old]
        if probe.outcome == "hung":
            yield Wait(self.kernel.now + TCP_TIMEOUT_NS, lambda: probe.outcome != "hung")
        if probe.is_responsive:
            old.set_read_only(True)

    # A takeover --------------------------------------------------------------------------------

    def take_over(self, chosen: MySqlServer) -> None:
        """Run ``graceful-master-takeover-auto``."""
        self._start_operation("takes over", self._run_takeover(self.cluster.source, chosen))

    def _run_takeover(self, old: MySqlServer, chosen: MySqlServer) -> Work[None]:
        for _ in range(_TAKEOVER_ATTEMPTS):
            if chosen.io_lag_ns() + chosen.sql_lag_ns() <= _MAX_TAKEOVER_LAG_NS:
                break
            yield Wait(self.kernel.now + NS_PER_S)
        else:
            return
        if not (
            self.probes[old].is_responsive
            and self.probes[chosen].is_responsive
            and chosen.is_replicating
        ):
            return
        self.process.record("graceful-master-takeover", server=chosen.address)
        old.set_read_only(True)
        yield Wait(self.kernel.now + chosen.io_lag_ns() + chosen.fetch_from(old))
        # ``GracefulMasterTakeover`` calls ``ForceExecuteRecovery``, which runs the same hooks.
        fences = self.spec.fences_takeovers
        if not (yield from self._run_pre_failover_hook(old, fences=fences)):
            if self.probes[old].is_responsive:
                old.set_read_only(False)
            return
        yield self._sleep(_STATEMENTS_DURATION)
        if not self.probes[chosen].is_responsive:
            return  # and the source stays read-only
        others = [
            probe.server
            for probe in self._replicas
            if probe.is_responsive and probe.server is not chosen
        ]
        self._promote(chosen)
        for server in (*others, old):
            if self.probes[server].is_responsive:
                server.change_master(chosen)
                server.start_slave()
        after = list_actions(self.spec.post_failover_processes)
        yield from self._run_hook(
            [name for name in after if fences or name not in FENCING_ACTIONS], old, chosen
        )
        self.cluster.acknowledge_recoveries()
        self.process.record("takeover-acknowledged", by="operator")

    # Process lifecycle -------------------------------------------------------------------------

    def probe_all(self) -> None:
        """Check all servers now."""
        for probe in self.probes.values():
            probe.read()

    def settle(self) -> None:
        """Start in the steady state, past the warm-up."""
        self.warmed_up.arm(0)

    def on_start(self) -> None:
        """Probe all servers, and take no action for three poll intervals."""
        self.probe_all()
        self.warmed_up.arm(self.kernel.now + 3 * self.spec.instance_poll_seconds)
        self.grace_period.arm(0)
        self.restart_cooldown.arm(0)

    def on_stop(self) -> None:
        """Abandon any failover; without Raft, the next leader starts it again."""
        self.thread.stop()
        self.demotion.stop()
        self.late_stop.stop()
        self.operation = ""

    def on_resume(self, paused_ns: int) -> None:
        """Continue any failover after a suspension."""
        self.thread.on_resume()
        self.demotion.on_resume()
        self.late_stop.on_resume()


def _is_halted(replica: MySqlServer) -> bool:
    """Return whether a replica's SQL thread cannot make progress, even if it is started."""
    return replica.is_sql_thread_blocked or replica.replication_faults.applier > 0


def _is_stuck(replica: MySqlServer) -> bool:
    """Return whether a replica has transactions that its SQL thread cannot apply now."""
    return replica.is_sql_thread_blocked or (_is_halted(replica) and replica.has_backlog())
