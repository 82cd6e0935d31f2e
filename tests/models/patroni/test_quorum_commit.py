"""Patroni's synchronous mode with several standbys, and quorum commit (``quorum.py`` of 4.1)."""

import pytest

from sengu.experiments.spec.errors import SpecError
from tests.support.patroni_trials import PatroniTrial

QUORUM = "synchronous-mode=quorum"
BOTH = ("synchronous-mode=yes", "synchronous-node-count=2")
ISOLATE_PRIMARY = "isolate a at 0s for 5min"


def waited_s(result: PatroniTrial) -> float:
    return result.trial.class_seconds().get("down", 0.0)


def test_a_silent_standby_stops_no_commit() -> None:
    """If this fails, quorum commit would be no better than a single synchronous standby."""
    silent = "isolate b at 0s for 5min"
    assert waited_s(PatroniTrial(silent, sets=(QUORUM,))) == 0
    assert waited_s(PatroniTrial(silent, sets=BOTH)) > 10


@pytest.mark.parametrize("sets", [(QUORUM,), BOTH])
def test_a_failover_loses_no_commit(sets: tuple[str, ...]) -> None:
    """If this fails, a standby without the last commits could be promoted."""
    for replication in range(4):
        result = PatroniTrial(ISOLATE_PRIMARY, sets=sets, replication=replication)
        assert result.writes_to == [result.new_primary] != ["a"]
        assert result.trial.writes_lost == 0


def test_standby_without_enough_votes_is_not_promoted() -> None:
    """If this fails, a standby that may have missed a commit would be promoted.

    Either standby may have the last commit, and one of them is unreachable along with the primary.
    """
    gone, also = ("isolate a at 0s", "isolate c at 0s"), ("etcd.members=[a, b, k]",)
    assert PatroniTrial(*gone, sets=(QUORUM,), also=also).new_primary == ""
    assert PatroniTrial(*gone, also=also).new_primary == "b"


def test_voters_follow_the_live_standbys() -> None:
    """If this fails, a long-dead standby would still be a voter, and block any failover."""
    result = PatroniTrial("down c at 0s", sets=(QUORUM,), until_s=60)
    sync = result.cluster.patronis["a"].cached_cluster.sync
    assert (sync.leader, sync.standbys, sync.quorum) == ("a", ("b",), 0)
    back = PatroniTrial("down c at 0s for 60s", sets=(QUORUM,), until_s=300)
    sync = back.cluster.patronis["a"].cached_cluster.sync
    assert (sync.standbys, sync.quorum) == (("b", "c"), 1)


def test_rest_api_reports_quorum_standbys() -> None:
    """If this fails, a load balancer that checks /quorum would find no server."""
    result = PatroniTrial(sets=(QUORUM,), until_s=1)
    codes = {
        page: [patroni.api.status_code(page) for patroni in result.cluster.patronis.values()]
        for page in ("/quorum", "/sync", "/async", "/read-only-quorum")
    }
    assert codes == {
        "/quorum": [503, 200, 200],
        "/sync": [503, 503, 503],
        "/async": [503, 503, 503],
        "/read-only-quorum": [200, 200, 200],
    }


def test_quorum_needs_patroni_4() -> None:
    """If this fails, a design would use a mode that its Patroni treats as off."""
    with pytest.raises(SpecError, match=r"4\.0\.0"):
        PatroniTrial(sets=("version=3.3.2", QUORUM), until_s=1)
