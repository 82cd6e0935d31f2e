"""The Sentinels of each master, from the files of one or more of them.

A Sentinel writes down who the others are, and not where it runs itself: that stands in the files of
the others, beside its id.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.formats.lines import read_lines
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import calls, host_aliases, names_nobody
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram, VersionMarkers
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, MOST_HOSTS, Sourced, as_name
from sengu.models.redis.config import (
    ADDRESSES,
    REDIS_FILES,
    block_of,
    locate_servers,
    pair_of,
    replicated,
    roster,
    servers_in,
)
from sengu.models.sentinel.blockers import (
    find_blockers,
    harmless_access_lines,
    shared_ids,
    unresolved_masters,
)
from sengu.models.sentinel.deployed import in_container, in_script
from sengu.models.sentinel.tuning import TUNED, commands, edits

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import FilesOfDesign
    from sengu.models.assembly.configs.inventory import Inventory

MASTER: Final = Options("sentinel.SentinelSpec", but=("quorum", "started_apart", "started_ago"))


@dataclass
class Watch:
    """A master, as all its Sentinels together know it.

    Attributes:
        name: what the design calls it.
        monitor: the line that names it, with its address and the quorum.
        lines: all lines about it, the newest last.
        files: of its Sentinels.
    """

    name: str
    monitor: Directive
    lines: list[Directive] = field(default_factory=list)
    files: list[Config] = field(default_factory=list)

    def each(self, *words: str) -> list[Directive]:
        """The lines about it that begin so."""
        return [line for line in self.lines if line.words[1] in words]

    @property
    def replicas(self) -> list[Directive]:
        """The lines with the replicas that a Sentinel has met."""
        return self.each("known-replica", "known-slave")

    @property
    def servers(self) -> Iterator[list[Server]]:
        """The master, then its replicas."""
        words = self.monitor.words
        yield [Server(host_aliases(words[3:4]), [self.monitor], words[4], first=True)]
        yield [
            Server(host_aliases(line.words[3:4]), [line], "".join(line.words[4:5]), first=False)
            for line in self.replicas
        ]

    @property
    def quorum(self) -> int | None:
        """How many must agree that it is down; None where that is no likely number."""
        word = self.monitor.words[5]
        return int(word) if word.isdecimal() and len(word) < 4 else None


def watches(inventory: Inventory) -> list[Watch]:
    """The masters that are watched; of several files, the one of the last failover counts."""
    found: dict[str, Watch] = {}
    for config in sorted(inventory.deployment.of(SENTINEL_FILES), key=_age):
        about: dict[str, list[Directive]] = {}
        for line in config.root.each("sentinel"):
            about.setdefault("".join(line.words[2:3]), []).append(line)
        for monitor in map(_with_port, config.root.each("sentinel", "monitor")):
            if len(monitor.words) < 6:
                message = "sentinel monitor needs a name, an address, a port and a quorum"
                inventory.errors.append(monitor.mark.error(message))
                continue
            word = monitor.words[2]
            name = "redis" if is_placeholder(word) else as_name(word)
            watch = found.setdefault(name, Watch(name, monitor))
            watch.monitor = monitor
            watch.lines += about[word]
            watch.files.append(config)
            if len(found) > MOST_HOSTS:
                raise monitor.mark.error(
                    f"more than {MOST_HOSTS} masters are too many for a design"
                )
    return [*found.values()] or [*_unnamed(inventory)]


def _with_port(monitor: Directive) -> Directive:
    """One placeholder may stand for both the address and the port."""
    words = monitor.words
    if len(words) == 5 and is_placeholder(words[3]):
        return replace(monitor, words=(*words[:4], "6379", words[4]))
    return monitor


def _unnamed(inventory: Inventory) -> Iterator[Watch]:
    """A master that no file names, as a script or a command tells the Sentinels of it."""
    files = inventory.deployment.of(SENTINEL_FILES)
    if files:
        root = files[0].root
        words = ("sentinel", "monitor", "", "", "6379", "")
        yield Watch("redis", Directive(words, root.mark), files=files)


def _age(config: Config) -> tuple[int, int]:
    """How many failovers a Sentinel has seen, then how many others it knows."""
    epochs = (line.value for line in config.root.each("sentinel", "config-epoch"))
    known = sum(1 for _ in config.root.each("sentinel", "known-sentinel"))
    return max((int(epoch) for epoch in epochs if epoch.isdecimal()), default=0), known


def _locate(inventory: Inventory) -> None:
    """Add a group for each master that Sentinels watch; without them, one for all servers."""
    watched = watches(inventory)
    configs = [*replicated(inventory, inventory.deployment.of(REDIS_FILES), others=bool(watched))]
    if not watched and (configs or inventory.assumes("redis")):
        locate_servers(inventory, "redis", roster(inventory, configs, (), alone=True))
    for watch in watched:
        alone = len(watched) == 1
        own = configs if alone else [*_of(inventory, watch, configs)]
        servers = roster(inventory, own, [*watch.servers], alone=alone)
        _locate_sentinels(inventory, watch, locate_servers(inventory, watch.name, servers).hosts)


def _locate_sentinels(inventory: Inventory, watch: Watch, servers: list[str]) -> None:
    """Add the Sentinels of a master.

    Only Compose, Ansible or a chart fixes their number. Otherwise, if the files show fewer than the
    quorum, as many are assumed as make it a majority; the rules judge only those that are known.
    """
    placed, files = inventory.placed_hosts("sentinel"), inventory.deployment.of(SENTINEL_FILES)
    machines, quorum = placed or _known(inventory, watch), watch.quorum or 2
    is_declared = bool(placed) or any(file.instance or file.pod_set for file in files)
    has_peers = len(machines) > 1 and not is_placeholder(watch.monitor.words[3])  # not templates
    has_run = has_peers or bool(watch.replicas) or any(map(_has_run, watch.files))
    missing = 2 * quorum - 1 - len(machines) if len(machines) < quorum and not is_declared else 0
    if missing and has_run:
        inventory.uncertain.append(
            f"{missing} more Sentinels than the {len(machines)} that the files know (without "
            f"them there is no failover: quorum {quorum})"
        )
    peers = watch.each("known-sentinel")
    evidence = inventory.origin(*peers[:1]) or inventory.label(watch.files[0].name)
    named = [inventory.host(host, evidence) for host in machines if host]
    # One without an address runs beside a Redis, unless all others have hosts of their own.
    beside = [] if named and not {*named} & {*servers} else servers
    free = iter([host for host in beside if host not in named])
    places = [host or next(free, "") for host in (*machines, *[""] * missing)]
    first = 1 + len(named) * bool(beside)
    others = iter(inventory.further("sentinel", named, places.count(""), first))
    hosts = [inventory.host(host or next(others)) for host in places]
    if "" in machines:
        inventory.guesses.append("which hosts the Sentinels run on")
    present = sum(map(_has_run, watch.files))
    if 1 < present < len(machines) // 2 + 1:
        inventory.uncertain.append(
            f"that all {len(machines)} known Sentinels still run ({len(machines) - present} have "
            "no file here; if they are gone, there is no failover until SENTINEL RESET)"
        )
    members = [*map(Member, hosts, [evidence] * len(machines) + [ASSUMED] * missing)]
    line = watch.monitor if is_declared or has_run else None
    origin = evidence if is_declared and all(machines) else ASSUMED
    origin = inventory.origin(*peers) if peers and not missing else origin
    title = f"Sentinels of {watch.monitor.words[2]}"
    voters = hosts[: len(machines)]
    inventory.add(Group("sentinel", members, watch.name, line, voters, title, origin))


def _add(draft: Draft) -> None:
    """Add each master with its Sentinels; without enough of these, an operator promotes."""
    watched = {watch.name: watch for watch in watches(draft)}
    used: set[str] = set()
    for config in (*draft.deployment.of(SENTINEL_FILES), *draft.deployment.of(REDIS_FILES)):
        draft.origin(*harmless_access_lines(draft.deployment, config))
    for group in draft.groups_of("redis"):
        watch = watched.get(group.name)
        if watch and used & {*group.hosts}:  # one Redis a host is simulated
            draft.origin(*watch.lines)
            note = f"master {watch.name}, a further Redis there"
            draft.left_out.setdefault(watch.monitor.mark.source, []).append(note)
            continue
        used |= {*group.hosts}
        draft.blocks.setdefault("redis", {})[group.name] = block_of(draft, group)
        if watch and _add_sentinels(draft, watch):
            draft.stores[group.name] = {"resolver": "sentinel"}
        else:
            draft.stores[group.name] = {"resolver": "hosts"}
            draft.employ(group.name, "enough working Sentinels" if watch else "sentinel")


def _add_sentinels(draft: Draft, watch: Watch) -> bool:
    """Add the Sentinels of a master, and return whether they can fail over."""
    group = draft.groups["sentinel", watch.name]
    quorum = Sourced(watch.quorum, draft.origin(watch.monitor))
    if not watch.quorum:
        reason = f", as there is a placeholder in {quorum.origin}" if watch.monitor.value else ""
        quorum = Sourced(min(2, len(group.hosts)), f"{ASSUMED}{reason}")
        if watch.monitor.value:
            draft.report_placeholder(watch.monitor, "quorum")
    options = draft.options(MASTER, (Directive(line.words[1:], line.mark) for line in watch.lines))
    if quorum.value > len(group.hosts):
        # A single Compose service is often started with --scale.
        guesses = draft.guesses if len(group.hosts) > 1 else draft.uncertain
        reason = f"quorum {quorum.value} is above the number of Sentinels"
        guesses.append(f"that an operator promotes a replica ({reason}, {quorum.origin})")
        return False
    if _is_blocked(draft, watch):
        return False
    blocks = draft.blocks.setdefault("sentinel", {})
    # A Sentinel that watches several masters is one process each here, and each has its name.
    begun = sum(len(block["processes"].value) for block in blocks.values())
    processes = {f"s{number}": host for number, host in enumerate(group.hosts, begun + 1)}
    blocks[watch.name] = {
        **draft.version("redis"),
        "quorum": quorum,
        **options,
        "processes": Sourced(processes, group.origin),
        **draft.restart("redis-sentinel"),
    }
    return True


def _is_blocked(draft: Draft, watch: Watch) -> bool:
    """Return whether a setting rules out failovers; one that may do so is reported as a guess."""
    deployment, servers = draft.deployment, draft.deployment.of(REDIS_FILES)
    blockers = find_blockers(deployment, servers, watch.files)
    if not blockers:
        if deployment.older("redis", "6.2") is None:
            for blocker in [*unresolved_masters(watch.files)][:1]:
                draft.doubts.append(
                    f"{draft.place(blocker.line)} names the master by a host name. From Redis 6.2 "
                    "on, Sentinel needs 'sentinel resolve-hostnames yes' to start"
                )
        return False
    draft.origin(*(blocker.line for blocker in blockers))
    reason = f"{blockers[0].values}, {draft.place(blockers[0].line)}"
    affected = [blocker.config for blocker in blockers]
    if all(b.config.instance and b.line.words[1:2] == ("monitor",) for b in blockers):
        # The entrypoint of a container often replaces the host name before Sentinel starts.
        draft.guesses.append(f"that the Sentinels start ({reason})")
        return False
    if any(files and all(file in affected for file in files) for files in (watch.files, servers)):
        draft.guesses.append(f"that an operator promotes a replica ({reason})")
        return True
    draft.uncertain.append(f"that the Sentinels can fail over ({reason})")
    return False


def _has_run(config: Config) -> bool:
    """Whether a Sentinel has written down what it knows, which it does at its start."""
    return config.root.last("sentinel", "myid") is not None or _age(config) > (0, 0)


def _known(inventory: Inventory, watch: Watch) -> list[str]:
    """The machine of each Sentinel that the files speak of; empty for one that none places."""
    by_id: dict[str, str] = {}
    # Containers say nothing themselves, as all of them read the same file.
    containers = [
        config
        for config in inventory.deployment.of(SENTINEL_FILES)
        if config.hosts and (config.instance or not config.root.inside)
    ]
    copies = [blocker.config for blocker in shared_ids(inventory.deployment, watch.files)]
    for config in containers or watch.files:
        myid = None if config in copies else config.root.last("sentinel", "myid")
        key = myid.value if myid else "".join((config.name, *config.hosts))
        # Containers may all announce the address of the Docker host.
        aliases = host_aliases(config.hosts[:1]) if config.instance else next(calls(config))
        by_id[key] = inventory.machine(aliases)
    for line in watch.each("known-sentinel"):
        host, port, myid_there = [*line.words[3:], "", "", ""][:3]
        address = "" if names_nobody(host) else inventory.machines.name(host)
        by_id[myid_there or f"{host}:{port}"] = address
    return [*by_id.values()]


def _of(inventory: Inventory, watch: Watch, configs: Sequence[Config]) -> Iterator[Config]:
    """The files of the servers that this master's Sentinels know."""
    known = {
        inventory.machines.find(host_aliases(line.words[3:4]))
        for line in (watch.monitor, *watch.replicas)
    }
    yield from (
        config for config in configs if inventory.machines.find(next(calls(config))) in known
    )


_SERVERS: Final = (("monitor",), ("known-replica",), ("known-slave",))
"""What stands behind ``sentinel`` where a file names a server of Redis."""


def _listens(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel"):
            if line.words[1:2] in _SERVERS:
                yield from pair_of(line.words[3:5])


def _groups(deployment: Deployment) -> Iterator[dict[str, Address]]:
    """The servers of each master that a file knows."""
    for config in deployment.of(SENTINEL_FILES):
        found: dict[str, dict[str, Address]] = {}
        for line in config.root.each("sentinel"):
            if line.words[1:2] in _SERVERS and len(line.words) > 4:
                place = ":".join(line.words[3:5])
                found.setdefault(line.words[2], {})[place] = address_of(place)
        yield from found.values()


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """The file of one Sentinel, which knows the others."""
    if store not in of.design.sentinel:
        return
    spec, watch = of.design.redis[store], of.design.sentinel[store]
    path, above = ("redis", store), ("sentinel", store)
    own, *others = watch.processes.values()
    place = (spec.master, "6379")
    known = [
        of.line([*above, "quorum"], "sentinel", "monitor", store, *place, watch.quorum),
        of.line(above, "sentinel", "myid", "1"),
        of.line(above, "sentinel", "announce-ip", own),
        # A design takes for granted that its processes can reach each other.
        of.line(above, "sentinel", "resolve-hostnames", "yes"),
        of.line(above, "protected-mode", "no"),
    ]
    for myid, host in enumerate(others, 2):  # the id distinguishes two on one host
        known.append(of.line(above, "sentinel", "known-sentinel", store, host, "26379", myid))
    for host in spec.replicas:
        words = ("known-replica", store, host, "6379")
        known.append(of.line([*path, "replicas"], "sentinel", *words))
    yield of.config(SENTINEL_FILES, above, known)
    yield of.unit("redis-sentinel", watch, above)


SENTINEL_FILES: Final = ConfiguredProgram(
    "Redis Sentinel",
    read_lines,
    re.compile(r"^[ \t]*(sentinel[ \t]+[\w-]+)", re.MULTILINE | re.IGNORECASE),
    ("include",),
    images="sentinel|redis|valkey",
    in_container=in_container,
    in_script=in_script,
    started_as=("redis-sentinel", "valkey-sentinel"),
    log=r"\d+:X \d|sentinel\[| [+-](?:sdown|odown|switch-master) ",
    known_options=KnownOptions("sentinel"),
    new_words=VersionMarkers("redis", "5.0.0", re.compile(r"known-replica|replica-.+")),
    versions=("redis", "valkey"),
    addresses=(*ADDRESSES, ("sentinel announce-ip",)),
    block="sentinel",
    locate=_locate,
    add=_add,
    store="redis",
    listens=_listens,
    groups=_groups,
    tuned=TUNED,
    edits=edits,
    written=_written,
    commands=commands,
    from_command=lambda container: servers_in(container, sentinel=True),
)
