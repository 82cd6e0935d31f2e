"""The blocks of a design file: the systems' own options, and where each runs.

Each block that runs programs tells by ``programs`` which run where. It is called with the block's
name in the file and the hosts of the design.
"""

from __future__ import annotations

from ipaddress import IPv4Interface
from typing import Annotated, ClassVar, Literal

from pydantic import Field, PlainSerializer, PlainValidator, WithJsonSchema

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    Name,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.quantities import format_value
from sengu.sim.clock import from_seconds


def _read_address(value: object) -> IPv4Interface:
    if isinstance(value, IPv4Interface):
        return value
    if not isinstance(value, str) or "/" not in value:
        raise ValueError(f"expected an address such as 192.0.2.11/24, got {format_value(value)}")
    try:
        return IPv4Interface(value)
    except ValueError:
        raise ValueError(
            f"{format_value(value)} is not an IPv4 address with its prefix length"
        ) from None


Address = Annotated[
    IPv4Interface,
    PlainValidator(_read_address),
    PlainSerializer(str, return_type=str, when_used="json"),
    WithJsonSchema({"type": "string", "examples": ["192.0.2.11/24"]}),
]
"""An IPv4 address with the length of its subnet's prefix."""


class HostSpec(StrictModel):
    """A machine."""

    kind: ClassVar[str] = "host"
    short_form: ClassVar[tuple[str, ...] | None] = ("site",)
    site: Name
    """The network segment that it is on. Hosts of one site reach each other without a router; two
    subnets are two sites. No site has the name of a host."""
    fsync: Duration = from_seconds(0.25e-3)
    """How long its disk takes for one fsync, 1 min at most. The default was measured on the disk of
    `tests/fidelity/data/redis-real`."""
    boot: DistributionField
    """Time from power on to the start of each of its processes, drawn for each process."""
    address: Address | None = None
    """Its IP address and subnet. It matters only to the order in which getaddrinfo sorts several
    answers; a host without one is in nobody's subnet."""
    busy: YesNo = False
    """Whether other work loads its disk: faults can strike the `busy-hosts`."""
    pod: YesNo = False
    """Whether it is a pod of Kubernetes, on a node of its own: operators drain that, and log in by
    `kubectl exec`."""
    hands_over: Literal["plain", "safely"] | None = None
    """How a master in this pod is handed over before a drain evicts it, by its operator or the
    `preStop` hook of its chart; `safely`: writes are stopped first. Default: it is just stopped"""
    also: tuple[Name, ...] = Field(default=(), examples=[["pg1"]])
    """Its other names. `sengu inject` takes them, too."""


class NetworkSpec(StrictModel):
    """The paths between hosts."""

    kind: ClassVar[str] = "network"
    within_site: Duration
    """One-way delay between two hosts of one site, 1 s at most."""
    between_sites: Duration | None = None
    """One-way delay between hosts of different sites, 1 s at most; required with two or more
    sites."""
    sites: Literal["zones", "rooms", "regions", "offices"] | None = None
    """What the sites are: zones of one cloud region, server rooms of your own, regions with a WAN
    between them, or offices on an ordinary line. It tells which profile fits. Default: what their
    names tell, or the delay between them"""
    tcp_syn_linear_timeouts: Literal[0, 4] = 4
    """Linux's sysctl for repeated attempts to connect: 4 since kernel 6.5, and 0 for older kernels,
    which double the wait from the first attempt on."""
