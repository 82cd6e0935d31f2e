"""Options of a MySQL server, by my.cnf's own names; where versions differ, ``version`` decides.

Source: MySQL 5.6 to 8.4 Reference Manuals, server system variables and replication options.
Distributions are no options of MySQL: they say how long things take.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.consul.spec import HooksSpec
from sengu.models.mysql.system import MYSQL
from sengu.models.mysql.versions import Version, default_net_timeout_s
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Lognormal, Mixture, Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

SemiSyncMode = Literal["off", "after_commit", "after_sync"]

# MySQL 5.7 Reference Manual, sync_binlog: 0 in 5.6, 1 from 5.7.7 on.
_SYNC_BINLOG: Final[dict[str, int]] = {"5.6": 0}
# SOURCE_RETRY_COUNT of "CHANGE REPLICATION SOURCE TO": 86400 until 8.0. A real 8.4.2 logs 1/10.
_RETRY_COUNT: Final[dict[str, int]] = {"8.4": 10}

# A guess: a few milliseconds in a LAN, sometimes a pause, rarely a long transaction. Replace it by
# measured data.
THREAD_LAG: Final[Distribution] = Mixture(
    (0.97, 0.025, 0.005),
    (Lognormal(median_s=0.005, log_sd=1.0), Uniform(0.1, 2.0), Uniform(10.0, 600.0)),
)

# A guess for an SSD of 2015 and 1 to 2 GB of redo log. Published times for 8 GB are 7 to 15 min.
CRASH_RECOVERY: Final[Distribution] = Lognormal.from_median_p95(40.0, 360.0)

# Assumed: Linux writes a file back 30 s after it was first changed (vm.dirty_expire_centisecs,
# 3000), so that at a random moment the unwritten end is up to that old.
UNSYNCED_BINLOG: Final[Distribution] = Uniform(0.0, 30.0)

_IN_OLD_WORDS: Final = (
    *("master", "slaves", "skip-slave-start", "slave-net-timeout", "master-connect-retry"),
    *("master-retry-count", "rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled"),
    *(f"rpl-semi-sync-master-{one}" for one in ("timeout", "wait-point", "wait-no-slave")),
    "rpl-semi-sync-master-wait-for-slave-count",
)


class MySqlSpec(StrictModel):
    """A MySQL master and its slaves: options of my.cnf, then how long things take.

    Each key may be written in the words of MySQL 8: `source`, `replicas`, `replica-net-timeout`.
    """

    kind: ClassVar[str] = "mysql"
    short_form: ClassVar[tuple[str, ...] | None] = ("master", "slaves")
    other_names: ClassVar[Mapping[str, str]] = {
        **{
            key.replace("master", "source").replace("slave", "replica"): key
            for key in _IN_OLD_WORDS
        },
        "primary": "master",
        "semi-sync": "rpl-semi-sync-master-enabled",
        "log-slave-updates": "it is taken as on; leave it out",
        "log-replica-updates": "it is taken as on; leave it out",
        "relay-log-recovery": "a slave's relay log is taken to survive; leave it out",
        "slave-parallel-workers": "write instead how far a slave is behind: sql-thread-lag",
        "replica-parallel-workers": "write instead how far a replica is behind: sql-thread-lag",
        "slave-skip-errors": "slaves are taken to meet no such errors; leave it out",
    }
    units: ClassVar[Mapping[str, str]] = {"rpl-semi-sync-master-timeout": "ms"}
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = (
        {"rpl-semi-sync-master-timeout": "infinite"},
        {"rpl-semi-sync-master-timeout": "infinite"}
        | dict.fromkeys(("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled"), "yes"),
    )
    version: Version = "5.6"
    """The version, which decides some of the defaults below."""
    gtid_mode: YesNo = False
    """Use global transaction ids; mysqlfailover and Orchestrator need them."""
    rpl_user: YesNo = True
    """Whether the account for replication exists on each server, as it does where GRANT is
    replicated. Without it mysqlfailover promotes nobody."""
    read_only: YesNo | Literal["replicas"] = False
    """Whether a server refuses writes after a start; `replicas`: only their files say so.
    Orchestrator and operators switch it off in the one that they promote, and have done so in the
    first master. mysqlfailover does not."""
    super_read_only: YesNo = False
    """Refuse the writes of accounts with SUPER, too; this switches `read-only` on. MySQL 5.7.8
    brought it. mysqlfailover cannot start with it."""
    skip_slave_start: YesNo = False
    """After a restart a slave replicates nothing until somebody starts its replication."""
    slave_net_timeout: PositiveDuration | None = None
    """How long a master may be silent before its slave connects anew. Default: `60s`, in 5.6
    `1h`"""
    master_connect_retry: PositiveDuration = from_seconds(60)
    """Time between two attempts of a slave to connect."""
    master_retry_count: int = Field(default=86400, ge=1)
    """After how many attempts a slave gives up. Default: `86400`, in 8.4 `10`"""
    rpl_semi_sync_master_enabled: YesNo = False
    """Let each commit wait until a slave has received it."""
    rpl_semi_sync_slave_enabled: YesNo = False
    """Let the slaves acknowledge what they have received."""
    rpl_semi_sync_master_timeout: PositiveDuration | Literal["infinite"] = from_seconds(10)
    """How long a commit waits; then the master goes on without acknowledgements."""
    rpl_semi_sync_master_wait_point: Literal["AFTER_COMMIT", "AFTER_SYNC"] | None = None
    """Where a commit waits: after the storage engine's commit, or before it. Default:
    `AFTER_SYNC`; 5.6 has only `AFTER_COMMIT`"""
    rpl_semi_sync_master_wait_for_slave_count: int = Field(default=1, ge=1)
    """How many slaves must acknowledge a commit."""
    rpl_semi_sync_master_wait_no_slave: YesNo = True
    """Wait for the timeout also when too few slaves are connected. Without it, the master goes on
    at once when one of them ends its connection."""
    sync_binlog: int | None = Field(default=None, ge=0)
    """After how many commits the binary log is synced to disk; 0 for never. Default: `1`, in 5.6
    `0`"""
    innodb_flush_log_at_trx_commit: Literal[0, 1, 2] = 1
    """When InnoDB syncs its log, which decides what a crash takes from the tables."""
    max_connections: int = Field(default=151, ge=1)
    """How many clients may wait for an acknowledgement at a time."""
    io_thread_lag: DistributionField = THREAD_LAG
    """Time from a commit to the slave's relay log. The default is a guess."""
    sql_thread_lag: DistributionField = THREAD_LAG
    """Time from the relay log to the slave's tables. The default is a guess."""
    crash_recovery: DistributionField = CRASH_RECOVERY
    """For how long a server refuses connections after a crash. The default is a guess."""
    unsynced_binlog: DistributionField = UNSYNCED_BINLOG
    """With `sync-binlog: 0`: how much of the end of the binary log a power loss takes. The default
    follows from Linux, which writes a change to disk after 30 s."""
    master: Name = Field(examples=["a"])
    """The host of the first master."""
    slaves: tuple[Name, ...] = ()
    """The hosts of the slaves."""
    published: HooksSpec | None = None
    """The names in Consul that the scripts of mysqlfailover or Orchestrator take from a failed
    master and give to the new one; needs `consul`."""
    restart: SupervisorDelay = None

    @model_validator(mode="after")
    def _version_has_it(self) -> MySqlSpec:
        if self.version == "5.6" and self.rpl_semi_sync_master_wait_point == "AFTER_SYNC":
            raise FieldError(
                ("rpl_semi_sync_master_wait_point",),
                "MySQL 5.6 has no AFTER_SYNC: it came with 5.7.2; write AFTER_COMMIT or leave it",
            )
        if self.version == "5.6" and self.super_read_only:
            raise FieldError(
                ("super_read_only",),
                "MySQL 5.6 has no super-read-only: it came with 5.7.8; write read-only",
            )
        return self

    @property
    def starts_read_only(self) -> bool:
        """Whether a server refuses its clients' writes after a start.

        Clients are taken to have no SUPER privilege. ``super_read_only`` sets ``read_only``, too
        (MySQL WL#6799).
        """
        return bool(self.read_only) or self.super_read_only

    @property
    def retry_count(self) -> int:
        """After how many attempts a slave gives up."""
        if "master_retry_count" in self.model_fields_set:
            return self.master_retry_count
        return _RETRY_COUNT.get(self.version, self.master_retry_count)

    @property
    def roles(self) -> tuple[str, str]:
        """What its version calls a master and a slave."""
        return ("source", "replica") if self.version.startswith("8") else ("master", "slave")

    @property
    def net_timeout_ns(self) -> int:
        """How long a slave waits for a silent master, ns."""
        given = self.slave_net_timeout
        return from_seconds(default_net_timeout_s(self.version)) if given is None else given

    @property
    def commits_per_sync(self) -> int:
        """``sync_binlog``: after how many commits the binary log is synced; 0: never."""
        return _SYNC_BINLOG.get(self.version, 1) if self.sync_binlog is None else self.sync_binlog

    @property
    def semi_sync(self) -> SemiSyncMode:
        """Whether, and where, a commit waits for a slave's acknowledgement."""
        if not self.rpl_semi_sync_master_enabled:
            return "off"
        point = self.rpl_semi_sync_master_wait_point
        if point is None:
            point = "AFTER_COMMIT" if self.version == "5.6" else "AFTER_SYNC"
        return "after_commit" if point == "AFTER_COMMIT" else "after_sync"

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of its servers, sorted."""
        return tuple(sorted((self.master, *self.slaves)))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Where its servers run."""
        text, copy = (f"MySQL {name}, {role}" for role in self.roles)
        yield PlacedProgram(MYSQL, ("master",), "mysql", self.master, text)
        for number, host in enumerate(self.slaves):
            place = ("slaves", number)
            yield PlacedProgram(MYSQL, place, "mysql", host, copy, copies=self.master)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless its servers have hosts, and its names a Consul."""
        require_distinct_hosts(self.hosts, (*place, "slaves"))
        if self.published is not None and design.consul is None:
            raise FieldError(
                (*place, "published"), "names are published in Consul, and there is none"
            )
