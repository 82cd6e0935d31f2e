"""Master placements: where a store's master runs after earlier failovers.

Most managers do not fail back, so a design spends much of its life with the master on another host
than its file says. A placement is simulated as the design with that host as its initial master,
and with the operator's steps done: the old master is a replica, and Sentinels have been moved.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from typing import Final, NamedTuple

from sengu.experiments.outcomes.master_addresses import (
    MasterMove,
    can_clients_follow,
    move_addresses,
)
from sengu.experiments.phrases import join_words
from sengu.models.base.override import format_names, quote_name
lazy from sengu.experiments.outcomes.fault_outcome import FaultOutcome
lazy from sengu.models.assembly.design.design import DesignSpec

UNTIL_MOVED: Final = "until a Sentinel moves"
"""The phrase for the duration of a temporary placement."""


class Placement(NamedTuple):
    """A store whose master has moved to another host; both are empty for the design as written.

    ``others`` has the same pair for each further store whose master has moved. The placement
    ``is_temporary`` between the failover and the operator's move of a Sentinel.
    """

    store: str = ""
    host: str = ""
    others: tuple[tuple[str, str], ...] = ()
    is_temporary: bool = False

    @property
    def moves(self) -> dict[str, str]:
        """The host of each master that has moved, by store."""
        if not self.store:
            return {}
        return {self.store: self.host, **dict(self.others)}

    @property
    def hosts(self) -> list[str]:
        """The hosts to which masters have moved."""
        return list(dict.fromkeys(self.moves.values()))

    @property
    def condition(self) -> str:
        """The moved masters as a suffix, such as `` while b is master``; it may be empty."""
        hosts = self.hosts
        if not hosts:
            return ""

        role = "is master" if len(hosts) == 1 else "are masters"
        return f" while {join_words(hosts)} {role}"

    @property
    def premise(self) -> str:
        """The moved masters as a phrase, such as ``with b as master``; it may be empty."""
        hosts = self.hosts
        return f"with {join_words(hosts)} as master" if hosts else ""

    def describe(self, *, names_stores: bool) -> str:
        """Return the `premise`; only with its stores does it distinguish the placements of several.

        An example is ``with b as master of shop, and c of cache``.
        """
        if not (names_stores and self.moves):
            return self.premise

        clauses: list[str] = []
        for host in self.hosts:
            stores = join_words([store for store, new in self.moves.items() if new == host])
            clauses.append(f"{host} of {stores}" if clauses else f"{host} as master of {stores}")
        return f"with {', and '.join(clauses)}"

    @property
    def name(self) -> str:
        """The placement in an exported row: ``as designed``, or ``shop on b``."""
        moves = [f"{store} on {host}" for store, host in self.moves.items()]
        return (", ".join(moves) or "as designed") + self._suffix

    def qualify(self, fault: str, *, names_stores: bool) -> str:
        """Add the moved masters to the name of a fault: ``down west with b as master``."""
        return f"{fault} {self.describe(names_stores=names_stores)}{self._suffix}".rstrip()

    @property
    def _suffix(self) -> str:
        return f" ({UNTIL_MOVED})" if self.is_temporary else ""

    def settings(self, design: DesignSpec) -> tuple[str, ...]:
        """Return the overrides that give a design this placement; empty if there are none."""
        settings = []
        for store, host in self.moves.items():
            move = _move_master(design, store, host)
            if not move:
                return ()
            settings += move

        if not self.is_temporary:
            for store, host in self.moves.items():
                settings += _move_sentinels(design, store, host)
        return tuple(settings)


INITIAL: Final = Placement()
"""The placement that the design's file states."""


def reached_placements(outcomes: Iterable[FaultOutcome]) -> list[Placement]:
    """Return the placements that remain after trials from which service has recovered.

    A failover that ends with two masters counts, since an operator then demotes the old one.
    """
    placements = set()
    for outcome in outcomes:
        for trial in outcome.trials:
            if trial.serving == "by a person":
                continue
            for store, host in trial.new_masters.items():
                placements.add(Placement(store, host))
    return sorted(placements)


def join_placements(design: DesignSpec, placements: Collection[Placement]) -> list[Placement]:
    """Return a placement for each site to which several masters can move, with all of them there.

    Only then is the loss of their old site harmless, or a partition between them and their clients.
    """
    moves_by_site = defaultdict[str, dict[str, str]](dict)
    for server in design.programs():
        is_reached = Placement(server.group, server.host) in placements
        if not (is_reached and server.system.stores_data and server.copies):
            continue

        site = design.hosts[server.host].site
        if site != design.hosts[server.copies].site:
            moves_by_site[site].setdefault(server.group, server.host)

    joint = []
    for moves in moves_by_site.values():
        (store, host), *others = moves.items()
        if others:
            joint.append(Placement(store, host, tuple(others)))
    return joint


def locate_masters(
    design: DesignSpec, masters: Collection[str]
) -> tuple[Placement, dict[str, str]]:
    """Return the placement with the masters at some addresses, and stand-ins for fault targets.

    No override can move the writer of Galera, or the master of a Redis Cluster's shard. The initial
    master then stands in for the present one, as a host and as a process.
    """
    servers = [program for program in design.programs() if program.system.stores_data]
    addresses = {
        (server.group, server.host): f"{server.process}@{server.host}" for server in servers
    }

    moves = []
    stand_ins: dict[str, str] = {}
    for server in servers:
        address = addresses[server.group, server.host]
        is_promoted_replica = bool(server.copies) and address in masters
        if not is_promoted_replica:
            continue

        if _move_master(design, server.group, server.host):
            moves.append((server.group, server.host))
            continue

        initial_master = addresses.get((server.group, server.copies))
        if initial_master and initial_master not in masters:
            stand_ins[server.host] = server.copies
            stand_ins[address] = initial_master

    if not moves:
        return INITIAL, stand_ins
    (store, host), *others = moves
    return Placement(store=store, host=host, others=tuple(others)), stand_ins


def host_signature(design: DesignSpec, host: str) -> tuple[object, ...]:
    """Return a key that is equal for hosts at one site that run the same programs."""
    programs = sorted(
        (program.system.name, program.group)
        for program in design.programs()
        if program.host == host
    )
    return design.hosts[host].site, *programs


def list_exposed_masters(design: DesignSpec, placement: Placement) -> set[str]:
    """Return the addresses of moved masters whose host runs a program that the old host lacks."""
    programs = list(design.programs())

    def list_programs(host: str) -> set[tuple[str, str]]:
        return {(each.system.name, each.group) for each in programs if each.host == host}

    addresses = set()
    for server in programs:
        is_moved = server.system.stores_data and placement.moves.get(server.group) == server.host
        if is_moved and list_programs(server.host) - list_programs(server.copies):
            addresses.add(f"{server.process}@{server.host}")
    return addresses


def _move_master(design: DesignSpec, store: str, host: str) -> list[str]:
    """Return the overrides that make a replica the initial master; none if that is impossible."""
    move = MasterMove(design, store, old=_find_master(design, store, replica=host), new=host)
    promotion = _promote(move)
    if not promotion or not can_clients_follow(move):
        return []

    return [*promotion, *_restart_monitors(design, store, master=host), *move_addresses(move)]


def _promote(move: MasterMove) -> list[str]:
    """Return the overrides of a store's own block; the old master takes the new one's place."""
    design, store, old_master, host = move
    if not old_master:
        return []

    if store in design.group_replication:
        members = move.swap(design.group_replication[store].members)
        return [f"group-replication.{store}.members={format_names(members)}"]

    for place, name, block in design.blocks():
        if name == store and place[0] in ("redis", "mysql", "postgresql"):
            master_key, replicas_key, *_ = block.short_form
            path = ".".join(str(key) for key in place)
            replicas = format_names(move.swap(getattr(block, replicas_key)))
            return [f"{path}.{master_key}={quote_name(host)}", f"{path}.{replicas_key}={replicas}"]
    return []


def _find_master(design: DesignSpec, store: str, replica: str) -> str:
    """Return the host that a replica copies; empty if the store has no replica on that host."""
    for program in design.programs():
        if program.system.stores_data and program.group == store and program.host == replica:
            return program.copies
    return ""


def _restart_monitors(design: DesignSpec, store: str, master: str) -> Iterator[str]:
    """Yield the overrides with which an operator restarts mysqlfailover for a new master.

    As in `MysqlFailover.restart_with`, the servers keep their order, and the new master is no
    longer a candidate.
    """
    for name, monitor in design.mysqlfailover.items():
        if monitor.of != store:
            continue
        yield f"mysqlfailover.{name}.master={quote_name(master)}"

        slaves = [host for host in (monitor.master, *monitor.slaves) if host != master]
        if monitor.slaves:
            yield f"mysqlfailover.{name}.slaves={format_names(slaves)}"

        if master in monitor.candidates:
            candidates = [host for host in monitor.candidates if host != master]
            if monitor.failover_mode == "elect":
                candidates = candidates or slaves
            yield f"mysqlfailover.{name}.candidates={format_names(candidates)}"


def _move_sentinels(design: DesignSpec, store: str, master: str) -> list[str]:
    """Return the override that moves Sentinels off a new master's host, as `SentinelMover` does.

    Without SENTINEL RESET, the older Sentinels still count the stopped one. No override can express
    that, but the new Sentinel does not know it, and can still lead a failover.
    """
    move = design.operator.move_sentinels if design.operator else None
    if move is None or store not in design.sentinel:
        return []

    hosts = dict(design.sentinel[store].processes)
    on_master = [process for process, host in hosts.items() if host == master]
    excess = len(on_master) - len(hosts) // 2
    if excess <= 0:
        return []

    target = next(host for host in design.redis[store].hosts if host != master)
    for process in on_master[:excess]:
        hosts[process] = target

    entries = [f"{quote_name(process)}: {quote_name(host)}" for process, host in hosts.items()]
    mapping = "{" + ", ".join(entries) + "}"
    return [f"sentinel.{store}.processes={mapping}"]
