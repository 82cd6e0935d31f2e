"""A sweep finds the store that its setting touches, and shows that store's risk."""

from dataclasses import replace
from pathlib import Path

import pytest

import sengu
from sengu.experiments.estimate.swept_parts import find_swept_stores
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK
from tests.support.given_sweeps import given_sweep, scorecard_of

BASELINE = Path(__file__).parents[3] / "notebooks" / "baseline.yaml"


@pytest.mark.parametrize(
    ("path", "value", "stores"),
    [
        ("sentinel.cache.quorum", 3, ["cache"]),
        ("mysql.db.restart", "9s", ["db"]),
        ("mysqlfailover.monitor.pings", 9, ["db"]),
        ("consul.services.cache.check.interval", "9s", ["cache"]),
        ("applications.web.stores.db.read-timeout", "9s", ["db"]),
        ("consul.services.api.http-check.interval", "9s", []),
        ("hosts.db01.boot", "9s", []),
    ],
)
def test_a_setting_belongs_to_its_store(path, value, stores):
    """A setting would be judged by the figures of another store."""
    design = sengu.design(BASELINE)
    assert find_swept_stores([design.spec, design.set(path, value).spec]) == stores


@pytest.mark.parametrize("stores", [["cache"], ["cache", "db"]])
def test_the_risk_of_the_swept_store_stands_beside_the_total(stores):
    """Another store's risk would hide the effect, or the only store's would be shown twice."""
    own = SPLIT_BRAIN_RISK.of_store("cache")
    means = {DOWNTIME: [9, 9], SPLIT_BRAIN_RISK: [0.9, 0.9], own: [0.17, 0]}
    sweep = given_sweep(["x=1", "x=2"], means, stores=["cache"])
    summaries = [replace(each, stores=dict.fromkeys(stores)) for each in sweep.summaries]
    scorecard = scorecard_of(replace(sweep, summaries=summaries))

    own_row = ["Split-brain risk in cache"] if len(stores) > 1 else []
    assert [row.label for row in scorecard.grid.rows if "risk" in row.label] == own_row
    assert scorecard.notes == ["No clear difference: split-brain risk 90 %"]


def test_a_proxy_belongs_to_the_stores_of_its_sections():
    """A sweep of a design with HAProxy would fail, or blame a check on the other store."""
    design = sengu.parse_design("""
        hosts: [a, b, c, d]
        redis: {one: [a, b], two: [c, d]}
        haproxy:
          lb:
            hosts: [c]
            listen:
              one: {of: one, on-marked-down: shutdown-sessions}
              two: {of: two, on-marked-down: shutdown-sessions}
        applications: {web: [c]}
    """)
    for option, stores in [("listen.two.inter", ["two"]), ("timeout-connect", ["one", "two"])]:
        changed = design.set(f"haproxy.lb.{option}", "9s")
        assert find_swept_stores([design.spec, changed.spec]) == stores
