"""Default settings of well-known database clients: the values behind ``client`` in a design.

An option that a client does not list keeps its general default. If a client has no timeout of its
own, Linux ends the wait: after 924.6 s for unacknowledged data (``tcp_retries2`` 15), and after 131
s for a connection attempt (``tcp_syn_retries`` 6). Both are in the kernel's
``Documentation/networking/ip-sysctl.rst``. A client without ``retry-interval`` connects on demand.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Final, Literal

_TCP_TIMEOUT: Final = "924600ms"
SYN_TIMEOUT: Final = "131s"
# redis/connection.py, ConnectionPool: the default max_connections, effectively unlimited.
_NO_LIMIT: Final = 2**31

_NPGSQL: Final[dict[str, Any]] = {"connect_timeout": "15s", "read_timeout": "32s", "pool_size": 100}
# redis/sentinel.py, SentinelManagedConnection: a ReadOnlyError triggers a new lookup.
_RECONNECT_ON_READ_ONLY: Final = {"leaves-on-read-only": True}


class Client:
    """The default settings of a database client.

    Args:
        drivers: The name of the client's driver for each kind of store (see
            ``connections/drivers.py``).
        is_jvm: Whether the client caches DNS answers as the JVM does.
        fetches_slots: The order in which the client queries nodes for a new slot map while a
            cluster is down (``slot_map.py``).
        leaves_on_loading: Whether the client leaves a Redis server that replies LOADING.
        subscribes_to: The Sentinels on which the client subscribes to ``+switch-master``.
        sentinel_overrides: The values that differ with resolver ``sentinel``.
        connect_timeout: The timeout of a connection attempt.
        read_timeout: How long the client waits for a reply.
        values: The defaults for the other options of ``StoreUseSpec``.
    """

    def __init__(
        self,
        drivers: Mapping[str, str],
        *,
        is_jvm: bool = False,
        fetches_slots: Literal["never", "in order", "in random order"] = "never",
        leaves_on_loading: bool = False,
        subscribes_to: Literal["none", "one", "all"] = "none",
        sentinel_overrides: Mapping[str, object] = frozendict(),
        connect_timeout: str = SYN_TIMEOUT,
        read_timeout: str = _TCP_TIMEOUT,
        **values: Any,
    ) -> None:
        self.drivers = drivers
        self.is_jvm = is_jvm
        self.fetches_slots = fetches_slots
        self.leaves_on_loading = leaves_on_loading
        self.subscribes_to = subscribes_to
        self.sentinel_overrides = sentinel_overrides

        options = {"connect_timeout": connect_timeout, "read_timeout": read_timeout, **values}
        self.values = {name.replace("_", "-"): value for name, value in options.items()}


CLIENTS: Final[dict[str, Client]] = {
    # HikariCP 5 and 6, HikariConfig.java and HikariPool.java: maximumPoolSize, maxLifetime, and
    # validationTimeout for a connection that was idle for 0.5 s. PoolEntryCreator retries after 10
    # ms, doubling up to 5 s. ProxyConnection.java does not evict a connection on read-only errors
    # (25006, 1290). pgjdbc 42, PGProperty.java: connectTimeout 10, and no socketTimeout.
    "hikaricp": Client(
        {"postgresql": "pgjdbc", "mysql": "Connector/J"},
        connect_timeout="10s",
        validation_timeout="5s",
        retry_interval="10ms",
        retry_factor=2.0,
        longest_retry_interval="5s",
        max_lifetime="30min",
        pool_size=10,
        min_idle=10,
        connects_in_turn=True,
        is_jvm=True,
    ),
    # PgBouncer 1.18 to 1.25, doc/config.md: server_connect_timeout, query_timeout (none),
    # server_login_retry, server_lifetime, default_pool_size. janitor.c and objects.c open one
    # connection of a pool at a time.
    "pgbouncer": Client(
        {"postgresql": "pgbouncer"},
        connect_timeout="15s",
        retry_interval="15s",
        max_lifetime="1h",
        pool_size=20,
        connects_in_turn=True,
    ),
    # psycopg_pool 3.3, pool.py: min_size 4, max_size the same, max_lifetime. It connects in the
    # background, and retries after 1 s, 2 s, 4 s (sched.py, AttemptWithBackoff). libpq has no
    # timeouts.
    "psycopg": Client(
        {"postgresql": "libpq"},
        retry_interval="1s",
        retry_factor=2.0,
        max_lifetime="1h",
        pool_size=4,
        min_idle=4,
        notices_closed=False,
    ),
    # SQLAlchemy 2, pool/impl.py, QueuePool: pool_size 5 and max_overflow 10; pool_recycle is off.
    "sqlalchemy": Client({"postgresql": "libpq", "mysql": "mysqlclient"}, pool_size=15),
    # Django 4 and 5, DATABASES setting: CONN_MAX_AGE 0 closes the connection after each request,
    # modelled as a lifetime of 10 ms. Each thread has its own connection.
    "django": Client(
        {"postgresql": "libpq", "mysql": "mysqlclient"}, max_lifetime="10ms", pool_size=_NO_LIMIT
    ),
    # asyncpg 0.30 to 0.32, pool.py, create_pool: min_size and max_size, in a LifoQueue.
    # connection.py, connect: timeout 60, for all hosts together; command_timeout None.
    "asyncpg": Client(
        {"postgresql": "asyncpg's pool"},
        connect_timeout="60s",
        pool_size=10,
        min_idle=10,
        newest_first=True,
        passes_silent_hosts=False,
    ),
    # pg 8, pg-pool/index.js: max 10, connectionTimeoutMillis 0. pool.query() closes the connection
    # after any error; with pool.connect() and release() it stays open.
    "node-postgres": Client(
        {"postgresql": "node-postgres"}, leaves_on_read_only=True, pool_size=10
    ),
    # postgres 3 and 4 for Node.js, src/index.js: max, connect_timeout, max_pipeline, max_lifetime
    # (30 to 60 min), and backoff: 30 ms, tripling up to 20 s, with a jitter of 50 to 100 %.
    "postgres.js": Client(
        {"postgresql": "postgres.js"},
        connect_timeout="30s",
        retry_interval="22ms",
        retry_factor=3.0,
        longest_retry_interval="15s",
        connects_on_demand=True,
        max_lifetime="45min",
        pool_size=10,
        pipeline=100,
    ),
    # sequelize 6, abstract/connection-manager.js: max. The other defaults are those of pg.
    "sequelize": Client({"postgresql": "sequelize", "mysql": "mysql2"}, pool_size=5),
    # knex 3, lib/client.js: max; tarn 3, Pool.js: createTimeoutMillis.
    "knex": Client({"postgresql": "knex", "mysql": "mysql2"}, connect_timeout="30s", pool_size=10),
    # typeorm 1, PostgresDriver.ts: a pg Pool, to which every connection is returned.
    "typeorm": Client({"postgresql": "typeorm", "mysql": "mysql2"}, pool_size=10),
    # Prisma 7, @prisma/adapter-pg: pg's pool.query. Earlier versions had their own pool.
    "prisma": Client({"postgresql": "prisma"}, leaves_on_read_only=True, pool_size=10),
    # ActiveRecord 6 to 8, hash_config.rb: pool 5. libpq has no timeouts.
    "activerecord": Client(
        {"postgresql": "libpq for Ruby", "mysql": "mysql2 for Ruby"}, pool_size=5
    ),
    # PDO with PostgreSQL, pgsql_driver.c: PDO_ATTR_TIMEOUT 30. Each request opens and closes a
    # connection, modelled as a lifetime of 10 ms.
    "pdo": Client(
        {"postgresql": "pdo"}, connect_timeout="30s", max_lifetime="10ms", pool_size=_NO_LIMIT
    ),
    # Npgsql 9 and 10, NpgsqlConnectionStringBuilder.cs: Timeout, Command Timeout and then
    # Cancellation Timeout, Maximum Pool Size, Connection Lifetime. Versions below 9 have no
    # lifetime: "npgsql-8".
    "npgsql": Client({"postgresql": "npgsql"}, **_NPGSQL, max_lifetime="1h"),
    "npgsql-8": Client({"postgresql": "npgsql"}, **_NPGSQL),
    # pgx 4 and 5, pgxpool/pool.go: 4 connections, or one for each processor if there are more;
    # MaxConnLifetime; 2 min to connect.
    "pgx": Client({"postgresql": "pgx"}, connect_timeout="2min", max_lifetime="1h", pool_size=4),
    # lib/pq 1.10, doc.go: connect_timeout is off. database/sql of Go sets no limit.
    "lib-pq": Client({"postgresql": "lib-pq"}, pool_size=_NO_LIMIT),
    # go-sql-driver/mysql, README.md: timeout and readTimeout are the system's, rejectReadOnly off.
    "go-sql-driver": Client({"mysql": "go-sql-driver"}, pool_size=_NO_LIMIT),
    # mysql2 for Node.js, 3.17.2 and later, lib/pool_config.js: connectionLimit;
    # lib/connection_config.js: connectTimeout; lib/base/pool.js, isReadOnlyError: a read-only error
    # closes the connection. Earlier versions keep it open.
    "mysql2": Client(
        {"mysql": "mysql2"}, connect_timeout="10s", leaves_on_read_only=True, pool_size=10
    ),
    # redis-py 8, redis/_defaults.py: both timeouts; connection.py: max_connections. Versions below
    # 8 have none of these: "redis-py-7". exceptions.py: BusyLoadingError is a ConnectionError.
    "redis-py": Client(
        {"redis": "redis-py"},
        connect_timeout="5s",
        read_timeout="5s",
        pool_size=100,
        sentinel_overrides=_RECONNECT_ON_READ_ONLY,
        fetches_slots="in random order",
        leaves_on_loading=True,
    ),
    # redis-py 4 to 7, redis/connection.py: socket_timeout is None.
    "redis-py-7": Client(
        {"redis": "redis-py"},
        pool_size=_NO_LIMIT,
        sentinel_overrides=_RECONNECT_ON_READ_ONLY,
        fetches_slots="in order",
        leaves_on_loading=True,
    ),
    # ioredis 6, lib/redis/RedisOptions.ts: connectTimeout, reconnectOnError null. It has one
    # connection. retryStrategy waits 50 ms, doubling up to 5 s, plus up to 0.2 s of jitter.
    "ioredis": Client(
        {"redis": "ioredis"},
        connect_timeout="10s",
        retry_interval="150ms",
        retry_factor=2.0,
        longest_retry_interval="5100ms",
    ),
    # ioredis 4 and 5: the delay grows by 50 ms with each retry, up to 2 s.
    "ioredis-5": Client(
        {"redis": "ioredis"},
        connect_timeout="10s",
        retry_interval="50ms",
        retry_factor=1.2,
        longest_retry_interval="2s",
    ),
    # redis 5 and 6 for Node.js, client/lib/client/socket.ts: connectTimeout.
    # defaultReconnectStrategy waits 50 ms, doubling up to 2 s, plus up to 0.2 s of jitter.
    "node-redis": Client(
        {"redis": "node-redis"},
        connect_timeout="5s",
        retry_interval="150ms",
        retry_factor=2.0,
        longest_retry_interval="2100ms",
    ),
    # redis 4 for Node.js: the delay grows by 50 ms with each retry, up to 0.5 s.
    "node-redis-4": Client(
        {"redis": "node-redis"},
        connect_timeout="5s",
        retry_interval="50ms",
        retry_factor=1.2,
        longest_retry_interval="500ms",
    ),
    # go-redis 9, options.go: DialTimeout, ReadTimeout (5 s since 9.22), PoolSize for each
    # processor (4 assumed); error.go, isBadConn: a read-only error closes the connection.
    # sentinel.go, onFailover: +switch-master closes the connections to the old master.
    "go-redis": Client(
        {"redis": "go-redis"},
        connect_timeout="5s",
        read_timeout="3s",
        leaves_on_read_only=True,
        pool_size=40,
        subscribes_to="one",
    ),
    # lettuce 5 to 7, SocketOptions.java: connectTimeout, tcpUserTimeout off. A command timeout
    # leaves the single connection open. DefaultClientResources.java: Delay.exponential.
    "lettuce": Client(
        {"redis": "Lettuce"},
        connect_timeout="10s",
        retry_interval="1ms",
        retry_factor=2.0,
        longest_retry_interval="30s",
        is_jvm=True,
    ),
    # Jedis 3 to 7, Protocol.java: DEFAULT_TIMEOUT for both timeouts; commons-pool2,
    # GenericObjectPoolConfig: maxTotal 8. JedisSentinelPool.java follows +switch-master.
    "jedis": Client(
        {"redis": "Jedis"},
        connect_timeout="2s",
        read_timeout="2s",
        pool_size=8,
        is_jvm=True,
        subscribes_to="all",
    ),
    # redis-rb 5 and 6, redis_client/config.rb: DEFAULT_TIMEOUT for all timeouts; redis_client.rb: a
    # ReadOnlyError is a ConnectionError, which closes the single connection.
    "redis-rb": Client(
        {"redis": "redis-rb"}, connect_timeout="1s", read_timeout="1s", leaves_on_read_only=True
    ),
}
"""The known clients, by their names in a design."""

if TYPE_CHECKING:
    ClientName = str
else:
    ClientName = Literal[tuple(CLIENTS)]
