"""The hook scripts of mysqlfailover, through which a design updates names and addresses.

Source: ``run_script`` in ``topology.py``. Scripts have no timeout. An exit code at or above
``--script-threshold`` terminates the tool, even in the middle of a failover. From 1.6.5 on, the
failure is only logged.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple, cast

from sengu.models.base.fencing.actions import Fencing, HookCall
from sengu.models.base.fencing.names import ACTIONS
from sengu.models.base.fencing.spec import FencingSpec
from sengu.models.base.hosts.thread import ProgramExit, Wait, Work
from sengu.models.base.network.connection import End
from sengu.models.consul.http_api import HttpApi
from sengu.models.consul.scripts import (
    Step,
    deregister_master_db,
    list_register_calls,
    register_master_db,
)
from sengu.models.consul.spec import HooksSpec
from sengu.models.mysql.server import MySqlServer

if TYPE_CHECKING:
    from sengu.models.mysqlfailover.tool import MysqlFailover

type Hook = Callable[[MysqlFailover, MySqlServer, MySqlServer | None], Work[int]]
"""``hook(tool, old, new)`` runs a script on the tool's thread, and returns its exit code."""

_TIMED_OUT: Final = 124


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

    tool.record(name, old=old.address, new="" if new is None else new.address)
    code = yield from hook(tool, old, new)

    threshold = tool.spec.script_threshold
    has_failed = threshold is not None and code >= threshold
    if has_failed and name != "exec-fail-check":
        tool.record("script-failed", script=name, code=code)
        if not tool.spec.survives_scripts:
            raise ProgramExit("script-threshold")
    return code


def await_exit(
    tool: MysqlFailover,
    start: Callable[[Callable[[int], object]], object],
    deadline_ns: int | None = None,
) -> Work[int]:
    """Call ``start(done)``, and return the exit code once it calls ``done(code)``.

    At ``deadline_ns``, return the exit code of timeout(1) instead.
    """
    tool.script_serial += 1
    number = tool.script_serial
    tool.script_exit_code = None

    def on_exit(code: int) -> None:
        if number == tool.script_serial:
            tool.script_exit_code = code

    start(on_exit)
    yield Wait(deadline_ns, lambda: tool.script_exit_code is not None)
    code = cast("int | None", tool.script_exit_code)
    return _TIMED_OUT if code is None else code


@dataclass(frozen=True)
class ConsulScripts:
    """The case study's scripts (slides 69 and 70), which publish the master's name in Consul.

    They call the ``local`` agent. With ``retry_ns``, the registration is repeated there and
    on the ``servers``, because the local agent may be cut off from Consul's leader.
    """

    names: HooksSpec
    local: HttpApi
    servers: tuple[HttpApi, ...] = ()
    retry_ns: int | None = None

    def deregister(self, tool: MysqlFailover) -> Work[int]:
        """Remove the master's name, and return the exit code."""
        return (yield from await_exit(tool, partial(deregister_master_db, self.local, self.names)))

    def register(self, tool: MysqlFailover, host: str) -> Work[int]:
        """Point the master's name to a host, and return the exit code."""
        retry_ns = self.retry_ns
        if retry_ns is None:
            script = partial(register_master_db, self.local, self.names, host)
            return (yield from await_exit(tool, script))

        agents = dict.fromkeys((self.local, *self.servers))
        while True:
            for api in agents:
                if (yield from self._try_to_register(tool, api, host, retry_ns)):
                    return 0

            yield Wait(tool.kernel.now + retry_ns)
            # Skip the rounds that are certain to fail.
            yield Wait(None, lambda: any(_reaches(tool, api) and api.can_commit for api in agents))

    def _try_to_register(
        self, tool: MysqlFailover, api: HttpApi, host: str, timeout_ns: int
    ) -> Work[bool]:
        """Run the script on an agent's host, and return whether Consul accepted each call."""
        deadline_ns = tool.kernel.now + timeout_ns
        yield Wait(deadline_ns, partial(_reaches, tool, api))
        if not _reaches(tool, api):
            return False

        for call in list_register_calls(api, self.names, host):
            if (yield from await_exit(tool, partial(_run_strictly, call), deadline_ns)):
                return False
        return True


def _reaches(tool: MysqlFailover, api: HttpApi) -> bool:
    return End(tool.process, tool.connections.network).reaches(api.process.host)


def _run_strictly(call: Step, done: Callable[[int], object]) -> None:
    """Make a call as ``curl --fail`` does, whose exit code is 0 only if the call succeeded."""
    call(lambda status: done(0 if status == 200 else 1))


@dataclass(frozen=True)
class ActionScript:
    """A script that runs the named actions of a design in order.

    With ``aborts``, it ends the tool if the old master cannot be fenced.
    """

    actions: tuple[str, ...]
    fencing: Fencing
    spec: FencingSpec
    consul: ConsulScripts | None
    aborts: bool

    def __call__(self, tool: MysqlFailover, old: MySqlServer, new: MySqlServer | None) -> Work[int]:
        """Run the actions, and return the highest exit code of the Consul scripts."""
        caller = End(tool.process, tool.connections.network)
        call = HookCall(caller, self.spec, old, new)

        code = 0
        for action in self.actions:
            if action in ACTIONS:
                may_continue = yield from self.fencing.run(action, call, aborts=self.aborts)
                if not may_continue:
                    raise ProgramExit("fencing-failed")
            else:
                script_code = yield from self._update_consul(action, tool, new)
                code = max(code, script_code)
        return code

    def _update_consul(
        self, action: str, tool: MysqlFailover, new: MySqlServer | None
    ) -> Work[int]:
        assert self.consul is not None
        if action == "deregister-master-db.sh":
            return (yield from self.consul.deregister(tool))

        if new is None:
            return 0
        return (yield from self.consul.register(tool, new.process.host.name))


@dataclass(frozen=True)
class MasterQuery:
    """A script for ``--exec-fail-check`` that fails unless the master answers in time."""

    timeout_ns: int

    def __call__(self, tool: MysqlFailover, old: MySqlServer, new: MySqlServer | None) -> Work[int]:
        """Query the master, and return the exit code."""
        outcome = partial(tool.connections.connect_outcome, old)
        deadline_ns = tool.kernel.now + self.timeout_ns
        yield Wait(deadline_ns, lambda: outcome() not in ("silent", "hung"))
        return 0 if outcome() == "open" else 1
