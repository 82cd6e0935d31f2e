"""The figure of a scorecard stays legible with many columns and long names."""

import pytest

from sengu.experiments.figures.picture import new_figure
from sengu.experiments.figures.scorecard import plot_scorecard
from sengu.experiments.figures.size import SIZES
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST
from tests.support.figure_texts import require_slide
from tests.support.given_sweeps import given_fault, given_sweep, scorecard_of

OUTCOMES = [
    FaultResult(trials=30, wait_s=36.0, other_wait_s=300.0, other_wait_share=0.4),
    FaultResult(trials=8, shares={Harm.TWO_MASTERS: 1.0}, ended_by_operator=(Harm.TWO_MASTERS,)),
    FaultResult(trials=30, wait_s=122.0, writes_lost=560.0),
    FaultResult(trials=8, shares={Harm.DOWN: 1.0}),
]


def build(names):
    steps = range(1, len(names) + 1)
    means = {
        DOWNTIME: [130 / step for step in steps],
        SPLIT_BRAIN_RISK: [0.07 * step for step in steps],
        WRITES_LOST: [26_000 * step for step in steps],
    }
    incidents = {name: OUTCOMES[index % len(OUTCOMES)] for index, name in enumerate(names)}
    faults = [lose_host("orders-db-01"), Fault("cut", "pair", ("amsterdam", "frankfurt"))]
    rows = [given_fault(fault, incidents) for fault in faults]
    return scorecard_of(given_sweep(names, means, compared=rows))


@pytest.mark.parametrize(
    ("count", "size"), [(2, "slide"), (6, "slide"), (12, "slide"), (4, "document")]
)
def test_no_value_is_dropped_or_overlaps(count, size):
    """A slide would need editing by hand."""
    scorecard = build([f"three sites, fenced replica {number}" for number in range(count)])
    figure, ax = new_figure(SIZES[size])
    plot_scorecard(scorecard, ax, grow=True)

    cells = [*row.cells for row in scorecard.grid.rows]
    labels = [column.label for column in scorecard.grid.columns]
    require_slide(figure, size, [*labels, *(cell.text for cell in cells)])


def test_a_split_brain_differs_from_an_outage_without_colour():
    """A printed slide would show the two as the same dark tile."""
    _, ax = new_figure()
    plot_scorecard(build(["a", "b", "c", "d"]), ax)
    dashed = [patch for patch in ax.patches if patch.get_linestyle() != "solid"]
    assert len(dashed) == 2
