"""Named distributions in a sweep, their figure, and that of a profile."""

import re

import numpy as np
import pytest
from scipy import stats

import sengu
from sengu.experiments.cli import main
from sengu.experiments.figures.densities import BASE, draw_densities
from sengu.experiments.figures.picture import NotDrawable, new_figure
from sengu.sim.distributions import Exponential, Fixed, Weibull
from tests.experiments.estimate.annual.small_cases import ALONE, fault, profile
from tests.support.figure_texts import (
    read_headings,
    read_texts,
    read_title,
    require_readable,
    require_slide,
)

MTBF = "profile.faults.crash.mtbf"
CRASHES = profile(crash=fault("down", ["db"], "90d", "20min"))
LAWS = {
    "early failures": {"distribution": "weibull", "shape": 0.6, "mean": "90d"},
    "random": stats.expon(scale=90 * 86_400),
    "wear-out": {"distribution": "weibull", "shape": 3, "mean": "90d"},
}


@pytest.fixture(scope="module")
def sweep(tmp_path_factory):
    out = tmp_path_factory.mktemp("laws") / "study"
    return sengu.sweep(ALONE, CRASHES, {MTBF: LAWS}, workers=1, out=out), out


def test_a_dict_names_the_values_everywhere(sweep):
    """A data frame would hold JSON, and the printed name would raise KeyError."""
    new, directory = sweep
    for results in (new, sengu.open_study(directory)):
        assert list(results.frame["crash.mtbf"]) == list(results.frame["design"]) == list(LAWS)
        assert list(results.downtime) == list(LAWS)
        assert "random (current)" in " ".join(read_texts(results.figure().figure))
        assert "weibull" not in str(results)

    early, random, wear_out = new.frame["downtime_min_p95"]
    assert early > random > wear_out


def test_named_values_combine_with_others():
    """Two points would have one name, or a name would reach the design as its value."""
    vary = {"hosts.db.boot": {"fast": "1min", "slow": "9min"}, MTBF: ["30d", "90d"]}
    results = sengu.sweep(ALONE, CRASHES, vary, workers=1)
    assert list(results.frame["boot"]) == ["fast", "fast", "slow", "slow"]
    fast, slow = (results.downtime[f"boot={boot}, crash.mtbf=90d"] for boot in ("fast", "slow"))
    assert slow.estimate / fast.estimate == pytest.approx(29 / 21, rel=0.02)


@pytest.mark.parametrize("named", [{}, {"": "1y", "a": "2y"}, {"a ": "1y", "a": "2y"}])
def test_each_value_needs_a_name_of_its_own(named):
    """Two rows could not be told apart."""
    with pytest.raises(ValueError, match="a name of its own"):
        sengu.sweep(ALONE, CRASHES, {MTBF: named}, workers=1)


def test_the_default_figure_has_each_distribution_beside_its_years(sweep, tmp_path):
    """A slide would show three equal means, and not the bad years that differ."""
    results, directory = sweep
    figure = results.figure().figure
    assert read_headings(figure) == ["Time to next crash", "Downtime in a year"]
    assert {"early failures Weibull, shape 0.6", "mean 90 days"} <= set(read_texts(figure))

    ranges = {line.get_gid(): line.get_xdata() for line in figure.axes[1].lines}
    assert [ranges[name][1] for name in LAWS] == list(results.frame["downtime_min_p95"])
    assert main(["plot", "distributions", str(directory), "--out", str(tmp_path / "a.svg")]) == 0


def test_a_sweep_of_the_shape_has_the_same_figure():
    """The shapes would be drawn as a flat curve."""
    figure = sengu.sweep(ALONE, CRASHES, {f"{MTBF}.shape": [0.6, 3]}, workers=1).figure().figure
    assert {"early failures Weibull, shape 0.6", "wear-out Weibull, shape 3"} <= {
        *read_texts(figure)
    }
    require_readable(figure)


@pytest.mark.parametrize(
    ("distribution", "mode_s"),
    [(Exponential(100.0), 0.0), (Fixed(100.0), 100.0), (Weibull(3.0, 100.0), None)],
)
def test_a_shape_peaks_at_the_mode(distribution, mode_s):
    """A shape would be drawn upside down, or at another scale than its axis."""
    if mode_s is None:
        mode_s = distribution.quantile(1 - np.exp(-2 / 3))
    _, ax = new_figure()
    draw_densities(ax, {0: distribution})
    vertices = ax.collections[0].get_paths()[0].vertices
    assert vertices[vertices[:, 1].argmin(), 0] == pytest.approx(mode_s, abs=2)
    assert -BASE - 1e-9 <= vertices[:, 1].min() < 0


@pytest.mark.parametrize("size", ["slide", "document"])
@pytest.mark.parametrize("name", ["two-regions", "cloud-2015"])
def test_a_profile_is_drawn_for_a_slide(name, size):
    """The faults of a built-in profile would overlap, or lack their names."""
    require_slide(sengu.profile(name).figure(size=size).figure, size, ["host-crash"])


def test_a_profile_is_drawn_at_its_scale():
    """The figure would show other rates than those that are simulated."""
    require_slide(
        sengu.profile(CRASHES).set("scale", 3).figure().figure, values=["30 days", "20 min"]
    )
    with pytest.raises(NotDrawable, match="no faults"):
        sengu.profile("no-faults").figure()


def _read_bold_values(figure):
    texts = figure.axes[-1].texts
    return [text.get_text() for text in texts if text.get_fontweight() == "bold"]


def test_the_bad_years_are_bold_if_the_title_quotes_them(sweep):
    """The eye would go to other numbers than those of the title."""
    results, _ = sweep
    figure = results.figure().figure
    bold = [value.split()[0] for value in _read_bold_values(figure)]

    assert "bad year" in read_title(figure)
    assert len(bold) == 3 and set(re.findall(r"\d+", read_title(figure))) <= set(bold)
    assert not [line for line in figure.axes[-1].lines if line.get_gid() == "tail"]


@pytest.mark.parametrize("size", ["slide", "document"])
def test_rare_years_that_put_the_mean_above_the_bad_year_are_shown(size):
    """A bad year would be far below the mean, and nothing would say why."""
    rare = profile(crash=fault("down", ["db"], "40y", "10h"))
    lengths = {"short": "10h", "long": {"distribution": "uniform", "low": "19h", "high": "21h"}}
    results = sengu.sweep(ALONE, rare, {"profile.faults.crash.lasts": lengths}, workers=1)
    figure = results.figure("distributions", size=size).figure

    # One year in 40 has a crash, so the bad year has none, and 1 in 50 has 10 h and a boot.
    assert "1 year in 50: 602 min" in read_texts(figure)
    assert _read_bold_values(figure) == ["mean 15 min", "mean 30 min"]
    assert "15 to 30 min" in read_title(figure)
    require_readable(figure, size)
