"""System descriptor for a Galera cluster: labels, timeline lanes and proposed changes."""

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    describe_location,
    list_spare_hosts,
    new_host,
    propose_more_voters,
    propose_supervisor,
    propose_voter_move,
    reset_hosts,
    unused_site_name,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_names
from sengu.models.base.system import HALTED, ChangeKind, ProposedChange, System, label_by_name

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_arbitrator(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose garbd, a voter without data, if one host or site has half of the votes."""
    for name, cluster in design.galera.items():
        voters = (*cluster.members, *cluster.garbd)
        most = max(Counter(design.hosts[host].site for host in voters).values())
        if len(voters) % 2 == 0 or (2 * most > len(voters) and len(design.sites) > 1):
            sites = {design.hosts[host].site for host in voters}
            for spare in list_spare_hosts(design, voters)[:1]:
                if design.hosts[spare].site not in sites or len(design.sites) == 1:
                    setting = f"galera.{name}.garbd={format_names((*cluster.garbd, spare))}"
                    yield ProposedChange(
                        f"Add garbd, an arbitrator, on {spare}",
                        (setting,),
                        labels=("an arbitrator",),
                        changes_topology=True,
                        kind=ChangeKind.MOVE,
                    )
            site = unused_site_name(design) if len(design.sites) > 1 else design.sites[0]
            host, host_setting = new_host(site)
            votes = format_names((*cluster.garbd, host))
            where = f"on a new host {describe_location(design, site)}"
            yield ProposedChange(
                f"Add garbd, an arbitrator, {where}",
                (host_setting, f"galera.{name}.garbd={votes}"),
                labels=("an arbitrator",),
                changes_topology=True,
                new_hosts=(host,),
                adds_site=site not in design.sites,
                kind=ChangeKind.MOVE,
            )


def propose_equal_weights(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose one vote for each node."""
    for name, cluster in design.galera.items():
        uneven = [host for host, weight in cluster.weights.items() if weight != 1]
        yield from reset_hosts(f"galera.{name}.weights", uneven, "pc.weight", 1)


def propose_rejoining(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose that a node which bootstraps a cluster at each start joins the others instead."""
    for name, cluster in design.galera.items():
        if cluster.begins_alone and len(cluster.members) > 1:
            hosts = ", ".join(cluster.begins_alone)
            yield ProposedChange(
                f"Let mysqld on {hosts} join its cluster at a start, not bootstrap a new one",
                (f"galera.{name}.begins-alone=[]",),
                labels=("rejoining",),
                kind=ChangeKind.PROTECTION,
            )


GALERA: Final = System(
    singular="Galera node",
    plural="Galera nodes",
    letter="M",
    role="MariaDB or MySQL with Galera",
    name="galera",
    evidence=Evidence(
        "Galera",
        Level.PREDICTED,
        "On Galera 26.4.23, the write outage after a crash and restart was correctly predicted in "
        "11 of 12 trials, with timeouts that the model was not fitted to. Merge and state transfer "
        "times are fitted; disk stalls are unmeasured.",
    ),
    faults=FaultCoverage(
        simulated="slow stall", unmodelled="loss delay fsync latent", rejected="replication"
    ),
    omits=(
        "Conflicts between writes of several nodes, flow control under load, full state transfers "
        "(SST) "
        "and locks are left out; a write may still commit after its client times out."
    ),
    process="mysql",
    selector="mysql",
    package='"mariadb-server*"',
    stores_data=True,
    leader="writer",
    is_multi_primary=True,
    health_command=(
        "for h in <hosts>; do mysql -h $h -Ne \"SHOW STATUS LIKE 'wsrep_%'\" | "
        "grep -E 'cluster_size|state_comment'; done   "
        "# the full cluster size, and Synced (except after wsrep_desync)"
    ),
    upgrade="stop",
    upgrade_note="Each node that rejoins stops all writes for 0.5 to 2.5 s.",
    lanes={
        "galera": {
            "synced": "leading",
            "waits": "suspicious",
            "joining": "recovering",
            "non-primary": "isolated",
            "starting": "starting",
            "stopping": "acting",
            **HALTED,
        }
    },
    marks={"suspects": label_by_name, "view": label_by_name},
    milestones={"suspected": "suspects", "removed": "view"},
    changes=(
        propose_equal_weights,
        propose_rejoining,
        propose_arbitrator,
        propose_voter_move,
        propose_more_voters,
        propose_supervisor,
    ),
)

GARBD: Final = System(
    singular="garbd",
    plural="garbd",
    letter="G",
    shares_hosts=True,
    role="garbd, the arbitrator of a Galera cluster",
    name="galera",
    faults=FaultCoverage(
        unmodelled="loss delay slow latent",
        harmless="fsync stall",
        reason="It stores no cluster state (garbd(8) of Galera 26.4.13).",
    ),
    omits="garbd is assumed to use the same options as the nodes.",
    process="garbd",
    selector="garbd",
    unit="garb",
    package="galera-arbitrator-4",
)
