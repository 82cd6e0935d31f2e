"""`resolver: consul-template` derives all that publishes a name, and equals its long form."""

import re
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.base.client_paths import describe_paths
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.loose_ends import (
    find_unpublished_names,
    find_unused_parts,
)
from sengu.models.assembly.systems import SYSTEMS
from tests.support.short_trials import downtime_s, run_faults

BASELINE = Path(__file__).parents[3] / "notebooks" / "baseline.yaml"
LONG_FORM = {
    "resolver: consul-template  #": "lookup: db-master\n        resolver: system  #",
    "{resolver: consul-template,": "{resolver: system,",
    "    restart: 1s\n": "    restart: 1s\n"
    "    published: {master-name: db-master, slave-name: db-slave}\n",
    "    daemon: yes\n": "    daemon: yes\n"
    "    exec-before: deregister-master-db.sh\n    exec-after: register-master-db.sh\n",
    "  version: 0.5.2\n": "  version: 0.5.2\n  external-nodes: {db-master: db01, db-slave: db02}\n",
}
BLOCKS = {
    "hosts": "{east: [web1, db1, admin], west: [web2, db2]}",
    "redis": "{cache: [web1, web2]}",
    "sentinel": "{cache: [web1, web2, admin]}",
    "mysql": "{db: [db1, db2]}",
    "mysqlfailover": "{monitor: admin}",
    "consul": "[web1, db2, admin]",
}
IN_HOSTS_FILE = "in /etc/hosts, which consul-template writes"


def write(stores: str = "{cache: consul-template, db: consul-template}", **blocks: str) -> str:
    """Return the case study's kind of system in short forms; an empty block is left out."""
    blocks = BLOCKS | {key.replace("_", "-"): value for key, value in blocks.items()}
    lines = [f"{key}: {value}" for key, value in blocks.items() if value]
    return "\n".join((*lines, f"applications: {{web: {{instances: [web2], stores: {stores}}}}}\n"))


def consul(keys: str) -> str:
    return f"{{servers: [web1, db2, admin], {keys}}}"


@pytest.mark.parametrize(
    "settings",
    [
        (),
        ("applications.web.stores.cache.resolver=sentinel",),
        ("mysqlfailover.monitor.exec-before=[power-off-old-master, deregister-master-db.sh]",),
        ("names.consul-template.order=shuffled",),
    ],
)
def test_the_case_study_equals_its_long_form(settings: tuple[str, ...]) -> None:
    """If this fails, the short key changes the figures of the case study."""
    text = BASELINE.read_text(encoding="utf-8")
    for short, long in LONG_FORM.items():
        assert text.count(short) == 1
        text = text.replace(short, long)
    long_form = Design.of(text, settings)
    assert not long_form.assumptions
    assert Design.of(BASELINE, settings).spec.model_dump_json() == long_form.spec.model_dump_json()


@pytest.mark.parametrize(
    ("text", "path"),
    [
        (write(), f"cache.service.dc1.consul and db-master {IN_HOSTS_FILE}"),
        (
            write(consul=consul("services: {main: {of: cache, tags: [master]}}, datacenter: jp")),
            f"main.service.jp.consul and db-master {IN_HOSTS_FILE}",
        ),
        (
            write(consul=consul("services: {web: {}}"), mysqlfailover=""),
            f"cache.service.dc1.consul and db-master {IN_HOSTS_FILE}",
        ),
        (
            write(redis="{cache: {master: web1, replicas: [web2], published: kv}}"),
            f"kv and db-master {IN_HOSTS_FILE}",
        ),
        (
            write("{cache: system, db: {resolver: consul-template, lookup: writer}}"),
            f"cache.service.dc1.consul and writer {IN_HOSTS_FILE}",
        ),
        (
            write("{cache: system, db: system}", names="[web2]").replace("db1", "db-master"),
            f"cache.service.dc1.consul and db-writer {IN_HOSTS_FILE}",
        ),
        (
            write("{cache: consul, db: consul}"),
            "cache.service.dc1.consul and db-master.node.dc1.consul in Consul's DNS",
        ),
    ],
    ids=["short", "tags", "by-hand", "sentinel-hook", "own-name", "host-has-the-name", "dns"],
)
def test_clients_follow_both_failovers(text: str, path: str) -> None:
    """If this fails, a plausible first design looks up a name that nothing moves."""
    design = sengu.parse_design(text)
    assert describe_paths(design) == [f"web finds cache and db by the names {path}"]
    assert [*find_unpublished_names(design.spec), *find_unused_parts(design.spec)] == []
    assert sengu.parse_design(design.yaml).spec == design.spec
    assert 30 < downtime_s(run_faults(text, "down web1 at 60s", until_s=300)) < 120
    if design.spec.mysqlfailover:
        fault = f"down {design.spec.mysql['db'].master} at 60s"
        assert 20 < downtime_s(run_faults(text, fault, until_s=600)) < 200


@pytest.mark.parametrize(
    ("hooks", "before", "after"),
    [
        ("exec-before: power-off-old-master", "power-off-old-master", "register-master-db.sh"),
        (
            "exec-after: make-new-master-writable",
            "deregister-master-db.sh",
            ("make-new-master-writable", "register-master-db.sh"),
        ),
        ("exec-before: null, exec-post-failover: register-master-db.sh", None, None),
    ],
)
def test_written_hooks_are_kept(hooks: str, before: object, after: object) -> None:
    """If this fails, a user's own action displaces the script that publishes the new master."""
    design = sengu.parse_design(write(mysqlfailover=f"{{monitor: {{host: admin, {hooks}}}}}"))
    monitor = design.spec.mysqlfailover["monitor"]
    assert (monitor.exec_before, monitor.exec_after) == (before, after)


def test_derived_blocks_can_be_overridden_and_outlast_their_client() -> None:
    """If this fails, a sweep cannot vary them, or a fix for one client removes programs."""
    design = sengu.parse_design(write("{db: consul-template}"))
    assert design.set("names.consul-template.order", "shuffled").spec.names.dnsmasq
    assert design.set("mysql.db.published.typo", "yes").spec.mysql["db"].published.typo
    changed = design.set("applications.web.stores.db.resolver", "hosts").spec
    assert changed.model_dump(exclude={"applications"}) == design.spec.model_dump(
        exclude={"applications"}
    )


@pytest.mark.parametrize(
    ("text", "remedy"),
    [
        (write(consul=""), "resolver 'consul-template' needs a consul block"),
        (write("{db: hosts-file}"), "write consul-template for a hosts file"),
        (write("{db: system}"), "generated from Consul, write consul-template"),
        (write("[db]", hosts_file="{}"), "give clients 'resolver: consul-template'"),
        (write(consul_template="{}"), "give clients 'resolver: consul-template'"),
        (write(consul=consul("services: [cache, db]")), "remove this service"),
        (write(consul=consul("services: [redis]")), "set 'of' to one of cache"),
        (write(consul=consul("services: {cache: {interval: 5s}}")), "check: {interval: 30s}"),
        (write("{db: {lookup: db.node.consul}}"), "Remove 'lookup'"),
        (
            write("[db]", mysqlfailover="{host: admin, exec-after: register-master-db.sh}"),
            "resolver: consul-template",
        ),
        (
            write(mysql="", mysqlfailover="", galera="{db: [db1, db2, admin]}"),
            "choose another resolver",
        ),
    ],
)
def test_a_wrong_attempt_is_led_to_the_right_form(text: str, remedy: str) -> None:
    """If this fails, a newcomer needs several attempts to describe a generated hosts file."""
    with pytest.raises(SpecError) as caught:
        sengu.parse_design(text)
    assert remedy in str(caught.value)
    assert caught.value.line


def test_each_proposed_change_means_the_same_as_for_the_long_form() -> None:
    """If this fails, a fix for a short design is refused, or changes more than it says."""
    short = sengu.parse_design(write())
    long_form = sengu.parse_design(short.yaml)
    proposals = ((propose, system) for system in SYSTEMS for propose in system.changes)
    changes = [*propose(short.spec, system) for propose, system in proposals]
    wiring = [c for c in changes if re.search("resolver|exec-|mysql.db.master", str(c.settings))]
    assert len(wiring) > 2
    for change in wiring:
        changed, expected = (Design.of(each, change.settings).spec for each in (short, long_form))
        assert changed.model_dump(exclude={"hosts"}) == expected.model_dump(exclude={"hosts"})


def test_a_resolver_leaves_the_names_of_other_stores_assumed() -> None:
    """If this fails, an unrelated change pins a master's name, which then misses a later move."""
    design = sengu.parse_design("""
        hosts: [a, b, c]
        redis: {cache: [a, b]}
        sentinel: {cache: [a, b, c]}
        mysql: {db: [a, b]}
        mysqlfailover: {monitor: c}
        consul: {servers: [a, b, c], services: [cache]}
        applications: {web: {instances: [c], stores: {cache: consul, db: consul}}}
    """)
    changed = design.set("applications.web.stores.cache.resolver", "sentinel")
    assert changed.short_yaml == design.text.replace("cache: consul", "cache: sentinel")

    swapped = changed.set({"mysql.db.master": "b", "mysql.db.slaves": ["a"]})
    assert swapped.spec.consul.external_nodes == {"db-master": "b", "db-slave": "a"}
