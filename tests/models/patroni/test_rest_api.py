"""The health-check endpoints of Patroni's REST API, as in ``api.py`` of 4.1.5."""

import pytest

from tests.support.patroni_trials import PatroniTrial

NO_ETCD = tuple(f"kill etcd@{host} at 0s" for host in "abc")


def codes(result: PatroniTrial, endpoint: str) -> list[int | None]:
    return [patroni.api.status_code(endpoint) for patroni in result.cluster.patronis.values()]


@pytest.mark.parametrize(
    ("endpoint", "expected"),
    [
        ("/", [200, 503, 503]),
        ("/read-write", [200, 503, 503]),
        ("/sync", [503, 200, 503]),
        ("/async", [503, 503, 200]),
        ("/read-only-sync", [200, 200, 503]),
        ("/read-only-synchronous", [200, 200, 503]),
        ("/quorum", [503, 503, 503]),
        ("/read-only-quorum", [200, 503, 503]),
        ("/standby-leader", [503, 503, 503]),
        ("/replcia", [503, 503, 503]),
    ],
)
def test_each_endpoint_selects_the_right_servers(endpoint: str, expected: list[int]) -> None:
    """If this fails, a proxy would have no server, or the wrong one."""
    assert codes(PatroniTrial(sets=("synchronous-mode=yes",), until_s=1), endpoint) == expected


def test_synchronous_role_is_unknown_without_etcd() -> None:
    """If this fails, /sync would keep returning 200 where the real Patroni returns 503."""
    result = PatroniTrial(
        *NO_ETCD,
        sets=("synchronous-mode=yes", "failsafe-mode=yes"),
        also=("etcd.restart=5min",),
        until_s=60,
    )
    assert codes(result, "/sync") == codes(result, "/async") == [503, 503, 503]
    assert codes(result, "/replica") == [503, 200, 200]


def test_a_replica_that_lags_is_left_out() -> None:
    """If this fails, `?lag=` and /readiness would pass on a replica that is not streaming."""
    result = PatroniTrial("cut a-c at 0s", until_s=60)
    assert codes(result, "/replica") == [503, 200, 200]
    assert codes(result, "/replica?lag=1MB") == [503, 200, 503]
    assert codes(result, "/readiness") == [200, 200, 503]
    older = PatroniTrial("cut a-c at 0s", sets=("version=4.0.5",), until_s=60)
    assert codes(older, "/readiness") == [200, 200, 200]


def test_endpoint_filters_by_tag() -> None:
    """If this fails, a proxy that selects replicas by tag would get all of them."""
    result = PatroniTrial(sets=("tags={c: {nosync: yes}}",), until_s=1)
    assert codes(result, "/replica?tag_nosync=true") == [503, 503, 200]
