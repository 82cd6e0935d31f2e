"""Group Consul's files by agent, and find the agents that answer DNS queries.

``dns_config`` is not shared within a cluster: the agent that receives a query applies its own
(``agent/dns.go``). Programs are assumed to ask the agent on their own host.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.values import is_enabled
from sengu.models.consul.config.services import registrations

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config

AgentFiles = list["Config"]


def answering_agents(configs: Sequence[Config]) -> list[AgentFiles]:
    """Return the files of the agents beside the applications, or else of the nearest substitute.

    These are the client agents, without those of Redis servers if any others are known. Servers
    count only if there is no client agent.
    """
    agents = group_by_agent(configs)
    clients = [files for files in agents if not is_enabled(last_option(files, "server"))]
    beside_applications = [
        files for files in clients if not any(r.find_role_check() for r in registrations(files))
    ]
    return beside_applications or clients or agents


def last_option(files: AgentFiles, *path: str) -> Directive | None:
    """Return the line that sets an option of an agent; later files override earlier ones."""
    return next(filter(None, (config.root.at(*path) for config in reversed(files))), None)


def group_by_agent(configs: Sequence[Config]) -> list[AgentFiles]:
    """Return the files of each agent.

    An agent is a declared host, or a file with ``node_name`` (failing that, ``data_dir``). Other
    files belong to the agents in whose directory they are, or else to all agents.
    """
    unplaced = [config for config in configs if not config.hosts]
    named = [config for config in unplaced if config.root.last("node_name")]
    main = named + [
        config
        for config in unplaced
        if config.root.last("data_dir")
        and not any(_is_beside(config, other) or _is_beside(other, config) for other in named)
    ]
    hosts = dict.fromkeys(config.hosts for config in configs if config.hosts)
    agents = [[config for config in configs if config.hosts == host] for host in hosts]
    agents += [[config] for config in main]
    for config in (config for config in unplaced if config not in main):
        for files in [files for files in agents if _is_beside(config, files[0])] or agents:
            files.append(config)
    return [[config for config in configs if config in files] for files in agents] or [[*configs]]


def _is_beside(config: Config, main: Config) -> bool:
    return PurePath(config.name).is_relative_to(PurePath(main.name).parent)
