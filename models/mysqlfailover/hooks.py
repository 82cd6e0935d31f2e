"""The hook scripts of mysqlfailover, through which a design updates names and addresses.

Source: ``run_script`` in ``topology.py``. Scripts have no timeout. An exit code at or above
``--script-threshold`` terminates the tool, even in the middle of a failover. From 1.6.5 on, the
failure is only logged.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from sengu.models.base.hosts.thread import ProgramExit, Wait, Work
from sengu.models.mysql.server import MySqlServer

if TYPE_CHECKING:
    from sengu.models.mysqlfailover.tool import MysqlFailover

Hook: TypeAlias = Callable[[MySqlServer, "MySqlServer | None", Callable[[int], object]], object]
"""``hook(old, new, done)`` starts a script, and calls ``done(exit_code)`` when it ends."""


class Hooks(NamedTuple):
    """The hook scripts of one mysqlfailover; None if not configured.

    ``exec_fail_check`` replaces all built-in checks and runs in every cycle. Any non-zero exit code
    starts a failover at once. Version 1.5.3 accepts the option but never runs the script.

    ``exec_before`` runs after the candidate has caught up and before anything is switched.
    ``exec_after`` runs once the replicas have been started. ``exec_post_failover`` runs 5 s later;
    it also runs, without a new master, when the tool exits in ``fail`` mode.
    """

    exec_fail_check: Hook | None = None
    exec_before: Hook | None = None
    exec_after: Hook | None = None
    exec_post_failover: Hook | None = None


def run_script(
    tool: MysqlFailover, name: str, hook: Hook | None, old: MySqlServer, new: MySqlServer | None
) -> Work[int]:
    """Run a script, wait for it without a timeout, and return its exit code."""
    if hook is None:
        return 0
    tool.script_serial += 1
    number = tool.script_serial
    tool.script_exit_code = None

    def on_exit(code: int) -> None:
        if number == tool.script_serial:
            tool.script_exit_code = code

    tool.record(name, old=old.address, new="" if new is None else new.address)
    hook(old, new, on_exit)
    yield Wait(None, lambda: tool.script_exit_code is not None)
    code = _exit_code(tool)
    threshold = tool.spec.script_threshold
    if threshold is not None and code >= threshold and name != "exec-fail-check":
        tool.record("script-failed", script=name, code=code)
        if not tool.spec.survives_scripts:
            raise ProgramExit("script-threshold")
    return code


def _exit_code(tool: MysqlFailover) -> int:
    return 0 if tool.script_exit_code is None else tool.script_exit_code
