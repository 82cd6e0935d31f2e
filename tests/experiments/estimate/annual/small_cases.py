"""Small designs and profiles whose annual figures are known exactly."""

import sengu
from sengu.experiments.estimate.annual_study import estimate_year

ALONE = {
    "hosts": {"db": "east", "web": "west"},
    "redis": {"shop": {"master": "db", "replicas": []}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
# After its first failover the master is on b, with two of the three Sentinels, and stays there.
ONE_WAY = {
    "hosts": {"a": "east", "b": "west", "web": "north"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "b"], "down-after-milliseconds": "5s"}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}


def fault(kind, on, every, lasts=None, **options):
    every = {"law": "exponential", "mean": every} if isinstance(every, str) else every
    duration = {"lasts": lasts} if lasts else {}
    return {"fault": kind, "on": on, "every": every, "source": "made up", **duration, **options}


def profile(**faults):
    return {"title": "Made up", "faults": faults}


def estimate(design, rates, seed=0, **options):
    return estimate_year(
        sengu.Design.of(design).spec, sengu.Profile.of(rates).spec, seed, **options
    )
