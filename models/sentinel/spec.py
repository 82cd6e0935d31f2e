"""The options of Redis Sentinel for one monitored master, named as in sentinel.conf."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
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
    """The Sentinels that monitor the Redis group of the same name.

    Option names are those of sentinel.conf, and defaults are those of Redis 7.0.15.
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
    """The Sentinels' release, such as `6.2.14`. `7.0` means 7.0.15, and `2015` means 2.8 and
    3.0. In versions up to 4.0.9, there is a 1 in 20 chance that Sentinel takes about 15 minutes to
    notice an unresponsive server.
    """
    quorum: int = Field(ge=1)
    """The number of Sentinels that must agree that the master is down. A failover also needs the
    votes of a majority of all known Sentinels.
    """
    down_after_milliseconds: PositiveDuration = from_seconds(30)
    """Maximum time that a server may be unresponsive before a Sentinel marks it as down (`+sdown`).
    """
    failover_timeout: PositiveDuration = from_seconds(180)
    """A failed failover is retried after twice this time."""
    master_reboot_down_after_period: Duration = 0
    """Maximum time that a restarted master may load its data before it counts as down; 0 for no
    limit. The load time is the Redis group's `dataset.load-time`.
    """
    parallel_syncs: int = Field(default=1, ge=1)
    """The number of replicas that are pointed to the new master at the same time."""
    processes: dict[Name, Name] = Field(examples=[["a", "b", "c"]])
    """The host of each Sentinel, by process name. If two groups use the same name on one host,
    the group's name is appended: `s3-cache`.
    """
    stale_entries: dict[Name, Annotated[int, Field(ge=0)]] = Field(default={})
    """The number of dead Sentinels that the Sentinel on a host still knows, such as `{b: 1}`. They
    count towards its majority until SENTINEL RESET, and never vote. In sentinel.conf, they are
    the `known-sentinel` lines with port 0.
    """
    started_apart: Duration | None = None
    """The interval between Sentinel startups. Use it to model a freshly started cluster, as in a
    lab. Default: they started long ago, so their PINGs are independent
    """
    started_ago: Duration = 0
    """With `started-apart`: how long ago the Sentinels were started."""
    other_names: ClassVar[Mapping[str, str]] = {
        "primary-reboot-down-after-period": "master-reboot-down-after-period",
        "down-after": "use down-after-milliseconds",
        "monitor": "the master comes from the redis block of the same name; set only quorum here",
        "notification-script": "notification scripts are not simulated; remove this key",
        "client-reconfig-script": "set published in the redis block of the same name",
    }
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _check_version(self) -> SentinelSpec:
        if self.master_reboot_down_after_period and not KNOWS_LOADING.applies_to(self.version):
            raise FieldError(
                ("master_reboot_down_after_period",),
                "this option needs Redis 7.0 or later; remove it",
            )
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each Sentinel process with its host."""
        for process, host in self.processes.items():
            text = f"Sentinel {process} of {name}"
            yield PlacedProgram(SENTINEL, ("processes", process), process, host, text, watches=name)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the Redis group exists and the quorum is reachable."""
        name = place[-1]
        if name not in design.redis:
            known = listed(design.redis)
            raise FieldError(
                place,
                f"sentinel '{name}' has no redis group of the same name; known groups: {known}",
            )
        for host in self.stale_entries:
            if host not in design.hosts:
                message = f"unknown host '{host}'; known hosts: {listed(design.hosts)}"
                raise FieldError((*place, "stale-entries", host), message)

        # A draft keeps the mistake of its files, to show what it costs.
        if self.quorum > len(self.processes) and design.provenance is None:
            raise FieldError(
                (*place, "quorum"),
                f"quorum {self.quorum} of sentinel '{name}' exceeds the number of "
                f"Sentinels, {len(self.processes)}: no failover could ever start",
            )
