"""Parse database URLs, and libpq connection strings such as ``host=db1 port=5432``.

Credentials are discarded. Sources: the manuals of PostgreSQL ("Connection Strings"), SQLAlchemy
("Database URLs") and Connector/J ("Connection URL Syntax").
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.application.connections.connection import (
    ClientSetting,
    connection,
)
from sengu.experiments.spec.errors import Mark
from sengu.models.application.drivers import DRIVERS, MULTI_HOST_MODE

SCHEMES: Final = (
    r"(?:jdbc:)?(?:postgres(?:ql)?|mysql|mariadb)(?:\+\w+)?|redis(?:s|-sentinel|\+sentinel)?"
)

MULTI_HOST_MODES: Final = "loadbalance|load-balance|sequential|failover|replication"
"""The multi-host modes of both Connector/J drivers. ``replication`` writes only to the first host.
"""

_URL: Final = re.compile(
    rf"(?<![\w+:-])(?P<scheme>{SCHEMES})(?::(?P<mode>{MULTI_HOST_MODES}))?://"
    r"(?P<rest>[^\s\"']*)"
)
_LOCATION: Final = re.compile(r"(?P<hosts>[^/?]*)[^?<]*\??(?P<options>[^<]*)")
"""The part of a URL after its credentials."""

_QUERY: Final = re.compile(r"\?[\w.-]+=")
_MORE_CREDENTIALS: Final = re.compile(r"(?:(?!://|[=,:]\s|\s[\w-]+=|[\"'][,;)]).){1,200}@")
"""Heuristic: the rest of a password that contains a space or a quote, and not the next setting."""

_HOST: Final = re.compile(
    r"(?:\$?\{[^{}]*\}|\$\w+|<\w+>|\[[\da-fA-F:]+\]|[\w.-])+(?::(?:\d+|[$<].*))?", re.ASCII
)
"""A host with an optional port; anything else could be part of a password."""

_DRIVERS: Final = {
    "psycopg": "libpq",
    "psycopg2": "libpq",
    "psycopg2cffi": "libpq",
    "asyncpg": "asyncpg",
    "pymysql": "PyMySQL",
    "aiomysql": "PyMySQL",
    "mysqldb": "mysqlclient",
    "jdbc:postgres": "pgjdbc",
    "jdbc:postgresql": "pgjdbc",
    "jdbc:mysql": "Connector/J",
    "jdbc:mariadb": "MariaDB Connector/J",
}
"""The driver that each URL scheme implies."""

_WORD: Final = r"(?:'[^']{0,200}+'|[^\s'\"]{0,200}+(?<!,))"
"""A libpq value. Without the length limit, a long line with no spaces would take hours to match."""

_LIBPQ: Final = re.compile(
    r"(?<![\w.-])(?:(?:host|hostaddr|port|dbname|user|password|passfile|sslmode|sslrootcert|sslcert"
    r"|sslkey|application_name|options|connect_timeout|tcp_user_timeout|keepalives\w*"
    rf"|target_session_attrs|load_balance_hosts|gssencmode|channel_binding)={_WORD}(?:\s+|$|(?=\"))"
    r"){2,}"
)
_PAIR: Final = re.compile(rf"(\w+)=({_WORD})")


def parse_urls(
    text: str, mark: Mark, java_pool: str = "", pool_settings: Sequence[ClientSetting] = ()
) -> Iterator[Directive]:
    """Yield the connection of each URL in a line.

    JDBC URLs also get ``pool_settings``; options in the URL take precedence.
    """
    for url in _URL.finditer(text):
        base, _, dialect_driver = url["scheme"].partition("+")
        kind = "redis" if base.startswith("redis") else base
        driver = _select_driver(kind, dialect_driver)
        hosts, query = _split_location(url)
        settings = _parse_options(query, url["mode"], mark)

        if kind.startswith("jdbc:"):
            client = java_pool
            settings = [*pool_settings, *settings]
        elif dialect_driver and kind != "redis":
            client = "sqlalchemy"
        else:
            client = ""

        yield connection(driver, client, "URL", hosts, settings, mark)


def _split_location(url: re.Match[str]) -> tuple[list[str], str]:
    """Return the hosts and the query of a URL; no hosts if they could be part of a password."""
    rest = url["rest"]
    query = _QUERY.search(rest)
    query_start = query.start() if query else len(rest)
    credentials_end = rest.rfind("@", 0, query_start) + 1

    location = _LOCATION.match(rest, credentials_end)
    assert location is not None  # The pattern also matches empty text.

    # A later @ is either in the value of an option, or the real end of the credentials.
    is_ambiguous = credentials_end > 0 and "@" in rest[query_start:]
    may_continue = ":" in rest and _MORE_CREDENTIALS.match(url.string, url.end())
    hosts = [] if is_ambiguous or may_continue else split_hosts(location["hosts"])
    return hosts, location["options"]


def _select_driver(kind: str, dialect_driver: str) -> str:
    """Return the driver that a scheme implies, or else a generic one such as ``mysql://``."""
    if dialect_driver in _DRIVERS:
        return _DRIVERS[dialect_driver]
    if kind in _DRIVERS:
        return _DRIVERS[kind]

    store = {"postgres": "postgresql", "mariadb": "mysql"}.get(kind, kind)
    return f"{store}://"


def _parse_options(query: str, mode: str | None, mark: Mark) -> list[ClientSetting]:
    """Return the options in a URL's query, and those that its multi-host mode implies."""
    settings = []
    for pair in re.split("&(?:amp;)?", query):
        name, _, value = pair.partition("=")
        settings.append(ClientSetting(name, f"{name}=", value, mark))

    if mode:
        read_only = "true" if mode == "replication" else "false"
        settings.append(ClientSetting("failOverReadOnly", "failOverReadOnly=", read_only, mark))
        settings.append(ClientSetting(MULTI_HOST_MODE, ":", mode, mark))
    return settings


def split_hosts(text: str) -> list[str]:
    """Split a list of hosts, dropping entries that could be part of a password."""
    hosts = []
    for entry in text.split(","):
        if _HOST.fullmatch(entry):
            hosts.append(entry)
        elif ":" in entry:
            break  # This is user:password, which may go on after the comma.
    return hosts


def parse_libpq_strings(text: str, mark: Mark) -> Iterator[Directive]:
    """Yield the connection of each libpq string in a line."""
    for string in _LIBPQ.finditer(text):
        pairs = {name: value.strip("'") for name, value in _PAIR.findall(string[0])}
        hosts = split_hosts(pairs.get("host") or pairs.get("hostaddr", ""))
        if not hosts:
            continue

        settings = [
            ClientSetting(name, f"{name}=", value, mark)
            for name, value in pairs.items()
            if name in DRIVERS["libpq"].options
        ]
        yield connection("libpq", "", "words", hosts, settings, mark)
