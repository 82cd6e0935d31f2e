"""The text of a change for PostgreSQL, if no manager writes its configuration."""

from __future__ import annotations

from typing import Final

from sengu.models.base.instructions import (
    Renderer,
)


class PostgresqlRenderer(Renderer):
    """PostgreSQL, whose durations have a suffix because their default units differ."""

    file = "postgresql.conf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("off", "on")
    unit = ""
    activation = "reload PostgreSQL"
    members = ("primary", "replicas")
    joining = (
        "on {hosts}, copy the primary with pg_basebackup -R and start PostgreSQL; the primary's "
        "pg_hba.conf must allow replication from there"
    )
    leaving = "stop the replica on {hosts}, and drop its replication slot"


RENDERER: Final = PostgresqlRenderer()
