"""The Sentinels of a Redis group, which promote its replicas."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.failover import ManagerOf, describe_shortfall
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.redis.instance import instances_of
from sengu.models.redis.store import RedisStore
from sengu.models.sentinel.commands import SENTINEL_COMMANDS
from sengu.models.sentinel.group import SentinelGroup
from sengu.models.sentinel.people import SentinelMover, rejoin_second_master
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.sentinel.timers import HELLO_NS
from sengu.sim.clock import NS_PER_S
from sengu.sim.network import Network

if TYPE_CHECKING:
    from sengu.models.base.people.on_call import OnCall


class Sentinels(ManagerOf[RedisStore]):
    """The Sentinels that watch the master of one group."""

    hands_over_safely: ClassVar[bool] = False
    title: ClassVar[str] = "Sentinel"
    commands: ClassVar[tuple[Command, ...]] = SENTINEL_COMMANDS
    spec: Final[SentinelSpec]
    network: Final[Network]
    group: Final[SentinelGroup]

    def __init__(self, ground: Infrastructure, store: RedisStore, clusters: Clusters) -> None:
        """Start them in the steady state: they know the servers and each other."""
        super().__init__(ground, store)
        self.spec = spec = ground.design.sentinel[store.name]
        self.network = ground.network
        first = store.first_master.address
        known = instances_of(store.links)
        told = _names_master(ground, store, clusters)
        self.group = SentinelGroup(self.kernel, store.name, known, first, *told)
        for program in sorted(spec.processes):
            process = ground.table.make(program, spec.processes[program], spec.restart)
            process.start()
            self.group.add(process, spec, ground.network, first)
        self.group.settle()
        for server in store.servers.values():
            server.hellos_per_s = len(self.group.members) * NS_PER_S / HELLO_NS

    # For meters --------------------------------------------------------------------------------

    def would_promote(self, stand_by: Server, without: str) -> bool:
        """Whether enough run elsewhere for the quorum and for a majority of all that are known.

        Operators cannot do it without them: whom they promote, Sentinels demote.
        """
        left = [
            sentinel
            for sentinel in self.group.members
            if sentinel.process.running and sentinel.process.host.name != without
        ]
        known = max((len(sentinel.peers) + 1 for sentinel in left), default=0)
        return bool(left) and len(left) >= max(known // 2 + 1, left[0].spec.quorum)

    @property
    def stage(self) -> Stage:
        """The stage of the Sentinel that is furthest.

        A Sentinel that stands still counts: it goes on. One that is dead is restarted, and counts
        then. A running master that does not accept writes answers their PINGs.
        """
        alive = [one for one in self.group.members if one.process.alive]
        stages = {one.failover.stage for one in alive}
        if stages - {"none", "wait-start"}:
            return "promote"
        if not any(_could_win(one) for one in alive):
            return "repair"
        if "wait-start" in stages or any(one.odown for one in alive):
            return "elect"
        if any(one.master_sdown for one in alive):
            return "agree"
        stands = any(one.process.running and one.is_master for one in self.store.servers.values())
        return "repair" if stands else "detect"

    @property
    def obstacle(self) -> str:
        """Too few Sentinels are in contact with each other."""
        alive = [sentinel for sentinel in self.group.members if sentinel.process.alive]
        if not alive:
            return "no Sentinel is running"
        if any(map(_could_win, alive)):
            return ""
        best = max(alive, key=_votes_within_reach)
        have, known = _votes_within_reach(best), len(best.peers) + 1
        rule = "quorum" if best.spec.quorum > known // 2 + 1 else "a majority"
        return f"{describe_shortfall(have, known, 'Sentinels', _votes_needed(best))} ({rule})"

    @property
    def stall_option(self) -> str:
        """``min-replicas-to-write``, if it is set."""
        return "min-replicas-to-write" if self.store.spec.min_replicas_to_write else ""

    @property
    def fencing_gap(self) -> str:
        """Redis stops by itself only with ``min-replicas-to-write``."""
        store, needed = self.store, self.store.spec.min_replicas_to_write
        if needed and all(len(store.in_sync(master)) >= needed for master in store.accepting):
            return f"each master keeps enough replicas for min-replicas-to-write {needed}"
        if needed:
            return "the old master accepts writes until its replicas exceed min-replicas-max-lag"
        return "nothing stops the old master (min-replicas-to-write is 0)"

    @property
    def detection_ns(self) -> int:
        """``down-after-milliseconds``."""
        return self.spec.down_after_milliseconds

    def superseded(self, server: Server) -> bool:
        """Whether most of those that run name another master."""
        named = [one.answer for one in self.group.members if one.process.running]
        return 2 * named.count(server.address) < len(named)

    @property
    def remembered(self) -> Mapping[str, object]:
        """Each Sentinel's host, number of peers, and view of the master."""
        kept: dict[str, object] = {one.process.path: None for one in self.group.ever}
        for one in self.group.members:
            host, running = one.process.host.name, one.process.running
            kept[one.process.path] = host, running, len(one.peers), one.master
        return kept

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """The lanes of those that are there now."""
        return tuple(_lane_of(sentinel) for sentinel in self.group.members)

    # For clients -------------------------------------------------------------------------------

    def ask(self, host: str) -> Resolution:
        """SENTINEL get-master-addr-by-name, at the first one that answers."""
        for sentinel in self.group.members:
            route = self.network.route(host, sentinel.process.host.name)
            if sentinel.process.running and route.tcp:
                return Resolution((self.store.servers[sentinel.answer],), checks_role=True)
        return Resolution(checks_role=True)

    # For scripts and operators --------------------------------------------------------------------

    @property
    def programs(self) -> tuple[Sentinel, ...]:
        """Those that are there now."""
        return self.group.members

    @property
    def demotes(self) -> bool:
        """Yes: they make a second master a replica."""
        return True

    @property
    def reports_all_healthy(self) -> bool:
        """Whether no Sentinel holds a server for down.

        A failover leaves such a replica with the old master, for ``failover-timeout``.
        """
        living = (one for one in self.group.members if one.process.running)
        return not any(view.sdown for one in living for view in one.views)

    def names_as_master(self, master: Server) -> bool:
        """Whether a Sentinel answers with its address: a second after its promotion."""
        answers = (one.answer for one in self.group.members if one.process.running)
        return master.address in answers

    def hand_over(self, stand_by: Server) -> bool:
        """SENTINEL FAILOVER; they choose the replica, and would undo a SLAVEOF NO ONE."""
        for sentinel in self.group.members:
            if sentinel.process.running and sentinel.failover.force():
                break
        return True

    def hand_over_commands(self, stand_by: Server) -> tuple[str, ...]:
        """Return that, said to the first that runs."""
        return (f"{self._cli} SENTINEL FAILOVER {self.store.name}",)

    @property
    def master_query_command(self) -> str:
        """SENTINEL get-master-addr-by-name; in a shell its two lines become host and port."""
        return f"{self._cli} SENTINEL get-master-addr-by-name {self.store.name}"

    @property
    def _cli(self) -> str:
        running = (one for one in self.group.members if one.process.running)
        host = next(running, self.group.members[0]).process.host.name
        return f"redis-cli -h {host} -p 26379"

    def assign_operators(
        self, ground: Infrastructure, on_call: OnCall | None
    ) -> Iterator[Operator]:
        """Have somebody move them as the design says, and help where they know no way."""
        people = ground.design.operator
        if people is not None and people.move_sentinels is not None:
            mover = SentinelMover(ground, people.move_sentinels, self.store, self.spec, self.group)
            yield mover.operator
        if on_call is not None:
            rejoin_second_master(on_call, self.store, self.group)


def _could_win(sentinel: Sentinel) -> bool:
    """Whether the Sentinels that it reaches are enough to agree and to elect it."""
    return _votes_within_reach(sentinel) >= _votes_needed(sentinel)


def _votes_within_reach(sentinel: Sentinel) -> int:
    here = sentinel.process.host.name
    return 1 + sum(
        peer.peer.process.alive and sentinel.network.route(here, peer.peer.process.host.name).open
        for peer in sentinel.peers
    )


def _votes_needed(sentinel: Sentinel) -> int:
    """The quorum, and at least a majority of all Sentinels that it knows."""
    return max((len(sentinel.peers) + 1) // 2 + 1, sentinel.spec.quorum)


def start_sentinels(
    ground: Infrastructure, stores: Mapping[str, RedisStore], clusters: Clusters
) -> Iterator[Sentinels]:
    """Start the Sentinels of each group that has some."""
    for name in sorted(ground.design.sentinel):
        yield Sentinels(ground, stores[name], clusters)


def _names_master(
    ground: Infrastructure, store: RedisStore, clusters: Clusters
) -> Iterator[Callable[[str, str], object]]:
    """The script of the Sentinels, if they have one: a call of Consul on their host.

    Each runs it, the leader with +promoted-slave and the others with +switch-master
    (``sentinelCallClientReconfScript`` in ``sentinel.c``). It is tried again only if it ends with
    1, and ``curl`` does not.
    """
    name, consul = store.spec.published, clusters.get("consul")
    if name is None or consul is None:
        return
    apis = {host: consul.http(host) for host in ground.hosts}

    def script(host: str, master: str) -> None:
        new = store.servers[master].process.host.name
        apis[host].register_node(name, new, lambda status: None)

    yield script


def _lane_of(sentinel: Sentinel) -> Lane:
    """Return the lane of a Sentinel: what it thinks of the master."""

    def opinion() -> str:
        if not sentinel.process.running:
            return "down"
        if sentinel.tilt:
            return "tilt"
        if sentinel.failing_over:
            return "failover"
        if sentinel.odown:
            return "odown"
        return "sdown" if sentinel.master_sdown else "ok"

    return Lane(sentinel.name, "sentinel", opinion)
