"""Apply the tasks that disable a systemd unit, so that its program does not start at boot."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.units import find_named_program, find_started_program
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark


class _UnitState(NamedTuple):
    """The task that leaves a unit disabled, if any, and whether the tasks leave it stopped."""

    disabled_by: Directive | None = None
    is_stopped: bool = False


def _read_states(commands: Sequence[Command]) -> dict[str, _UnitState]:
    """Return the state of each unit after all calls of ``systemctl``."""
    states: dict[str, _UnitState] = {}
    for command in commands:
        if command.name != "systemctl" or not command.operands:
            continue

        verb, *names = command.operands
        for name in names:
            unit = name if "." in name else f"{name}.service"
            state = states.get(unit, _UnitState())
            if verb in ("enable", "disable"):
                line = Directive(("enabled", "false"), command.mark)
                state = state._replace(disabled_by=line if verb == "disable" else None)
            if verb in ("start", "restart", "stop") or "--now" in command.arguments:
                state = state._replace(is_stopped=verb in ("stop", "disable"))
            states[unit] = state
    return states


def list_disabled_units(commands: Sequence[Command]) -> list[str]:
    """Return the units that a host's tasks disable, but do not stop.

    A role often stops and disables the unit of a package, and starts the program otherwise.
    """
    states = _read_states(commands)
    return [name for name, state in states.items() if state.disabled_by and not state.is_stopped]


def apply_disabled_units(
    configs: Sequence[Config], commands: Sequence[Command], mark: Mark, disabled: Sequence[str]
) -> list[Config]:
    """Mark the units that a host's tasks disable.

    Those that are ``disabled`` on any host are added if they come from a package, so that the hosts
    can be compared. ``mark`` is the position of the host.
    """
    states = dict.fromkeys(disabled, _UnitState()) | _read_states(commands)
    marked = []
    for config in configs:
        state = states.pop(config.unit_name, None) if config.root.inside else None
        marked.append(replace(config, disabled_by=state.disabled_by) if state else config)

    for name, state in states.items():
        others = {other: each for other, each in states.items() if other != name}
        if name in disabled and not state.is_stopped and _runs_alone(name, configs, others):
            place = state.disabled_by.mark if state.disabled_by else mark
            root = Directive((), place, (Directive(("service",), place),))
            unit = Config(SYSTEMD, place.source, root, unit_name=name)
            marked.append(replace(unit, disabled_by=state.disabled_by))
    return marked


def _runs_alone(unit: str, configs: Sequence[Config], states: Mapping[str, _UnitState]) -> bool:
    """Return whether the host has a package's program, which no other unit or container runs."""
    program = find_named_program(unit)
    supervised = [config.supervision.program for config in configs if config.supervision]
    for config in configs:
        if config.program is SYSTEMD:
            named = find_named_program(config.unit_name)
            supervised.append(find_started_program(config.root) or named)
    for name, state in states.items():
        if not state.disabled_by and not state.is_stopped:
            supervised.append(find_named_program(name))

    is_configured = any(config.program.started_as[:1] == (program,) for config in configs)
    return is_configured and program not in supervised
