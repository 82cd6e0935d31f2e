"""Short designs: short forms, assumed defaults, and complete designs that stay unchanged."""

import contextlib
import json
import re
from functools import cache
from random import Random
from typing import Any, Final

import jsonschema  # type: ignore[import-untyped]
import pytest
from pydantic import ValidationError

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.spec.catalogue import find
from sengu.experiments.spec.completion import complete_document
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.json_schema import editor_schema
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.nodes import to_plain
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.assumed import NETWORK
from sengu.models.base.spec.host_ranges import compress_names, expand_range
from tests.support.random_designs import as_text, random_design

TEN_LINES = """\
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""

LONG_FORM = """\
title: web, shop in redis
hosts:
  a: {site: east, boot: 2min}
  b: {site: west, boot: 2min}
  c: {site: west, boot: 2min}
network: {within-site: 0.25ms, between-sites: 5ms}
redis: {shop: {master: a, replicas: [b], restart: 100ms}}
sentinel:
  shop: {quorum: 2, processes: {s1: a, s2: b, s3: c}, restart: 100ms}
applications:
  web:
    instances: {web1: a, web2: b}
    restart: 100ms
    stores:
      shop:
        resolver: sentinel
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 1s
"""

SHORT_DESIGNS = {
    "sentinel": TEN_LINES,
    "no names": "{hosts: [a, b, c], redis: [a, b], sentinel: {quorum: 2, processes: [a, b, c]}, "
    "haproxy: [a, b], keepalived: [a, b], applications: [a, c]}",
    "redis alone": "{hosts: [a, b], redis: {shop: [a, b]}, applications: {web: a}}",
    "mysqlfailover": "{hosts: {a: x, b: y, c: y}, mysql: {db: [a, b]}, mysqlfailover: {m: c}, "
    "applications: {web: [a, c]}}",
    "mysql by hand": "{hosts: [a, b], mysql: {db: {master: a, slaves: b}}, applications: {web: b}}",
    "patroni": "{hosts: [a, b, c], postgresql: {pg: [a, b, c]}, patroni: [pg], "
    "applications: {web: [a, b]}}",
    "patroni in consul": "{hosts: [a, b, c], postgresql: {pg: [a, b]}, patroni: {pg: }, "
    "consul: [a, b, c], applications: {web: c}}",
    "haproxy": "{hosts: [a, b, c], postgresql: {pg: [a, b, c]}, patroni: [pg], haproxy: "
    "{lb: [a, b]}, applications: {web: [a, b]}}",
    "keepalived": "{hosts: [a, b, c], redis: {r: [a, b]}, sentinel: {r: [a, b, c]}, haproxy: "
    "{lb: [a, b]}, keepalived: {vip: [a, b]}, applications: {web: [c]}}",
    "consul": "{hosts: [a, b, c], consul: [a, b, c], applications: "
    "{web: {instances: a, calls: [api]}, api: [b, c]}}",
    "hosts entries": "{hosts: [a, b, c], consul: [a, b, c], names: {}, applications: "
    "{web: {instances: a, calls: [api]}, api: [b, c]}}",
    "ranges": "{hosts: {app[01-20]: east, db[1-3]: west}, postgresql: {pg: [db[1,2], db3]}, "
    "patroni: [pg], applications: {web: {instances: {web[1-20]: app[01:20]}}}}",
    "two stores": "{hosts: [a, b, c], redis: {r: [a, b]}, sentinel: {r: [a, b, c]}, mysql: "
    "{db: [c, a]}, haproxy: {one: {hosts: a}, two: {hosts: b}}, applications: {web: [a, b]}}",
}


SEEDS: Final = pytest.mark.parametrize(
    "seeds", [range(40), pytest.param(range(40, 300), marks=pytest.mark.slow)], ids=len
)
"""Seeds of random designs: a few for the quick suite, and many for the slow one."""


def parse_short_design(text: str, *overrides: str) -> DesignSpec:
    return parse_spec(text, "d.yaml", DesignSpec, overrides)


def assumed(text: str) -> dict[str, Any]:
    """Return the assumed values of a design, by path."""
    assumptions = complete_document(parse_document(text, "d.yaml"), DesignSpec).assumptions
    return {".".join(assumption.path): assumption.value for assumption in assumptions}


@pytest.mark.parametrize("text", SHORT_DESIGNS.values(), ids=SHORT_DESIGNS)
def test_short_design_of_each_system_is_available(text: str) -> None:
    """If this fails, the assumed values would be inconsistent, or the design would be down without
    any fault.
    """
    design = parse_design(text).require_service()
    reloaded = parse_design(design.yaml)
    assert reloaded.spec == design.spec
    assert assumed(design.yaml) == {}


def test_short_design_equals_its_long_form() -> None:
    """If this fails, a short design would mean something other than its expansion."""
    assert parse_short_design(TEN_LINES) == parse_short_design(LONG_FORM)
    assert assumed(LONG_FORM) == {}


@pytest.mark.parametrize(
    ("short", "long"),
    [
        ("hosts: {a: east, b: west, c: west}", "hosts: [a: east, b: west, c: {site: west}]"),
        ("{master: a, replicas: [b]}", "[a, b]"),
        ("{master: a, replicas: [b]}", "{master: a, replicas: b}"),
        ("{processes: [a, b, c]}", "[c, b, a]"),
        ("{processes: [a, b, c]}", "{processes: {s1: a, s2: b, s3: c}, quorum: 2}"),
        ("{instances: [a, b], stores: [shop]}", "[a, b]"),
        ("{a: east, b: west, c: west}", "{east: a, west: [b, c]}"),
        ("{shop: {processes: [a, b, c]}}", "[a, b, c]"),
        ("{shop: {processes: [a, b, c]}}", "{processes: [a, b, c]}"),
        ("stores: [shop]", "stores: shop"),
        ("stores: [shop]", "stores: shop: {resolver: sentinel}"),
        ("stores: [shop]", "stores: {shop: sentinel}"),
        ("stores: [shop]", "stores: {shop: {write-rate: 50/s}}"),
        ("stores: [shop]", "stores: {shop: {write_rate: 50/s}}"),
    ],
)
def test_short_and_long_forms_mix(short: str, long: str) -> None:
    """If this fails, adding one option would require writing out all the others."""
    text = long.replace(
        "stores: shop: {resolver: sentinel}", "stores: {shop: {resolver: sentinel}}"
    )
    assert short in TEN_LINES
    assert parse_short_design(TEN_LINES.replace(short, text)) == parse_short_design(TEN_LINES)


@pytest.mark.parametrize("name", shipped("design"))
def test_nothing_is_assumed_for_shipped_designs(name: str) -> None:
    """If this fails, designs of earlier versions would change their meaning."""
    document = parse_document(find("design", name).text, name)
    completed = complete_document(document, DesignSpec)
    assert completed.assumptions == ()
    assert completed.document == document


@pytest.mark.filterwarnings("ignore::UserWarning")
@SEEDS
def test_nothing_is_assumed_for_complete_designs(seeds: range) -> None:
    """If this fails, a design cannot turn off an assumed value."""
    valid = 0
    for seed in seeds:
        design = random_design(Random(seed))
        text = as_text(design)
        try:
            expected = DesignSpec.model_validate_json(text, by_alias=True, by_name=False)
        except ValidationError:
            continue
        valid += 1
        assert assumed(text) == {}, text
        assert parse_short_design(text) == expected
    assert valid > len(seeds) / 3


@pytest.mark.filterwarnings("ignore::UserWarning")
@SEEDS
def test_any_part_may_be_left_out(seeds: range) -> None:
    """If this fails, an incomplete design would cause a traceback, or resolve to YAML that does not
    load.
    """
    # Only about one design in five loads, so a small sample could fall short by chance.
    seeds = range(4 * seeds.start, 4 * seeds.stop)
    loaded = 0
    for seed in seeds:
        random = Random(seed)
        design = random_design(random)
        _drop_keys(random, design)
        try:
            spec = parse_short_design(as_text(design))
        except SpecError as error:
            assert "d.yaml" in str(error)
            continue
        loaded += 1
        assert parse_short_design(resolved_yaml(spec)) == spec
    assert loaded > len(seeds) / 8


def _drop_keys(random: Random, block: dict[str, Any]) -> None:
    """Delete about one key in sixteen, at any depth."""
    for key in [*block]:
        if random.random() < 0.06:
            del block[key]
        elif isinstance(block[key], dict):
            _drop_keys(random, block[key])


@pytest.mark.filterwarnings("ignore::UserWarning")
@SEEDS
def test_any_value_is_accepted_or_rejected_cleanly(seeds: range) -> None:
    """An invalid value does not crash the derivation of defaults, which precedes validation."""
    for seed in seeds:
        random = Random(seed)
        design = random_design(random)
        _drop_keys(random, design)
        _corrupt(random, design)
        with contextlib.suppress(SpecError):
            parse_short_design(as_text(design))


def _corrupt(random: Random, block: dict[str, Any]) -> None:
    """Replace one value in ten, at any depth."""
    for key, value in block.items():
        if random.random() < 0.1:
            block[key] = random.choice([None, [], {}, 5, "x", ["h1"], [["h1"]], {"x": "h1"}, True])
        elif isinstance(value, dict):
            _corrupt(random, value)


def test_an_unnamed_block_is_not_read_as_a_table() -> None:
    """If this fails, the options of a store would be taken for the names of several."""
    text = "{hosts: [a, b], redis: {master: a, replicas: [b]}, applications: {web: a}}"
    assert parse_short_design(text).redis["redis"].replicas == ("b",)
    assert parse_short_design(
        text.replace("{master: a, replicas: [b]}", "[a, b]")
    ) == parse_short_design(text)


def test_key_order_does_not_matter() -> None:
    """If this fails, two descriptions of the same system would give different results."""
    reordered = "\n".join(reversed(TEN_LINES.splitlines())).replace("[a, b, c]", "[b, c, a]")
    first, second = parse_short_design(TEN_LINES), parse_short_design(reordered)
    assert first == second


@pytest.mark.parametrize(
    ("override", "path", "value"),
    [
        ("hosts.b.fsync=5ms", "hosts.b.fsync", "5ms"),
        ("hosts.b=east", "hosts.b.site", "east"),
        ("network.between-sites=20ms", "network.between-sites", "20ms"),
        (
            "applications.web.stores.shop.read-timeout=5s",
            "applications.web.stores.shop.read-timeout",
            "5s",
        ),
        ("redis.shop.restart=null", "redis.shop.restart", None),
        ("redis.shop.min_replicas_to_write=1", "redis.shop.min-replicas-to-write", 1),
        ("sentinel.shop.processes=[a, b]", "sentinel.shop.processes.s2", "b"),
        ("sentinel={}", "operator.promote-by-hand", ["shop"]),
    ],
)
def test_values_of_a_short_design_can_be_set(override: str, path: str, value: object) -> None:
    """If this fails, values that `sengu show` prints could not be overridden."""
    for text in (TEN_LINES, TEN_LINES.replace("{instances: [a, b], stores: [shop]}", "[a, b]")):
        node = parse_short_design(text, override).model_dump(mode="json", by_alias=True)
        for key in path.split("."):
            node = node[key]
        assert json.loads(json.dumps(node)) == value


def test_a_changed_value_changes_no_other_assumption() -> None:
    """If this fails, writing down the last assumed value removes every supervisor."""
    complete = LONG_FORM.replace(", restart: 100ms", "").replace("    restart: 100ms\n", "")
    lacking = complete.replace(", between-sites: 5ms", "")

    assert parse_short_design(complete) == parse_short_design(LONG_FORM)
    assert parse_short_design(lacking) == parse_short_design(LONG_FORM)
    assert parse_short_design(lacking, "network.between-sites=5ms") == parse_short_design(lacking)


@pytest.mark.parametrize("text", SHORT_DESIGNS.values(), ids=SHORT_DESIGNS)
def test_stating_an_assumed_value_changes_nothing(text: str) -> None:
    """If this fails, copying an assumed value into the file would change the design."""
    spec, completed = (
        parse_short_design(text),
        complete_document(parse_document(text, "d.yaml"), DesignSpec),
    )
    # A short design gives hosts and instances as lists of names.
    expanded = to_plain(completed.document)
    short = {**to_plain(parse_document(text, "d.yaml")), "title": expanded["title"]}
    for key in ("network", "etcd", "operator"):
        if key in expanded:
            short[key] = expanded[key]
    short["hosts"] = expanded["hosts"]
    assert parse_short_design(as_text(short)) == spec
    for application, block in expanded["applications"].items():
        shortened = dict(block, instances=[*block["instances"].values()])
        shortened.pop("restart", None)
        short["applications"] = {**expanded["applications"], application: shortened}
        assert parse_short_design(as_text(short)) == spec


def test_completing_a_design_keeps_the_assumed_restart() -> None:
    """If this fails, once `network` is stated, Consul would stay down after each crash."""
    text = """
title: shop
hosts: {a: {site: east, boot: 2min}}
redis: {shop: {master: a, restart: 30s}}
consul: {servers: [a]}
applications:
  web:
    instances: {web1: a}
    restart: 30s
    stores:
      shop: {resolver: hosts, write-rate: 50/s, connect-timeout: 1s, read-timeout: 1s,
             retry-interval: 1s}
"""
    complete = f"{text}network: {{within-site: {NETWORK['within-site']}}}\n"
    assert parse_short_design(complete) == parse_short_design(text)


def test_override_keeps_the_rest_of_an_assumed_block() -> None:
    """If this fails, overriding the alert delay would remove the assumed manual failover."""
    text = "{hosts: [a, b], redis: {shop: [a, b]}, applications: {web: a}}"
    operator = parse_short_design(text, "operator.alert-after=5min").operator
    assert operator is not None
    assert operator.promote_by_hand == ("shop",)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "title: x\nredis: {shop: {}}\n",
            "d.yaml:1:1: missing keys 'hosts' in design, 'applications' in design and 'master' in "
            "redis 'shop'; for example hosts: {a: east, b: west}, applications: {web: [a, b]}, "
            "master: a",
        ),
        ("hosts: [a, 5]\n", "d.yaml:1:12: expected a name, got 5; write it in quotes"),
        (
            f"```yaml\n{TEN_LINES}```\n",
            "d.yaml:1:1: a value cannot begin with `; write it in quotes, or remove the ``` "
            "Markdown fence",
        ),
        ("hosts: [a, a]\n", "d.yaml:1:12: 'a' is named twice"),
        (
            TEN_LINES.replace("a: east", "a: 3"),
            "d.yaml:1:12: 'site' in host 'a': expected a name, got 3; write it in quotes",
        ),
        (
            TEN_LINES.replace("[a, b, c]", "[a, b, d]"),
            "d.yaml:3:37: unknown host 'd'; the hosts are a, b, c",
        ),
    ],
)
def test_errors_point_at_the_original_text(text: str, message: str) -> None:
    """If this fails, the error would point at a position that is not in the file."""
    with pytest.raises(SpecError) as caught:
        parse_short_design(text)
    assert str(caught.value) == message


def test_a_design_can_be_loaded_from_a_dict() -> None:
    """If this fails, an analyst would have to write a file first, or would get line numbers for a
    dict.
    """
    hosts = {"a": "east", "b": "west", "c": "west"}
    whiteboard = {
        "hosts": hosts,
        "redis": {"shop": {"master": "a", "replicas": ("b",)}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": {"web": {"instances": ["a", "b"], "stores": ["shop"]}},
    }
    design = sengu.design(whiteboard, name="whiteboard")
    assert design.spec == parse_short_design(TEN_LINES)
    assert design.name == "whiteboard"
    assert "Assumed: boot 2min" in design._repr_html_()
    assert sengu.design(TEN_LINES).spec == design.spec
    with pytest.raises(SpecError) as caught:
        sengu.design({**whiteboard, "redis": {"shop": {"mastr": "a"}}})
    message = "design: unknown key 'mastr' in redis 'shop'; did you mean 'master'?"
    assert str(caught.value) == message


def test_assumed_values_are_marked_in_the_yaml() -> None:
    """If this fails, a reader would mistake an assumption for a stated value."""
    shown = parse_design(TEN_LINES).yaml.splitlines()
    assert "    boot: 2min # assumed" in shown
    assert "    quorum: 2 # assumed, the majority" in shown
    assert "    master: a" in shown
    assert "    down-after-milliseconds: 30s" in shown


@cache
def editor() -> jsonschema.Draft202012Validator:
    return jsonschema.Draft202012Validator(editor_schema(DesignSpec))


@pytest.mark.parametrize("text", SHORT_DESIGNS.values(), ids=SHORT_DESIGNS)
def test_editor_schema_accepts_short_designs(text: str) -> None:
    """If this fails, an editor would flag a valid design."""
    validator = editor()
    document = parse_document(text, "d.yaml")
    assert not [*validator.iter_errors(to_plain(document))]
    assert not [*validator.iter_errors(to_plain(complete_document(document, DesignSpec).document))]
    assert [*validator.iter_errors({**to_plain(document), "hosts": 5})]


def test_range_expands_to_its_names() -> None:
    """If this fails, twenty application servers would have to be listed one by one, in the file and
    by `show`.
    """
    short = parse_design(SHORT_DESIGNS["ranges"], "short")
    hosts = short.spec.hosts
    assert [*hosts] == [*(f"app{number:02}" for number in range(1, 21)), "db1", "db2", "db3"]
    assert (hosts["app20"].site, hosts["db1"].site) == ("east", "west")
    assert short.spec.postgresql["pg"].hosts == ("db1", "db2", "db3")
    assert short.spec.applications["web"].instances["web10"] == "app10"
    assert "  app[01-20]:\n    site: east\n" in short.yaml
    assert "web[1-20]: app[01-20]" in short.yaml
    assert parse_design(short.yaml, "short") == short
    slower = short.set("hosts.app[01-19].boot", "5min").spec.hosts
    assert slower["app19"].boot != slower["app20"].boot == hosts["app20"].boot


@pytest.mark.parametrize(
    ("hosts", "expected"),
    [
        ("app[20-01]: x", "2:3: 'app[20-01]': the range ends before it begins; write [01-20]"),
        ("app[1-3: x", "2:3: 'app[1-3': write a range as app[01-20] or app[1-3,7]"),
        ("app[01-100]: x", "2:3: 'app[01-100]': 01 and 100 must have the same length"),
        ("app[1-3]: [a, b]\n  app2: x", "3:3: duplicate name 'app2', first on line 2"),
        ("app[1-3]: x[1-2]", "2:13: 'x[1-2]' expands to 2 names, but its key expands to 3"),
        ("a[1-9999]: {also: [b[1-9]]}", "2:14: the ranges so far expand to more than 50,000"),
        ("a[1-999][1-999]: x", "2:3: 'a[1-999][1-999]' expands to 998,001 names"),
    ],
)
def test_invalid_range_is_rejected_with_its_line(hosts: str, expected: str) -> None:
    """If this fails, a typo in a range would create the wrong hosts, or exhaust memory."""
    with pytest.raises(SpecError, match=f"^{re.escape(f'd.yaml:{expected}')}"):
        parse_spec(f"hosts:\n  {hosts}\napplications: {{web: a}}\n", "d.yaml", DesignSpec)


def test_ip_addresses_round_trip_through_ranges() -> None:
    """If this fails, a design drafted from files with IP addresses would name hosts that do not
    exist.
    """
    addresses = [f"192.0.2.{number}" for number in range(9, 13)]
    assert compress_names(addresses) == ["192.0.2.[9-12]"]
    assert expand_range("192.0.2.[9-12]") == addresses


@pytest.mark.parametrize("version", ["5.7", "'5.7'"])
def test_the_assumed_monitor_supports_mysql_5_7(version: str) -> None:
    """If this fails, the spelling of a version decides whether the design is valid."""
    design = parse_design(
        f"hosts: [a, b, c]\nmysql: {{db: {{version: {version}, master: a, replicas: [b]}}}}\n"
        "mysqlfailover: {monitor: {host: c}}\napplications: {web: [c]}",
        "shop",
    )
    assert design.spec.mysqlfailover["monitor"].version == "1.6.5"
