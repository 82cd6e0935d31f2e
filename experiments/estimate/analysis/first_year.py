"""Caveats of annual means: a first year that differs, escalations, and the loss of all data.

Annual means cover a *service life*: consecutive years, each starting from the state that the last
one left. Only the first year starts with the masters where the design file puts them.
"""

from collections.abc import Iterator, Sequence
from math import sqrt
from typing import Final

lazy import pandas as pd

from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE, FIRST_YEAR_S
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import DATA_LOST, DOWNTIME, ESCALATED, WRITES_LOST
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.study.stored_years import StoredYears

_NORMAL_995: Final = 2.576
"""The 99.5 % quantile of the normal distribution, for a two-sided test at the 1 % level."""

_COLUMNS: Final = ("design", "profile", "replication", "service_year", "status", DOWNTIME.column)


def describe_escalation(year: YearlyTotal) -> str:
    """State the share of the downtime that rests on the assumed time to escalate, if notable."""
    share = year.mean_of(ESCALATED) / (year.mean_of(DOWNTIME) or 1.0)
    if share < ANNUAL_SHARE:
        return ""
    return (
        f"{format_percent(round(share, 2))} of the downtime rests on an assumption: incidents that "
        "no modelled procedure ends are escalated (people.escalation in the profile)."
    )


def list_erased_stores(year: YearlyTotal) -> list[str]:
    """Return the stores that can lose all data, if that adds much to the lost writes."""
    stores = year.faults[0].stores if year.faults else ()
    lost_by_store = {store: year.mean_of(DATA_LOST.of_store(store)) for store in stores}
    if sum(lost_by_store.values()) <= ANNUAL_SHARE * year.mean_of(WRITES_LOST):
        return []
    return [store for store, lost in lost_by_store.items() if lost]


def describe_data_loss(year: YearlyTotal, designs: Sequence[str] = ()) -> str:
    """Say that the lost writes are a rough estimate, if the loss of all data adds much to them.

    ``designs`` names the designs that this concerns, if it does not concern all.
    """
    affected = list_erased_stores(year)
    if not affected:
        return ""

    where = f" in {'; '.join(designs)}" if designs else ""
    return f"Lost writes are a rough estimate: {join_words(affected)} can lose all data{where}."


def describe_first_year(year: YearlyTotal) -> str:
    """Describe the first year if it differs materially from the mean; otherwise return ""."""
    first_s = year.first_year_downtime_s
    mean_s = year.mean_of(DOWNTIME)
    if first_s is None or not _differs_materially(first_s, mean_s):
        return ""
    sentence = f"The first year has {format_seconds(first_s)} of downtime."

    # A placement is a set of masters. The first is that of the design file.
    time_shares = year.placements
    initial, *later = time_shares
    likeliest = max(later, key=lambda placement: time_shares[placement], default=initial)
    new_masters = sorted(set(likeliest) - set(initial))
    if not new_masters or time_shares[initial] > 0.9:
        return f"{sentence} Later years start from the state that earlier faults left."

    masters = join_words(new_masters)
    share = format_percent(round(time_shares[likeliest], 2))
    return f"{sentence} Failovers then leave {masters} as master {share} of the time."


def describe_first_years(stored: StoredYears) -> Iterator[str]:
    """Yield a sentence for each point whose first year differs materially and significantly.

    This is the counterpart of `describe_first_year` for a study that simulated whole years.
    """
    runs = stored.load_columns("runs", _COLUMNS)
    runs = runs[runs["status"] != "failed"].dropna()
    has_several_profiles = runs["profile"].nunique() > 1

    for (design, profile), years in runs.groupby(["design", "profile"], sort=False):
        z_score = _rank_score(years)
        if abs(z_score) < _NORMAL_995:
            continue

        downtime_s = years[DOWNTIME.column]
        first_s = float(downtime_s[years["service_year"] == 1].mean())
        mean_s = float(downtime_s.mean())
        ranks_agree_with_means = (z_score > 0) == (first_s > mean_s)
        if _differs_materially(first_s, mean_s) and ranks_agree_with_means:
            name = f"{design} under {profile}" if has_several_profiles else design
            yield (
                f"The first year of {name} has about {format_seconds(first_s)} of downtime. Later "
                "years start from the state that earlier faults left, such as a moved master."
            )


def _differs_materially(first_s: float, mean_s: float) -> bool:
    return FIRST_YEAR_S.is_exceeded(first_s - mean_s, max(first_s, mean_s))


def _rank_score(years: pd.DataFrame) -> float:
    """Return the z-score of a test that compares each service life's first year with the rest.

    This is a stratified rank test. Using ranks prevents a single long outage from dominating the
    result. The score is positive if first years have more downtime.
    """
    # The years of one life are consecutive replications, so this difference identifies the life.
    lives = years["replication"] - years["service_year"]
    ranks = years[DOWNTIME.column].groupby(lives).rank()
    deviations = ranks - ranks.groupby(lives).transform("mean")

    # If first years are not special, each is a random pick from the years of its life.
    variance = float((deviations**2).groupby(lives).mean().sum())
    if not variance:
        return 0.0

    first_year_deviations = deviations[years["service_year"] == 1]
    return float(first_year_deviations.sum()) / sqrt(variance)
