"""Lint rules for Consul."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.models.base.files.findings import Breach, rule
from sengu.models.consul.config import CONSUL_FILES
from sengu.models.consul.config_services import registrations

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment


@rule(
    "error",
    "Consul rejects a duration without a unit",
    happens="The agent does not start, so its host and its services are missing from DNS.",
    source="https://github.com/hashicorp/consul/blob/main/agent/structs/check_definition.go",
)
def duration_without_unit(deployment: Deployment) -> Iterator[Breach]:
    """Find checks whose ``interval`` or ``timeout`` is a bare number other than 0."""
    for registration in registrations(deployment.of(CONSUL_FILES)):
        for line in (line for check in registration.checks for line in check.inside):
            name = line.words[0]
            if name in ("interval", "timeout") and line.value.isdecimal() and line.value != "0":
                yield Breach(line.mark, f"{name} {line.value}", f'{name} = "{line.value}s"')
