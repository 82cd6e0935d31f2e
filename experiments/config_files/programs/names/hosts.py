"""Read hosts files, and distinguish the names of machines from names that follow a failover."""

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.formats.lines import read_hosts
from sengu.experiments.config_files.base.hosts import HostAliases, dns_name, host_aliases
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES, CONSUL_SCRIPTS
from sengu.experiments.config_files.programs.consul_template.reader import (
    CONSUL_TEMPLATE_FILES,
    HOSTS_TEMPLATES,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

HOSTS: Final = ConfiguredProgram("/etc/hosts", read_hosts)
"""The hosts file. It has no signature word, so it is detected by the format of its lines."""

_TEMPLATE_FLAG: Final = re.compile(r""" --?template[= ]+["']?[^:\s]+:([^:\s"']+)""")


class MovingNames:
    """The names that should follow a failover: Consul's services, and what hooks publish.

    Attributes:
        domains: the domains of Consul.
        nodes: the nodes that hooks register, and the names that templates give to keys.
    """

    def __init__(self, deployment: Deployment) -> None:
        domains = {"consul"}
        for config in deployment.of(CONSUL_FILES):
            domains.add(dns_name(config.root.text("domain")))
            domains.add(dns_name(config.root.text("alt_domain")))
        self.domains = sorted(domains - {""})
        self.nodes = sorted({dns_name(node) for node in _list_published_nodes(deployment)})

        suffix = "|".join(re.escape(domain) for domain in self.domains)
        self._pattern = re.compile(rf"([\w.-]+)\.(service|query|node)(?:\.[\w-]+)?\.(?:{suffix})")

    def __contains__(self, name: str) -> bool:
        match = self._pattern.fullmatch(name)
        if match is None:
            return name in self.nodes

        label, kind = match.groups()
        return kind != "node" or label in self.nodes

    def service_of(self, name: str) -> str:
        """Return the Consul service in a name; empty for any other name."""
        match = self._pattern.fullmatch(name)
        if match is None:
            return ""

        labels, kind = match.groups()
        _tag, _, service = labels.rpartition(".")
        return service if kind == "service" else ""


def _list_published_nodes(deployment: Deployment) -> Iterator[str]:
    for template in deployment.of(HOSTS_TEMPLATES):
        for line in template.root.each("key"):
            yield line.value

    for script in deployment.of(CONSUL_SCRIPTS):
        if _is_hook(deployment, script):
            for line in script.root.each("register"):
                yield line.value


def _is_hook(deployment: Deployment, script: Config) -> bool:
    """Return whether the configuration of a simulated program mentions a script."""
    name = PurePath(script.name).name
    for config in deployment.configs:
        if config.program.block and any(name in line.value for line in config.root.everywhere()):
            return True
    return False


def list_generators(deployment: Deployment, hosts_file: Config) -> list[Config]:
    """Return the files of consul-template, on any host, that write a hosts file of this path.

    If no file states a destination, a template is matched by its name, as in ``hosts.ctmpl``.
    """
    destinations = list(_list_destinations(deployment))
    if destinations:
        return [config for config, path in destinations if _is_copy_of(hosts_file.name, path)]

    name = PurePath(hosts_file.name).name
    return [file for file in deployment.of(HOSTS_TEMPLATES) if PurePath(file.name).stem == name]


def _list_destinations(deployment: Deployment) -> Iterator[tuple[Config, str]]:
    for config in deployment.of(CONSUL_TEMPLATE_FILES):
        for template in config.root.each("template"):
            yield config, template.text("destination")

    for unit in deployment.units_of("consul-template"):
        command = unit.root.text("service", "execstart")
        for path in _TEMPLATE_FLAG.findall(command):
            yield unit, path


def _is_copy_of(file: str, destination: str) -> bool:
    """Return whether a file has the name of a destination, and its whole path if it is in etc."""
    path = PurePath(file)
    if path.parts[-2:] == ("etc", "hosts"):
        return destination.endswith("/etc/hosts")
    return path.name.removesuffix(".txt") == PurePath(destination).name


def list_machine_aliases(deployment: Deployment) -> Iterator[HostAliases]:
    """Yield the aliases in all hosts files, without the names that only point to a machine now."""
    for config in deployment.of(HOSTS):
        moving = MovingNames(deployment)
        generated: set[str] = set()
        if list_generators(deployment, config):
            generated = {*client.names for client in deployment.writers}

        for line in config.root.inside:
            address, *names = line.words
            names = [name for name in names if dns_name(name) not in moving]
            names = [name for name in names if dns_name(name) not in generated]
            yield host_aliases((address, *names))
