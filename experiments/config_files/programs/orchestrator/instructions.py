"""The text of a change for Orchestrator. Source: ``config.go`` and ``docs`` of version 3.2.6."""

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, ClassVar, Final

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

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
    format_json,
    require,
    warn,
)
from sengu.experiments.config_files.programs.mysql.dialect import Dialect
from sengu.models.base.fencing.names import FENCING_ACTIONS
lazy from sengu.experiments.config_files.base.differences import Difference

_MANUAL: Final = "https://github.com/percona/orchestrator/blob/master/docs"

# The original, openark/orchestrator, is archived, and needs SHOW SLAVE STATUS, which 8.4 lacks.
# Sources: DISTMYSQL-440 in Percona's history, and github.com/ProxySQL/orchestrator/issues/120.
_FOR_MYSQL: Final = "Percona's Orchestrator 3.2.6-15 or later"
_FOR_MARIADB: Final = "ProxySQL's Orchestrator 4.32.0 or later"
_MARIADB_MANUAL: Final = "https://github.com/ProxySQL/orchestrator/blob/master/docs"

_HOOKS_MANUAL: Final = f"{_MANUAL}/configuration-recovery.md#hooks"
_HOOKS: Final = {
    "pre-failover-processes": "PreFailoverProcesses",
    "post-failover-processes": "PostMasterFailoverProcesses",
}
_GUARDS: Final = ("fences-takeovers", "fences-non-writeable-master")
_FILTERS: Final = ("recover-master-cluster-filters",)

# GracefulMasterTakeover and checkAndRecoverNonWriteableMaster in topology_recovery.go.
_HEALTHY_MASTER: Final = (
    "Orchestrator runs this hook on a healthy master too, so it must not fence if ORC_COMMAND is "
    "graceful-master-takeover or ORC_FAILURE_TYPE is NoWriteableMasterStructureWarning"
)
_SPARE_HEALTHY_MASTER: Final = (
    "make sure that no hook fences a healthy master: Orchestrator also runs them for a planned "
    "takeover, and for a read-only master of any cluster"
)
# executeCheckAndRecoverFunction runs the second hook.
NON_WRITEABLE_WARNING: Final = (
    "RecoverNonWriteableMaster acts on every cluster, despite the filters, and runs "
    "PreFailoverProcesses and PostFailoverProcesses on the healthy master: fencing there must skip "
    "NoWriteableMasterStructureWarning"
)
AUTO_POSITION_WARNING: Final = (
    "every server needs gtid_mode = ON first, and a replica's gtid_executed must cover the data "
    "that it already has"
)
WILDCARD_WARNING: Final = "* allows a failover in every cluster that Orchestrator knows"


class _OrchestratorRenderer(Renderer):
    file = "orchestrator.conf.json"
    joining = "Orchestrator runs on {hosts}, with the same configuration and scripts"
    procedure = f"{_MANUAL}/deployment-raft.md"
    advice: ClassVar = {
        "promotion-rules": "the server is not in PromotionIgnoreHostnameFilters, and "
        "register-candidate, in its cron job too, uses --promotion-rule {value}",
        "raft-enabled": "RaftEnabled is {value}",
        "replication-lag-query": "ReplicationLagQuery is {value}: a query that returns the lag "
        "in seconds from a heartbeat table, which the master must update",
    }
    warnings: ClassVar = {"recover-non-writeable-master": NON_WRITEABLE_WARNING}
    precautions: ClassVar = {"recover-non-writeable-master": _SPARE_HEALTHY_MASTER}
    title = "Orchestrator"
    # Source: ``go/config/config.go`` of these releases, and of those before them.
    first_releases: ClassVar = {
        "prevent-cross-data-center-master-failover": "3.0.14",
        "delay-master-promotion-if-sql-thread-not-up-to-date": "3.1.0",
        "recover-non-writeable-master": "3.2.5",
    }

    def name(self, path: Path, version: str = "") -> str:
        name = path[-1].title().replace("-", "")
        return name.replace("Sql", "SQL").replace("Mysql", "MySQL")

    def value(self, path: Path, value: object) -> str:
        if path == _FILTERS:
            return json.dumps(["*"] if value else [])
        return super().value(path, value)

    def predates(self, change: BlockChange, release: str) -> bool | None:
        return False if change.is_new else super().predates(change, release)

    def list_drift_warnings(self, difference: Difference, deployment: Deployment) -> Iterator[str]:
        yield from super().list_drift_warnings(difference, deployment)
        if (difference.key,) == _FILTERS:
            yield WILDCARD_WARNING

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if change.is_new:  # The filters are empty by default, and nothing fails over.
            change = change._replace(values={_FILTERS: True, **change.values})

        added = (action for key in _HOOKS for action in list_new_actions(change, key))
        guards, _ = change.split(*_GUARDS)
        if guards or any(action in FENCING_ACTIONS for action in added):
            yield warn(_HEALTHY_MASTER, _SPARE_HEALTHY_MASTER)

        _, options = change.split(*_HOOKS, *_GUARDS, "fencing")
        yield from super().steps(options.split("raft-enabled")[1])
        if ("raft-enabled",) in change.values or (change.added and len(change.hosts) > 1):
            yield _describe_election(change)
        if options.values.get(_FILTERS):
            yield Step(WILDCARD_WARNING)

        for key, hook in _HOOKS.items():
            subject = f"{hook} in {self.file} {change.where} begins with a script"
            yield from describe_script(change, key, subject, _HOOKS_MANUAL)
            if list_new_actions(change, key):
                yield Step(f"a change of {hook} {self.activation}")
        if guards:
            yield require("the fencing script succeeds without acting in both cases", _HOOKS_MANUAL)

        on_failure = change.values.get(("fencing", "on-failure"))
        if on_failure:
            code = "0" if on_failure == "continue" else "an error, which aborts the failover,"
            yield require(f"the fencing script exits with {code} if it fails", _HOOKS_MANUAL)

        aborts = change.new.fencing.on_failure != "continue"
        yield from describe_power_control(change, aborts=aborts)

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if change.is_new:
            yield from _describe_installation(change)
        else:
            yield from super().change_members(change)

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        return format_json({name: json.loads(text) for name, text in self.spell(change).items()})


def _describe_installation(change: BlockChange) -> Iterator[Step]:
    """Yield a maintained release that reads the servers, and the protection of its API."""
    servers = change.design.mysql[change.name]
    dialect = Dialect(change._replace(new=servers, version=servers.version))
    release = _FOR_MARIADB if dialect.is_mariadb else _FOR_MYSQL
    manual = _MARIADB_MANUAL if dialect.is_mariadb else _MANUAL

    yield require(
        f"{release} runs {change.where}, and has discovered the master. It does not move clients: "
        "they must find the new master",
        f"{manual}/install.md",
        precaution=f"install {release}",
        targets=change.member_targets,
    )
    if dialect.may_be_mariadb:
        yield Step(f"for MariaDB, install {_FOR_MARIADB} instead: {_MARIADB_MANUAL}/install.md")

    # Source: ``ListenAddress`` and ``AuthenticationMethod`` in ``config.go``, ``httpbase.go``, and
    # ``go/raft/http_client.go``, with which a node calls the leader.
    yield warn(
        "by default, Orchestrator's API listens on all addresses, and lets anyone start a failover",
        precaution="set its AuthenticationMethod, or anyone can start a failover",
    )
    yield require(
        'each Orchestrator has "AuthenticationMethod": "basic" from its first start, with the same '
        "HTTPAuthUser and HTTPAuthPassword; orchestrator-client takes them from "
        "ORCHESTRATOR_AUTH_USER and ORCHESTRATOR_AUTH_PASSWORD",
        f"{manual}/security.md",
    )


def _describe_election(change: BlockChange) -> Step:
    """Return what makes several nodes elect one leader. Without it, each fails over by itself."""
    if not change.new.raft_enabled and len(change.hosts) == 1:
        return require(f'Orchestrator {change.where} has "RaftEnabled": false, the default')
    if not change.new.raft_enabled:
        return require(
            f'Orchestrator {change.where} has "RaftEnabled": false, and all nodes share one MySQL '
            "backend, in which they elect the active one",
            f"{_MANUAL}/deployment-shared-backend.md",
        )
    return require(
        f'each Orchestrator {change.where} has "RaftEnabled": true, its own backend and '
        "RaftDataDir, its own address as RaftBind, and the addresses of all nodes as RaftNodes; "
        "that applies at the next start",
        f"{_MANUAL}/configuration-raft.md",
    )


RENDERER: Final = _OrchestratorRenderer()
