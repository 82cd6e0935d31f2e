"""Semi-synchronous replication: a commit waits until a replica has it in its relay log.

Source: "Semisynchronous Replication" in the MySQL manual, and ``semisync_master.cc`` and
``semisync_master_plugin.cc`` in ``plugin/semisync`` of MySQL 5.6. Semi-sync is on at start-up. With
``rpl_semi_sync_master_wait_no_slave`` (the default), a master without replicas blocks its first
commit until the timeout, then replicates asynchronously until a replica has caught up.

Transactions that a replica applies and logs count as commits too, because
``repl_semi_report_commit`` does not check the thread. Nothing acknowledges them, so the SQL thread
of a replica stalls once after each start, until the timeout turns semi-sync off (``commitTrx``).
The stall begins with the first transaction to apply, and the relay log keeps growing meanwhile.
STOP SLAVE and other commits wait behind it (``tests/fidelity/data/mysqlfailover-failovers``). The
replicas of the steady state timed out long ago, so their first commit as master does not wait.
Replicas log applied transactions if they use GTIDs, for which MySQL 5.6 requires
``log-slave-updates``.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

from sengu.models.base.stores.cause import Cause
from sengu.sim.alarm import Alarm
from sengu.sim.clock import to_seconds
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.mysql.server import MySqlServer


def describe_blocked_replica(servers: Iterable[MySqlServer]) -> Cause:
    """Describe why a failover is stuck on a replica's SQL thread, for a manager's ``obstacle``."""
    for server in servers:
        if server.is_sql_thread_blocked and server.has_stalled_disk:
            return Cause(
                "the failover waits for the stalled disk of {}",
                (server.blocking_disk,),
                key="replica-disk-stalled",
            )
        if server.semisync.stalls_after_start:
            return Cause(
                "the replica cannot be promoted: with rpl_semi_sync_master_enabled, it applies "
                "nothing for rpl_semi_sync_master_timeout after a restart",
                key="semisync-delays-replica",
            )

    return Cause(
        "the replica cannot be promoted: with rpl_semi_sync_master_enabled and no timeout, it "
        "waits forever for a replica of its own",
        key="semisync-blocks-replica",
    )


class SemiSync(Entity):
    """The master's side of semi-sync.

    ``enabled`` is ``rpl_semi_sync_master_enabled``, and ``on`` is ``Rpl_semi_sync_master_status``.
    ``has_restarted`` is whether a replica with a finite timeout has restarted in that role.
    ``is_stalled`` is whether its SQL thread has since begun a commit that waits, and
    ``stops_after_stall`` whether a STOP SLAVE waits behind that commit.
    """

    server: Final[MySqlServer]
    timeout: Final[Alarm]
    stall: Final[Timer]
    has_restarted: bool = state(False)
    is_stalled: bool = state(False)
    stops_after_stall: bool = hidden(False)
    stall_end_ns: int = hidden(0)
    enabled: bool = state(False)
    on: bool = state(False)
    waits_since_ns: int = state(-1)

    def __init__(self, server: MySqlServer) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.address}/semi-sync")
        self.server = server
        self.timeout = Alarm(kernel, f"{self.path}/timeout")
        self.stall = Timer(kernel, f"{self.path}/stall")

        spec = server.spec
        is_used = spec.semi_sync != "off"
        is_exempt = spec.is_semi_sync_on_master_only and server.process.host.name != spec.master
        self.on = is_used and not is_exempt
        self.enabled = self.on
        if not is_used:
            return

        self._watch("acked", lambda: self.has_enough_acks, self._on_acked)
        self._watch("waits", lambda: self._is_waiting, self._on_waiting)
        self._watch("due", lambda: self.timeout.due, self._fall_back)
        self._watch("applies", lambda: self._logs_replicated_writes, self._on_applying)
        self._watch("stalls", self._is_stall_outdated, self._update_stall)
        if not spec.rpl_semi_sync_master_wait_no_slave:
            self._watch("deserted", lambda: self._has_too_few_slaves, self._fall_back)

    def _watch(
        self, name: str, condition: Callable[[], bool], on_change: Callable[[bool], None]
    ) -> None:
        Watch(self.kernel, f"{self.path}/{name}", condition, on_change, initial=False)

    @property
    def _slaves(self) -> list[MySqlServer]:
        """The server's replicas that have semi-sync enabled."""
        slaves = (server for server in self.server.group if server.master is self.server)
        return [slave for slave in slaves if slave.spec.rpl_semi_sync_slave_enabled]

    def _meets_wait_count(self, slaves: Iterable[object]) -> bool:
        count = sum(map(bool, slaves))
        return count >= self.server.spec.rpl_semi_sync_master_wait_for_slave_count

    @property
    def acks(self) -> int:
        """The number of replicas that are currently acknowledging transactions."""
        return sum(slave.io_thread.is_receiving for slave in self._slaves)

    @property
    def has_enough_acks(self) -> bool:
        """Whether enough replicas are currently acknowledging transactions."""
        server = self.server
        return server.meets_quorum(self.acks, server.spec.rpl_semi_sync_master_wait_for_slave_count)

    @property
    def _has_too_few_slaves(self) -> bool:
        """Whether too few replicas are connected. Silent ones still count (``remove_slave``)."""
        connected = (
            slave.io_thread.running != "No" or slave.process.host.down
            for slave in self._slaves
            if not slave.replication_faults.receiver
        )
        return self.on and not self._meets_wait_count(connected)

    @property
    def blocks_commits(self) -> bool:
        """Whether a commit would wait now."""
        return self.enabled and self.on and not self.has_enough_acks

    @property
    def blocks_sql_thread(self) -> bool:
        """Whether the server is a replica whose SQL thread waits for an acknowledgement."""
        if self.server.spec.semi_sync_never_times_out:
            return self._applies_without_acks
        return self.stalls_after_start

    @property
    def stalls_after_start(self) -> bool:
        """Whether the SQL thread of a restarted replica waits, which it does until the timeout."""
        return self.is_stalled and self._would_stall

    @property
    def _would_stall(self) -> bool:
        server = self.server
        if not self.has_restarted or not server.process.alive or server.recovery.running:
            return False
        return self._applies_without_acks

    @property
    def _receives_writes(self) -> bool:
        master = self.server.master
        if master is None or not self.server.io_thread.is_receiving:
            return False
        return master.attempted_per_s > 0.0 and not master.read_only

    @property
    def _applies_without_acks(self) -> bool:
        server = self.server
        is_applying = self.blocks_commits and server.master is not None and server.sql_running
        return is_applying and server.spec.gtid_mode

    @property
    def withholds_acks(self) -> bool:
        """Whether writes go unacknowledged.

        An idle master with a finite timeout would acknowledge its next write after that timeout.
        It therefore counts as a second master, but not as the end of an outage.
        """
        if not self.blocks_commits:
            return False
        if self._is_waiting or self.server.spec.semi_sync_never_times_out:
            return True

        others = (server for server in self.server.group if server is not self.server)
        return not any(other.is_master and other.process.running for other in others)

    @property
    def _is_waiting(self) -> bool:
        """Whether a commit is waiting, even if its client has since disconnected."""
        server = self.server
        is_serving = server.process.running and not server.recovery.running
        has_commit = server.attempted_per_s > 0.0 or self.waits_since_ns >= 0
        return self.blocks_commits and is_serving and has_commit

    @property
    def _logs_replicated_writes(self) -> bool:
        """Whether the server is a replica that logs transactions which nothing acknowledges."""
        spec = self.server.spec
        waits_forever = spec.semi_sync_never_times_out
        is_slave = self.server.master is not None
        return is_slave and spec.gtid_mode and not (waits_forever or self.has_enough_acks)

    def _on_applying(self, applies: bool) -> None:
        self.has_restarted = False
        if applies:
            self.on = False

    def on_start(self) -> None:
        """Turn semi-sync on, except at a replica's first start, which was long before the run."""
        is_replica = self._logs_replicated_writes
        self.has_restarted = is_replica and self.server.process.incarnation > 1
        self.on = self.enabled and (self.has_restarted or not is_replica)

    def settle(self) -> None:
        """Initialise the steady state, in which any initial wait timed out long ago."""
        waits_forever = self.server.spec.semi_sync_never_times_out
        self.on = self.enabled and (waits_forever or self._meets_wait_count(self._slaves))

    def hand_over(self, master: SemiSync) -> None:
        """Move the option to ``master`` if only a master may have it, as an operator would."""
        if self.enabled and self.server.spec.is_semi_sync_on_master_only:
            self.enabled = False
            self.on = False
            master.enabled = True
            master.on = True

    def _on_acked(self, acked: bool) -> None:
        if acked and self.enabled and not self.on:
            self.on = True
            self.server.record("Rpl_semi_sync_master_status", value="ON")

    def _on_waiting(self, is_waiting: bool) -> None:
        limit_ns = self.server.spec.rpl_semi_sync_master_timeout
        self.timeout.disarm()
        self.waits_since_ns = self.kernel.now if is_waiting else -1
        if is_waiting and limit_ns != "infinite":
            self.timeout.arm(self.kernel.now + limit_ns)

    def _fall_back(self, due: bool) -> None:
        if due and self.blocks_commits:
            self.on = False
            self.server.record("Rpl_semi_sync_master_status", value="OFF")

    # The stall of a restarted replica ----------------------------------------------------------

    def stall_if_applying(self) -> None:
        """Halt the SQL thread until the timeout, if it has a transaction whose commit must wait."""
        limit_ns = self.server.spec.rpl_semi_sync_master_timeout
        if self.is_stalled or not self._would_stall or limit_ns == "infinite":
            return

        if self._receives_writes or self._is_behind():
            self.is_stalled = True
            self.server.set_applying(False)
            self.stall_end_ns = self.kernel.now + limit_ns
            self.stall.set(self.stall_end_ns, lambda: self._fall_back(due=True))

    def _is_behind(self) -> bool:
        server = self.server
        available = server.received_gtids()
        if server.master is not None and server.io_thread.is_receiving:
            available = available.union(server.master.offered_gtids_at(self.kernel.now))
        return available.count_ahead_of(server.executed_gtids()) > 0

    def _is_stall_outdated(self) -> bool:
        if self.is_stalled:
            return not self._would_stall
        return self._would_stall and self._receives_writes

    def _update_stall(self, is_outdated: bool) -> None:
        if self.is_stalled and not self._would_stall:
            self._end_stall()
        elif is_outdated:
            self.stall_if_applying()

    def _end_stall(self) -> None:
        server = self.server
        self.stall.clear()
        self.is_stalled = False

        if server.process.alive and not server.recovery.running:
            if self.stops_after_stall:
                server.stop_slave()
            server.set_applying(server.sql_running)
        self.stops_after_stall = False

    def stall_left_ns(self) -> int:
        """Return the time until the stall ends, in ns; 0 if there is none."""
        return self.stall_end_ns - self.kernel.now if self.stalls_after_start else 0

    def has_left_backlog(self) -> bool:
        """Return whether the SQL thread has applied nothing since a stall, and is still behind."""
        thread = self.server.sql_thread
        is_idle = not thread.running and thread.stopped_ns <= self.stall_end_ns
        return self.has_restarted and is_idle and self.server.has_backlog()

    def clear_stall(self) -> None:
        """Turn semi-sync off and apply the backlog, as an operator does before a promotion."""
        if self.server.replication_faults.applier:
            return

        if self.stalls_after_start or self.has_left_backlog():
            self.stops_after_stall = False
            self._fall_back(due=True)
            self.server.set_applying(True)
            self.server.sql_thread.clear_backlog()

    # Transactions in flight --------------------------------------------------------------------

    def fastest_replica(self) -> MySqlServer | None:
        """Return the replica that has all acknowledged writes, or None if semi-sync is off.

        Among several acknowledging replicas, it is the one with the lowest current lag.
        """
        if not (self.enabled and self.on):
            return None

        acking = [slave for slave in self._slaves if slave.receives_from(self.server)]
        return min(acking, key=lambda slave: (slave.io_lag_ns(), slave.path), default=None)

    def count_unacked(self) -> float:
        """Return the number of local commits that are waiting for a replica.

        While a replica acknowledges, these are the writes of one round trip. Otherwise there is one
        for each write attempted since the wait began, up to ``max_connections``.
        """
        if not (self.enabled and self.on):
            return 0.0

        if self.waits_since_ns >= 0:
            waited_s = to_seconds(self.kernel.now - self.waits_since_ns)
            attempted = self.server.attempted_per_s * waited_s
            return min(attempted, float(self.server.spec.max_connections))

        slave = self.fastest_replica()
        if slave is None:
            return 0.0

        own_host = self.server.process.host.name
        slave_host = slave.process.host.name
        network = self.server.network
        round_trip_ns = (
            network.path(own_host, slave_host).delay_ns
            + network.path(slave_host, own_host).delay_ns
        )
        return self.server.own_count.rate_per_s * to_seconds(round_trip_ns)
