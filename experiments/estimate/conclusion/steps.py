"""The options of a study, and the differences of each from the reference."""

from collections.abc import Sequence

from sengu.experiments.estimate.analysis.sweep.judging import judge_metric
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.analysis.sweep.record import PointPair, SweepRecord
from sengu.experiments.estimate.conclusion.record import Change, Loss, Option, Step
from sengu.experiments.estimate.decisions.lead import Gap, list_doubts, list_gaps, loses_failover
from sengu.experiments.estimate.decisions.recommendation import Recommendation
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import BOTH_WRITTEN, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints


def read_option(points: SweptPoints, summary: DesignSummary, sweep: SweepRecord | None) -> Option:
    """Return a design, or a row of ``sweep``, as an option."""
    name = summary.design
    values = {key: points.labels[name][key] for key in sweep.settings} if sweep else {}
    return Option(
        name=name,
        values=values,
        is_current=sweep is not None and values.items() <= sweep.current.items(),
        hypothetical=points.hypothetical.get(name, {}),
        fatal_hosts=points.outages.list_fatal_hosts(name) if points.outages else (),
        leaves_users_down=points.leaves_users_down(name),
    )


def list_row_changes(sweep: SweepRecord, pair: PointPair) -> list[Change]:
    """Return the changes that a sweep's table marks in a row."""
    return [
        Change(
            metric=shift.metric,
            before=pair.start.estimates.get(shift.metric),
            after=pair.end.estimates.get(shift.metric),
            is_rise=shift.direction == "higher",
            amounts=sweep.format_of(shift.metric),
            years=shift.years,
        )
        for shift in pair.rank(pair.clear)
    ]


def list_design_changes(
    points: SweptPoints,
    advice: Recommendation,
    start: DesignSummary,
    end: DesignSummary,
    asked: Sequence[Metric],
) -> list[Change]:
    """Return the changes that a comparison's table marks, and then those of further metrics."""
    gain = end.design, start.design
    loss = start.design, end.design
    harmless = [metric for metric in advice.clear[loss] if metric not in advice.decisive[loss]]

    changes = {}
    for metrics in (advice.clear[gain], advice.decisive[loss], harmless):
        for gap in list_gaps(advice.evidence, end.design, metrics):
            changes[gap.metric] = _read_gap(gap)._replace(decides=gap.metric not in harmless)

    unmarked = set(advice.evidence.metrics) - {*advice.clear[gain], *advice.clear[loss]}
    for metric in (*asked, FAILOVER_OUTAGE):
        if metric in unmarked:
            continue

        shift = judge_metric(points, metric, start, end)
        if shift and shift.is_clear:
            before = start.estimate(metric)
            after = end.estimate(metric)
            amounts = _fit_format(metric, before, after)
            change = Change(metric, before, after, shift.direction == "higher", amounts)
            changes.setdefault(metric, change)
    return list(changes.values())


def build_step(
    points: SweptPoints,
    advice: Recommendation | None,
    start: Option,
    end: Option,
    changes: Sequence[Change],
) -> Step:
    """Return a step with its doubts, its hardware and its fatal faults."""
    step = Step(
        start=start,
        end=end,
        changes=changes,
        fatal=_list_new_losses(points, start, end),
        survived=_list_new_losses(points, end, start),
    )
    if start.name in points.inputs:
        before = points.inputs[start.name].design
        after = points.inputs[end.name].design
        step = step._replace(
            hosts=len(after.hosts) - len(before.hosts), sites=len(after.sites) - len(before.sites)
        )

    # In too small a sample, nearly everything is unclear.
    if advice is None or end.name not in advice.evidence.designs or advice.shortfall:
        return step

    unclear = list_gaps(advice.evidence, end.name, advice.possible[start.name, end.name])
    doubts = list_doubts(unclear, [change.metric for change in step.costs])
    step = step._replace(doubts=[_read_gap(gap) for gap in doubts])

    if not all(change.decides for change in changes):
        gaps = list_gaps(advice.evidence, end.name, [BOTH_WRITTEN])
        step = step._replace(written=next((_read_gap(gap) for gap in gaps if gap.change), None))
    return step


def _list_new_losses(points: SweptPoints, start: Option, end: Option) -> list[Loss]:
    """Return the losses that leave users down with ``end``, but not with ``start``."""
    hosts = {*start.fatal_hosts, *end.fatal_hosts}
    sites: Sequence[str] = ()
    if start.name in points.inputs:
        hosts = set(points.inputs[start.name].design.hosts)
        sites = points.inputs[end.name].design.sites

    names = []
    if loses_failover(end.fatal_hosts, start.fatal_hosts, hosts):
        names = [host for host in end.fatal_hosts if host not in start.fatal_hosts]
    if start.name in points.losses:
        survived = points.losses[start.name].survived
        names += [target for target in points.losses[end.name].fatal if target in survived]
    return [Loss("site" if name in sites else "host", name) for name in dict.fromkeys(names)]


def _read_gap(gap: Gap) -> Change:
    amounts = _fit_format(gap.metric, gap.before, gap.after)
    return Change(gap.metric, gap.before, gap.after, is_rise=gap.change > 0, amounts=amounts)


def _fit_format(metric: Metric, before: Interval | None, after: Interval | None) -> AmountFormat:
    means = float(before or 0.0), float(after or 0.0)
    return AmountFormat.fit(metric, means).distinguish([means])
