"""System descriptor for Consul: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_more_voters, propose_supervisor, propose_voter_move
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import ChangeKind, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_stale_reads(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the DNS settings that became the defaults in 0.7.1: answers without a leader."""
    if design.consul is not None and not design.consul.allows_stale:
        yield ProposedChange(
            "Set allow_stale to true and max_stale to 87600h in Consul's dns_config",
            ("consul.dns-config.allow-stale=yes", "consul.dns-config.max-stale=87600h"),
            price="without a leader, DNS answers may be out of date",
            kind=ChangeKind.CLIENT,
        )


CONSUL: Final = System(
    singular="Consul server",
    plural="Consul servers",
    letter="C",
    role="Consul server, which stores the service catalog",
    name="consul",
    evidence=Evidence(
        "Consul",
        Level.PREDICTED,
        "Failovers, partitions, check thresholds, DNS TTLs and time-compressed years of faults "
        "were simulated first, then measured on Consul 1.7.3. Versions before 0.7, such as the "
        "talk's, were not measured.",
    ),
    faults=FaultCoverage(simulated="slow fsync stall", unmodelled="loss delay latent"),
    omits="Multiple datacenters, ACLs, and TCP and TTL checks are left out.",
    process="consul",
    selector="consul-agents",
    # "General Upgrade Process" and "Backup and restore a Consul datacenter" in its documentation.
    upgrade_note=(
        "To be able to roll back, first run `consul snapshot save FILE`. Upgrade servers before "
        "clients, and the leader last: `consul info` shows which server that is. "
        "While an agent restarts, programs on its host cannot resolve Consul names."
    ),
    health_command=(
        "for h in <hosts>; do ssh $h consul info | grep -E 'state =|num_peers'; done"
        "   # one Leader and the rest Follower; num_peers counts all other servers"
    ),
    lanes={"consul": {"leader": "nominal", "members failed": "recovering", "no leader": "failed"}},
    observer_lanes={"consul": "Consul"},
    facts=("latency", "script-run-time", "commit-time", "recursors"),
    changes=(propose_voter_move, propose_more_voters, propose_stale_reads, propose_supervisor),
)
