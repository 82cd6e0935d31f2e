"""Options of Patroni, by the names of its dynamic configuration and of its tags.

Source: ``config.py`` (``__DEFAULT_CONFIG``), ``global_config.py`` and ``validator.py`` of Patroni
3.0.2 and 4.1.5. Those that a file keeps under ``postgresql`` or ``watchdog`` stand there here too.
"""

from __future__ import annotations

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
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_server
from sengu.models.base.spec.quantities import read_yes_no
from sengu.models.base.spec.remarks import remark
from sengu.models.base.system import PlacedProgram
from sengu.models.patroni.system import PATRONI
from sengu.models.patroni.timers import DEFAULTS_S, Timers, timers_in_force
from sengu.models.patroni.versions import HAS_QUORUM_COMMIT, RELEASES
from sengu.sim.clock import NS_PER_S, format_duration, from_seconds
from sengu.sim.distributions import distribution_from_mapping

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def _read_mode(value: object) -> object:
    return "quorum" if str(value).lower() == "quorum" else read_yes_no(value)


PatroniVersion = Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA]
"""A release such as `3.2.2`; `3.0` and `4.1` stand for those that were measured."""

SynchronousModeField = Annotated[
    bool | Literal["quorum"],
    BeforeValidator(_read_mode),
    WithJsonSchema(
        {"title": "yes, no or quorum", "enum": ["yes", "no", "on", "off", "quorum", True, False]}
    ),
]


class WatchdogSpec(StrictModel):
    """The watchdog of the primary's host, which resets it when Patroni keeps silent."""

    kind: ClassVar[str] = "watchdog"
    units: ClassVar[Mapping[str, str]] = {"safety-margin": "s"}
    mode: Literal["off", "automatic", "required"] = "automatic"
    """`required`: no server becomes the primary without one."""
    device: str = ""
    """Such as `/dev/watchdog`, if there is one that Patroni may use. Debian has none until somebody
    loads `softdog` and gives it to the user postgres."""
    safety_margin: Duration = from_seconds(5)
    """How long before the end of the ttl it resets the host."""

    @property
    def usable(self) -> bool:
        """Whether Patroni turns it on."""
        return self.mode != "off" and bool(self.device)


class TagsSpec(StrictModel):
    """The tags of one member."""

    kind: ClassVar[str] = "tags"
    nofailover: YesNo = False
    """Never becomes the primary."""
    failover_priority: int = Field(default=1, ge=0)
    """Of several replicas that are equally far, the one with the highest becomes the primary, and
    one with 0 never. It came with 3.2.0."""
    nosync: YesNo = False
    """Never becomes the synchronous standby."""
    noloadbalance: YesNo = False
    """Its page `/replica` says no."""

    @property
    def shown(self) -> Mapping[str, str]:
        """The tags as a page of the REST API compares them: only those that are on."""
        on = {"nofailover": self.nofailover, "nosync": self.nosync}
        on |= {"noloadbalance": self.noloadbalance}
        priority = {"failover_priority": str(self.failover_priority)}
        return {name: "true" for name, is_on in on.items() if is_on} | priority

    @property
    def barred(self) -> bool:
        """Whether it takes no part in the race for the leader's key."""
        return self.nofailover or self.failover_priority == 0


class RewindSpec(StrictModel):
    """What Patroni does with a server whose data are not those of the primary any more."""

    kind: ClassVar[str] = "old primary"
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = ({"use-pg-rewind": "yes"},)
    use_pg_rewind: YesNo = False
    """Undo its writes with `pg_rewind`, and have it follow the new primary."""
    remove_data_directory_on_diverged_timelines: YesNo = False
    """Copy everything from the primary anew. Without this and without `use-pg-rewind` an old
    primary that has too much stays out until somebody mends it."""


_START_4_1: Final = {"law": "lognormal", "median": "1.5s", "log-sd": 0.3}


class PatroniSpec(StrictModel):
    """The Patronis of the PostgreSQL group of the same name, one on each of its hosts.

    Options as in Patroni's dynamic configuration. Defaults are those of Patroni 4.1. Needs `etcd`,
    `consul` or `kubernetes`.
    """

    kind: ClassVar[str] = "patroni"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("ttl", "loop-wait", "retry-timeout", "primary-start-timeout"), "s"
    )
    short_form: ClassVar[tuple[str, ...] | None] = ()
    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = (
        {"synchronous-mode": "yes", "synchronous-mode-strict": "yes"},
    )
    worth_choosing: ClassVar[Mapping[str, tuple[str, str]]] = {
        "ttl": ("20s", "2min"),
        "retry_timeout": ("5s", "30s"),
        "loop_wait": ("5s", "20s"),
    }
    version: PatroniVersion = "4.1"
    """Such as `3.2.2`. `4.1` stands for 4.1.5, and `3.0` for 3.0.2, which Debian 12 has."""
    ttl: PositiveDuration = from_seconds(DEFAULTS_S["ttl"])
    """How long the leader's key lasts after it was renewed last."""
    loop_wait: PositiveDuration = from_seconds(DEFAULTS_S["loop_wait"])
    """Time from one look at everything to the next one."""
    retry_timeout: PositiveDuration = from_seconds(DEFAULTS_S["retry_timeout"])
    """How long a call to the DCS is repeated. After that a primary steps down."""
    maximum_lag_on_failover: int = Field(default=1_048_576, ge=0)
    """A replica that lacks more bytes than this does not become the primary."""
    primary_start_timeout: Duration = from_seconds(DEFAULTS_S["primary_start_timeout"])
    """How long a crashed primary may take to start before a replica replaces it; 0s: at once."""
    synchronous_mode: SynchronousModeField = False
    """Keep a standby synchronous, and let only that one take over. `quorum`: a commit waits for any
    standby, and one that has everything takes over; it came with 4.0.0."""
    synchronous_node_count: int = Field(default=1, ge=1)
    """For how many standbys a commit waits in synchronous mode."""
    synchronous_mode_strict: YesNo = False
    """Accept no write without a synchronous standby."""
    failsafe_mode: YesNo = False
    """Without the DCS a primary stays one while it reaches all members."""
    pause: YesNo = False
    """Maintenance mode (`patronictl pause`): nothing is promoted, and nothing demoted."""
    postgresql: RewindSpec = RewindSpec()
    """What happens to an old primary."""
    watchdog: WatchdogSpec = WatchdogSpec()
    """Stops a primary whose Patroni is gone."""
    start: DistributionField = distribution_from_mapping(_START_4_1)
    """Time from the start of the process to its first look at everything. An assumption; on the
    busy machine of `tests/fidelity/data/patroni-real` it was 3 s, and 9 s for 4.1."""
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("primary", "master", "replicas", "hosts"),
        "the servers stand in postgresql, under the same name",
    )
    runs_beside: ClassVar[tuple[str, ...]] = ("postgresql",)
    """The blocks of which the group of the same name has the hosts."""
    tags: dict[Name, TagsSpec] = Field(default={})
    """The tags of single hosts, such as `{a03: {nofailover: yes}}`."""
    restart: SupervisorDelay = None

    @property
    def timers(self) -> Timers:
        """The timers that are in force."""
        written = Timers(self.ttl, self.loop_wait, self.retry_timeout)
        return timers_in_force(self.version, written)

    @model_validator(mode="after")
    def _as_patroni_takes_them(self) -> PatroniSpec:
        written = Timers(self.ttl, self.loop_wait, self.retry_timeout)
        if any(time_ns % NS_PER_S for time_ns in written):
            raise FieldError((), "ttl, loop-wait and retry-timeout are whole seconds in Patroni")
        if self.timers != written:
            ttl, loop_wait, retry_timeout = (format_duration(time_ns) for time_ns in self.timers)
            remark(
                "Patroni wants loop-wait + 2 * retry-timeout <= ttl, and at least 1s, 3s and 20s: "
                f"it takes loop-wait {loop_wait}, retry-timeout {retry_timeout}, ttl {ttl}"
            )
        if self.synchronous_mode == "quorum" and not HAS_QUORUM_COMMIT.holds(self.version):
            raise FieldError(("synchronous_mode",), "quorum came with Patroni 4.0.0; write yes")
        if self.watchdog.mode == "required" and not self.watchdog.device:
            raise FieldError(
                ("watchdog",), "mode required needs a device: no server would ever be the primary"
            )
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """One beside each server of the group."""
        for host in hosts:
            text = f"Patroni of {name}"
            yield PlacedProgram(PATRONI, (), "patroni", host, text, watches=name)

    def check_beside(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless there is a PostgreSQL to run, and a store for the keys."""
        name = place[-1]
        if name not in design.postgresql:
            known = listed(design.postgresql)
            hint = "" if design.postgresql else f"; add postgresql: {{{name}: [a, b, c]}}"
            raise FieldError(place, f"patroni '{name}' runs no postgresql; there is {known}{hint}")
        if design.etcd is None and design.consul is None and design.kubernetes is None:
            raise FieldError(
                place, "Patroni keeps its keys in etcd, Consul or Kubernetes; add an etcd block"
            )
        if len(design.patroni) > 1:
            raise FieldError(place, "one Patroni cluster a design is simulated, and there are more")
        for host in self.tags:
            require_server(host, design.postgresql[str(name)].hosts, (*place, "tags", host))
