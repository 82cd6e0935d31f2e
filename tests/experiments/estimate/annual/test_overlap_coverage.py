"""The intervals of both annual methods reach the closed forms of rare overlaps."""

import pytest

import sengu
from sengu.sim.clock import YEAR_S

PAIR = {
    "hosts": ["a", "b", "c", "w"],
    "redis": {"shop": {"master": "a", "replicas": ["b"], "appendonly": True}},
    "sentinel": {"shop": {"down-after-milliseconds": "5s", "processes": ["c"], "quorum": 1}},
    "applications": {"web": {"instances": ["w"], "stores": ["shop"]}},
}
SWITCHED_PAIR = PAIR | {"operator": {"swaps": {"every": "365d", "stores": ["shop"], "takes": "1s"}}}
PAIR_CRASH = {"fault": "down", "on": ["a", "b"], "mtbf": "180d", "lasts": "5h"}
PAIR_S = (5 / 4325) ** 2 * YEAR_S + 5 * YEAR_S / (4325 * 3600)
"""A lower bound: both servers are down, or Sentinel waits 5 s after a crash of the master."""

TRIPLE = {
    "hosts": ["w", "a", "b", "c"],
    "hosts-file": {"multi": True, "entries": {"api": ["a", "b", "c"]}},
    "applications": {
        "web": {"instances": ["w"], "calls": {"api": {"resolver": "system", "client": "node"}}},
        "api": ["a", "b", "c"],
    },
}
TRIPLE_CRASH = {"fault": "down", "on": ["a", "b", "c"], "mtbf": "90d", "mttr": "2d"}
TRIPLE_S = (2 / 92) ** 3 * YEAR_S

CASES = {
    "pair": (PAIR, PAIR_CRASH, PAIR_S),
    "switched-pair": (SWITCHED_PAIR, PAIR_CRASH, PAIR_S),
    "triple": (TRIPLE, TRIPLE_CRASH, TRIPLE_S),
}


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"years": 100}], ids=["default", "years"])
@pytest.mark.parametrize("name", CASES)
def test_18_of_20_intervals_reach_the_closed_form(name, options):
    """If this fails, a narrow interval would hide most of the downtime of a redundant design."""
    design, crash, exact_s = CASES[name]
    rates = {"faults": {"crash": crash}}
    results = (sengu.run(design, rates, seed=seed, workers=1, **options) for seed in range(20))
    intervals = [result.downtime.scaled(60) for result in results]

    assert sum(interval.high >= exact_s for interval in intervals) >= 18
    assert sum(interval.low <= 1.25 * exact_s for interval in intervals) >= 18
