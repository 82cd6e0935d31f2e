"""The history of one data store in a trial, which explains its split brains and lost writes."""

from collections.abc import Sequence
from itertools import groupby
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.harm import Losses, StoreDamage
from sengu.experiments.simulation.trials.master_terms import master_cause
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import Manager
from sengu.sim.clock import NS_PER_S
from sengu.sim.metering import StateMeter

_STALE_NS: Final = 60 * NS_PER_S
"""Heuristic: a replica that has missed the writes of this long a time is stale, not lagging."""


class PastSplitBrain(NamedTuple):
    """The duration of a split brain, and its initial cause."""

    lasted_ns: int = 0
    cause: Cause = NO_CAUSE


class _SplitBrain(NamedTuple):
    """The hosts of a store's two masters; ``restarted`` lists those that have restarted."""

    old: str
    new: str
    is_partitioned: bool
    restarted: tuple[str, ...]
    fencing_gap: Cause


class _StoreState(NamedTuple):
    """The hosts whose servers accept writes, those whose servers hang, and any split brain."""

    accepting: tuple[str, ...] = ()
    hung: tuple[str, ...] = ()
    split: _SplitBrain | None = None


class _Replication(NamedTuple):
    """The recipients of the writes to a store.

    Attributes:
        masters: the hosts whose servers accept writes.
        behind: the hosts of the other servers that do not get those writes.
        is_alone: clients write to the initial master, and no replica gets their writes.
        is_diverging: clients write to the older of two masters.
    """

    masters: tuple[str, ...] = ()
    behind: tuple[str, ...] = ()
    is_alone: bool = False
    is_diverging: bool = False


class StoreHistory:
    """Records the masters and the replication of a data store, or of one shard.

    The world may have had other incidents, so all counts are relative to the start of the record.

    Attributes:
        first_master: the master at that time.
        earlier_losses: what the store had lost by then.
        was_protected: it would then have survived the loss of the master's host.
    """

    def __init__(self, trial: Trial, manager: Manager) -> None:
        world = trial.world
        store = manager.store
        self._network = world.network
        self._manager = manager
        self._store = store
        self._pools = world.service.pools[store.name]

        self.was_protected = manager.is_protected
        self.first_master: Server = store.first_master
        if store.writable_masters and store.first_master not in store.writable_masters:
            self.first_master = store.writable_masters[0]
        self.earlier_losses = Losses(writes=store.lost_writes, total=store.total_losses)
        self._incarnations = {
            address: max(1, server.process.incarnation) for address, server in store.servers.items()
        }
        self._earlier_failback = manager.failback_cause
        self._earlier_promotion = store.stale_promotion

        path = f"faults/cause/{self._store.name}"
        states = StateMeter(world.kernel, path, self._read_state, _StoreState())
        replication = StateMeter(
            world.kernel, f"{path}/replication", self._read_replication, _Replication()
        )
        self._states = states.record_intervals()
        self._replication = replication.record_intervals()
        self._meters = states, replication

    def close(self) -> None:
        """Finish the open intervals."""
        for meter in self._meters:
            meter.close()

    def find_longest_split(self) -> PastSplitBrain:
        """Return the longest split brain; one without a cause if there was none."""
        states: list[_StoreState] = []
        episodes = []
        for is_split, group in groupby(self._states, key=lambda entry: entry[0].split is not None):
            entries = [*group]
            if is_split:
                onset, start_ns, _ = entries[0]
                _, _, end_ns = entries[-1]
                # At the onset, the manager may not have declared the new master yet.
                settled, _, _ = max(entries, key=lambda entry: entry[2] - entry[1])
                cause = _describe_split(self._manager, [*states, onset], settled)
                episodes.append(PastSplitBrain(end_ns - start_ns, cause))
            states += (state for state, _, _ in entries)
        return max(episodes, key=lambda episode: episode.lasted_ns, default=PastSplitBrain())

    def explain_loss(self, trial: Trial, harm: StoreDamage, *, has_failed_over: bool) -> Cause:
        """Return why the store has lost writes in a finished trial."""
        if harm.is_total:
            return self._describe_total_loss()
        if self._manager.failback_cause and not self._earlier_failback:
            return self._manager.failback_cause
        if has_failed_over and self._store.writable_masters == (self.first_master,):
            return Cause(
                "the old master becomes master again, but lacks the writes of its successor",
                key="failback",
            )

        split = self.find_longest_split().cause
        is_written = split and any(state.is_diverging for state, _, _ in self._replication)
        if stale := self._describe_stale_promotion(trial):
            return Cause("{}; {}", (stale, split), key="both") if is_written else stale

        # A second master that no client uses loses nothing.
        if is_written:
            return split
        if not has_failed_over:
            return self._describe_rollback()

        alone_ns = sum(end - start for state, start, end in self._replication if state.is_alone)
        if alone_ns > NS_PER_S:
            text = (
                "$the_master keeps acknowledging writes that reach no replica, and is then replaced"
            )
            return master_cause(text, key="unreplicated-writes", kind="partitioned-master")
        text = "the promoted replica had not received the last writes"
        return Cause(text, key="replication-lag", kind="replication-lag")

    def _describe_total_loss(self) -> Cause:
        text = "$the_master restarts without data"
        if len(self._store.servers) > 1:
            text += ", and its replicas copy the empty data set"
            return master_cause(text, key="empty-restart-replicated")
        return master_cause(text, key="empty-restart")

    def _describe_rollback(self) -> Cause:
        """Return why writes are lost although no replica was promoted."""
        if self._manager.needs_bootstrap:
            text = "members diverge, and one side's writes are dropped: {}"
            return Cause(text, (self._manager.fencing_gap,), key="diverged-members")
        if len(self._store.servers) == 1:
            text = "the server restarts without the writes that it had not saved to disk"
            return Cause(text, key="unsaved-writes")
        text = "$the_master restarts with stale or no data, and its replicas resynchronise from it"
        return master_cause(text, key="stale-restart")

    def _describe_stale_promotion(self, trial: Trial) -> Cause:
        """Report the promotion of a replica that was already stale when the last fault began."""
        # Each promotion of a broken replica records a new cause, even if its words are the same.
        cause = self._store.stale_promotion
        if cause and cause is not self._earlier_promotion:
            return cause

        starts_ns = (trial.start_ns + fault.at_ns for fault in trial.config.faults)
        last_fault_ns = max(starts_ns, default=0)
        missed_ns: dict[str, int] = {}
        for state, start_ns, end_ns in self._replication:
            stale = [host for host in state.masters if missed_ns.get(host, 0) >= _STALE_NS]
            if stale and start_ns >= last_fault_ns:
                text = "{} is promoted although it lacks the writes since the earlier fault"
                return Cause(text, (stale[0],), key="stale-replica-promoted")
            if state.masters:
                lasted_ns = max(0, min(end_ns, last_fault_ns) - max(start_ns, trial.fault_ns))
                missed_ns = {host: missed_ns.get(host, 0) + lasted_ns for host in state.behind}
        return NO_CAUSE

    def _read_state(self) -> _StoreState:
        accepting = tuple(map(_host, self._store.writable_masters))
        hung = tuple(
            _host(server)
            for server in self._store.servers.values()
            if server.process.alive and not server.process.running
        )
        split = self._read_split() if len(accepting) > 1 else None
        return _StoreState(accepting=accepting, hung=hung, split=split)

    def _rank_masters(self) -> list[Server]:
        """Return the writable masters, the newest last."""
        first = self.first_master
        return sorted(
            self._store.writable_masters,
            key=lambda server: (not self._manager.is_superseded(server), server is not first),
        )

    def _read_split(self) -> _SplitBrain:
        old, *_, new = self._rank_masters()
        return _SplitBrain(
            old=_host(old),
            new=_host(new),
            is_partitioned=not self._network.route(_host(old), _host(new)).open,
            restarted=tuple(_host(each) for each in (old, new) if self._has_restarted(each)),
            fencing_gap=self._manager.fencing_gap,
        )

    def _has_restarted(self, server: Server) -> bool:
        return server.process.incarnation > self._incarnations[server.address]

    def _read_replication(self) -> _Replication:
        store = self._store
        if len(store.servers) == 1:
            return _Replication()

        replicas = {master: [*store.in_sync_replicas(master)] for master in store.writable_masters}
        current = set(replicas).union(*replicas.values())
        has_no_replica = replicas.get(self.first_master) == []
        old_masters = self._rank_masters()[:-1] if len(replicas) > 1 else []
        return _Replication(
            masters=tuple(map(_host, replicas)),
            behind=tuple(_host(each) for each in store.servers.values() if each not in current),
            is_alone=has_no_replica and self._is_written(self.first_master),
            is_diverging=any(map(self._is_written, old_masters)),
        )

    def _is_written(self, master: Server) -> bool:
        """Return whether clients write to a master, or to a node that shares its writes."""
        writers = self._store.co_writers(master)
        return any(server in writers for pool in self._pools for server, _ in pool.write_shares)


def _describe_split(manager: Manager, states: Sequence[_StoreState], settled: _StoreState) -> Cause:
    """Describe how a split brain arose; the last of ``states`` is its onset.

    ``settled``, the longest-lasting state, identifies the old and the new master.
    """
    onset = states[-1].split
    assert onset is not None and settled.split is not None
    old = settled.split.old
    new = settled.split.new
    gap = settled.split.fencing_gap
    if manager.needs_bootstrap:  # Such a cluster promotes no one without a majority.
        return Cause("{} and {} both accept writes: {}", (old, new, gap), key="two-primaries")

    promotion = states[-1]
    for state in reversed(states):
        if new not in state.accepting:
            break
        promotion = state

    promotes = f"{manager.title} promotes {{}}"
    if old in promotion.hung:
        text = promotes + " while {} hangs, {} resumes as a $master, and {}"
        return master_cause(text, (new, old, old, gap), key=f"resumed-master/{manager.title}")

    # A server may restart before the failover is complete, or after it.
    was_only_partitioned = onset.is_partitioned and old in promotion.accepting
    if old in onset.restarted and not was_only_partitioned:
        text = promotes + ", {} restarts as a $master, and {}"
        key = f"restarted-master/{manager.title}"
        return master_cause(text, (new, old, gap), key=key, kind="restarted-master")

    if onset.is_partitioned:
        text = promotes + " while {} is unreachable, and {}"
        return Cause(text, (new, old, gap), key=f"unreachable-master/{manager.title}")
    text = promotes + " while {} is still a $master, and {}"
    return master_cause(text, (new, old, gap), key=f"running-master/{manager.title}")


def _host(server: Server) -> str:
    return server.process.host.name
