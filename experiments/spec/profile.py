"""Schema of a profile: fault targets, failure and repair distributions, and operators."""

from collections.abc import Collection, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal, get_args

from pydantic import Field, field_validator, model_validator

from sengu.models.assembly.faults.kinds import FAULT_KINDS, check_options
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    Probability,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.quantities import LETTERS, file_key
from sengu.sim.clock import NS_PER_S, format_duration
from sengu.sim.distributions import (
    ConflictingKeysError,
    Lognormal,
    distribution_to_text,
    divide_durations,
)

_SELECTORS: Final = (
    "hosts",
    "busy-hosts",
    "sites",
    "site-paths",
    "stores",
    *(word for system in SYSTEMS for word in (system.selector, system.host_selector) if word),
)

if TYPE_CHECKING:
    Selector = str
else:
    Selector = Literal[_SELECTORS]
"""A group of fault targets, such as all hosts or all busy hosts. Systems can add more groups."""

_MIN_MEAN_S: Final = 1.0
DAY_NS: Final = 86_400 * NS_PER_S

_KEYS: Final = {
    "added_fsync_ns": "fsync",
    "added_delay_ns": "delay",
    "p_loss": "p-loss",
    "one_way": "one-way",
}
"""The profile's keys for the `FaultOptions` fields that are named differently."""

_OPTIONS: Final = (
    "refuse",
    "direction",
    "one_way",
    "factor",
    "fsync",
    "p_loss",
    "delay",
    "share",
    "whole_site",
    "noticed",
    "fenced",
    "applier",
)
"""The fields of a fault that modify its effect."""

RESERVED_CAUSES: Final = {
    "aftermath": "incidents that start while no fault is active",
    "planned-swap": "incidents caused by planned swaps",
}
"""The cause names that are reserved for incidents not caused by any fault in the profile."""

# A host, a process (redis@a01), or a pair of hosts or sites (east-west).
TargetName = Annotated[str, Field(pattern=rf"^[{LETTERS}0-9][{LETTERS}0-9_.@-]*$", max_length=200)]


class FaultSpec(StrictModel):
    """A failure mode: its kind, targets, rate and duration.

    `every` or `at-boot` sets when the fault starts, and `lasts` or `repaired-by` sets when it ends.
    A `kill` is instantaneous and takes neither `lasts` nor `repaired-by`.
    """

    kind: ClassVar[str] = "fault"
    other_names: ClassVar[Mapping[str, str]] = {
        "mtbf": "every",
        "mttr": "lasts",
        **dict.fromkeys(
            ("distribution", "law", "shape"),
            "put it in a distribution, as in mtbf: {distribution: weibull, shape: 3, mean: 90d}",
        ),
    }
    conflicting_keys: ClassVar[Mapping[str, tuple[str, ...]]] = {
        "every": ("at-boot",),
        "at-boot": ("every",),
        "lasts": ("repaired-by", "fix", "noticed"),
        "repaired-by": ("lasts", "felt-from"),
        "fault": ("whole-site",),
        "on": ("whole-site",),
    }
    fault: Literal[
        "kill",
        "restart",
        "down",
        "hang",
        "slow",
        "disk-stall",
        "isolate",
        "cut",
        "loss",
        "delay",
        "starve",
        "detour",
        "resolv-conf",
        "latent",
        "logins",
        "shutdown",
        "reboot",
        "drain",
        "evict",
        "switchover",
        "partition",
        "stop-replication",
    ]
    """The kind of fault. A `partition` on `sites` separates each site from the others, while its
    own hosts still reach each other. With two sites, that is one fault. Its rate adds to that of
    any `cut` on `site-paths`. `stop-replication` needs `lasts`: the time until somebody notices
    and repairs it. In a group of targets, it skips PostgreSQL, Galera and Group Replication.
    """
    on: Selector | tuple[TargetName, ...]
    """The targets: a group, or a list of hosts (`a01`), processes (`mysql@db02`) or pairs
    (`east-west`, `a01-a02`). A group that the design does not have is skipped. In a comparison,
    a name that exists only in another design is skipped too. There, and in the search for
    changes, a process that has moved to another host keeps its faults. A host, site or process
    that the search adds gets the faults of the one whose role it copies; add it to the list when
    you save the changed design.
    """
    together: YesNo = False
    """Whether all targets fail at the same time, as in a common-cause failure."""
    every: DistributionField | None = None
    """The time from the end of one fault to the start of the next, for each target; the mean must
    be at least 1 s. `every: 90d` is exactly 90 days. With the alias `mtbf`, a plain duration is a
    mean: `mtbf: 90d` is exponential, and `--set` changes the mean of the existing distribution. In
    any distribution, `law` is an alias of `distribution`. Setting the `shape` of an exponential
    distribution makes it a Weibull distribution with the same mean, and without a range.
    """
    at_boot: Probability | None = None
    """The probability that the fault occurs when the target's host boots."""
    lasts: DistributionField | None = None
    """The duration of the fault. For a `reboot`, it defaults to the host's boot time. With the
    alias `mttr`, a plain duration is a mean, as with `mtbf`.
    """
    felt_from: PositiveDuration | None = None
    """With `hang`: the shortest hang that is simulated. Shorter hangs only delay requests, so they
    are counted but cause no downtime. If the design has a shorter timeout, that timeout is used
    instead. If the design has scripts, every hang is simulated. Default: every hang is simulated
    """
    repaired_by: Literal["crew"] | None = None
    """With `crew`: the profile's `people` are paged, and the fault ends once they repair it."""
    fix: DistributionField | None = None
    """The crew's repair time for this fault. Default: the `fix` time in `people`"""
    noticed: Literal["at-once", "when-used"] | None = None
    """When the crew is paged for a `latent` fault: when it starts (`at-once`), or
    when the replica fails to serve after a promotion (`when-used`). Default: `when-used`
    """
    refuse: YesNo = False
    """With `isolate`, `cut` and `partition`: refuse connections instead of dropping packets."""
    direction: Literal["inbound", "outbound"] | None = None
    """With `isolate`: block only the host's inbound or only its outbound packets. Default: both"""
    one_way: YesNo = False
    """With `cut`: block only the packets from the first member of the pair to the second. With
    `partition`: block only the packets that leave the site.
    """
    factor: float | None = Field(default=None, ge=1)
    """With `slow` and `starve`: the factor by which work is slowed down."""
    fsync: PositiveDuration | None = None
    """With `slow` and `starve`: the time added to each fsync."""
    p_loss: Probability | None = None
    """With `loss` and `detour`: the fraction of packets that are lost."""
    delay: Duration | None = None
    """With `delay` and `detour`: the latency added in each direction, at most 1 s."""
    share: Probability | None = None
    """With `down` and `isolate` on `sites`: the probability that each host of the site is affected,
    since most zone outages are partial. Default: all hosts
    """
    whole_site: Probability | None = None
    """With `cut` on `site-paths`: the part of each link's failures in which one of its two sites is
    cut off from all others, as in a `partition`. Each site gets half of that part of the rate, so
    a link fails as often as without it. It changes nothing with two sites, or with `together`.
    Default: links fail only one at a time
    """
    fenced: YesNo = False
    """With `switchover`: stop writes first, and close the connections that remain on the old
    master. Redis then loses no writes.
    """
    applier: YesNo = False
    """With `stop-replication` on MySQL: stop the SQL thread instead of the I/O thread."""
    source: str = Field(default="assumed", min_length=1)
    """The source of the numbers, or a note that they are assumed."""

    @property
    def summary(self) -> str:
        """The fault with its options: ``loss, p-loss 0.5``."""
        values = self.model_dump(mode="json", by_alias=True, exclude_defaults=True)
        options = (f"{key} {values[key]}" for key in map(file_key, _OPTIONS) if key in values)
        return ", ".join([self.fault, *options])

    @property
    def frequency_text(self) -> str:
        """A description of how often the fault occurs on one target."""
        if self.every is None:
            return f"at each boot with probability {self.at_boot:g}"
        return f"every {distribution_to_text(self.every)} of uptime"

    @property
    def duration_text(self) -> str:
        """A description of the fault's duration; empty if the fault is instantaneous."""
        if self.repaired_by == "crew":
            return "until the crew has repaired it"
        return f"lasts {distribution_to_text(self.lasts)}" if self.lasts is not None else ""

    @property
    def options(self) -> FaultOptions:
        """The options that modify the fault's effect."""
        return FaultOptions(
            refuse=self.refuse,
            direction=self.direction,
            one_way=self.one_way,
            factor=self.factor,
            added_fsync_ns=self.fsync,
            p_loss=self.p_loss,
            added_delay_ns=self.delay,
            share=self.share,
            noticed=self.noticed,
            fenced=self.fenced,
            applier=self.applier,
        )

    def scale_rate(self, scale: float) -> FaultSpec:
        """Return the fault with its MTBF divided by ``scale``; a probability at boot is unchanged.

        Raises ValueError if the distribution leaves its valid range.
        """
        if self.every is None or scale == 1:
            return self
        return self.model_copy(update={"every": divide_durations(self.every, scale)})

    def split(self, sites: Collection[str]) -> tuple[FaultSpec, ...]:
        """Return the faults of this entry among some sites, each of one kind and with its own rate.

        ``whole_site`` divides a cut into the cuts of single links and the partitions of sites.
        """
        if not self.whole_site or self.together or len(sites) < 3:
            return (self,)

        cut = self.model_copy(update={"whole_site": None})
        partition = cut.model_copy(update={"fault": "partition", "on": "sites"})
        shares = (cut, 1 - self.whole_site), (partition, self.whole_site / 2)
        return tuple(part.scale_rate(share) for part, share in shares if share)

    def select_part(self, target: str, sites: Collection[str]) -> FaultSpec:
        """Return the fault of `split` that has a target."""
        parts = self.split(sites)
        return parts[-1] if target in sites else parts[0]

    @field_validator("fault", mode="before")
    @classmethod
    def _refuse_inject_only(cls, kind: object) -> object:
        allowed = get_args(cls.model_fields["fault"].annotation)
        if isinstance(kind, str) and kind in FAULT_KINDS and kind not in allowed:
            raise ValueError(f"'{kind}' is available only in sengu inject, not in a profile")
        return kind

    @model_validator(mode="after")
    def _check_end(self) -> FaultSpec:
        try:
            check_options(self.fault, self.options)
        except ValueError as error:
            raise FieldError(("fault",), _use_profile_keys(str(error))) from None

        duration = FAULT_KINDS[self.fault].duration
        has_end = self.lasts or self.repaired_by
        if duration == "at once" and has_end:
            raise FieldError(
                ("lasts",), f"'{self.fault}' is instantaneous, so it takes no duration or repair"
            )
        if self.fault == "stop-replication" and not self.lasts:
            message = "'stop-replication' pages nobody, so it needs lasts (or mttr), such as 3d"
            raise FieldError(("fault",), message)
        if not has_end and duration not in ("at once", "a boot"):
            raise FieldError(("fault",), f"'{self.fault}' needs either lasts or repaired-by: crew")
        if self.lasts and self.repaired_by:
            raise _conflict_error(self.fault, "lasts", "repaired-by")

        is_recurring_hang = self.fault == "hang" and self.lasts and self.every
        if self.felt_from is not None and not is_recurring_hang:
            message = "'felt-from' requires a 'hang' with both 'every' and 'lasts'"
            raise FieldError(("felt-from",), message)
        if self.noticed is not None and self.repaired_by is None:
            raise FieldError(("noticed",), "'noticed' requires repaired-by: crew")
        if self.fix is not None and self.repaired_by is None:
            raise FieldError(("fix",), "'fix' requires repaired-by: crew")
        return self

    @model_validator(mode="after")
    def _check_whole_site(self) -> FaultSpec:
        if self.whole_site is not None and (self.fault, self.on) != ("cut", "site-paths"):
            raise FieldError(("whole-site",), "'whole-site' requires a 'cut' on 'site-paths'")
        if self.whole_site and self.every is not None:
            try:
                self.split(("a", "b", "c"))
            except ValueError as error:
                raise FieldError(("whole-site",), f"cannot divide the rate: {error}") from None
        return self

    @model_validator(mode="after")
    def _check_start(self) -> FaultSpec:
        if self.every is None and self.at_boot is None:
            raise FieldError(("fault",), f"'{self.fault}' needs either every or at-boot")
        if self.every is not None and self.at_boot is not None:
            raise _conflict_error(self.fault, "every", "at-boot")

        if self.every is not None and self.every.mean_s < _MIN_MEAN_S:
            raise FieldError(("every",), "the mean time between faults must be at least 1s")
        if self.at_boot is not None:
            self._check_at_boot()
        return self

    def _check_at_boot(self) -> None:
        kind = FAULT_KINDS[self.fault]
        if kind.duration == "at once":
            raise FieldError(
                ("at-boot",), f"'{self.fault}' is instantaneous, so it cannot occur at boot"
            )

        targets_links = self.on == "site-paths" or tuple(kind.rows) in (("pair",), ("group",))
        if targets_links:
            message = f"'at-boot' does not apply here, because '{self.fault}' targets links"
            raise FieldError(("at-boot",), message)
        if self.on == "sites":
            raise FieldError(
                ("at-boot",), "a site does not boot; use 'hosts' for the hosts of all sites"
            )
        if self.together:
            raise FieldError(("together",), "'together' cannot be combined with 'at-boot'")


class PlannedSpec(StrictModel):
    """Scheduled maintenance: a rolling reboot, or a rolling upgrade of one program.

    Hosts are processed one at a time, once per `every`.
    """

    kind: ClassVar[str] = "planned"
    on: Selector | tuple[TargetName, ...] = "hosts"
    """The targets. Hosts are rebooted, and programs (`patroni`, `redis`) are restarted. A group
    that the design does not have is skipped.
    """
    every: PositiveDuration
    """The maintenance interval, at least 1 d. The first window is one interval after the start."""
    at: Duration = 0
    """The time of day at which the work starts, such as `3h` for 03:00."""
    care: YesNo = True
    """Whether operators follow the runbook of `sengu plan`: replicas first, a switchover for each
    master, and a wait until the system is healthy. With `no`, the master's host goes first, and
    each further host follows as soon as the previous one responds.
    """
    lasts: DistributionField | None = None
    """Downtime of each host or program. Default: the boot time for a host, and 5 s for a program"""
    counts: YesNo = True
    """Whether the resulting downtime counts against an SLO. Use `no` if the SLO excludes
    maintenance windows.
    """
    source: str = Field(default="assumed", min_length=1)
    """The source of the numbers, or a note that they are assumed."""

    @property
    def summary(self) -> str:
        """The work with its schedule: ``on hosts, every 30d at 3h, with care``."""
        on = self.on if isinstance(self.on, str) else ", ".join(self.on)
        at = f" at {format_duration(self.at)}" if self.at else ""
        care = "with care" if self.care else "without care"
        return f"on {on}, every {format_duration(self.every)}{at}, {care}"

    @property
    def first_ns(self) -> int:
        """The start of the first window."""
        return self.every // DAY_NS * DAY_NS + self.at

    @model_validator(mode="after")
    def _check_schedule(self) -> PlannedSpec:
        if self.every < DAY_NS:
            raise FieldError(("every",), "the interval of planned work must be at least 1d")
        if self.at >= DAY_NS:
            raise FieldError(("at",), "the time of day must be less than 24h")
        return self


class PeopleSpec(StrictModel):
    """The on-call staff and their response times.

    There are two crews of the same size: one repairs machines, the other fixes software. With
    `extends`, an omitted `crew`, `acknowledge`, `fix`, `restart` or `manual-failover` is inherited.
    """

    kind: ClassVar[str] = "people"
    crew: int = Field(ge=1)
    """The number of people in each crew."""
    acknowledge: DistributionField
    """The time from the page until an operator starts work."""
    fix: DistributionField
    """The time to repair a machine. It applies to any fault that has `repaired-by: crew` and no
    `fix` of its own.
    """
    restart: DistributionField
    """The time to fix a software problem, such as a stuck connection pool or a failed planned swap.
    """
    manual_failover: DistributionField
    """The time to decide which server should be the master, and then to promote a replica manually
    or to demote one of two masters.
    """
    escalation: DistributionField = Lognormal(44 * 60.0, 1.45)
    """The time to restore the service once an incident has escalated, because the harm outlasted
    the faults and the on-call operator's remedies. The default is assumed: it has the mean time to
    resolve a critical incident (126 min; PagerDuty, State of Digital Operations, 2021), and the
    median and spread of software repairs at Los Alamos (2005).
    """
    source: str = Field(default="assumed", min_length=1)
    """The source of the numbers, or a note that they are assumed."""


class ProfileSpec(StrictModel):
    """A failure profile: faults, planned work and on-call staff."""

    kind: ClassVar[str] = "profile"
    title: str = "Untitled profile"
    """A one-line summary, shown by `sengu list`."""
    description: str = ""
    """Free-form notes on the profile."""
    extends: str | None = Field(default=None, examples=["evidence-2026"])
    """The base profile, as a name from `sengu list` or a YAML file. Its faults, planned work,
    people and scale are inherited. A fault that lacks `fault` or `on` changes the inherited fault
    of that name, as `--set` would; any other entry replaces the inherited one.
    """
    scale: float = Field(default=1.0, gt=0, examples=[10])
    """The factor on all failure rates: 10 makes every fault ten times as frequent. It divides each
    `every`, and its range if it has one. Shapes, durations, `at-boot` and planned work do not
    change.
    """
    faults: dict[Name, FaultSpec] = Field(default={})
    """The faults, by name. Results report this name as the *cause*."""
    planned: dict[Name, PlannedSpec] = Field(default={})
    """The planned work, by name. Results report this name as the *cause*."""
    people: PeopleSpec | None = None
    """The on-call staff. Without this block, nobody is on call."""

    @property
    def scaled_faults(self) -> dict[str, FaultSpec]:
        """The faults with the rates that are simulated; `faults` has them before `scale`."""
        return {name: fault.scale_rate(self.scale) for name, fault in self.faults.items()}

    def list_faults(self, sites: Collection[str]) -> Iterator[tuple[str, FaultSpec]]:
        """Yield the faults that are simulated among some sites, each with its cause."""
        for cause, fault in self.scaled_faults.items():
            for part in fault.split(sites):
                yield cause, part

    def find_fault(self, cause: str, target: str, sites: Collection[str]) -> FaultSpec | None:
        """Return the fault of `list_faults` with a cause and a target; None for any other cause."""
        fault = self.faults.get(cause)
        if fault is None:
            return None
        return fault.scale_rate(self.scale).select_part(target, sites)

    @model_validator(mode="after")
    def _check_scale(self) -> ProfileSpec:
        for name, fault in self.faults.items():
            try:
                every = fault.scale_rate(self.scale).every
            except ValueError as error:
                raise FieldError(("scale",), f"cannot scale '{name}': {error}") from None
            if every is not None and every.mean_s < _MIN_MEAN_S:
                message = f"at this scale, the mean time between faults of '{name}' is under 1s"
                raise FieldError(("scale",), message)
        return self

    @model_validator(mode="after")
    def _check_names(self) -> ProfileSpec:
        for name in (*self.faults, *self.planned):
            block = "faults" if name in self.faults else "planned"
            if name in self.faults and name in self.planned:
                raise FieldError(("planned", name), f"'{name}' is already the name of a fault")
            if name in RESERVED_CAUSES:
                raise FieldError(
                    (block, name),
                    f"the name '{name}' is reserved for {RESERVED_CAUSES[name]}",
                )
        return self

    @model_validator(mode="after")
    def _check_crew(self) -> ProfileSpec:
        for name, fault in self.faults.items():
            if fault.repaired_by == "crew" and self.people is None:
                raise FieldError(
                    ("faults", name, "repaired-by"), "repaired-by: crew needs a people block"
                )
        return self


def _conflict_error(fault: str, *keys: str) -> ConflictingKeysError:
    return ConflictingKeysError(keys, f"'{fault}' needs either {' or '.join(keys)}, not both")


def _use_profile_keys(text: str) -> str:
    """Replace the field names of `FaultOptions` in an error with the profile's keys."""
    for name, key in _KEYS.items():
        text = text.replace(name, key)
    return text
