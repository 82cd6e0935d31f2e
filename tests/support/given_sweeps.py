"""A sweep whose estimates a test specifies, without a simulation."""

from dataclasses import replace
from math import hypot

import numpy as np

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.figures.alternatives import choose_default_panels
from sengu.experiments.figures.choice_title import FigureNames, build_title
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.study.spec_json import parse_point_name
from sengu.experiments.text.conclusion.headline import Panels
from sengu.experiments.text.conclusion.text import word_conclusion


class GivenEstimates:
    """Normal estimates, whose differences have half the error of independent ones."""

    totals = True
    has_few_years = False

    def __init__(self, summaries):
        self.summaries = {summary.point: summary for summary in summaries}

    def estimate(self, point, metric):
        return self.summaries[point].estimate(metric.number)

    def difference(self, metric, first, second, confidence=0.95):
        one = self.estimate(first, metric)
        other = self.estimate(second, metric)
        if one is None or other is None:
            return None
        gap = one.estimate - other.estimate
        error = hypot(one.high - one.estimate, other.high - other.estimate) / 2
        return Interval(gap, gap - error, gap + error, "", 100, 100)

    def paired_years(self, points, metric):
        return None

    def measure_stuck_shares(self):
        return {}


def given_sweep(names, means, *, error=0.1, staying_down=(), other_fatal_hosts=None, **options):
    """Return a sweep with a list of means for each metric; ``error`` is their relative error."""
    recovering = {name: np.full(30, 7.0) for name in names if name not in staying_down}
    outages = FailoverOutages("a", recovering, other_fatal_hosts or {})

    summaries = []
    for index, name in enumerate(names):
        numbers = {FAILOVER_OUTAGE.number: outages.median(name)} if name in recovering else {}
        for metric, values in means.items():
            value = values[index]
            high = value * (1 + error) or (max(values) or 0.1) * error
            events = 100 if value else 0
            numbers[metric.number] = Interval(value, value * (1 - error), high, "", 100, events)
        summary = DesignSummary(name, "p", 100, 0, 100.0, "year", 100, numbers)
        summaries.append(replace(summary, swept_values=parse_point_name(name)))
    return SweptPoints(GivenEstimates(summaries), summaries, outages=outages, **options)


def title_of_sweep(sweep, metrics=(), words=None):
    """Return the title of a figure of these metrics, or of its default panels, on one line."""
    conclusion = conclude(sweep, metrics)
    panels = Panels(metrics or choose_default_panels(sweep, conclusion), are_chosen=bool(metrics))
    names = FigureNames(conclusion, {name: (words or {}).get(name, name) for name in sweep.names})
    title = build_title(conclusion, names, panels, sweep.summaries)
    return title._replace(text=title.text.replace("\n", " "))


def list_sentences(sweep):
    """Return the headline of a conclusion, a line for each field, and its remarks."""
    statement = word_conclusion(conclude(sweep))
    lines = [statement.headline] if statement.headline else []
    if statement.fields:
        lines.append(f"With {statement.comparison}:")
    lines += [f"{label}: {'; '.join(facts)}." for label, facts in statement.fields.items()]
    return [*lines, *statement.remarks]
