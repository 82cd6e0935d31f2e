"""Read the name servers in ``resolv.conf`` and in the files of systemd-resolved.

Only the servers and their order are used, and neither program is simulated.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.base.formats.unit_files import read_unit
from sengu.experiments.config_files.base.hosts import host_of
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.dnsmasq.reader import DNSMASQ_FILES, Forwarder
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config

_MAX_NAME_SERVERS: Final = 3
"""``MAXNS``: glibc ignores any further ``nameserver`` line (resolv.conf(5))."""

_RESOLV_CONF_PATH: Final = re.compile(r"(?<!systemd/resolve/)resolv\.conf(?:\.(?:j2|erb|txt))?$")
"""Files of the same format with another name list the upstream servers of a local resolver."""

_NAME_SERVER: Final = re.compile(r"^nameserver[ \t]", re.MULTILINE)
_RESOLVE_SECTION: Final = re.compile(
    r"(?:[ \t\r]*(?:(?:[#;](?!!)|\{[{%#])[^\n]*)?\n)*[ \t]*\[Resolve\]"
)
"""The section after any comments or template tags. A script that writes it does not match."""


def _read_resolv_conf(text: str, name: str) -> Directive:
    lines = []
    for mark, line in numbered_lines(text, name):
        without_comment = re.split("[#;]", line)[0]
        words = without_comment.split()
        if words:
            lines.append(Directive(tuple(words), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


RESOLV_CONF: Final = ConfiguredProgram("resolv.conf", _read_resolv_conf)
RESOLVED_FILES: Final = ConfiguredProgram("systemd-resolved", read_unit)

RESOLVER_FILES: Final = (RESOLV_CONF, RESOLVED_FILES, DNSMASQ_FILES)
"""The programs whose files list the name servers of a host."""


def detect_resolver_file(text: str, name: str) -> ConfiguredProgram | None:
    """Return the program of ``resolv.conf``, or of ``resolved.conf`` and its drop-ins."""
    if _RESOLV_CONF_PATH.search(PurePath(name).as_posix()) and _NAME_SERVER.search(text):
        return RESOLV_CONF
    if _RESOLVE_SECTION.match(text):
        return RESOLVED_FILES
    return None


def list_name_servers(root: Directive, limit: int | None = _MAX_NAME_SERVERS) -> list[Forwarder]:
    """Return the servers of ``resolv.conf`` that glibc asks."""
    lines = [line for line in root.each("nameserver") if line.value]
    return [
        Forwarder(domain="", address=line.words[1], port="53", line=line) for line in lines[:limit]
    ]


def list_resolved_servers(configs: Sequence[Config]) -> list[Forwarder]:
    """Parse each ``ADDRESS:PORT%INTERFACE#NAME`` of one host's ``DNS=`` (resolved.conf(5), 252).

    Their ``domain`` is empty, because all of them get the queries for all of ``Domains=``.
    """
    servers = []
    for word, line in _collect_list(configs, "dns"):
        endpoint = re.split("[%#]", word)[0]
        address = host_of(endpoint)
        port = ""
        if address:
            _, _, after_address = endpoint.partition(address)
            port = after_address.lstrip("]:")
        servers.append(Forwarder(domain="", address=address, port=port or "53", line=line))
    return servers


def list_resolved_domains(configs: Sequence[Config]) -> list[str]:
    """Return the routing and search domains of one host's systemd-resolved."""
    return [word.strip("~.").lower() for word, _ in _collect_list(configs, "domains")]


def _collect_list(configs: Sequence[Config], option: str) -> list[tuple[str, Directive]]:
    """Return the words of a list option. Each line adds to the list, but an empty one clears it.

    Source: ``config_parse_dns_servers`` in systemd's ``src/resolve/resolved-conf.c``.
    """
    entries: list[tuple[str, Directive]] = []
    for config in _order_files(configs):
        for section in config.root.each("resolve"):
            for line in section.each(option):
                if not line.value:
                    entries.clear()
                entries += ((word, line) for word in line.value.split())
    return entries


def _order_files(configs: Sequence[Config]) -> Iterator[Config]:
    """Yield the main file, then drop-ins by name; ``/etc`` masks ``/usr`` (resolved.conf(5))."""
    drop_ins: dict[str, Config] = {}
    etc_last = sorted(configs, key=lambda config: "etc" in PurePath(config.name).parts)
    for config in etc_last:
        path = PurePath(config.name)
        if path.parent.suffix != ".d":
            yield config
        elif ".conf" in path.suffixes and path.suffix in (".conf", ".j2", ".erb"):
            drop_ins[path.name] = config

    for name in sorted(drop_ins):
        yield drop_ins[name]
