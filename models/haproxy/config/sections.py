"""Translate a section of ``haproxy.cfg`` to the ``listen`` block of a design."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import (
    host_aliases,
    host_of,
    is_generic_host,
    is_local,
)
from sengu.models.base.files.options import Options
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, MAX_HOSTS, Sourced, as_name
from sengu.models.base.files.values import is_enabled
from sengu.models.base.spec.assumed import PROXY_TIMEOUTS
from sengu.models.haproxy.config.backends import Backend, iter_backends
from sengu.models.haproxy.config.routes import count_instances

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.draft import Draft

_CHECKS: Final = ("redis-check", "mysql-check", "pgsql-check")

PROXY: Final = Options("haproxy.HaproxySpec")
SERVER: Final = Options("haproxy.ListenSpec", exclude=("of", "check", "expect", "uri"))


class Section(NamedTuple):
    """A section that routes to a data store, with its name and options in the design."""

    name: str
    store: str
    backend: Backend
    options: dict[str, Any]

    @property
    def check(self) -> dict[str, object]:
        """The settings of the section's health check."""
        return {key: option.value for key, option in self.options.items() if key != "backup"}


def iter_servers(backend: Backend) -> Iterator[Server]:
    """Yield the servers of a section, with their names and addresses."""
    for server in backend.servers:
        _, name, *rest = server.line.words
        if server.service_name and server.server_count == 1:
            yield Server(host_aliases(()), [server.line], server.address.port)
        elif server.line.words[0] == "server":
            # The label of a loopback server names a port, not a host.
            names = [] if is_generic_host(host_of("".join(rest[:1]))) else [name]
            yield Server(host_aliases(rest[:1], names), [server.line], server.address.port)
        else:  # a template: HAProxy numbers its servers, and DNS gives their addresses
            for number in range(1, server.server_count + 1):
                yield Server(
                    host_aliases((), [f"{name}{number}"]), [server.line], server.address.port
                )


def build_store_section(draft: Draft, backend: Backend, store: str) -> dict[str, Any]:
    """Return the ``listen`` block of a data store: its health check and backup servers."""
    check, servers = backend.check, backend.servers
    block: dict[str, Any] = {
        "of": Sourced(store, draft.origin(*(server.line for server in servers)))
    }
    if check.kind in _CHECKS:
        block["check"] = Sourced(check.kind, draft.origin(check.line))
    elif check.kind == "tcp-check" and check.request.startswith("role:"):
        block["check"] = Sourced("tcp-check", draft.origin(check.line))
        block["expect"] = Sourced(check.request, draft.origin(check.line))
    elif check.request:
        block["check"] = Sourced("httpchk", draft.origin(check.line))
        # Patroni looks for a word such as "master" in the path, even without a leading slash.
        request, _, expected_body = check.request.partition(" ")
        page, separator, query = request.partition("?")
        uri = page if page.startswith("/") else f"/{page.rpartition('/')[2]}"
        if expected_body:  # the body of the response decides
            uri = "/primary" if check.passes == "leader" else "/replica"
        block["uri"] = Sourced(uri + separator + query, draft.origin(check.line))
    return (
        block
        | _check_options(draft, backend)
        | _backup_servers(draft, backend, draft.servers_of(store))
    )


def route_clients(draft: Draft, sections: Iterable[Section]) -> None:
    """Route each store's clients through the section that best identifies its primary.

    In a design, a section lists all servers, so any server that the file omits becomes a backup.
    """
    usable = [section for section in sections if _can_route_writes(draft, section)]
    usable.sort(key=lambda section: section.backend.check.passes != "leader")
    for name, store, backend, options in usable:
        if "haproxy" in draft.stores[store]:
            continue
        draft.stores[store] = {"haproxy": name}
        if missing := _unlisted_servers(draft, backend, store):
            origin = draft.place(backend.section)
            backups = options["backup"].value if "backup" in options else []
            options["backup"] = Sourced([*backups, *missing], f"{ASSUMED}: not in {origin}")
            hosts = ", ".join(missing)
            guess = f"that HAProxy's {backend.name} fails over to {hosts} (not in {origin})"
            if _may_be_needed(draft, store, missing):
                draft.ledger.assume_fixed("leader-out-of-reach", or_guess=guess)
            else:
                draft.guesses.append(guess)


def _may_be_needed(draft: Draft, store: str, hosts: Sequence[str]) -> bool:
    """Return whether writes may have to go to one of these servers after a single failure."""
    group = next(group for group in draft.groups.values() if group.name == store)
    if group.block == "galera":
        return len(group.hosts) - len(hosts) < 2
    tags = (member.settings for member in group.members if member.host in hosts)
    return not all(section and is_enabled(section.last("nofailover")) for section in tags)


def _can_route_writes(draft: Draft, section: Section) -> bool:
    """Return whether a section has health checks and can route to the primary."""
    _, store, backend, _ = section
    if not backend.checked_servers or backend.check.passes == "readers":
        return False
    if backend.check.passes == "leader" or store not in draft.blocks.get("mysql", ()):
        return True
    lacks_source = draft.servers_of(store)[0] in _unlisted_servers(draft, backend, store)
    return not (lacks_source or draft.has_co_primaries)


def _unlisted_servers(draft: Draft, backend: Backend, store: str) -> list[str]:
    """Return a store's servers that a section omits; empty if it lists an unknown server."""
    listed = {as_name(draft.machine(server.aliases)) for server in iter_servers(backend)}
    servers = draft.servers_of(store)
    matched = {host for host in servers if listed & {*map(as_name, draft.aliases(host))}}
    if len(matched) < len(listed) or "" in listed:
        return []
    return [host for host in servers if host not in matched and host not in draft.assumed_hosts]


def build_application_section(draft: Draft, backend: Backend, listen: str) -> dict[str, Any]:
    """Return a ``listen`` block whose servers become an application behind HAProxy.

    These servers have no configuration files, so their hosts count as assumed.
    """
    name = listen
    while name in (*draft.services, *draft.stores, "app"):
        name += "-servers"
    hosts = _application_hosts(draft, backend, name)
    if (backend.store or backend.check.passes == "leader") and len(hosts) > 1:
        # Replicas are not interchangeable, as the servers of an application are.
        hosts = hosts[:1]
        reason = "routes to a data store that no file configures; a single server is assumed"
        draft.doubts.append(f"{draft.place(backend.section)} {reason}")
        servers = ", ".join(server.name for server in backend.servers)
        draft.uncertain.append(f"that {servers} are a single server (add their own files)")
    draft.services[name] = hosts
    draft.service_resolvers[name] = {"haproxy": listen}
    lines = [server.line for server in backend.servers]
    section = {"of": Sourced(name, draft.origin(*lines))}
    if backend.check.kind == "httpchk":
        page = backend.check.request.partition(" ")[0].partition("?")[0]
        uri = page if page.startswith("/") else "/"
        origin = draft.origin(backend.check.line)
        section |= {"check": Sourced("httpchk", origin), "uri": Sourced(uri, origin)}
    return section | _check_options(draft, backend) | _backup_servers(draft, backend, hosts)


def _application_hosts(draft: Draft, backend: Backend, name: str) -> list[str]:
    """Return the hosts of a section's servers. A lone server on loopback runs beside each proxy."""
    machines = [draft.machine(server.aliases) for server in iter_servers(backend)]
    if len(machines) == 1 and not backend.store:
        line = backend.servers[0].line
        if is_local(line.words[2]) or line.words[2].startswith(("/", "unix@", "abns@")):
            return draft.groups["haproxy", "proxy"].hosts
        if count_instances(backend) > 1:
            machines.append("")
            draft.uncertain.append(f"that the template at {draft.place(line)} lists two servers")
    named = (host or f"{name}{number}" for number, host in enumerate(machines, 1))
    return [*dict.fromkeys(map(draft.host, islice(named, MAX_HOSTS)))]


def _check_options(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """Return the intervals and thresholds of the health check."""
    proxies = [
        draft.server_settings(config, filter(None, map(copy.servers[0].option, SERVER)))
        for config, copy in _find_copies(draft, backend)
    ]
    return draft.merge_options(SERVER, proxies)


def _find_copies(draft: Draft, backend: Backend) -> Iterator[tuple[Config, Backend]]:
    """Yield the sections of the same name in all HAProxy files, each with its file."""
    for config in draft.deployment.configs:
        if config.program.block != "haproxy":
            continue
        for copy in iter_backends(config):
            if copy.servers and copy.section.words[1:2] == backend.section.words[1:2]:
                yield config, copy


def _backup_servers(draft: Draft, backend: Backend, servers: Sequence[str]) -> dict[str, Sourced]:
    """Return the servers that are used only while all others are down."""
    lines = [server.line for server in backend.servers if server.option("backup")]
    machines = [
        draft.machines.find(listed.aliases)
        for listed in iter_servers(backend)
        if listed.lines[0] in lines
    ]
    hosts = [host for host in map(as_name, machines) if host in servers]
    return {"backup": Sourced(hosts, draft.origin(*lines))} if hosts else {}


def proxy_timeouts(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """Return the timeouts and retries. Missing timeouts are assumed, as HAProxy's are infinite."""
    names = [name for name in PROXY if name.startswith("timeout-") or name == "retries"]
    proxies = []
    for config, copy in _find_copies(draft, backend):
        lines = ((name, copy.setting(*name.split("-"))) for name in names)
        directives = (Directive((name, line.value), line.mark) for name, line in lines if line)
        proxies.append(draft.server_settings(config, directives))
    values = draft.merge_options(PROXY, proxies)
    assumed = {name: Sourced(value, ASSUMED) for name, value in PROXY_TIMEOUTS.items()}
    return {name: values.pop(name, value) for name, value in assumed.items()} | values
