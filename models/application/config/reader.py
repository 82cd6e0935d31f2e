"""Read the database connections of applications: their client, hosts and timeouts."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, Any, Final

from sengu.models.application.clients import CLIENTS
from sengu.models.application.config.connections.connection import HOST_VARIABLE, READER
from sengu.models.application.config.connections.driver import (
    CONNECT_MS,
    READ_TIMEOUT_KEYS,
    Driver,
    Option,
)
from sengu.models.application.config.connections.drivers import (
    DRIVERS,
    FALL_BACK,
    MULTI_HOST_MODE,
    POOLS,
)
from sengu.models.application.config.connections.reading import SIGNATURE, read_connections
from sengu.models.application.config.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    find_design_pins,
    find_destination,
    find_pin,
    find_replica_service,
)
from sengu.models.application.config.pinned_names import find_pinned_names
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.hosts import dns_name, host_of, is_generic_host, is_local
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import ASSUMED, Sourced
from sengu.models.base.files.values import is_enabled, read_time
from sengu.sim.clock import format_duration, from_seconds, to_seconds

if TYPE_CHECKING:
    from sengu.models.application.spec import StoreUseSpec
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import DesignFileBuilder
    from sengu.models.assembly.configs.inventory import Inventory
    from sengu.models.base.files.groups import Group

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
    def names(self) -> list[str]:
        """The ``hosts`` as a resolver sees them, without ports."""
        return [dns_name(host_of(host)) for host in self.hosts]

    @property
    def is_in_same_compose_file(self) -> bool:
        """Whether the data store is a container in the same Compose file."""
        return self.directive.last("near") is not None

    @property
    def is_for_reads(self) -> bool:
        """Whether its name or its options say that it is for reads only."""
        role = self.driver.role and self.option(self.driver.role[0])
        is_standby = bool(role and re.search("only|standby|secondary|slave", role.value, re.I))
        return is_standby or self.directive.last(READER) is not None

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


def connections(
    deployment: Deployment, store: str = "", keyword: str = "connection"
) -> Iterator[Connection]:
    """Yield all connections, or those to one kind of data store."""
    for config in deployment.of(APPLICATION_FILES):
        candidates = map(Connection, config.root.each(keyword))
        yield from (
            connection for connection in candidates if store in ("", connection.driver.store)
        )


def list_writers(deployment: Deployment, store: str) -> list[Connection]:
    """Return the connections and host variables that may carry writes, the simulated one first.

    If PgBouncer runs on a separate host, it is simulated instead of the application's own client. A
    PgBouncer that runs on each database server is ignored.
    """
    candidates = (*connections(deployment, store), *connections(deployment, store, HOST_VARIABLE))
    writers = (
        connection
        for connection in candidates
        if not connection.is_for_reads
        and (connection.client != "pgbouncer" or connection.is_remote)
    )
    return sorted(writers, key=lambda connection: connection.client != "pgbouncer")


def _add_to_draft(draft: Draft) -> None:
    """Set the application's client library, and its path to the primary."""
    for kind, blocks in STORE_BLOCKS.items():
        clients = [connection.client for connection in draft.connections(kind)]
        if draft.groups_of("pgbouncer") or "pgbouncer" in clients:
            draft.guesses.append("that PgBouncer never fails")
        writers = list_writers(draft.deployment, kind)
        if not writers:
            continue
        for store in draft.groups_of(*blocks):
            if store.name not in draft.blocks.get(store.block, {}):
                continue
            if "lookup" not in draft.stores[store.name]:  # else a connection has a published name
                _route_client(draft, writers, store)
            if writers[0].directive.words[0] != HOST_VARIABLE:
                draft.stores[store.name] |= _infer_client_options(draft, writers[0])
    _report_pinned_names(draft)


def _report_pinned_names(draft: Draft) -> None:
    """Cite each pin that the design simulates, and report the others as decisive guesses."""
    unsimulated: dict[str, list[Directive]] = {}
    for pin, store, is_used in find_pinned_names(draft):
        resolver = draft.stores.get(store, {}).get("resolver")
        is_fixed = pin.is_certain and isinstance(resolver, Sourced) and resolver.value == "fixed"
        if is_fixed and pin.address in draft.aliases(draft.servers_of(store)[0]):
            draft.stores[store]["resolver"] = Sourced("fixed", draft.origin(pin.line))
        elif is_used:
            unsimulated.setdefault(pin.name, []).append(pin.line)
    for name, lines in unsimulated.items():
        draft.decisive.append(f"that {name} is not pinned, despite {draft.place(lines[0])}")


def _route_client(draft: Draft, writers: list[Connection], store: Group) -> None:
    """Replace the path that the servers' files offer, if the first connection takes another."""
    destinations = [find_destination(draft, connection, store) for connection in writers]
    connection, (kind, hosts), use = writers[0], destinations[0], draft.stores[store.name]
    origin = draft.origin(connection.directive)
    for other, destination in zip(writers, destinations, strict=True):
        if (destination.kind == "servers") != (kind == "servers") and other.hosts:
            is_pinned = find_pin(draft, other, store) is not None
            (draft.decisive if is_pinned else draft.guesses).append(
                f"that all clients connect as in {origin} ({draft.place(other.directive)} differs)"
            )
            break
    follows_primary = "sentinel" if store.name in draft.blocks.get("sentinel", ()) else "hosts"
    if kind == "consul":
        guesses = draft.guesses if _is_patroni_leader(draft, hosts[0]) else draft.decisive
        reason = "its Consul registration is not simulated"
        if find_replica_service(draft, connection, store):
            guess = f"that no replica passes the check of {hosts[0]}"
            draft.ledger.assume_fixed("replicas-pass-the-check", or_guess=guess)
        guesses.append(f"that {hosts[0]} ({origin}) follows the primary immediately ({reason})")
    if kind in ("consul", "sentinels"):
        draft.stores[store.name] = {"resolver": Sourced(follows_primary, origin)}
    elif kind == "servers":
        resolver = _select_direct_resolver(draft, connection, store, hosts)
        draft.stores[store.name] = {"resolver": Sourced(resolver, origin)}
    elif kind == "proxy":
        _pin_to_proxy(draft, use, hosts, origin)
    elif not hosts or all(draft.hosts[host] == ASSUMED for host in store.hosts):
        return  # all servers are already reported as assumed
    elif "haproxy" not in use and use["resolver"] not in ("router", "proxysql"):
        draft.doubts.append(
            f"{origin}: {hosts[0]} is not a server in your files; it is assumed to be a "
            "proxy or an address that routes to the primary immediately"
        )
        has_address = draft.pods or draft.groups_of("keepalived", "vip-manager")
        if connection.is_remote and not has_address:
            draft.decisive.append(f"that {hosts[0]} ({origin}) follows the primary")
    elif connection.is_remote and not draft.groups_of("keepalived", "vip-manager"):
        draft.guesses.append(f"that {host_of(connection.hosts[0])} ({origin}) is the proxy")


def _is_patroni_leader(draft: Draft, name: str) -> bool:
    """Return whether Patroni registers its leader under this name in Consul."""
    return any(
        is_enabled(config.root.at("consul", "register_service"))
        and name.startswith(f"{tag}.{config.root.text('scope')}.service.")
        for config in draft.deployment.configs
        for tag in ("master", "primary")
    )


def _pin_to_proxy(draft: Draft, use: dict[str, Any], hosts: tuple[str, ...], origin: str) -> None:
    """Make the client use the one proxy host that it names, and not a virtual IP in front of it."""
    proxies = [proxy for block in PROXY_BLOCKS for proxy in draft.blocks.get(block, {}).values()]
    if len(hosts) == 1:
        for proxy in proxies:
            listed = proxy["hosts"]
            if hosts[0] in listed.value:
                ordered = sorted(listed.value, key=lambda host: host != hosts[0])
                proxy["hosts"] = Sourced(ordered, listed.origin)
                use |= {"resolver": Sourced("fixed", origin)} if "haproxy" in use else {}


def _select_direct_resolver(
    draft: Draft, connection: Connection, store: Group, hosts: tuple[str, ...]
) -> str:
    """Return the resolver of a connection that names servers of the store."""
    origin, role = draft.place(connection.directive), connection.driver.role
    if len(hosts) == 1:
        if hosts[0] != store.hosts[0]:
            _start_as_primary(draft, store, hosts[0], origin)
        return "fixed"
    if store.block == "redis":
        return "sentinel" if store.name in draft.blocks.get("sentinel", ()) else "fixed"
    is_mysql = connection.driver.store == "mysql"
    if is_mysql and connection.is_java and not connection.writes_to_first_host:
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
        return "first-host"
    return "hosts" if role is not None and connection.option(role[0]) is not None else "fixed"


def _start_as_primary(draft: Draft, store: Group, host: str, origin: str) -> None:
    """Make the only server that clients know the first primary, unless the files name another."""
    block = draft.blocks[store.block][store.name]
    hosts = sorted(store.hosts, key=lambda other: other != host)
    if "members" in block:
        block["members"] = Sourced(hosts, block["members"].origin)
    elif store.name in draft.blocks.get("patroni", ()):
        block |= draft.role_options(hosts, "primary", "replicas")
    else:
        primary = store.hosts[0]
        draft.guesses.append(f"that clients connect to the primary {primary} ({origin} has {host})")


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


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield a line for each loose end of a design, and each client that bypasses a failover."""
    from sengu.models.application.config.loose_ends import FINDERS

    if store:
        return
    design = writer.design
    origin = "drafted" if design.provenance else "written"
    lines = [writer.line(path, "pinned", *pin) for path, pin in find_design_pins(design)]
    for word, find in FINDERS.items():
        lines += (writer.line(path, word, *texts, origin) for path, *texts in find(design))
    if lines:
        yield writer.config(APPLICATION_FILES, ["applications"], lines)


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
    written=_to_configs,
)
