"""The table of drivers and pools: their options, units and design keys.

A driver that sengu does not simulate uses the timeouts of a similar client, with its own overrides.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from sengu.models.application.clients import CLIENTS
from sengu.models.application.driver import (
    CONNECT_MS,
    CONNECT_S,
    READ_MS,
    READ_S,
    TCP_MS,
    Driver,
    Option,
    driver_without_timeout,
)

_LIBPQ: Final = {
    "connect_timeout": CONNECT_S,
    "tcp_user_timeout": TCP_MS,
    "target_session_attrs": Option(),
    "load_balance_hosts": Option(),
}
_LIBPQ_MANUAL: Final = "https://www.postgresql.org/docs/current/libpq-connect.html"
_READ_WRITE: Final = ("target_session_attrs", "read-write")
_ROLE: Final = {"target_session_attrs": Option()}
_JAVA_MS: Final = {"connectTimeout": CONNECT_MS, "socketTimeout": READ_MS}
MULTI_HOST_MODE: Final = "multi-host mode"
"""The pseudo-option for the word before ``://``, as in ``jdbc:mysql:loadbalance://``."""
FALL_BACK: Final = ("queriesBeforeRetrySource", "secondsBeforeRetrySource")
"""The options that make Connector/J retry its first host, unless both are 0."""
_CONNECTOR_J: Final = {**_JAVA_MS, "failOverReadOnly": Option(), MULTI_HOST_MODE: Option()}
_SOCKET_MS: Final = {"socketTimeout": "30000", "connectTimeout": "5000"}
_SOCKET: Final = {"socket_timeout": READ_S, "socket_connect_timeout": CONNECT_S}

_LIBPQ_DRIVER: Final = Driver(
    store="postgresql",
    similar_client="sqlalchemy",
    source=_LIBPQ_MANUAL,
    options=_LIBPQ,
    advised={"connect_timeout": "5", "tcp_user_timeout": "30000"},
    role=_READ_WRITE,
)

DRIVERS: Final[Mapping[str, Driver]] = {
    "libpq": _LIBPQ_DRIVER,
    # CHANGELOG.md of ruby-pg, 1.6.0
    "libpq for Ruby": replace(_LIBPQ_DRIVER, skips_silent_since="pg 1.6 for Ruby"),
    # asyncpg/connection.py, connect: both timeouts are arguments, which SQLAlchemy also reads from
    # a URL. SQLAlchemy then passes timeout as a string, which makes every connection attempt fail.
    "asyncpg": Driver(
        store="postgresql",
        similar_client="asyncpg",
        source="https://magicstack.github.io/asyncpg/current/api/index.html",
        options={
            "timeout": CONNECT_S,
            "command_timeout": READ_S,
            "target_session_attrs": Option(),
        },
        advised={"command_timeout": "30"},
        default_timeouts={"connect-timeout": "60s"},
        role=_READ_WRITE,
        skips_silent_since="never",
    ),
    # PGProperty.java
    "pgjdbc": Driver(
        store="postgresql",
        similar_client="hikaricp",
        source="https://jdbc.postgresql.org/documentation/use/#connection-parameters",
        options={
            "connectTimeout": CONNECT_S,
            "socketTimeout": READ_S,
            "loginTimeout": Option("s"),
            "targetServerType": Option(),
            "loadBalanceHosts": Option(),
        },
        advised={"socketTimeout": "30"},
        role=("targetServerType", "primary"),
    ),
    "Connector/J": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://dev.mysql.com/doc/connector-j/en/connector-j-connp-props-networking.html",
        options={**_CONNECTOR_J, **dict.fromkeys(FALL_BACK, Option())},
        advised=_SOCKET_MS,
        writes_to_first_host=True,
    ),
    # Configuration.java: connectTimeout
    "MariaDB Connector/J": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://mariadb.com/docs/connectors/mariadb-connector-j/about-mariadb-connector-j",
        options=_CONNECTOR_J,  # failOverReadOnly for jdbc:mariadb:replication
        advised=_SOCKET_MS,
        default_timeouts={"connect-timeout": "30s"},
    ),
    # pymysql/connections.py, Connection
    "PyMySQL": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://pymysql.readthedocs.io/en/latest/modules/connections.html",
        options={"connect_timeout": CONNECT_S, "read_timeout": READ_S},
        advised={"read_timeout": "30"},
        default_timeouts={"connect-timeout": "10s"},
    ),
    "mysqlclient": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://mysqlclient.readthedocs.io/user_guide.html",
        options={"connect_timeout": CONNECT_S, "read_timeout": READ_S},
        advised={"connect_timeout": "5", "read_timeout": "30"},
    ),
    # lib/mysql2/client.rb, initialize
    "mysql2 for Ruby": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://github.com/brianmario/mysql2#connection-options",
        options={"connect_timeout": CONNECT_S, "read_timeout": READ_S},
        advised={"connect_timeout": "5", "read_timeout": "30"},
        default_timeouts={"connect-timeout": "120s"},
    ),
    "PgBouncer": Driver(
        store="postgresql",
        similar_client="pgbouncer",
        source="https://github.com/pgbouncer/pgbouncer/blob/master/doc/config.md#tcp_user_timeout",
        options={
            "server_connect_timeout": CONNECT_S,
            "query_timeout": READ_S,
            "tcp_user_timeout": TCP_MS,
            "server_lifetime": Option("s", "max-lifetime"),
            "server_login_retry": Option("s", "retry-interval"),
            "default_pool_size": Option(key="pool-size"),
        },
        advised={"tcp_user_timeout": "30000"},
    ),
    # redis/_defaults.py since version 8, redis/connection.py before
    "redis-py": Driver(
        store="redis",
        similar_client="redis-py-7",
        source="https://redis.readthedocs.io/en/stable/connections.html",
        options=_SOCKET,
        advised={"socket_timeout": "5", "socket_connect_timeout": "5"},
    ),
    # A command timeout fails the command but keeps the connection. tcpUserTimeout
    # (SocketOptions.java) needs a netty module that Spring Boot lacks: without it, lettuce 7
    # refuses to connect, and older versions ignore the option (ConnectionBuilder.java).
    "Lettuce": driver_without_timeout(
        "redis", "lettuce", {"timeout": Option("ms"), "connectTimeout": CONNECT_MS}
    ),
    "Jedis": Driver(
        store="redis",
        similar_client="jedis",
        source="https://docs.spring.io/spring-boot/reference/features/external-config.html",
        options={"timeout": READ_MS, "connectTimeout": CONNECT_MS},
        advised={"timeout": "5s"},
    ),
    # URLs that any client may read
    "postgresql://": Driver(
        store="postgresql",
        similar_client="sqlalchemy",
        source=_LIBPQ_MANUAL,
        options={**_LIBPQ, "command_timeout": READ_S, "query_timeout": READ_MS},
        advised={"connect_timeout": "5", "tcp_user_timeout": "30000"},
        role=_READ_WRITE,
        clients="psycopg, Django and SQLAlchemy",
    ),
    "mysql://": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://pymysql.readthedocs.io/en/latest/modules/connections.html",
        options={"read_timeout": READ_S, "readTimeout": Option(key="read-timeout"), **_JAVA_MS},
        advised={"read_timeout": "30"},
        clients="PyMySQL",
    ),
    "redis://": Driver(
        store="redis",
        similar_client="redis-py-7",
        source="https://redis.readthedocs.io/en/stable/connections.html",
        options={**_SOCKET, "timeout": Option(key="read-timeout")},
        advised={"socket_timeout": "5", "socket_connect_timeout": "5"},
        clients="redis-py below 8",
    ),
    # Clients that a URL does not identify. Each lists only its own options, because many pass
    # unknown ones to the server, which may refuse the connection. asyncpg/connect_utils.py,
    # _parse_connect_dsn_and_args: unknown URL options become server settings. connection.py,
    # connect: one timeout covers all hosts.
    "asyncpg's pool": Driver(
        store="postgresql",
        similar_client="asyncpg",
        source="https://magicstack.github.io/asyncpg/current/api/index.html",
        options=_ROLE,
        code="command_timeout=30",
        code_location="in the arguments of create_pool",
        role=_READ_WRITE,
        skips_silent_since="never",
    ),
    # pg 8, lib/connection-parameters.js
    "node-postgres": Driver(
        store="postgresql",
        similar_client="node-postgres",
        source="https://node-postgres.com/apis/client",
        options={"query_timeout": READ_MS},
        advised={"query_timeout": "30000"},
    ),
    # postgres 4, README.md, "All Postgres options"
    "postgres.js": Driver(
        store="postgresql",
        similar_client="postgres.js",
        source="https://github.com/porsager/postgres#connection-details",
        options={"connect_timeout": CONNECT_S, "query_timeout": READ_S, **_ROLE},
        code="query_timeout: 30",
        code_location="in the options of postgres(), version 4",
        role=_READ_WRITE,
    ),
    # sequelize 6, dialects/postgres/connection-manager.js
    "sequelize": Driver(
        store="postgresql",
        similar_client="sequelize",
        source="https://sequelize.org/docs/v6/other-topics/dialect-specific-things/",
        options={"query_timeout": READ_MS},
        code="dialectOptions: { query_timeout: 30000 }",
        code_location="in the options of Sequelize",
    ),
    # knex 3, lib/execution/internal/query-runner.js: after a timeout in pg, the busy connection
    # stays in the pool; only knex's own timeout discards it.
    "knex": Driver(
        store="postgresql",
        similar_client="knex",
        source="https://knexjs.org/guide/query-builder.html#timeout",
        code=".timeout(30000)",
        code_location="after each query",
    ),
    "typeorm": driver_without_timeout("postgresql", "typeorm"),
    "prisma": Driver(
        store="postgresql",
        similar_client="prisma",
        source="https://www.prisma.io/docs/orm/overview/databases/postgresql",
        code="query_timeout: 30000",
        code_location="in the options of PrismaPg, version 7",
    ),
    # pgsql_driver.c, pdo_pgsql_handle_factory: the rest of the DSN is passed to libpq
    "pdo": Driver(
        store="postgresql",
        similar_client="pdo",
        source="https://www.php.net/manual/en/ref.pdo-pgsql.connection.php",
        code="tcp_user_timeout=30000",
        code_location="in the DSN",
    ),
    "pgbouncer": Driver(
        store="postgresql",
        similar_client="pgbouncer",
        source="https://github.com/pgbouncer/pgbouncer/blob/master/doc/config.md#tcp_user_timeout",
        code="tcp_user_timeout = 30000",
        code_location="in pgbouncer.ini",
    ),
    "npgsql": Driver("postgresql", "npgsql", "https://www.npgsql.org/doc/"),
    # pgx 4 and 5, pgconn.go: asyncClose, and ConnectConfig
    "pgx": Driver(
        store="postgresql",
        similar_client="pgx",
        source="https://pkg.go.dev/github.com/jackc/pgx/v5/pgconn",
        options={"connect_timeout": CONNECT_S, **_ROLE},
        code="context.WithTimeout(ctx, 30*time.Second)",
        code_location="for each query",
        role=_READ_WRITE,
        skips_silent_since="pgx 5",
    ),
    # conn.go, watchCancel: a deadline sends a cancel request and keeps waiting. CHANGELOG.md:
    # several hosts and their roles are supported since 1.11.
    "lib-pq": replace(
        driver_without_timeout("postgresql", "lib-pq", {"connect_timeout": CONNECT_S, **_ROLE}),
        role=_READ_WRITE,
        skips_silent_since="lib/pq 1.11",
    ),
    # README.md, "Parameters"
    "go-sql-driver": Driver(
        store="mysql",
        similar_client="go-sql-driver",
        source="https://github.com/go-sql-driver/mysql#readtimeout",
        options={"timeout": CONNECT_MS, "readTimeout": READ_MS},
        advised={"timeout": "5s", "readTimeout": "30s"},
    ),
    # lib/commands/query.js, _handleTimeoutError: the connection stays busy, and in the pool.
    "mysql2": driver_without_timeout("mysql", "mysql2", {"connectTimeout": CONNECT_MS}),
    # lib/Redis.ts, setSocketTimeout; before 5.4.2 it closed healthy connections (CHANGELOG.md)
    "ioredis": Driver(
        store="redis",
        similar_client="ioredis",
        source="https://github.com/redis/ioredis/blob/main/CHANGELOG.md",
        code="socketTimeout: 30000",
        code_location="in the options of Redis, version 5.4.2 or later",
    ),
    # client/socket.ts: every new command resets socketTimeout.
    "node-redis": driver_without_timeout("redis", "node-redis"),
    "go-redis": Driver("redis", "go-redis", "https://redis.io/docs/latest/develop/clients/go/"),
    "redis-rb": Driver("redis", "redis-rb", "https://github.com/redis/redis-rb#timeouts"),
}
"""The drivers, by their common names."""

POOLS: Final[Mapping[str, Mapping[str, Option]]] = {
    # HikariConfig.java: validateNumerics
    "hikaricp": {
        "maxLifetime": Option("ms", "max-lifetime", min_ms=30_000),
        "maximumPoolSize": Option(key="pool-size"),
        "minimumIdle": Option(key="min-idle"),
        "validationTimeout": Option("ms", "validation-timeout", min_ms=250),
        "connectionTimeout": Option("ms", min_ms=250),
        "idleTimeout": Option("ms", min_ms=10_000),
    },
    # sqlalchemy/pool/impl.py, QueuePool
    "sqlalchemy": {
        "pool_recycle": Option("s", "max-lifetime"),
        "pool_size": Option(key="pool-size"),
    },
    "django": {"CONN_MAX_AGE": Option("s", "max-lifetime")},
}
"""The options of each pool, by the name of its simulated client."""


def find_driver_name(url: str, client: str) -> str | None:
    """Return the driver that a client uses for a scheme such as ``postgresql://``, if any."""
    return CLIENTS[client].drivers.get(url.removesuffix("://"))


def find_driver_names(url: str) -> set[str]:
    """Return all drivers that can read a URL scheme."""
    drivers = [find_driver_name(url, client) for client in CLIENTS]
    return {driver for driver in drivers if driver}
