"""A sweep tries the death of every host, and measures that of the swept store's master."""

import numpy as np
import pytest

import sengu
from sengu.experiments.estimate.failover_outages import FailoverOutages
from tests.support.figure_texts import read_headings

SHORT = {"years": 1, "horizon": "1min", "workers": 1}
TWO_STORES = {
    "hosts": ["a", "b", "c", "d", "e", "w"],
    "redis": {"cart": ["a", "b"], "shop": ["d", "e"]},
    "sentinel": {"cart": {"processes": ["a", "b", "c"]}, "shop": {"processes": ["d", "e", "c"]}},
    "applications": {"web": {"instances": ["w"], "stores": ["cart", "shop"]}},
}


def list_fatal(sweep, fault):
    """Return the columns in which users stay down after a fault."""
    cells = sweep.scorecard.frame.query("fault == @fault and placement == 'as designed'")
    return list(cells[cells["text"].isin(["down", "no failover"])]["column"])


def test_each_store_gets_its_warning_also_when_reopened(tmp_path):
    """The second store's fatal value would be named without a cost."""
    vary = {"sentinel.cart.quorum": [2, 3], "redis.shop.min-replicas-to-write": [0, 1]}
    sweep = sengu.sweep(TWO_STORES, "no-faults", vary, out=tmp_path / "study", **SHORT)

    assert list_fatal(sweep, "down a") == ["3 / 0", "3 / 1"]
    assert list_fatal(sweep, "down d") == ["2 / 1", "3 / 1"]
    assert sengu.open_study(tmp_path / "study").scorecard.json() == sweep.scorecard.json()


def test_points_with_different_masters_are_tried():
    """A master beside the majority of its Sentinels would get no warning."""
    design = {
        "hosts": ["a", "b", "c", "w"],
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": {"s1": "b", "s2": "c", "s3": "c"}}},
        "applications": {"web": {"instances": ["w"], "stores": ["shop"]}},
    }
    sweep = sengu.sweep(design, "no-faults", {"redis.shop.master": ["a", "c"]}, **SHORT)

    before, after = sweep.scorecard.grid.rows[0].cells
    assert (before.value, after.text, after.fault) == (
        pytest.approx(32, abs=3),
        "no failover",
        "down c",
    )


WITH_API = TWO_STORES | {
    "hosts-file": {"entries": {"api": ["d", "e"]}},
    "applications": {
        "web": {"instances": ["w"], "stores": ["cart", "shop"], "calls": ["api"]},
        "api": {"instances": ["d", "e"], "traffic": "internal"},
    },
}


def test_the_swept_store_is_measured_although_users_stay_down(tmp_path):
    """A timer of one store would be judged by the failover of the other."""
    vary = {"sentinel.shop.down-after-milliseconds": ["10s", "60s"]}
    sweep = sengu.sweep(WITH_API, "no-faults", vary, out=tmp_path / "study", **SHORT)

    frame = sweep.frame
    assert list(frame.columns[-4:-2]) == ["failover_host", "write_outage_s"]
    assert frame["failover_host"].tolist() == ["d", "d"]
    assert frame["failover_outage_s"].isna().all()
    assert frame["write_outage_s"].tolist() == pytest.approx([13, 63], abs=3)
    assert sengu.open_study(tmp_path / "study").frame.equals(frame)

    assert list_fatal(sweep, "down d") == ["10 s", "60 s"]
    (heading,) = read_headings(sweep.figure(metric="failover-outage").figure)
    assert heading.startswith("Write outage")


def test_a_store_that_never_fails_over_can_be_drawn():
    """A figure would be refused, or show the other store."""
    vary = {"sentinel.shop.down-after-milliseconds": ["10s", "60s"]}
    sweep = sengu.sweep(TWO_STORES, "no-faults", vary, settings=["sentinel.shop.quorum=3"], **SHORT)

    (ax,) = sweep.figure(metric="failover-outage").figure.axes
    assert [text.get_text() for text in ax.texts].count("> 30 min") == 2


def test_each_order_is_fatal_when_its_own_first_host_dies():
    """An order would seem to remove a single point of failure that it only moves."""
    vary = {"hosts-file.entries.api": [["d", "e"], ["e", "d"]]}
    sweep = sengu.sweep(WITH_API, "no-faults", vary, **SHORT)

    assert sweep.scorecard.headline.endswith("helps: each leaves a single point of failure")
    assert (list_fatal(sweep, "down d"), list_fatal(sweep, "down e")) == (["d, e"], ["e, d"])
    assert sweep.frame["api"].tolist() == ['["d", "e"]', '["e", "d"]']


def test_medians_of_unequal_samples_are_paired():
    """A sweep would fail if only one of its values needed more trials."""
    outages = FailoverOutages("a", {"slow": np.arange(100.0) + 50, "fast": np.arange(30.0)})
    difference = outages.subtract("slow", "fast")
    assert difference.estimate == 85 and difference.is_significant
