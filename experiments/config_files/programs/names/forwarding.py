"""Compare the upstream servers of dnsmasq with what the Consul agents serve.

A name goes to its most specific domain, which fails only if all its servers do, because dnsmasq
tries each of them. A server that cannot be matched to an agent's files is assumed to work.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.hosts import is_address, is_local
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.consul.listeners import (
    DNS_PORT,
    DnsListener,
    list_listeners,
)
from sengu.experiments.config_files.programs.consul_template.reader import (
    CONSUL_TEMPLATE_FILES,
    HOSTS_TEMPLATES,
)
from sengu.experiments.config_files.programs.dnsmasq.reader import (
    DNSMASQ_FILES,
    Forwarder,
    select_domain,
)
from sengu.experiments.config_files.programs.names.lookups import HostResolver

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory

_OTHER_RESOLVERS: Final = ("127.0.0.53", "127.0.0.11")
"""The addresses of systemd-resolved and of Docker's resolver, which may forward to Consul."""


class Mismatch(NamedTuple):
    """A server of dnsmasq, what Consul does instead of answering there, and the fix."""

    forwarder: Forwarder
    problem: str
    instead: str


def find_mismatches(inventory: Inventory) -> Iterator[Mismatch]:
    """Yield a mismatch for each dnsmasq that cannot resolve Consul's names."""
    if not inventory.deployment.of(DNSMASQ_FILES):
        return

    listeners = list(list_listeners(inventory))
    for location, resolver in inventory.deployment.lookups.resolvers.items():
        by_domain: dict[str, list[Mismatch | None]] = {}
        for forwarder in resolver.forwarders:
            if forwarder.address and is_meant_for_consul(forwarder, listeners):
                results = by_domain.setdefault(forwarder.domain, [])
                results.append(_find_mismatch(forwarder, location, listeners))
        by_all_servers = (_get_unanimous(results) for results in by_domain.values())
        failing = [mismatch for mismatch in by_all_servers if mismatch]

        # Beside a domain that works, a leftover line is harmless unless a client's name selects it.
        if len(failing) < len(by_domain):
            failing += _find_unforwarded(inventory, resolver)
            names = _list_names(inventory, location, listeners)
            used = {server.domain for name in names for server in resolver.find_forwarders(name)}
            failing = [mismatch for mismatch in failing if mismatch.forwarder.domain in used]

        if failing:
            yield failing[0]


def _get_unanimous(results: Sequence[Mismatch | None]) -> Mismatch | None:
    """Return the first mismatch, unless one of the alternatives works."""
    if results and all(results):
        return results[0]
    return None


def _find_unforwarded(inventory: Inventory, resolver: HostResolver) -> Iterator[Mismatch]:
    """Yield Consul's domains that have no server, unless a generated file may have their names."""
    if inventory.deployment.of(HOSTS_TEMPLATES) or inventory.deployment.of(CONSUL_TEMPLATE_FILES):
        return

    served = {forwarder.domain for forwarder in resolver.forwarders if forwarder.address}
    domains = inventory.deployment.lookups.moving.domains
    for forwarder in resolver.forwarders:
        if forwarder.domain not in served and select_domain(forwarder.domain, domains):
            yield Mismatch(forwarder, "is never asked for that domain", "no such line")


def _list_names(inventory: Inventory, location: str, listeners: Sequence[DnsListener]) -> list[str]:
    """Return the names that a host's clients look up, or else those of all clients.

    If none is Consul's, a service is assumed, and a name in each subdomain that has its own line.
    """
    lookups = inventory.deployment.lookups
    clients = inventory.deployment.writers
    local = [client for client in clients if location in lookups.client_locations[client.mark]]
    names: list[str] = []
    for client in local or clients:
        names += [name for name in client.names if not is_address(name)]
    if any(select_domain(name, lookups.moving.domains) for name in names):
        return names

    main_domains = {listener.domains[0] for listener in listeners if listener.domains}
    forwarders = lookups.resolvers[location].forwarders
    for domain in main_domains:
        names.append(f"consul.service.{domain}")
        for forwarder in forwarders:
            if forwarder.domain.endswith(f".{domain}"):
                names.append(f"any.{forwarder.domain}")
    return names


def _is_within(name: str, domain: str) -> bool:
    """Return whether a name is a domain or lies below it, ignoring wildcards."""
    name = name.lstrip("*.")
    domain = domain.lstrip("*.")
    return name == domain or name.endswith(f".{domain}")


def is_meant_for_consul(forwarder: Forwarder, listeners: Sequence[DnsListener]) -> bool:
    """Return whether a server is listed for Consul's domain, or has the port of an agent."""
    domains = {"consul"}
    for listener in listeners:
        domains.update(listener.domains)
    if any(_is_within(forwarder.domain, domain) for domain in domains):
        return True

    agent_ports = {listener.port for listener in listeners}
    ports = {DNS_PORT, *agent_ports} - {"53"}
    return forwarder.port in ports and not _is_within(forwarder.domain, "arpa")


def _find_mismatch(
    forwarder: Forwarder, location: str, listeners: Sequence[DnsListener]
) -> Mismatch | None:
    """Return a mismatch if none of the agents that a server may stand for would answer."""
    address = forwarder.address
    is_literal = is_address(address) and forwarder.port.isdecimal()
    if not is_literal or address in _OTHER_RESOLVERS or forwarder.line.mark.gap:
        return None

    if is_local(address) or address == "0.0.0.0":
        agents = [agent for agent in listeners if agent.location == location]
    else:
        agents = [agent for agent in listeners if address in agent.host_addresses]
    if forwarder.port == "53":  # another host may have its own forwarder there
        agents = [agent for agent in agents if agent.location == location or agent.port == "53"]

    return _get_unanimous([_compare(forwarder, agent) for agent in agents])


def _compare(forwarder: Forwarder, agent: DnsListener) -> Mismatch | None:
    """Return all the reasons why an agent would not answer a server's queries, with their fixes."""
    domain, address, port, _ = forwarder
    problems = []
    fixes = []

    if agent.port and int(agent.port) <= 0:
        port = DNS_PORT
        problems.append("has DNS disabled")
        fixes.append(f"ports {{ dns = {port} }} in Consul")
    elif agent.port not in ("", port):
        port = agent.port
        problems.append(f"serves DNS on port {port}")

    if agent.addresses and address not in (*agent.addresses, "0.0.0.0"):
        problems.append(f"listens only on {', '.join(agent.addresses)}")
        extended = " ".join((*agent.addresses, address))
        fixes.append(f'addresses {{ dns = "{extended}" }} in Consul')

    if not _may_serve(agent, domain):
        domain = agent.domains[0]
        problems.append(f"serves only the domain {' or '.join(agent.domains)}")

    if not problems:
        return None

    if (domain, port) != (forwarder.domain, forwarder.port):
        prefix = f"/{domain}/" if domain else ""
        fixes.append(f"server={prefix}{address}#{port}")
    if domain != forwarder.domain:
        fixes.append(f"names that end in .{domain} in the clients")
    return Mismatch(forwarder, problem=" and ".join(problems), instead=", and ".join(fixes))


def _may_serve(agent: DnsListener, domain: str) -> bool:
    if not domain or not agent.domains or is_placeholder(domain):
        return True
    if agent.has_recursors and not _is_within(domain, "consul"):
        return True
    return any(_is_within(domain, own) or _is_within(own, domain) for own in agent.domains)
