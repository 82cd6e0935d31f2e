"""Group Consul's files by datacenter, since the servers of each form a cluster of their own."""

from collections.abc import Sequence
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.hosts import host_of, is_address, is_local, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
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
    Agents that join each other are meant as one cluster, whatever they call it.
    """
    agents = group_by_agent(configs)
    stated = [(config, _find_datacenter(config, agents)) for config in configs]
    unknown = [config for config, name in stated if not name]

    own: dict[str, list[Config]] = {}
    if len({name for _, name in stated if name}) > 1:
        for cluster in _group_by_joins(_list_named_agents(stated, agents)):
            files = [*agent.files for agent in cluster]
            own.setdefault(_choose_name(cluster), []).extend(files)
    if len(own) < 2:
        return {"": list(configs)}

    def rank(name: str) -> tuple[int, int, str]:
        return -len(list(registrations(own[name]))), -len(own[name]), name

    first, *others = sorted(own, key=rank)
    shared = [config for config in unknown if not _names_a_machine(config)]
    groups = {first: own[first] + unknown} | {name: own[name] + shared for name in others}
    return {name: [file for file in configs if file in files] for name, files in groups.items()}


class _Agent(NamedTuple):
    """An agent whose datacenter is known, with its own addresses and those that it joins."""

    files: AgentFiles
    datacenter: str
    aliases: set[str]
    joined: set[str]


def _list_named_agents(
    stated: Sequence[tuple[Config, str]], agents: Sequence[AgentFiles]
) -> list[_Agent]:
    """Return the agents with a datacenter. A file that belongs to no single agent is one itself."""
    named = [(config, name) for config, name in stated if name]

    result: list[_Agent] = []
    for config, name in named:
        if any(config in agent.files for agent in result):
            continue

        readers = [files for files in agents if config in files]
        is_one_agent = len(readers) == 1 and read_datacenter(readers[0]) == name
        files = [file for file, _ in named if file in readers[0]] if is_one_agent else [config]
        result.append(_Agent(files, name, _list_aliases(files), _list_joined(files)))
    return result


def _group_by_joins(agents: Sequence[_Agent]) -> list[list[_Agent]]:
    """Return the groups of agents that are connected by their LAN joins."""
    clusters: list[list[_Agent]] = []
    for agent in agents:
        linked = [
            cluster
            for cluster in clusters
            if any(
                _joins(agent, other, agents) or _joins(other, agent, agents) for other in cluster
            )
        ]
        clusters = [cluster for cluster in clusters if cluster not in linked]
        clusters.append([*chain.from_iterable(linked), agent])
    return clusters


def _joins(agent: _Agent, other: _Agent, agents: Sequence[_Agent]) -> bool:
    """Return whether an agent joins another, or an address without a file that the other joins."""
    for host in agent.joined & (other.aliases | other.joined):
        if is_local(host) or is_placeholder(host):
            continue

        # Separate networks may reuse an address or a name, each within its own datacenter.
        owners = {each.datacenter for each in agents if host in each.aliases}
        if host in other.aliases:
            if other.datacenter == agent.datacenter or agent.datacenter not in owners:
                return True
        elif not owners and is_address(host):
            return True
    return False


def _choose_name(cluster: Sequence[_Agent]) -> str:
    """Return the datacenter that most servers of a cluster name, or else most of its agents."""

    def rank(name: str) -> tuple[int, int, str]:
        members = [agent for agent in cluster if agent.datacenter == name]
        servers = sum(is_enabled(last_option(agent.files, "server")) for agent in members)
        return -servers, -len(members), name

    return min({agent.datacenter for agent in cluster}, key=rank)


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
    return _list_joined(files) | _list_aliases(files)


def _list_aliases(files: AgentFiles) -> set[str]:
    hosts: set[str] = set()
    for file in files:
        aliases = next(own_aliases(file))
        hosts.update(aliases.addresses, aliases.names, file.hosts)
    return hosts


def _names_a_machine(config: Config) -> bool:
    aliases = next(own_aliases(config))
    return bool(aliases.addresses or aliases.names)
