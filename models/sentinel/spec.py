"""Options of Redis Sentinel for one monitored master, by sentinel.conf's own names."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.system import PlacedProgram
from sengu.models.redis.spec import RedisVersion
from sengu.models.redis.versions import KNOWS_LOADING
from sengu.models.sentinel.system import SENTINEL
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class SentinelSpec(StrictModel):
    """The Sentinels of the Redis group of the same name, under the option names of sentinel.conf.

    Defaults are those of Redis 7.0.15.
    """

    kind: ClassVar[str] = "sentinel"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("failover-timeout", "master-reboot-down-after-period"), "ms"
    )
    short_form: ClassVar[tuple[str, ...] | None] = ("processes",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "down_after_milliseconds": ("1s", "1min"),
        "failover_timeout": ("10s", "3min"),
    }
    version: RedisVersion = "7.0"
    """That of its Redis, such as `6.2.14`. `7.0` stands for 7.0.15, and `2015` for 2.8 and 3.0.
    Until 4.0.9 a Sentinel fails to notice about 1 silent server in 20 for a quarter of an hour."""
    quorum: int = Field(ge=1)
    """How many Sentinels must agree that the master is down. To promote a replica, one of them also
    needs the votes of more than half of all Sentinels that are known."""
    down_after_milliseconds: PositiveDuration = from_seconds(30)
    """How long a server may be silent before a Sentinel takes it for down (`+sdown`)."""
    failover_timeout: PositiveDuration = from_seconds(180)
    """After a failed attempt at a failover, the next one comes after twice this time."""
    master_reboot_down_after_period: Duration = 0
    """How long a master that has restarted may load its data; then it counts as down. With 0 it may
    for ever. The time to load is `dataset.load-time` of the Redis."""
    parallel_syncs: int = Field(default=1, ge=1)
    """How many replicas are pointed to the new master at a time."""
    processes: dict[Name, Name] = Field(examples=[["a", "b", "c"]])
    """The host of each Sentinel. No two processes of one host have the same name."""
    started_apart: Duration | None = None
    """For a cluster that was started just now, as in a laboratory: the time between the starts of
    two Sentinels. Default: started long ago, so that their PINGs are independent"""
    started_ago: Duration = 0
    """With `started-apart`: how long ago the Sentinels were started."""
    other_names: ClassVar[Mapping[str, str]] = {
        "down-after": "write down-after-milliseconds",
        "monitor": "the master is that of the redis of the same name; write quorum",
        "notification-script": "scripts of Sentinel are not simulated; leave it out",
        "client-reconfig-script": "write published in the redis of the same name",
    }
    restart: SupervisorDelay = None

    @model_validator(mode="after")
    def _version_has_it(self) -> SentinelSpec:
        if self.master_reboot_down_after_period and not KNOWS_LOADING.holds(self.version):
            raise FieldError(
                ("master_reboot_down_after_period",), "it came with Redis 7.0; leave it out"
            )
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for process, host in self.processes.items():
            text = f"Sentinel {process} of {name}"
            yield PlacedProgram(SENTINEL, ("processes", process), process, host, text, watches=name)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless they watch a Redis, and can agree."""
        name = place[-1]
        if name not in design.redis:
            known = listed(design.redis)
            raise FieldError(place, f"sentinel '{name}' monitors no redis; the redis is {known}")
        if self.quorum > len(self.processes):
            raise FieldError(
                (*place, "quorum"),
                f"quorum {self.quorum} of sentinel '{name}' is above the number of "
                f"Sentinels, {len(self.processes)}: no failover could ever start",
            )
