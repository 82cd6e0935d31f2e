"""Rules on the restart policy and the dependencies of systemd units."""

from collections.abc import Iterator

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.unit_supervision import list_dependencies
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.formats.unit_files import IGNORED
from sengu.experiments.config_files.base.supervision import EXITS_WITH_ZERO
from sengu.experiments.config_files.programs.mysqlfailover.instructions import FOREGROUND_WARNING
from sengu.experiments.config_files.programs.sentinel.rules import find_servers_without_persistence


@rule(
    "warning",
    "This program is not restarted after a crash",
    happens="It stays down until an operator restarts it. With KillMode=process, a dead Patroni "
    "leaves its PostgreSQL unfenced. A dead proxy or Sentinel reduces redundancy. consul-template "
    "also exits by itself after 5 minutes without Consul, and its files then go stale.",
    source="https://www.freedesktop.org/software/systemd/man/latest/systemd.service.html#Restart=",
)
def nobody_restarts_it(deployment: Deployment) -> Iterator[Breach]:
    """Find units whose ``Restart=`` is unset or does not cover crashes."""
    for config in deployment.of(SYSTEMD):
        supervision = config.supervision
        is_oneshot = config.root.text("service", "type") == "oneshot"
        if supervision is None or supervision.delay or is_oneshot:
            continue

        program = supervision.program
        if program == "redis-server" and find_servers_without_persistence(deployment):
            continue

        warnings = (FOREGROUND_WARNING,) if program == "mysqlfailover" else ()
        yield Breach(
            mark=supervision.line.mark,
            values=f"{program}: {supervision.policy}",
            instead="Restart=always" if program in EXITS_WITH_ZERO else "Restart=on-failure",
            warnings=warnings,
        )


@rule(
    "warning",
    "This program stops whenever another one does",
    happens="systemd stops or restarts it together with the other unit. A restart of the local "
    "etcd then restarts Patroni and its primary, although the other members would have served it. "
    "This is not simulated.",
    source="https://www.freedesktop.org/software/systemd/man/latest/systemd.unit.html#Requires=",
)
def stops_with_dependency(deployment: Deployment) -> Iterator[Breach]:
    """Find ``Requires=``, ``BindsTo=`` and ``PartOf=`` between two known programs."""
    for dependency in list_dependencies(deployment.configs):
        yield Breach(
            mark=dependency.line.mark,
            values=f"{dependency.program}: {dependency.option}={dependency.name}",
            instead=f"Wants={dependency.name} in this file; a drop-in cannot remove a dependency",
        )


@rule(
    "warning",
    "systemd ignores this line",
    happens="Names are case-sensitive and belong to one section. Quotes and a trailing comment are "
    "part of the value. systemd logs the line and uses the default, and so does the simulation.",
    source="https://www.freedesktop.org/software/systemd/man/latest/systemd.syntax.html",
)
def unit_line_ignored(deployment: Deployment) -> Iterator[Breach]:
    """Find the options of a known program's unit that are misspelt, misplaced or quoted."""
    for config in deployment.of(SYSTEMD):
        if config.supervision is None:
            continue

        for line in (*section.each(IGNORED) for section in config.root.inside):
            _, text, correct_form = line.words
            yield Breach(line.mark, f"{config.supervision.program}: {text}", correct_form)
