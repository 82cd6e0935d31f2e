"""The tables of ``docs/reference/clients.md``: how long each client is down after a failover."""

from collections.abc import Mapping
from statistics import median
from typing import Any, Final

from docs.writers.markdown import ROOT, fill, table
from sengu.models.application.clients import CLIENTS
from tests.validation.real_programs.clients import Case, back_s, measured, settings_of

PAGE: Final = ROOT / "docs/reference/clients.md"

SCENARIOS: Final[dict[str, tuple[str, str]]] = {
    "turns read-only": ("demoted", "many"),
    "turns read-only, and a proxy closes its sessions after 4 s": ("proxy", "many"),
    "stops": ("closed", "many"),
    "falls silent": ("silent", "many"),
    "falls silent, one worker": ("silent", "one"),
}
"""Server failure modes, each mapped to the situation and writer of the measured trials."""

_LIFETIME: Final = {"max-lifetime": "5min"}
_SHORT: Final = {"read-timeout": "30s", "connect-timeout": "5s"}
_TCP: Final = {"tcp-user-timeout": "30s", "connect-timeout": "5s"}
# tcp_retries2 = 8 gives a timeout of 102.2 s; the default of 15 gives 924.6 s.
_KERNEL: Final = ("`net.ipv4.tcp_retries2 = 8` (sysctl)", {"tcp-user-timeout": "102200ms"})

REMEDIES: Final[dict[str, tuple[str, dict[str, Any]]]] = {
    "hikaricp": (
        "`maxLifetime=300000`; in the URL `socketTimeout=30&connectTimeout=5`",
        {**_LIFETIME, **_SHORT},
    ),
    "pgbouncer": ("`tcp_user_timeout = 30000`", {"tcp-user-timeout": "30s"}),
    "psycopg": (
        "`max_lifetime=300`; `connect_timeout=5 tcp_user_timeout=30000`",
        {**_LIFETIME, **_TCP},
    ),
    "sqlalchemy": (
        "`pool_recycle=300`; `connect_timeout=5&tcp_user_timeout=30000`",
        {**_LIFETIME, **_TCP},
    ),
    "django": ("`OPTIONS`: `connect_timeout` 5, `tcp_user_timeout` 30000", _TCP),
    "activerecord": ("`database.yml`: `connect_timeout: 5`, `tcp_user_timeout: 30000`", _TCP),
    "pdo": ("`tcp_user_timeout=30000` in the DSN", {"tcp-user-timeout": "30s"}),
    # asyncpg waits as long again for the connection to be reset.
    "asyncpg": ("`command_timeout=30` for `create_pool`", {"read-timeout": "60s"}),
    "node-postgres": (
        "`query_timeout=30000` in the URL; `connectionTimeoutMillis: 2000`",
        {"read-timeout": "30s", "connect-timeout": "2s"},
    ),
    "postgres.js": (
        "`max_lifetime: 300, connect_timeout: 2, query_timeout: 30`, version 4",
        {**_LIFETIME, "connect-timeout": "2s", "read-timeout": "35s"},
    ),
    "sequelize": ("`dialectOptions: { query_timeout: 30000 }`", {"read-timeout": "30s"}),
    "knex": ("`.timeout(30000)` on each query", {"read-timeout": "30s"}),
    "prisma": ("`query_timeout: 30000` for `PrismaPg`, version 7", {"read-timeout": "30s"}),
    "typeorm": _KERNEL,
    "pgx": (
        "`pool_max_conn_lifetime=5m&pool_max_conns=20&connect_timeout=2`; "
        "`context.WithTimeout(ctx, 30*time.Second)` for each query",
        {**_LIFETIME, "connect-timeout": "2s", "pool-size": 20, "read-timeout": "30s"},
    ),
    "lib-pq": _KERNEL,
    "go-sql-driver": (
        "`rejectReadOnly=true&timeout=5s&readTimeout=30s`",
        {"leaves-on-read-only": True, **_SHORT},
    ),
    "mysql2": _KERNEL,
    "redis-py-7": ("`socket_timeout=5&socket_connect_timeout=5`", {"read-timeout": "5s"}),
    "ioredis": (
        "`socketTimeout: 30000`; `reconnectOnError` for READONLY",
        {"leaves-on-read-only": True, "read-timeout": "30s"},
    ),
    "node-redis": _KERNEL,
    "lettuce": _KERNEL,
}
"""The recommended settings for each client, in its own syntax and as design options."""

_PERIOD_S: Final = 0.5
_WATCHED_S: Final = 3 * 3600.0
_SEEDS: Final = range(1, 10)


def outcome(client: str, overrides: Mapping[str, Any]) -> list[float | None]:
    """Return the median recovery time in each scenario, in seconds; None if it never recovers."""
    medians: list[float | None] = []
    for situation, writer in SCENARIOS.values():
        case_options = Case("", "", situation, writer, _PERIOD_S).request_options
        options = {**case_options, "client": client, **overrides}
        times = [back_s(situation, options, _WATCHED_S, seed) or _WATCHED_S for seed in _SEEDS]
        median_s = median(times)
        medians.append(None if median_s >= _WATCHED_S else round(median_s, 1))
    return medians


def _format_time(time_s: float) -> str:
    return f"{time_s:.0f} s" if time_s < 100.0 else f"{time_s / 60.0:.0f} min"


def _format_cell(time_s: float | None) -> str:
    if time_s is None:
        return "**never**"
    return _format_time(time_s) if time_s < 100.0 else f"**{_format_time(time_s)}**"


def _format_measured(client: str, scenario: tuple[str, str]) -> str:
    """Format the median of the longest measurement with the client's defaults, if any."""
    cases = [
        case
        for case in measured()
        if (case.situation, case.writer) == scenario and case.period_s == _PERIOD_S
        if settings_of(case.client, case.setting) == {"client": client}
    ]
    if not cases:
        return ""
    watched_s = max(case.watched_s for case in cases)
    rows = [*measured()[case] for case in cases if case.watched_s == watched_s]
    times = sorted(float(row["back"] or "inf") for row in rows)
    middle = times[(len(times) - 1) // 2]
    return (
        f" (> {_format_time(watched_s)})"
        if middle == float("inf")
        else f" ({_format_time(middle)})"
    )


def page() -> str:
    """Simulate every client, and return the page with its tables."""
    defaults = []
    for client in CLIENTS:
        results = zip(outcome(client, {}), SCENARIOS.values(), strict=True)
        cells = [
            _format_cell(time_s) + _format_measured(client, scenario)
            for time_s, scenario in results
        ]
        defaults.append([f"`{client}`", *cells])
    with_advice = []
    for client, (advice, options) in REMEDIES.items():
        read_only_s, _, _, silent_s, one_worker_s = outcome(client, options)
        with_advice.append(
            [f"`{client}`", advice, *map(_format_cell, (read_only_s, silent_s, one_worker_s))]
        )
    heads = ["`client`", "settings", "turns read-only", "falls silent", "falls silent, one worker"]
    parts = {
        "defaults": table(["the old server …", *SCENARIOS], defaults),
        "helped": table(heads, with_advice),
    }
    return fill(PAGE.read_text(encoding="utf-8"), parts)


def write() -> None:
    """Update the page."""
    PAGE.write_text(page(), encoding="utf-8")
