"""A MySQL server with Group Replication: member state, role and client requests.

Model card: ``docs/models/group_replication.md``.
"""

from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.consensus_data import ConsensusData
from sengu.models.group_replication.spec import GroupReplicationSpec
from sengu.sim.network import Network
from sengu.sim.state import computed, hidden, state

if TYPE_CHECKING:
    from sengu.models.group_replication.group import Group

MemberState = Literal["OFFLINE", "RECOVERING", "ONLINE", "ERROR"]
"""A member's own ``MEMBER_STATE`` in ``performance_schema.replication_group_members``."""


class View(NamedTuple):
    """A membership view that a majority has agreed on.

    ``members`` holds the members' addresses, in the order in which they joined. ``primary`` is the
    member that accepts writes, and is empty while no member is ONLINE.
    """

    number: int
    members: tuple[str, ...]
    primary: str


class GroupMember(ConsensusData):
    """A MySQL server in a replication group.

    Attributes:
        view: the last view that it received; None outside any group.
        suspects: the members that it reports as UNREACHABLE.
        super_read_only: the current value, which the plugin switches.
        clean: whether its last shutdown was clean.
        uuid: a stand-in for the random ``server_uuid``.
    """

    spec: Final[GroupReplicationSpec]
    weight: Final[int]
    uuid: float = hidden(0.0)
    group: Group | None = state(None)
    member_state: MemberState = state("OFFLINE")
    view: View | None = state(None)
    suspects: frozenset[str] = state(frozenset())
    super_read_only: bool = state(True)
    offline_mode: bool = state(False)
    clean: bool = hidden(True)

    def __init__(
        self, process: Process, spec: GroupReplicationSpec, branches: Branches, network: Network
    ) -> None:
        super().__init__(process, branches, network)
        self.spec = spec
        self.weight = spec.weight_of(process.host.name)
        self.draw_uuid()
        process.program = self

    def draw_uuid(self) -> None:
        """Draw the server's UUID, which breaks ties in elections."""
        self.uuid = self.kernel.stream(self.path, "server-uuid").uniform()

    # State seen by clients ---------------------------------------------------------------------

    @property
    def answers_reads(self) -> bool:
        """Whether the server serves reads; both the primary and the secondaries do."""
        return self.listening and not self.offline_mode

    @property
    def refuses_logins(self) -> bool:
        """Whether the server rejects clients, as it does with error 3032 in ``offline_mode``."""
        return self.offline_mode or super().refuses_logins

    @property
    def read_only(self) -> bool:
        """Whether the server rejects writes with error 1290."""
        return self.super_read_only

    @property
    def is_master(self) -> bool:
        """Whether the server considers itself the primary, or is writable outside any group."""
        if self.view is None:
            return not self.super_read_only
        return self.view.primary == self.address and self.member_state == "ONLINE"

    @property
    def is_writable_primary(self) -> bool:
        """Whether it passes a strict health check: ONLINE, PRIMARY, and not ``super_read_only``."""
        return self.view is not None and self.is_master and not self.super_read_only

    @property
    def is_leaving(self) -> bool:
        """Whether the server is shutting down but still in the group; new connections then hang."""
        return self.phase == "stopping" and self.view is not None

    @property
    def sees_majority(self) -> bool:
        """Whether the server considers a majority of the group reachable."""
        return self.view is not None and 2 * len(self.suspects) < len(self.view.members)

    @computed
    def has_consensus(self) -> bool:
        """Whether the server's writes reach consensus; a server outside any group needs none."""
        return self.view is None or (self.group is not None and self.group.reaches_consensus(self))

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is acknowledged."""
        process = self.process
        return (
            process.running
            and self.phase == "open"
            and not (self.super_read_only or self.offline_mode)
            and not (process.latent_noticed or process.disk_full)
            and self.has_consensus
            and not self.blocking_disk
        )

    @property
    def blocks_writes(self) -> bool:
        """Whether writes block waiting for other members or a disk instead of failing."""
        waits = not self.has_consensus or bool(self.blocking_disk)
        return self.process.running and waits and not self.super_read_only

    @property
    def blocking_disk(self) -> str:
        """The host of the stalled disk: its own or, with consistency ``AFTER``, any member's.

        Consensus needs no disk, so a stalled member is not expelled.
        """
        if self.has_stalled_disk or not self.spec.waits_for_all_members:
            return super().blocking_disk
        members = self.group.members if self.group is not None else {}
        peers = (members[address] for address in (self.view.members if self.view else ()))
        online = (peer for peer in peers if peer.member_state == "ONLINE")
        return next((peer.process.host.name for peer in online if peer.has_stalled_disk), "")

    @property
    def refusal(self) -> Refusal:
        """The reason why a running primary acknowledges no writes, and the option responsible."""
        if self.super_read_only:
            return Refusal("is read-only", key="read-only", option="super_read_only")
        if not self.has_consensus:
            waits_for_all = self.spec.waits_for_all_members and self.sees_majority
            option = "group_replication_consistency" if waits_for_all else ""
            return Refusal("waits for the other members", key="no-consensus", option=option)
        return super().refusal

    @property
    def can_become_master(self) -> bool:
        """Whether the server is a secondary that has all transactions."""
        return self.member_state == "ONLINE" and not self.is_master

    def answer(self, question: str) -> bool | None:
        """Answer a health check, like a local script that queries ``replication_group_members``."""
        if self.process.logins_refused:
            return False
        if question.endswith(("master", "primary")) or question == "/":
            return self.is_writable_primary
        is_secondary = self.view is not None and not self.is_master
        return not question.endswith(("slave", "replica", "secondary")) or is_secondary

    @property
    def display_state(self) -> str:
        """The state shown in timelines: the member's role, or the reason why it has none."""
        if self.phase != "open":
            return self.phase
        if self.view is None:
            if self.member_state == "ERROR":
                return "error"
            return "joining" if self.super_read_only else "no group"
        if not self.sees_majority:
            return "no majority"
        if self.member_state == "RECOVERING":
            return "recovering"
        return "primary" if self.is_master else "secondary"

    # Membership --------------------------------------------------------------------------------

    def adopt(self, view: View) -> None:
        """Install a new view, which the log reports as "Group membership changed"."""
        was_primary = self.is_master
        self.view = view
        self.suspects &= frozenset(view.members)
        if view.primary != self.address:
            self.super_read_only = True
            self.change.clear()
        elif self.super_read_only:
            self.schedule_transition(self.spec.applier_lag, self._enable_writes)
        if was_primary != self.is_master:
            self.notify_role_listeners()

    def _enable_writes(self) -> None:
        """Switch ``super_read_only`` off, now that all earlier transactions are applied."""
        self.super_read_only = False
        self.process.reveal_latent_faults()
        self.record("role", role="primary")
        self.notify_role_listeners()

    def go_online(self) -> None:
        """Finish distributed recovery, and enter the state ONLINE."""
        self.member_state = "ONLINE"
        self.record("online")

    def enter_error_state(self) -> None:
        """Leave the group involuntarily: enter state ERROR, and refuse writes."""
        self.view, self.suspects = None, frozenset()
        self.member_state, self.super_read_only = "ERROR", True
        self.change.clear()
        self.notify_role_listeners()

    def run_exit_action(self) -> None:
        """Carry out ``group_replication_exit_state_action``."""
        action = self.spec.exit_state_action
        self.record("exit-state-action", value=action)
        if action == "ABORT_SERVER":
            self.process.exit()
        elif action == "OFFLINE_MODE":
            self.offline_mode = True
            self.disconnections += 1

    def run_standalone(self) -> None:
        """Run outside any group, with ``super_read_only`` as configured.

        If a start finds no group, the plugin restores the configured value
        (``leave_group_and_terminate_plugin_modules`` in ``plugin.cc``).
        """
        self.member_state = "OFFLINE"
        self.super_read_only = self.spec.super_read_only
        if not self.super_read_only:
            # Its writes diverge from the group's from now on.
            self.snapshot_position()
            self.head = self.branches.fork(self.head)
        self.record("no-group", super_read_only="ON" if self.super_read_only else "OFF")
        self.notify_role_listeners()

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Run crash recovery if necessary, and open the port."""
        self.phase, self.super_read_only, self.offline_mode = "starting", True, False
        if self.group is not None:
            self.group.renew_links(self)
        self.schedule_transition(
            self.spec.start_time if self.clean else self.spec.crash_recovery, self._open_port
        )

    def _open_port(self) -> None:
        self.phase, self.clean = "open", False
        self.record("ready-for-connections")
        if self.spec.group_replication_start_on_boot and self.group is not None:
            self.group.joining[self.address].begin()
        else:
            self.run_standalone()

    def settle(self, view: View) -> None:
        """Start in the steady state, as a member of the group."""
        self.change.clear()
        self.phase, self.member_state, self.clean = "open", "ONLINE", False
        self.view = view
        self.super_read_only = view.primary != self.address

    def terminate(self) -> None:
        """Leave the group, and then exit."""
        if self.phase == "stopping":
            return
        self.record("shutdown")
        self.phase = "stopping"
        if self.group is not None:
            self.group.shutdowns[self.address].begin()

    def on_stop(self) -> None:
        """Reset the state after the process has ended. Committed transactions are on disk."""
        self.change.clear()
        self.receive(None)
        if self.group is not None and self.view is not None:
            self.group.disconnect(self)
        self.clean = self.phase == "stopping"
        self.phase, self.member_state = "down", "OFFLINE"
        self.view, self.suspects, self.super_read_only = None, frozenset(), True
        if self.group is not None:
            self.group.reset(self)
        self.notify_role_listeners()
