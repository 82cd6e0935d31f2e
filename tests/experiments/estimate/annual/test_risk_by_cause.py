"""Each cause's part of the split-brain risk, against the closed form of competing risks."""

from math import exp

import numpy as np
import pytest

from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import EPISODE, SPLIT, harm_names
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.table import CellSample, IncidentTable, OverlapSample

WIDTH = len(harm_names(()))


def estimate_year(**faults):
    """Each fault is its rate a year, and the split brains of its equally likely incidents."""
    sources = []
    cells = []
    for number, (cause, (per_year, episodes_s)) in enumerate(faults.items()):
        size = len(episodes_s)
        harms = np.zeros((size, WIDTH))
        harms[:, EPISODE] = harms[:, SPLIT] = episodes_s
        sources.append(IncidentSource(cause, "a", per_year))
        cell = CellSample(
            state=0,
            source=number,
            key=(cause,),
            indices=np.arange(size),
            ratios=np.ones(size),
            harms=harms,
            targets=np.zeros(size, np.int64),
            hidden_harms=np.zeros((2, WIDTH)),
            hidden_counts=np.zeros(2),
        )
        cells.append(cell)

    table = IncidentTable(
        stores=(),
        masters=((),),
        representatives=tuple(range(len(faults))),
        cells=tuple(cells),
        overlaps=OverlapSample.of([], [], [], WIDTH),
        size=sum(cell.size for cell in cells),
    )
    years = DrawnYears(AnnualModel(table, sources), seed=0)
    return YearlyTotal((), sample_size=table.size, distribution=years)


@pytest.fixture(scope="module")
def year():
    """Cuts cause 60 times the minutes of crashes, but a third of their long episodes."""
    return estimate_year(cut=(0.2, [0, 36_000] * 8), crash=(1.2, [10, 10, 10, 170] * 4))


def test_a_part_is_the_probability_that_its_cause_comes_first(year) -> None:
    """The causes of the risk would be ranked by their minutes, or would not add up to it."""
    risk = 1 - exp(-(0.1 + 0.3))
    parts = year.risk_by_cause()
    assert list(parts) == ["crash", "cut"]
    assert parts["crash"].estimate == pytest.approx(0.75 * risk, rel=0.02)
    assert parts["cut"].estimate == pytest.approx(0.25 * risk, rel=0.02)
    assert parts["cut"].low < 0.25 * risk < parts["cut"].high
    assert sum(part.estimate for part in parts.values()) == pytest.approx(year.risk().estimate)


def test_only_episodes_over_the_threshold_count(year) -> None:
    """A study with its own threshold would get the causes of the default one."""
    assert list(year.risk_by_cause(600)) == ["cut"]
    assert year.risk_by_cause(600)["cut"].estimate == pytest.approx(1 - exp(-0.1), rel=0.02)
    assert year.risk_by_cause(40_000) == {}
