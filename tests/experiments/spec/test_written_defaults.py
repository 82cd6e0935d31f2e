"""Writing a default explicitly changes nothing, and no default adds a program that is not used."""

import pathlib
import shutil
from collections.abc import Iterator
from copy import deepcopy
from typing import Any

import pytest
from ruamel.yaml import YAML

import sengu
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import read_spec
from sengu.experiments.spec.nodes import to_node, to_plain
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.experiments.spec.yaml_document import parse_document
from sengu.experiments.study.serialization import from_json, to_json
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.shapes import child_shape, is_table, known_keys, spec_classes
from tests.support.short_trials import downtime_s, parse_design, run_faults

Path = tuple[str, ...]

HOSTS = "hosts: {east: [a, b, web], west: [c]}\n"
WEB = "applications: {web: [web]}\n"
CALLER = """
hosts: [c1, c2, c3, web, api1, api2]
consul: {servers: [c1, c2, c3], dns-config: {service-ttl: 60s}}
applications: {front: {instances: [web], calls: %s}, api: [api1, api2]}
"""
DNS_CALLER = CALLER % "{api: consul}"
SYSTEMS = {
    "sentinel": "redis: {kv: {master: a, replicas: [b], version: '3.2'}}\nsentinel: [a, b, c]\n",
    "cluster": "redis-cluster: {kv: {shards: [[a, b], [b, c], [c, a]]}}\n",
    "manual": "postgresql: [a, b]\n",
    "mysqlfailover": "mysql: [a, b]\nmysqlfailover: {monitor: c}\nconsul: [a, b, c]\n",
    "orchestrator": "mysql: {db: [a, b]}\norchestrator: {db: [c]}\nproxysql: {db: [web]}\n",
    "group": "group-replication: {db: [a, b, c]}\nmysql-router: {db: [web]}\n",
    "galera": "galera: [a, b, c]\nhaproxy: {lb: [a, b]}\nkeepalived: {vip: [a, b]}\n",
    "patroni": "postgresql: {db: [a, b]}\npatroni: {db: {}}\nvip-manager: {vip: [a, b]}\n",
    "operator": "postgresql: {db: [a, b]}\ncloudnative-pg: {db: {}}\nkubernetes: [a, b, c]\n",
    "address": "mysql: [a, b]\naddress: {vip: {hosts: [a, b]}}\n",
}
DESIGNS = {
    **{name: HOSTS + blocks + WEB for name, blocks in SYSTEMS.items()},
    "hosts-file": HOSTS + "applications: {web: {instances: [web], calls: api}, api: [a, b]}",
    "dnsmasq": DNS_CALLER + "names: {hosts: [web]}",
    "implied-dns": CALLER % "[api]" + "names: {dnsmasq: {version: '2.85'}}",
    "template": CALLER % "{api: consul-template}",
    "implied-template": CALLER % "[api]" + "names: {hosts: [web]}",
    "priorities": HOSTS + "redis: [a, b]\npriorities: {lost-writes: 100}\n" + WEB,
    "constraints": HOSTS + "redis: [a, b]\nconstraints: {new-sites: 0}\n" + WEB,
    "script": HOSTS + "redis: [a, b]\nscripts: {watch: {hosts: [c]}}\n" + WEB,
}

BLOCKS_THAT_EXIST = {
    "etcd": "an etcd cluster",
    "kubernetes": "a Kubernetes cluster",
    "consul": "a Consul agent on every host",
    "names": "dnsmasq",
    "names.consul-template": "consul-template",
    "names.consul-template.wait": "a quiescence timer",
    "hosts-file": "hand-written lines",
    "operator": "operators, even if the profile has no people",
    "operator.move-sentinels": "a duty",
    "operator.restore-redundancy": "a duty",
    "operator.swaps": "a duty",
    "provenance": "the record of a draft",
    "constraints": "limits of the advice",
    "priorities": "weights of the advice",
}
"""The optional blocks outside tables, each with what its presence says to exist.

Each entry of a table, such as ``sentinel`` or ``haproxy``, is a program too.
"""

WRITTEN_PATHS = {"galera": ["applications.web.stores.galera.resolver"]}
"""A written resolver states the whole path, so a virtual IP on the servers bypasses their proxy."""


def load(tree: dict[str, Any]) -> DesignSpec:
    mark = parse_document("a: b", "design.yaml").mark
    return read_spec(to_node(tree, mark), DesignSpec)[0]


def list_omitted(written: Any, resolved: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    """Yield the path and value of each key that a design gets without writing it."""
    for key, value in resolved.items():
        is_block = isinstance(value, dict) and value and "distribution" not in value
        if is_block:
            yield from list_omitted(written.get(key, {}), value, (*path, key))
        elif key not in written:
            yield (*path, key), value


def with_value(tree: dict[str, Any], path: Path, value: Any) -> dict[str, Any]:
    block = changed = deepcopy(tree)
    for key in path[:-1]:
        block = block.setdefault(key, {})
    block[path[-1]] = value
    return changed


@pytest.mark.parametrize("name", DESIGNS)
def test_writing_any_default_gives_the_same_design(name: str) -> None:
    """Equal designs have the same programs, and the same trials."""
    written = to_plain(expand_short_forms(parse_document(DESIGNS[name], name), DesignSpec))
    design = load(written)
    resolved = YAML(typ="safe").load(resolved_yaml(design))

    changing = []
    for path, value in list_omitted(written, resolved):
        try:
            if load(with_value(written, path, value)) != design:
                changing.append(".".join(path))
        except SpecError as error:
            # A written block needs its required keys, such as etcd's members.
            if not error.message.startswith("missing key"):
                changing.append(f"{'.'.join(path)}: {error}")

    assert changing == WRITTEN_PATHS.get(name, [])


def list_optional_blocks(model: type[StrictModel], path: Path = ()) -> Iterator[str]:
    for name, field in model.model_fields.items():
        key = file_key(name)
        shape = child_shape((model,), key)
        for block in () if is_table(shape) else spec_classes(shape):
            if field.default is None:
                yield ".".join((*path, key))
            yield from list_optional_blocks(block, (*path, key))


def test_the_blocks_whose_presence_has_a_meaning_are_listed() -> None:
    """A new optional block could otherwise bring a program with it, unnoticed."""
    assert set(list_optional_blocks(DesignSpec)) == set(BLOCKS_THAT_EXIST)


def test_the_designs_use_every_block() -> None:
    """The defaults of a block that no design uses would not be tested."""
    designs = [parse_design(text) for text in DESIGNS.values()]
    used = {key for design in designs for key, value in to_json(design).items() if value}

    assert set(known_keys((DesignSpec,))) - used == {"description", "provenance"}


def list_systems(design: DesignSpec) -> set[str]:
    return {program.system.name for program in design.programs()}


@pytest.mark.parametrize("calls", ["{api: consul}", "[api]"])
@pytest.mark.parametrize(
    "names",
    [
        "{dnsmasq: {version: '2.90'}}",
        "{resolver: {timeout: 5s}}",
        "{resolver: {multi: no}, dnsmasq: {init: systemd}}",
        "{consul-template: null}",
    ],
)
def test_stating_a_default_of_dns_keeps_the_cached_address(calls: str, names: str) -> None:
    """An added consul-template would restart dnsmasq, which cancels the TTL of 60 s."""
    text = CALLER % calls
    sets = (f"names={names}",)
    plain = run_faults(text, "down api1 at 60s", until_s=200)
    stated = run_faults(text, "down api1 at 60s", until_s=200, sets=sets)

    assert "consul_template" not in list_systems(parse_design(text, sets))
    assert downtime_s(stated) == downtime_s(plain)


@pytest.mark.parametrize(
    ("calls", "names", "runs"),
    [
        ("{api: consul}", "{}", False),
        ("{api: consul}", "{consul-template: {}}", True),
        ("[api]", "{}", True),
        ("[api]", "[web]", True),
        ("[api]", "{resolver: {multi: yes}}", True),
        ("[api]", "{dnsmasq: {init: rhel}}", True),
        ("{api: consul-template}", "{dnsmasq: {version: '2.85'}}", True),
        ("{api: system}", "{dnsmasq: {version: '2.85'}}", True),
        ("{api: system}", "{consul-template: null}", False),
        ("{api: {resolver: system, lookup: api.service.dc1.consul}}", "{}", True),
        ("{api: {resolver: system, lookup: api.service.consul}}", "{}", False),
        ("{api: {resolver: system, lookup: v1.api.service.dc1.consul}}", "{}", False),
        ("{api: system}", "{}\nhosts-file: {entries: {api: [api1, api2]}}", False),
    ],
)
def test_consul_template_runs_if_it_is_written_or_read(calls: str, names: str, runs: bool) -> None:
    """`show` and stored studies state every default, so they must also state its absence."""
    design = parse_design(f"{CALLER % calls}names: {names}")

    assert ("consul_template" in list_systems(design)) == runs
    assert "dnsmasq" in list_systems(design)
    assert parse_design(resolved_yaml(design)) == design
    assert from_json(to_json(design), DesignSpec) == design


def test_setting_an_option_of_dnsmasq_keeps_an_assumed_hosts_file() -> None:
    """A sweep of that option would otherwise change the clients' resolver too."""
    text = CALLER % "[api]" + "names: {}"

    assert parse_design(text, ("names.dnsmasq.version=2.90",)) == parse_design(text)


def test_setting_the_resolver_to_dns_removes_an_assumed_consul_template() -> None:
    """It would go on emptying the cache, unlike in the design that is written that way."""
    setting = "applications.front.calls.api.resolver=consul"

    assert not parse_design(DESIGNS["template"], (setting,)).generates_hosts_file


def test_a_client_cannot_read_the_file_of_an_absent_consul_template() -> None:
    """The name would never resolve."""
    with pytest.raises(SpecError, match="needs consul-template, which is null"):
        parse_design(DESIGNS["template"] + "names: {consul-template: null}")


def test_mysql_without_consul_template_is_looked_up_in_dns() -> None:
    """A node's short name exists only in the generated file."""
    client = "applications: {web: {instances: [web], stores: {mysql: system}}}\n"
    text = f"{HOSTS}{SYSTEMS['mysqlfailover']}{client}names: {{consul-template: null}}"

    assert downtime_s(run_faults(text, "down c at 10s", until_s=30)) == 0


@pytest.mark.parametrize(
    ("servers", "sentinels", "version"),
    [
        ("", "", "7.0"),
        ("version: '3.2',", "", "3.2"),
        ("version: 6.2.14,", "", "6.2.14"),
        ("version: 2015,", "", "2015"),
        ("version: valkey-8.0.1,", "", "valkey-8.0.1"),
        ("version: '3.2',", "version: '7.0',", "7.0"),
        ("version: '6.2',", "master-reboot-down-after-period: 10s,", "7.0"),
        ("version: '6.2',", "master-reboot-down-after-period: 0,", "6.2"),
    ],
)
def test_sentinel_has_the_version_of_its_servers(
    servers: str, sentinels: str, version: str
) -> None:
    """An old Redis would get a Sentinel without the defects of its release."""
    blocks = f"redis: {{kv: {{{servers} master: a, replicas: [b]}}}}\n"
    blocks += f"sentinel: {{kv: {{{sentinels} processes: [a, b, c]}}}}\n"

    assert parse_design(HOSTS + blocks + WEB).sentinel["kv"].version == version


def test_a_complete_design_gets_the_defaults_of_a_short_one() -> None:
    """If this fails, deleting a line of `sengu show` does not restore its assumed value."""
    tree = YAML(typ="safe").load(resolved_yaml(parse_design(DESIGNS["sentinel"])))
    del tree["sentinel"]["kv"]["version"], tree["sentinel"]["kv"]["restart"]

    assert load(tree) == parse_design(DESIGNS["sentinel"])


@pytest.mark.parametrize(
    ("servers", "own", "is_warned"), [("3.2", "7.0", False), ("7.0", "3.2", True)]
)
def test_check_judges_the_simulated_version_of_sentinel(
    servers: str, own: str, is_warned: bool, tmp_path: pathlib.Path
) -> None:
    """`check` and the simulation would disagree on the missing pings."""
    sets = (f"redis.kv.version={servers}", f"sentinel.kv.version={own}")
    file = tmp_path / "design.yaml"
    file.write_text(resolved_yaml(parse_design(DESIGNS["sentinel"], sets)))

    assert ("sentinel-forgets-to-ping" in str(sengu.check(file))) == is_warned


def test_an_unquoted_version_keeps_its_last_zero() -> None:
    """Dnsmasq's default, 2.90, would be simulated as 2.9, which does not cache."""
    design = parse_design(
        DNS_CALLER + "names: {dnsmasq: {version: 2.90}}", ("consul.version=1.10",)
    )

    assert design.names is not None and design.consul is not None
    assert (design.names.dnsmasq.version, design.consul.version) == ("2.90", "1.10")


def test_an_older_study_resumes_with_the_design_that_it_began_with(tmp_path) -> None:
    """Its later years would lack consul-template, and get another version of Sentinel.

    sengu 0.16.0 wrote this specification, for a `names` block with only dnsmasq's version and for
    Redis 3.2. Its two years had 269 s of downtime; today, the same files give 26 min.
    """
    study = tmp_path / "study"
    shutil.copytree(pathlib.Path(__file__).parent / "studies/unused-template", study)
    (study / "chunks").mkdir()

    years = sengu.resume(study, workers=1).years
    assert years["total_downtime_s"].sum() == pytest.approx(268.56, rel=1e-4)
