"""Detect and parse ``dnsmasq.conf``."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.lines import read_lines
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.programs import ConfiguredProgram

_ASSIGNMENT: Final = re.compile(r"^([ \t]*[\w-]+)[ \t]*=", re.MULTILINE)


class Forwarder(NamedTuple):
    """An upstream server for one domain, or for all names if ``domain`` is empty."""

    domain: str
    address: str
    port: str
    line: Directive


def list_forwarders(root: Directive) -> Iterator[Forwarder]:
    """Parse each ``server=/DOMAIN/.../ADDRESS#PORT@SOURCE`` (dnsmasq(8) of 2.90, ``--server``)."""
    for line in root.inside:
        if line.words[0] not in ("server", "local") or not line.value:
            continue
        *domains, target = line.words[1].split("/")
        address, _, port = target.partition("@")[0].partition("#")
        if address:
            for domain in domains[1:] or [""]:
                yield Forwarder(domain.strip("*.#").lower(), address, port or "53", line)


def _read(text: str, name: str) -> Directive:
    """Parse one ``option=value`` per line (dnsmasq(8), "CONFIG FILE")."""
    return read_lines(_ASSIGNMENT.sub(r"\1 ", text), name)


DNSMASQ_FILES: Final = ConfiguredProgram(
    "dnsmasq",
    _read,
    re.compile(
        r"^[ \t]*(no-hosts|addn-hosts|hostsdir|no-resolv|resolv-file|no-poll|strict-order"
        r"|all-servers|domain-needed|bogus-priv|cache-size|local-ttl|neg-ttl|max-ttl|no-negcache"
        r"|bind-interfaces|bind-dynamic|expand-hosts|listen-address|no-dhcp-interface|dhcp-range)"
        r"[ \t]*(?==|$)|^[ \t]*((?:rev-)?server)=(?=/|\d+\.\d)",
        re.MULTILINE,
    ),
    started_as=("dnsmasq",),
    known_options=KnownOptions("dnsmasq"),
)
