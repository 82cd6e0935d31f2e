"""Draft the part of a design in which clients find a master or a service through Consul.

The path spans several files. ``client-reconfig-script`` in sentinel.conf or ``--exec-after`` of
mysqlfailover points to a script, which registers a node or writes a key in Consul. A template turns
that into a line of the hosts file, which dnsmasq serves. The design models a key as an external
node, because both are written by a call to the agent, and both need a Consul leader.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.consul.reader import CONSUL_SCRIPTS
from sengu.experiments.config_files.programs.consul_template.reader import (
    CONSUL_TEMPLATE_FILES,
    HOSTS_TEMPLATES,
    list_inline_loops,
)
from sengu.experiments.config_files.programs.dnsmasq.reader import DNSMASQ_FILES
from sengu.experiments.config_files.programs.mysqlfailover.reader import MYSQLFAILOVER_FILES
from sengu.experiments.config_files.programs.names.forwarding import find_mismatches
from sengu.experiments.config_files.programs.names.name_servers import SoleServer
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.models.base.spec.sourced import ASSUMED, PLACED, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft

_WAIT: Final = Options("consul_template.WaitSpec")


class Hook(NamedTuple):
    """A directive that names the script to run when a store has a new master."""

    store: str
    block: str
    line: Directive


class ConsulName(NamedTuple):
    """A name under which Consul publishes the master of a store.

    Attributes:
        store, block: the name of the store, and its block in the design.
        pattern: the host names that resolve to the master.
        default: the host name to use if no client file gives one.
    """

    store: str
    block: str
    pattern: str
    default: str


def _add(draft: Draft) -> None:
    """Add the names of masters and services, and the programs that distribute them."""
    _report_unsimulated_paths(draft)
    if "consul" not in draft.blocks:
        return

    if mismatch := next(find_mismatches(draft), None):
        place = draft.place(mismatch.forwarder.line)
        guess = f"that Consul's names resolve, despite {place}"
        draft.ledger.assume_fixed("forwarder-misses-consul", or_guess=guess)

    lines = _list_template_lines(draft.deployment)
    services = draft.blocks["consul"].get("services", {})
    listed = _find_service_loops(lines, services)
    for name in listed.keys() & draft.services.keys():
        origin = draft.origin(listed[name])
        draft.service_resolvers[name] = {"resolver": Sourced("system", origin)}

    keys = {line.words[1]: line for line in lines if line.words[0] == "key"}
    nodes = list(_add_external_nodes(draft, keys))
    node_lines = [line for line in lines if line.words[0] in ("key", "node")]
    has_hosts_file = bool(listed or (nodes and node_lines))
    for published in (*_master_services(draft), *nodes):
        _route_clients(draft, published, has_hosts_file=has_hosts_file)

    if has_hosts_file:
        node_loops = [line for line in node_lines if line.words[0] == "node"]
        draft.origin(*listed.values(), *node_loops)
        draft.blocks["names"] = _build_names_block(draft)
    else:
        _report_extended_ttls(draft)


def _list_template_lines(deployment: Deployment) -> list[Directive]:
    """Return the lines of all hosts templates, if consul-template or dnsmasq has a file."""
    if not deployment.of(CONSUL_TEMPLATE_FILES) and not deployment.of(DNSMASQ_FILES):
        return []
    return [*config.root.inside for config in deployment.of(HOSTS_TEMPLATES)]


def _find_service_loops(
    lines: Sequence[Directive], services: Collection[str]
) -> dict[str, Directive]:
    """Return the last loop that writes each service into the hosts file."""
    loops = {}
    for line in lines:
        for name in services:
            if line.words[0] == "service" and line.value in (name, "*"):
                loops[name] = line
    return loops


def list_unhealthy_loops(deployment: Deployment) -> list[Directive]:
    """Return the loops of hosts templates that give a service's name to critical instances too."""
    loops = [*config.root.inside for config in deployment.of(HOSTS_TEMPLATES)]
    for config in deployment.of(CONSUL_TEMPLATE_FILES):
        loops += list_inline_loops(config.root)

    critical = {"any", "critical"}
    return [loop for loop in loops if critical.intersection(loop.text("filter").split(","))]


def _report_unsimulated_paths(draft: Draft) -> None:
    """Report where the files differ from a simulated client: a local agent, and healthy servers."""
    first_by_target: dict[str, SoleServer] = {}
    for server in draft.deployment.name_servers.sole_servers:
        first_by_target.setdefault(server.host or server.address, server)

    clusters = (group.hosts for group in draft.groups_of("consul") if len(group.hosts) > 1)
    consul_servers = {*hosts for hosts in clusters}
    for target, server in first_by_target.items():
        place = draft.place(server.line)
        if server.host:
            draft.decisive.append(f"that clients reach Consul without {target}, despite {place}")
        elif as_name(draft.machines.name(target)) in consul_servers:
            draft.decisive.append(f"that only the host {target} itself uses {place}")
        else:
            draft.guesses.append(f"that {target} ({place}) is local or never fails")

    shared_lists = draft.deployment.name_servers.shared_lists
    asked_first = {shared.other.address: shared for shared in shared_lists if shared.order != "any"}
    for address, shared in asked_first.items():
        place = draft.place(shared.other.line)
        draft.decisive.append(f"that {address} ({place}) resolves Consul's names")

    unhealthy_loops = list_unhealthy_loops(draft.deployment)
    if unhealthy_loops:
        place = draft.place(unhealthy_loops[0])
        draft.decisive.append(f"that the hosts file lists only healthy servers, despite {place}")


def _report_extended_ttls(draft: Draft) -> None:
    """Report ``min-cache-ttl``, with which dnsmasq keeps an old address despite Consul's TTL."""
    uses_names = draft.services or any("lookup" in use for use in draft.stores.values())
    if not uses_names:
        return

    for config in draft.deployment.of(DNSMASQ_FILES):
        line = config.root.last("min-cache-ttl")
        if line and read_int(line, 0):
            place = draft.place(line)
            draft.uncertain.append(f"that dnsmasq keeps no old address, despite {place}")
            return


def _master_services(draft: Draft) -> Iterator[ConsulName]:
    """Yield the services that publish a Redis master."""
    services = draft.blocks["consul"].get("services", {})
    for name, service in services.items():
        if "check" not in service:
            continue

        tags = service["tags"].value if "tags" in service else []
        any_tag = "|".join(re.escape(f"{tag}.") for tag in tags)
        yield ConsulName(
            store=service["of"].value,
            block="redis",
            pattern=rf"(?:{any_tag})?{re.escape(name)}\.service{_domain(draft)}",
            default=".".join((*tags[:1], name, "service", "consul")),
        )


def _domain(draft: Draft) -> str:
    """Return the pattern of Consul's domain, with or without the datacenter."""
    datacenter = draft.blocks["consul"].get("datacenter", Sourced("dc1", ASSUMED)).value
    return rf"(?:\.{re.escape(datacenter)})?\.consul"


def _route_clients(draft: Draft, published: ConsulName, *, has_hosts_file: bool) -> None:
    """Make the application resolve a published name, unless its files give another address."""
    connections = list(draft.connections(published.block))
    matches = []
    for connection in connections:
        for host in connection.names:
            if re.fullmatch(published.pattern, host, re.IGNORECASE):
                matches.append((connection.directive, host))

    if matches:
        first_line, name = matches[0]
        origin = draft.origin(first_line)
        _place_clients(draft, [directive for directive, _ in matches])
        lookups = draft.deployment.lookups
        if all(lookups.find_certain_pin(directive.mark, host) for directive, host in matches):
            return  # the application's reader routes the clients to the pinned address
    elif connections:
        return
    else:
        name = published.default
        origin = ASSUMED
        draft.guesses.append(f"that clients look up {name}")

    if not has_hosts_file and not name.endswith(".consul"):
        name += ".node.consul"  # as a search domain would complete it
    resolver = "system" if has_hosts_file else "consul"
    draft.stores[published.store] = {"resolver": resolver, "lookup": Sourced(name, origin)}


def _place_clients(draft: Draft, connections: Sequence[Directive]) -> None:
    """Place the application on the hosts whose files define these connections.

    Nothing is changed unless all of these hosts are known.
    """
    sources = {connection.mark.source for connection in connections}
    files = (config for config in draft.deployment.configs if config.name in sources)
    hosts = {draft.find_host_for_file(config): draft.label(config.name) for config in files}
    if not draft.client_hosts and all(hosts):
        draft.client_hosts = [draft.host(host, origin) for host, origin in hosts.items()]


def _iter_hooks(draft: Draft) -> Iterator[Hook]:
    for config in draft.deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel", "client-reconfig-script"):
            if len(line.words) < 4:
                continue
            store = as_name(line.words[2])
            if store in draft.blocks.get("redis", {}):
                yield Hook(store, "redis", line)

    for config in draft.deployment.of(MYSQLFAILOVER_FILES):
        exec_after = config.root.last("exec-after")
        if exec_after is not None and "mysql" in draft.blocks:
            first_store = next(iter(draft.blocks["mysql"]))
            yield Hook(first_store, "mysql", exec_after)


def _find_calls(draft: Draft, line: Directive | None, kind: str) -> list[Directive]:
    """Return the calls of one kind that the script named by ``line`` makes to Consul."""
    if line is None:
        return []

    scripts = {PurePath(file.name).name: file.root for file in draft.deployment.of(CONSUL_SCRIPTS)}
    script = scripts.get(PurePath(line.value).name)
    return list(script.each(kind)) if script else []


def _hook_names(draft: Draft, keys: Mapping[str, Directive]) -> Iterator[tuple[Hook, str, str]]:
    """Yield each hook once, with the host name that its script publishes and that name's origin.

    If a single script is missing and a single key of the templates is unaccounted for, that script
    is assumed to write the key.
    """
    hook_by_store = {(hook.block, hook.store): hook for hook in _iter_hooks(draft)}
    unresolved = []
    unused_keys = dict(keys)

    for hook in hook_by_store.values():
        key_calls = _find_calls(draft, hook.line, "kv")
        writes = [call for call in key_calls if call.value in keys]
        if writes:
            draft.origin(*writes)
            key = keys[writes[0].value]
            unused_keys.pop(writes[0].value, None)
            yield hook, key.value, draft.origin(hook.line, key)
        elif nodes := _find_calls(draft, hook.line, "register"):
            draft.origin(*key_calls)  # no template reads these keys
            yield hook, nodes[0].value, draft.origin(hook.line, nodes[0])
        else:
            unresolved.append(hook)

    if len(unresolved) == len(unused_keys) == 1:
        hook = unresolved[0]
        _, key = unused_keys.popitem()
        origin = f"{draft.origin(hook.line, key)}; {ASSUMED}, as its script was not provided"
        script = f"the script at {draft.place(hook.line)}"
        draft.decisive.append(f"that {script} publishes {key.value} (it was not provided)")
        yield hook, key.value, origin


def _add_external_nodes(draft: Draft, keys: Mapping[str, Directive]) -> Iterator[ConsulName]:
    """Add an external node for each name that a hook points at a new master, and yield it."""
    for hook, word, origin in _hook_names(draft, keys):
        name = as_name(word)
        group = draft.blocks[hook.block][hook.store]
        nodes = draft.blocks["consul"].setdefault("external-nodes", {})
        nodes[name] = group["master"]

        if hook.block == "redis":
            group["published"] = Sourced(name, origin)
        else:
            names = {"master-name": name}
            if word.endswith("}"):
                names["typo"] = "yes"

            # Any other node that the script removes is the replica's.
            for call in _find_calls(draft, hook.line, "deregister"):
                replica = as_name(call.value)
                if replica != name:
                    names["slave-name"] = replica
                    nodes[replica] = Sourced(group["slaves"].value[0], draft.origin(call))

            group["published"] = Sourced(names, origin)
            if "mysqlfailover" in draft.blocks:
                _add_monitor_hooks(draft, name, origin)

        pattern = rf"{re.escape(name)}(?:\.node{_domain(draft)})?"
        yield ConsulName(hook.store, hook.block, pattern, default=name)


def _add_monitor_hooks(draft: Draft, name: str, origin: str) -> None:
    """Give mysqlfailover the simulated equivalents of its hook scripts."""
    monitor = draft.blocks["mysqlfailover"]["monitor"]
    monitor["exec-after"] = Sourced("register-master-db.sh", origin)

    config = draft.deployment.of(MYSQLFAILOVER_FILES)[0]
    line = config.root.last("exec-before")
    calls = [call for call in _find_calls(draft, line, "deregister") if call.value == name]
    if line and calls:
        draft.origin(*_find_calls(draft, line, "kv"))
        monitor["exec-before"] = Sourced("deregister-master-db.sh", draft.origin(line, *calls))


def _build_names_block(draft: Draft) -> dict[str, Any]:
    """Return the ``names`` block: consul-template, and how it reloads dnsmasq."""
    template_block: dict[str, Any] = {}
    is_old = draft.deployment.older("consul-template", "0.25")
    if is_old is not None:
        release = draft.deployment.release("consul-template")
        stated = draft.origin(release.line) if release and release.line else "--version"
        nearest = f"the simulated version that is nearest to {stated}"
        template_block["version"] = Sourced("0.10" if is_old else "0.39", nearest)

    command = None
    for config in draft.deployment.of(CONSUL_TEMPLATE_FILES):
        for template in config.root.each("template"):
            draft.origin(template, *template.each("command"), *template.each("wait"))
            command = template.last("command") or command
            if wait := draft.options(_WAIT, template.inside_of("wait")):
                template_block["wait"] = wait

    if draft.deployment.supervisions_of("consul-template"):
        template_block |= draft.supervision_options("consul-template")
    dnsmasq_block = _build_dnsmasq_block(draft, command)

    block: dict[str, Any] = _template_hosts(draft)
    block["consul-template"] = template_block
    block["dnsmasq"] = dnsmasq_block
    return block


def _build_dnsmasq_block(draft: Draft, command: Directive | None) -> dict[str, Sourced]:
    """Return dnsmasq's init system, as the ``command`` of a template suggests it."""
    for config in draft.deployment.of(DNSMASQ_FILES):
        hosts_files = [*config.root.each("addn-hosts"), *config.root.each("hostsdir")]
        if hosts_files:
            draft.origin(*hosts_files, *config.root.each("no-hosts"))

    # A reload rereads the files and closes no port (dnsmasq(8), "NOTES"), so the shortest restart
    # is the closest match.
    if command and ("reload" in command.value or "HUP" in command.value):
        return {"init": Sourced("bare", draft.origin(command))}
    if command and "systemctl" in command.value:
        return {"init": Sourced("systemd", draft.origin(command))}
    return {"init": Sourced("systemd", ASSUMED)}


def _template_hosts(draft: Draft) -> dict[str, Sourced]:
    """Return the ``hosts`` option of the ``names`` block, which defaults to all hosts.

    The hosts come from ``--place``, or from consul-template's files if these cover all clients.
    """
    if placed := draft.placed_hosts("consul-template"):
        return {"hosts": Sourced(placed, PLACED)}

    origins = {}
    for config in draft.deployment.of(CONSUL_TEMPLATE_FILES):
        host = as_name(draft.find_host_for_file(config))
        origins[host] = draft.label(config.name)

    covers_clients = draft.client_hosts and set(draft.client_hosts) <= origins.keys()
    are_hosts_known = origins.keys() <= draft.hosts.keys()
    if covers_clients and are_hosts_known:
        return {"hosts": Sourced(list(origins), "; ".join(origins.values()))}
    return {}


NAME_FILES: Final = ConfiguredProgram("names from Consul", block="consul-template", add=_add)
