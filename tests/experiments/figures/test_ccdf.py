"""The distribution of yearly downtime: its axis and its title."""

import numpy as np
import pytest
from matplotlib.figure import Figure

from sengu.experiments.figures.ccdf import DowntimeSample, plot_exceedance
from sengu.experiments.figures.picture import new_figure
from tests.support.figure_texts import read_texts, read_title, require_readable


def test_tiny_values_and_differences_are_not_shown() -> None:
    """If this fails, the axis spans twenty decades, or the title contrasts equal figures."""
    minutes = np.array([0.0, 1e-19, 1e-6, *[16.0] * 60, 9000.0])
    sample = DowntimeSample({"a": minutes, "b": 1.001 * minutes}, "year", 525_960.0)
    figure = Figure()
    assert plot_exceedance(sample, figure.add_subplot()).get_xlim()[0] > 0.01
    assert read_title(figure) == "1 year in 20 has more than 16 min of downtime"


def test_a_tie_in_bad_years_is_titled_with_the_medians() -> None:
    """If this fails, the title quotes the one point at which two curves cross."""
    steady = np.linspace(80.0, 120.0, 101)
    erratic = np.linspace(0.0, 124.0, 101)
    figure = Figure()
    ax = figure.add_subplot()
    plot_exceedance(DowntimeSample({"a": steady, "b": erratic}, "year", 525_960.0), ax)
    assert read_title(figure) == "Downtime in the median year ranges from 62 to 100 min"


@pytest.mark.parametrize(("factor", "scale"), [(90, "linear"), (110, "log")])
def test_the_axes_are_linear_unless_the_years_span_a_factor_of_a_hundred(factor, scale) -> None:
    """If this fails, half of the width shows nothing, or a marker has no label."""
    minutes = np.array([0.01] + [5.0] * 899 + [5.0 * factor] * 100)
    figure, ax = new_figure()
    plot_exceedance(DowntimeSample({"a": minutes}, "year", 525_960.0), ax)
    require_readable(figure)
    assert ax.get_xscale() == ax.get_yscale() == scale

    markers = [line for line in ax.lines if line.get_marker() != "None"]
    labels = [text for text in read_texts(figure) if text.startswith(("median:", "p95:", "p99:"))]
    assert len(markers) == len(labels) == 3
