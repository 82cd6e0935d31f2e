"""Draft the keys that describe a program's supervisor: ``restart``, ``start-at-boot`` and more."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.unit_supervision import list_dependencies
from sengu.experiments.config_files.assembly.units import find_nearest_files
from sengu.experiments.config_files.base.differences import ServerSettings, Setting
from sengu.experiments.config_files.base.supervision import Supervision
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.sourced import ASSUMED, RESTART, Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.draft import Draft

_SUPERVISION_OPTIONS: Final = ("restart", "restartsec", "killmode")

_Server = tuple[ServerSettings, Supervision]


def supervision_options(
    draft: Draft, program: str, master: str = "", *, has_children: bool = False
) -> dict[str, Sourced]:
    """Return the keys for the supervisor of a program; without any file, it is the usual one.

    If the servers differ, the value of ``master`` wins. ``has_children`` adds ``kill-mode``.
    """
    servers = []
    for config, supervision in draft.deployment.supervisions_of(program):
        server = draft.server_settings(config, (), host=_find_host(draft, config, program))
        servers.append(
            (server._replace(is_master=bool(master) and server.host == master), supervision)
        )
        draft.gaps += supervision.gaps
    if not servers:
        return {"restart": Sourced(RESTART, ASSUMED)}

    def choose(title: str, settings: Sequence[Setting]) -> Setting:
        return draft.choose("restart", settings, f"{title} of {program}", package=program)

    restarts = [_read_restart(draft, *server) for server in servers]
    restart = choose("Restart", restarts)

    # A policy decides both, so one difference is not reported twice.
    alike = [
        each for each, own in zip(servers, restarts, strict=True) if own.value == restart.value
    ]
    chosen = {
        "restart": restart,
        "start-at-boot": choose("Start at boot", [_read_boot(draft, *each) for each in alike]),
    }
    if has_children:
        chosen["kill-mode"] = choose(
            "KillMode", [_read_kill_mode(draft, *each) for each in servers]
        )
    return {key: setting.drafted for key, setting in chosen.items() if setting.drafted}


def _find_host(draft: Draft, config: Config, program: str) -> str:
    """Return the host of a unit that lies beside one file of its program; otherwise empty."""
    configs = draft.deployment.configs
    nearest = find_nearest_files(config, program, configs) if config.program is SYSTEMD else []
    if len(nearest) != 1:
        return ""

    file = configs[nearest[0]]
    return draft.server_settings(file, ()).host


def _read_restart(draft: Draft, server: ServerSettings, supervision: Supervision) -> Setting:
    delay = supervision.delay
    text = f"after {delay}" if delay else "no"
    if supervision.is_assumed:
        return Setting(server, text, text, None, Sourced(RESTART, ASSUMED))

    origin = draft.origin(*filter(None, (supervision.line, supervision.delay_line)))
    return Setting(server, text, text, supervision.line, Sourced(delay, origin))


def _read_boot(draft: Draft, server: ServerSettings, supervision: Supervision) -> Setting:
    policy = supervision.start_at_boot
    line = supervision.boot_line or supervision.line
    drafted = None if policy == "always" else Sourced(policy, draft.origin(line))
    return Setting(server, policy, policy, line, drafted)


def _read_kill_mode(draft: Draft, server: ServerSettings, supervision: Supervision) -> Setting:
    line = supervision.kill_line
    if line is None:
        return Setting(server, "process", "process")

    mode = "control-group"
    return Setting(server, mode, mode, line, Sourced(mode, draft.origin(line)))


def report_unsimulated_units(draft: Draft) -> None:
    """Report the dependencies between programs, and the drop-ins whose unit is unknown."""
    for dependency in list_dependencies(draft.deployment.configs):
        draft.ignore(dependency.config, [dependency.line], f"it stops with {dependency.name}")

    for unit in draft.deployment.of(SYSTEMD):
        service = unit.root.section("service")
        is_stray = unit.unit_name in ("", "service") and not service.last("execstart")
        if is_stray and any(map(service.last, _SUPERVISION_OPTIONS)):
            guess = "that a drop-in applies to no simulated program"
            draft.gaps.append(Gap(guess, unit.name, "pass it in UNIT.service.d, beside its unit"))
