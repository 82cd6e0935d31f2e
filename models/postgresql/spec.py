"""Options of a PostgreSQL server, by postgresql.conf's own names, and how long things take there.

Source of the defaults: the PostgreSQL 15 documentation, chapter 20. The distributions are no
options of PostgreSQL. Their defaults are measured with PostgreSQL 15.18 and a database of 30 MB
(``tests/fidelity/data/own/postgresql_times.csv``); a real one takes longer for some of them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final, Literal

from pydantic import Field

from sengu.models.base.spec.base import (
    DistributionField,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, require_once
from sengu.models.base.system import PlacedProgram
from sengu.models.postgresql.system import POSTGRESQL
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Lognormal, Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


WRITE_LAG: Final = Lognormal(0.00015, 0.75)
"""Measured with PostgreSQL 15.18 (``tests/fidelity/data/own/postgresql_lag.csv``). The primary
sends what is on its disk, and does not wait for more (``XLogSendPhysical`` in ``walsender.c``)."""


class PostgresqlSpec(StrictModel):
    """A PostgreSQL primary and its replicas."""

    kind: ClassVar[str] = "postgresql"
    units: ClassVar[Mapping[str, str]] = {
        "wal-sender-timeout": "ms",
        "wal-receiver-timeout": "ms",
        "wal-receiver-status-interval": "s",
        "wal-retrieve-retry-interval": "ms",
    }
    short_form: ClassVar[tuple[str, ...] | None] = ("primary", "replicas")
    other_names: ClassVar[Mapping[str, str]] = {
        "master": "primary",
        "slaves": "replicas",
        "standbys": "replicas",
    }
    synchronous_commit: Literal["on", "remote_apply", "remote_write", "local", "off"] = "on"
    """What a commit waits for: its own disk (`local`), nothing (`off`), or the synchronous standby
    too, if there is one."""
    wal_sender_timeout: PositiveDuration = from_seconds(60)
    """How long a standby may be silent before the primary drops the connection."""
    wal_receiver_timeout: PositiveDuration = from_seconds(60)
    """How long the primary may be silent before a standby drops the connection."""
    wal_receiver_status_interval: PositiveDuration = from_seconds(10)
    """How often a standby reports to the primary while nothing happens."""
    wal_retrieve_retry_interval: PositiveDuration = from_seconds(5)
    """Time between two attempts of a standby to connect."""
    wal_per_write: int = Field(default=105, gt=0)
    """Bytes that one write of a client adds to the log. The default is a row of one number."""
    write_lag: DistributionField = WRITE_LAG
    """How long after a commit a standby has it, besides the way through the network. `write_lag` in
    `pg_stat_replication` tells yours. The default is that of servers with little else to do."""
    start_time: DistributionField = Uniform(0.2, 0.5)
    """Time from a start until it accepts connections, after an orderly shutdown."""
    crash_recovery: DistributionField = Uniform(1.9, 4.3)
    """The same after a crash, a rewind or a copy. It grows with the log since the last
    checkpoint."""
    shutdown_time: DistributionField = Uniform(0.13, 0.35)
    """How long a fast shutdown takes. It grows with the data that are not on disk yet."""
    promotion_time: DistributionField = Uniform(0.17, 0.4)
    """Time from the request to promote a standby until it accepts writes."""
    rewind_time: DistributionField = Uniform(3.3, 6.5)
    """How long pg_rewind takes."""
    copy_time: DistributionField = Uniform(2.1, 4.5)
    """How long a base backup takes. It grows with the data."""
    primary: Name = Field(examples=["a"])
    """The host of the first primary."""
    replicas: tuple[Name, ...] = ()
    """The hosts of the replicas."""
    restart: SupervisorDelay = None
    """How long a supervisor takes to start a server again after a crash. Patroni does that itself,
    where there is one."""

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of its servers, sorted."""
        return tuple(sorted((self.primary, *self.replicas)))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        text = f"PostgreSQL {name}"
        yield PlacedProgram(
            POSTGRESQL, ("primary",), "postgresql", self.primary, f"{text}, primary"
        )
        for number, host in enumerate(self.replicas):
            place = ("replicas", number)
            replica = f"{text}, replica"
            yield PlacedProgram(POSTGRESQL, place, "postgresql", host, replica, copies=self.primary)

    def check_beside(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if two of its servers share a host."""
        require_once(self.hosts, (*place, "replicas"))
