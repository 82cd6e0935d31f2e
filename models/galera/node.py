"""A MariaDB server with Galera: its answers to clients, and state transfer.

Model card: ``docs/models/galera.md``. Source: ``replicator_smm.cpp`` (when a state transfer is
needed), MariaDB's ``wsrep_mysqld.cc`` (error 1047 while it is not ready).
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.consensus_data import ConsensusData
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.models.galera.member import Member, View
from sengu.models.galera.spec import GaleraSpec
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.network import Network
from sengu.sim.state import computed, hidden, state

if TYPE_CHECKING:
    from sengu.models.galera.store import GaleraStore

_IST_TIME: Final[Distribution] = Uniform(0.03, 0.3)
"""Measured time for a running node to receive the writes that it has missed (IST)."""
_EXIT_DELAY: Final[Distribution] = Uniform(1.0, 1.2)
"""Measured: from SIGTERM to the end of the process."""


class GaleraNode(ConsensusData):
    """A database node of a Galera cluster.

    ``synced`` is true while the node is a full member of the primary view (``wsrep_ready``), and
    ``synced_view`` is the number of the view in which it became synced. ``desynced`` is
    ``wsrep_desync``. ``nodes`` are all database nodes of the cluster.
    """

    spec: Final[GaleraSpec]
    member: Final[Member]
    store: GaleraStore | None = hidden(None)
    nodes: tuple[GaleraNode, ...] = state(())
    synced: bool = state(False)
    synced_view: int = hidden(0)
    desynced: bool = state(False)

    def __init__(
        self, member: Member, spec: GaleraSpec, branches: Branches, network: Network
    ) -> None:
        super().__init__(member.process, branches, network)
        self.spec, self.member = spec, member
        member.on_view = self._handle_view
        member.process.program = self

    # State seen by clients ---------------------------------------------------------------------

    @property
    def answers_reads(self) -> bool:
        """Whether it answers reads. Outside the primary component they fail with error 1047."""
        return self.listening and self.synced

    @property
    def read_only(self) -> bool:
        """Always False, because a Galera node rejects writes with error 1047 instead."""
        return False

    @property
    def is_master(self) -> bool:
        """Whether the node accepts writes, or would if all other nodes acknowledged them."""
        return self.answers_reads

    @property
    def _may_write(self) -> bool:
        process = self.process
        return (
            process.running and self.is_master and not (process.latent_noticed or process.disk_full)
        )

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is acknowledged, after every other node has it."""
        return self._may_write and self.member.is_operational and not self.blocking_disk

    @property
    def blocks_writes(self) -> bool:
        """Whether writes block until an unresponsive or stalled node continues or is removed."""
        return self._may_write and not self.accepts_writes

    @computed
    def blocking_disk(self) -> str:
        """The host of the stalled disk: its own, or that of a node that pauses the component.

        A node that cannot apply writes sends flow control, unless it is desynced. That takes 16
        writes times the square root of the number of members (``gcs_fc_stop_begin`` and
        ``_set_fc_limits`` in ``gcs.cpp``), which are ignored here. The node still sends keepalives.
        """
        stalled = [node for node in (self, *self.nodes) if node.has_stalled_disk]
        for node in stalled:
            is_peer = node.synced and not node.desynced and node.member.view == self.member.view
            if node is self or is_peer:
                return node.process.host.name
        return ""

    @property
    def refusal(self) -> Refusal:
        """The reason why a running node acknowledges no writes, and the option responsible."""
        if not self.synced:
            return Refusal("has no majority (error 1047)", key="no-majority")
        if not self.member.is_operational:
            return Refusal(
                "waits for an unresponsive node",
                key="unresponsive-node",
                option="evs_suspect_timeout",
            )
        return super().refusal

    @property
    def can_become_master(self) -> bool:
        """Whether clients can connect to it, since any node can accept writes."""
        return self.listening

    def answer(self, question: str) -> bool | None:
        """Answer a health check. All checks log in; ``clustercheck`` also requires state Synced."""
        return not self.refuses_logins and (not question or (self.synced and not self.desynced))

    @property
    def display_state(self) -> str:
        """The node's state in timelines: synced, or the reason why it accepts no writes."""
        if self.phase != "open":
            return self.phase
        if not self.synced:
            view = self.member.view
            return "joining" if view is not None and view.primary else "non-primary"
        return "synced" if self.member.is_operational and not self.blocking_disk else "waits"

    # Membership --------------------------------------------------------------------------------

    def receive(self, source: ReplicatedData | None) -> None:
        """Replicate from ``source``. If it is None, later writes diverge from other components'."""
        super().receive(source)
        if source is None:
            self.head = self.branches.fork(self.head)

    def _handle_view(self, view: View) -> None:
        """Handle a new view: continue, refuse all queries, or request a state transfer."""
        if not view.primary:
            self._become_unready()
        elif not self.synced and self.phase in ("joining", "open"):
            donor = self.store.donor(view) if self.store is not None else None
            was_serving = donor is not None and donor.synced and donor.synced_view != view.number
            ahead = donor is not None and (
                was_serving
                or self.branches.has_extra_records(donor.current_head(), self.current_head())
            )
            if ahead:
                self.schedule_transition(
                    _IST_TIME if self.listening else self.spec.ist_time, self._sync
                )
            else:
                self._sync()

    def _become_unready(self) -> None:
        self.change.clear()
        if self.synced:
            self.synced = False
            self.record("not-ready")
            self.notify_role_listeners()

    def _sync(self) -> None:
        """Finish joining: "Synchronized with group, ready for connections"."""
        view = self.member.view
        donor = self.store.donor(view) if self.store is not None and view is not None else None
        if donor is not None:
            self.copy(donor)
        self.phase, self.synced = "open", True
        self.synced_view = view.number if view is not None else 0
        self.record("synced")
        self.notify_role_listeners()

    # Process lifecycle -------------------------------------------------------------------------

    def settle(self) -> None:
        """Begin in the steady state."""
        self.change.clear()
        self.phase, self.synced = "open", True

    def on_start(self) -> None:
        """Recover the position of its data, and then connect to the other nodes."""
        self.phase = "starting"
        self.schedule_transition(self.spec.start_time, self._connect)

    def _connect(self) -> None:
        if self.process.host.name in self.spec.begins_alone:
            self.record("not-safe-to-bootstrap")
            self.process.exit()
            return
        self.phase = "joining"
        self.member.connect()

    def terminate(self) -> None:
        """Close the port, leave the cluster, and exit."""
        if self.phase == "stopping":
            return
        self.phase, self.synced = "stopping", False
        self.disconnections += 1
        self.record("shutdown")
        self.member.leave()
        self.notify_role_listeners()
        self.schedule_transition(_EXIT_DELAY, self.process.finished)

    def on_stop(self) -> None:
        """Reset the state after the process has ended. Committed transactions are on disk."""
        self.change.clear()
        self.receive(None)
        self.phase, self.synced, self.desynced = "down", False, False
        self.member.on_stop()
        self.notify_role_listeners()

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a pause."""
        self.member.on_resume(paused_ns)
