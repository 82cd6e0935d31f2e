"""A Redis Cluster node: failure detection, gossip, voting and elections.

Source: ``src/cluster.c`` of Redis 7.0.15, which has the functions that the docstrings cite.
Differences between versions are in ``models/redis/versions.py``. Slots are not simulated
individually: all slots of a shard have one owner.
"""

from collections.abc import Iterator, Mapping
from typing import Final, Literal, NamedTuple

from sengu.models.redis.replication import Replication
from sengu.models.redis.versions import (
    FORGETS_OLD_ELECTION,
    GOSSIPS_ALL_SUSPECTS,
    MOVES_TO_PROMOTED,
    RANKS_BY_ID,
    REPLICAS_BROADCAST_FAIL,
)
from sengu.models.redis_cluster.server import ClusterServer
from sengu.models.redis_cluster.spec import RedisClusterSpec
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.streams import Stream

TICK_NS: Final = from_seconds(0.1)
"""``clusterCron`` runs ten times a second."""

_TICKS_PER_PING: Final = 10
_SAMPLED: Final = 5
_WRITABLE_DELAY_NS: Final = from_seconds(2)
_REJOIN_DELAY_NS: Final = from_seconds(0.5), from_seconds(5)
_REPL_PING_NS: Final = from_seconds(10)
_ELECTION_DELAY_NS: Final = from_seconds(0.5)
_RANK_DELAY_NS: Final = from_seconds(1)
_MIN_ELECTION_NS: Final = from_seconds(2)
_LONG_AGO_NS: Final = -(2**62)
_MIN_REPLICAS_TO_MIGRATE: Final = 2
"""The number of replicas that a master needs before one of them may migrate."""

Flag = Literal["ok", "pfail", "fail"]


class Owner(NamedTuple):
    """The owner of a shard's slots, and its ``configEpoch``."""

    epoch: int
    node: Node


def _node_id(node: Node) -> int:
    """Return a stand-in for the node ID, which is random in Redis."""
    return node.won_rank


class Request(NamedTuple):
    """A replica's request for votes (FAILOVER_AUTH_REQUEST).

    Attributes:
        epoch: the epoch that it has incremented for this election.
        known_epoch: the ``configEpoch`` of its shard's slots, as far as it knows.
        forced: whether an operator requested the failover, although the master has not failed.
    """

    candidate: Node
    epoch: int
    known_epoch: int
    forced: bool


class View:
    """One node's view of another.

    Attributes:
        ping_ns: when the unanswered PING was sent, or -1.
        heard_ns: when data last arrived from the other node.
        reports: the masters that report the other node as failing, each with the report's time.
        is_reachable: whether the two nodes can communicate now.
    """

    __slots__ = (
        "failed_ns",
        "flag",
        "heard_ns",
        "is_reachable",
        "node",
        "ping_ns",
        "pong_ns",
        "reports",
    )

    def __init__(self, node: Node) -> None:
        self.node = node
        self.flag: Flag = "ok"
        self.ping_ns = -1
        self.pong_ns = self.heard_ns = self.failed_ns = _LONG_AGO_NS
        self.reports: dict[Node, int] = {}
        self.is_reachable = True

    def link(self, is_reachable: bool, now: int, *, pings: bool = True) -> None:
        """Update the connectivity; with ``pings``, a change sends a PING."""
        if pings and is_reachable != self.is_reachable and self.ping_ns < 0:
            self.ping_ns = now
        self.is_reachable = is_reachable


class Node(Entity):
    """One node's state in the cluster protocol.

    Attributes:
        failure_summary: a summary of its flags for the other nodes.
        is_candidate: whether it is requesting votes, or is about to.
        shard_index: the index of its shard.
        owners: the owner of each shard's slots, as it knows them.
        orphan_seen_ns: when it first saw an orphaned master that it should migrate to, or -1.
        election_ns: the start of its last or next election.
        election_epoch: the epoch of that election.
        votes: the votes received in that election.
        phase_ns: the offset of its ticks from the bus's.
    """

    server: Final[ClusterServer]
    link: Final[Replication]
    shard: Final[str]
    name: Final[str]
    spec: Final[RedisClusterSpec]
    won_rank: Final[int]
    draws: Final[Stream]
    failure_summary: Literal["ok", "a node may fail", "a node fails"] = state("ok")
    is_candidate: bool = state(False)
    is_too_stale: bool = hidden(False)
    shard_index: int = hidden(0)
    orphan_seen_ns: int = hidden(-1)
    views: Mapping[Node, View] = hidden({})
    others: tuple[View, ...] = hidden(())
    owners: tuple[Owner, ...] = state(())
    epoch: int = hidden(0)
    voted_epoch: int = hidden(0)
    voted_ns: dict[Node, int] = hidden({})
    incarnation: int = hidden(0)
    started_ns: int = hidden(_LONG_AGO_NS)
    minority_ns: int = hidden(_LONG_AGO_NS)
    election_ns: int = hidden(_LONG_AGO_NS)
    rank: int = hidden(0)
    has_requested_votes: bool = hidden(False)
    election_epoch: int = hidden(0)
    votes: int = hidden(0)
    phase_ns: Final[int]
    bus_rank: Final[int]
    gossips_all_suspects: Final[bool]

    def __init__(
        self,
        kernel: Kernel,
        shard: str,
        shard_index: int,
        link: Replication,
        spec: RedisClusterSpec,
    ) -> None:
        server = link.server
        assert isinstance(server, ClusterServer)
        super().__init__(kernel, f"{server.address}/bus")
        self.server = server
        self.link = link
        self.shard = shard
        self.shard_index = shard_index
        self.name = server.address
        self.spec = spec
        self.won_rank = kernel.claim_rank(f"{self.path}/won")
        self.bus_rank = kernel.claim_rank(f"{self.path}/election")
        self.draws = kernel.stream(self.path, "draws")
        self.phase_ns = kernel.stream(self.path, "phase").between(0, TICK_NS)
        self.gossips_all_suspects = GOSSIPS_ALL_SUSPECTS.applies_to(spec.version)

    def meet_nodes(self, nodes: tuple[Node, ...], owners: tuple[Owner, ...]) -> None:
        """Start in the steady state, knowing all other nodes."""
        self.views = {node: View(node) for node in nodes if node is not self}
        self.others = tuple(self.views.values())
        self.owners = owners
        self.epoch = max(owner.epoch for owner in owners)
        self.voted_ns = {}
        self.incarnation = self.server.process.incarnation

    # Role and state ----------------------------------------------------------------------------

    @property
    def is_responsive(self) -> bool:
        """Whether the node responds on the bus, which it does not while loading its data."""
        return self.server.process.running and not self.server.loading

    @property
    def has_slots(self) -> bool:
        """Whether this node considers itself a master with slots."""
        return self.server.is_master and self.owners[self.shard_index].node is self

    @property
    def majority(self) -> int:
        """The quorum: more than half of the masters with slots, including dead ones."""
        return len(self.owners) // 2 + 1

    def get_flag(self, node: Node) -> Flag:
        """Return the failure flag that this node has set for another."""
        return "ok" if node is self else self.views[node].flag

    # Restarts and idle periods -----------------------------------------------------------------

    def handle_restart(self, incarnation: int) -> None:
        """After a restart, reset everything that ``nodes.conf`` does not store."""
        if incarnation == self.incarnation:
            return
        now = self.kernel.now
        self.incarnation = incarnation
        self.started_ns = now
        self.minority_ns = self.election_ns = _LONG_AGO_NS
        self.voted_ns = {}
        for view in self.others:
            view.ping_ns, view.pong_ns, view.reports = -1, now, {}
            if view.flag == "pfail":
                view.flag = "ok"

    @property
    def is_settled(self) -> bool:
        """Whether this node's state is stable as long as the other nodes do not change."""
        return (
            all(self._has_settled(view) for view in self.others)
            and all(self.coverage_and_quorum()) == self.server.is_cluster_ok
            and not (self.may_campaign and self._could_win)
        )

    def _has_settled(self, view: View) -> bool:
        shard_index = view.node.shard_index
        if view.is_reachable:
            claimed, known = view.node.owners[shard_index], self.owners[shard_index]
            # Only the new owner's own PING updates a node, so one that is cut off from it stays.
            cannot_learn = claimed.epoch > known.epoch and claimed.node is not view.node
            return (claimed.epoch == known.epoch or cannot_learn) and view.flag == "ok"
        if view.flag == "pfail":
            reports = sum(
                master.node.get_flag(view.node) != "ok" for master in self._reachable_masters
            )
            # Reports are counted only when one arrives from another master.
            return not reports or reports + self.server.is_master < self.majority
        return view.flag == "fail"

    @property
    def _reachable_masters(self) -> Iterator[View]:
        """The masters that the node can reach."""
        return (view for view in self.others if view.is_reachable and view.node.has_slots)

    @property
    def _could_win(self) -> bool:
        owner = self.owners[self.shard_index].node
        voters = sum(master.node.get_flag(owner) == "fail" for master in self._reachable_masters)
        return voters >= self.majority

    def randomise_pongs(self, now: int) -> None:
        """Randomise the ages of the last PONGs; the replayed PINGs then make them realistic."""
        for view in self.others:
            if view.is_reachable:
                ago = self.kernel.stream(self.path, "pong").uniform()
                view.ping_ns = -1
                view.pong_ns = now - int(ago * self.spec.cluster_node_timeout / 2)

    def skip_idle_time(self, now: int) -> None:
        """Apply the effects of an idle period: state updates, and elections that cannot succeed."""
        if self.server.process.incarnation != self.incarnation:
            return  # it has died since, and its state is gone
        self.update_state(now)
        period_ns = 2 * self.election_timeout_ns + _ELECTION_DELAY_NS * 3 // 2
        if self.may_campaign and now - self.election_ns > period_ns > 0 and self.election_ns > 0:
            self.election_ns += (now - self.election_ns) // period_ns * period_ns

    # PING and PONG -----------------------------------------------------------------------------

    def run_cron(self, now: int) -> None:
        """Send one tick's PINGs, and suspect nodes that do not respond (``clusterCron``)."""
        timeout_ns = self.spec.cluster_node_timeout
        if now // TICK_NS % _TICKS_PER_PING == self.random_ping_tick:
            self._ping_random_node(now)
        for view in self.others:
            if view.ping_ns < 0:
                if now - view.pong_ns > timeout_ns // 2:
                    self._ping(view, now)
            elif view.is_reachable:
                self._exchange_ping(view, now)
            elif view.flag == "ok" and now - max(view.ping_ns, view.heard_ns) > timeout_ns:
                view.flag = "pfail"
                self.server.record("possibly-failing", node=view.node.name)

    @property
    def random_ping_tick(self) -> int:
        """The tick of each second at which it pings a random node."""
        return self.won_rank % _TICKS_PER_PING

    def _ping_random_node(self, now: int) -> None:
        """Sample five nodes, and ping the one with the oldest PONG."""
        drawn = (self._random_view() for _ in range(_SAMPLED))
        free = [view for view in drawn if view is not None and view.ping_ns < 0]
        if free:
            self._ping(min(free, key=lambda view: view.pong_ns), now)

    def _random_view(self) -> View | None:
        """Sample a known node; None means itself."""
        index = int(self.draws.uniform() * (len(self.others) + 1))
        return self.others[index] if index < len(self.others) else None

    def _ping(self, view: View, now: int) -> None:
        view.ping_ns = now
        if view.is_reachable:
            self._exchange_ping(view, now)

    def _exchange_ping(self, view: View, now: int) -> None:
        """Exchange PING and PONG: each node learns the other's view."""
        view.node.process_packet(self, now)
        view.pong_ns, view.ping_ns = now, -1
        if view.flag == "pfail" or (view.flag == "fail" and self._should_clear_fail(view, now)):
            view.flag = "ok"
        self.process_packet(view.node, now)

    def _should_clear_fail(self, view: View, now: int) -> bool:
        """Return whether to clear FAIL; slot owners must wait (``clearNodeFailureIfNeeded``)."""
        if self.owners[view.node.shard_index].node is not view.node:
            return True
        return now - view.failed_ns > 2 * self.spec.cluster_node_timeout

    def process_packet(self, sender: Node, now: int) -> None:
        """Process a message from another node (``clusterProcessPacket``)."""
        self.views[sender].heard_ns = now
        self.epoch = max(self.epoch, sender.epoch)
        claimed, known = sender.owners[sender.shard_index], self.owners[sender.shard_index]
        if claimed.epoch > known.epoch and claimed.node is sender:
            self.update_slot_owner(sender.shard_index, claimed)
        elif claimed.epoch < known.epoch:
            sender.update_slot_owner(sender.shard_index, known)
        for entry in sender.gossip():
            if entry.node is not self:
                self._process_gossip(entry, sender, now)

    def gossip(self) -> list[View]:
        """Return a message's gossip: the suspected nodes, and some others (``clusterSendPing``)."""
        count = min(max(3, (len(self.others) + 1) // 10), len(self.others) - 1)
        entries: list[View] = []
        for remaining in reversed(range(3 * count)):
            view = self._random_view()
            if view is None or view in entries:
                continue
            # Before 4.0 the first draws accept only failing nodes, and suspects are not appended.
            if (
                view.flag == "pfail"
                if self.gossips_all_suspects
                else remaining > 2 * count and view.flag == "ok"
            ):
                continue
            entries.append(view)
            if len(entries) == count:
                break
        if not self.gossips_all_suspects:
            return entries
        return entries + [view for view in self.others if view.flag == "pfail"]

    def _process_gossip(self, entry: View, sender: Node, now: int) -> None:
        """Process a node's report about a third node (``clusterProcessGossipSection``)."""
        view = self.views[entry.node]
        if sender.server.is_master:
            if entry.flag == "ok":
                view.reports.pop(sender, None)
            else:
                view.reports[sender] = now
                self._mark_failing_if_needed(view, now)
        if (
            self.gossips_all_suspects
            and entry.flag == "ok"
            and view.ping_ns < 0
            and not view.reports
        ):
            # Gossip carries the time in whole seconds.
            view.pong_ns = max(view.pong_ns, entry.pong_ns // NS_PER_S * NS_PER_S)

    def _mark_failing_if_needed(self, view: View, now: int) -> None:
        """Mark a node as FAIL if most masters report it (``markNodeAsFailingIfNeeded``)."""
        if view.flag != "pfail":
            return
        oldest_ns = now - 2 * self.spec.cluster_node_timeout
        view.reports = {
            reporter: reported_ns
            for reporter, reported_ns in view.reports.items()
            if reported_ns >= oldest_ns
        }
        if len(view.reports) + self.server.is_master < self.majority:
            return
        self.server.record("failing", node=view.node.name)
        self.receive_fail(view.node, now)
        if not self.server.is_master and not REPLICAS_BROADCAST_FAIL.applies_to(self.spec.version):
            return
        for other in self.others:
            if other.is_reachable and other.node is not view.node:
                other.node.receive_fail(view.node, now)

    def receive_fail(self, node: Node, now: int) -> None:
        """Process a FAIL message."""
        view = self.views[node]
        if view.flag != "fail":
            view.flag, view.failed_ns = "fail", now
            self.update_state(now)

    # The state of the cluster ------------------------------------------------------------------

    def coverage_and_quorum(self) -> tuple[bool, bool]:
        """Return whether the required slots are covered, and whether most masters are reachable."""
        flags = [self.get_flag(owner.node) for owner in self.owners]
        covered = "fail" not in flags or not self.spec.cluster_require_full_coverage
        return covered, flags.count("ok") >= self.majority

    def update_state(self, now: int) -> None:
        """Set the cluster state to ok or fail (``clusterUpdateState``)."""
        server = self.server
        flags = {view.flag for view in self.others}
        self.failure_summary = (
            "a node fails" if "fail" in flags else "a node may fail" if "pfail" in flags else "ok"
        )
        if (
            server.is_master
            and not server.is_cluster_ok
            and now - self.started_ns < _WRITABLE_DELAY_NS
        ):
            return
        covered, in_majority = self.coverage_and_quorum()
        if not in_majority:
            self.minority_ns = now
        is_ok = covered and in_majority
        if is_ok == server.is_cluster_ok:
            return
        min_ns, max_ns = _REJOIN_DELAY_NS
        rejoin_ns = min(max(self.spec.cluster_node_timeout, min_ns), max_ns)
        if is_ok and server.is_master and now - self.minority_ns < rejoin_ns:
            return
        server.is_cluster_ok = is_ok
        server.record("cluster-state-ok" if is_ok else "cluster-state-fail")

    # Migration ---------------------------------------------------------------------------------

    @property
    def orphaned_shard(self) -> int | None:
        """The orphaned shard that this replica should migrate to, if any.

        Source: ``clusterHandleSlaveMigration``. Among the shards with the most replicas, the
        replica with the lowest ID migrates.
        """
        master = self.owners[self.shard_index].node
        if (
            self.server.is_master
            or not self.server.is_cluster_ok
            or self.get_flag(master) == "fail"
        ):
            return None
        shards = [self._live_replicas(shard_index) for shard_index in range(len(self.owners))]
        fails = [self.get_flag(owner.node) == "fail" for owner in self.owners]
        max_replicas = max(
            len(replicas) for replicas, lost in zip(shards, fails, strict=True) if not lost
        )
        siblings = shards[self.shard_index]
        healthy = sum(self.get_flag(replica) == "ok" for replica in siblings)
        if (
            len(siblings) < max(max_replicas, _MIN_REPLICAS_TO_MIGRATE)
            or healthy <= self.spec.cluster_migration_barrier
        ):
            return None
        if (
            min(
                (
                    replica
                    for replicas in shards
                    if len(replicas) == max_replicas
                    for replica in replicas
                ),
                key=_node_id,
            )
            is not self
        ):
            return None
        orphans = (
            shard_index
            for shard_index, lost in enumerate(fails)
            if not lost and not shards[shard_index]
        )
        return next(filter(self._is_migration_target, orphans), None)

    def _is_migration_target(self, shard_index: int) -> bool:
        """Return whether an orphaned master qualifies for migration; it must have had a replica."""
        if MOVES_TO_PROMOTED.applies_to(self.spec.version):
            return len(self.spec.shards[shard_index]) > 1
        master = self.owners[shard_index].node.server
        return any(view.node.server.master is master for view in self.others)

    def _live_replicas(self, shard_index: int) -> list[Node]:
        """Return the replicas of a shard that have not failed."""
        owner = self.owners[shard_index].node
        nodes = (self, *(view.node for view in self.others))
        replicas = (node for node in nodes if node.shard_index == shard_index and node is not owner)
        return [node for node in replicas if self.get_flag(node) != "fail"]

    # Elections ---------------------------------------------------------------------------------

    def update_slot_owner(self, shard_index: int, owner: Owner) -> None:
        """Record a new owner of a shard's slots (``clusterUpdateSlotsConfigWith``)."""
        if owner.epoch <= self.owners[shard_index].epoch:
            return
        self.owners = (*self.owners[:shard_index], owner, *self.owners[shard_index + 1 :])
        if shard_index == self.shard_index and owner.node is not self:
            self.server.replicaof(owner.node.server)
            if FORGETS_OLD_ELECTION.applies_to(self.spec.version):
                self.election_ns = _LONG_AGO_NS
        self.update_state(self.kernel.now)

    @property
    def election_timeout_ns(self) -> int:
        """The election timeout; the next attempt starts after twice this time."""
        return max(2 * self.spec.cluster_node_timeout, _MIN_ELECTION_NS)

    @property
    def may_campaign(self) -> bool:
        """Whether the node is the replica of a failed master, and its data is fresh enough."""
        return self._should_replace_master and self._has_fresh_data

    @property
    def _should_replace_master(self) -> bool:
        owner = self.owners[self.shard_index].node
        if self.server.is_master or self.spec.cluster_replica_no_failover:
            return False
        return self.get_flag(owner) == "fail"

    @property
    def _has_fresh_data(self) -> bool:
        """Whether the node's data is recent enough (``cluster-replica-validity-factor``)."""
        factor, timeout_ns = (
            self.spec.cluster_replica_validity_factor,
            self.spec.cluster_node_timeout,
        )
        if not factor:
            return True
        if not self.link.was_linked:
            return False
        if self.link.since_ns >= 0:
            since_ns = self.link.since_ns
        else:
            since_ns = self.kernel.now if self.link.is_receiving else self.server.in_sync_ns
        age_ns = self.kernel.now - since_ns
        if age_ns > timeout_ns:
            age_ns -= timeout_ns
        return age_ns <= _REPL_PING_NS + factor * timeout_ns

    def _report_stale_data(self) -> None:
        """Log once that the data's age prevents an election (``clusterLogCantFailover``)."""
        is_too_stale = self._should_replace_master and not self._has_fresh_data
        if is_too_stale and not self.is_too_stale:
            self.server.record("unable-to-failover", reason="cluster-replica-validity-factor")
        self.is_too_stale = is_too_stale

    def handle_failover(self, now: int) -> None:
        """Schedule an election, start it, or keep waiting (``clusterHandleSlaveFailover``)."""
        self._report_stale_data()
        if not self.may_campaign:
            self.is_candidate = False
            return
        if self.views[self.owners[self.shard_index].node].failed_ns == now:
            return  # it learned of the failure after its last tick
        if now - self.election_ns > 2 * self.election_timeout_ns:
            self.rank, self.has_requested_votes, self.is_candidate = (
                self._compute_rank(),
                False,
                True,
            )
            random_ns = int(
                self.kernel.stream(self.path, "election").uniform() * _ELECTION_DELAY_NS
            )
            self.election_ns = now + _ELECTION_DELAY_NS + random_ns + self.rank * _RANK_DELAY_NS
            delay_ms = (self.election_ns - now) // 10**6
            self.server.record("election-delayed", rank=self.rank, delay_ms=delay_ms)
            return
        rank = self.rank if self.has_requested_votes else self._compute_rank()
        if rank > self.rank or RANKS_BY_ID.applies_to(self.spec.version):
            self.election_ns += (rank - self.rank) * _RANK_DELAY_NS
            self.rank = rank
        if now < self.election_ns or self.has_requested_votes:
            self.is_candidate = (
                self.is_candidate and now - self.election_ns <= self.election_timeout_ns
            )
            return
        if now - self.election_ns <= self.election_timeout_ns:
            self.has_requested_votes = True
            at_ns = now + self.phase_ns
            self.kernel.call_at(at_ns, self.bus_rank, lambda: self.ask_for_votes(forced=False))

    def _compute_rank(self) -> int:
        """Count the replicas of its master that have more data (``clusterGetSlaveRank``)."""
        own_offset, master = self.server.current_head().whole_writes, self.server.master
        by_id = RANKS_BY_ID.applies_to(self.spec.version)
        rivals = (
            view.node
            for view in self.others
            if view.node.shard_index == self.shard_index and view.flag != "fail"
        )
        return sum(
            (offset := rival.server.current_head().whole_writes) > own_offset
            or (by_id and offset == own_offset and _node_id(rival) < _node_id(self))
            for rival in rivals
            if rival.server.master is master
        )

    def ask_for_votes(self, *, forced: bool) -> None:
        """Increment the epoch, and request votes from all nodes (``clusterRequestFailoverAuth``).

        A candidate that has not yet seen this epoch uses the same one. Each master votes once per
        epoch, so one of two such candidates has to retry later. Requests and votes are each sent
        only after ``nodes.conf`` has been synced to disk.
        """
        if not self.is_responsive or self.server.is_master:
            return
        self.epoch += 1
        self.has_requested_votes, self.election_epoch, self.votes = True, self.epoch, 0
        self.server.record("election-started", epoch=self.epoch)
        request = Request(self, self.epoch, self.owners[self.shard_index].epoch, forced)
        host, path = self.server.process.host, self.server.network.path
        by_delay: dict[tuple[int, int], list[Node]] = {}
        for view in self.others:
            if view.is_reachable:
                remote = view.node.server.process.host
                back_ns = remote.fsync_ns + path(remote.name, host.name).delay_ns
                delays_ns = path(host.name, remote.name).delay_ns, back_ns
                by_delay.setdefault(delays_ns, []).append(view.node)
        sent_ns = self.kernel.now + host.fsync_ns
        for (outbound_ns, back_ns), nodes in by_delay.items():
            self._send_request(request, nodes, sent_ns + outbound_ns, back_ns)

    def _send_request(self, request: Request, nodes: list[Node], at_ns: int, back_ns: int) -> None:
        """Deliver a request to these nodes at ``at_ns``, and count their votes on arrival."""

        def deliver() -> None:
            votes = sum([node.is_responsive and node.grant_vote(request, at_ns) for node in nodes])
            if votes:
                self.kernel.call_at(
                    at_ns + back_ns, self.won_rank, lambda: self._count_votes(request, votes)
                )

        self.kernel.call_at(at_ns, self.bus_rank, deliver)

    def _count_votes(self, request: Request, votes: int) -> None:
        """Count votes, and become the master once they form a majority."""
        if request.epoch != self.election_epoch:
            return
        before, self.votes = self.votes, self.votes + votes
        if before < self.majority <= self.votes:
            self._become_master(Owner(request.epoch, self))

    def take_over(self) -> None:
        """Become the master without a vote (CLUSTER FAILOVER TAKEOVER), in a new epoch."""
        self.epoch += 1
        for view in self.others:
            if view.is_reachable:
                view.node.epoch = max(view.node.epoch, self.epoch)
        self._become_master(Owner(self.epoch, self))

    def grant_vote(self, request: Request, now: int) -> bool:
        """Adopt the request's epoch, and decide on a vote (``clusterSendFailoverAuthIfNeeded``)."""
        self.epoch = max(self.epoch, request.epoch)
        owner = self.owners[request.candidate.shard_index]
        if not self.has_slots or request.epoch < self.epoch or self.voted_epoch == self.epoch:
            return False
        if not request.forced and self.get_flag(owner.node) != "fail":
            return False
        if now - self.voted_ns.get(owner.node, _LONG_AGO_NS) < 2 * self.spec.cluster_node_timeout:
            return False
        if owner.epoch > request.known_epoch:
            return False
        self.voted_epoch = self.epoch
        self.voted_ns[owner.node] = now
        return True

    def _become_master(self, owner: Owner) -> None:
        """Take the slots, and broadcast the change (``clusterFailoverReplaceYourMaster``)."""
        if not self.is_responsive or self.server.is_master:
            return
        self.server.record("election-won", epoch=owner.epoch)
        self.is_candidate = False
        self.server.receive_in_flight()
        self.server.replicaof_no_one()
        # If it becomes a replica again, ``repl_down_since`` restarts at 0.
        self.link.was_linked = False
        self.update_slot_owner(self.shard_index, owner)
        for view in self.others:
            if view.is_reachable:
                view.node.update_slot_owner(self.shard_index, owner)
