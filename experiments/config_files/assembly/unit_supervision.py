"""Read the supervision of a program from its systemd unit, whose drop-ins are already merged.

Sources: systemd.service(5), systemd.kill(5), systemd.time(7) and systemd.unit(5) of systemd 252.
"""

import re
from collections.abc import Iterator, Sequence, Set
from dataclasses import replace
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.container_supervision import (
    DOCKER_DELAY,
    is_restarting_policy,
)
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.unit_starts import (
    add_sleeps,
    format_delay,
    parse_time_span_s,
    read_start_at_boot,
    starts_at_boot,
)
from sengu.experiments.config_files.assembly.units import (
    find_named_program,
    find_started_program,
    restarts_itself,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.supervision import EXITS_WITH_ZERO, Supervision

_RESTARTS_AFTER_KILL: Final = {
    **dict.fromkeys(("always", "on-failure", "on-abnormal", "on-abort"), True),
    **dict.fromkeys(("no", "on-success", "on-watchdog"), False),
}
"""Whether each value of ``Restart=`` restarts a killed program (table 1 of systemd.service(5))."""

_KILLED: Final = frozenset({"SIGKILL", "KILL"})
_ZERO: Final = frozenset({"0", "SUCCESS"})
"""The spellings of two exit statuses in options such as ``RestartForceExitStatus=``."""

_KILLS_CHILDREN: Final = {"control-group": True, "mixed": True, "process": False, "none": False}

_DEFAULT_DELAY: Final = "100ms"
"""The default of ``RestartSec=``."""

_ENGINE: Final = re.compile(r"(?<![\w.-])(?:docker|podman) +(?:container +)?(?:run|start)\b(.*)")
_COMPOSE: Final = re.compile(r"(?<![\w.-])(?:docker|podman)[ -]compose\b.* (?:up|start)\b")
_POLICY: Final = re.compile(r" --restart[= ](\S+)")
_NAME: Final = re.compile(r" --name[= ](\S+)")

_DEPENDENCIES: Final = {"requires": "Requires", "bindsto": "BindsTo", "partof": "PartOf"}
"""The options through which a stop or restart of another unit reaches a unit."""


class Dependency(NamedTuple):
    """A line of a unit that ties its ``program`` to another: ``option`` names the unit ``name``."""

    config: Config
    line: Directive
    program: str
    option: str
    name: str


def supervise_units(configs: Sequence[Config]) -> list[Config]:
    """Give each unit its supervision, and apply the units that start containers. Idempotent."""
    units = [config for config in configs if config.program is SYSTEMD]
    supervised = []
    for config in configs:
        supervision = config.supervision
        if config.program is SYSTEMD:
            supervision = _read_unit(config)
            supervision = supervision and read_start_at_boot(supervision, config, units)
        elif supervision:
            supervision = _apply_starting_units(config, supervision, units)
        is_unchanged = supervision == config.supervision
        supervised.append(config if is_unchanged else replace(config, supervision=supervision))
    return supervised


def _read_unit(unit: Config) -> Supervision | None:
    """Return the supervision of a unit's program; None if that is no known one."""
    service = unit.root.section("service")
    command = service.text("execstart")
    if not unit.root.inside or _COMPOSE.search(command) or "init.d/" in command:
        return None

    started = find_started_program(unit.root)
    program = started or find_named_program(unit.unit_name)
    if not program:
        return None

    supervision = _read_restart(unit, program)
    if command and not started:
        supervision = supervision.guess(f"that {unit.unit_name} starts {program}", service.mark)
    if restarts_itself(unit.root):
        line = service.section("execstart")
        return Supervision(program, "unit", line, f"{program} restarts itself", delay="0s")
    return _read_kill_mode(supervision, unit)


def _is_packaged(unit: Config) -> bool:
    """Return whether only drop-ins were given, so that the main file is a package's."""
    return not unit.root.at("service", "execstart") and not unit.root.at("container")


def _read_restart(unit: Config, program: str) -> Supervision:
    service = unit.root.section("service")
    restart = service.last("restart")
    policy = f"Restart={restart.value if restart else 'no (default)'}"
    line = restart or service.last("execstart") or service
    supervision = Supervision(program, "unit", line, policy)

    conditional = unit.perhaps.at("service", "restart") if unit.perhaps else None
    if conditional and conditional.value != line.value:
        return supervision.guess_restart(conditional)
    if restart and restart.value not in _RESTARTS_AFTER_KILL:
        return supervision.guess_restart(restart)

    if restart is None and _is_packaged(unit):
        supervision = replace(supervision, policy="restarted by its package's unit")
        return add_sleeps(_read_delay(supervision.assume_restart(), service), service)

    engine_policy = _POLICY.search(service.text("execstart"))
    if engine_policy and is_restarting_policy(engine_policy[1], program):
        policy = f"restart policy {engine_policy[1]}"
        line = service.section("execstart")
        engine = _ENGINE.search(line.value)
        is_podman = engine is not None and engine[0].startswith("podman")
        return Supervision(
            program, "docker run", line, policy, delay=DOCKER_DELAY, is_podman=is_podman
        )
    if not _restarts_after_kill(service):
        return supervision
    if program in EXITS_WITH_ZERO and not _restarts_after(service, _ZERO, is_success=True):
        return replace(supervision, policy=f"{policy}, but it exits with 0 after an error")
    return add_sleeps(_read_delay(replace(supervision, delay=_DEFAULT_DELAY), service), service)


def _restarts_after_kill(service: Directive) -> bool:
    is_success = _lists_status(service, "successexitstatus", _KILLED)
    return _restarts_after(service, _KILLED, is_success=is_success)


def _restarts_after(service: Directive, status: Set[str], *, is_success: bool) -> bool:
    """Return whether a unit restarts after a kill or an exit that counts as a success."""
    if _lists_status(service, "restartpreventexitstatus", status):
        return False
    if _lists_status(service, "restartforceexitstatus", status):
        return True

    policy = service.text("restart") or "no"
    return policy in ("always", "on-success") if is_success else _RESTARTS_AFTER_KILL[policy]


def _lists_status(service: Directive, option: str, status: Set[str]) -> bool:
    return not status.isdisjoint(" ".join(service.values(option)).split())


def _read_delay(supervision: Supervision, service: Directive) -> Supervision:
    line = service.last("restartsec")
    if line is None:
        return supervision

    delay_s = parse_time_span_s(line.value)
    delay = None if delay_s is None else format_delay(delay_s)
    if delay is None:
        return supervision.guess_restart(line)
    return replace(supervision, delay=delay, delay_line=line, is_assumed=False)


def _read_kill_mode(supervision: Supervision, unit: Config) -> Supervision:
    """Add whether the children die. A container ends with its main process, in any mode."""
    service = unit.root.section("service")
    command = service.section("execstart")
    container = command if _ENGINE.search(command.value) else unit.root.at("container")
    if container:
        is_spilo = any("spilo" in line.value for line in container.everywhere())
        return supervision if is_spilo else replace(supervision, kill_line=container)

    mode = service.last("killmode")
    if mode is None:
        is_tracked = not _is_packaged(unit) and service.text("type") != "oneshot"
        return replace(supervision, kill_line=command) if is_tracked else supervision
    if mode.value not in _KILLS_CHILDREN:
        return supervision.guess(
            f"that the children of {supervision.program} outlive it", mode.mark
        )
    return replace(supervision, kill_line=mode) if _KILLS_CHILDREN[mode.value] else supervision


def _apply_starting_units(
    config: Config, supervision: Supervision, units: Sequence[Config]
) -> Supervision:
    """Return the supervision of a container, which a unit may start at boot and after a crash."""
    for unit in units:
        command = unit.root.section("service", "execstart")
        if _COMPOSE.search(command.value):
            if supervision.start_at_boot != "always" and starts_at_boot(unit, units):
                guess = "that a unit starts the Compose services at boot"
                supervision = replace(supervision, start_at_boot="always").guess(
                    guess, command.mark
                )
        elif not _list_started_containers(command.value).isdisjoint(config.hosts):
            outer = _read_restart(unit, supervision.program)
            if supervision.delay is None and supervision.kill_line:
                supervision = replace(
                    outer, kill_line=supervision.kill_line, start_at_boot=supervision.start_at_boot
                )
            if starts_at_boot(unit, units):
                supervision = replace(supervision, start_at_boot="always")
    return supervision


def _list_started_containers(command: str) -> set[str]:
    engine = _ENGINE.search(command)
    if engine is None:
        return set()
    return set(_NAME.findall(engine[1]) or engine[1].split())


def list_dependencies(configs: Sequence[Config]) -> Iterator[Dependency]:
    """Yield the lines that stop or restart one known program together with another.

    keepalived is exempt, since it should give up its address when the program behind it stops.
    """
    units = [config for config in configs if config.program is SYSTEMD]
    programs = {unit.unit_name: unit.supervision.program for unit in units if unit.supervision}
    for unit in units:
        if unit.supervision is None or unit.supervision.program == "keepalived":
            continue

        program = unit.supervision.program
        for line in unit.root.inside_of("unit"):
            option = _DEPENDENCIES.get(line.words[0])
            if option is None:
                continue
            for name in line.value.split():
                other = programs.get(name) or find_named_program(name)
                if other and other != program:
                    yield Dependency(unit, line, program, option, name)
