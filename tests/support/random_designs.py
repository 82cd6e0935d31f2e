"""Random designs and profiles: any system, in any placement, with any option values.

Placement is chosen here. Options and their values come from the JSON schema, so a new option is
tested as soon as it exists. Everything is drawn from one ``Random``, which lets Hypothesis shrink a
failing design.
"""

import json
from collections.abc import Mapping
from functools import reduce
from operator import getitem
from random import Random
from typing import Any, Final

from sengu.experiments.spec.absences import list_absences
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.sim.clock import NS_PER_S, format_duration

Block = dict[str, Any]

_SCHEMA: Final = DesignSpec.model_json_schema()
_DURATIONS: Final = ("100ms", "1s", "10s", "1min", "10min")
_RESTARTS: Final = (None, "100ms", "1s", "30s", {"law": "exponential", "mean": "20s"})
_SHARE_OF_OPTIONS: Final = 0.15

_PLACEMENT_KEYS: Final = frozenset(
    {
        *("master", "replicas", "slaves", "primary", "hosts", "host", "members", "servers"),
        *("processes", "instances", "stores", "calls", "priority", "track-script", "listen", "of"),
        *("candidates", "published", "services", "external-nodes", "tags", "replica-priorities"),
        *("shards", "keeps-slots", "stale-entries"),
        *(
            "exec-before",
            "exec-after",
            "exec-post-fail",
            "exec-fail-check",
            "started-ago",
            "lookup",
        ),
        *("haproxy", "backup", "reads", "resolver", "client", "address", "site", "runtime"),
    }
)
"""The keys for placement and references. Their values are not drawn from the schema."""


def drawn(seed: int) -> tuple[Block, Block]:
    """Return the documents of a random design and a random profile."""
    random = Random(seed)
    return random_design(random), random_profile(random)


def random_design(random: Random) -> Block:
    """Return the document of a random design. Validation may still reject it."""
    sites = random.choice([["east"], ["east", "west"], ["east", "west", "office"]])
    hosts = [f"h{number}" for number in range(1, random.randint(2, 7) + 1)]
    design: Block = {
        "title": "random",
        "hosts": {
            host: {"site": sites[number % len(sites)], "boot": "1min"}
            | _draw_block_options(random, "HostSpec")
            for number, host in enumerate(hosts)
        },
        "network": {"within-site": "0.25ms", "between-sites": random.choice(["1ms", "80ms"])},
    }
    kinds = {"redis": _add_redis, "mysql": _add_mysql, "postgresql": _add_postgresql}
    for kind in random.sample(sorted(kinds), random.randint(1, 2)):
        kinds[kind](random, design, hosts)
    if "patroni" in design and random.random() < 0.5:
        _add_vip_manager(random, design)
    if "consul" not in design and random.random() < 0.2:
        design["consul"] = _draw_consul(random, hosts)
    chance = random.random()
    if chance < 0.4:
        _add_proxies(random, design, hosts)
    elif chance < 0.5:
        _add_endpoints(random, design)
    _add_applications(random, design, hosts)
    if random.random() < 0.4:
        design["operator"] = {"alert-after": random.choice(["1min", "10min"])}
        if random.random() < 0.3:
            store = random.choice(_list_stores(design))[0]
            design["operator"]["swaps"] = {"every": "7d", "stores": [store], "takes": "30s"}
    if random.random() < 0.3:
        _add_redis_cluster(random, design, hosts)

    # What was not drawn is absent, so that designs without supervisors are covered too.
    for (*parents, key), value in list_absences(design):
        reduce(getitem, parents, design)[key] = value
    return design


def random_profile(random: Random) -> Block:
    """Return the document of a random profile with a fault every few days."""
    faults = {}
    for name in random.sample(sorted(_TARGETS), random.randint(2, 6)):
        every = {"law": "exponential", "mean": random.choice(["2d", "10d"])}
        fault = {"fault": name, "on": random.choice(_TARGETS[name]), "every": every, "source": "-"}
        if FAULT_KINDS[name].duration != "at once":
            lasts = ["5s", "1min", {"law": "lognormal", "median": "5min", "log-sd": 1.5}]
            fault["lasts"] = random.choice(lasts)
        faults[name] = fault | _FAULT_OPTIONS.get(name, {})
    people = {"acknowledge": "4min", "fix": "1h", "restart": "3min", "manual-failover": "30min"}
    return {"title": "storms", "faults": faults, "people": {"crew": 1, **people, "source": "-"}}


_TARGETS: Final[Mapping[str, tuple[str, ...]]] = {
    "kill": (
        "stores",
        "patroni",
        "etcd",
        "sentinels",
        "haproxy",
        "keepalived",
        "vip-manager",
        "applications",
    ),
    "restart": ("stores", "applications", "haproxy"),
    "down": ("hosts", "sites", "stores"),
    "hang": ("hosts", "stores", "patroni", "sentinels"),
    "disk-stall": ("hosts",),
    "slow": ("hosts",),
    "isolate": ("hosts",),
    "cut": ("site-paths",),
    "loss": ("hosts", "site-paths"),
    "delay": ("hosts", "site-paths"),
    "logins": ("stores",),
}
_FAULT_OPTIONS: Final[Mapping[str, Block]] = {
    "slow": {"factor": 10, "fsync": "300ms"},
    "loss": {"p-loss": 0.3},
    "delay": {"delay": "300ms"},
}


def _draw_block_options(random: Random, spec: str) -> Block:
    """Draw some options for the block with this class name."""
    return _draw_options(random, _SCHEMA["$defs"][spec])


def _draw_options(random: Random, schema: Block) -> Block:
    options = {}
    needed = schema.get("required", ())
    for key, field in schema.get("properties", {}).items():
        if key not in _PLACEMENT_KEYS and (key in needed or random.random() < _SHARE_OF_OPTIONS):
            values = _list_candidates(random, field)
            if values:
                options[key] = random.choice(values)
    return options


def _list_candidates(random: Random, schema: Block) -> list[Any]:
    """Return candidate values for an option; none if its schema is not supported."""
    if schema.get("title") == "duration":
        default_s = (schema.get("default") or 0) / NS_PER_S
        scaled = [format_duration(round(default_s * n * NS_PER_S)) for n in (0.2, 2, 5)]
        return scaled if default_s else [*_DURATIONS]
    if "enum" in schema:
        return [value for value in schema["enum"] if not isinstance(value, bool)]
    if "anyOf" in schema:
        return [*_list_candidates(random, variant) for variant in schema["anyOf"]]
    if "$ref" in schema:
        return [_draw_block_options(random, schema["$ref"].rpartition("/")[2])]
    if schema.get("type") == "integer":
        lower = schema.get("minimum", schema.get("exclusiveMinimum", -1) + 1)
        upper = schema.get("maximum", 10**9)
        numbers = (0, 1, 2, schema.get("default") or 1, 2 * (schema.get("default") or 1))
        return [number for number in numbers if lower <= number <= upper]
    return []


def _draw_restart(random: Random) -> Block:
    restart = random.choice(_RESTARTS)
    return {"restart": restart} if restart else {}


def _sample_hosts(random: Random, hosts: list[str], limit: int) -> list[str]:
    return random.sample(hosts, random.randint(1, min(limit, len(hosts))))


def _list_stores(design: Block) -> list[tuple[str, str]]:
    """Return each data store with its block."""
    blocks = ("redis", "mysql", "postgresql")
    return [(name, block) for block in blocks for name in design.get(block, {})]


def _add_redis(random: Random, design: Block, hosts: list[str]) -> None:
    master, *replicas = _sample_hosts(random, hosts, 3)
    version = {"version": random.choice(["7.0", "2015"])}
    servers = {"master": master, "replicas": replicas, **_draw_restart(random)}
    design["redis"] = {"cache": _draw_block_options(random, "RedisGroupSpec") | servers | version}
    if random.random() < 0.8:
        number = random.randint(1, 5)
        watch = {"quorum": random.randint(1, number), **_draw_restart(random)}
        watch["processes"] = {f"s{index}": random.choice(hosts) for index in range(1, number + 1)}
        needed = {"down-after-milliseconds": "5s", "failover-timeout": "1min", "parallel-syncs": 1}
        options = needed | _draw_block_options(random, "SentinelSpec")
        design["sentinel"] = {"cache": options | watch | version}


def _add_redis_cluster(random: Random, design: Block, hosts: list[str]) -> None:
    """Add a Redis Cluster with freely placed shards, and make the application use it."""
    shards = [random.choices(hosts, k=random.randint(1, 3)) for _ in range(random.randint(1, 5))]
    options = _draw_block_options(random, "RedisClusterSpec") | {
        "version": "7.0",
        **_draw_restart(random),
    }
    design["redis-cluster"] = {"carts": options | {"shards": shards}}
    use = {"resolver": "cluster", "write-rate": "30/s", "client": "redis-py"}
    design["applications"]["app"]["stores"]["carts"] = use


def _add_mysql(random: Random, design: Block, hosts: list[str]) -> None:
    master, *slaves = _sample_hosts(random, hosts, 3)
    servers = {"master": master, "slaves": slaves, **_draw_restart(random)}
    design["mysql"] = {"orders": _draw_block_options(random, "MySqlSpec") | servers}
    if slaves and random.random() < 0.6:
        design["mysql"]["orders"]["gtid-mode"] = "yes"
        watch = {"of": "orders", "host": random.choice(hosts), "master": master, "slaves": slaves}
        design["mysqlfailover"] = {
            "monitor": _draw_block_options(random, "MonitorSpec") | watch | _draw_restart(random)
        }


def _add_postgresql(random: Random, design: Block, hosts: list[str]) -> None:
    primary, *replicas = _sample_hosts(random, hosts, 4)
    servers = {"primary": primary, "replicas": replicas}
    design["postgresql"] = {"pg": _draw_block_options(random, "PostgresqlSpec") | servers}
    if random.random() < 0.85:
        design["patroni"] = {
            "pg": _draw_block_options(random, "PatroniSpec") | _draw_restart(random)
        }
        if random.random() < 0.7:
            members = _sample_hosts(random, hosts, 3)
            options = _draw_block_options(random, "EtcdSpec")
            design["etcd"] = options | {"members": members, **_draw_restart(random)}
        else:
            design["consul"] = _draw_consul(random, hosts)


def _add_vip_manager(random: Random, design: Block) -> None:
    """Add a vip-manager on every server's host, so that the address can follow the leader."""
    servers = [design["postgresql"]["pg"]["primary"], *design["postgresql"]["pg"]["replicas"]]
    kind = random.choice(["patroni", "etcd" if "etcd" in design else "consul"])
    dcs = {"dcs-type": kind}
    if kind != "patroni":
        dcs["trigger-key"] = "/service/pg/leader"
    if kind == "etcd":
        dcs["dcs-endpoints"] = design["etcd"]["members"]
    options = _draw_block_options(random, "VipManagerSpec") | {
        "version": random.choice(["2.8" if kind == "patroni" else "2.0", "4.2", "5.0"])
    }
    placement = {"hosts": servers}
    design["vip-manager"] = {"pg-address": options | dcs | placement | _draw_restart(random)}


def _draw_consul(random: Random, hosts: list[str]) -> Block:
    options = _draw_block_options(random, "ConsulSpec")
    return options | {"servers": _sample_hosts(random, hosts, 3), **_draw_restart(random)}


def _add_proxies(random: Random, design: Block, hosts: list[str]) -> None:
    checks = {"redis": "redis-check", "mysql": "mysql-check", "postgresql": "pgsql-check"}
    listen = {}
    for name, block in _list_stores(design):
        section = (
            _draw_block_options(random, "ListenSpec") if "ListenSpec" in _SCHEMA["$defs"] else {}
        )
        for key in ("check", "expect", "uri"):
            section.pop(key, None)
        section |= {"of": name, "check": random.choice(["connect", checks[block]])}
        if block == "redis" and random.random() < 0.5:
            section |= {"check": "tcp-check", "expect": "role:master"}
        if name in design.get("patroni", {}) and random.random() < 0.7:
            section |= {"check": "httpchk", "uri": "/primary"}
        listen[f"to-{name}"] = section
    proxy_hosts = random.sample(hosts, 2)
    timeouts = {"timeout-connect": "4s", "timeout-server": random.choice(["1min", "30min"])}
    design["haproxy"] = {
        "lb": {"hosts": proxy_hosts, **timeouts, "listen": listen, **_draw_restart(random)}
    }
    if random.random() < 0.5:
        priority = {host: 101 - number for number, host in enumerate(proxy_hosts)}
        script = {"of": "lb", "interval": "2s", "weight": random.choice([0, 2, -2])}
        design["keepalived"] = {
            "address": _draw_block_options(random, "VrrpInstanceSpec")
            | {"priority": priority, "track-script": {"check": script}, **_draw_restart(random)}
        }


def _add_endpoints(random: Random, design: Block) -> None:
    promoted = {*design.get("sentinel", {}), *design.get("patroni", {})}
    promoted |= {monitor["of"] for monitor in design.get("mysqlfailover", {}).values()}
    design["endpoint"] = {}
    for name, block in _list_stores(design):
        servers = design[block][name]
        spare = servers.get("replicas") or servers.get("slaves")
        managed = spare and name not in promoted
        providers = ["aurora", "rds-multi-az", "cloud-sql"] if managed else ["kubernetes"]
        options = _draw_block_options(random, "EndpointSpec") if managed else {}
        design["endpoint"][name] = options | {"provider": random.choice(providers)}


def _add_applications(random: Random, design: Block, hosts: list[str]) -> None:
    uses = {}
    for name, _ in _list_stores(design):
        use = {"write-rate": random.choice(["1/s", "2000/s"]), "connect-timeout": "1s"}
        use |= {"read-timeout": random.choice(["1s", "10min"]), "retry-interval": "1s"}
        use |= _draw_block_options(random, "StoreUseSpec")
        if name in design.get("patroni", {}) and "vip-manager" in design:
            use["resolver"] = "vip-manager"
        elif "haproxy" in design:
            resolver = "keepalived" if "keepalived" in design else "fixed"
            use |= {"resolver": resolver, "haproxy": f"to-{name}"}
        elif name in design.get("endpoint", {}):
            use["resolver"] = "endpoint"
        elif name in design.get("sentinel", {}):
            use["resolver"] = random.choice(["sentinel", "hosts"])
        else:
            use["resolver"] = random.choice(["fixed", "hosts"])
        uses[name] = use
    instances = {
        f"app{number}": host for number, host in enumerate(_sample_hosts(random, hosts, 3), 1)
    }
    app = {"instances": instances, "stores": uses, **_draw_restart(random)}
    design["applications"] = {"app": _draw_block_options(random, "ApplicationGroupSpec") | app}


def as_text(document: Block) -> str:
    """Serialise a document as the text of a file."""
    return json.dumps(document)
