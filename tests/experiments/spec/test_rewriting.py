"""An edit changes the lines of its own value, and their comments stay."""

from pathlib import PurePosixPath

import pytest

from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.experiments.spec.rewriting.editing import anchor_paths, apply_settings
from sengu.models.assembly.design.design import DesignSpec

HOSTS = """\
hosts:
  a: east   # rack 4
  # the witness
  b: west   # rack 9
  c: 2024-13-01
"""
STORES = """\

# Sessions
redis:
  shop:
    master: a      # primary
    replicas:
      - b          # standby
        # since March

# Failover
sentinel:
  shop:
    - a   # one
    - b   # two
    - c
"""
CLIENTS = """\
applications:
  # The storefront
  web:
    instances: [a]  # a second one is ordered
    stores:
      - shop   # sessions only
# end
"""
SHOP = HOSTS + STORES + CLIENTS
BY_SITE = "hosts:\n  east: [a]     # old room\n\n  west: [b, c]  # new room\n" + STORES + CLIENTS
ANCHORED = """\
hosts:
  a: &big  # the first
    site: east
    boot: 2min
  b: *big  # the second
  c: *big
"""
ANCHORED += STORES + CLIENTS
WRAPPED = """\
hosts: {a: east,   # rack 4
        b: west,   # rack 9
        c: west}
redis: { shop: { master: a, replicas: [ b ] } }
sentinel:
  shop: [
    a,   # one
    b,   # two
    c,
  ]
applications: {web: {instances: ['a'], stores: [shop]}}
"""
SLOW_BOOT = SHOP.replace(
    "  c: 2024-13-01\n",
    "  c:\n    site: x\n    boot:\n      distribution: lognormal\n"
    "      median: 1min  # measured\n      log-sd: 0.50\n",
)

CASES = {
    "a new key precedes the next heading": (
        SHOP,
        ["redis.shop.min-replicas-to-write=1"],
        {"March\n": "March\n    min-replicas-to-write: 1\n"},
    ),
    "so do a new host and a new item": (
        SHOP,
        ["hosts.d=north", "redis.shop.replicas=[b, d]"],
        {"13-01\n": "13-01\n  d: north\n", "March\n": "March\n      - d\n"},
    ),
    "a site may look like a date": (SHOP, ["hosts.b.site=2025-99-99"], {"west ": "2025-99-99 "}),
    "a name may look like a number": (SHOP, ["hosts.c.site='007'"], {"2024-13-01": "'007'"}),
    "a listed store gets an option": (
        SHOP,
        ["applications.web.stores.shop.read-timeout=2s"],
        {"- shop ": "shop: {read-timeout: 2s} "},
    ),
    "line breaks may be mixed": (
        SHOP.replace("stores:\n", "stores:\r\n"),
        ["applications.web.stores.shop.read-timeout=2s"],
        {"- shop ": "shop: {read-timeout: 2s} "},
    ),
    "only the entry with other names is replaced": (
        SHOP,
        ["applications.web.instances={web1: a, web-new: b}"],
        {"[a]": "{web1: a, web-new: b}"},
    ),
    "a list stays under its new key": (
        SHOP,
        ["sentinel.shop.quorum=3"],
        {"    - a ": "    processes:\n    - a ", "- c\n": "- c\n    quorum: 3\n"},
    ),
    "a host of a site's list gets an option": (
        BY_SITE,
        ["hosts.c.boot=5min"],
        {
            "east: [a]  ": "a: east ",
            "west: [b, c]  # new room\n": "b: west    # new room\n  c: {site: west, boot: 5min}\n",
        },
    ),
    "an alias is written out": (
        ANCHORED,
        ["hosts.b.boot=5min"],
        {"b: *big": "b: {site: east, boot: 5min}"},
    ),
    "an anchor moves to its first alias": (
        ANCHORED,
        ["hosts.a.boot=5min"],
        {"a: &big": "a:", "2min": "5min", "b: *big": "b: &big {site: east, boot: 2min}"},
    ),
    "brackets of several lines stay": (
        WRAPPED,
        ["redis.shop.min-replicas-to-write=1", "sentinel.shop.processes=[a, c]"],
        {"[ b ] }": "[ b ], min-replicas-to-write: 1 }", "    b,   # two\n": ""},
    ),
    "a flow list stays under its new key": (
        WRAPPED,
        ["sentinel.shop.quorum=3", "applications.web.instances=[b]"],
        {"shop: [\n": "shop: {processes: [\n", "  ]\n": "  ], quorum: 3}\n", "'a'": "'b'"},
    ),
    "other spellings stay": (SLOW_BOOT, ["hosts.c.boot.median=2min"], {"1min": "2min"}),
    "a text may end the file": (
        SHOP + "description: |\n  Ours",
        ["title=Shop"],
        {"# end\n": "title: Shop\n# end\n"},
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_only_the_edited_value_changes(case: str) -> None:
    """If this fails, ``show --short`` would move a comment, or rewrite a line without need."""
    text, settings, changes = CASES[case]
    expected = text
    for old, new in changes.items():
        assert expected.count(old) == 1
        expected = expected.replace(old, new)

    assert apply_settings(text, settings) == expected
    assert parse_spec(expected, "new", DesignSpec) == parse_spec(text, "old", DesignSpec, settings)


def test_an_edit_does_not_change_what_is_assumed() -> None:
    """If this fails, a file that gains or loses its only short form would be another design."""
    complete = resolved_yaml(parse_spec(WRAPPED, "short", DesignSpec))
    nearly = """\
hosts: {a: {site: x, boot: 1min}}
redis: {shop: {master: a}}
applications: {web: {instances: {web1: a}, stores: [shop]}}
"""
    for text, setting in (
        (complete, "hosts.d={site: north}"),
        (nearly, "applications.web.stores.shop.write-rate=1/s"),
    ):
        edited = apply_settings(text, [setting])
        intended = parse_spec(text, "old", DesignSpec, [setting])
        assert parse_spec(edited, "new", DesignSpec) == intended


def test_only_paths_become_absolute() -> None:
    """If this fails, the copy of a profile from another directory would lose its layout."""
    text = (
        "extends:  'base.yaml'  # ours\r\nfaults:\r\n  x: {mttr: {law: trace,\r\n    file: t.txt }}"
    )

    anchored = anchor_paths(text, PurePosixPath("/our rates"))

    assert anchored == text.replace("base", "/our rates/base").replace("t.txt", "/our rates/t.txt")
