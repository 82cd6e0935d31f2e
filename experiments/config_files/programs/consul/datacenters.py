"""Group Consul's files by datacenter, since the servers of each form a cluster of their own."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.hosts import host_of, own_aliases
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.consul.agents import (
    AgentFiles,
    group_by_agent,
    last_option,
)
from sengu.experiments.config_files.programs.consul.services import registrations

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config


def read_datacenter(files: AgentFiles) -> str:
    """Return an agent's datacenter, by default dc1; empty if it is unknown."""
    names = set()
    for file in files:
        if line := file.root.last("datacenter"):
            names.add(line.value.lower() if file.is_certain(line) else "")

    if not names:
        return "dc1" if all(file.is_complete for file in files) else ""
    # Files that belong to no known agent are given to all, and may contradict each other.
    return names.pop() if len(names) == 1 else ""


def group_by_datacenter(configs: Sequence[Config]) -> dict[str, list[Config]]:
    """Return the files of each datacenter, starting with the one that has the most services.

    An agent whose datacenter is unknown counts for the first one. Shared files count for all.
    """
    agents = group_by_agent(configs)
    own: dict[str, list[Config]] = {}
    unknown = []
    for config in configs:
        if name := _find_datacenter(config, agents):
            own.setdefault(name, []).append(config)
        else:
            unknown.append(config)
    if len(own) < 2:
        return {"": list(configs)}

    def rank(name: str) -> tuple[int, int, str]:
        return -len(list(registrations(own[name]))), -len(own[name]), name

    first, *others = sorted(own, key=rank)
    shared = [config for config in unknown if not _names_a_machine(config)]
    groups = {first: own[first] + unknown} | {name: own[name] + shared for name in others}
    return {name: [file for file in configs if file in files] for name, files in groups.items()}


def _find_datacenter(config: Config, agents: Sequence[AgentFiles]) -> str:
    """Return the datacenter of the agents that read a file; empty if that is unknown."""
    if config.root.last("datacenter"):
        return read_datacenter([config])

    readers = [files for files in agents if config in files]
    if not all(_has_own_datacenter(files, agents) for files in readers):
        return ""
    names = {read_datacenter(files) for files in readers}
    return names.pop() if len(names) == 1 else ""


def _has_own_datacenter(files: AgentFiles, agents: Sequence[AgentFiles]) -> bool:
    """Return whether an agent names its datacenter, or is a server apart from those that do."""
    if last_option(files, "datacenter"):
        return True

    named = [other for other in agents if last_option(other, "datacenter")]
    joined = _list_joined(files)
    is_apart = bool(joined) and all(joined.isdisjoint(_list_hosts(other)) for other in named)
    return is_apart and is_enabled(last_option(files, "server"))


def _list_joined(files: AgentFiles) -> set[str]:
    options = ("retry_join", "start_join")
    lines = (line for file in files for option in options for line in file.root.each(option))
    return {host_of(line.value) for line in lines}


def _list_hosts(files: AgentFiles) -> set[str]:
    """Return an agent's own names and addresses, and those that it joins."""
    hosts = _list_joined(files)
    for file in files:
        aliases = next(own_aliases(file))
        hosts.update(aliases.addresses, aliases.names)
    return hosts


def _names_a_machine(config: Config) -> bool:
    aliases = next(own_aliases(config))
    return bool(aliases.addresses or aliases.names)
