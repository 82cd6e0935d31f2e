"""Find the addresses, port and domains on which each Consul agent serves DNS.

``addresses.dns`` overrides ``client_addr``, and flags override files (``build`` in
``agent/config/builder.go``). An agent answers for ``domain`` and ``alt_domain`` (``agent/dns.go``).
"""

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.hosts import is_address
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.consul.agents import (
    AgentFiles,
    group_by_agent,
    last_option,
)
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory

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
        location = locate_file(inventory, config)
        by_location.setdefault(location, []).append(config)

    # Files without a main file beside them apply to all agents.
    shared: AgentFiles = []
    for configs in by_location.values():
        if not _has_main_file(configs):
            shared += configs

    for location, configs in by_location.items():
        for files in group_by_agent(configs):
            if _has_main_file(files):
                yield _read_listener(inventory, location, [*shared, *files])


def _has_main_file(files: AgentFiles) -> bool:
    return any(last_option(files, name) for name in _MAIN_OPTIONS)


def _read_listener(inventory: Inventory, location: str, files: AgentFiles) -> DnsListener:
    bound = _read_option(files, "addresses", "dns") or _read_option(files, "client_addr")
    words = bound.split() or ["127.0.0.1"]
    addresses = tuple(word.strip("[]") for word in words)
    host_addresses = (
        _read_option(files, "bind_addr"),
        _read_option(files, "advertise_addr"),
        *addresses,
        *inventory.machines.words(location),
    )
    listener = DnsListener(location, host_addresses)
    if _has_unread_flags(inventory) or not all(file.is_complete for file in files):
        return listener

    domain = _read_option(files, "domain") or "consul"
    alt_domain = _read_option(files, "alt_domain")
    if not is_placeholder(domain) and not is_placeholder(alt_domain):
        domains = tuple(name.strip(".").lower() for name in (domain, alt_domain) if name)
        has_recursors = bool(last_option(files, "recursors"))
        listener = listener._replace(domains=domains, has_recursors=has_recursors)

    # A container's port may be published under any address and number.
    if any(file.instance and file.instance.is_container for file in files):
        return listener

    port = _read_option(files, "ports", "dns") or DNS_PORT
    is_port_known = port.removeprefix("-").isdecimal()
    is_specific = all(is_address(word) and word not in ("0.0.0.0", "::") for word in addresses)
    return listener._replace(
        addresses=addresses if is_specific else (),
        port=port if is_port_known else "",
    )


def _has_unread_flags(inventory: Inventory) -> bool:
    """Return whether a systemd unit passes options in a variable or with ``-hcl``."""
    for unit in inventory.deployment.units_of("consul"):
        command = unit.root.text("service", "execstart")
        if _UNREAD_FLAGS.search(command):
            return True
    return False


def _read_option(files: AgentFiles, *path: str) -> str:
    """Return an option's value; a placeholder if it depends on the order of two directories."""
    by_directory = {}
    for file in files:
        sections = file.root.each(path[0]) if len(path) > 1 else [file.root]
        lines = [*section.each(path[-1]) for section in sections]
        for line in lines:
            value = _UNKNOWN if line.mark.gap else line.value
            is_flag = ".service" in PurePath(line.mark.source).suffixes
            if is_flag:
                return value  # flags override files
            by_directory[PurePath(file.name).parent] = value

    values = set(by_directory.values())
    if len(values) > 1:
        return _UNKNOWN
    return values.pop() if values else ""
