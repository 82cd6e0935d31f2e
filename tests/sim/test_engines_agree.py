"""The three engines produce identical traces of whole designs under high fault rates."""

from dataclasses import replace

import pytest

from sengu.experiments.spec.catalogue import load_design
from sengu.experiments.spec.shipped import shipped
from tests.support.parameters import slow_unless
from tests.support.shipped_specs import profile_of
from tests.validation.consistency.engines import (
    compare_engines,
    first_difference,
    make_stressed_run,
    stress,
)

# These combine the systems of the other designs, and differ from each other in one detail.
WHOLE = ("deck-full", "deck-full-manual", "deck-full-quiet-admin", "deck-full-third-site")
# These differ from other designs only in the placement or number of hosts.
MOVED = ("deck-redis-never-moved", "sentinel-2-hosts", "patroni-3-sites")
STORMS = slow_unless(lambda design: design not in (*WHOLE, *MOVED), shipped("design"))


@pytest.mark.parametrize("design", STORMS)
def test_engines_agree_in_a_storm(design: str) -> None:
    """If this fails, a guard would read unobservable state, making every study wrong."""
    config = make_stressed_run(design, "cloud-2015", 0, factor=8000, horizon_s=1200.0)
    comparison = compare_engines(config)
    assert comparison.difference is None, comparison.difference
    assert comparison.faults > 3


@pytest.mark.slow
@pytest.mark.parametrize("design", ["deck-redis", "sentinel-3-hosts"])
def test_engines_agree_where_faults_seldom_overlap(design: str) -> None:
    """If this fails, the fast engine would skip a relevant tick during recovery from a single
    fault.
    """
    config = make_stressed_run(design, "cloud-2015", 7, factor=500, horizon_s=3600.0)
    comparison = compare_engines(config)
    assert comparison.difference is None, comparison.difference
    assert comparison.faults > 0


@pytest.mark.slow
def test_engines_agree_where_replicas_follow_replicas() -> None:
    """If this fails, the fast engine would skip relevant ticks in a chain of replicas after a
    failover.
    """
    sets = ["hosts.a03={site: east, boot: 2min}", "redis.foo.replicas=[a02, a03]"]
    _, design = load_design("deck-redis", sets)
    config = make_stressed_run("deck-redis", "cloud-2015", 3, factor=2000, horizon_s=1500.0)
    comparison = compare_engines(replace(config, design=design))
    assert comparison.difference is None, comparison.difference
    assert comparison.faults > 3


def test_stress_multiplies_rates_and_leaves_durations() -> None:
    """If this fails, the engine comparisons would run under other faults than they claim."""
    calm = profile_of("cloud-2015")
    stormy = stress(calm, 500)
    for cause, fault in calm.faults.items():
        accelerated = stormy.faults[cause].every
        if fault.every is None or accelerated is None:
            assert stormy.faults[cause] == fault
            continue
        assert accelerated.mean_s == pytest.approx(fault.every.mean_s / 500)
        assert stormy.faults[cause].lasts == fault.lasts
    with pytest.raises(ValueError, match="factor must be positive"):
        stress(calm, 0)


def test_a_difference_is_shown_with_context() -> None:
    """If this fails, a difference between engines would be missed, or reported at the
    wrong line.
    """
    same = [str(number) for number in range(20)]
    assert first_difference(same, same, "fast") is None
    shown = first_difference(same, [*same[:10], "other", *same[11:]], "fast")
    assert shown is not None
    assert shown.startswith("line 11 differs (20 naive, 20 fast)")
    assert "  both    9\n  naive   10" in shown
    assert "  fast    other" in shown
    assert first_difference(same, same[:-1], "fast") is not None
