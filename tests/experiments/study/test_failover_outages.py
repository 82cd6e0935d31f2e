"""A sweep tries the death of every master's host."""

import sengu

SHORT = {"years": 1, "horizon": "1min", "workers": 1}
TWO_STORES = {
    "hosts": ["a", "b", "c", "d", "e", "w"],
    "redis": {"cart": ["a", "b"], "shop": ["d", "e"]},
    "sentinel": {"cart": {"processes": ["a", "b", "c"]}, "shop": {"processes": ["d", "e", "c"]}},
    "applications": {"web": {"instances": ["w"], "stores": ["cart", "shop"]}},
}


def test_each_store_gets_its_warning_also_when_reopened(tmp_path):
    """The second store's fatal value would be named without a cost."""
    vary = {"sentinel.cart.quorum": [2, 3], "redis.shop.min-replicas-to-write": [0, 1]}
    sweep = sengu.sweep(TWO_STORES, "no-faults", vary, out=tmp_path / "study", **SHORT)

    assert sweep.conclusion.startswith(
        "With quorum=3, users are still down after 30 min when host a dies. "
        "With min-replicas-to-write=1, users are still down after 30 min when host d dies."
    )
    assert sengu.open_study(tmp_path / "study").conclusion == sweep.conclusion


def test_points_with_different_masters_are_tried():
    """A master beside the majority of its Sentinels would get no warning."""
    design = {
        "hosts": ["a", "b", "c", "w"],
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": {"s1": "b", "s2": "c", "s3": "c"}}},
        "applications": {"web": {"instances": ["w"], "stores": ["shop"]}},
    }
    sweep = sengu.sweep(design, "no-faults", {"redis.shop.master": ["a", "c"]}, **SHORT)

    assert sweep.conclusion == "With master=c, users are still down after 30 min when host c dies."
