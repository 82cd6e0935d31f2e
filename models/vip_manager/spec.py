"""Options of vip-manager, named as in ``vip-manager.yml``, with the defaults of 5.0.0.

Source: vip-manager 1.0.2 to 5.0.0, ``vipconfig/config.go`` (``defineFlags``, ``setDefaults``).
"""

import warnings
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, model_validator

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, listed, require_server
from sengu.models.base.spec.releases import Releases
from sengu.models.base.system import PlacedProgram
from sengu.models.vip_manager.system import VIP_MANAGER
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

RELEASES: Final = Releases("vip-manager", {}, "1.0.2", "5.0.0")

WAITS_FOR_ETCD: Final = RELEASES.since("2.0.0")
"""Requests to etcd have no timeout."""

WATCHES_ETCD: Final = RELEASES.since("2.3.0")
"""vip-manager watches etcd for changes, instead of polling every ``interval``."""

HAS_PATRONI_CHECKER: Final = RELEASES.since("2.8.0")
"""``dcs-type: patroni`` is supported (``checker/patroni_leader_checker.go``)."""

NOTICES_SILENCE: Final = RELEASES.since("5.0.0")
"""The address is released when etcd has no leader, or when Patroni's REST API does not respond."""


class VipManagerSpec(StrictModel):
    """vip-manager: a virtual IP address on the host of Patroni's leader.

    The defaults are those of vip-manager 5.0.
    """

    kind: ClassVar[str] = "vip-manager"
    units: ClassVar[Mapping[str, str]] = {"interval": "ms", "retry-after": "ms"}
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("ip", "netmask", "interface"), "addresses are identified by name here, not by IP"
    )
    dcs_type: Literal["etcd", "consul", "patroni"] = "etcd"
    """The source of the leader's name: Patroni's DCS, or the REST API of the Patroni on its own
    host.
    """
    dcs_endpoints: tuple[Name, ...] = Field(default=(), examples=[["a", "b", "c"]])
    """The hosts of the etcd members to connect to. Default: the local host"""
    trigger_key: str | None = Field(default=None, pattern=r"^/?[\w./-]+$", examples=["/leader"])
    """The leader key, such as `/service/pg/leader`; with `dcs-type: patroni`, a REST API path.
    Default: `/leader`
    """
    trigger_value: str | None = Field(default=None, examples=["a"])
    """A host takes the address while the key has this value. Default: the host's own name, or
    `200` with `dcs-type: patroni`
    """
    interval: PositiveDuration = from_seconds(1)
    """The polling interval for Consul and Patroni. It applies to etcd only before 2.3; later
    versions watch etcd.
    """
    manager_type: Literal["basic"] = "basic"
    """The method of moving the address: `ip address`. Hetzner's API is not simulated."""
    retry_num: int = Field(default=3, ge=1)
    """Has no effect; vip-manager has not used it since 4.0."""
    retry_after: PositiveDuration = from_seconds(0.25)
    """Has no effect, like `retry-num`."""
    version: Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA] = "5.0"
    """The release. Before 5.0, the address stays in place while etcd has no leader."""
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """The hosts that run vip-manager. They must be members of the Patroni cluster."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _validate_options(self) -> VipManagerSpec:
        if self.dcs_endpoints and self.dcs_type != "etcd":
            raise FieldError(
                ("dcs_endpoints",), f"dcs-type {self.dcs_type} always uses the local host"
            )
        if self.trigger_key is None and self.dcs_type != "patroni":
            raise FieldError(("dcs_type",), f"dcs-type {self.dcs_type} needs a trigger-key")
        if self.dcs_type == "patroni" and not HAS_PATRONI_CHECKER.applies_to(self.version):
            warnings.warn(
                f"vip-manager {self.version} does not start with dcs-type patroni, which requires"
                " 2.8.0",
                stacklevel=2,
            )
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for number, host in enumerate(self.hosts):
            text = f"vip-manager {name}"
            yield PlacedProgram(VIP_MANAGER, ("hosts", number), "vip-manager", host, text)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it can follow the leader of the design's Patroni cluster."""
        if not design.patroni:
            raise FieldError(place, "vip-manager follows Patroni's leader; add a patroni block")
        (cluster,) = design.patroni
        for number, host in enumerate(self.hosts):
            host_place = (*place, "hosts", number)
            require_server(host, design.postgresql[cluster].hosts, host_place)
            others = (spec for spec in design.vip_manager.values() if spec is not self)
            if self.hosts.count(host) > 1 or any(host in spec.hosts for spec in others):
                raise FieldError(host_place, f"'{host}' already has a vip-manager")
        tags = design.patroni[cluster].tags
        for host in design.postgresql[cluster].hosts:
            is_promotable = host not in tags or not tags[host].is_unpromotable
            if is_promotable and not any(
                host in spec.hosts for spec in design.vip_manager.values()
            ):
                text = f"'{host}' can become the leader, but has no vip-manager to take the address"
                raise FieldError((*place, "hosts"), text)
        if self.dcs_type != "patroni":
            self._check_key(design, place, f"/service/{cluster}/leader")

    def _check_key(self, design: DesignSpec, place: Place, key: str) -> None:
        store = "consul" if design.etcd is None else "etcd"
        if self.dcs_type != store:
            raise FieldError((*place, "dcs_type"), f"Patroni uses {store} as its DCS")
        # Consul keys have no leading slash, and its client strips one.
        if self.trigger_key != key and (store == "etcd" or f"/{self.trigger_key}" != key):
            raise FieldError((*place, "trigger_key"), f"the leader key is {key}")
        members = design.etcd.members if design.etcd is not None else self.hosts
        for host in self.dcs_endpoints or self.hosts:
            if host not in members:
                known = listed(members)
                text = f"'{host}' has no etcd member; set dcs-endpoints to hosts from {known}"
                raise FieldError((*place, "dcs_endpoints"), text)
