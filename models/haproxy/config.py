"""HAProxy, from ``haproxy.cfg``: the sections that lead to a data store of the design."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from itertools import islice
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive, placed
from sengu.models.base.files.edits import Edit, behind, in_style, line_before, other_value
from sengu.models.base.files.formats.lines import numbered, words_of
from sengu.models.base.files.formats.sections import build_sections
from sengu.models.base.files.hosts import (
    HostAliases,
    host_aliases,
    host_of,
    is_address,
    names_nobody,
)
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, MOST_HOSTS, Sourced, as_name
from sengu.models.base.spec.assumed import PROXY_TIMEOUTS
from sengu.models.haproxy.backends import Backend, ServerLine, proxy_of, sections_of, store_of
from sengu.models.mysql.config import is_managed
from sengu.models.patroni.config import PATRONI_FILES, rest_apis
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import FilesOfDesign
    from sengu.models.assembly.configs.inventory import Inventory

_CHECKS: Final = ("redis-check", "mysql-check", "pgsql-check")

PROXY: Final = Options("haproxy.HaproxySpec")
SERVER: Final = Options("haproxy.ListenSpec", but=("of", "check", "expect", "uri"))

_SECTIONS: Final = re.compile(
    "global|defaults|frontend|backend|listen|peers|resolvers|mailers|userlist|program|cache|ring"
    "|http-errors|fcgi-app|log-forward|log-profile|crt-store|traces|acme"
)
"""The words that begin a section; anything else belongs to the section above."""


def _read(text: str, name: str) -> Directive:
    """The file as sections such as ``backend db``, with their lines inside."""
    found: list[tuple[Directive, list[Directive]]] = []
    for mark, line in numbered(text, name):
        words = tuple(words_of(line, mark, comments=True))
        if _SECTIONS.fullmatch(words[0]):
            found.append((Directive(words, mark), []))
        elif words[0] and found:
            found[-1][1].append(Directive(words, mark))
    return build_sections(found, name)


def _listed(root: Directive) -> Iterator[HostAliases]:
    """The machines of which it knows names and addresses."""
    for section in root.inside:
        for server in section.each("server"):
            if not names_nobody(host_of("".join(server.words[2:3]))):
                yield host_aliases(server.words[2:3], server.words[1:2])


@lru_cache(maxsize=2)
def backends(deployment: Deployment) -> tuple[Backend, ...]:
    """The sections with servers to which a port leads, each with its data store.

    Most rules on HAProxy ask for them.
    """
    return tuple(_backends(deployment))


def _backends(deployment: Deployment) -> Iterator[Backend]:
    if not deployment.of(HAPROXY_FILES):
        return
    apis = rest_apis(deployment, filled_in=False)
    for config in deployment.of(HAPROXY_FILES):
        found = [
            backend
            for backend in sections_of(config)
            if backend.servers and len(backend.section.words) > 1  # HAProxy wants a name
        ]
        asked = {port for backend in found for port in backend.asked_elsewhere}
        if deployment.of(PATRONI_FILES):
            apis |= {port for port in asked if is_placeholder(port)}
        for backend in found:
            own = {server.address.port for server in backend.servers}
            is_interface = backend.check.kind == "httpchk" and own <= apis | asked
            proxy = proxy_of(backend, deployment)
            store = None if is_interface or proxy else store_of(backend, apis, deployment)
            yield replace(backend, store=store, proxy=proxy)


def _before(deployment: Deployment, store: str) -> Iterator[Iterator[Server]]:
    """The servers of each section that leads to this kind of data store, but for spare slots."""
    for backend in backends(deployment):
        if backend.store == store and not _is_floating(deployment, backend):
            spare = [server.line for server in backend.servers if server.is_disabled]
            yield (server for server in _servers_of(backend) if server.lines[0] not in spare)


def _is_floating(deployment: Deployment, backend: Backend) -> bool:
    """Whether a failover manager of MySQL must steer this section: it has one server, or none.

    That server is an address that moves, or a slot that a script fills.
    """
    active = [server for server in backend.servers if not server.is_disabled]
    is_single = sum(server.count for server in active) < 2
    is_filled = not any(is_placeholder(word) for server in active for word in server.line.words)
    return backend.store == "mysql" and is_single and is_filled and is_managed(deployment)


def _servers_of(backend: Backend) -> Iterator[Server]:
    """The servers in a section of HAProxy, with the names and the addresses that it gives them."""
    for server in backend.servers:
        _, name, *rest = server.line.words
        if server.line.words[0] == "server":
            # A name for this very host, as 127.0.0.1, is that of a port.
            names = [] if names_nobody(host_of("".join(rest[:1]))) else [name]
            yield Server(host_aliases(rest[:1], names), [server.line], server.address.port)
        else:  # a template: HAProxy numbers its servers, and DNS gives their addresses
            for number in range(1, server.count + 1):
                yield Server(
                    host_aliases((), [f"{name}{number}"]), [server.line], server.address.port
                )


_BLOCKS: Final = {"mysql": ("mysql", "group-replication", "galera")}
"""The blocks of a design whose servers are of one program, where there are several."""


def _locate(inventory: Inventory) -> None:
    """Add the instances that lead to a data store, or else all."""
    wanted = [own.section for own in backends(inventory.deployment) if own.store or own.proxy]
    if files := inventory.deployment.of(HAPROXY_FILES):
        leading = [config for config in files if any(map(config.root.inside.count, wanted))]
        bound = {own.host for own in _listens(inventory.deployment) if is_address(own.host)}
        assumed = sorted(bound) if len(bound) == len(files) else ()
        inventory.locate_copies(HAPROXY_FILES, "proxy", assumed, leading)


def _add(draft: Draft) -> None:
    """Add the sections through which the application reaches its stores."""
    listen: dict[str, Any] = {}
    block: dict[str, Any] = {}
    for_leader: set[str] = set()
    for backend in backends(draft.deployment):
        kind = backend.store or ""
        blocks = (draft.blocks.get(key, {}) for key in _BLOCKS.get(kind, (kind,)))
        store = next((name for block in blocks for name in block), None)
        if store is None:
            continue
        if _is_floating(draft.deployment, backend):
            steered = f"that {backend.name} ({draft.place(backend.section)}) follows the source"
            draft.guesses += [steered] * any(not server.is_disabled for server in backend.servers)
            continue
        name = as_name(backend.section.words[1])
        listen[name] = _section(draft, backend, store)
        block = block or _timeouts(draft, backend)
        if not backend.checked or backend.check.passes == "readers" or store in for_leader:
            continue
        if backend.check.passes == "leader" or "haproxy" not in draft.stores[store]:
            draft.stores[store] = {"resolver": "fixed", "haproxy": name}
            for_leader |= {store} if backend.check.passes == "leader" else set()
    for backend in backends(draft.deployment) if not listen else ():
        ports = {server.address.port for server in backend.servers}
        is_inner = backend.store or backend.proxy or ports <= _proxy_ports(draft.deployment)
        if draft.stores and is_inner:
            place = draft.place(backend.section)
            draft.omitted.append(f"{place}: HAProxy's {backend.name}; clients bypass it here")
        elif (name := as_name(backend.section.words[1])) not in listen:
            listen[name] = _application(draft, backend, name)
            block = block or _timeouts(draft, backend)
    files = draft.deployment.of(HAPROXY_FILES)
    if files and draft.stores and not any("haproxy" in use for use in draft.stores.values()):
        draft.guesses.append(f"that clients bypass HAProxy ({_why_bypassed(draft, files)})")
    if listen:
        proxy = {"hosts": draft.groups["haproxy", "proxy"].listed, **block, "listen": listen}
        draft.blocks["haproxy"] = {"proxy": {**proxy, **draft.restart("haproxy")}}


def _why_bypassed(draft: Draft, files: Sequence[Config]) -> str:
    if proxy := max((backend.proxy for backend in backends(draft.deployment)), default=""):
        return f"it is not simulated in front of {proxy}"
    if any(backend.store and not backend.checked for backend in backends(draft.deployment)):
        return "it does not check the servers"
    names = ", ".join({draft.label(config.name): None for config in files if config.root.inside})
    return f"{names} leads to no server above" if names else "its configuration is not here"


def _proxy_ports(deployment: Deployment) -> set[str]:
    """The ports of the other proxies, such as ProxySQL."""
    others = {config.program for config in deployment.configs if not config.program.store}
    return {own.port for proxy in others - {HAPROXY_FILES} for own in proxy.listens(deployment)}


def _application(draft: Draft, backend: Backend, listen: str) -> dict[str, Any]:
    """The section, whose servers become an application that is called through it.

    They have no files here, so their hosts count as assumed.
    """
    name = listen
    while name in (*draft.called, *draft.stores, "app"):
        name += "-servers"
    found = (draft.machine(server.called) for server in _servers_of(backend))
    numbered = (host or f"{name}{number}" for number, host in enumerate(found, 1))
    hosts = [*dict.fromkeys(map(draft.host, islice(numbered, MOST_HOSTS)))]
    if (backend.store or backend.check.passes == "leader") and len(hosts) > 1:
        # Nobody may take replicas for servers of which any will do.
        hosts = hosts[:1]
        reason = "leads to a data store of which there is no file: it is taken for a single server"
        draft.doubts.append(f"{draft.place(backend.section)} {reason}")
        servers = ", ".join(server.name for server in backend.servers)
        draft.uncertain.append(f"that {servers} are a single server (add their own files)")
    draft.called[name] = hosts
    draft.ways[name] = {"resolver": "fixed", "haproxy": listen}
    lines = [server.line for server in backend.servers]
    section = {"of": Sourced(name, draft.origin(*lines))}
    if backend.check.kind == "httpchk":
        page = backend.check.asks.partition(" ")[0].partition("?")[0]
        uri = page if page.startswith("/") else "/"
        origin = draft.origin(backend.check.line)
        section |= {"check": Sourced("httpchk", origin), "uri": Sourced(uri, origin)}
    return section | _checks(draft, backend) | _backup(draft, backend, hosts)


def _section(draft: Draft, backend: Backend, store: str) -> dict[str, Any]:
    """What the section checks, and how often."""
    check, servers = backend.check, backend.servers
    found: dict[str, Any] = {
        "of": Sourced(store, draft.origin(*(server.line for server in servers)))
    }
    if check.kind in _CHECKS:
        found["check"] = Sourced(check.kind, draft.origin(check.line))
    elif check.kind == "tcp-check" and check.asks.startswith("role:"):
        found["check"] = Sourced("tcp-check", draft.origin(check.line))
        found["expect"] = Sourced(check.asks, draft.origin(check.line))
    elif check.asks:
        found["check"] = Sourced("httpchk", draft.origin(check.line))
        # Patroni looks for a word such as "master" in it, even if the slash before it is missing.
        asked, _, answer = check.asks.partition(" ")
        page, mark, options = asked.partition("?")
        uri = page if page.startswith("/") else f"/{page.rpartition('/')[2]}"
        if answer:  # what stands on the page decides
            uri = "/primary" if check.passes == "leader" else "/replica"
        found["uri"] = Sourced(uri + mark + options, draft.origin(check.line))
    return found | _checks(draft, backend) | _backup(draft, backend, draft.servers_of(store))


def _checks(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """How often it looks at a server, and when that is down."""
    given = (found for option in SERVER if (found := backend.servers[0].option(option)))
    return draft.options(SERVER, given)


def _backup(draft: Draft, backend: Backend, servers: Sequence[str]) -> dict[str, Sourced]:
    """The servers that are used only while all others are down."""
    lines = [server.line for server in backend.servers if server.option("backup")]
    machines = [
        draft.machines.find(listed.called)
        for listed in _servers_of(backend)
        if listed.lines[0] in lines
    ]
    hosts = [host for host in map(as_name, machines) if host in servers]
    return {"backup": Sourced(hosts, draft.origin(*lines))} if hosts else {}


def _timeouts(draft: Draft, backend: Backend) -> dict[str, Sourced]:
    """How long it waits, and how often it tries; HAProxy alone would wait for ever."""
    names = (name for name in PROXY if name.startswith("timeout-") or name == "retries")
    lines = ((name, backend.setting(*name.split("-"))) for name in names)
    given = (Directive((name, line.value), line.mark) for name, line in lines if line)
    found = draft.options(PROXY, given)
    assumed = {name: Sourced(value, ASSUMED) for name, value in PROXY_TIMEOUTS.items()}
    return {name: found.pop(name, value) for name, value in assumed.items()} | found


def _edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """The option of each server, or of a ``default-server`` in the same section."""
    for backend in backends(deployment):
        if as_name(backend.section.words[1]) == path[-2]:
            found = (_of_server(backend, server, path[-1], value) for server in backend.servers)
            yield from {(edit.mark, edit.wanted): edit for edit in found}.values()


def _of_server(backend: Backend, server: ServerLine, key: str, value: str) -> Edit:
    own = [line for line in server.above if line in backend.section.inside]
    found = server.option(key)
    if found is not None and found.mark in (server.line.mark, *(line.mark for line in own)):
        written = in_style(value, found.value, "ms")
        return Edit(found.mark, other_value(found.words, written), f"{key} {written}")
    # What stands in `defaults` holds for other sections, too.
    wanted = f"{key} {in_style(value, '1s', 'ms')}"
    if own:
        return Edit(own[0].mark, behind("default-server", wanted), wanted)
    wanted = f"default-server {wanted}"
    return Edit(backend.servers[0].line.mark, line_before(wanted), wanted)


_PORTS: Final = {"redis": "6379", "postgresql": "5432", "mysql": "3306"}


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """HAProxy with the sections that lead to this data store; without one, no section."""
    block = next((key for key in _PORTS if store in getattr(of.design, key)), "")
    if store and not block:
        return
    for name, proxy in of.design.haproxy.items():
        path = ("haproxy", name)
        lines = [
            of.line([*path, f"timeout_{kind}"], "timeout", kind, f"{to_seconds(held):g}s")
            for kind in ("connect", "check")
            if (held := getattr(proxy, f"timeout_{kind}")) is not None
        ]
        sections = [of.line(path, "defaults", inside=lines)]
        for port, listen in proxy.listen.items():
            if store and listen.of == store:
                servers = getattr(of.design, block)[store]
                first, others = servers.short_form
                hosts = (getattr(servers, first), *getattr(servers, others))
                at = [*path, "listen", port]
                sections.append(_section_written(of, at, port, listen, hosts, block))
        if len(sections) > 1 or not block:
            yield of.config(HAPROXY_FILES, path, sections)
            yield of.unit("haproxy", proxy, path)


def _section_written(
    of: FilesOfDesign, path: Sequence[str], name: str, listen: Any, hosts: Sequence[str], block: str
) -> Directive:
    options = [word for line in of.options(listen, path, SERVER) for word in line.words]
    port = ("port", "8008") if block == "postgresql" and listen.check == "httpchk" else ()
    lines = []
    if listen.check != "connect":
        lines.append(of.line([*path, "check"], "option", listen.check, *filter(None, [listen.uri])))
    if listen.expect:
        lines.append(of.line([*path, "expect"], "tcp-check", "expect", "string", listen.expect))
    lines.append(of.line(path, "default-server", "check", *port, *options))
    lines += [of.line(path, "server", host, f"{host}:{_PORTS[block]}") for host in hosts]
    return of.line(path, "listen", name, inside=lines)


def _listens(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(HAPROXY_FILES):
        for section in config.root.inside:
            yield from (address_of(line.words[1]) for line in section.each("bind") if line.value)


_OF_PATRONI_IMAGE: Final = """defaults
timeout connect 4s
timeout server 30m
timeout check 5s
retries 2
listen primary
option httpchk OPTIONS /primary
default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
server <member> <address>:5432 check port 8008"""
"""What confd writes in Patroni's image (``extras/confd/templates/haproxy.tmpl``)."""


def _in_container(container: Container) -> Iterator[Directive]:
    if "PATRONI_SCOPE" in container.variables:
        yield placed(_read(_OF_PATRONI_IMAGE, ""), container.mark)


HAPROXY_FILES: Final = ConfiguredProgram(
    "HAProxy",
    _read,
    # Also the beginning of lines in nginx.conf, which end in a semicolon or a brace.
    re.compile(r"^[ \t]*(global|defaults|frontend|backend|listen)\b[^;{=\n]*$", re.MULTILINE),
    images="haproxy",
    started_as=("haproxy",),
    log=r"haproxy\[|Server \S+/\S+ is (?:UP|DOWN)",
    known_options=KnownOptions("haproxy"),
    lists=_listed,
    block="haproxy",
    locate=_locate,
    add=_add,
    in_container=_in_container,
    before=_before,
    tuned=("inter", "fastinter", "downinter", "fall", "rise"),
    edits=_edits,
    written=_written,
    listens=_listens,
)
