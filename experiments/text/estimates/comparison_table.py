"""Rankings as tables and sentences for the terminal.

A `Ranking` orders the designs by one metric under one profile. A `Verdict` compares one of them
with the best; its field ``more`` is the confidence interval of that design's excess.
"""

from collections.abc import Sequence
from typing import Final

lazy from rich.table import Table

from sengu.experiments.display.number_table import ROUGH_NOTE, number_table, stacked_cell
from sengu.experiments.estimate.analysis.paired_comparison import (
    Ranking,
    Standing,
    describe_ranking_changes,
)
from sengu.experiments.estimate.analysis.verdict import Verdict, verdicts
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import (
    Formatter,
    format_percent,
    format_range,
)
from sengu.experiments.results.metrics import (
    COMPARED,
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    Metric,
)
from sengu.experiments.results.statistics.decision import CONFIDENCE, RISK
from sengu.experiments.results.statistics.interval import INCIDENT, NONE_SEEN
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.wording import choose_formatter, format_probability, strip_time_unit
from sengu.experiments.study.decision import Decision
from sengu.experiments.text.estimates.summary_table import small_sample_note
lazy from sengu.experiments.study.stopping import Stopping

_MIN_PAIRING_FACTOR: Final = 2.0
"""Heuristic: the smallest variance reduction from pairing that is mentioned."""

_MAX_GAPS: Final = 3
"""Heuristic: the most designs whose difference from the best is stated in sentences."""


def describe_gaps(rankings: Sequence[Ranking], profile: str) -> list[str]:
    """Return what is known of the differences whose means are not significant."""
    downtime_gaps: list[Verdict] = []
    harm_gaps: list[Verdict] = []
    for ranking in rankings:
        if ranking.profile == profile and ranking.metric in HARM:
            gaps = verdicts(ranking)
            harm_gaps += gaps
            if ranking.metric == DOWNTIME:
                downtime_gaps += gaps[:_MAX_GAPS]

    # Where the means are inconclusive, one design may still be better in most years.
    sentences = []
    for gap in harm_gaps:
        if not gap.more.is_significantly_positive and gap.apart.is_significant():
            sentences.append(f"{gap.text()}.")

    sentences += [gap.upper_bound_text for gap in downtime_gaps if gap.upper_bound_text]
    return sentences


def confidence_levels(stopping: Stopping | None) -> dict[Metric, float]:
    """Return the confidence level of each decided metric, corrected for interim checks.

    At these levels, `rankings` and `describe_decisions` agree on what is significant.
    """
    if stopping and stopping.decision_metric:
        return {stopping.decision_metric: CONFIDENCE}
    return {}


def describe_decisions(rankings: Sequence[Ranking], stopping: Stopping) -> list[str]:
    """Describe the outcome of ``--decide`` for each pair of designs, the decided pairs first.

    The list is empty if no decision was requested.
    """
    goal = stopping.precision
    last_check = stopping.looks[-1]
    if not isinstance(goal, Decision):
        return []

    has_reached_goal = {
        (reach.design, reach.profile): reach.share <= goal.bound for reach in last_check.reaches
    }
    all_verdicts = []
    decided = []
    undecided = []
    for ranking in rankings:
        if ranking.metric != stopping.decision_metric:
            continue
        for verdict in verdicts(ranking):
            all_verdicts.append(verdict)
            # Stored studies may have stopped after too few years to contain a rare cause.
            has_enough_years = verdict.more.needed is None
            if has_reached_goal[verdict.other, ranking.profile] and has_enough_years:
                decided.append(_describe_decided(verdict, ranking.profile, goal.margin_share))
            else:
                undecided.append(_describe_undecided(verdict, ranking.profile))

    if undecided or not stopping.is_goal_reached:
        return decided + undecided

    sample = last_check.describe_sample(all_verdicts[0].period)
    if last_check.incidents:
        sample += " of each design"

    if any(_depends_on_rates(verdict) for verdict in all_verdicts):
        conclusion = f"Stopped after {sample}: more years would not settle the comparison."
    else:
        conclusion = f"Decided after {sample} (sequential test, error rate {100 * RISK:g} %)."
    return [*decided, conclusion]


def _excess_bounds(verdict: Verdict) -> tuple[float, float]:
    """Return the bounds of a design's excess over the best one; a missing bound is 0."""
    return verdict.more.low or 0.0, verdict.more.high or 0.0


def _depends_on_rates(verdict: Verdict) -> bool:
    """Return whether the sign of the difference depends on uncertain failure rates."""
    low, high = _excess_bounds(verdict)
    return verdict.more.allows_for_unknown_rates and low < 0 < high


def _describe_decided(verdict: Verdict, profile: str, margin_share: float) -> str:
    """Describe a conclusive comparison between a design and the best one.

    They count as equal if the excess is at most ``margin_share`` of the best design's mean.
    """
    metric = verdict.metric
    low, high = _excess_bounds(verdict)
    if _depends_on_rates(verdict):
        return (
            f"{verdict.best} has {metric.less} than {verdict.other} at the failure rates of "
            f"{profile}. Given the uncertainty of these rates, it may have up to "
            f"{metric.format(-low)} a year more."
        )

    if high <= margin_share * verdict.best_mean:
        subject = metric.name if metric.unit else f"number of {metric.name}"
        return (
            f"{verdict.best} and {verdict.other} have about the same {subject} under {profile}: "
            f"they differ by less than {100 * margin_share:g} %."
        )

    return verdict.text(f" under {profile}") + "."


def _describe_undecided(verdict: Verdict, profile: str) -> str:
    """Describe an inconclusive comparison, with bounds on the difference."""
    sentence = f"{verdict.undecided_text} under {profile}."
    if verdict.upper_bound_text:
        return f"{sentence} {verdict.upper_bound_text}"

    low, high = _excess_bounds(verdict)
    if low < 0 < high:
        metric = verdict.metric
        return (
            f"{sentence} The difference ({verdict.other} minus {verdict.best}) is between "
            f"-{metric.format(-low)} and +{metric.format(high)} a year."
        )
    return sentence


def _format_title(ranking: Ranking) -> str:
    sample = f"{ranking.runs} paired {ranking.period}s" if ranking.runs else "from paired incidents"
    return f"under {ranking.profile}, {sample}"


def render_rankings(
    rankings: Sequence[Ranking], profile: str, summaries: Sequence[DesignSummary] = ()
) -> Table:
    """Return a table, 100 characters wide, of the paired differences under one profile.

    The table covers the metrics of harm, and every other compared metric that was observed.
    """
    displayed = []
    for ranking in rankings:
        if ranking.profile != profile or ranking.metric not in COMPARED:
            continue
        is_observed = any(standing.value.estimate for standing in ranking.standings)
        if ranking.metric in HARM or is_observed:
            displayed.append(ranking)
    first = displayed[0]

    headings = ["a year", "more than the best"]
    caption = (
        "In brackets: 95 % CI. More than the best: the paired difference; (!) marks a\n"
        "significant one."
    )
    if first.runs:
        headings.append("worse in")
        caption += f" Worse in: the share of {first.period}s in which the best did better."
    caption += f"\n{ROUGH_NOTE}"
    caption += _confidence_note(displayed)
    caption += _pairing_note(displayed)
    caption += _estimator_note(displayed)
    caption += small_sample_note(summaries)

    table = number_table(_format_title(first), headings, caption)
    for ranking in displayed:
        table.add_row(strip_time_unit(ranking.metric.title), style="bold")
        formatter = choose_formatter(ranking.metric.number or ranking.metric.column)
        for standing in ranking.standings:
            name, *cells = _standing_cells(standing, formatter)
            table.add_row(name, *cells[: len(headings)])

        if ranking.metric == SPLIT_BRAIN and summaries:
            _add_risk_rows(table, summaries)
    return table


def _add_risk_rows(table: Table, summaries: Sequence[DesignSummary]) -> None:
    """Add a section that ranks the designs by their split-brain risk."""
    table.add_row(summaries[0].label_of(SPLIT_BRAIN_RISK.number), style="bold")

    risks = {summary.design: summary.numbers[SPLIT_BRAIN_RISK.number] for summary in summaries}
    safest_first = sorted(risks, key=lambda design: risks[design].estimate)
    for rank, design in enumerate(safest_first, start=1):
        table.add_row(f"  {rank} {design}", format_probability(risks[design], "\n"))


def _standing_cells(standing: Standing, formatter: Formatter) -> tuple[str, str, str, str]:
    """Return a design's cells; each interval has its own line, so that no cell wraps."""
    name = f"  {standing.rank} {standing.design}"
    value = NONE_SEEN if is_unseen(standing.value) else stacked_cell(standing.value, formatter)
    if standing.difference is None:
        return name, value, "", ""

    mark = " (!)" if standing.sure else ""
    difference = stacked_cell(standing.difference, formatter, mark)
    worse_in = stacked_cell(standing.p_better, format_percent)
    return name, value, difference, worse_in


def _confidence_note(displayed: Sequence[Ranking]) -> str:
    """Name the metric whose differences have a higher confidence level due to ``--decide``."""
    for ranking in displayed:
        for verdict in verdicts(ranking):
            designs_differ = verdict.more.p_any_high is None
            if designs_differ and verdict.more.confidence != 0.95:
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

    lines = ["The best design changes significantly with the profile:"]
    lines += [f"  {sentence}" for sentence in sentences]
    return "\n".join(lines)
