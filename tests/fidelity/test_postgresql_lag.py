"""Test PostgreSQL's replication lag against real servers (``data/own/postgresql_lag.csv``)."""

import csv
from pathlib import Path

import numpy as np
import pytest

from sengu.models.postgresql.spec import WRITE_LAG

MEASURED = Path(__file__).parent / "data/own/postgresql_lag.csv"


def test_a_replica_lags_as_measured() -> None:
    """If this fails, asynchronous replication loses more or fewer writes than measured."""
    with MEASURED.open(encoding="utf-8") as file:
        rows = [row for row in csv.DictReader(file) if row["load"] == "steady"]
    lags_s = [float(lag_ms) / 1000 for row in rows for lag_ms in row["write_lag_ms"].split()]
    assert np.median(lags_s) == pytest.approx(WRITE_LAG.median_s, rel=0.1)
    assert WRITE_LAG.cdf(float(np.quantile(lags_s, 0.95))) == pytest.approx(0.95, abs=0.02)
    # At a thousand writes a second, the distribution's lag amounts to less than one write.
    assert sum(int(row["lost"]) for row in rows) == 0
