"""Patroni's options, named as in its dynamic configuration and its tags.

Source: ``config.py`` (``__DEFAULT_CONFIG``), ``global_config.py`` and ``validator.py`` of Patroni
3.0.2 and 4.1.5. Options under ``postgresql`` and ``watchdog`` are nested the same way here.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema, model_validator

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_server
from sengu.models.base.spec.quantities import read_yes_no
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import PlacedProgram
from sengu.models.patroni.system import PATRONI
from sengu.models.patroni.timers import DEFAULTS_S, Timers, effective_timers
from sengu.models.patroni.versions import HAS_QUORUM_COMMIT, RELEASES
from sengu.sim.clock import NS_PER_S, format_duration, from_seconds
from sengu.sim.distributions import distribution_from_mapping

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def _read_mode(value: object) -> object:
    return "quorum" if str(value).lower() == "quorum" else read_yes_no(value)


PatroniVersion = Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA]
"""A release such as `3.2.2`; `3.0` and `4.1` mean the releases that were measured."""

SynchronousModeField = Annotated[
    bool | Literal["quorum"],
    BeforeValidator(_read_mode),
    WithJsonSchema(
        {"title": "yes, no or quorum", "enum": ["yes", "no", "on", "off", "quorum", True, False]}
    ),
]


class WatchdogSpec(StrictModel):
    """The watchdog, which resets the primary's host if Patroni stops sending keepalives."""

    kind: ClassVar[str] = "watchdog"
    units: ClassVar[Mapping[str, str]] = {"safety-margin": "s"}
    mode: Literal["off", "automatic", "required"] = "automatic"
    """With `required`, a server without a watchdog is never promoted."""
    device: str = ""
    """The watchdog device, such as `/dev/watchdog`, if Patroni can use one. On Debian, first load
    `softdog` and give the postgres user access to the device.
    """
    safety_margin: Duration = from_seconds(5)
    """The watchdog resets the host this long before the ttl expires."""

    @property
    def is_usable(self) -> bool:
        """Whether Patroni enables the watchdog."""
        return self.mode != "off" and bool(self.device)


class TagsSpec(StrictModel):
    """The tags of one member."""

    kind: ClassVar[str] = "tags"
    nofailover: YesNo = False
    """Never promote this member."""
    failover_priority: int = Field(default=1, ge=0)
    """Among equally up-to-date replicas, the one with the highest priority is promoted; 0 means
    never. Requires 3.2.0.
    """
    nosync: YesNo = False
    """Never choose this member as a synchronous standby."""
    noloadbalance: YesNo = False
    """Return 503 on `/replica`, so that load balancers send it no reads."""

    @property
    def as_strings(self) -> Mapping[str, str]:
        """The tags as the REST API compares them; flags that are off are omitted."""
        on = {"nofailover": self.nofailover, "nosync": self.nosync}
        on |= {"noloadbalance": self.noloadbalance}
        priority = {"failover_priority": str(self.failover_priority)}
        return {name: "true" for name, is_on in on.items() if is_on} | priority

    @property
    def is_unpromotable(self) -> bool:
        """Whether the member is excluded from the leader race."""
        return self.nofailover or self.failover_priority == 0


class RewindSpec(StrictModel):
    """Patroni's handling of a server whose data has diverged from the primary's."""

    kind: ClassVar[str] = "old primary"
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = ({"use-pg-rewind": "yes"},)
    use_pg_rewind: YesNo = False
    """Undo the server's diverged writes with `pg_rewind`, so that it can follow the new primary."""
    remove_data_directory_on_diverged_timelines: YesNo = False
    """Reinitialise the server from the primary. Without this or `use-pg-rewind`, a diverged old
    primary stays out of the cluster until an operator repairs it.
    """


_START_4_1: Final = {"distribution": "lognormal", "median": "1.5s", "log-sd": 0.3}


class PatroniSpec(StrictModel):
    """Patroni for the PostgreSQL group of the same name, with one process on each of its hosts.

    Options are named as in Patroni's dynamic configuration, with the defaults of Patroni 4.1.
    Requires `etcd`, `consul` or `kubernetes`.
    """

    kind: ClassVar[str] = "patroni"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("ttl", "loop-wait", "retry-timeout", "primary-start-timeout"), "s"
    )
    short_form: ClassVar[tuple[str, ...] | None] = ()
    write_guards: ClassVar[tuple[str, ...]] = (
        "synchronous-mode",
        "synchronous-mode-strict",
        "synchronous-node-count",
    )
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = (
        {"synchronous-mode": "yes", "synchronous-mode-strict": "yes"},
    )
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "ttl": ("20s", "2min"),
        "retry_timeout": ("5s", "30s"),
        "loop_wait": ("5s", "20s"),
    }
    version: PatroniVersion = "4.1"
    """The release, such as `3.2.2`. `4.1` means 4.1.5, and `3.0` means 3.0.2, as in Debian 12."""
    ttl: PositiveDuration = from_seconds(DEFAULTS_S["ttl"])
    """Lifetime of the leader key after its last renewal."""
    loop_wait: PositiveDuration = from_seconds(DEFAULTS_S["loop_wait"])
    """The interval between cycles of the HA loop."""
    retry_timeout: PositiveDuration = from_seconds(DEFAULTS_S["retry_timeout"])
    """Time for which DCS calls are retried before a primary demotes itself."""
    maximum_lag_on_failover: int = Field(default=1_048_576, ge=0)
    """The maximum lag, in bytes, of a replica that may be promoted."""
    primary_start_timeout: Duration = from_seconds(DEFAULTS_S["primary_start_timeout"])
    """Maximum time that a crashed primary may take to restart before a failover; 0s fails over
    immediately.
    """
    synchronous_mode: SynchronousModeField = False
    """Maintain a synchronous standby, and promote only that standby. With `quorum` (requires
    4.0.0), a commit waits for any standby, and a failover promotes a standby that has every commit.
    """
    synchronous_node_count: int = Field(default=1, ge=1)
    """The number of standbys that a commit waits for in synchronous mode."""
    synchronous_mode_strict: YesNo = False
    """Block writes while there is no synchronous standby. Before 5.0, any streaming standby then
    acknowledges them, even one with `nosync`.
    """
    failsafe_mode: YesNo = False
    """Keep the primary running without the DCS, as long as it can reach all members."""
    pause: YesNo = False
    """Maintenance mode (`patronictl pause`): no automatic promotion or demotion."""
    postgresql: RewindSpec = RewindSpec()
    """The method by which a diverged old primary rejoins."""
    watchdog: WatchdogSpec = WatchdogSpec()
    """The watchdog, which fences a primary whose Patroni has died or hangs."""
    start: DistributionField = distribution_from_mapping(_START_4_1)
    """Time from Patroni's startup to its first HA cycle. The default is an assumption; on the busy
    machine of `tests/fidelity/data/patroni-real`, startup took 3 s with Patroni 3.0 and 9 s with
    4.1.
    """
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("primary", "master", "replicas", "hosts"),
        "list the servers in a postgresql block with the same name",
    )
    host_blocks: ClassVar[tuple[str, ...]] = ("postgresql",)
    """The blocks whose group of the same name supplies the hosts."""
    tags: dict[Name, TagsSpec] = Field(default={})
    """Tags by host, such as `{a03: {nofailover: yes}}`."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"
    kill_mode: Literal["process", "control-group"] = "process"
    """Whether PostgreSQL outlives a crashed Patroni (`process`), as with Patroni's own systemd
    unit. With `control-group` it dies too, as under systemd's default `KillMode`, and in a
    container whose main process is Patroni.
    """

    @property
    def timers(self) -> Timers:
        """The effective timers, after Patroni's adjustments."""
        configured = Timers(self.ttl, self.loop_wait, self.retry_timeout)
        return effective_timers(self.version, configured)

    @model_validator(mode="after")
    def _validate_options(self) -> PatroniSpec:
        configured = Timers(self.ttl, self.loop_wait, self.retry_timeout)
        if any(time_ns % NS_PER_S for time_ns in configured):
            raise FieldError(
                (), "ttl, loop-wait and retry-timeout must be whole seconds in Patroni"
            )
        if self.timers != configured:
            ttl, loop_wait, retry_timeout = (format_duration(time_ns) for time_ns in self.timers)
            warn_once(
                "Patroni requires loop-wait + 2 * retry-timeout <= ttl, with minimums of 1s, 3s "
                f"and 20s; it uses loop-wait {loop_wait}, retry-timeout {retry_timeout}, ttl {ttl}"
            )
        if self.synchronous_mode == "quorum" and not HAS_QUORUM_COMMIT.applies_to(self.version):
            raise FieldError(("synchronous_mode",), "quorum requires Patroni 4.0.0; use yes")
        if self.watchdog.mode == "required" and not self.watchdog.device:
            raise FieldError(
                ("watchdog",),
                "mode 'required' needs a device, or no server can be promoted",
            )
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield one Patroni for each server of the group."""
        for host in hosts:
            text = f"Patroni of {name}"
            yield PlacedProgram(PATRONI, (), "patroni", host, text, watches=name)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the design has this PostgreSQL group and a DCS."""
        name = place[-1]
        if name not in design.postgresql:
            hint = (
                f"the design has {listed(design.postgresql)}"
                if design.postgresql
                else f"add postgresql: {{{name}: [a, b, c]}}"
            )
            raise FieldError(
                place, f"patroni '{name}' needs a postgresql block of that name; {hint}"
            )
        if design.etcd is None and design.consul is None and design.kubernetes is None:
            raise FieldError(
                place, "Patroni needs etcd, Consul or Kubernetes as its DCS; add an etcd block"
            )
        if len(design.patroni) > 1:
            raise FieldError(place, "a design can have only one Patroni cluster")
        for host in self.tags:
            require_server(host, design.postgresql[str(name)].hosts, (*place, "tags", host))
