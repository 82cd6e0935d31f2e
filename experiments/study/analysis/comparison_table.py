"""Rankings as tables for the terminal and as JSON."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import (
    Formatter,
    format_percent,
    format_range,
)
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    COMPARED,
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    Metric,
)
from sengu.experiments.results.number_table import ROUGH_NOTE, number_table, stacked_cell
from sengu.experiments.results.statistics.decision import CONFIDENCE, RISK
from sengu.experiments.results.statistics.interval import INCIDENT, NONE_SEEN
from sengu.experiments.results.summary_table import replace_infinities, small_sample_note
from sengu.experiments.results.wording import choose_formatter, format_probability, strip_time_unit
from sengu.experiments.study.analysis.paired_comparison import (
    Ranking,
    Standing,
    describe_ranking_changes,
)
from sengu.experiments.study.analysis.pareto import pareto_front
from sengu.experiments.study.analysis.verdict import Verdict, verdicts
from sengu.experiments.study.decision import Decision

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.stopping import Stopping

_MIN_PAIRING_FACTOR: Final = 2.0
"""Heuristic: the smallest variance reduction from pairing that is mentioned."""

_MAX_GAPS: Final = 3
"""Heuristic: the most designs whose difference from the best is stated in sentences."""


def describe_gaps(rankings: Sequence[Ranking], profile: str) -> list[str]:
    """State the gaps in downtime, and where means are inconclusive, who is better in most years."""
    harms = [r for r in rankings if r.profile == profile and r.metric in HARM]
    gaps = [v for r in harms if r.metric == DOWNTIME for v in verdicts(r)[:_MAX_GAPS]]
    undecided = [v for r in harms for v in verdicts(r) if not v.more.is_significantly_positive]
    return [
        *(f"{verdict.text()}." for verdict in gaps if verdict.more.is_significantly_positive),
        *(f"{verdict.text()}." for verdict in undecided if verdict.apart.is_significant()),
        *filter(None, (verdict.upper_bound_text for verdict in gaps)),
    ]


def confidence_levels(stopping: Stopping | None) -> dict[Metric, float]:
    """Return the confidence level of each decided metric, corrected for interim checks.

    At these levels, `rankings` and `describe_decisions` agree on what is significant.
    """
    return {stopping.decision_metric: CONFIDENCE} if stopping and stopping.decision_metric else {}


def describe_decisions(rankings: Sequence[Ranking], stopping: Stopping) -> list[str]:
    """Describe the decision on each pair of designs; empty if no decision was requested."""
    goal, look = stopping.precision, stopping.looks[-1]
    if not isinstance(goal, Decision):
        return []
    reached = {(reach.design, reach.profile): reach.share <= goal.bound for reach in look.reaches}
    pairs = [
        (verdict, ranking.profile)
        for ranking in rankings
        if ranking.metric == stopping.decision_metric
        for verdict in verdicts(ranking)
    ]
    # Stored studies may have stopped after too few years to contain a rare cause.
    decided = [
        reached[verdict.other, profile] and verdict.more.needed is None
        for verdict, profile in pairs
    ]
    # Decided pairs come first.
    sentences = [
        _describe_decided(*pair, goal.margin_share) if is_decided else _describe_undecided(*pair)
        for wanted in (True, False)
        for pair, is_decided in zip(pairs, decided, strict=True)
        if is_decided is wanted
    ]
    if stopping.is_goal_reached and all(decided):
        singles = f" and {look.incidents:,} single incidents of each design"
        period = pairs[0][0].period
        sample_size = f"{look.years:,} {period}s{singles if look.incidents else ''}"
        sentences.append(
            f"Stopped after {sample_size}: more years would not settle the comparison."
            if any(_depends_on_rates(verdict) for verdict, _ in pairs)
            else f"Decided after {sample_size} (sequential test, error rate {100 * RISK:g} %)."
        )
    return sentences


def _depends_on_rates(verdict: Verdict) -> bool:
    """Return whether the sign of the difference depends on uncertain failure rates."""
    low, high = verdict.more.low or 0.0, verdict.more.high or 0.0
    return verdict.more.allows_for_unknown_rates and low < 0 < high


def _describe_decided(verdict: Verdict, profile: str, margin_share: float) -> str:
    """Describe a conclusive comparison between a design and the best one."""
    metric, pair, under = verdict.metric, f"{verdict.best} and {verdict.other}", f" under {profile}"
    low, high = verdict.more.low or 0.0, verdict.more.high or 0.0
    if _depends_on_rates(verdict):
        return (
            f"{verdict.best} has {metric.less} than {verdict.other} at the failure rates of "
            f"{profile}. Given the uncertainty of these rates, it may have up to "
            f"{metric.format(-low)} a year more."
        )
    if high <= margin_share * verdict.best_mean:
        subject = metric.name if metric.unit else f"number of {metric.name}"
        limit = f"they differ by less than {100 * margin_share:g} %"
        return f"{pair} have about the same {subject}{under}: {limit}."
    return f"{verdict.text(under)}."


def _describe_undecided(verdict: Verdict, profile: str) -> str:
    """Describe an inconclusive comparison, with bounds on the difference."""
    low, high, number = verdict.more.low or 0.0, verdict.more.high or 0.0, verdict.metric.format
    limits = verdict.upper_bound_text
    if not limits and low < 0 < high:
        limits = (
            f"The difference ({verdict.other} minus {verdict.best}) is between -{number(-low)} "
            f"and +{number(high)} a year."
        )
    return f"{verdict.undecided_text} under {profile}. {limits}".rstrip()


def _format_title(ranking: Ranking) -> str:
    sample = f"{ranking.runs} paired {ranking.period}s" if ranking.runs else "from paired incidents"
    return f"under {ranking.profile}, {sample}"


def render_rankings(
    rankings: Sequence[Ranking], profile: str, summaries: Sequence[DesignSummary] = ()
) -> Table:
    """Return a table, 100 characters wide, of the paired differences under one profile.

    The table covers the metrics of harm, and every other compared metric that was observed.
    """
    compared = [
        ranking for ranking in rankings if ranking.profile == profile and ranking.metric in COMPARED
    ]
    displayed = [
        ranking
        for ranking in compared
        if ranking.metric in HARM or any(row.value.estimate for row in ranking.standings)
    ]
    headings, worse_in = ["a year", "more than the best"], ""
    if displayed[0].runs:
        headings.append("worse in")
        worse_in = f" Worse in: the share of {displayed[0].period}s in which the best did better."
    table = number_table(
        _format_title(displayed[0]),
        headings,
        "In brackets: 95 % CI. More than the best: the paired difference; (!) marks a\n"
        f"significant one.{worse_in}\n"
        f"{ROUGH_NOTE}{_confidence_note(displayed)}{_pairing_note(displayed)}"
        f"{_estimator_note(displayed)}{small_sample_note(summaries)}",
    )
    for ranking in displayed:
        table.add_row(strip_time_unit(ranking.metric.title), style="bold")
        number = choose_formatter(ranking.metric.number or ranking.metric.column)
        for standing in ranking.standings:
            table.add_row(*_standing_cells(standing, number)[: 1 + len(headings)])
        if ranking.metric == SPLIT_BRAIN and summaries:
            table.add_row(summaries[0].label_of(SPLIT_BRAIN_RISK.number), style="bold")
            risks = {
                summary.design: summary.numbers[SPLIT_BRAIN_RISK.number] for summary in summaries
            }
            for rank, design in enumerate(sorted(risks, key=lambda name: risks[name].estimate), 1):
                table.add_row(f"  {rank} {design}", format_probability(risks[design], "\n"))
    return table


def _standing_cells(standing: Standing, number: Formatter) -> tuple[str, str, str, str]:
    """Return a design's cells; each interval has its own line, so that no cell wraps."""
    name = f"  {standing.rank} {standing.design}"
    value = NONE_SEEN if is_unseen(standing.value) else stacked_cell(standing.value, number)
    if standing.difference is None:
        return name, value, "", ""
    difference = stacked_cell(standing.difference, number, " (!)" if standing.sure else "")
    return name, value, difference, stacked_cell(standing.p_better, format_percent)


def _confidence_note(displayed: Sequence[Ranking]) -> str:
    """Name the metric whose differences have a higher confidence level due to ``--decide``."""
    for ranking in displayed:
        for verdict in verdicts(ranking):
            if verdict.more.confidence != 0.95 and verdict.more.p_any_high is None:
                return (
                    f"\nThe differences in {ranking.metric.name} have a "
                    f"{100 * verdict.more.confidence:g} % CI, as the sequential test requires."
                )
    return ""


def _pairing_note(displayed: Sequence[Ranking]) -> str:
    """State the variance reduction due to common random numbers, for the first metric."""
    factors = [row.pairing_factor for row in displayed[0].standings if row.pairing_factor]
    if not factors or min(factors) < _MIN_PAIRING_FACTOR:
        return ""
    times = format_range(min(factors), max(factors))
    return (
        "\nAll designs face the same fault sequence (common random numbers). Without pairing, the\n"
        f"difference in {displayed[0].metric.name} would need {times} times as many "
        f"{displayed[0].period}s."
    )


def _estimator_note(displayed: Sequence[Ranking]) -> str:
    """Name the means that were estimated from single incidents instead of whole years."""
    names = [
        ranking.metric.title
        for ranking in displayed
        if ranking.runs and ranking.standings[0].value.period == INCIDENT
    ]
    return f"\nEstimated from single incidents: {', '.join(names)}." if names else ""


def describe_flips(rankings: Sequence[Ranking]) -> str:
    """Describe how the ranking changes with the profile; empty if it does not."""
    sentences = describe_ranking_changes(rankings)
    if not sentences:
        return ""
    return "The best design changes significantly with the profile:\n" + "\n".join(
        f"  {sentence}" for sentence in sentences
    )


def rankings_to_json(rankings: Sequence[Ranking], hosts: Mapping[str, int]) -> dict[str, object]:
    """Return the rankings and each profile's Pareto front as plain values."""
    profiles = [*dict.fromkeys(ranking.profile for ranking in rankings)]
    best = {profile: pareto_front(rankings, profile, hosts) for profile in profiles}

    def position(ranking: Ranking) -> tuple[bool, int, bool]:
        """Put ``downtime_s`` first, because callers use positions."""
        metric = ranking.metric
        return metric == DOWNTIME, profiles.index(ranking.profile), metric != CLASS_DOWN

    ranked = [
        {
            "profile": ranking.profile,
            "metric": ranking.metric.column,
            "runs": ranking.runs,
            "standings": [
                {
                    **{key: replace_infinities(value) for key, value in asdict(standing).items()},
                    "sure": standing.sure,
                }
                for standing in ranking.standings
            ],
        }
        for ranking in sorted(rankings, key=position)
    ]
    return {"rankings": ranked, "hosts": dict(hosts), "beaten_by_none": best}
