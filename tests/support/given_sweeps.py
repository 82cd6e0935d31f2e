"""A sweep whose estimates a test specifies, without a simulation."""

from dataclasses import replace
from math import hypot

import numpy as np

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.migration.document import parse_point_name
from sengu.experiments.outcomes.placed_results import place_results
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.scorecard.building import ScorecardBuilder
from sengu.experiments.scorecard.names import Names


class GivenEstimates:
    """Normal estimates, whose differences have half the error of independent ones."""

    totals = frozendict({("any", "p"): None})
    """Not empty, as if they came from the annual model."""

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

    def list_fault_costs(self):
        return dict.fromkeys(self.summaries, ())

    def measure_stuck_shares(self):
        return {}


def given_sweep(names, means, *, error=0.1, staying_down=(), other_fatal_hosts=None, **options):
    """Return a sweep with a list of means for each metric; ``error`` is their relative error."""
    recovering = {name: np.full(30, 7.0) for name in names if name not in staying_down}
    outages = FailoverOutages("a", recovering, other_fatal_hosts or {})
    outages = outages._replace(later_fatal_hosts=options.pop("later_fatal_hosts", {}))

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


def given_fault(fault, results, moved=None, **fields):
    """Return a fault with a result for each design, and with any others by design and placement."""
    placed = {
        name: place_results({INITIAL: result, **(moved or {}).get(name, {})})
        for name, result in results.items()
    }
    return ComparedFault(fault, placed, **fields)


def compare_points(sweep, asked=(), words=None, decided=None):
    """Return the builder of a scorecard; a parameter without ``words`` keeps its name."""
    names = Names({name: (words or {}).get(name, name) for name in sweep.names})
    return ScorecardBuilder(sweep, names, asked, decided)


def scorecard_of(sweep, words=None):
    return compare_points(sweep, words=words).scorecard


def title_of_sweep(sweep, metrics=(), words=None):
    """Return the title of a figure of these metrics; without any, the scorecard's headline."""
    builder = compare_points(sweep, metrics, words)
    return builder.write_title(metrics) if metrics else builder.scorecard.headline


def read_row(scorecard, label):
    """Return the texts of the first row with a label, each after its mark."""
    row = next(row for row in scorecard.grid.rows if row.label == label)
    return [f"{cell.mark} {cell.text}".strip() for cell in row.cells]
