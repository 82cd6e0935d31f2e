"""The parts of the review page: assumptions, differences between designs, and the plan."""

import re

import pytest

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.review.assumptions import (
    list_profile_entries,
    main_cause,
)
from sengu.experiments.commands.review.plan import plan_page
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.formatting import format_clock, format_elapsed
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.text.design_differences import list_differences, list_settings
from sengu.models.assembly.systems import SYSTEMS
from tests.support.paths import ROOT
from tests.support.site_designs import THREE_ROOMS, TWO_ROOMS


@pytest.mark.usefixtures("few_trials")
def test_the_page_names_the_rate_that_matters_most() -> None:
    """If this fails, a reader cannot tell which assumption to check first."""
    _, profile = load_profile("cloud-2026", [])
    design = parse_design("{hosts: [a], redis: {cache: [a]}, applications: {web: [a]}}").spec
    sources = [source for source in list_sources(design, profile) if source.cause == "host-crash"]
    year = estimate_year(design, profile, sources=sources)
    assert main_cause(year, profile) == "host-crash, with 100 % of the downtime."
    _, zones = load_profile("evidence-2026", [])
    texts = {entry.name: entry.text for entry in list_profile_entries(zones)}
    assert "once in 39 years, affecting 24 % of its hosts" in texts["zone-outage"]
    assert "also between its own hosts" in texts["zone-network"], "it is no partition of the site"
    *_, operators = list_profile_entries(profile)
    assert "fail over by hand in 32 min" in operators.text
    assert operators.provenance.status == "assumed"


def test_designs_that_look_the_same_list_their_differences() -> None:
    """If this fails, the reader would have to guess how two identical drawings differ, or read the
    YAML.
    """
    _, first = load_design("deck-redis", [])
    _, patient = load_design("deck-redis", ["sentinel.foo.down-after-milliseconds=60s"])
    assert list_differences(first, first) == []
    assert list_settings(first, patient) == ["down-after-milliseconds 60s"]


def test_a_caption_has_only_the_changes_of_its_design() -> None:
    """If this fails, a design that moves a host is captioned with another design's options."""
    first = sengu.design("sentinel-3-hosts")
    moved = first.set("hosts.a.site", "north").spec
    assert list_differences(first.spec, moved)[0] == "a at a new site (north)"
    two, three = TWO_ROOMS.spec, parse_design(THREE_ROOMS).spec
    assert list_differences(two, three)[:2] == [
        "pg3 in place of witness",
        "3 PostgreSQL in place of 2",
    ]
    moved = TWO_ROOMS.set("hosts.witness.site", "room-c").spec
    assert list_differences(two, moved) == ["witness at a new site (room-c)"]


def test_the_page_lists_the_same_omissions_as_the_model_cards() -> None:
    """If this fails, the page claims that something is not simulated although it is."""
    cards = ROOT / "docs" / "models"
    for system in SYSTEMS:
        omitted = (cards / f"{system.name}.md").read_text().partition("## Left out")[2].lower()
        listed, separator, _ = system.omits.partition(" are left out")
        for word in re.findall(r"[a-z0-9]{3,}", listed.lower()) if separator else ():
            assert word in ("and", "that") or word in omitted, (system.name, word)


@pytest.mark.parametrize(
    ("seconds", "clock", "elapsed"),
    [
        (0.0, "0:00:00", "0.0 s"),
        (4.25, "0:00:04.25", "4.2 s"),
        (59.9, "0:00:59.9", "1 min"),
        (725.0, "0:12:05", "12 min 5 s"),
        (3600.0, "1:00:00", "1 h"),
        (12_000.0, "3:20:00", "3 h 20 min"),
        (187_200.0, "52:00:00", "2 d 4 h"),
        (-20.0, "-0:00:20", "-20.0 s"),
    ],
)
def test_durations_are_formatted_for_readers(seconds: float, clock: str, elapsed: str) -> None:
    """If this fails, a time is off by a unit."""
    assert format_clock(seconds) == clock
    assert format_elapsed(seconds) == elapsed


@pytest.mark.parametrize("text", ["a.b", "a.b=1", "a.b=1,2,3", "=1,2", "a.b=,2"])
def test_a_sensitivity_needs_exactly_two_values(text: str) -> None:
    """If this fails, one or three values are accepted and their meaning is guessed."""
    with pytest.raises(ValueError, match=r"^sensitivity: "):
        plan_page("sentinel-2-hosts", "no-faults", StudyRequest(), varied=[text])
