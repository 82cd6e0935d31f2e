"""The data frame of `Results.breakdown`."""

import math
from typing import Final

lazy import pandas as pd

from sengu.experiments.estimate.analysis.breakdown import split_metric
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.wording import STAGES, cause_label
lazy from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates

_DOWNTIME_COLUMN: Final = DOWNTIME.number


def tabulate_breakdown(estimates: AnnualEstimates, by: str) -> pd.DataFrame:
    """Return a row for each design, profile and "stage" or "cause".

    Only causes have columns for split brain, lost writes and the risk, which is NaN if a study did
    not record its causes. A cause may have no downtime.
    """
    # By (design, profile), then by stage or cause, then by column.
    means: dict[tuple[str, str], dict[str, dict[str, float]]] = {}
    for row in estimates.split_downtime(by).to_dict("records"):
        parts = means.setdefault((row["design"], row["profile"]), {})
        parts[row[by]] = {_DOWNTIME_COLUMN: row[_DOWNTIME_COLUMN]}

    other_harms = (SPLIT_BRAIN, WRITES_LOST, SPLIT_BRAIN_RISK) if by == "cause" else ()
    breakdowns = {metric: split_metric(estimates, metric, by) for metric in other_harms}
    for metric, by_point in breakdowns.items():
        for point, breakdown in by_point.items():
            for cause, share in breakdown.parts.items():
                parts = means.setdefault(point, {})
                parts.setdefault(cause, {})[metric.number] = share.mean

    columns = [_DOWNTIME_COLUMN, *(metric.number for metric in other_harms)]
    rows = []
    for (design, profile), parts in means.items():
        missing = dict.fromkeys(columns, 0.0)
        if (design, profile) not in breakdowns.get(SPLIT_BRAIN_RISK, ()):
            missing[SPLIT_BRAIN_RISK.number] = math.nan
        for key, by_column in parts.items():
            numbers = [by_column.get(column, missing[column]) for column in columns]
            rows.append((design, profile, key, _label(key, by), *numbers))
    return pd.DataFrame(rows, columns=["design", "profile", by, "label", *columns])


def tabulate_faults(estimates: AnnualEstimates) -> pd.DataFrame:
    """Return a row for each design, profile and fault, the most harmful fault first."""
    numbers = [metric.number + end for metric in HARM for end in ("", "_low", "_high")]
    rows = []
    for point, costs in estimates.list_fault_costs().items():
        for cost in costs:
            row = [*point, cost.name, cost.cause, cost.target, cost.times_per_year]
            for mean in (cost.harms[metric] for metric in HARM):
                row += [mean.estimate, mean.low, mean.high]
            rows.append(row)

    labels = ["design", "profile", "fault", "cause", "target", "times_per_year"]
    return pd.DataFrame(rows, columns=[*labels, *numbers]).astype(dict.fromkeys(numbers, float))


def _label(key: str, by: str) -> str:
    return cause_label(key) if by == "cause" else STAGES.get(key, key)
