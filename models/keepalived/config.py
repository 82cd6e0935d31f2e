"""``keepalived.conf``: what it says of an address that moves, and what a design makes of that."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import zip_longest
from pathlib import Path, PurePath
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.contents import MAX_BYTES, read_bytes
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import Edit, by_hand, in_style, line_before, other_value
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import host_aliases, host_in_path, names_site
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.programs import ConfiguredProgram, lines
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, Sourced, Values, as_name
from sengu.models.base.files.values import number
from sengu.models.keepalived.braces import read_braces

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import FilesOfDesign
    from sengu.models.assembly.configs.inventory import Inventory

INSTANCE: Final = Options("keepalived.VrrpInstanceSpec", sign="_", but=("nopreempt",))
SCRIPT: Final = Options("keepalived.TrackScriptSpec", sign="_", but=("of", "asks"))
_LEADER: Final = re.compile("primary|master|leader|read-write", re.IGNORECASE)
"""What a script asks for, or is called, that lets only the primary have the address."""

_ASKS_ROLE: Final = re.compile(
    r"/(?:primary|master|leader|read-write)\b|pg_is_in_recovery|read_only|\brole\b", re.IGNORECASE
)
"""The same in a script: Patroni's API, PostgreSQL's function, MySQL's variable, Redis' INFO."""

TRACKED: Final = {"vrrp_script": "track_script", "vrrp_track_process": "track_process"}
"""What can be tracked, and the block of an instance that names it."""

TRACKS: Final = (*TRACKED.values(), "track_file")

_PROXIES: Final = ("haproxy", "proxysql", "mysql-router", "nginx", "maxscale", "pgpool", "envoy")
"""What an address may lead to instead of a data store; by the block of a design, if it has one."""

_OWNER: Final = 255


@dataclass(frozen=True)
class Instance:
    """A ``vrrp_instance``, its file, and the names of the container or host that reads this."""

    line: Directive
    root: Directive
    hosts: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """What the file calls it."""
        return self.line.value

    @property
    def router(self) -> str:
        """Its ``virtual_router_id``."""
        found = self.line.last("virtual_router_id")
        return found.value if found else ""

    @property
    def begins_as_master(self) -> bool:
        """``state MASTER``."""
        state = self.line.last("state")
        return state is not None and state.value == "MASTER"

    @property
    def priority(self) -> int:
        """As it is while no script changes it."""
        return number(self.line.last("priority"), 100)

    @property
    def keeps(self) -> bool:
        """Whether ``nopreempt`` holds (``vrrp.c``, ``vrrp_complete_instance``)."""
        return (
            self.line.last("nopreempt") is not None
            and not self.begins_as_master
            and self.priority != _OWNER
        )

    @property
    def is_filled_in(self) -> bool:
        """Whether it says who has the address; a template may leave that open."""
        words = ("state", "priority", "virtual_router_id", "advert_int")
        said = (self.line.last(word) for word in words)
        return all(map(is_filled_in, (*said, *self.weights.values())))

    @cached_property
    def addresses(self) -> frozenset[str]:
        """The addresses that move."""
        block = self.line.last("virtual_ipaddress")
        return frozenset(
            entry.words[0].partition("/")[0] for entry in (block.inside if block else ())
        )

    def shares(self, other: Instance) -> bool:
        """Whether both can have the same address."""
        if self.addresses and other.addresses:
            return not self.addresses.isdisjoint(other.addresses)
        return self.router == other.router

    @cached_property
    def weights(self) -> dict[str, Directive]:
        """What each script or process that it tracks adds to the priority, if it does.

        A weight beside the name in the instance counts before that of the script.
        """
        found: dict[str, Directive] = {}
        for tracks in self.line.inside:
            for entry in tracks.inside if tracks.words[0] in TRACKS else ():
                given = (
                    Directive(entry.words[1:3], entry.mark)
                    if "weight" in entry.words[:-1]
                    else None
                )
                for kind in TRACKED:
                    script = self.root.last(kind, entry.words[0])
                    given = given or (script.last("weight") if script else None)
                if given and (number(given, 0) or not is_filled_in(given)):
                    found[entry.words[0]] = given
        return found

    @property
    def highest(self) -> int:
        """Its priority while all is well."""
        more = (number(line, 0) for line in self.weights.values())
        return min(_OWNER - 1, self.priority + sum(weight for weight in more if weight > 0))


def instances(deployment: Deployment) -> list[Instance]:
    """Those of all files; each host has its own file."""
    return [
        Instance(line, config.root, config.hosts)
        for config in deployment.of(KEEPALIVED_FILES)
        for line in config.root.each("vrrp_instance")
    ]


def _fronts(deployment: Deployment) -> str:
    """The proxy that it tracks, else one that is in the files, else ``store``."""
    scripts = (
        line for own in one_address(deployment) for k in TRACKED for line in own.root.each(k)
    )
    tracked = str([line.words for script in scripts for line in script.everywhere()]).lower()
    blocks = {config.program.block for config in deployment.configs}
    found = [proxy for proxy in _PROXIES if proxy.removeprefix("mysql-") in tracked]
    return next(iter(found or filter(blocks.__contains__, _PROXIES)), "store")


def _locate(inventory: Inventory) -> None:
    """Add it on the hosts of what it fronts; a proxy that nothing declares moves to its hosts."""
    sharing, fronts = one_address(inventory.deployment), _fronts(inventory.deployment)
    if not sharing:
        return
    proxy = next(iter(inventory.groups_of(fronts)), None)
    stores = inventory.groups_of("redis", "postgresql", "mysql", "galera", "group-replication")
    if proxy and (proxy.hosts[0] in inventory.instances or len(proxy.known) > 1):
        members = _beside(inventory, sharing, proxy)
    elif fronts == "store" and len(stores) == 1:
        members = _beside(inventory, sharing, stores[0])
    else:
        members = [*_on_own_hosts(inventory, sharing)]
        if proxy:
            inventory.add(replace(proxy, members=members))
    inventory.add(Group("keepalived", members, "address", title="keepalived"))


def _names(inventory: Inventory, sharing: list[Instance]) -> list[str]:
    """The host of each instance and peer, by its addresses or its path; empty if unknown."""
    configs = inventory.deployment.of(KEEPALIVED_FILES)
    homes = inventory.hosts_by_path(configs) if len(configs) == len(sharing) else []
    names = (inventory.machine(place.called) for place in hosts_of(sharing))
    return [name or home or "" for name, home in zip_longest(names, homes)]


def _beside(inventory: Inventory, sharing: list[Instance], group: Group) -> list[Member]:
    """Match each instance with a member of the group; one file is for all proxies."""
    names, is_proxy = [*map(as_name, _names(inventory, sharing))], group.block in _PROXIES
    if not {*names} <= {*group.hosts} and not is_proxy:
        inventory.guesses.append("that keepalived runs on the database servers")
    members = {member.host: member._replace(settings=None) for member in group.members}
    free = (host for host in members if host not in names)
    hosts = [name if name in members else next(free, "") for name in names]
    hosts += free if is_proxy and len(sharing) == 1 and not sharing[0].hosts else ()
    return [members[host] for host in hosts if host]


def _on_own_hosts(inventory: Inventory, sharing: list[Instance]) -> Iterator[Member]:
    """Each of several files shows one host, also if it does not name that."""
    names, places = _names(inventory, sharing), hosts_of(sharing)
    rows = zip_longest(names, _folders(sharing), places, sharing)
    for nth, (name, folder, place, own) in enumerate(rows, 1):
        lines = place.lines or ([own.line] if own and len(sharing) > 1 else [])
        origin = inventory.origin(*lines) or ASSUMED
        host = name or folder or inventory.further("proxy", names, 1, nth)[0]
        inventory.files |= {as_name(host): own.line.mark.source} if own else {}
        yield Member(inventory.host(host, origin), origin)


def _add(draft: Draft) -> None:
    """Add the address that leads to the proxies, or to the servers of the only data store."""
    sharing, fronts = one_address(draft.deployment), _fronts(draft.deployment)
    hosts = [host for group in draft.groups_of("keepalived") for host in group.hosts]
    proxy = fronts == "haproxy" and "haproxy" in draft.blocks
    store = next(iter(draft.stores)) if fronts == "store" and len(draft.stores) == 1 else ""
    if len(hosts) < max(2, len(sharing)) or not (proxy or store):
        return
    if store:
        draft.stores[store] = {"resolver": "keepalived"}
    block: dict[str, Any] = {
        "priority": _priorities(draft, sharing, hosts),
        **draft.options(INSTANCE, sharing[0].line.inside),
        **_nopreempt(draft, sharing),
    }
    if scripts := dict(_looks(draft, sharing[0], "proxy" if proxy else store)):
        block["track-script"] = scripts
    asked = {script["asks"].value for script in scripts.values() if "asks" in script}
    if not proxy and "operator" in draft.blocks and "role:master" not in asked:
        draft.doubts.append(
            "keepalived moves the address to a server that nobody has promoted. Here an operator "
            "does; if yours takes writes at once, its outages are shorter"
        )
    further = {word for instance in instances(draft.deployment) for word in instance.addresses}
    if further := further - {word for instance in sharing for word in instance.addresses}:
        draft.doubts.append(
            f"Only the first vrrp_instance is simulated. Users of {', '.join(sorted(further))} "
            "notice about as much, when the host that has it stops or comes back"
        )
    draft.blocks["keepalived"] = {"address": {**block, **draft.restart("keepalived")}}
    for use in (*draft.stores.values(), *draft.ways.values()):
        if "haproxy" in use:
            use["resolver"] = "keepalived"


def _folders(sharing: Sequence[Instance]) -> list[str]:
    """The names of the folders, if each file has its own: ``lb1/keepalived.conf``."""
    names = [PurePath(instance.line.mark.source).parent.name for instance in sharing]
    if len({*names}) < max(2, len(names)) or any(not word or names_site(word) for word in names):
        return []
    return names


def one_address(deployment: Deployment) -> list[Instance]:
    """The instances that share the first address, if possible one beside a database or proxy."""
    parts = (c for c in deployment.configs if c.program.store or c.program.block in _PROXIES)
    hosts = {host for config in parts for host in config.hosts}
    found: list[Instance] = []
    for instance in sorted(instances(deployment), key=lambda own: hosts.isdisjoint(own.hosts)):
        is_new = all(instance.root is not old.root or instance.hosts != old.hosts for old in found)
        if is_new and all(map(instance.shares, found)):
            found.append(instance)
    return found


def hosts_of(sharing: Iterable[Instance]) -> list[Server]:
    """The hosts of the instances, and the peers that have no file here; two at least."""
    places: list[Server] = []
    peers: dict[str, Directive] = {}
    for instance in sharing:
        own = [instance.line.last(key) for key in ("unicast_src_ip", "mcast_src_ip")]
        lines = [line for line in own if line is not None]
        names = instance.hosts or host_in_path(instance.line.mark.source)
        evidence = lines[:1] or ([instance.line] if names else [])
        places.append(Server(host_aliases((line.value for line in lines), names), evidence))
        peers |= {line.words[0]: line for line in instance.line.inside_of("unicast_peer")}
    known = {address for server in places for address in server.called.addresses}
    if len(places) in (1, len(known)):
        places += [
            Server(host_aliases([peer]), [at]) for peer, at in peers.items() if peer not in known
        ]
    return [*places, *(Server(host_aliases(())) for _ in range(2 - len(places)))]


def _priorities(draft: Draft, sharing: list[Instance], hosts: list[str]) -> Sourced:
    """The priority of each host; one without a file is assumed to be below the others.

    The highest in a design is 254. Where a file has 255, those below it make room.
    """
    lines = [line for instance in sharing if (line := instance.line.last("priority"))]
    taken: dict[int, int] = {}
    for priority in sorted({instance.priority for instance in sharing}, reverse=True):
        taken[priority] = min(priority, min(taken.values(), default=255) - 1)
    priorities = [taken[instance.priority] for instance in sharing]
    origin = draft.origin(*lines) if lines else ASSUMED
    for host in hosts[len(sharing) :]:
        priorities.append(max(1, min(priorities) - 1))
        origin += f"; that of {host} {ASSUMED}"
    return Sourced(dict(zip(hosts, priorities, strict=True)), origin)


def _nopreempt(draft: Draft, sharing: list[Instance]) -> dict[str, Sourced]:
    """Whether the address stays when the host of the highest priority is back."""
    lines = [line for instance in sharing if (line := instance.line.last("nopreempt"))]
    if not lines:
        return {}
    origin = draft.origin(*lines)
    if max(sharing, key=lambda instance: instance.priority).keeps:
        return {"nopreempt": Sourced("yes", origin)}
    reason = "nopreempt (it has no effect: the host of the highest priority takes the address back)"
    draft.left_out.setdefault(lines[0].mark.source, []).append(reason)
    return {}


def _looks(draft: Draft, instance: Instance, of: str) -> Iterator[tuple[str, Any]]:
    """The scripts and processes that decide beside the advertisements, if they are tracked."""
    tracked = {
        line.words[0]: line for kind in TRACKED.values() for line in instance.line.inside_of(kind)
    }
    for script in (line for kind in TRACKED for line in instance.root.each(kind)):
        if script.value not in tracked:
            continue
        command = script.last("script") or script.last("process")
        found = draft.options(SCRIPT, script.inside)
        if script.words[0] == "vrrp_track_process":
            # keepalived hears from the kernel at once; a script must ask.
            found.setdefault("interval", Sourced("100ms", ASSUMED))
        asks = {}
        if of != "proxy" and command is not None:
            file, text = _script_of(command)
            leads = _ASKS_ROLE.search(text) if file else _LEADER.search(" ".join(command.words[1:]))
            asks = {"asks": Sourced("role:master" if leads else "answers", file or ASSUMED)}
        origin = draft.origin(command) if command is not None else ASSUMED
        yield as_name(script.value), {"of": Sourced(of, origin), **asks, **found}


def _script_of(command: Directive) -> tuple[str, str]:
    """The name and the commands of the script that a line runs, if it was copied with the file."""
    here = Path(command.mark.source).parent
    roots = [folder.parent for folder in (here, *here.parents) if folder.name == "etc"]
    for word in " ".join(command.words[1:]).split():
        within = (root / word.lstrip("/") for root in roots[:1] if root != Path(root.anchor))
        for file in (*within, here / PurePath(word).name):
            if os.path.isfile(file) and (data := read_bytes(file, MAX_BYTES)).startswith(b"#!"):
                return file.name, re.sub(r"(?m)^\s*#.*", "", data.decode(errors="replace"))
    return "", ""


def _before(deployment: Deployment, store: str) -> Iterator[Iterable[Server]]:
    """The servers of MySQL, whose files do not say where they are; no others than its hosts."""
    if store == "mysql" and _fronts(deployment) == "store":
        yield (place for place in hosts_of(one_address(deployment)) if place.called.addresses)


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """One file for each host, under a name of its own: they are compared with each other."""
    for name, spec in of.design.keepalived.items() if not store else ():
        path = ("keepalived", name)
        scripts = []
        for script, own in spec.track_script.items():
            at = [*path, "track_script", script]
            scripts.append(of.line(at, "vrrp_script", script, inside=of.options(own, at, SCRIPT)))
        common = [
            of.line(path, "virtual_router_id", "51"),
            of.line(path, "virtual_ipaddress", inside=[of.line(path, name)]),
            of.line(path, "track_script", inside=[of.line(path, key) for key in spec.track_script]),
            *([of.line([*path, "nopreempt"], "nopreempt")] if spec.nopreempt else []),
        ]
        for priority in spec.priority.values():
            lines = [*common, of.line([*path, "priority"], "priority", priority)]
            instance = of.line(path, "vrrp_instance", name, inside=lines)
            yield of.config(KEEPALIVED_FILES, path, [*scripts, instance])


def _edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """The script of this name, or the instances that share the address of the design."""
    key, written = path[-1].replace("-", "_"), in_style(value, "", "s")
    wanted = f"{key} {written}"
    sections = [instance.line for instance in one_address(deployment)]
    if "track-script" in path:
        files = (config.root for config in deployment.of(KEEPALIVED_FILES))
        scripts = (script for root in files for script in root.each("vrrp_script"))
        sections = [script for script in scripts if as_name(script.value) == path[-2]]
    for section in sections:
        if found := section.last(key):
            yield Edit(found.mark, other_value(found.words, written), wanted)
        elif section.inside:
            first = section.inside[0].mark
            is_below = first.line > section.mark.line
            yield Edit(first, line_before(wanted) if is_below else by_hand, wanted)


_ADVERT_INT: Final = (
    "# keepalived: hosts that differ in advert_int all take the address. So",
    "#   1. stop keepalived where the address is not",
    "#   2. write the new value on every host",
    "#   3. reload keepalived where the address is",
    "#   4. start the others",
)


def _commands(values: Values, deployment: Deployment | None) -> Iterator[str]:
    """How to change ``advert_int``.

    In VRRP version 2, advertisements of another interval are dropped (``keepalived/vrrp/vrrp.c``,
    ``vrrp_check_packet``).
    """
    files = deployment.of(KEEPALIVED_FILES) if deployment else []
    versions = [config.root.at("global_defs", "vrrp_version") for config in files]
    takes_any = bool(versions) and all(
        version is not None and version.value == "3" for version in versions
    )
    if any(path[-1] == "advert-int" for path in values) and not takes_any:
        yield from _ADVERT_INT


def _in_container(container: Container) -> Iterator[Directive]:
    """The file that osixia/keepalived writes (``assets/keepalived.conf``, ``default.yaml``)."""
    if container.image == "osixia/keepalived":
        lines = (
            *container.setting("KEEPALIVED_PRIORITY", "priority", default="150"),
            *container.setting("KEEPALIVED_STATE", "state"),
            *container.setting("KEEPALIVED_ROUTER_ID", "virtual_router_id", default="51"),
            Directive(("nopreempt",), container.mark),
        )
        instance = Directive(("vrrp_instance", "VI_1"), container.mark, lines)
        yield Directive((), container.mark, (instance,))


KEEPALIVED_FILES: Final = ConfiguredProgram(
    "keepalived",
    read_braces,
    lines(
        "global_defs|vrrp_instance|vrrp_sync_group|vrrp_script|virtual_server|virtual_router_id"
        "|virtual_ipaddress|advert_int|nopreempt"
    ),
    ("include",),
    started_as=("keepalived",),
    log=r"Keepalived\w*(?:\[|:)|Entering (?:MASTER|BACKUP|FAULT) STATE",
    known_options=KnownOptions("keepalived"),
    machines=lambda root: root.each("vrrp_instance"),
    addresses=(("unicast_src_ip",), ("mcast_src_ip",)),
    block="keepalived",
    images="keepalived",
    in_container=_in_container,
    locate=_locate,
    add=_add,
    before=_before,
    written=_written,
    tuned=("advert-int", "interval", "timeout", "fall", "rise", "weight"),
    edits=_edits,
    commands=_commands,
)
