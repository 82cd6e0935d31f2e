"""The operator of CloudNativePG, and the status of its clusters by which all pods act.

Source: CloudNativePG 1.30, ``internal/controller/replicas.go``
(``reconcileTargetPrimaryForNonReplicaCluster``, ``evaluateQuorumCheck``).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.cloudnative_pg.instance import Instance
from sengu.models.cloudnative_pg.pod import Pod
from sengu.models.cloudnative_pg.spec import (
    HAS_DATA_DURABILITY,
    HAS_FAILOVER_QUORUM,
    CloudNativePgSpec,
)
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.kubernetes.control_plane import answers
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform
from sengu.sim.state import computed, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Step = Literal["", "fail over", "choose", "choose after eviction"]

_RECONCILES: Final = Uniform(0.0, 1.0)
"""While something is in progress it looks again after a second (``RequeueAfter``)."""
_NEXT_LEADER_NS: Final = from_seconds(15)
"""``--leader-lease-duration`` of the operator, if there is another pod of it."""
_EVICTION_NS: Final = from_seconds(300)
"""``DefaultTolerationSeconds``: so long pods stay on a node that is unreachable."""


class StandbyNames(NamedTuple):
    """A value of ``synchronous_standby_names``: a commit waits for any ``number`` of ``names``."""

    names: tuple[str, ...]
    number: int


class Cluster(ManagerOf[PostgresqlStore]):
    """The operator's view of one cluster.

    ``target`` and ``current`` are ``targetPrimary`` and ``currentPrimary`` of its status, as the
    hosts of their pods. An empty ``target``: a failover is pending. ``lease``: who holds the lease
    of the primary, if anybody. ``orphaned``: its holder was killed, and cannot give it back.
    ``operated``: the operator works.
    """

    title: ClassVar[str] = "CloudNativePG"
    spec: Final[CloudNativePgSpec]
    grace_ns: Final[int]
    api: Final[EtcdCluster]
    instances: Final[tuple[Instance, ...]]
    pods: Final[Mapping[str, Pod]]
    operators: Final[tuple[Process, ...]]
    step: Final[Timer]
    move: Final[Timer]
    target: str = state("")
    current: str = state("")
    lease: str = state("")
    orphaned: bool = state(False)
    operated: bool = state(True)

    def __init__(self, ground: Infrastructure, store: PostgresqlStore, clusters: Clusters) -> None:
        super().__init__(ground, store)
        kernel, path = ground.kernel, f"cloudnative-pg/{store.name}"
        kubernetes = ground.design.kubernetes
        assert kubernetes is not None
        self.spec = spec = ground.design.cloudnative_pg[store.name]
        self.api = clusters["kubernetes"]
        self.target = self.current = self.lease = store.first_master.process.host.name
        self.pods = {
            host: Pod(one, self.answers, kubernetes.node_monitor_grace_period)
            for host, one in store.on_hosts.items()
        }
        self.instances = tuple(
            Instance(self, ground.table.make("instance-manager", host, spec.restart), one)
            for host, one in store.on_hosts.items()
        )
        self.operators = tuple(
            ground.table.make("cnpg-operator", host, spec.restart) for host in spec.operator
        )
        for one in self.operators:
            one.start()
        self.step = Timer(kernel, f"{path}/step")
        self.move = Timer(kernel, f"{path}/operator")
        self.grace_ns = kubernetes.node_monitor_grace_period
        idle: Step = ""
        Watch(kernel, f"{path}/next", lambda: self.next_step, self._turn_to, initial=idle)
        Watch(kernel, f"{path}/works", lambda: self._led, self._moved, initial=True)
        Watch(kernel, f"{path}/released", lambda: self._released, self._release, initial=False)
        Watch(kernel, f"{path}/awaited", lambda: self.awaited, self._await, initial=None)

    def answers(self, host: str) -> bool:
        """Whether an API server answers that host, or for '' anybody."""
        return answers(self.api, host)

    @property
    def primary(self) -> PostgresqlServer:
        """The server of the current primary."""
        return self.store.on_hosts[self.current]

    @property
    def labelled(self) -> str:
        """The pod with the label of the primary; a Service has it only while it is ready."""
        return self.current if self.target and self.pods[self.current].ready else ""

    # The operator ------------------------------------------------------------------------------

    @property
    def _led(self) -> bool:
        """Whether the pod of the operator that leads works; none is named: always."""
        if not self.operators:
            return True
        first = self.operators[0]
        return first.running and self.answers(first.host.name)

    def _moved(self, led: bool) -> None:
        """Another pod takes its lease; without one, it is started elsewhere after its eviction."""
        self.operated = led
        if led:
            self.move.clear()
            return
        others = any(one.running for one in self.operators[1:])
        takes_ns = _NEXT_LEADER_NS if others else self.grace_ns + _EVICTION_NS
        self.move.set(self.kernel.now + takes_ns, self._works_again)

    def _works_again(self) -> None:
        self.operated = True

    @computed
    def heirs(self) -> tuple[PostgresqlServer, ...]:
        """The replicas that could be promoted: their pods are ready."""
        return tuple(
            one
            for host, one in self.store.on_hosts.items()
            if self.pods[host].ready and one.in_recovery and one.process.running and one.ready
        )

    @computed
    def next_step(self) -> Step:
        """The next step of its reconciliation, if any."""
        if not (self.operated and self.answers("") and self.heirs):
            return ""
        if self.target == self.current:
            # A primary that reports its status only awaits its next readiness probe
            # (``evaluatePodReadinessGuards``).
            pod = self.pods[self.current]
            unready = not pod.ready and pod.seen != "serves"
            return "fail over" if unready and self._is_certain and not self._holds_back else ""
        if not self.target:
            # They must have ended, or the old primary could still be heard.
            return "" if any(one.receiver.primary_incarnation for one in self.heirs) else "choose"
        target = self.pods[self.target]
        if target.ready:
            return ""
        # A target is dropped only when its pod is gone (``updateResourceStatus``).
        return "choose after eviction" if target.seen == "silent" else "choose"

    @property
    def _holds_back(self) -> bool:
        """Whether the primary is fenced, or any disk is full (``ensureNoFailoverOnFullDisk``)."""
        return any(
            instance.server.process.disk_full
            or (instance.excused and instance.host == self.current)
            for instance in self.instances
        )

    @property
    def _is_certain(self) -> bool:
        """Whether the failover quorum, if enabled, finds a ready replica with every commit.

        ``evaluateQuorumCheckWithStatus``: R + W > N, over ``synchronous_standby_names``.
        """
        wanted = self.spec.synchronous
        if not (wanted and wanted.failover_quorum and HAS_FAILOVER_QUORUM.holds(self.spec.version)):
            return True
        names, written = self.primary.synchronous_standby_names, self.primary.synchronous_number
        readable = sum(heir.address in names for heir in self.heirs)
        return written > 0 and readable + written > len(names)

    def _turn_to(self, step: Step) -> None:
        self.step.clear()
        if step:
            delays_ns = {
                "fail over": self.spec.failover_delay,
                "choose after eviction": _EVICTION_NS,
            }
            delay_ns = delays_ns.get(step, 0)
            soon_ns = _RECONCILES.sample_ns(self.kernel.stream(self.path, "step"))
            self.step.set(self.kernel.now + delay_ns + soon_ns, lambda: self._do(step))

    def _do(self, step: Step) -> None:
        for one in [one for one in self.operators if one.running][:1]:
            one.record("unhealthy" if step == "fail over" else "chooses")
        if step == "fail over":
            self.primary.record("failing-over")
            self.target = ""
        elif self.heirs:
            newest = max(self.heirs, key=lambda one: (one.timeline, one.position()))
            self.target = newest.process.host.name

    # The primary's lease -----------------------------------------------------------------------

    @property
    def holder(self) -> Instance | None:
        """The instance that holds the lease."""
        return next((one for one in self.instances if one.host == self.lease), None)

    @property
    def _released(self) -> bool:
        """Whether its holder has seen the server end, and gives it back."""
        one = self.holder
        if one is None or self.orphaned or one.server.process.alive:
            return False
        return one.process.running and self.answers(one.host)

    def _release(self, released: bool) -> None:
        if released:
            self.lease = ""

    # Synchronous replication -------------------------------------------------------------------

    @computed
    def awaited(self) -> StandbyNames | None:
        """The primary's ``synchronous_standby_names``; None while nobody rewrites them.

        Source: ``explicit.go`` and ``legacy.go`` in ``pkg/postgres/replication``.
        """
        wanted = self.spec.synchronous
        if wanted is None or not (self.primary.process.running and self.answers(self.current)):
            return None
        others = {host: one for host, one in self.store.on_hosts.items() if host != self.current}
        ready = tuple(one.address for host, one in others.items() if self.pods[host].ready)
        number = wanted.number
        if wanted.min_sync_replicas is not None:
            number = number if len(ready) >= number else wanted.min_sync_replicas
        elif wanted.data_durability == "required" or not HAS_DATA_DURABILITY.holds(
            self.spec.version
        ):
            return StandbyNames(tuple(one.address for one in others.values()), number)
        return StandbyNames(ready if number else (), min(number, len(ready)))

    def _await(self, standbys: StandbyNames | None) -> None:
        if standbys is not None:
            self.primary.set_synchronous_standby_names(*standbys)

    # For meters --------------------------------------------------------------------------------

    def would_promote(self, stand_by: Server, without: str) -> bool:
        """Whether its pod is ready, and the API server is safe without that host."""
        if self.by_hand:
            return True
        left = [one for host, one in self.api.members.items() if host != without]
        quorum = sum(one.process.running for one in left) > len(self.api.members) // 2
        return self.pods[stand_by.process.host.name].ready and quorum

    @property
    def stage(self) -> Stage:
        """Its pod must be called unready first (detect), then the old primary be gone (agree)."""
        if not self.answers("") or not self.operated or self._holds_back:
            return "repair"
        if self.target == self.current:
            return "detect"
        if not self.target:
            return "agree"
        return "promote" if self.lease == self.target else "elect"

    @property
    def obstacle(self) -> str:
        """The operator cannot act, or refuses to."""
        if not self.answers(""):
            members = [member.process for member in self.api.members.values()]
            lost = describe_lost_majority(members, "Kubernetes API servers")
            return f"{lost}, so the operator cannot act"
        if not self.operated:
            return "the operator's pod is not running"
        return "the operator makes no failover while a disk is full or the primary is fenced"

    @property
    def detection_ns(self) -> int:
        """The longest time until a pod is called unready."""
        return self.grace_ns + self.spec.failover_delay

    @property
    def remembered(self) -> Mapping[str, object]:
        """The primary, according to its status."""
        return {self.path: self.current}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """A lane for the operator's view of the cluster."""

        def shown() -> str:
            if not (self.operated and self.answers("")):
                return "no operator"
            if self.target == self.current:
                return "healthy"
            return "switching over" if self.pods[self.current].ready else "failing over"

        return (Lane(f"cloudnative-pg/{self.store.name}", "cloudnative_pg", shown),)

    # For operators --------------------------------------------------------------------------------

    @property
    def demotes(self) -> bool:
        """True: every instance but the target steps down."""
        return True

    @property
    def at_work(self) -> bool:
        """Whether a switchover goes on."""
        return self.target != self.current

    def accepts(self, stand_by: Server) -> bool:
        """Whether a switchover to it would be accepted."""
        return self.pods[stand_by.process.host.name].ready

    def hand_over(self, stand_by: Server) -> bool:
        """``kubectl cnpg promote``, if nothing else goes on."""
        if self.at_work or not self.answers(""):
            return False
        self.target = stand_by.process.host.name
        return True

    def hand_over_commands(self, stand_by: Server) -> tuple[str, ...]:
        """Return that; a host has the name of its pod."""
        return (f"kubectl cnpg promote {self.store.name} {stand_by.process.host.name}",)

    def appoint(self, stand_by: Server | None) -> None:
        """The same, if nobody leads."""
        if stand_by is not None and not self.store.accepting:
            self.target = stand_by.process.host.name

    def rebuild(self, server: Server) -> bool:
        """Return True: the instance manager rewinds a server that has diverged."""
        return True


def start_cloudnative_pg(
    ground: Infrastructure, stores: Mapping[str, PostgresqlStore], clusters: Clusters
) -> Iterator[Cluster]:
    """Start the operators and instance managers of each cluster that has some."""
    for name in sorted(ground.design.cloudnative_pg):
        yield Cluster(ground, stores[name], clusters)
