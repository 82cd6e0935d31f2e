"""Consistency checks of a design: each error once, with the message that the user sees.

The valid design is the example from the reference, which has every block.
"""

import ast
import traceback
from functools import cache
from pathlib import Path
from typing import Final

import pytest
from pydantic import ValidationError

from sengu import models
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.kinds import MANAGERS
from sengu.experiments.spec.catalogue import load_design
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import FieldError
from sengu.sim.engine import Kernel
from tests.support.parameters import slow_unless
from tests.support.paths import ROOT

MODELS: Final = Path(models.__file__).parent
SHOP: Final = ROOT / "docs/reference/shop.yaml"

USE: Final = "{write-rate: 1/s, client: redis-py, resolver: "
LISTEN: Final = "haproxy.ops.listen"
STORES: Final = "applications.shop.stores"

ERRORS: Final[tuple[tuple[str, tuple[str, ...]], ...]] = (
    # Hosts and unique names.
    ("unknown host 'x'", ("redis.sessions.master=x",)),
    ("'east' is also the name of a site", ("hosts.east={site: west, boot: 1min}",)),
    ("between-sites is missing", ("network={within-site: 1ms, between-sites: null}",)),
    (
        "'orders' is already the name of a redis store",
        ("redis.orders={master: web01, replicas: []}",),
    ),
    # Redis and its Sentinels.
    ("'web01' is both master and replica", ("redis.sessions.replicas=[web01]",)),
    ("no write could ever be accepted", ("redis.sessions.min-replicas-to-write=2",)),
    ("replicas: a host is listed twice", ("redis.sessions.replicas=[web02, web02]",)),
    ("'db01' runs no server of this Redis group", ("redis.sessions.replica-priorities={db01: 1}",)),
    ("'x' is not among the external-nodes of consul", ("redis.sessions.published=x",)),
    ("sentinel 'x' has no redis group", ("sentinel.x={quorum: 1, processes: {s9: db01}}",)),
    ("unknown host 'x'; known hosts", ("sentinel.sessions.stale-entries={x: 1}",)),
    ("no failover could ever start", ("sentinel.sessions.quorum=4",)),
    ("there are no Sentinels to move", ("sentinel={}", f"{STORES}.sessions={USE}fixed}}")),
    # Redis Cluster.
    ("it could never accept a write", ("redis-cluster.carts.min-replicas-to-write=2",)),
    ("'sessions' has no mysql-router", (f"{STORES}.sessions={USE}router}}",)),
    ("unknown group-replication 'x'", ("mysql-router.x=[web01]",)),
    ("hosts: a host is listed twice", ("mysql-router.stock.hosts=[web01, web01]",)),
    (
        "resolver 'cluster' must be used for redis-cluster stores",
        (f"{STORES}.sessions={USE}cluster}}",),
    ),
    # Galera.
    ("members: a host is listed twice", ("galera.invoices.members=[web02, web02]",)),
    ("'db01' is not a server of the group", ("galera.invoices.weights={db01: 1}",)),
    ("'sessions' has no proxysql", (f"{STORES}.sessions={USE}proxysql}}",)),
    ("unknown MySQL or Galera 'x'", ("proxysql.x=[web01]",)),
    (
        "ProxySQL would write to the replicas",
        ("proxysql.reviews=[web01]", "mysql.reviews.read-only=no"),
    ),
    # Orchestrator.
    ("unknown mysql 'x'", ("orchestrator.x=[web01]",)),
    ("'shop-db' is already managed by mysqlfailover", ("orchestrator.shop-db=[web01]",)),
    ("Orchestrator needs gtid-mode", ("mysql.reviews.gtid-mode=no",)),
    ("hosts: a host is listed twice", ("orchestrator.reviews.hosts=[ops01, ops01]",)),
    (
        "'db01' is not a server of the group",
        ("orchestrator.reviews.promotion-rules={db01: prefer}",),
    ),
    ("hosts: a host is listed twice", ("proxysql.invoices.hosts=[api01, api01]",)),
    ("only one mysql for each host", ("galera.more=[db01]",)),
    (
        "Orchestrator has not chosen yet",
        ("orchestrator.reviews.pre-failover-processes=make-new-master-writable",),
    ),
    # MySQL and its monitor.
    ("nothing registers the node 'x'", (f"{STORES}.shop-db.lookup=x.node.dc1.consul",)),
    (
        "never runs it",
        (
            "mysqlfailover.monitor.exec-fail-check=query-master",
            "mysqlfailover.monitor.version=1.5.3",
            "mysql.shop-db.version=5.6",
        ),
    ),
    ("slaves: a host is listed twice", ("mysql.shop-db.slaves=[db02, db02]",)),
    ("'published' needs a consul block", ("consul=null", "names=null")),
    ("unknown mysql 'x'", ("mysqlfailover.monitor.of=x",)),
    ("'db09' is not a server of the group", ("mysqlfailover.monitor.master=db09",)),
    ("the scripts require the key 'published'", ("mysql.shop-db.published=null",)),
    (
        "does not work with MySQL 5.7",
        (
            "mysql.shop-db.version=5.7",
            "mysqlfailover.monitor.version=1.5.3",
        ),
    ),
    (
        "mysqlfailover drops a table",
        (
            "mysql.shop-db.version=5.7",
            "mysqlfailover.monitor.version=1.6.5",
            "mysql.shop-db.super-read-only=yes",
        ),
    ),
    ("mysqlfailover needs gtid-mode", ("mysql.shop-db.gtid-mode=no",)),
    # PostgreSQL and Patroni.
    ("replicas: a host is listed twice", ("postgresql.orders.replicas=[api02, api02]",)),
    ("patroni 'x' needs a postgresql block", ("patroni={x: {}}", "vip-manager={}")),
    (
        "Patroni needs etcd, Consul or Kubernetes",
        (
            *("etcd=null", "kubernetes=null", "consul=null", "names=null", "mysqlfailover={}"),
            "mysql.shop-db.published=null",
        ),
    ),
    (
        "only one Patroni cluster",
        (
            "postgresql.more={primary: db01, replicas: [db02]}",
            "patroni.more={}",
        ),
    ),
    ("cloudnative-pg 'x' needs a postgresql block", ("cloudnative-pg.x={}",)),
    ("'orders' is already managed by patroni", ("cloudnative-pg.orders={}",)),
    ("CloudNativePG needs Kubernetes", ("kubernetes=null",)),
    # Consul, its services and names.
    (
        "the names block needs a consul block",
        (*("consul=null", "mysqlfailover={}", "mysql.shop-db.published=null"),),
    ),
    ("unknown host 'y'", ("consul.external-nodes={shop-db-master: y}",)),
    (
        "'x' is neither a redis group nor an application",
        ("consul.services.x={of: x, http-check: {latency: 1ms}}",),
    ),
    (
        "a service of 'api' needs http-check",
        ("consul.services.api={of: api, check: {name: a, interval: 1s, script: role-only}}",),
    ),
    (
        "'api' already has the service api",
        ("consul.services.z={of: api, http-check: {name: b, interval: 1s, latency: 1ms}}",),
    ),
    # HAProxy.
    (
        "'ops01' already runs the HAProxy 'ops'",
        ("haproxy.b={hosts: [ops01], timeout-connect: 1s, timeout-server: 1s, listen: [shop-db]}",),
    ),
    ("unknown data store or application 'x'; choose from", (f"{LISTEN}.x={{of: x}}",)),
    (
        "needs redis, but 'shop-db' is in the block mysql",
        (f"{LISTEN}.shop-db-writes={{of: shop-db, check: redis-check}}",),
    ),
    (
        "two listen sections are called 'shop-db-writes'",
        (
            "haproxy.b={hosts: [db01], timeout-connect: 1s, timeout-server: 1s, "
            "listen: {shop-db-writes: shop-db}}",
        ),
    ),
    # Virtual IPs.
    ("'web01' already runs the keepalived", ("keepalived.b={priority: [web01, db01]}",)),
    ("nothing called 'x' runs on", ("keepalived.shop-address.track-script={a: {of: x}}",)),
    ("vip-manager follows Patroni's leader; add a patroni block", ("patroni={}",)),
    ("'api01' already has a vip-manager", ("vip-manager.b=[api01]",)),
    (
        "'api02' can become the leader, but has no vip-manager",
        ("vip-manager.orders-address.hosts=[api01]",),
    ),
    ("Patroni uses etcd as its DCS", ("vip-manager.orders-address.dcs-type=consul",)),
    ("the leader key is", ("vip-manager.orders-address.trigger-key=/service/x/leader",)),
    ("set dcs-endpoints to hosts from", ("vip-manager.orders-address.dcs-endpoints=[db01]",)),
    ("unknown host 'x'; the hosts are", ("address.jobs-address=[x]",)),
    ("'web01' is named twice", ("address.jobs-address=[web01, web01]",)),
    ("endpoint 'x' matches no data store", ("endpoint.x=kubernetes",)),
    ("already has a failover manager", ("endpoint.orders.failover=30s",)),
    (
        "'more' has no replica",
        (
            "postgresql.more={primary: db01, replicas: []}",
            "endpoint.more=aurora",
        ),
    ),
    # Applications and their dependencies.
    ("'jobs' is already the name of a data store", ("redis.jobs={master: web01, replicas: []}",)),
    ("has no dependencies", ("applications.x={instances: {x1: db01}, stores: {}}",)),
    ("unknown data store 'x'; available", (f"{STORES}.x={USE}fixed}}",)),
    ("resolver 'system' needs a hosts-file entry", ("names=null",)),
    (
        "needs consul-template, which is null in names",
        ("names.consul-template=null", f"{STORES}.shop-db={USE}consul-template}}"),
    ),
    ("asks-sentinel needs a sentinel block", ("redis.x={master: db01, asks-sentinel: yes}",)),
    ("resolver 'sentinel' needs a sentinel block", (f"{STORES}.shop-db={USE}sentinel}}",)),
    ("unknown HAProxy listen section 'x'", (f"{STORES}.shop-db={USE}fixed, haproxy: x}}",)),
    (
        "routes to 'shop-db', not to 'sessions'",
        (f"{STORES}.sessions={USE}fixed, haproxy: shop-db-writes}}",),
    ),
    ("'sessions' has no endpoint", (f"{STORES}.sessions={USE}endpoint}}",)),
    (
        "set 'lookup' to choose a keepalived address",
        (
            "keepalived.b=[db01, db02]",
            f"{STORES}.shop-db={USE}keepalived}}",
        ),
    ),
    ("unknown keepalived address 'x'", (f"{STORES}.shop-db={USE}keepalived, lookup: x}}",)),
    (
        "'shop-db-writes' does not run on",
        (f"{STORES}.shop-db={USE}keepalived, haproxy: shop-db-writes}}",),
    ),
    ("set names.resolver.multi", ("hosts-file.multi=yes",)),
    ("unknown application or data store 'x'", ("hosts-file.entries.x=[web01]",)),
    ("'api' does not run on 'db01'", ("hosts-file.entries.api=[api01, db01]",)),
    ("must be its master, web01", ("hosts-file.entries.sessions=[web02, web01]",)),
    (
        "'jobs' refers to a different service than 'api'",
        ("applications.shop.calls.api.lookup=jobs",),
    ),
    ("cannot call 'x'", ("applications.shop.calls.x={resolver: consul}",)),
    (
        "resolver 'system' needs a hosts-file entry",
        (
            "names=null",
            f"{STORES}={{sessions: {USE}hosts}}}}",
        ),
    ),
    (
        "can have only one instance per host",
        ("applications.api.instances={api1: api01, api2: api01}",),
    ),
    (
        "resolver 'consul' needs a consul block",
        (
            *("consul=null", "names=null", "mysql.shop-db.published=null", "mysqlfailover={}"),
            f"{STORES}.sessions={USE}consul}}",
        ),
    ),
    ("consul has no service for 'sessions'; add sessions: {}", ("consul.services={}",)),
    # Operators, and limits of durations.
    (
        "promote-by-hand needs on-call: yes",
        ("operator={alert-after: 1min, on-call: no, promote-by-hand: [sessions]}",),
    ),
    ("unknown data store 'x'; available", ("operator.swaps.stores=[x]",)),
    ("'within-site' must be", ("network.within-site=1h",)),
)
"""The expected message, and the overrides that break the valid design."""


@cache
def capture_error(sets: tuple[str, ...]) -> tuple[str, str]:
    """Return the error message for the design, and the source line that raises it."""
    try:
        parse_spec(SHOP.read_text(encoding="utf-8"), "shop.yaml", DesignSpec, sets)
    except SpecError as error:
        cause: BaseException | None = error
        while cause is not None and not isinstance(cause, ValidationError):
            cause = cause.__context__
        assert cause is not None, error
        for detail in cause.errors():
            field_error = detail.get("ctx", {}).get("error")
            if isinstance(field_error, FieldError):
                frame = traceback.extract_tb(field_error.__traceback__)[-1]
                file = Path(frame.filename)
                return str(error), f"{file.parent.name}/{file.name}:{frame.lineno}"
        return str(error), ""
    return "", ""


@pytest.mark.parametrize(("text", "sets"), ERRORS)
def test_an_inconsistency_is_reported(text: str, sets: tuple[str, ...]) -> None:
    """If this fails, an impossible design is simulated, or its author is misled."""
    assert text in capture_error(sets)[0]


def test_each_error_is_covered() -> None:
    """If this fails, add a case that triggers the new error to the table above."""
    shared = (MODELS / "assembly/design/checks.py", MODELS / "base/spec/blocks.py")
    raised = {
        f"{file.parent.name}/{file.name}:{node.lineno}"
        for file in (*shared, *MODELS.glob("*/*.py"))
        for check in ast.walk(ast.parse(file.read_text("utf-8")))
        if isinstance(check, ast.FunctionDef)
        if file in shared or check.name.startswith(("check_references", "_check"))
        if not check.decorator_list  # validators of a single block are tested with their system
        for node in ast.walk(check)
        if isinstance(node, ast.Raise) and "FieldError" in ast.unparse(node)
    }
    assert raised == {capture_error(sets)[1] for _, sets in ERRORS}


OTHERS: Final = {
    "redis": ("redis.other=[x1, x2]",),
    "sentinel": ("redis.other=[x1, x2]", "sentinel.other={quorum: 1, processes: [x1]}"),
    "redis_cluster": ("redis-cluster.other={shards: [[x1, x2], [x2, x1]]}",),
    "mysql": ("mysql.other={gtid-mode: yes, master: x1, slaves: [x2]}",),
    "mysqlfailover": (
        "mysql.other={gtid-mode: yes, master: x1, slaves: [x2]}",
        "mysqlfailover.other={of: other, host: x1, master: x1, slaves: [x2]}",
    ),
    "group_replication": ("group-replication.other=[x1, x2]",),
    "galera": ("galera.other=[x1, x2]",),
    "postgresql": ("postgresql.other=[x1, x2]",),
    "patroni": ("postgresql.other=[x1, x2]", "patroni.other={}", "etcd={members: [x1]}"),
    "vip_manager": (
        *("postgresql.other=[x1, x2]", "patroni.other={}", "etcd={members: [x1, x2]}"),
        "vip-manager.other={hosts: [x1, x2], trigger-key: /service/other/leader}",
    ),
    "etcd": ("etcd={members: [x1]}",),
    "kubernetes": ("kubernetes={control-plane: [x1]}",),
    "cloudnative_pg": (
        "kubernetes={control-plane: [x1]}",
        "postgresql.other=[x1, x2]",
        "cloudnative-pg.other={restart: 1s}",
    ),
    "consul": ("consul={servers: [x1]}",),
    "names": ("consul={servers: [x1]}", "names={dnsmasq: {init: systemd}, consul-template: {}}"),
    "haproxy": (
        "redis.other=[x1, x2]",
        "haproxy.other={hosts: [x1], timeout-connect: 1s, timeout-server: 1s, listen: [other]}",
    ),
    "orchestrator": ("mysql.other=[x1, x2]", "orchestrator.other=[x1]"),
    "proxysql": ("galera.other=[x1, x2]", "proxysql.other=[x1, x2]"),
    "mysql_router": ("group-replication.other=[x1, x2]", "mysql-router.other=[x1, x2]"),
    "keepalived": ("keepalived.other=[x1, x2]",),
    "address": ("address.other=[x1, x2]",),
    "endpoint": ("postgresql.other=[x1, x2]", "endpoint.other=kubernetes"),
    "applications": (
        "redis.other=[x1, x2]",
        f"applications.users={{instances: [x1], stores: {{other: {USE}hosts}}}}}}",
    ),
}
"""For each system, overrides that add it to any design, on hosts of its own."""


SINGLE: Final = frozenset({"etcd", "kubernetes", "consul", "names", "patroni", "keepalived"})


def test_every_system_can_be_added() -> None:
    """If this fails, add the new system to the table above."""
    blocks = {key for key, field in DesignSpec.model_fields.items() if field.default == {}}
    assert blocks - {"scripts"} <= {*OTHERS}


@pytest.mark.parametrize("manager", sorted({kind.block for kind in MANAGERS} - {"endpoint"}))
def test_a_managed_store_gets_no_manual_promotion(manager: str) -> None:
    """If this fails, name the manager in ``_PROMOTING`` of ``experiments/spec/assumptions.py``."""
    short = "hosts: {x1: east, x2: east}\napplications: {web: x1}"
    assert parse_spec(short, "short.yaml", DesignSpec, OTHERS[manager]).operator is None


@pytest.mark.parametrize("design", slow_unless("patroni-vip-manager".__eq__, shipped("design")))
def test_an_added_system_breaks_no_design(design: str) -> None:
    """If this fails, a check or a builder mistakes one system for another."""
    _, alone = load_design(design)
    hosts = [f"hosts.{name}={{site: {alone.sites[0]}, boot: 1min}}" for name in ("x1", "x2")]
    for other, sets in OTHERS.items():
        # A design has at most one of these; otherwise its clients would have to choose.
        single = {
            setting.partition("=")[0].partition(".")[0] for setting in (other, *sets)
        } & SINGLE
        if not any(getattr(alone, key) for key in single):
            _, both = load_design(design, [*hosts, *sets])
            world = build_world(both, no_faults(), Kernel(), traced=False)
            programs = (program for program in both.programs() if program.system.selector)
            placed = {f"{program.process}@{program.host}" for program in programs}
            assert placed <= {*world.processes}, "kinds.py builds no such system"


def test_an_unknown_system_lists_the_supported_ones() -> None:
    """If this fails, `mongodb:` is refused without saying what can be simulated."""
    text = "hosts: [a]\nmongodb: {shop: [a]}\napplications: {app: [a]}\n"
    with pytest.raises(SpecError, match="the supported systems are redis, sentinel") as error:
        parse_spec(text, "x.yaml", DesignSpec)
    general = {"title", "description", "provenance", "hosts", "network", "names", "hosts_file"}
    general |= {"applications", "address", "scripts", "operator", "constraints", "priorities"}
    for block in DesignSpec.model_fields.keys() - general:
        assert block.replace("_", "-") in str(error.value)
