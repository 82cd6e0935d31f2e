"""The split-brain risk and the lost writes of each data store."""

from math import exp

import pytest

from tests.experiments.annual.small_cases import estimate, fault, profile


def pairs(down_after="5s"):
    """Return two Redis pairs on hosts of their own, with Sentinels that no fault affects."""
    sentinels = {"processes": ["s1", "s2", "s3"], "down-after-milliseconds": "5s"}
    return {
        "hosts": {"east": ["c1", "q1"], "west": ["c2", "q2"], "north": ["s1", "s2", "s3", "web"]},
        "redis": {"cache": ["c1", "c2"], "queue": ["q1", "q2"]},
        "sentinel": {
            "cache": sentinels | {"down-after-milliseconds": down_after},
            "queue": sentinels,
        },
        "applications": {"site": {"instances": ["web"], "stores": ["cache", "queue"]}},
    }


RATES = profile(
    long=fault("isolate", ["c1", "c2"], "5y", "3min"),
    short=fault("isolate", ["q1", "q2"], "1y", "30s"),
)


@pytest.fixture(scope="module")
def year():
    return estimate(pairs(), RATES, rough=True)


def test_a_store_has_the_risk_of_its_own_split_brains(year) -> None:
    """A store with many short split brains would get a share of another store's risk."""
    assert year.stores == ("cache", "queue")
    assert year.mean_of("split_brain_s:queue") > 0.3 * year.mean_of("split_brain_s")
    assert year.store_risk("cache").estimate == pytest.approx(1 - exp(-1 / 5), rel=0.03)
    assert year.store_risk("queue").estimate < 1e-4
    assert year.store_risk("queue", 10).estimate == pytest.approx(1 - exp(-1), rel=0.03)


def test_a_change_reduces_the_risk_of_its_own_store(year) -> None:
    """A sweep would credit a setting of one store to another."""
    patient = estimate(pairs("10min"), RATES, rough=True)
    cache = patient.store_risk_reduction("cache", year)
    assert 0 < cache.low < 1 - exp(-1 / 5) < cache.high
    queue = patient.store_risk_reduction("queue", year, 10)
    assert queue.low <= 0 <= queue.high
    assert queue.high - queue.low < 0.03
    assert patient.store_risk_reduction("orders", year) is None


def test_an_unknown_store_is_refused(year) -> None:
    """A mistyped store would have no risk."""
    with pytest.raises(ValueError, match="split_brain_s:cache"):
        year.store_risk("cash")
