"""Trials of the advice for HAProxy in front of two database servers."""

from collections.abc import Mapping
from typing import Final

from tests.validation.advice.patroni_trials import SECOND, patroni_file
from tests.validation.advice.redis_trials import REDIS, SENTINEL_CONF
from tests.validation.advice.trial import NO_PROGRAM, A, B, C, Change, Trial

_PRIMARY_CHECK: Final = "option httpchk OPTIONS /primary"

_OPTIONS: Final = "port 8008 on-marked-down shutdown-sessions"
_CLOSE_SESSIONS: Final = "default-server on-marked-down shutdown-sessions"


def proxy_file(
    lines: str, server: str = "check port 8008", port: int = 5432, mode: str = "tcp"
) -> str:
    """Return a file whose backend has these lines, and these options on both servers."""
    return f"""defaults
  mode {mode}
  timeout connect 4s
  timeout client 30m
  timeout server 30m
frontend db
  bind 127.0.0.1:5000
  default_backend db
backend db
  {lines}
  server db1 {A}:{port} {server}
  server db2 {B}:{port} {server}
"""


LEADER: Final = proxy_file(f"{_PRIMARY_CHECK}\n  {_CLOSE_SESSIONS}")

_ROLE: Final = r"""option tcp-check
  tcp-check send info\ replication\r\n
  tcp-check expect string role:master"""

_LOGIN: Final = r"""tcp-check send AUTH\ PASSWORD\r\n
  tcp-check expect string +OK
  tcp-check send info"""

TRIALS: Final[Mapping[str, Trial]] = {
    "server-at-localhost": Trial(
        {
            "patroni.yml": patroni_file().replace(f"address: {A}:5432", "address: 127.0.0.1:5432"),
            "haproxy.cfg": LEADER,
        },
        (Change("patroni.yml", "127.0.0.1:5432", f"{A}:5432", in_words=True),),
    ),
    "proxy-slower-than-lease": Trial(
        {
            "patroni.yml": patroni_file("", "ttl: 30"),
            "haproxy.cfg": LEADER.replace("check port", "check inter 10s fastinter 9s fall 5 port"),
        },
        (
            Change("haproxy.cfg", "inter 10s fastinter 9s fall 5", "inter 3s fastinter 3s fall 3"),
            Change("haproxy.cfg", "timeout connect", "timeout check 5s\n  timeout connect"),
            Change("haproxy.cfg", "inter 10s fastinter 9s fall 5", "inter 3s fastinter 3s fall 3"),
        ),
    ),
    "sessions-stay": Trial(
        {"patroni.yml": patroni_file(), "haproxy.cfg": proxy_file(_PRIMARY_CHECK)},
        (Change("haproxy.cfg", "server db1", f"{_CLOSE_SESSIONS}\n  server db1"),),
    ),
    "writes-go-to-replicas": Trial(
        {
            "patroni.yml": patroni_file(),
            "haproxy.cfg": proxy_file("option pgsql-check", "check"),
        },
        (
            Change("haproxy.cfg", "option pgsql-check", _PRIMARY_CHECK),
            Change("haproxy.cfg", f"{A}:5432 check", f"{A}:5432 check {_OPTIONS}"),
            Change("haproxy.cfg", f"{B}:5432 check", f"{B}:5432 check {_OPTIONS}"),
        ),
    ),
    "writes-go-to-replicas, of Redis": Trial(
        {
            "sentinel.conf": SENTINEL_CONF.replace(f"replica shop {C}", f"replica shop {B}")
            + "sentinel auth-pass shop PASSWORD\n",
            "redis.conf": f"{REDIS}requirepass PASSWORD\nmasterauth PASSWORD\n",
            "haproxy.cfg": proxy_file(f"option redis-check\n  {_CLOSE_SESSIONS}", "check", 6379),
        },
        (
            Change(
                "haproxy.cfg", "option redis-check", _ROLE.replace("tcp-check send info", _LOGIN)
            ),
        ),
    ),
    "check-sends-no-request": Trial(
        {
            "patroni.yml": patroni_file(),
            "haproxy.cfg": proxy_file(f"http-check expect status 200\n  {_CLOSE_SESSIONS}").replace(
                "mode tcp", f"mode tcp\n  {_PRIMARY_CHECK}"
            ),
        },
        (Change("haproxy.cfg", "http-check expect", f"{_PRIMARY_CHECK}\n  http-check expect"),),
        versions={"haproxy": "2.6"},
    ),
    "check-misses-patroni": Trial(
        {
            "patroni.yml": patroni_file(),
            "haproxy.cfg": proxy_file(f"{_PRIMARY_CHECK}\n  {_CLOSE_SESSIONS}", "check port 5432"),
        },
        (
            Change("haproxy.cfg", "check port 5432", "check port 8008"),
            Change("haproxy.cfg", "check port 5432", "check port 8008"),
        ),
    ),
    "check-misses-patroni, by its page": Trial(
        {
            "patroni.yml": patroni_file(),
            "haproxy.cfg": proxy_file(f"option httpchk GET /up\n  {_CLOSE_SESSIONS}"),
        },
        (Change("haproxy.cfg", "option httpchk GET /up", _PRIMARY_CHECK),),
    ),
    "servers-not-checked": Trial(
        {"patroni.yml": patroni_file(), "haproxy.cfg": proxy_file(_PRIMARY_CHECK, "")},
        (Change("haproxy.cfg", "server db1", f"default-server check {_OPTIONS}\n  server db1"),),
    ),
    "name-resolved-once, pod": Trial(
        {"haproxy.cfg": proxy_file("server db0 db-0.db.shop.svc.cluster.local:5432")},
        (
            Change(
                "haproxy.cfg", "local:5432", "local:5432 resolvers cluster init-addr last,libc,none"
            ),
        ),
        tried=NO_PROGRAM,
    ),
    "name-resolved-once": Trial(
        {"haproxy.cfg": proxy_file("server master shop.service.consul:5432")},
        (
            Change(
                "haproxy.cfg",
                "consul:5432",
                "consul:5432 resolvers consul init-addr last,libc,none",
            ),
            Change(
                "haproxy.cfg",
                "frontend",
                "resolvers consul\n  nameserver agent 127.0.0.1:8600\nfrontend",
            ),
        ),
    ),
    "database-behind-http": Trial(
        {
            "patroni.yml": patroni_file(),
            "haproxy.cfg": proxy_file(f"{_PRIMARY_CHECK}\n  {_CLOSE_SESSIONS}", mode="http"),
        },
        (
            Change(
                "haproxy.cfg", "backend db\n  opt", "backend db\n  mode tcp\n  opt", in_words=True
            ),
            Change("haproxy.cfg", "  bind", "  mode tcp\n  bind", in_words=True),
        ),
    ),
    "leader-out-of-reach": Trial(
        {
            "one.yml": patroni_file(),
            "two.yml": SECOND,
            "three.yml": patroni_file(name="db3", host=C),
            "haproxy.cfg": LEADER,
        },
        (
            Change(
                "haproxy.cfg",
                "server db1",
                f"server db3 {C}:5432 check port 8008\n  server db1",
                in_words=True,
            ),
        ),
    ),
}
