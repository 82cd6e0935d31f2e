"""Verdicts on two designs, computed from the years that both designs finished."""

import re

import pandas as pd

from sengu.experiments.estimate.analysis.verdict import verdicts
from sengu.experiments.results.metrics import DOWNTIME, FAILOVERS_FALSE
from tests.support.given_years import given_years

YEAR_S = 365.25 * 86_400
DESIGNS = ("moved", "never-moved")


def draw_conclusions(table: pd.DataFrame) -> list[str]:
    figures, points = given_years(table), [(design, "p") for design in DESIGNS]
    rankings = (figures.rank(points, metric) for metric in (DOWNTIME, FAILOVERS_FALSE))
    return [f"{verdict.text()}." for ranking in rankings for verdict in verdicts(ranking)]


def runs(extra_s: float) -> pd.DataFrame:
    """Return sixty years of two designs; the second has extra downtime in 9 of every 12."""
    rows = []
    for number in range(60):
        year = number % 12
        for design, more_s in zip(DESIGNS, (0.0, extra_s if year < 9 else 0.0), strict=True):
            rows.append(
                {
                    "design": design,
                    "profile": "p",
                    "replication": number,
                    "status": "ok",
                    "horizon_s": YEAR_S,
                }
                | {"total_downtime_s": 600.0 * (1 + year) + more_s}
                | {"failovers_false": 3, "split_brain_s": 5.0 + year}
            )
    # A year that only the first design finished.
    rows.append({**rows[0], "replication": 60, "total_downtime_s": 1e9})
    rows.append({**rows[1], "replication": 60, "status": "failed"})
    return pd.DataFrame(rows)


def test_difference_is_reported_with_its_interval() -> None:
    """If this fails, an unpaired year, or the variance between years, would decide the answer."""
    downtime, failovers = draw_conclusions(runs(extra_s=3000.0))
    assert downtime.startswith(f"{DESIGNS[0]} has less downtime than {DESIGNS[1]}, by ")
    low, high = map(float, re.findall(r"CI ([\d.]+) to ([\d.]+) min", downtime)[0])
    assert low < 37.5 < high
    assert failovers.startswith("No difference in false failovers between ")


def test_insignificant_difference_is_undecided() -> None:
    """If this fails, a table would claim a difference that the data do not show."""
    few = runs(extra_s=3000.0)
    downtime, *_ = draw_conclusions(few[few["replication"].isin([0, 11])])
    pair = " and ".join(DESIGNS)
    assert downtime == f"Not decided after 2 years: which of {pair} has less downtime."
