"""The Patroni processes of a PostgreSQL cluster, as its failover manager."""

from collections.abc import Iterable, Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.connection import Port
from sengu.models.base.network.server import Server
from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator
from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.patroni.commands import PATRONI_COMMANDS
from sengu.models.patroni.keys import PatroniKeys, build_patroni_keys
from sengu.models.patroni.manual_control import ManualControl
from sengu.models.patroni.patroni import Patroni
from sengu.models.patroni.spec import PatroniSpec, TagsSpec
from sengu.models.patroni.system import PATRONICTL
from sengu.models.postgresql.store import PostgresqlStore
from sengu.sim.state import hidden
lazy from sengu.models.base.spec.health_checks import CheckOption

_STABLE_ROLES: Final = ("primary", "replica")


class PatroniCluster(ManagerOf[PostgresqlStore]):
    """The Patroni processes of a cluster, keyed by host, and their DCS."""

    commands: ClassVar[tuple[Command, ...]] = PATRONI_COMMANDS
    title: ClassVar[str] = "Patroni"
    spec: Final[PatroniSpec]
    dcs_cluster: Final[PatroniKeys]
    patronis: Final[dict[str, Patroni]]
    manual_control: ManualControl | None = hidden(None)

    def __init__(self, infra: Infrastructure, store: PostgresqlStore, clusters: Clusters) -> None:
        """Start the processes in the steady state, with their cycles aligned to the leader's."""
        super().__init__(infra, store)
        self.spec = spec = infra.design.patroni[store.name]
        self.dcs_cluster = dcs_cluster = build_patroni_keys(infra, clusters, spec)
        self.patronis = {}
        for host, server in store.on_hosts.items():
            process = infra.table.make("patroni", host, spec.restart, spec.start_at_boot)
            tags, dcs = spec.tags.get(host, TagsSpec()), dcs_cluster.client(process)
            patroni = Patroni(process, spec, tags, server, dcs, infra.network, self.patronis)
            self.patronis[host] = patroni
        stream = infra.kernel.stream(store.path, "cycle")
        next_ns = stream.between(0, spec.timers.loop_wait_ns)
        for patroni in self.patronis.values():
            patroni.process.start()
        leader = store.first_master.process.host.name
        for patroni in sorted(self.patronis.values(), key=lambda member: member.name == leader):
            patroni.settle(next_ns)

    def of(self, server: Server) -> Patroni:
        """Return the Patroni of a server."""
        return self.patronis[server.process.host.name]

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether Patroni or an operator could promote ``replica`` without ``lost_host``."""
        if self.has_manual_failover:
            return True
        is_eligible = self.of(replica).process.running and self.may_promote(replica)
        return is_eligible and self.dcs_cluster.survives_loss_of(lost_host)

    @property
    def stage(self) -> Stage:
        """The failover stage: ``detect`` until the old leader key expires, then ``elect``."""
        alive = [patroni for patroni in self.patronis.values() if patroni.process.running]
        if not alive:
            return "repair"
        if any(patroni.control.role == "promoted" or patroni.executor.action for patroni in alive):
            return "promote"
        if not self.dcs_cluster.keys.can_commit():
            return "repair"
        if self.dcs_cluster.keys.get("leader") is not None:
            return "detect"
        return "repair" if self._all_candidates_lag else "elect"

    @property
    def _all_candidates_lag(self) -> bool:
        """Whether each member that could take the leader key is too far behind to do so."""
        candidates = [
            patroni
            for patroni in self.patronis.values()
            if patroni.dcs.is_available and not patroni.tags.is_unpromotable
        ]
        return bool(candidates) and all(patroni.exceeds_lag for patroni in candidates)

    @property
    def obstacle(self) -> Cause:
        """The reason why no failover happens: no Patroni, too much lag, or no DCS quorum."""
        if not any(patroni.process.running for patroni in self.patronis.values()):
            return Cause("no Patroni is running", key="patroni-down")
        if self._all_candidates_lag:
            return Cause(
                "all remaining replicas lag by more than maximum_lag_on_failover",
                key="replicas-lag",
            )
        if self.dcs_cluster.keys.can_commit():
            return NO_CAUSE
        lost = describe_lost_majority(
            self.dcs_cluster.servers.values(), self.dcs_cluster.servers_label
        )
        return Cause("{}, so no Patroni can hold the leader key", (lost,), key="no-leader-key")

    @property
    def partition_note(self) -> Cause:
        """A description of the initial primary's Patroni losing the majority of the DCS."""
        patroni, servers = self.of(self.store.first_master), self.dcs_cluster.servers
        host = patroni.process.host.name
        reachable = sum(
            process.running and patroni.network.route(host, other).open
            for other, process in servers.items()
        )
        if not patroni.process.running or 2 * reachable > len(servers):
            return NO_CAUSE
        majority = f"a majority of the {self.dcs_cluster.servers_label}"
        return Cause(
            f"Patroni on {{}} cannot reach {majority}, and demotes the primary",
            (host,),
            key=f"patroni-isolated/{self.dcs_cluster.servers_label}",
        )

    @property
    def stall_option(self) -> str:
        """The option that blocks writes without a synchronous standby: strict mode, if it is on."""
        return "synchronous_mode_strict" if self.spec.synchronous_mode_strict else ""

    @property
    def fencing_gap(self) -> Cause:
        """A description of what can stop the old primary: its own Patroni, or the watchdog."""
        if self.spec.watchdog.device:
            return Cause(
                "the old primary runs until its own Patroni or the watchdog stops it",
                key="waits-for-watchdog",
            )
        gap = Cause("only the old primary's own Patroni can stop it", key="no-watchdog")
        return gap.suspecting("watchdog", "there is no watchdog")

    @property
    def detection_ns(self) -> int:
        """The ttl of the leader key."""
        return self.spec.timers.ttl_ns

    @property
    def retained_state(self) -> Mapping[str, object]:
        """The role that each Patroni has recorded for its server."""
        return {patroni.process.path: patroni.control.role for patroni in self.patronis.values()}

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """One timeline lane for each Patroni."""
        return tuple(_build_lane(patroni) for patroni in self.patronis.values())

    # For clients -------------------------------------------------------------------------------

    @property
    def labelled_host(self) -> str:
        """The holder of the leader key, which publishes its address with the key."""
        leader_key = self.dcs_cluster.keys.get("leader")
        return "" if leader_key is None else str(leader_key.value)

    def health_port(self, address: str, check: CheckOption) -> Port:
        """Return Patroni's REST API for an HTTP check, and the server for any other check."""
        if check == "httpchk":
            return self.of(self.store.servers[address]).api
        return super().health_port(address, check)

    # For scripts and operators --------------------------------------------------------------------

    @property
    def programs(self) -> tuple[Patroni, ...]:
        """All Patroni processes of the cluster."""
        return tuple(self.patronis.values())

    def is_listening(self, program: Patroni) -> bool:
        """Return whether the member's REST API is listening."""
        return program.api.listening

    @property
    def fails_over_by_quorum(self) -> bool:
        """True: a primary needs the leader key."""
        return True

    @property
    def is_run_by_provider(self) -> bool:
        """Whether the DCS is Kubernetes' API."""
        return self.dcs_cluster.rebuild is None

    def restore_quorum(self, operator: Operator) -> bool:
        """Rebuild the DCS from its surviving members, if most of them are down."""
        rebuild = self.dcs_cluster.rebuild
        survivors = rebuild() if rebuild is not None else ()
        if survivors:
            operator.record("rebuilds-cluster", members=" ".join(survivors))
        return bool(survivors)

    def overrule(self, master: Server) -> None:
        """Keep every Patroni from changing roles until the new primary has the leader key."""
        assert self.manual_control is not None
        self.manual_control.begin(self.store.servers[master.address])

    def assign_operators(self, infra: Infrastructure, on_call: OnCall | None) -> Iterable[Operator]:
        """Let the operators take control in a disaster."""
        if on_call is not None and self.has_disaster_recovery:
            self.manual_control = ManualControl(self.store, self.patronis)
        return super().assign_operators(infra, on_call)

    @property
    def demotes_second_master(self) -> bool:
        """True: a Patroni without the leader key demotes its server."""
        return True

    @property
    def is_promoting(self) -> bool:
        """Whether a switchover is in progress."""
        return any(patroni.requests.is_switchover_pending for patroni in self.patronis.values())

    @property
    def reports_all_healthy(self) -> bool:
        """Whether ``patronictl list`` shows every member as healthy.

        That command reads the member keys, which are written at the end of each cycle.
        """
        for patroni in self.patronis.values():
            listed = (
                patroni.cached_cluster.members.get(patroni.name)
                if patroni.process.running
                else None
            )
            if listed is None or listed.phase != "running" or listed.role not in _STABLE_ROLES:
                return False
        # No failover is possible until there is a synchronous standby again.
        running = [patroni for patroni in self.patronis.values() if patroni.process.running]
        must_wait = bool(self.spec.synchronous_mode) and len(running) > 1
        return not must_wait or all(patroni.cached_cluster.sync.standbys for patroni in running)

    def may_promote(self, server: Server) -> bool:
        """Return whether the member's tags allow its promotion."""
        return not self.of(server).tags.is_unpromotable

    def accepts(self, replica: Server) -> bool:
        """Return whether a switchover to ``replica`` would be accepted."""
        return self.of(replica).requests.accepts_switchover

    def request_switchover(self, replica: Server) -> bool:
        """Run ``patronictl switchover``; return False if there is no leader."""
        leader = next((patroni for patroni in self.patronis.values() if patroni.is_leader), None)
        if leader is None:
            return False
        leader.requests.switch_over(replica.process.host.name)
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the switchover command. It runs on the replica's host, which stays up."""
        host, store = replica.process.host.name, self.store.name
        return (f"ssh {host} {PATRONICTL} switchover {store} --candidate {host} --force",)

    def pause(self, paused: bool) -> tuple[str, ...]:
        """Run ``patronictl pause`` or ``resume``, which waits until all members have applied it."""
        for patroni in self.patronis.values():
            patroni.paused = paused
            patroni.wake_up()
        host, action = self.store.first_master.process.host.name, "pause" if paused else "resume"
        return (f"ssh {host} {PATRONICTL} {action} --wait {self.store.name}",)

    def force_master(self, replica: Server | None) -> None:
        """Run ``patronictl failover`` if there is no leader.

        Unlike a switchover, a failover may go to an asynchronous standby (``is_failover_possible``
        in Patroni's ``api.py``).
        """
        if replica is None:
            self._start_manually()
            return
        patroni = self.of(replica)
        if patroni.process.running and not patroni.cached_cluster.leader:
            patroni.requests.fail_over()

    def _start_manually(self) -> None:
        """Run ``pg_ctl start`` on the last primary, which a paused Patroni would not start."""
        if not any(patroni.paused for patroni in self.patronis.values()):
            return
        stopped = [
            server
            for server in self.store.servers.values()
            if server.process.host.running and not (server.process.alive or server.in_recovery)
        ]
        if stopped:
            newest = max(stopped, key=lambda server: server.timeline)
            newest.start(standby=False, primary=None)

    def rebuild(self, server: Server) -> bool:
        """Run ``patronictl reinit``, which needs a running Patroni."""
        patroni = self.of(server)
        if patroni.process.running:
            patroni.requests.reinitialize()
        return True


def start_patroni(
    infra: Infrastructure, stores: Mapping[str, PostgresqlStore], clusters: Clusters
) -> Iterator[PatroniCluster]:
    """Start the Patronis of each PostgreSQL cluster that is managed by Patroni."""
    for name in sorted(infra.design.patroni):
        yield PatroniCluster(infra, stores[name], clusters)


def _build_lane(patroni: Patroni) -> Lane:
    """Return the timeline lane of a Patroni, which shows its role or its activity."""

    def state() -> str:
        if not patroni.is_api_up:
            return "starting"
        if patroni.executor.action:
            return "acting"
        if not patroni.dcs.is_available:
            return "no DCS"
        return "leader" if patroni.is_leader else "replica"

    return Lane.of(patroni.process, "patroni", state)
