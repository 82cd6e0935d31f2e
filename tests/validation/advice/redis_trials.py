"""Trials of the advice for Redis, Sentinel and Consul."""

from collections.abc import Mapping
from typing import Final

from tests.validation.advice.trial import NO_PROGRAM, A, B, C, Change, D, Trial


def _make_id(digit: str) -> str:
    return digit * 40


def sentinel_file(quorum: int = 2, host: str = A) -> str:
    """Return the file of a Sentinel that has never run."""
    return f"""port 26379
sentinel monitor shop {host} 6379 {quorum}
sentinel down-after-milliseconds shop 5000
"""


SENTINEL_CONF: Final = f"""port 26379
sentinel myid {_make_id("a")}
sentinel monitor shop {A} 6379 2
sentinel down-after-milliseconds shop 5000
sentinel known-replica shop {B} 6379
sentinel known-replica shop {C} 6379
sentinel known-sentinel shop {B} 26379 {_make_id("b")}
sentinel known-sentinel shop {C} 26379 {_make_id("c")}
"""

REDIS: Final = """port 6379
appendonly yes
protected-mode no
min-replicas-to-write 1
min-replicas-max-lag 10
"""

REPLICA: Final = f"{REDIS}replicaof {A} 6379\n"

_LONE_SERVER: Final = 'server = true\nbootstrap_expect = 1\ndata_dir = "/var/lib/consul"\n'

NODES: Final = """{0}1 192.0.2.11:6379@16379 myself,master - 0 0 1 connected 0-5460
{0}2 192.0.2.12:6379@16379 master - 0 1 2 connected 5461-10922
{0}3 192.0.2.13:6379@16379 master - 0 1 3 connected 10923-16383
{0}4 192.0.2.12:6380@16380 slave {0}1 0 1 1 connected
{0}5 192.0.2.13:6380@16380 slave {0}2 0 1 2 connected
{0}6 192.0.2.11:6380@16380 slave {0}3 0 1 3 connected
""".format("7" * 39)
"""Output of CLUSTER NODES in which no shard has both nodes on one host."""

CLUSTERED: Final = f"{REDIS}cluster-enabled yes\ncluster-node-timeout 15000\n"

CONSUL_SERVICE: Final = f"""data_dir = "data"
bind_addr = "{A}"
service {{
  name = "redis"
  check {{
    tcp = "localhost:6379"
    interval = "7"
  }}
}}
"""

ROLE_CHECK: Final = CONSUL_SERVICE.replace('"7"', '"7s"').replace(
    'tcp = "localhost:6379"', 'args = ["sh", "-c", "redis-cli role | grep -q master || exit 2"]'
)
DEREGISTERS: Final = 'deregister_critical_service_after = "5m"\n    '
_REJECTS_REPLICAS: Final = "slave && exit 2; exit 0"

_VALKEY_SENTINELS: Final = f"""services:
  one: &sentinel
    image: bitnami/valkey-sentinel:9.1.0
    environment: {{VALKEY_PRIMARY_HOST: {A}}}
  two: *sentinel
  three: *sentinel
"""

_STALE_ENTRY: Final = f"sentinel known-sentinel shop {B} 0 {_make_id('d')}\n"

_POD: Final = "redis-0.redis.shop.svc"
_BY_POD_NAME: Final = f"sentinel resolve-hostnames yes\n{sentinel_file(host=_POD)}"

TRIALS: Final[Mapping[str, Trial]] = {
    "role-check-only-warns": Trial(
        {"consul.hcl": ROLE_CHECK.replace("exit 2", "exit 1")},
        (Change("consul.hcl", "exit 1", "exit 2"),),
    ),
    "role-check-only-warns, dead server": Trial(
        {"consul.hcl": ROLE_CHECK.replace("redis-cli", "redis-cli ping || exit 1; redis-cli")},
        (Change("consul.hcl", "exit 1", "exit 2"),),
        tried=NO_PROGRAM,
    ),
    "dead-server-passes-the-check": Trial(
        {"consul.hcl": ROLE_CHECK.replace("master || exit 2", _REJECTS_REPLICAS)},
        (Change("consul.hcl", _REJECTS_REPLICAS, "master || exit 2", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "replica-accepts-writes": Trial(
        {"redis.conf": f"{REPLICA}replica-read-only no\n"},
        (Change("redis.conf", "replica-read-only no", "replica-read-only yes"),),
        tried=NO_PROGRAM,
    ),
    "stale-down-reports": Trial(
        {"compose.yaml": _VALKEY_SENTINELS},
        (Change("compose.yaml", "9.1.0", "9.1.4"),),
        tried=NO_PROGRAM,
    ),
    "replica-deregistered": Trial(
        {"consul.hcl": ROLE_CHECK.replace("interval", f"{DEREGISTERS}interval")},
        (Change("consul.hcl", DEREGISTERS, "", in_words=True),),
    ),
    "down-after-too-short": Trial(
        {"sentinel.conf": SENTINEL_CONF.replace("5000", "500")},
        (Change("sentinel.conf", "shop 500", "shop 2000", in_words=True),),
    ),
    "too-few-sentinels-left": Trial(
        {"sentinel.conf": SENTINEL_CONF.replace("6379 2", "6379 3")},
        (Change("sentinel.conf", "6379 3", "6379 2", in_words=True),),
    ),
    "too-few-sentinels-left, two hosts": Trial(
        {"one.conf": sentinel_file(1), "two.conf": sentinel_file(1)},
        (Change("three.conf", "", sentinel_file(1), in_words=True),),
    ),
    "dead-sentinels-counted": Trial(
        {"sentinel.conf": SENTINEL_CONF + _STALE_ENTRY},
        (Change("sentinel.conf", _STALE_ENTRY, "", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "master-at-localhost": Trial(
        {"sentinel.conf": sentinel_file(host="127.0.0.1")},
        (Change("sentinel.conf", "127.0.0.1", A, in_words=True),),
    ),
    "cut-off-master-takes-writes": Trial(
        {"sentinel.conf": SENTINEL_CONF, "redis.conf": "port 6379\nprotected-mode no\n"},
        (
            Change("redis.conf", "port", "min-replicas-to-write 1\nport"),
            Change("redis.conf", "port", "min-replicas-max-lag 10\nport"),
        ),
    ),
    "needs-every-replica": Trial(
        {"sentinel.conf": SENTINEL_CONF, "redis.conf": REDIS.replace("write 1", "write 2")},
        (Change("redis.conf", "min-replicas-to-write 2", "min-replicas-to-write 1"),),
    ),
    "no-replica-to-promote": Trial(
        {"sentinel.conf": sentinel_file(), "redis.conf": f"{REPLICA}replica-priority 0\n"},
        (Change("redis.conf", "replica-priority 0", "replica-priority 100"),),
    ),
    "restart-loses-everything": Trial(
        {
            "sentinel.conf": SENTINEL_CONF,
            "redis.conf": f'{REDIS}save ""\n'.replace("only yes", "only no"),
        },
        (Change("redis.conf", "appendonly no", "appendonly yes"),),
    ),
    "restart-forgets-failover": Trial(
        {
            "sentinel.conf": SENTINEL_CONF,
            "redis.conf": f"{REDIS}replica-announce-ip {B}\n",
            "redis.service": "[Service]\nRestart=always\n"
            f"ExecStart=/usr/bin/redis-server /etc/redis/redis.conf --replicaof {A} 6379\n",
        },
        (
            Change("redis.service", f" --replicaof {A} 6379", "", in_words=True),
            Change("redis.conf", "port", f"replicaof {A} 6379\nport", in_words=True),
        ),
        tried="forgotten-roles",
    ),
    "sentinel-forgets-to-ping": Trial(
        {"sentinel.conf": SENTINEL_CONF.replace("known-replica", "known-slave")},
        (Change("sentinel.conf", "port", "port", in_words=True),),
        tried="redis-2.8-real, redis-real",
    ),
    "sentinel-forgets-to-ping, by version": Trial(
        {"sentinel.conf": SENTINEL_CONF},
        (Change("sentinel.conf", "port", "port", in_words=True),),
        {"redis": "4.0.9"},
        tried="redis-2.8-real, redis-real",
    ),
    "master-cannot-log-in": Trial(
        {"redis.conf": f"{REPLICA}requirepass one\n"},
        (
            Change(
                "redis.conf", "requirepass one", "requirepass one\nmasterauth one", in_words=True
            ),
        ),
    ),
    "master-cannot-log-in, two passwords": Trial(
        {"redis.conf": f"{REPLICA}requirepass one\nmasterauth two\n"},
        (Change("redis.conf", "masterauth two", "masterauth one", in_words=True),),
    ),
    "sentinel-cannot-log-in": Trial(
        {"sentinel.conf": SENTINEL_CONF, "redis.conf": f"{REDIS}requirepass one\nmasterauth one\n"},
        (
            Change(
                "sentinel.conf",
                "sentinel down",
                "sentinel auth-pass shop one\nsentinel down",
                in_words=True,
            ),
        ),
    ),
    "sentinel-passwords-differ": Trial(
        {f"{name}.conf": f"{SENTINEL_CONF}requirepass {name}\n" for name in ("one", "two")},
        (Change("two.conf", "requirepass two", "requirepass one", in_words=True),),
    ),
    "loopback-bound-first": Trial(
        {"sentinel.conf": f"bind 127.0.0.1 {A}\n{SENTINEL_CONF}"},
        (Change("sentinel.conf", f"bind 127.0.0.1 {A}", f"bind {A} 127.0.0.1"),),
        versions={"redis": "6.2.6"},
    ),
    "several-servers-bootstrap": Trial(
        {f"{host}.hcl": f'{_LONE_SERVER}bind_addr = "{host}"\n' for host in (A, C, D)},
        tuple(Change(f"{host}.hcl", "= 1", "= 3", in_words=True) for host in (A, C, D)),
    ),
    "listens-at-localhost": Trial(
        {"redis.conf": f"{REPLICA}bind 127.0.0.1\n".replace("protected-mode no\n", "")},
        (
            Change("redis.conf", "bind 127.0.0.1", f"bind {B} 127.0.0.1", in_words=True),
            Change("redis.conf", "port", "protected-mode no\nport"),
        ),
    ),
    "protected-mode-refuses-peers": Trial(
        {"redis.conf": REPLICA.replace("mode no", "mode yes")},
        (Change("redis.conf", "protected-mode yes", "protected-mode no"),),
    ),
    "same-sentinel-id": Trial(
        {
            f"{name}.conf": f"bind {host}\nsentinel myid {_make_id('a')}\n{sentinel_file()}"
            for name, host in (("one", A), ("two", B))
        },
        (Change("two.conf", f"sentinel myid {_make_id('a')}\n", "", in_words=True),),
    ),
    "hostname-may-vanish": Trial(
        {"sentinel.conf": _BY_POD_NAME},
        (Change("sentinel.conf", _POD, A, in_words=True),),
        tried=NO_PROGRAM,
    ),
    "hostname-blocks-failover": Trial(
        {"sentinel.conf": f"{_BY_POD_NAME}sentinel announce-hostnames yes\n"},
        (Change("sentinel.conf", _POD, A, in_words=True),),
        {"redis": "6.2.6"},
        tried=NO_PROGRAM,
    ),
    "sentinel-monitors-replica": Trial(
        {"sentinel.conf": sentinel_file(host=B), "redis.conf": f"{REPLICA}bind {B}\n"},
        (Change("sentinel.conf", B, A, in_words=True),),
        tried=NO_PROGRAM,
    ),
    "wrong-announced-address": Trial(
        {"sentinel.conf": sentinel_file(), "redis.conf": f"{REPLICA}replica-announce-ip {A}\n"},
        (Change("redis.conf", f"announce-ip {A}", f"announce-ip {B}", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "wrong-announced-address, not bound": Trial(
        {"sentinel.conf": f"{sentinel_file()}bind {B}\nsentinel announce-ip 198.51.100.1\n"},
        (Change("sentinel.conf", "198.51.100.1", B, in_words=True),),
        tried=NO_PROGRAM,
    ),
    "announced-name-not-resolved": Trial(
        {"sentinel.conf": sentinel_file(), "redis.conf": f"{REPLICA}replica-announce-ip db2\n"},
        (Change("sentinel.conf", "port", "sentinel resolve-hostnames yes\nport"),),
        versions={"redis": "7.0.15"},
        tried=NO_PROGRAM,
    ),
    "masters-share-sentinels": Trial(
        {"sentinel.conf": f"{sentinel_file()}sentinel monitor cart {B} 6379 2\n"},
        (Change("sentinel.conf", f"sentinel monitor cart {B} 6379 2\n", "", in_words=True),),
        tried=NO_PROGRAM,
    ),
    "hostname-not-resolved": Trial(
        {"sentinel.conf": sentinel_file(host="localhost")},
        (Change("sentinel.conf", "port", "sentinel resolve-hostnames yes\nport"),),
        {"redis": "7.0.15"},
    ),
    "command-renamed": Trial(
        {"sentinel.conf": SENTINEL_CONF, "redis.conf": f'{REDIS}rename-command CONFIG ""\n'},
        (Change("redis.conf", 'rename-command CONFIG ""\n', "", in_words=True),),
    ),
    "duration-without-unit": Trial(
        {"consul.hcl": CONSUL_SERVICE},
        (Change("consul.hcl", 'interval = "7"', 'interval = "7s"'),),
    ),
    "sentinels-disagree": Trial(
        {
            "one.conf": sentinel_file(),
            "two.conf": sentinel_file(host=B),
            "three.conf": sentinel_file(),
        },
        (Change("two.conf", B, A, in_words=True),),
    ),
    "refused-line": Trial(
        {"redis.conf": f"{REDIS}# ---\nmaxmemory 100mb # of 200\n"},
        (
            Change(
                "redis.conf", "maxmemory 100mb # of 200", "# of 200\nmaxmemory 100mb", in_words=True
            ),
        ),
    ),
    "refused-line, values missing": Trial(
        {"sentinel.conf": sentinel_file().replace(" 6379 2", " 6379")},
        (Change("sentinel.conf", " 6379", " 6379 2", in_words=True),),
    ),
    "refused-line, misspelt": Trial(
        {"sentinel.conf": SENTINEL_CONF.replace("after-milliseconds", "after-miliseconds")},
        (
            Change(
                "sentinel.conf", "down-after-miliseconds", "down-after-milliseconds", in_words=True
            ),
        ),
    ),
    "number-cut-off": Trial(
        {"sentinel.conf": SENTINEL_CONF.replace("5000", "5s")},
        (Change("sentinel.conf", "5s", "5000", in_words=True),),
    ),
    "most-masters-on-one-host": Trial(
        {"nodes.txt": NODES.replace("2 192.0.2.12:6379@16379", "2 192.0.2.11:6381@16381")},
        (Change("nodes.txt", "192.0.2.11:6381@16381", "192.0.2.12:6379@16379", in_words=True),),
    ),
    "cluster-ignores-priority": Trial(
        {"redis.conf": "cluster-enabled yes\nprotected-mode no\nreplica-priority 0\n"},
        (Change("redis.conf", "priority 0\n", "priority 0\ncluster-replica-no-failover yes\n"),),
    ),
    "no-replica-elsewhere": Trial(
        {
            "nodes.txt": NODES.replace("4 192.0.2.12", "4 192.0.2.11").replace(
                "6 192.0.2.11:6380@16380", "6 192.0.2.12:6381@16381"
            )
        },
        (Change("nodes.txt", "4 192.0.2.11", "4 192.0.2.12", in_words=True),),
    ),
}
