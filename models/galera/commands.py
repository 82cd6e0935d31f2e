"""Commands that scripts can send to a node of a Galera cluster, as ``mysql -e`` sends them."""

from typing import Final

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.galera.node import GaleraNode
from sengu.models.galera.runbook import GaleraRunbook

type NodeTarget = ServerTarget[GaleraNode, GaleraRunbook]


def _get_status(target: NodeTarget) -> dict[str, object]:
    node, view = target.server, target.server.member.view
    primary = view is not None and view.primary
    return {
        "wsrep_cluster_size": len(view.members) if view is not None else 0,
        "wsrep_cluster_status": "Primary" if primary else "non-Primary",
        "wsrep_local_state_comment": "Synced" if node.synced else "Initialized",
        "wsrep_ready": "ON" if node.synced else "OFF",
    }


def _set_desync(target: NodeTarget, setting: str) -> None:
    target.server.desynced = setting.lower() in ("on", "1")


GALERA_COMMANDS: Final = (
    Command("SELECT 1", lambda target: 1, "`1`"),
    Command(
        "SHOW STATUS LIKE 'wsrep_%'",
        _get_status,
        "a dict with `wsrep_cluster_size`, `wsrep_cluster_status`, `wsrep_local_state_comment` and "
        "`wsrep_ready`",
    ),
    Command("SET GLOBAL wsrep_desync = <on>", _set_desync, "`None`", acts=True),
)
