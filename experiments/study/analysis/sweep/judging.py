"""Decide what a sweep shows: compare the points with the reference, and rank them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from sengu.experiments.decisions.lead import Gap, list_doubts
from sengu.experiments.results.metrics import WORST_YEAR, Metric
from sengu.experiments.study.analysis.sweep.best_value import recommend_point, weigh_point
from sengu.experiments.study.analysis.sweep.caveats import find_caveat
from sengu.experiments.study.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    SIDE_METRICS,
    TRIAL_METRICS,
)
from sengu.experiments.study.analysis.sweep.record import (
    FOUR_HARMS,
    Direction,
    PointPair,
    Ranking,
    Shift,
    SweepLine,
    SweepPoint,
    SweepRecord,
)

if TYPE_CHECKING:
    from sengu.experiments.decisions.recommendation import Recommendation
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep.changes import MetricChange, SweptPoints

_Points = Mapping[str, SweepPoint]
"""The points of a sweep, by name."""


def judge_sweep(sweep: SweptPoints, asked: Sequence[Metric] = ()) -> SweepRecord:
    """Return the record of a sweep, for the usual metrics and the ``asked`` ones."""
    choices = [(group, recommend_point(sweep, group)) for group in sweep.groups]

    metrics = list(dict.fromkeys((*FOUR_HARMS, *sweep.store_metrics, *asked, *SIDE_METRICS)))
    if WORST_YEAR not in metrics and any(_wins_by_bad_year(advice) for _, advice in choices):
        metrics.append(WORST_YEAR)

    points = {each.design: _read_point(sweep, each, metrics) for each in sweep.summaries}
    lines = {
        name: [_build_line(sweep, points, name, line, metrics) for line in sweep.list_lines(name)]
        for name in sweep.names
    }

    marks = []
    rankings = []
    for group, advice in choices:
        pairs = _compare_with(sweep, points, sweep.find_reference(group), group, metrics)
        if advice:
            pairs = [_add_doubts(sweep, pair, advice) for pair in pairs]
            rankings.append(_build_ranking(sweep, points, group, advice))
        marks += pairs

    # The conclusion is about the current rates, unless the rows differ only at others.
    reference = points[sweep.find_reference(sweep.summaries).design]
    marked = [pair for pair in marks if pair.clear]
    marked.sort(key=lambda pair: pair.start is not reference)
    start = marked[0].start if marked else reference
    ranking = next((each for each in rankings if start in each.points), None)

    record = SweepRecord(
        points=list(points.values()),
        current=_label_current(sweep),
        reference=reference,
        marks={pair.end: pair for pair in marks},
        lines=lines,
        metrics=metrics,
        asked=asked,
        dead_host=sweep.outages.host if sweep.outages else "",
        ranking=ranking,
        rankings=rankings,
        rates=list(sweep.read_rates(sweep.summaries[0])),
        store_risks=sweep.store_risks,
    )
    own_marks = [pair for pair in marks if pair.start is start]
    return replace(record, focus=_choose_focus(record, own_marks))


def _choose_focus(record: SweepRecord, marks: Sequence[PointPair]) -> PointPair | None:
    """Return the row to describe: that of the recommendation, if there is anything to say of it.

    Rates have no order, so among them the largest difference decides.
    """
    ranking = record.ranking
    if ranking is None:
        marked = [pair for pair in marks if pair.clear]
        return max(marked, key=lambda pair: (pair.size, pair.end.name), default=None)

    lead = ranking.advice.lead
    lasting = record.lasting_choices
    is_leader_lasting = any(point.name == lead.leader for point in lasting)

    def rank(pair: PointPair) -> tuple[bool, bool, bool, bool, bool, int]:
        point = pair.end
        return (
            point not in (*ranking.contenders, *ranking.choices),
            not pair.clear,
            not is_leader_lasting and point not in lasting,
            point.name != lead.alternative,
            point.name in ranking.advice.unsafe,
            ranking.points.index(point),
        )

    notable = [pair for pair in marks if pair.end in ranking.points and (pair.clear or pair.doubts)]
    return min(notable, key=rank, default=None)


def _add_doubts(sweep: SweptPoints, pair: PointPair, advice: Recommendation) -> PointPair:
    """Return a pair with the costs that are large, but not significant."""
    profile = sweep.summaries[0].profile
    unclear = []
    for metric in advice.possible.get((pair.start.name, pair.end.name), ()):
        before = sweep.estimates.estimate((pair.start.name, profile), metric)
        after = sweep.estimates.estimate((pair.end.name, profile), metric)
        if before is not None and after is not None and not (before.needed or after.needed):
            unclear.append(Gap(metric, before, after))
    return replace(pair, doubts=list_doubts(unclear, [shift.metric for shift in pair.costs]))


def _label_current(sweep: SweptPoints) -> dict[str, str]:
    """Return the labels of the current values."""
    current = dict(sweep.current)
    for point in sweep.summaries:
        for name, _ in point.swept_values.items() & sweep.current.items():
            current[name] = sweep.labels[point.design][name]
    return current


def _wins_by_bad_year(advice: Recommendation | None) -> bool:
    """Return whether only the downtime of a bad year can show why a contender beats another row."""
    if advice is None:
        return False
    wins = (
        metrics for (design, _), metrics in advice.decisive.items() if design in advice.contenders
    )
    return (WORST_YEAR,) in wins


def _build_ranking(
    sweep: SweptPoints, points: _Points, group: Sequence[DesignSummary], advice: Recommendation
) -> Ranking:
    finished = [point for point in group if point.runs]
    finished.sort(key=lambda point: (weigh_point(point), point.design))
    by_harm = [point.design for point in finished]
    contenders = [name for name in by_harm if name in advice.contenders]
    ranked = [points[name] for name in dict.fromkeys((*advice.leaders, *contenders, *by_harm))]
    choices = [points[name] for name in advice.lead.choices]
    reference = sweep.find_reference(group)
    return Ranking(
        points=ranked,
        lowest=ranked[: len(advice.leaders)],
        choices=choices,
        contenders=ranked[: len(contenders)],
        advice=advice,
        rates=sweep.read_rates(reference),
        caveat=find_caveat(sweep, ranked, choices, points[reference.design]),
    )


def _read_point(
    sweep: SweptPoints, summary: DesignSummary, metrics: Sequence[Metric]
) -> SweepPoint:
    estimates = {}
    for metric in metrics:
        value = summary.estimate(metric)
        if value is None:
            continue
        if summary.is_undersampled(metric.total):
            # Its interval covers only the causes that occurred.
            value = replace(value, low=None, high=None, thin=True, p_any_high=None)
        estimates[metric] = value

    return SweepPoint(
        name=summary.design,
        values=sweep.labels[summary.design],
        estimates=estimates,
        fatal_hosts=sweep.outages.list_fatal_hosts(summary.design) if sweep.outages else (),
    )


def _build_line(
    sweep: SweptPoints,
    points: _Points,
    parameter: str,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> SweepLine:
    on_line = [points[summary.design] for summary in summaries]
    reference = sweep.find_reference(summaries)
    return SweepLine(
        parameter=parameter,
        points=on_line,
        reference=points[reference.design],
        pairs=_compare_with(sweep, points, reference, summaries, metrics),
    )


def _compare_with(
    sweep: SweptPoints,
    points: _Points,
    reference: DesignSummary,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> list[PointPair]:
    """Return the pair from the reference to each of the other summaries."""
    start = points[reference.design]
    pairs = []
    for summary in summaries:
        if summary is reference:
            continue

        shifts = {}
        for metric in metrics:
            if shift := judge_metric(sweep, metric, reference, summary):
                shifts[metric] = shift
        pairs.append(PointPair(start=start, end=points[summary.design], shifts=shifts))
    return pairs


def judge_metric(
    sweep: SweptPoints, metric: Metric, start: DesignSummary, end: DesignSummary
) -> Shift | None:
    """Return the shift of a metric; None if it is unknown."""
    if metric in TRIAL_METRICS and sweep.outages:
        if metric == FAILOVER_OUTAGE and sweep.outages.only_moves(start.design, end.design):
            return Shift(metric, "unclear")

        # An outage that does not end is a cost, even if the profile rarely causes one.
        recovers = metric.number in end.numbers
        if recovers != (metric.number in start.numbers):
            return Shift(metric, "lower" if recovers else "higher")

    change = sweep.compare(metric, start, end)
    return _judge_change(change, has_model=bool(sweep.estimates.totals)) if change else None


def _judge_change(change: MetricChange, *, has_model: bool) -> Shift:
    before = change.before.estimate
    after = change.after.estimate
    amount = abs(after - before)

    direction: Direction = "unclear"
    if change.matters:
        direction = "higher" if after > before else "lower"

    # The intervals of whole years allow for outages that never occurred, and bound nothing useful.
    max_share = None
    low = change.difference.low
    high = change.difference.high
    if has_model and before > 0 and low is not None and high is not None:
        max_share = max(-low, high, amount) / before

    return Shift(
        metric=change.metric,
        direction=direction,
        amount=amount,
        share=amount / max(before, after) if amount else 0.0,
        max_share=max_share,
        years=change.years,
    )
