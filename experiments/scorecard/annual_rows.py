"""The rows of a scorecard on an average year, on what a column needs, and on an SLO."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.estimate.analysis.promise import Promise, format_exact_percent
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import (
    BUSIEST_SHARE,
    FAILOVER_LIMIT,
    OVERLOAD,
    TRIAL_METRICS,
    name_briefly,
)
from sengu.experiments.estimate.conclusion.record import (
    Choice,
    ComparedOption,
    Conclusion,
    OptionStep,
)
from sengu.experiments.estimate.fault_trials import Mark
from sengu.experiments.phrases import capitalise_first, pluralise
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import format_availability
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    REPORTED_COUNTERS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import cause_label, is_informative
from sengu.experiments.scorecard.grid import GridCell, GridRow

MAX_FURTHER: Final = 2
"""Heuristic: the annual rows beyond those that every scorecard has."""

_FURTHER: Final = (WORST_YEAR, FAILOVERS_FALSE, BUSIEST_SHARE, OVERLOAD, *REPORTED_COUNTERS)

_SLO_ANSWERS: Final = {"yes": "met", "no": "missed", "not sure yet": "undecided"}


def list_main_metrics(points: SweptPoints) -> list[Metric]:
    """Return downtime, the risk and lost writes; a design without a data store has only one."""
    if points.inputs and not any(point.design.stores for point in points.inputs.values()):
        return [DOWNTIME]

    # An early study did not record the risk.
    has_risk = any(summary.estimate(SPLIT_BRAIN_RISK) for summary in points.summaries)
    return [DOWNTIME, SPLIT_BRAIN_RISK if has_risk else SPLIT_BRAIN, WRITES_LOST]


def list_further_metrics(points: SweptPoints, conclusion: Conclusion) -> list[Metric]:
    """Return the other metrics that differ clearly; of distributions, always the bad year."""
    steps = [*choice.steps.values() for choice in conclusion.choices]
    differing = {change.metric for step in steps for change in step.changes if not change.is_echo}

    metrics = [metric for metric in (*points.store_risks, *_FURTHER) if metric in differing]
    if points.varies_distribution:
        metrics = list(dict.fromkeys((WORST_YEAR, *metrics)))
    return metrics


def fit_format(conclusion: Conclusion, metric: Metric) -> AmountFormat:
    """Return the one unit of a metric, with enough digits to show each clear difference."""
    options = [*choice.options for choice in conclusion.choices]
    means = [option.summary.estimate(metric) for option in options]
    values = [mean.estimate_or_bound if mean else 0.0 for mean in means]

    steps = [*choice.steps.values() for choice in conclusion.choices]
    changes = [change for step in steps for change in step.changes if change.metric == metric]
    pairs = [(float(change.before or 0.0), float(change.after or 0.0)) for change in changes]
    return AmountFormat.fit(metric, values)._replace(has_one_unit=True).distinguish(pairs)


def build_annual_row(
    choice: Choice, options: Sequence[ComparedOption], amounts: AmountFormat
) -> GridRow:
    """Return a metric under one condition; ``options`` are those of the columns."""
    metric = amounts.metric
    cells = [_build_cell(choice, option, amounts) for option in options]
    return GridRow(capitalise_first(name_briefly(metric)), cells, metric.number)


def write_level(value: Interval | None, amounts: AmountFormat) -> str:
    """Write an estimate as its cell does."""
    if value is None:
        return f"over {FAILOVER_LIMIT}" if amounts.metric in TRIAL_METRICS else "no value"
    return str(amounts.estimate(value))


def _build_cell(choice: Choice, option: ComparedOption, amounts: AmountFormat) -> GridCell:
    metric = amounts.metric
    value = option.summary.estimate(metric)
    cell = GridCell(option.name, write_level(value, amounts), mark=_mark(choice, option, metric))
    if value is None:
        return cell
    if value.is_undersampled:
        return cell._replace(remarks=[amounts.bounds(value)])

    cell = cell._replace(
        remarks=["rough"] if value.is_rough and value.estimate else [],
        value=value.estimate,
        low=value.low,
        high=value.high,
        bounds=amounts.bounds(value),
    )

    is_today = option is choice.reference and metric == DOWNTIME
    ranges = [each.downtime for each in choice.cautions if each.downtime and is_today]
    if ranges:
        return cell._replace(rate_range=ranges[0], rate_bounds=write_range(ranges[0], amounts))
    return cell


def write_range(value: Interval, amounts: AmountFormat) -> str:
    """Write the range of a mean under uncertain rates: ``2.2 to 125 min``."""
    high = amounts.round(value.high or 0.0)
    if is_informative(value.low, value.high):
        return f"{amounts.round(value.low or 0.0).number} to {high}"
    return f"up to {high}"


def _mark(choice: Choice, option: ComparedOption, metric: Metric) -> Mark:
    step = choice.steps.get(option.name)
    if step is None:
        return ""

    for change in step.changes:
        if change.metric == metric and change.is_harm:
            return "worse" if change.is_rise else "better"
    return ""


def build_slo_row(options: Sequence[ComparedOption], verdicts: Sequence[Promise]) -> GridRow:
    """Return whether each option meets an SLO."""
    by_point = {(verdict.design, verdict.profile): verdict for verdict in verdicts}
    cells = []
    for option in options:
        if verdict := by_point.get(option.summary.point):
            remarks = [f"{'in' if verdict.answer == 'no' else 'missed in'} {verdict.rate}"]
            if verdict.to_count:
                remarks.append(f"depends on the rate of {cause_label(verdict.to_count)}")
            if verdict.availability is not None:
                remarks.append(f"mean {format_availability(verdict.availability)}")
            cells.append(GridCell(option.name, _SLO_ANSWERS[verdict.answer], remarks))
        else:
            cells.append(GridCell(option.name, "not checked"))

    first = verdicts[0]
    return GridRow(f"SLO of {format_exact_percent(first.share)} a {first.per}", cells)


def build_needs_row(choice: Choice) -> GridRow | None:
    """Return the hardware that each option needs or saves; None if all need the same."""
    needs = {name: ", ".join(_list_needs(step)) for name, step in choice.steps.items()}
    if not any(needs.values()):
        return None

    texts = {name: text or "no purchase" for name, text in needs.items()}
    return GridRow(
        "Needs", [GridCell(each.name, texts.get(each.name, "")) for each in choice.options]
    )


def _list_needs(step: OptionStep) -> Iterator[str]:
    for noun, count in (("host", step.hosts), ("site", step.sites)):
        if count:
            yield pluralise(abs(count), f"{'more' if count > 0 else 'fewer'} {noun}")
    if step.needs_power_control:
        yield "power control"
