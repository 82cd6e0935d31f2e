"""The default slides of a Redis in two regions, from the design file to the title."""

import pytest

import sengu
from tests.support.figure_texts import read_footnote, read_texts, read_title, require_slide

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

pytestmark = pytest.mark.slow


def test_three_designs_count_from_today() -> None:
    """A third site would be said to cut the downtime that it raises."""
    today = sengu.design(BASKET)
    designs = {
        "today": today,
        "third site": today.set("hosts.ops", "lille"),
        "quorum 3": today.set(QUORUM, 3),
    }
    # A third site is a trade-off only where links fail one at a time.
    single_links = ["profile.faults.zone-cut.whole-site=0"]
    results = sengu.run(designs, PROFILE, settings=single_links, workers=1)
    comparison = results.compare()
    assert comparison.best is None
    for picture in (comparison.figure(), comparison.figure("nines"), results.figure()):
        title = read_title(picture.figure)
        assert title.startswith("Choose “third site”: ") and title.endswith("but downtime rises")
    assert "1 more site" in read_texts(comparison.figure().figure)

    for kind in ("differences", "ccdf", "waterfall"):
        figure = comparison.figure(kind).figure
        title = read_title(figure)
        assert ("quorum 3" in title) == ("quorum 3†" in title), title
        assert read_footnote(figure).startswith("† Users stay down")


@pytest.mark.parametrize(
    ("rates", "group"),
    [
        ({"profile.scale": [1, 10]}, "failure rates \N{MULTIPLICATION SIGN} 10"),
        ({"profile.faults.host-crash.mtbf": ["10y", "1y"]}, "host-crash MTBF 1 y"),
    ],
)
def test_a_quorum_with_a_rate_has_annual_rows_for_each_rate(rates, group) -> None:
    """The other rate would have no values, or a quorum without failover would be best."""
    figure = sengu.sweep(BASKET, PROFILE, {QUORUM: [2, 3]} | rates, workers=1).figure().figure
    title = read_title(figure)
    assert title.startswith("Keep the quorum at 2: with 3, ")
    require_slide(
        figure, values=[f"An average year with {group}", "Downtime", "Downtime", "no failover"]
    )
