"""Read the supervision of a program in a container: the engine's policy, and what runs inside.

Sources: Docker's manual, "Start containers automatically"; ``ShouldRestart`` in Moby's
``restartmanager.go``; ``getRestartPolicy`` in Compose's ``pkg/compose/create.go``; ``--restart`` in
podman-run(1).
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.sections import read_ini
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.files import join_lines
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.base.supervision import (
    EXITS_WITH_ZERO,
    Supervision,
    Syntax,
    supervise_pod,
)
from sengu.experiments.config_files.base.values import is_disabled, to_duration
lazy from sengu.models.base.spec.base import BootPolicy

CREATOR: Final = "x-creator"
"""The key of a service that no Compose file declares: the command or module that creates it."""

DOCKER_DELAY: Final = "100ms"
"""The delay of Docker's first restart."""

_SWARM_DELAY: Final = "5s"
"""The default of ``--restart-delay`` in ``docker service create``."""

_BOOT_POLICIES: Final[dict[str, BootPolicy]] = {
    **dict.fromkeys(("no", "none", "never", "false", "null", ""), "never"),
    **dict.fromkeys(("always", "unless-stopped", "any"), "always"),
    "on-failure": "after-crash",
}
"""The boots after which each policy starts a container. One that never does restarts no crash.

For ``on-failure``, see https://github.com/moby/moby/issues/47846.
"""

_CREATORS: Final[dict[str, Syntax]] = {
    "docker": "docker run",
    "podman": "docker run",
    "docker_container": "ansible",
    "podman_container": "ansible",
}

_SWARM_KEYS: Final = ("placement", "update_config", "rollback_config", "endpoint_mode")
"""The keys of ``deploy`` that only ``docker stack deploy`` uses."""

_SWARM_FILE: Final = re.compile(r"(?:docker-)?stack\b.*|.*swarm.*")
"""Heuristic: the names of files for ``docker stack deploy``."""

_SUPERVISORS: Final = r"supervisord|runsv(?:dir)?|s6-svscan|my_init|monit|systemd|sbin/init"
_SAFE_WRAPPERS: Final = r"mysqld_safe|mariadbd-safe"
"""Programs that restart a crashed server inside its container; the second kind always does."""


def find_swarm_evidence(document: Directive) -> Directive | None:
    """Return a line which shows that Swarm runs a Compose file; None if there is none."""
    for service in document.inside_of("services"):
        for key in _SWARM_KEYS:
            # `docker compose config` adds an empty `placement`.
            line = service.at("deploy", key)
            if line and (line.value or line.inside):
                return line

    for network in document.inside_of("networks"):
        if network.text("driver") == "overlay" and not network.last("attachable"):
            return network

    path = PurePath(document.mark.source)
    is_named_so = path.suffix in (".yml", ".yaml") and _SWARM_FILE.fullmatch(path.name)
    is_declared = not any(service.last(CREATOR) for service in document.inside_of("services"))
    return document if is_named_so and is_declared else None


def supervise_service(
    container: Container, program: ConfiguredProgram, swarm: Directive | None
) -> Supervision:
    """Return the supervision of a program in a service; ``swarm`` is from `find_swarm_evidence`."""
    name = "".join(program.started_as[:1])
    if swarm:
        supervision = _read_swarm_policy(container.service, name, swarm)
    else:
        supervision = _read_engine_policy(container.service, name)
    return _apply_main_process(supervision, container, program)


def supervise_pod_container(container: Container, program: ConfiguredProgram) -> Supervision:
    """Return the supervision of a program in one container of a pod."""
    supervision = supervise_pod("".join(program.started_as[:1]), container.mark)
    return _apply_main_process(supervision, container, program)


def is_restarting_policy(policy: str, program: str) -> bool:
    """Return whether a value of ``--restart`` is known to restart a crashed program."""
    if program in EXITS_WITH_ZERO:
        return _find_boot_policy(policy) == "always"
    return _find_boot_policy(policy) not in ("never", None)


def _find_boot_policy(policy: str) -> BootPolicy | None:
    return _BOOT_POLICIES.get(policy.lower().partition(":")[0])


def _read_engine_policy(service: Directive, program: str) -> Supervision:
    """Return what Docker or Podman does. ``deploy.restart_policy`` overrides ``restart``."""
    section = service.at("deploy", "restart_policy")
    if not section or not section.inside:
        syntax = _CREATORS.get(service.text(CREATOR), "compose")
        line = service.last("restart") or Directive((), service.mark)
        supervision = _read_condition(program, syntax, line)
        is_podman = service.text(CREATOR).startswith("podman")
        return _apply_podman(supervision) if is_podman else supervision

    supervision = _read_section(program, section)
    if not section.last("condition"):
        # The specification's default is `any`, but Compose passes on an empty policy.
        guess = "that a restart_policy without a condition restarts"
        supervision = supervision.guess(guess, section.mark)
    if supervision.delay and (delay := section.last("delay")):
        guess = "that Compose runs the services, which unlike Swarm ignores their restart delay"
        supervision = supervision.guess(guess, delay.mark)
    return supervision


def _apply_podman(supervision: Supervision) -> Supervision:
    """Return what Podman does at boot. It has no daemon, so only a service starts containers.

    Source: ``podman-restart.service``, which selects only the policy ``always`` before 5.8.2.
    """
    supervision = replace(supervision, is_podman=True)
    line = supervision.line
    policy = line.value.lower()
    if policy == "always" or supervision.is_assumed:
        return supervision.guess("that podman-restart.service starts containers at boot", line.mark)

    supervision = replace(supervision, start_at_boot="never")
    if policy == "unless-stopped":
        guess = "that Podman is older than 5.8.2, and starts no unless-stopped container at boot"
        return supervision.guess(guess, line.mark)
    return supervision


def _read_swarm_policy(service: Directive, program: str, evidence: Directive) -> Supervision:
    """Return what Swarm does, which restarts by default, and replaces the tasks of a lost node."""
    section = service.at("deploy", "restart_policy") or Directive((), service.mark)
    supervision = replace(_read_section(program, section), is_swarm=True)
    supervision = supervision.guess("that Swarm runs the services", evidence.mark)
    if supervision.delay is None or supervision.is_assumed:
        return supervision

    line = section.last("delay")
    delay = to_duration(line.value, "s") if line else _SWARM_DELAY
    if line and delay is None:
        return supervision.guess_restart(line)
    return replace(supervision, delay=delay, delay_line=line, start_at_boot="always")


def _read_section(program: str, section: Directive) -> Supervision:
    """Return the policy of ``deploy.restart_policy``, without its delay."""
    condition = section.last("condition") or Directive(("condition", "any"), section.mark)
    supervision = _read_condition(program, "deploy", condition)
    return _state_limit(supervision, section.text("max_attempts"))


def _read_condition(program: str, syntax: Syntax, line: Directive) -> Supervision:
    supervision = Supervision(program, syntax, line, f"restart policy {line.value or 'no'}")
    start_at_boot = _find_boot_policy(line.value)
    if start_at_boot is None:
        return supervision.guess_restart(line)

    delay = DOCKER_DELAY if is_restarting_policy(line.value, program) else None
    supervision = replace(supervision, delay=delay, start_at_boot=start_at_boot)
    return _state_limit(supervision, line.value.partition(":")[2])


def _state_limit(supervision: Supervision, attempts: str) -> Supervision:
    if supervision.delay is None or attempts in ("", "0"):
        return supervision
    return supervision.guess(
        "that no container reaches its limit of restarts", supervision.line.mark
    )


def _apply_main_process(
    supervision: Supervision, container: Container, program: ConfiguredProgram
) -> Supervision:
    """Apply what runs in the container. The engine acts only when the main process ends."""
    name = supervision.program
    executables = "|".join(program.started_as)
    own = list(container.find_commands(rf"(?:{executables})(?:\.py)?"))

    # Spilo's `launch.sh` runs Patroni under runit.
    is_spilo = "spilo" in container.image and not own
    if is_spilo or any(container.find_commands(_SAFE_WRAPPERS)):
        return replace(supervision, policy="restarted inside its container").assume_restart()
    if inner := next(container.find_commands(_SUPERVISORS), None):
        return _read_inner_supervisor(supervision, container, inner, executables)

    last = next((command for command in reversed(container.commands) if not command.host), None)
    if own and last and last.name in ("tail", "sleep"):
        return _read_idle_command(supervision, last)

    if not own and name == "patroni":
        guess = "that Patroni is the main process of its container"
        supervision = supervision.guess(guess, container.mark)
    return replace(supervision, kill_line=Directive((), own[-1].mark if own else container.mark))


def _read_inner_supervisor(
    supervision: Supervision, container: Container, supervisor: Command, executables: str
) -> Supervision:
    """Return the supervision by a program such as supervisord, which keeps the container up."""
    supervision = replace(supervision, policy=f"restarted by {supervisor.name}")
    for line in _list_autorestart_lines(container, executables):
        if is_disabled(line):
            return replace(supervision, delay=None, is_assumed=False, line=line, delay_line=None)

    guess = f"that {supervisor.name} restarts {supervision.program} at once after a crash"
    return supervision.assume_restart().guess(guess, supervisor.mark)


def _list_autorestart_lines(container: Container, executables: str) -> Iterator[Directive]:
    """Yield the ``autorestart`` of supervisord's sections that start one of these executables."""
    for path in container.files.paths():
        lines = container.files.get(path) if "supervisor" in path else None
        if not lines:
            continue

        for section in read_ini(join_lines(lines), path).inside:
            line = section.last("autorestart")
            if line and re.search(rf"\b(?:{executables})(?:\.py)?(?!\S)", section.text("command")):
                yield replace(line, mark=lines[line.mark.line - 1].mark)


def _read_idle_command(supervision: Supervision, command: Command) -> Supervision:
    """Return the supervision of a program whose start script ends in ``tail`` or ``sleep``."""
    name = supervision.program
    never_ends = command.name == "tail" or "infinity" in command.arguments
    if not never_ends:
        guess = f"that a loop in its container restarts {name}"
        return supervision.assume_restart().guess(guess, command.mark)

    line = Directive((), command.mark)
    supervision = replace(supervision, delay=None, is_assumed=False, line=line, delay_line=None)
    return supervision.guess(f"that {command.name} keeps a container up without {name}", line.mark)
