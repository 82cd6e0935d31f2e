"""The CloudNativePG operator, and the cluster status that all pods act on.

In this module, "operator" means the Kubernetes controller, not a person.

Source: CloudNativePG 1.30, ``internal/controller/replicas.go``
(``reconcileTargetPrimaryForNonReplicaCluster``, ``evaluateQuorumCheck``).
"""

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import Cause
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.cloudnative_pg.instance import Instance
from sengu.models.cloudnative_pg.pod import Pod
from sengu.models.cloudnative_pg.spec import (
    HAS_FAILOVER_QUORUM,
    CloudNativePgSpec,
)
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.kubernetes.control_plane import is_api_reachable
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform
from sengu.sim.state import computed, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Step = Literal["", "fail over", "choose", "choose after eviction"]

_RECONCILE_DELAY: Final = Uniform(0.0, 1.0)
"""While a change is in progress, the operator reconciles once a second (``RequeueAfter``)."""
_NEXT_LEADER_NS: Final = from_seconds(15)
"""The operator's ``--leader-lease-duration``, after which another operator pod takes over."""
_EVICTION_NS: Final = from_seconds(300)
"""``DefaultTolerationSeconds``: how long pods stay on an unreachable node."""


class StandbyNames(NamedTuple):
    """A value of ``synchronous_standby_names``: a commit waits for any ``number`` of ``names``."""

    names: tuple[str, ...]
    number: int


class Cluster(ManagerOf[PostgresqlStore]):
    """The operator's view of one cluster.

    Attributes:
        target: the host of ``targetPrimary`` in the status; empty while a failover is pending.
        current: the host of ``currentPrimary``.
        lease: the host that holds the primary lease, if any.
        is_lease_orphaned: whether the lease holder was killed, and so cannot release the lease.
        operator_up: whether an operator pod is working.
    """

    title: ClassVar[str] = "CloudNativePG"
    spec: Final[CloudNativePgSpec]
    grace_ns: Final[int]
    api: Final[EtcdCluster]
    instances: Final[tuple[Instance, ...]]
    pods: Final[Mapping[str, Pod]]
    operators: Final[tuple[Process, ...]]
    step_timer: Final[Timer]
    operator_takeover: Final[Timer]
    target: str = state("")
    current: str = state("")
    lease: str = state("")
    is_lease_orphaned: bool = state(False)
    operator_up: bool = state(True)

    def __init__(self, infra: Infrastructure, store: PostgresqlStore, clusters: Clusters) -> None:
        super().__init__(infra, store)
        kernel, path = infra.kernel, f"cloudnative-pg/{store.name}"
        kubernetes = infra.design.kubernetes
        assert kubernetes is not None
        self.spec = spec = infra.design.cloudnative_pg[store.name]
        self.api = clusters["kubernetes"]
        self.target = self.current = self.lease = store.first_master.process.host.name
        self.pods = {
            host: Pod(server, self.is_api_reachable, kubernetes.node_monitor_grace_period)
            for host, server in store.on_hosts.items()
        }
        self.instances = tuple(
            Instance(self, infra.table.make("instance-manager", host, spec.restart), server)
            for host, server in store.on_hosts.items()
        )
        self.operators = tuple(
            infra.table.make("cnpg-operator", host, spec.restart, group=store.name)
            for host in spec.operator
        )
        for operator in self.operators:
            operator.start()
        self.step_timer = Timer(kernel, f"{path}/step")
        self.operator_takeover = Timer(kernel, f"{path}/operator")
        self.grace_ns = kubernetes.node_monitor_grace_period
        idle: Step = ""
        Watch(kernel, f"{path}/next", lambda: self.next_step, self._schedule, initial=idle)
        Watch(
            kernel,
            f"{path}/works",
            lambda: self._is_leader_up,
            self._on_operator_change,
            initial=True,
        )
        Watch(
            kernel,
            f"{path}/released",
            lambda: self._is_lease_released,
            self._release_lease,
            initial=False,
        )
        Watch(
            kernel,
            f"{path}/awaited",
            lambda: self.standby_names,
            self._apply_standby_names,
            initial=None,
        )

    def is_api_reachable(self, host: str) -> bool:
        """Return whether ``host`` can reach a working API server.

        If ``host`` is empty, any working API server counts.
        """
        return is_api_reachable(self.api, host)

    @property
    def primary(self) -> PostgresqlServer:
        """The server of the current primary."""
        return self.store.on_hosts[self.current]

    @property
    def labelled_host(self) -> str:
        """The host of the pod with the primary label; empty unless that pod is ready."""
        return self.current if self.target and self.pods[self.current].ready else ""

    # The Kubernetes operator -------------------------------------------------------------------

    @property
    def _is_leader_up(self) -> bool:
        """Whether the leading operator pod works. Always true if the design lists no such pod."""
        if not self.operators:
            return True
        first = self.operators[0]
        return first.running and self.is_api_reachable(first.host.name)

    def _on_operator_change(self, is_up: bool) -> None:
        """Schedule the operator's recovery when its leading pod fails.

        Another operator pod takes over if one is running. Otherwise, the failed pod is replaced
        once it has been evicted.
        """
        self.operator_up = is_up
        if is_up:
            self.operator_takeover.clear()
            return
        has_standby = any(operator.running for operator in self.operators[1:])
        delay_ns = _NEXT_LEADER_NS if has_standby else self.grace_ns + _EVICTION_NS
        self.operator_takeover.set(self.kernel.now + delay_ns, self._restore_operator)

    def _restore_operator(self) -> None:
        self.operator_up = True

    @computed
    def candidates(self) -> tuple[PostgresqlServer, ...]:
        """The replicas that can be promoted, because their pods are ready."""
        return tuple(
            server
            for host, server in self.store.on_hosts.items()
            if self.pods[host].ready
            and server.in_recovery
            and server.process.running
            and server.is_ready
        )

    @computed
    def next_step(self) -> Step:
        """The operator's next reconciliation step, if any."""
        if not (self.operator_up and self.is_api_reachable("") and self.candidates):
            return ""
        if self.target == self.current:
            # A primary that still reports its status is only waiting for its next readiness probe
            # (``evaluatePodReadinessGuards``).
            pod = self.pods[self.current]
            unready = not pod.ready and pod.status != "serves"
            return (
                "fail over"
                if unready and self._has_failover_quorum and not self._is_failover_blocked
                else ""
            )
        if not self.target:
            # Wait until no replica receives WAL from the old primary.
            return (
                ""
                if any(replica.receiver.primary_incarnation for replica in self.candidates)
                else "choose"
            )
        target = self.pods[self.target]
        if target.ready:
            return ""
        # A target is dropped only when its pod is gone (``updateResourceStatus``).
        return "choose after eviction" if target.status == "silent" else "choose"

    @property
    def _is_failover_blocked(self) -> bool:
        """Whether the primary is fenced, or any disk is full (``ensureNoFailoverOnFullDisk``)."""
        return any(
            instance.server.process.disk_full
            or (instance.blocks_failover and instance.host == self.current)
            for instance in self.instances
        )

    @property
    def _has_failover_quorum(self) -> bool:
        """Whether the failover quorum check is off, or a ready replica has every commit.

        ``evaluateQuorumCheckWithStatus``: R + W > N, over ``synchronous_standby_names``.
        """
        synchronous = self.spec.synchronous
        if not (
            synchronous
            and synchronous.failover_quorum
            and HAS_FAILOVER_QUORUM.applies_to(self.spec.version)
        ):
            return True
        names, write_quorum = (
            self.primary.synchronous_standby_names,
            self.primary.synchronous_number,
        )
        readable = sum(replica.address in names for replica in self.candidates)
        return write_quorum > 0 and readable + write_quorum > len(names)

    def _schedule(self, step: Step) -> None:
        self.step_timer.clear()
        if step:
            delays_ns = {
                "fail over": self.spec.failover_delay,
                "choose after eviction": _EVICTION_NS,
            }
            delay_ns = delays_ns.get(step, 0)
            reconcile_ns = _RECONCILE_DELAY.sample_ns(self.kernel.stream(self.path, "step"))
            self.step_timer.set(
                self.kernel.now + delay_ns + reconcile_ns, lambda: self._execute(step)
            )

    def _execute(self, step: Step) -> None:
        for operator in [operator for operator in self.operators if operator.running][:1]:
            operator.record("unhealthy" if step == "fail over" else "chooses")
        if step == "fail over":
            self.primary.record("failing-over")
            self.target = ""
        elif self.candidates:
            # Only whole writes count. A tie goes to the first pod (``PostgresqlStatusList.Less``).
            newest = max(
                self.candidates, key=lambda replica: (replica.timeline, int(replica.position()))
            )
            self.target = newest.process.host.name

    # The primary's lease -----------------------------------------------------------------------

    @property
    def lease_holder(self) -> Instance | None:
        """The instance that holds the lease."""
        return next((instance for instance in self.instances if instance.host == self.lease), None)

    @property
    def _is_lease_released(self) -> bool:
        """Whether the lease holder releases the lease because its server has stopped."""
        holder = self.lease_holder
        if holder is None or self.is_lease_orphaned or holder.server.process.alive:
            return False
        return holder.process.running and self.is_api_reachable(holder.host)

    def _release_lease(self, released: bool) -> None:
        if released:
            self.lease = ""

    # Synchronous replication -------------------------------------------------------------------

    @computed
    def standby_names(self) -> StandbyNames | None:
        """The primary's ``synchronous_standby_names``; None while it cannot be updated.

        Source: ``explicit.go`` and ``legacy.go`` in ``pkg/postgres/replication``.
        """
        synchronous = self.spec.synchronous
        if synchronous is None or not (
            self.primary.process.running and self.is_api_reachable(self.current)
        ):
            return None
        others = {
            host: server for host, server in self.store.on_hosts.items() if host != self.current
        }
        ready = tuple(server.address for host, server in others.items() if self.pods[host].ready)
        number = synchronous.number
        if synchronous.min_sync_replicas is not None:
            number = number if len(ready) >= number else synchronous.min_sync_replicas
        elif synchronous.data_durability == "required" or not self.spec.has_data_durability:
            return StandbyNames(tuple(server.address for server in others.values()), number)
        return StandbyNames(ready if number else (), min(number, len(ready)))

    def _apply_standby_names(self, standbys: StandbyNames | None) -> None:
        if standbys is not None:
            self.primary.set_synchronous_standby_names(*standbys)

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether the replica is ready, and the API has a quorum without ``lost_host``."""
        if self.has_manual_failover:
            return True
        remaining = [member for host, member in self.api.members.items() if host != lost_host]
        quorum = sum(member.process.running for member in remaining) > len(self.api.members) // 2
        return self.pods[replica.process.host.name].ready and quorum

    @property
    def stage(self) -> Stage:
        """The failover stage: ``detect`` before a failover, ``agree`` until a target is chosen."""
        if not self.is_api_reachable("") or not self.operator_up or self._is_failover_blocked:
            return "repair"
        if self.target == self.current:
            return "detect"
        if not self.target:
            return "agree"
        return "promote" if self.lease == self.target else "elect"

    @property
    def obstacle(self) -> Cause:
        """The reason why the operator does not fail over."""
        if not self.is_api_reachable(""):
            members = [member.process for member in self.api.members.values()]
            lost = describe_lost_majority(members, "Kubernetes API servers")
            return Cause("{}, so the operator cannot act", (lost,), key="cnpg-api-unavailable")
        if not self.operator_up:
            return Cause("the operator's pod is not running", key="cnpg-operator-down")
        return Cause(
            "the operator does not fail over while a disk is full or the primary is fenced",
            key="cnpg-failover-suspended",
        )

    @property
    def detection_ns(self) -> int:
        """The longest time until a pod is marked unready and a failover starts."""
        return self.grace_ns + self.spec.failover_delay

    @property
    def retained_state(self) -> Mapping[str, object]:
        """The current primary, according to the cluster status."""
        return {self.path: self.current}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """A lane for the operator's view of the cluster."""

        def state() -> str:
            if not (self.operator_up and self.is_api_reachable("")):
                return "no operator"
            if self.target == self.current:
                return "healthy"
            return "switching over" if self.pods[self.current].ready else "failing over"

        return (Lane(f"cloudnative-pg/{self.store.name}", "cloudnative_pg", state),)

    # Manual actions -----------------------------------------------------------------------------

    @property
    def is_run_by_provider(self) -> bool:
        """True: nothing changes without Kubernetes' API."""
        return True

    @property
    def demotes_second_master(self) -> bool:
        """True: every instance but the target steps down."""
        return True

    @property
    def is_promoting(self) -> bool:
        """Whether a switchover is in progress."""
        return self.target != self.current

    def accepts(self, replica: Server) -> bool:
        """Return whether a switchover to ``replica`` would be accepted."""
        return self.pods[replica.process.host.name].ready

    def request_switchover(self, replica: Server) -> bool:
        """Run ``kubectl cnpg promote``, unless a change is in progress or the API is down."""
        if self.is_promoting or not self.is_api_reachable(""):
            return False
        self.target = replica.process.host.name
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the promote command; each host is named after its pod."""
        return (f"kubectl cnpg promote {self.store.name} {replica.process.host.name}",)

    def force_master(self, replica: Server | None) -> None:
        """Promote this replica if there is no primary."""
        if replica is not None and not self.store.writable_masters:
            self.target = replica.process.host.name

    def rebuild(self, server: Server) -> bool:
        """Return whether the instance manager repairs the server, as far as pg_rewind can."""
        standby = self.store.servers[server.address]
        return standby.needs_rewind(self.primary) or not standby.has_diverged_from(self.primary)


def start_cloudnative_pg(
    infra: Infrastructure, stores: Mapping[str, PostgresqlStore], clusters: Clusters
) -> Iterator[Cluster]:
    """Start the operator and the instance managers of each CloudNativePG cluster."""
    for name in sorted(infra.design.cloudnative_pg):
        yield Cluster(infra, stores[name], clusters)
