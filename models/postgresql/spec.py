"""PostgreSQL's options, named as in postgresql.conf, and the durations of its operations.

The defaults are from the PostgreSQL 15 documentation, chapter 20. The distributions are not
PostgreSQL options. Their defaults were measured with PostgreSQL 15.18 and a 30 MB database
(``tests/fidelity/data/own/postgresql_times.csv``); some operations take longer with a larger
database.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final, Literal

from pydantic import Field

from sengu.models.base.spec.base import (
    DistributionField,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.postgresql.system import POSTGRESQL
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Lognormal, Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


WRITE_LAG: Final = Lognormal(0.00015, 0.75)
"""Measured with PostgreSQL 15.18 (``tests/fidelity/data/own/postgresql_lag.csv``). The primary
sends WAL as soon as it is flushed (``XLogSendPhysical`` in ``walsender.c``).
"""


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
    """With `off`, a commit does not wait for a flush. With `local`, it waits for the local disk.
    With any other value, it also waits for the synchronous standby, if there is one.
    """
    wal_sender_timeout: PositiveDuration = from_seconds(60)
    """Maximum time that a standby may be unresponsive before the primary drops the connection."""
    wal_receiver_timeout: PositiveDuration = from_seconds(60)
    """Maximum time that the primary may be unresponsive before a standby drops the connection."""
    wal_receiver_status_interval: PositiveDuration = from_seconds(10)
    """Interval at which an idle standby reports to the primary."""
    wal_retrieve_retry_interval: PositiveDuration = from_seconds(5)
    """The interval between a standby's connection attempts."""
    wal_per_write: int = Field(default=105, gt=0)
    """Bytes of WAL per client write. The default is for a row with one number."""
    write_lag: DistributionField = WRITE_LAG
    """The time from a commit until a standby has received it, excluding network delay. To measure
    this lag, query `write_lag` in `pg_stat_replication`. The default is for lightly loaded servers.
    """
    start_time: DistributionField = Uniform(0.2, 0.5)
    """Time until the server accepts connections after a clean restart."""
    crash_recovery: DistributionField = Uniform(1.9, 4.3)
    """Startup time of the server after a crash, a rewind or a base backup. It grows with the WAL
    written since the last checkpoint.
    """
    shutdown_time: DistributionField = Uniform(0.13, 0.35)
    """The duration of a fast shutdown. It grows with the amount of dirty data."""
    promotion_time: DistributionField = Uniform(0.17, 0.4)
    """Time from the request to promote a standby until it accepts writes."""
    rewind_time: DistributionField = Uniform(3.3, 6.5)
    """The duration of `pg_rewind`."""
    copy_time: DistributionField = Uniform(2.1, 4.5)
    """The duration of a base backup. It grows with the size of the database."""
    primary: Name = Field(examples=["a"])
    """The host of the initial primary."""
    replicas: tuple[Name, ...] = ()
    """The hosts of the replicas."""
    restart: SupervisorDelay = None
    """The delay before a supervisor restarts a crashed server. Patroni restarts its servers itself.
    """
    start_at_boot: StartAtBoot = "always"

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of the servers, sorted."""
        return tuple(sorted((self.primary, *self.replicas)))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        text = f"PostgreSQL {name}"
        yield PlacedProgram(
            POSTGRESQL, ("primary",), "postgresql", self.primary, f"{text}, primary"
        )
        for number, host in enumerate(self.replicas):
            place = ("replicas", number)
            replica = f"{text}, replica"
            yield PlacedProgram(POSTGRESQL, place, "postgresql", host, replica, copies=self.primary)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if two of its servers share a host."""
        require_distinct_hosts(self.hosts, (*place, "replicas"))
