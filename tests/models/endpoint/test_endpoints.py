"""Endpoints: a DNS name, a Kubernetes Service, or the address of a managed database."""

from typing import Any

import pytest

import sengu
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.outcomes.consequences import simulate_consequences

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
    """Return the downtime in seconds of a PostgreSQL design with this endpoint."""
    use = {"write-rate": "1/s", "client": client, "workers": 1, **(more or {})}
    design = {
        "hosts": HOSTS,
        "postgresql": {"pg": ["a", "b"]},
        "endpoint": {"pg": endpoint},
        "applications": {"app": {"instances": ["web"], "stores": {"pg": use}}},
    }
    (row,) = sengu.inject(sengu.design(design), fault, until=until).rows
    return float(row["class_down_s"])


def test_a_failover_takes_the_stated_time() -> None:
    """The failover of a managed database takes as long as the design states."""
    timeouts = {"read-timeout": "1s", "connect-timeout": "1s"}
    for stated_s in (20.0, 200.0):
        endpoint = {"failover": f"{stated_s}s", "ttl": "0s"}
        assert down_s(endpoint, more=timeouts) == pytest.approx(stated_s, abs=3.0)


def test_a_master_that_recovers_in_time_is_not_replaced() -> None:
    """If this fails, a crash that is over in seconds would cost a failover."""
    assert down_s({"failover": "60s"}, "kill postgresql@a at 60s") < 15.0


def test_an_idle_host_does_not_prevent_a_failover() -> None:
    """If this fails, a host that talks to nobody makes an isolated master look reachable."""
    design = {
        "hosts": HOSTS | {"zone3": ["idle"]},
        "postgresql": {"pg": ["a", "b"]},
        "endpoint": {"pg": {"failover": "20s", "ttl": "0s"}},
        "applications": {"app": {"instances": ["web"], "stores": ["pg"]}},
    }
    (row,) = sengu.inject(sengu.design(design), "isolate a at 60s for 10min").rows
    assert row["class_down_s"] == pytest.approx(20.0, abs=3.0)


def test_no_failover_to_an_isolated_replica() -> None:
    """A master that is waiting for its isolated replica is not replaced by that replica."""
    design = {
        "hosts": HOSTS,
        "redis": {"db": {"master": "a", "replicas": ["b"], "min-replicas-to-write": 1}},
        "endpoint": {"db": "cloud-sql"},
        "applications": {"app": {"instances": ["web"], "stores": ["db"]}},
    }
    trials = sengu.inject(sengu.design(design), "isolate b at 60s for 5min", until="10min")
    (row,) = trials.rows
    assert 280.0 < float(row["class_down_s"]) < 310.0


def test_cached_names_route_to_the_old_server() -> None:
    """If this fails, a DNS TTL or a JVM's cache would not prolong the outage."""
    quick = {"read-timeout": "1s", "connect-timeout": "1s"}

    def extra_downtime_s(ttl: str, runtime: str = "libc") -> float:
        endpoint = {"failover": "20s", "ttl": ttl}
        return down_s(endpoint, more={**quick, "runtime": runtime}) - 20.0

    assert extra_downtime_s("0s") < 3.0
    assert 3.0 < extra_downtime_s("5min") < 302.0
    assert 3.0 < extra_downtime_s("0s", "jvm") < 33.0
    assert extra_downtime_s("0s", "nginx") > 1000.0


def test_a_java_client_stays_with_the_old_writer() -> None:
    """The known Aurora problem is reproduced: writes fail until maxLifetime, 30 min."""
    aurora = {"failover": "30s"}
    pool = {"write-rate": "20/s", "workers": None}
    assert down_s(aurora, HUNG, client="hikaricp", more=pool) > 300.0
    short = {**pool, "max-lifetime": "2min"}
    assert down_s(aurora, HUNG, client="hikaricp", more=short) < 200.0
    closed = {**aurora, "readable-stand-bys": "no"}
    assert down_s(closed, HUNG, client="hikaricp", more=pool) < 90.0


def test_routing_determines_whether_old_connections_close() -> None:
    """A moved address closes the connections to a dead server, but a Service does not."""
    by_service, by_address = (
        down_s({"failover": "20s", "leads-by": way}) for way in ("service", "address")
    )
    assert by_service > 900.0
    assert by_address < 25.0


def test_service_follows_the_patroni_leader() -> None:
    """If this fails, an endpoint would work only with a managed database."""
    stores = {"pg": {"write-rate": "20/s", "client": "sqlalchemy", "read-timeout": "2s"}}
    design = {
        "hosts": ["a", "b", "c", "web"],
        "postgresql": {"pg": ["a", "b", "c"]},
        "patroni": {"pg": {"postgresql": {"use-pg-rewind": "yes"}}},
        "endpoint": {"pg": "kubernetes"},
        "applications": {"app": {"instances": ["web"], "stores": stores}},
    }
    loaded = sengu.design(design)
    assert loaded.spec.applications["app"].stores["pg"].resolver == "endpoint"
    assert not loaded.spec.fixed_failover_notes
    (row,) = sengu.inject(loaded, LOST, until="20min").rows
    assert 15.0 < float(row["class_down_s"]) < 60.0


def test_old_master_returns_as_a_replica() -> None:
    """If this fails, two servers would accept writes after the failover of a managed database."""
    for store in ("redis", "mysql", "postgresql"):
        design = {
            "hosts": HOSTS,
            store: {"db": ["a", "b"]},
            "endpoint": {"db": {"failover": "30s", "leads-by": "service"}},
            "applications": {
                "app": {"instances": ["web"], "stores": {"db": {"read-timeout": "2s"}}}
            },
        }
        _, (order,) = plan_trials(design, "isolate a at 60s for 5min", until="20min")
        outcome = simulate_consequences(order, passes=False)
        assert 25.0 < outcome.class_down_s < 60.0, store
        assert (outcome.split_brain_s, outcome.protection) == (0.0, "after repair"), store


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"endpoint": {"other": "aurora"}}, "matches no data store; the design has pg"),
        ({"endpoint": {"pg": "rds"}}, "rds-multi-az"),
        ({"endpoint": {"pg": "aurora"}, "patroni": ["pg"]}, "'pg' already has a failover manager"),
        ({"endpoint": {"pg": "aurora"}, "postgresql": {"pg": "a"}}, "has no replica"),
        ({"endpoint": {}}, "'pg' has no endpoint; add one, such as endpoint: {pg: kubernetes}"),
    ],
)
def test_invalid_endpoint_is_rejected(changes: dict[str, Any], words: str) -> None:
    """An endpoint that cannot work is rejected with a reason."""
    stores = {"pg": {"resolver": "endpoint"}}
    design = {
        "hosts": HOSTS,
        "postgresql": {"pg": ["a", "b"]},
        "applications": {"app": {"instances": ["web"], "stores": stores}},
        **changes,
    }
    with pytest.raises(sengu.SpecError, match=words):
        sengu.design(design)
