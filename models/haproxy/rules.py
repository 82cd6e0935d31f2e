"""HAProxy in front of databases: what its checks ask, how soon, and what becomes of sessions."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import TimeSetting, number, seconds, time
from sengu.models.haproxy.backends import Backend, ServerLine
from sengu.models.haproxy.config import backends
from sengu.models.haproxy.system import connects_for
from sengu.models.patroni.config import PATRONI_FILES, rest_apis, timer
from sengu.models.redis.config import REDIS_FILES, all_take_writes
from sengu.models.sentinel.config import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_MANUAL: Final = "https://docs.haproxy.org/2.6/configuration.html"
_TIMES: Final = ("inter", "fastinter", "fall")


def _leading(deployment: Deployment) -> Iterator[Backend]:
    """The sections whose check lets only the leader of a data store pass."""
    for backend in backends(deployment):
        if backend.store and backend.checked and backend.check.passes == "leader":
            yield backend


def _noticed(backend: Backend, server: ServerLine) -> tuple[float, str]:
    """The longest time until a silent server is marked down, and how it adds up.

    The next check begins ``inter`` after the last one has ended.
    """
    inter = _timer(server, "inter", 2.0)
    fast = _timer(server, "fastinter", inter.held_s)
    fall = number(server.option("fall"), 3)
    connect = time("", backend.setting("timeout", "connect"), inter.held_s, unit="ms")
    has_limit = backend.setting("timeout", "check")
    wait_s = connects_for(inter.held_s, connect.held_s, timeout_check=has_limit)
    longest_s = inter.held_s + fall * wait_s + (fall - 1) * fast.held_s
    values = f"{inter} + fall {fall} × {seconds(wait_s)} + {fall - 1} × {seconds(fast.held_s)}"
    return longest_s, values


def _timer(server: ServerLine, name: str, default_s: float) -> TimeSetting:
    return time(name, server.option(name), default_s, unit="ms")


@rule(
    "warning",
    "HAProxy notices a silent leader later than the others replace it",
    happens="There is a new leader, and HAProxy still sends clients to the old, silent one. The "
    "outage is as long as HAProxy's checks, not as the lease.",
    source=f"{_MANUAL}#4.2-timeout%20check",
)
def proxy_slower_than_lease(deployment: Deployment) -> Iterator[Breach]:
    """The time that the checks take is longer than ``ttl``."""
    for config in deployment.of(PATRONI_FILES)[:1]:
        ttl = timer(config, "ttl")
        for backend in _leading(deployment):
            server = backend.checked[0]
            times = (*map(server.option, _TIMES), backend.setting("timeout", "connect"))
            if backend.store != "postgresql" or not (ttl.sure and all(map(is_filled_in, times))):
                continue
            longest_s, values = _noticed(backend, server)
            if longest_s > ttl.held_s:
                line = server.option("inter") or server.line
                values = f"{values} = {seconds(longest_s)} > {ttl}"
                fast = " fastinter 3s" if server.option("fastinter") else ""
                instead = f"inter 3s{fast} fall 3, and timeout check 5s"
                yield Breach(line.mark, values, instead)


@rule(
    "error",
    "Clients stay connected to a database that is no longer the leader",
    happens="HAProxy sends only new connections to the new leader. Those that are open stay where "
    "they are: they hang if that host is silent, and are refused writes if it has become a "
    "replica.",
    source="https://github.com/patroni/patroni/issues/421",
)
def sessions_stay(deployment: Deployment) -> Iterator[Breach]:
    """A section for the leader without ``on-marked-down shutdown-sessions``."""
    for backend in _leading(deployment):
        for server in backend.checked:
            if server.option("on-marked-down") is None and server.has_all:
                values = f"{backend.name} has no on-marked-down"
                line = server.above[0] if server.above else server.line
                late = backend.section.last("default-server")
                if late is not None and "on-marked-down" in late.words:
                    values = f"{backend.name}: default-server holds only for the servers below it"
                    line = late
                instead = "default-server on-marked-down shutdown-sessions, above the servers"
                yield Breach(line.mark, values, instead)
                break


@rule(
    "error",
    "HAProxy sends writes to replicas",
    happens="The check succeeds on replicas too, so clients reach any of the servers. Writes fail "
    "on each that is read-only.",
    source="https://patroni.readthedocs.io/en/latest/rest_api.html",
)
def writes_go_to_replicas(deployment: Deployment) -> Iterator[Breach]:
    """Several servers pass the check, and no other section is for the leader."""
    led = {backend.store for backend in _leading(deployment)}
    watched = {"postgresql": (PATRONI_FILES,), "redis": (SENTINEL_FILES, REDIS_FILES)}
    for backend in backends(deployment):
        if backend.store in led or backend.check.passes != "anyone" or not backend.checked:
            continue
        files = watched.get(backend.store or "", ())
        if backend.count < 2 or not any(deployment.of(program) for program in files):
            continue
        if READS.search(backend.name) or (backend.store == "redis" and all_take_writes(deployment)):
            continue
        check = backend.check
        asks = f"asks for {check.asks}" if check.asks else "only looks whether the server answers"
        yield Breach(check.line.mark, f"{backend.name} {asks}", _for_leader(deployment, backend))


READS: Final = re.compile(
    r"(?<![a-z])(reads?|ro|replicas?|slaves?|stand-?bys?)(?![a-z])|read.?only", re.I
)
"""What people call a way for readers."""


def _for_leader(deployment: Deployment, backend: Backend) -> str:
    """A check that only the leader passes, with all that each server needs for it."""
    options = _beside_check(deployment, backend)
    more = f", and on each server: check {options}" if options else ""
    return f"{_asks_for_leader(deployment, backend)}{more}"


def _asks_for_leader(deployment: Deployment, backend: Backend) -> str:
    if backend.store == "postgresql":
        return "option httpchk OPTIONS /primary"
    asked = [config.root.last("requirepass") for config in deployment.of(REDIS_FILES)]
    login = any(line is not None and line.value for line in asked)
    return f"option tcp-check, {_LOGIN if login else ''}{_ASK_ROLE}"


_LOGIN: Final = r"tcp-check send AUTH\ PASSWORD\r\n, tcp-check expect string +OK, "
_ASK_ROLE: Final = r"tcp-check send info\ replication\r\n, and tcp-check expect string role:master"


def _beside_check(deployment: Deployment, backend: Backend, *, leads: bool = True) -> str:
    """What a server needs beside ``check``.

    HAProxy has to ask Patroni for a page and not PostgreSQL, and where only the leader passes, to
    end the sessions with an old one.
    """
    needed = []
    if backend.store == "postgresql" and (leads or backend.check.kind == "httpchk"):
        ports = rest_apis(deployment) or {"8008"}
        if not {backend.port(server) for server in backend.servers} <= ports:
            needed.append(f"port {min(ports)}")
        secured = any(
            config.root.at("restapi", "certfile") for config in deployment.of(PATRONI_FILES)
        )
        if secured and not any(server.option("check-ssl") for server in backend.servers):
            needed.append("check-ssl verify none")
    if leads and not all(server.option("on-marked-down") for server in backend.servers):
        needed.append("on-marked-down shutdown-sessions")
    return " ".join(needed)


@rule(
    "error",
    "HAProxy's check does not reach Patroni",
    happens="No server answers as wanted, so HAProxy takes all of them for down.",
    source="https://patroni.readthedocs.io/en/latest/yaml_configuration.html",
)
def check_misses_patroni(deployment: Deployment) -> Iterator[Breach]:
    """The port of the check is not that of ``restapi.listen``, or Patroni has no such page."""
    ports = rest_apis(deployment)
    for backend in backends(deployment) if ports else ():
        check = backend.check
        if backend.store != "postgresql" or check.kind != "httpchk":
            continue
        if check.passes == "unknown" and check.asks:
            values = f"{backend.name} asks for {check.asks}"
            yield Breach(check.line.mark, values, _for_leader(deployment, backend))
        for server in backend.checked:
            asked = backend.port(server)
            if asked.isdecimal() and asked not in ports:
                values = f"check port {asked}, restapi.listen port {', '.join(sorted(ports))}"
                yield Breach(server.line.mark, values, f"check port {min(ports)}")


@rule(
    "error",
    "HAProxy does not look whether the servers live",
    happens="A server without 'check' is up for ever: clients are sent to dead hosts, and to "
    "replicas as well as to the leader.",
    source=f"{_MANUAL}#5.2-check",
)
def servers_not_checked(deployment: Deployment) -> Iterator[Breach]:
    """Several servers of a data store, and one without ``check``."""
    for backend in backends(deployment):
        left_out = [
            entry
            for entry in backend.servers
            if not entry.checked
            and entry.has_all
            and not (backend.checked and entry.option("backup"))
        ]
        if backend.store and backend.count > 1 and left_out:
            names = ", ".join(server.name for server in left_out)
            is_led, passes = backend.store in ("postgresql", "redis"), backend.check.passes
            leader = _asks_for_leader(deployment, backend) if is_led and passes == "anyone" else ""
            leads = passes == "leader" or leader != ""
            options = _beside_check(deployment, backend, leads=leads)
            more = f", and for writes {leader}" if leader else ""
            values = f"{backend.name}: no check of {names}"
            instead = f"default-server check {options}".rstrip() + f", above the servers{more}"
            yield Breach(left_out[0].line.mark, values, instead)


@rule(
    "error",
    "HAProxy waits for HTTP, and a database does not speak it",
    happens="HAProxy refuses what clients of the database send: nobody gets through.",
    source=f"{_MANUAL}#4.2-mode",
)
def database_behind_http(deployment: Deployment) -> Iterator[Breach]:
    """``mode http``, of the section or its ``defaults``, before a data store."""
    for backend in backends(deployment):
        if backend.store and backend.mode == "http":
            # HAProxy does not start with a frontend and a backend of different modes.
            own = backend.section.words[0] == "listen"
            instead = "mode tcp" if own else "mode tcp, there and in the frontend that leads to it"
            yield Breach(backend.section.mark, f"{backend.name}: mode http", instead)


@rule(
    "error",
    "HAProxy does not know a server that may become the leader",
    happens="After a failover to this server, no way leads to it: writes fail until somebody adds "
    "it.",
    source=f"{_MANUAL}#4.2-server",
)
def leader_out_of_reach(deployment: Deployment) -> Iterator[Breach]:
    """A section for the leader has some servers of a cluster, and not all."""
    machines = deployment.machines
    for backend in _leading(deployment):
        servers = [server.address for server in backend.servers]
        if any(server.count > 1 for server in backend.servers):
            continue
        for members in deployment.groups_of(backend.store):
            found = {
                name: {member.is_place_of(server, machines) for server in servers}
                for name, member in members.items()
            }
            for name, same in found.items():
                # If none is found, HAProxy may know all of them by other addresses.
                if same == {False} and any(True in known for known in found.values()):
                    values = f"{backend.name} has no server {name}"
                    yield Breach(backend.section.mark, values, "a line 'server' for it")
