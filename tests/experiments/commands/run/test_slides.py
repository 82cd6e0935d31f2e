"""The default slides of a Redis in two regions, from the design file to the title."""

import pytest

import sengu
from tests.support.figure_texts import read_texts, read_title

PROFILE = "two-regions"
BASKET = """
hosts: {paris: [kv1, shop1, ops], lyon: [kv2, shop2]}
redis: {basket: {master: kv1, replicas: [kv2]}}
sentinel: {basket: {processes: [kv1, kv2, ops], quorum: 2, down-after-milliseconds: 5s}}
consul:
  servers: [kv1, kv2, ops]
  services: {basket: {check: {interval: 10s}}}
applications:
  shop: {instances: [shop1, shop2], stores: {basket: consul}}
"""
QUORUM = "sentinel.basket.quorum"
WARNING = "can leave users down"

pytestmark = pytest.mark.slow


def test_three_designs_count_from_today() -> None:
    """A third site would be said to cut the downtime that it raises."""
    today = sengu.design(BASKET)
    designs = {
        "today": today,
        "third site": today.set("hosts.ops", "lille"),
        "quorum 3": today.set(QUORUM, 3),
    }
    results = sengu.run(designs, PROFILE, workers=1)
    comparison = results.compare()
    assert comparison.best is None
    assert "Better with “third site” instead of “today”: lost writes from" in comparison.conclusion

    for picture in (comparison.figure(), comparison.figure("pareto"), results.figure()):
        assert read_title(picture.figure).startswith("Prefer “third site”, in a trade-off: it cuts")
        assert any(
            "Cost: 1 more site; downtime from" in text for text in read_texts(picture.figure)
        )

    for kind in ("differences", "ccdf", "waterfall"):
        title = read_title(comparison.figure(kind).figure)
        assert ("quorum 3" in title) == (WARNING in title), title


@pytest.mark.parametrize(
    ("rates", "scope", "group"),
    [
        ({"profile.scale": [1, 10]}, "failure rate", "failure rates \N{MULTIPLICATION SIGN} 1"),
        (
            {"profile.faults.host-crash.mtbf": ["10y", "1y"]},
            "MTBF of host-crash",
            "host-crash MTBF 10y",
        ),
    ],
)
def test_a_quorum_with_a_rate_has_bars_and_says_that_the_choice_holds(rates, scope, group) -> None:
    """The other rate would have no values, or a quorum without failover would be best."""
    figure = sengu.sweep(BASKET, PROFILE, {QUORUM: [2, 3]} | rates, workers=1).figure().figure
    assert read_title(figure) == (
        f"Keep Sentinel quorum 2 at every swept {scope}, in a trade-off: "
        f"3 cuts lost writes, but {WARNING}"
    )
    assert f"{group} (current)" in read_texts(figure)
    assert [len(ax.patches) for ax in figure.axes] == [4, 4, 4, 4]
