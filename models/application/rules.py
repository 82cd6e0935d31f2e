"""Applications that are still down when their data store is back."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.application.config import Connection, connections
from sengu.models.application.connections.driver import ENDS_SILENCE, KERNEL, OF_KERNEL
from sengu.models.application.connections.drivers import FALL_BACK, MULTI_HOST_MODE
from sengu.models.base.files.addresses import address_of
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import on, seconds
from sengu.models.mysql.config import is_galera, mysql_servers
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_LONG_S: Final = 300
_LONG_TO_CONNECT_S: Final = 60

_HANGS: Final = "Requests hang when the database falls silent"
_HAPPENS: Final = (
    "If a host loses power or its network, requests that wait for it hang until Linux gives up. "
    "They keep their connections: when the pool is full of them, nobody is served, though a new "
    "leader is there. 'client' in a design shows it."
)


_ONE_ADDRESS: Final = "one address that leads to the primary"


def _minutes(time_s: float) -> str:
    return f"{time_s / 60:.0f} min"


def _endless(deployment: Deployment, *, java: bool) -> Iterator[Breach]:
    """Connections without an option that ends the wait for an answer; those alike once."""
    alike: dict[tuple[str, str, str], list[Mark]] = {}
    for link in connections(deployment):
        if link.is_java is java and link.may_fall_silent and link.waits and link.hangs_s > _LONG_S:
            alike.setdefault(_describe(link), []).append(link.mark)
    for (values, instead, source), marks in alike.items():
        more = f" (and {len(marks) - 1} more like it)" if len(marks) > 1 else ""
        yield Breach(marks[0], values + more, instead, source)


def _describe(link: Connection) -> tuple[str, str, str]:
    """How long it waits, what ends that, and the source."""
    driver, unset = link.driver, ""
    if driver.code:
        instead = f"{driver.code} {driver.where}"
    else:
        instead = link.written(driver.write)
        name = next(name for name in driver.write if link.options[name].key in ENDS_SILENCE)
        unset = f", {name} not set"
    if driver.whose:
        instead = f"{instead} for {driver.whose}; for others, name yours with --client"
    if KERNEL not in instead and "tcp_user_timeout" not in instead:
        instead += "; it ends slow queries too, so take 3 times your longest"
    return f"{link.name}{unset}: up to {_minutes(link.hangs_s)}", instead, driver.source


@rule("error", _HANGS, happens=_HAPPENS, source=OF_KERNEL)
def no_socket_timeout(deployment: Deployment) -> Iterator[Breach]:
    """A driver of Java without ``socketTimeout``; but for a database on the same host."""
    return _endless(deployment, java=True)


@rule("warning", _HANGS, happens=_HAPPENS, source=OF_KERNEL)
def no_answer_timeout(deployment: Deployment) -> Iterator[Breach]:
    """Any other client without an option that ends the wait for an answer."""
    return _endless(deployment, java=False)


@rule(
    "error",
    "This time-out is in seconds, not in milliseconds",
    happens="The application waits for hours for a silent database. Other drivers count in "
    "milliseconds.",
    source="https://jdbc.postgresql.org/documentation/use/#connection-parameters",
)
def timeout_in_milliseconds(deployment: Deployment) -> Iterator[Breach]:
    """A time-out in seconds is a multiple of 1000."""
    for connection in connections(deployment):
        for name, option in connection.options.items():
            found = connection.option(name)
            if not found or option.unit != "s" or "timeout" not in name.lower():
                continue
            if found.value.isdecimal() and int(found.value) and found.value.endswith("000"):
                text = "".join(found.words[1:])
                values = f"{text} is {int(found.value) / 3600:.2g} hours"
                instead = f"{found.words[1]}{int(found.value) // 1000}"
                yield Breach(found.mark, values, instead, connection.source)


@rule(
    "error",
    "This time is in milliseconds, not in seconds",
    happens="Requests fail that take no longer than others; or the pool refuses such a short time, "
    "and takes its default.",
    source="https://github.com/brettwooldridge/HikariCP#gear-configuration-knobs-baby",
)
def timeout_in_seconds(deployment: Deployment) -> Iterator[Breach]:
    """A time in milliseconds is so short that seconds were meant."""
    for connection in connections(deployment):
        for name, option in connection.options.items():
            found = connection.option(name)
            if not found or option.unit != "ms" or not found.value.isdecimal():
                continue
            given = int(found.value)
            # 1800 are meant as seconds; 15000 are too few milliseconds, but nothing else.
            is_odd = given < 1000 or given % 1000 != 0
            if is_odd and 0 < given < option.least_ms <= given * 1000:
                values = f"{''.join(found.words[1:])} is {seconds(int(found.value) / 1000)}"
                instead = f"{found.words[1]}{found.value}000"
                source = connection.source if name in connection.driver.options else ""
                yield Breach(found.mark, values, instead, source)


@rule(
    "error",
    "The application may be left with a read-only connection",
    happens="The driver takes the first host that answers. After a failover that can be a replica, "
    "or a host at which the driver itself allows no writes. Then every write is refused.",
    source="https://jdbc.postgresql.org/documentation/use/#connection-fail-over",
)
def takes_any_host(deployment: Deployment) -> Iterator[Breach]:
    """Several hosts of databases, and the driver is not configured to look for the primary.

    A pool of readers says that it wants all hosts. Proxies have a port of their own.
    """
    for link in connections(deployment):
        if len(link.hosts) > 1 and link.writes_at_first:
            values = f"{len(link.hosts)} hosts, and {link.name} writes only at the first"
            instead = _ONE_ADDRESS
            if any(map(is_galera, mysql_servers(deployment))) and not link.option(MULTI_HOST_MODE):
                # Every node of Galera accepts writes.
                instead = link.written(
                    {"failOverReadOnly": "false"} | dict.fromkeys(FALL_BACK, "0")
                )
            yield Breach(link.mark, values, instead, _FAILOVER)
    databases = {"5432", *(address.port for address in deployment.listening["postgresql"])}
    for link in connections(deployment):
        ports = {address_of(host, "5432").port for host in link.hosts}
        if (
            len(link.hosts) < 2
            or link.driver.role is None
            or not ports <= databases - deployment.proxied
        ):
            continue
        name, primary = link.driver.role
        wanted, spread = link.option(name), link.option("load_balance_hosts")
        if on(link.option("loadBalanceHosts")) or (spread and spread.value != "disable"):
            continue
        if wanted is None or wanted.value == "any":
            values = f"{len(link.hosts)} hosts, {name} any{'' if wanted else ' (default)'}"
            instead = link.written({name: primary})
            yield Breach((wanted or link).mark, values, instead, link.source)


_FAILOVER: Final = "https://dev.mysql.com/doc/connector-j/en/connector-j-config-failover.html"


@rule(
    "error",
    "The driver spreads writes over read-only servers",
    happens="With loadbalance it picks hosts whatever their roles, by default at random. Most "
    "writes then fail, even when nothing is down. This is not simulated.",
    source="https://github.com/mysql/mysql-connector-j/blob/9.1.0/src/main/user-impl/java/com/mysql/cj/jdbc/ha/LoadBalancedConnectionProxy.java",
)
def balances_over_replicas(deployment: Deployment) -> Iterator[Breach]:
    """All connections to MySQL are balanced over its servers, and these are not Galera's."""
    servers, found = [*mysql_servers(deployment)], [*connections(deployment, "mysql")]
    if not servers or any(map(is_galera, servers)):
        return
    if not all(connection.balances_load for connection in found):
        return  # the balanced ones may be for readers
    ports = {"3306", *(address.port for address in deployment.listening["mysql"])}
    ports -= deployment.proxied
    for connection in found:
        if {address_of(host, "3306").port for host in connection.hosts} <= ports:
            values = f"loadbalance over {len(connection.hosts)} hosts, of which one accepts writes"
            yield Breach(connection.mark, values, _ONE_ADDRESS)


@rule(
    "warning",
    "After a failover, requests keep waiting for the first host",
    happens="Connector/J tries the first host again after 50 statements or 30 s, in the thread of "
    "a request. While that host is silent, each try takes a whole connect timeout. This is not "
    "simulated.",
    source=_FAILOVER,
)
def retries_first_host(deployment: Deployment) -> Iterator[Breach]:
    """Several hosts, ``failOverReadOnly=false``, and the fall-back is on."""
    for connection in connections(deployment, "mysql"):
        if connection.falls_back:
            instead = connection.written(dict.fromkeys(FALL_BACK, "0"))
            yield Breach(connection.mark, f"{' and '.join(FALL_BACK)} are not both 0", instead)


@rule(
    "warning",
    "Each new connection waits for a silent host first",
    happens="The driver tries the hosts in their order. While the first is silent, every "
    "connection costs its whole time-out, and most requests have given up by then.",
    source=OF_KERNEL,
)
def no_connect_timeout(deployment: Deployment) -> Iterator[Breach]:
    """Several hosts, and minutes until the next one is tried; or it never is."""
    for link in connections(deployment):
        if len(link.hosts) < 2 or not (link.driver.role or link.is_java) or link.writes_at_first:
            continue  # most clients know no second host, or write nothing there
        count, waits_s = f"{len(link.hosts)} hosts", to_seconds(link.spec.connect_timeout)
        since = link.driver.passes_silent
        if since == "never":
            values = f"{count}, and {link.name} has one time-out for all: {waits_s:.0f} s"
            yield Breach(link.mark, values, _ONE_ADDRESS, link.source)
            continue
        names = [name for name, option in link.options.items() if option.key == "connect-timeout"]
        if waits_s > _LONG_TO_CONNECT_S and names and not link.option(names[0]):
            values = f"{count}, {names[0]} not set: {_minutes(waits_s)} for each"
            instead = link.written(
                {names[0]: "5" if link.options[names[0]].unit == "s" else "5000"}
            )
            if since:
                instead += f", with {since} or later; with older ones, {_ONE_ADDRESS}"
            yield Breach(link.mark, values, instead, link.source)


@rule(
    "error",
    "No connection is made with this option in the URL",
    happens="SQLAlchemy hands it on as a text. asyncpg needs a number, and each attempt to connect "
    "fails.",
    source="https://magicstack.github.io/asyncpg/current/api/index.html",
)
def timeout_as_text(deployment: Deployment) -> Iterator[Breach]:
    """``timeout`` in a URL of SQLAlchemy with asyncpg."""
    for connection in connections(deployment, "postgresql"):
        found = connection.option("timeout")
        if connection.directive.words[1] == "asyncpg" and found and found.words[1] == "timeout=":
            instead = f'connect_args={{"timeout": {found.value}}} where the engine is made'
            yield Breach(found.mark, f"timeout={found.value} in the URL", instead)


_NEVER: Final = {"sqlalchemy": "pool_recycle=300", "django": '"CONN_MAX_AGE": 300'}
"""What replaces connections, as it is written where the pool is made."""


@rule(
    "notice",
    "The application keeps its connections to a server that becomes read-only",
    happens="After a switchover, the old primary may go on as a replica without closing anything. "
    "It refuses each write, and the pool stays with it.",
    source="https://docs.sqlalchemy.org/en/20/core/pooling.html#setting-pool-recycle",
)
def keeps_connections(deployment: Deployment) -> Iterator[Breach]:
    """A pool whose connections never end, where the file could say that they do."""
    for link in connections(deployment):
        if link.client in _NEVER and link.in_code and link.spec.max_lifetime is None:
            yield Breach(link.mark, f"{link.name}: for ever", _NEVER[link.client])
