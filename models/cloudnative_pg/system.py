"""System descriptor for CloudNativePG: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import round_trip_ns
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_names
from sengu.models.base.system import HALTED, ChangeKind, ProposedChange, System, label_by_name

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_synchronous_commit(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose synchronous commit, with ``preferred`` durability if there is no spare replica."""
    for name, cluster in design.cloudnative_pg.items():
        if not cluster.has_data_durability:
            continue
        servers, current = design.postgresql[name], cluster.synchronous
        path = f"cloudnative-pg.{name}.synchronous"
        if current is not None:
            if current.data_durability == "required" and current.number >= len(servers.replicas):
                text = f"Set postgresql.synchronous.dataDurability: preferred for {name}"
                price = "while a replica is unavailable, the last writes can be lost"
                yield ProposedChange(
                    text,
                    (f"{path}.data-durability=preferred",),
                    price=price,
                    kind=ChangeKind.WRITE_GUARD,
                )
            continue
        waits = [
            round_trip_ns(design, servers.primary, host) + design.hosts[host].fsync
            for host in servers.replicas
        ]
        if waits:
            durability = "required" if len(waits) > 1 else "preferred"
            manifest = f"{{method: any, number: 1, dataDurability: {durability}}}"
            settings = (f"{path}={{number: 1, data-durability: {durability}}}",)
            text = f"Set postgresql.synchronous: {manifest} for {name}"
            yield ProposedChange(
                text, settings, "lost writes", (), min(waits), kind=ChangeKind.WRITE_GUARD
            )


def propose_shorter_delays(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose stopping an isolated primary at once, and failing over without a delay."""
    for name, cluster in design.cloudnative_pg.items():
        path = f"cloudnative-pg.{name}"
        if 0 < cluster.smart_shutdown_timeout < cluster.stop_delay:
            text = f"Set smartShutdownTimeout: 0 for {name}"
            price = (
                "deleting a pod breaks its connections immediately. The Helm chart ignores this "
                "key, so set stopDelay: 180 in its values instead"
            )
            settings = (f"{path}.smart-shutdown-timeout=0s",)
            yield ProposedChange(
                text, settings, "split brain", price=price, kind=ChangeKind.PROTECTION
            )
        if cluster.failover_delay:
            yield ProposedChange(
                f"Set failoverDelay: 0 for {name}",
                (f"{path}.failover-delay=0s",),
                kind=ChangeKind.TIMER,
            )


def propose_switchover_updates(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a switchover during rolling updates, instead of a restart of the primary."""
    for name, cluster in design.cloudnative_pg.items():
        update = cluster.primary_update_strategy, cluster.primary_update_method
        if update == ("unsupervised", "restart") and design.postgresql[name].replicas:
            yield ProposedChange(
                f"Set primaryUpdateMethod: switchover for {name}",
                (f"cloudnative-pg.{name}.primary-update-method=switchover",),
                struck=(name,),
                price="the image and the parameters can no longer change in one step",
                kind=ChangeKind.PROTECTION,
            )


def propose_second_operator(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a second operator pod, at another site if there is one."""
    for name, cluster in design.cloudnative_pg.items():
        if len(cluster.operator) == 1:
            (own,) = cluster.operator
            others = (host for host in design.postgresql[name].hosts if host != own)
            site = design.hosts[own].site
            for host in sorted(others, key=lambda other: design.hosts[other].site == site)[:1]:
                text = "Set replicas: 2 in the operator's Deployment, with anti-affinity"
                yield ProposedChange(
                    text,
                    (f"cloudnative-pg.{name}.operator={format_names((own, host))}",),
                    changes_topology=True,
                    kind=ChangeKind.MOVE,
                )


CLOUDNATIVE_PG: Final = System(
    singular="operator of CloudNativePG",
    plural="operators of CloudNativePG",
    letter="O",
    shares_hosts=True,
    role="operator of CloudNativePG, which replaces a primary that is not ready",
    name="cloudnative_pg",
    evidence=Evidence(
        "CloudNativePG",
        Level.SOURCE_ONLY,
        "CloudNativePG was never run. The model was compared with four published timings.",
    ),
    faults=FaultCoverage(unmodelled="loss delay slow fsync stall latent"),
    omits=(
        "Poolers, replica clusters and the operator's own tolerations are left out, and so is the "
        "failover that a failed status call could start before 1.28.3 and 1.29.1."
    ),
    process="cnpg-operator",
    selector="cnpg-operator",
    health_command="kubectl cnpg status <store>   # Cluster in healthy state",
    lanes={
        "cloudnative_pg": {
            "healthy": "nominal",
            "failing over": "acting",
            "switching over": "acting",
            "no operator": "alarmed",
            **HALTED,
        }
    },
    observer_lanes={"cloudnative_pg": "CloudNativePG"},
    marks={
        "not-ready": label_by_name,
        "failing-over": label_by_name,
        "setting-myself-as-primary": label_by_name,
    },
    changes=(
        propose_synchronous_commit,
        propose_shorter_delays,
        propose_switchover_updates,
        propose_second_operator,
    ),
)
