"""Read connections from Python source: Django settings and SQLAlchemy engines.

The code is parsed, never run. Sources: the manuals of Django ("Settings"), SQLAlchemy ("Engine
Configuration") and Flask-SQLAlchemy ("Configuration").
"""

import ast
from collections.abc import Iterator, Mapping
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.application.connections.connection import (
    ClientSetting,
    connection,
    extend_connection,
)
from sengu.experiments.config_files.programs.application.connections.lines import (
    find_connections,
    iter_lines,
)
from sengu.experiments.config_files.programs.application.connections.urls import (
    parse_urls,
    split_hosts,
)
from sengu.experiments.config_files.programs.application.connections.values import (
    Values,
    last_name,
    parse_module,
)
from sengu.experiments.spec.errors import Mark

_ENGINES: Final = {"postgres": "libpq", "postgis": "libpq", "mysql": "mysqlclient"}
"""The driver of each Django backend, keyed by a substring of the backend's name."""

_DEFAULT: Final = {"postgresql://": "libpq", "mysql://": "mysqlclient"}
"""SQLAlchemy's default drivers."""

_OVERFLOW: Final = 10
"""``max_overflow`` of QueuePool, in ``sqlalchemy/pool/impl.py``."""

_ENGINE_FACTORIES: Final = ("create_engine", "create_async_engine")

# The text before a value, with ``{}`` for its name.
_DICT_ENTRY: Final = '"{}": '
_KEYWORD: Final = "{}="


def read_python(text: str, name: str) -> list[Directive]:
    """Return the connections in a module; raise SpecError if it is not valid Python."""
    source = _Source(name, parse_module(text, name))
    connections = [*source.django_connections(), *source.sqlalchemy_connections()]

    # The lines that were not evaluated may still contain URLs.
    evaluated = source.values.lines
    rest = [(mark, line) for mark, line in iter_lines(text, name) if mark.line not in evaluated]
    return [*connections, *find_connections(rest)]


class _Source:
    """A parsed module and its evaluated values."""

    def __init__(self, name: str, program: ast.Module) -> None:
        self.name = name
        self.program = program
        self.values = Values(program)

    def mark(self, node: ast.expr) -> Mark:
        return Mark(self.name, node.lineno, node.col_offset + 1)

    def settings(self, entries: Mapping[str, ast.expr], form: str) -> list[ClientSetting]:
        """Convert scalar entries to settings; ``form`` is `_DICT_ENTRY` or `_KEYWORD`."""
        settings = []
        for key, value in entries.items():
            if isinstance(value, (ast.Dict, ast.List)):
                continue

            text = self.values.text(value)
            if text:
                name = key.lower() if key.isupper() else key
                settings.append(ClientSetting(name, form.format(key), text, self.mark(value)))
        return settings

    def _read_options(self, node: ast.expr | None) -> list[ClientSetting]:
        """Return the settings in a dict of driver options."""
        return self.settings(self.values.entries(node), _DICT_ENTRY)

    def django_connections(self) -> Iterator[Directive]:
        """Yield the connections in ``DATABASES`` and ``CACHES``."""
        for setting, read in (("DATABASES", self._read_database), ("CACHES", self._read_cache)):
            node = self.values.assignments.get(setting)
            for alias, value in self.values.entries(node).items():
                entries = dict(self.values.entries(value))
                entries.update(self._find_later_assignments(setting, alias))
                yield from read(value, entries)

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
        settings = self._read_options(entries.get("OPTIONS"))
        max_age = self._read_max_age(entries, _DICT_ENTRY)
        settings += max_age

        if isinstance(node, ast.Call) and last_name(node) != "dict":
            # env.db("URL", default="postgres://..."), dj_database_url.config(conn_max_age=60)
            if not max_age:
                keywords = {word.arg.upper(): word.value for word in node.keywords if word.arg}
                settings += self._read_max_age(keywords, "conn_max_age=")
            for url in parse_urls(self.values.text(node), self.mark(node)):
                yield extend_connection(url, _DEFAULT, "django", "OPTIONS", settings)
            return

        engine = self.values.text(entries.get("ENGINE"))
        driver = next((name for word, name in _ENGINES.items() if word in engine), None)
        if driver is not None:
            hosts = split_hosts(self.values.text(entries.get("HOST")))
            yield connection(driver, "django", "OPTIONS", hosts, settings, self.mark(node))

    def _read_max_age(self, entries: Mapping[str, ast.expr], form: str) -> list[ClientSetting]:
        key = "CONN_MAX_AGE"
        if key not in entries:
            return []

        settings = self.settings({key: entries[key]}, form)
        return [setting._replace(name=key) for setting in settings]

    def _read_cache(self, node: ast.expr, entries: dict[str, ast.expr]) -> Iterator[Directive]:
        backend = self.values.text(entries.get("BACKEND"))
        if "redis" not in backend.lower():
            return

        settings = self._read_options(entries.get("OPTIONS"))
        location = entries.get("LOCATION")
        locations = location.elts if isinstance(location, (ast.List, ast.Tuple)) else [location]
        urls: list[Directive] = []
        for entry in locations:
            urls.extend(parse_urls(self.values.text(entry), self.mark(node)))

        if urls:
            # Django and django-redis name their options differently, and pass the URL on.
            yield extend_connection(urls[0], {"redis://": "redis-py"}, "", "URL", settings)

    def sqlalchemy_connections(self) -> Iterator[Directive]:
        """Yield the connections of ``create_engine`` calls and of Flask-SQLAlchemy."""
        for node in ast.walk(self.program):
            if isinstance(node, ast.Call) and last_name(node) in _ENGINE_FACTORIES:
                keywords = {keyword.arg: keyword.value for keyword in node.keywords if keyword.arg}
                url = node.args[0] if node.args else keywords.get("url")
                yield from self._read_engine(url, keywords)

        assignments = self.values.assignments
        options = self.values.entries(assignments.get("SQLALCHEMY_ENGINE_OPTIONS"))
        url = assignments.get("SQLALCHEMY_DATABASE_URI")
        yield from self._read_engine(url, options)

    def _read_engine(
        self, url: ast.expr | None, keywords: Mapping[str, ast.expr]
    ) -> Iterator[Directive]:
        driver_settings = self._read_options(keywords.get("connect_args"))
        pool_keywords = {key: value for key, value in keywords.items() if key != "connect_args"}
        pool_settings = self.settings(pool_keywords, _KEYWORD)
        overflow = self.values.text(keywords.get("max_overflow")) or str(_OVERFLOW)
        if url is None:
            return

        settings = [_add_overflow(setting, overflow) for setting in pool_settings]
        settings += driver_settings
        for directive in parse_urls(self.values.text(url), self.mark(url)):
            yield extend_connection(directive, _DEFAULT, "sqlalchemy", "connect_args", settings)


def _add_overflow(setting: ClientSetting, overflow: str) -> ClientSetting:
    """Add ``max_overflow`` to ``pool_size``, and return any other setting unchanged."""
    are_numbers = setting.value.isdecimal() and overflow.isdecimal()
    if setting.name != "pool_size" or not are_numbers:
        return setting

    max_connections = int(setting.value[:9]) + int(overflow[:9])
    return setting._replace(value=str(max_connections))
