"""The verdict on an SLO from whole years: count the months, or years, that miss it.

More years should settle a verdict, not reverse it. Either verdict, yes or no, requires an interval
at level `VERDICT_CONFIDENCE`, so a growing study can give both verdicts only if an interval missed
the true value. The rate of such reversals was measured with checks after 100, 200, ... 12,800 years
and true shares of half to twice the limit. With independent months, as in the shipped designs, none
of 5,000 studies reversed its verdict; with outages that span three months, 11 did
(`tests/experiments/results/test_shares.py`).

If the profile states how uncertain its rates are, the verdict must allow for that uncertainty.
"""

import math
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

lazy import pandas as pd

from sengu.experiments.estimate.analysis.paired_comparison import PAIRED_BY
from sengu.experiments.estimate.analysis.periods import (
    HARMS,
    BadPeriodCounts,
    count_bad_periods,
    downtime_column,
    split_by_period,
)
from sengu.experiments.estimate.analysis.promise import (
    AT_MOST,
    PERIODS_A_YEAR,
    Broken,
    Promise,
    SloAnswer,
    describe_planned,
    error_budget_s,
    judge_slo,
)
from sengu.experiments.migration.known_errors import MONTHS_LACK_DOWNTIME
from sengu.experiments.results.aftermath import read_attributed_incidents
from sengu.experiments.results.metrics import AVAILABILITY, DOWNTIME
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.statistics.shares import estimate_runs_needed, share_of_periods
from sengu.experiments.results.statistics.unknown_rates import (
    NO_OVERLAPS,
    OverlapHarm,
    add_rate_uncertainty,
    most_uncertain_cause,
)
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.spec_json import study_from_document
lazy from sengu.experiments.results.summary import DesignSummary, Point
lazy from sengu.experiments.study.stored_years import StoredYears

VERDICT_CONFIDENCE: Final = 0.99
"""The confidence level of a verdict. The printed intervals are at 95 %."""

_INCIDENT_COLUMNS: Final = (
    "design",
    "profile",
    "replication",
    "cause",
    "faults",
    "start_s",
    "end_s",
    *HARMS,
)
"""The columns that the analysis reads from ``incidents``."""


def check_slo(
    stored: StoredYears, summaries: Sequence[DesignSummary], share: float, at_most: float, per: str
) -> list[Promise]:
    """Return the verdicts on an SLO for a finished study; see `evaluate_slo`."""
    runs = stored.load_columns("runs", PAIRED_BY)
    incidents = read_attributed_incidents(stored.directory, _INCIDENT_COLUMNS)
    points = study_from_document(stored.document, stored.directory).points
    profiles = {point.profile_name: point.profile for point in points}

    # A profile can exclude its planned work from the SLO.
    for name, profile in profiles.items():
        excluded = [cause for cause, work in profile.planned.items() if not work.counts]
        is_excluded = (incidents["profile"] == name) & incidents["cause"].isin(excluded)
        incidents = incidents[~is_excluded]

    verdicts = evaluate_slo(runs, incidents, summaries, share, at_most, per)
    return [_apply_profile(profiles[verdict.profile], verdict) for verdict in verdicts]


def _apply_profile(profile: ProfileSpec, verdict: Promise) -> Promise:
    """Make the verdict exact if the profile has no faults, and add a note on planned work."""
    nothing_fails = not profile.faults and not profile.planned
    if nothing_fails and verdict.months.seen == 0:
        never = verdict.missed._replace(high=0.0)
        verdict = verdict.with_missed(never)._replace(answer="yes", years_needed=None)
    return verdict._replace(planned=describe_planned(profile.planned))


def evaluate_slo(
    runs: pd.DataFrame,
    incidents: pd.DataFrame,
    summaries: Sequence[DesignSummary],
    share: float,
    at_most: float = AT_MOST,
    per: str = "month",
) -> list[Promise]:
    """Return the verdict on an SLO for each design under each profile.

    ``runs`` needs the columns `PAIRED_BY`, and ``incidents`` the `_INCIDENT_COLUMNS`. Raises
    ValueError if no successful run lasts a period.
    """
    stored_column = downtime_column(incidents)
    incidents = incidents.assign(**{DOWNTIME.column: incidents[stored_column]})
    note = "" if stored_column == DOWNTIME.column else MONTHS_LACK_DOWNTIME

    tables = {period: split_by_period(runs, incidents, period) for period in PERIODS_A_YEAR}
    if tables[per].empty:
        raise ValueError(f"SLOs are checked per {per}, but every run is shorter than a {per}")

    misses = {}
    for period, table in tables.items():
        budget_s = error_budget_s(period, share)
        misses[period] = dict(count_bad_periods(table, DOWNTIME.column, budget_s, period))

    is_missed = tables[per][DOWNTIME.column] > error_budget_s(per, share)
    main_causes = _find_main_causes(runs, incidents, tables[per][is_missed], per)

    by_point = {summary.point: summary for summary in summaries}
    # The uncertainty of the rates also covers the causes that a small sample lacks.
    too_few = {summary.point: summary.too_few for summary in summaries if summary.unknown is None}

    verdicts = []
    for point, bad in misses[per].items():
        design, profile = point
        bad_years = misses["year"].get(point)
        summary = by_point.get(point)
        answer, years_needed = _decide(
            bad, summary, at_most, per, has_rare_causes=not too_few.get(point)
        )
        verdict = Promise(
            design=design,
            profile=profile,
            share=share,
            months=Broken.of(misses["month"][point]),
            years=None if bad_years is None else Broken.of(bad_years),
            causes=dict(Counter(main_causes.get(point, ())).most_common()),
            too_few=too_few.get(point, ""),
            at_most=at_most,
            answer=answer,
            years_needed=years_needed,
            note=note,
            per=per,
        )

        verdict = verdict.with_missed(verdict.missed.with_bounds(_estimate_missed(bad, summary)))
        if summary and summary.runs and not summary.is_undersampled(DOWNTIME):
            verdict = verdict._replace(availability=summary.numbers[AVAILABILITY].estimate)
        if summary is not None and summary.unknown is not None:
            overlaps = _measure_overlaps(summary, incidents, error_budget_s(per, share), per)
            verdict = _apply_rate_uncertainty(verdict, bad, summary, overlaps)
        verdicts.append(verdict)
    return verdicts


def _estimate_missed(
    bad: BadPeriodCounts, summary: DesignSummary | None, confidence: float = 0.95
) -> Interval:
    """Return the share of missed periods, with the allowance for lasting outages."""
    missed = share_of_periods(bad.counts, bad.periods_per_run, confidence)
    overlaps = summary and summary.unseen_overlaps
    return overlaps.widen_share(missed, DOWNTIME) if overlaps else missed


def _decide(
    bad: BadPeriodCounts,
    summary: DesignSummary | None,
    at_most: float,
    per: str,
    *,
    has_rare_causes: bool,
) -> tuple[SloAnswer, int | None]:
    """Return whether the SLO is met, and the years needed if that is undecided.

    ``has_rare_causes`` says whether the sample includes the rare causes. Without them the answer is
    never "yes", because one such fault might affect any number of months.
    """
    missed = _estimate_missed(bad, summary, VERDICT_CONFIDENCE)
    answer = judge_slo(missed, at_most)
    if answer == "yes" and not has_rare_causes:
        return "not sure yet", None
    if answer != "not sure yet":
        return answer, None

    runs = estimate_runs_needed(bad.counts, bad.periods_per_run, at_most, VERDICT_CONFIDENCE)
    if runs is None or missed.allows_for_unseen_overlaps:
        return "not sure yet", None

    # Round up to one significant digit.
    years = runs * bad.periods_per_run / PERIODS_A_YEAR[per]
    power_of_ten = int(10 ** math.floor(math.log10(max(years, 1))))
    return "not sure yet", math.ceil(years / power_of_ten) * power_of_ten


def _measure_overlaps(
    summary: DesignSummary, incidents: pd.DataFrame, budget_s: float, per: str
) -> OverlapHarm:
    """Return the part of the share of missed periods that needs two faults at once."""
    if summary.unseen_overlaps is None:
        return NO_OVERLAPS

    is_own = (incidents["design"] == summary.design) & (incidents["profile"] == summary.profile)
    faults = incidents["faults"][is_own & (incidents[DOWNTIME.column] > budget_s)]
    missed = summary.unseen_overlaps.bound_missed_periods(budget_s, PERIODS_A_YEAR[per])
    return missed._replace(share=float((faults > 1).sum() / max(1, faults.size)))


def _apply_rate_uncertainty(
    verdict: Promise, bad: BadPeriodCounts, summary: DesignSummary, overlaps: OverlapHarm
) -> Promise:
    """Widen a verdict's interval for uncertain failure rates; its answer may become undecided."""
    uncertainty = summary.unknown
    assert uncertainty is not None
    periods = verdict.missed.periods
    by_cause = {cause: proportion(times, periods) for cause, times in verdict.causes.items()}
    # Without a miss, any cause could be behind the ones that the upper bound allows for.
    by_cause = by_cause or dict.fromkeys(uncertainty.rates, proportion(0, periods))

    # In the worst case, every fault of an undersampled cause costs a period.
    rare_causes = [
        replace(rare, most_per_year=rare.strikes / periods) for rare in uncertainty.unmet
    ]
    uncertainty = replace(uncertainty, unmet=tuple(rare_causes))

    def estimate_missed(confidence: float) -> Interval:
        missed = _estimate_missed(bad, summary, confidence)
        return add_rate_uncertainty(missed, by_cause, uncertainty, overlaps)

    printed = estimate_missed(0.95)
    answer = judge_slo(estimate_missed(VERDICT_CONFIDENCE), verdict.at_most)
    if answer == "not sure yet" and verdict.answer != "not sure yet":
        cause = most_uncertain_cause(by_cause, uncertainty, overlaps)
        verdict = verdict._replace(answer="not sure yet", to_count=cause)
    return verdict.with_missed(verdict.missed.with_bounds(printed))


def _find_main_causes(
    runs: pd.DataFrame, incidents: pd.DataFrame, missed_periods: pd.DataFrame, per: str
) -> dict[Point, list[str]]:
    """Return the main cause of downtime in each period that misses the SLO, by point."""
    keys = ["design", "profile", "replication", per]
    causes = sorted(map(str, incidents["cause"].unique()))

    # A row for each missed period, and a column for the downtime from each cause.
    downtime = missed_periods[keys]
    for cause in causes:
        periods = split_by_period(runs, incidents[incidents["cause"] == cause], per)
        from_cause = periods[[*keys, DOWNTIME.column]].rename(columns={DOWNTIME.column: cause})
        downtime = downtime.merge(from_cause, on=keys)
    if downtime.empty:
        return {}

    main_causes = downtime[causes].idxmax(axis=1)
    rows = zip(downtime["design"], downtime["profile"], main_causes, strict=True)
    by_point: dict[Point, list[str]] = {}
    for design, profile, main_cause in rows:
        by_point.setdefault((str(design), str(profile)), []).append(str(main_cause))
    return by_point
