"""Tests of the validation that limits the cost of a single simulated year."""

from tests.validation.consistency.longest_years import Years, compare_with_median, count_events


def test_a_year_with_a_thousand_times_the_median_cost_is_reported() -> None:
    """Programs that retry for months would go undetected, and one year could take an hour."""
    events = count_events(Years("patroni-3-hosts", "clean-lab", range(3)), seed=0)
    assert len(set(events)) == 3
    assert compare_with_median("patroni-3-hosts", "clean-lab", events).holds
    endless = compare_with_median("sentinel-2-hosts", "cloud-2026", [*events, 1001 * max(events)])
    assert not endless.holds and "(number 3)" in endless.text
