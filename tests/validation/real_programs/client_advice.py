"""The client settings that ``sengu check`` recommends, tested with real clients.

Each case is a file with one connection, and a client that applies the recommendation verbatim. The
trials take ten minutes, so their results are saved.
"""

import csv
import json
import os
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import assign_clients, parse_configs
from sengu.experiments.config_files.base.findings import Rule
from sengu.experiments.config_files.programs.application import rules
from sengu.experiments.config_files.programs.application.reader import connections
from tests.validation.report import Fact, Report

DATA: Final = Path("tests/fidelity/data/clients-advised")
WORK: Final = Path(tempfile.gettempdir()) / "sengu-client-advice"

MAX_SILENT_RECOVERY_S: Final = 150.0
"""The limit for recovery from a silent server; without the advice it takes 15 min."""

MAX_READ_ONLY_RECOVERY_S: Final = 310.0
"""The limit for recovery from a read-only server, with connections that live for 5 min."""


class Case(NamedTuple):
    """A client configuration, and the advice that was tested on it.

    Attributes:
        text: the contents of a file with one connection.
        takes: the recommended settings that the client applies.
        client: the client library, if the file does not identify it.
        file: the name of the file.
    """

    text: str
    takes: tuple[str, ...]
    client: str = ""
    file: str = "shop.env"


_PG: Final = "URL=postgresql://app@db1/shop"
_PGS: Final = "URL=postgresql://app@db1,db2/shop"
_MYSQL: Final = "URL=mysql://app@db1/shop"
_REDIS: Final = "URL=redis://r1/0"

_LIBPQ: Final = "connect_timeout=5&tcp_user_timeout=30000"
_PRIMARY: Final = "target_session_attrs=read-write"
_CONNECT: Final = "connect_timeout=5"
_HOSTS: Final = (_PRIMARY, _LIBPQ, _CONNECT)
_LIBPQ_DICT: Final = '{"connect_timeout": 5, "tcp_user_timeout": 30000}'
_MYSQL_DICT: Final = '{"connect_timeout": 5, "read_timeout": 30}'
_DICTS: Final = ('{"target_session_attrs": "read-write"}', _LIBPQ_DICT, '{"connect_timeout": 5}')
_SOCKET: Final = "socket_timeout=5&socket_connect_timeout=5"
_KERNEL: Final = "net.ipv4.tcp_retries2 = 8"
_AGE: Final = "pool_recycle=300"


def _format_sqlalchemy(url: str, options: str = "") -> str:
    return f'from sqlalchemy import create_engine\ncreate_engine("{url}"{options})'


def _format_django(engine: str, hosts: str = "db1", options: str = "") -> str:
    entries = f'"ENGINE": "django.db.backends.{engine}", "HOST": "{hosts}"{options}'
    return f'DATABASES = {{"default": {{{entries}}}}}'


def _format_django_cache(engine: str) -> str:
    return (
        f'import os\nCACHES = {{"default": {{"BACKEND": "{engine}", "LOCATION": "redis://r1/0"}}}}'
    )


def _format_rails(adapter: str, hosts: str = "db1") -> str:
    return f"production:\n  adapter: {adapter}\n  host: {hosts}\n"


def _format_dict_options(name: str) -> tuple[str, ...]:
    sign = "=" if name == "connect_args" else ": "
    return tuple(f"{name}{sign}{entries}" for entries in _DICTS)


CASES: Final[dict[str, Case]] = {
    "c_words": Case(
        'dsn = "host=db1 port=5432 dbname=shop"', ("connect_timeout=5 tcp_user_timeout=30000",)
    ),
    "c_words_hosts": Case(
        'dsn = "host=db1,db2 port=5432 dbname=shop"',
        (_PRIMARY, "connect_timeout=5 tcp_user_timeout=30000", _CONNECT),
    ),
    "c_psycopg": Case(_PG, (_LIBPQ,), "psycopg"),
    "c_psycopg_hosts": Case(_PGS, _HOSTS, "psycopg"),
    "c_sqlalchemy": Case("URL=postgresql+psycopg://app@db1/shop", (_LIBPQ,)),
    "c_sqlalchemy_hosts": Case("URL=postgresql+psycopg://app@db1,db2/shop", _HOSTS),
    "c_sqlalchemy_old": Case("URL=postgresql+psycopg2://app@db1/shop", (_LIBPQ,)),
    "c_sqlalchemy_args": Case(
        _format_sqlalchemy("postgresql://db1/shop"),
        (f"connect_args={_LIBPQ_DICT}", _AGE),
        file="db.py",
    ),
    "c_sqlalchemy_args_hosts": Case(
        _format_sqlalchemy("postgresql://db1,db2/shop"),
        (*_format_dict_options("connect_args"), _AGE),
        file="db.py",
    ),
    "c_sqlalchemy_age": Case(
        _format_sqlalchemy("postgresql://db1/shop?tcp_user_timeout=30000"), (_AGE,), file="db.py"
    ),
    "c_django": Case(
        _format_django("postgresql"), (f'"OPTIONS": {_LIBPQ_DICT}',), file="settings.py"
    ),
    "c_django_hosts": Case(
        _format_django("postgresql", "db1,db2"),
        _format_dict_options('"OPTIONS"'),
        file="settings.py",
    ),
    "c_django_age": Case(
        _format_django("postgresql", options=f', "CONN_MAX_AGE": None, "OPTIONS": {_LIBPQ_DICT}'),
        ('"CONN_MAX_AGE": 300',),
        file="settings.py",
    ),
    "c_django_url": Case(_PG, (_LIBPQ,), "django"),
    "c_django_url_hosts": Case(_PGS, _HOSTS, "django"),
    "c_asyncpg": Case(_PG, ("command_timeout=30",), "asyncpg"),
    "c_asyncpg_hosts": Case(_PGS, (_PRIMARY, "command_timeout=30"), "asyncpg"),
    "c_asyncpg_url": Case("URL=postgresql+asyncpg://app@db1/shop", ("command_timeout=30",)),
    "c_asyncpg_url_hosts": Case(
        "URL=postgresql+asyncpg://app@db1,db2/shop", (_PRIMARY, "command_timeout=30")
    ),
    "c_asyncpg_args": Case(
        _format_sqlalchemy("postgresql+asyncpg://db1/shop"),
        ('connect_args={"command_timeout": 30}', _AGE),
        file="db.py",
    ),
    "c_asyncpg_args_hosts": Case(
        _format_sqlalchemy("postgresql+asyncpg://db1,db2/shop"),
        (
            'connect_args={"target_session_attrs": "read-write"}',
            'connect_args={"command_timeout": 30}',
            _AGE,
        ),
        file="db.py",
    ),
    "c_asyncpg_timeout": Case(
        "URL=postgresql+asyncpg://app@db1/shop?timeout=5&command_timeout=30",
        ('connect_args={"timeout": 5}',),
    ),
    "c_asyncpg_age": Case(
        _format_sqlalchemy("postgresql+asyncpg://db1/shop?command_timeout=30"),
        (_AGE,),
        file="db.py",
    ),
    "c_pgbouncer": Case(
        "[databases]\n* = host=db1\n[pgbouncer]\n",
        ("tcp_user_timeout = 30000",),
        file="pgbouncer.ini",
    ),
    "c_pdo": Case(_PG, ("tcp_user_timeout=30000",), "pdo"),
    "c_hikari": Case("spring.datasource.url=jdbc:postgresql://db1/shop", ("socketTimeout=30",)),
    "c_hikari_hosts": Case(
        "spring.datasource.url=jdbc:postgresql://db1,db2/shop",
        ("targetServerType=primary", "socketTimeout=30"),
    ),
    "c_pgx": Case(_PG, ("context.WithTimeout(ctx, 30*time.Second)",), "pgx"),
    "c_pgx_hosts": Case(
        _PGS, (_PRIMARY, "context.WithTimeout(ctx, 30*time.Second)", _CONNECT), "pgx"
    ),
    "c_libpq": Case(_PG, (_KERNEL,), "lib-pq"),
    "c_libpq_hosts": Case(_PGS, (_PRIMARY, _KERNEL, _CONNECT), "lib-pq"),
    "c_rails": Case(
        _format_rails("postgresql"),
        ("connect_timeout: 5, tcp_user_timeout: 30000",),
        file="database.yml",
    ),
    "c_rails_hosts": Case(
        _format_rails("postgresql", "db1,db2"),
        (
            "target_session_attrs: read-write",
            "connect_timeout: 5, tcp_user_timeout: 30000",
            "connect_timeout: 5",
        ),
        file="database.yml",
    ),
    "c_rails_url": Case(_PG, (_LIBPQ,), "activerecord"),
    "c_pg": Case(_PG, ("query_timeout=30000",), "node-postgres"),
    "c_postgres_js": Case(_PG, ("query_timeout: 30",), "postgres.js"),
    "c_postgres_js_hosts": Case(_PGS, (_PRIMARY, "query_timeout: 30"), "postgres.js"),
    "c_sequelize": Case(_PG, ("dialectOptions: { query_timeout: 30000 }",), "sequelize"),
    "c_knex": Case(_PG, (".timeout(30000)",), "knex"),
    "c_typeorm": Case(_PG, (_KERNEL,), "typeorm"),
    "c_prisma": Case(_PG, ("query_timeout: 30000",), "prisma"),
    "m_pymysql": Case("URL=mysql+pymysql://app@db1/shop", ("read_timeout=30",)),
    "m_pymysql_args": Case(
        _format_sqlalchemy("mysql+pymysql://db1/shop"),
        ('connect_args={"read_timeout": 30}', _AGE),
        file="db.py",
    ),
    "m_pymysql_age": Case(
        _format_sqlalchemy("mysql+pymysql://db1/shop?read_timeout=30"), (_AGE,), file="db.py"
    ),
    "m_mysqldb": Case(_MYSQL, ("connect_timeout=5&read_timeout=30",), "sqlalchemy"),
    "m_mysqldb_args": Case(
        _format_sqlalchemy("mysql://db1/shop"), (f"connect_args={_MYSQL_DICT}", _AGE), file="db.py"
    ),
    "m_mysqldb_age": Case(
        _format_sqlalchemy("mysql://db1/shop?read_timeout=30"), (_AGE,), file="db.py"
    ),
    "m_django": Case(_format_django("mysql"), (f'"OPTIONS": {_MYSQL_DICT}',), file="settings.py"),
    "m_django_url": Case(_MYSQL, ("connect_timeout=5&read_timeout=30",), "django"),
    "m_django_age": Case(
        _format_django("mysql", options=f', "CONN_MAX_AGE": None, "OPTIONS": {_MYSQL_DICT}'),
        ('"CONN_MAX_AGE": 300',),
        file="settings.py",
    ),
    "m_rails": Case(
        _format_rails("mysql2"), ("connect_timeout: 5, read_timeout: 30",), file="database.yml"
    ),
    "m_rails_url": Case(_MYSQL, ("connect_timeout=5&read_timeout=30",), "activerecord"),
    "m_mariadb_java": Case(
        "spring.datasource.url=jdbc:mariadb://db1/shop",
        ("socketTimeout=30000&connectTimeout=5000",),
    ),
    "m_mysql_java": Case(
        "spring.datasource.url=jdbc:mysql://db1/shop",
        ("socketTimeout=30000&connectTimeout=5000",),
    ),
    "m_gosql": Case(_MYSQL, ("timeout=5s&readTimeout=30s",), "go-sql-driver"),
    "m_mysql2": Case(_MYSQL, (_KERNEL,), "mysql2"),
    "m_sequelize": Case(_MYSQL, (_KERNEL,), "sequelize"),
    "m_knex": Case(_MYSQL, (_KERNEL,), "knex"),
    "m_typeorm": Case(_MYSQL, (_KERNEL,), "typeorm"),
    "r_redis_py": Case(_REDIS, (_SOCKET,), "redis-py-7"),
    "r_django": Case(
        _format_django_cache("django.core.cache.backends.redis.RedisCache"),
        (_SOCKET,),
        file="settings.py",
    ),
    "r_django_redis": Case(
        _format_django_cache("django_redis.cache.RedisCache"), (_SOCKET,), file="settings.py"
    ),
    "r_ioredis": Case(_REDIS, ("socketTimeout: 30000",), "ioredis"),
    "r_node_redis": Case(_REDIS, (_KERNEL,), "node-redis"),
    "r_ioredis_5": Case(_REDIS, ("socketTimeout: 30000",), "ioredis-5"),
    "r_node_redis_4": Case(_REDIS, (_KERNEL,), "node-redis-4"),
    "r_lettuce": Case(
        "spring.data.redis.host: r1",
        (_KERNEL,),
        file="application.yml",
    ),
}
"""The cases by client and server; ``_hosts`` has several hosts, and ``_age`` a lifetime."""


ONE_ADDRESS: Final = "one address that routes to the primary"
"""Advice that is not an option; it holds in all trials whose name does not end in ``_hosts``."""


class Advice(NamedTuple):
    """The client and driver that the advice is for, and its recommendations."""

    client: str
    driver: str
    sentences: tuple[str, ...]


def get_advice(text: str, client: str = "", file: str = "shop.env") -> Advice:
    """Return the advice of ``sengu check`` for the single connection in a file."""
    deployment = Deployment(assign_clients(parse_configs(text, file), [client] if client else []))
    (connection,) = connections(deployment)
    findings = (rule.look(deployment) for rule in vars(rules).values() if isinstance(rule, Rule))
    sentences = (breach.instead for breaches in findings for breach in breaches)
    return Advice(connection.name, connection.directive.words[1], tuple(sentences))


@cache
def read_saved_results() -> dict[str, dict[str, str]]:
    """Return the saved trial results, by client."""
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as file:
        return {row["client"]: row for row in csv.DictReader(file)}


def check_recovery(key: str) -> Fact:
    """Return whether a client that applied the advice recovered in time."""
    case, row = CASES[key], read_saved_results().get(key, {})
    advice = " + ".join(case.takes)
    if row.get("advice") != advice:
        return Fact(
            f"{key} was not tried with {advice}: validate client-advice again",
            holds=False,
        )
    limits = {
        "silent_one_s": MAX_SILENT_RECOVERY_S,
        "silent_many_s": MAX_SILENT_RECOVERY_S,
        "demoted_s": MAX_READ_ONLY_RECOVERY_S,
    }
    times = {name: row[name] for name in limits if row[name]}
    has_recovered = row["idle_failed"] == "0" and all(
        time.replace(".", "").isdecimal() and float(time) <= limits[name]
        for name, time in times.items()
    )
    summary = ", ".join(f"{name} {time}" for name, time in times.items())
    return Fact(f"{row['program']}, {advice}: {summary}", has_recovered and bool(times))


def repeat_trials() -> None:
    """Repeat the trials with real clients; raises CalledProcessError if a program fails."""
    WORK.mkdir(exist_ok=True)
    advice = {key: case.takes for key, case in CASES.items()}
    (WORK / "advice.json").write_text(json.dumps(advice), encoding="utf-8")
    program = [sys.executable, str(DATA / "again.py"), str(WORK / "advice.json"), str(WORK)]
    subprocess.run(program, check=True)
    read_saved_results.cache_clear()


def validate_client_advice() -> list[Report]:
    """Repeat the trials if running as root on Debian, and report the results."""
    if os.geteuid() == 0 and Path("/etc/debian_version").exists():
        repeat_trials()
    return [Report("Advice for applications", facts=[check_recovery(key) for key in CASES])]
