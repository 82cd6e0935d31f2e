"""Tests of the validation that limits the cost of a single simulated year."""

from __future__ import annotations

from tests.validation.consistency.longest_years import Years, events_of, fact_of


def test_a_year_that_costs_a_thousand_others_is_found() -> None:
    """Programs that retry for months would go undetected, and one year could take an hour."""
    events = events_of(Years("patroni-3-hosts", "clean-lab", range(3)), seed=0)
    assert len(set(events)) == 3
    assert fact_of("patroni-3-hosts", "clean-lab", events).holds
    endless = fact_of("sentinel-2-hosts", "cloud-2026", [*events, 1001 * max(events)])
    assert not endless.holds and "(number 3)" in endless.text
