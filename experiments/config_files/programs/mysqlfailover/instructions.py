"""The text of a change for mysqlfailover: its command line, its scripts and its host.

Source: ``scripts/mysqlfailover.py`` and ``common/topology.py`` of MySQL Utilities 1.6.5.
"""

import shlex
from collections.abc import Iterator, Mapping
from pathlib import PurePosixPath
from typing import ClassVar, Final

from sengu.experiments.config_files.base.hook_instructions import (
    describe_power_control,
    describe_script,
    list_new_actions,
)
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    require,
    warn,
    warn_of_side_effect,
)
from sengu.experiments.config_files.programs.mysqlfailover.registration import write_register_retry
from sengu.experiments.config_files.programs.mysqlfailover.script_paths import name_script
from sengu.models.base.fencing.names import POWER_OFF
from sengu.models.mysqlfailover.restart import FORCE, INSTRUCTION, SIGNAL

_SOURCE: Final = "https://github.com/mysql/mysql-utilities/blob/release-1.6.5"
_HOOKS: Final = ("exec-before", "exec-after", "exec-post-failover")
_SYSCTLS: Final = ("tcp-retries2", "tcp-syn-retries")
_SYSCTL_FILE: Final = PurePosixPath("/etc/sysctl.d/90-mysqlfailover.conf")
"""Debian 13 no longer reads ``/etc/sysctl.conf`` at boot (its release notes)."""

_WITH_VALUE: Final[Mapping[str, object]] = {
    "daemon": "start",
    "discover-slaves-login": "USER:PASSWORD",
}
"""The switches of a design that take a value on the command line."""

# Source: ``_wait_for_interval`` in ``failover_console.py``, and ``start`` in ``daemon.py``.
FOREGROUND_WARNING: Final = (
    "a supervisor needs --daemon=nodetach, and no Type=forking: a console dies without a terminal, "
    "and a stale pid file blocks --daemon=start"
)


class _MysqlFailoverRenderer(Renderer):
    file = "the command of mysqlfailover"
    activation = f"needs a restart: {INSTRUCTION}"
    flags = ("force", "pedantic", *_WITH_VALUE)
    members = ("host",)
    host_settings = (*_SYSCTLS, "register-retry")
    joining = (
        "mysqlfailover runs on {hosts} with the same command and scripts, and its accounts are "
        "valid from there"
    )
    leaving = (
        f"it was ended with {SIGNAL} on {{hosts}}, and the new instance was started once with "
        f"{FORCE}, or it is in fail mode"
    )
    advice: ClassVar = {
        "slaves": "mysqlfailover runs with all replicas in --slaves. That " + activation,
        "ping-answered": "ICMP echo is {value} between mysqlfailover and the servers",
    }

    def name(self, path: Path, version: str = "") -> str:
        return f"--{path[-1]}"

    def steps(self, change: BlockChange) -> Iterator[Step]:
        yield from _prepare_daemon(change)

        sysctls, others = change.split(*_SYSCTLS)
        if sysctls:
            yield from _write_sysctls(change._replace(values=sysctls))

        _, options = others.split("fencing", "exec-fail-check", "register-retry", *_HOOKS)
        values = dict(options.values)
        on_failure = change.values.get(("fencing", "on-failure"))
        if on_failure and not change.new.survives_scripts:
            values[("script-threshold",)] = 1 if on_failure == "abort" else None

        yield from super().steps(change._replace(values=values))
        for hook in _HOOKS:
            yield from self._write_hook(change, hook)
        if change.values.get(("exec-fail-check",)):
            yield from self._write_fail_check(change)
        yield from _describe_exit_code(change)
        yield from describe_power_control(change, aborts=change.new.aborts_unfenced)
        if ("register-retry",) in change.values:
            yield from write_register_retry(change)

    def write(self, change: BlockChange) -> Iterator[Step]:
        dropped = [path for path, value in change.values.items() if value is None or value is False]
        kept = {path: value for path, value in change.values.items() if path not in dropped}

        if dropped:
            names = " and ".join(map(self.name, dropped))
            yield Step(f"remove {names} from {self.file}; {self.activation}")
        if kept:
            yield from super().write(change._replace(values=kept))

    def edit(
        self, change: BlockChange, lines: tuple[str, ...], section: str = "", *, position: str = ""
    ) -> Step:
        step = super().edit(change, lines, section, position=position)
        if len(change.design.mysqlfailover) > 1:
            return step._replace(text=f"for {change.new.of}, {step.text}")
        return step

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        flags = []
        for path, setting in change.values.items():
            value = _WITH_VALUE.get(path[-1], True) if setting is True else setting
            if value is True:
                flags.append(self.name(path))
            else:
                flags.append(f"{self.name(path)}={self.value(path, value)}")
        return (shlex.join(flags),)

    def _write_hook(self, change: BlockChange, hook: str) -> Iterator[Step]:
        """Yield the script for a hook's new actions, and the option that runs it.

        The script is named after its first action, so that a later one can run it in turn.
        """
        actions = list_new_actions(change, hook)
        if not actions:
            return

        script = name_script(change, actions[0])
        subject = f"{script} {change.where} is an executable script"
        link = f"{_SOURCE}/mysql/utilities/common/topology.py"
        yield from describe_script(change, hook, subject, link)
        yield Step(f"the arguments of --{hook} are: old host, old port, new host, new port")

        # Source: ``execute_script`` in ``common/tools.py``.
        yield Step(
            f"--{hook} takes one command, without a shell, so the script must end by running any "
            "previous one with the same arguments"
        )
        yield from super().write(change._replace(values={(hook,): script}))

    def _write_fail_check(self, change: BlockChange) -> Iterator[Step]:
        script = name_script(change, change.new.exec_fail_check)
        yield warn(
            "until the first failover, the tool passes UNKNOWN as the master, and a check that "
            "trusts that fails a healthy master over",
            precaution="the script must find the master itself: at first, its argument is UNKNOWN",
        )
        yield require(
            f"{script} {change.where} is an executable script that finds the master, sends it one "
            f"query, and exits with 1 without a reply in {change.new.fencing.timeout / 1e9:g} s",
            f"{_SOURCE}/scripts/mysqlfailover.py",
        )
        yield from super().write(change._replace(values={("exec-fail-check",): script}))
        if change.deployment:  # The files do not show the tool's version.
            yield Step("--exec-fail-check needs mysqlfailover 1.6.2 or later; 1.5.3 never runs it")


def _prepare_daemon(change: BlockChange) -> Iterator[Step]:
    """Yield what must change around the tool before it starts as another kind of daemon."""
    old, new = change.old, change.new
    gains_supervisor = new.restart is not None and not (old and old.restart)
    if gains_supervisor and new.daemon != "nodetach":
        yield warn(FOREGROUND_WARNING)

    if old is None or old.daemon == new.daemon:
        return
    if not old.daemon:
        yield warn("without --log, the daemon does not start", "its command needs --log too")
    if new.daemon != "nodetach":
        return

    if old.is_detached:
        yield warn(
            "the command no longer returns, and writes no pid file. A script must start it in the "
            f"background, and --daemon=stop no longer ends it. End the old daemon with {SIGNAL}, "
            "since SIGTERM can stop the replication",
            precaution=f"remove any Type=forking from its unit, and end it with {SIGNAL}",
        )
    text = (
        f"if systemd starts it, in its unit {change.where} (systemctl edit mysqlfailover), before "
        "the restart. With Type=forking, systemd ends it after the start timeout"
    )
    yield Step(text, ("[Service]", "Type=simple", "PIDFile="), "mysqlfailover.service")


def _write_sysctls(change: BlockChange) -> Iterator[Step]:
    lines = (
        f"net.ipv4.{key.replace('-', '_')} = {count}" for (key,), count in change.values.items()
    )
    text = f"in {_SYSCTL_FILE} {change.where}; applies at the next boot"
    yield Step(text, tuple(lines), _SYSCTL_FILE.name)
    yield Step(f"{change.where}, to apply it at once", (f"sysctl -p {_SYSCTL_FILE}",))
    yield warn_of_side_effect("a sysctl affects all connections of its host")


def _describe_exit_code(change: BlockChange) -> Iterator[Step]:
    """Yield what happens if fencing fails, where the tool ignores the script's exit code."""
    spec = change.new
    is_fencing = POWER_OFF in list_new_actions(change, "exec-before")
    affects_fencing = is_fencing or any(path[0] == "fencing" for path in change.values)
    # Source: ``run_script``, whose error the failover of 1.6.5 catches and logs.
    ignores_exit_code = spec.survives_scripts or not spec.aborts_unfenced
    if affects_fencing and ignores_exit_code:
        tool = "1.6.5" if spec.survives_scripts else "without --script-threshold, the tool"
        reason = f"{tool} ignores the hook's exit code"
        if spec.aborts_unfenced:
            yield require(f"if fencing fails, the hook kills the tool, because {reason}")
        elif change.old and change.old.aborts_unfenced and spec.survives_scripts:
            yield require("if fencing fails, the hook no longer kills the tool, so it promotes")
        else:
            yield Step(f"{reason}: if fencing fails, it still promotes")


RENDERER: Final = _MysqlFailoverRenderer()
