"""Fault targets and their syntax: a process, a host, a site, a link or a data store.

``redis@a01`` is a process (a bare ``s2`` works if only one host runs an ``s2``), ``a01`` is a host,
``east`` is a site, and ``a01-a02`` and ``east-west`` are pairs. Names may contain ``-``, so a pair
is matched against the known names instead of being split at the first dash. ``a01,west`` is a
group: one side of a network partition.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal, NamedTuple

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import PUBLIC
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.replication_faults import get_replication_faults
from sengu.sim.network import Network, Path
from sengu.sim.suggestions import did_you_mean

TargetType = Literal["process", "host", "site", "pair", "store", "group"]

_LABELS: Final[dict[TargetType, str]] = {
    "process": "process",
    "host": "host",
    "site": "site",
    "pair": "pair of hosts or sites",
    "store": "data store",
    "group": "group of hosts or sites",
}
# With more hosts and sites than this, there are too many pairs to search for a suggestion.
_MAX_ENDS: Final = 60

_MAX_LISTED: Final = 12
"""The number of names that an error message lists when it has no suggestion."""


class Target(NamedTuple):
    """A resolved target: its type (``sort``), full name (``text``), and the names of its parts."""

    sort: TargetType
    text: str
    names: tuple[str, ...]


@dataclass(frozen=True)
class TargetNames:
    """The names that a fault can target in a design.

    Attributes:
        site_of: The site of each host.
        processes: Full process names, such as ``redis@a01``.
        stores: The data stores.
        also: The host that each alias refers to.
        swapped: The stores whose master and replica are swapped on a schedule.
        runs: The program of each process.
        pods: The hosts that are Kubernetes pods.
        members: The hosts of each data store.
        leaders: The hosts that each leader alias, such as ``consul-leader``, can refer to.
        without_replication_faults: The servers whose models cannot break replication.
    """

    site_of: Mapping[str, str]
    processes: tuple[str, ...]
    stores: tuple[str, ...] = ()
    also: Mapping[str, str] = field(default_factory=dict)
    swapped: tuple[str, ...] = ()
    runs: Mapping[str, str] = field(default_factory=dict)
    pods: tuple[str, ...] = ()
    members: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    leaders: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    without_replication_faults: tuple[str, ...] = ()

    def find_leader_alias(self, text: str) -> str | None:
        """Return the leader alias in ``text``, or None.

        An alias is ignored if it is part of the name of a host, site, process or store.
        """
        names = (*self.link_endpoints, *self.also, *self.processes, *self.stores)
        aliases = (alias for alias in self.leaders if alias in text)
        return next((alias for alias in aliases if all(alias not in name for name in names)), None)

    def runs_in_pods(self, store: str) -> bool:
        """Return whether all servers of a data store run in pods."""
        return {*self.members[store]} <= {*self.pods}

    def program_of(self, process: str) -> str:
        """Return the program that a process runs: by default, the part before the @."""
        return self.runs.get(process, process.partition("@")[0])

    @property
    def link_endpoints(self) -> tuple[str, ...]:
        """The possible ends of a link: hosts and sites, sorted."""
        return tuple(sorted({*self.site_of, *self.site_of.values()}))

    def hosts_of(self, end: str) -> tuple[str, ...]:
        """Return the hosts at one end of a pair: the host itself, or all hosts of the site."""
        if end in self.site_of:
            return (end,)
        return tuple(sorted(host for host, site in self.site_of.items() if site == end))

    def resolve(self, text: str, target_types: tuple[TargetType, ...]) -> Target:
        """Resolve ``text`` to a target of one of the types in ``target_types``.

        Raises ValueError, with a suggestion, if the name is unknown or ambiguous.
        """
        if target_types == ("group",):
            return self._resolve_group(text)
        for sort in target_types:
            # A host may be called redis, as in most docker-compose files.
            is_bare = sort == "process" and text not in self.processes
            target = None if is_bare else self._find(text, sort)
            if target is not None:
                return target
        if "process" in target_types and (bare := self._find_process(text)) is not None:
            return bare
        program, separator, host = text.rpartition("@")
        if host in self.also:
            return self.resolve(f"{program}{separator}{self.also[host]}", target_types)
        *others, last = (_LABELS[sort] for sort in target_types)
        expected = f"{', '.join(others)} or {last}" if others else last
        for sort, label in _LABELS.items():
            if sort not in target_types and self._find(text, sort) is not None:
                raise ValueError(f"'{text}' is a {label}, not a {expected}")
        if "leader" in text and self.leaders:
            aliases = " or ".join(self.leaders)
            hint = f"to target the leader's host with --fault, use {aliases}"
            raise ValueError(f"unknown {expected} '{text}'; {hint}")
        if "process" in target_types and (hint := self._describe_move(text)):
            raise ValueError(f"unknown {expected} '{text}'; {hint}")
        known = self._known_names(target_types)
        # List hosts and sites first: they are the likeliest targets.
        places = tuple(sort for sort in target_types if sort in ("host", "site"))
        candidates = [*dict.fromkeys([*self._known_names(places), *known])]
        ellipsis = ", ..." if candidates[_MAX_LISTED:] else ""
        listing = f"; available: {', '.join(candidates[:_MAX_LISTED])}{ellipsis}"
        raise ValueError(
            f"unknown {expected} '{text}'{did_you_mean(text, sorted(known)) or listing}"
        )

    def _describe_move(self, text: str) -> str:
        """Say where a process runs, if only the host in its name is wrong; else return ""."""
        program, _, host = text.partition("@")
        processes = [name for name in self.processes if name.startswith(f"{program}@")]
        if host not in self.site_of or not processes or len(processes) > _MAX_LISTED:
            return ""
        return f"{program} does not run on {host}; if it has moved, write {' or '.join(processes)}"

    def _find(self, text: str, sort: TargetType) -> Target | None:
        if sort == "host":
            return Target(sort, text, (text,)) if text in self.site_of else None
        if sort == "process":
            return self._find_process(text)
        if sort == "site":
            return Target(sort, text, (text,)) if text in self.site_of.values() else None
        if sort == "store":
            return Target(sort, text, (text,)) if text in self.stores else None
        if sort == "group":
            ends = text.split(",")
            return Target(sort, text, tuple(ends)) if {*ends} <= {*self.link_endpoints} else None
        return self._find_pair(text)

    def _resolve_group(self, text: str) -> Target:
        """Return one side of a partition, with its hosts as ``names``. Raises ValueError."""
        if text not in self.link_endpoints and self._find_pair(text):
            raise ValueError(f"'{text}' is a link; write cut {text}, or name one side, as in a,b")
        if "" in text.split(","):
            raise ValueError(f"'{text}': list the hosts of one side without spaces, as in a,b")
        ends = [self.resolve(end, ("host", "site")).text for end in text.split(",")]
        hosts = sorted({*self.hosts_of(end) for end in ends})
        if self.site_of.keys() <= {*hosts, PUBLIC}:
            raise ValueError(f"'{text}' leaves no host on the other side; name only one side")
        return Target("group", ",".join(ends), tuple(hosts))

    def _find_process(self, text: str) -> Target | None:
        if text in self.processes:
            return Target("process", text, (text,))
        matches = [name for name in sorted(self.processes) if name.split("@")[0] == text]
        if len(matches) > 1:
            raise ValueError(f"'{text}' is ambiguous; specify {' or '.join(matches)}")
        return Target("process", matches[0], (matches[0],)) if matches else None

    def _find_pair(self, text: str) -> Target | None:
        ends = self.link_endpoints
        dashes = [index for index, letter in enumerate(text) if letter == "-"]
        matches = [
            (first, second)
            for first, second in ((text[:dash], text[dash + 1 :]) for dash in dashes)
            if first in ends and second in ends
        ]
        if len(matches) > 1:
            readings = " or ".join(f"{first} and {second}" for first, second in matches)
            raise ValueError(f"'{text}' is ambiguous: it may mean {readings}; rename one of them")
        if not matches:
            return None
        first, second = matches[0]
        if first == second:
            raise ValueError(f"'{text}' names '{first}' twice; a pair needs two different ends")
        return Target("pair", text, matches[0])

    def _known_names(self, target_types: tuple[TargetType, ...]) -> list[str]:
        known: list[str] = []
        if "process" in target_types:
            bare = [name.split("@")[0] for name in self.processes]
            known += [*self.processes, *(name for name in bare if bare.count(name) == 1)]
        if "host" in target_types:
            known += self.site_of
        if "site" in target_types:
            known += self.site_of.values()
        if "store" in target_types:
            known += self.stores
        if "pair" in target_types and len(self.link_endpoints) <= _MAX_ENDS:
            known += [
                f"{first}-{second}"
                for first in self.link_endpoints
                for second in self.link_endpoints
                if first != second
            ]
        return known


class LeaderAlias(NamedTuple):
    """The hosts that can lead a cluster, and a function that returns the current leader, if any."""

    candidates: tuple[str, ...]
    current: Callable[[], str | None]


class PodOperations(NamedTuple):
    """The pods of a world, and the operations on them that depend on its data stores.

    Attributes:
        blocks_drain: Whether a disruption budget blocks the eviction of a pod forever.
        has_hook: Whether a pod has a ``preStop`` hook that switches its master over.
        may_evict: Whether a pod may be stopped, given the time already waited in ns.
        update: Starts the rolling update of a store; the second argument is the cause.
    """

    names: tuple[str, ...] = ()
    blocks_drain: Callable[[str], bool] = lambda pod: False
    has_hook: Callable[[str], bool] = lambda pod: False
    may_evict: Callable[[str, int], bool] = lambda pod, waited_ns: True
    update: Callable[[str, str], None] = lambda store, cause: None


@dataclass(frozen=True)
class Targets:
    """The hosts, processes and network of a world that faults can target.

    ``processes`` is keyed by full name (``redis@a01``). For each store, ``swaps`` holds a function
    that starts the planned swap, and ``switchovers`` holds one that starts a single switchover
    (fenced if its argument is true). For ``also`` and ``members``, see :class:`TargetNames`.

    ``slow_factors`` tracks the active slowdowns of each host, so that they end independently.
    """

    hosts: Mapping[str, Host]
    processes: Mapping[str, Process]
    network: Network
    swaps: Mapping[str, Callable[[], object]] = field(default_factory=dict)
    also: Mapping[str, str] = field(default_factory=dict)
    slow_factors: dict[str, tuple[float, ...]] = field(default_factory=dict)
    switchovers: Mapping[str, Callable[[bool], object]] = field(default_factory=dict)
    pods: PodOperations = field(default_factory=PodOperations)
    members: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    leaders: Mapping[str, LeaderAlias] = field(default_factory=dict)
    _names_by_count: dict[int, TargetNames] = field(default_factory=dict, init=False, repr=False)

    @property
    def names(self) -> TargetNames:
        """The valid target names. They change only when an operator adds a process."""
        count = len(self.processes)
        if count not in self._names_by_count:
            self._names_by_count[count] = self._list_names()
        return self._names_by_count[count]

    def _list_names(self) -> TargetNames:
        processes, swapped = tuple(sorted(self.processes)), tuple(sorted(self.swaps))
        stores = tuple(sorted({*self.switchovers, *swapped}))
        runs = {name: process.runs for name, process in self.processes.items()}
        site_of, pods = self.network.site_of, self.pods.names
        leaders = {alias: leader.candidates for alias, leader in self.leaders.items()}
        unbreakable = tuple(
            name
            for name, process in self.processes.items()
            if _is_unbreakable_server(process.program)
        )
        return TargetNames(
            site_of,
            processes,
            stores,
            self.also,
            swapped,
            runs,
            pods,
            self.members,
            leaders,
            unbreakable,
        )

    def processes_on(self, host: Host) -> list[Process]:
        """Return the processes of a host, sorted by name."""
        return [process for _, process in sorted(self.processes.items()) if process.host is host]

    def paths(self, target: Target, *, one_way: bool = False) -> tuple[Path, ...]:
        """Return the directed paths that a fault affects, sorted by name.

        For a host, these are all paths to and from that host. ``one_way`` selects only the paths
        from the first end of a pair to the second, or the paths that leave a group.
        """
        if target.sort == "host":
            return tuple(
                sorted(self.network.host_fault_paths(target.names[0]), key=lambda path: path.path)
            )
        pairs = set(
            self._pairs_across(target)
            if target.sort == "group"
            else self._pairs_between(*target.names)
        )
        if not one_way:
            pairs |= {(destination, source) for source, destination in pairs}
        return tuple(self.network.fault_path(*pair) for pair in sorted(pairs))

    def routes(self, target: Target) -> tuple[tuple[str, str], ...]:
        """Return the unordered pairs of hosts whose traffic the target covers, sorted."""
        if target.sort == "host":
            (host,) = target.names
            pairs = {(host, other) for other in self.network.find_peers(host)}
        else:
            pairs = set(self._pairs_between(*target.names))
        ordered = {(min(pair), max(pair)) for pair in pairs if pair[0] != pair[1]}
        return tuple(sorted(ordered))

    def _pairs_across(self, group: Target) -> Iterable[tuple[str, str]]:
        """Yield the host pairs that cross a group's boundary. Users can still reach both sides."""
        for member in group.names:
            for other in self.network.find_peers(member):
                if other not in group.names and other != PUBLIC:
                    yield member, other

    def _pairs_between(self, source: str, target: str) -> Iterable[tuple[str, str]]:
        """Yield the pairs of hosts from ``source`` to ``target`` that may communicate."""
        names = self.names
        destinations = set(names.hosts_of(target))
        for origin in names.hosts_of(source):
            for other in destinations.intersection(self.network.find_peers(origin)) - {origin}:
                yield origin, other


def _is_unbreakable_server(program: object) -> bool:
    return isinstance(program, Server) and get_replication_faults(program) is None
