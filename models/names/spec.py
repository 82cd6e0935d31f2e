"""The ``names`` block of a design: distribution of names from Consul to programs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar

from sengu.models.base.spec.base import FieldError, Name, StrictModel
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
    """The distribution of names from Consul to the programs on each host."""

    kind: ClassVar[str] = "names"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] | None = None
    """Hosts with consul-template and dnsmasq. Other hosts use name servers that cannot resolve the
    design's names. Default: all hosts
    """
    consul_template: ConsulTemplateSpec = ConsulTemplateSpec()
    """The program that renders the hosts file."""
    dnsmasq: DnsmasqSpec
    """The local name server."""
    resolver: ResolverSpec = ResolverSpec()
    """The C library's resolver."""

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield the consul-template and dnsmasq processes of each host."""
        selected = hosts if self.hosts is None else self.hosts
        for number, host in enumerate(selected):
            place = ("hosts", number)
            yield PlacedProgram(CONSUL_TEMPLATE, place, "consul-template", host)
            yield PlacedProgram(DNSMASQ, place, "dnsmasq", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if the design has no Consul."""
        if design.consul is None:
            raise FieldError(place, "the names block needs a consul block")
