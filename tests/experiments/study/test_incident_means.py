"""Incident mode from Python: its means, their display, and errors."""

from __future__ import annotations

import pytest

import sengu
from tests.support.lone_design import LONE

CRASHES = "faults: {crash: {fault: down, on: hosts, mtbf: %s, mttr: {law: exponential, mean: 1h}}}"


def estimate_lone(mtbf: str, incidents: int) -> sengu.IncidentMeans:
    """Estimate the downtime of one server, whose repairs take an hour and whose boot takes 30 s."""
    design, profile = sengu.parse_design(LONE), sengu.parse_profile(CRASHES % mtbf)
    return sengu.incident_mode(design, profile, incidents=incidents, workers=1)


def test_the_mean_matches_the_exact_downtime() -> None:
    """If this fails, the mean would be wrong, or `incidents` would not set the sample size."""
    small, large = (estimate_lone("1y", incidents).rows[0] for incidents in (8, 200))
    assert 8 <= small["incidents"] < 200 <= large["incidents"] <= 400
    assert large["low"] < 60.5 < large["high"] and large["high"] < 1.15 * large["low"]
    assert large["standard_error"] < small["standard_error"]
    assert large["incidents"] >= large["seen"] >= large["effective"] > 30


def test_whole_years_replace_a_model_that_does_not_apply(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a design with overlapping faults would be refused, or not be labelled."""
    monkeypatch.setattr("sengu.experiments.annual.integration._MAX_LOAD", 0.0)
    means = estimate_lone("1y", 150)
    (row,) = means.rows
    assert "whole years, because faults overlap often" in means.notes[-1]
    assert row["low"] < 60.5 < row["high"]
    assert 100 < row["incidents"] < 200 and row["states"] == 0
    assert 3 < row["standard_error"] < 15


@pytest.mark.slow
def test_the_result_renders_and_converts_to_pandas() -> None:
    """If this fails, a mean would not match its label's unit, or a notebook could not display
    it.
    """
    means = sengu.incident_mode("deck-redis", "clean-lab", "pages", incidents=200)
    assert repr(means) == "<pages of deck-redis, one incident at a time>"
    frame = means.frame
    assert frame["metric"].tolist() == ["pages/year"] and frame["incidents"][0] >= 200
    assert frame["low"][0] < frame["estimate"][0] < frame["high"][0]
    assert means.studies[0].estimate.interval.estimate == frame["estimate"][0]
    assert "pages/year, under clean-lab, one incident at a time" in str(means)
    assert "<table>" in means._repr_html_() and "95 % CI" in means._repr_html_()


def test_invalid_arguments_are_reported() -> None:
    """If this fails, users would get a traceback from the middle of a simulation."""
    with pytest.raises(ValueError, match="got 'page'; did you mean 'pages'"):
        sengu.incident_mode("deck-redis", "clean-lab", "page")
    with pytest.raises(ValueError, match="incidents: must be"):
        sengu.incident_mode("deck-redis", "clean-lab", incidents=0)
    with pytest.raises(ValueError, match="no fault of the profile"):
        sengu.incident_mode("deck-redis", "no-faults")
    with pytest.raises(sengu.SpecError, match="did you mean"):
        sengu.incident_mode("deck-redys", "clean-lab")
