"""Read connection URLs and pool settings from properties, environment and YAML files.

Spring Boot treats ``max-lifetime``, ``maxLifetime`` and ``MAXLIFETIME`` alike ("Relaxed Binding").
HikariCP passes unknown options to the driver (its README), and Tomcat takes them from
``connectionProperties``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from sengu.models.application.config.connections.connection import (
    HOST_VARIABLE,
    READER,
    Setting,
    connection,
)
from sengu.models.application.config.connections.drivers import DRIVERS, POOLS
from sengu.models.application.config.connections.urls import (
    parse_libpq_strings,
    parse_urls,
    split_hosts,
)
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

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
            yield Mark(name, number, len(line) - len(line.lstrip()) + 1), stripped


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
    settings_by_source: dict[str, dict[str, Setting]] = {}
    for mark, line in relevant:
        for setting in _parse_settings(mark, line):
            settings_by_source.setdefault(_data_source_name(line), {})[setting.name] = setting
    # A URL gets the settings of its own data source. If there are none, it gets all settings.
    all_settings = {
        name: value for scope in settings_by_source.values() for name, value in scope.items()
    }
    text = "\n".join(line for _, line in relevant)
    pool = "hikaricp" if _HIKARI.search(text) and not _OTHER_POOL.search(text) else ""
    connections = [
        _mark_reader(directive, line)
        for mark, line in relevant
        if "=" in line or "://" in line
        for directive in (
            *parse_urls(
                line,
                mark,
                pool,
                [*settings_by_source.get(_data_source_name(line), all_settings).values()],
            ),
            *parse_libpq_strings(line, mark),
        )
    ]
    return [*connections, *_spring_redis(relevant), *_host_variables(relevant)]


def _mark_reader(directive: Directive, line: str) -> Directive:
    """Mark a connection for reads, such as that of ``REPLICA_URL``."""
    if not _FOR_READS.search(re.split("[=:]", line, maxsplit=1)[0]):
        return directive
    return replace(directive, inside=(*directive.inside, Directive((READER,), directive.mark)))


def _host_variables(lines: Iterable[Line]) -> Iterator[Directive]:
    """Yield the hosts that variables name. ``DB_HOST`` may be that of any SQL database."""
    matches = ((mark, _VARIABLE.search(line)) for mark, line in lines)
    variables = {match[1]: (mark, match[2]) for mark, match in matches if match}
    values = {name: value for name, (_, value) in variables.items()}
    for name, (mark, value) in variables.items():
        if not _HOST_NAME.fullmatch(name) or not (hosts := split_hosts(value)):
            continue
        port = values.get(re.sub("(?:HOST[A-Z]*|ADDRESS)$", "PORT", name), "").partition(",")[0]
        hosts = [f"{host}:{port}" if port and ":" not in host else host for host in hosts]
        role = values.get("PGTARGETSESSIONATTRS", "")
        settings = [Setting(_LIBPQ_ROLE, f"{_LIBPQ_ROLE}=", role, mark)]
        named = [scheme for scheme, pattern in _SCHEMES.items() if re.search(pattern, name)]
        for scheme in named or ("postgresql", "mysql"):
            found = connection(f"{scheme}://", "", "words", hosts, settings, mark)
            yield _mark_reader(replace(found, words=(HOST_VARIABLE, *found.words[1:])), name)


def _data_source_name(line: str) -> str:
    """Return the data source of a setting: ``a.b`` for ``a.b.hikari.max-lifetime``."""
    path = re.match(r"(?:[\w-]+\.)*", line)
    return re.sub(r"hikari\..*", "", path[0] if path else "", flags=re.IGNORECASE)


def _parse_settings(mark: Mark, line: str) -> Iterator[Setting]:
    """Yield the Java pool and driver settings found in a line."""
    in_pool = _POOL_CONTEXT.search(line)
    for match in _POOL_SETTING.finditer(line):
        name = _JAVA[_normalise(match["key"])]
        preceding_text = line[max(0, match.start() - _MAX_PREFIX) : match.start()]
        is_unqualified = not re.search(r"[\w.]$", preceding_text)
        is_foreign = name not in POOLS["hikaricp"] and match["value"].endswith("000")
        if in_pool or (is_unqualified and not is_foreign):
            word = re.split(r"[^\w-]", preceding_text)[-1] + match["key"]
            yield Setting(name, word + match["sign"].rstrip("\"'"), match["value"], mark)


def _spring_redis(lines: Iterable[Line]) -> Iterator[Directive]:
    """Yield the Redis connection that Spring Boot builds from its settings, if any."""
    settings: list[Setting] = []
    for mark, line in lines:
        if match := _REDIS.search(line):
            key, value = _normalise(match["key"]), match["value"].strip("\"' ")
            prefix = match["key"].rpartition(".")[2] + match["sign"]
            settings.append(Setting(_REDIS_TIMEOUTS.get(key, key), prefix, value, mark))
    host_settings = [
        setting for setting in settings if re.fullmatch(r"host|\w*nodes\d*", setting.name)
    ]
    if host_settings:
        jedis = any(
            setting.name.startswith("jedis") or setting.value == "jedis" for setting in settings
        )
        hosts = [host.strip() for setting in host_settings for host in setting.value.split(",")]
        driver, client = ("Jedis", "jedis") if jedis else ("Lettuce", "lettuce")
        yield connection(driver, client, "yaml", hosts, settings, host_settings[0].mark)
