"""Repeated trials report the length of an outage, and not that of the trial."""

import pytest

import sengu
from tests.experiments.estimate.annual.small_cases import ALONE

MYSQL_PAIR = {
    "hosts": {"east": ["db1", "web1"], "west": ["db2", "web2", "mon"]},
    "mysql": {"db": ["db1", "db2"]},
    "mysqlfailover": {"monitor": {"host": "mon", "daemon": True}},
    "applications": {"web": {"instances": ["web1", "web2"], "stores": ["db"]}},
}


def repeat(design, fault, **options):
    return sengu.inject(design, fault, trials=4, workers=1, **options)


def test_a_slow_failover_is_followed_to_its_end():
    """If this fails, an outage of 20 min would be reported as "5 min at worst"."""
    trials = repeat(MYSQL_PAIR, "down db1 at 60s")
    long_trials = repeat(MYSQL_PAIR, "down db1 at 60s", until="40min")

    downtimes_s = trials.frame["total_downtime_s"]
    assert trials.frame["recovered"].all() and downtimes_s.max() > 600
    assert list(downtimes_s) == pytest.approx(list(long_trials.frame["total_downtime_s"]))
    assert trials.trace(int(downtimes_s.idxmax()))["time_s"].max() > downtimes_s.max()


@pytest.mark.parametrize(
    ("design", "fault", "until"),
    [(ALONE, "down db at 60s", None), (MYSQL_PAIR, "down db1 at 60s", "6min")],
)
def test_an_unfinished_outage_has_only_a_lower_bound(design, fault, until):
    """If this fails, the end of the trial would pass for the worst case."""
    text = " ".join(str(repeat(design, fault, until=until)).split())
    assert "Users were down for more than 5 min (median)." in text
    assert "at worst" not in text
    assert "downtime, s 4 >300.0 >300.0 >300.0 >300.0 >300.0" in text
