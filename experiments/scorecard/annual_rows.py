"""The rows of a scorecard on an average year, on what a column needs, and on an SLO."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.estimate.analysis.promise import Promise, format_exact_percent
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import (
    BUSIEST_SHARE,
    FAILOVER_LIMIT,
    TRIAL_METRICS,
    name_briefly,
)
from sengu.experiments.estimate.conclusion.record import (
    Choice,
    ComparedOption,
    Conclusion,
    OptionStep,
)
from sengu.experiments.outcomes.comparison import Mark
from sengu.experiments.phrases import capitalise_first, pluralise
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import format_availability
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import cause_label, is_informative
from sengu.experiments.scorecard.grid import GridCell, GridRow

_SLO_ANSWERS: Final = {"yes": "met", "no": "missed", "not sure yet": "undecided"}


def list_main_metrics(points: SweptPoints) -> list[Metric]:
    """Return downtime, the risk and lost writes; a design without a data store has only one."""
    if points.inputs and not any(point.design.stores for point in points.inputs.values()):
        return [DOWNTIME]

    # An early study did not record the risk.
    has_risk = any(summary.estimate(SPLIT_BRAIN_RISK) for summary in points.summaries)
    return [DOWNTIME, SPLIT_BRAIN_RISK if has_risk else SPLIT_BRAIN, WRITES_LOST]


def list_differing_metrics(points: SweptPoints, conclusion: Conclusion) -> list[Metric]:
    """Return the main metrics that differ clearly, and the busiest instance's share if that does.

    The risk of a swept store counts if the other stores hide its difference.
    """
    steps = [*choice.steps.values() for choice in conclusion.choices]
    differing = {change.metric for step in steps for change in step.changes}

    store_risks = [] if SPLIT_BRAIN_RISK in differing else points.store_risks
    candidates = (*list_main_metrics(points), *store_risks, BUSIEST_SHARE)
    return [metric for metric in candidates if metric in differing]


def describe_levels(conclusion: Conclusion, metric: Metric) -> str:
    """Sum up a metric in all options: ``lost writes up to 1,200``; empty if none was seen."""
    means = [option.summary.estimate(metric) for option in conclusion.main.options]
    if not any(mean and mean.estimate for mean in means):
        return ""

    amounts = fit_format(conclusion.main, metric)
    largest = max(filter(None, means), key=lambda mean: mean.estimate_or_bound)
    levels = {write_level(mean, amounts) for mean in means}
    level = write_level(largest, amounts)
    is_range = len(levels) > 1 and level[:1].isdigit()  # A bound has its own words.
    return f"{name_briefly(metric)} {'up to ' if is_range else ''}{level}"


def fit_format(choice: Choice, metric: Metric) -> AmountFormat:
    """Return the format of a metric, with enough digits to show each clear difference."""
    means = [option.summary.estimate(metric) for option in choice.options]
    values = [mean.estimate_or_bound if mean else 0.0 for mean in means]

    steps = choice.steps.values()
    changes = [change for step in steps for change in step.changes if change.metric == metric]
    pairs = [(float(change.before or 0.0), float(change.after or 0.0)) for change in changes]
    return AmountFormat.fit(metric, values).distinguish(pairs)


def _fit_unit(amounts: AmountFormat, value: float) -> AmountFormat:
    """Return a format with the unit of one value, so that it reads the same in every table."""
    return amounts._replace(unit=AmountFormat.fit(amounts.metric, [value]).unit, has_one_unit=True)


def build_annual_row(
    choice: Choice, options: Sequence[ComparedOption], amounts: AmountFormat
) -> GridRow:
    """Return a metric under one condition; ``options`` are those of the columns."""
    metric = amounts.metric
    cells = [_build_cell(choice, option, amounts) for option in options]
    label = capitalise_first(name_briefly(metric))
    return GridRow(label, cells, "total", metric.number, period="a year" * metric.is_per_year)


def write_level(value: Interval | None, amounts: AmountFormat) -> str:
    """Write an estimate as its cell does."""
    if value is None:
        return f"over {FAILOVER_LIMIT}" if amounts.metric in TRIAL_METRICS else "no value"
    return str(_fit_unit(amounts, value.estimate_or_bound).estimate(value))


def _build_cell(choice: Choice, option: ComparedOption, amounts: AmountFormat) -> GridCell:
    metric = amounts.metric
    value = option.summary.estimate(metric)
    if value:
        amounts = _fit_unit(amounts, value.estimate_or_bound)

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
    bounds = value.low or 0.0, value.high or 0.0
    low, high = (_fit_unit(amounts, bound).round(bound) for bound in bounds)
    if is_informative(value.low, value.high):
        return f"{low.number if low.unit == high.unit else low} to {high}"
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
            if verdict.needs_bounds(verdicts):
                remarks.append(verdict.bounds)
            if verdict.to_count:
                remarks.append(f"depends on the rate of {cause_label(verdict.to_count)}")
            if verdict.availability is not None and not option.summary.is_undersampled(DOWNTIME):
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
