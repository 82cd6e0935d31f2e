"""Every ``state`` declaration is needed, and omitting one is detected.

Guards wake on the attributes that they read, so the remaining risk is a guard that reads an
undeclared one. Two facts rule this out:

- Every attribute declared with ``state`` has a tracked read in the worlds below.
- A tracked read of a ``hidden`` attribute raises.

Hiding any declaration therefore stops these worlds with a StateError. The last test demonstrates
this for a sample of declarations.
"""

import importlib
import pkgutil
from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from typing import Any

import pytest

import sengu
from sengu import experiments, models, sim
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.simulation.recording.weights import Weights
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.fleet import find_fleet
from sengu.sim import state as observable
from sengu.sim.clock import from_seconds
from sengu.sim.state import Entity, StateError
from tests.support.parameters import one_in
from tests.support.prompt_operator import AT_ONCE
from tests.support.shipped_specs import design_of
from tests.support.short_trials import PROXIED_REDIS, run_faults
from tests.validation.consistency.engines import make_stressed_run

Declaration = tuple[type[Entity], str]

FLEET = """
hosts: [a, b, c, w1, w2, w3, w4, w5, w6, w7, w8]
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [b, w1, w2, w3, w4, w5, w6, w7, w8]}
"""
ALL_OPTIONS = ("consul.version=1.19.2", "redis.foo.min-replicas-to-write=1")
TWO_REPLICAS = ("hosts.a03={site: east, boot: 2min}", "redis.foo.replicas=[a02, a03]")
WITH_SWAPS = (
    "operator.swaps={every: 10min, stores: [foo-db], takes: 30s}",
    "applications.web.stores.foo-db.buffer={size: 1000, timeout: 30s}",
)
SEMI_SYNC = (
    "mysql.foo-db.rpl-semi-sync-master-enabled=yes",
    "mysql.foo-db.rpl-semi-sync-slave-enabled=yes",
    "mysqlfailover.monitor.pedantic=yes",
)
FENCING = (
    "address={vip: [db01, db02]}",
    "applications.web.stores.foo-db.resolver=address",
    "applications.web.stores.foo-db.lookup=vip",
    "mysqlfailover.monitor.exec-before=power-off-old-master",
    "mysqlfailover.monitor.exec-after=move-address",
    "mysqlfailover.monitor.fencing.on-failure=abort",
)
IN_CONSUL = (
    "etcd=null",
    "consul={version: 1.19.2, servers: [a, b, c]}",
    "operator={alert-after: 1min, swaps: {every: 10min, stores: [pg], takes: 30s}}",
)
BY_HAND = ("etcd=null", "patroni={}", "operator={alert-after: 1min, promote-by-hand: [pg]}")
CALL = "applications.bar-app.calls.foo-app"
MULTI = "names.resolver.multi=yes"
NAMES = ("names.resolver.nscd=yes", "names.consul-template.wait={min: 2s}")
DAMPED_CHECK = (
    "consul.version=1.19.2",
    "consul.services.foo-app.service-ttl=30s",
    "consul.services.foo-app.http-check.failures-before-critical=2",
    "consul.services.foo-app.http-check.success-before-passing=2",
)
DEREGISTERING = (
    "consul.version=1.19.2",
    "consul.services.foo-redis.check.deregister-critical-service-after=5min",
)
CLUSTER = (
    "applications.web.stores.cache.client=redis-py",
    "applications.web.stores.cache.reads={rate: 10/s}",
)
PROXYSQL = (
    "haproxy={}",
    "proxysql={db: [web1, web2]}",
    "applications.web.stores.db={resolver: proxysql, write-rate: 50/s}",
)
POOLED = (
    "applications.app.stores.pg.client=sqlalchemy",
    "haproxy.local.listen.primary.on-marked-down=null",
)
SENTINELS_APART = """
hosts: [a, b, s, web]
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {processes: {s1: a, s2: s, s3: s}}}
applications: {web: [web]}
"""
WORLDS: tuple[tuple[str, int, tuple[str, ...]], ...] = (
    ("deck-redis", 0, ()),
    ("deck-redis", 1, ALL_OPTIONS),
    ("deck-redis", 0, TWO_REPLICAS),
    ("deck-redis", 0, DEREGISTERING),
    ("sentinel-3-hosts", 1, ()),
    ("deck-redis", 0, ("applications.app.readiness-check={}",)),
    ("deck-full", 0, ()),
    ("deck-full-manual", 0, ()),
    ("deck-mysql", 1, SEMI_SYNC),
    ("deck-mysql", 0, WITH_SWAPS),
    ("deck-names", 1, NAMES),
    ("deck-names", 0, DAMPED_CHECK),
    ("patroni-haproxy", 0, ()),
    ("patroni-2-sites", 1, ()),
    ("patroni-3-hosts", 0, IN_CONSUL),
    ("patroni-3-hosts", 0, BY_HAND),
    ("patroni-haproxy", 1, ("patroni.pg.pause=yes",)),
    ("patroni-3-hosts", 1, ("patroni.pg.synchronous-mode=quorum",)),
    ("keepalived-pair", 0, ()),
    ("redis-cluster-3-hosts", 0, CLUSTER),
    ("innodb-cluster", 0, ()),
    ("mysql-orchestrator", 0, ("orchestrator.db.replication-lag-query=yes",)),
    ("galera-haproxy", 0, ()),
    ("galera-haproxy", 0, PROXYSQL),
    ("patroni-vip-manager", 0, ()),
    ("patroni-vip-manager", 0, ("vip-manager.pg-address.version=2.2",)),
    ("patroni-kubernetes", 0, ()),
    ("cloudnative-pg", 0, ()),
    ("aurora", 0, ()),
    *(("deck-names", 0, (f"{CALL}.runtime={runtime}",)) for runtime in ("go", "jvm", "nginx")),
    *(("deck-names", 0, (f"{CALL}.client={client}", MULTI)) for client in ("go", "nginx")),
)
SAMPLE = 4

WITH_SCRIPTS = {
    "hosts": {"a": "east", "b": "west"},
    "redis": {"shop": ["a", "b"]},
    "address": {"vip": ["a", "b"]},
    "scripts": {"follow": ["a", "b"], "once": "a"},
    "applications": {"web": {"instances": ["b"], "stores": {"shop": {"resolver": "address"}}}},
}


def follow(host):
    """Hold the address on the host whose Redis is the master."""
    had = None
    while True:
        yield host.timeout(1)
        yield host.ask("redis@a", "PING")
        is_master = (yield host.ask(f"redis@{host.name}", "ROLE")) == "master"
        if is_master != had:
            had = is_master
            yield host.ask("localhost", f"ip address {'add' if is_master else 'del'} vip")


def once(host):
    """Send one request and exit."""
    yield host.ask("redis@b", "PING")


def run_worlds() -> None:
    for design, replication, options in WORLDS:
        config = make_stressed_run(
            design, "cloud-2015", replication, factor=3000.0, horizon_s=7200.0
        )
        changed = design_of(design, options)
        simulate(replace(config, design=changed))
    # No shipped profile has planned work.
    small = design_of("patroni-3-hosts")
    script = parse_script(small, ("shutdown a at 10s for 60s", "switchover pg at 90s"))
    run_trial(TrialConfig(small, script, from_seconds(120)))
    # HAProxy routes to two masters for a while, and connections expire.
    lifetime = ("applications.app.stores.shop.max-lifetime=2s",)
    run_faults(PROXIED_REDIS, "down redis@a at 10s for 40s", until_s=100, sets=lifetime)
    # HAProxy has dropped a silent primary, on which a pool's connections still wait.
    pooled = design_of("patroni-haproxy", POOLED)
    script = parse_script(pooled, (f"isolate {pooled.postgresql['pg'].primary} at 10s",))
    run_trial(TrialConfig(pooled, script, from_seconds(60)))
    # Redis and a Sentinel wait for a disk.
    synced = ("redis.shop.appendonly=yes", "applications.app.stores.shop.resolver=sentinel")
    run_faults(PROXIED_REDIS, "disk-stall a at 10s for 40s", until_s=100, sets=synced)
    # A client follows +switch-master.
    subscribed = (*synced, "applications.app.stores.shop.client=jedis")
    run_faults(PROXIED_REDIS, "switchover shop at 10s", until_s=30, sets=subscribed)
    # A hook fails to fence the old master, and the recorder of causes reads why.
    fenced = design_of("deck-mysql", FENCING)
    script = parse_script(fenced, ("isolate db01 at 10s refuse",))
    run_trial(TrialConfig(fenced, script, from_seconds(300), people=AT_ONCE), CauseRecorder)
    # An operator promotes a replica without any Sentinel, and only some of them return.
    lone = sengu.parse_design(SENTINELS_APART).spec
    faults = ("down a at 10s", "down s at 10s for 20min", "cut b-web at 25min for 10min")
    run_trial(TrialConfig(lone, parse_script(lone, faults), from_seconds(2400), people=AT_ONCE))
    # A few weighted hosts stand for a fleet, also in a split brain.
    fleet = find_fleet(sengu.parse_design(FLEET).spec)
    script = parse_script(fleet.design, ("cut a-b at 10s for 80s", "cut a-c at 10s for 80s"))
    config = TrialConfig(fleet.design, script, from_seconds(120))
    run_trial(config, lambda trial: Weights(trial.world, fleet.blocks))
    scripted = sengu.design(WITH_SCRIPTS, scripts=[follow, once]).spec
    script = parse_script(scripted, ("delay east-west at 10s for 30s by 50ms",))
    # Only timelines read a script's state, and compare a hosts file with the catalogue.
    for design, faults in ((scripted, script), (design_of("deck-names"), ())):
        config = TrialConfig(design, faults, from_seconds(120))
        run_trial(config, lambda trial: Collector(trial.world))


def _subclasses(cls: type[Entity]) -> Iterator[type[Entity]]:
    for subclass in cls.__subclasses__():
        yield subclass
        yield from _subclasses(subclass)


@cache
def declarations() -> tuple[Declaration, ...]:
    """Return every attribute of the three packages that is declared with ``state``."""
    for package in (sim, models, experiments):
        for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
            if not module.name.endswith("__main__"):
                importlib.import_module(module.name)
    return tuple(
        (cls, name)
        for cls in sorted(set(_subclasses(Entity)), key=lambda cls: cls.__qualname__)
        if cls.__module__.startswith("sengu.")
        # The validation suite's fake servers are not part of any world.
        and not cls.__module__.startswith("tests.validation")
        for name, item in cls.declared.items()
        if item.observable
    )


def qualified_name(declaration: Declaration) -> str:
    cls, name = declaration
    return f"{cls.__module__}.{cls.__qualname__}.{name}"


def record_reads(
    declaration: Declaration, read: set[Declaration], patch: pytest.MonkeyPatch
) -> None:
    """Add the declaration to ``read`` at each tracked read of its attribute."""
    cls, name = declaration
    tracked: Any = vars(cls)[name]

    def recording_getter(self: Entity) -> object:
        if observable._reader is not None:
            read.add(declaration)
        return tracked.fget(self)

    patch.setattr(cls, name, property(recording_getter, tracked.fset))


def test_every_declared_state_has_a_reader(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a model would have an observable attribute that none of the worlds reads.

    Add a world with that model or option to ``WORLDS``. Make the attribute ``hidden`` only if
    nothing ever watches it.
    """
    read: set[Declaration] = set()
    for declaration in declarations():
        record_reads(declaration, read, monkeypatch)
    run_worlds()
    unread = {
        qualified_name(declaration) for declaration in declarations() if declaration not in read
    }
    assert sorted(unread) == []


@pytest.mark.parametrize("index", one_in(SAMPLE, range(SAMPLE)))
def test_undeclared_state_is_detected(index: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, an undeclared attribute would give wrong results without an error."""
    known = declarations()
    cls, name = known[index * len(known) // SAMPLE]
    monkeypatch.setattr(
        cls, name, observable._checked_hidden_property(vars(cls)[f"{name}_value"], name)
    )
    with pytest.raises(StateError, match=f"{name}, which is not observable state"):
        run_worlds()
