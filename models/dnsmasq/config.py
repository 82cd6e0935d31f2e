"""Detect and parse ``dnsmasq.conf``."""

from __future__ import annotations

import re
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.lines import read_lines
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.programs import ConfiguredProgram

_ASSIGNMENT: Final = re.compile(r"^([ \t]*[\w-]+)[ \t]*=", re.MULTILINE)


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
