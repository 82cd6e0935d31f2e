"""A full WAL disk on the primary, as measured with Patroni and PostgreSQL 15.18."""

from tests.support.patroni_trials import PatroniTrial

FULL = "disk-full postgresql@a at 0s for 2min"


def test_patroni_3_0_does_not_fail_over() -> None:
    """If this fails, an old Patroni would appear to recover from a full disk.

    The real 3.0.2 started the server as a standby, promoted it, saw it crash, and repeated this
    while the disk was full: 2 min without writes.
    """
    result = PatroniTrial(FULL, sets=("version=3.0",), until_s=180)
    assert result.new_primary == ""
    assert 5 < len(result.log.find_all("no-space-left")) < 12
    assert result.trial.class_seconds()["down"] > 120
    assert result.writes_to == ["a"]


def test_patroni_4_1_fails_over() -> None:
    """If this fails, a full disk would appear to take down a cluster that really fails over.

    The real 4.1.5 failed to start the primary and released the key; another server had it after
    13.7 s.
    """
    for replication in range(3):
        result = PatroniTrial(FULL, replication=replication)
        assert result.writes_to == [result.new_primary] != ["a"]
        assert 2 < result.at("acquired-lock") < 17
        assert result.at("removed leader key after trying and failing to start postgres") < 17


def test_full_standby_stops_streaming() -> None:
    """If this fails, a standby with a full disk would count as a copy of the data."""
    result = PatroniTrial("disk-full postgresql@b at 0s", until_s=30)
    streaming = {
        standby.address for standby in result.store.servers["postgresql@a"].streaming_standbys
    }
    assert streaming == {"postgresql@c"}
    assert result.writes_to == ["a"]
