"""Find the addresses, port and domains on which each Consul agent serves DNS.

``addresses.dns`` overrides ``client_addr``, and flags override files (``build`` in
``agent/config/builder.go``). An agent answers for ``domain`` and ``alt_domain`` (``agent/dns.go``).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.hosts import is_address
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.consul.config.agents import AgentFiles, group_by_agent, last_option
from sengu.models.consul.config.reader import CONSUL_FILES

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.inventory import Inventory

DNS_PORT: Final = "8600"

_UNKNOWN: Final = "${unknown}"
_MAIN_OPTIONS: Final = ("node_name", "data_dir", "server", "retry_join", "bind_addr")
_UNREAD_FLAGS: Final = re.compile(r" (?:\$|--?hcl\b)")
_PROGRAM_DIRECTORY: Final = re.compile(
    r".*\.d|consul|consul-template|dnsmasq|NetworkManager|systemd|system|etc|opt|usr|local|lib"
    r"|conf|configs?|files|templates"
)
"""Heuristic: the directories that separate the files of one host, rather than two hosts."""


class DnsListener(NamedTuple):
    """The DNS server of an agent. Whatever the files leave open is empty.

    Attributes:
        location: the result of `locate_file` for the agent.
        host_addresses: the known addresses of its host.
        addresses: those on which it listens; also empty if it listens on all.
        has_recursors: whether it forwards the names of other domains.
    """

    location: str
    host_addresses: tuple[str, ...]
    addresses: tuple[str, ...] = ()
    port: str = ""
    domains: tuple[str, ...] = ()
    has_recursors: bool = False


def locate_file(inventory: Inventory, config: Config) -> str:
    """Return a key that the files of one host share: its name, or else their directory."""
    if host := inventory.find_host_for_file(config):
        return host
    directory = PurePath(config.name).parent
    while _PROGRAM_DIRECTORY.fullmatch(directory.name):
        directory = directory.parent
    return str(directory)


def list_listeners(inventory: Inventory) -> Iterator[DnsListener]:
    """Yield the listener of each agent whose main file was provided."""
    by_location: dict[str, AgentFiles] = {}
    for config in inventory.deployment.of(CONSUL_FILES):
        by_location.setdefault(locate_file(inventory, config), []).append(config)
    shared = [file for files in by_location.values() if not _has_main_file(files) for file in files]
    for location, configs in by_location.items():
        for files in filter(_has_main_file, group_by_agent(configs)):
            yield _read_listener(inventory, location, [*shared, *files])


def _has_main_file(files: AgentFiles) -> bool:
    return any(last_option(files, name) for name in _MAIN_OPTIONS)


def _read_listener(inventory: Inventory, location: str, files: AgentFiles) -> DnsListener:
    bound = _read_option(files, "addresses", "dns") or _read_option(files, "client_addr")
    addresses = tuple(word.strip("[]") for word in bound.split() or ["127.0.0.1"])
    own = (_read_option(files, name) for name in ("bind_addr", "advertise_addr"))
    listener = DnsListener(location, (*own, *addresses, *inventory.machines.words(location)))
    commands = (
        unit.root.text("service", "execstart") for unit in inventory.deployment.units_of("consul")
    )
    if any(map(_UNREAD_FLAGS.search, commands)) or not all(file.is_complete for file in files):
        return listener
    names = _read_option(files, "domain") or "consul", _read_option(files, "alt_domain")
    if not any(map(is_placeholder, names)):
        domains = tuple(name.strip(".").lower() for name in names if name)
        listener = listener._replace(
            domains=domains, has_recursors=bool(last_option(files, "recursors"))
        )
    if any(file.instance and file.instance.is_container for file in files):
        return listener  # its port may be published under any address and number
    port = _read_option(files, "ports", "dns") or DNS_PORT
    is_specific = all(is_address(word) and word not in ("0.0.0.0", "::") for word in addresses)
    return listener._replace(
        addresses=addresses if is_specific else (),
        port=port if port.removeprefix("-").isdecimal() else "",
    )


def _read_option(files: AgentFiles, *path: str) -> str:
    """Return an option's value; a placeholder if it depends on the order of two directories."""
    by_directory = {}
    for file in files:
        sections = file.root.each(path[0]) if path[1:] else [file.root]
        for line in (line for section in sections for line in section.each(path[-1])):
            value = _UNKNOWN if line.mark.gap else line.value
            if ".service" in PurePath(line.mark.source).suffixes:
                return value
            by_directory[PurePath(file.name).parent] = value
    values = {*by_directory.values()}
    return _UNKNOWN if len(values) > 1 else "".join(values)
