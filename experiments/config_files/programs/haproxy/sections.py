"""Translate a section of ``haproxy.cfg`` to the ``listen`` block of a design."""

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import (
    HostAliases,
    host_aliases,
    host_of,
    is_generic_host,
    is_local,
)
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.haproxy.backends import (
    Backend,
    Check,
    ServerLine,
    iter_backends,
)
from sengu.experiments.config_files.programs.haproxy.routes import count_instances
from sengu.models.base.spec.assumed import PROXY_TIMEOUTS
from sengu.models.base.spec.sourced import ASSUMED, MAX_HOSTS, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft

_CHECKS: Final = ("redis-check", "mysql-check", "pgsql-check")

PROXY: Final = Options("haproxy.HaproxySpec")
SERVER: Final = Options("haproxy.ListenSpec", exclude=("of", "check", "expect", "uri"))


class ProxySection(NamedTuple):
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
        for aliases in _list_aliases(server):
            yield Server(aliases, [server.line], server.address.port)


def _list_aliases(server: ServerLine) -> Iterator[HostAliases]:
    """Yield the name and address of each server that one line declares."""
    if server.service_name and server.server_count == 1:
        yield host_aliases(())
    elif server.line.words[0] == "server":
        # The label of a loopback server names a port, not a host.
        address = server.line.words[2]
        names = [] if is_generic_host(host_of(address)) else [server.name]
        yield host_aliases([address], names)
    else:  # a template: HAProxy numbers its servers, and DNS gives their addresses
        for number in range(1, server.server_count + 1):
            yield host_aliases((), [f"{server.name}{number}"])


def build_store_section(draft: Draft, backend: Backend, store: str) -> dict[str, Any]:
    """Return the ``listen`` block of a data store: its health check and backup servers."""
    lines = [server.line for server in backend.servers]
    block: dict[str, Any] = {"of": Sourced(store, draft.origin(*lines))}

    check = backend.check
    if check.kind in _CHECKS:
        block["check"] = Sourced(check.kind, draft.origin(check.line))
    elif check.kind == "tcp-check" and check.request.startswith("role:"):
        block["check"] = Sourced("tcp-check", draft.origin(check.line))
        block["expect"] = Sourced(check.request, draft.origin(check.line))
    elif check.request:
        block["check"] = Sourced("httpchk", draft.origin(check.line))
        block["uri"] = Sourced(_design_uri(check), draft.origin(check.line))

    block |= _check_options(draft, backend)
    block |= _backup_servers(draft, backend, draft.servers_of(store))
    return block


def _design_uri(check: Check) -> str:
    """Return the URI that selects the same servers in a design as this HTTP check."""
    request, _, expected_body = check.request.partition(" ")
    path, separator, query = request.partition("?")

    if expected_body:  # the body of the response decides
        path = "/primary" if check.passes == "leader" else "/replica"
    elif not path.startswith("/"):
        # Patroni looks for a word such as "master" in the path, even without a leading slash.
        _, _, last_segment = path.rpartition("/")
        path = f"/{last_segment}"

    return path + separator + query


def route_clients(draft: Draft, sections: Iterable[ProxySection]) -> None:
    """Route each store's clients through the section that best identifies its primary.

    In a design, a section lists all servers, so any server that the file omits becomes a backup.
    """
    usable = [section for section in sections if _can_route_writes(draft, section)]
    usable.sort(key=lambda section: section.backend.check.passes != "leader")

    for section in usable:
        is_routed = "haproxy" in draft.stores[section.store]
        if not is_routed:
            draft.stores[section.store] = {"haproxy": section.name}
            _add_unlisted_backups(draft, section)


def _add_unlisted_backups(draft: Draft, section: ProxySection) -> None:
    """Add the servers that a section omits as its backups, and report that guess."""
    _, store, backend, options = section
    missing = _unlisted_servers(draft, backend, store)
    if not missing:
        return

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
        other_nodes = len(group.hosts) - len(hosts)
        return other_nodes < 2

    for member in group.members:
        if member.host in hosts:
            is_never_promoted = member.settings and is_enabled(member.settings.last("nofailover"))
            if not is_never_promoted:
                return True
    return False


def _can_route_writes(draft: Draft, section: ProxySection) -> bool:
    """Return whether a section has health checks and can route to the primary."""
    _, store, backend, _ = section
    if not backend.checked_servers or backend.check.passes == "readers":
        return False
    if backend.check.passes == "leader" or store not in draft.blocks.get("mysql", ()):
        return True

    source = draft.servers_of(store)[0]
    lacks_source = source in _unlisted_servers(draft, backend, store)
    return not (lacks_source or draft.has_co_primaries)


def _unlisted_servers(draft: Draft, backend: Backend, store: str) -> list[str]:
    """Return a store's servers that a section omits; empty if it lists an unknown server."""
    listed = {as_name(draft.machine(server.aliases)) for server in iter_servers(backend)}
    servers = draft.servers_of(store)

    matched = set()
    for host in servers:
        if any(as_name(alias) in listed for alias in draft.aliases(host)):
            matched.add(host)

    lists_unknown_server = len(matched) < len(listed) or "" in listed
    if lists_unknown_server:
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
    is_store = backend.store or backend.check.passes == "leader"
    if is_store and len(hosts) > 1:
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
        request, _, _ = backend.check.request.partition(" ")
        path, _, _ = request.partition("?")
        origin = draft.origin(backend.check.line)
        section["check"] = Sourced("httpchk", origin)
        section["uri"] = Sourced(path if path.startswith("/") else "/", origin)

    section |= _check_options(draft, backend)
    section |= _backup_servers(draft, backend, hosts)
    return section


def _application_hosts(draft: Draft, backend: Backend, name: str) -> list[str]:
    """Return the hosts of a section's servers. A lone server on loopback runs beside each proxy."""
    machines = [draft.machine(server.aliases) for server in iter_servers(backend)]
    if len(machines) == 1 and not backend.store:
        line = backend.servers[0].line
        address = line.words[2]
        is_unix_socket = address.startswith(("/", "unix@", "abns@"))
        if is_local(address) or is_unix_socket:
            return draft.groups["haproxy", "proxy"].hosts
        if count_instances(backend) > 1:
            machines.append("")
            draft.uncertain.append(f"that the template at {draft.place(line)} lists two servers")

    hosts = []
    for number, machine in enumerate(machines[:MAX_HOSTS], 1):
        host = draft.host(machine or f"{name}{number}")
        if host not in hosts:
            hosts.append(host)
    return hosts


def _check_options(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """Return the intervals and thresholds of the health check."""
    proxies = []
    for config, copy in _find_copies(draft, backend):
        options = [copy.servers[0].option(name) for name in SERVER]
        proxies.append(draft.server_settings(config, filter(None, options)))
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

    hosts = []
    for listed in iter_servers(backend):
        if listed.lines[0] not in lines:
            continue
        host = as_name(draft.machines.find(listed.aliases))
        if host in servers:
            hosts.append(host)

    return {"backup": Sourced(hosts, draft.origin(*lines))} if hosts else {}


def proxy_timeouts(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """Return the timeouts and retries. Missing timeouts are assumed, as HAProxy's are infinite."""
    names = [name for name in PROXY if name.startswith("timeout-") or name == "retries"]

    proxies = []
    for config, copy in _find_copies(draft, backend):
        directives = []
        for name in names:
            # A design's `timeout-connect` is two words in the file.
            if line := copy.setting(*name.split("-")):
                directives.append(Directive((name, line.value), line.mark))
        proxies.append(draft.server_settings(config, directives))

    assumed = {name: Sourced(value, ASSUMED) for name, value in PROXY_TIMEOUTS.items()}
    return assumed | draft.merge_options(PROXY, proxies)
