"""The annual figures of years that a test specifies, without a study on disk."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.whole_years import WholeYears
from sengu.experiments.figures.ccdf import collect_downtime, plot_exceedance
from sengu.experiments.figures.point_names import name_designs
from sengu.experiments.figures.sample_text import describe_study
from sengu.experiments.results.metrics import WORST_YEAR
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.stored_years import StoredYears


def given_years(runs: pd.DataFrame, summaries: Sequence[DesignSummary] = ()) -> WholeYears:
    """Return the figures of these runs; by default their summaries have no metrics."""
    figures = WholeYears(StoredYears(Path(), 0))
    finished = (runs["status"] == "ok").groupby([runs["design"], runs["profile"]], sort=False).sum()
    figures.runs = runs
    figures.list_fault_costs = lambda: dict.fromkeys(finished.index, ())
    figures.summaries = [*summaries] or [
        DesignSummary(*point, count, 0, count, "year", 0) for point, count in finished.items()
    ]
    return figures


def plot_years(runs: pd.DataFrame, ax: Axes, seed: int | None = None, grow: bool = False) -> Axes:
    """Draw the distribution of the downtime in these runs."""
    figures = given_years(runs)
    summaries = [
        replace(s, numbers={WORST_YEAR.number: quantile(figures.sample_downtime(s.point), 0.95)})
        for s in figures.summaries
    ]
    downtime = collect_downtime(figures, name_designs(summaries))
    return plot_exceedance(downtime, ax, source=describe_study(summaries, seed), grow=grow)
