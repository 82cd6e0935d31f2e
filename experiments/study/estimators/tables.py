"""Results of the rare-event estimators, as terminal tables and as rows for JSON and pandas."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.number_table import number_table
from sengu.experiments.results.statistics.interval import Interval
from sengu.sim.clock import YEAR_NS

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.study.estimators.incident_mode import IncidentStudy
    from sengu.experiments.study.estimators.splitting.study import SplittingStudy

INCIDENT_CAPTION: Final = (
    "Annual mean with its 95 % CI. Non-zero: the number of incidents that contribute to it.\n"
    "ESS: their effective sample size. If it is below 30, increase --incidents."
)
SPLITTING_CAPTION: Final = (
    "Each run starts from the design as written; `sengu run` averages over ten years of service.\n"
    "Mean with its 95 % CI (Fay-Feuer; a run and its branches count as one observation).\n"
    "Runs alone: the mean of the same runs without branches. z: the difference between the two\n"
    "means, in standard errors. ESS: effective sample size; the mean is unreliable below 30.\n"
    "Reached: how often 1, 2, ... faults were active at once, over all runs and branches."
)


def incident_table(studies: Sequence[IncidentStudy]) -> Table:
    """Return a table with one row per design, for one metric and profile."""
    config = studies[0].order
    table = number_table(
        f"{config.metric.label}, under {config.profile_name}, one incident at a time",
        ("mean", "non-zero", "ESS", "incidents"),
    )
    for study in studies:
        estimate = study.estimate
        table.add_row(
            study.order.design_name,
            _format_mean(estimate.interval, config.metric),
            f"{estimate.interval.events:,}",
            f"{estimate.effective:,.0f}",
            f"{study.incidents:,}",
        )
    return table


def incident_row(study: IncidentStudy) -> dict[str, object]:
    """Return a study as a row for JSON or a data frame, in the metric's unit per year."""
    config, estimate = study.order, study.estimate
    return {
        "design": config.design_name,
        "profile": config.profile_name,
        "metric": config.metric.label,
        **_estimate_columns(estimate.interval, estimate.standard_error, config.metric),
        "incidents": study.incidents,
        "seen": estimate.interval.events,
        "effective": estimate.effective,
        "gathered_share": estimate.gathered_share,
        "states": study.states,
        "thin": estimate.interval.thin,
    }


def splitting_table(studies: Sequence[SplittingStudy]) -> Table:
    """Return a table with one row per design, for one metric and profile."""
    config = studies[0].order
    splits = " x ".join(map(str, config.splits))
    period = " in the first year" * (config.horizon_ns == YEAR_NS)
    table = number_table(
        f"{config.label}{period}, under {config.profile_name}, split {splits}",
        ("mean", "runs\nalone", "z", "ESS", "reached", "branches"),
    )
    for study in studies:
        table.add_row(
            study.order.design_name,
            _format_mean(study.interval, config.metric),
            short_number(study.own_mean_s / config.metric.scale),
            f"{study.z:+.1f}",
            f"{study.effective:,.0f}",
            " / ".join(f"{times:,}" for times in study.reached),
            f"{study.branches:,}",
        )
    return table


def splitting_row(study: SplittingStudy) -> dict[str, object]:
    """Return a study as a row for JSON or a data frame, in the metric's unit."""
    config = study.order
    return {
        "design": config.design_name,
        "profile": config.profile_name,
        "metric": config.label,
        **_estimate_columns(study.interval, study.standard_error, config.metric),
        "splits": list(config.splits),
        "roots": config.roots,
        "branches": study.branches,
        "reached": list(study.reached),
        "effective": study.effective,
        "runs_alone": study.own_mean_s / config.metric.scale,
        "z": study.z,
        "thin": study.interval.thin,
    }


def _format_mean(interval: Interval, metric: Metric) -> str:
    """Format the mean and its interval in the metric's unit."""
    return interval.scaled(1 / metric.scale).text(brief=True)


def _estimate_columns(
    interval: Interval, standard_error: float, metric: Metric
) -> dict[str, object]:
    """Return the mean, bounds and standard error in the metric's unit."""
    return {
        "estimate": interval.estimate / metric.scale,
        "low": None if interval.low is None else interval.low / metric.scale,
        "high": None if interval.high is None else interval.high / metric.scale,
        "standard_error": standard_error / metric.scale,
        "method": interval.method,
    }
