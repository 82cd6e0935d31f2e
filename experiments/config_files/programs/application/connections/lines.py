"""Read connection URLs and pool settings from properties, environment and YAML files.

Spring Boot treats ``max-lifetime``, ``maxLifetime`` and ``MAXLIFETIME`` alike ("Relaxed Binding").
HikariCP passes unknown options to the driver (its README), and Tomcat takes them from
``connectionProperties``.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.application.connections.connection import (
    HOST_VARIABLE,
    READER,
    ClientSetting,
    connection,
)
from sengu.experiments.config_files.programs.application.connections.urls import (
    parse_libpq_strings,
    parse_urls,
    split_hosts,
)
from sengu.experiments.spec.errors import Mark
from sengu.models.application.drivers import DRIVERS, POOLS

Line = tuple[Mark, str]

_COMMENT: Final = re.compile(r"#|//|;|\*|--\s|<!--")
_NO_APPLICATION: Final = re.compile(
    r"exporter|data_source_name|redis[._]addr|flyway|liquibase|sqlalchemy\.url|conninfo"
    r"|\bpsql\s|\bpg_(?:isready|dump|basebackup|rewind)\b",
    re.IGNORECASE,
)


def _normalise(name: str) -> str:
    return re.sub(r"[^a-z0-9]", "", name.lower())


_JAVA: Final = {
    _normalise(name): name
    for options in (POOLS["hikaricp"], DRIVERS["pgjdbc"].options, DRIVERS["Connector/J"].options)
    for name in options
}
_WORDS: Final = "|".join(re.sub(r"(?<!^)(?=[A-Z])", "[-_]?", name) for name in _JAVA.values())
_POOL_SETTING: Final = re.compile(
    rf"(?<![A-Za-z0-9?&])(?P<key>{_WORDS})(?P<sign>[\"']?\s*[=:,]\s*[\"']?)"
    r"(?P<value>\$\{[^{}]*\}|\w+)",
    re.IGNORECASE,
)
_POOL_CONTEXT: Final = re.compile(r"hikari|data-?source|connection-?properties", re.IGNORECASE)
"""Words that mark a line as a setting of a pool or its driver, not of another client."""

_MAX_PREFIX: Final = 100
"""The number of characters examined before an option; a line may have thousands of options."""

_HIKARI: Final = re.compile(r"hikari|spring[._]datasource", re.IGNORECASE)
_OTHER_POOL: Final = re.compile(r"druid|dbcp|c3p0|agroal|tomcat\.jdbc", re.IGNORECASE)

_DEFAULT: Final = re.compile(r"\$\{[\w.]+:-?([^{}]*)\}")
"""A variable with a default value, in Spring or shell syntax."""

_REDIS: Final = re.compile(
    r"spring[._](?:data[._])?redis[._](?P<key>[\w.-]+)(?P<sign>\s*[=:]\s*)(?P<value>.*)", re.I
)
_REDIS_TIMEOUTS: Final = {"timeout": "timeout", "connecttimeout": "connectTimeout"}

HOST_NAME: Final = (
    r"PGHOST(?:ADDR)?|(?:[A-Z0-9]{1,30}_){0,4}?"
    r"(?:(?:POSTGRES(?:QL)?|PG|MYSQL|MARIADB|REDIS)(?:_DB)?|DB|DATABASE)_(?:HOST(?:NAME)?|ADDRESS)"
)
"""The variables that name a store's host: libpq's ("Environment Variables"), and common ones."""

_VARIABLE: Final = re.compile(
    r"(?:^|\.|export |Environment=\"?)([A-Z0-9_]{1,200})(?:=|: )[\"']?([^\s\"']*)"
)
_HOST_NAME: Final = re.compile(HOST_NAME)
_SCHEMES: Final = {"postgresql": "POSTGRES|(?:^|_)PG", "mysql": "MYSQL|MARIADB", "redis": "REDIS"}
_LIBPQ_ROLE: Final = "target_session_attrs"

_FOR_READS: Final = re.compile(
    r"(?<![a-z])(?:read(?:er|s|only)?(?!.?write)|replicas?|slaves?|standby|ro)(?![a-z])",
    re.IGNORECASE,
)
"""Heuristic: the words in the name of a setting that mark a connection for reads."""


def iter_lines(text: str, name: str) -> Iterator[Line]:
    """Yield the lines that are not comments."""
    for number, line in enumerate(text.split("\n"), 1):
        stripped = line.strip()
        if stripped and not _COMMENT.match(stripped):
            indent = len(line) - len(line.lstrip())
            yield Mark(name, number, indent + 1), stripped


def flatten_yaml(root: Directive, prefix: str = "") -> Iterator[Line]:
    """Flatten YAML to one line per value, such as ``spring.url: value``."""
    for child in root.inside:
        path = f"{prefix}{child.words[0]}"
        if child.value:
            yield child.mark, f"{path}: {child.value}"
        yield from flatten_yaml(child, f"{path}.")


def _substitute_defaults(line: str) -> str:
    """Replace variables with their defaults, which may be nested one level deep."""
    return _DEFAULT.sub(r"\1", _DEFAULT.sub(r"\1", line))


def is_auxiliary(words: str) -> bool:
    """Return whether a line configures monitoring, migrations or replication."""
    return _NO_APPLICATION.search(words) is not None


def find_connections(lines: Iterable[Line]) -> list[Directive]:
    """Return the connections in a group of related lines."""
    relevant = [
        (mark, _substitute_defaults(line)) for mark, line in lines if not is_auxiliary(line)
    ]
    return [*_connection_strings(relevant), *_spring_redis(relevant), *_host_variables(relevant)]


def _connection_strings(lines: list[Line]) -> Iterator[Directive]:
    """Yield the connection of each URL and libpq string."""
    settings_by_source = _group_settings(lines)
    all_settings: dict[str, ClientSetting] = {}
    for settings in settings_by_source.values():
        all_settings.update(settings)

    text = "\n".join(line for _, line in lines)
    uses_hikari = _HIKARI.search(text) and not _OTHER_POOL.search(text)
    pool = "hikaricp" if uses_hikari else ""

    for mark, line in lines:
        if "=" not in line and "://" not in line:
            continue

        # A URL gets the settings of its own data source. If there are none, it gets all settings.
        settings = settings_by_source.get(_data_source_name(line), all_settings)
        for directive in parse_urls(line, mark, pool, list(settings.values())):
            yield _mark_reader(directive, line)
        for directive in parse_libpq_strings(line, mark):
            yield _mark_reader(directive, line)


def _group_settings(lines: Iterable[Line]) -> dict[str, dict[str, ClientSetting]]:
    """Return the Java pool and driver settings, by data source and name."""
    by_source: dict[str, dict[str, ClientSetting]] = {}
    for mark, line in lines:
        for setting in _parse_settings(mark, line):
            settings = by_source.setdefault(_data_source_name(line), {})
            settings[setting.name] = setting
    return by_source


def _mark_reader(directive: Directive, line: str) -> Directive:
    """Mark a connection for reads, such as that of ``REPLICA_URL``."""
    name = re.split("[=:]", line, maxsplit=1)[0]
    if not _FOR_READS.search(name):
        return directive

    marker = Directive((READER,), directive.mark)
    return replace(directive, inside=(*directive.inside, marker))


def _host_variables(lines: Iterable[Line]) -> Iterator[Directive]:
    """Yield the hosts that variables name. ``DB_HOST`` may be that of any SQL database."""
    values = {}
    marks = {}
    for mark, line in lines:
        if match := _VARIABLE.search(line):
            name, value = match.groups()
            values[name] = value
            marks[name] = mark

    role = values.get("PGTARGETSESSIONATTRS", "")
    for name, mark in marks.items():
        hosts = _read_hosts(name, values)
        if not hosts:
            continue

        settings = [ClientSetting(_LIBPQ_ROLE, f"{_LIBPQ_ROLE}=", role, mark)]
        schemes = [scheme for scheme, pattern in _SCHEMES.items() if re.search(pattern, name)]
        for scheme in schemes or ("postgresql", "mysql"):
            directive = connection(f"{scheme}://", "", "words", hosts, settings, mark)
            directive = replace(directive, words=(HOST_VARIABLE, *directive.words[1:]))
            yield _mark_reader(directive, name)


def _read_hosts(name: str, variables: dict[str, str]) -> list[str]:
    """Return the hosts of a variable such as ``DB_HOST``, with the port from ``DB_PORT``."""
    if not _HOST_NAME.fullmatch(name):
        return []

    hosts = split_hosts(variables[name])
    port_name = re.sub("(?:HOST[A-Z]*|ADDRESS)$", "PORT", name)
    port, _, _ = variables.get(port_name, "").partition(",")
    if not port:
        return hosts
    return [host if ":" in host else f"{host}:{port}" for host in hosts]


def _data_source_name(line: str) -> str:
    """Return the data source of a setting: ``a.b`` for ``a.b.hikari.max-lifetime``."""
    match = re.match(r"(?:[\w-]+\.)*", line)
    path = match[0] if match else ""
    return re.sub(r"hikari\..*", "", path, flags=re.IGNORECASE)


def _parse_settings(mark: Mark, line: str) -> Iterator[ClientSetting]:
    """Yield the Java pool and driver settings found in a line."""
    in_pool = _POOL_CONTEXT.search(line)
    for match in _POOL_SETTING.finditer(line):
        name = _JAVA[_normalise(match["key"])]
        start = max(0, match.start() - _MAX_PREFIX)
        preceding_text = line[start : match.start()]

        is_unqualified = not re.search(r"[\w.]$", preceding_text)
        is_foreign = name not in POOLS["hikaricp"] and match["value"].endswith("000")
        if in_pool or (is_unqualified and not is_foreign):
            word = re.split(r"[^\w-]", preceding_text)[-1] + match["key"]
            prefix = word + match["sign"].rstrip("\"'")
            yield ClientSetting(name, prefix, match["value"], mark)


def _spring_redis(lines: Iterable[Line]) -> Iterator[Directive]:
    """Yield the Redis connection that Spring Boot builds from its settings, if any."""
    settings: list[ClientSetting] = []
    for mark, line in lines:
        if match := _REDIS.search(line):
            key = _normalise(match["key"])
            name = _REDIS_TIMEOUTS.get(key, key)
            prefix = match["key"].rpartition(".")[2] + match["sign"]
            value = match["value"].strip("\"' ")
            settings.append(ClientSetting(name, prefix, value, mark))

    host_settings = [
        setting for setting in settings if re.fullmatch(r"host|\w*nodes\d*", setting.name)
    ]
    if not host_settings:
        return

    hosts = []
    for setting in host_settings:
        hosts += [host.strip() for host in setting.value.split(",")]

    uses_jedis = any(
        setting.name.startswith("jedis") or setting.value == "jedis" for setting in settings
    )
    driver = "Jedis" if uses_jedis else "Lettuce"
    client = driver.lower()
    yield connection(driver, client, "yaml", hosts, settings, host_settings[0].mark)
