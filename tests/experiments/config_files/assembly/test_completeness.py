"""The steps of a change state everything in which the two simulated designs differ."""

from collections.abc import Iterable, Sequence

import pytest

import sengu
from sengu import Design
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.config_files.assembly import server_lists
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import Step, format_steps
from sengu.models.assembly.design.design import DesignSpec
from tests.support.generated_designs import generate_design
from tests.validation.fixes.completeness import find_omissions
from tests.validation.fixes.proposals import (
    YARDSTICK,
    Transition,
    list_candidates,
    list_host_moves,
    list_recipe,
    load_yardstick_design,
)

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")

REDIS = sengu.parse_design("""
hosts: {a: east, b: west, c: west, lb: east, spare: east}
redis: {shop: {master: a, replicas: [b], replica-priorities: {a: 10}, restart: 1s}}
sentinel: {shop: [a, b, c]}
haproxy:
  front: {hosts: [lb], listen: {writer: {of: shop, check: tcp-check, expect: "role:master"}}}
applications:
  web: {instances: [c], stores: {shop: {resolver: sentinel}}}
  jobs: {instances: [c], stores: {shop: {resolver: fixed, haproxy: writer}}}
""")
MYSQL = sengu.parse_design("""
hosts: {db1: east, db2: west, admin: third, web1: east, web2: west}
mysql: {db: {version: "5.7", gtid-mode: yes, master: db1, slaves: [db2]}}
mysqlfailover:
  monitor: {host: admin, exec-after: register-master-db.sh, register-retry: 5s, tcp-retries2: 5}
consul: [web1, web2, admin]
applications: {web: {instances: [web1, web2], stores: {db: {resolver: consul-template}}}}
""")


def check(transitions: Iterable[Transition]) -> None:
    omissions = {each.settings: find_omissions(each.before, each.after) for each in transitions}
    assert len(omissions) > 3
    assert {settings: missing for settings, missing in omissions.items() if missing} == {}


def test_the_check_fails_without_the_new_replicas_registration(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, the check would pass a plan whose failover leaves no address in DNS."""
    before = load_yardstick_design("baseline")
    changes = proposed_changes(before.spec)
    change = next(each for each in changes if each.overrides[0].path == "redis.cache.replicas")
    after = Design.of(before, change.settings)
    (host,) = {*after.spec.redis["cache"].replicas} - {*before.spec.redis["cache"].replicas}
    assert find_omissions(before.spec, after.spec) == []

    monkeypatch.setattr(server_lists, "_list_registrations", lambda before, after: ())
    assert find_omissions(before.spec, after.spec) == [f"LISTED consul.services.cache on {host}"]


@pytest.mark.parametrize(
    ("design", "setting", "words", "omission"),
    [
        (REDIS, "hosts.a.site=north", "a replacement of a", "PLACED north on a"),
        (REDIS, "hosts.a.site=north", "is a replica of", "STOPPED redis.shop on a"),
        (REDIS, "hosts.a.site=north", "by a switchover", "MASTER redis.shop on a"),
        (
            REDIS,
            "hosts.a.site=north",
            "priority 10",
            "redis.shop.replica_priorities.a on the new host",
        ),
        (
            REDIS,
            "hosts.lb.site=north",
            "jobs connects to",
            "LISTED applications.jobs.stores.shop on lb",
        ),
        (REDIS, "redis.shop.replicas=[b, spare]", "is a replica of", "RUNS redis.shop on spare"),
        (
            REDIS,
            "redis.shop.replicas=[b, spare]",
            "after a crash",
            "SUPERVISED Redis shop on spare",
        ),
        (
            REDIS,
            "redis.shop.replicas=[spare]",
            "HAProxy's",
            "UNLISTED haproxy.front.listen.writer on b",
        ),
        (
            REDIS,
            "sentinel.shop.processes=[a, b, spare]",
            "that web asks",
            "LISTED applications.web.stores.shop on spare",
        ),
        (REDIS, "redis.shop.appendonly=yes", "appendonly yes", "redis.shop.appendonly"),
        (MYSQL, "hosts.extra=east", "dnsmasq runs", "AGENT dnsmasq on extra"),
        (MYSQL, "consul.servers=[web1, db2, admin]", "client agent", "AGENT consul on web2"),
        (
            MYSQL,
            "consul.servers=[web1, db2, admin]",
            "SSH key",
            "LISTED mysqlfailover.monitor.register-retry on db2",
        ),
        (MYSQL, "hosts.db2.site=north", "the command of", "LISTED mysqlfailover.monitor on db2"),
        (
            MYSQL,
            "mysqlfailover.monitor.host=web1",
            "90-mysqlfailover",
            "mysqlfailover.monitor.tcp_retries2 on the new host",
        ),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_the_check_misses_a_step_that_is_left_out(
    design: Design, setting: str, words: str, omission: str
) -> None:
    """If this fails, the check would pass although one kind of instruction is never printed."""

    def list_fewer_steps(before: DesignSpec, after: DesignSpec) -> Sequence[Step]:
        steps = list_steps(before, after)
        return [step for step in steps if words not in " ".join(format_steps([step]))]

    after = Design.of(design, [setting])
    assert find_omissions(design.spec, after.spec) == []
    assert omission in find_omissions(design.spec, after.spec, list_fewer_steps)


def test_patroni_starts_postgresql_on_a_new_replica() -> None:
    """If this fails, systemd would start PostgreSQL too, perhaps as a second primary."""
    before = Design.of("patroni-3-sites")
    ((name, store),) = before.spec.postgresql.items()
    replicas = ", ".join((*store.replicas, "extra"))
    after = Design.of(before, ["hosts.extra=east", f"postgresql.{name}.replicas=[{replicas}]"])
    (start,) = (step for step in list_steps(before.spec, after.spec) if "at boot" in step.text)
    assert "on extra, Patroni must start" in start.text


@pytest.mark.parametrize("seed", range(3))
def test_the_first_changes_of_a_generated_design_are_complete(seed: int) -> None:
    """If this fails, an operator who follows a step would not get the simulated system."""
    design = sengu.parse_design(generate_design(seed, stores=1))
    check([*list_candidates(design), *list_host_moves(design)])


@pytest.mark.slow
@pytest.mark.parametrize("case", YARDSTICK)
def test_every_proposal_for_the_yardstick_is_complete(case: str) -> None:
    """If this fails, a plan that the yardstick rates would rest on an unprinted change."""
    design = load_yardstick_design(case)
    check([*list_candidates(design), *list_host_moves(design), *list_recipe(design)])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(100))
def test_every_proposal_for_a_generated_design_is_complete(seed: int) -> None:
    """If this fails, some combination of systems would get an incomplete step.

    Building a recipe simulates faults, so only every tenth design gets one.
    """
    design = sengu.parse_design(generate_design(seed))
    transitions = [*list_candidates(design), *list_host_moves(design)]
    if seed % 10 == 0:
        transitions += list_recipe(design)
    check(transitions)
