"""What a fault costs a year is how often it comes times what it brings, and the sum is the year."""

import pytest

import sengu
from sengu import SpecError
from sengu.experiments.fmea import single_incidents

ALONE = {
    "hosts": ["db", "web"],
    "redis": {"shop": {"master": "db", "replicas": []}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
CRASHES = {
    "title": "The database dies ten times a year, and a switch hangs once",
    "faults": {
        "crash": {
            "fault": "down",
            "on": "redis-hosts",
            "every": "36.525d",
            "lasts": "1h",
            "source": "made up",
        },
        "switch": {
            "fault": "isolate",
            "on": ["db"],
            "every": "365.25d",
            "lasts": "2h",
            "source": "made up",
        },
    },
}


def test_the_cost_of_a_fault_is_what_one_would_reckon(monkeypatch: pytest.MonkeyPatch) -> None:
    """Somebody would mend the fault that comes most, and not the one that costs most."""
    monkeypatch.setattr(single_incidents, "PARTS", 2)
    found = sengu.faults(ALONE, profile=CRASHES, workers=1)
    crash, switch = found.found
    assert (crash.name, switch.name) == ("crash db", "switch db")
    # An hour each, and some seconds until the host has booted: 2 min of them.
    assert crash.mean_of("down_s") / 60 == pytest.approx(10 * 62, rel=0.02)
    assert switch.mean_of("down_s") / 60 == pytest.approx(120, rel=0.02)
    assert found.downtime.estimate == pytest.approx(740, rel=0.02)
    assert "crash db" in str(found)
    assert found.frame["times_per_year"].tolist() == pytest.approx([10, 1])
    assert sengu.improve(ALONE, CRASHES, workers=1).found.baseline.years == found.year.years


def test_what_belongs_to_trials_is_refused_beside_a_profile() -> None:
    """An option would be dropped without a word."""
    with pytest.raises(ValueError, match="cannot be combined"):
        sengu.faults(ALONE, profile=CRASHES, lasts="5min")  # type: ignore[call-overload]
    with pytest.raises(SpecError, match="there is no such profile"):
        sengu.faults(ALONE, profile="cloud-2062")


@pytest.mark.slow
def test_a_fault_meets_what_others_have_left() -> None:
    """The loss of the site to which the master has moved would cost nothing."""
    design = {
        "hosts": {"a": "east", "b": "west", "c": "west"},
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": {"site": {"instances": ["a"], "stores": ["shop"]}},
    }
    crash = {**CRASHES["faults"]["crash"], "on": ["a"], "every": "20d", "lasts": "10min"}
    lost = {**crash, "on": "sites", "every": "365.25d", "lasts": "2h"}
    profile = {"title": "Crashes, and a site is lost", "faults": {"crash": crash, "lost": lost}}
    found = {one.name: one for one in sengu.faults(design, profile=profile, workers=1).found}
    # Since the first crash, after 20 days on average, the master and the majority are in the west.
    assert found["lost west"].mean_of("down_s") / 60 == pytest.approx(120 * 0.945, rel=0.1)


def test_what_nobody_ends_lasts_until_the_year_is_over() -> None:
    """A database that stays dead would cost a moment."""
    alone = {**ALONE, "redis": {"shop": {"master": "db", "replicas": [], "restart": None}}}
    killed = {"fault": "kill", "on": "stores", "every": "365.25d", "source": "made up"}
    profile = {"title": "It is killed once a year", "faults": {"killed": killed}}
    found = sengu.faults(alone, profile=profile, workers=1)
    # The first time that it is killed, what is left of the year: 1/e of a year on average.
    assert found.downtime.estimate / 60 == pytest.approx(8766 * 0.368, rel=0.2)


SWITCHED = {
    "hosts": {"a": "lan", "b": "lan", "c": "lan"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "c"], "down-after-milliseconds": "5s"}},
    "applications": {"web": {"instances": ["b", "c"], "stores": ["shop"]}},
}


def _silent(lasts: str) -> dict[str, object]:
    often = {"law": "exponential", "mean": "30d"}
    silent = {"fault": "hang", "on": ["a", "b"], "every": often, "source": "made up"}
    return {"title": "Masters fall silent", "faults": {"silence": {**silent, "lasts": lasts}}}


@pytest.mark.slow
def test_every_command_tells_the_same_year(monkeypatch: pytest.MonkeyPatch) -> None:
    """People would get 0.52 needless failovers from one command, and 0.09 from another."""
    monkeypatch.setattr(single_incidents, "PARTS", 4)
    found = sengu.faults(SWITCHED, profile=_silent("20s"), workers=1)
    (years,) = sengu.run(SWITCHED, _silent("20s"), years=5, workers=1).summary().designs
    for number, told in {
        "failovers_needless_per_year": found.year.mean_of("needless_failovers"),
        "unserved_minutes_per_year": found.downtime.estimate,
    }.items():
        assert years.numbers[number].low < told < years.numbers[number].high


def test_a_failover_is_needed_if_the_master_stays_away() -> None:
    """Someone would choose a time-out so long that an hour passes without a master."""
    (years,) = sengu.run(SWITCHED, _silent("1h"), years=2, workers=1).summary().designs
    assert years.numbers["failovers_true_per_year"].estimate > 5
    assert years.numbers["failovers_needless_per_year"].estimate == 0
