"""Reproduce published outages in which the failover worked but the application stayed down."""

from statistics import median

import pytest

import sengu

OUTAGES = {
    # Stayed connected to Aurora's old writer: https://github.com/fleetdm/fleet/issues/39228
    "go-sql-driver": (
        ("mysql", "aurora", "hang mysql@db1"),
        {"write-rate": "20/s"},
        {"leaves-on-read-only": True},
    ),
    # Looked up the name too early: https://shinyaz.com/en/til/2026/03/25/
    # hikaricp-stays-on-old-writer-after-blue-green-switchover
    "hikaricp": (
        ("postgresql", "aurora", "hang postgresql@db1"),
        {"write-rate": "20/s"},
        {"max-lifetime": "2min"},
    ),
    # Stalled for 16 min after a failover of 54 s:
    # https://github.com/sandbox-quantum/switch/pull/415
    "sqlalchemy": (
        ("postgresql", {"provider": "rds-multi-az", "failover": "54s"}, "down db1"),
        {"write-rate": "1/s", "workers": 1},
        {"tcp-user-timeout": "30s", "connect-timeout": "5s"},
    ),
}
"""For each client: (store, endpoint, fault), the pool's options, and the options that fix it."""


@pytest.mark.parametrize("client", OUTAGES)
def test_a_published_outage_is_reproduced_and_its_remedy_ends_it(client: str) -> None:
    """If this fails, sengu misses a real outage, or the setting that prevents it."""
    (store, endpoint, fault), pool, remedy = OUTAGES[client]

    def simulate_downtime_s(options: dict[str, object]) -> float:
        stores = {"db": {"client": client, **options}}
        design = {
            "hosts": {"zone1": ["db1", "web"], "zone2": ["db2"]},
            store: {"db": ["db1", "db2"]},
            "endpoint": {"db": endpoint},
            "applications": {"app": {"instances": ["web"], "stores": stores}},
        }
        trials = sengu.inject(
            sengu.design(design), f"{fault} at 60s for 2h", trials=21, until="150min", workers=1
        )
        return median(float(row["class_down_s"]) for row in trials.rows)

    assert simulate_downtime_s(pool) > 900.0
    assert simulate_downtime_s({**pool, **remedy}) < 200.0


@pytest.mark.parametrize(
    ("settings", "min_s", "max_s"),
    [
        ({}, 300.0, 310.0),
        ({"haproxy.local.listen.primary.on-marked-down": "shutdown-sessions"}, 5.0, 10.0),
        ({"haproxy.local.listen.primary.init-state": "down"}, 5.0, 10.0),
    ],
)
def test_an_haproxy_restart_can_cause_a_long_outage(
    settings: dict[str, str], min_s: float, max_s: float
) -> None:
    """The claims of docs/reference/clients.md about HAProxy's start would be false."""
    design = sengu.design("patroni-haproxy").set("applications.app.stores.pg.client", "sqlalchemy")
    for path, value in {"haproxy.local.listen.primary.on-marked-down": None, **settings}.items():
        design = design.set(path, value)
    (row,) = sengu.inject(design, "restart haproxy@web2 at 60s after 5s").rows
    assert min_s <= float(row["class_down_s"]) <= max_s
