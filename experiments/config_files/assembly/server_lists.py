"""The lists of servers that other programs keep, and the steps that bring them up to date.

A design states only that a proxy or a client belongs to a store, so the simulation gives it every
new server. A real one has the addresses in its own configuration.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.config_files.assembly.host_steps import find_replaced_hosts
from sengu.experiments.config_files.base.instructions import Step, require
from sengu.experiments.config_files.base.targets import HostState, Target
from sengu.experiments.phrases import join_words
from sengu.models.base.fencing.names import list_actions
from sengu.models.mysqlfailover.restart import INSTRUCTION
lazy from sengu.models.assembly.design.design import DesignSpec

# Source: ``enable_local_script_checks`` in Consul's agent options, and its changelog.
_SCRIPT_CHECK: Final = (
    "The check is a script, so the host needs a copy, and the agent needs a restart with "
    "enable_local_script_checks = true (since Consul 1.3.0, and in 0.9.4, 1.0.8, 1.1.1 and 1.2.4). "
    "Upgrade other releases since 0.9.0: their enable_script_checks lets the API run any command"
)


class AddressList(NamedTuple):
    """A place that has the addresses of some hosts.

    Attributes:
        path: the key of the design that implies it.
        subject: its name in a sentence.
        hosts: the hosts that it has.
        note: what else a change of it needs, as a sentence without the full stop.
        is_setting: whether the design states the hosts. Its program's renderer then prints a new
            value, and only the address of a replaced host is left.
        resolver: that of a client. With another resolver, it is another list.
    """

    path: str
    subject: str
    hosts: Sequence[str]
    note: str = ""
    is_setting: bool = False
    resolver: str = ""


class _Edit(NamedTuple):
    """The hosts that a list gains and loses. A replaced host is in both."""

    added: tuple[str, ...]
    removed: tuple[str, ...]

    def list_targets(self, path: str) -> frozenset[Target]:
        return HostState.LISTED.on(path, self.added) | HostState.UNLISTED.on(path, self.removed)

    def name_added(self) -> str:
        return ", ".join(f"the new {host}" if host in self.removed else host for host in self.added)

    def name_removed(self) -> str:
        return ", ".join(f"the old {host}" if host in self.added else host for host in self.removed)


def list_update_steps(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield the lists and the registrations that must follow a change of some servers.

    The step that adds a list, such as a new proxy, already names its hosts.
    """
    yield from _list_registrations(before, after)

    old_hosts = {(each.path, each.resolver): each.hosts for each in _find_lists(before)}
    replaced = find_replaced_hosts(before, after)
    groups = defaultdict[tuple[_Edit, str], list[AddressList]](list)
    for each in _find_lists(after):
        old = each.hosts if each.is_setting else old_hosts.get((each.path, each.resolver))
        if old is not None and any(edit := _compare(after, old, each.hosts, replaced)):
            groups[edit, each.note].append(each)

    for (edit, note), lists in groups.items():
        demands = []
        if edit.added:
            demands.append(f"include {edit.name_added()}")
        if edit.removed:
            demands.append(f"drop {edit.name_removed()}")

        subjects = join_words([*dict.fromkeys(each.subject for each in lists)])
        state = f"{subjects} must {', and '.join(demands)}"
        targets = frozenset[Target]().union(*(edit.list_targets(each.path) for each in lists))
        yield require(f"{state}. {note}" if note else state, targets=targets)


def _compare(
    design: DesignSpec, old: Sequence[str], new: Sequence[str], replaced: Collection[str]
) -> _Edit:
    """Return the difference between two lists, without pods, which a Service finds."""
    pods = {name for name, host in design.hosts.items() if host.pod}
    unchanged = {*old}.intersection(new).difference(replaced) | pods
    return _Edit(
        added=tuple(host for host in dict.fromkeys(new) if host not in unchanged),
        removed=tuple(host for host in dict.fromkeys(old) if host not in unchanged),
    )


def _list_registrations(before: DesignSpec, after: DesignSpec) -> Iterator[Step]:
    """Yield the Consul services that the agents of new or former servers register or drop."""
    if before.consul is None or after.consul is None:
        return

    for name in before.consul.services:
        if name not in after.consul.services:
            yield require(f"no client uses the service {name}, so Consul's agents may drop it")

    replaced = find_replaced_hosts(before, after)
    for name, service in after.consul.services.items():
        if name not in before.consul.services:
            continue

        path = f"consul.services.{name}"
        old, new = (_list_servers(design, service.of) for design in (before, after))
        edit = _compare(after, old, new, replaced)
        if edit.added:
            state = (
                f"Consul's agent on {', '.join(edit.added)} registers the service {name}, with "
                "the same tags and check as on its other hosts"
            )
            if service.check:
                state += f". {_SCRIPT_CHECK}"
            yield require(state, targets=HostState.LISTED.on(path, edit.added))
        if edit.removed:
            state = f"Consul no longer has the service {name} on {edit.name_removed()}"
            yield require(state, targets=HostState.UNLISTED.on(path, edit.removed))


def _list_servers(design: DesignSpec, name: str) -> list[str]:
    """Return the hosts of an application or of a data store, whose master is the first."""
    if name in design.applications:
        return [*design.applications[name].instances.values()]

    parts = design.parts_of(name)
    programs = (program for program in design.programs() if program.system.stores_data)
    return [program.host for program in programs if program.group in parts]


def _find_lists(design: DesignSpec) -> Iterator[AddressList]:
    yield from _find_proxy_lists(design)
    for name, application in design.applications.items():
        for kind in ("stores", "calls"):
            for target, use in getattr(application, kind).items():
                subject, hosts = _find_peers(design, name, target, use)
                path = f"applications.{name}.{kind}.{target}"
                yield AddressList(path, subject, hosts, resolver=use.resolver)

    yield from _find_manager_lists(design)
    yield from _find_name_lists(design)


def _find_proxy_lists(design: DesignSpec) -> Iterator[AddressList]:
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            hosts = _list_servers(design, section.of)
            yield AddressList(f"haproxy.{name}.listen.{listen}", f"HAProxy's {listen}", hosts)

    for name in design.proxysql:
        hosts = _list_servers(design, name)
        yield AddressList(f"proxysql.{name}", "ProxySQL's mysql_servers", hosts)


def _find_peers(design: DesignSpec, name: str, target: str, use: Any) -> tuple[str, Sequence[str]]:
    """Return the hosts in a client's configuration; none if it has only a name or a virtual IP."""
    if use.resolver == "sentinel":
        hosts = [*design.sentinel[target].processes.values()]
        return f"the Sentinels that {name} asks for {target}", hosts

    subject = f"the hosts that {name} connects to"
    proxies = _find_proxies(design, target, use)
    if proxies:
        has_local_ones = {*_list_servers(design, name)} <= {*proxies}
        return subject, () if has_local_ones else proxies[:1]
    if use.resolver == "fixed":
        return subject, _list_servers(design, target)[:1]
    if use.resolver in ("hosts", "first-host", "cluster"):
        return subject, _list_servers(design, target)
    return subject, ()


def _find_proxies(design: DesignSpec, target: str, use: Any) -> Sequence[str]:
    """Return the hosts of the proxy that a client reaches by its address."""
    if use.resolver == "router":
        return design.mysql_router[target].hosts
    if use.resolver == "proxysql":
        return design.proxysql[target].hosts
    if use.resolver == "fixed" and use.haproxy:
        return next(proxy.hosts for proxy in design.haproxy.values() if use.haproxy in proxy.listen)
    return ()


def _find_manager_lists(design: DesignSpec) -> Iterator[AddressList]:
    """Yield the lists of the failover managers, and those of their hooks."""
    for name, tool in design.mysqlfailover.items():
        path = f"mysqlfailover.{name}"
        hosts = (tool.master, *tool.slaves, *tool.candidates)
        restart = f"It needs a restart: {INSTRUCTION}"
        yield AddressList(path, "the command of mysqlfailover", hosts, restart, is_setting=True)

        if tool.actions:
            subject = "the servers that mysqlfailover's scripts can act on"
            yield AddressList(f"{path}.hooks", subject, _list_servers(design, tool.of))
        if tool.register_retry and design.consul:
            subject = "the Consul servers on which the hook repeats the registration"
            note = "Each has the script of one attempt, and is reached with the hook's SSH key"
            yield AddressList(f"{path}.register-retry", subject, design.consul.servers, note)

    for name, manager in design.orchestrator.items():
        path = f"orchestrator.{name}"
        if manager.raft_enabled:
            note = "That applies at the next start"
            yield AddressList(path, "RaftNodes of each Orchestrator", manager.hosts, note)
        if any(
            map(list_actions, (manager.pre_failover_processes, manager.post_failover_processes))
        ):
            subject = "the servers that Orchestrator's scripts can act on"
            yield AddressList(f"{path}.hooks", subject, _list_servers(design, name))

    for name, vip in design.vip_manager.items():
        subject = "vip-manager's dcs-endpoints"
        yield AddressList(f"vip-manager.{name}", subject, vip.dcs_endpoints, is_setting=True)


def _find_name_lists(design: DesignSpec) -> Iterator[AddressList]:
    """Yield the names and virtual IPs that point to hosts, and the servers that agents join."""
    if design.consul:
        yield AddressList("consul", "retry_join of Consul's agents", design.consul.servers)
        for node, host in design.consul.external_nodes.items():
            path = f"consul.external-nodes.{node}"
            yield AddressList(path, f"the node {node} in Consul", [host], is_setting=True)

    for name, store in design.mysql.items():
        if store.published:
            subject = f"the names of {name} in Consul's catalogue"
            yield AddressList(f"mysql.{name}.published", subject, store.hosts[:2], is_setting=True)

    entries = design.hosts_file.entries if design.hosts_file else {}
    for name, hosts in entries.items():
        subject = f"the lines for {name} in every /etc/hosts"
        yield AddressList(f"hosts-file.entries.{name}", subject, hosts, is_setting=True)

    for name, address in design.address.items():
        subject = f"the hosts that can hold the virtual IP {name}"
        yield AddressList(f"address.{name}", subject, address.hosts)
