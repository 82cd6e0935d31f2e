"""The data frame of `Results.breakdown`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from sengu.experiments.results.metrics import SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.results.wording import STAGES, cause_label
from sengu.experiments.study.analysis.breakdown import split_metric

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates

_MINUTES: Final = "downtime_min_per_year"


def tabulate_breakdown(estimates: AnnualEstimates, by: str) -> pd.DataFrame:
    """Return a row for each point and "stage" or "cause". A cause may have no downtime."""
    import pandas as pd

    rows: dict[tuple[str, str], dict[str, dict[str, float]]] = {}
    for part in estimates.split_downtime(by).to_dict("records"):
        rows.setdefault((part["design"], part["profile"]), {})[part[by]] = {
            _MINUTES: part[_MINUTES]
        }

    harms = (SPLIT_BRAIN, WRITES_LOST) if by == "cause" else ()
    for metric in harms:
        for point, breakdown in split_metric(estimates, metric, by).items():
            for cause, share in breakdown.parts.items():
                rows.setdefault(point, {}).setdefault(cause, {})[metric.number] = share.mean

    means = [_MINUTES, *(metric.number for metric in harms)]
    records = [
        (*point, key, _label(key, by), *(values.get(column, 0.0) for column in means))
        for point, parts in rows.items()
        for key, values in parts.items()
    ]
    return pd.DataFrame(records, columns=["design", "profile", by, "label", *means])


def _label(key: str, by: str) -> str:
    return cause_label(key) if by == "cause" else STAGES.get(key, key)
