"""Options of a CloudNativePG cluster, named as in its `Cluster` resource."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.spec.releases import Releases
from sengu.models.base.system import PlacedProgram
from sengu.models.cloudnative_pg.system import CLOUDNATIVE_PG
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

RELEASES: Final = Releases("CloudNativePG", {}, "1.23", "1.30.0")

HAS_ISOLATION_CHECK: Final = RELEASES.since("1.27.0")
"""An isolated primary stops itself (``webserver/probes/liveness.go``)."""

STOPS_STUCK_PRIMARY: Final = RELEASES.since("1.30.1")
"""An old primary whose PostgreSQL hangs is killed (cloudnative-pg/pull/11347).

In 1.30.0, such a primary renews its lease forever: ``Reconcile`` in ``instance_controller.go``
returns while ``pg_isready`` fails, before ``reconcileOldPrimary`` could start a shutdown.
"""

HAS_DATA_DURABILITY: Final = RELEASES.since("1.25.0")
"""``dataDurability`` is supported (``api/v1/cluster_types.go``); in earlier versions it is always
`required`.
"""

HAS_FAILOVER_QUORUM: Final = RELEASES.since("1.27.0")
"""``failoverQuorum`` exists: as an annotation in 1.27, as a field since 1.28."""

HAS_PRIMARY_LEASE: Final = RELEASES.since("1.30.0")
"""No replica is promoted while the old primary may be alive (``instance/run/lease/runnable.go``).
"""


class SynchronousSpec(StrictModel):
    """Synchronous replication."""

    kind: ClassVar[str] = "synchronous"
    number: int = Field(default=1, ge=1)
    """The number of replicas that a commit waits for."""
    data_durability: Literal["required", "preferred"] = "required"
    """With `required`, commits block while too few replicas are available. With `preferred` (since
    1.25), they wait only for the replicas that are available.
    """
    min_sync_replicas: int | None = Field(default=None, ge=0)
    """The number of replicas that a commit waits for while fewer than `number` are ready. This
    corresponds to `minSyncReplicas`; if it is set, `number` acts as `maxSyncReplicas`. Default:
    none, so `data-durability` applies
    """
    failover_quorum: YesNo = False
    """Promote a replica only if one is guaranteed to have all commits (since 1.27)."""


class CloudNativePgSpec(StrictModel):
    """The CloudNativePG operator, for the PostgreSQL group of the same name.

    Options are named as in its `Cluster` resource, with the defaults of 1.30. Each host is a node
    with one pod of the cluster. Requires `kubernetes`.
    """

    kind: ClassVar[str] = "cloudnative-pg"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        (
            "failover-delay",
            "switchover-delay",
            "stop-delay",
            "smart-shutdown-timeout",
            "liveness-probe-timeout",
            "lease-duration",
            "lease-retry-period",
        ),
        "s",
    )
    short_form: ClassVar[tuple[str, ...] | None] = ()
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {"failover_delay": ("0s", "1min")}
    version: Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA] = "1.30"
    """The release, such as `1.26`. Since 1.27 an isolated primary stops itself, and since 1.30 a
    lease prevents a premature promotion.
    """
    failover_delay: Duration = 0
    """Maximum time that a primary may be unready before it is replaced."""
    switchover_delay: PositiveDuration = from_seconds(3600)
    """Maximum time that an old primary may take to shut down cleanly before it is killed."""
    stop_delay: PositiveDuration = from_seconds(1800)
    """Maximum time that a terminating pod may take before it is killed. The pod waits for its
    clients only if this is longer than `smart-shutdown-timeout`.
    """
    smart_shutdown_timeout: Duration = from_seconds(180)
    """Time that a terminating pod waits for its clients to disconnect."""
    liveness_probe_timeout: PositiveDuration = from_seconds(30)
    """Maximum time that a primary may be isolated before its pod is killed."""
    isolation_check: YesNo = True
    """Kill a primary that cannot reach the API server and also cannot reach some other instance."""
    lease_duration: PositiveDuration = from_seconds(15)
    """Time that a replica waits for the lease of an unresponsive primary to expire."""
    lease_retry_period: PositiveDuration = from_seconds(2)
    """The interval between a replica's attempts to take the lease."""
    primary_update_strategy: Literal["unsupervised", "supervised"] = "unsupervised"
    """With `supervised`, a `rolling-update` replaces only the replicas; you update the primary
    manually.
    """
    primary_update_method: Literal["restart", "switchover"] = "restart"
    """The last step of a `rolling-update`. `restart` deletes the primary's pod without promoting a
    replica; `switchover` promotes a replica first.
    """
    synchronous: SynchronousSpec | None = None
    """Synchronous replication. Default: none, so the last writes can be lost"""
    operator: tuple[Name, ...] = ()
    """The nodes that run the operator's own pods. Default: nodes without a database"""
    restart: SupervisorDelay = None
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("primary", "instances", "replicas", "hosts"),
        "list the servers in a postgresql block with the same name",
    )
    host_blocks: ClassVar[tuple[str, ...]] = ("postgresql",)

    @property
    def has_data_durability(self) -> bool:
        """Whether this version supports ``dataDurability``."""
        return HAS_DATA_DURABILITY.applies_to(self.version)

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield the operator's pods, and the instance manager of each server."""
        for number, host in enumerate(self.operator):
            text = f"CloudNativePG's operator, for {name}"
            place = ("operator", number)
            yield PlacedProgram(CLOUDNATIVE_PG, place, "cnpg-operator", host, text, watches=name)
        for host in hosts:
            yield PlacedProgram(CLOUDNATIVE_PG, (), "instance-manager", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the design has this PostgreSQL group and Kubernetes."""
        name = str(place[-1])
        if name not in design.postgresql:
            known = listed(design.postgresql)
            raise FieldError(
                place, f"cloudnative-pg '{name}' needs a postgresql block; the design has {known}"
            )
        if name in design.patroni:
            raise FieldError(
                place, f"'{name}' is already managed by patroni; remove one of the two blocks"
            )
        if design.kubernetes is None:
            message = (
                "CloudNativePG needs Kubernetes; add kubernetes: {control-plane: [k1, k2, k3]}"
            )
            raise FieldError(place, message)
