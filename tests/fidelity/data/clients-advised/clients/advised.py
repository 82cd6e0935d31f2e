"""Python, Go, Java, PHP and Ruby clients, each configured as `sengu check` recommends.

The environment variable ADVICE names a JSON file with the settings of each client. A client's key is also its database
user name. Only the clients in that file are started.
"""

import asyncio
import itertools
import json
import os
import re
import subprocess
import tempfile
import threading
from importlib.metadata import version
from pathlib import Path

ADVICE = json.loads(Path(os.environ["ADVICE"]).read_text())
WORK = Path(os.environ["WORK"])
INSERT = "insert into writes default values"
INSERT_MYSQL = "insert into writes () values ()"
ADDRESS = "10.99.0.9"
HOSTS = "10.99.0.3,10.99.0.2,10.99.0.1"
"""An unresponsive server, a read-only server, and the primary."""
loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()


def get_hosts(key):
    """Return the host, or the list of hosts, that a client connects to."""
    if not key.endswith("_hosts"):
        return ADDRESS
    skips_silent_host = not any(name in key for name in ("asyncpg", "pgx", "rails"))  # these clients hang on an unresponsive host
    return HOSTS if skips_silent_host else HOSTS.partition(",")[2]


def join_advice(key, separator):
    """Return all recommended options as one string, without duplicates."""
    return separator.join(dict.fromkeys(option for text in ADVICE[key] for option in text.split(separator)))


def evaluate_advice(key, form="dict({})"):
    """Evaluate advice that consists of Python keyword arguments or dict entries."""
    found = {}
    for text in ADVICE[key]:
        for name, value in eval(form.format(text)).items():
            found[name] = {**found.get(name, {}), **value} if isinstance(value, dict) else value
    return found


def wait(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result()


# libpq ------------------------------------------------------------------------------------------


def psycopg_pool(prefix, separator):
    def open_client(key):
        from psycopg_pool import ConnectionPool

        client = ConnectionPool(prefix.format(key=key, place=get_hosts(key)) + join_advice(key, separator), open=True)

        def write():
            with client.connection() as connection:
                connection.execute(INSERT)

        return write

    return open_client


def engine(prefix, insert=INSERT, in_url=True):
    def open_client(key):
        import sqlalchemy
        from sqlalchemy.ext.asyncio import create_async_engine

        make = create_async_engine if "asyncpg" in prefix else sqlalchemy.create_engine
        url = prefix.format(key=key, place=get_hosts(key))
        if "," in url and "asyncpg" in url:  # SQLAlchemy's syntax for several hosts
            hosts = [f"host={host}:5432" for host in get_hosts(key).split(",")]
            url = f"postgresql+asyncpg://{key}@/postgres?{'&'.join(hosts)}"
        client = make(f"{url}{'&' if '?' in url else '?'}{join_advice(key, '&')}") if in_url else make(url, **evaluate_advice(key))

        def write():
            with client.begin() as connection:
                connection.execute(sqlalchemy.text(insert))

        async def write_async():
            async with client.begin() as connection:
                await connection.execute(sqlalchemy.text(insert))

        return (lambda: wait(write_async())) if "asyncpg" in prefix else write

    return open_client


def asyncpg_pool(key):
    import asyncpg

    own = [text for text in ADVICE[key] if "target" not in text]
    url = f"postgresql://{key}@{get_hosts(key)}/postgres?{'&'.join(text for text in ADVICE[key] if text not in own)}"

    async def create_pool():
        return await asyncpg.create_pool(url, **eval(f"dict({own[0]})"))

    client = wait(create_pool())

    async def insert():
        await client.execute(INSERT)

    return lambda: wait(insert())


# Django -----------------------------------------------------------------------------------------

django_lock = threading.Lock()


def django_databases():
    """Return the DATABASES setting for all clients; Django can be configured only once."""
    import dj_database_url

    found = {"default": {}}
    for key in (key for key in ADVICE if "django" in key and key[0] != "r"):
        store, name = ("mysql", "lab") if key[0] == "m" else ("postgresql", "postgres")
        if "_url" in key:
            found[key] = dj_database_url.parse(f"{store}://{key}@{get_hosts(key)}/{name}?{join_advice(key, '&')}")
        else:
            same = {"ENGINE": f"django.db.backends.{store}", "HOST": get_hosts(key), "NAME": name, "USER": key}
            found[key] = same | evaluate_advice(key, "{{{}}}")
    return found


def django_caches():
    engines = {"r_django": "django.core.cache.backends.redis.RedisCache", "r_django_redis": "django_redis.cache.RedisCache"}
    return {"default": {"BACKEND": "django.core.cache.backends.dummy.DummyCache"}} | {
        key: {"BACKEND": engine, "LOCATION": f"redis://{key}:x@{ADDRESS}/0?{join_advice(key, '&')}"} for key, engine in engines.items() if key in ADVICE
    }


def set_up_django():
    import django
    from django.conf import settings

    with django_lock:
        if not settings.configured:
            settings.configure(DATABASES=django_databases(), CACHES=django_caches())
            django.setup()


def django_orm(insert=INSERT):
    def open_client(key):
        set_up_django()
        from django.db import close_old_connections, connections

        def write():
            close_old_connections()
            try:
                with connections[key].cursor() as cursor:
                    cursor.execute(insert)
            finally:
                close_old_connections()

        return write

    return open_client


def django_cache(key):
    set_up_django()
    from django.core.cache import caches

    return lambda: caches[key].set(key, "value")


def redis_py(key):
    import redis

    client = redis.Redis.from_url(f"redis://{key}:x@{ADDRESS}/0?{join_advice(key, '&')}")
    return lambda: client.set(key, "value")


# Other languages ----------------------------------------------------------------------------------


class ClientProcess:
    """A client subprocess. It writes once for each number on stdin, and prints the number and any error."""

    def __init__(self, *command):
        self.process = subprocess.Popen([str(part) for part in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, bufsize=1)
        self.numbers, self.lock, self.waiting, self.errors = itertools.count(), threading.Lock(), {}, {}
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        for line in self.process.stdout:
            number, _, error = line.rstrip("\n").partition("\t")
            self.errors[number] = error
            self.waiting.pop(number).set()

    def write(self):
        number = str(next(self.numbers))
        done = self.waiting[number] = threading.Event()
        with self.lock:
            self.process.stdin.write(number + "\n")
        done.wait()
        if error := self.errors.pop(number):
            raise RuntimeError(error)


def external_client(*command, separator="&"):
    return lambda key: ClientProcess(*command, key, get_hosts(key), join_advice(key, separator)).write


def pdo(key):
    """Return a PHP writer, which opens a new connection for each request."""
    dsn = f"pgsql:host=10.99.0.9;dbname=postgres;user={key};{join_advice(key, ';')}"
    program = '$db = new PDO($argv[1], null, null, [PDO::ATTR_ERRMODE => PDO::ERRMODE_EXCEPTION]); $db->exec($argv[2]);'

    def write():
        done = subprocess.run(["php", "-r", program, "--", dsn, INSERT], capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError((done.stderr or done.stdout).strip()[:90])

    return write


def pgbouncer(key):
    """Return a writer that reconnects to PgBouncer for each write, so only PgBouncer pools connections."""
    import psycopg

    folder = Path(tempfile.mkdtemp(dir=WORK))
    folder.chmod(0o755)
    (folder / "users.txt").write_text(f'"{key}" ""\n')
    (folder / "pgbouncer.ini").write_text(
        "[databases]\npostgres = host=10.99.0.9 port=5432\n[pgbouncer]\nlisten_addr = 10.99.0.9\nlisten_port = 6432\n"
        f"auth_type = trust\nauth_file = {folder}/users.txt\nunix_socket_dir =\n{join_advice(key, ', ')}\n"
    )
    subprocess.Popen(["pgbouncer", folder / "pgbouncer.ini"], user="postgres", group="postgres", extra_groups=[], stderr=subprocess.DEVNULL)

    def write():
        with psycopg.connect(f"host=10.99.0.9 port=6432 dbname=postgres user={key}") as connection:
            connection.execute(INSERT)

    return write


def get_debian_version(package):
    done = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", package], capture_output=True, text=True)
    return re.sub(r"^\d+:|[-+].*", "", done.stdout)


def get_jar_version(name):
    """Return the version of a Java library that Debian does not package."""
    return next((path.stem.removeprefix(f"{name}-") for path in JAVA.glob(f"{name}-[0-9]*.jar")), "")


def get_lib_pq_version():
    """Return the version of lib/pq in WORK, or else that of Debian's package."""
    changes = WORK / "go/src/github.com/lib/pq/CHANGELOG.md"
    return re.search(r"^v([\d.]+)", changes.read_text(), re.M)[1] if changes.exists() else get_debian_version("golang-github-lib-pq-dev")


def format_versions(package, *others):
    return ", ".join(f"{name} {version(name)}" for name in (package, *others))


GO, JAVA, RUBY = WORK / "advised-go", WORK / "java", Path(__file__).with_name("advised.rb")
PGX, GO_MYSQL = (get_debian_version(f"golang-github-{name}-dev") for name in ("jackc-pgx-v4", "go-sql-driver-mysql"))
HIKARI = f"HikariCP {get_debian_version('libhikaricp-java')}"
java = ["java", "-XX:-UsePerfData", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{JAVA}:{JAVA}/*"]
RAILS = f"ActiveRecord {get_debian_version('ruby-activerecord')}"
RAILS_PG = f"{RAILS}, pg {get_debian_version('ruby-pg')}"
RAILS_MYSQL = f"{RAILS}, mysql2 {get_debian_version('ruby-mysql2')}"
POOL, SQLALCHEMY, DJANGO = format_versions("psycopg-pool", "psycopg"), format_versions("SQLAlchemy", "psycopg"), format_versions("Django", "psycopg")

URL = "postgresql{}://{{key}}@{{place}}/postgres"
MYSQL = "mysql+{}://{{key}}@10.99.0.9/lab"

ALL = {
    "c_words": (POOL, psycopg_pool("host={place} dbname=postgres user={key} ", " ")),
    "c_psycopg": (POOL, psycopg_pool(URL.format("") + "?", "&")),
    "c_sqlalchemy": (SQLALCHEMY, engine(URL.format("+psycopg"))),
    "c_sqlalchemy_old": (format_versions("SQLAlchemy", "psycopg2-binary"), engine(URL.format("+psycopg2"))),
    "c_sqlalchemy_args": (SQLALCHEMY, engine(URL.format("+psycopg"), in_url=False)),
    "c_sqlalchemy_age": (SQLALCHEMY, engine(URL.format("+psycopg"), in_url=False)),
    "c_asyncpg_timeout": (format_versions("SQLAlchemy", "asyncpg"), engine(URL.format("+asyncpg") + "?command_timeout=30", in_url=False)),
    "c_asyncpg_age": (format_versions("SQLAlchemy", "asyncpg"), engine(URL.format("+asyncpg"), in_url=False)),
    "c_django": (DJANGO, django_orm()),
    "c_django_age": (DJANGO, django_orm()),
    "c_django_url": (format_versions("Django", "dj-database-url", "psycopg"), django_orm()),
    "c_asyncpg": (format_versions("asyncpg"), asyncpg_pool),
    "c_asyncpg_url": (format_versions("SQLAlchemy", "asyncpg"), engine(URL.format("+asyncpg"))),
    "c_asyncpg_args": (format_versions("SQLAlchemy", "asyncpg"), engine(URL.format("+asyncpg"), in_url=False)),
    "c_pgbouncer": (f"PgBouncer {get_debian_version('pgbouncer')}", pgbouncer),
    "c_pdo": (f"PHP {get_debian_version('php8.2-pgsql')}, PDO", pdo),
    "c_hikari": (f"{HIKARI}, pgjdbc {get_debian_version('libpostgresql-jdbc-java')}", external_client(*java, "Advised")),
    "c_pgx": (f"pgx {PGX}", external_client(GO)),
    "c_libpq": (f"database/sql, lib/pq {get_lib_pq_version()}", external_client(GO)),
    "c_rails": (RAILS_PG, external_client("ruby", RUBY, separator=", ")),
    "c_rails_url": (RAILS_PG, external_client("ruby", RUBY)),
    "m_pymysql": (format_versions("SQLAlchemy", "PyMySQL"), engine(MYSQL.format("pymysql"), INSERT_MYSQL)),
    "m_pymysql_args": (format_versions("SQLAlchemy", "PyMySQL"), engine(MYSQL.format("pymysql"), INSERT_MYSQL, in_url=False)),
    "m_mysqldb": (format_versions("SQLAlchemy", "mysqlclient"), engine(MYSQL.format("mysqldb"), INSERT_MYSQL)),
    "m_mysqldb_args": (format_versions("SQLAlchemy", "mysqlclient"), engine(MYSQL.format("mysqldb"), INSERT_MYSQL, in_url=False)),
    "m_pymysql_age": (format_versions("SQLAlchemy", "PyMySQL"), engine(MYSQL.format("pymysql"), INSERT_MYSQL, in_url=False)),
    "m_mysqldb_age": (format_versions("SQLAlchemy", "mysqlclient"), engine(MYSQL.format("mysqldb"), INSERT_MYSQL, in_url=False)),
    "m_django_age": (format_versions("Django", "mysqlclient"), django_orm(INSERT_MYSQL)),
    "m_django": (format_versions("Django", "mysqlclient"), django_orm(INSERT_MYSQL)),
    "m_django_url": (format_versions("Django", "dj-database-url", "mysqlclient"), django_orm(INSERT_MYSQL)),
    "m_mariadb_java": (f"{HIKARI}, MariaDB Connector/J {get_debian_version('libmariadb-java')}", external_client(*java, "Advised")),
    "m_mysql_java": (f"{HIKARI}, MySQL Connector/J {get_jar_version('mysql-connector-j')}", external_client(*java, "Advised")),
    "r_lettuce": (f"Lettuce {get_jar_version('lettuce-core')}", external_client(*java, "Lettuce")),
    "m_gosql": (f"database/sql, go-sql-driver {GO_MYSQL}", external_client(GO)),
    "m_rails": (RAILS_MYSQL, external_client("ruby", RUBY, separator=", ")),
    "m_rails_url": (RAILS_MYSQL, external_client("ruby", RUBY)),
    "r_redis_py": (format_versions("redis"), redis_py),
    "r_django": (format_versions("Django", "redis"), django_cache),
    "r_django_redis": (format_versions("django-redis", "redis"), django_cache),
}
CLIENTS = {key: (ALL[name][0], " + ".join(ADVICE[key]), ALL[name][1]) for key in ADVICE if (name := key.removesuffix("_hosts")) in ALL}
