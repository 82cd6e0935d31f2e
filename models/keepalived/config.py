"""keepalived, from ``keepalived.conf``: the virtual IP address of a design.

``config_instance.py`` reads one ``vrrp_instance``, and ``config_hosts.py`` finds the hosts.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import Edit, by_hand, in_style, line_before, other_value
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.local_scripts import read_local_script
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram, lines
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, Sourced, Values, as_name
from sengu.models.keepalived.braces import read_braces
from sengu.models.keepalived.config_hosts import PROXIES, hosts_of, locate
from sengu.models.keepalived.config_instance import TRACKED, TRACKS, Instance

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import FilesOfDesign
    from sengu.models.assembly.configs.inventory import Inventory

__all__ = [
    "INSTANCE",
    "KEEPALIVED_FILES",
    "SCRIPT",
    "TRACKED",
    "TRACKS",
    "Instance",
    "hosts_of",
    "instances",
    "one_address",
]

INSTANCE: Final = Options("keepalived.VrrpInstanceSpec", sign="_", but=("nopreempt",))
SCRIPT: Final = Options("keepalived.TrackScriptSpec", sign="_", but=("of", "asks"))
_DATABASES: Final = re.compile("postgres|patroni|pg_isready|mysql|mariadb|redis")
_LEADER: Final = re.compile("primary|master|leader|read-write", re.IGNORECASE)
"""What a script asks for, or is called, that lets only the primary have the address."""

_ASKS_ROLE: Final = re.compile(
    r"/(?:primary|master|leader|read-write)\b|pg_is_in_recovery|read_only|\brole\b", re.IGNORECASE
)
"""The same in a script: Patroni's API, PostgreSQL's function, MySQL's variable, Redis' INFO."""


def instances(deployment: Deployment) -> list[Instance]:
    """The instances of all files; each host has its own file."""
    return [
        Instance(line, config.root, config.hosts)
        for config in deployment.of(KEEPALIVED_FILES)
        for line in config.root.each("vrrp_instance")
    ]


def _fronted(deployment: Deployment) -> str:
    """The target of the virtual IP: a tracked proxy, else any proxy, else ``store``."""
    roots = [instance.root for instance in one_address(deployment)]
    scripts = [script for root in roots for kind in TRACKED for script in root.each(kind)]
    script_text = str([line.words for script in scripts for line in script.everywhere()]).lower()
    tracked = [proxy for proxy in PROXIES if proxy.removeprefix("mysql-") in script_text]
    blocks = {config.program.block for config in deployment.configs}
    configured = [proxy for proxy in PROXIES if proxy in blocks]
    return next(iter(tracked or configured), "store")


def _locate(inventory: Inventory) -> None:
    deployment = inventory.deployment
    if sharing := one_address(deployment):
        locate(inventory, deployment.of(KEEPALIVED_FILES), sharing, _fronted(deployment))


def _add(draft: Draft) -> None:
    """Add the address that leads to the proxies, or to the servers of the only data store."""
    sharing, fronts = one_address(draft.deployment), _fronted(draft.deployment)
    hosts = [host for group in draft.groups_of("keepalived") for host in group.hosts]
    proxy = fronts == "haproxy" and "haproxy" in draft.blocks
    store = next(iter(draft.stores)) if fronts == "store" and len(draft.stores) == 1 else ""
    if len(hosts) < max(2, len(sharing)) or not (proxy or store) or draft.has_co_primaries:
        return
    if store:
        draft.stores[store] = {"resolver": "keepalived"}
    block: dict[str, Any] = {
        "priority": _priorities(draft, sharing, hosts),
        **draft.options(INSTANCE, sharing[0].line.inside),
        **_nopreempt(draft, sharing),
    }
    block.pop("higher-prio-send-advert", None)
    block |= _higher_prio_send_advert(draft, sharing)
    if scripts := dict(_track_scripts(draft, sharing[0], "proxy" if proxy else store)):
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


def one_address(deployment: Deployment) -> list[Instance]:
    """The instances that share the first address, if possible one beside a database or proxy."""
    hosts = {
        host
        for config in deployment.configs
        if config.program.store or config.program.block in PROXIES
        for host in config.hosts
    }
    found: list[Instance] = []
    for instance in sorted(instances(deployment), key=lambda other: hosts.isdisjoint(other.hosts)):
        is_new = all(instance.root is not old.root or instance.hosts != old.hosts for old in found)
        if is_new and all(map(instance.shares, found)):
            found.append(instance)
    return found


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


def _higher_prio_send_advert(draft: Draft, sharing: list[Instance]) -> dict[str, Sourced]:
    """Return the option if it is on for every host that may have to yield the address.

    It defaults to the global setting, and strict mode clears it (``vrrp_complete_instance``).
    """
    ranked = sorted(sharing, key=lambda instance: instance.priority)
    lines = []
    for instance in ranked[:-1] or ranked:
        line = _setting(instance, "higher_prio_send_advert", "vrrp_higher_prio_send_advert")
        strict = _setting(instance, "strict_mode", "vrrp_strict")
        if line is None or not _is_enabled(line) or (strict and _is_enabled(strict)):
            return {}
        lines.append(line)
    return {"higher-prio-send-advert": Sourced("yes", draft.origin(*lines))}


def _setting(instance: Instance, name: str, global_name: str) -> Directive | None:
    return instance.line.last(name) or instance.root.at("global_defs", global_name)


def _is_enabled(line: Directive) -> bool:
    return line.words[1:2] not in (("no",), ("false",), ("off",))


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


def _subject_of(draft: Draft, command: Directive, fronted: str) -> str:
    """The subject of a script: what the address leads to, unless it names only the database."""
    text = " ".join(command.words[1:]).lower()
    if fronted != "proxy" or "proxy" in text or not _DATABASES.search(text):
        return fronted
    hosts = {*draft.groups["keepalived", "address"].hosts}
    beside = (store for store in draft.stores if hosts <= {*draft.servers_of(store)})
    if store := next(beside, ""):
        return store
    reason = f"{draft.place(command)} names only a database on other hosts"
    draft.guesses.append(f"that keepalived checks HAProxy ({reason})")
    return fronted


def _track_scripts(draft: Draft, instance: Instance, fronted: str) -> Iterator[tuple[str, Any]]:
    """The tracked scripts and processes of an instance, as blocks of a design."""
    tracked = {
        line.words[0]: line for kind in TRACKED.values() for line in instance.line.inside_of(kind)
    }
    for script in (line for kind in TRACKED for line in instance.root.each(kind)):
        if script.value not in tracked:
            continue
        command = script.last("script") or script.last("process")
        of = _subject_of(draft, command, fronted) if command else fronted
        found = draft.options(SCRIPT, script.inside)
        if script.words[0] == "vrrp_track_process":
            # keepalived hears from the kernel at once; a script must ask.
            found.setdefault("interval", Sourced("100ms", ASSUMED))
        asks = {}
        if of != "proxy" and command is not None:
            path, text = read_local_script(command)
            file = PurePath(path).name
            leads = _ASKS_ROLE.search(text) if file else _LEADER.search(" ".join(command.words[1:]))
            asks = {"asks": Sourced("role:master" if leads else "answers", file or ASSUMED)}
        origin = draft.origin(command) if command is not None else ASSUMED
        yield as_name(script.value), {"of": Sourced(of, origin), **asks, **found}


def _before(deployment: Deployment, store: str) -> Iterator[Iterable[Server]]:
    """The MySQL servers behind the address: keepalived's hosts, as ``my.cnf`` names none."""
    if store == "mysql" and _fronted(deployment) == "store":
        yield (place for place in hosts_of(one_address(deployment)) if place.called.addresses)


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """The files that a design implies, one for each host: rules compare them."""
    if store:
        return
    for name, spec in of.design.keepalived.items():
        path = ("keepalived", name)
        scripts = []
        for script, script_spec in spec.track_script.items():
            at = [*path, "track_script", script]
            scripts.append(
                of.line(at, "vrrp_script", script, inside=of.options(script_spec, at, SCRIPT))
            )
        common = [
            of.line(path, "virtual_router_id", "51"),
            of.line(path, "virtual_ipaddress", inside=[of.line(path, name)]),
            of.line(path, "track_script", inside=[of.line(path, key) for key in spec.track_script]),
        ]
        if spec.nopreempt:
            common.append(of.line([*path, "nopreempt"], "nopreempt"))
        for priority in spec.priority.values():
            lines = [*common, of.line([*path, "priority"], "priority", priority)]
            instance = of.line(path, "vrrp_instance", name, inside=lines)
            yield of.config(KEEPALIVED_FILES, path, [*scripts, instance])


def _edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """Edits of the named script, or of the instances that share the address."""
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
