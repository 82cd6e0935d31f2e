"""Group Consul's files by agent, and find the agents that answer DNS queries.

``dns_config`` is not shared within a cluster: the agent that receives a query applies its own
(``agent/dns.go``). Programs are assumed to ask the agent on their own host.
"""

from collections.abc import Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.consul.services import registrations

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config

AgentFiles = list["Config"]


def answering_agents(configs: Sequence[Config]) -> list[AgentFiles]:
    """Return the files of the agents beside the applications, or else of the nearest substitute.

    These are the client agents, without those of Redis servers if any others are known. Servers
    count only if there is no client agent.
    """
    agents = group_by_agent(configs)
    clients = [files for files in agents if not is_enabled(last_option(files, "server"))]
    beside_applications = [files for files in clients if not _has_role_check(files)]
    return beside_applications or clients or agents


def ignores_warnings(configs: Sequence[Config]) -> bool:
    """Return whether each agent that answers DNS queries has ``only_passing``."""
    agents = answering_agents(configs)
    return all(is_enabled(last_option(files, "dns_config", "only_passing")) for files in agents)


def _has_role_check(files: AgentFiles) -> bool:
    return any(registration.find_role_check() for registration in registrations(files))


def last_option(files: AgentFiles, *path: str) -> Directive | None:
    """Return the line that sets an option of an agent; later files override earlier ones."""
    for config in reversed(files):
        line = config.root.at(*path)
        if line:
            return line
    return None


def group_by_agent(configs: Sequence[Config]) -> list[AgentFiles]:
    """Return the files of each agent.

    An agent is a declared host, or a file with ``node_name`` (failing that, ``data_dir``). Other
    files belong to the agents in whose directory they are, or else to all agents.
    """
    agents = []
    declared_hosts = dict.fromkeys(config.hosts for config in configs if config.hosts)
    for hosts in declared_hosts:
        agents.append([config for config in configs if config.hosts == hosts])

    unplaced = [config for config in configs if not config.hosts]
    main_files = _find_main_files(unplaced)
    agents += [[config] for config in main_files]
    if not agents:
        return [list(configs)]

    for config in unplaced:
        if config in main_files:
            continue
        nearby_agents = [files for files in agents if _is_beside(config, files[0])]
        for files in nearby_agents or agents:
            files.append(config)

    # Restore the order of the files, because later ones override earlier ones.
    return [[config for config in configs if config in files] for files in agents]


def _find_main_files(configs: Sequence[Config]) -> list[Config]:
    """Return the files with ``node_name``, and those with ``data_dir`` in unrelated directories."""
    named = [config for config in configs if config.root.last("node_name")]

    unnamed = []
    for config in configs:
        if not config.root.last("data_dir"):
            continue
        if not any(_is_beside(config, other) or _is_beside(other, config) for other in named):
            unnamed.append(config)
    return named + unnamed


def _is_beside(config: Config, main: Config) -> bool:
    """Return whether ``config`` is in the directory of ``main``, or below it."""
    directory = PurePath(main.name).parent
    return PurePath(config.name).is_relative_to(directory)
