"""Lint rules for the way from a client's host to Consul: its name servers and its templates."""

from collections.abc import Iterator, Mapping
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.dnsmasq.reader import (
    DNSMASQ_FILES,
    Forwarder,
    select_domain,
)
from sengu.experiments.config_files.programs.names.name_servers import SoleServer
from sengu.experiments.config_files.programs.names.reader import list_unhealthy_loops
from sengu.experiments.config_files.programs.names.server_lists import Asker

_DNSMASQ_MANUAL: Final = "https://github.com/imp/dnsmasq/blob/v2.90/man/dnsmasq.8"
_RESOLVED_MANUAL: Final = (
    "https://github.com/systemd/systemd/blob/v252/man/systemd-resolved.service.xml"
)
_RESOLV_CONF_MANUAL: Final = "https://github.com/mkerrisk/man-pages/blob/master/man5/resolv.conf.5"
_TEMPLATE_SOURCE: Final = "https://github.com/hashicorp/consul-template/blob/v0.42.1"

_MAX_CLIENTS: Final = 3

_LOCAL_AGENT: Final[Mapping[Asker, str]] = {
    "dnsmasq": "server=/consul/127.0.0.1#8600 and an agent on this host, or a server line for each "
    "Consul server",
    "systemd-resolved": "DNS=127.0.0.1:8600 and an agent on this host, or all Consul servers",
    "resolv.conf": "nameserver 127.0.0.1, with dnsmasq and an agent on this host",
    "consul-template": 'address = "127.0.0.1:8500" and an agent on this host',
}
"""The fix for each program that asks a single other host."""


@rule(
    "warning",
    "Clients reach Consul through a single other host",
    happens="While that host is down or cut off, lookups of Consul's names fail, and "
    "consul-template cannot update its files. Clients then do not find a new master, however many "
    "Consul servers are left.",
    source=_DNSMASQ_MANUAL,
)
def single_name_server(deployment: Deployment) -> Iterator[Breach]:
    """Find the hosts whose lookups, or whose consul-template, all depend on one other host."""
    by_target: dict[tuple[Asker, str], list[SoleServer]] = {}
    for server in deployment.name_servers.sole_servers:
        if server.host:
            by_target.setdefault((server.asker, server.host), []).append(server)

    for (asker, host), servers in by_target.items():
        first = servers[0]
        target = host if host == first.address else f"{first.address} ({host})"
        values = f"{asker} leads only to {target}{_list_clients(deployment, servers)}"
        source = f"{_TEMPLATE_SOURCE}/config/consul.go" if asker == "consul-template" else ""
        yield Breach(first.line.mark, values, _LOCAL_AGENT[asker], source)


def _list_clients(deployment: Deployment, servers: list[SoleServer]) -> str:
    """Return a clause that names the affected hosts; empty if the files do not name them."""
    locations = {server.client for server in servers} & deployment.name_servers.hosts
    hosts = sorted(PurePath(location).name for location in locations)
    if not hosts:
        return ""

    clause = f"; this affects {', '.join(hosts[:_MAX_CLIENTS])}"
    if len(hosts) > _MAX_CLIENTS:
        clause += f" and {len(hosts) - _MAX_CLIENTS} more"
    return clause


@rule(
    "warning",
    "Consul shares a list of name servers with another resolver",
    happens="Unless the other resolver knows Consul's names too, lookups fail whenever it is asked "
    "first: its answer that a name does not exist is final. systemd-resolved switches to it when "
    "the agent restarts, and does not switch back until that resolver fails.",
    source=_RESOLVED_MANUAL,
)
def consul_among_other_resolvers(deployment: Deployment) -> Iterator[Breach]:
    """Find the lists in which another resolver may answer before Consul."""
    for asker, domain, consul, other, order in deployment.name_servers.shared_lists:
        if asker == "resolv.conf":
            values = f"resolv.conf lists {other.address} before {consul.address}"
            if order == "rotating":
                values = f"options rotate alternates between {consul.address} and {other.address}"
            instead = f"nameserver {consul.address} first, and no options rotate"
            yield Breach(other.line.mark, values, instead, _RESOLV_CONF_MANUAL)
        elif asker == "dnsmasq":
            agent = _format(consul, "#")
            values = f"dnsmasq asks {agent} or {other.address} for the same names"
            if order == "as listed":
                # https://github.com/openwrt/openwrt/issues/12470
                values = (
                    f"strict-order asks {other.address} before {agent} "
                    "(in dnsmasq 2.90; some older releases start at the last server= line)"
                )
            instead = f"server=/{domain}/{agent}, and no other resolver for that domain"
            yield Breach(consul.line.mark, values, instead, _DNSMASQ_MANUAL)
        else:
            values = f"DNS= has both {_format(consul, ':')} and {other.address}"
            instead = f"only Consul in DNS= of all files, with Domains=~{domain}; set the other "
            instead += "resolver on the network interface, or in Consul's recursors"
            yield Breach(consul.line.mark, values, instead)


def _format(server: Forwarder, separator: str) -> str:
    if server.port == "53":
        return server.address
    is_bracketed = separator == ":" and ":" in server.address
    address = f"[{server.address}]" if is_bracketed else server.address
    return f"{address}{separator}{server.port}"


@rule(
    "warning",
    "From dnsmasq 2.92, local= overrides the server for Consul's domain",
    happens="Up to 2.91, the line that names a server wins. After an upgrade, dnsmasq itself "
    "answers that Consul's names do not exist.",
    source="https://github.com/imp/dnsmasq/commit/e86d53c438571e24d0491d03d553f48a262def91",
)
def local_overrides_forwarder(deployment: Deployment) -> Iterator[Breach]:
    """Find ``local=/consul/`` beside a server for the same domain."""
    if not deployment.of(DNSMASQ_FILES):
        return

    lookups = deployment.lookups
    for resolver in lookups.resolvers.values():
        served = {server.domain: server for server in resolver.forwarders if server.address}
        for domain, address, _, line in resolver.forwarders:
            overrides_server = not address and domain in served
            if overrides_server and select_domain(domain, lookups.moving.domains):
                local_option = "=".join(line.words[:2])
                server_option = "=".join(served[domain].line.words[:2])
                yield Breach(line.mark, f"{local_option} beside {server_option}", "no such line")


@rule(
    "warning",
    "A hosts template lists instances whose check fails",
    happens="Dead servers stay in the hosts file, and so do replicas that fail a role check. "
    "Clients use the first line of a name, which then does not change after a failover.",
    source=f"{_TEMPLATE_SOURCE}/dependency/health_service.go",
)
def template_lists_critical(deployment: Deployment) -> Iterator[Breach]:
    """Find the loops over a service whose filter admits critical instances."""
    for loop in list_unhealthy_loops(deployment):
        service = "each service" if loop.value == "*" else f"service {loop.value}"
        values = f'{service}: the filter "{loop.text("filter")}" admits critical instances'
        yield Breach(loop.mark, values, "no filter, which lists only passing instances")
