"""Lint rules for Consul."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import is_enabled, read_time
from sengu.models.consul.config import CONSUL_FILES
from sengu.models.consul.config_agents import answering_agents, last_option
from sengu.models.consul.config_services import registrations

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_SOURCE: Final = "https://github.com/hashicorp/consul/blob/v1.19.2/agent"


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
        for line in (line for check in registration.checks for line in check.inside):
            name = line.words[0]
            if name in ("interval", "timeout") and line.value.isdecimal() and line.value != "0":
                yield Breach(line.mark, f"{name} {line.value}", f'{name} = "{line.value}s"')


@rule(
    "error",
    "Consul's DNS lists replicas and dead servers as the master",
    happens="Exit code 1 is only a warning, and an instance with a warning stays in DNS. Clients "
    "connect to any Redis server, even when nothing has failed.",
    source=f"{_SOURCE}/checks/check.go",
    effect="simulated",
)
def role_check_only_warns(deployment: Deployment) -> Iterator[Breach]:
    """Find role checks that exit with 1, unless each agent that answers has ``only_passing``."""
    configs = deployment.of(CONSUL_FILES)
    options = (
        last_option(files, "dns_config", "only_passing") for files in answering_agents(configs)
    )
    if all(is_enabled(line) or not is_filled_in(line) for line in options):
        return
    for registration in registrations(configs):
        _, script = registration.find_role_check() or (None, None)
        if script is not None and script.exit_code == 1:
            values = f"{registration.name}: {script.file or 'the script'} fails with exit code 1"
            instead = "exit 2 in the script, or only_passing = true in dns_config"
            instead += " of every agent that answers DNS queries"
            yield Breach(script.command.mark, values, instead)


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
        if found := registration.find_role_check():
            check, script = found
            line = check.last("deregister_critical_service_after")
            is_set = line is not None and is_filled_in(line) and read_time(line.value, "s") != 0
            if line and is_set and script.exit_code != 1:
                values = f"{registration.name}: {' '.join(line.words)}"
                yield Breach(line.mark, values, "no deregister_critical_service_after here")
