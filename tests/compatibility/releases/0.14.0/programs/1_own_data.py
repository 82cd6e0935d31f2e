"""A DataFrame of outages, SciPy's distributions and a Series of Timedeltas are accepted."""

import pandas as pd
from scipy import stats

import sengu

starts = pd.date_range("2025-01-10", periods=6, freq="70D")
causes = ["host crash"] * 5 + ["the gremlins"]
outages = pd.DataFrame({"start": starts, "end": starts + pd.to_timedelta([9, 20, 35, 50, 80, 5], "min"), "cause": causes})
learned = sengu.learn(outages, design="../../0.7.0/designs/lone.yaml")
assert isinstance(learned, sengu.Profile) and len(learned.unclassified) == 1


def repaired_in(time):
    return sengu.profile({"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": "90d", "mttr": time}}}, name="ours")


fitted = repaired_in(stats.lognorm(0.8, scale=1200))
assert fitted.name == "ours"
assert fitted.spec.faults == repaired_in({"distribution": "lognormal", "median": "20min", "log-sd": 0.8}).spec.faults
repaired_in(outages["end"] - outages["start"])
