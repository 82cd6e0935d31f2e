"""One rule decides whether a difference matters, and every command words its answer."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.commands.board.year import describe_yearly_change
from sengu.experiments.fmea.annual_effect import BAD_YEAR, AnnualEffect
from sengu.experiments.study.analysis.materiality import judge_harm
from sengu.experiments.study.annual_study import estimate_year
from tests.support.single_faults import year_with


@pytest.mark.parametrize(
    ("before_s", "after_s", "judgement"),
    [(600, 500, "better"), (500, 600, "worse"), (60, 55, "small"), (600, 599, "unknown")],
)
def test_small_and_not_significant_are_distinct(before_s, after_s, judgement):
    """A real but small gain would be denied, or noise would be called a small gain."""
    assert judge_harm("down_s", year_with(down_s=before_s), year_with(down_s=after_s)) == judgement


def test_the_board_and_fixes_count_the_bad_year():
    """The board would say "Better" of a change that `compare` calls a trade-off."""
    faults = {
        "rare": {"fault": "down", "on": ["x"], "mtbf": "200y", "lasts": "2d"},
        "often": {"fault": "down", "on": ["y"], "mtbf": "2y", "lasts": "10min"},
    }
    profile = sengu.profile({"title": "Rare or often", "faults": faults}).spec
    design = (
        "{hosts: [x, y], redis: {db: {master: %s, appendonly: yes}}, applications: {web: [%s]}}"
    )
    x, y = (estimate_year(sengu.parse_design(design % (on, on)).spec, profile) for on in "xy")
    verdict = describe_yearly_change(y, x)
    assert verdict.startswith("Trade-off") and "more downtime in a bad year" in verdict
    assert BAD_YEAR in AnnualEffect(x, y).losses
    assert "downtime in a bad year rises from 0 s to " in AnnualEffect(x, y).text


@pytest.mark.parametrize(
    ("boot", "title"),
    [("10min", "to 10min raises downtime by 13 %"), ("3min", "Downtime by ")],
)
def test_a_sweep_does_not_deny_a_significant_effect(boot, title):
    """A plot would be titled "No significant effect" where `compare` finds one."""
    design = {"hosts": ["a"], "redis": {"db": ["a"]}, "applications": {"web": ["a"]}}
    power = {"fault": "down", "on": "hosts", "every": "30d", "lasts": "60min"}
    profile = {"title": "Power cuts", "faults": {"power": power}}
    sweep = sengu.sweep(design, profile, {"hosts.a.boot": ["2min", boot]}, years=40, workers=1)
    axes = sweep.figure(metric="downtime").figure.axes[0]
    assert title in " ".join(axes.get_title(loc="left").split())
    assert "no significant" not in str(sweep)
