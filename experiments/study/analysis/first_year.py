"""Report a first year whose downtime differs from that of the later years of a service life."""

from __future__ import annotations

from collections.abc import Iterator
from math import sqrt
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.formatting import format_seconds

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.study.result import StudyResult

_MIN_RATIO: Final = 1.25
_MIN_DIFFERENCE_S: Final = 30.0
"""Heuristic: a first year that differs by a smaller factor, or by less time, is not mentioned."""

_NORMAL_995: Final = 2.576

_COLUMNS: Final = ("design", "profile", "replication", "service_year", "status", "unserved_s")


def differs_materially(first_s: float, mean_s: float) -> bool:
    """Return whether the downtime of the first year is far enough from the mean to mention."""
    low_s, high_s = sorted((first_s, mean_s))
    return high_s - low_s >= _MIN_DIFFERENCE_S and high_s >= _MIN_RATIO * low_s


def describe_first_years(result: StudyResult) -> Iterator[str]:
    """Yield a sentence for each point whose first year differs materially and significantly."""
    runs = result.load_columns("runs", _COLUMNS).runs
    runs = runs[runs["status"] != "failed"].dropna()
    has_profiles = runs["profile"].nunique() > 1
    for (design, profile), years in runs.groupby(["design", "profile"], sort=False):
        if abs(score := _rank_score(years)) < _NORMAL_995:
            continue
        down_s = years["unserved_s"]
        first_s, mean_s = float(down_s[years["service_year"] == 1].mean()), float(down_s.mean())
        if differs_materially(first_s, mean_s) and (score > 0) == (first_s > mean_s):
            name = f"{design} under {profile}" if has_profiles else design
            yield (
                f"The first year of {name} has about {format_seconds(first_s)} of downtime. Later "
                "years start from the state that earlier faults left, such as a moved master."
            )


def _rank_score(years: pd.DataFrame) -> float:
    """Return the z-score of a test that compares each service life's first year with the rest.

    This is a stratified rank test. Using ranks prevents a single long outage from dominating the
    result.
    """
    lives = years["replication"] - years["service_year"]
    ranks = years["unserved_s"].groupby(lives).rank()
    deviations = ranks - ranks.groupby(lives).transform("mean")
    variance = float((deviations**2).groupby(lives).mean().sum())
    return float(deviations[years["service_year"] == 1].sum()) / sqrt(variance) if variance else 0.0
