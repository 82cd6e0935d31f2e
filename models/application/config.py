"""Read the database connections of applications: their client, hosts and timeouts."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, Any, Final

from sengu.models.application.clients import CLIENTS
from sengu.models.application.connections.driver import (
    CONNECT_MS,
    READ_TIMEOUT_KEYS,
    Driver,
    Option,
)
from sengu.models.application.connections.drivers import DRIVERS, FALL_BACK, MULTI_HOST_MODE, POOLS
from sengu.models.application.connections.reading import SIGNATURE, read_connections
from sengu.models.base.files.addresses import address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.hosts import host_of, is_generic_host, is_local
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import ASSUMED, Sourced, as_name
from sengu.models.base.files.values import read_time
from sengu.sim.clock import format_duration, from_seconds, to_seconds

if TYPE_CHECKING:
    from sengu.models.application.spec import StoreUseSpec
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.inventory import Inventory

_KERNEL_TIMEOUTS: Final = CLIENTS["sqlalchemy"].values
"""The timeouts of Linux, which apply when a driver's own are disabled."""


@lru_cache(maxsize=1000)
def _build_pool_spec(values: tuple[tuple[str, Any], ...]) -> StoreUseSpec:
    """Build a pool spec. Results are cached, because URLs often share the same options."""
    from sengu.models.application.spec import StoreUseSpec

    return StoreUseSpec.model_validate(dict(values))


@dataclass(frozen=True)
class Connection:
    """A database connection in a configuration file."""

    directive: Directive

    @property
    def mark(self) -> Mark:
        """The position of the connection in its file."""
        return self.directive.mark

    @property
    def driver(self) -> Driver:
        """The description of the connection's driver."""
        return DRIVERS[self.directive.words[1]]

    @property
    def source(self) -> str:
        """The URL of the documentation for the driver's options."""
        return self.driver.source

    @property
    def client(self) -> str:
        """The name of the simulated client; empty if the client is unknown or not simulated."""
        return self.directive.words[2]

    @property
    def name(self) -> str:
        """The display name: the driver, and the pool that uses it."""
        driver = self.directive.words[1]
        if driver.endswith("://") and not self.client:
            return f"{driver} of an unknown client"
        if driver.endswith("://"):
            return self.client
        if driver.lower().startswith(self.client):
            return driver
        is_same = self.client.startswith(driver.lower())
        return self.client if is_same else f"{self.client} with {driver}"

    @property
    def is_java(self) -> bool:
        """Whether the connection uses a JDBC driver."""
        return "socketTimeout" in self.driver.advised

    @property
    def writes_to_first_host(self) -> bool:
        """Whether the driver allows writes only on the first host."""
        option = self.option("failOverReadOnly")
        return self.driver.writes_to_first_host if option is None else option.value != "false"

    @property
    def balances_load(self) -> bool:
        """Whether the driver spreads requests over several hosts, regardless of their roles."""
        mode = self.option(MULTI_HOST_MODE)
        return len(self.hosts) > 1 and mode is not None and mode.value.startswith("load")

    @property
    def uses_fallback_host(self) -> bool:
        """Whether the driver writes to another host while it keeps retrying the first.

        Source: ``FailoverConnectionProxy`` of Connector/J 9.1.
        """
        if len(self.hosts) < 2 or self.writes_to_first_host or self.option(MULTI_HOST_MODE):
            return False
        limits = [self.option(name) for name in FALL_BACK if name in self.driver.options]
        return any(limit is None or limit.value != "0" for limit in limits)

    @property
    def default_timeouts(self) -> Mapping[str, str]:
        """The driver's default timeouts, where they differ from the simulated client's.

        Connector/J has no default ``connectTimeout``. HikariCP passes its ``connectionTimeout`` as
        the login timeout (``PoolBase.setLoginTimeout``).
        """
        if (self.client, self.directive.words[1]) != ("hikaricp", "Connector/J"):
            return self.driver.default_timeouts
        line = self.option("connectionTimeout")
        timeout = line and _to_design_value(CONNECT_MS, line.value)
        return {"connect-timeout": str(timeout or "30s")}

    @property
    def is_in_code(self) -> bool:
        """Whether the connection is defined in the code that creates its pool.

        In that case, all of the pool's options are visible in the file.
        """
        return self.directive.words[3] in ("OPTIONS", "connect_args")

    @property
    def hosts(self) -> tuple[str, ...]:
        """The target hosts, in the order in which they are tried."""
        return self.directive.inside[0].words[1:]

    @property
    def is_in_same_compose_file(self) -> bool:
        """Whether the data store is a container in the same Compose file."""
        return self.directive.last("near") is not None

    @property
    def is_remote(self) -> bool:
        """Whether the data store is on another machine, as far as the files show."""
        return not self.is_in_same_compose_file and any(
            not (is_local(host) or is_generic_host(host_of(host))) for host in self.hosts
        )

    def option(self, name: str) -> Directive | None:
        """Return the last option with this name."""
        return self.directive.last(name)

    @property
    def options(self) -> Mapping[str, Option]:
        """The options that the driver and the pool support."""
        return {**self.driver.options, **POOLS.get(self.client, {})}

    @cached_property
    def values(self) -> dict[str, tuple[Any, Directive]]:
        """The design options that the connection sets, each with the directive that sets it."""
        values = {}
        for line in self.directive.inside:
            option = self.options.get(line.words[0])
            if option is None:
                continue
            value = None if is_placeholder(line.value) else _to_design_value(option, line.value)
            if option.key and value is not None:
                values[option.key] = (None if value == "null" else value, line)
        return values

    @cached_property
    def spec(self) -> StoreUseSpec:
        """The spec of the simulated pool, with one worker."""
        base = {
            "resolver": "fixed",
            "write-rate": "2/s",
            "client": self.client or self.driver.similar_client,
            "workers": 1,
        }
        explicit = {key: value for key, (value, _) in self.values.items()}
        return _build_pool_spec(tuple({**base, **self.default_timeouts, **explicit}.items()))

    @property
    def lacks_read_timeout(self) -> bool:
        """Whether no option limits the wait for a reply."""
        timeouts = (
            name for name, option in self.options.items() if option.key in READ_TIMEOUT_KEYS
        )
        return not any((line := self.option(name)) and line.value.strip("0") for name in timeouts)

    @property
    def max_hang_s(self) -> float:
        """The longest time that a request waits for a silent server."""
        from sengu.models.application.silence import Silence

        timeout_ns = min(self.spec.read_timeout, self.spec.tcp_user_timeout)
        if not self.client:
            return to_seconds(timeout_ns)
        return to_seconds(max(timeout_ns, Silence.of(self.spec, timeout_ns).ends_ns))

    def format_options(self, options: Mapping[str, str]) -> str:
        """Format additional driver options in the syntax of this file."""
        form = self.directive.words[3]
        if form in ("OPTIONS", "connect_args"):
            inner = ", ".join(f'"{name}": {_quote(value)}' for name, value in options.items())
            return f'"OPTIONS": {{{inner}}}' if form == "OPTIONS" else f"connect_args={{{inner}}}"
        assign = {"yaml": ": ", "ini": " = "}.get(form, "=")
        separator = {"URL": "&", "words": " "}.get(form, ", ")
        text = separator.join(f"{name}{assign}{value}" for name, value in options.items())
        return f"{text} in the URL" if form == "URL" else text


def _quote(value: str) -> str:
    return value if value.isdecimal() else f'"{value}"'


def _to_design_value(option: Option, text: str) -> str | int | None:
    """Convert an option to its design value: ``null`` if disabled, None if invalid or ignored."""
    if not option.unit:
        return int(text) if text.isdecimal() and int(text) else None
    value_s = -1.0 if text == "None" else read_time(text.removeprefix("-"), option.unit)
    if value_s is None:
        return None
    if value_s > 0 and not text.startswith("-"):
        ignored = option.key == "max-lifetime" and value_s * 1000 < option.min_ms
        return None if ignored else format_duration(from_seconds(value_s))
    return "null" if option.key == "max-lifetime" else _KERNEL_TIMEOUTS.get(option.key)


def connections(deployment: Deployment, store: str = "") -> Iterator[Connection]:
    """Yield all connections, or those to one kind of data store."""
    for config in deployment.of(APPLICATION_FILES):
        candidates = map(Connection, config.root.each("connection"))
        yield from (
            connection for connection in candidates if store in ("", connection.driver.store)
        )


_SENTINEL_PORT: Final = ":26379"


def _add_to_draft(draft: Draft) -> None:
    """Set the application's client library, and the resolver that finds the primary.

    If PgBouncer runs on a separate host, it is simulated instead of the application's own client. A
    PgBouncer that runs on each database server is ignored.
    """
    for kind in draft.deployment.listening:
        all_connections = [*draft.connections(kind)]
        if draft.groups_of("pgbouncer") or any(
            connection.client == "pgbouncer" for connection in all_connections
        ):
            draft.guesses.append("that PgBouncer never fails")
        relevant = [
            connection
            for connection in all_connections
            if connection.client != "pgbouncer" or connection.is_remote
        ]
        relevant.sort(key=lambda connection: connection.client != "pgbouncer")
        blocks = (kind, "group-replication", "galera") if kind == "mysql" else (kind,)
        for store in (name for block in blocks for name in draft.blocks.get(block, {}) if relevant):
            servers = {host for host in draft.servers_of(store) if draft.hosts[host] != ASSUMED}
            draft.stores[store] |= _infer_resolver_options(
                draft, relevant[0], servers, draft.stores[store]
            )
            draft.stores[store] |= _infer_client_options(draft, relevant[0])


def _infer_resolver_options(
    draft: Draft, connection: Connection, servers: set[str], use: dict[str, Any]
) -> dict[str, Sourced]:
    """Return the resolver, if the connection implies one other than the default."""
    target_hosts = [as_name(draft.machines.name(host_of(word))) for word in connection.hosts]
    if (
        "haproxy" in use
        or "lookup" in use
        or any(_SENTINEL_PORT in host for host in connection.hosts)
    ):
        return {}
    origin = draft.origin(connection.directive)
    if name := next((host for host in target_hosts if host.endswith(".consul")), ""):
        reason = "its Consul registration is not simulated"
        draft.guesses.append(f"that {name} ({origin}) follows the primary immediately ({reason})")
        return {}
    ports = {address_of(word, "3306").port for word in connection.hosts}
    is_direct = servers & {*target_hosts} and ports <= {"3306"}
    if use["resolver"] in ("router", "proxysql") and not is_direct:
        return {}
    if target_hosts and not servers & {*target_hosts}:
        if servers:  # otherwise all servers are already reported as assumed
            draft.doubts.append(
                f"{origin}: {target_hosts[0]} is not a server in your files; it is assumed to be a "
                "proxy or an address that routes to the primary immediately"
            )
        return {}
    if (
        connection.driver.store == "mysql"
        and connection.is_java
        and len(target_hosts) > 1
        and not connection.writes_to_first_host
    ):
        if connection.balances_load or connection.uses_fallback_host:
            behaviour = (
                "sends writes to all hosts, read-only or not"
                if connection.balances_load
                else "keeps trying the first host"
            )
            draft.omitted.append(
                f"{origin}: the driver {behaviour}. "
                "In the simulation, the driver stays with the first host that responds"
            )
        return {"resolver": Sourced("first-host", origin)}
    finds_primary = (
        connection.driver.role is not None
        and connection.option(connection.driver.role[0]) is not None
    )
    return {} if finds_primary else {"resolver": Sourced("fixed", origin)}


def _infer_client_options(draft: Draft, connection: Connection) -> dict[str, Sourced]:
    """Return the ``client`` option, and the options that override that client's defaults."""
    origin = draft.origin(connection.directive)
    options: dict[str, Sourced] = {}
    if connection.client:
        options["client"] = Sourced(connection.client, origin)
        options |= {
            key: Sourced(value, connection.name)
            for key, value in connection.default_timeouts.items()
        }
    else:
        if connection.driver.store != "redis" or connection.driver.clients:
            draft.guesses.append("the client library and its defaults (set it with --client)")
            draft.doubts.append(
                f"{origin} does not identify the client library. Specify yours, for example with "
                f"--client {connection.driver.similar_client}"
            )
        for key in ("connect_timeout", "read_timeout"):
            timeout = format_duration(getattr(connection.spec, key))
            options[key.replace("_", "-")] = Sourced(timeout, f"{ASSUMED}, as no file sets it")
    for key, (value, line) in connection.values.items():
        options[key] = Sourced(value, draft.origin(line))
    return options


def _locate_pgbouncer(inventory: Inventory) -> None:
    if inventory.deployment.of(PGBOUNCER):
        inventory.locate_copies(PGBOUNCER, "")


PGBOUNCER: Final = ConfiguredProgram("PgBouncer", images="bouncer", block="pgbouncer")
"""Declared PgBouncer instances. ``pgbouncer.ini`` is read as an application's connection."""

APPLICATION_FILES: Final = ConfiguredProgram(
    "application",
    read_connections,
    re.compile(SIGNATURE, re.MULTILINE | re.IGNORECASE),
    in_yaml=True,
    started_as=("pgbouncer",),
    block="applications",
    locate=_locate_pgbouncer,
    add=_add_to_draft,
)
