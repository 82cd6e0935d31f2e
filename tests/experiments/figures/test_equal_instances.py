"""Identical application servers share one row and one box, so that the databases stay visible."""

from sengu.experiments.api.designs import parse_design
from sengu.experiments.figures.drawings.topology import build_topology
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.models.base.spec.host_ranges import compress_names, expand_range, format_host_range
from sengu.sim.clock import from_seconds

SHOP = parse_design(
    "{hosts: {fra: [app[01-10], db1], ber: [app[11-12], db[2-3]]}, postgresql: {orders: db[1-3]}, "
    "patroni: [orders], applications: {shop: app[01-12]}}",
    "shop",
).spec


def test_instances_with_the_same_history_share_one_row() -> None:
    """If this fails, twenty rows of one application would leave no room for the database that
    failed.
    """
    script = parse_script(SHOP, ("down db1 at 60s", "kill shop7@app07 at 61s"))
    _, timeline = record_timeline(TrialConfig(SHOP, script, from_seconds(180)))
    lanes = list(dict.fromkeys(timeline.intervals["lane"]))
    assert [lane for lane in lanes if lane.startswith("shop")] == [
        "shop on app[01-06,08-12]",
        "shop7@app07",
    ]
    assert {"postgresql@db1", "postgresql@db2", "patroni@db2"} <= {*lanes}


def test_identical_hosts_share_one_box() -> None:
    """If this fails, the drawing on the review page would be a wall of application servers."""
    topology = build_topology(SHOP)
    assert topology.sites == {"fra": ["app[01-10]", "db1"], "ber": ["app11", "app12", "db2", "db3"]}
    assert [program.text for program in topology.programs["app[01-10]"]] == ["shop (10 instances)"]


def test_host_ranges_round_trip() -> None:
    """If this fails, a design that sengu writes has different hosts than its source."""
    for names in (["a9", "a10", "a11"], ["a08", "a09", "a10", "b"], ["a98", "a99", "a100"], ["x"]):
        assert [*expand_range(short) for short in compress_names(names)] == names
    assert compress_names(["a08", "a09", "a10"]) == ["a[08-10]"]
    assert format_host_range(["shop10", "shop2", "shop1", "db"]) == "db, shop[1-2,10]"
