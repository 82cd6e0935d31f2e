"""The Sentinels of a Redis group, acting as its failover manager."""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.models.base.people.on_call import PROMOTE, OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import ManagerOf, describe_shortfall
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.redis.instance import create_instances
from sengu.models.redis.server import RedisServer
from sengu.models.redis.store import RedisStore
from sengu.models.sentinel.absent import AbsentSentinels
from sengu.models.sentinel.commands import SENTINEL_COMMANDS
from sengu.models.sentinel.group import SentinelGroup
from sengu.models.sentinel.operators import SentinelMover, rejoin_second_master
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.sentinel.subscription import SubscriptionToAll, SubscriptionToOne
from sengu.models.sentinel.timers import HELLO_NS
from sengu.sim.clock import NS_PER_S
from sengu.sim.network import Network
from sengu.sim.state import hidden, state
from sengu.sim.timer import Timer

_RETYPE_NS: Final = 3 * NS_PER_S
"""Heuristic: how soon an operator repeats a SENTINEL FAILOVER that has promoted nothing."""

_MAX_RETYPES: Final = 10
"""Heuristic: how often they repeat it before they look for another cause."""


class Sentinels(ManagerOf[RedisStore]):
    """The Sentinels that monitor the master of one group."""

    has_lossless_switchover: ClassVar[bool] = False
    title: ClassVar[str] = "Sentinel"
    commands: ClassVar[tuple[Command, ...]] = SENTINEL_COMMANDS
    spec: Final[SentinelSpec]
    network: Final[Network]
    group: Final[SentinelGroup]
    retyping: Final[Timer]
    unseen_master: Server | None = hidden(None)
    """The master that an operator promoted while no Sentinel was running."""
    absentees: AbsentSentinels | None = state(None)
    """With disaster recovery: the Sentinels that have missed a manual promotion."""
    rebooted_hosts: frozenset[str] = hidden(frozenset())
    """With ``asks-sentinel-at-boot``: the hosts whose Redis has not started since their boot."""

    def __init__(self, infra: Infrastructure, store: RedisStore, clusters: Clusters) -> None:
        """Start the Sentinels in the steady state, knowing the servers and each other."""
        super().__init__(infra, store)
        spec = infra.design.sentinel[store.name]
        self.spec = spec
        self.network = infra.network
        self.retyping = Timer(self.kernel, f"{self.path}/retypes")

        master = store.first_master.address
        instances = create_instances(store.links)
        scripts = _reconfig_scripts(infra, store, clusters)
        self.group = SentinelGroup(self.kernel, store.name, instances, master, *scripts)

        for program in sorted(spec.processes):
            host_name = spec.processes[program]
            process = infra.table.make(
                program, host_name, spec.restart, spec.start_at_boot, group=store.name
            )
            process.start()
            sentinel = self.group.add(process, spec, infra.network, master)
            sentinel.stale_entries = spec.stale_entries.get(host_name, 0)
        self.group.settle()

        for server in store.servers.values():
            server.hellos_per_s = len(self.group.members) * NS_PER_S / HELLO_NS
            if store.spec.asks_sentinel:
                server.find_master = self._answer_start_script
            elif store.spec.asks_sentinel_at_boot:
                server.find_master = self._answer_init_container
                host = server.process.host
                host.power_listeners += (partial(self._on_power, host.name),)

    def _iter_running(self) -> Iterator[Sentinel]:
        """Iterate lazily, so that a watch depends only on the Sentinels that it has examined."""
        return (sentinel for sentinel in self.group.members if sentinel.process.running)

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether the Sentinels on other hosts form both a quorum and a majority."""
        running = self._iter_running()
        survivors = [sentinel for sentinel in running if sentinel.process.host.name != lost_host]
        if not survivors:
            return False

        voters = max(sentinel.voters for sentinel in survivors)
        majority = voters // 2 + 1
        return len(survivors) >= max(majority, survivors[0].spec.quorum)

    @property
    def stage(self) -> Stage:
        """The failover stage of the Sentinel that has progressed furthest.

        A hung Sentinel counts because it will resume; a dead one counts only after its restart. A
        running master that rejects writes still answers PINGs, so no failover starts.
        """
        alive = [sentinel for sentinel in self.group.members if sentinel.process.alive]
        stages = {sentinel.failover.stage for sentinel in alive}
        has_leader = bool(stages - {"none", "wait-start"})
        if has_leader:
            return "promote"

        can_elect = any(_could_win(sentinel) for sentinel in alive)
        if not can_elect or self._rejected_replicas:
            return "repair"
        if "wait-start" in stages or any(sentinel.odown for sentinel in alive):
            return "elect"
        if any(sentinel.master_sdown for sentinel in alive):
            return "agree"

        servers = self.store.servers.values()
        has_master = any(server.process.running and server.is_master for server in servers)
        return "repair" if has_master else "detect"

    @property
    def _rejected_replicas(self) -> tuple[str, ...]:
        """The hosts of the spares, if all have stopped replicating and a leader found none fit."""
        spares = self.store.spares
        is_aborted = any(each.odown and each.failover.found_no_replica for each in self.programs)
        if is_aborted and all(spare.replication_faults.is_active for spare in spares):
            return tuple(spare.process.host.name for spare in spares)
        return ()

    @property
    def obstacle(self) -> Cause:
        """The reason why the Sentinels lack the votes or the replica to fail over, if they do."""
        alive = [sentinel for sentinel in self.group.members if sentinel.process.alive]
        if not alive:
            return Cause("no Sentinel is running", key="sentinels-down")

        if hosts := self._rejected_replicas:
            text = "Sentinel does not promote {}, whose replication has been down for too long"
            return Cause(text, (hosts,), key="sentinel-rejects-replica")
        if any(map(_could_win, alive)):
            return NO_CAUSE

        best = max(alive, key=_reachable_votes)
        reachable = _reachable_votes(best)
        voters = best.voters
        shortfall = describe_shortfall(reachable, voters, "Sentinels", _votes_needed(best))

        majority = voters // 2 + 1
        if best.spec.quorum > majority:
            return shortfall.suspecting("quorum")
        return shortfall

    @property
    def stall_option(self) -> str:
        """``min-replicas-to-write``, if it is set."""
        return "min-replicas-to-write" if self.store.spec.min_replicas_to_write else ""

    @property
    def fencing_gap(self) -> Cause:
        """The reason why ``min-replicas-to-write`` does not fence the old master."""
        store = self.store
        needed = store.spec.min_replicas_to_write
        if not needed:
            gap = Cause("nothing stops the old master", key="no-min-replicas")
            return gap.suspecting("min-replicas-to-write", "min-replicas-to-write is 0")

        if all(len(store.in_sync_replicas(master)) >= needed for master in store.writable_masters):
            return Cause(
                "each master keeps enough replicas for min-replicas-to-write {}",
                (needed,),
                key="min-replicas-met",
            )
        return Cause(
            "the old master accepts writes until its replicas exceed min-replicas-max-lag",
            key="min-replicas-lag",
            kind="partitioned-master",
        )

    @property
    def failback_cause(self) -> Cause:
        """The demotion of a master whose promotion all Sentinels have missed."""
        if self.unseen_master is None or self.unseen_master.is_master:
            return NO_CAUSE
        return Cause(
            "a stale Sentinel returns, and demotes the master that an operator promoted",
            key="stale-sentinel",
        )

    @property
    def detection_ns(self) -> int:
        """The value of ``down-after-milliseconds``."""
        return self.spec.down_after_milliseconds

    def is_superseded(self, server: Server) -> bool:
        """Return whether most running Sentinels report another master."""
        reported = [sentinel.reported_master for sentinel in self._iter_running()]
        return 2 * reported.count(server.address) < len(reported)

    def was_replaced(self, master: Server) -> bool:
        """Return whether the newest configuration names another master."""
        newest = max(self.group.members, key=lambda sentinel: sentinel.config_epoch)
        announced = self.absentees.unconfirmed_master if self.absentees is not None else None
        return master.address != (announced.address if announced else newest.current_master)

    @property
    def retained_state(self) -> Mapping[str, object]:
        """Each Sentinel's host, number of known Sentinels, and view of the master."""
        states: dict[str, object] = {
            sentinel.process.path: None for sentinel in self.group.all_members
        }
        for sentinel in self.group.members:
            process = sentinel.process
            host = process.host.name
            states[process.path] = (host, process.running, sentinel.voters, sentinel.master)
        return states

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """The timeline lanes of the Sentinels in service."""
        return tuple(_build_lane(sentinel) for sentinel in self.group.members)

    # For clients -------------------------------------------------------------------------------

    def ask(self, host: str, preferred: Sentinel | None = None) -> Resolution:
        """Send SENTINEL get-master-addr-by-name to the first Sentinel that answers."""
        sentinel = self.find_answering(host, preferred)
        if sentinel is None:
            return Resolution(checks_role=True)

        master = self.store.servers[sentinel.reported_master]
        return Resolution((master,), checks_role=True)

    def _on_power(self, host: str, is_on: bool) -> None:
        if not is_on:
            self.rebooted_hosts |= {host}

    def _answer_init_container(self, host: str) -> RedisServer | None:
        """Answer like `_answer_start_script`, but only at the first start after a boot."""
        if host not in self.rebooted_hosts:
            return None

        self.rebooted_hosts -= {host}
        return self._answer_start_script(host)

    def _answer_start_script(self, host: str) -> RedisServer | None:
        """Return the master that Sentinel names to a script on ``host``; None without a reply.

        Source: ``start-node.sh`` in Bitnami's ``redis`` chart 23.1.1. There, a restarted Sentinel
        asks the others too, and so is never stale. Here it is, so the newest configuration counts.
        """
        members = self.group.members
        answering = [sentinel for sentinel in members if self.answers(sentinel, host)]
        if not answering:
            return None

        local = [sentinel for sentinel in members if sentinel.process.host.name == host]
        newest = max((*answering, *local), key=lambda sentinel: sentinel.config_epoch)
        return self.store.servers[newest.current_master]

    def find_answering(self, host: str, preferred: Sentinel | None) -> Sentinel | None:
        """Return the first Sentinel that answers a client on ``host``, trying one of them first."""
        members = self.group.members
        in_order = members if preferred is None else (preferred, *members)
        for sentinel in in_order:
            if self.answers(sentinel, host):
                return sentinel
        return None

    def answers(self, sentinel: Sentinel, host: str) -> bool:
        """Return whether a Sentinel answers a client on ``host``."""
        route = self.network.route(host, sentinel.process.host.name)
        return sentinel.process.running and route.tcp and not sentinel.event_loop.waits_for_disk

    def subscribe(self, client: Process, *, to_all: bool) -> Callable[[], Resolution]:
        """Subscribe to +switch-master on one Sentinel or on all, and return the client's lookup."""
        subscription = SubscriptionToAll if to_all else SubscriptionToOne
        return subscription(self, client).resolve

    # For scripts and operators --------------------------------------------------------------------

    @property
    def programs(self) -> tuple[Sentinel, ...]:
        """The Sentinels in service."""
        return self.group.members

    @property
    def demotes_second_master(self) -> bool:
        """True: Sentinel demotes a second master."""
        return True

    @property
    def reports_all_healthy(self) -> bool:
        """Whether no Sentinel considers any server down.

        A failover would leave a replica that is down attached to the old master for
        ``failover-timeout``.
        """
        running = self._iter_running()
        return not any(view.sdown for sentinel in running for view in sentinel.views)

    def reports_as_master(self, master: Server) -> bool:
        """Return whether any Sentinel reports this server as the master.

        The first does so about 1 s after the promotion.
        """
        return any(sentinel.reported_master == master.address for sentinel in self._iter_running())

    def request_switchover(self, replica: Server) -> bool:
        """Send SENTINEL FAILOVER. Sentinel chooses the replica itself.

        The result is always True, because Sentinel would undo a manual switchover.
        """
        for sentinel in self._iter_running():
            if sentinel.failover.force():
                break
        return True

    def force_failover(self, replica: Server | None = None) -> Server | None:
        """Send SENTINEL FAILOVER to the Sentinel that would promote the most up-to-date replica."""
        candidates = {}
        for sentinel in self._iter_running():
            if view := sentinel.failover.best_replica():
                candidates[sentinel] = view.instance

        def preference(sentinel: Sentinel) -> tuple[float, int]:
            return -candidates[sentinel].offset(), -_reachable_votes(sentinel)

        for sentinel in sorted(candidates, key=preference):
            server = self.store.servers[candidates[sentinel].address]
            if not self.access.is_cut_off(server) and sentinel.failover.force():
                return server
        return None

    def _needs_forced_failover(self) -> bool:
        """Return whether the master is down, and a Sentinel reaches a replica.

        A master that an operator can simply start is not replaced. One that has restarted as a
        replica counts as down.
        """
        store = self.store
        if store.writable_masters:
            return False
        for server in store.servers.values():
            if server.is_master and (server.process.alive or server.process.needs_manual_start):
                return False

        if self._monitors_forgetful_master:
            return True

        for sentinel in self._iter_running():
            master = store.servers[sentinel.master]
            if not master.process.alive and self._reaches_spare(sentinel):
                return True
        return False

    def _reaches_spare(self, sentinel: Sentinel) -> bool:
        host = sentinel.process.host.name
        routes = (self.network.route(host, spare.process.host.name) for spare in self.store.spares)
        return any(route.open for route in routes)

    @property
    def _monitors_forgetful_master(self) -> bool:
        """Whether a Sentinel's master runs, but has restarted as a replica."""
        if self.store.spec.forgets_role == "none":
            return False

        masters = (self.store.servers[sentinel.master] for sentinel in self._iter_running())
        return any(master.process.running and not master.is_master for master in masters)

    def _promote_newest(self, operator: Operator) -> None:
        """Promote the server with the newest data by REPLICAOF, and point all others to it.

        Sentinel may reject every replica, since their links have been down since the restart.
        """
        running = [server for server in self.store.servers.values() if server.process.running]
        reachable = self.access.select(running)
        if not reachable:
            return

        master = max(reachable, key=lambda server: server.current_head().whole_writes)
        operator.record("promotes", server=master.address)
        master.replicaof_no_one()
        for server in reachable:
            if server is not master:
                server.replicaof(master)
        self.restart(master)

    def _rescue(self, operator: Operator, retries: int = _MAX_RETYPES) -> bool:
        """Force a failover, and repeat the command if it is refused or aborts.

        Before 3.2.2, a Sentinel without a quorum requests INFO every 10 s, but selects a replica
        only if its INFO is at most 5 s old (``sentinelSelectSlave`` in ``sentinel.c``).
        """
        if not self._needs_forced_failover():
            return False
        if self._monitors_forgetful_master:
            self._promote_newest(operator)
            return True

        running = self._iter_running()
        is_promoting = any(sentinel.failover.stage == "wait-promotion" for sentinel in running)
        if not is_promoting:
            server = self.force_failover()
            if server:
                operator.record("promotes", server=server.address)

        if retries:
            retry = partial(self._rescue, operator, retries - 1)
            self.retyping.set(self.kernel.now + _RETYPE_NS, retry)
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the SENTINEL FAILOVER command for the first running Sentinel."""
        return (f"{self._cli} SENTINEL FAILOVER {self.store.name}",)

    @property
    def master_query_command(self) -> str:
        """The get-master-addr-by-name command. A shell splits its output into host and port."""
        return f"{self._cli} SENTINEL get-master-addr-by-name {self.store.name}"

    @property
    def _cli(self) -> str:
        sentinel = next(self._iter_running(), self.group.members[0])
        return f"redis-cli -h {sentinel.process.host.name} -p 26379"

    def restart(self, master: Server) -> None:
        """Point all Sentinels to this master, in a new epoch that the dead ones adopt later."""
        is_seen = any(sentinel.process.running for sentinel in self.group.members)
        self.unseen_master = None if is_seen else master

        epoch = max(sentinel.current_epoch for sentinel in self.group.members) + 1
        if self.absentees is not None:
            self.absentees.announce(master, epoch)
            return

        for sentinel in self._iter_running():
            if sentinel.master != master.address:
                sentinel.repoint(master.address, epoch)

    def assign_operators(self, infra: Infrastructure, on_call: OnCall | None) -> Iterator[Operator]:
        """Yield the operator that moves Sentinels, if any, and set up the alerts."""
        operator_spec = infra.design.operator
        if operator_spec is not None and operator_spec.move_sentinels is not None:
            mover = SentinelMover(
                infra, operator_spec.move_sentinels, self.store, self.spec, self.group
            )
            yield mover.operator

        if on_call is not None:
            if self.has_disaster_recovery:
                self.absentees = AbsentSentinels(self.group)
            rejoin_second_master(on_call, self)
            if not self.has_manual_failover:
                job = f"{PROMOTE}/{self.store.name}"
                on_call.add_alert(job, self._needs_forced_failover, self._rescue)


def _could_win(sentinel: Sentinel) -> bool:
    """Return whether a Sentinel reaches enough peers to declare ODOWN and be elected."""
    return _reachable_votes(sentinel) >= _votes_needed(sentinel)


def _reachable_votes(sentinel: Sentinel) -> int:
    host = sentinel.process.host.name
    votes = 1  # its own
    for view in sentinel.peers:
        process = view.peer.process
        if process.alive and sentinel.network.route(host, process.host.name).open:
            votes += 1
    return votes


def _votes_needed(sentinel: Sentinel) -> int:
    """Return the larger of the quorum and a majority of all known Sentinels."""
    return max(sentinel.voters // 2 + 1, sentinel.spec.quorum)


def start_sentinels(
    infra: Infrastructure, stores: Mapping[str, RedisStore], clusters: Clusters
) -> Iterator[Sentinels]:
    """Start the Sentinels of each Redis group that has any."""
    for name in sorted(infra.design.sentinel):
        yield Sentinels(infra, stores[name], clusters)


def _reconfig_scripts(
    infra: Infrastructure, store: RedisStore, clusters: Clusters
) -> Iterator[Callable[[str, str], object]]:
    """Yield the ``client-reconfig-script``, if any, which registers the master in Consul.

    Every Sentinel runs it: the leader at +promoted-slave, and the others at +switch-master
    (``sentinelCallClientReconfScript`` in ``sentinel.c``). It would be retried only on exit status
    1, which ``curl`` does not return.
    """
    name, consul = store.spec.published, clusters.get("consul")
    if name is None or consul is None:
        return

    apis = {host: consul.http(host) for host in infra.hosts}

    def script(host: str, master: str) -> None:
        master_host = store.servers[master].process.host.name
        apis[host].register_node(name, master_host, lambda status: None)

    yield script


def _build_lane(sentinel: Sentinel) -> Lane:
    """Return a Sentinel's timeline lane, which shows its view of the master."""

    def lane_state() -> str:
        if not sentinel.process.running:
            return "down"
        if sentinel.tilt:
            return "tilt"
        if sentinel.is_failing_over:
            return "failover"
        if sentinel.odown:
            return "odown"
        return "sdown" if sentinel.master_sdown else "ok"

    return Lane(sentinel.name, "sentinel", lane_state)
