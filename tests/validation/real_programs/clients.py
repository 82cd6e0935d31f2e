"""Compare the measured and simulated recovery of database clients after their server moves.

Source: "Setup" and "Columns" in the README of ``tests/fidelity/data/clients-real``. Each simulated
trial applies the measured fault to one connection pool. A setting lists only the options that it
changes; the others come from ``client``.
"""

import csv
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from pathlib import Path
from statistics import median
from typing import Any, Final, NamedTuple

from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.grid import Regular
from sengu.sim.watch import Watch
from tests.support.application_worlds import PoolWorld
from tests.validation.report import Fact, Report

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "clients-real" / "trials.csv"

_FAULT_S: Final = 10.0
OBSERVED_S: Final = 75.0
"""The time after the fault for which most clients were observed."""
_HOSTS: Final = {"resolver": "hosts"}
# Linux closes a connection at the first retransmission after tcp_user_timeout: after 11.2 s for 10
# s.
_TCP: Final = {"read-timeout": "11.2s", "connect-timeout": "5s"}

# HikariCP 2.7.9, HikariPool.java, PoolEntryCreator.
_HIKARI_2: Final = {
    "client": "hikaricp",
    "retry-interval": "250ms",
    "retry-factor": 1.3,
    "longest-retry-interval": "10s",
}

SETTINGS: Final[dict[tuple[str, str], dict[str, Any]]] = {
    ("HikariCP 2", "default"): _HIKARI_2,
    ("HikariCP 2", "socketTimeout=10"): {**_HIKARI_2, "read-timeout": "10s"},
    ("HikariCP 2", "two hosts, primary"): {**_HIKARI_2, **_HOSTS},
    ("HikariCP", "default"): {"client": "hikaricp"},
    ("HikariCP", "socketTimeout=10"): {"client": "hikaricp", "read-timeout": "10s"},
    ("HikariCP", "two hosts, primary"): {"client": "hikaricp", **_HOSTS},
    ("PgBouncer", "default"): {"client": "pgbouncer"},
    ("SQLAlchemy", "default"): {"client": "sqlalchemy"},
    ("SQLAlchemy", "pool_pre_ping"): {"client": "sqlalchemy"},
    ("SQLAlchemy", "pool_pre_ping, keepalives 30/10/5"): {"client": "sqlalchemy"},
    ("SQLAlchemy", "pool_pre_ping, two hosts, read-write"): {"client": "sqlalchemy", **_HOSTS},
    ("SQLAlchemy", "read_timeout=10"): {"client": "sqlalchemy", "read-timeout": "10s"},
    ("Django", "default"): {"client": "django"},
    ("Django", "CONN_MAX_AGE=None, CONN_HEALTH_CHECKS"): {"client": "django", "max-lifetime": None},
    ("Django", "pool"): {"client": "psycopg"},
    ("ActiveRecord", "default"): {"client": "activerecord"},
    ("asyncpg", "default"): {"client": "asyncpg"},
    # asyncpg waits for the same time again while the connection is reset.
    ("asyncpg", "command_timeout=10"): {"client": "asyncpg", "read-timeout": "20s"},
    ("database/sql, lib/pq", "default"): {"client": "lib-pq"},
    ("database/sql, go-sql-driver", "default"): {"client": "go-sql-driver"},
    ("database/sql, go-sql-driver", "rejectReadOnly=true, timeout=5s, readTimeout=10s"): {
        "client": "go-sql-driver",
        "leaves-on-read-only": True,
        "connect-timeout": "5s",
        "read-timeout": "10s",
    },
    ("@prisma/client", "default"): {"client": "prisma"},
    ("go-redis", "default"): {"client": "go-redis"},
    ("ioredis", "default"): {"client": "ioredis"},
    ("ioredis", "reconnectOnError READONLY"): {"client": "ioredis", "leaves-on-read-only": True},
    ("Jedis", "default"): {"client": "jedis"},
    ("knex", "default"): {"client": "knex"},
    ("mysql2", "default"): {"client": "mysql2"},
    ("pg", "pool.query"): {"client": "node-postgres"},
    ("pg", "pool.connect and release"): {"client": "node-postgres", "leaves-on-read-only": False},
    ("pg", "pool.connect and release, connectionTimeoutMillis=2000, maxLifetimeSeconds=60"): {
        "client": "node-postgres",
        "leaves-on-read-only": False,
        "connect-timeout": "2s",
        "max-lifetime": "60s",
        "pool-size": 20,
    },
    ("pgx", "default"): {"client": "pgx"},
    ("pgx", "two hosts, read-write"): {"client": "pgx", **_HOSTS},
    ("postgres", "default"): {"client": "postgres.js"},
    ("postgres", "max_lifetime=60, connect_timeout=2"): {
        "client": "postgres.js",
        "max-lifetime": "60s",
        "connect-timeout": "2s",
    },
    ("psycopg_pool", "default"): {"client": "psycopg"},
    ("psycopg_pool", "check_connection"): {"client": "psycopg"},
    ("psycopg_pool", "check_connection, two hosts, read-write"): {"client": "psycopg", **_HOSTS},
    ("psycopg_pool", "check_connection, connect_timeout=5, tcp_user_timeout=10000"): {
        "client": "psycopg",
        **_TCP,
    },
    ("redis", "default"): {"client": "node-redis"},
    # node-redis closes a completely idle connection, and never reconnects.
    ("redis", "socketTimeout=5000"): {"client": "node-redis"},
    ("redis-py", "default"): {"client": "redis-py"},
    ("redis-py", "socket_timeout=5, health_check_interval=30"): {"client": "redis-py"},
    ("redis-rb", "default"): {"client": "redis-rb"},
    ("sequelize", "default"): {"client": "sequelize"},
    ("typeorm", "default"): {"client": "typeorm"},
}
"""The design options for each measured setting, by prefix of the client's name."""


def find_settings_key(client: str, setting: str) -> tuple[str, str]:
    """Return the key in ``SETTINGS`` for a client, named with its version, and a setting."""
    return next(
        (name, setting_name)
        for name, setting_name in SETTINGS
        if setting_name == setting and client.startswith((f"{name} ", f"{name}.", f"{name},"))
    )


def settings_of(client: str, setting: str) -> dict[str, Any]:
    """Return the design options for a client and a setting."""
    return SETTINGS[find_settings_key(client, setting)]


class Case(NamedTuple):
    """A client, its setting, and the fault."""

    client: str
    setting: str
    situation: str
    writer: str
    period_s: float
    watched_s: float = OBSERVED_S

    @property
    def name(self) -> str:
        """The case's label in tables."""
        label = f"{self.client}, {self.setting}; {self.situation}, {self.writer}"
        return f"{label}, {self.period_s:g} s, watched for {self.watched_s:g} s"

    @property
    def options(self) -> dict[str, Any]:
        """The design options of the store."""
        return {**settings_of(self.client, self.setting), **self.request_options}

    @property
    def request_options(self) -> dict[str, Any]:
        """The design options of the requests."""
        workers = 1 if self.writer == "one" else None
        return {"write-rate": 1.0 / self.period_s, "workers": workers}


@cache
def measured() -> dict[Case, list[dict[str, str]]]:
    """Return the measured trials by case."""
    trials: dict[Case, list[dict[str, str]]] = {}
    with DATA.open(newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            is_early = bool(row["back"]) and float(row["back"]) < OBSERVED_S
            watched_s = OBSERVED_S if is_early else float(row["watched"])
            case = Case(
                row["client"],
                row["setting"],
                row["situation"],
                row["writer"],
                float(row["period"]),
                watched_s,
            )
            trials.setdefault(case, []).append(row)
    return trials


# Faults ----------------------------------------------------------------------------------


def _demote(world: PoolWorld) -> None:
    old, new = world.servers
    old.accepts, old.is_master, old.read_only = False, False, True
    world.resolve_to(new)


def _schedule_demotion(world: PoolWorld) -> None:
    world.at(_FAULT_S, lambda: _demote(world))


def _schedule_proxy_switch(world: PoolWorld) -> None:
    def end_sessions() -> None:
        world.servers[0].disconnections += 1

    _schedule_demotion(world)
    world.at(_FAULT_S + 4.0, end_sessions)


def _schedule_shutdown(world: PoolWorld) -> None:
    old, new = world.servers
    world.at(_FAULT_S, old.process.kill)
    world.at(_FAULT_S + 3.0, lambda: world.resolve_to(new))


def _schedule_silence(world: PoolWorld) -> None:
    tries_hosts_in_turn = world.pool.spec.resolver == "hosts"
    world.at(_FAULT_S, world.hosts["db1"].pause)
    world.at(
        _FAULT_S + 5.0,
        lambda: world.resolve_to(world.servers[1], silent_first=int(tries_hosts_in_turn)),
    )


_FAULTS: Final[Mapping[str, Callable[[PoolWorld], None]]] = {
    "demoted": _schedule_demotion,
    "proxy": _schedule_proxy_switch,
    "closed": _schedule_shutdown,
    "silent": _schedule_silence,
}


def back_s(
    situation: str,
    options: Mapping[str, Any],
    watched_s: float,
    seed: int = 1,
    open_for_s: float | None = None,
) -> float | None:
    """Simulate a trial, and return the seconds until a write succeeds on the new server.

    ``open_for_s`` is the age of the connections at the fault, if known.
    """
    world = PoolWorld(options=options, seed=seed)
    lifetime_ns, expiry_ticker = world.pool.spec.max_lifetime, world.pool.expiry_ticker
    if open_for_s is not None and expiry_ticker is not None and lifetime_ns is not None:
        opened_ns = from_seconds(_FAULT_S) - from_seconds(open_for_s)
        expiry_ticker.reschedule_ticks(Regular(opened_ns + lifetime_ns, lifetime_ns))
    reached: list[float] = []

    def on_change(is_connected: bool) -> None:
        if is_connected:
            reached.append(to_seconds(world.kernel.now) - _FAULT_S)

    new = world.servers[1]
    Watch(
        world.kernel, "trial/back", lambda: world.pool.write_target is new, on_change, initial=False
    )
    _FAULTS[situation](world)
    world.run_until(_FAULT_S + watched_s)
    return reached[0] if reached else None


# Comparison -------------------------------------------------------------------------------


def _is_close(simulated_s: float, times_s: Sequence[float]) -> bool:
    """Return whether a time is within 1.5 s or a tenth of the measured range."""
    slack_s = max(1.5, 0.1 * median(times_s))
    return min(times_s) - slack_s <= simulated_s <= max(times_s) + slack_s


def compare(case: Case, rows: Sequence[Mapping[str, str]]) -> Fact:
    """Compare one simulated trial with the measured ones.

    The cost of psycopg_pool's own check is not simulated, so only its outcome is judged. A recovery
    just before the end of the observation also matches one just after it.
    """
    times_s = [float(row["back"]) for row in rows if row["back"]]
    open_for_s = median(float(row["open_for"]) for row in rows)
    simulated_s = back_s(case.situation, case.options, case.watched_s, open_for_s=open_for_s)
    late = simulated_s is None or simulated_s > 0.9 * case.watched_s
    holds = late and len(times_s) < len(rows)
    if simulated_s is not None and times_s:
        holds = holds or "check_connection" in case.setting or _is_close(simulated_s, times_s)
    measured_text = f"{min(times_s):.1f} to {max(times_s):.1f} s" if times_s else "never"
    never = len(rows) - len(times_s)
    measured_summary = (
        f"{measured_text}, {never} of {len(rows)} never" if times_s and never else measured_text
    )
    simulated_text = "never" if simulated_s is None else f"{simulated_s:.1f} s"
    return Fact(f"{case.name}: back after {measured_summary}; simulated {simulated_text}", holds)


def validate_clients() -> list[Report]:
    """Compare every client and situation."""
    reports: dict[str, list[Fact]] = {}
    for case, rows in measured().items():
        reports.setdefault(case.client, []).append(compare(case, rows))
    return [Report(client, facts=facts) for client, facts in sorted(reports.items())]
