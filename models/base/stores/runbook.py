"""Base class of runbooks: an operator's actions on a data store, with or without a manager."""

from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Final, Generic, TypeVar

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Clusters, Store
from sengu.sim.state import Entity, hidden, state

if TYPE_CHECKING:
    from sengu.models.base.people.operator import Operator

D_co = TypeVar("D_co", bound=Store, covariant=True)


class RunbookOf(Entity, Generic[D_co]):
    """An operator's actions on a data store.

    Query methods are deterministic, and read only observable state.

    An action is delegated to the store's manager if the manager can perform it. ``planned`` is true
    during planned work, which suppresses pages.

    :meth:`execute` takes both the commands of an action and their simulated effect, so a printed
    runbook always matches the simulation. ``typed`` collects the commands until
    :meth:`take_commands`. ``undoes`` is the command that re-enables writes if a switchover is
    aborted.

    With disaster recovery, ``stale`` has the servers that lack the writes since an operator has
    promoted another one, or lifted its write quorum.
    """

    store: Final[D_co]  # type: ignore[misc]  # see StoreOf
    manager: Final[Manager]
    planned: bool = state(False)
    typed: tuple[str, ...] = hidden(())
    final_commands: tuple[str, ...] = hidden(())
    undoes: str = hidden("")
    stale: tuple[Server, ...] = state(())

    def __init__(self, store: D_co, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store.kernel, f"hands/{store.name}")
        self.store = store
        self.manager = manager

    # Commands and their effects ----------------------------------------------------------------

    def execute(self, effect: Callable[[], object], *commands: str, undo: str = "") -> None:
        """Record the ``commands`` and apply their ``effect``; ``undo`` is the rollback command."""
        self.typed = (*self.typed, *map(self.translate_command, commands))
        self.undoes = self.translate_command(undo) or self.undoes
        effect()

    def translate_command(self, command: str) -> str:
        """Translate a command into the syntax of the store's version."""
        return command

    def take_commands(self) -> tuple[str, ...]:
        """Return and clear the recorded commands.

        ``final_commands`` go at the end, because they should not prolong the outage. An example is
        a command that edits a unit file.
        """
        typed = (*self.typed, *self.final_commands)
        self.typed = self.final_commands = ()
        return typed

    def request_switchover(self, server: Server) -> bool:
        """Ask the manager to promote a replica. Return False if operators must do it manually."""
        commands = self.manager.switchover_commands(server)
        if not self.manager.request_switchover(server):
            return False
        self.execute(lambda: None, *commands)
        return True

    # Replicas ---------------------------------------------------------------------------------

    def promotable_replicas(self) -> Sequence[Server]:
        """Return the running replicas that may be promoted, excluding those known to be broken."""
        raise NotImplementedError

    def in_sync_replicas(self) -> Sequence[Server]:
        """Return the replicas that are in sync with a master."""
        return [*self.store.in_sync_replicas(master) for master in self.store.writable_masters]

    def ranked_replicas(self) -> Sequence[Server]:
        """Return the promotable replicas in order of preference: those in sync come first."""
        return [*self.in_sync_replicas(), *self.promotable_replicas()]

    def list_survivors(self) -> Sequence[Server]:
        """Return the servers that operators can promote by force, in order of preference."""
        return self.ranked_replicas()

    def candidate(self) -> Server | None:
        """Return the preferred replica, or None if no replica is running."""
        return next(iter(self.ranked_replicas()), None)

    def reachable_candidate(self) -> Server | None:
        """Return the replica that an operator promotes in an outage: one that is not cut off."""
        return next(iter(self.manager.access.select(self.ranked_replicas())), None)

    # Promotion ---------------------------------------------------------------------------------

    def is_ready_to_swap(self) -> bool:
        """Return whether exactly one master accepts writes and a replica is in sync with it."""
        return len(self.store.writable_masters) == 1 and bool(self.in_sync_replicas())

    def stop_writes(self) -> None:
        """Make the master reject writes, the first step of a switchover."""
        raise NotImplementedError

    def resume_writes(self) -> None:
        """Abort a switchover by undoing :meth:`stop_writes`, where it still applies."""
        raise NotImplementedError

    def has_caught_up(self, server: Server) -> bool:
        """Return whether a replica has every write that was acknowledged before writes stopped."""
        raise NotImplementedError

    def promote(self, server: Server) -> None:
        """Make ``server`` the master, point the running replicas to it and publish its name."""
        raise NotImplementedError

    def fail_over(self, server: Server) -> Server:
        """Replace a failed master, preferably with ``server``, and return the promoted server."""
        self.promote(server)
        return server

    def promote_by_hand(self, operator: Operator, server: Server) -> None:
        """Have an operator replace a failed master, preferably with ``server``."""
        master = self.fail_over(server)
        operator.record("promotes", server=master.address)
        self.note_promotion(master)

    def note_promotion(self, master: Server) -> None:
        """Note that the servers which are down now will lack the writes of a new master."""
        self.stale = tuple(server for server in self.stale if server is not master)
        self.mark_stale(each for each in self.store.servers.values() if not each.process.running)

    def mark_stale(self, servers: Iterable[Server]) -> None:
        """Note that these servers lack writes, until they are in sync again."""
        if self.manager.has_disaster_recovery:
            self.stale = tuple(dict.fromkeys((*self.stale, *servers)))

    def force_promotion(self, server: Server) -> None:
        """Make ``server`` a master without its manager's consent, and without abandoned servers."""
        raise NotImplementedError

    def take_back(self, server: Server, master: Server) -> None:
        """Make an abandoned server follow the master, unless it does so by itself."""

    def demote_now(self, old: Server, new: Server) -> None:
        """Make the old master follow the new one now, without waiting for the manager."""

    def drop_clients(self, old: Server) -> None:
        """Disconnect the clients of an old master that is still running."""

    @property
    def is_promoting(self) -> bool:
        """Whether a promotion that an operator requested is in progress."""
        return self.manager.is_promoting

    @property
    def is_resynchronising(self) -> bool:
        """Whether a working master is copying its data to a replica that it needs for writes."""
        return False

    def start_as_replica(self, server: Server) -> None:
        """Start an old master as a replica."""
        server.process.start()

    def prepare_replica(self) -> None:
        """Prepare the new replica for automatic failover, once its clients have disconnected."""

    # Recovery ----------------------------------------------------------------------------------

    def list_processes(self, server: Server) -> tuple[Process, ...]:
        """Return the processes to stop so that a server stays down; its own is the last.

        A program such as Patroni would keep its leader key while it tries to restart the server.
        """
        process = server.process
        programs = self.manager.programs if process.boot is None else ()
        local = (program.process for program in programs if program.process.host is process.host)
        return *local, process

    def list_working_masters(self) -> list[Server]:
        """Return the masters that need no replacement, although they may refuse writes."""
        present = self.manager.select_present(self.store.servers.values())
        healthy = (each for each in present if each.is_healthy_master and not each.has_stalled_disk)
        return [master for master in healthy if not self.manager.was_replaced(master)]

    def stalled_server(self) -> Server | None:
        """Return a running server whose disk blocks all commits, if a spare can replace it."""
        store = self.store
        if not store.has_stalled_disk or self.planned or store.writable_masters:
            return None
        for master in store.servers.values():
            host = master.blocking_disk if master.is_master and master.process.running else ""
            if host and any(self._could_replace(spare, host) for spare in store.spares):
                return store.server_on(host)
        return None

    def _could_replace(self, spare: Server, host: str) -> bool:
        """Return whether the manager, or else an operator, would promote a spare."""
        return self.manager.has_disaster_recovery or self.manager.would_promote(spare, host)

    @property
    def promotes_after_fencing(self) -> bool:
        """Whether the operator who fences a master also promotes its successor."""
        return self.manager.has_manual_failover

    def authoritative_server(self) -> Server | None:
        """Return the master that has not been replaced, even if it is dead, or None."""
        masters = (
            server
            for server in self.manager.select_present(self.store.servers.values())
            if server.is_master and not self.manager.is_superseded(server)
        )
        return max(masters, key=lambda server: server.accepts_writes, default=None)

    def start_server(self, server: Server) -> None:
        """Start a dead server. A master that has been replaced must not accept writes again."""
        master = self.authoritative_server()
        if server.is_master and master is not None and master is not server:
            self.start_replaced_master(server, master)
        else:
            server.process.start()

    def start_replaced_master(self, old: Server, new: Server) -> None:
        """Start an old master so that it rejects writes."""
        self.start_as_replica(old)
        self.demote_now(old, new)

    def restore_from_authoritative(self) -> None:
        """Make the authoritative server the only writer, and the others its replicas.

        This is the last resort of an escalated incident, and assumes that all faults are repaired.
        """
        self.resume_writes()
        self.reconfigure()
        self.restore_service()

    def is_name_stale(self) -> bool:
        """Return whether the master's published name is missing or points to another server."""
        return False

    def restore_service(self) -> None:
        """Complete a partial failover: publish the master's name and make it writable."""

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the names of the running servers that an operator must reconfigure."""
        raise NotImplementedError

    def reconfigure(self) -> None:
        """Reconfigure all servers that :meth:`misconfigured_servers` reports."""
        raise NotImplementedError


type Runbook = RunbookOf[Store]
"""The runbook of any data store."""
