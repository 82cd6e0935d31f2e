"""Minimal profiles, and profiles that name a site which only some of the designs have."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.api.planning import StudyRequest, build_study


def design(name: str, third_site: str) -> sengu.Design:
    hosts = {"a": "east", "b": "west", "c": third_site}
    blocks = {"redis": ["a", "b"], "sentinel": ["a", "b", "c"], "applications": {"web": ["c"]}}
    return sengu.design({"hosts": hosts, **blocks}).named(name)


def profile(*sites: str) -> sengu.Profile:
    fault = {"fault": "down", "on": [*sites], "mtbf": "1y", "mttr": "2h"}
    return sengu.profile({"faults": {"site-loss": fault}})


def test_a_profile_needs_no_title_or_source() -> None:
    """If this fails, a first profile would be refused twice before it runs."""
    assert profile("east").spec.faults["site-loss"].source == "assumed"


def test_a_site_of_one_design_is_skipped_in_the_other() -> None:
    """If this fails, comparing two sites with three would need a dummy host; a typo would go
    unnoticed.
    """
    designs = [design("two", "west"), design("three", "north")]
    study = build_study(designs, profile("east", "north"), StudyRequest(years=1))
    assert [point.profile.faults["site-loss"].on for point in study.points] == [
        ("east",),
        ("east", "north"),
    ]
    with pytest.raises(sengu.SpecError, match="nroth"):
        build_study(designs, profile("east", "nroth"), StudyRequest(years=1))
