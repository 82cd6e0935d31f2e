"""Assumed values for the keys that a design or a profile leaves out.

REQUIRED has defaults for the keys that every design needs, and IMPLIED those that follow from other
blocks. TYPICAL has optional settings that most current deployments use; a draft turns off those
that its files lack. No rule adds a safeguard that the real program lacks by default, unless another
program requires it. Defaults shared with drafts are in ``models/base/spec/assumed.py``.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any, Final, NamedTuple

from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.application.block import ApplicationGroupSpec
from sengu.models.application.clients import CLIENTS
from sengu.models.application.spec import CallSpec, StoreUseSpec
from sengu.models.assembly.design.blocks import HostSpec, NetworkSpec
from sengu.models.assembly.design.client_paths import NAME_RESOLVERS, choose_path
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.design.unchecked import BlockContext, extract_names, get_block
from sengu.models.base.people.operator import OperatorSpec
from sengu.models.base.spec.assumed import (
    BOOT,
    NETWORK,
    PAGE,
    PROXY_TIMEOUTS,
    RATE,
    RESTART_DELAY,
    TIMEOUTS,
)
from sengu.models.base.spec.base import StrictModel
from sengu.models.consul.spec import CheckSpec, ConsulServiceSpec, ConsulSpec, HttpCheckSpec
from sengu.models.consul_template.template import is_rendered
from sengu.models.dnsmasq.spec import DnsmasqSpec
from sengu.models.endpoint.spec import EndpointSpec
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysqlfailover.spec import MonitorSpec
from sengu.models.names.spec import NamesSpec
from sengu.models.postgresql.spec import PostgresqlSpec
from sengu.models.redis.versions import KNOWS_LOADING, REDIS_RELEASES
from sengu.models.resolver.spec import HostsFileSpec
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.vip_manager.spec import VipManagerSpec

SITE: Final = "site1"


class DefaultRule(NamedTuple):
    """The default of a key, as a value or a function of the design, with an optional reason.

    A value of None means that nothing is assumed. ``shown`` is the reference's text for a typical
    value that depends on the design.
    """

    value: Any
    reason: str = ""
    shown: str = ""

    def evaluate(self, context: BlockContext) -> Any:
        """Return the default for the given block."""
        return self.value(context) if callable(self.value) else self.value

    @property
    def description(self) -> str:
        """The default as shown in the reference, such as "``2min``, assumed"."""
        if self.reason:
            return f"assumed, {self.reason}"
        return f"`{self.value}`, assumed" if isinstance(self.value, str) else "from the design"


Rules = Mapping[type[StrictModel], Mapping[str, DefaultRule]]


def _default_title(context: BlockContext) -> str:
    stores = [
        name if name == block else f"{name} in {block}" for name, block in context.stores.items()
    ]
    return ", ".join([*context.block_at("applications"), *stores]) or "a design"


def _default_site(context: BlockContext) -> str:
    """Return the first site assigned to any host, so that the default adds no new site."""
    sites = (host.get("site") for _, host in context.iter_blocks("hosts"))
    return next((site for site in sites if isinstance(site, str)), SITE)


def _default_site_latency(context: BlockContext) -> str | None:
    sites = {str(host.get("site")) for _, host in context.iter_blocks("hosts")}
    return NETWORK["between-sites"] if len(sites) > 1 else None


def _default_quorum(context: BlockContext) -> int:
    sentinels = len(get_block(context.block, "processes")) or 3
    return sentinels // 2 + 1


def _sentinel_version(context: BlockContext) -> Any:
    """Return the version of the monitored servers, since one release has both programs."""
    version = context.block_at("redis", context.name).get("version")
    try:
        release = REDIS_RELEASES.read(version)
    except ValueError:
        return None

    # An option that the servers' release lacks shows that the Sentinels are newer.
    period = str(context.block.get("master-reboot-down-after-period", 0))
    has_period = re.search("[1-9]", period) is not None
    return None if has_period and not KNOWS_LOADING.applies_to(release) else version


def _etcd_members(context: BlockContext) -> Any:
    """Choose three etcd members (one if there are too few hosts), preferring Patroni's hosts."""
    has_other_dcs = any(context.design.get(key) is not None for key in ("consul", "kubernetes"))
    if not context.block_at("patroni") or has_other_dcs:
        return None

    candidates: list[str] = []
    for store in context.block_at("patroni"):
        candidates += context.store_hosts(store)
    candidates += context.block_at("hosts")

    hosts = list(dict.fromkeys(candidates))
    size = 3 if len(hosts) > 2 else 1
    return {"members": hosts[:size]}


_PROMOTING: Final = (
    "sentinel",
    "redis-cluster",
    "group-replication",
    "galera",
    "patroni",
    "cloudnative-pg",
    "orchestrator",
)
"""The keys of the blocks that promote replicas automatically; each is keyed by store name."""


_RESTORE: Final = {"after": "1h"}

_ON_CALL_KEYS: Final = ("on-call", "alert-after", "disaster-recovery")
"""The keys of an ``operator`` block that name no duty."""


def _manual_operator(context: BlockContext) -> Any:
    """Assign manual failover to each replicated store that has no automatic failover."""
    manual = _list_manual_stores(context)
    return {"promote-by-hand": manual, "restore-redundancy": _RESTORE} if manual else None


def _keeps_assumed_duties(context: BlockContext) -> bool:
    """Return whether an ``operator`` block says nothing that contradicts the assumed operator."""
    is_on_call = context.block.get("on-call", True) in ("yes", "on", True)
    assumed = _manual_operator(context) or {"restore-redundancy": _RESTORE}
    duties = {key: value for key, value in context.block.items() if key not in _ON_CALL_KEYS}
    agrees = all((value or None) == assumed.get(key) for key, value in duties.items())
    return bool(context.block) and is_on_call and agrees


def _duty_rule(duty: Callable[[BlockContext], Any], shown: str) -> DefaultRule:
    """Return the rule for a duty that stays assumed if a design names no other duty."""
    return DefaultRule(
        lambda context: (duty(context) or None) if _keeps_assumed_duties(context) else None,
        "as without an operator block",
        f"{shown}, if the block names no other duty; else none",
    )


def _list_manual_stores(context: BlockContext) -> list[str]:
    """Return the replicated stores that no program fails over."""
    automatic = set()
    for name, endpoint in context.iter_blocks("endpoint"):
        if endpoint.get("provider") != "kubernetes":
            automatic.add(name)
    for key in _PROMOTING:
        automatic.update(context.block_at(key))

    manual = []
    for store in context.stores:
        is_replicated = len(context.store_hosts(store)) > 1
        if is_replicated and not context.find_monitors(store) and store not in automatic:
            manual.append(store)
    return manual


# PostgreSQL -----------------------------------------------------------------------------------


def _has_own_manager(context: BlockContext) -> bool:
    return any(context.name in context.block_at(key) for key in ("patroni", "cloudnative-pg"))


_WAL_TIMEOUTS: Final = ("wal-sender-timeout", "wal-receiver-timeout")


def _cnpg_wal_timeout(context: BlockContext) -> str | None:
    """Return the WAL timeout that CloudNativePG sets, if it manages this store.

    Source: ``CnpgConfigurationSettings`` in ``pkg/postgres/configuration.go`` (1.30).
    """
    return "5s" if context.name in context.block_at("cloudnative-pg") else None


def _cnpg_services(context: BlockContext) -> Any:
    """Add the Service that the operator creates for the primary (``cluster-rw``)."""
    return {name: {"provider": "kubernetes"} for name in context.block_at("cloudnative-pg")} or None


def _cnpg_provider(context: BlockContext) -> str | None:
    return "kubernetes" if context.name in context.block_at("cloudnative-pg") else None


# MySQL ----------------------------------------------------------------------------------------


def _monitored_group(context: BlockContext) -> Mapping[str, Any]:
    """Return the MySQL block that a mysqlfailover monitors."""
    return context.block_at("mysql", str(context.block.get("of")))


def _monitored_replicas(context: BlockContext) -> Any:
    discovers_replicas = context.block.get("discover-slaves-login") in ("yes", True)
    if discovers_replicas:
        return None
    return _monitored_group(context).get("slaves")


def _default_read_only(context: BlockContext) -> str | None:
    """Return "yes" where ProxySQL requires it; nothing would make a lone server writable."""
    has_proxysql = context.name in context.block_at("proxysql")
    is_managed = context.name in context.block_at("orchestrator")
    has_replicas = len({*context.store_hosts(context.name)}) > 1
    return "yes" if has_proxysql and (is_managed or has_replicas) else None


def _default_gtid_mode(context: BlockContext) -> str | None:
    if context.find_monitors(context.name) or context.name in context.block_at("orchestrator"):
        return "yes"
    return None


def _mysql_version(context: BlockContext) -> str | None:
    """Choose the MySQL version that the other programs in the design support.

    This is 8.4 with Orchestrator or ProxySQL, and otherwise 5.7. Old versions of mysqlfailover
    cannot monitor 5.7 (BUG#22617526, fixed in 1.6.3), so nothing is assumed with them.
    """
    monitors = context.find_monitors(context.name)
    is_modern = any(context.name in context.block_at(key) for key in ("orchestrator", "proxysql"))
    if is_modern and not monitors:
        return "8.4"

    has_old_monitor = any(monitor.get("version") in ("1.5.3", "1.6.2") for monitor in monitors)
    return None if has_old_monitor else "5.7"


def _monitor_version(context: BlockContext) -> str | None:
    mysql_version = str(_monitored_group(context).get("version"))
    return "1.6.5" if mysql_version.startswith("5.7") else None


# Consul, HAProxy and keepalived ---------------------------------------------------------------


def default_services(context: BlockContext) -> Any:
    """Register a service for each called application and each Redis that is resolved by Consul."""
    services: dict[str, Any] = {}
    for _, application in context.iter_blocks("applications"):
        for key, table in (("calls", "applications"), ("stores", "redis")):
            for name in get_block(application, key):
                use = get_block(application, key, name)
                if _needs_service(context, key, name, use) and name in context.block_at(table):
                    add_service(services, name, str(use.get("lookup") or name))
    return services or None


def _needs_service(context: BlockContext, key: str, name: str, use: Mapping[str, Any]) -> bool:
    """Return whether an entry of ``calls`` or ``stores`` gets its address from Consul."""
    if use.get("haproxy"):
        return False
    if "resolver" not in use and not _is_found_by_name(context, name):
        return False

    default_resolver = "consul" if key == "calls" else ""
    resolver = use.get("resolver", default_resolver)
    is_static = name in context.block_at("hosts-file", "entries")
    return resolver in ("consul", "system") and not is_static


def add_service(services: dict[str, Any], name: str, lookup: str) -> None:
    """Add the service ``name``, and any tag, if ``lookup`` is one of its names."""
    match = re.fullmatch(rf"(?:(.+)\.)?{re.escape(name)}\.service(\.[^.]+)?\.consul\.?", lookup)
    if not match and lookup != name:
        return

    service = services.setdefault(name, {})
    tag = match[1] if match else None
    if tag:
        tags = service.setdefault("tags", [])
        if tag not in tags:
            tags.append(tag)


def _default_check(context: BlockContext, key: str) -> Any:
    """Give a service without a check an HTTP check for an application, and else a script."""
    is_application = str(context.block.get("of")) in context.block_at("applications")
    wanted_key = "http-check" if is_application else "check"
    has_check = any(context.block.get(kind) is not None for kind in ("check", "http-check"))
    return {} if key == wanted_key and not has_check else None


def _default_listen_sections(context: BlockContext) -> Any:
    """Add one listen section per data store or, if there are none, per called application."""
    taken: set[str] = set()
    for proxy in context.block_at("haproxy"):
        taken.update(context.block_at("haproxy", proxy, "listen"))

    sections = {}
    for backend in _default_backends(context):
        name = f"{context.name}-{backend}" if backend in taken else backend
        sections[name] = {"of": backend}
    return sections or None


def _default_backends(context: BlockContext) -> list[str]:
    """Return the services behind an HAProxy that has no listen sections."""
    single = [name for name, block in context.stores.items() if block != "redis-cluster"]
    return single or sorted(context.called)


def _master_check(context: BlockContext) -> str | None:
    """Return the kind of health check that only the master passes.

    Galera has no master to find. There, clustercheck is a safeguard, which the design must ask for.
    """
    kind = context.stores.get(str(context.block.get("of")))
    if kind is None or (kind == "galera" and not context.block.get("uri")):
        return None
    return "tcp-check" if kind == "redis" else "httpchk"


def _default_check_uri(context: BlockContext) -> str | None:
    """Return the URI at which only the master passes the check, served by Patroni or a script."""
    name = str(context.block.get("of"))
    if context.block.get("check") != "httpchk":
        return None
    if name not in context.stores or name in context.block_at("galera"):
        return "/"
    return "/primary" if name in context.block_at("patroni") else "/master"


def _dcs_type(context: BlockContext) -> str | None:
    """Return the type of Patroni's DCS, unless it is the default."""
    has_consul = context.design.get("consul") is not None
    return "consul" if has_consul and not context.block_at("etcd") else None


def _leader_key(context: BlockContext) -> str | None:
    if context.block.get("dcs-type") == "patroni":
        return None

    cluster = next(iter(context.block_at("patroni")), None)
    return f"/service/{cluster}/leader"


def _etcd_endpoints(context: BlockContext) -> Any:
    """List all etcd members as endpoints, unless each vip-manager has a local member."""
    if context.block.get("dcs-type", "etcd") != "etcd":
        return None

    members = extract_names(context.block_at("etcd").get("members"))
    hosts = extract_names(context.block.get("hosts"))
    return None if set(hosts) <= set(members) else list(members)


# Applications ---------------------------------------------------------------------------------


def _default_stores(context: BlockContext) -> Any:
    """Return all data stores as the default for an application without dependencies."""
    if get_block(context.block, "calls") or context.name in context.called:
        return None
    return {store: {} for store in context.stores} or None


def _path_rule(key: str) -> DefaultRule:
    """Return the default rule for one key of a client's path to a store or an application."""
    return DefaultRule(lambda context: choose_path(context, context.name, context.block).get(key))


# The resolver comes last, because the other keys depend on whether it was written.
_CLIENT_PATH: Final = {key: _path_rule(key) for key in ("haproxy", "lookup", "resolver")}


def _is_found_by_name(context: BlockContext, callee: str) -> bool:
    """Return whether the callers of an application have no proxy or virtual IP to use."""
    return choose_path(context, callee, {})["resolver"] in NAME_RESOLVERS


def _timeout_rule(key: str) -> DefaultRule:
    """Return the default rule for a timeout, used only if no known client supplies one."""
    return DefaultRule(
        lambda context: None if str(context.block.get("client")) in CLIENTS else TIMEOUTS[key]
    )


def _hosts_entries(context: BlockContext) -> dict[str, list[str]] | None:
    """List the hosts of each service that is found by name, in the order of the design."""
    entries = {}
    for _, application in context.iter_blocks("applications"):
        for key in ("calls", "stores"):
            for name in get_block(application, key):
                use = get_block(application, key, name)
                if _needs_hosts_entry(context, key, name, use):
                    instances = context.block_at("applications", name, "instances").values()
                    entries[name] = extract_names(list(instances)) or context.store_hosts(name)[:1]

    return {name: hosts for name, hosts in entries.items() if hosts} or None


def _needs_hosts_entry(context: BlockContext, key: str, name: str, use: Mapping[str, Any]) -> bool:
    """Return whether an entry of ``calls`` or ``stores`` gets its address from the hosts file."""
    is_direct = _is_found_by_name(context, name) and not _gets_listen_section(context, name)
    default_resolver = "system" if key == "calls" and is_direct else ""
    has_own_path = use.get("haproxy") or use.get("lookup")
    return not has_own_path and use.get("resolver", default_resolver) == "system"


def _gets_listen_section(context: BlockContext, name: str) -> bool:
    """Return whether an HAProxy without listen sections will be given one for this service."""
    lacks_sections = any("listen" not in proxy for _, proxy in context.iter_blocks("haproxy"))
    return lacks_sections and name in _default_backends(context)


def _default_hosts_file(context: BlockContext) -> Any:
    """Add a hosts file if callers need one because the design has no service discovery."""
    has_discovery = any(context.design.get(key) is not None for key in ("consul", "names"))
    is_needed = not context.called.isdisjoint(_hosts_entries(context) or ())
    return {} if is_needed and not has_discovery else None


def _default_template(context: BlockContext) -> Any:
    """Add consul-template if a client resolves a name of the hosts file that it generates."""
    datacenter = str(context.block_at("consul").get("datacenter", "dc1"))
    hand_written = context.block_at("hosts-file", "entries")

    for _, application in context.iter_blocks("applications"):
        for key in ("calls", "stores"):
            for name in get_block(application, key):
                use = get_block(application, key, name)
                lookup = str(use.get("lookup") or name)
                is_generated = lookup not in hand_written and is_rendered(lookup, datacenter)
                if use.get("resolver") == "system" and is_generated:
                    return {}
    return None


def _response_time(median: str, log_sd: float) -> DefaultRule:
    """Return the default rule for one of the operators' times in a profile."""
    value = {"distribution": "lognormal", "median": median, "log-sd": log_sd}
    return DefaultRule(value, f"a median of {median}, as in evidence-2026")


REQUIRED: Final[Rules] = {
    DesignSpec: {
        "title": DefaultRule(_default_title),
        "network": DefaultRule({}),
        "etcd": DefaultRule(_etcd_members),
        "hosts-file": DefaultRule(_default_hosts_file),
        "endpoint": DefaultRule(_cnpg_services),
    },
    HostSpec: {"site": DefaultRule(_default_site), "boot": DefaultRule(BOOT)},
    NetworkSpec: {
        "within-site": DefaultRule(NETWORK["within-site"]),
        "between-sites": DefaultRule(_default_site_latency),
    },
    SentinelSpec: {"quorum": DefaultRule(_default_quorum, "the majority")},
    MySqlSpec: {"gtid-mode": DefaultRule(_default_gtid_mode, "its failover needs it")},
    MonitorSpec: {
        "of": DefaultRule(lambda context: context.find_monitored_group(context.name)),
        "master": DefaultRule(lambda context: _monitored_group(context).get("master")),
        "slaves": DefaultRule(_monitored_replicas),
    },
    ConsulSpec: {"services": DefaultRule(default_services)},
    ConsulServiceSpec: {
        "of": DefaultRule(lambda context: context.name),
        "check": DefaultRule(lambda context: _default_check(context, "check")),
        "http-check": DefaultRule(lambda context: _default_check(context, "http-check")),
    },
    CheckSpec: {"name": DefaultRule(lambda context: f"{context.path[-2]}-master")},
    HttpCheckSpec: {
        "name": DefaultRule(lambda context: f"{context.path[-2]}-alive"),
        "latency": DefaultRule(PAGE["latency"]),
    },
    NamesSpec: {"dnsmasq": DefaultRule({})},
    HostsFileSpec: {"entries": DefaultRule(_hosts_entries, "in the order listed in the design")},
    DnsmasqSpec: {"init": DefaultRule("systemd")},
    HaproxySpec: {
        **{key: DefaultRule(value) for key, value in PROXY_TIMEOUTS.items()},
        "listen": DefaultRule(_default_listen_sections),
    },
    ListenSpec: {
        "of": DefaultRule(lambda context: context.name),
        "expect": DefaultRule(
            lambda context: "role:master" if context.block.get("check") == "tcp-check" else None
        ),
        "uri": DefaultRule(_default_check_uri),
    },
    VipManagerSpec: {
        "dcs-type": DefaultRule(_dcs_type),
        "trigger-key": DefaultRule(_leader_key),
        "dcs-endpoints": DefaultRule(_etcd_endpoints),
    },
    ApplicationGroupSpec: {"stores": DefaultRule(_default_stores)},
    StoreUseSpec: {
        **_CLIENT_PATH,
        "write-rate": DefaultRule(RATE),
        **{key: _timeout_rule(key) for key in TIMEOUTS},
    },
    CallSpec: {**_CLIENT_PATH, "request-rate": DefaultRule(RATE)},
    PeopleSpec: {
        "crew": DefaultRule(1, "one person"),
        "acknowledge": _response_time("5min", 0.7),
        "fix": _response_time("44min", 1.45),
        "restart": _response_time("3min", 0.7),
        "manual-failover": _response_time("31.6min", 0.9),
    },
}
"""Defaults for required keys, by the spec of their block, in order of evaluation."""

IMPLIED: Final[Rules] = {
    SentinelSpec: {"version": DefaultRule(_sentinel_version, "that of its Redis servers")},
    NamesSpec: {
        "consul-template": DefaultRule(
            _default_template, "if a client reads a name that it generates"
        )
    },
}
"""Defaults for optional keys that follow from other blocks."""

TYPICAL: Final[Rules] = {
    DesignSpec: {
        "operator": DefaultRule(
            _manual_operator,
            "because no program promotes a replica",
            "one who promotes a replica, if no program does",
        )
    },
    OperatorSpec: {
        "promote-by-hand": _duty_rule(_list_manual_stores, "those without automatic failover"),
        "restore-redundancy": _duty_rule(lambda _: _RESTORE, "`after: 1h`"),
    },
    EndpointSpec: {
        "provider": DefaultRule(_cnpg_provider, shown="`kubernetes` with CloudNativePG, else none")
    },
    MySqlSpec: {
        "version": DefaultRule(
            _mysql_version, shown="`8.4` with Orchestrator or ProxySQL, else `5.7`"
        ),
        "read-only": DefaultRule(
            _default_read_only,
            "since ProxySQL requires it",
            "yes with ProxySQL, else no",
        ),
    },
    MonitorSpec: {
        "version": DefaultRule(_monitor_version, shown="`1.6.5` with MySQL 5.7, else `1.5.3`")
    },
    NetworkSpec: {
        "unreachable-hosts": DefaultRule(
            lambda context: "reported-in-site" if context.block_at("mysqlfailover") else None,
            "so mysqlfailover needs 1 to 2 min for a dead host at its site, and 16 min elsewhere",
            "`reported-in-site`",
        )
    },
    PostgresqlSpec: {
        "restart": DefaultRule(
            lambda context: None if _has_own_manager(context) else RESTART_DELAY,
            "as systemd does",
            f"`{RESTART_DELAY}`, unless a manager starts the server",
        ),
        **{
            key: DefaultRule(
                _cnpg_wal_timeout, "as CloudNativePG sets it", "`5s` with CloudNativePG, else `60s`"
            )
            for key in _WAL_TIMEOUTS
        },
    },
    HttpCheckSpec: {"interval": DefaultRule(PAGE["interval"])},
    ListenSpec: {
        "check": DefaultRule(
            _master_check,
            "only the master passes",
            "`tcp-check` for Redis, `httpchk` for other stores with a master, else `connect`",
        ),
    },
    ApplicationGroupSpec: {
        "traffic": DefaultRule(
            lambda context: "internal" if context.name in context.called else None,
            shown="`internal` if another application calls it, else `public`",
        )
    },
}
"""Defaults for optional keys that most deployments set; `typical_defaults` adds `restart`."""


def required_defaults(model: type[StrictModel]) -> Mapping[str, DefaultRule]:
    """Return the defaults for the required keys of a block."""
    return REQUIRED.get(model, {})


def typical_defaults(model: type[StrictModel]) -> Mapping[str, DefaultRule]:
    """Return the typical settings of a block, among them a supervisor for every program."""
    rules = dict(TYPICAL.get(model, {}))
    if "restart" in model.model_fields:
        rules.setdefault("restart", DefaultRule(RESTART_DELAY, "as systemd does"))
    return rules


def all_defaults(model: type[StrictModel]) -> Mapping[str, DefaultRule]:
    """Return all defaults of a block. The required keys come last, since they may follow others."""
    return {**IMPLIED.get(model, {}), **typical_defaults(model), **required_defaults(model)}
