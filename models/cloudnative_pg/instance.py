"""The instance manager of a pod, which applies the role in the cluster status to its server.

Source: CloudNativePG 1.30, ``management/controller/instance_controller.go``
(``reconcileOldPrimary``, ``reconcilePrimary``), ``instance/run/lifecycle``, and
``webserver/probes`` (``liveness.go``, ``pinger.go``).
"""

from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.cloudnative_pg.spec import (
    HAS_ISOLATION_CHECK,
    HAS_PRIMARY_LEASE,
    STOPS_STUCK_PRIMARY,
)
from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Uniform
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.cloudnative_pg.clusters import Cluster

Task = Literal[
    "",
    "start",
    "step down",
    "is stuck",
    "is alone",
    "leave",
    "wait for lease",
    "claim",
    "take over",
    "report",
    "follow",
    "end",
    "is overdue",
    "is back",
]

_RESTART_DELAY: Final = Uniform(1.0, 3.0)
"""The assumed time from a container's exit until its replacement starts PostgreSQL."""
_REACTION_DELAY: Final = Uniform(0.0, 1.0)
"""The assumed time that the instance manager takes to react to a change in the cluster status."""
_STUCK_NS: Final = 60 * NS_PER_S
"""Time until a hung PostgreSQL is killed: "up to a minute or more" (cloudnative-pg/pull/11347)."""
_PROBE_NS: Final = 10 * NS_PER_S
"""``LivenessProbePeriod`` in ``specs/pods.go``."""


class Instance(Entity):
    """The instance manager of one pod.

    Attributes:
        process: the container's main process; PostgreSQL exits with it.
        in_smart_shutdown: whether a smart shutdown is in progress, so new connections are refused.
        is_terminating: whether the pod is being deleted.
        promoted_incarnation: the incarnation of the server process that was last promoted.
        fence_count: the number of active fencing requests.
        blocks_failover: whether the operator waits for this pod to become ready again.
        polls_lease: whether the instance's first attempt to take the lease has failed.
    """

    cluster: Final[Cluster]
    process: Final[Process]
    server: Final[PostgresqlServer]
    task_timer: Final[Timer]
    in_smart_shutdown: bool = state(False)
    is_terminating: bool = state(False)
    promoted_incarnation: int = state(0)
    fence_count: int = state(0)
    blocks_failover: bool = state(False)
    polls_lease: bool = hidden(False)

    def __init__(self, cluster: Cluster, process: Process, server: PostgresqlServer) -> None:
        super().__init__(server.kernel, process.path)
        self.cluster = cluster
        self.process = process
        self.server = server
        process.program = self
        process.start()
        self.task_timer = Timer(self.kernel, f"{self.path}/work")
        idle: Task = ""
        Watch(self.kernel, f"{self.path}/task", lambda: self.task, self._schedule, initial=idle)

    @property
    def host(self) -> str:
        """The node of the instance's pod."""
        return self.process.host.name

    def on_start(self) -> None:
        """Do nothing: the next task follows from the cluster status."""

    def on_stop(self) -> None:
        """Handle the exit of the container, which kills PostgreSQL too."""
        if self.server.process.alive and self.cluster.lease == self.host:
            self.cluster.is_lease_orphaned = True
        self.is_terminating = False
        self.server.process.kill()

    def terminate(self) -> None:
        """Shut PostgreSQL down once its clients have disconnected, and then exit."""
        self.process.record("terminates")
        self._refuse_connections()
        self.is_terminating = True

    def fence(self, count: int) -> None:
        """Apply ``kubectl cnpg fencing``: on with a count of 1, off with -1."""
        self.fence_count += count
        self.blocks_failover = True

    def expect_restart(self) -> None:
        """Block failover until the pod is ready again (``PhaseInplaceDeletePrimaryRestart``)."""
        self.blocks_failover = True

    def _refuse_connections(self) -> None:
        if not self.in_smart_shutdown:
            self.in_smart_shutdown = True
            self.server.process.logins_refused += 1

    def on_resume(self, paused_ns: int) -> None:
        """Do nothing: the next task follows from the cluster status."""

    @property
    def can_renew_lease(self) -> bool:
        """Whether this instance could renew the primary lease."""
        alive = self.process.running and self.server.process.alive
        return (
            alive
            and not self.cluster.is_lease_orphaned
            and self.cluster.is_api_reachable(self.host)
        )

    @computed
    def task(self) -> Task:
        """The instance manager's next task; empty if it is idle."""
        process, cluster = self.server.process, self.cluster
        if not self.process.running:
            return ""
        if self.is_terminating:
            return "leave" if process.running else "is overdue" if process.alive else "end"
        if not cluster.is_api_reachable(self.host):
            return self._isolated_task()
        if self.fence_count:
            return "step down" if process.running else ""
        if self.blocks_failover and process.running and cluster.pods[self.host].ready:
            return "is back"
        return self._task_by_status()

    def _task_by_status(self) -> Task:
        process, cluster = self.server.process, self.cluster
        settled = cluster.target == cluster.current
        if not process.alive:
            # During a failover, the instance manager waits for the new primary.
            return "start" if settled and process.enabled else ""
        if self.in_smart_shutdown:
            return "leave"
        if not self.server.in_recovery:
            if cluster.target != self.host:
                if process.running:
                    return "step down"
                return "is stuck" if STOPS_STUCK_PRIMARY.applies_to(cluster.spec.version) else ""
            return "" if settled else "report"
        if not (process.running and self.server.is_ready):
            return ""
        if cluster.target == self.host:
            return (
                "" if self.promoted_incarnation == process.incarnation else self._promotion_task()
            )
        return "follow" if settled and self.server.primary is not cluster.primary else ""

    def _promotion_task(self) -> Task:
        """Return the promotion task. Versions without a lease use ``waitForWalReceiverDown``."""
        holder = self.cluster.lease_holder
        if not HAS_PRIMARY_LEASE.applies_to(self.cluster.spec.version):
            return "" if self.server.receiver.primary_incarnation else "take over"
        if holder in (None, self):
            return "take over"
        return "wait for lease" if holder.can_renew_lease else "claim"

    def _isolated_task(self) -> Task:
        """Return the next task while no API server is reachable.

        A primary then checks whether it can reach all other instances.
        """
        server, cluster = self.server, self.cluster
        if self.in_smart_shutdown:
            return "leave"
        if not (server.process.running and server.is_ready) or server.in_recovery:
            return ""
        checks_isolation = cluster.spec.isolation_check and HAS_ISOLATION_CHECK.applies_to(
            cluster.spec.version
        )
        others = [
            instance.server.process.host for instance in cluster.instances if instance is not self
        ]
        reached = (
            host.running and server.network.route(self.host, host.name).tcp for host in others
        )
        return "is alone" if checks_isolation and others and not all(reached) else ""

    def _schedule(self, task: Task) -> None:
        self.task_timer.clear()
        if task == "claim":
            self.process.record("claims")
        if task and task != "wait for lease":
            self.task_timer.set(
                self.kernel.now + self._draw_delay_ns(task), lambda: self._execute(task)
            )
        self.polls_lease = task in ("wait for lease", "claim")

    def _draw_delay_ns(self, task: Task) -> int:
        spec, draws = self.cluster.spec, self.kernel.stream(self.path, "work")
        if task == "start":
            return _RESTART_DELAY.sample_ns(draws)
        if task == "is stuck":
            return min(_STUCK_NS, spec.switchover_delay)
        if task == "is overdue":
            return spec.stop_delay
        if task == "is alone":
            probes = max(1, -(-spec.liveness_probe_timeout // _PROBE_NS))
            return (probes - 1) * _PROBE_NS + draws.between(0, _PROBE_NS)
        if task in ("leave", "end"):
            return 0
        if task == "claim":
            return spec.lease_duration + draws.between(0, spec.lease_retry_period)
        if task == "take over" and self.polls_lease:
            # ``preAcquire`` in ``instance/run/lease/runnable.go``.
            return draws.between(0, spec.lease_retry_period)
        return _REACTION_DELAY.sample_ns(draws)

    def _execute(self, task: Task) -> None:
        server, cluster = self.server, self.cluster
        if task == "start":
            self._start()
        elif task == "step down":
            self.process.record("fences" if self.fence_count else "former-primary")
            server.stop("fast")
        elif task == "leave":
            smart_ns = cluster.spec.smart_shutdown_timeout
            self._smart_shutdown(
                self.kernel.now + (smart_ns if smart_ns < cluster.spec.stop_delay else 0)
            )
        elif task in ("is stuck", "is overdue"):
            server.process.kill()
        elif task == "is back":
            self.blocks_failover = False
        elif task == "is alone":
            self.process.record("alone")
            self._refuse_connections()
        elif task in ("claim", "take over"):
            self.process.record("chosen")
            server.record("setting-myself-as-primary")
            cluster.lease, cluster.is_lease_orphaned = self.host, False
            self.promoted_incarnation = server.process.incarnation
            server.promote()
        elif task == "report":
            self.process.record("leads")
            cluster.current = self.host
        elif task == "end":
            self.process.finished()
        elif task == "follow":
            server.follow(cluster.primary)

    def _smart_shutdown(self, deadline_ns: int) -> None:
        """Wait for connected clients to disconnect, until the deadline; then stop the server."""
        if self.server.offered_per_s() > 0.0 and self.kernel.now < deadline_ns:
            self.task_timer.set(
                self.kernel.now + NS_PER_S, lambda: self._smart_shutdown(deadline_ns)
            )
        else:
            self.server.stop("fast")

    def _start(self) -> None:
        """Start the server as the primary or as its standby, after ``pg_rewind`` if needed."""
        server, primary = self.server, self.cluster.primary
        if self.in_smart_shutdown:
            self.in_smart_shutdown = False
            server.process.logins_refused -= 1
        if primary is server:
            self.cluster.lease, self.cluster.is_lease_orphaned = self.host, False
            server.start(standby=False, primary=None)
        elif not server.needs_rewind(primary):
            server.start(standby=True, primary=primary)
        elif server.network.route(self.host, primary.process.host.name).tcp and primary.is_ready:
            self.process.record("rewinds")
            self.task_timer.set(self.kernel.now + server.rewind(primary), self._start)
        else:
            self.task_timer.set(self.kernel.now + _PROBE_NS, self._start)
