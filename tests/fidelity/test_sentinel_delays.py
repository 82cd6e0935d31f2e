"""Test Sentinel elections between distant hosts against 1,816 measured trials (``data/own``)."""

from statistics import median

import pytest

from tests.support.sentinel_worlds import log_of, only, trial
from tests.validation.real_programs.redis_measurements import OWN, read_measured

ONEWAY_MS = 40
TRIALS = 300


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "script"), [("kill", "kill redis@a at 60s"), ("host-down", "down a at 60s")]
)
def test_first_elections_between_distant_sentinels_fail_as_often_as_measured(
    fault: str, script: str
) -> None:
    """If this fails, sengu misjudges the failover of a design that spans data centres.

    All live Sentinels start an election within one round trip, and each votes for itself.
    """
    measured = [
        row
        for row in read_measured(OWN, "sentinel_delays")
        if row["fault"] == fault and float(row["oneway_ms"]) == ONEWAY_MS
    ]
    real = sum(int(row["first_election_failed"]) for row in measured) / len(measured)
    sets = (
        f"network.within-site={ONEWAY_MS}ms",
        "sentinel.foo.started-apart=null",
        "sentinel.foo.started-ago=0s",
    )
    failed, attempt_times_s = 0, []
    for replication in range(TRIALS):
        log = log_of(trial(script, until_s=72, replication=replication, sets=sets))
        attempt_times_s.append(only(log.first("+try-failover")).at_s)
        failed += log.first("+elected-leader") is None
    share = failed / TRIALS
    error = (real * (1 - real) * (1 / TRIALS + 1 / len(measured))) ** 0.5
    assert abs(share - real) < 3 * error
    real_attempt_s = median(float(row["try_first"]) for row in measured)
    assert median(attempt_times_s) == pytest.approx(real_attempt_s, abs=0.1)
