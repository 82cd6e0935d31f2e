"""Exit handling of mysqlfailover, after SIGTERM or an uncaught exception.

Source: the ``finally`` clauses of ``auto_failover`` and ``auto_failover_as_daemon`` in
``rpl_admin.py``, and ``cleanup`` in ``failover_daemon.py``. Measurements: the scenarios
``term-foreground`` and ``term-detached`` in ``tests/fidelity/data/mysqlfailover-failovers``.
"""

from typing import TYPE_CHECKING

from sengu.models.mysqlfailover.start import unregister

if TYPE_CHECKING:
    from sengu.models.mysqlfailover.tool import MysqlFailover


def clean_up(tool: MysqlFailover) -> None:
    """Try to unregister. That needs a connection, which the tool closes before each sleep."""
    if tool.is_connected_to_master:
        unregister(tool)

    if tool.spec.deletes_row_at_exit and tool.connections.connect_outcome(tool.master) == "open":
        _delete_row(tool)


def _delete_row(tool: MysqlFailover) -> None:
    """Delete any registration with the binary log on. Replicas lack the table: error 1146."""
    master = tool.master
    if not master.failover_console:
        return

    master.failover_console = ""
    for server in tool.servers.values():
        if server.master is master and not server.failover_console:
            server.stop_at_bad_event("table mysql.failover_console does not exist")
