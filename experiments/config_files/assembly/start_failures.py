"""Leave out of a draft the programs that, according to a lint rule, do not start.

A design must serve requests while nothing fails. It therefore keeps a program that it needs, such
as the primary, and the draft assumes that the error is fixed.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.findings import Violation
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.models.base.spec.sourced import as_name
lazy from sengu.experiments.config_files.assembly.config import Config
lazy from sengu.experiments.config_files.assembly.error_ledger import ErrorLedger
lazy from sengu.experiments.config_files.assembly.inventory import Inventory

_REPLICATED_STORES: Final = ("redis", "mysql", "postgresql")
_MONITORS: Final = ("sentinel", "mysqlfailover")

_WRITE_QUORUMS: Final = (
    "min-replicas-to-write",
    "min-slaves-to-write",
    "synchronous_mode_strict",
    "synchronous_node_count",
    "rpl-semi-sync-master-enabled",
    "rpl-semi-sync-master-wait-for-slave-count",
    "rpl-semi-sync-source-enabled",
    "rpl-semi-sync-source-wait-for-replica-count",
)
"""Options that make writes depend on replicas: a count, or a switch that asks for one."""

_MONITOR_RULE: Final = "monitor-needs-gtids"
"""The rule that points to MySQL's files, although the program that fails is mysqlfailover."""


def _required_replicas(files: Sequence[Config]) -> int:
    """Return the number of replicas that the primary needs in order to accept writes."""
    counts = []
    for file in files:
        for line in file.root.everywhere():
            if not line.words or line.words[0] not in _WRITE_QUORUMS:
                continue
            if line.value.isdecimal():
                counts.append(read_int(line, 0))
            elif not line.value or is_enabled(line):
                counts.append(1)
    return max(counts, default=0)


class StartFailures:
    """The findings that may prevent a program from starting.

    ``left_out`` has the block and the host of each member that was removed.
    """

    def __init__(self, inventory: Inventory, ledger: ErrorLedger) -> None:
        self._inventory = inventory
        self._ledger = ledger
        self._findings = [finding for finding in ledger.findings if finding.rule.prevents_start]
        self.left_out: set[tuple[str, str]] = set()

    def in_file(self, config: Config) -> list[Violation]:
        """Return the findings that stop the program that reads this file."""
        failures = []
        for finding in self._findings:
            if finding.rule.name == _MONITOR_RULE or finding.breach.may_start:
                continue
            if any(line.mark == finding.breach.mark for line in config.root.everywhere()):
                failures.append(finding)
        return failures

    def leave_out_manager(self, program: str, failures: Sequence[Violation]) -> None:
        """Record that a failover manager is not simulated, because these findings stop it."""
        self._ledger.mark_simulated(failures)
        reason = f"{program} does not start: {self._ledger.cite(failures[0])}"
        self._inventory.guesses.append(f"that an operator promotes a replica ({reason})")

    def leave_out_replicas(self) -> None:
        """Remove the replicas that do not start from each store."""
        if not self._findings:
            return

        inventory = self._inventory
        for group in inventory.groups_of(*_REPLICATED_STORES):
            files = [
                config
                for config in inventory.deployment.configs
                if config.program.store == group.block and config.program.block not in _MONITORS
            ]
            minimum = 1 + _required_replicas(files)
            self.leave_out_members(group, files, needed=group.hosts[:1], minimum=minimum)

    def leave_out_members(
        self, group: Group, files: Sequence[Config], needed: Sequence[str] = (), minimum: int = 1
    ) -> None:
        """Remove the members whose own file stops them.

        All stay unless the ``needed`` hosts, and at least ``minimum`` members, would remain.
        """
        failing = [(self._find_host(group, file), file) for file in files if self.in_file(file)]
        failing_hosts = {host for host, _ in failing}
        remaining = set(group.hosts) - failing_hosts
        is_viable = remaining.issuperset(needed) and len(remaining) >= minimum

        # If all files fail, so would the members that are assumed to have a copy.
        has_working_file = len(failing) < len(files)
        if has_working_file and is_viable and failing_hosts < set(group.hosts):
            for host, file in failing:
                self.leave_out(group, host, file)

    def leave_out(self, group: Group, host: str, file: Config) -> None:
        """Record that the program of ``file`` is not simulated, and remove it from its group."""
        groups = self._inventory.groups
        key = (group.block, group.name)
        members = [member for member in groups[key].members if member.host != host]
        groups[key] = replace(groups[key], members=members)
        self.left_out.add((group.block, host))

        failures = self.in_file(file)
        self._ledger.mark_simulated(failures)
        reason = f"it does not start: {self._ledger.cite(failures[0])}"
        self._inventory.guesses.append(f"that {file.program.name} on {host} stays down ({reason})")

    def _find_host(self, group: Group, file: Config) -> str:
        """Return the host of the member that reads a file; empty if it is unknown."""
        inventory = self._inventory
        owners = [
            host
            for host, _, settings in group.members
            if settings is not None and settings.mark.source == file.name and not file.hosts
        ]
        if len(owners) > 1:
            return ""

        names = [inventory.machine(aliases) for aliases in own_aliases(file)]
        names.append(inventory.find_host_for_file(file))
        candidates = owners + [as_name(name) for name in names if name]
        return next((host for host in candidates if host in group.hosts), "")
