"""Detect and parse ``dnsmasq.conf``."""

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import read_lines
from sengu.experiments.config_files.base.hosts import dns_name, is_address
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram

_ASSIGNMENT: Final = re.compile(r"^([ \t]*[\w-]+)[ \t]*=", re.MULTILINE)


class Forwarder(NamedTuple):
    """An upstream server for one domain, or for all names if ``domain`` is empty.

    ``address`` is empty if the domain is never forwarded, and ``#`` for the standard servers.
    """

    domain: str
    address: str
    port: str
    line: Directive


class Record(NamedTuple):
    """A fixed address for a name, or for a whole domain."""

    name: str
    address: str
    line: Directive


def list_forwarders(root: Directive) -> Iterator[Forwarder]:
    """Parse each ``server=/DOMAIN/.../ADDRESS#PORT@SOURCE`` (dnsmasq(8) of 2.90, ``--server``)."""
    for line in root.inside:
        option = line.words[0]
        if option not in ("server", "local", "address") or not line.value:
            continue

        domains, target = _split_domains(line)
        is_fixed_address = option == "address" and target
        if is_fixed_address:
            continue

        endpoint, _, _source = target.partition("@")
        address, _, port = endpoint.partition("#")
        for domain in domains:
            yield Forwarder(domain, address or target, port or "53", line)


def list_domain_addresses(root: Directive) -> Iterator[Record]:
    """Parse each ``address=/DOMAIN/.../ADDRESS`` (dnsmasq(8) of 2.90, ``--address``)."""
    for line in root.each("address"):
        domains, address = _split_domains(line)
        if not address:
            continue

        if address == "#":
            address = "0.0.0.0"
        for domain in domains:
            yield Record(domain, address, line)


def list_host_records(root: Directive) -> Iterator[Record]:
    """Parse each ``host-record=NAME,...,IPV4,IPV6,TTL``, and keep its first address."""
    for line in root.each("host-record"):
        text, _, _comment = "".join(line.words[1:]).partition("#")
        words = [word for word in text.split(",") if word and not word.isdecimal()]
        addresses = [word for word in words[1:] if is_address(word) or is_placeholder(word)]
        if not addresses:
            continue

        for name in words:
            if name not in addresses:
                yield Record(dns_name(name), addresses[0], line)


def _split_domains(line: Directive) -> tuple[list[str], str]:
    """Split ``/DOMAIN/.../TARGET``; the empty domain stands for all names."""
    value = line.words[1] if len(line.words) > 1 else ""
    *domains, target = value.split("/")
    if not domains:
        return [""], target
    return [domain.strip(".#").lower() for domain in domains[1:] if domain], target


def select_domain(name: str, domains: Iterable[str]) -> str | None:
    """Return the most specific domain that matches a name. After ``*``, a part of a label does."""

    def matches(domain: str) -> bool:
        suffix = domain[1:] if domain.startswith("*") else f".{domain}"
        return domain in ("", name) or name.endswith(suffix)

    def rank(domain: str) -> tuple[int, bool]:
        is_exact = not domain.startswith("*")
        return len(domain.removeprefix("*")), is_exact

    return max(filter(matches, domains), key=rank, default=None)


def _read(text: str, name: str) -> Directive:
    """Parse one ``option=value`` per line (dnsmasq(8), "CONFIG FILE")."""
    return read_lines(_ASSIGNMENT.sub(r"\1 ", text), name, is_strict=False)


DNSMASQ_FILES: Final = ConfiguredProgram(
    "dnsmasq",
    _read,
    re.compile(
        r"^[ \t]*(no-hosts|addn-hosts|hostsdir|no-resolv|resolv-file|no-poll|strict-order"
        r"|all-servers|domain-needed|bogus-priv|cache-size|local-ttl|neg-ttl|max-ttl|no-negcache"
        r"|bind-interfaces|bind-dynamic|expand-hosts|listen-address|no-dhcp-interface|dhcp-range)"
        r"[ \t]*(?==|$)|^[ \t]*((?:rev-)?server)(?==/|=\d+\.\d| *= */[\w.-]+/\d+\.\d)"
        r"|^[ \t]*(host-record|min-cache-ttl)[ \t]*="
        r"|^[ \t]*(address)[ \t]*=[ \t]*(?:/[\w.*#-]+)+/(?=[\d$#{:]|[ \t]*$)",
        re.MULTILINE,
    ),
    started_as=("dnsmasq",),
    known_options=KnownOptions("programs/dnsmasq"),
)
