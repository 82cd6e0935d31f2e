"""``run --years`` says that its intervals can lack rare overlapping faults."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu
from sengu.experiments.annual import estimator
from tests.experiments.annual.small_cases import fault, profile

NOTE = "can miss rare overlapping faults"
CARTS = {
    "hosts": ["a", "b", "web"],
    "redis": {"carts": {"master": "a", "replicas": ["b"], "appendonly": True}},
    "sentinel": {"carts": {"processes": ["web"] * 3, "down-after-milliseconds": "10s"}},
    "applications": {"site": {"instances": ["web"], "stores": {"carts": {"write-rate": "300/s"}}}},
}
CRASHES = profile(crash=fault("down", ["a", "b"], "200d", "20min"))


def words(result: object) -> str:
    return " ".join(str(result).split())


@pytest.mark.slow
def test_an_extended_study_quotes_its_far_larger_estimate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A narrow interval would hide that a stale replica, once promoted, loses most writes."""
    monkeypatch.setattr(estimator, "FULL", estimator.ROUGH)
    default = sengu.run(CARTS, CRASHES, out=tmp_path, workers=1)
    assert NOTE not in words(default)

    text = words(sengu.run(CARTS, CRASHES, years=110, out=tmp_path, workers=1))
    assert NOTE in text
    assert "it gave far more lost writes" in text
    assert "far more downtime" not in text


@pytest.mark.parametrize(("rates", "has_note"), [(CRASHES, True), ("no-faults", False)])
def test_the_note_needs_no_table(rates: object, has_note: bool) -> None:
    """Whole years would pass for the last word, or the note would mention faults without any."""
    text = words(sengu.run(CARTS, rates, years=2, workers=1))
    assert (NOTE in text) == has_note
    assert "far more" not in text
