"""Endpoints: a name in DNS, a Service of Kubernetes, the address of a managed database."""

from __future__ import annotations

from typing import Any

import pytest

import sengu
from sengu.experiments.commands.inject.answer import ordered_trials
from sengu.experiments.fmea.consequences import simulate_consequences

HOSTS = {"zone1": ["a", "web"], "zone2": ["b"]}
LOST = "down a at 60s for 30min"
HUNG = "hang postgresql@a at 60s for 30min"


def down_s(
    endpoint: object,
    fault: str = LOST,
    *,
    client: str = "sqlalchemy",
    more: dict[str, Any] | None = None,
    until: str = "40min",
) -> float:
    """How long users are down in a design with PostgreSQL, s."""
    use = {"write-rate": "1/s", "client": client, "workers": 1, **(more or {})}
    design = {
        "hosts": HOSTS,
        "postgresql": {"pg": ["a", "b"]},
        "endpoint": {"pg": endpoint},
        "applications": {"app": {"instances": ["web"], "stores": {"pg": use}}},
    }
    (row,) = sengu.inject(sengu.design(design), fault, until=until).rows
    return float(row["down_s"])


def test_a_failover_takes_the_stated_time() -> None:
    """If this fails, the time of a managed database is simulated, or added to something."""
    patient = {"read-timeout": "1s", "connect-timeout": "1s"}
    for stated_s in (20.0, 200.0):
        endpoint = {"failover": f"{stated_s}s", "ttl": "0s"}
        assert down_s(endpoint, more=patient) == pytest.approx(stated_s, abs=3.0)


def test_a_master_that_comes_back_first_stays() -> None:
    """If this fails, a crash that ends in seconds costs a failover."""
    assert down_s({"failover": "60s"}, "kill postgresql@a at 60s") < 15.0


def test_nobody_fails_over_to_a_stand_by_that_is_cut_off() -> None:
    """If this fails, a master that waits for its stand-by is stopped in favour of that one."""
    design = {
        "hosts": HOSTS,
        "redis": {"db": {"master": "a", "replicas": ["b"], "min-replicas-to-write": 1}},
        "endpoint": {"db": "cloud-sql"},
        "applications": {"app": {"instances": ["web"], "stores": ["db"]}},
    }
    found = sengu.inject(sengu.design(design), "isolate b at 60s for 5min", until="10min")
    (row,) = found.rows
    assert 280.0 < float(row["down_s"]) < 310.0


def test_names_that_are_kept_lead_to_the_old_server() -> None:
    """If this fails, nobody is surprised by the ttl of a name, or by the cache of a JVM."""
    quick = {"read-timeout": "1s", "connect-timeout": "1s"}

    def more_s(ttl: str, runtime: str = "libc") -> float:
        endpoint = {"failover": "20s", "ttl": ttl}
        return down_s(endpoint, more={**quick, "runtime": runtime}) - 20.0

    assert more_s("0s") < 3.0
    assert 3.0 < more_s("5min") < 302.0
    assert 3.0 < more_s("0s", "jvm") < 33.0
    assert more_s("0s", "nginx") > 1000.0


def test_a_java_client_stays_with_the_old_writer() -> None:
    """Told of Aurora: writes fail until maxLifetime, 30 min, as the name was kept too long."""
    aurora = {"failover": "30s"}
    pool = {"write-rate": "20/s", "workers": None}
    assert down_s(aurora, HUNG, client="hikaricp", more=pool) > 300.0
    short = {**pool, "max-lifetime": "2min"}
    assert down_s(aurora, HUNG, client="hikaricp", more=short) < 200.0
    closed = {**aurora, "readable-stand-bys": "no"}
    assert down_s(closed, HUNG, client="hikaricp", more=pool) < 90.0


def test_the_way_decides_what_becomes_of_old_connections() -> None:
    """If this fails, a Service closes connections to a silent server, or an address does not."""
    by_service, by_address = (
        down_s({"failover": "20s", "leads-by": way}) for way in ("service", "address")
    )
    assert by_service > 900.0
    assert by_address < 25.0


def test_a_service_follows_whom_patroni_promotes() -> None:
    """If this fails, an endpoint leads to a managed database only."""
    stores = {"pg": {"write-rate": "20/s", "client": "sqlalchemy", "read-timeout": "2s"}}
    design = {
        "hosts": ["a", "b", "c", "web"],
        "postgresql": {"pg": ["a", "b", "c"]},
        "patroni": ["pg"],
        "endpoint": {"pg": "kubernetes"},
        "applications": {"app": {"instances": ["web"], "stores": stores}},
    }
    chosen = sengu.design(design)
    assert chosen.spec.applications["app"].stores["pg"].resolver == "endpoint"
    assert not chosen.spec.stated
    (row,) = sengu.inject(chosen, LOST, until="20min").rows
    assert 15.0 < float(row["down_s"]) < 60.0


def test_the_old_master_comes_back_as_a_stand_by() -> None:
    """If this fails, two servers take writes after a failover of a managed database."""
    for store in ("redis", "mysql", "postgresql"):
        design = {
            "hosts": HOSTS,
            store: {"db": ["a", "b"]},
            "endpoint": {"db": {"failover": "30s", "leads-by": "service"}},
            "applications": {
                "app": {"instances": ["web"], "stores": {"db": {"read-timeout": "2s"}}}
            },
        }
        _, (order,) = ordered_trials(design, "isolate a at 60s for 5min", until="20min")
        found = simulate_consequences(order, passes=False)
        assert 25.0 < found.down_s < 60.0, store
        assert (found.split_brain_s, found.protection) == (0.0, "after repair"), store


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"endpoint": {"other": "aurora"}}, "leads to no data store; there is pg"),
        ({"endpoint": {"pg": "rds"}}, "rds-multi-az"),
        ({"endpoint": {"pg": "aurora"}, "patroni": ["pg"]}, "promotes a replica of 'pg' already"),
        ({"endpoint": {"pg": "aurora"}, "postgresql": {"pg": "a"}}, "has no replica"),
        ({"endpoint": {}}, "'pg' has no endpoint; add one, such as endpoint: {pg: kubernetes}"),
    ],
)
def test_mistakes_are_told(changes: dict[str, Any], words: str) -> None:
    """If this fails, an endpoint that cannot work is simulated, or nobody learns why not."""
    stores = {"pg": {"resolver": "endpoint"}}
    design = {
        "hosts": HOSTS,
        "postgresql": {"pg": ["a", "b"]},
        "applications": {"app": {"instances": ["web"], "stores": stores}},
        **changes,
    }
    with pytest.raises(sengu.SpecError, match=words):
        sengu.design(design)
