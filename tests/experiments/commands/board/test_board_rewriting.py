"""Edits on the board are written back into the design's own text."""

import pytest

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.commands.board.edits import NEW_STORES, apply_edit
from sengu.experiments.commands.board.view import describe_design
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.rewriting.editing import apply_settings
from sengu.experiments.spec.shipped import shipped

TEXT = """\
# whiteboard, 23.12.
hosts:
  app[01-04]: fra   # the shop
  db1: fra
  db2: {site: ber, boot: 2min}   # an old machine
  w: office
redis: {sessions: [db1, db2]}
sentinel:
  sessions:
    quorum: 2  # of three
    processes: [db1, db2, w]
applications:
  shop: {instances: ['app[01-04]'], stores: [sessions]}
"""


def make_move_edit(*place: str | int, on: str, to: str) -> dict[str, object]:
    return {"program": list(place), "on": on, "to": to}


@pytest.mark.parametrize(
    ("edit", "old", "new"),
    [
        ({"host": "w", "site": "fra"}, "w: office", "w: fra"),
        ({"host": "db2", "site": "fra"}, "{site: ber, boot", "{site: fra, boot"),
        (
            make_move_edit("redis", "sessions", "replicas", 0, on="db2", to="w"),
            "[db1, db2]}",
            "[db1, w]}",
        ),
        (
            make_move_edit("redis", "sessions", "master", on="db1", to="db2"),
            "[db1, db2]}",
            "[db2, db1]}",
        ),
        ({"settings": ["sentinel.sessions.quorum=3"]}, "quorum: 2 ", "quorum: 3 "),
        ({"new": "db3", "site": "ber"}, "  w: office\n", "  w: office\n  db3: ber\n"),
        ({"add": ["redis", "sessions", "replicas"], "to": "w"}, "db2]}", "db2, w]}"),
        ({"remove": "w"}, "[db1, db2, w]", "[db1, db2]"),
    ],
    ids=str,
)
def test_an_edit_changes_one_place(edit: dict[str, object], old: str, new: str) -> None:
    """If this fails, an edit destroys the user's comments or formatting."""
    result = apply_edit(TEXT, edit)
    expected = TEXT.replace(old, new, 1)
    if edit == {"remove": "w"}:
        expected = expected.replace("  w: office\n", "")
    assert result == expected


def test_one_host_of_a_range_moves_alone() -> None:
    """If this fails, dragging one of twenty servers moves all of them, or loses the range."""
    result = apply_settings(TEXT, ["hosts.app03.site=ber"])
    assert {name: host.site for name, host in parse_design(result).spec.hosts.items()} == {
        **dict.fromkeys(("app01", "app02", "app04", "db1"), "fra"),
        **dict.fromkeys(("app03", "db2"), "ber"),
        "w": "office",
    }


BLOCKS = """\
---
hosts:
  web[1-6]: fra  # one image
  zeta: { site: ber }

  # the old ones
  alpha: fra
  mon: office
redis:
  cart: [zeta, alpha]
sentinel:
  cart:
    processes:
      - zeta
      - mon  # decides
      - alpha

applications:
  shop:
    instances: web[1-6]  # no state
    stores: [cart]
"""


@pytest.mark.parametrize(
    ("edit", "changes"),
    [
        (
            make_move_edit("sentinel", "cart", "processes", "s2", on="mon", to="web1"),
            {"- mon ": "- web1"},
        ),
        ({"keep": 4, "of": "web[1-6]"}, {"[1-6]": "[1-4]"}),
        ({"remove": "mon"}, {"  mon: office\n": "", "      - mon  # decides\n": ""}),
    ],
    ids=str,
)
def test_other_lines_stay_as_they_are(edit: dict[str, object], changes: dict[str, str]) -> None:
    """If this fails, the whole file is re-indented, or a block loses its comments."""
    expected = BLOCKS
    for old, new in changes.items():
        expected = expected.replace(old, new)
    assert apply_edit(BLOCKS, edit) == expected


@pytest.mark.parametrize(
    ("name", "place", "host"),
    [
        ("galera-haproxy", ("applications", "web", "instances", "web1"), "web1"),
        ("deck-names", ("consul", "servers", 0), "consul01"),
        ("keepalived-pair", ("keepalived", "shop-address", "priority", "lb1"), "lb1"),
    ],
)
def test_a_program_gets_a_host_of_its_own(name: str, place: tuple[str, ...], host: str) -> None:
    """If this fails, an instance named after its host is renamed, or a Consul server stays put."""
    edit = {"program": list(place), "on": host, "site": "office"}
    spec = parse_design(apply_edit(sengu.design(name).text, edit)).spec
    assert spec.hosts["host1"].site == "office"
    assert place[0] in {
        program.place[0] for program in spec.programs() if program.host == "host1" and program.text
    }


def test_a_lone_master_can_get_a_replica() -> None:
    """If this fails, a user with one server must know the YAML key for replicas."""
    text = "hosts: {a: x, b: y}\nredis: {jobs: {master: a}}\napplications: b\n"
    (place,) = (
        group["place"]
        for group in describe_design(parse_design(text))["groups"]
        if "a" in group["hosts"]
    )
    assert "{master: a, replicas: [b]}" in apply_edit(text, {"add": place, "to": "b"})


def test_a_short_form_is_expanded_when_necessary() -> None:
    """If this fails, the page would refuse a quorum for Sentinels that are only a list of hosts."""
    text = (
        "hosts: {a: x, b: y, c: z}\nredis: {s: [a, b]}\nsentinel: {s: [a, b, c]}\napplications: a\n"
    )
    result = apply_settings(text, ["sentinel.s.quorum=3"])
    assert parse_design(result).spec.sentinel["s"].quorum == 3


def test_an_impossible_edit_is_refused() -> None:
    """If this fails, an edit produces a design that cannot be simulated."""
    with pytest.raises(SpecError):
        parse_design(apply_settings(TEXT, ["redis.sessions.master=nowhere"]))
    with pytest.raises(ValueError, match="no longer in the design"):
        apply_edit(TEXT, {"remove": ["patroni", "orders"], "on": "db1"})


def test_references_follow_a_moved_server() -> None:
    """If this fails, a move is refused because another block still names the old host."""
    design = sengu.design("galera-haproxy")
    text = apply_edit(design.text, make_move_edit("galera", "db", "members", 2, on="c", to="web1"))
    assert "members: [a, b, web1]" in text
    assert "backup: [b, web1]" in text


def test_removing_a_master_promotes_its_replica() -> None:
    """If this fails, a master cannot be removed."""
    design = sengu.design("patroni-3-hosts")
    spec = parse_design(apply_edit(design.text, {"remove": "a"})).spec
    assert spec.postgresql["pg"].primary == "b"
    assert "a" not in spec.hosts


def test_an_assumed_program_can_be_moved() -> None:
    """If this fails, an assumed etcd member cannot be dragged until it is written out."""
    text = "hosts: {a: x, b: y, c: z, d: z}\npostgresql: {s: [a, b, c]}\npatroni: [s]\n"
    text += "applications: d\n"
    result = apply_edit(text, make_move_edit("etcd", "members", 2, on="c", to="d"))
    etcd = parse_design(result).spec.etcd
    assert etcd is not None
    assert etcd.members == ("a", "b", "d")


@pytest.mark.parametrize("name", shipped("design"))
def test_every_design_has_a_view(name: str) -> None:
    """If this fails, the page would stay empty, or offer nothing to do."""
    view = describe_design(sengu.design(name))
    assert "data-host" in view["drawing"]
    assert any(box["programs"] for box in view["boxes"].values())


def test_a_renamed_host_keeps_its_place_and_comment() -> None:
    """If this fails, the host would move to the end of the file and of its site, or its programs
    would still use the old name.
    """
    assert apply_edit(TEXT, {"rename": "db2", "to": "old"}) == TEXT.replace("db2", "old")


@pytest.mark.parametrize("kind", NEW_STORES)
@pytest.mark.parametrize("name", ["sentinel-3-hosts", "galera-haproxy"])
def test_a_new_data_store_is_used(name: str, kind: str) -> None:
    """*+ program* adds a data store that an application uses, so that its failures matter."""
    text = apply_edit(sengu.design(name).text, {"store": kind})
    (application,) = parse_design(text).require_service().spec.applications.values()
    assert [*application.stores][1:] == ["store1"]
