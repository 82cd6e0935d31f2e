"""Itemise an annual total: the faults whose contribution differs most between some options."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.estimate.analysis.fault_costs import FaultCost
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.record import ComparedOption
from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.world.faults import resolve_targets

_MIN_SHARE: Final = 0.2
"""Heuristic: an item explains at least this share of the range of its totals."""

_TARGET_SHARE: Final = 0.8
"""Heuristic: a target with this share of its entry's difference stands for the entry."""

_Parts = Mapping[str, Mapping[str, float]]
"""A total, by entry of the profile and by target."""


class AnnualItem(NamedTuple):
    """The part of a total that one entry of the profile causes in each option.

    Attributes:
        target: its one target that matters; empty for the whole entry.
        per_year: how often it occurs in the reference, or else in the first option that has it.
        amounts: in the unit of the total; None if an option lacks the fault, or has no estimate.
    """

    cause: str
    target: str
    per_year: float
    amounts: Sequence[float | None]

    @property
    def spread(self) -> float:
        """The range of its amounts."""
        return _measure_spread([amount or 0.0 for amount in self.amounts])


def itemise(
    points: SweptPoints,
    options: Sequence[ComparedOption],
    reference: ComparedOption,
    metric: Metric,
) -> list[AnnualItem]:
    """Return the items of downtime or of the risk, the most telling first.

    If an option gains from one fault and loses from another, those two lead.
    """
    totals = [read_total(option, metric) for option in options]
    known = [option for option, total in zip(options, totals, strict=True) if total is not None]
    if len(known) < min(2, len(options)):
        return []

    parts = {each.name: _split(points, each.summary, metric) for each in known}
    if any(read_total(each, metric) and not parts[each.name] for each in known):
        return []  # The study did not record the causes.

    causes = sorted({*each for each in parts.values()})
    ordered = sorted(known, key=lambda option: option is not reference)
    items = [_build_item(points, ordered, parts, cause) for cause in causes]

    least = _MIN_SHARE * _measure_spread([total for total in totals if total is not None])
    items = [item for item in items if item.spread >= least and _matters(item, metric)]
    items.sort(key=lambda item: -item.spread)

    opposed = [item for item in items[1:] if _opposes(item, items[0], least)]
    leading = [*items[:1], *opposed[:1]]
    items.sort(key=lambda item: item not in leading)
    return [_spread_over(item, ordered, options) for item in items]


def find_main_rest(
    points: SweptPoints, option: ComparedOption, metric: Metric, named: Sequence[AnnualItem]
) -> tuple[str, str] | None:
    """Return the entry and the target that make most of a total beyond its ``named`` items.

    The target is empty if only the whole entry does. Returns None if no entry does.
    """
    parts = {
        (cause, target): amount
        for cause, targets in _split(points, option.summary, metric).items()
        for target, amount in targets.items()
        if not any(item.cause == cause and item.target in ("", target) for item in named)
    }
    by_entry = defaultdict[tuple[str, str], float](float)
    for (cause, _), amount in parts.items():
        by_entry[cause, ""] += amount

    half = sum(parts.values()) / 2
    return next((key for key, amount in (*parts.items(), *by_entry.items()) if amount > half), None)


def read_total(option: ComparedOption, metric: Metric) -> float | None:
    """Return the estimate that items add up to; None if there is only a bound."""
    total = option.summary.estimate(metric)
    return None if total is None or total.is_undersampled else total.estimate


def _split(points: SweptPoints, summary: DesignSummary, metric: Metric) -> _Parts:
    """Return the parts of a total. That of the risk is a fault's share of the long split brains."""
    parts = defaultdict[str, dict[str, float]](dict)
    costs = points.fault_costs[summary.point]
    if metric == SPLIT_BRAIN_RISK:
        for cause, part in summary.by_origin(metric).items():
            parts[cause] = dict(_share_by_target(part.estimate, cause, costs))
    else:
        for cost in costs:
            parts[cost.cause][cost.target] = cost.harms[metric].estimate

    total = float(summary.estimate(metric) or 0.0)
    explained = sum(sum(targets.values()) for targets in parts.values())
    must_scale = explained > total or (explained and metric == SPLIT_BRAIN_RISK)
    factor = total / explained if must_scale else 1.0
    return {
        cause: {target: factor * amount for target, amount in targets.items()}
        for cause, targets in parts.items()
    }


def _share_by_target(
    risk: float, cause: str, costs: Sequence[FaultCost]
) -> Iterator[tuple[str, float]]:
    counts = {cost.target: cost.long_split_brains for cost in costs if cost.cause == cause}
    if total := sum(counts.values()):
        yield from ((target, risk * count / total) for target, count in counts.items())
    elif risk:
        yield "", risk


def _build_item(
    points: SweptPoints, options: Sequence[ComparedOption], parts: Mapping[str, _Parts], cause: str
) -> AnnualItem:
    """Return the item of a whole entry, or of the target that has most of its difference."""
    by_option = [parts[option.name].get(cause, {}) for option in options]
    targets = [_list_targets(points, option, cause) for option in options]

    spreads = {
        target: _measure_spread([each.get(target, 0.0) for each in by_option])
        for target in sorted({*each for each in by_option})
    }
    target = max(spreads, key=spreads.__getitem__, default="")
    is_shared = all(target in each for each in targets if each)
    if not (is_shared and spreads.get(target, 0.0) >= _TARGET_SHARE * sum(spreads.values())):
        target = ""

    amounts: list[float | None] = []
    rates = []
    for option, own, possible in zip(options, by_option, targets, strict=True):
        amount = own.get(target, 0.0) if target else sum(own.values())
        amounts.append(amount if amount or possible != set() else None)

        costs = [cost for cost in points.fault_costs[option.summary.point] if cost.cause == cause]
        rates.append(sum(cost.times_per_year for cost in costs if target in ("", cost.target)))
    return AnnualItem(cause, target, next(filter(None, rates), 0.0), amounts)


def _list_targets(points: SweptPoints, option: ComparedOption, cause: str) -> set[str] | None:
    """Return the targets of an entry in an option; None if the profile has no such entry."""
    inputs = points.find_inputs(option.summary)
    if inputs is None or cause not in inputs.profile.faults:
        return None

    costs = points.fault_costs[option.summary.point]
    seen = {cost.target for cost in costs if cost.cause == cause}
    return seen.union(resolve_targets(inputs.profile.faults[cause], inputs.design))


def _measure_spread(amounts: Sequence[float]) -> float:
    """Return the range of some amounts; that of a single one is counted from 0."""
    return max(amounts) - (min(amounts) if len(amounts) > 1 else 0.0)


def _matters(item: AnnualItem, metric: Metric) -> bool:
    """Return whether an item differs by at least half of what makes a total differ."""
    return is_material(metric, 2 * item.spread, level=0.0)


def _opposes(item: AnnualItem, other: AnnualItem, least: float) -> bool:
    """Return whether an option gains from one item and loses from the other, against the first."""
    own, others = ([(a or 0.0) - (i.amounts[0] or 0.0) for a in i.amounts] for i in (item, other))
    return any(one * two < -least * least for one, two in zip(own, others, strict=True))


def _spread_over(
    item: AnnualItem, known: Sequence[ComparedOption], options: Sequence[ComparedOption]
) -> AnnualItem:
    """Return an item with an amount for each of the ``options``, in their order."""
    by_option = dict(zip(known, item.amounts, strict=True))
    return item._replace(amounts=[by_option.get(option) for option in options])
