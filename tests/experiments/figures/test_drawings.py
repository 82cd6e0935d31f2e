"""Drawings of designs: nothing overlaps, and a scene shows what the simulation does."""

from itertools import combinations

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.api.scenes import draw_design, record_scenes
from sengu.experiments.figures.drawings.drawing import build_arrows, build_initial_scene
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.figures.drawings.layout import Box, fit_text
from sengu.experiments.figures.drawings.scene import Scene, pick_key_scenes
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.spec.catalogue import load_design
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds

SHOP = parse_design(
    "{hosts: {east: [a], west: [b, c]}, redis: {shop: [a, b]}, sentinel: {shop: [a, b, c]},"
    " applications: {web: [a, b]}}",
    "shop",
).spec


PROXIED = parse_design(
    "{hosts: [a, b, c, lb, web], postgresql: {pg: [a, b]}, patroni: [pg], etcd: [a, b, c],"
    " haproxy: [lb], applications: {shop: [web]}}",
    "proxied",
).spec


def play(fault: str, design: DesignSpec = SHOP) -> list[Scene]:
    script = parse_script(design, (f"{fault} at 10s for 3min",))
    return record_scenes(TrialConfig(design, script, from_seconds(400)))[1]


def overlap(first: Box, other: Box) -> bool:
    return (
        first.x < other.x + other.width
        and other.x < first.x + first.width
        and first.y < other.y + other.height
        and other.y < first.y + first.height
    )


@pytest.mark.parametrize("small", [False, True])
@pytest.mark.parametrize("name", shipped("design"))
def test_boxes_of_a_drawing_do_not_overlap(name: str, small: bool) -> None:
    """If this fails, a host overlaps another or lies outside its site."""
    _, design = load_design(name, [])
    layout = draw_design(design, small=small).layout
    assert set(layout.hosts) == set(design.hosts)
    for first, other in combinations(layout.hosts.values(), 2):
        assert not overlap(first, other)
    for first, other in combinations(layout.sites.values(), 2):
        assert not overlap(first, other)
    for host, box in layout.hosts.items():
        site = layout.sites[design.hosts[host].site]
        assert site.x <= box.x
        assert box.x + box.width <= site.x + site.width
        assert site.y < box.y
        assert box.y + box.height <= site.y + site.height
    for box in layout.sites.values():
        assert box.x >= 0
        assert box.x + box.width <= layout.width
        assert box.y + box.height <= layout.height
    for address, slot in layout.programs.items():
        box = layout.hosts[address.partition("@")[2]]
        assert box.x < slot.x and slot.x + slot.width < box.x + box.width
        assert box.y < slot.y and slot.y + slot.height < box.y + box.height
    assert not any(overlap(*pair) for pair in combinations(layout.programs.values(), 2))


def test_every_remote_monitor_is_drawn() -> None:
    """If this fails, the drawing does not show which hosts decide on a failover."""
    drawing = draw_design(load_design("deck-full-third-site", [])[1])
    titles = [arrow.title for arrow in build_arrows(drawing, build_initial_scene(drawing))]
    watched = {title.rpartition("@")[2] for title in titles if "@judge01 to" in title}
    assert watched == {"a01", "a02", "b01", "b02", "db01", "db02"}


def test_a_split_brain_shows_two_masters_and_the_broken_link() -> None:
    """If this fails, the link looks intact and the new master looks like a replica."""
    scenes = play("cut east-west")
    before, during, after = pick_key_scenes(scenes, 390)
    assert before.at_s < 0 and before.replication == {("redis@a", "redis@b")}
    assert during.masters == {"shop": ("redis@a", "redis@b")}
    assert during.broken_links == {("east", "west")}
    assert not during.replication and not during.hosts
    assert after.replication == {("redis@b", "redis@a")}
    assert any("2 of 3 Sentinels" in note for scene in scenes for note in scene.notes)
    picture = svg(draw_design(SHOP), during)
    assert picture.count('class="split-brain"') == 2
    assert "TWO MASTERS" in picture and "link east\N{EN DASH}west, partitioned" in picture


@pytest.mark.parametrize(
    ("fault", "hosts", "routes"),
    [
        ("down a", {"a": "down"}, set()),
        ("hang a", {"a": "hung"}, set()),
        ("isolate b", {"b": "partitioned"}, set()),
        ("cut b-c", {}, {("b", "c")}),
    ],
)
def test_each_kind_of_fault_looks_different(
    fault: str, hosts: dict[str, str], routes: set[tuple[str, str]]
) -> None:
    """If this fails, a partitioned host that still takes writes would look as if it were powered
    off.
    """
    scene = [scene for scene in play(fault) if scene.at_s < 60][-1]
    assert (scene.hosts, scene.broken_routes, scene.broken_links) == (hosts, routes, set())


@pytest.mark.parametrize("name", ["galera-haproxy", "innodb-cluster", "redis-cluster-3-hosts"])
def test_the_initial_drawing_matches_the_simulation(name: str) -> None:
    """If this fails, roles and arrows would jump when a fault starts to play."""
    _, design = load_design(name, [])
    first, rest = (
        play(f"down {next(iter(design.hosts))}", design)[0],
        build_initial_scene(draw_design(design)),
    )
    assert first.replication == rest.replication
    assert first.requests == rest.requests
    assert rest.processes.items() <= first.processes.items()


@pytest.mark.parametrize("small", [False, True])
def test_the_request_path_goes_through_the_proxy(small: bool) -> None:
    """If this fails, the only HAProxy is a single point of failure without any line to it."""
    drawing = draw_design(PROXIED, small=small)
    arrows = build_arrows(drawing, build_initial_scene(drawing))
    assert {arrow.title for arrow in arrows if arrow.kind == "requests"} == {
        "requests: shop1@web to haproxy@lb",
        "requests: haproxy@lb to postgresql@a",
    }


@pytest.mark.parametrize("small", [False, True])
def test_stores_are_named_and_a_third_site_covers_no_arrow(small: bool) -> None:
    """If this fails, roles belong to no store, or requests run behind the witness."""
    design = parse_design(
        "{hosts: {annex: [w], east: [a, web1], west: [b, web2]}, redis: {shop: [a, b]},"
        " mysql: {orders: [b, a]}, sentinel: {shop: [a, b, w]}, applications: {web: [web1, web2]}}",
        "annex",
    ).spec
    drawing = draw_design(design, small=small)
    picture, layout = svg(drawing, build_initial_scene(drawing)), drawing.layout
    assert picture.count(">Redis shop</text>") == picture.count(">MySQL orders</text>") == 2
    for address, slot in layout.programs.items():
        assert address.endswith("@w") or slot.y + slot.height < layout.sites["annex"].y


@pytest.mark.parametrize(("labels", "expected"), [
    (["frankfurt-main", "amsterdam-west"], ["frankfurt…", "amsterdam…"]),
    (["eu-central-1a", "eu-central-1b", "home"], ["…entral-1a", "…entral-1b", "home"]),
    (["eu-central-1a", "eu-central-1b", "us-central-1a"],
     ["e…ntral-1a", "e…ntral-1b", "u…ntral-1a"]),
    (["production-1-database-zone", "production-2-database-zone"], ["…1-databa…", "…2-databa…"]),
])  # fmt: skip
def test_shortened_labels_keep_what_distinguishes_them(labels, expected) -> None:
    """If this fails, a drawing gives several zones or hosts the same name."""
    assert [fit_text(label, 10, 1, among=labels) for label in labels] == expected


def test_a_small_drawing_distinguishes_its_zones() -> None:
    """If this fails, every zone of a review is called "eu-central-…"."""
    design = parse_design(
        "{hosts: {a: eu-central-1a, b: eu-central-1b}, redis: {shop: [a, b]},"
        " applications: {web: [a]}}"
    ).spec
    picture = svg(draw_design(design, small=True))
    assert "-1a</text>" in picture and "-1b</text>" in picture
