"""A seeded generator of valid, plausible designs over all modelled systems.

``generate_design(seed)`` returns the YAML text that a user might write: short forms, common option
values, and usual or degenerate placements. Hosts have unusual names, in no order. It imports
nothing from sengu, so a seed gives the same design for every release. For extreme values and
invalid designs, see ``random_designs.py``.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from itertools import count
from random import Random
from typing import Any, Final

import yaml

Block = dict[str, Any]

_P_OPTION: Final = 0.25
_YES: Final = (True,)
_OPTIONS: Final[Mapping[str, Mapping[str, Sequence[Any]]]] = {
    "redis": {
        "appendonly": _YES,
        "save": ("",),
        "version": ("6.2", "7.0"),
        "restart": ("5s", "30s", None),
    },
    "sentinel": {
        "down-after-milliseconds": ("2s", "5s", "10s"),
        "failover-timeout": ("30s", "1min"),
        "restart": ("5s", None),
    },
    "redis-cluster": {
        "cluster-node-timeout": ("5s", "10s"),
        "cluster-require-full-coverage": (False,),
        "appendonly": _YES,
    },
    "mysql": {"slave-net-timeout": ("4s", "30s"), "sync-binlog": (0, 1), "restart": ("5s", None)},
    "mysqlfailover": {"daemon": _YES, "interval": ("5s", "30s"), "force": _YES},
    "orchestrator": {
        "instance-poll-seconds": ("2s", "10s"),
        "recovery-period-block-seconds": ("5min",),
        "recover-non-writeable-master": _YES,
        "delay-master-promotion-if-sql-thread-not-up-to-date": _YES,
        "pre-failover-processes": ("set-old-master-read-only",),
    },
    "group-replication": {
        "version": ("8.0", "8.4"),
        "group-replication-member-expel-timeout": ("0s", "30s"),
        "group-replication-unreachable-majority-timeout": ("30s",),
        "group-replication-autorejoin-tries": (0, 10),
    },
    "galera": {"evs-suspect-timeout": ("10s",), "pc-recovery": (False,), "restart": ("5s", None)},
    "postgresql": {"synchronous-commit": ("local", "remote_apply")},
    "patroni": {
        "ttl": ("40s", "1min"),
        "loop-wait": ("5s",),
        "failsafe-mode": _YES,
        "synchronous-mode": _YES,
        "primary-start-timeout": ("0s", "1min"),
        "watchdog": ({"mode": "off"},),
    },
    "cloudnative-pg": {"failover-delay": ("10s",), "isolation-check": (False,)},
    "consul": {"raft-multiplier": (1,), "dns-config": ({"service-ttl": "5s"},)},
    "names": {"resolver": ({"nscd": True}, {"timeout": "1s"})},
    "haproxy": {"timeout-connect": ("1s", "4s"), "timeout-server": ("30s", "30min")},
    "listen": {"inter": ("1s", "3s"), "fall": (2, 5), "rise": (1, 3)},
    "keepalived": {"nopreempt": _YES, "advert-int": ("2s",)},
    "vip-manager": {"interval": ("500ms", "2s")},
    "mysql-router": {"ttl": ("5s",), "use-gr-notifications": _YES},
    "proxysql": {"connect-timeout-server-max": ("3s",)},
    "application": {"restart": ("5s", "30s")},
    "store": {"write-rate": ("5/s", "200/s")},
    "timeouts": {
        "connect-timeout": ("2s", "5s"),
        "read-timeout": ("5s", "30s"),
        "retry-interval": ("200ms", "5s"),
    },
    "call": {
        "timeout": ("2s", "5s"),
        "request-rate": ("10/s",),
        "client": ("curl", "go", "java", "node"),
    },
    "operator": {"alert-after": ("1min", "5min")},
}
"""Common values for some options of each block. Each option is set with probability _P_OPTION."""

_CLIENTS: Final = {
    "redis": ("redis-py", "ioredis", "go-redis", "lettuce", "jedis"),
    "mysql": ("hikaricp", "go-sql-driver", "mysql2", "pdo"),
    "postgresql": ("hikaricp", "psycopg", "pgx", "npgsql", "node-postgres", "django"),
}
_NETWORKS: Final = (
    ("zone", {"sites": "zones", "between-sites": "1ms"}),
    ("zone", {"sites": "zones", "between-sites": "2ms"}),
    ("room", {"sites": "rooms", "between-sites": "0.5ms"}),
    ("region", {"sites": "regions", "between-sites": "30ms"}),
)


class _Builder:
    """A design under construction. Each store's method returns how applications connect to it."""

    def __init__(self, random: Random, *, entangled: bool) -> None:
        self.random, self.entangled = random, entangled
        prefix, network = random.choice(_NETWORKS)
        self.sites = [f"{prefix}-{letter}" for letter in "abc"[: random.choice([1, 2, 3, 3])]]
        self.hosts: dict[str, str] = {}
        self.design: Block = {"hosts": self.hosts}
        if len(self.sites) > 1:
            self.design["network"] = dict(network)
        self.p_shared = random.choice([0.4, 1.0] if entangled else [0.0, 0.0, 0.4, 1.0])
        self.is_tiny = self.chance(0.08)
        self.occupied: defaultdict[str, set[str]] = defaultdict(set)
        self.web = self.place("web", "web", self.size(1, 2, 2, 2, 3))

    # Choices and placement --------------------------------------------------------------------

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def size(self, *sizes: int) -> int:
        return min(sizes) if self.is_tiny else self.random.choice(sizes)

    def options(self, block: str) -> Block:
        drawn = [key for key in _OPTIONS.get(block, {}) if self.chance(_P_OPTION)]
        return {key: self.random.choice(_OPTIONS[block][key]) for key in drawn}

    def add(self, block: str, name: str, keys: Block) -> Block:
        entry = keys | self.options(block)
        self.design.setdefault(block, {})[name] = entry
        return entry

    def place(self, program: str, prefix: str, number: int, p_shared: float = 0.0) -> list[str]:
        """Choose hosts for a program, one site after the other; a host runs it at most once."""
        first = self.random.choice([0, 0, 1])
        shares = self.chance(max(p_shared, self.p_shared))
        chosen = []
        for index in range(number):
            site = self.sites[(first + index) % len(self.sites)]
            local = [host for host in self.hosts if self.hosts[host] == site]
            free = [host for host in local if host not in self.occupied[program]]
            new = next(f"{prefix}{n}" for n in count(1) if f"{prefix}{n}" not in self.hosts)
            host = self.random.choice(free) if shares and free else new
            self.hosts[host] = site
            self.occupied[program].add(host)
            chosen.append(host)
        return chosen

    def place_voters(self, program: str, prefix: str, servers: list[str]) -> list[str]:
        """Choose hosts for a quorum: the store's own servers, or other hosts."""
        if len(servers) == 3 and self.chance(0.6):
            return list(servers)
        return self.place(program, prefix, self.size(1, 3, 3, 3), p_shared=0.6)

    def place_proxies(self, program: str) -> list[str]:
        """Choose hosts for a proxy: beside each application instance, or on its own."""
        if self.occupied[program].isdisjoint(self.web) and self.chance(0.7):
            self.occupied[program].update(self.web)
            return list(self.web)
        return self.place(program, "proxy", self.size(1, 2))

    def monitor_host(self) -> str:
        """Choose the host of a monitor or witness; several stores often share it."""
        if "ops1" in self.hosts and self.chance(0.7):
            return "ops1"
        return self.place(f"monitor{len(self.occupied)}", "ops", 1)[0]

    # Shared services --------------------------------------------------------------------------

    def consul(self) -> Block:
        if "consul" not in self.design:
            servers = self.place("consul", "consul", self.size(1, 3, 3, 3), p_shared=0.7)
            self.design["consul"] = {"servers": servers} | self.options("consul")
            if self.chance(0.4):
                self.design["names"] = self.options("names")
        return self.design["consul"]

    def kubernetes(self) -> None:
        if "kubernetes" not in self.design:
            nodes = self.place("kubernetes", "control", self.size(1, 3, 3), p_shared=0.3)
            self.design["kubernetes"] = {"control-plane": nodes}

    def via_consul(self, name: str, check: str) -> Block:
        interval = {"interval": self.random.choice(["5s", "10s", "30s"])}
        self.consul().setdefault("services", {})[name] = {check: interval}
        return {"resolver": "system" if "names" in self.design else "consul"}

    def via_haproxy(self, name: str, **section: Any) -> Block:
        if "haproxy" not in self.design:
            has_vip = self.chance(0.45)
            hosts = self.place("haproxy", "lb", 2) if has_vip else self.place_proxies("haproxy")
            self.add("haproxy", "lb", {"hosts": hosts, "listen": {}})
            if has_vip:
                self.add("keepalived", "vip", {"priority": list(hosts)})
        listen = {"of": name, **section} | self.options("listen")
        self.design["haproxy"]["lb"]["listen"][f"to-{name}"] = listen
        resolver = "keepalived" if "keepalived" in self.design else "fixed"
        return {"resolver": resolver, "haproxy": f"to-{name}"}

    def via_proxy(self, block: str, name: str) -> Block:
        self.add(block, name, {"hosts": self.place_proxies(block)})
        return {"resolver": block.removeprefix("mysql-")}

    # Data stores ------------------------------------------------------------------------------

    def replicated(self, block: str, name: str, *sizes: int) -> list[str]:
        first, *replicas = servers = self.place(block, name, self.size(*sizes))
        role = "primary" if block == "postgresql" else "master"
        self.add(block, name, {role: first} | ({"replicas": replicas} if replicas else {}))
        return servers

    def unmanaged(self, name: str, block: str) -> Block:
        self.replicated(block, name, 1, 2, 2)
        return {"resolver": self.random.choice(["fixed", "hosts"])}

    def sentinel(self, name: str) -> Block:
        servers = self.replicated("redis", name, 1, 2, 2, 3, 3, 3)
        hosts = self.place_voters("sentinel", "watch", servers)
        if len(servers) == 2 and self.chance(0.7):
            hosts = [*servers, self.monitor_host()]
        processes = {f"{name}-s{number}": host for number, host in enumerate(hosts, 1)}
        self.add("sentinel", name, {"processes": processes})
        if len(servers) > 1 and self.chance(0.3):
            self.design["redis"][name]["min-replicas-to-write"] = 1
        route = self.random.choice(["sentinel", "sentinel", "haproxy", "consul"])
        if route == "consul":
            return self.via_consul(name, "check")
        return self.via_haproxy(name) if route == "haproxy" else {"resolver": "sentinel"}

    def redis_cluster(self, name: str) -> Block:
        hosts = self.place("redis", name, self.size(1, 3, 3, 3, 6))
        copies = min(len(hosts), self.size(1, 2, 2, 2))
        step = 2 if len(hosts) == 6 else 1
        shards = [
            [hosts[(step * shard + copy) % len(hosts)] for copy in range(copies)]
            for shard in range(3)
        ]
        self.add("redis-cluster", name, {"shards": shards})
        return {"resolver": "cluster"}

    def mysql(self, name: str) -> list[str]:
        servers = self.replicated("mysql", name, 2, 2, 3)
        if self.chance(0.4):
            semi_sync = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled")
            self.design["mysql"][name] |= dict.fromkeys(semi_sync, True)
        return servers

    def mysqlfailover(self, name: str) -> Block:
        master, replica, *_ = servers = self.mysql(name)
        placement = {"of": name, "host": self.monitor_host()}
        monitor = self.add("mysqlfailover", f"{name}-monitor", placement)
        route = self.random.choice(["hosts", "haproxy", "consul"])
        if route != "consul":
            if (self.chance(0.3) or self.entangled) and monitor["host"] not in servers:
                monitor["exec-before"] = "power-off-old-master"
            return self.via_haproxy(name) if route == "haproxy" else {"resolver": "hosts"}
        names = {"master-name": f"{name}-master", "slave-name": f"{name}-replica"}
        self.design["mysql"][name]["published"] = names
        nodes = self.consul().setdefault("external-nodes", {})
        nodes.update(zip(names.values(), (master, replica), strict=True))
        monitor |= {"exec-before": "deregister-master-db.sh", "exec-after": "register-master-db.sh"}
        return {"resolver": "consul", "lookup": f"{name}-master.node.dc1.consul"}

    def orchestrator(self, name: str) -> Block:
        servers = self.mysql(name)
        hosts = self.place_voters("orchestrator", "orc", servers)
        orchestrator = self.add("orchestrator", name, {"hosts": hosts})
        if (self.chance(0.4) or self.entangled) and {*hosts}.isdisjoint(servers):
            orchestrator["pre-failover-processes"] = "power-off-old-master"
        return self.via_proxy("proxysql", name) if self.chance(0.6) else self.via_haproxy(name)

    def group_replication(self, name: str) -> Block:
        members = self.place("mysql", name, self.size(1, 2, 3, 3, 3, 3, 3, 5))
        self.add("group-replication", name, {"members": members})
        route = self.random.choice(["mysql-router", "mysql-router", "proxysql", "hosts"])
        return {"resolver": "hosts"} if route == "hosts" else self.via_proxy(route, name)

    def galera(self, name: str) -> Block:
        members = self.place("mysql", name, self.size(1, 2, 2, 3, 3, 3, 3))
        cluster = self.add("galera", name, {"members": members})
        if len(members) == 2 and self.chance(0.7):
            cluster["garbd"] = self.place("mysql", "arbiter", 1, p_shared=0.5)
        if self.chance(0.4):
            return self.via_proxy("proxysql", name)
        return self.via_haproxy(name, **({"backup": members[1:]} if self.chance(0.7) else {}))

    def patroni(self, name: str) -> Block:
        servers = self.replicated("postgresql", name, 1, 2, 2, 3, 3, 3)
        patroni = self.add("patroni", name, {})
        if self.entangled:
            patroni["watchdog"] = {"device": "/dev/watchdog"}
        dcs = self.random.choice(["etcd", "etcd", "etcd", "consul", "kubernetes"])
        if dcs == "etcd":
            self.design["etcd"] = {"members": self.place_voters("etcd", "etcd", servers)}
        elif dcs == "consul":
            self.consul()
        else:
            self.kubernetes()
        route = self.random.choice(["haproxy", "haproxy", "hosts", "address"])
        if route == "address" and dcs == "kubernetes":
            self.add("endpoint", name, {"provider": "kubernetes"})
            return {"resolver": "endpoint"}
        if route == "address":
            self.add("vip-manager", f"{name}-vip", {"hosts": list(servers)})
            return {"resolver": "vip-manager"}
        return self.via_haproxy(name) if route == "haproxy" else {"resolver": "hosts"}

    def cloudnative_pg(self, name: str) -> Block:
        servers = self.replicated("postgresql", name, 1, 2, 3, 3, 3)
        self.kubernetes()
        cluster = self.add("cloudnative-pg", name, {})
        if self.chance(0.5):
            cluster["operator"] = [self.random.choice(servers)]
        if len(servers) == 3 and self.chance(0.3):
            cluster["synchronous"] = {"number": 1}
        self.add("endpoint", name, {"provider": "kubernetes"})
        return {"resolver": "endpoint"}

    def managed(self, name: str) -> Block:
        # A host has at most one endpoint, and any PostgreSQL server may get one.
        self.occupied["mysql"] |= self.occupied["postgresql"]
        self.occupied["postgresql"].update(
            self.replicated(self.random.choice(["mysql", "postgresql"]), name, 2)
        )
        provider = self.random.choice(["aurora", "rds-multi-az", "cloud-sql"])
        self.add("endpoint", name, {"provider": provider})
        return {"resolver": "endpoint"}

    # Applications -----------------------------------------------------------------------------

    def client_options(self, store: str) -> Block:
        """Choose either a client library, which has its own timeouts, or explicit timeouts."""
        blocks = [block for block in self.design if store in self.design[block]]
        family = next((key for key in _CLIENTS if any(key in block for block in blocks)), "mysql")
        if self.chance(0.3):
            return {"client": self.random.choice(_CLIENTS[family])} | self.options("store")
        return self.options("timeouts") | self.options("store")

    def add_applications(self, stores: dict[str, Block]) -> None:
        """Add a public application, which may call a chain of internal ones."""
        names = ["web", "api", "billing"][: self.random.choice([1, 1, 1, 1, 1, 2, 2, 3])]
        caller = self.add_application("web", self.web)
        for name in names[1:]:
            route = self.random.choice(["consul", "consul", "haproxy", "haproxy", "hosts-file"])
            route = "hosts-file" if self.entangled and self.chance(0.5) else route
            call = self.options("call")
            hosts = self.place(name, name, self.size(1, 2, 2, 3))
            if route == "haproxy":
                call |= self.via_haproxy(name)
            elif route == "consul" or "consul" in self.design:
                call |= self.via_consul(name, "http-check")
            else:
                self.design.setdefault("hosts-file", {"entries": {}})["entries"][name] = hosts
                call["resolver"] = "system"
            caller["calls"] = {name: call}
            caller = self.add_application(name, hosts)
        for store, use in stores.items():
            application = self.design["applications"][self.random.choice(names)]
            application.setdefault("stores", {})[store] = use | self.client_options(store)

    def add_subnets(self) -> None:
        """Give each site a subnet, so that callers prefer the lines of their own site."""
        self.design["hosts-file"]["multi"] = True
        self.design["hosts"] = {
            host: {"site": site, "address": f"10.0.{self.sites.index(site)}.{number}/24"}
            for number, (host, site) in enumerate(self.hosts.items(), 1)
        }

    def add_application(self, name: str, hosts: list[str]) -> Block:
        application = {"instances": list(hosts)} | self.options("application")
        self.design.setdefault("applications", {})[name] = application
        return application


_STORES: Final[Mapping[str, Callable[[_Builder, str], Block]]] = {
    "redis": lambda builder, name: builder.unmanaged(name, "redis"),
    "mysql": lambda builder, name: builder.unmanaged(name, "mysql"),
    "postgresql": lambda builder, name: builder.unmanaged(name, "postgresql"),
    "sentinel": _Builder.sentinel,
    "redis-cluster": _Builder.redis_cluster,
    "mysqlfailover": _Builder.mysqlfailover,
    "orchestrator": _Builder.orchestrator,
    "group-replication": _Builder.group_replication,
    "galera": _Builder.galera,
    "patroni": _Builder.patroni,
    "cloudnative-pg": _Builder.cloudnative_pg,
    "managed": _Builder.managed,
}
SYSTEMS: Final = tuple(_STORES)
"""The kinds of data store. ``redis``, ``mysql`` and ``postgresql`` have no automatic failover."""

_WEIGHTS: Final = {"redis": 1, "mysql": 1, "postgresql": 1, "managed": 2, "sentinel": 6}
_WEIGHTS_OF_OTHERS: Final = 3
_FENCING: Final = ("mysqlfailover", "orchestrator", "patroni")
_STORE_NAMES: Final = (
    *("orders", "carts", "users", "stock", "queue"),
    *("ledger", "search", "tokens", "prices", "events"),
)


def generate_document(
    seed: int,
    *,
    stores: int | None = None,
    systems: Sequence[str] = SYSTEMS,
    entangled: bool = False,
) -> Block:
    """Return the design of a seed as a dict; see ``generate_design``.

    An ``entangled`` design has what shortcuts find hardest: several stores on shared hosts, fencing
    and watchdogs wherever they are possible, and callers that prefer their own subnet.
    """
    random, usual = Random(seed), [2, 2, 2, 3] if entangled else [1, 1, 1, 1, 1, 1, 1, 2, 2, 3]
    number = random.choice(usual) if stores is None else stores
    if not 1 <= number <= len(_STORE_NAMES):
        raise ValueError(f"stores must be between 1 and {len(_STORE_NAMES)}, not {number}")
    builder, uses = _Builder(random, entangled=entangled), {}
    for name in _STORE_NAMES[:number]:
        # A design has at most one Patroni cluster.
        allowed = [kind for kind in systems if kind != "patroni" or kind not in builder.design]
        weights = [_WEIGHTS.get(kind, _WEIGHTS_OF_OTHERS) for kind in allowed]
        if entangled:
            weights = [
                w * (2 if kind in _FENCING else 1) for kind, w in zip(allowed, weights, strict=True)
            ]
        uses[name] = _STORES[random.choices(allowed, weights)[0]](builder, name)
    builder.add_applications(uses)
    if entangled and "hosts-file" in builder.design and "names" not in builder.design:
        builder.add_subnets()
    return scramble_hosts(builder.design, seed)


_HOST_NAMES: Final = (
    *("{host}", "{host}", "n{number}", "{letter}-{host}", "{letter}_{number}"),
    *("{letter}{number}.example.com", "{number}-{host}", "N{number}", "ip-10-0-0-{number}"),
)


def scramble_hosts(design: Block, seed: int) -> Block:
    """Return the same design with other host names, and with its hosts and instances shuffled.

    ``hosts`` must have a key for each host, and nothing else may have the name of one.
    """
    random = Random(f"hosts {seed}")
    hosts = random.sample([*design["hosts"]], len(design["hosts"]))
    numbers = random.sample(range(2, 10 + 2 * len(hosts)), len(hosts))
    names = {}
    for host, number in zip(hosts, numbers, strict=True):
        pattern = random.choice(_HOST_NAMES)
        names[host] = pattern.format(host=host, number=number, letter=random.choice("agqz"))

    def rename(node: Any) -> Any:
        if isinstance(node, dict):
            return {rename(key): rename(value) for key, value in node.items()}
        if isinstance(node, list):
            return [rename(item) for item in node]
        return names.get(node, node)

    scrambled = rename(design | {"hosts": {host: design["hosts"][host] for host in hosts}})
    for application in scrambled["applications"].values():
        random.shuffle(application["instances"])
    return scrambled


def generate_design(
    seed: int, *, stores: int | None = None, systems: Sequence[str] = SYSTEMS
) -> str:
    """Return the YAML text of a valid design.

    Args:
        seed: Selects the design.
        stores: The number of data stores, from 1 to 10. By default 1, and sometimes 2 or 3. They
            may share hosts, Consul, HAProxy, Kubernetes or a monitor's host.
        systems: The kinds of data store to choose from, a subset of ``SYSTEMS``.
    """
    return to_yaml(generate_document(seed, stores=stores, systems=systems))


class _Dumper(yaml.SafeDumper):
    def ignore_aliases(self, data: Any) -> bool:
        return True


def to_yaml(design: Block) -> str:
    """Serialise a design, keeping the order of its entries."""
    return yaml.dump(design, Dumper=_Dumper, sort_keys=False, default_flow_style=None, width=100)
