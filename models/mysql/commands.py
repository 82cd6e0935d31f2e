"""Commands that scripts can send to a MySQL server, as ``mysql -e`` sends them."""

from __future__ import annotations

from typing import Final, TypeAlias

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.mysql.runbook import MySqlRunbook
from sengu.models.mysql.server import MySqlServer

MySqlCalled: TypeAlias = ServerTarget[MySqlServer, MySqlRunbook]


def _slave_status(at: MySqlCalled) -> dict[str, str] | None:
    server = at.server
    if server.master is None:
        return None
    return {
        "Master_Host": server.master.process.host.name,
        "Slave_IO_Running": server.io_thread.running,
        "Slave_SQL_Running": "Yes" if server.sql_running else "No",
    }


def _read_only(at: MySqlCalled, setting: str) -> None:
    at.server.set_read_only(setting.lower() in ("on", "1"))


def _change_master(at: MySqlCalled, host: str) -> None:
    at.server.change_master(at.other(at.runbook.store.server_on(host), host))


_OF_5_7: Final = (
    Command("SELECT 1", lambda at: 1, "`1`"),
    Command("SELECT @@read_only", lambda at: int(at.server.read_only), "`1` if it is read-only"),
    Command(
        "SHOW SLAVE STATUS",
        _slave_status,
        "`None` for a master, else a dict with `Master_Host`, `Slave_IO_Running` and "
        "`Slave_SQL_Running`",
    ),
    Command("SET GLOBAL read_only = <on>", _read_only, "`None`", acts=True),
    Command("STOP SLAVE", lambda at: at.server.stop_slave(), "`None`", acts=True),
    Command("START SLAVE", lambda at: at.server.start_slave(), "`None`", acts=True),
    Command(
        "RESET SLAVE ALL",
        lambda at: at.server.reset_slave_all(),
        "`None`; a master",
        acts=True,
    ),
    Command(
        "CHANGE MASTER TO MASTER_HOST='<host>'",
        _change_master,
        "`None`; it follows that one after `START SLAVE`",
        acts=True,
    ),
)


def _replica_status(at: MySqlCalled) -> dict[str, str] | None:
    found = _slave_status(at)
    words = {
        key.replace("Master", "Source").replace("Slave", "Replica"): key for key in found or ()
    }
    return found and {new: found[old] for new, old in words.items()}


MYSQL_COMMANDS: Final = (
    *_OF_5_7,
    Command(
        "SHOW REPLICA STATUS",
        _replica_status,
        "the same as `SHOW SLAVE STATUS`, with `Source_Host`, `Replica_IO_Running` and "
        "`Replica_SQL_Running`",
    ),
    Command("STOP REPLICA", lambda at: at.server.stop_slave(), "`None`", acts=True),
    Command("START REPLICA", lambda at: at.server.start_slave(), "`None`", acts=True),
    Command(
        "RESET REPLICA ALL", lambda at: at.server.reset_slave_all(), "`None`; a source", acts=True
    ),
    Command(
        "CHANGE REPLICATION SOURCE TO SOURCE_HOST='<host>'",
        _change_master,
        "`None`; it follows that one after `START REPLICA`",
        acts=True,
    ),
)
