"""Read each monitored master and its Sentinels from one or more ``sentinel.conf`` files.

A Sentinel records its peers but not its own address. That address appears in the peers' files, next
to the Sentinel's ID.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.differences import ServerSettings, Setting
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import read_lines
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram, VersionMarkers
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.redis.forgetful_servers import draft_start_role
from sengu.experiments.config_files.programs.redis.reader import (
    REDIS_FILES,
    address_from_words,
    build_block,
    collect_servers,
    drop_included,
    is_promotable,
    locate_servers,
    report_left_out,
    single_master_configs,
)
from sengu.experiments.config_files.programs.redis.start_command import (
    command_line_options,
    master_line,
)
from sengu.experiments.config_files.programs.sentinel.announcements import (
    list_unbound_announcements,
)
from sengu.experiments.config_files.programs.sentinel.blockers import (
    FailoverBlocker,
    find_blockers,
    harmless_access_lines,
    shared_ids,
    unresolved_masters,
)
from sengu.experiments.config_files.programs.sentinel.container_settings import (
    read_cli_settings,
    read_container_settings,
)
from sengu.experiments.config_files.programs.sentinel.discovery import find_strays
from sengu.experiments.config_files.programs.sentinel.instructions import TUNED, iter_edits
from sengu.experiments.config_files.programs.sentinel.monitored_address import (
    find_monitored_replica,
    find_vanishing_name,
)
from sengu.experiments.config_files.programs.sentinel.peers import SentinelRoster
from sengu.experiments.config_files.programs.sentinel.stale_entries import (
    STALE_ENTRIES,
    StaleEntries,
    find_stale_entries,
    read_stated_entries,
)
from sengu.models.base.spec.sourced import ASSUMED, MAX_HOSTS, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

MASTER: Final = Options(
    "sentinel.SentinelSpec",
    synonyms={"master": "primary"},
    exclude=("quorum", "started_apart", "started_ago", "stale_entries"),
)

SHARED_MASTERS: Final = "shared-masters"
"""Stands for several ``sentinel monitor`` lines in the files of a design, which have one master."""


@dataclass
class MonitoredMaster:
    """A monitored master, with its settings from all Sentinel files.

    Attributes:
        name: its name in the design.
        monitor: the ``sentinel monitor`` line, with its address and the quorum.
        lines: all directives about it, the newest last.
        files: the files of its Sentinels.
    """

    name: str
    monitor: Directive
    lines: list[Directive] = field(default_factory=list)
    files: list[Config] = field(default_factory=list)

    def find_all(self, *words: str) -> list[Directive]:
        """Return the directives with one of these names."""
        return [line for line in self.lines if line.words[1] in words]

    @property
    def replicas(self) -> list[Directive]:
        """The lines of the replicas that a Sentinel has discovered."""
        return self.find_all("known-replica", "known-slave")

    @property
    def servers(self) -> Iterator[list[Server]]:
        """The master, then its replicas."""
        host, port = self.monitor.words[3:5]
        yield [Server(host_aliases((host,)), [self.monitor], port, first=True)]

        replicas = []
        for line in self.replicas:
            aliases = host_aliases(line.words[3:4])
            port = "".join(line.words[4:5])
            replicas.append(Server(aliases, [line], port, first=False))
        yield replicas

    @property
    def quorum(self) -> int | None:
        """The quorum, or None if it is not a plausible number."""
        return _read_quorum(self.monitor.words[5])


def _read_quorum(word: str) -> int | None:
    return int(word) if word.isdecimal() and len(word) < 4 else None


def monitored_masters(inventory: Inventory) -> list[MonitoredMaster]:
    """Return the monitored masters. The latest epoch wins, unless its Sentinel is a stray."""
    strays = {id(stray.view.monitor): stray for stray in find_strays(inventory.deployment)}
    masters: dict[str, MonitoredMaster] = {}
    for config in sorted(inventory.deployment.of(SENTINEL_FILES), key=_recency):
        lines_by_master: dict[str, list[Directive]] = {}
        for line in config.root.each("sentinel"):
            word = "".join(line.words[2:3])
            lines_by_master.setdefault(word, []).append(line)

        for monitor in map(_insert_default_port, config.root.each("sentinel", "monitor")):
            if len(monitor.words) < 6:
                message = "sentinel monitor needs a name, an address, a port and a quorum"
                inventory.errors.append(monitor.mark.error(message))
                continue

            stray = strays.get(id(monitor))
            if stray and stray.is_independent:
                continue

            word = monitor.words[2]
            name = "redis" if is_placeholder(word) else as_name(word)
            monitored = masters.setdefault(name, MonitoredMaster(name, monitor))
            if stray is None:
                monitored.monitor = monitor
            monitored.lines += lines_by_master[word]
            monitored.files.append(config)
            if len(masters) > MAX_HOSTS:
                raise monitor.mark.error(f"more than {MAX_HOSTS} masters are too many for a design")

    if not masters:
        return list(_assumed_master(inventory))
    return list(masters.values())


def _insert_default_port(monitor: Directive) -> Directive:
    """Insert the default port if one placeholder covers both the address and the port."""
    words = monitor.words
    if len(words) == 5 and is_placeholder(words[3]):
        return replace(monitor, words=(*words[:4], "6379", words[4]))
    return monitor


def _assumed_master(inventory: Inventory) -> Iterator[MonitoredMaster]:
    """Yield an assumed master for Sentinels that are configured by a script or a command."""
    files = inventory.deployment.of(SENTINEL_FILES)
    if files:
        root = files[0].root
        words = ("sentinel", "monitor", "", "", "6379", "")
        yield MonitoredMaster("redis", Directive(words, root.mark), files=files)


def _recency(config: Config) -> tuple[int, int]:
    """Return the latest configuration epoch of a Sentinel, and its number of known peers."""
    lines = config.root.each("sentinel", "config-epoch")
    epochs = [int(line.value) for line in lines if line.value.isdecimal()]
    peers = list(config.root.each("sentinel", "known-sentinel"))
    return max(epochs, default=0), len(peers)


def _locate(inventory: Inventory) -> None:
    """Add a group for each monitored master, or a single group if there are no Sentinels."""
    masters = monitored_masters(inventory)
    files = inventory.deployment.of(REDIS_FILES)
    configs = single_master_configs(inventory, files, has_sentinels=bool(masters))

    if not masters and (configs or inventory.assumes("redis")):
        configs = _leave_out_other_groups(inventory, configs)
        servers = collect_servers(inventory, configs, (), is_only_master=True)
        locate_servers(inventory, "redis", servers)

    is_only_master = len(masters) == 1
    for monitored in masters:
        own_files = configs if is_only_master else _server_files(inventory, monitored)
        listed = list(monitored.servers)
        servers = collect_servers(inventory, own_files, listed, is_only_master=is_only_master)
        group = locate_servers(inventory, monitored.name, servers)
        _locate_sentinels(inventory, monitored, group.hosts)
        _report_assumed_replicas(inventory, group)


def _leave_out_other_groups(inventory: Inventory, configs: list[Config]) -> list[Config]:
    """Drop and report each further master that has a file and replicas of its own."""
    groups = inventory.deployment.redis_membership.unmonitored_groups
    complete = [group for group in groups if not all(master_line(file.root) for file in group)]
    others = [*group for group in complete[1:]]

    for file in others:
        report_left_out(inventory, file, file.root, "another replication group")
        inventory.unrelated.append(file.root)
    if others:
        inventory.leave_out_store("another Redis group", others)
        place = inventory.place(others[0].root)
        inventory.guesses.append(f"that the Redis group at {place} is not the one to simulate")
    return [config for config in configs if config not in others]


def _report_assumed_replicas(inventory: Inventory, group: Group) -> None:
    """Report the drafted replicas that are not shown to follow the master."""
    deployment = inventory.deployment
    files = [file for file in deployment.of(REDIS_FILES) if not file.pod_set]
    unproven = [file.root for file in files if deployment.redis_membership.find_doubt(file)]
    hosts = [member.host for member in group.members[1:] if member.settings in unproven]
    if hosts:
        inventory.guesses.append(f"that Redis on {', '.join(hosts)} replicates the master")


def _locate_sentinels(inventory: Inventory, monitored: MonitoredMaster, servers: list[str]) -> None:
    """Add the Sentinels of a master.

    The number of Sentinels is certain with Compose, Ansible, a chart or ``--place``, or if there
    are several and each has its own address. Otherwise, if the files show fewer Sentinels than the
    quorum, more are assumed until the quorum is a bare majority. The lint rules check only the
    known Sentinels.
    """
    placed = inventory.placed_hosts("sentinel")
    files = inventory.deployment.of(SENTINEL_FILES)
    machines = placed or _build_roster(inventory, monitored).machines
    quorum = monitored.quorum or 2

    is_declared = bool(placed) or any(file.instance or file.pod_set for file in files)
    is_template = is_placeholder(monitored.monitor.words[3])
    has_peers = len(machines) > 1 and not is_template
    has_run = has_peers or bool(monitored.replicas) or any(map(_has_run, monitored.files))
    is_counted = is_declared or (has_peers and all(machines))

    missing = 0
    if len(machines) < quorum and not is_counted:
        missing = 2 * quorum - 1 - len(machines)
    if missing and has_run:
        inventory.decisive.append(
            f"{missing} more Sentinels than the {len(machines)} in the files (without them, the "
            f"quorum of {quorum} cannot be reached)"
        )

    peers = monitored.find_all("known-sentinel")
    evidence = inventory.origin(*peers[:1]) or inventory.label(monitored.files[0].name)
    hosts = _assign_hosts(inventory, machines + [""] * missing, servers, evidence)
    _report_guesses(inventory, monitored, machines)

    voters = hosts[: len(machines)]
    members = [Member(host, evidence) for host in voters]
    members += [Member(host, ASSUMED) for host in hosts[len(machines) :]]

    if peers and not missing:
        origin = inventory.origin(*peers)
    elif is_declared and all(machines):
        origin = evidence
    else:
        origin = ASSUMED

    group = Group(
        "sentinel",
        members,
        name=monitored.name,
        line=monitored.monitor if is_declared or has_run else None,
        voters=voters,
        title=f"Sentinels of {monitored.monitor.words[2]}",
        origin=origin,
    )
    inventory.add(group)


def _assign_hosts(
    inventory: Inventory, machines: Sequence[str], servers: list[str], evidence: str
) -> list[str]:
    """Return the host of each Sentinel. ``machines`` is empty where the host is unknown."""
    named = [inventory.host(machine, evidence) for machine in machines if machine]

    # Assume that a Sentinel without an address runs on a Redis host, unless no known one does.
    run_apart = bool(named) and set(named).isdisjoint(servers)
    shared_hosts = [] if run_apart else servers
    free_hosts = (host for host in shared_hosts if host not in named)
    slots = [machine or next(free_hosts, "") for machine in machines]

    first_number = len(named) + 1 if shared_hosts else 1
    assumed_hosts = iter(inventory.further("sentinel", named, slots.count(""), first_number))
    return [inventory.host(host or next(assumed_hosts)) for host in slots]


def _report_guesses(
    inventory: Inventory, monitored: MonitoredMaster, machines: Sequence[str]
) -> None:
    """Report Sentinels on unknown hosts, and a majority that depends on some without a file."""
    if "" in machines:
        inventory.guesses.append("which hosts the Sentinels run on")

    present = sum(_has_run(config) for config in monitored.files)
    majority = len(machines) // 2 + 1
    if 1 < present < majority:
        inventory.decisive.append(
            f"that all {len(machines)} known Sentinels still run ({len(machines) - present} have "
            "no file here; if they are gone, there is no failover until SENTINEL RESET)"
        )


def _add(draft: Draft) -> None:
    """Add each master with its Sentinels, or with an operator if they cannot fail it over."""
    masters = {monitored.name: monitored for monitored in monitored_masters(draft)}
    for config in (*draft.deployment.of(SENTINEL_FILES), *draft.deployment.of(REDIS_FILES)):
        draft.origin(*harmless_access_lines(draft.deployment, config))

    if masters:
        for line in list_unbound_announcements(draft.deployment):
            draft.omitted.append(f"{draft.place(line)}: the announced address, which bind lacks")

    used_hosts: set[str] = set()
    for group in draft.groups_of("redis"):
        monitored = masters.get(group.name)
        if monitored and used_hosts.intersection(group.hosts):  # the model has one Redis per host
            draft.origin(*monitored.lines)
            draft.other_stores[f"the Redis group {monitored.name}"].update(group.hosts)
            continue

        used_hosts.update(group.hosts)
        draft.blocks.setdefault("redis", {})[group.name] = build_block(draft, group)
        if monitored and _add_sentinels(draft, monitored):
            draft.blocks["redis"][group.name] |= draft_start_role(draft, group)
            draft.stores[group.name] = {"resolver": "sentinel"}
        else:
            draft.stores[group.name] = {"resolver": "hosts"}
            draft.add_operator(group.name, "enough working Sentinels" if monitored else "sentinel")


def _add_sentinels(draft: Draft, monitored: MonitoredMaster) -> bool:
    """Add the Sentinels of a master, and return whether they are in the design."""
    key = "sentinel", monitored.name
    draft.start_failures.leave_out_members(draft.groups[key], monitored.files)
    group = draft.groups[key]

    sentinels = [*_list_settings(draft, monitored)]
    draft.origin(monitored.monitor)
    quorum = _choose_quorum(draft, sentinels)
    if quorum is None:
        quorum = _assume_quorum(draft, monitored.monitor, len(group.hosts))
    options = draft.merge_options(MASTER, sentinels)

    if quorum.value > len(group.hosts):
        reason = f"quorum {quorum.value} is above the number of Sentinels, {quorum.origin}"
        if len(group.hosts) < 2:  # a single Compose service is often started with --scale
            draft.uncertain.append(f"that an operator promotes a replica ({reason})")
            return False
        draft.guesses.append(f"that there are no other Sentinels ({reason})")

    if _is_blocked(draft, monitored):
        return False
    _report_monitored_address(draft, monitored)

    blocks = draft.blocks.setdefault("sentinel", {})
    # The model has a separate process, with a unique name, for each master of a Sentinel.
    existing = sum(len(block["processes"].value) for block in blocks.values())
    processes = {f"s{number}": host for number, host in enumerate(group.hosts, existing + 1)}
    blocks[monitored.name] = {
        **draft.version_option("redis"),
        "quorum": quorum,
        **options,
        "processes": Sourced(processes, group.origin),
        **_draft_stale_entries(draft, monitored),
        **draft.supervision_options("redis-sentinel"),
    }
    return True


def _assume_quorum(draft: Draft, monitor: Directive, sentinel_count: int) -> Sourced:
    """Return the quorum for files that have no number, and report any placeholder."""
    origin = ASSUMED
    if monitor.value:
        origin += f", placeholder in {draft.place(monitor)}"
        draft.report_placeholder(monitor, "quorum")
    return Sourced(min(2, sentinel_count), origin)


def _report_monitored_address(draft: Draft, monitored: MonitoredMaster) -> None:
    """Report what the model assumes of the monitored address: it resolves, and is a master's."""
    if line := find_monitored_replica(draft.deployment, monitored.monitor):
        host = monitored.monitor.words[3]
        guess = f"that {host} is the master, despite {draft.place(line)}"
        draft.ledger.assume_fixed("sentinel-monitors-replica", or_guess=guess)

    lookups = [find_vanishing_name(draft, file) for file in monitored.files]
    names = [name for name in lookups if name]
    is_error = any(name.failing_release for name in names)
    if names and not is_error:
        place = draft.place(names[0].line)
        draft.omitted.append(f"{place}: Sentinel's lookups of host names")
        draft.decisive.append(
            f"that looking up a dead server's name takes well under 1 s ({place})"
        )


def _list_settings(draft: Draft, monitored: MonitoredMaster) -> Iterator[ServerSettings]:
    """Yield each Sentinel's lines about a master, without the word ``sentinel``."""
    about_master = {*monitored.lines}
    declared = [config for config in monitored.files if config.hosts]
    for config in declared or drop_included(monitored.files):
        lines = [line for line in config.root.inside if line in about_master]
        options = [replace(line, words=line.words[1:]) for line in lines]
        yield draft.server_settings(config, options)


def _choose_quorum(draft: Draft, sentinels: Sequence[ServerSettings]) -> Sourced | None:
    """Return the commonest quorum; None if no file has a number."""
    settings = []
    for sentinel in sentinels:
        monitors = [line for line in sentinel.lines if line.words[0] == "monitor"]
        for line in monitors:
            quorum = _read_quorum(line.words[:5][-1])
            if quorum:
                drafted = Sourced(quorum, draft.origin(line))
                settings.append(Setting(sentinel, quorum, str(quorum), line, drafted))

    if not settings:
        return None
    return draft.choose("quorum", settings, package="sentinel").drafted


def _is_blocked(draft: Draft, monitored: MonitoredMaster) -> bool:
    """Return whether a setting prevents all failovers. The ledger reports the other cases."""
    failures = draft.start_failures
    running = [config for config in monitored.files if not failures.in_file(config)]
    if not running:
        findings = [*failures.in_file(config) for config in monitored.files]
        failures.leave_out_manager("Sentinel", findings)
        return True

    servers = draft.deployment.of(REDIS_FILES)
    blockers = find_blockers(draft.deployment, servers, running)
    if not blockers:
        _report_host_name(draft, monitored)
        return False

    draft.origin(*(blocker.line for blocker in blockers))
    reason = f"{blockers[0].values}, {draft.place(blockers[0].line)}"
    if all(_entrypoint_may_fix(blocker) for blocker in blockers):
        return False

    affected = [blocker.config for blocker in blockers]
    blocks_all_sentinels = all(file in affected for file in running)
    blocks_all_servers = bool(servers) and all(file in affected for file in servers)
    if not (blocks_all_sentinels or blocks_all_servers):
        return False

    draft.guesses.append(f"that an operator promotes a replica ({reason})")
    marks = {blocker.line.mark for blocker in blockers}
    errors = draft.ledger.findings
    draft.ledger.mark_simulated(error for error in errors if error.breach.mark in marks)
    return True


def _entrypoint_may_fix(blocker: FailoverBlocker) -> bool:
    """Return whether a blocker is a host name, which a container's entrypoint may replace."""
    return blocker.config.instance is not None and blocker.line.words[1:2] == ("monitor",)


def _report_host_name(draft: Draft, monitored: MonitoredMaster) -> None:
    """Report a master that is given as a host name, if the version of Redis is unknown."""
    if draft.deployment.older("redis", "6.2") is not None:
        return

    blocker = next(unresolved_masters(monitored.files), None)
    if blocker:
        draft.doubts.append(
            f"{draft.place(blocker.line)} gives the master as a host name. From Redis 6.2 "
            "on, Sentinel needs 'sentinel resolve-hostnames yes' to start"
        )


def _has_run(config: Config) -> bool:
    """Return whether a Sentinel has saved its state, which it does at its first start."""
    return config.root.last("sentinel", "myid") is not None or _recency(config) > (0, 0)


def list_stale_entries(inventory: Inventory, monitored: MonitoredMaster) -> dict[str, StaleEntries]:
    """Return the entries of dead Sentinels, by the host of the Sentinel that counts them."""
    if inventory.deployment.is_design:
        return read_stated_entries(monitored.files[0])

    group = inventory.groups["sentinel", monitored.name]
    return find_stale_entries(inventory, _build_roster(inventory, monitored), group.voters)


def _draft_stale_entries(draft: Draft, monitored: MonitoredMaster) -> dict[str, Sourced]:
    """Return the option ``stale-entries``, if there are any, and report those that are guessed."""
    stale = list_stale_entries(draft, monitored)
    if not stale:
        return {}

    origin = draft.origin(*(line for entries in stale.values() for line in entries.lines))
    if guessed := [host for host, entries in stale.items() if entries.is_guess]:
        hosts = ", ".join(guessed)
        draft.uncertain.append(f"that Sentinel on {hosts} also counts dead Sentinels ({origin})")

    numbers = {host: entries.number for host, entries in stale.items()}
    return {STALE_ENTRIES: Sourced(numbers, origin)}


def _build_roster(inventory: Inventory, monitored: MonitoredMaster) -> SentinelRoster:
    """Return the Sentinels in the files."""
    # Containers are counted by their declaration, as they may all read one file.
    containers = [
        config
        for config in inventory.deployment.of(SENTINEL_FILES)
        if config.hosts and (config.instance or not config.root.inside)
        if config in monitored.files or not config.root.last("sentinel", "monitor")
    ]
    copies = [blocker.config for blocker in shared_ids(inventory.deployment, monitored.files)]

    roster = SentinelRoster(inventory)
    for config in containers or monitored.files:
        myid = None if config in copies else config.root.last("sentinel", "myid")
        roster.add_file(config, myid.value if myid else "")

    peers = {*monitored.find_all("known-sentinel")}
    roster.add_dead_ids(peers)
    for config in monitored.files:
        roster.add_peers(config, (line for line in config.root.inside if line in peers))
    return roster


def _server_files(inventory: Inventory, monitored: MonitoredMaster) -> list[Config]:
    """Return the files of the servers that certainly belong to one of several masters."""
    return inventory.deployment.redis_membership.monitored[monitored.monitor.words[2]].certain


_SERVERS: Final = (("monitor",), ("known-replica",), ("known-slave",))
"""The ``sentinel`` statements that name a Redis server."""


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel"):
            if line.words[1:2] in _SERVERS:
                yield from address_from_words(line.words[3:5])


def _iter_groups(deployment: Deployment) -> Iterator[dict[str, Address]]:
    """Yield the promotable servers of each master in each file."""
    for config in deployment.of(SENTINEL_FILES):
        groups: dict[str, dict[str, Address]] = {}
        for line in config.root.each("sentinel"):
            if line.words[1:2] in _SERVERS and len(line.words) > 4:
                address = ":".join(line.words[3:5])
                files = deployment.redis_membership.list_files_at(address_of(address))
                if line.words[1] == "monitor" or all(map(is_promotable, files)):
                    groups.setdefault(line.words[2], {})[address] = address_of(address)
        yield from groups.values()


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file of one Sentinel, which lists its peers."""
    if store not in writer.design.sentinel:
        return

    redis = writer.design.redis[store]
    spec = writer.design.sentinel[store]
    path = ("sentinel", store)
    first_host, *peer_hosts = spec.processes.values()

    monitor = ("monitor", store, redis.master, "6379", spec.quorum)
    down_after = ("down-after-milliseconds", store, spec.down_after_milliseconds // 10**6)
    lines = [
        writer.line([*path, "quorum"], "sentinel", *monitor),
        writer.line([*path, "down-after-milliseconds"], "sentinel", *down_after),
        writer.line(path, "sentinel", "myid", "1"),
        writer.line(path, "sentinel", "announce-ip", first_host),
        # A design assumes that its processes can reach each other.
        writer.line(path, "sentinel", "resolve-hostnames", "yes"),
        writer.line(path, "protected-mode", "no"),
    ]

    for myid, host in enumerate(peer_hosts, 2):  # the id distinguishes two on one host
        lines.append(writer.line(path, "sentinel", "known-sentinel", store, host, "26379", myid))
    for host in redis.replicas:
        replica = ("known-replica", store, host, "6379")
        lines.append(writer.line(["redis", store, "replicas"], "sentinel", *replica))

    for host, number in spec.stale_entries.items():
        if number and host in spec.processes.values():
            lines.append(writer.line([*path, STALE_ENTRIES, host], STALE_ENTRIES, host, number))

    lines += _write_shared_masters(writer, store)
    yield writer.config(SENTINEL_FILES, path, lines)
    yield writer.unit("redis-sentinel", spec, path)


def _write_shared_masters(writer: DesignFileBuilder, store: str) -> Iterator[Directive]:
    """Yield the masters that have Sentinels on the same hosts, in the file of the first one."""
    groups = writer.design.sentinel
    hosts = set(groups[store].processes.values())
    sharing = [name for name, spec in groups.items() if len(hosts & {*spec.processes.values()}) > 1]
    if len(sharing) > 1 and sharing[0] == store:
        yield writer.line(("sentinel", store), SHARED_MASTERS, *sharing)


SENTINEL_FILES: Final = ConfiguredProgram(
    "Redis Sentinel",
    read_lines,
    re.compile(r"^[ \t]*(sentinel[ \t]+[\w-]+)", re.MULTILINE | re.IGNORECASE),
    ("include",),
    images="sentinel|redis|valkey",
    in_container=read_container_settings,
    in_script=read_cli_settings,
    started_as=("redis-sentinel", "valkey-sentinel"),
    log=r"\d+:X \d|sentinel\[| [+-](?:sdown|odown|switch-master) ",
    known_options=KnownOptions("programs/sentinel"),
    new_words=VersionMarkers("redis", "5.0.0", re.compile(r"known-replica|replica-.+")),
    versions=("redis", "valkey"),
    addresses=(("bind",),),
    announces=(("sentinel", "announce-ip"),),
    block="sentinel",
    locate=_locate,
    add=_add,
    store="redis",
    listens=_listen_addresses,
    groups=_iter_groups,
    tuned=TUNED,
    edit_option=iter_edits,
    written=_to_configs,
    from_command=lambda container: command_line_options(container, sentinel=True),
)
