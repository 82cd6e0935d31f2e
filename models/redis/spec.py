"""The options of a Redis server, named as in redis.conf (2.8/3.0: ``slave`` for ``replica``)."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema, model_validator

from sengu.models.base.spec.base import (
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.redis.system import REDIS
from sengu.models.redis.versions import (
    HAS_LARGE_BACKLOG,
    LARGE_BACKLOG_BYTES,
    REDIS_RELEASES,
    SAVES_HOURLY,
    SYNCS_DISKLESS,
)
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

# The defaults of redis.conf, as pairs of seconds and changes.
_DEFAULT_SAVE: Final = "3600 1 300 100 60 10000"
_DEFAULT_SAVE_BEFORE: Final = "900 1 300 10 60 10000"

RedisVersion = Annotated[
    str,
    BeforeValidator(REDIS_RELEASES.read),
    WithJsonSchema(
        {
            "title": "version",
            "type": "string",
            "examples": ["6.2.14", "valkey-8.0.1"],
            "pattern": r"^(valkey[-: ]?)?v?[0-9][0-9.]*$",
        }
    ),
]
"""A release such as `6.2.14` or `valkey-8.0.1`. `2015` means 2.8 and 3.0; `7.0` means 7.0.15."""


class DatasetSpec(StrictModel):
    """Transfer and load times of the data set. The defaults assume a tiny data set."""

    kind: ClassVar[str] = "dataset"
    transfer_time: Duration = 0
    """Time to dump the data and send it to a replica."""
    load_time: Duration = 0
    """Time to load the data, at start-up or after a full resync. The server replies LOADING
    meanwhile.
    """
    write_size: int = Field(default=33, gt=0)
    """Size of one write in the replication stream, in bytes. The default is a minimal SET. The
    backlog holds fewer writes if they are larger.
    """


class RedisSpec(StrictModel):
    """One Redis server. Defaults are those of redis.conf 7.0.15."""

    kind: ClassVar[str] = "redis"
    write_guards: ClassVar[tuple[str, ...]] = ("min-replicas-to-write", "min-replicas-max-lag")
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = (
        {"min-replicas-max-lag": "2s"},
        {"min-replicas-to-write": "1", "min-replicas-max-lag": "2s"},
        {"min-replicas-to-write": "2", "min-replicas-max-lag": "2s"},
    )
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("repl-timeout", "repl-diskless-sync-delay", "min-replicas-max-lag"), "s"
    )
    version: RedisVersion = "7.0"
    """The version, such as `6.2.14` or `valkey-8.0.1`. `7.0` means 7.0.15, and `2015` means 2.8 and
    3.0. Before 4.0, a failover forces a full resync. Before 6.2.2, Sentinel never promotes a
    replica that started while its master was down.
    """
    appendonly: YesNo = False
    """Log each write to disk, so that it survives a restart."""
    appendfsync: Literal["always", "everysec", "no"] = "everysec"
    """When the append-only file is synced. On power loss, `everysec` loses up to 1 s of writes,
    `no` up to 30 s, and `always` none.
    """
    save: str | None = Field(default=None, pattern=r"^(\d+ \d+( \d+ \d+)*)?$")
    """When a snapshot is written to disk: pairs of seconds and changes, such as `"900 1 300 10"`,
    or `""` for never. Default: `3600 1 300 100 60 10000` (`900 1 300 10 60 10000` before 6.2)"""
    repl_timeout: PositiveDuration = from_seconds(60)
    """Maximum time that a master may be unresponsive before its replica drops the connection."""
    repl_diskless_sync: YesNo | None = None
    """Stream a full resync without writing it to disk first. Default: yes (no before 7.0)"""
    repl_diskless_sync_delay: Duration = from_seconds(5)
    """Time that a diskless resync waits for more replicas."""
    repl_backlog_size: int = Field(default=1 << 20, gt=0)
    """Size of the master's replication backlog, in bytes. A replica that has missed more needs a
    full resync. Default: `1048576` (`10485760` since Valkey 8)
    """
    min_replicas_to_write: int = Field(default=0, ge=0)
    """Reject writes while fewer replicas than this are in sync."""
    min_replicas_max_lag: Duration = from_seconds(10)
    """A replica counts as in sync if its last acknowledgement is at most this old."""
    replica_priority: int = Field(default=100, ge=0)
    """The priority of each server that is not listed in `replica-priorities`. Redis Cluster ignores
    it, and promotes a replica even with 0.
    """
    dataset: DatasetSpec = DatasetSpec()
    """Transfer and load times of the data set."""

    @model_validator(mode="after")
    def _resolve_backlog_size(self) -> RedisSpec:
        """Store the default of the version, so that equal specs behave alike."""
        is_stated = "repl_backlog_size" in self.model_fields_set
        if not is_stated and HAS_LARGE_BACKLOG.applies_to(self.version):
            object.__setattr__(self, "repl_backlog_size", LARGE_BACKLOG_BYTES)
        return self

    @property
    def diskless(self) -> bool:
        """Whether a full resync waits for ``repl-diskless-sync-delay`` and skips the disk."""
        if self.repl_diskless_sync is None:
            return SYNCS_DISKLESS.applies_to(self.version)
        return self.repl_diskless_sync

    @property
    def is_volatile(self) -> bool:
        """Whether both the append-only file and the dumps are turned off."""
        return not (self.appendonly or self.save_rules)

    @property
    def save_rules(self) -> tuple[tuple[int, int], ...]:
        """``save`` as pairs (seconds, changes); empty when snapshots are off."""
        default = _DEFAULT_SAVE if SAVES_HOURLY.applies_to(self.version) else _DEFAULT_SAVE_BEFORE
        rules = default if self.save is None else self.save

        numbers = [int(word) for word in rules.split()]
        seconds = numbers[::2]
        changes = numbers[1::2]
        return tuple(zip(seconds, changes, strict=True))


class RedisGroupSpec(RedisSpec):
    """A Redis master and its replicas.

    Option names are those of redis.conf, and defaults are those of Redis 7.0.15.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("master", "replicas")
    other_names: ClassVar[Mapping[str, str]] = {
        "slaves": "replicas",
        "slave-priority": "replica-priority",
        "min-slaves-to-write": "min-replicas-to-write",
        "min-slaves-max-lag": "min-replicas-max-lag",
        "sentinels": "Sentinels are defined in the top-level block sentinel",
        "replicaof": "list the hosts in 'master' and 'replicas' instead",
        "slaveof": "list the hosts in 'master' and 'replicas' instead",
        "repl-backlog-ttl": "the simulated backlog never expires; remove this key",
        "client-output-buffer-limit": "replicas are assumed to keep up; remove this key",
        "maxmemory": "memory is assumed to suffice; remove this key",
        "no-appendfsync-on-rewrite": "the disk is assumed to keep up; remove this key",
        "stop-writes-on-bgsave-error": "snapshots are assumed to succeed; remove this key",
        "replica-serve-stale-data": "replicas are assumed to serve stale data; remove this key",
        "slave-serve-stale-data": "replicas are assumed to serve stale data; remove this key",
    }
    master: Name = Field(examples=["a"])
    """The host of the initial master."""
    replicas: tuple[Name, ...] = ()
    """The hosts of the replicas."""
    replica_priorities: dict[Name, Annotated[int, Field(ge=0)]] = Field(default={})
    """The `replica-priority` of individual hosts, such as `{a02: 10}`. The replica with the lowest
    value is promoted first, except that a replica with 0 is never promoted.
    """
    published: Name | None = None
    """The master's name in Consul, which must be listed in `consul.external-nodes`. After a
    failover, the Sentinels point this name to the new master, as with `client-reconfig-script` in
    sentinel.conf.
    """
    forgets_role: Literal["none", "master", "replicas", "all"] = "none"
    """The servers that return to their initial role at each restart, whatever failovers there were.
    That happens if `--replicaof` is in the start command, or if redis.conf is missing, read-only or
    written anew at each start.
    """
    asks_sentinel: YesNo = False
    """Whether each start asks the Sentinels for the master, as the script of Bitnami's chart does.
    An old master then returns as a replica. If no Sentinel answers, `forgets-role` decides.
    """
    asks_sentinel_at_boot: YesNo = False
    """Like `asks-sentinel`, but only for the first start on a rebooted host or in a new pod, as
    with an init container. A restart of the process alone does not ask.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of the servers, sorted."""
        return tuple(sorted((self.master, *self.replicas)))

    def forgets(self, *, is_master: bool) -> bool:
        """Return whether the initial master, or else an initial replica, forgets its role."""
        initial_role = "master" if is_master else "replicas"
        return self.forgets_role in ("all", initial_role)

    def server_on(self, host: str) -> RedisSpec:
        """Return the options of the server on this host."""
        priority = self.replica_priorities.get(host, self.replica_priority)
        return self.model_copy(update={"replica_priority": priority})

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each server process with its host."""
        text = f"Redis {name}"
        yield PlacedProgram(REDIS, ("master",), "redis", self.master, f"{text}, master")
        for number, host in enumerate(self.replicas):
            place = ("replicas", number)
            yield PlacedProgram(REDIS, place, "redis", host, f"{text}, replica", copies=self.master)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if the hosts, replica count or published name are inconsistent."""
        if self.master in self.replicas:
            raise FieldError((*place, "replicas"), f"'{self.master}' is both master and replica")
        if self.min_replicas_to_write > len(self.replicas):
            raise FieldError(
                (*place, "min-replicas-to-write"),
                f"{self.min_replicas_to_write} replicas are required, but there are "
                f"{len(self.replicas)}: no write could ever be accepted",
            )
        require_distinct_hosts(self.replicas, (*place, "replicas"))

        if (self.asks_sentinel or self.asks_sentinel_at_boot) and place[-1] not in design.sentinel:
            key = "asks-sentinel" if self.asks_sentinel else "asks-sentinel-at-boot"
            raise FieldError((*place, key), f"{key} needs a sentinel block of the same name")

        known = design.consul.external_nodes if design.consul is not None else {}
        if self.published is not None and self.published not in known:
            message = f"'{self.published}' is not among the external-nodes of consul"
            raise FieldError((*place, "published"), message)

        for host in self.replica_priorities:
            if host not in self.hosts:
                location = (*place, "replica-priorities", host)
                raise FieldError(location, f"'{host}' runs no server of this Redis group")
