"""Completeness: everything in which two designs differ must be in the steps between them.

Hosts, processes, registrations and lists of servers are derived here from the resolved designs, and
compared with the `Target` records of the steps. Settings need no record: a setting is printed if
the steps change when it is taken back. Whatever is not listed here as needless must be printed.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial, reduce
from typing import Any, Final, cast

from sengu.experiments.config_files.assembly.instructions import NO_TEXT, list_steps
from sengu.experiments.config_files.base.instructions import AFTERWARDS, Step
from sengu.experiments.config_files.base.targets import HostState, Target, identify
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.fencing.names import list_actions
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import PlacedProgram

Path = tuple[str, ...]
Printer = Callable[[DesignSpec, DesignSpec], Sequence[Step]]

_ABSENT: Final = object()

_DISCOVERERS: Final = (
    *("sentinel", "orchestrator", "mysql_router", "endpoint"),
    *("patroni", "cloudnative_pg", "vip_manager", "keepalived"),
    "mysqlfailover",  # Its own settings list the servers.
)
"""The blocks that belong to a store, but find its servers themselves or use only the local one."""

_NAMES: Final = ("consul", "system", "endpoint", "keepalived", "vip-manager", "address")
"""The resolvers that give a client a name or a virtual IP, and so no host's address."""

_HOOKS: Final = re.compile(r"exec_(before|after|post)|\w+_processes")

_NO_ADDRESS: Final = ("of", "haproxy", "lookup", "backup", "begins_alone")
"""The keys whose value may equal a host's name, but is no address in any file."""

_SYSCTLS: Final = ("tcp_retries2", "tcp_syn_retries")
_OF_THE_HOST: Final = (*_SYSCTLS, "register_retry", "watchdog")
"""The settings that need more on a new host than a copy of the program's configuration."""

_ACTION: Final = re.compile(rf"{AFTERWARDS}|remove |in \S+, for \S+, set the client's ")
"""The beginnings of the steps that ask for something, but have no lines."""

_NEEDLESS: Final = re.compile(
    r"^hosts\.|"  # Hosts have targets.
    r"^(provenance|network)\.|\.latency$|"  # They describe the environment.
    r"^operator\.(?!promote_by_hand)|"  # How fast operators act is assumed, not advised.
    r"_rate$"  # A new instance takes its share of the load by itself.
)


def find_omissions(
    before: DesignSpec, after: DesignSpec, printer: Printer = list_steps
) -> list[str]:
    """Return each difference that the steps do not state. A target needs its host in the text."""
    steps = printer(before, after)
    stated = {
        target
        for step in steps
        for target in step.targets
        if _names_host(step, target.host) or after.hosts[target.host].pod
    }

    omissions = [step.text for step in steps if NO_TEXT in step.text]
    missing = list_targets(before, after) - stated
    omissions += sorted(f"{state.name} {owner} on {host}" for state, owner, host in missing)
    omissions += (".".join(path) for path in _find_unprinted(before, after, printer))
    omissions += (
        f"{'.'.join(path)} on the new host" for path in _find_not_carried(before, after, printer)
    )
    return omissions


def _names_host(step: Step, host: str) -> bool:
    return re.search(rf"(?<![\w.-]){re.escape(host)}(?![\w-]|\.\w)", step.text) is not None


# Hosts, processes and lists ----------------------------------------------------------------------


def list_targets(before: DesignSpec, after: DesignSpec) -> set[Target]:
    """Return what an operator must make true on the hosts, according to the designs alone."""
    pods = {name for design in (before, after) for name, host in design.hosts.items() if host.pod}
    new_hosts = after.hosts.keys() - before.hosts.keys()
    moved = _list_moved(before, after)
    replaced = moved - pods
    placed = moved | (new_hosts - pods)
    targets = {Target(HostState.PLACED, after.hosts[host].site, host) for host in placed}

    old, new = _list_states(before), _list_states(after)
    for target in new:
        is_new = target not in old and target.state is not HostState.MASTER
        if is_new or target.host in replaced:
            targets.add(target)
    for target in old:
        if target.state is HostState.RUNS and (target not in new or target.host in replaced):
            targets.add(target._replace(state=HostState.STOPPED))

    # The settings of a new proxy or resolver say where it connects. A new service has no such key.
    old_lists = _list_implied_addresses(before)
    old_values, values = _flatten(before), _flatten(after)
    for keys in values:
        if keys[-1] == "resolver" and old_values.get(keys) != values[keys]:
            old_lists.pop(".".join(keys[:-1]), None)

    for path, hosts in _list_implied_addresses(after).items():
        if path in old_lists or path.startswith("consul.services."):
            previous = old_lists.get(path, set())
            unchanged = ((hosts & previous) - replaced) | pods
            targets |= HostState.LISTED.on(path, hosts - unchanged)
            targets |= HostState.UNLISTED.on(path, previous - unchanged)

    for path, hosts in _list_stated_addresses(after).items():
        targets |= HostState.LISTED.on(path, hosts & replaced)
    return targets


def _list_moved(before: DesignSpec, after: DesignSpec) -> set[str]:
    hosts = before.hosts.keys() & after.hosts.keys()
    return {host for host in hosts if before.hosts[host].site != after.hosts[host].site}


def _list_states(design: DesignSpec) -> set[Target]:
    """Return the programs of each host, their roles, and how they are started."""
    blocks = {place: spec for place, _, spec in design.blocks()}
    states = set()
    for program in design.programs():
        place = program.place[:2] if program.place[:2] in blocks else program.place[:1]
        block, host, system = _format_place(place), program.host, program.system
        if program.text:
            states.add(Target(HostState.RUNS, block, host))
        if system.stores_data and not (program.copies or system.is_multi_primary):
            states.add(Target(HostState.MASTER, block, host))
        if design.hosts[host].pod or _is_started_by_another(design, program):
            continue

        if not program.text:
            states.add(Target(HostState.AGENT, program.process, host))
        states.add(Target(HostState.BOOTS, identify(program), host))
        section = getattr(blocks[place], program.process.replace("-", "_"), None)
        if getattr(section, "restart", None) or getattr(blocks[place], "restart", None):
            states.add(Target(HostState.SUPERVISED, identify(program), host))
    return states


def _is_started_by_another(design: DesignSpec, program: PlacedProgram) -> bool:
    """Return whether a program is a provider's, runs in Kubernetes, or is a child of another."""
    if program.place[0] == "endpoint" or program.group in design.cloudnative_pg:
        return program.place[0] in ("endpoint", "cloudnative_pg", "postgresql")
    neighbours = (other for other in design.programs() if other.host == program.host)
    return any(other.system.runs == program.process for other in neighbours)


def _format_place(place: Sequence[object]) -> str:
    return ".".join((file_key(str(place[0])), *map(str, place[1:])))


def _list_hosts(design: DesignSpec, name: str) -> list[str]:
    """Return the hosts that serve a data store or an application; a master is first."""
    return [
        program.host
        for program in design.programs()
        if program.place[1:2] == (name,)
        and (program.system.stores_data or program.place[0] == "applications")
    ]


def _list_implied_addresses(design: DesignSpec) -> dict[str, set[str]]:
    """Return the hosts that each part of a design knows by address, without any key for them."""
    lists = {}
    groups = (*design.used_stores, *design.applications)
    for place, name, spec in design.blocks():
        path = _format_place(place)
        hosts = set(_list_hosts(design, getattr(spec, "of", name)))
        serves_itself = place[0] == "applications"
        is_store = any(p.place[:2] == place and p.system.stores_data for p in design.programs())
        if place[0] not in (*_DISCOVERERS, "hosts") and not (serves_itself or is_store):
            if name in groups:
                lists[path] = hosts
            for keys, value in _flatten(spec).items():
                if keys[-1:] == ("of",):
                    lists[".".join((path, *keys[:-1]))] = set(_list_hosts(design, value))

        hooks = (value for keys, value in _flatten(spec).items() if _HOOKS.match(keys[0]))
        if any(map(list_actions, hooks)):
            lists[f"{path}.hooks"] = hosts
        if getattr(spec, "register_retry", None) and design.consul:
            lists[f"{path}.register-retry"] = set(design.consul.servers)
        if getattr(spec, "raft_enabled", False) or place[0] == "address":
            lists[path] = set(spec.hosts)

    if design.consul:
        lists["consul"] = set(design.consul.servers)
    for name, application in design.applications.items():
        for kind in ("stores", "calls"):
            for target, use in getattr(application, kind).items():
                path = f"applications.{name}.{kind}.{target}"
                lists[path] = _list_peers(design, name, target, use)
    return lists


def _list_peers(design: DesignSpec, name: str, target: str, use: Any) -> set[str]:
    """Return the hosts that a client connects to by address, other than its own."""
    if use.resolver in _NAMES:
        return set()
    if use.resolver == "sentinel":
        return set(design.sentinel[target].processes.values())

    proxies = [proxy for proxy in design.haproxy.values() if use.haproxy in proxy.listen]
    by_resolver: dict[str, Any] = {"router": design.mysql_router, "proxysql": design.proxysql}
    if use.resolver in by_resolver:
        proxies = [by_resolver[use.resolver][target]]
    if proxies:
        hosts = proxies[0].hosts
        return {hosts[0] for host in _list_hosts(design, name) if host not in hosts}

    servers = _list_hosts(design, target)
    return set(servers[:1] if use.resolver == "fixed" else servers)


def _list_stated_addresses(design: DesignSpec) -> dict[str, set[str]]:
    """Return the hosts that settings name, other than the hosts of the block's own programs."""
    own = {program.place[:length] for program in design.programs() for length in (2, 3)}
    lists: dict[str, set[str]] = {}
    for keys, value in _flatten(design).items():
        if keys[0] in ("hosts", "provenance") or keys[-1] in _NO_ADDRESS:
            continue
        if {(keys[0], *map(file_key, keys[1:2])), (*keys[:2], *map(file_key, keys[2:3]))} & (
            own - {place for place, _, _ in design.blocks()}
        ):
            continue

        named = {
            host
            for host in (value if isinstance(value, tuple) else [value])
            if isinstance(host, str)
        }
        is_block = keys[0] not in ("consul", "hosts_file")
        path = _format_place(keys[:2] if is_block else (keys[0], file_key(keys[1]), *keys[2:]))
        lists.setdefault(path, set()).update(named & design.hosts.keys())

    for name, store in design.mysql.items():
        if store.published:
            lists[f"mysql.{name}.published"] = set(store.hosts[:2])
    return lists


# Settings ----------------------------------------------------------------------------------------


def _find_unprinted(before: DesignSpec, after: DesignSpec, printer: Printer) -> Iterator[Path]:
    """Yield the changed settings that make no difference to the steps."""
    actions = partial(_list_actions, printer)
    printed = actions(before, after)

    for path, previous in _list_changed_settings(before, after).items():
        reverted = after
        for twin in _list_twins(after, path):
            reverted = _put(reverted, twin, previous, like=before)
        if actions(before, reverted) != printed:
            continue

        # One sentence may state two settings, so that neither is missed alone.
        if _read(before, path[:-1]) is not _ABSENT:
            own = actions(before, _put(before, path, _read(after, path), like=after))
            if own and own <= printed:
                continue
        yield path


def _find_not_carried(before: DesignSpec, after: DesignSpec, printer: Printer) -> Iterator[Path]:
    """Yield the unchanged settings that a new host lacks, and that the steps do not repeat."""
    printed = _list_actions(printer, before, after)
    for path in dict.fromkeys(_list_host_settings(before, after)):
        without = (_put(design, path, _find_default(after, path)) for design in (before, after))
        if _list_actions(printer, *without) == printed:
            yield path


def _list_changed_settings(before: DesignSpec, after: DesignSpec) -> dict[Path, Any]:
    """Return a value that takes back each setting, or each dropped section, that needs a text."""
    old, new = _flatten(before), _flatten(after)
    members = _list_member_places(before) | _list_member_places(after)

    changed = {}
    for path in {**new, **old}:
        is_needless = _NEEDLESS.search(".".join(path)) or _follows_another(path, old, new)
        if is_needless or _lists_members(path, members) or _restates_default(before, after, path):
            continue

        if path not in new:
            prefixes = (path[:length] for length in range(1, len(path) + 1))
            section = next(prefix for prefix in prefixes if _read(after, prefix) is _ABSENT)
            if old[path] != _find_default(before, path):
                changed[section] = _read(before, section)
        elif (previous := _find_previous(before, after, path)) != new[path]:
            changed[path] = previous
    return changed


def _restates_default(before: DesignSpec, after: DesignSpec, path: Path) -> bool:
    """Return whether a monitor's ``on-failure`` only says what the tool did without it."""
    if path[0] != "mysqlfailover" or path[-1] != "on_failure":
        return False
    old, new = (design.mysqlfailover[path[1]] for design in (before, after))
    return old.aborts_unfenced == new.aborts_unfenced


def _list_twins(design: DesignSpec, path: Path) -> list[Path]:
    """Return a setting, and those that are the same sysctl of the same host."""
    if path[-1] not in _SYSCTLS:
        return [path]

    monitors = design.mysqlfailover
    host = monitors[path[1]].host
    return [(path[0], name, path[2]) for name, other in monitors.items() if other.host == host]


def _list_member_places(design: DesignSpec) -> set[str]:
    return {_format_place(program.place) for program in design.programs()}


def _list_actions(
    printer: Printer, before: DesignSpec, after: DesignSpec
) -> set[tuple[object, ...]]:
    """Return the texts and lines of the steps, without the warnings and remarks."""
    steps = (step for step in printer(before, after) if step.lines or _ACTION.match(step.text))
    return {(step.text, line) for step in steps for line in step.lines or ("",)}


def _lists_members(path: Path, members: Iterable[str]) -> bool:
    """Return whether a setting only places programs, which their targets cover."""
    prefix = ".".join((*map(file_key, path), ""))
    return path[-2:-1] != ("priority",) and any(
        f"{file_key(place)}.".startswith(prefix) for place in members
    )


def _follows_another(path: Path, old: Mapping[Path, Any], new: Mapping[Path, Any]) -> bool:
    """Return whether the real program changes a value by itself, together with another one."""
    changed = {
        key[-1] for key in {*old, *new} if key[:-1] == path[:-1] and old.get(key) != new.get(key)
    }
    if path[-1] == "retry_interval":  # A library without a pause retries with the next request.
        return (*path[:-1], "client") in new and any(key.endswith("_rate") for key in changed)
    return path[-1] in ("expect", "uri") and path not in new and "check" in changed


def _list_host_settings(before: DesignSpec, after: DesignSpec) -> Iterator[Path]:
    """Yield the unchanged settings that a new or replaced host of their program does not have."""
    targets = list_targets(before, after)
    members = _list_member_places(after)
    old = _flatten(before)

    for path, value in _flatten(after).items():
        if old.get(path) != value or value == _find_default(after, path):
            continue

        block = _format_place(path[:2])
        hosts = {
            host for state, owner, host in targets if state is HostState.RUNS and owner == block
        }
        if hosts and path[2] in _OF_THE_HOST:
            yield path[:3]
        elif hosts.intersection(path[3:]) and not _lists_members(path, members):
            yield path


def _flatten(node: object, parent: Path = ()) -> dict[Path, Any]:
    """Return every effective value below a node. A distribution is one value."""
    if isinstance(node, StrictModel):
        children = dict(node)
    elif isinstance(node, dict):
        children = node
    else:
        return {parent: node} if parent and node is not None else {}

    values: dict[Path, Any] = {}
    for key, child in children.items():
        values |= _flatten(child, (*parent, key))
    return values


def _get(node: Any, key: str) -> Any:
    return node.get(key) if isinstance(node, dict) else getattr(node, key, None)


def _read(design: DesignSpec, path: Path) -> Any:
    value: Any = reduce(_get, path, cast(Any, design))
    return _ABSENT if value is None else value


def _find_previous(before: DesignSpec, after: DesignSpec, path: Path) -> Any:
    """Return the old value of a setting; in a new section, the program's default.

    A required number has no default, so it is doubled. A required name cannot be varied.
    """
    section = _read(after, path[:-1])
    if _read(before, path[:-1]) is not _ABSENT or not isinstance(section, StrictModel):
        return _read(before, path)

    value = _read(after, path)
    if type(section).model_fields[path[-1]].is_required():
        return 2 * value if isinstance(value, int) else value
    return _find_default(after, path)


def _find_default(design: DesignSpec, path: Path) -> Any:
    section = _read(design, path[:-1])
    if not isinstance(section, StrictModel):
        return _ABSENT

    field = type(section).model_fields[path[-1]]
    default = field.get_default(call_default_factory=True)
    return _ABSENT if field.is_required() or default is None else default


def _put(node: Any, path: Path, value: object, like: Any = None) -> Any:
    """Return an unvalidated copy with another value, which is stated only if it is in ``like``."""
    key, rest = path[0], path[1:]
    if rest:
        value = _put(_get(node, key), rest, value, _get(like, key))

    if isinstance(node, dict):
        return {name: item for name, item in (node | {key: value}).items() if item is not _ABSENT}

    copy = node.model_copy(update={key: None if value is _ABSENT else value})
    if not rest and key not in getattr(like, "model_fields_set", ()):
        copy.model_fields_set.discard(key)
    return copy
