"""The ``names`` block of a design: distribution of names from Consul to programs."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar

from sengu.models.base.spec.base import FieldError, Name, StrictModel
from sengu.models.base.spec.blocks import Place
from sengu.models.base.system import PlacedProgram
from sengu.models.consul_template.spec import ConsulTemplateSpec, Order
from sengu.models.consul_template.system import CONSUL_TEMPLATE
from sengu.models.dnsmasq.spec import DnsmasqSpec
from sengu.models.dnsmasq.system import DNSMASQ
from sengu.models.resolver.spec import ResolverSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class NamesSpec(StrictModel):
    """The distribution of names from Consul to the programs on each host.

    With this block, a client without a `resolver` reads a generated hosts file. It queries Consul's
    DNS instead if `consul-template` is `null`, or if the block only sets options of DNS, such as
    dnsmasq's `version` and the resolver's `timeout`.
    """

    kind: ClassVar[str] = "names"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] | None = None
    """Hosts with dnsmasq and any consul-template. Other hosts use name servers that cannot resolve
    the design's names. Default: all hosts
    """
    consul_template: ConsulTemplateSpec | None = None
    """The program that renders the hosts file and then restarts dnsmasq, which empties its cache.
    `null` means that it does not run.
    """
    dnsmasq: DnsmasqSpec
    """The local name server."""
    resolver: ResolverSpec = ResolverSpec()
    """The C library's resolver."""

    @property
    def order(self) -> Order | None:
        """The order of a service's lines in the hosts file; None if no file is generated."""
        return None if self.consul_template is None else self.consul_template.order

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield the dnsmasq process of each host, and any consul-template."""
        selected = hosts if self.hosts is None else self.hosts
        for number, host in enumerate(selected):
            place = ("hosts", number)
            if self.consul_template is not None:
                yield PlacedProgram(CONSUL_TEMPLATE, place, "consul-template", host)
            yield PlacedProgram(DNSMASQ, place, "dnsmasq", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if the design has no Consul."""
        if design.consul is None:
            raise FieldError(place, "the names block needs a consul block")
