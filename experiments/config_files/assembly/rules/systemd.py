"""Rules on the restart policy of systemd units."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.units import find_started_program, restarts_itself
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.programs.mysqlfailover.instructions import RENDERER
from sengu.experiments.config_files.programs.sentinel.rules import save_lines_without_persistence

_RESTARTING_POLICIES: Final = ("always", "on-failure", "on-abnormal", "on-abort")
"""The policies that restart a killed program (table 1 of systemd.service(5))."""


@rule(
    "warning",
    "This program is not restarted after a crash",
    happens="It stays down until an operator restarts it. A dead Patroni leaves its PostgreSQL "
    "unfenced, and a dead proxy or Sentinel reduces redundancy. consul-template also exits by "
    "itself after 5 minutes without Consul, and its files then go stale.",
    source="https://www.freedesktop.org/software/systemd/man/latest/systemd.service.html#Restart=",
)
def nobody_restarts_it(deployment: Deployment) -> Iterator[Breach]:
    """Find units whose ``Restart=`` is unset or does not cover crashes."""
    for config in deployment.of(SYSTEMD):
        service = config.root.at("service")
        program = find_started_program(config.root)
        if service is None or not program or restarts_itself(config.root):
            continue

        restart = service.last("restart")
        is_restarted = restart and restart.value in _RESTARTING_POLICIES
        if is_restarted or not is_filled_in(restart):
            continue

        kind = service.last("type")
        if kind and kind.value == "oneshot":
            continue
        if program == "redis-server" and save_lines_without_persistence(deployment):
            continue

        policy = restart.value if restart else "no (default)"
        line = restart or service.last("execstart") or service
        warnings = (RENDERER.warnings["restart"],) if program == "mysqlfailover" else ()
        yield Breach(
            mark=line.mark,
            values=f"{program}: Restart={policy}",
            instead="Restart=on-failure",
            warnings=warnings,
        )
