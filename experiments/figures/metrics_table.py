"""Access the metrics of a study's summaries, as a data frame or one metric at a time."""

from collections.abc import Sequence

lazy import pandas as pd

from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import choose_formatter, required_sample_size
lazy from sengu.experiments.results.summary import DesignSummary

METRICS = (
    "design",
    "profile",
    "runs",
    "period",
    "metric",
    "estimate",
    "low",
    "high",
    "events",
    "rough",
    "undersampled",
    "runs_needed",
    "p_any_high",
    "text",
)
"""The columns of `metrics_table`."""


def metrics_table(summaries: Sequence[DesignSummary]) -> pd.DataFrame:
    """Return one row for each metric of each summary, in order.

    Columns: design, profile, runs (finished), period ("year" or "run"), metric (a key of
    `DesignSummary.numbers`, whose name gives the unit), estimate, low and high (NaN without a
    bound), events (NaN if not applicable), rough (the mean is based on few events), undersampled
    (the sample may lack most of the harm), runs_needed (for a valid estimate; NaN if there are
    enough), p_any_high (NaN unless the metric was never observed), and text (all of this,
    formatted).
    """
    rows = []
    for summary in summaries:
        for metric, value in summary.numbers.items():
            rows.append(
                {
                    "design": summary.design,
                    "profile": summary.profile,
                    "runs": summary.runs,
                    "period": summary.period,
                    "metric": metric,
                    "estimate": value.estimate,
                    "low": value.low,
                    "high": value.high,
                    "events": value.events,
                    "rough": value.thin,
                    "undersampled": value.is_undersampled,
                    "runs_needed": required_sample_size(value),
                    "p_any_high": value.p_any_high,
                    "text": value.text(choose_formatter(metric)),
                }
            )

    table = pd.DataFrame(rows, columns=list(METRICS))
    numbers = ("estimate", "low", "high", "events", "runs_needed", "p_any_high")
    return table.astype({**dict.fromkeys(numbers, "float64"), "rough": "bool", "runs": "int64"})


def collect_intervals(summaries: Sequence[DesignSummary], metric: str) -> list[Interval]:
    """Return a metric's interval from each summary; raise NotDrawable if a summary lacks it."""
    values = []
    for summary in summaries:
        value = summary.estimate(metric)
        if value is None:
            raise NotDrawable(f"{summary.design} under {summary.profile} has no {metric}")
        values.append(value)
    return values
