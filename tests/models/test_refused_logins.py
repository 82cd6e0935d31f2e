"""A server that refuses logins keeps its open sessions, and fails health checks that log in."""

import pytest

import sengu

REFUSAL = "logins mysql@a at 60s for 10min"
STORES = {
    "mysql": {"master": "a", "slaves": ["b", "c"]},
    "galera": {"members": ["a", "b", "c"]},
    "group-replication": {"members": ["a", "b", "c"]},
}


def behind_haproxy(system, **check):
    return {
        "hosts": ["a", "b", "c", "app"],
        system: {"db": STORES[system]},
        "haproxy": {
            "front": {
                "hosts": ["app"],
                "listen": {
                    "db": {"backup": ["b", "c"], "on-marked-down": "shutdown-sessions", **check}
                },
            },
        },
        "applications": {"web": {"instances": ["app"], "stores": ["db"]}},
    }


def marked_down(trial):
    return [event["server"] for event in trial["events"] if event["event"] == "DOWN"]


@pytest.mark.parametrize("system", STORES)
def test_open_sessions_keep_writing(system):
    """If this fails, refused logins would be the worst case of a sound design."""
    trial = sengu.inject(behind_haproxy(system, check="connect"), REFUSAL).json()
    assert (trial["total_downtime_s"], marked_down(trial)) == (0, [])


@pytest.mark.parametrize("system", STORES)
@pytest.mark.parametrize("check", [{"check": "mysql-check"}, {"check": "httpchk", "uri": "/"}])
def test_checks_that_log_in_fail(system, check):
    """If this fails, HAProxy would keep routing to a server that no client can log in to."""
    trial = sengu.inject(behind_haproxy(system, **check), REFUSAL).json()
    assert marked_down(trial) == ["db/mysql@a"]
