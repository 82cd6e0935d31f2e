"""Lint rules for client settings that keep an application down after its data store recovers."""

from collections.abc import Iterator
from itertools import product
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.addresses import address_of
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import format_seconds, is_enabled
from sengu.experiments.config_files.programs.application.destinations import STORE_BLOCKS, find_pin
from sengu.experiments.config_files.programs.application.instructions import RENDERER
from sengu.experiments.config_files.programs.application.pinned_names import (
    PinnedName,
    find_pinned_names,
)
from sengu.experiments.config_files.programs.application.reader import (
    APPLICATION_FILES,
    Connection,
    connections,
)
from sengu.experiments.config_files.programs.mysql.reader import is_galera, is_on, mysql_servers
from sengu.experiments.spec.errors import Mark
from sengu.models.application.driver import (
    KERNEL,
    KERNEL_DOCS,
    READ_TIMEOUT_KEYS,
)
from sengu.models.application.drivers import FALL_BACK, MULTI_HOST_MODE
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_LONG_S: Final = 300
_LONG_TO_CONNECT_S: Final = 60

_HANG_TITLE: Final = "Requests hang when the database stops responding"
_HANG_CONSEQUENCE: Final = (
    "If a host loses power or its network, pending requests hang until Linux drops the connection. "
    "Once they fill the pool, no request is served, although there is a new leader. Set 'client' "
    "in a design to simulate this."
)

_ONE_ADDRESS: Final = "one address that routes to the primary"
_FAILOVER: Final = "https://dev.mysql.com/doc/connector-j/en/connector-j-config-failover.html"


def _format_minutes(time_s: float) -> str:
    return f"{time_s / 60:.0f} min"


def _find_missing_read_timeouts(deployment: Deployment, *, java: bool) -> Iterator[Breach]:
    """Yield a violation for each distinct connection that has no read timeout."""
    groups: dict[tuple[str, str, str], list[Mark]] = {}
    for connection in connections(deployment):
        if connection.is_java != java or not connection.is_remote:
            continue
        if connection.lacks_read_timeout and connection.max_hang_s > _LONG_S:
            description = _describe_hang(connection)
            groups.setdefault(description, []).append(connection.mark)

    for (values, instead, source), marks in groups.items():
        suffix = f" (and {len(marks) - 1} more like it)" if len(marks) > 1 else ""
        yield Breach(marks[0], values + suffix, instead, source)


def _describe_hang(connection: Connection) -> tuple[str, str, str]:
    """Return how long a connection can hang, the suggested fix, and its documentation URL."""
    driver = connection.driver
    subject = connection.name
    if driver.code:
        instead = f"{driver.code} {driver.code_location}"
    else:
        instead = connection.format_options(driver.advised)
        options = connection.options
        timeouts = [name for name in driver.advised if options[name].key in READ_TIMEOUT_KEYS]
        subject += f", {timeouts[0]} not set"

    if driver.clients:
        instead += f" for {driver.clients}; for other clients, pass --client"
    is_tcp_timeout = KERNEL in instead or "tcp_user_timeout" in instead
    if not is_tcp_timeout:
        instead += "; this also aborts slow queries, so allow 3 times your slowest query"

    values = f"{subject}: up to {_format_minutes(connection.max_hang_s)}"
    return values, instead, driver.source


@rule("error", _HANG_TITLE, happens=_HANG_CONSEQUENCE, source=KERNEL_DOCS, effect="simulated")
def no_socket_timeout(deployment: Deployment) -> Iterator[Breach]:
    """Find JDBC drivers without ``socketTimeout``, unless the database is on the same host."""
    return _find_missing_read_timeouts(deployment, java=True)


@rule("warning", _HANG_TITLE, happens=_HANG_CONSEQUENCE, source=KERNEL_DOCS)
def no_answer_timeout(deployment: Deployment) -> Iterator[Breach]:
    """Find other clients without a read timeout."""
    return _find_missing_read_timeouts(deployment, java=False)


@rule(
    "error",
    "This timeout is in seconds, not in milliseconds",
    happens="The application waits for hours if the database stops responding. Other drivers use "
    "milliseconds here.",
    source="https://jdbc.postgresql.org/documentation/use/#connection-parameters",
    effect="simulated",
)
def timeout_in_milliseconds(deployment: Deployment) -> Iterator[Breach]:
    """Find timeouts that are in seconds but look like milliseconds (multiples of 1000)."""
    for connection in connections(deployment):
        for name, option in connection.options.items():
            line = connection.option(name)
            is_timeout_in_seconds = option.unit == "s" and "timeout" in name.lower()
            if not line or not is_timeout_in_seconds or not line.value.isdecimal():
                continue

            value_s = int(line.value)
            if value_s > 0 and line.value.endswith("000"):
                setting = "".join(line.words[1:])
                values = f"{setting} is {value_s / 3600:.2g} hours"
                instead = f"{line.words[1]}{value_s // 1000}"
                yield Breach(line.mark, values, instead, connection.source)


@rule(
    "error",
    "This duration is in milliseconds, not in seconds",
    happens="Ordinary requests time out, or the pool rejects such a short value and uses its "
    "default.",
    source="https://github.com/brettwooldridge/HikariCP#gear-configuration-knobs-baby",
    effect="allows failover",
)
def timeout_in_seconds(deployment: Deployment) -> Iterator[Breach]:
    """Find durations in milliseconds that are so short that seconds were probably intended."""
    for connection in connections(deployment):
        for name, option in connection.options.items():
            line = connection.option(name)
            if not line or option.unit != "ms" or not line.value.isdecimal():
                continue

            value_ms = int(line.value)
            # 1800 was meant as seconds; 15000 is too short, but was meant as milliseconds.
            looks_like_seconds = value_ms < 1000 or value_ms % 1000 != 0
            is_too_short = 0 < value_ms < option.min_ms
            is_valid_as_seconds = value_ms * 1000 >= option.min_ms

            if looks_like_seconds and is_too_short and is_valid_as_seconds:
                setting = "".join(line.words[1:])
                values = f"{setting} is {format_seconds(value_ms / 1000)}"
                instead = f"{line.words[1]}{line.value}000"
                source = connection.source if name in connection.driver.options else ""
                yield Breach(line.mark, values, instead, source)


@rule(
    "error",
    "The application may be left with a read-only connection",
    happens="The driver uses the first host that responds. After a failover that can be a replica, "
    "or a host to which the driver itself allows no writes. Every write then fails.",
    source="https://jdbc.postgresql.org/documentation/use/#connection-fail-over",
    effect="simulated",
)
def takes_any_host(deployment: Deployment) -> Iterator[Breach]:
    """Find connections to several hosts whose driver does not look for the primary.

    Read pools that use load balancing are exempt. So are connections to proxies, which are
    recognised by their port.
    """
    yield from _find_first_host_writers(deployment)
    yield from _find_missing_role_options(deployment)


def _find_first_host_writers(deployment: Deployment) -> Iterator[Breach]:
    for connection in connections(deployment):
        if len(connection.hosts) < 2 or not connection.writes_to_first_host:
            continue

        instead = _ONE_ADDRESS
        has_galera = any(is_galera(server) for server in mysql_servers(deployment))
        if has_galera and not connection.option(MULTI_HOST_MODE):
            # Every node of Galera accepts writes.
            options = {"failOverReadOnly": "false"} | dict.fromkeys(FALL_BACK, "0")
            instead = connection.format_options(options)

        values = f"{len(connection.hosts)} hosts, and {connection.name} writes only to the first"
        yield Breach(connection.mark, values, instead, _FAILOVER)


def _find_missing_role_options(deployment: Deployment) -> Iterator[Breach]:
    server_ports = {"5432", *(address.port for address in deployment.listening["postgresql"])}
    for connection in connections(deployment):
        if len(connection.hosts) < 2 or connection.driver.role is None:
            continue

        ports = {address_of(host, "5432").port for host in connection.hosts}
        is_direct = ports <= server_ports - deployment.proxied
        if not is_direct or _enables_load_balancing(connection):
            continue

        name, primary = connection.driver.role
        role = connection.option(name)
        if role is None or role.value == "any":
            values = f"{len(connection.hosts)} hosts, {name} any"
            if role is None:
                values += " (default)"
            mark = role.mark if role else connection.mark
            instead = connection.format_options({name: primary})
            yield Breach(mark, values, instead, connection.source)


def _enables_load_balancing(connection: Connection) -> bool:
    """Return whether the load-balancing option of pgjdbc or libpq is on."""
    if is_enabled(connection.option("loadBalanceHosts")):
        return True
    option = connection.option("load_balance_hosts")
    return option is not None and option.value != "disable"


@rule(
    "warning",
    "A client bypasses the failover",
    happens="Another host takes over, but the client knows only the one that failed. It is down "
    "until that host returns to its role, or somebody changes the client's address.",
    source="https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-MULTIPLE-HOSTS",
)
def bypasses_failover(deployment: Deployment) -> Iterator[Breach]:
    """Find pinned names, and clients that name only one of several servers or proxies."""
    for config in deployment.of(APPLICATION_FILES):
        for line in config.root.each("pinned"):
            _, problem, instead = line.words
            yield Breach(line.mark, problem, instead)

    pinned_names = find_pinned_names(deployment.inventory)
    for pinned in pinned_names:
        yield _describe_pinned_name(pinned)

    reported = {pinned.pin.line for pinned in pinned_names}
    for connection in deployment.writers:
        for store in deployment.inventory.groups_of(*STORE_BLOCKS[connection.driver.store]):
            pin = find_pin(deployment.inventory, connection, store)
            if pin is None:
                continue

            answer = deployment.lookups.find_certain_pin(connection.mark, connection.names[0])
            if answer is None:
                yield Breach(connection.mark, pin.problem, pin.instead)
            elif answer.line not in reported:
                place = deployment.inventory.place(answer.line)
                yield Breach(connection.mark, f"{pin.problem} (by {place})", pin.instead)


def _describe_pinned_name(pinned: PinnedName) -> Breach:
    name, address, line, _ = pinned.pin
    values = f"{line.mark.source} pins {name} to {address}"
    if not pinned.is_used:
        values += "; no client in these files looks it up there"

    return Breach(
        line.mark,
        values,
        f"no fixed address for {name}, so that Consul answers",
        source="https://thekelleys.org.uk/dnsmasq/docs/dnsmasq-man.html",
        level=None if pinned.is_used else "notice",
        title="A fixed address overrides a name that should follow the failover",
    )


@rule(
    "error",
    "The driver spreads writes over read-only servers",
    happens="With loadbalance, the driver picks hosts regardless of their role, by default at "
    "random. Most writes then fail, even when nothing is down. This is not simulated.",
    source="https://github.com/mysql/mysql-connector-j/blob/9.1.0/src/main/user-impl/java/com/mysql/cj/jdbc/ha/LoadBalancedConnectionProxy.java",
    effect="blocks failover",
)
def balances_over_replicas(deployment: Deployment) -> Iterator[Breach]:
    """Find deployments without Galera whose MySQL connections are all load-balanced."""
    servers = list(mysql_servers(deployment))
    if not servers or any(is_galera(server) for server in servers):
        return

    mysql_connections = list(connections(deployment, "mysql"))
    if not all(connection.balances_load for connection in mysql_connections):
        return  # the balanced ones may be for readers

    server_ports = {"3306", *(address.port for address in deployment.listening["mysql"])}
    server_ports -= deployment.proxied
    for connection in mysql_connections:
        ports = {address_of(host, "3306").port for host in connection.hosts}
        if ports <= server_ports:
            values = f"loadbalance over {len(connection.hosts)} hosts, of which one accepts writes"
            doubt = _find_balancing_doubt(deployment, connection)
            yield Breach(connection.mark, values, _ONE_ADDRESS, unless=doubt)


def _find_balancing_doubt(deployment: Deployment, connection: Connection) -> str:
    """Return why all the hosts of a connection may accept writes; else empty."""
    option = "group-replication-single-primary-mode"
    modes = (server.last(option) for server in mysql_servers(deployment))
    is_multi_primary = any(mode and not is_on(mode) for mode in modes)
    if is_multi_primary or deployment.inventory.has_co_primaries:
        return "each of them is a primary"

    hosts = [address_of(host) for host in connection.hosts]
    pairs = product(hosts, deployment.listening["mysql"])
    matches = {host.has_same_host(server, deployment.machines) for host, server in pairs}
    return "they are proxies, or another cluster" if matches == {False} else ""


@rule(
    "warning",
    "After a failover, requests keep waiting for the first host",
    happens="Connector/J retries the first host after 50 statements or 30 s, in the thread of a "
    "request. While that host is silent, each retry takes a full connect timeout. This is not "
    "simulated.",
    source=_FAILOVER,
)
def retries_first_host(deployment: Deployment) -> Iterator[Breach]:
    """Find multi-host connections with ``failOverReadOnly=false`` that retry the first host."""
    for connection in connections(deployment, "mysql"):
        if connection.uses_fallback_host:
            instead = connection.format_options(dict.fromkeys(FALL_BACK, "0"))
            yield Breach(connection.mark, f"{' and '.join(FALL_BACK)} are not both 0", instead)


@rule(
    "warning",
    "Each new connection waits for an unresponsive host first",
    happens="The driver tries the hosts in order. While the first is silent, every new connection "
    "takes a full connect timeout, by which time most requests have given up.",
    source=KERNEL_DOCS,
)
def no_connect_timeout(deployment: Deployment) -> Iterator[Breach]:
    """Find drivers that try the next host only after minutes, or never."""
    for connection in connections(deployment):
        # Most clients support only one host, or write only to the first.
        supports_host_list = connection.driver.role is not None or connection.is_java
        if len(connection.hosts) > 1 and supports_host_list and not connection.writes_to_first_host:
            yield from _check_connect_timeout(connection)


def _check_connect_timeout(connection: Connection) -> Iterator[Breach]:
    hosts = f"{len(connection.hosts)} hosts"
    wait_s = to_seconds(connection.spec.connect_timeout)
    min_version = connection.driver.skips_silent_since
    if min_version == "never":
        values = f"{hosts}, and {connection.name} has one timeout for all of them: {wait_s:.0f} s"
        yield Breach(connection.mark, values, _ONE_ADDRESS, connection.source)
        return

    options = connection.options
    name = next((name for name in options if options[name].key == "connect-timeout"), None)
    if wait_s <= _LONG_TO_CONNECT_S or name is None or connection.option(name):
        return

    five_seconds = "5" if options[name].unit == "s" else "5000"
    instead = connection.format_options({name: five_seconds})
    if min_version:
        instead += f", with {min_version} or later; with older ones, {_ONE_ADDRESS}"

    values = f"{hosts}, {name} not set: {_format_minutes(wait_s)} for each"
    yield Breach(connection.mark, values, instead, connection.source)


@rule(
    "error",
    "This option in the URL makes every connection fail",
    happens="SQLAlchemy passes the value on as a string, but asyncpg needs a number.",
    source="https://magicstack.github.io/asyncpg/current/api/index.html",
    effect="blocks failover",
)
def timeout_as_text(deployment: Deployment) -> Iterator[Breach]:
    """Find ``timeout`` in a SQLAlchemy URL for asyncpg."""
    for connection in connections(deployment, "postgresql"):
        line = connection.option("timeout")
        if connection.driver_name == "asyncpg" and line and line.words[1] == "timeout=":
            instead = f'connect_args={{"timeout": {line.value}}} where the engine is created'
            yield Breach(line.mark, f"timeout={line.value} in the URL", instead)


_RECYCLE_OPTION: Final = {"sqlalchemy": "pool_recycle=300", "django": '"CONN_MAX_AGE": 300'}
"""The option that limits the lifetime of connections, as each pool spells it."""


@rule(
    "notice",
    "The application keeps its connections to a server that becomes read-only",
    happens="After a switchover, the old primary may become a replica without closing its "
    "connections. That server refuses every write, but the pool keeps using it.",
    source="https://docs.sqlalchemy.org/en/20/core/pooling.html#setting-pool-recycle",
)
def keeps_connections(deployment: Deployment) -> Iterator[Breach]:
    """Find pools that are configured in code without a maximum connection lifetime."""
    for connection in connections(deployment):
        shows_pool_options = connection.client in _RECYCLE_OPTION and connection.is_in_code
        if shows_pool_options and connection.spec.max_lifetime is None:
            yield Breach(
                connection.mark,
                f"{connection.name}: no maximum lifetime",
                _RECYCLE_OPTION[connection.client],
                warnings=(RENDERER.risks["max-lifetime"].format(value="that time"),),
            )
