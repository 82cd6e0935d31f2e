"""Decide whether an address in a host's files is that host itself, or certainly another one."""

import re
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.hosts import (
    HostAliases,
    is_address,
    is_generic_host,
    own_aliases,
)
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.consul.listeners import list_listeners, locate_file
from sengu.experiments.config_files.programs.dnsmasq.reader import DNSMASQ_FILES
from sengu.models.base.spec.sourced import as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory

_HOST_INTERNAL: Final = re.compile(r"169\.254\.[\d.]+|172\.17\.0\.1|host\.docker\.internal")
"""Heuristic: where containers reach their host's agent, on a dummy interface or Docker's bridge."""


def _get_written_to(config: Config) -> tuple[str, ...]:
    return config.instance.written_to if config.instance else ()


class Locality:
    """The hosts behind addresses. A *location* is a result of `locate_file`.

    Attributes:
        listeners: the DNS listeners of Consul's agents.
        ansible_hosts: the locations to which Ansible writes such files.
        hosts: the locations that are single hosts. The files at any other may be shared.
    """

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self.listeners = list(list_listeners(inventory))

        self._files: dict[str, list[Config]] = {}
        self.ansible_hosts: set[str] = set()
        for config in inventory.deployment.configs:
            location = self.locate_file(config)
            self._files.setdefault(location, []).append(config)
            if _get_written_to(config):
                self.ansible_hosts.add(location)

        machines = filter(self._is_machine, self._files)
        self.hosts = {*inventory.deployment.lookups.hosts, *self.ansible_hosts, *machines}

        self._aliases = {location: self._list_aliases(location) for location in self._files}
        self._crowded = {
            location for location in self._files if self._has_several_machines(location)
        }
        groups = inventory.groups_of("consul")
        self._consul_servers = {*group.hosts for group in groups}

    def locate_file(self, config: Config) -> str:
        """Return the location of a file, which for Ansible is the host that gets it."""
        if names := _get_written_to(config):
            return self._inventory.machine(HostAliases(names))
        return locate_file(self._inventory, config)

    def get_files(self, location: str, program: ConfiguredProgram) -> list[Config]:
        """Return a program's files at a location."""
        return [config for config in self._files.get(location, ()) if config.program is program]

    def list_locations(self, *programs: ConfiguredProgram) -> list[str]:
        """Return the locations that have a file of any of these programs."""
        return [
            location
            for location, configs in self._files.items()
            if any(config.program in programs for config in configs)
        ]

    def _is_machine(self, location: str) -> bool:
        """Return whether a location is the name of a machine, rather than a directory."""
        return bool(self._inventory.machine(HostAliases((), (location,))))

    def _has_several_machines(self, location: str) -> bool:
        """Return whether a directory has one program's files for different addresses."""
        if location in self.hosts:
            return False

        addresses: dict[ConfiguredProgram, set[str]] = {}
        for config in self._files[location]:
            for own in own_aliases(config):
                addresses.setdefault(config.program, set()).update(own.addresses[:1])
        return any(len(distinct) > 1 for distinct in addresses.values())

    def _list_aliases(self, location: str) -> set[str]:
        """Return the names and addresses that the files at a location give their own host."""
        aliases = {location}
        for config in self._files[location]:
            aliases.update(_get_written_to(config))
            for own in own_aliases(config):
                aliases.update(own.addresses, own.names)
            if config.program is DNSMASQ_FILES:
                for line in config.root.each("listen-address"):
                    aliases.update(line.value.split(","))

        for listener in self.listeners:
            if listener.location == location:
                aliases.update(listener.host_addresses)

        words: set[str] = set()
        for alias in aliases:
            if not is_generic_host(alias):
                words.update(self._inventory.machines.words(alias))
        return words

    def is_own(self, location: str, address: str) -> bool:
        """Return whether an address or a name belongs to the host at a location."""
        if is_generic_host(address) or _HOST_INTERNAL.fullmatch(address):
            return True
        return location not in self._crowded and self._has_files_of(location, address)

    def _has_files_of(self, location: str, address: str) -> bool:
        aliases = self._aliases.get(location, {location})
        return not aliases.isdisjoint(self._inventory.machines.words(address))

    def locate(self, location: str, address: str) -> str:
        """Return the location of the files of the host at an address; empty if it has none."""
        if self.is_own(location, address):
            return location

        for candidate in (location, *self._files):
            if self._has_files_of(candidate, address):
                return candidate
        return ""

    def runs_agent(self, location: str, address: str) -> bool:
        """Return whether the host at an address is known to run a Consul agent."""
        target = self.locate(location, address)
        has_files = any(listener.location == target for listener in self.listeners)
        return has_files or self._name(address) in self._consul_servers

    def find_other_host(self, location: str, address: str) -> str:
        """Return the host at an address, if it is certainly not the host at ``location``.

        An address that belongs to no known host may be a virtual IP, a load balancer or a further
        interface, so the result is then empty.
        """
        host = self._name(address)
        target = self.locate(location, address)
        if target == location:
            return ""
        if not target and (host not in self._inventory.hosts or self._may_be_any_server(location)):
            return ""

        # Containers may share a machine, as a sidecar does; several Consul servers should not.
        instances = (config.instance for config in self._files.get(target, ()))
        is_container = any(instance and instance.is_container for instance in instances)
        is_one_of_several_servers = self._consul_servers > {host}
        if is_container and not is_one_of_several_servers:
            return ""
        return host

    def _name(self, address: str) -> str:
        machine = self._inventory.machine(HostAliases((address,)))
        return as_name(machine or address)

    def _may_be_any_server(self, location: str) -> bool:
        """Return whether a location has the files of a server whose address is unknown."""
        if any(is_address(alias) for alias in self._aliases.get(location, ())):
            return False
        return any(_is_server_file(config) for config in self._files.get(location, ()))


def _is_server_file(config: Config) -> bool:
    """Return whether a file configures a data store, its manager or a Consul server."""
    if config.program.store or config.program.manages:
        return True
    return config.program.block == "consul" and is_enabled(config.root.last("server"))
