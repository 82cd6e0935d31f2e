"""Name distribution on the hosts of a world: consul-template, dnsmasq, hosts file, resolver.

None of these models knows another, nor Consul: what couples them is wired here. consul-template
asks the Consul agent of its host, writes the hosts file and restarts dnsmasq; dnsmasq reads that
file and passes ``.consul`` on to the agent; the resolver reads the file and asks dnsmasq, which is
also asked by ``host`` in the script of a check.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from ipaddress import IPv4Interface
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.hosts.process import Process
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.dns import DnsAnswer
from sengu.models.consul_template.order import Ranking, rank_nodes
from sengu.models.consul_template.program import ConsulTemplate
from sengu.models.dnsmasq.server import Dnsmasq
from sengu.models.names.spec import NamesSpec
from sengu.models.resolver.runtimes import CachedName, Runtime, cached_name
from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.engine import Kernel

if TYPE_CHECKING:
    from sengu.models.base.hosts.ground import ProcessTable

# glibc asks without EDNS, and both eras put at most 3 addresses into such a UDP answer
# (consul.md section 3).
_UDP_ANSWER_LIMIT: Final = 3


class Names:
    """The parts by host; ``templates`` and ``dnsmasqs`` only where they run."""

    def __init__(self) -> None:
        self.files: dict[str, HostsFile] = {}
        self.templates: dict[str, ConsulTemplate] = {}
        self.dnsmasqs: dict[str, Dnsmasq] = {}
        self.resolvers: dict[str, SystemResolver] = {}
        self._cached: dict[tuple[str, str, str], CachedName] = {}

    @property
    def rewrites(self) -> int:
        """How often hosts files were written, over all hosts."""
        return sum(template.rewrites for template in self.templates.values())

    @property
    def dnsmasq_restarts(self) -> int:
        """How often a dnsmasq was restarted, over all hosts."""
        return sum(dnsmasq.restarts for dnsmasq in self.dnsmasqs.values())

    def resolver(self, host: str) -> SystemResolver:
        """Return the C library's resolver of a host."""
        return self.resolvers[host]

    def cached(self, process: Process, name: str, runtime: Runtime) -> CachedName:
        """Return ``name`` as a process knows it by its runtime; called while the world is built."""
        key = process.path, name, runtime
        if key not in self._cached:
            resolver = self.resolvers[process.host.name]
            self._cached[key] = cached_name(process, resolver, name, runtime)
        return self._cached[key]

    def settle(self) -> None:
        """Put everything into the steady state of the present instant: rendered and loaded.

        Called when built, and again if the catalogue has been changed by hand since then.
        """
        for template in self.templates.values():
            template.settle()
        for dnsmasq in self.dnsmasqs.values():
            dnsmasq.reload()


def build_names(
    kernel: Kernel,
    spec: NamesSpec,
    hosts: Mapping[str, Host],
    table: ProcessTable,
    consul: ConsulCluster,
    address_of: Callable[[str], IPv4Interface | None],
    listed: Ranking | None = None,
) -> Names:
    """Return the parts on all hosts, started and settled; call it after ``consul.bootstrap()``.

    ``listed``: the hosts of each service, in the design's order. Raises ValueError for a host of
    the spec that is not there or has no Consul agent.
    """
    chosen = set(hosts) if spec.hosts is None else set(spec.hosts)
    unknown = sorted(chosen - set(hosts) | chosen - set(consul.agents))
    if unknown:
        raise ValueError(f"names on hosts without a Consul agent: {', '.join(unknown)}")
    names = Names()
    for host in sorted(hosts):
        file = names.files[host] = HostsFile(kernel, host)
        if host in chosen:
            ranking = rank_nodes(spec.consul_template.order, listed or {}, kernel, host)
            _put_on(host, names, spec, table, consul, ranking)
        dnsmasq = names.dnsmasqs.get(host)
        dns = None if dnsmasq is None else dnsmasq.answer
        names.resolvers[host] = SystemResolver(
            kernel, hosts[host], spec.resolver, file, dns, address_of
        )
        consul.name_servers[host] = _name_server(hosts[host], dnsmasq)
    for host in names.templates:
        names.dnsmasqs[host].process.start()
        names.templates[host].process.start()
    names.settle()
    return names


def _name_server(host: Host, dnsmasq: Dnsmasq | None) -> Callable[[str], DnsAnswer]:
    """Return what ``host`` and ``dig`` get: the answer of whom resolv.conf names, and no file's."""

    def ask(name: str) -> DnsAnswer:
        if dnsmasq is None or host.resolv_conf_lost:
            # The cloud's own servers, which know no name of a world.
            return DnsAnswer("nxdomain")
        reply = dnsmasq.answer(name)
        return DnsAnswer(reply.status, reply.addresses)

    return ask


def _put_on(
    host: str,
    names: Names,
    spec: NamesSpec,
    table: ProcessTable,
    consul: ConsulCluster,
    ranking: Ranking,
) -> None:
    """Make dnsmasq and consul-template of one host."""
    file = names.files[host]

    def ask_agent(name: str) -> DnsAnswer:
        return consul.dns.answer(name, host)

    process = table.make("dnsmasq", host, spec.dnsmasq.restart)
    dnsmasq = Dnsmasq(process, spec.dnsmasq, file, ask_agent, _UDP_ANSWER_LIMIT)
    names.dnsmasqs[host] = dnsmasq
    names.templates[host] = ConsulTemplate(
        table.make("consul-template", host, spec.consul_template.restart),
        spec.consul_template,
        consul.spec.datacenter,
        consul.listing(host, allow_stale=spec.consul_template.allows_stale),
        file.write,
        dnsmasq.restart,
        ranking,
    )
