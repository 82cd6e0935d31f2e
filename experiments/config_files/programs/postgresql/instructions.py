"""The text of a change for PostgreSQL, if no manager writes its configuration."""

from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    Renderer,
)


class PostgresqlRenderer(Renderer):
    """PostgreSQL, whose durations have a suffix because their default units differ."""

    file = "postgresql.conf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("off", "on")
    unit = ""
    members = ("primary", "replicas")
    joining = "a standby on {hosts} streams from the primary"
    leaving = "{hosts} has no standby, and the primary no replication slot for it"
    procedure = "https://www.postgresql.org/docs/current/warm-standby.html"
    # Source: postgresql@.service of Debian 12.
    warnings: ClassVar = {"restart": "on Debian, Restart= defeats pg_ctlcluster stop"}
    precautions: ClassVar = {
        "restart": "on Debian, stop PostgreSQL with systemctl, because pg_ctlcluster stop is undone"
    }


RENDERER: Final = PostgresqlRenderer()
