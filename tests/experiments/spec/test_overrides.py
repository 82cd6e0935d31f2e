"""`--set path=value`: its effect on a document, and its errors."""

import pytest

from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Counted, Distribution, Exponential, Lognormal, Ranged
from tests.support.example_design import Design

TEXT = """\
name: two
hosts:
  - name: a01
    site: east
  - {name: a02, weights: [[1], [2]]}
sentinels:
  foo: &foo {quorum: 2}
  bar: *foo
  db.example: {quorum: 1}
"""


def read(*overrides: str) -> Design:
    """Parse the example with overrides."""
    return parse_spec(TEXT, "d.yaml", Design, overrides)


def test_options_are_replaced_and_added() -> None:
    """If this fails, a study would run with the file's values and be labelled with the command
    line's.
    """
    design = read("sentinels.foo.quorum=3", "sentinels.foo.down-after-milliseconds=5s")
    assert design.sentinels["foo"].quorum == 3
    assert design.sentinels["foo"].down_after_milliseconds == 5 * NS_PER_S


def test_list_items_are_selected_by_index() -> None:
    """If this fails, the value would be set on the wrong host."""
    assert read("hosts.1.site=west").hosts[1].site == "west"
    assert read("hosts.1.weights.0.0=7").hosts[1].weights == ((7,), (2,))


def test_a_list_of_hosts_for_a_site_is_refused_at_the_override() -> None:
    """The error would blame a correct line of the file."""
    with pytest.raises(SpecError, match=r"^--set hosts\.north: .*--set hosts\.HOST=SITE"):
        load_design("sentinel-3-hosts", ["hosts.north=[spare]"])
    _, design = load_design("sentinel-3-hosts", ["hosts.spare=north"])
    assert design.hosts["spare"].site == "north"


def test_names_with_dots() -> None:
    """If this fails, hosts with domain names could not be addressed."""
    assert read("sentinels.db.example.quorum=3").sentinels["db.example"].quorum == 3


def test_shared_block_is_changed_in_one_place_only() -> None:
    """If this fails, an override of one Sentinel would change all that share its YAML anchor."""
    design = read("sentinels.foo.quorum=3")
    assert design.sentinels["bar"].quorum == 2


def test_option_group_that_the_file_leaves_out() -> None:
    """If this fails, an option whose whole group is at its defaults could not be set."""
    assert read("load.writes=3/s").load.writes == 3


def test_table_that_the_file_leaves_out() -> None:
    """If this fails, a first data store of another kind could not be added to a design."""
    _, design = load_design("sentinel-3-hosts", ["mysql.orders={master: a, slaves: [b]}"])
    assert design.mysql["orders"].master == "a"
    with pytest.raises(SpecError, match="no 'orders' under 'mysql'"):
        load_design("sentinel-3-hosts", ["mysql.orders.master=a"])


def test_later_overrides_win_and_see_earlier_ones() -> None:
    """If this fails, the order of overrides would be ignored, or an added entry would not
    be found.
    """
    design = read("sentinels.baz={quorum: 1}", "sentinels.baz.quorum=2", "sentinels.baz.quorum=3")
    assert design.sentinels["baz"].quorum == 3


_DAY_S = 86_400.0


@pytest.mark.parametrize(
    ("overrides", "law"),
    [
        (["zone-cut.every.mean=7d"], Exponential(7 * _DAY_S)),
        (["pause.every.mean=7d"], Exponential(7 * _DAY_S)),
        (["pause.every.events=7", "pause.every.years=7"], Counted.from_event_count(7, 7)),
        (
            ["pause.every.low=3d", "pause.every.high=9d", "pause.every.mean=7d"],
            Ranged(7 * _DAY_S, 3 * _DAY_S, 9 * _DAY_S),
        ),
        (["zone-cut.lasts.mean=10min"], Lognormal.from_mean_spread(600, 1.6)),
    ],
)
def test_override_drops_superseded_keys(overrides: list[str], law: Distribution) -> None:
    """If this fails, an overridden rate would be reported with the uncertainty of the count that it
    replaced.
    """
    _, profile = load_profile("evidence-2026", [f"faults.{override}" for override in overrides])
    cause, key, *_ = overrides[-1].partition("=")[0].split(".")
    assert getattr(profile.faults[cause], key) == law


@pytest.mark.parametrize(
    "overrides",
    [
        ["zone-cut.repaired-by=crew", "zone-cut.lasts=1min"],
        ["pause.every.mean=7d", "pause.every=9d"],
    ],
)
def test_conflicting_overrides_are_rejected(overrides: list[str]) -> None:
    """If this fails, the later one would silently win, while the study is labelled with the earlier
    one.
    """
    with pytest.raises(SpecError, match=r"conflicts with --set .*; remove one of them") as caught:
        load_profile("evidence-2026", [f"faults.{override}" for override in overrides])
    assert all(
        f"faults.{override.partition('=')[0]}" in str(caught.value) for override in overrides
    )


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("every: {mean: 7d,\nlaw: exponential, events: 2,\nyears: 462}", "(lines 5, 6 and 7)"),
        ("every: 7d\n, at-boot: 10%", "every or at-boot, not both (lines 5 and 6)"),
        ("every: {law: exponential, mean: 7d,\nmedian: 8d}", "got mean + median (lines 5 and 6)"),
    ],
)
def test_conflicting_keys_are_rejected_with_their_lines(keys: str, message: str) -> None:
    """If this fails, one of two values would silently win, or the error would not name
    both lines.
    """
    text = (
        f"title: t\nfaults:\n  crash: {{fault: hang, on: hosts, lasts: 1s, source: s,\n\n{keys}}}"
    )
    with pytest.raises(SpecError) as caught:
        parse_spec(text, "p.yaml", ProfileSpec)
    assert str(caught.value).endswith(message)


def test_values_are_yaml() -> None:
    """If this fails, `null`, lists and quoted text could not be given."""
    assert read("hosts.1.weights=[[3, 4]]").hosts[1].weights == ((3, 4),)
    assert read("hosts.0.disk=null").hosts[0].disk is None
    assert read("note='a=b: c'").note == "a=b: c"


@pytest.mark.parametrize(
    ("override", "expected"),
    [
        (
            "sentinels.fo.quorum=3",
            "sentinels.fo.quorum: no 'fo' under 'sentinels'; did you mean 'foo'?",
        ),
        (
            "sentinel.foo.quorum=3",
            "sentinel.foo.quorum: no 'sentinel' at the top level; did you mean 'sentinels'?",
        ),
        ("hosts.2.site=west", "hosts.2.site: no item 2 under 'hosts', which has 2 items"),
        ("hosts.-1.site=west", "hosts.-1.site: no '-1' under 'hosts'"),
        ("name.x=1", "name.x: no 'x' under 'name', which is a single value"),
        (
            "sentinels.foo.quorom=3",
            "sentinels.foo.quorom: unknown key 'quorom' in sentinel 'foo'; did you mean 'quorum'?",
        ),
        (
            "sentinels.foo.quorum=x",
            "sentinels.foo.quorum: 'quorum' in sentinel 'foo': expected a whole number, got 'x'",
        ),
        (
            "sentinels.foo.master=b",
            "sentinels.foo.master: sentinel 'foo' watches 'b', which is no host",
        ),
        (
            "sentinels.foo.failover-timeout=3",
            "sentinels.foo.failover-timeout: 'failover-timeout' in sentinel 'foo': expected a "
            "duration such as 30s, got 3; add a unit: 3s, 3ms or 3min",
        ),
        ("name", "name: expected path=value, such as sentinel.foo.quorum=2"),
        ("=3", ": expected path=value, such as sentinel.foo.quorum=2"),
        ("a..b=3", "a..b: expected path=value, such as sentinel.foo.quorum=2"),
        ("name=", "name: no value after '='; write null for no value, or '' for an empty string"),
        (
            "name=[1",
            "name: this [ is not closed before 1:3 (in the value '[1')",
        ),
        ("note=*foo", "note: alias '*foo' has no anchor '&foo' before it (in the value '*foo')"),
        (
            "note=!!python/name:os.system",
            "note: tag '!!python/name:os.system' is not allowed (in "
            "the value '!!python/name:os.system')",
        ),
    ],
)
def test_error_of_an_override(override: str, expected: str) -> None:
    """If this fails, a mistyped override would be ignored, or be blamed on a line of the file."""
    with pytest.raises(SpecError) as caught:
        read(override)
    assert str(caught.value) == f"--set {expected}"
    assert (caught.value.line, caught.value.column) == (0, 0)
