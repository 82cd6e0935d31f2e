"""Options of a Redis server, by redis.conf's own names (2.8/3.0: ``slave`` for ``replica``)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema

from sengu.models.base.spec.base import (
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.redis.system import REDIS
from sengu.models.redis.versions import REDIS_RELEASES, SAVES_HOURLY, SYNCS_DISKLESS
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

# redis.conf, seconds and changes.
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
"""A release such as `6.2.14`, or `valkey-8.0.1`; `2015` stands for 2.8 and 3.0, `7.0` for
7.0.15."""


class DatasetSpec(StrictModel):
    """How long the data take to move. The defaults are those of a tiny data set."""

    kind: ClassVar[str] = "dataset"
    transfer_time: Duration = 0
    """Time to dump the data and send them to a replica."""
    load_time: Duration = 0
    """Time to load the data, at a start or in a replica after a full resync. The server answers
    LOADING meanwhile."""
    write_size: int = Field(default=33, gt=0)
    """Bytes of one write in the replication stream. The default is the shortest SET that anybody
    writes; the longer the writes, the fewer of them the backlog holds."""


class RedisSpec(StrictModel):
    """One Redis server. Defaults are those of redis.conf 7.0.15."""

    kind: ClassVar[str] = "redis"
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = (
        {"min-replicas-max-lag": "2s"},
        {"min-replicas-to-write": "1", "min-replicas-max-lag": "2s"},
        {"min-replicas-to-write": "2", "min-replicas-max-lag": "2s"},
    )
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("repl-timeout", "repl-diskless-sync-delay", "min-replicas-max-lag"), "s"
    )
    version: RedisVersion = "7.0"
    """Such as `6.2.14`, or `valkey-8.0.1`. `7.0` stands for 7.0.15, and `2015` for 2.8 and 3.0.
    Before 4.0 there is no partial resync across a failover. Before 6.2.2 no Sentinel promotes a
    replica that has started without its master."""
    appendonly: YesNo = False
    """Write each change to disk, so that a restart finds it there."""
    appendfsync: Literal["always", "everysec", "no"] = "everysec"
    """With `appendonly`: when these writes are synced. When a host loses power, `everysec` costs up
    to the last second, `no` up to 30 s, `always` nothing."""
    save: str | None = Field(default=None, pattern=r"^(\d+ \d+( \d+ \d+)*)?$")
    """When a snapshot is written to disk: pairs of seconds and changes, such as `"900 1 300 10"`,
    or `""` for never. Default: `3600 1 300 100 60 10000`, before 6.2 `900 1 300 10 60 10000`"""
    repl_timeout: PositiveDuration = from_seconds(60)
    """How long a master may be silent before its replica drops the connection."""
    repl_diskless_sync: YesNo | None = None
    """Send the data of a full resync without writing them to disk first. Default: yes,
    before 7.0 no"""
    repl_diskless_sync_delay: Duration = from_seconds(5)
    """How long such a resync waits for more replicas."""
    repl_backlog_size: int = Field(default=1 << 20, gt=0)
    """Bytes of writes that the master keeps for replicas that were away. A replica that missed more
    takes all data anew."""
    min_replicas_to_write: int = Field(default=0, ge=0)
    """Refuse writes with fewer replicas in step than this."""
    min_replicas_max_lag: Duration = from_seconds(10)
    """A replica counts as in step if it was heard of within this time."""
    replica_priority: int = Field(default=100, ge=0)
    """The priority of each server that `replica-priorities` does not name."""
    dataset: DatasetSpec = DatasetSpec()
    """How long the data take to move."""

    @property
    def diskless(self) -> bool:
        """Whether a full resync waits for ``repl-diskless-sync-delay`` and skips the disk."""
        if self.repl_diskless_sync is None:
            return SYNCS_DISKLESS.holds(self.version)
        return self.repl_diskless_sync

    @property
    def save_rules(self) -> tuple[tuple[int, int], ...]:
        """``save`` as pairs (seconds, changes); empty when snapshots are off."""
        default = _DEFAULT_SAVE if SAVES_HOURLY.holds(self.version) else _DEFAULT_SAVE_BEFORE
        rules = default if self.save is None else self.save
        words = [int(word) for word in rules.split()]
        return tuple(zip(words[::2], words[1::2], strict=True))


class RedisGroupSpec(RedisSpec):
    """A Redis master and its replicas, under the option names of redis.conf.

    Defaults are those of Redis 7.0.15.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("master", "replicas")
    other_names: ClassVar[Mapping[str, str]] = {
        "slaves": "replicas",
        "slave-priority": "replica-priority",
        "min-slaves-to-write": "min-replicas-to-write",
        "min-slaves-max-lag": "min-replicas-max-lag",
        "sentinels": "they have a block of their own at the top level: sentinel",
        "replicaof": "name the hosts instead, in master and replicas",
        "slaveof": "name the hosts instead, in master and replicas",
        "repl-backlog-ttl": "a master keeps its backlog for ever here; leave it out",
        "client-output-buffer-limit": "replicas are taken to keep up; leave it out",
        "maxmemory": "memory is taken to suffice; leave it out",
        "no-appendfsync-on-rewrite": "the disk is taken to keep up; leave it out",
        "stop-writes-on-bgsave-error": "snapshots are taken to succeed; leave it out",
        "replica-serve-stale-data": "a replica is taken to answer without its master; leave it out",
        "slave-serve-stale-data": "a replica is taken to answer without its master; leave it out",
    }
    master: Name = Field(examples=["a"])
    """The host of the first master."""
    replicas: tuple[Name, ...] = ()
    """The hosts of the replicas."""
    replica_priorities: dict[Name, Annotated[int, Field(ge=0)]] = Field(default={})
    """The `replica-priority` of single hosts, such as `{a02: 10}`. The lowest is promoted first,
    and one of 0 never."""
    published: Name | None = None
    """The name of the master in Consul, one of its `external-nodes`. Sentinels give it to a new
    master, as `client-reconfig-script` of sentinel.conf does."""
    restart: SupervisorDelay = None

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of its servers, sorted."""
        return tuple(sorted((self.master, *self.replicas)))

    def server_on(self, host: str) -> RedisSpec:
        """Return the options of the server on this host."""
        priority = self.replica_priorities.get(host, self.replica_priority)
        return self.model_copy(update={"replica_priority": priority})

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Where its servers run."""
        text = f"Redis {name}"
        yield PlacedProgram(REDIS, ("master",), "redis", self.master, f"{text}, master")
        for number, host in enumerate(self.replicas):
            place = ("replicas", number)
            yield PlacedProgram(REDIS, place, "redis", host, f"{text}, replica", copies=self.master)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless its servers can do what it says."""
        if self.master in self.replicas:
            raise FieldError((*place, "replicas"), f"'{self.master}' is the master and a replica")
        if self.min_replicas_to_write > len(self.replicas):
            raise FieldError(
                (*place, "min-replicas-to-write"),
                f"{self.min_replicas_to_write} replicas, and there are {len(self.replicas)}: "
                "no write could ever be accepted",
            )
        require_distinct_hosts(self.replicas, (*place, "replicas"))
        known = design.consul.external_nodes if design.consul is not None else {}
        if self.published is not None and self.published not in known:
            told = f"consul has no '{self.published}' among its external-nodes"
            raise FieldError((*place, "published"), told)
        for host in self.replica_priorities:
            if host not in self.hosts:
                here = (*place, "replica-priorities", host)
                raise FieldError(here, f"'{host}' has no Redis of the group")
