"""Read ``keepalived.conf``, and add its virtual IP to the draft design.

``instance.py`` reads one ``vrrp_instance``, and ``hosts.py`` finds the hosts.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.differences import ServerSettings, Setting
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import (
    Edit,
    insert_line_before,
    manual_edit,
    replace_value,
)
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.local_scripts import read_local_script
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram, line_pattern
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.keepalived.braces import read_braces
from sengu.experiments.config_files.programs.keepalived.hosts import PROXIES, find_hosts, locate
from sengu.experiments.config_files.programs.keepalived.instance import (
    TRACKED,
    TRACKS,
    VrrpBlock,
)
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

__all__ = [
    "INSTANCE",
    "KEEPALIVED_FILES",
    "SCRIPT",
    "TRACKED",
    "TRACKS",
    "find_hosts",
    "instances",
    "instances_of_first_address",
    "list_scripts",
]

INSTANCE: Final = Options("keepalived.VrrpInstanceSpec", separator="_", exclude=("nopreempt",))
SCRIPT: Final = Options("keepalived.TrackScriptSpec", separator="_", exclude=("of", "asks"))
_DATABASES: Final = re.compile("postgres|patroni|pg_isready|mysql|mariadb|redis")
_LEADER: Final = re.compile("primary|master|leader|read-write", re.IGNORECASE)
"""Words in the name or arguments of a script that passes only on the primary."""

_REQUEST: Final = re.compile(r"\b(?:curl|wget|socat)\b")
"""The commands that wait for an answer, unlike ``pgrep`` and ``nc -z``."""

_ROLE_QUERY: Final = re.compile(
    r"/(?:primary|master|leader|read-write)\b|pg_is_in_recovery|read_only|\brole\b", re.IGNORECASE
)
"""Role queries in a script: Patroni's API, ``pg_is_in_recovery``, ``read_only``, INFO."""


def instances(deployment: Deployment) -> list[VrrpBlock]:
    """Return the instances in all files; each host has its own file."""
    return [
        VrrpBlock(line, config.root, config.hosts)
        for config in deployment.of(KEEPALIVED_FILES)
        for line in config.root.each("vrrp_instance")
    ]


def list_scripts(root: Directive) -> list[Directive]:
    """Return the ``vrrp_script`` and ``vrrp_track_process`` blocks of a file."""
    return [*root.each(kind) for kind in TRACKED]


def _vip_target(deployment: Deployment) -> str:
    """Return the target of the virtual IP: a tracked proxy, any proxy, or else ``store``."""
    script_lines = []
    for instance in instances_of_first_address(deployment):
        for script in list_scripts(instance.root):
            script_lines += [line.words for line in script.everywhere()]

    script_text = str(script_lines).lower()
    for proxy in PROXIES:
        if proxy.removeprefix("mysql-") in script_text:
            return proxy

    blocks = {config.program.block for config in deployment.configs}
    return next((proxy for proxy in PROXIES if proxy in blocks), "store")


def _locate(inventory: Inventory) -> None:
    deployment = inventory.deployment
    if sharing := instances_of_first_address(deployment):
        locate(inventory, deployment.of(KEEPALIVED_FILES), sharing, _vip_target(deployment))


def _add(draft: Draft) -> None:
    """Add the virtual IP of the proxies, or of the servers of the only data store."""
    sharing = instances_of_first_address(draft.deployment)
    hosts = [*group.hosts for group in draft.groups_of("keepalived")]
    has_enough_hosts = len(hosts) >= max(2, len(sharing))

    target = _vip_target(draft.deployment)
    is_for_proxy = target == "haproxy" and "haproxy" in draft.blocks
    is_for_store = target == "store" and len(draft.stores) == 1
    store = next(iter(draft.stores)) if is_for_store else ""
    if not has_enough_hosts or not (is_for_proxy or store) or draft.has_co_primaries:
        return

    if store:
        draft.stores[store] = {"resolver": "keepalived"}

    peers = _read_peers(draft, sharing, hosts)
    block: dict[str, Any] = {
        "priority": _priorities(draft, sharing, hosts),
        **draft.merge_options(INSTANCE, [peer for _, peer in peers]),
        **_nopreempt_option(draft, sharing),
    }
    draft.origin(*sharing[0].line.each("higher_prio_send_advert"))  # marks the line as used
    block |= _higher_prio_advert_option(draft, sharing)

    scripts = dict(_track_scripts(draft, peers, "proxy" if is_for_proxy else store))
    if scripts:
        block["track-script"] = scripts

    queries = {script["asks"].value for script in scripts.values() if "asks" in script}
    if is_for_store and "operator" in draft.blocks and "role:master" not in queries:
        draft.doubts.append(
            "keepalived moves the address to an unpromoted server. In the simulation, an operator "
            "promotes that server. If yours accepts writes immediately, real outages are shorter"
        )
    _report_other_addresses(draft, sharing)

    block |= draft.supervision_options("keepalived")
    draft.blocks["keepalived"] = {"address": block}


def _read_peers(
    draft: Draft, sharing: list[VrrpBlock], hosts: list[str]
) -> list[tuple[VrrpBlock, ServerSettings]]:
    """Return each instance with the settings that are compared between hosts."""
    files = {id(config.root): config for config in draft.deployment.of(KEEPALIVED_FILES)}

    peers = []
    for instance, host in zip(sharing, hosts, strict=False):
        config = files[id(instance.root)]
        settings = draft.server_settings(config, instance.line.each("advert_int"), host=host)
        peers.append((instance, settings))
    return peers


def _report_other_addresses(draft: Draft, sharing: list[VrrpBlock]) -> None:
    other_addresses: set[str] = set()
    for instance in instances(draft.deployment):
        other_addresses |= instance.addresses
    for instance in sharing:
        other_addresses -= instance.addresses

    if other_addresses:
        draft.doubts.append(
            "Only the first vrrp_instance is simulated. Users of "
            f"{', '.join(sorted(other_addresses))} see similar outages when the host that holds "
            "the address fails"
        )


def instances_of_first_address(deployment: Deployment) -> list[VrrpBlock]:
    """Return the instances that share the first virtual IP.

    An address on a database or proxy host takes precedence over other addresses.
    """
    preferred_hosts: set[str] = set()
    for config in deployment.configs:
        if config.program.store or config.program.block in PROXIES:
            preferred_hosts.update(config.hosts)

    candidates = instances(deployment)
    candidates.sort(key=lambda instance: preferred_hosts.isdisjoint(instance.hosts))

    sharing: list[VrrpBlock] = []
    for instance in candidates:
        if any(instance.root is other.root and instance.hosts == other.hosts for other in sharing):
            continue  # its host already has an instance
        if all(instance.shares_address(other) for other in sharing):
            sharing.append(instance)
    return sharing


def _find_lines(sharing: list[VrrpBlock], name: str) -> list[Directive]:
    """Return the line that sets an option, from each instance that has one."""
    lines = [instance.line.last(name) for instance in sharing]
    return [line for line in lines if line is not None]


def _priorities(draft: Draft, sharing: list[VrrpBlock], hosts: list[str]) -> Sourced:
    """Return the priority of each host; a host without a file gets the lowest.

    A design allows at most 254, so a priority of 255 pushes the next ones down.
    """
    adjusted: dict[int, int] = {}
    ceiling = 254
    for priority in sorted({instance.priority for instance in sharing}, reverse=True):
        adjusted[priority] = min(priority, ceiling)
        ceiling = adjusted[priority] - 1
    priorities = [adjusted[instance.priority] for instance in sharing]

    lines = _find_lines(sharing, "priority")
    origin = draft.origin(*lines) if lines else ASSUMED

    hosts_without_file = hosts[len(sharing) :]
    for host in hosts_without_file:
        priorities.append(max(1, min(priorities) - 1))
        origin += f"; {ASSUMED} for {host}"
    return Sourced(dict(zip(hosts, priorities, strict=True)), origin)


def _higher_prio_advert_option(draft: Draft, sharing: list[VrrpBlock]) -> dict[str, Sourced]:
    """Return ``higher_prio_send_advert`` if it is on for every host that may have to yield.

    It defaults to the global setting, and strict mode clears it (``vrrp_complete_instance``).
    """
    ranked = sorted(sharing, key=lambda instance: instance.priority)
    may_yield = ranked[:-1] if len(ranked) > 1 else ranked

    lines = []
    for instance in may_yield:
        line = _find_setting(instance, "higher_prio_send_advert", "vrrp_higher_prio_send_advert")
        strict = _find_setting(instance, "strict_mode", "vrrp_strict")
        is_strict = strict is not None and _is_enabled(strict)
        if line is None or not _is_enabled(line) or is_strict:
            return {}
        lines.append(line)

    return {"higher-prio-send-advert": Sourced("yes", draft.origin(*lines))}


def _find_setting(instance: VrrpBlock, name: str, global_name: str) -> Directive | None:
    return instance.line.last(name) or instance.root.at("global_defs", global_name)


def _is_enabled(line: Directive) -> bool:
    is_bare_keyword = len(line.words) < 2
    return is_bare_keyword or line.words[1] not in ("no", "false", "off")


def _nopreempt_option(draft: Draft, sharing: list[VrrpBlock]) -> dict[str, Sourced]:
    """Return ``nopreempt`` if it takes effect on the host with the highest priority."""
    lines = _find_lines(sharing, "nopreempt")
    if not lines:
        return {}

    origin = draft.origin(*lines)
    highest = max(sharing, key=lambda instance: instance.priority)
    if highest.has_nopreempt:
        return {"nopreempt": Sourced("yes", origin)}

    reason = "nopreempt (it has no effect: the highest-priority host takes the address back)"
    draft.left_out.setdefault(lines[0].mark.source, []).append(reason)
    return {}


def _checked_program(draft: Draft, command: Directive, target: str) -> str:
    """Return what a script checks: the service behind the virtual IP, or a database it names."""
    text = " ".join(command.words[1:]).lower()
    names_only_database = _DATABASES.search(text) and "proxy" not in text
    if target != "proxy" or not names_only_database:
        return target

    hosts = set(draft.groups["keepalived", "address"].hosts)
    for store in draft.stores:
        if hosts <= set(draft.servers_of(store)):
            return store

    reason = f"{draft.place(command)} names only a database on other hosts"
    draft.decisive.append(f"that keepalived checks HAProxy ({reason})")
    return target


def _list_tracked(instance: VrrpBlock) -> list[Directive]:
    """Return the scripts and processes that an instance tracks."""
    names = {line.words[0] for kind in TRACKED.values() for line in instance.line.inside_of(kind)}
    return [script for script in list_scripts(instance.root) if script.value in names]


def _track_scripts(
    draft: Draft, peers: Sequence[tuple[VrrpBlock, ServerSettings]], target: str
) -> Iterator[tuple[str, Any]]:
    """Yield the tracked scripts and processes, as blocks of a design."""
    # An incomplete file without scripts does not show that its host has none.
    tracked = [(peer, _list_tracked(instance)) for instance, peer in peers]
    conclusive = [(peer, lines) for peer, lines in tracked if lines or peer.is_complete]
    tracked = conclusive or tracked

    counts = []
    for peer, lines in tracked:
        first_line = lines[0] if lines else None
        counts.append(Setting(peer, len(lines), str(len(lines)), first_line))
    chosen = draft.choose(
        "track-script", counts, "the number of tracked scripts", package="keepalived"
    )
    _, scripts = tracked[counts.index(chosen)]

    for script in scripts:
        copies = []
        for peer, lines in tracked:
            is_only_script = len(lines) == 1 and len(scripts) == 1
            for copy in lines:
                if copy.value == script.value or is_only_script:
                    copies.append(peer._replace(lines=copy.inside))

        yield as_name(script.value), _build_script_block(draft, script, copies, target)


def _build_script_block(
    draft: Draft, script: Directive, copies: list[ServerSettings], target: str
) -> dict[str, Sourced]:
    """Return the block of one script; ``copies`` has its settings on each host."""
    command = script.last("script") or script.last("process")
    subject = _checked_program(draft, command, target) if command else target

    options = draft.merge_options(SCRIPT, copies)
    if script.words[0] == "vrrp_track_process":
        # keepalived gets process events at once; a fast script approximates that.
        options.setdefault("interval", Sourced("100ms", ASSUMED))

    if command is None:
        return {"of": Sourced(subject, ASSUMED), **options}
    asks = _asks_option(draft, command, subject)
    return {"of": Sourced(subject, draft.origin(command)), **asks, **options}


def _asks_option(draft: Draft, command: Directive, subject: str) -> dict[str, Sourced]:
    """Return what a script asks; empty if it only tests that the proxy is alive."""
    path, text = _read_script(draft, command)
    arguments = command.words[1:]

    if subject == "proxy":
        sends_request = _REQUEST.search(f"{arguments} {text}")
        return {"asks": Sourced("answers", draft.origin(command))} if sends_request else {}

    file = PurePath(path).name
    if file:
        checks_role = _ROLE_QUERY.search(text)
    else:
        checks_role = _LEADER.search(" ".join(arguments))
    question = "role:master" if checks_role else "answers"
    return {"asks": Sourced(question, file or ASSUMED)}


def _read_script(draft: Draft, command: Directive) -> tuple[str, str]:
    files = draft.deployment.of(KEEPALIVED_FILES)
    return read_local_script(command, [*file.scripts for file in files])


def _script_commands(root: Directive) -> Iterator[Directive]:
    for section in root.each("vrrp_script"):
        yield from section.each("script")


def _server_lists(deployment: Deployment, store: str) -> Iterator[Iterable[Server]]:
    """Yield keepalived's hosts as the MySQL servers, since ``my.cnf`` does not list servers."""
    if store == "mysql" and _vip_target(deployment) == "store":
        servers = find_hosts(instances_of_first_address(deployment))
        yield (server for server in servers if server.aliases.addresses)


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield a file for each host, because the lint rules compare the hosts' files."""
    if store:
        return

    for name, spec in writer.design.keepalived.items():
        path = ("keepalived", name)
        scripts = []
        for script, script_spec in spec.track_script.items():
            script_path = [*path, "track_script", script]
            options = writer.options(script_spec, script_path, SCRIPT)
            scripts.append(writer.line(script_path, "vrrp_script", script, inside=options))

        tracked = [writer.line(path, script) for script in spec.track_script]
        common = [
            writer.line(path, "virtual_router_id", "51"),
            writer.line(path, "virtual_ipaddress", inside=[writer.line(path, name)]),
            writer.line(path, "track_script", inside=tracked),
        ]
        if spec.nopreempt:
            common.append(writer.line([*path, "nopreempt"], "nopreempt"))

        for priority in spec.priority.values():
            lines = [*common, writer.line([*path, "priority"], "priority", priority)]
            instance = writer.line(path, "vrrp_instance", name, inside=lines)
            yield writer.config(KEEPALIVED_FILES, path, [*scripts, instance])


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield edits of the named script, or of the instances that share the address."""
    if "track-script" in path:
        files = (config.root for config in deployment.of(KEEPALIVED_FILES))
        scripts = (script for root in files for script in root.each("vrrp_script"))
        sections = [script for script in scripts if as_name(script.value) == path[-2]]
    else:
        sections = [instance.line for instance in instances_of_first_address(deployment)]

    wanted = f"{name} {value}"
    for section in sections:
        if line := section.last(name):
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif section.inside:
            first = section.inside[0].mark
            has_own_line = first.line > section.mark.line
            action = insert_line_before(wanted) if has_own_line else manual_edit
            yield Edit(first, action, wanted)


def _read_container(container: Container) -> Iterator[Directive]:
    """Yield osixia/keepalived's settings (``assets/keepalived.conf``, ``default.yaml``)."""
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
    line_pattern(
        "global_defs|vrrp_instance|vrrp_sync_group|vrrp_script|virtual_server|virtual_router_id"
        "|virtual_ipaddress|advert_int|nopreempt"
    ),
    ("include",),
    started_as=("keepalived",),
    log=r"Keepalived\w*(?:\[|:)|Entering (?:MASTER|BACKUP|FAULT) STATE",
    known_options=KnownOptions("programs/keepalived"),
    machines=lambda root: root.each("vrrp_instance"),
    addresses=(("unicast_src_ip",), ("mcast_src_ip",)),
    block="keepalived",
    images="keepalived",
    in_container=_read_container,
    locate=_locate,
    add=_add,
    before=_server_lists,
    written=_to_configs,
    tuned=("advert-int", "interval", "timeout", "fall", "rise", "weight"),
    scripts=_script_commands,
    edit_option=_iter_edits,
)
