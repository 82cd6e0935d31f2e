"""System record of PostgreSQL: labels and timeline lanes, and proposed changes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_fewer_replicas, propose_supervisor, servers
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.system import HALTED, ProposedChange, System, writes_lost
from sengu.models.postgresql.log_lines import POSTGRESQL_LOG

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def started_without_patroni(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Let a supervisor start a crashed server again, which Patroni does where there is one."""
    run = {f"postgresql.{name}.restart=100ms" for name in design.patroni}
    yield from (one for one in propose_supervisor(design, system) if not run & {*one.settings})


STOPS: Final = "'postgresql@*'"
"""Debian's postgresql.service only stands for its clusters. Who stops that does not wait for them:
a standby that was promoted then lacked the end of the log, and no other could follow it."""

POSTGRESQL: Final = System(
    singular="PostgreSQL",
    plural="PostgreSQL",
    letter="Pg",
    role="PostgreSQL",
    name="postgresql",
    evidence=Evidence(
        "PostgreSQL",
        Level.PREDICTED,
        "Lost writes in chains of faults on 15.18, chosen and simulated before they were measured.",
    ),
    omits="WAL archives, logical replication, load and locks are left out.",
    process="postgresql",
    selector="postgresql",
    package='"postgresql-*"',
    stops=STOPS,
    # "Upgrading a PostgreSQL Cluster" in its manual; "Major upgrade" in Patroni's.
    upgrade_note=(
        "This is for a new minor release, such as 15.3 to 15.7. A standby cannot follow a primary "
        "of another major release: for that all servers stop, and pg_upgrade converts the data."
    ),
    stores_data=True,
    shows_health=(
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
    marks={"writes-lost": writes_lost},
    log=POSTGRESQL_LOG,
    changes=(servers, propose_fewer_replicas, started_without_patroni),
)
