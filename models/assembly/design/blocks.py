"""The blocks of a design that describe its infrastructure: hosts and the network."""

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
"""An IPv4 address with its prefix length."""


class HostSpec(StrictModel):
    """A physical or virtual machine."""

    kind: ClassVar[str] = "host"
    short_form: ClassVar[tuple[str, ...] | None] = ("site",)
    site: Name
    """The network segment of the host. Hosts in the same site reach each other without a router, so
    two subnets are two sites. A site cannot have the same name as a host.
    """
    fsync: Duration = from_seconds(0.25e-3)
    """The duration of one fsync, at most 1 min. The default was measured on the disk used for
    `tests/fidelity/data/redis-real`.
    """
    boot: DistributionField
    """The time from power-on until a process starts, drawn separately for each process."""
    address: Address | None = None
    """The IP address and subnet. It affects only the order in which getaddrinfo sorts several
    answers. A host without an address shares a subnet with no other host.
    """
    busy: YesNo = False
    """Whether other workloads put load on the host's disk. A profile can target such hosts as
    `busy-hosts`.
    """
    pod: YesNo = False
    """Whether the host is a Kubernetes pod on a dedicated node. If so, a human operator drains the
    node for maintenance, and logs in with `kubectl exec`.
    """
    hands_over: Literal["plain", "safely"] | None = None
    """The kind of switchover that the Kubernetes operator or a `preStop` hook performs before a
    drain evicts a master's pod. `safely` stops writes first. Default: the master is stopped without
    a switchover
    """
    also: tuple[Name, ...] = Field(default=(), examples=[["pg1"]])
    """Alternative names of the host, which `sengu inject` also accepts."""


class NetworkSpec(StrictModel):
    """The links between hosts."""

    kind: ClassVar[str] = "network"
    within_site: Duration
    """The one-way latency between two hosts in the same site, at most 1 s."""
    between_sites: Duration | None = None
    """The one-way latency between sites, at most 1 s. It is required if there are two or more
    sites.
    """
    sites: Literal["zones", "rooms", "regions", "offices"] | None = None
    """The type of the sites: zones of one cloud region, on-premises server rooms, regions connected
    by a WAN, or offices with ordinary internet connections. This setting is used to select a
    suitable profile. Default: inferred from the site names or the latency
    """
    unreachable_hosts: Literal["reported-in-site", "reported", "dropped"] = "reported-in-site"
    """The handling of packets for a dead or partitioned host. `reported-in-site`: within a site,
    ARP fails and a connect ends with "No route to host"; between sites, packets are dropped
    silently. `reported`: routers also report a dead host at another site. `dropped`: nothing is
    reported, as behind a firewall that passes ARP. A program without timeouts, such as
    mysqlfailover, needs 1 to 2 min to detect a reported host, and 16 min otherwise. For calls
    between applications, a partition is always silent.
    """
    tcp_syn_linear_timeouts: Literal[0, 4] = 4
    """The Linux sysctl of the same name, which controls SYN retransmissions and is 4 since kernel
    6.5. Use 0 for older kernels, which back off exponentially from the first attempt.
    """
