"""Name distribution on each host: consul-template, dnsmasq, the hosts file and the resolver.

These models do not import each other or Consul; they are wired together here. consul-template
queries the local agent, writes the hosts file and restarts dnsmasq. dnsmasq reads that file, and
forwards ``.consul`` to the agent. The resolver reads the file and queries dnsmasq, as does ``host``
in a check script.
"""

from collections.abc import Callable, Mapping
from functools import partial
from ipaddress import IPv4Interface
from typing import Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.hosts.process import Process
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.dns import DnsAnswer
from sengu.models.consul_template.order import Ranking, rank_nodes
from sengu.models.consul_template.program import ConsulTemplate
from sengu.models.consul_template.spec import ConsulTemplateSpec
from sengu.models.dnsmasq.server import Dnsmasq
from sengu.models.dnsmasq.spec import DnsmasqSpec
from sengu.models.names.spec import NamesSpec
from sengu.models.resolver.runtimes import CachedName, Runtime, cached_name
from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.engine import Kernel
lazy from sengu.models.base.hosts.infrastructure import ProcessTable

# glibc queries without EDNS, and all simulated Consul versions limit such a UDP answer to 3
# addresses (``udp_answer_limit``).
UDP_ANSWER_LIMIT: Final = 3


class Names:
    """The name resolution components, by host. A host may lack consul-template or dnsmasq."""

    def __init__(self) -> None:
        self.files: dict[str, HostsFile] = {}
        self.templates: dict[str, ConsulTemplate] = {}
        self.dnsmasqs: dict[str, Dnsmasq] = {}
        self.resolvers: dict[str, SystemResolver] = {}
        self._cached: dict[tuple[str, str, str], CachedName] = {}

    @property
    def hosts_file_writes(self) -> int:
        """The number of hosts-file writes on all hosts."""
        return sum(template.rewrites for template in self.templates.values())

    @property
    def dnsmasq_restarts(self) -> int:
        """The number of dnsmasq restarts on all hosts."""
        return sum(dnsmasq.restarts for dnsmasq in self.dnsmasqs.values())

    def resolver(self, host: str) -> SystemResolver:
        """Return the C library's resolver of a host."""
        return self.resolvers[host]

    def cached_name(self, process: Process, name: str, runtime: Runtime) -> CachedName:
        """Return ``name`` as cached by a process's runtime. Call this while the world is built."""
        key = process.path, name, runtime
        if key not in self._cached:
            resolver = self.resolvers[process.host.name]
            self._cached[key] = cached_name(process, resolver, name, runtime)
        return self._cached[key]

    def settle(self) -> None:
        """Render and load all files at once, as in the steady state.

        Called after building, and again after a direct change to the catalogue.
        """
        for template in self.templates.values():
            template.settle()
        for dnsmasq in self.dnsmasqs.values():
            dnsmasq.reload()

    def reshuffle(self) -> None:
        """Give each shuffled file the order of the current random numbers, and load it at once."""
        for host, template in self.templates.items():
            if template.reshuffle():
                self.dnsmasqs[host].reload()


def build_names(
    kernel: Kernel,
    spec: NamesSpec,
    hosts: Mapping[str, Host],
    table: ProcessTable,
    consul: ConsulCluster,
    address_of: Callable[[str], IPv4Interface | None],
    listed: Ranking | None = None,
) -> Names:
    """Return the components of all hosts in their steady state. Call ``consul.bootstrap()`` first.

    ``listed`` has the hosts of each service, in the design's order. Raises ValueError if a host of
    the spec is unknown or has no Consul agent.
    """
    selected = set(hosts) if spec.hosts is None else set(spec.hosts)
    hosts_with_agent = set(hosts) & set(consul.agents)
    unknown = sorted(selected - hosts_with_agent)
    if unknown:
        raise ValueError(f"names on hosts without a Consul agent: {', '.join(unknown)}")

    names = Names()
    for host in sorted(hosts):
        file = HostsFile(kernel, host)
        names.files[host] = file
        if host in selected:
            _install_dnsmasq(host, names, spec.dnsmasq, table, consul)
            if spec.consul_template is not None:
                ranking = rank_nodes(spec.consul_template.order, listed or {}, kernel, host)
                _install_template(host, names, spec.consul_template, table, consul, ranking)

        dnsmasq = names.dnsmasqs.get(host)
        dns = None if dnsmasq is None else dnsmasq.answer
        names.resolvers[host] = SystemResolver(
            kernel, hosts[host], spec.resolver, file, dns, address_of
        )
        consul.name_servers[host] = _make_name_server(hosts[host], dnsmasq)

    for host, server in names.dnsmasqs.items():
        server.process.start()
        if host in names.templates:
            names.templates[host].process.start()
    names.settle()
    return names


def _make_name_server(host: Host, dnsmasq: Dnsmasq | None) -> Callable[[str], DnsAnswer]:
    """Return the lookup function of the commands ``host`` and ``dig``, which query only DNS."""

    def ask(name: str) -> DnsAnswer:
        if dnsmasq is None or host.resolv_conf_lost:
            # The cloud's name servers know none of the design's names.
            return DnsAnswer("nxdomain")

        reply = dnsmasq.answer(name)
        return DnsAnswer(reply.status, reply.addresses)

    return ask


def _install_dnsmasq(
    host: str, names: Names, spec: DnsmasqSpec, table: ProcessTable, consul: ConsulCluster
) -> None:
    """Create the dnsmasq of one host."""

    def ask_agent(name: str) -> DnsAnswer:
        return consul.dns.answer(name, host)

    process = table.make("dnsmasq", host, spec.restart, spec.start_at_boot)
    flush = partial(consul.dns.flush, host)
    file = names.files[host]
    names.dnsmasqs[host] = Dnsmasq(process, spec, file, ask_agent, UDP_ANSWER_LIMIT, flush)


def _install_template(
    host: str,
    names: Names,
    spec: ConsulTemplateSpec,
    table: ProcessTable,
    consul: ConsulCluster,
    ranking: Ranking,
) -> None:
    """Create the consul-template of one host, which must have its dnsmasq already."""
    names.templates[host] = ConsulTemplate(
        process=table.make("consul-template", host, spec.restart, spec.start_at_boot),
        spec=spec,
        datacenter=consul.spec.datacenter,
        view=consul.listing(host, allow_stale=spec.allows_stale),
        write=names.files[host].write,
        command=names.dnsmasqs[host].restart,
        ranking=ranking,
    )
