"""What annual means hide: a first year that differs, escalations, and the loss of all data."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import sqrt
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE, FIRST_YEAR_S

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.study.stored_years import StoredYears

_NORMAL_995: Final = 2.576

_COLUMNS: Final = ("design", "profile", "replication", "service_year", "status", "unserved_s")


def describe_escalation(year: YearlyTotal) -> str:
    """State the share of the downtime that rests on the assumed time to escalate, if notable."""
    share = year.mean_of("escalated_s") / (year.mean_of("down_s") or 1.0)
    if share < ANNUAL_SHARE:
        return ""
    return (
        f"{format_percent(round(share, 2))} of the downtime rests on an assumption: incidents that "
        "no modelled procedure ends are escalated (people.escalation in the profile)."
    )


def describe_data_loss(year: YearlyTotal, designs: Sequence[str] = ()) -> str:
    """Say that the lost writes are an upper estimate, if the loss of all data adds much to them.

    ``designs`` names the designs that this concerns, if it does not concern all.
    """
    stores = year.faults[0].stores if year.faults else ()
    lost = {store: mean for store in stores if (mean := year.mean_of(f"data_lost:{store}"))}
    if sum(lost.values()) <= ANNUAL_SHARE * year.mean_of("writes_lost"):
        return ""
    where = f" in {'; '.join(designs)}" if designs else ""
    return f"Lost writes are an upper estimate: {join_words([*lost])} can lose all data{where}."


def describe_first_year(year: YearlyTotal) -> str:
    """Describe the first year if it differs materially from the mean; otherwise return ""."""
    first_s, mean_s = year.first_year_down_s, year.mean_of("down_s")
    if first_s is None or not FIRST_YEAR_S.is_exceeded(first_s - mean_s, max(first_s, mean_s)):
        return ""
    sentence = f"The first year has {format_seconds(first_s)} of downtime"
    initial, *others = year.placements
    likeliest = max(others, key=year.placements.__getitem__, default=initial)
    moved = sorted({*likeliest} - {*initial})
    if not moved or year.placements[initial] > 0.9:
        return f"{sentence}. Later years start from the state that earlier faults left."
    share = format_percent(round(year.placements[likeliest], 2))
    return f"{sentence}. Failovers then leave {join_words(moved)} as master {share} of the time."


def describe_first_years(stored: StoredYears) -> Iterator[str]:
    """Yield a sentence for each point whose first year differs materially and significantly."""
    runs = stored.load_columns("runs", _COLUMNS)
    runs = runs[runs["status"] != "failed"].dropna()
    has_profiles = runs["profile"].nunique() > 1
    for (design, profile), years in runs.groupby(["design", "profile"], sort=False):
        if abs(score := _rank_score(years)) < _NORMAL_995:
            continue
        down_s = years["unserved_s"]
        first_s, mean_s = float(down_s[years["service_year"] == 1].mean()), float(down_s.mean())
        is_far = FIRST_YEAR_S.is_exceeded(first_s - mean_s, max(first_s, mean_s))
        if is_far and (score > 0) == (first_s > mean_s):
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
