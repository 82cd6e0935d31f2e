"""Commands that scripts can send to a MySQL server, as ``mysql -e`` sends them."""

from typing import Final

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.mysql.runbook import MySqlRunbook
from sengu.models.mysql.server import MySqlServer

type MySqlTarget = ServerTarget[MySqlServer, MySqlRunbook]


def _get_slave_status(target: MySqlTarget) -> dict[str, str] | None:
    server = target.server
    if server.master is None:
        return None
    return {
        "Master_Host": server.master.process.host.name,
        "Slave_IO_Running": server.io_thread.running,
        "Slave_SQL_Running": "Yes" if server.sql_running else "No",
    }


def _set_read_only(target: MySqlTarget, setting: str) -> None:
    target.server.set_read_only(setting.lower() in ("on", "1"))


def _change_master(target: MySqlTarget, host: str) -> None:
    server = target.runbook.store.server_on(host)
    master = target.require_other_server(server, host)
    target.server.change_master(master)


_COMMANDS_5_7: Final = (
    Command("SELECT 1", lambda target: 1, "`1`"),
    Command(
        "SELECT @@read_only", lambda target: int(target.server.read_only), "`1` if it is read-only"
    ),
    Command(
        "SHOW SLAVE STATUS",
        _get_slave_status,
        "`None` for a master; otherwise a dict with `Master_Host`, `Slave_IO_Running` and "
        "`Slave_SQL_Running`",
    ),
    Command("SET GLOBAL read_only = <on>", _set_read_only, "`None`", acts=True),
    Command("STOP SLAVE", lambda target: target.server.stop_slave(), "`None`", acts=True),
    Command("START SLAVE", lambda target: target.server.start_slave(), "`None`", acts=True),
    Command(
        "RESET SLAVE ALL",
        lambda target: target.server.reset_slave_all(),
        "`None`; it becomes a master",
        acts=True,
    ),
    Command(
        "CHANGE MASTER TO MASTER_HOST='<host>'",
        _change_master,
        "`None`; it replicates from that host after `START SLAVE`",
        acts=True,
    ),
)


def _get_replica_status(target: MySqlTarget) -> dict[str, str] | None:
    status = _get_slave_status(target)
    if status is None:
        return None

    return {
        column.replace("Master", "Source").replace("Slave", "Replica"): value
        for column, value in status.items()
    }


MYSQL_COMMANDS: Final = (
    *_COMMANDS_5_7,
    Command(
        "SHOW REPLICA STATUS",
        _get_replica_status,
        "the same as `SHOW SLAVE STATUS`, with `Source_Host`, `Replica_IO_Running` and "
        "`Replica_SQL_Running`",
    ),
    Command("STOP REPLICA", lambda target: target.server.stop_slave(), "`None`", acts=True),
    Command("START REPLICA", lambda target: target.server.start_slave(), "`None`", acts=True),
    Command(
        "RESET REPLICA ALL",
        lambda target: target.server.reset_slave_all(),
        "`None`; it becomes a source",
        acts=True,
    ),
    Command(
        "CHANGE REPLICATION SOURCE TO SOURCE_HOST='<host>'",
        _change_master,
        "`None`; it replicates from that host after `START REPLICA`",
        acts=True,
    ),
)
