"""Read files with a section for each database: ``pgbouncer.ini`` and Rails' ``database.yml``.

Sources: ``doc/config.md`` of PgBouncer; Rails' ``PostgreSQLAdapter``, which passes unknown options
to libpq; the README of mysql2.
"""

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.programs.application.connections.connection import (
    ClientSetting,
    connection,
    extend_connection,
)
from sengu.experiments.config_files.programs.application.connections.urls import (
    parse_urls,
    split_hosts,
)
from sengu.experiments.spec.errors import Mark

POOLER: Final = re.compile(r"^[ \t]*\[(databases|pgbouncer)\][ \t]*$", re.MULTILINE | re.IGNORECASE)

_ADAPTERS: Final = {
    "postgresql": "libpq for Ruby",
    "postgis": "libpq for Ruby",
    "mysql2": "mysql2 for Ruby",
}
_NON_PRODUCTION: Final = ("development", "test")
"""Environments that serve no users."""


def read_pgbouncer(text: str, file: str) -> Iterator[Directive]:
    """Yield a connection to each host, with the settings of ``[pgbouncer]``."""
    section = ""
    databases: dict[str, Mark] = {}
    settings = []

    for mark, line in numbered_lines(text, file):
        if line.startswith((";", "#")):
            continue

        name, _, value = (part.strip() for part in line.partition("="))
        if line.startswith("["):
            section = line.strip("[] ").lower()
        elif section == "databases":
            if host := re.search(r"(?<!\w)host\s*=\s*'?([^\s']+)", value):
                databases.setdefault(host[1], mark)
        elif section == "pgbouncer":
            settings.append(ClientSetting(name, f"{name} = ", value, mark))

    for hosts, mark in databases.items():
        yield connection("PgBouncer", "pgbouncer", "ini", split_hosts(hosts), settings, mark)


def read_rails(root: Directive) -> Iterator[Directive]:
    """Yield the connection of each section that names an adapter."""
    for section in root.inside:
        adapter = section.last("adapter")
        url = section.last("url")
        host = section.last("host")

        driver = _ADAPTERS.get(adapter.value) if adapter else None
        if driver is None or section.words[0] in _NON_PRODUCTION:
            yield from read_rails(section)  # with several databases, each has a section of its own
            continue

        settings = []
        for entry in section.inside:
            name = entry.words[0]
            settings.append(ClientSetting(name, f"{name}: ", entry.value, entry.mark))

        if url:
            for directive in parse_urls(url.value, url.mark):
                drivers = {directive.words[1]: driver}
                yield extend_connection(directive, drivers, "activerecord", "yaml", settings)
        elif host:
            hosts = split_hosts(host.value)
            yield connection(driver, "activerecord", "yaml", hosts, settings, host.mark)
