"""Options of keepalived, by the names of ``keepalived.conf``; defaults are those of 2.2.

Source: keepalived 2.2.7, ``keepalived/include/vrrp.h`` and ``vrrp_track.h``, ``alloc_vrrp_script``
of ``vrrp_data.c``, and the manual page ``keepalived.conf(5)``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, earlier_block_on, listed
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import PlacedProgram
from sengu.models.keepalived.system import KEEPALIVED
from sengu.sim.clock import NS_PER_S, format_duration, from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class TrackScriptSpec(StrictModel):
    """A script that each host runs to find out whether it may have the address."""

    kind: ClassVar[str] = "track-script"
    units: ClassVar[Mapping[str, str]] = {"interval": "s", "timeout": "s"}
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("1s", "10s"),
        "fall": ("1", "5"),
    }
    of: Name
    """What it looks at on its own host: a `haproxy` block, a data store or an application."""
    asks: Literal["alive", "answers", "role:master"] = "alive"
    """Whether the process exists (`killall -0`), whether it answers, or whether a data store's
    server is the master."""
    interval: PositiveDuration = from_seconds(1)
    """Time between two runs."""
    timeout: PositiveDuration | None = None
    """How long a run may take; then it has failed. Default: `interval`"""
    fall: int = Field(default=1, ge=1)
    """After how many failures in a row it counts as failed."""
    rise: int = Field(default=1, ge=1)
    """After how many successes in a row it counts as good again."""
    weight: int = Field(default=0, ge=-253, le=253)
    """What it adds to the priority: a positive weight while it is good, a negative one while it has
    failed. With 0 a host whose script has failed gives the address up."""


class VrrpInstanceSpec(StrictModel):
    """keepalived: an address that one of several hosts has at a time.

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
    """The `priority` of each host on which it runs, such as `{lb1: 101, lb2: 100}`."""
    state: dict[Name, Literal["MASTER", "BACKUP"]] = Field(default={})
    """The `state` of single hosts. It changes nothing: each waits for three advertisements when
    keepalived starts. Default: `BACKUP`"""
    advert_int: PositiveDuration = from_seconds(1)
    """Time between two advertisements of the host that has the address: whole seconds, as VRRP
    version 2 has no others."""
    nopreempt: YesNo = False
    """Leave the address where it is when a host of higher priority comes back."""
    higher_prio_send_advert: YesNo = False
    """Send one last advertisement before yielding to a master of higher priority. That master then
    repeats its gratuitous ARP, so clients do not keep a stale entry."""
    track_script: dict[Name, TrackScriptSpec] = Field(default={})
    """What decides beside the advertisements."""
    restart: SupervisorDelay = None

    @property
    def advert_ns(self) -> int:
        """``advert_int`` as keepalived rounds it (``vrrp_complete_instance`` in ``vrrp.c``)."""
        whole_s = (self.advert_int + NS_PER_S // 2) // NS_PER_S
        return min(max(whole_s, 1), 255) * NS_PER_S

    @model_validator(mode="after")
    def _fits_together(self) -> VrrpInstanceSpec:
        for host, wanted in self.state.items():
            if host not in self.priority:
                raise FieldError(
                    ("state", host), f"'{host}' has no priority: it is not one of them"
                )
            if self.nopreempt and wanted == "MASTER":
                # vrrp.c resets nopreempt then, and says so in the log.
                raise FieldError(("state", host), "nopreempt needs the state BACKUP on every host")
        if self.advert_ns != self.advert_int:
            written, taken = format_duration(self.advert_int), format_duration(self.advert_ns)
            warn_once(
                f"advert-int {written}: VRRP version 2 has whole seconds, so keepalived takes "
                f"{taken}"
            )
        return self

    @property
    def hosts(self) -> list[str]:
        """The hosts that may have the address."""
        return list(self.priority)

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for host in self.priority:
            yield PlacedProgram(
                KEEPALIVED, ("priority", host), "keepalived", host, f"keepalived {name}"
            )

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless what its scripts check runs on each of its hosts."""
        addresses = {name: one.hosts for name, one in design.keepalived.items()}
        for number, host in enumerate(self.hosts):
            if other := earlier_block_on(host, number, str(place[-1]), addresses):
                here: Place = (*place, "priority", host)
                raise FieldError(here, f"'{host}' has the keepalived '{other}' already")
        for script, one in self.track_script.items():
            run = {
                program.host
                for program in design.programs()
                if program.group == one.of and program.place[0] != "keepalived"
                if not program.watches
            }
            if lacking := [host for host in self.hosts if host not in run]:
                of = (*place, "track-script", script, "of")
                raise FieldError(of, f"nothing called '{one.of}' runs on {listed(lacking)}")
