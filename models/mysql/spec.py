"""The options of a MySQL server, named as in my.cnf. Some defaults depend on ``version``.

Source: the MySQL 5.6 to 8.4 Reference Manuals, server system variables and replication options. The
distributions are not MySQL options; they describe durations in the model.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, model_validator

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    DistributionField,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.consul.spec import HooksSpec
from sengu.models.mysql.system import MYSQL
from sengu.models.mysql.versions import Version, default_net_timeout_s, read_version
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Lognormal, Mixture, Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

SemiSyncMode = Literal["off", "after_commit", "after_sync"]

# MySQL 5.7 Reference Manual, sync_binlog: 0 in 5.6, 1 from 5.7.7 on.
_SYNC_BINLOG: Final[dict[str, int]] = {"5.6": 0}
# SOURCE_RETRY_COUNT of "CHANGE REPLICATION SOURCE TO": 86400 until 8.0. A real 8.4.2 logs 1/10.
_RETRY_COUNT: Final[dict[str, int]] = {"8.4": 10}

# A guess: usually a few milliseconds in a LAN, sometimes a pause, and rarely a long transaction.
# Replace it with measured data.
THREAD_LAG: Final[Distribution] = Mixture(
    (0.97, 0.025, 0.005),
    (Lognormal(median_s=0.005, log_sd=1.0), Uniform(0.1, 2.0), Uniform(10.0, 600.0)),
)

# A guess for an SSD of 2015 and 1 to 2 GB of redo log. Published times for 8 GB are 7 to 15 min.
CRASH_RECOVERY: Final[Distribution] = Lognormal.from_median_p95(40.0, 360.0)

# Assumed: Linux writes dirty pages back after 30 s (vm.dirty_expire_centisecs, 3000), so at a
# random instant the unsynced tail is up to that old.
UNSYNCED_BINLOG: Final[Distribution] = Uniform(0.0, 30.0)

_ENDLESS_TIMEOUT_NS: Final = from_seconds(86_400)
"""Heuristic: my.cnf has no infinite timeout, so a day or more stands for one."""

_LEGACY_KEYS: Final = (
    "master",
    "slaves",
    "skip-slave-start",
    "slave-net-timeout",
    "master-connect-retry",
    "master-retry-count",
    "rpl-semi-sync-master-enabled",
    "rpl-semi-sync-slave-enabled",
    "rpl-semi-sync-master-timeout",
    "rpl-semi-sync-master-wait-point",
    "rpl-semi-sync-master-wait-no-slave",
    "rpl-semi-sync-master-wait-for-slave-count",
)
_MYSQL_8_ALIASES: Final = {
    key.replace("master", "source").replace("slave", "replica"): key for key in _LEGACY_KEYS
}


class MySqlSpec(StrictModel):
    """A MySQL master and its replicas: the options of my.cnf, plus lag and recovery times.

    Keys may also use the terms of MySQL 8: `source`, `replicas`, `replica-net-timeout`.
    """

    kind: ClassVar[str] = "mysql"
    short_form: ClassVar[tuple[str, ...] | None] = ("master", "slaves")
    other_names: ClassVar[Mapping[str, str]] = {
        **_MYSQL_8_ALIASES,
        "primary": "master",
        "semi-sync": "rpl-semi-sync-master-enabled",
        "log-slave-updates": "this option is assumed to be on; remove it",
        "log-replica-updates": "this option is assumed to be on; remove it",
        "relay-log-recovery": "relay logs are assumed to survive a crash; remove this key",
        "slave-parallel-workers": "set the replica's lag instead: sql-thread-lag",
        "replica-parallel-workers": "set the replica's lag instead: sql-thread-lag",
        "slave-skip-errors": "replication errors are not simulated; remove this key",
    }
    units: ClassVar[Mapping[str, str]] = {"rpl-semi-sync-master-timeout": "ms"}
    write_guards: ClassVar[tuple[str, ...]] = (
        "rpl-semi-sync-master-wait-point",
        "rpl-semi-sync-master-wait-for-slave-count",
        "rpl-semi-sync-master-wait-no-slave",
    )

    version: Annotated[Version, BeforeValidator(read_version), RELEASE_SCHEMA] = "5.6"
    """The MySQL release, such as `8.4.5`, which determines some of the defaults. It is simulated as
    `5.6`, `5.7`, `8.0` or, since 8.1, as `8.4`.
    """
    gtid_mode: YesNo = False
    """Use global transaction IDs, which mysqlfailover and Orchestrator require."""
    rpl_user: YesNo = True
    """Whether the replication account exists on every server, as it does if GRANT is replicated.
    Without it, mysqlfailover promotes a replica only with `force`.
    """
    read_only: YesNo | Literal["replicas"] = False
    """Whether servers start read-only; with `replicas`, only the replicas do. Orchestrator and
    operators turn `read_only` off on the initial master and on any server that they promote.
    mysqlfailover does so only with the hook action `make-new-master-writable`.
    """
    super_read_only: YesNo = False
    """Also reject writes from accounts with SUPER; implies `read-only`. Needs MySQL 5.7.8 or later.
    mysqlfailover cannot start if this option is on.
    """
    skip_slave_start: YesNo = False
    """After a restart, a replica does not replicate until an operator starts it."""
    slave_net_timeout: PositiveDuration | None = None
    """Maximum time that a master may be unresponsive before its replica reconnects. Default: `60s`
    (`1h` in 5.6)
    """
    master_connect_retry: PositiveDuration = from_seconds(60)
    """Interval between a replica's connection attempts."""
    master_retry_count: int = Field(default=86400, ge=1)
    """The number of connection attempts after which a replica gives up. Default: `86400` (`10` in
    8.4)
    """
    rpl_semi_sync_master_enabled: YesNo | Literal["master", "source"] = False
    """Make each commit wait until a replica has received it. `yes` sets this on every server, so a
    replica's own commits wait too: with an infinite timeout, it applies nothing and cannot be
    promoted. `master` (or `source`) sets it on the master only. After a failover, it is then off
    until operators have made the old master a replica.
    """
    rpl_semi_sync_slave_enabled: YesNo = False
    """Make replicas acknowledge the transactions that they receive."""
    rpl_semi_sync_master_timeout: PositiveDuration | Literal["infinite"] = from_seconds(10)
    """Time that a commit waits before the master falls back to asynchronous replication."""
    rpl_semi_sync_master_wait_point: Literal["AFTER_COMMIT", "AFTER_SYNC"] | None = None
    """Whether the master waits for a replica after or before the storage engine commits. Default:
    `AFTER_SYNC`; 5.6 has only `AFTER_COMMIT`
    """
    rpl_semi_sync_master_wait_for_slave_count: int = Field(default=1, ge=1)
    """The number of replicas that must acknowledge a commit."""
    rpl_semi_sync_master_wait_no_slave: YesNo = True
    """Wait for the timeout even if too few replicas are connected. If off, the master falls back to
    asynchronous replication as soon as too few are left.
    """
    sync_binlog: int | None = Field(default=None, ge=0)
    """The number of commits between syncs of the binary log; 0 for never. Default: `1` (`0` in 5.6)
    """
    innodb_flush_log_at_trx_commit: Literal[0, 1, 2] = 1
    """When InnoDB syncs its log, which determines how many commits a crash loses."""
    max_connections: int = Field(default=151, ge=1)
    """The maximum number of clients that can wait for an acknowledgement at once."""
    io_thread_lag: DistributionField = THREAD_LAG
    """Time that a commit takes to reach the replica's relay log. The default is an estimate."""
    sql_thread_lag: DistributionField = THREAD_LAG
    """Time that a replica takes to apply a received transaction. The default is an estimate."""
    crash_recovery: DistributionField = CRASH_RECOVERY
    """Time for which a server refuses connections after a crash. The default is an estimate."""
    unsynced_binlog: DistributionField = UNSYNCED_BINLOG
    """With `sync-binlog: 0`, how many seconds of writes the binary log loses in a power failure.
    The default is based on Linux's 30 s write-back delay.
    """
    master: Name = Field(examples=["a"])
    """The host of the initial master."""
    slaves: tuple[Name, ...] = ()
    """The hosts of the replicas."""
    published: HooksSpec | None = None
    """The Consul names that the scripts of mysqlfailover or Orchestrator move from a failed master
    to the new one. They start on the master and the first replica. Needs `consul`. A client with
    `resolver: consul-template` implies this key, and the two scripts of mysqlfailover.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _resolve_retry_count(self) -> MySqlSpec:
        """Store the default of the version, so that equal specs behave alike."""
        if "master_retry_count" not in self.model_fields_set and self.version in _RETRY_COUNT:
            object.__setattr__(self, "master_retry_count", _RETRY_COUNT[self.version])
        return self

    @model_validator(mode="after")
    def _check_version(self) -> MySqlSpec:
        if self.version == "5.6" and self.rpl_semi_sync_master_wait_point == "AFTER_SYNC":
            raise FieldError(
                ("rpl_semi_sync_master_wait_point",),
                "MySQL 5.6 has no AFTER_SYNC, which needs 5.7.2; use AFTER_COMMIT or remove this "
                "key",
            )

        if self.version == "5.6" and self.super_read_only:
            raise FieldError(
                ("super_read_only",),
                "MySQL 5.6 has no super-read-only, which needs 5.7.8; use read-only",
            )
        return self

    @property
    def starts_read_only(self) -> bool:
        """Whether a server rejects its clients' writes after a start.

        Clients are assumed to lack the SUPER privilege. ``super_read_only`` implies ``read_only``
        (MySQL WL#6799).
        """
        return bool(self.read_only) or self.super_read_only

    @property
    def roles(self) -> tuple[str, str]:
        """The terms that this MySQL version uses for master and replica."""
        return ("source", "replica") if self.version.startswith("8") else ("master", "slave")

    @property
    def net_timeout_ns(self) -> int:
        """The effective ``slave_net_timeout``, in ns."""
        if self.slave_net_timeout is not None:
            return self.slave_net_timeout
        return from_seconds(default_net_timeout_s(self.version))

    @property
    def commits_per_sync(self) -> int:
        """The effective ``sync_binlog``: the commits between syncs, or 0 for never."""
        if self.sync_binlog is not None:
            return self.sync_binlog
        return _SYNC_BINLOG.get(self.version, 1)

    @property
    def semi_sync(self) -> SemiSyncMode:
        """The point at which a commit waits for a replica's acknowledgement, or ``off``."""
        if not self.rpl_semi_sync_master_enabled:
            return "off"

        point = self.rpl_semi_sync_master_wait_point
        if point is None:
            point = "AFTER_COMMIT" if self.version == "5.6" else "AFTER_SYNC"
        return "after_commit" if point == "AFTER_COMMIT" else "after_sync"

    @property
    def is_semi_sync_on_master_only(self) -> bool:
        """Whether only the master has ``rpl_semi_sync_master_enabled``."""
        return isinstance(self.rpl_semi_sync_master_enabled, str)

    @property
    def semi_sync_never_times_out(self) -> bool:
        """Whether the semi-sync timeout is infinite, or too long to be meant to expire."""
        timeout = self.rpl_semi_sync_master_timeout
        return timeout == "infinite" or timeout >= _ENDLESS_TIMEOUT_NS

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of the servers, sorted."""
        return tuple(sorted((self.master, *self.slaves)))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each server process with its host."""
        master_label, replica_label = (f"MySQL {name}, {role}" for role in self.roles)
        yield PlacedProgram(MYSQL, ("master",), "mysql", self.master, master_label)

        for number, host in enumerate(self.slaves):
            place = ("slaves", number)
            yield PlacedProgram(MYSQL, place, "mysql", host, replica_label, copies=self.master)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if servers share a host, or names are published without Consul."""
        require_distinct_hosts(self.hosts, (*place, "slaves"))
        if self.published is not None and design.consul is None:
            raise FieldError(
                (*place, "published"), "'published' needs a consul block, but the design has none"
            )
        self._check_lookups(design, str(place[-1]))

    @property
    def published_nodes(self) -> dict[str, str]:
        """The host of each published name at the start, unless `external-nodes` states another."""
        if self.published is None:
            return {}

        names = self.published.master_name, self.published.slave_name
        return dict(zip(names, (self.master, *self.slaves), strict=False))

    def _check_lookups(self, design: DesignSpec, name: str) -> None:
        """Raise FieldError if clients look up a Consul node that nothing registers."""
        if design.consul is None or design.scripts:
            return

        registered = {*self.published_nodes, *design.consul.external_nodes}
        for application, spec in design.applications.items():
            if name not in spec.stores:
                continue

            lookup = spec.stores[name].lookup or ""
            node, is_node, _ = lookup.partition(".node.")
            if is_node and node not in {*registered, *design.hosts}:
                raise FieldError(
                    ("applications", application, "stores", name, "lookup"),
                    f"nothing registers the node '{node}' in Consul, so clients could never "
                    f"reconnect; the registered names are {listed(sorted(registered))}. "
                    "Remove 'lookup', and sengu derives the name and the hooks that publish it",
                )
