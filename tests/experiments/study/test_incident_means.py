"""Incident mode from Python: display, data frame and errors."""

from __future__ import annotations

import pytest

import sengu


@pytest.mark.slow
def test_the_result_renders_and_converts_to_pandas() -> None:
    """If this fails, a mean would not match its label's unit, or a notebook could not display
    it.
    """
    means = sengu.incident_mode("deck-redis", "clean-lab", "pages", incidents=1024)
    assert repr(means) == "<pages of deck-redis, one incident at a time>"
    frame = means.frame
    assert frame["metric"].tolist() == ["pages/year"] and frame["incidents"].tolist() == [1024]
    assert frame["low"][0] < frame["estimate"][0] < frame["high"][0]
    assert means.studies[0].estimate.interval.estimate == frame["estimate"][0]
    assert "pages/year, under clean-lab, one incident at a time" in str(means)
    assert "<table>" in means._repr_html_() and "jackknife" in means._repr_html_()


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
