"""Read ``haproxy.cfg``, and add the sections that route to a data store to the draft design.

``backends.py`` interprets the sections, and ``sections.py`` translates them to a design.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive, with_mark
from sengu.experiments.config_files.base.edits import (
    Edit,
    format_like,
    insert_after_word,
    insert_line_before,
    replace_value,
)
from sengu.experiments.config_files.base.formats.lines import numbered_lines, split_line
from sengu.experiments.config_files.base.formats.sections import build_sections
from sengu.experiments.config_files.base.hosts import (
    HostAliases,
    host_aliases,
    host_of,
    is_address,
    is_generic_host,
    is_local,
)
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.consul.services import registrations
from sengu.experiments.config_files.programs.haproxy.backends import (
    SERVICE_NAME,
    Backend,
    ServerLine,
    detect_proxy,
    detect_store,
    iter_backends,
)
from sengu.experiments.config_files.programs.haproxy.other_clusters import (
    STORE_PORTS,
    find_other_clusters,
    is_database,
)
from sengu.experiments.config_files.programs.haproxy.routes import find_main_backends
from sengu.experiments.config_files.programs.haproxy.sections import (
    PROXY,
    SERVER,
    ProxySection,
    build_application_section,
    build_store_section,
    iter_servers,
    proxy_timeouts,
    route_clients,
)
from sengu.experiments.config_files.programs.mysql.reader import is_managed
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES, rest_api_ports
from sengu.models.base.spec.sourced import Sourced, as_name
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

__all__ = ["HAPROXY_FILES", "PROXY", "SERVER", "backends"]

_SECTIONS: Final = re.compile(
    "global|defaults|frontend|backend|listen|peers|resolvers|mailers|userlist|program|cache|ring"
    "|http-errors|fcgi-app|log-forward|log-profile|crt-store|traces|acme"
)
"""The keywords that start a section; any other line belongs to the section above."""


def _read(text: str, name: str) -> Directive:
    """Parse the file into sections such as ``backend db``."""
    sections: list[tuple[Directive, list[Directive]]] = []
    for mark, line in numbered_lines(text, name):
        words = tuple(split_line(line, mark))
        directive = Directive(words, mark)
        if _SECTIONS.fullmatch(words[0]):
            sections.append((directive, []))
        elif words[0] and sections:
            _, body = sections[-1]
            body.append(directive)

    return build_sections(sections, name)


def _server_aliases(root: Directive) -> Iterator[HostAliases]:
    """Yield the name and address of each server."""
    for section in root.inside:
        for server in section.each("server"):
            # Slices, because the line may lack its name or its address.
            names = server.words[1:2]
            addresses = server.words[2:3]
            host = host_of("".join(addresses))
            if not is_generic_host(host) and not SERVICE_NAME.search(host.lower()):
                yield host_aliases(addresses, names)


@lru_cache(maxsize=2)
def backends(deployment: Deployment) -> tuple[Backend, ...]:
    """Return the reachable sections that have servers, each with its data store.

    The result is cached, because most HAProxy rules need it.
    """
    return tuple(_backends(deployment))


def _backends(deployment: Deployment) -> Iterator[Backend]:
    if not deployment.of(HAPROXY_FILES):
        return

    apis = rest_api_ports(deployment, filled_in=False)
    domains = _list_consul_domains(deployment)
    for config in deployment.of(HAPROXY_FILES):
        candidates = [
            replace(backend, consul_domains=domains)
            for backend in iter_backends(config, deployment.of(HAPROXY_FILES))
            if backend.servers and len(backend.section.words) > 1  # a name is required
        ]
        check_ports = {*backend.separate_check_ports for backend in candidates}
        if deployment.of(PATRONI_FILES):
            apis |= {port for port in check_ports if is_placeholder(port)}

        detected = []
        for backend in candidates:
            # A section may route to the API that the checks use, instead of the database.
            ports = {server.address.port for server in backend.servers}
            is_api = backend.check.kind == "httpchk" and ports <= apis | check_ports
            proxy = detect_proxy(backend, deployment)
            store = None if is_api or proxy else detect_store(backend, apis, deployment)
            detected.append(replace(backend, store=store, proxy=proxy))

        others = list(find_other_clusters(detected, deployment))
        for backend in detected:
            yield replace(backend, is_other_cluster=backend in others)


def _list_consul_domains(deployment: Deployment) -> tuple[str, ...]:
    domains = ["consul"]
    for config in deployment.of(CONSUL_FILES):
        for key in ("domain", "alt_domain"):
            if name := config.root.text(key):
                domains.append(name.strip(".").lower())
    return tuple(domains)


def _server_lists(deployment: Deployment, store: str) -> Iterator[Iterator[Server]]:
    """Yield the servers of each section for this kind of data store, except disabled ones."""
    for backend in backends(deployment):
        if backend.is_other_cluster:
            continue
        if backend.store == store and not _relies_on_failover_manager(deployment, backend):
            spare = [server.line for server in backend.servers if server.is_disabled]
            yield (server for server in iter_servers(backend) if server.lines[0] not in spare)


def _relies_on_failover_manager(deployment: Deployment, backend: Backend) -> bool:
    """Return whether this section relies on a MySQL failover manager to reach the source.

    Such a section has at most one server: a floating address, or a slot that a script fills.
    """
    active = [server for server in backend.servers if not server.is_disabled]
    is_single = sum(server.server_count for server in active) < 2
    is_filled = not any(is_placeholder(word) for server in active for word in server.line.words)
    return backend.store == "mysql" and is_single and is_filled and is_managed(deployment)


_BLOCKS: Final = {"mysql": ("mysql", "group-replication", "galera")}
"""The design blocks for each kind of store that can appear in more than one block."""


def _locate(inventory: Inventory) -> None:
    """Add the HAProxy instances that route to a data store, or all of them if none does."""
    deployment = inventory.deployment
    files = deployment.of(HAPROXY_FILES)
    if not files:
        return

    store_sections = [
        backend.section for backend in backends(deployment) if backend.store or backend.proxy
    ]
    store_files = [
        file for file in files if any(section in file.root.inside for section in store_sections)
    ]

    bound = {address.host for address in _listen_addresses(deployment) if is_address(address.host)}
    has_address_per_file = len(bound) == len(files)
    assumed = sorted(bound) if has_address_per_file else ()

    binds = [*_list_binds(file, store_sections) for file in store_files]
    is_loopback = bool(binds) and all(is_local(line.words[1]) for line in binds)
    inventory.locate_copies(
        HAPROXY_FILES, "proxy", assumed, store_files, binds_loopback=is_loopback
    )


def _list_binds(config: Config, sections: Sequence[Directive]) -> Iterator[Directive]:
    """Yield the ``bind`` lines of these sections, and of the frontends that lead to them."""
    names = {section.words[1] for section in sections}
    for section in config.root.inside:
        routes = (*section.each("default_backend"), *section.each("use_backend"))
        targets = {line.words[1] for line in routes if len(line.words) > 1}
        if section in sections or targets & names:
            yield from (line for line in section.each("bind") if line.value)


def _add(draft: Draft) -> None:
    """Add the sections that route to a data store or, if none does, the application sections."""
    listen: dict[str, Any] = {}
    limits: dict[str, Sourced] = {}

    sections = _store_sections(draft)
    route_clients(draft, sections)
    for section in sections:
        listen[section.name] = section.options
        limits = limits or proxy_timeouts(draft, section.backend)

    remaining = _leave_out_other_clusters(draft)
    if not listen:
        for backend in _choose_applications(draft, remaining):
            name = as_name(backend.section.words[1])
            if name not in listen:
                listen[name] = build_application_section(draft, backend, name)
                limits = limits or proxy_timeouts(draft, backend)

    files = draft.deployment.of(HAPROXY_FILES)
    has_clients = any("haproxy" in use for use in draft.stores.values())
    if files and draft.stores and not has_clients:
        _report_bypass(draft, files)

    if listen:
        proxy = {
            "hosts": draft.groups["haproxy", "proxy"].listed,
            **limits,
            "listen": listen,
            **draft.supervision_options("haproxy"),
        }
        draft.blocks["haproxy"] = {"proxy": proxy}


def _choose_applications(draft: Draft, sections: Sequence[Backend]) -> list[Backend]:
    """Return the sections that the simulated requests need, and report the others."""
    applications = []
    for backend in sections:
        if draft.stores and _is_internal(draft.deployment, backend):
            place = draft.place(backend.section)
            draft.omitted.append(f"{place}: HAProxy's {backend.name}; simulated clients bypass it")
        else:
            applications.append(backend)

    roots = [config.root for config in draft.deployment.of(HAPROXY_FILES)]
    chosen = find_main_backends(roots, applications)
    if not chosen and not draft.stores:
        chosen = applications[:1]  # a design needs something to serve

    names = dict.fromkeys(backend.name for backend in chosen)
    others = [backend for backend in applications if backend.name not in names]
    _leave_out_conditional(draft, others)

    had_choice = len(names) > 1 or bool(others)
    if names and had_choice:
        draft.guesses.append(f"that every request needs {' and '.join(names)}")
    return chosen


def _leave_out_conditional(draft: Draft, conditional: Sequence[Backend]) -> None:
    """Report these sections. Their hosts stay in the design, so that a fault can name them."""
    sections = [backend.section for backend in conditional]
    for config in draft.deployment.of(HAPROXY_FILES):
        ignored = [section for section in config.root.inside if section in sections]
        draft.ignore(config, ignored, "used only under a condition")

    for backend in conditional:
        for server in iter_servers(backend):
            if not server.addresses:
                continue
            if machine := draft.machine(server.aliases):
                draft.host(machine, draft.place(server.lines[0]))


def _leave_out_other_clusters(draft: Draft) -> list[Backend]:
    """Report the database sections that match no store of the design, and return the rest."""
    deployment = draft.deployment
    if not draft.stores:
        return list(backends(deployment))

    unmatched = []
    for backend in backends(deployment):
        if is_database(backend, deployment) and _find_store(draft, backend) is None:
            unmatched.append(backend.section)

    for config in deployment.of(HAPROXY_FILES):
        sections = [section for section in config.root.inside if section in unmatched]
        draft.ignore(config, sections, "not matched to a simulated data store")

    return [backend for backend in backends(deployment) if backend.section not in unmatched]


def _find_store(draft: Draft, backend: Backend) -> str | None:
    """Return the design's store behind a section: of several, the one whose servers it lists."""
    if backend.store is None or backend.is_other_cluster:
        return None

    stores: list[str] = []
    for block in _BLOCKS.get(backend.store, (backend.store,)):
        stores.extend(draft.blocks.get(block, {}))

    listed = {as_name(draft.machine(server.aliases)) for server in iter_servers(backend)}
    masters = set(_list_masters(draft.deployment, backend))
    if masters:
        stores = [store for store in stores if store in masters]

    def count_listed_servers(store: str) -> int:
        return len(listed.intersection(draft.servers_of(store)))

    return max(stores, key=count_listed_servers, default=None)


def _list_masters(deployment: Deployment, backend: Backend) -> Iterator[str]:
    """Yield the Redis masters whose host and port, as Sentinel has them, a section may list."""
    lines = (line for file in deployment.configs for line in file.root.each("sentinel", "monitor"))
    for line in lines:
        if len(line.words) < 5 or is_placeholder(line.words[2]):
            continue

        name, host, port = line.words[2:5]
        master = address_of(f"{host}:{port}")
        if any(server.address.may_match(master, deployment.machines) for server in backend.servers):
            yield as_name(name)


def _store_sections(draft: Draft) -> Iterable[ProxySection]:
    """Return the sections that route to data stores. For a repeated name, the first is used."""
    sections: dict[str, ProxySection] = {}
    for backend in backends(draft.deployment):
        store = _find_store(draft, backend)
        if store is None:
            continue

        place = draft.place(backend.section)
        if _relies_on_failover_manager(draft.deployment, backend):
            if any(not server.is_disabled for server in backend.servers):
                draft.decisive.append(f"that {backend.name} ({place}) follows the source")
            continue

        if backend.server_count == 1 and backend.servers[0].service_name:
            _report_service_name(draft, backend)
            if backend.check.passes in ("anyone", "unknown"):
                continue  # over all servers, this check would send writes to replicas

        name = as_name(backend.section.words[1])
        section = ProxySection(name, store, backend, build_store_section(draft, backend, store))
        first = sections.setdefault(name, section)
        if first.check != section.check:
            simulated = draft.place(first.backend.section)
            draft.decisive.append(
                f"that each HAProxy has the checks of {simulated} ({place} differs)"
            )
    return sections.values()


def _report_service_name(draft: Draft, backend: Backend) -> None:
    """Report that HAProxy's lookups are left out. That is decisive unless Consul checks roles."""
    name = backend.servers[0].service_name
    services = registrations(draft.deployment.of(CONSUL_FILES))
    has_role_check = any(
        service.name in SERVICE_NAME.findall(name) and service.find_role_check()
        for service in services
    )

    is_harmless = has_role_check or backend.check.passes == "readers"
    guesses = draft.guesses if is_harmless else draft.decisive
    guesses.append(f"that HAProxy follows {name} immediately (its lookups are not simulated)")


def _is_internal(deployment: Deployment, backend: Backend) -> bool:
    """Return whether a section routes to a data store or a proxy, not to an application."""
    ports = {server.address.port for server in backend.servers}
    return bool(backend.store or backend.proxy) or ports <= _proxy_ports(deployment)


def _report_bypass(draft: Draft, files: Sequence[Config]) -> None:
    """Report why HAProxy is left out. That is decisive if it may not follow a failover."""
    labels = [draft.label(config.name) for config in files if config.root.inside]
    names = ", ".join(dict.fromkeys(labels))
    sections = backends(draft.deployment)
    store_sections = [backend for backend in sections if backend.store]
    proxy = max((backend.proxy for backend in sections), default="")

    is_decisive = False
    if proxy:
        reason = f"HAProxy is not simulated in front of {proxy}"
    elif draft.has_co_primaries:
        reason = "HAProxy routes to several MySQL sources"
    elif any(backend.servers[0].service_name for backend in store_sections):
        reason = "it relies on a Consul name"
    elif any(not backend.checked_servers for backend in store_sections):
        reason = "HAProxy does not check the servers"
        is_decisive = True
    elif names:
        reason = f"{names} routes to none of these servers"
    else:
        reason = "its configuration was not provided"
        is_decisive = True

    guesses = draft.decisive if is_decisive else draft.guesses
    guesses.append(f"that clients bypass HAProxy ({reason})")


def _proxy_ports(deployment: Deployment) -> set[str]:
    """Return the ports of other proxies, such as ProxySQL."""
    others = {config.program for config in deployment.configs if not config.program.store}
    others -= {HAPROXY_FILES}
    return {address.port for proxy in others for address in proxy.listens(deployment)}


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield edits of an option on each server, or on the section's ``default-server``."""
    for backend in backends(deployment):
        if as_name(backend.section.words[1]) != path[-2]:
            continue

        # Servers that share a `default-server` line need only one edit.
        edits = {}
        for server in backend.servers:
            edit = _build_server_edit(backend, server, name, value)
            edits[edit.mark, edit.wanted] = edit
        yield from edits.values()


def _build_server_edit(backend: Backend, server: ServerLine, key: str, value: str) -> Edit:
    defaults = [line for line in server.above if line in backend.section.inside]
    section_marks = [line.mark for line in (server.line, *defaults)]
    option = server.option(key)
    if option is not None and option.mark in section_marks:
        written = format_like(value, option.value, "ms")
        return Edit(option.mark, replace_value(option.words, written), f"{key} {written}")

    # Leave the `defaults` section alone: it applies to other sections, too.
    wanted = f"{key} {format_like(value, '1s', 'ms')}"
    if defaults:
        return Edit(defaults[0].mark, insert_after_word("default-server", wanted), wanted)

    wanted = f"default-server {wanted}"
    return Edit(backend.servers[0].line.mark, insert_line_before(wanted), wanted)


_DESIGN_PORTS: Final = {
    **STORE_PORTS,
    **dict.fromkeys(("galera", "group_replication"), STORE_PORTS["mysql"]),
}
"""The usual port of each kind of store in a design."""


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the files that a design implies, with the sections for this data store."""
    block = next((key for key in _DESIGN_PORTS if store in getattr(writer.design, key)), "")
    if store and not block:
        return

    for name, proxy in writer.design.haproxy.items():
        path = ("haproxy", name)
        defaults = _build_defaults_section(writer, path, proxy)

        sections = []
        for key, listen in proxy.listen.items():
            if store and listen.of == store:
                hosts = _list_store_hosts(getattr(writer.design, block)[store])
                listen_path = [*path, "listen", key]
                section = _build_listen_section(writer, listen_path, key, listen, hosts, block)
                sections.append(section)

        if sections or not block:
            yield writer.config(HAPROXY_FILES, path, [defaults, *sections])
            yield writer.unit("haproxy", proxy, path)


def _list_store_hosts(store: Any) -> tuple[str, ...]:
    """Return the hosts of a store's servers, whatever its block calls them."""
    if store.short_form == ("members",):
        return tuple(store.members)

    primary_key, replicas_key = store.short_form
    return (getattr(store, primary_key), *getattr(store, replicas_key))


def _build_defaults_section(
    writer: DesignFileBuilder, path: Sequence[str], proxy: Any
) -> Directive:
    lines = []
    for kind, timeout_ns in (("connect", proxy.timeout_connect), ("check", proxy.timeout_check)):
        if timeout_ns is not None:
            duration = f"{to_seconds(timeout_ns):g}s"
            lines.append(writer.line([*path, f"timeout_{kind}"], "timeout", kind, duration))
    return writer.line(path, "defaults", inside=lines)


def _build_listen_section(
    writer: DesignFileBuilder,
    path: Sequence[str],
    name: str,
    listen: Any,
    hosts: Sequence[str],
    block: str,
) -> Directive:
    lines = []
    if listen.check != "connect":
        arguments = [listen.uri] if listen.uri else []
        lines.append(writer.line([*path, "check"], "option", listen.check, *arguments))
    if listen.expect:
        lines.append(writer.line([*path, "expect"], "tcp-check", "expect", "string", listen.expect))

    options = ["check"]
    if block == "postgresql" and listen.check == "httpchk":
        options += ["port", "8008"]  # Patroni's REST API
    for option in writer.options(listen, path, SERVER):
        if option.words[0] != "backup":
            options += option.words
    lines.append(writer.line(path, "default-server", *options))

    for host in hosts:
        words = ["server", host, f"{host}:{_DESIGN_PORTS[block]}"]
        if host in listen.backup:
            words.append("backup")
        lines.append(writer.line(path, *words))
    return writer.line(path, "listen", name, inside=lines)


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(HAPROXY_FILES):
        for section in config.root.inside:
            yield from (address_of(line.words[1]) for line in section.each("bind") if line.value)


_PATRONI_IMAGE_CONFIG: Final = """defaults
timeout connect 4s
timeout server 30m
timeout check 5s
retries 2
listen primary
option httpchk OPTIONS /primary
default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
server <member> <address>:5432 check port 8008"""
"""The file that confd writes in Patroni's image (``extras/confd/templates/haproxy.tmpl``)."""


def _read_container(container: Container) -> Iterator[Directive]:
    if "PATRONI_SCOPE" in container.variables:
        yield with_mark(_read(_PATRONI_IMAGE_CONFIG, ""), container.mark)


HAPROXY_FILES: Final = ConfiguredProgram(
    "HAProxy",
    _read,
    # A section header. Similar lines in nginx.conf end in a semicolon or a brace.
    re.compile(r"^[ \t]*(global|defaults|frontend|backend|listen)\b[^;{=\n]*$", re.MULTILINE),
    images="haproxy",
    directory_suffixes=(".cfg",),
    started_as=("haproxy",),
    log=r"haproxy\[|Server \S+/\S+ is (?:UP|DOWN)",
    versions=("haproxy",),
    known_options=KnownOptions("programs/haproxy"),
    lists=_server_aliases,
    block="haproxy",
    locate=_locate,
    add=_add,
    in_container=_read_container,
    before=_server_lists,
    tuned=("inter", "fastinter", "downinter", "fall", "rise"),
    edit_option=_iter_edits,
    written=_to_configs,
    listens=_listen_addresses,
)
