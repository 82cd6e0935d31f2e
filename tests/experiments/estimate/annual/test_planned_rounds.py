"""The annual model treats a maintenance round as an incident that arrives by the calendar."""

import pytest

import sengu
from tests.experiments.estimate.annual.small_cases import ALONE, ONE_WAY, estimate, fault, profile

pytestmark = pytest.mark.usefixtures("few_trials")


def reboots(**options):
    return {"on": ["db"], "every": "100d", "lasts": "10min", **options}


def test_rounds_match_whole_years() -> None:
    """Rounds would arrive at random, so that some years had none and others eight."""
    rates = {"planned": {"patch": reboots()}}
    year = estimate(ALONE, rates)
    years_s = sengu.run(ALONE, rates, years=10, workers=1).tables.runs["total_downtime_s"]
    drawn_s = year.distribution.totals()
    assert not year.fallback
    assert year.mean_of("total_downtime_s") == pytest.approx(years_s.mean(), rel=0.01)
    assert drawn_s[:10] == pytest.approx(years_s.to_numpy(), rel=0.01)


def test_a_round_moves_the_master_on_its_date() -> None:
    """Faults would meet the moved master before the first window."""
    rates = profile(crash=fault("down", ["b"], "1y", "1h"))
    rates["planned"] = {"patch": reboots(on=["a"], every="2y", care="no")}
    # The master is on b, which cannot fail over, for the last eight years of ten.
    crash_s = estimate(ONE_WAY, rates).downtime_by_cause["crash"]
    assert crash_s == pytest.approx(0.8 * (3600 + 120), rel=0.02)


@pytest.mark.parametrize(("at", "reason"), [("5min", "maintenance windows overlap"), ("1h", "")])
def test_overlapping_windows_need_whole_years(at, reason) -> None:
    """Two simultaneous reboots would count as two outages."""
    rates = {"planned": {"first": reboots(), "second": reboots(on=["web"], every="300d", at=at)}}
    assert estimate(ALONE, rates).fallback == reason


@pytest.mark.parametrize(("counts", "missed"), [("yes", 36 / 120), ("no", 0)])
def test_a_stored_study_applies_exclusions_to_its_slo(counts, missed, tmp_path) -> None:
    """An SLO that excludes maintenance windows would be missed in each of them."""
    sengu.run(ALONE, {"planned": {"patch": reboots(counts=counts)}}, workers=1, out=tmp_path)
    results = sengu.open_study(tmp_path)
    (verdict,) = results.check_slo(0.9999)
    assert results.json()["points"][0]["method"] == "annual"
    assert verdict.months.share == pytest.approx(missed, abs=0.001)
    assert "Planned work (patch)" in verdict.text
