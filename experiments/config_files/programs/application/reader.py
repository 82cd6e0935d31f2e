"""Read the database connections of applications: their client, hosts and timeouts."""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import dns_name, host_of, is_generic_host, is_local
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.values import is_disabled, is_enabled, read_time
from sengu.experiments.config_files.programs.application.connections.connection import (
    HOST_VARIABLE,
    READER,
)
from sengu.experiments.config_files.programs.application.connections.reading import (
    SIGNATURE,
    read_connections,
)
from sengu.experiments.config_files.programs.application.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    VIRTUAL_IP_BLOCKS,
    Destination,
    find_design_pins,
    find_destination,
    find_pin,
    find_replica_service,
)
from sengu.experiments.config_files.programs.application.pinned_names import find_pinned_names
from sengu.experiments.spec.errors import Mark
from sengu.models.application.clients import CLIENTS
from sengu.models.application.driver import (
    CONNECT_MS,
    READ_TIMEOUT_KEYS,
    Driver,
    Option,
)
from sengu.models.application.drivers import (
    DRIVERS,
    FALL_BACK,
    MULTI_HOST_MODE,
    POOLS,
)
from sengu.models.base.spec.sourced import ASSUMED, Sourced
from sengu.sim.clock import format_duration, from_seconds, to_seconds
lazy from sengu.experiments.spec.loose_ends import FINDERS
lazy from sengu.models.application.silence import Silence
lazy from sengu.models.application.spec import StoreUseSpec

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

_KERNEL_TIMEOUTS: Final = CLIENTS["sqlalchemy"].values
"""The timeouts of Linux, which apply when a driver's own are disabled."""


@lru_cache(maxsize=1000)
def _build_pool_spec(values: tuple[tuple[str, Any], ...]) -> StoreUseSpec:
    """Build a pool spec. Results are cached, because URLs often share the same options."""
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
    def driver_name(self) -> str:
        """The driver's key in `DRIVERS`; a scheme such as ``redis://`` if it is unknown."""
        return self.directive.words[1]

    @property
    def form(self) -> str:
        """The syntax in which this file sets driver options, such as ``URL`` or ``yaml``."""
        return self.directive.words[3]

    @property
    def driver(self) -> Driver:
        """The description of the connection's driver."""
        return DRIVERS[self.driver_name]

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
        driver = self.driver_name
        if driver.endswith("://"):
            return self.client or f"{driver} of an unknown client"

        # If one name begins with the other, the longer one is enough.
        if driver.lower().startswith(self.client):
            return driver
        if self.client.startswith(driver.lower()):
            return self.client
        return f"{self.client} with {driver}"

    @property
    def is_java(self) -> bool:
        """Whether the connection uses a JDBC driver."""
        return "socketTimeout" in self.driver.advised

    @property
    def writes_to_first_host(self) -> bool:
        """Whether the driver allows writes only on the first host."""
        option = self.option("failOverReadOnly")
        if option is None:
            return self.driver.writes_to_first_host
        return not is_disabled(option)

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
        if self.client != "hikaricp" or self.driver_name != "Connector/J":
            return self.driver.default_timeouts

        line = self.option("connectionTimeout")
        timeout = _to_design_value(CONNECT_MS, line.value) if line else None
        return {"connect-timeout": str(timeout or "30s")}

    @property
    def is_in_code(self) -> bool:
        """Whether the connection is defined in the code that creates its pool.

        In that case, all of the pool's options are visible in the file.
        """
        return self.form in ("OPTIONS", "connect_args")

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
    def role_option(self) -> Directive | None:
        """The option that selects a host by its role, if the driver has one and it is set."""
        if self.driver.role is None:
            return None
        name, _ = self.driver.role
        return self.option(name)

    @property
    def is_for_reads(self) -> bool:
        """Whether its name or its options say that it is for reads only."""
        role = self.role_option
        if role and re.search("only|standby|secondary|slave", role.value, re.IGNORECASE):
            return True
        return self.directive.last(READER) is not None

    @property
    def is_remote(self) -> bool:
        """Whether the data store is on another machine, as far as the files show."""
        if self.is_in_same_compose_file:
            return False
        return not all(is_local(host) or is_generic_host(host_of(host)) for host in self.hosts)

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
            if option is None or is_placeholder(line.value):
                continue

            value = _to_design_value(option, line.value)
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
        values = {**base, **self.default_timeouts, **explicit}
        return _build_pool_spec(tuple(values.items()))

    @property
    def lacks_read_timeout(self) -> bool:
        """Whether no option limits the wait for a reply."""
        for name, option in self.options.items():
            if option.key not in READ_TIMEOUT_KEYS:
                continue
            line = self.option(name)
            if line and line.value.strip("0"):  # 0 disables the timeout
                return False
        return True

    @property
    def max_hang_s(self) -> float:
        """The longest time that a request waits for a silent server."""
        timeout_ns = min(self.spec.read_timeout, self.spec.tcp_user_timeout)
        if not self.client:
            return to_seconds(timeout_ns)

        silence = Silence.of(self.spec, timeout_ns)
        return to_seconds(max(timeout_ns, silence.ends_ns))

    def format_options(self, options: Mapping[str, str]) -> str:
        """Format additional driver options in the syntax of this file."""
        form = self.form
        if self.is_in_code:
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
        is_positive_number = text.isdecimal() and int(text) > 0
        return int(text) if is_positive_number else None

    value_s = 0.0 if text == "None" else read_time(text.removeprefix("-"), option.unit)
    if value_s is None:
        return None

    is_lifetime = option.key == "max-lifetime"
    is_positive = value_s > 0 and not text.startswith("-")
    if not is_positive:
        return "null" if is_lifetime else _KERNEL_TIMEOUTS.get(option.key)
    if is_lifetime and value_s * 1000 < option.min_ms:
        return None  # the pool uses its default instead
    return format_duration(from_seconds(value_s))


def connections(
    deployment: Deployment, store: str = "", keyword: str = "connection"
) -> Iterator[Connection]:
    """Yield all connections, or those to one kind of data store."""
    for config in deployment.of(APPLICATION_FILES):
        for directive in config.root.each(keyword):
            connection = Connection(directive)
            if not store or connection.driver.store == store:
                yield connection


def list_writers(deployment: Deployment, store: str) -> list[Connection]:
    """Return the connections and host variables that may carry writes, the simulated one first.

    If PgBouncer runs on a separate host, it is simulated instead of the application's own client. A
    PgBouncer that runs on each database server is ignored.
    """
    candidates = (*connections(deployment, store), *connections(deployment, store, HOST_VARIABLE))
    poolers = []
    applications = []
    for connection in candidates:
        if connection.is_for_reads:
            continue
        if connection.client != "pgbouncer":
            applications.append(connection)
        elif connection.is_remote:
            poolers.append(connection)

    return poolers + applications


def _add_to_draft(draft: Draft) -> None:
    """Set the application's client library, and its path to the primary."""
    for kind, blocks in STORE_BLOCKS.items():
        clients = [connection.client for connection in draft.connections(kind)]
        if draft.groups_of("pgbouncer") or "pgbouncer" in clients:
            draft.guesses.append("that PgBouncer never fails")

        writers = list_writers(draft.deployment, kind)
        if not writers:
            continue

        simulated = writers[0]
        is_host_variable = simulated.directive.words[0] == HOST_VARIABLE
        for store in draft.groups_of(*blocks):
            if store.name not in draft.blocks.get(store.block, {}):
                continue

            has_published_name = "lookup" in draft.stores[store.name]
            if not has_published_name:
                _route_client(draft, writers, store)
            if not is_host_variable:
                draft.stores[store.name] |= _infer_client_options(draft, simulated)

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
    connection = writers[0]
    kind, hosts = destinations[0]
    use = draft.stores[store.name]
    origin = draft.origin(connection.directive)

    _report_other_path(draft, writers, destinations, store, origin)
    if kind == "consul":
        _report_consul_name(draft, connection, store, hosts[0], origin)

    if kind in ("consul", "sentinels"):
        resolver = "sentinel" if _has_sentinels(draft, store) else "hosts"
        draft.stores[store.name] = {"resolver": Sourced(resolver, origin)}
    elif kind == "servers":
        resolver = _select_direct_resolver(draft, connection, store, hosts)
        draft.stores[store.name] = {"resolver": Sourced(resolver, origin)}
    elif kind == "proxy":
        _pin_to_proxy(draft, use, hosts, origin)
    elif hosts:
        _report_unknown_host(draft, connection, store, hosts[0], origin)


def _has_sentinels(draft: Draft, store: Group) -> bool:
    return store.name in draft.blocks.get("sentinel", ())


def _report_other_path(
    draft: Draft,
    writers: list[Connection],
    destinations: list[Destination],
    store: Group,
    origin: str,
) -> None:
    """Report a guess if some connections name the servers directly, and others do not."""
    is_first_direct = destinations[0].kind == "servers"
    for other, destination in zip(writers, destinations, strict=True):
        is_direct = destination.kind == "servers"
        if is_direct == is_first_direct or not other.hosts:
            continue

        is_pinned = find_pin(draft, other, store) is not None
        guesses = draft.decisive if is_pinned else draft.guesses
        place = draft.place(other.directive)
        guesses.append(f"that all clients connect as in {origin} ({place} differs)")
        return


def _report_consul_name(
    draft: Draft, connection: Connection, store: Group, name: str, origin: str
) -> None:
    """Report the guess that a name in Consul always points to the primary."""
    guesses = draft.guesses if _is_patroni_leader(draft, name) else draft.decisive
    if find_replica_service(draft, connection, store):
        guess = f"that no replica passes the check of {name}"
        draft.ledger.assume_fixed("replicas-pass-the-check", or_guess=guess)

    reason = "its Consul registration is not simulated"
    guesses.append(f"that {name} ({origin}) follows the primary immediately ({reason})")


def _report_unknown_host(
    draft: Draft, connection: Connection, store: Group, name: str, origin: str
) -> None:
    """Report what is assumed about a host that is neither a known server nor a known proxy."""
    if all(draft.hosts[host] == ASSUMED for host in store.hosts):
        return  # all servers are already reported as assumed

    use = draft.stores[store.name]
    has_proxy = "haproxy" in use or use["resolver"] in ("router", "proxysql")
    if not has_proxy:
        draft.doubts.append(
            f"{origin}: {name} is not a server in your files; it is assumed to be a "
            "proxy or an address that routes to the primary immediately"
        )
        has_address = draft.pods or draft.groups_of(*VIRTUAL_IP_BLOCKS)
        if connection.is_remote and not has_address:
            draft.decisive.append(f"that {name} ({origin}) follows the primary")
    elif connection.is_remote and not draft.groups_of(*VIRTUAL_IP_BLOCKS):
        draft.guesses.append(f"that {host_of(connection.hosts[0])} ({origin}) is the proxy")


def _is_patroni_leader(draft: Draft, name: str) -> bool:
    """Return whether Patroni registers its leader under this name in Consul."""
    for config in draft.deployment.configs:
        if is_enabled(config.root.at("consul", "register_service")):
            scope = config.root.text("scope")
            if name.startswith((f"master.{scope}.service.", f"primary.{scope}.service.")):
                return True
    return False


def _pin_to_proxy(draft: Draft, use: dict[str, Any], hosts: tuple[str, ...], origin: str) -> None:
    """Make the client use the one proxy host that it names, and not a virtual IP in front of it."""
    if len(hosts) != 1:
        return

    for block in PROXY_BLOCKS:
        for proxy in draft.blocks.get(block, {}).values():
            listed = proxy["hosts"]
            if hosts[0] not in listed.value:
                continue

            # A client without a local proxy uses the first one.
            proxy["hosts"] = Sourced(_move_to_front(listed.value, hosts[0]), listed.origin)
            if "haproxy" in use:
                use["resolver"] = Sourced("fixed", origin)


def _move_to_front(hosts: Iterable[str], first: str) -> list[str]:
    return sorted(hosts, key=lambda host: host != first)


def _select_direct_resolver(
    draft: Draft, connection: Connection, store: Group, hosts: tuple[str, ...]
) -> str:
    """Return the resolver of a connection that names servers of the store."""
    origin = draft.place(connection.directive)
    if len(hosts) == 1:
        if hosts[0] != store.hosts[0]:
            _start_as_primary(draft, store, hosts[0], origin)
        return "fixed"

    if store.block == "redis":
        return "sentinel" if _has_sentinels(draft, store) else "fixed"

    is_connector_j = connection.driver.store == "mysql" and connection.is_java
    if is_connector_j and not connection.writes_to_first_host:
        _report_multi_host_mode(draft, connection, origin)
        return "first-host"

    return "fixed" if connection.role_option is None else "hosts"


def _report_multi_host_mode(draft: Draft, connection: Connection, origin: str) -> None:
    """Report how Connector/J differs from the resolver ``first-host``, if it does."""
    if connection.balances_load:
        behaviour = "sends writes to all hosts, read-only or not"
    elif connection.uses_fallback_host:
        behaviour = "keeps trying the first host"
    else:
        return

    draft.omitted.append(
        f"{origin}: the driver {behaviour}. "
        "In the simulation, the driver stays with the first host that responds"
    )


def _start_as_primary(draft: Draft, store: Group, host: str, origin: str) -> None:
    """Make the only server that clients know the first primary, unless the files name another."""
    block = draft.blocks[store.block][store.name]
    hosts = _move_to_front(store.hosts, host)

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
        for key, timeout in connection.default_timeouts.items():
            options[key] = Sourced(timeout, connection.name)
    else:
        if connection.driver.store != "redis" or connection.driver.clients:
            draft.guesses.append("the client library and its defaults (set it with --client)")
            draft.doubts.append(
                f"{origin} does not identify the client library. Specify yours, for example with "
                f"--client {connection.driver.similar_client}"
            )

        assumed = f"{ASSUMED}, as no file sets it"
        spec = connection.spec
        options["connect-timeout"] = Sourced(format_duration(spec.connect_timeout), assumed)
        options["read-timeout"] = Sourced(format_duration(spec.read_timeout), assumed)

    for key, (value, line) in connection.values.items():
        options[key] = Sourced(value, draft.origin(line))
    return options


def _locate_pgbouncer(inventory: Inventory) -> None:
    if inventory.deployment.of(PGBOUNCER):
        inventory.locate_copies(PGBOUNCER, "")


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield a line for each loose end of a design, and each client that bypasses a failover."""
    if store:
        return

    design = writer.design
    lines = []
    for path, pin in find_design_pins(design):
        lines.append(writer.line(path, "pinned", pin.problem, pin.instead))

    origin = "drafted" if design.provenance else "written"
    for word, find in FINDERS.items():
        for end in find(design):
            lines.append(writer.line(end.path, word, end.problem, end.instead, origin))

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
