"""Commands that scripts can send to a PostgreSQL server, as ``psql -c`` sends them."""

from typing import Final

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.postgresql.runbook import PostgresqlRunbook
from sengu.models.postgresql.server import PostgresqlServer

type PostgresqlTarget = ServerTarget[PostgresqlServer, PostgresqlRunbook]


def _promote(target: PostgresqlTarget) -> bool:
    if not target.server.in_recovery:
        raise OSError("recovery is not in progress")
    target.server.promote()
    return True


def _follow(target: PostgresqlTarget, host: str) -> None:
    target.server.follow(target.require_other_server(target.runbook.store.server_on(host), host))


def _set_read_only(target: PostgresqlTarget, setting: str) -> None:
    target.server.writes_stopped = setting.lower() in ("on", "true", "yes", "1")


POSTGRESQL_COMMANDS: Final = (
    Command("SELECT 1", lambda target: 1, "`1`"),
    Command(
        "SELECT pg_is_in_recovery()",
        lambda target: target.server.in_recovery,
        "`True` for a standby",
    ),
    Command(
        "SELECT count(*) FROM pg_stat_replication",
        lambda target: len(target.server.streaming_standbys),
        "the number of connected standbys",
    ),
    Command("SELECT pg_promote()", _promote, "`True`; it becomes the primary", acts=True),
    Command(
        "ALTER SYSTEM SET primary_conninfo = 'host=<host>'",
        _follow,
        "`None`; the standby follows that host",
        acts=True,
    ),
    Command(
        "ALTER SYSTEM SET default_transaction_read_only = <on>",
        _set_read_only,
        "`None`; the primary refuses writes while it is `on`",
        acts=True,
    ),
)
