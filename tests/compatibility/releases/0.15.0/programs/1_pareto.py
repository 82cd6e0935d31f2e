"""A Pareto plot takes a metric, and a NumPy duration is refused as a SciPy parameter."""

import numpy as np
from scipy import stats

import sengu

results = sengu.open_study("../../0.14.0/studies/ordered/results")
assert results.figure("pareto", metric="split-brain-risk").save("pareto.svg").exists()

repair = stats.expon(scale=np.timedelta64(20, "m"))
try:
    sengu.profile({"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": "90d", "mttr": repair}}})
except ValueError:  # not a SenguError in 0.15.0; an ArgumentError would be both
    pass
else:
    raise AssertionError("20 minutes were accepted as a number")
