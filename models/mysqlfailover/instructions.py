"""The text of a change for mysqlfailover: its command line, its scripts and its host.

Source: ``scripts/mysqlfailover.py`` and ``common/topology.py`` of MySQL Utilities 1.6.5.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.fencing.instructions import (
    SCRIPTS,
    describe_power_control,
    describe_script,
    list_new_actions,
)
from sengu.models.base.fencing.names import POWER_OFF
from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    Values,
)

_HOOKS: Final = ("exec-before", "exec-after", "exec-post-failover")
_SYSCTLS: Final = ("tcp-retries2", "tcp-syn-retries")
_WITH_VALUE: Final[Mapping[str, object]] = {
    "daemon": "start",
    "discover-slaves-login": "USER:PASSWORD",
}
"""The switches of a design that take a value on the command line."""


class _MysqlFailoverRenderer(Renderer):
    file = "the command of mysqlfailover"
    activation = "restart it with the current master as --master"
    flags = ("force", "pedantic", *_WITH_VALUE)
    members = ("host",)
    joining = "run mysqlfailover on {hosts}; its accounts must be valid from there"
    leaving = "before that, stop it on {hosts}: a second instance starts in fail mode"
    advice: ClassVar = {
        "slaves": "list all replicas in --slaves, and restart mysqlfailover",
        "ping-answered": "turn ICMP echo {value} between mysqlfailover and the servers",
    }

    def name(self, path: Path, version: str = "") -> str:
        return f"--{path[-1]}"

    def steps(self, change: BlockChange) -> Iterator[Step]:
        sysctls, others = change.split(*_SYSCTLS)
        if sysctls:
            lines = (f"net.ipv4.{key.replace('-', '_')} = {n}" for (key,), n in sysctls.items())
            text = f"in /etc/sysctl.conf {change.where}, then run sysctl -p"
            yield Step(text, tuple(lines), "sysctl.conf")
        _, options = others.split("fencing", *_HOOKS)
        scripts: Values = {
            (hook,): f"{SCRIPTS}/{hook}" for hook in _HOOKS if list_new_actions(change, hook)
        }
        values = {**options.values, **scripts}
        if check := values.get(("exec-fail-check",)):
            values["exec-fail-check",] = f"{SCRIPTS}/{check}"
        on_failure = change.values.get(("fencing", "on-failure"))
        if on_failure and not change.new.survives_scripts:
            values["script-threshold",] = 1 if on_failure == "abort" else None
        yield from super().steps(change._replace(values=values))
        yield from _describe_scripts(change)
        yield from describe_power_control(change)

    def write(self, change: BlockChange) -> Iterator[Step]:
        dropped = [path for path, value in change.values.items() if value is None or value is False]
        kept = {path: value for path, value in change.values.items() if path not in dropped}
        if dropped:
            names = " and ".join(map(self.name, dropped))
            yield Step(
                f"remove {names} from {self.file}" + f", then {self.activation}" * (not kept)
            )
        if kept:
            yield from super().write(change._replace(values=kept))

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        flags = (
            self.name(path) if value is True else f"{self.name(path)}={self.value(path, value)}"
            for path, switch in change.values.items()
            for value in [_WITH_VALUE.get(path[-1], switch)]
        )
        return (shlex.join(flags),)


def _describe_scripts(change: BlockChange) -> Iterator[Step]:
    """Yield what the new scripts must do."""
    spec = change.new
    for hook in _HOOKS:
        if actions := list_new_actions(change, hook):
            yield Step(
                f"{hook} gets the host and port of the old master, then of the new. It must run "
                f"{' and '.join(actions)} before what the hook does today"
            )
            yield from (describe_script(change, action) for action in actions)
    if change.values.get(("exec-fail-check",)):
        yield Step(
            "write query-master: it must send one query to the master, and exit with 1 without a "
            f"reply in {spec.fencing.timeout / 1e9:g} s. It must find the master itself: 1.6.5 "
            "passes UNKNOWN until the first failover, and a script that trusts that fails over"
        )
    is_fencing = POWER_OFF in list_new_actions(change, "exec-before")
    if is_fencing or any(path[0] == "fencing" for path in change.values):
        # Source: ``run_script``, whose error the failover of 1.6.5 catches and logs.
        tool = "1.6.5" if spec.survives_scripts else "without --script-threshold, the tool"
        remedy = "the hook must kill the tool" if spec.aborts_unfenced else "it still promotes"
        if spec.survives_scripts or not spec.aborts_unfenced:
            yield Step(f"{tool} ignores the hook's exit code: if fencing fails, {remedy}")


RENDERER: Final = _MysqlFailoverRenderer()
