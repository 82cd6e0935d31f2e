"""Reading database connections from application configuration: the client and its options."""

import time

import pytest

import sengu
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import assign_clients, parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.config_files.programs.application.reader import Connection, connections
from sengu.models.application.spec import StoreUseSpec
from tests.validation.real_programs.clients import Case, back_s

SECRET = "hunter2"

SPRING = """\
spring:
  datasource:
    url: jdbc:postgresql://db1,db2/shop?targetServerType=primary
    password: hunter2
    hikari:
      connection-timeout: 20000
      max-lifetime: 600000
      maximum-pool-size: 20
      data-source-properties: {socketTimeout: 45}
feign: {client: {config: {default: {connectTimeout: 7000}}}}
"""
DJANGO = """\
from environ import Env
env = Env()
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "PASSWORD": env("DB_PASSWORD"),
        "HOST": env("DB_HOST", default="db1"),
        "OPTIONS": {"connect_timeout": 5, "password": "hunter2"},
    }
}
DATABASES["default"]["CONN_MAX_AGE"] = env.int("AGE", default=60 * 5)
"""
FLASK = """\
import os
SQLALCHEMY_DATABASE_URI = "postgresql://shop:%s@db1/shop" % os.environ["PASSWORD"]
SQLALCHEMY_ENGINE_OPTIONS = {"pool_recycle": 300, "connect_args": {"tcp_user_timeout": 30000}}
"""
ENGINE = """\
from sqlalchemy.ext.asyncio import create_async_engine
HOST = "db1"
engine = create_async_engine(
    f"postgresql+asyncpg://shop:hunter2@{HOST}/shop", pool_size=20, connect_args={"timeout": 3}
)
"""

CASES: dict[str, tuple[str, str, str, tuple[str, ...], dict[str, object]]] = {
    "Spring Boot": (
        "application.yml",
        SPRING,
        "hikaricp with pgjdbc",
        ("db1", "db2"),
        {"read-timeout": "45s", "max-lifetime": "600s", "pool-size": 20},
    ),
    "Spring Boot in properties": (
        "application.properties",
        "spring.datasource.url=jdbc:mysql://db1:3306/shop?connectTimeout=5000&amp;password=hunter2\n"
        "spring.datasource.hikari.maxLifetime=600000",
        "hikaricp with Connector/J",
        ("db1:3306",),
        {"connect-timeout": "5s", "max-lifetime": "600s"},
    ),
    "Spring Boot in the environment": (
        "shop.env",
        "SPRING_DATASOURCE_URL=jdbc:postgresql://db1/shop\n"
        "export SPRING_DATASOURCE_HIKARI_MAXLIFETIME=600000",
        "hikaricp with pgjdbc",
        ("db1",),
        {"max-lifetime": "600s"},
    ),
    "Redis in Spring Boot": (
        "application.yaml",
        "spring:\n  data:\n    redis: {connect-timeout: 2s, sentinel: {nodes: [a:1, b:1]}}\n",
        "Lettuce",
        ("a:1", "b:1"),
        {"connect-timeout": "2s"},
    ),
    "Django": (
        "settings.py",
        DJANGO,
        "django with libpq",
        ("db1",),
        {"connect-timeout": "5s", "max-lifetime": "5min"},
    ),
    "Flask": (
        "config.py",
        FLASK,
        "sqlalchemy with libpq",
        ("db1",),
        {"tcp-user-timeout": "30s", "max-lifetime": "5min"},
    ),
    "SQLAlchemy": (
        "db.py",
        ENGINE,
        "sqlalchemy with asyncpg",
        ("db1",),
        {"connect-timeout": "3s", "pool-size": 30},
    ),
    "PgBouncer": (
        "pgbouncer.ini",
        "[databases]\n* = host=db1 port=5432 password=hunter2\nother = host=db1\n"
        "[pgbouncer]\ntcp_user_timeout = 20000\nserver_lifetime = 600\n;query_timeout = 9",
        "PgBouncer",
        ("db1",),
        {"tcp-user-timeout": "20s", "max-lifetime": "600s"},
    ),
    "Rails": (
        "database.yml",
        "default: &default\n  adapter: postgresql\n  password: hunter2\n  connect_timeout: 5\n"
        "test:\n  <<: *default\n  host: db9\nproduction:\n  <<: *default\n  host: db1\n",
        "activerecord with libpq for Ruby",
        ("db1",),
        {"connect-timeout": "5s"},
    ),
    "a default in Spring Boot": (
        "application.properties",
        "spring.datasource.url=${DB_URL:jdbc:mariadb://${DB_HOST:db1}/shop}",
        "hikaricp with MariaDB Connector/J",
        ("db1",),
        {},
    ),
    "a unit of systemd": (
        "shop.service",
        '[Service]\nExecStart=/srv/shop\nEnvironment="DATABASE_URL=postgres://a:hunter2@db1/shop"',
        "postgresql:// of an unknown client",
        ("db1",),
        {},
    ),
    "Docker Compose": (
        "compose.yml",
        "services:\n  shop:\n    image: shop\n    environment:\n"
        "      - DATABASE_URL=postgres://a:hunter2@${DB:-db1}/shop?connect_timeout=3\n"
        "  exporter:\n    image: x\n    environment: {URL: 'postgres://db1/a'}\n",
        "postgresql:// of an unknown client",
        ("db1",),
        {"connect-timeout": "3s"},
    ),
    "Kubernetes": (
        "shop.yaml",
        "kind: ConfigMap\napiVersion: v1\ndata:\n  SPRING_DATASOURCE_URL: jdbc:postgresql://db1/shop\n"
        "  SPRING_DATASOURCE_HIKARI_MAXLIFETIME: '600000'\n",
        "hikaricp with pgjdbc",
        ("db1",),
        {"max-lifetime": "600s"},
    ),
    "a string of libpq": (
        "shop.toml",
        "dsn = \"host=db1,db2 port=5432 password='hunter2 x' connect_timeout=5\"",
        "libpq",
        ("db1", "db2"),
        {"connect-timeout": "5s"},
    ),
    "a URL in JSON": (
        "settings.json",
        '{"redis": {"url": "rediss://:hunter2@r1:6380/0?socket_timeout=5"}}',
        "redis:// of an unknown client",
        ("r1:6380",),
        {"read-timeout": "5s"},
    ),
    "a URL of a script": (
        "run.sh",
        "#!/bin/sh\nexport DATABASE_URL='mysql+pymysql://shop:hunter2@db1/shop?read_timeout=30'",
        "sqlalchemy with PyMySQL",
        ("db1",),
        {"read-timeout": "30s"},
    ),
}


def read(text: str, name: str) -> list[Connection]:
    return [*connections(Deployment(parse_configs(text, name)))]


@pytest.mark.parametrize("case", CASES)
def test_the_client_and_its_options_are_recognised(case: str) -> None:
    """Each connection gets the defaults of the client that it really uses."""
    name, text, client, hosts, values = CASES[case]
    (connection,) = read(text, name)
    assert (connection.name, connection.hosts) == (client, hosts)
    assert {key: value for key, (value, _) in connection.values.items()} == values


@pytest.mark.parametrize("case", CASES)
def test_no_password_is_stored(case: str) -> None:
    """If this fails, the password would appear in a finding or a design, which users share."""
    name, text, *_ = CASES[case]
    assert SECRET not in repr(read(text, name))


@pytest.mark.parametrize(
    "url",
    [
        "postgres://shop:hunter2/x@db1/shop",
        "postgres://shop:hunter2?x@db1/shop",
        "postgres://shop:a@hunter2/b@db1/shop",
        "redis://:hunter2",
        "redis://:a,hunter2",
        "redis://:p@hunter2?x@db1:6379/0",
        "redis://:p@hunter2?x=y@db1:6379/0",
        "redis://:p@hunter2 x@db1:6379/0",
        "postgres://shop:p@db1/shop?sslpassword=a@hunter2",
        "jdbc:mysql://db1/shop?user=a&password=a@hunter2",
    ],
)
def test_an_unescaped_password_is_not_read_as_a_host(url: str) -> None:
    """If this fails, passwords that are pasted into URLs unescaped would leak as host names."""
    assert SECRET not in repr(parse_configs(f"DATABASE_URL={url}", "x.env"))


@pytest.mark.parametrize(
    "line",
    [
        "# DATABASE_URL=postgres://db1/shop",
        "DATA_SOURCE_NAME=postgresql://db1/postgres",
        "primary_conninfo = 'host=db1 port=5432 user=replicator'",
    ],
)
def test_monitoring_and_replication_urls_are_ignored(line: str) -> None:
    """If this fails, a monitor that hangs would be reported as an outage."""
    assert not read(f"OTHER=redis://r1/0\n{line}", "x.env")[1:]


def stores(**files: str) -> dict[str, StoreUseSpec]:
    """Return the application's stores in the design drafted from these files."""
    configs = [*parse_configs(text, name) for name, text in files.items()]
    return sengu.parse_design(draft_yaml(Deployment(configs))).spec.applications["app"].stores


def test_a_design_has_the_client_and_its_values() -> None:
    """If this fails, `sengu faults` would show an application that reconnects immediately."""
    store = stores(settings=DJANGO)["postgresql"]
    assert (store.client, store.resolver) == ("django", "hosts")
    assert (store.connect_timeout, store.max_lifetime) == (5_000_000_000, 300_000_000_000)
    forever = stores(db='create_engine("postgresql://a,b/shop", pool_recycle=-1)')["postgresql"]
    assert (forever.client, forever.resolver, forever.max_lifetime) == ("sqlalchemy", "fixed", None)


def test_only_a_remote_pooler_counts_as_the_client() -> None:
    """A pooler on a database host is not mistaken for the application's client."""
    pooler = "[databases]\n* = host={}\n[pgbouncer]\nserver_lifetime = 60\n"
    url = "URL=postgresql+psycopg://pooler/shop"
    assert stores(pooler=pooler.format("db1"), url=url)["postgresql"].client == "pgbouncer"
    assert stores(pooler=pooler.format("127.0.0.1"), url=url)["postgresql"].client == "sqlalchemy"


@pytest.mark.parametrize("client", ["psycopg", "sqlalchemy", "node-postgres", "pgx", "npgsql"])
def test_the_reported_hang_matches_the_simulated_client(client: str) -> None:
    """A finding reports the same hang time as `sengu faults` and the page on clients."""
    (config,) = assign_clients(parse_configs("URL=postgres://db1/shop", "x.env"), [client])
    (connection,) = connections(Deployment([config]))
    one_worker = Case("", "", "silent", "one", 0.5).request_options
    simulated_s = back_s("silent", {"client": client, **one_worker}, 3 * 3600.0)
    assert connection.max_hang_s == pytest.approx(simulated_s, rel=0.1)


@pytest.mark.parametrize(
    ("url", "client", "waits"),
    [
        ("redis://r1/0?socket_timeout=5", "redis-py-7", False),
        ("redis://r1/0?socket_timeout=5", "node-redis", True),
        ("redis://r1/0?timeout=10s", "lettuce", True),
        ("postgres://db1/shop?tcp_user_timeout=30000", "sqlalchemy", False),
        ("postgres://db1/shop?tcp_user_timeout=30000", "asyncpg", True),
        ("postgres://db1/shop?query_timeout=30000", "node-postgres", False),
        ("mysql://db1/shop?readTimeout=30s", "go-sql-driver", False),
    ],
)
def test_an_option_counts_only_for_its_client(url: str, client: str, waits: bool) -> None:
    """An option of another client does not hide that the application hangs for 15 min."""
    (config,) = assign_clients(parse_configs(f"URL={url}", "x.env"), [client])
    (connection,) = connections(Deployment([config]))
    assert connection.lacks_read_timeout is waits


@pytest.mark.parametrize("word", ["host=", "postgres://", "a@", "${a:", "maxLifetime=1 "])
def test_a_long_line_is_parsed_quickly(word: str) -> None:
    """If this fails, parsing would hang on a file with packed data in one line."""
    started_s = time.process_time()
    parse_configs(f"URL=postgres://db1/shop {word * 20_000}", "x.env")
    assert time.process_time() - started_s < 4
