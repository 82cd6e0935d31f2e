"""Compare the upstream servers of dnsmasq with what the Consul agents serve.

A domain fails only if all its servers do, because dnsmasq tries each of them. A server that cannot
be matched to an agent's files is assumed to work.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.hosts import host_of, is_address, is_local
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.consul.config_listeners import DNS_PORT, DnsListener, list_listeners, locate_file
from sengu.models.dnsmasq.config import DNSMASQ_FILES, Forwarder, list_forwarders

if TYPE_CHECKING:
    from sengu.models.assembly.configs.inventory import Inventory

_OTHER_RESOLVERS: Final = ("127.0.0.53", "127.0.0.11")
"""The addresses of systemd-resolved and of Docker's resolver, which may forward to Consul."""


class Mismatch(NamedTuple):
    """A server of dnsmasq, what Consul does instead of answering there, and the fix."""

    forwarder: Forwarder
    problem: str
    instead: str


def find_mismatches(inventory: Inventory) -> Iterator[Mismatch]:
    """Yield a mismatch for each dnsmasq that cannot resolve Consul's names."""
    by_location: dict[str, list[Forwarder]] = {}
    for config in inventory.deployment.of(DNSMASQ_FILES):
        forwarders = by_location.setdefault(locate_file(inventory, config), [])
        forwarders += list_forwarders(config.root)
    listeners = [*list_listeners(inventory)] if by_location else []
    for location, forwarders in by_location.items():
        by_domain: dict[str, list[Mismatch | None]] = {}
        for forwarder in forwarders:
            if _is_meant_for_consul(forwarder, listeners):
                results = by_domain.setdefault(forwarder.domain, [])
                results.append(_find_mismatch(forwarder, location, listeners))
        failing = [results[0] for results in by_domain.values() if results[0] and all(results)]
        if len(failing) < len(by_domain):  # a leftover line is harmless beside one that works
            failing = [miss for miss in failing if _is_looked_up(inventory, miss.forwarder.domain)]
        yield from failing[:1]


def _is_within(name: str, domain: str) -> bool:
    return f".{name}".endswith(f".{domain}")


def _is_looked_up(inventory: Inventory, domain: str) -> bool:
    clients = (
        client for store in inventory.deployment.listening for client in inventory.writers(store)
    )
    return any(_is_within(host_of(host), domain) for client in clients for host in client.hosts)


def _is_meant_for_consul(forwarder: Forwarder, listeners: Sequence[DnsListener]) -> bool:
    domains = {"consul"}.union(*(listener.domains for listener in listeners))
    if any(_is_within(forwarder.domain, domain) for domain in domains):
        return True
    ports = {DNS_PORT, *(listener.port for listener in listeners)} - {"53"}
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
    results = [_compare(forwarder, agent) for agent in agents]
    return results[0] if results and all(results) else None


def _compare(forwarder: Forwarder, agent: DnsListener) -> Mismatch | None:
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
        fixes.append(f'addresses {{ dns = "{" ".join(agent.addresses)} {address}" }} in Consul')
    if not _may_serve(agent, domain):
        domain = agent.domains[0]
        problems.append(f"serves only the domain {' or '.join(agent.domains)}")
    if (domain, port) != (forwarder.domain, forwarder.port):
        prefix = f"/{domain}/" if domain else ""
        fixes.append(f"server={prefix}{address}#{port}")
    if domain != forwarder.domain:
        fixes.append(f"names that end in .{domain} in the clients")
    return Mismatch(forwarder, " and ".join(problems), ", and ".join(fixes)) if problems else None


def _may_serve(agent: DnsListener, domain: str) -> bool:
    if not domain or not agent.domains or is_placeholder(domain):
        return True
    if agent.has_recursors and not _is_within(domain, "consul"):
        return True
    return any(_is_within(domain, own) or _is_within(own, domain) for own in agent.domains)
