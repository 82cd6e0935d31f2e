"""The JSON of annual estimates, which `run`, `compare`, `sweep` and `resume` share."""

import math
from collections.abc import Mapping, Sequence
from typing import Any, Final

from sengu.experiments.estimate.analysis.fault_costs import FaultCost
from sengu.experiments.results.metrics import DOWNTIME, HARM, SPLIT_BRAIN_RISK
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary

_RATE_RANGE: Final = "_with_unknown_rates"
"""The ending of the key of an interval that allows for uncertain failure rates."""


def point_to_json(
    summary: DesignSummary, stages: Mapping[str, Interval], faults: Sequence[FaultCost]
) -> dict[str, Any]:
    """Return one point, without swept values, differences or an SLO."""
    sample = {"runs": summary.runs, "failed": summary.failed}
    stores = summary.stores.items()
    return {
        "design": summary.design,
        "profile": summary.profile,
        "values": {},
        "method": "annual" if summary.is_modelled else "years",
        "sample": {"incidents": summary.runs} if summary.is_modelled else sample,
        "long_split_brain_s": summary.long_split_brain_s,
        "metrics": _numbers_to_json(summary.numbers),
        "stores": {name: _numbers_to_json(store.numbers) for name, store in stores},
        "causes": _causes_to_json(summary),
        "stages": {
            name: {DOWNTIME.number: interval_to_json(mean)} for name, mean in stages.items()
        },
        "classes": {
            name: {"s_per_year": interval_to_json(mean)}
            for name, mean in summary.seconds_by_class.items()
        },
        "faults": {cost.name: _fault_to_json(cost) for cost in faults},
        "reference": None,
        "differences": {},
        "slo": None,
    }


def interval_to_json(interval: Interval) -> dict[str, object]:
    """Return an estimate and its bounds; one that is unknown or infinite is None."""
    entry: dict[str, object] = {
        "estimate": _to_finite(interval.estimate),
        "low": _to_finite(interval.low),
        "high": _to_finite(interval.high),
    }
    if interval.is_rough:
        entry["rough"] = True
    if interval.is_undersampled:
        entry["undersampled"] = True
    return entry


def _numbers_to_json(numbers: Mapping[str, Interval]) -> dict[str, object]:
    """Return the metrics of a design or a store, each with its range under uncertain rates."""
    entries: dict[str, object] = {}
    for name, interval in numbers.items():
        is_of_store = ":" in name
        if is_of_store or name.endswith(_RATE_RANGE):
            continue

        entry = interval_to_json(interval)
        if ranged := numbers.get(name + _RATE_RANGE):
            entry |= {"rates_low": _to_finite(ranged.low), "rates_high": _to_finite(ranged.high)}
        entries[name] = entry
    return entries


def _causes_to_json(summary: DesignSummary) -> dict[str, dict[str, object]]:
    causes: dict[str, dict[str, object]] = {}
    for metric in (*HARM, SPLIT_BRAIN_RISK):
        for cause, part in summary.by_origin(metric).items():
            if part.estimate:
                causes.setdefault(cause, {})[metric.number] = interval_to_json(part)
    return causes


def _fault_to_json(cost: FaultCost) -> dict[str, object]:
    harms = {metric.number: interval_to_json(mean) for metric, mean in cost.harms.items()}
    return {
        "cause": cost.cause,
        "target": cost.target,
        "times_per_year": cost.times_per_year,
        **harms,
    }


def _to_finite(value: float | None) -> float | None:
    return float(value) if value is not None and math.isfinite(value) else None
