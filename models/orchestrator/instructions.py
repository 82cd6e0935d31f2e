"""The text of a change for Orchestrator. Source: ``config.go`` and ``docs`` of version 3.2.6."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.models.base.fencing.instructions import (
    SCRIPTS,
    describe_power_control,
    describe_script,
    list_new_actions,
)
from sengu.models.base.fencing.names import FENCING_ACTIONS, list_actions
from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    format_json,
)

_HOOKS: Final = {
    "pre-failover-processes": ("PreFailoverProcesses", "{failedHost}"),
    "post-failover-processes": ("PostMasterFailoverProcesses", "{failedHost} {successorHost}"),
}
"""The option of each hook, and the arguments of its scripts."""

_UNLESS_PLANNED: Final = "[ x$ORC_COMMAND = xgraceful-master-takeover ] || "
"""The test that skips a command in a planned takeover (``docs/topology-recovery.md``)."""

_FILTERS: Final = ("recover-master-cluster-filters",)


class _OrchestratorRenderer(Renderer):
    file = "orchestrator.conf.json"
    activation = "restart Orchestrator"
    joining = (
        "run Orchestrator on {hosts} with a backend database of its own; set RaftEnabled, "
        "RaftDataDir, RaftBind and the new RaftNodes on every node, and restart them"
    )
    leaving = "then stop the old Orchestrator on {hosts}"
    advice: ClassVar = {
        "promotion-rules": "take the server out of PromotionIgnoreHostnameFilters, and run "
        "register-candidate for it with --promotion-rule {value}, in its cron job too",
        "raft-enabled": "turn RaftEnabled {value}; Raft needs RaftDataDir, RaftBind and RaftNodes",
        "replication-lag-query": "turn ReplicationLagQuery {value}: a query that returns the lag "
        "in seconds from a heartbeat table, which the master must update",
    }

    def name(self, path: Path, version: str = "") -> str:
        name = path[-1].title().replace("-", "")
        return name.replace("Sql", "SQL").replace("Mysql", "MySQL")

    def value(self, path: Path, value: object) -> str:
        return json.dumps(["*"] * bool(value)) if path == _FILTERS else super().value(path, value)

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if change.is_new:  # The filters are empty by default, and nothing fails over.
            change = change._replace(values={_FILTERS: True, **change.values})
        hooks, options = change.split(*_HOOKS, "fencing", "fences-takeovers")
        yield from super().steps(options)
        if options.values.get(_FILTERS):
            yield Step("* matches every cluster that Orchestrator knows; list names to limit it")
        for hook in _HOOKS if hooks else ():
            yield from self._list_hook_steps(change, hook)
        yield from describe_power_control(change)

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if not change.is_new:
            alone = len(change.hosts) == 1 and change.added
            if alone:
                yield Step(f"run Orchestrator {change.where}, with the same configuration")
            yield from super().change_members(change._replace(added=()) if alone else change)
            return
        yield Step(
            f"install Orchestrator {change.where}, and let it discover the master. Its account "
            "(MySQLTopologyUser) needs SUPER, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT and "
            "RELOAD on every server. It does not move clients: they must find the new master"
        )

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        return format_json({name: json.loads(text) for name, text in self.spell(change).items()})

    def _list_hook_steps(self, change: BlockChange, hook: str) -> Iterator[Step]:
        """Yield the entries of a hook that are new, or whose conditions change."""
        spec, (option, arguments) = change.new, _HOOKS[hook]
        added = list_new_actions(change, hook)
        has_new_conditions = change.split("on-failure", "fences-takeovers")[0]
        commands = []
        for action in list_actions(getattr(spec, hook.replace("-", "_"))):
            is_fence = action in FENCING_ACTIONS
            if action in added or (is_fence and has_new_conditions):
                test = _UNLESS_PLANNED * (is_fence and not spec.fences_takeovers)
                ignore = " || true" * (is_fence and spec.fencing.on_failure == "continue")
                commands.append(f"{test}{SCRIPTS}/{action} {arguments}{ignore}")
        if commands:
            place = "before its other entries" if added else "in place of the fencing entry"
            text = f"in {self.file} {change.where}, {place}; then {self.activation}"
            yield Step(text, format_json({option: commands}), self.file)
        if any(_UNLESS_PLANNED in command for command in commands):
            yield Step("keep the test: a planned takeover runs this hook too, on a healthy master")
        yield from (describe_script(change, action) for action in added)


RENDERER: Final = _OrchestratorRenderer()
