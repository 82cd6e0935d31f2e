"""Lint rules for HAProxy in front of databases: health checks, their timing, and open sessions."""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, Effect, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import (
    TimeSetting,
    format_seconds,
    read_int,
    time_setting,
)
from sengu.experiments.config_files.programs.haproxy.backends import Backend, ServerLine
from sengu.experiments.config_files.programs.haproxy.instructions import (
    AUTH_WARNING,
    CHECK_WARNING,
    RENDERER,
    format_role_check,
)
from sengu.experiments.config_files.programs.haproxy.pod_names import find_pod_name
from sengu.experiments.config_files.programs.haproxy.reader import backends
from sengu.experiments.config_files.programs.patroni.reader import (
    PATRONI_FILES,
    rest_api_ports,
    timer,
)
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES, is_multi_master
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.spec.credentials import may_hold_secret
from sengu.models.haproxy.system import check_connect_timeout

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_MANUAL: Final = "https://docs.haproxy.org/2.6/configuration.html"
_TIMES: Final = ("inter", "fastinter", "fall")

READER_BACKEND: Final = re.compile(
    r"(?<![a-z])(reads?|ro|replicas?|slaves?|stand-?bys?)(?![a-z])|read.?only", re.I
)
"""Typical names of a backend for readers."""


def _leader_backends(deployment: Deployment) -> Iterator[Backend]:
    """Yield the backends whose check passes only on the leader of a data store."""
    for backend in backends(deployment):
        if backend.store and backend.checked_servers and backend.check.passes == "leader":
            yield backend


def _choose_effect(deployment: Deployment, backend: Backend) -> Effect:
    """Return an error's effect: it blocks no failover if another section carries the writes."""
    writers = [other for other in backends(deployment) if _may_carry_writes(other)]
    return "allows failover" if writers and backend not in writers else "blocks failover"


def _find_doubt(backend: Backend) -> str:
    """Return why a missing option is no proof of an error; empty if it is."""
    return "" if backend.has_known_defaults else "defaults in another file set that"


def _may_carry_writes(backend: Backend) -> bool:
    if backend.is_other_cluster or not (backend.store or backend.proxy):
        return False
    if backend.check.passes in ("leader", "readers"):
        return backend.check.passes == "leader"
    return READER_BACKEND.search(backend.name) is None


def _detection_time(backend: Backend, server: ServerLine) -> tuple[float, str]:
    """Return the longest time until a silent server is marked down, and its formula.

    The next check starts ``inter`` after the previous one has ended.
    """
    inter = _timer(server, "inter", 2.0)
    fast = _timer(server, "fastinter", inter.value_s)
    fall = read_int(server.option("fall"), 3)

    connect = time_setting("", backend.setting("timeout", "connect"), inter.value_s, unit="ms")
    timeout_check = backend.setting("timeout", "check")
    wait_s = check_connect_timeout(inter.value_s, connect.value_s, timeout_check=timeout_check)

    longest_s = inter.value_s + fall * wait_s + (fall - 1) * fast.value_s
    values = (
        f"{inter} + fall {fall} × {format_seconds(wait_s)} "
        f"+ {fall - 1} × {format_seconds(fast.value_s)}"
    )
    return longest_s, values


def _timer(server: ServerLine, name: str, default_s: float) -> TimeSetting:
    return time_setting(name, server.option(name), default_s, unit="ms")


@rule(
    "warning",
    "Patroni replaces an unresponsive leader before HAProxy detects the failure",
    happens="There is a new leader, but HAProxy still routes clients to the old leader. The "
    "length of the outage depends on the health checks, not on the lease.",
    source=f"{_MANUAL}#4.2-timeout%20check",
)
def proxy_slower_than_lease(deployment: Deployment) -> Iterator[Breach]:
    """Find health checks that take longer than ``ttl`` to mark a server down."""
    configs = deployment.of(PATRONI_FILES)
    if not configs:
        return

    ttl = timer(deployment, configs[0], "ttl")
    for backend in _leader_backends(deployment):
        if backend.store != "postgresql" or backend.is_other_cluster:
            continue

        server = backend.checked_servers[0]
        times = [server.option(name) for name in _TIMES]
        times.append(backend.setting("timeout", "connect"))
        are_times_known = ttl.is_valid and all(is_filled_in(time) for time in times)
        if not are_times_known:
            continue

        longest_s, formula = _detection_time(backend, server)
        if longest_s > ttl.value_s:
            line = server.option("inter") or server.line
            intervals = "inter 3s fastinter 3s" if server.option("fastinter") else "inter 3s"
            yield Breach(
                line.mark,
                values=f"{formula} = {format_seconds(longest_s)} > {ttl}",
                instead=f"{intervals} fall 3, and timeout check 5s",
                warnings=(RENDERER.risks["timeout-check"].format(value="5s"),),
            )


@rule(
    "error",
    "Clients stay connected to a database that is no longer the leader",
    happens="HAProxy routes only new connections to the new leader. Open connections hang if the "
    "old host is unresponsive, and their writes fail or are lost if it has become a replica.",
    source="https://github.com/patroni/patroni/issues/421",
    effect="simulated",
)
def sessions_stay(deployment: Deployment) -> Iterator[Breach]:
    """Find leader backends without ``on-marked-down shutdown-sessions``."""
    for backend in _leader_backends(deployment):
        server = next(filter(_keeps_sessions, backend.checked_servers), None)
        if server is None:
            continue

        default_server = backend.section.last("default-server")
        if default_server is not None and "on-marked-down" in default_server.words:
            values = f"{backend.name}: default-server applies only to the servers below it"
            line = default_server
        else:
            values = f"{backend.name} has no on-marked-down"
            line = server.above[0] if server.above else server.line

        instead = "default-server on-marked-down shutdown-sessions, above the servers"
        yield Breach(line.mark, values, instead, unless=_find_doubt(backend))


def _keeps_sessions(server: ServerLine) -> bool:
    return server.option("on-marked-down") is None and server.has_known_options


@rule(
    "error",
    "HAProxy sends writes to replicas",
    happens="The check also passes on replicas, so clients reach any server. On a replica, "
    "writes fail or are lost.",
    source="https://patroni.readthedocs.io/en/latest/rest_api.html",
    effect="simulated",
)
def writes_go_to_replicas(deployment: Deployment) -> Iterator[Breach]:
    """Find backends where several servers pass the check, if no backend selects the leader."""
    stores_with_leader = {backend.store for backend in _leader_backends(deployment)}
    for backend in backends(deployment):
        if backend.store in stores_with_leader or READER_BACKEND.search(backend.name):
            continue

        check = backend.check
        passes_everywhere = check.passes == "anyone" and bool(backend.checked_servers)
        if not passes_everywhere or backend.server_count < 2:
            continue
        if not _has_single_leader(deployment, backend.store):
            continue

        if check.request:
            values = f"{backend.name} requests {check.request}"
        else:
            values = f"{backend.name} only checks that the server responds"
        breach = _advise_leader_check(deployment, backend, values)
        yield breach._replace(unless="" if check.request else _find_doubt(backend))


def _has_single_leader(deployment: Deployment, store: str | None) -> bool:
    """Return whether the files show that only one server of this kind accepts writes."""
    if store == "postgresql":
        return bool(deployment.of(PATRONI_FILES))
    if store == "redis":
        files = deployment.of(SENTINEL_FILES) or deployment.of(REDIS_FILES)
        return bool(files) and not is_multi_master(deployment)
    return False


def _advise_leader_check(deployment: Deployment, backend: Backend, values: str) -> Breach:
    """Advise a check that only the leader passes, with the options that each server needs."""
    options = _server_options(deployment, backend)
    instead = _suggest_leader_check(deployment, backend)
    if options:
        instead += f", and on each server: check {options}"
    return Breach(backend.check.line.mark, values, instead, warnings=_warn_of_check(backend))


def _warn_of_check(backend: Backend) -> tuple[str]:
    return (AUTH_WARNING if backend.store == "redis" else CHECK_WARNING.format("the check"),)


def _suggest_leader_check(deployment: Deployment, backend: Backend) -> str:
    if backend.store == "postgresql":
        return "option httpchk OPTIONS /primary"

    passwords = [config.root.last("requirepass") for config in deployment.of(REDIS_FILES)]
    needs_auth = any(line is not None and line.value for line in passwords)
    *lines, last = format_role_check(logs_in=needs_auth)
    return f"{', '.join(lines)}, and {last}"


def _server_options(deployment: Deployment, backend: Backend, *, leader_only: bool = True) -> str:
    """Return the options that a server needs in addition to ``check``.

    An HTTP check must go to Patroni's port. If only the leader passes (``leader_only``), the
    sessions of a former leader must be closed.
    """
    needed = []
    asks_patroni = backend.store == "postgresql" and (
        leader_only or backend.check.kind == "httpchk"
    )
    if asks_patroni:
        api_ports = rest_api_ports(deployment) or {"8008"}
        if any(backend.port(server) not in api_ports for server in backend.servers):
            needed.append(f"port {min(api_ports)}")

        configs = deployment.of(PATRONI_FILES)
        api_has_tls = any(config.root.at("restapi", "certfile") for config in configs)
        check_has_tls = any(server.option("check-ssl") for server in backend.servers)
        if api_has_tls and not check_has_tls:
            needed.append("check-ssl verify none")

    closes_sessions = all(server.option("on-marked-down") for server in backend.servers)
    if leader_only and not closes_sessions:
        needed.append("on-marked-down shutdown-sessions")
    return " ".join(needed)


@rule(
    "error",
    "HAProxy's check does not reach Patroni",
    happens="No server passes the check, so HAProxy marks all of them down.",
    source="https://patroni.readthedocs.io/en/latest/yaml_configuration.html",
    effect="blocks failover",
)
def check_misses_patroni(deployment: Deployment) -> Iterator[Breach]:
    """Find checks that use a port other than ``restapi.listen``, or a path unknown to Patroni."""
    ports = rest_api_ports(deployment)
    if not ports:
        return

    for backend in backends(deployment):
        check = backend.check
        if backend.store != "postgresql" or check.kind != "httpchk" or backend.is_other_cluster:
            continue

        if check.passes == "unknown" and check.request:
            values = f"{backend.name} requests {check.request}"
            breach = _advise_leader_check(deployment, backend, values)
            yield breach._replace(effect=_choose_effect(deployment, backend))

        for server in backend.checked_servers:
            port = backend.port(server)
            if port.isdecimal() and port not in ports:
                values = f"check port {port}, restapi.listen port {', '.join(sorted(ports))}"
                yield Breach(
                    server.line.mark,
                    values,
                    f"check port {min(ports)}",
                    effect=_choose_effect(deployment, backend),
                    unless=_find_port_doubt(deployment, backend, server),
                )


@rule(
    "error",
    "HAProxy's check sends no request",
    happens="From HAProxy 2.2 on, a section's own http-check rule discards the request that it "
    "inherits from defaults. No server replies, so HAProxy marks all of them down.",
    source="https://github.com/haproxy/haproxy/blob/v2.6.0/src/tcpcheck.c",
    effect="blocks failover",
)
def check_sends_no_request(deployment: Deployment) -> Iterator[Breach]:
    """Find ``http-check expect`` in a section whose ``option httpchk`` is only in its defaults."""
    for backend in backends(deployment):
        line = backend.discards_request
        option = backend.setting("option", "httpchk")
        if not (line and option and backend.checked_servers) or backend.check.kind != "httpchk":
            continue

        is_older = deployment.older("haproxy", "2.2")
        if is_older:
            continue

        has_new_rules = any(backend.setting("http-check", word) for word in ("send", "connect"))
        is_proven = is_older is False or has_new_rules
        doubt = "HAProxy is older than 2.2 (set its version with --version)"
        yield Breach(
            line.mark,
            values=f"{backend.name} has http-check expect, but no request of its own",
            instead=f"{_repeat_request(backend, option)} in this section too",
            warnings=_warn_of_check(backend),
            unless="" if is_proven else doubt,
        )


def _repeat_request(backend: Backend, option: Directive) -> str:
    """Return the inherited line that defines the request, or its place if it may hold a secret."""
    line = backend.setting("http-check", "send") or option
    request = " ".join(line.words)
    if may_hold_secret(request):
        return f"the request of {line.mark.source}:{line.mark.line}"
    return request


def _find_port_doubt(deployment: Deployment, backend: Backend, server: ServerLine) -> str:
    """Return why a check port that no file of Patroni has may still be right; else empty."""
    if not all(port.isdecimal() for port in rest_api_ports(deployment, filled_in=False)):
        return "a variable sets that port"

    # Servers that share a host, or whose ports Docker publishes, have ports of their own.
    database_ports = {address.port for address in deployment.listening["postgresql"]}
    has_own_port = len({other.address.port for other in backend.servers}) > 1
    if has_own_port and server.address.port not in database_ports:
        return "this server has another file, or its ports are forwarded"
    return "" if server.option("port") else _find_doubt(backend)


@rule(
    "error",
    "HAProxy does not check these servers",
    happens="A server without 'check' always counts as up. Clients are routed to dead hosts, and "
    "to replicas as well as to the leader.",
    source=f"{_MANUAL}#5.2-check",
    effect="blocks failover",
)
def servers_not_checked(deployment: Deployment) -> Iterator[Breach]:
    """Find multi-server database backends in which a server has no ``check``."""
    for backend in backends(deployment):
        if not backend.store or backend.server_count < 2:
            continue

        unchecked = [server for server in backend.servers if _lacks_check(backend, server)]
        if unchecked:
            names = ", ".join(server.name for server in unchecked)
            yield Breach(
                unchecked[0].line.mark,
                values=f"{backend.name}: no check of {names}",
                instead=_suggest_default_check(deployment, backend),
                effect=_choose_effect(deployment, backend),
                warnings=_warn_of_check(backend),
                unless=_find_doubt(backend),
            )


def _lacks_check(backend: Backend, server: ServerLine) -> bool:
    if server.has_health_check or server.option("track") or not server.has_known_options:
        return False
    is_last_resort = backend.checked_servers and server.option("backup")
    return not is_last_resort


def _suggest_default_check(deployment: Deployment, backend: Backend) -> str:
    passes = backend.check.passes
    needs_role_check = backend.store in ("postgresql", "redis") and passes == "anyone"
    leader_only = passes == "leader" or needs_role_check
    options = _server_options(deployment, backend, leader_only=leader_only)

    line = f"default-server check {options}".rstrip()
    advice = f"{line}, above the servers"
    if needs_role_check:
        advice += f", and for writes {_suggest_leader_check(deployment, backend)}"
    return advice


@rule(
    "error",
    "HAProxy uses HTTP mode for a database",
    happens="HAProxy rejects the database protocol, so no client can connect.",
    source=f"{_MANUAL}#4.2-mode",
    effect="blocks failover",
)
def database_behind_http(deployment: Deployment) -> Iterator[Breach]:
    """Find ``mode http`` in the backend of a data store, or in its ``defaults``."""
    for backend in backends(deployment):
        if backend.store and backend.mode == "http":
            # HAProxy does not start with a frontend and a backend of different modes.
            is_listen = backend.section.words[0] == "listen"
            instead = "mode tcp" if is_listen else "mode tcp, in the backend and in its frontend"
            yield Breach(
                backend.section.mark,
                f"{backend.name}: mode http",
                instead,
                effect=_choose_effect(deployment, backend),
            )


@rule(
    "error",
    "A server that may become the leader is missing from HAProxy",
    happens="After a failover to this server, HAProxy has no route to it. Writes fail until an "
    "operator adds it.",
    source=f"{_MANUAL}#4.2-server",
    effect="blocks failover",
)
def leader_out_of_reach(deployment: Deployment) -> Iterator[Breach]:
    """Find leader backends that list some servers of a cluster, but not all."""
    machines = deployment.machines
    for backend in _leader_backends(deployment):
        has_template = any(server.server_count > 1 for server in backend.servers)
        if has_template:
            continue

        servers = [server.address for server in backend.servers]
        for members in deployment.groups_of(backend.store):
            # Each comparison is True, False, or None if the files do not decide it.
            matches = {}
            for name, member in members.items():
                matches[name] = {member.is_same_endpoint(server, machines) for server in servers}

            # If no server matches, HAProxy may know all of them by other addresses.
            if not any(True in results for results in matches.values()):
                continue

            for name, results in matches.items():
                if results == {False}:
                    values = f"{backend.name} has no server {name}"
                    yield Breach(backend.section.mark, values, "a 'server' line for it")


@rule(
    "error",
    "HAProxy resolves a changing name only when it starts",
    happens="Without resolvers, HAProxy keeps the first address of the name until it is reloaded. "
    "With a Consul name, it still routes to the old server after a failover. With the name of a "
    "pod, it never finds the pod's replacement, so one rolling update leaves it without servers.",
    source=f"{_MANUAL}#5.3",
    effect="blocks failover",
)
def name_resolved_once(deployment: Deployment) -> Iterator[Breach]:
    """Find the name of a Consul service or of a pod on a server without ``resolvers``."""
    for_consul = (
        "resolvers consul init-addr last,libc,none on this line; and a section resolvers consul "
        "with the agent's DNS address, such as nameserver agent 127.0.0.1:8600"
    )
    for_pods = (
        "resolvers cluster init-addr last,libc,none on this line, with the pod's fully qualified "
        "name; and a section resolvers cluster with parse-resolv-conf"
    )
    for backend in backends(deployment):
        for server in backend.servers:
            name = server.service_name or find_pod_name(deployment, server)
            if name and server.has_known_options and not server.option("resolvers"):
                values = f"{backend.name}: {name}, and no resolvers"
                instead = for_consul if server.service_name else for_pods
                effect = _choose_effect(deployment, backend)
                doubt = _find_doubt(backend)
                yield Breach(server.line.mark, values, instead, effect=effect, unless=doubt)
