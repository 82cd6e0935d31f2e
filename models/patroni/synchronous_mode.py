"""``synchronous_mode``: choosing the standbys that commits wait for, and that may be promoted.

Source: ``process_sync_replication`` in ``ha.py``, and ``SyncHandler`` in ``postgresql/sync.py``. A
standby is added to PostgreSQL first and to the DCS second, and removed in the opposite order.

**Before 3.1.2, Patroni compares its choice only with the DCS.** On startup it rewrites PostgreSQL's
configuration without the standby's name. After a restart, commits therefore wait for no standby
although the DCS says that they do.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.patroni.cluster import Cluster, Sync
from sengu.models.patroni.versions import CHECKS_STANDBY_NAMES, STRICT_KEEPS_STANDBYS
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.patroni.patroni import Patroni


_TAKES_EFFECT_NS: Final = from_seconds(2)
_ANY: Final = ("*",)
_NOBODY: Final = ("__patroni_strict_sync_replica_placeholder__",)


class SynchronousMode:
    """Synchronous mode in one Patroni.

    ``opted_out`` is set while this member shuts down, so that the leader does not choose it as a
    synchronous standby.
    """

    def __init__(self, patroni: Patroni) -> None:
        self.patroni = patroni
        self.opted_out = False

    def settle(self) -> Mapping[str, object]:
        """Start with a synchronous standby; return the ``sync`` key to publish."""
        if not self.patroni.spec.synchronous_mode:
            return {}
        server, members = self.patroni.server, self.patroni.members
        picked = self._select_standbys(
            name
            for name, member in members.items()
            if member.server.primary is server and not member.tags.nosync
        )
        wanted = self._sync_key_for(picked)
        self._apply(wanted)
        return {"sync": wanted}

    def _sync_key_for(self, names: tuple[str, ...]) -> Sync:
        """Return the value of the ``sync`` key for these synchronous standbys."""
        return Sync(self.patroni.name, names)

    def _apply(self, sync: Sync) -> None:
        """Configure PostgreSQL to wait for these standbys."""
        self.patroni.server.set_synchronous_standby_names(self._standby_names(sync.standbys))

    def _is_applied(self, sync: Sync) -> bool:
        return self.patroni.server.synchronous_standby_names == self._standby_names(sync.standbys)

    def pick_standbys(self, cluster: Cluster) -> tuple[str, ...]:
        """Choose the synchronous standbys among the streaming members."""
        patroni = self.patroni
        streaming = {standby.process.host.name for standby in patroni.server.streaming_standbys}
        eligible = (
            name
            for name, member in cluster.members.items()
            if name in streaming and member.phase == "running" and not member.nosync
        )
        return self._select_standbys(eligible, cluster.sync.standbys)

    def _select_standbys(
        self, eligible: Iterable[str], current_standbys: Collection[str] = ()
    ) -> tuple[str, ...]:
        """Return the best standbys, preferring promotable ones and then the current ones.

        Source: ``SyncHandler.current_state`` of Patroni 3.0.2 and 4.1.4.
        """
        tags = {name: member.tags for name, member in self.patroni.members.items()}
        ranked = sorted(
            eligible,
            key=lambda name: (tags[name].is_unpromotable, name not in current_standbys, name),
        )
        return tuple(sorted(ranked[: self.patroni.spec.synchronous_node_count]))

    @property
    def _keeps_standbys(self) -> bool:
        """Whether standbys stay in the ``sync`` key until others can replace them."""
        spec = self.patroni.spec
        return spec.synchronous_mode_strict and STRICT_KEEPS_STANDBYS.applies_to(spec.version)

    def _is_stranded(self, cluster: Cluster) -> bool:
        """Return whether this leader has no eligible standby, and so keeps its ``sync`` key."""
        is_own_key = cluster.sync.leader == self.patroni.name
        return self._keeps_standbys and is_own_key and not self.pick_standbys(cluster)

    def is_settled(self, cluster: Cluster) -> bool:
        """Return whether the leader's next cycle would leave the synchronous standbys unchanged."""
        patroni = self.patroni
        if not patroni.spec.synchronous_mode:
            return True
        if self._is_stranded(cluster):
            return self._is_applied(cluster.sync)
        wanted = self._sync_key_for(self.pick_standbys(cluster))
        checks_postgresql = CHECKS_STANDBY_NAMES.applies_to(patroni.spec.version)
        return cluster.sync == wanted and (not checks_postgresql or self._is_applied(wanted))

    def _standby_names(self, standbys: tuple[str, ...]) -> tuple[str, ...]:
        """Return ``synchronous_standby_names`` for these members."""
        if not standbys and self.patroni.spec.synchronous_mode_strict:
            return _NOBODY if self._keeps_standbys else _ANY
        return tuple(self.patroni.members[name].server.address for name in standbys)

    def process(self, cluster: Cluster) -> Work[None]:
        """Switch to better synchronous standbys, if there are any."""
        patroni = self.patroni
        if not patroni.spec.synchronous_mode or self.is_settled(cluster):
            return
        if self._is_stranded(cluster):
            self._apply(cluster.sync)
            return
        picked, revision = self.pick_standbys(cluster), cluster.sync_revision
        common = self._sync_key_for(tuple(name for name in cluster.sync.standbys if name in picked))
        if common != cluster.sync and not (
            revision := (yield from self._write_sync_key(common, revision))
        ):
            return
        self._apply(self._sync_key_for(picked))
        if picked != common.standbys:
            yield Wait(patroni.kernel.now + _TAKES_EFFECT_NS)
            yield from self._write_sync_key(self._sync_key_for(picked), revision)

    def _write_sync_key(self, sync: Sync, revision: int) -> Work[int]:
        """Compare and swap the key (``write_sync_state``); return its new revision, or 0."""
        dcs = self.patroni.dcs
        item = dcs.keys.get("sync") if (yield from dcs.put("sync", sync, revision)) else None
        return item.revision if item is not None and item.value == sync else 0

    def prepare_promotion(self, cluster: Cluster) -> Work[bool]:
        """Make this member the leader in the ``sync`` key; return False on a conflict."""
        patroni = self.patroni
        if not patroni.spec.synchronous_mode:
            return True

        kept: tuple[str, ...] = ()
        if self._keeps_standbys:
            members = (cluster.sync.leader, *cluster.sync.standbys)
            kept = tuple(sorted(name for name in members if name and name != patroni.name))
        if not (yield from self._write_sync_key(Sync(patroni.name, kept), cluster.sync_revision)):
            return False
        patroni.server.set_synchronous_standby_names(self._standby_names(kept))
        return True

    def leave(self) -> Work[None]:
        """Ask the leader to choose another synchronous standby; wait for at most two cycles.

        This keeps commits from waiting for a standby that is stopping (``while_not_sync_standby``).
        """
        patroni = self.patroni
        if not patroni.spec.synchronous_mode or patroni.tags.nosync:
            return
        self.opted_out = True
        if (yield from patroni.dcs.touch_member(patroni.as_member())):
            until_ns = patroni.kernel.now + 2 * patroni.spec.timers.loop_wait_ns
            while (
                patroni.name in patroni.cached_cluster.sync.standbys
                and patroni.kernel.now < until_ns
            ):
                yield Wait(patroni.kernel.now + _TAKES_EFFECT_NS)

    def on_restart(self) -> None:
        """Rewrite the configuration of a running server, as Patroni does on startup."""
        if not CHECKS_STANDBY_NAMES.applies_to(self.patroni.spec.version):
            self.patroni.server.set_synchronous_standby_names(())


# ``synchronous_mode: quorum``: a commit waits for any standby, and a vote finds an up-to-date one.
#
# Source: ``_process_quorum_replication`` in ``ha.py``, and ``quorum.py``, since 4.0.0. If a commit
# waits for ``number`` of the ``voters``, a candidate needs ``voters - number`` other votes, so that
# every commit is on the candidate or on one of its voters. The invariant must also hold during
# changes: a standby is added as a voter before commits wait for it, and removed in the opposite
# order.


def create_synchronous_mode(patroni: Patroni) -> SynchronousMode:
    """Return the handler for a Patroni's ``synchronous_mode``."""
    by_quorum = patroni.spec.synchronous_mode == "quorum"
    return QuorumCommit(patroni) if by_quorum else SynchronousMode(patroni)


class QuorumCommit(SynchronousMode):
    """Quorum commit mode in one Patroni."""

    def _sync_key_for(self, names: tuple[str, ...]) -> Sync:
        number = min(self.patroni.spec.synchronous_node_count, len(names))
        return Sync(self.patroni.name, names, len(names) - number)

    def _select_standbys(
        self, eligible: Iterable[str], current_standbys: Collection[str] = ()
    ) -> tuple[str, ...]:
        """Return all promotable standbys; use unpromotable ones only if there are too few."""
        names = sorted(eligible)
        can_become_master = tuple(
            name for name in names if not self.patroni.members[name].tags.is_unpromotable
        )
        enough = len(can_become_master) >= self.patroni.spec.synchronous_node_count
        return can_become_master if enough else super()._select_standbys(names, current_standbys)

    def _apply(self, sync: Sync) -> None:
        """Configure PostgreSQL to wait for the required number of voters."""
        number = len(sync.standbys) - sync.quorum
        self.patroni.server.set_synchronous_standby_names(
            self._standby_names(sync.standbys), number or 1
        )

    def _is_applied(self, sync: Sync) -> bool:
        server, number = self.patroni.server, len(sync.standbys) - sync.quorum
        named = server.synchronous_standby_names == self._standby_names(sync.standbys)
        return named and server.synchronous_number == (number or 1)

    def process(self, cluster: Cluster) -> Work[None]:
        """Update the voters and the standbys that commits wait for."""
        if self.is_settled(cluster):
            return
        if self._is_stranded(cluster):
            self._apply(cluster.sync)
            return
        current, picked, revision = cluster.sync, self.pick_standbys(cluster), cluster.sync_revision
        retained = self._sync_key_for(tuple(name for name in current.standbys if name in picked))
        if retained != current:
            if retained.standbys:
                self._apply(retained)
            if not (revision := (yield from self._write_sync_key(retained, revision))):
                return
            self._apply(retained)
        wanted = self._sync_key_for(picked)
        if wanted != retained and not (yield from self._write_sync_key(wanted, revision)):
            return
        self._apply(wanted)

    def prepare_promotion(self, cluster: Cluster) -> Work[bool]:
        """Keep the number of members that commits wait for, counting the old leader."""
        sync, name = cluster.sync, self.patroni.name
        if not sync.leader:
            return (yield from super().prepare_promotion(cluster))
        others = tuple(member for member in (sync.leader, *sync.standbys) if member != name)
        number = len(sync.standbys) - sync.quorum
        self.patroni.server.set_synchronous_standby_names(self._standby_names(others), number or 1)
        return True
