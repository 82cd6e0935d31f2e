"""System descriptor for PostgreSQL: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_replica, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, ProposedChange, System, label_lost_writes

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_restart_without_patroni(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a supervisor for servers that Patroni does not already restart."""
    managed = {f"postgresql.{name}.restart=100ms" for name in design.patroni}
    yield from (
        change for change in propose_supervisor(design, system) if not managed & {*change.settings}
    )


SERVER_UNITS: Final = "'postgresql@*'"
"""The units to stop. Debian's postgresql.service is only a wrapper, and does not wait for them.

In a trial that stopped only the wrapper, the promoted replica lacked the end of the WAL, and no
other replica could follow it.
"""

POSTGRESQL: Final = System(
    singular="PostgreSQL",
    plural="PostgreSQL",
    letter="Pg",
    role="PostgreSQL",
    name="postgresql",
    evidence=Evidence(
        "PostgreSQL",
        Level.PREDICTED,
        "Lost writes and disk stalls were simulated first, then measured on PostgreSQL 15.",
    ),
    faults=FaultCoverage(simulated="delay slow stall latent", unmodelled="loss fsync"),
    omits="WAL archives, logical replication, load and locks are left out.",
    process="postgresql",
    selector="postgresql",
    package='"postgresql-*"',
    stops=SERVER_UNITS,
    # Sources: "Upgrading a PostgreSQL Cluster" in PostgreSQL's manual; "Major upgrade" in
    # Patroni's.
    upgrade_note=(
        "These steps are for a minor upgrade, such as 15.3 to 15.7. A standby cannot follow a "
        "primary of another major release, so a major upgrade stops all servers and converts the "
        "data with pg_upgrade."
    ),
    stores_data=True,
    health_command=(
        "for h in <hosts>; do ssh $h runuser -u postgres psql "
        '<<< "SELECT application_name, state FROM pg_stat_replication"; done'
        "   # streaming, for each standby"
    ),
    leader="primary",
    upgrade="stop",
    lanes={
        "postgresql": {
            "primary": "leading",
            "standby": "following",
            "starting": "recovering",
            "stopping": "acting",
            **HALTED,
        }
    },
    marks={"writes-lost": label_lost_writes},
    facts=("wal-per-write",),
    changes=(propose_replica, propose_restart_without_patroni),
)
