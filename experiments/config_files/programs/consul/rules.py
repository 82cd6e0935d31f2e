"""Lint rules for Consul."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.base.placeholders import is_filled_in, is_placeholder
from sengu.experiments.config_files.base.values import is_enabled, read_time
from sengu.experiments.config_files.programs.consul.agents import (
    AgentFiles,
    answering_agents,
    group_by_agent,
    last_option,
)
from sengu.experiments.config_files.programs.consul.datacenters import read_datacenter
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.consul.scripts import PASSING, WARNING, CheckScript
from sengu.experiments.config_files.programs.consul.services import registrations

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SOURCE: Final = "https://github.com/hashicorp/consul/blob/v1.19.2/agent"
_LISTS_DEAD_SERVERS: Final = "Consul's DNS lists dead servers as the master"
_SAVED_CLUSTERS_WARNING: Final = (
    "servers that have run hold separate data; back each up first, and afterwards check that "
    "consul operator raft list-peers lists all servers on each"
)


@rule(
    "error",
    "Consul rejects a duration without a unit",
    happens="The agent does not start, so its host and its services are missing from DNS.",
    source="https://github.com/hashicorp/consul/blob/main/agent/structs/check_definition.go",
    prevents_start=True,
    effect="blocks failover",
)
def duration_without_unit(deployment: Deployment) -> Iterator[Breach]:
    """Find checks whose ``interval`` or ``timeout`` is a bare number other than 0."""
    for registration in registrations(deployment.of(CONSUL_FILES)):
        lines = [*check.inside for check in registration.checks]
        for line in lines:
            name = line.words[0]
            if name not in ("interval", "timeout"):
                continue
            if line.value.isdecimal() and line.value != "0":
                yield Breach(line.mark, f"{name} {line.value}", f'{name} = "{line.value}s"')


@rule(
    "error",
    "Consul's DNS lists replicas and dead servers as the master",
    happens="Exit code 1 is only a warning, and an instance with a warning stays in DNS. Clients "
    "connect to any server on which the script exits with 1.",
    source=f"{_SOURCE}/checks/check.go",
    effect="simulated",
)
def role_check_only_warns(deployment: Deployment) -> Iterator[Breach]:
    """Find role checks that exit with 1, unless each agent that answers has ``only_passing``."""
    configs = deployment.of(CONSUL_FILES)
    agents = answering_agents(configs)
    options = (last_option(files, "dns_config", "only_passing") for files in agents)
    if all(is_enabled(line) or not is_filled_in(line) for line in options):
        return

    instead = (
        "exit 2 in the script, or only_passing = true in dns_config "
        "of every agent that answers DNS queries"
    )
    for service, script in _list_role_scripts(configs):
        name = f"{service}: {script.file or 'the script'}"
        if script.exit_code == WARNING:
            spares_dead = (script.down_exit_code or WARNING) != WARNING
            title = "Consul's DNS lists replicas as the master" if spares_dead else ""
            yield Breach(
                script.command.mark, f"{name} fails with exit code 1", instead, title=title
            )
        elif script.kind and script.down_exit_code == WARNING:
            values = f"{name} exits with 1 while Redis is down"
            yield Breach(script.command.mark, values, instead, title=_LISTS_DEAD_SERVERS)


@rule(
    "error",
    _LISTS_DEAD_SERVERS,
    happens="The check only rejects replicas, so it passes when Redis does not answer. Until that "
    "server is restarted, some new connections go to it and fail.",
    source=f"{_SOURCE}/checks/check.go",
    effect="simulated",
)
def dead_server_passes_the_check(deployment: Deployment) -> Iterator[Breach]:
    """Find role checks that exit with 0 while Redis refuses connections."""
    for service, script in _list_role_scripts(deployment.of(CONSUL_FILES)):
        if script.kind and script.down_exit_code == PASSING:
            values = f"{service}: {script.file or 'the script'} exits with 0 while Redis is down"
            instead = "a script that exits with 2 unless the server answers that it is the master"
            yield Breach(script.command.mark, values, instead)


def _list_role_scripts(configs: Sequence[Config]) -> Iterator[tuple[str, CheckScript]]:
    """Yield the name and the script of each service that publishes a Redis master."""
    for registration in registrations(configs):
        if role_check := registration.find_role_check():
            yield registration.name, role_check[1]


@rule(
    "error",
    "Consul deregisters the replicas, so a new master is never published",
    happens="The role check of a replica is always critical, so its agent removes the service. "
    "After a failover the name has no address until an operator reloads that agent.",
    source=f"{_SOURCE}/agent.go",
    effect="simulated",
)
def replica_deregistered(deployment: Deployment) -> Iterator[Breach]:
    """Find ``deregister_critical_service_after`` in a role check that can be critical."""
    for registration in registrations(deployment.of(CONSUL_FILES)):
        role_check = registration.find_role_check()
        if role_check is None:
            continue

        check, script = role_check
        line = check.last("deregister_critical_service_after")
        if line is None or not is_filled_in(line) or read_time(line.value, "s") == 0:
            continue

        # Exit code 1 is only a warning, which never deregisters a service.
        if script.exit_code != WARNING:
            values = f"{registration.name}: {' '.join(line.words)}"
            yield Breach(line.mark, values, "no deregister_critical_service_after here")


@rule(
    "error",
    "Several Consul servers each start a cluster of their own",
    happens="Each elects itself, and has its own catalog. An agent sees only one of these "
    "clusters, so it may never find a new master.",
    source=f"{_SOURCE}/config/builder.go",
    effect="blocks failover",
)
def several_servers_bootstrap(deployment: Deployment) -> Iterator[Breach]:
    """Find ``bootstrap``, or its synonym ``bootstrap_expect = 1``, twice in one datacenter."""
    by_datacenter: dict[str, dict[str, Directive]] = {}
    for files in group_by_agent(deployment.of(CONSUL_FILES)):
        line = _find_bootstrap(files)
        if line is None or not all(file.is_certain(line) for file in files):
            continue
        datacenter = read_datacenter(files)
        server = _name_server(deployment, files)
        if datacenter and server:
            by_datacenter.setdefault(datacenter, {})[server] = line

    for servers in by_datacenter.values():
        if len(servers) > 1:
            lines = list(servers.values())
            settings = dict.fromkeys(" ".join(line.words) for line in lines)
            values = f"{' or '.join(settings)} on {', '.join(servers)}"
            instead = "the number of servers in bootstrap_expect on each, and no bootstrap"
            yield Breach(lines[0].mark, values, instead, warnings=(_SAVED_CLUSTERS_WARNING,))


def _find_bootstrap(files: AgentFiles) -> Directive | None:
    """Return the line with which a server elects itself."""
    if not is_enabled(last_option(files, "server")):
        return None

    bootstrap = last_option(files, "bootstrap")
    if is_enabled(bootstrap):
        return bootstrap

    expected = last_option(files, "bootstrap_expect")
    return expected if expected and expected.value == "1" else None


def _name_server(deployment: Deployment, files: AgentFiles) -> str:
    """Return an agent's host or name; empty if its files may be a variant of another's."""
    names = [*file.hosts for file in files]
    for file in files:
        aliases = next(own_aliases(file))
        names += (*aliases.names, *aliases.addresses)
    for file in files:
        names += deployment.host_in(file.name)

    # Heuristic: paths that differ only in a number belong to different hosts.
    paths = {config.name for config in deployment.of(CONSUL_FILES)}
    copies = Counter(_remove_numbers(path) for path in paths)
    for file in files:
        if copies[_remove_numbers(file.name)] > 1:
            names.append(file.name)

    return next((name for name in names if not is_placeholder(name)), "")


def _remove_numbers(path: str) -> str:
    return re.sub(r"\d+", "", path)
