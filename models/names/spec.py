"""The block of a design that says how names get from Consul to the programs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    StrictModel,
)
from sengu.models.base.spec.blocks import Place
from sengu.models.base.system import PlacedProgram
from sengu.models.consul_template.spec import ConsulTemplateSpec
from sengu.models.consul_template.system import CONSUL_TEMPLATE
from sengu.models.dnsmasq.spec import DnsmasqSpec
from sengu.models.dnsmasq.system import DNSMASQ
from sengu.models.resolver.spec import ResolverSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class NamesSpec(StrictModel):
    """How names get from Consul to the programs on the hosts."""

    kind: ClassVar[str] = "names"
    hosts: tuple[Name, ...] | None = None
    """Hosts with consul-template and dnsmasq. Programs on other hosts ask name servers that know no
    name of the design. Default: all hosts"""
    consul_template: ConsulTemplateSpec = ConsulTemplateSpec()
    """Writes the hosts file."""
    dnsmasq: DnsmasqSpec
    """Answers look-ups on each host."""
    resolver: ResolverSpec = ResolverSpec()
    """The C library's look-ups."""

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for number, host in enumerate(hosts if self.hosts is None else self.hosts):
            place = ("hosts", number)
            yield PlacedProgram(CONSUL_TEMPLATE, place, "consul-template", host)
            yield PlacedProgram(DNSMASQ, place, "dnsmasq", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if there is nobody to get names from."""
        if design.consul is None:
            raise FieldError(place, "names come from Consul, and there is no consul block")
