"""Connections of applications: whose they are, how long their users wait, and the client there."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, Any, Final

from sengu.models.application.clients import CLIENTS
from sengu.models.application.connections.driver import CONNECT_MS, ENDS_SILENCE, Driver, Option
from sengu.models.application.connections.drivers import DRIVERS, FALL_BACK, MULTI_HOST_MODE, POOLS
from sengu.models.application.connections.reading import TELLING, read_connections
from sengu.models.base.files.addresses import address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.hosts import host_of, is_local, names_nobody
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

_SYSTEM: Final = CLIENTS["sqlalchemy"].values
"""The time-outs of Linux, for a driver that is configured to have none."""


@lru_cache(maxsize=1000)
def _pool(values: tuple[tuple[str, Any], ...]) -> StoreUseSpec:
    """The pool with these values; the many URLs of a file mostly have the same."""
    from sengu.models.application.spec import StoreUseSpec

    return StoreUseSpec.model_validate(dict(values))


@dataclass(frozen=True)
class Connection:
    """One connection, as a file says it."""

    directive: Directive

    @property
    def mark(self) -> Mark:
        """Where it begins."""
        return self.directive.mark

    @property
    def driver(self) -> Driver:
        """What is known of its driver."""
        return DRIVERS[self.directive.words[1]]

    @property
    def source(self) -> str:
        """Where the units of its options stand."""
        return self.driver.source

    @property
    def client(self) -> str:
        """The client of sengu that it is; empty if it is unknown, or sengu has none."""
        return self.directive.words[2]

    @property
    def name(self) -> str:
        """What people call it: the driver, and the pool that uses it."""
        driver = self.directive.words[1]
        if driver.endswith("://") and not self.client:
            return f"{driver} of an unknown client"
        if driver.endswith("://"):
            return self.client
        if driver.lower().startswith(self.client):
            return driver
        same = self.client.startswith(driver.lower())
        return self.client if same else f"{self.client} with {driver}"

    @property
    def is_java(self) -> bool:
        """Whether its driver is one of JDBC."""
        return "socketTimeout" in self.driver.write

    @property
    def writes_at_first(self) -> bool:
        """Whether its driver refuses to write at all hosts but the first."""
        given = self.option("failOverReadOnly")
        return self.driver.writes_at_first if given is None else given.value != "false"

    @property
    def balances_load(self) -> bool:
        """Whether its driver spreads its load over several hosts, whatever their roles."""
        mode = self.option(MULTI_HOST_MODE)
        return len(self.hosts) > 1 and mode is not None and mode.value.startswith("load")

    @property
    def falls_back(self) -> bool:
        """Whether it writes at other hosts, and keeps trying the first one meanwhile.

        Source: ``FailoverConnectionProxy`` of Connector/J 9.1.
        """
        if len(self.hosts) < 2 or self.writes_at_first or self.option(MULTI_HOST_MODE):
            return False
        limits = [self.option(name) for name in FALL_BACK if name in self.driver.options]
        return any(limit is None or limit.value != "0" for limit in limits)

    @property
    def default_times(self) -> Mapping[str, str]:
        """Its time-outs where no option sets them, if they are not those of its client.

        Connector/J has no ``connectTimeout`` of its own. HikariCP gives it its
        ``connectionTimeout`` as the login time-out (``PoolBase.setLoginTimeout``).
        """
        if (self.client, self.directive.words[1]) != ("hikaricp", "Connector/J"):
            return self.driver.times
        line = self.option("connectionTimeout")
        given = line and _in_design(CONNECT_MS, line.value)
        return {"connect-timeout": str(given or "30s")}

    @property
    def in_code(self) -> bool:
        """Whether it stands where its pool is made, with all that is set of it."""
        return self.directive.words[3] in ("OPTIONS", "connect_args")

    @property
    def hosts(self) -> tuple[str, ...]:
        """Where it leads, in the order in which they are tried."""
        return self.directive.inside[0].words[1:]

    @property
    def is_near(self) -> bool:
        """Whether its data store is a container beside its own."""
        return self.directive.last("near") is not None

    @property
    def may_fall_silent(self) -> bool:
        """Whether the data store is on another machine, as far as the files show."""
        return not self.is_near and any(
            not (is_local(host) or names_nobody(host_of(host))) for host in self.hosts
        )

    def option(self, name: str) -> Directive | None:
        """The option of this name; the last one counts."""
        return self.directive.last(name)

    @property
    def options(self) -> Mapping[str, Option]:
        """All that its driver and its pool understand."""
        return {**self.driver.options, **POOLS.get(self.client, {})}

    @cached_property
    def values(self) -> dict[str, tuple[Any, Directive]]:
        """What is set of the options of a design, and by which line."""
        found = {}
        for line in self.directive.inside:
            option = self.options.get(line.words[0])
            if option is None:
                continue
            value = None if is_placeholder(line.value) else _in_design(option, line.value)
            if option.key and value is not None:
                found[option.key] = (None if value == "null" else value, line)
        return found

    @cached_property
    def spec(self) -> StoreUseSpec:
        """The pool as it is simulated, with one worker."""
        own = {
            "resolver": "fixed",
            "write-rate": "2/s",
            "client": self.client or self.driver.like,
            "workers": 1,
        }
        given = {key: value for key, (value, _) in self.values.items()}
        return _pool(tuple({**own, **self.default_times, **given}.items()))

    @property
    def waits(self) -> bool:
        """Whether nothing is set that ends the wait for an answer."""
        ends = (name for name, option in self.options.items() if option.key in ENDS_SILENCE)
        return not any((given := self.option(name)) and given.value.strip("0") for name in ends)

    @property
    def hangs_s(self) -> float:
        """How long its users wait at most when the server falls silent."""
        from sengu.models.application.silence import Silence

        patience_ns = min(self.spec.read_timeout, self.spec.tcp_user_timeout)
        if not self.client:
            return to_seconds(patience_ns)
        return to_seconds(max(patience_ns, Silence.of(self.spec, patience_ns).ends_ns))

    def written(self, options: Mapping[str, str]) -> str:
        """Further options of the driver, as this file has them."""
        form = self.directive.words[3]
        if form in ("OPTIONS", "connect_args"):
            inner = ", ".join(f'"{name}": {_quoted(value)}' for name, value in options.items())
            return f'"OPTIONS": {{{inner}}}' if form == "OPTIONS" else f"connect_args={{{inner}}}"
        pairs = {"yaml": ": ", "ini": " = "}.get(form, "=")
        between = {"URL": "&", "words": " "}.get(form, ", ")
        text = between.join(f"{name}{pairs}{value}" for name, value in options.items())
        return f"{text} in the URL" if form == "URL" else text


def _quoted(value: str) -> str:
    return value if value.isdecimal() else f'"{value}"'


def _in_design(option: Option, text: str) -> str | int | None:
    """A value as a design has it, ``null`` for none; None if it is not understood or ignored."""
    if not option.unit:
        return int(text) if text.isdecimal() and int(text) else None
    held_s = -1.0 if text == "None" else read_time(text.removeprefix("-"), option.unit)
    if held_s is None:
        return None
    if held_s > 0 and not text.startswith("-"):
        ignored = option.key == "max-lifetime" and held_s * 1000 < option.least_ms
        return None if ignored else format_duration(from_seconds(held_s))
    return "null" if option.key == "max-lifetime" else _SYSTEM.get(option.key)


def connections(deployment: Deployment, store: str = "") -> Iterator[Connection]:
    """All that the files have, or those to one kind of data store."""
    for config in deployment.of(APPLICATION_FILES):
        found = map(Connection, config.root.each("connection"))
        yield from (link for link in found if store in ("", link.driver.store))


_SENTINEL: Final = ":26379"


def _add(draft: Draft) -> None:
    """Give the application the client of its files, and the way in which it finds the primary.

    A pooler before the servers counts, and not what is before the pooler; one beside each server
    changes nothing.
    """
    for kind in draft.deployment.listening:
        found = [*draft.connections(kind)]
        if draft.groups_of("pgbouncer") or any(link.client == "pgbouncer" for link in found):
            draft.guesses.append("that PgBouncer never fails")
        own = [link for link in found if link.client != "pgbouncer" or link.may_fall_silent]
        own.sort(key=lambda link: link.client != "pgbouncer")
        blocks = (kind, "group-replication", "galera") if kind == "mysql" else (kind,)
        for store in (name for block in blocks for name in draft.blocks.get(block, {}) if own):
            servers = {host for host in draft.servers_of(store) if draft.hosts[host] != ASSUMED}
            draft.stores[store] |= _way(draft, own[0], servers, draft.stores[store])
            draft.stores[store] |= _client(draft, own[0])


def _way(
    draft: Draft, link: Connection, servers: set[str], use: dict[str, Any]
) -> dict[str, Sourced]:
    """How it finds the primary, if not as any other application."""
    reached = [as_name(draft.machines.name(host_of(word))) for word in link.hosts]
    if "haproxy" in use or "lookup" in use or any(_SENTINEL in host for host in link.hosts):
        return {}
    origin = draft.origin(link.directive)
    if name := next((host for host in reached if host.endswith(".consul")), ""):
        reason = "how it is registered in Consul is not simulated"
        draft.guesses.append(f"that {name} ({origin}) follows the primary at once: {reason}")
        return {}
    ports = {address_of(word, "3306").port for word in link.hosts}
    is_direct = servers & {*reached} and ports <= {"3306"}
    if use["resolver"] in ("router", "proxysql") and not is_direct:
        return {}
    if reached and not servers & {*reached}:
        if servers:  # else it is said already that all are assumed
            draft.doubts.append(
                f"{origin}: {reached[0]} is no server of your files. It is taken for a proxy or an "
                "address that leads to the primary at once"
            )
        return {}
    if (
        link.driver.store == "mysql"
        and link.is_java
        and len(reached) > 1
        and not link.writes_at_first
    ):
        if link.balances_load or link.falls_back:
            does = (
                "sends writes to all hosts, read-only or not"
                if link.balances_load
                else "keeps trying the first host"
            )
            draft.omitted.append(
                f"{origin}: that the driver {does}. Here it stays with the first host that answers"
            )
        return {"resolver": Sourced("first-host", origin)}
    finds = link.driver.role is not None and link.option(link.driver.role[0]) is not None
    return {} if finds else {"resolver": Sourced("fixed", origin)}


def _client(draft: Draft, link: Connection) -> dict[str, Sourced]:
    """The client, and the values that it does not have by itself."""
    origin = draft.origin(link.directive)
    found: dict[str, Sourced] = {}
    if link.client:
        found["client"] = Sourced(link.client, origin)
        found |= {key: Sourced(value, link.name) for key, value in link.default_times.items()}
    else:
        if link.driver.store != "redis" or link.driver.whose:
            draft.doubts.append(
                f"{origin} does not say which client uses it. Name yours, such as "
                f"--client {link.driver.like}"
            )
        for key in ("connect_timeout", "read_timeout"):
            timeout = format_duration(getattr(link.spec, key))
            found[key.replace("_", "-")] = Sourced(timeout, f"{ASSUMED}, as no line sets it")
    for key, (value, line) in link.values.items():
        found[key] = Sourced(value, draft.origin(line))
    return found


def _locate(inventory: Inventory) -> None:
    if inventory.deployment.of(PGBOUNCER):
        inventory.locate_copies(PGBOUNCER, "")


PGBOUNCER: Final = ConfiguredProgram("PgBouncer", images="bouncer", block="pgbouncer")
"""Its declared instances. ``pgbouncer.ini`` is read as the connection of an application."""

APPLICATION_FILES: Final = ConfiguredProgram(
    "application",
    read_connections,
    re.compile(TELLING, re.MULTILINE | re.IGNORECASE),
    in_yaml=True,
    started_as=("pgbouncer",),
    block="applications",
    locate=_locate,
    add=_add,
)
