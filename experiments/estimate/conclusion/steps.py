"""The options of a study, and the differences of each from the reference."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import SIDE_METRICS, TRIAL_METRICS
from sengu.experiments.estimate.conclusion.record import Change, ComparedOption, Loss, OptionStep
from sengu.experiments.estimate.decisions.lead import loses_failover
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, read_priorities
from sengu.experiments.estimate.decisions.recommendation import HEADLINE, Recommendation
from sengu.experiments.results.metrics import (
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.fencing.spec import FencingSpec
from sengu.models.base.spec.blocks import iter_blocks

_MAIN_METRIC: Final = {SPLIT_BRAIN: SPLIT_BRAIN_RISK, WORST_YEAR: DOWNTIME}
"""The metrics that usually repeat what another one says."""


def read_options(points: SweptPoints, group: Sequence[DesignSummary]) -> list[ComparedOption]:
    """Return the designs, or the swept values, under one condition."""
    reference = points.find_reference(group)
    unreal = [points.hypothetical.get(summary.design, {}) for summary in group]
    later_fatal_hosts = points.outages.later_fatal_hosts if points.outages else {}
    inputs = points.find_inputs(reference)
    priorities = read_priorities(inputs.design) if inputs else NO_PRIORITIES

    options = []
    for summary, settings in zip(group, unreal, strict=True):
        name = summary.design
        rates = points.read_rates(summary)
        values = {key: label for key, label in points.labels[name].items() if key not in rates}
        if values:
            written = {key: summary.swept_values[key] for key in values}
            is_current = written.items() <= points.current.items()
            is_hypothetical = not points.hypothetical_values.isdisjoint(values.items())
        else:
            is_current = summary is reference
            is_hypothetical = any(settings.keys() - other.keys() for other in unreal)

        option = ComparedOption(
            summary=summary,
            values=values,
            is_current=is_current,
            is_hypothetical=is_hypothetical,
            is_forbidden=any(
                summary.swept_values[key] != points.current.get(key) for key in points.kept
            ),
            fatal_hosts=points.outages.list_fatal_hosts(name) if points.outages else (),
            later_fatal_hosts=later_fatal_hosts.get(name, ()),
            leaves_users_down=points.leaves_users_down(name),
            priorities=priorities,
        )
        options.append(option)
    return options


def build_step(
    points: SweptPoints,
    advice: Recommendation | None,
    start: ComparedOption,
    end: ComparedOption,
    asked: Sequence[Metric],
) -> OptionStep:
    """Return the changes from one option to another, with their hardware and their fatal losses."""
    # In too small a sample, the rule finds nearly everything unclear.
    if advice and (advice.shortfall or (start.name, end.name) not in advice.clear):
        advice = None

    headline = advice.evidence.metrics if advice else HEADLINE
    metrics = dict.fromkeys((*headline, *points.store_metrics, *asked, *SIDE_METRICS))
    changes = [_judge(points, advice, metric, start, end) for metric in metrics]
    step = OptionStep(
        start=start,
        end=end,
        fatal=_list_new_losses(points, start, end),
        survived=_list_new_losses(points, end, start),
    )

    decided = advice.evidence.decided if advice else None
    step = step._replace(changes=_rank(step, list(filter(None, changes)), decided))
    if advice:
        step = step._replace(doubts=list(_list_doubts(advice, step)))

    if start.name in points.inputs:
        before = points.inputs[start.name].design
        after = points.inputs[end.name].design
        step = step._replace(
            hosts=len(after.hosts) - len(before.hosts),
            sites=len(after.sites) - len(before.sites),
            needs_power_control=_powers_off(after) and not _powers_off(before),
        )
    return step


def _judge(
    points: SweptPoints,
    advice: Recommendation | None,
    metric: Metric,
    start: ComparedOption,
    end: ComparedOption,
) -> Change | None:
    """Return the change of a metric, if it is clear."""
    before = start.summary.estimate(metric)
    after = end.summary.estimate(metric)

    if advice and metric in advice.evidence.metrics:
        for pair, is_rise in (((end.name, start.name), False), ((start.name, end.name), True)):
            if metric in advice.clear[pair]:
                decides = metric in advice.decisive[pair] and metric in advice.evidence.counted
                return Change(metric, before, after, is_rise, decides=decides)
        return None

    if metric in TRIAL_METRICS and (before is None) != (after is None):
        return Change(metric, before, after, is_rise=after is None)

    change = points.compare(metric, start.summary, end.summary)
    if change is None or not change.matters:
        return None
    is_rise = change.after.estimate > change.before.estimate
    return Change(metric, before, after, is_rise, decides=metric in HEADLINE)


def _rank(step: OptionStep, changes: Sequence[Change], decided: Metric | None) -> list[Change]:
    """Sort some changes, the most harmful first, and mark those that repeat another."""
    by_metric = {change.metric: change for change in changes}

    def is_echo(change: Change) -> bool:
        main = by_metric.get(_MAIN_METRIC.get(change.metric, change.metric))
        if main is None or main is change or change.metric == decided:
            return False

        # A risk near 100 % hardly moves, even if most of the split brain is gone.
        is_covered = main.is_rise == change.is_rise and main.decides >= change.decides
        return is_covered and change.share < 2 * main.share

    def measure(change: Change) -> tuple[bool, float, float]:
        return change.decides, measure_harm_s(step, change), change.share

    marked = [change._replace(is_echo=is_echo(change)) for change in changes]
    return sorted(marked, key=measure, reverse=True)


def measure_harm_s(step: OptionStep, change: Change) -> float:
    """Return a change as seconds of downtime; a risk counts as its share of the split brain."""
    before = float(change.before or 0.0)
    after = float(change.after or 0.0)
    if change.metric.total != SPLIT_BRAIN_RISK:
        return step.start.priorities.weigh(change.metric, abs(after - before))

    ends = (step.start.summary, step.end.summary)
    split_brain_s = max(float(summary.estimate(SPLIT_BRAIN) or 0.0) for summary in ends)
    per_risk_s = split_brain_s / (max(before, after) or 1.0)
    harm_s = abs(after - before) * max(per_risk_s, LONG_SPLIT_BRAIN_S)
    return step.start.priorities.split_brain * harm_s


def _list_doubts(advice: Recommendation, step: OptionStep) -> Iterator[Change]:
    """Yield the insignificant costs that add something to the clear ones."""
    possible = advice.possible[step.start.name, step.end.name]
    costs = {*possible, *(cost.metric for cost in step.costs)}

    for metric in possible:
        before = step.start.summary.estimate(metric)
        after = step.end.summary.estimate(metric)
        is_rise = float(after or 0.0) > float(before or 0.0)
        if is_rise and _MAIN_METRIC.get(metric) not in costs:
            yield Change(metric, before, after, is_rise=True)


def _powers_off(design: DesignSpec) -> bool:
    fencing = (block for _, block in iter_blocks(design) if isinstance(block, FencingSpec))
    return any(block.power_control == "out-of-band" for block in fencing)


def _list_new_losses(points: SweptPoints, start: ComparedOption, end: ComparedOption) -> list[Loss]:
    """Return the losses that are fatal with ``end``, but not with ``start``."""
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
