"""Options of keepalived, named as in ``keepalived.conf``, with the defaults of 2.2.

Source: keepalived 2.2.7, ``keepalived/include/vrrp.h`` and ``vrrp_track.h``, ``alloc_vrrp_script``
in ``vrrp_data.c``, and the manual page ``keepalived.conf(5)``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, find_earlier_block, listed
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import PlacedProgram
from sengu.models.keepalived.system import KEEPALIVED
from sengu.sim.clock import NS_PER_S, format_duration, from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class TrackScriptSpec(StrictModel):
    """A health check that each host runs to decide whether it may hold the address."""

    kind: ClassVar[str] = "track-script"
    units: ClassVar[Mapping[str, str]] = {"interval": "s", "timeout": "s"}
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("1s", "10s"),
        "fall": ("1", "5"),
    }
    of: Name
    """The local program to check: a `haproxy` block, a data store or an application."""
    asks: Literal["alive", "answers", "role:master"] = "alive"
    """The condition that the script checks: that the process exists (`killall -0`), that it
    responds, or that the local server is the master.
    """
    interval: PositiveDuration = from_seconds(1)
    """The time between two runs."""
    timeout: PositiveDuration | None = None
    """The time after which a run counts as failed. Default: `interval`"""
    fall: int = Field(default=1, ge=1)
    """The number of consecutive failures that mark the script as failed."""
    rise: int = Field(default=1, ge=1)
    """The number of consecutive successes that mark the script as passing again."""
    weight: int = Field(default=0, ge=-253, le=253)
    """The amount added to the priority. A positive weight applies while the script passes, a
    negative one while it fails. With 0, a host whose script fails releases the address.
    """


class VrrpInstanceSpec(StrictModel):
    """keepalived: a virtual IP that is held by one of several hosts.

    Defaults are those of keepalived 2.2.
    """

    kind: ClassVar[str] = "keepalived"
    units: ClassVar[Mapping[str, str]] = {"advert-int": "s"}
    short_form: ClassVar[tuple[str, ...] | None] = ("priority",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "advert_int": ("1s", "5s"),
    }
    priority: dict[Name, Annotated[int, Field(ge=1, le=254)]] = Field(
        min_length=2, examples=[["a", "b"]]
    )
    """The `priority` of each host that runs keepalived, such as `{lb1: 101, lb2: 100}`."""
    state: dict[Name, Literal["MASTER", "BACKUP"]] = Field(default={})
    """The initial `state` of individual hosts. It has no effect: every host waits for three
    advertisement intervals when keepalived starts. Default: `BACKUP`
    """
    advert_int: PositiveDuration = from_seconds(1)
    """The time between two advertisements of the master. VRRP version 2 supports only whole
    seconds.
    """
    nopreempt: YesNo = False
    """Leave the address where it is when a host of higher priority returns."""
    higher_prio_send_advert: YesNo = False
    """Send one last advertisement before yielding to a master of higher priority. That master then
    repeats its gratuitous ARP, so clients do not keep a stale entry."""
    track_script: dict[Name, TrackScriptSpec] = Field(default={})
    """The health checks that affect the election."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @property
    def advert_ns(self) -> int:
        """``advert_int`` as keepalived rounds it (``vrrp_complete_instance`` in ``vrrp.c``)."""
        whole_s = (self.advert_int + NS_PER_S // 2) // NS_PER_S
        return min(max(whole_s, 1), 255) * NS_PER_S

    @model_validator(mode="after")
    def _validate_options(self) -> VrrpInstanceSpec:
        for host, initial_state in self.state.items():
            if host not in self.priority:
                raise FieldError(("state", host), f"'{host}' is not listed under priority")
            if self.nopreempt and initial_state == "MASTER":
                # In this case vrrp.c clears nopreempt, and logs a warning.
                raise FieldError(("state", host), "nopreempt needs the state BACKUP on every host")
        if self.advert_ns != self.advert_int:
            written, effective = format_duration(self.advert_int), format_duration(self.advert_ns)
            warn_once(
                f"advert-int {written}: VRRP version 2 supports only whole seconds, so "
                f"keepalived uses {effective}"
            )
        return self

    @property
    def hosts(self) -> list[str]:
        """The hosts that can hold the address."""
        return list(self.priority)

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for host in self.priority:
            yield PlacedProgram(
                KEEPALIVED, ("priority", host), "keepalived", host, f"keepalived {name}"
            )

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the programs that its scripts check run on all of its hosts."""
        addresses = {name: spec.hosts for name, spec in design.keepalived.items()}
        for index, host in enumerate(self.hosts):
            if other := find_earlier_block(host, index, str(place[-1]), addresses):
                host_place: Place = (*place, "priority", host)
                raise FieldError(host_place, f"'{host}' already runs the keepalived '{other}'")
        for script, script_spec in self.track_script.items():
            running_on = {
                program.host
                for program in design.programs()
                if program.group == script_spec.of and program.place[0] != "keepalived"
                if not program.watches
            }
            if missing := [host for host in self.hosts if host not in running_on]:
                script_place = (*place, "track-script", script, "of")
                raise FieldError(
                    script_place, f"nothing called '{script_spec.of}' runs on {listed(missing)}"
                )
