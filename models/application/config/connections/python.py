"""Read connections from Python source: Django settings and SQLAlchemy engines.

The code is parsed, never run. Sources: the manuals of Django ("Settings"), SQLAlchemy ("Engine
Configuration") and Flask-SQLAlchemy ("Configuration").
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from typing import Final

from sengu.models.application.config.connections.connection import (
    Setting,
    connection,
    extend_connection,
)
from sengu.models.application.config.connections.lines import find_connections, iter_lines
from sengu.models.application.config.connections.urls import parse_urls, split_hosts
from sengu.models.application.config.connections.values import Values, last_name, parse_module
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

_ENGINES: Final = {"postgres": "libpq", "postgis": "libpq", "mysql": "mysqlclient"}
"""The driver of each Django backend, keyed by a substring of the backend's name."""

_DEFAULT: Final = {"postgresql://": "libpq", "mysql://": "mysqlclient"}
"""SQLAlchemy's default drivers."""

_OVERFLOW: Final = 10
"""``max_overflow`` of QueuePool, in ``sqlalchemy/pool/impl.py``."""


def read_python(text: str, name: str) -> list[Directive]:
    """Return the connections in a module; raise SpecError if it is not valid Python."""
    source = _Source(name, parse_module(text, name))
    connections = [*source.django_connections(), *source.sqlalchemy_connections()]
    rest = (line for line in iter_lines(text, name) if line[0].line not in source.values.lines)
    return [*connections, *find_connections(rest)]


class _Source:
    """A parsed module and its evaluated values."""

    def __init__(self, name: str, program: ast.Module) -> None:
        self.name = name
        self.program = program
        self.values = Values(program)

    def mark(self, node: ast.expr) -> Mark:
        return Mark(self.name, node.lineno, node.col_offset + 1)

    def settings(self, entries: Mapping[str, ast.expr], form: str) -> list[Setting]:
        """Convert dict entries to settings; ``form`` is ``"{}": `` or ``{}=``."""
        return [
            Setting(key.lower() if key.isupper() else key, form.format(key), text, self.mark(value))
            for key, value in entries.items()
            if not isinstance(value, (ast.Dict, ast.List)) and (text := self.values.text(value))
        ]

    def django_connections(self) -> Iterator[Directive]:
        """Yield the connections in ``DATABASES`` and ``CACHES``."""
        for setting, read in (("DATABASES", self._read_database), ("CACHES", self._read_cache)):
            node = self.values.assignments.get(setting)
            for alias, value in self.values.entries(node).items():
                yield from read(
                    value,
                    dict(self.values.entries(value)) | self._find_later_assignments(setting, alias),
                )

    def _find_later_assignments(self, setting: str, alias: str) -> dict[str, ast.expr]:
        """Return later assignments such as ``DATABASES["default"]["CONN_MAX_AGE"] = 60``."""
        entries = {}
        for node in ast.walk(self.program):
            match node:
                case ast.Assign(
                    targets=[
                        ast.Subscript(
                            value=ast.Subscript(
                                value=ast.Name(id=name), slice=ast.Constant(value=target)
                            ),
                            slice=ast.Constant(value=str(key)),
                        )
                    ],
                    value=value,
                ) if (name, target) == (setting, alias):
                    entries[key] = value
        return entries

    def _read_database(self, node: ast.expr, entries: dict[str, ast.expr]) -> Iterator[Directive]:
        settings = self.settings(self.values.entries(entries.get("OPTIONS")), '"{}": ')
        if isinstance(node, ast.Call) and last_name(node) != "dict":
            # env.db("URL", default="postgres://..."), dj_database_url.config(conn_max_age=60)
            keywords = {word.arg.upper(): word.value for word in node.keywords if word.arg}
            settings += self._read_max_age(entries, '"{}": ') or self._read_max_age(
                keywords, "conn_max_age="
            )
            for url in parse_urls(self.values.text(node), self.mark(node)):
                yield extend_connection(url, _DEFAULT, "django", "OPTIONS", settings)
            return
        settings += self._read_max_age(entries, '"{}": ')
        engine = self.values.text(entries.get("ENGINE"))
        driver = next((name for word, name in _ENGINES.items() if word in engine), None)
        if driver is not None:
            hosts = split_hosts(self.values.text(entries.get("HOST")))
            yield connection(driver, "django", "OPTIONS", hosts, settings, self.mark(node))

    def _read_max_age(self, entries: Mapping[str, ast.expr], form: str) -> list[Setting]:
        key = "CONN_MAX_AGE"
        settings = self.settings({key: entries[key]} if key in entries else {}, form)
        return [setting._replace(name=key) for setting in settings]

    def _read_cache(self, node: ast.expr, entries: dict[str, ast.expr]) -> Iterator[Directive]:
        location = entries.get("LOCATION")
        if "redis" not in self.values.text(entries.get("BACKEND")).lower():
            return
        locations = location.elts if isinstance(location, (ast.List, ast.Tuple)) else [location]
        settings = self.settings(self.values.entries(entries.get("OPTIONS")), '"{}": ')
        for first_url in [
            url
            for entry in locations
            for url in parse_urls(self.values.text(entry), self.mark(node))
        ][:1]:
            # Django and django-redis name their options differently, and pass the URL on.
            yield extend_connection(first_url, {"redis://": "redis-py"}, "", "URL", settings)

    def sqlalchemy_connections(self) -> Iterator[Directive]:
        """Yield the connections of ``create_engine`` calls and of Flask-SQLAlchemy."""
        for node in ast.walk(self.program):
            if isinstance(node, ast.Call) and last_name(node) in (
                "create_engine",
                "create_async_engine",
            ):
                keywords = {keyword.arg: keyword.value for keyword in node.keywords if keyword.arg}
                yield from self._read_engine(
                    node.args[0] if node.args else keywords.get("url"), keywords
                )
        options = self.values.entries(self.values.assignments.get("SQLALCHEMY_ENGINE_OPTIONS"))
        yield from self._read_engine(
            self.values.assignments.get("SQLALCHEMY_DATABASE_URI"), options
        )

    def _read_engine(
        self, url: ast.expr | None, keywords: Mapping[str, ast.expr]
    ) -> Iterator[Directive]:
        arguments = self.settings(self.values.entries(keywords.get("connect_args")), '"{}": ')
        settings = self.settings(
            {key: keywords[key] for key in keywords if key != "connect_args"}, "{}="
        )
        overflow = self.values.text(keywords.get("max_overflow")) or str(_OVERFLOW)
        settings = [
            setting._replace(value=str(int(setting.value[:9]) + int(overflow[:9])))
            if setting.name == "pool_size" and setting.value.isdecimal() and overflow.isdecimal()
            else setting
            for setting in settings
        ]
        if url is not None:
            for directive in parse_urls(self.values.text(url), self.mark(url)):
                options = [*settings, *arguments]
                yield extend_connection(directive, _DEFAULT, "sqlalchemy", "connect_args", options)
