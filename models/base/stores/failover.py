"""Base class of failover managers: a program, a cloud provider or an operator.

Each store has one manager. The manager knows its store, but not the reverse. A program that manages
several stores, such as the shards of a cluster, has a manager object for each.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import (
    TYPE_CHECKING,
    Any,
    ClassVar,
    Final,
    Generic,
    NamedTuple,
    Self,
    TypeVar,
)

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Port
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.client_access import ClientAccess
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters, Store
from sengu.models.base.system import Lane
from sengu.sim.state import Entity, computed, state
lazy from sengu.models.base.spec.health_checks import CheckOption

if TYPE_CHECKING:
    from sengu.models.base.fencing.actions import Fencing
    from sengu.models.base.people.on_call import OnCall
    from sengu.models.base.people.operator import Operator
    from sengu.models.base.stores.runbook import Runbook

D_co = TypeVar("D_co", bound=Store, covariant=True)


class MaintenanceCommands(NamedTuple):
    """The commands that a manager needs before and after a reboot or an upgrade."""

    before: tuple[str, ...] = ()
    after: tuple[str, ...] = ()


class ManagerOf(Entity, Generic[D_co]):
    """The failover manager of a data store, which replaces a failed master.

    This base class models a store without automatic failover: operators promote a replica
    (``has_manual_failover``), or nobody does. Each program overrides what differs.
    """

    has_lossless_switchover: ClassVar[bool] = True
    """Whether a switchover preserves all acknowledged writes."""
    can_switch_to_newer: ClassVar[bool] = True
    """Whether the manager can switch over to a replica that runs a newer version."""
    title: ClassVar[str] = "an operator"
    """The manager's name, for use as the subject of a sentence."""
    needs_bootstrap: ClassVar[bool] = False
    """Whether an operator must bootstrap the cluster after all its servers have stopped."""
    commands: ClassVar[tuple[Command, ...]] = ()
    """The commands that scripts can send to its programs."""
    store: Final[D_co]  # type: ignore[misc]  # see StoreOf
    has_manual_failover: Final[bool]
    has_disaster_recovery: Final[bool]
    """Whether its operators, if it has any, work around lasting faults."""
    access: Final[ClientAccess]
    fencing: Fencing | None = state(None)
    """The actions of its hooks, if it supports any."""
    abandoned: tuple[Server, ...] = state(())
    """The servers that operators have left behind a partition, when they promoted another one."""

    def __init__(self, infra: Infrastructure, store: D_co) -> None:
        super().__init__(infra.kernel, f"manager/{store.name}")
        self.store = store
        self.access = ClientAccess(infra.network, store.name)
        operator = infra.design.operator
        self.has_manual_failover = operator is not None and store.name in operator.promote_by_hand
        self.has_disaster_recovery = operator is None or operator.disaster_recovery

    @classmethod
    def create_for_each_store(
        cls, infra: Infrastructure, stores: Mapping[str, D_co], clusters: Clusters
    ) -> list[Self]:
        """Create an independent manager for each store."""
        return [cls(infra, store) for _, store in sorted(stores.items())]

    # For meters --------------------------------------------------------------------------------

    @computed
    def is_protected(self) -> bool:
        """Whether the store would survive the loss of the master's host now.

        That requires an in-sync replica that would be promoted.
        """
        if len(self.store.writable_masters) != 1:
            return False
        (master,) = self.store.writable_masters
        host = master.process.host.name
        return any(
            self.would_promote(replica, host) for replica in self.store.in_sync_replicas(master)
        )

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether ``replica`` would be promoted if the host ``lost_host`` failed now."""
        return self.has_manual_failover

    @computed
    def current_stage(self) -> Stage:
        """The current failover stage, which is meaningful only while no server accepts writes.

        It is one of detect, agree, elect, promote, repair and no-spare.
        """
        has_spare = any(self.may_promote(server) for server in self.store.spares)
        return self.stage if has_spare else "no-spare"

    @property
    def stage(self) -> Stage:
        """The failover stage, assuming that a replica is available for promotion."""
        return "repair"

    @property
    def obstacle(self) -> Cause:
        """The reason why no failover can start; used only in the stage ``repair``.

        `NO_CAUSE` if the manager works, but sees no reason to replace the master.
        """
        return Cause(
            "there is no automatic failover: an operator must promote a replica",
            key="manual-failover",
        )

    @property
    def detection_gap(self) -> Cause:
        """The reason why detection takes longer than the timeouts imply, if there is one."""
        return NO_CAUSE

    @property
    def detects_hung_server(self) -> bool:
        """Whether it ever notices a server that hangs while its host still answers."""
        return True

    @property
    def partition_note(self) -> Cause:
        """The partition that made the manager demote the master, if any."""
        return NO_CAUSE

    @property
    def minority_note(self) -> Cause:
        """The votes that the servers beyond a partition lack to replace the master, if any."""
        return NO_CAUSE

    @property
    def stall_option(self) -> str:
        """The option that stops a master's writes while its replicas are missing, if any."""
        return ""

    @property
    def fencing_gap(self) -> Cause:
        """The reason why a replaced master still accepts writes."""
        if self.fencing is not None and self.fencing.outcome:
            return self.fencing.outcome
        return Cause("nothing fences the old master", key="no-fencing")

    @property
    def failback_cause(self) -> Cause:
        """The reason why the manager has undone a promotion, if it is known."""
        return NO_CAUSE

    @property
    def detection_ns(self) -> int:
        """The maximum failure detection time that its configuration implies, in ns."""
        return 0

    def is_superseded(self, server: Server) -> bool:
        """Return whether a master has been replaced, so that writes to it will be lost."""
        return self.store.is_superseded(server)

    @property
    def retained_state(self) -> Mapping[str, object]:
        """The state that earlier incidents have left in each of the manager's processes.

        A value is None if its process is unused. Values must be JSON-serialisable, and are read
        only while the world is idle.
        """
        return {}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """The timeline lanes of its programs. More may be added during a run."""
        return ()

    # For clients -------------------------------------------------------------------------------

    def ask(self, host: str) -> Resolution:
        """Look up the master as a client on ``host`` would, by querying the manager."""
        return Resolution()

    def subscribe(self, client: Process, *, to_all: bool) -> Callable[[], Resolution]:
        """Return the lookup of a client that listens to one or all programs for a new master."""
        return lambda: self.ask(client.host.name)

    @property
    def labelled_host(self) -> str | None:
        """The host that the manager labels as the master for a Kubernetes Service.

        Empty if no host has the label now; None if this manager never sets labels.
        """
        return None

    def health_port(self, address: str, check: CheckOption) -> Port:
        """Return the port that answers this kind of health check for a server."""
        return self.store.servers[address]

    # For scripts and operators --------------------------------------------------------------------

    @property
    def programs(self) -> tuple[Any, ...]:
        """The manager's programs, each of which has a ``process`` attribute."""
        return ()

    def is_listening(self, program: Any) -> bool:
        """Return whether one of its programs accepts connections."""
        return bool(program.process.alive)

    @property
    def is_run_by_provider(self) -> bool:
        """Whether a provider runs it, so that operators cannot overrule it."""
        return False

    @property
    def fails_over_by_quorum(self) -> bool:
        """Whether it would depose a master that its quorum has not chosen."""
        return False

    def select_present[S: Server](self, servers: Iterable[S]) -> list[S]:
        """Return the servers that operators have not ``abandoned``, in the same order."""
        return [server for server in servers if server not in self.abandoned]

    def was_replaced(self, master: Server) -> bool:
        """Return whether a master has been replaced, even if only dead programs know it."""
        return self.is_superseded(master)

    def restore_quorum(self, operator: Operator) -> bool:
        """Rebuild its consensus cluster if most members are down. Return whether that was done."""
        return False

    def overrule(self, master: Server) -> None:
        """Keep its programs from undoing the manual promotion of ``master`` that follows."""

    @property
    def demotes_second_master(self) -> bool:
        """Whether the manager demotes a second master without help from an operator."""
        return False

    @property
    def is_promoting(self) -> bool:
        """Whether a promotion that an operator requested is in progress."""
        return False

    @property
    def reports_all_healthy(self) -> bool:
        """Whether its status command shows each server running and in its role."""
        return True

    def reports_as_master(self, master: Server) -> bool:
        """Return whether its status command shows this server as the master."""
        return True

    def may_promote(self, server: Server) -> bool:
        """Return whether its configuration allows this server to become the master."""
        return True

    def accepts(self, replica: Server) -> bool:
        """Return whether the manager would accept a request to promote this replica."""
        return True

    def request_switchover(self, replica: Server) -> bool:
        """Request a switchover to ``replica``. Return False if operators must do it manually."""
        return False

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the commands that an operator runs for :meth:`request_switchover`."""
        return ()

    def pause(self, paused: bool) -> tuple[str, ...]:
        """Pause or resume automatic failover, and return the operator's commands, if any."""
        return ()

    @property
    def master_query_command(self) -> str:
        """The command that prints the master's address, if operators need it."""
        return ""

    def force_master(self, replica: Server | None) -> None:
        """Ask the manager to promote ``replica``, by force if needed, when there is no master."""

    def force_failover(self, replica: Server) -> Server | None:
        """Ask the manager to replace a failed master, preferably with ``replica``.

        Return the server that it promotes, or None if operators must do it manually.
        """
        return replica if self.request_switchover(replica) else None

    def rebuild(self, server: Server) -> bool:
        """Request a fresh copy of a server's data. Return False if it must be made manually."""
        return False

    def find_hook_host(self, script: str, master: Server) -> str:
        """Return the host on which an operator runs a hook for a new master; empty to skip it."""
        return master.process.host.name

    def programs_to_restart(self, master: Server) -> tuple[str, ...]:
        """Return the programs that must be restarted before they can fail this master over."""
        return ()

    def restart(self, master: Server) -> None:
        """Restart the programs that cannot discover the current topology by themselves."""

    def restart_commands(self, master: Server) -> tuple[str, ...]:
        """Return the commands that an operator runs for :meth:`restart`."""
        return ()

    def prepare_maintenance(self, targets: Collection[str]) -> MaintenanceCommands:
        """Stop the programs that need special care before work on these hosts or processes."""
        return MaintenanceCommands()

    def assign_operators(self, infra: Infrastructure, on_call: OnCall | None) -> Iterable[Operator]:
        """Set up manual maintenance, and return the operators who act without being paged."""
        if self.fencing is not None:
            self.fencing.assign_operators(on_call)
        return ()

    def set_runbook(self, runbook: Runbook) -> None:
        """Store the runbook, for managers that perform the same steps as an operator."""


def describe_shortfall(available: int, total: int, voters: str, needed: int = 0) -> Cause:
    """Describe a lost quorum. ``needed`` defaults to a majority."""
    if total == 1 and not available:
        return Cause(
            f"the only {voters.removesuffix('s')} is down", key=f"sole-voter-down/{voters}"
        )
    verb = "is" if available <= 1 else "are"
    purpose = "a failover needs" if needed else "a majority is"
    shortfall = "lost-quorum" if needed else "lost-majority"
    counts = available or "none", total, verb, needed or total // 2 + 1
    return Cause(
        f"{{}} of {{}} {voters} {{}} left; {purpose} {{}}", counts, key=f"{shortfall}/{voters}"
    )


def describe_lost_majority(members: Collection[Process], voters: str) -> Cause:
    """Describe why a consensus cluster has no majority: members are down, or partitioned."""
    running = sum(process.running for process in members)
    if 2 * running > len(members):
        return Cause(
            f"no majority of the {{}} {voters} can reach each other",
            (len(members),),
            key=f"partitioned-voters/{voters}",
        )
    return describe_shortfall(running, len(members), voters)


type Manager = ManagerOf[Store]
"""The failover manager of any data store."""
