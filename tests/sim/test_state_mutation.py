"""Every declared state is needed: made invisible to the kernel, each of them is found out.

What guards wake by is what they read while they are recorded, so the mistake that remains is an
attribute that guards read and that is not declared. Two facts together exclude it:

* every attribute declared with ``state`` is read under recording in the worlds below;
* an attribute that is not declared (``hidden``) raises where a recorded function reads it.

So turning any one declaration into a plain attribute stops these worlds with a StateError. For a
sample of declarations that is done, not only argued.
"""

from __future__ import annotations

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
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim import state as observable
from sengu.sim.clock import from_seconds
from sengu.sim.state import Entity, StateError
from tests.support.parameters import one_in
from tests.support.shipped_specs import design_of
from tests.validation.consistency.engines import stressed_order

Declaration = tuple[type[Entity], str]

ALL_OPTIONS = ("consul.era=new", "redis.foo.min-replicas-to-write=1")
TWO_REPLICAS = ("hosts.a03={site: east, boot: 2min}", "redis.foo.replicas=[a02, a03]")
BY_PEOPLE = (
    "operator.swaps={every: 10min, stores: [foo-db], takes: 30s}",
    "applications.web.stores.foo-db.buffer={size: 1000, timeout: 30s}",
)
SEMI_SYNC = (
    "mysql.foo-db.rpl-semi-sync-master-enabled=yes",
    "mysql.foo-db.rpl-semi-sync-slave-enabled=yes",
    "mysqlfailover.monitor.pedantic=yes",
)
IN_CONSUL = (
    "etcd=null",
    "consul={era: new, servers: [a, b, c]}",
    "operator={alert-after: 1min, swaps: {every: 10min, stores: [pg], takes: 30s}}",
)
BY_HAND = ("etcd=null", "patroni={}", "operator={alert-after: 1min, promote-by-hand: [pg]}")
CALL = "applications.bar-app.calls.foo-app"
NAMES = ("names.resolver.nscd=yes", "names.consul-template.wait={min: 2s}")
CLUSTER = (
    "applications.web.stores.cache.client=redis-py",
    "applications.web.stores.cache.reads={rate: 10/s}",
)
PROXYSQL = (
    "haproxy={}",
    "proxysql={db: [web1, web2]}",
    "applications.web.stores.db={resolver: proxysql, write-rate: 50/s}",
)
WORLDS: tuple[tuple[str, int, tuple[str, ...]], ...] = (
    ("deck-redis", 0, ()),
    ("deck-redis", 1, ALL_OPTIONS),
    ("deck-redis", 0, TWO_REPLICAS),
    ("sentinel-3-hosts", 1, ()),
    ("deck-full", 0, ()),
    ("deck-full-manual", 0, ()),
    ("deck-mysql", 1, SEMI_SYNC),
    ("deck-mysql", 0, BY_PEOPLE),
    ("deck-names", 1, NAMES),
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
    """Has the address where Redis is the master."""
    had = None
    while True:
        yield host.timeout(1)
        yield host.ask("redis@a", "PING")
        leads = (yield host.ask(f"redis@{host.name}", "ROLE")) == "master"
        if leads != had:
            had = leads
            yield host.ask("localhost", f"ip address {'add' if leads else 'del'} vip")


def once(host):
    """Ends at once."""
    yield host.ask("redis@b", "PING")


def run_worlds() -> None:
    for design, replication, options in WORLDS:
        order = stressed_order(design, "cloud-2015", replication, factor=3000.0, horizon_s=7200.0)
        changed = design_of(design, options)
        simulate(replace(order, design=changed))
    # No shipped profile has planned work.
    small = design_of("patroni-3-hosts")
    script = parse_script(small, ("shutdown a at 10s for 60s", "switchover pg at 90s"))
    run_trial(TrialConfig(small, script, from_seconds(120)))
    scripted = sengu.design(WITH_SCRIPTS, scripts=[follow, once]).spec
    script = parse_script(scripted, ("delay east-west at 10s for 30s by 50ms",))
    # What a script has done is seen in timelines only.
    run_trial(
        TrialConfig(scripted, script, from_seconds(120)), lambda trial: Collector(trial.world)
    )


def _subclasses(cls: type[Entity]) -> Iterator[type[Entity]]:
    for below in cls.__subclasses__():
        yield below
        yield from _subclasses(below)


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
        # The validations' stand-ins for real servers are no part of a world.
        and not cls.__module__.startswith("tests.validation")
        for name, item in cls.declared.items()
        if item.observable
    )


def name_of(declaration: Declaration) -> str:
    cls, name = declaration
    return f"{cls.__module__}.{cls.__qualname__}.{name}"


def listen_to(declaration: Declaration, read: set[Declaration], patch: pytest.MonkeyPatch) -> None:
    """Have recorded reads of an attribute added to ``read``."""
    cls, name = declaration
    tracked: Any = vars(cls)[name]

    def noted(self: Entity) -> object:
        if observable._reader is not None:
            read.add(declaration)
        return tracked.fget(self)

    patch.setattr(cls, name, property(noted, tracked.fset))


def test_every_declared_state_is_read_by_somebody(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, no world above reads an attribute of a model.

    Add a world to ``WORLDS`` that has the model or its option. Only if nothing ever watches the
    attribute, make it ``hidden``.
    """
    read: set[Declaration] = set()
    for declaration in declarations():
        listen_to(declaration, read, monkeypatch)
    run_worlds()
    unread = {name_of(one) for one in declarations() if one not in read}
    assert sorted(unread) == []


@pytest.mark.parametrize("place", one_in(SAMPLE, range(SAMPLE)))
def test_undeclared_state_is_found_out(place: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, forgetting to declare an attribute gives wrong results and no error."""
    known = declarations()
    cls, name = known[place * len(known) // SAMPLE]
    monkeypatch.setattr(cls, name, observable._strictly_hidden(vars(cls)[f"{name}_value"], name))
    with pytest.raises(StateError, match=f"{name}, which is not observable state"):
        run_worlds()
