"""Root causes: why a trial had an outage, a split brain or lost writes, from the models' state.

A `Cause` states what the trial showed. It may name an option that the model suspects; commands
print that only after they have simulated another value (``assessment/causes/attribution.py``).
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from operator import attrgetter
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.trials.harm import StoreDamage, measure_store
from sengu.experiments.simulation.trials.master_terms import master_cause
from sengu.experiments.simulation.trials.rejoining import describe_absent_servers
from sengu.experiments.simulation.trials.stale_names import (
    describe_halted_agent,
    describe_lost_naming,
    describe_stale_arp,
    describe_stale_master_name,
    describe_stale_name,
    resolves_to_master,
)
from sengu.experiments.simulation.trials.store_history import StoreHistory
from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.simulation.world.outage_stage import Blocker
from sengu.models.application.application import Application
from sengu.models.application.pool import Pool
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause, Factor
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.stages import Stage
from sengu.models.haproxy.proxy import CheckedServer
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.metering import StateMeter

HarmKind = Literal["split brain", "lost writes", "outage", "lost redundancy"]

_DETECTION: Final = "clients wait for {manager} to detect the failure"

_DETECTION_STAGES: Final = ("detect", "agree")
_REPLACEMENT_STAGES: Final = ("elect", "promote")

_FAILOVER_STAGES: Final = (*_DETECTION_STAGES, *_REPLACEMENT_STAGES)
"""The stages in which a manager detects a failure and replaces the master."""

_DELAYS: Final[dict[Stage, str]] = {
    "detect": _DETECTION,
    "agree": _DETECTION,
    "elect": "clients wait for the election that precedes the failover",
    "promote": "clients wait for the promotion of the replica",
    "publish": "a $master accepts writes, but the clients' name or proxy does not route to it",
    "reconnect": "a $master accepts writes, but clients wait on old connections or for a retry",
    "stuck": "clients keep their connections to the old master, which is read-only",
    "false-alarm": "{manager} replaces a $master that is still running",
    "planned-swap": "writes are stopped for the switchover",
}

_LONG_NS: Final = 60 * NS_PER_S
"""Heuristic: a second cause is reported if it lasts this long."""

_MAJOR_SHARE: Final = 0.25
"""Heuristic: a data store that blocks users for this share of a short outage is reported too."""

_SLOWEST_DETECTION_NS: Final = 22 * _LONG_NS
"""mysqlfailover can take this long. A shorter fault does not show that no failover would follow."""


class _OutageCause(NamedTuple):
    """Two explanations of an outage. Which applies is known only at the end of the trial.

    ``without_failover`` is empty if it depends on what the faults did to the master of ``store``.
    ``is_hang``: that master hangs. ``is_replacing``: its manager has begun to replace it.
    """

    without_failover: Cause
    with_failover: Cause
    store: str = ""
    is_hang: bool = False
    is_replacing: bool = False


class _Outage(NamedTuple):
    """Everything that blocks users at one moment.

    Attributes:
        main: the cause that is furthest from recovery.
        by_store: that of each blocked data store, and under "" that of the applications.
        naming: why the naming service could not publish a new master, if so.
    """

    main: _OutageCause
    by_store: tuple[tuple[str, _OutageCause], ...]
    naming: Cause

    def cause_for(self, store: str) -> _OutageCause | None:
        """Return why a data store is blocked, if it is."""
        return dict(self.by_store).get(store)


class CauseRecorder:
    """A trial recorder that explains each outage, split brain and write loss."""

    def __init__(self, trial: Trial) -> None:
        self._trial = trial
        self._world = trial.world
        kernel = self._world.kernel

        # The shards of a cluster wait for each other, so they count as one store.
        self._names = trial.config.design.used_store_of
        self._outages = StateMeter[_Outage | None](
            kernel, "faults/cause/outage", self._diagnose_outage, None
        )
        self._stores = {
            name: StoreHistory(trial, manager) for name, manager in self._world.managers.items()
        }

    def causes(self, trial: Trial) -> dict[HarmKind, Cause]:
        """Return the cause of each harm in a finished trial."""
        self._outages.close()
        for store in self._stores.values():
            store.close()

        causes: dict[HarmKind, Cause] = {
            "split brain": self._split_cause(),
            "outage": self._outage_cause(trial),
            "lost writes": self._loss_cause(trial),
            "lost redundancy": next(describe_absent_servers(self._world), NO_CAUSE),
        }
        known = {harm: cause for harm, cause in causes.items() if cause}

        stores = self.blocking_stores or self._stores
        are_all_peers = all(name in self._trial.config.design.galera for name in stores)
        if are_all_peers:
            return {harm: cause.for_peers() for harm, cause in known.items()}
        return known

    @property
    def blocking_stores(self) -> tuple[str, ...]:
        """The data stores that caused an outage; valid after `causes`."""
        blocked = self._list_blocked()
        stores = set()
        for outage in self._outages.totals_ns:
            if outage is None:
                continue
            for name, cause in outage.by_store:
                if name in blocked and cause.store:
                    stores.add(cause.store)
        return tuple(sorted(stores))

    @property
    def split_stores(self) -> tuple[str, ...]:
        """The data stores that had a split brain; valid after `causes`."""
        return tuple(
            name for name, store in self._stores.items() if store.find_longest_split().cause
        )

    def failover_s(self, trial: Trial, store: str = "") -> float | None:
        """Return the time from the first fault until a replica accepted writes, if one did.

        With ``store``, only that store's servers count.
        """
        addresses = self._world.stores[store].servers if store else trial.servers
        promotions_ns = []
        for address in addresses:
            intervals = trial.servers[address].accepting_intervals
            if not intervals:
                continue
            first_start_ns, _ = intervals[0]
            if first_start_ns > trial.fault_ns:
                promotions_ns.append(first_start_ns)

        if not promotions_ns:
            return None
        return to_seconds(min(promotions_ns) - trial.fault_ns)

    def measure_stores(self, trial: Trial) -> list[StoreDamage]:
        """Return the harm to each data store or shard since the recording began."""
        return [
            measure_store(trial, manager, self._stores[name].earlier_losses)
            for name, manager in self._world.managers.items()
        ]

    def _first_master(self, manager: Manager) -> Server:
        """Return the master of a store when the recording began."""
        return self._stores[manager.store.name].first_master

    # Outage ------------------------------------------------------------------------------------

    def _outage_cause(self, trial: Trial) -> Cause:
        """Return the main cause, with a factor for each blocker if there are several."""
        main = self._summarise(trial, attrgetter("main"))

        factors = []
        for store in self._list_blocked():
            cause = self._summarise(trial, partial(_Outage.cause_for, store=store))
            if store in trial.config.design.galera:
                cause = cause.for_peers()
            factors.append(Factor(store, cause))
        factors.sort(key=lambda factor: (factor.cause != main, not factor.store))

        naming_causes = self._select_lasting(lambda outage: filter(None, [outage.naming]))
        if naming_causes:
            naming = naming_causes[0]
            # A failover manager that elects through Consul has said so already.
            if not any(naming in cause.walk() for _, cause in factors):
                text = "{}, so no new master could be published"
                factors.append(Factor("", Cause(text, (naming,), key="unpublishable")))

        return main._replace(factors=tuple(factors)) if len(factors) > 1 else main

    def _list_blocked(self) -> list[str]:
        """Return the data stores for which users waited notably, and "" for the applications."""
        return self._select_lasting(lambda outage: dict(outage.by_store))

    def _select_lasting[T](self, read: Callable[[_Outage], Iterable[T]]) -> list[T]:
        """Return the values that hold for a notable part of the outage, the longest first."""
        durations_ns = Counter[T]()
        total_ns = 0
        for outage, lasted_ns in self._outages.totals_ns.items():
            if outage is not None:
                total_ns += lasted_ns
                durations_ns.update(dict.fromkeys(read(outage), lasted_ns))

        least_ns = min(_LONG_NS, _MAJOR_SHARE * total_ns)
        return [value for value, lasted_ns in durations_ns.most_common() if lasted_ns >= least_ns]

    def _summarise(self, trial: Trial, read: Callable[[_Outage], _OutageCause | None]) -> Cause:
        """Return the longest-lasting cause, followed by the cause still active at the end."""
        durations_ns = Counter[Cause]()
        for outage, lasted_ns in self._outages.totals_ns.items():
            if outage and (cause := read(outage)):
                durations_ns[self._resolve(cause, trial)] += lasted_ns

        ongoing = self._outages.value
        active = None if ongoing is None else read(ongoing)
        if active is None:
            return max(durations_ns, key=durations_ns.__getitem__, default=NO_CAUSE)

        final = self._resolve(active, trial)
        final_ns = durations_ns.pop(final, 0)
        for earlier, lasted_ns in durations_ns.most_common(1):
            if lasted_ns >= _LONG_NS:
                stages = Cause("{}; then {}", (earlier, final), key="then")
                return stages._replace(ends_with_longest=final_ns >= lasted_ns)
        return final

    def _resolve(self, cause: _OutageCause, trial: Trial) -> Cause:
        """Choose between the two explanations of an outage, now that the trial has ended."""
        failover_s = self.failover_s(trial, cause.store)
        ends_ns = (fault.at_ns + (fault.lasts_ns or 0) for fault in trial.config.faults)
        repair_ns = max(ends_ns, default=0)
        lasts_ns = repair_ns - trial.config.first_fault_ns

        if failover_s is not None:
            # A failover after the repair of a long fault does not explain the wait.
            follows_repair = _LONG_NS <= lasts_ns <= failover_s * NS_PER_S
            if not follows_repair:
                return cause.with_failover

        is_short = 0 < lasts_ns < _SLOWEST_DETECTION_NS and cause.with_failover.kind == "failover"
        if is_short and (cause.is_hang or not cause.without_failover):
            return cause.with_failover
        if cause.without_failover:
            return cause.without_failover

        manager = self._world.managers[cause.store]
        first = self._first_master(manager)
        if _describe_read_only_successor(manager, first):
            return cause.with_failover
        if self._measure_replacement_ns(cause.store) >= _LONG_NS:
            text = f"{manager.title} is stuck in its failover for as long as the fault lasts"
            return Cause(text, key=f"stuck-failover/{manager.title}")
        if cause.is_hang:
            return _describe_undetected_hang(manager, first)
        if failover_s is not None:
            return Cause("the failover ends only after the repair", key="late-failover")

        host = _host(first)
        targets = {fault.target.rpartition("@")[2] for fault in trial.config.faults}
        master_targets = {host, trial.config.design.hosts[host].site, cause.store}
        if targets & master_targets:
            text = "no failover takes place, so the outage lasts until $the_master returns"
            return master_cause(text, key="no-failover")

        text = f"{manager.title} stops writes on {{}}, although that server has not failed"
        return Cause(text, (host,), key=f"needless-stop/{manager.title}")

    def _measure_replacement_ns(self, store: str) -> int:
        """Return how long users waited for a failover of a data store that had begun."""
        total_ns = 0
        for outage, lasted_ns in self._outages.totals_ns.items():
            causes = [cause for _, cause in outage.by_store] if outage else []
            if any(cause.is_replacing and cause.store == store for cause in causes):
                total_ns += lasted_ns
        return total_ns

    def _diagnose_outage(self) -> _Outage | None:
        """Return the current causes of the outage, or None if there is no outage."""
        blockers = self._trial.recorder.outage.ranked_blockers()
        if not blockers:
            return None

        groups = defaultdict[str, list[Blocker]](list)
        for blocker in (*blockers, *self._list_hidden_blockers(blockers)):
            groups[self._name_store(blocker)].append(blocker)
        chosen = {store: _choose_blocker(group) for store, group in groups.items()}

        causes = {store: self._diagnose_blocker(blocker) for store, blocker in chosen.items()}
        naming_causes = map(self._diagnose_naming, chosen.values())
        naming = next(filter(None, naming_causes), NO_CAUSE)

        main_store = self._name_store(_choose_blocker(blockers))
        return _Outage(main=causes[main_store], by_store=tuple(causes.items()), naming=naming)

    def _name_store(self, blocker: Blocker) -> str:
        return self._names[blocker.needs.store] if isinstance(blocker.needs, Pool) else ""

    def _list_hidden_blockers(self, blockers: Iterable[Blocker]) -> Iterator[Blocker]:
        """Yield the stores of failed instances that cannot fail over, though nobody asks them."""
        failed = (blocker.instance for blocker in blockers if blocker.needs is None)
        one_per_application = {instance.name: instance for instance in failed}

        for instance in one_per_application.values():
            for pool in instance.pools:
                manager = self._world.managers[pool.store]
                if manager.store.writable_masters:
                    continue
                stage = manager.current_stage
                if stage in ("repair", "no-spare"):
                    yield Blocker(stage, instance, pool)

    def _diagnose_naming(self, blocker: Blocker) -> Cause:
        """Return why clients that wait for a new master would not learn its address, if so."""
        pool = blocker.needs
        if not isinstance(pool, Pool):
            return NO_CAUSE
        if self._world.stores[pool.store].writable_masters and blocker.stage != "path":
            return NO_CAUSE
        return describe_lost_naming(self._world, pool)

    def _diagnose_blocker(self, blocker: Blocker) -> _OutageCause:
        backend = blocker.needs if isinstance(blocker.needs, Process) else blocker.instance.process
        if cause := describe_stale_name(self._world, backend):
            return _OutageCause(cause, cause)

        if not isinstance(blocker.needs, Pool) or blocker.stage == "backend":
            cause = self._describe_unreachable(blocker)
            store = blocker.needs.store if isinstance(blocker.needs, Pool) else ""
            return _OutageCause(cause, cause, store)

        manager = self._world.managers[blocker.needs.store]
        without_failover, with_failover = self._diagnose_store(blocker, manager)
        if without_failover and (note := manager.minority_note):
            without_failover = _join(without_failover, note)

        master = self._first_master(manager).process
        return _OutageCause(
            without_failover=without_failover,
            with_failover=with_failover,
            store=manager.store.name,
            is_hang=master.alive and not master.running,
            is_replacing=blocker.stage in _REPLACEMENT_STAGES,
        )

    def _diagnose_store(self, blocker: Blocker, manager: Manager) -> tuple[Cause, Cause]:
        """Return two causes of a store's outage: without a later failover, and with one."""
        stage = blocker.stage
        first = self._first_master(manager)
        if cause := _describe_read_only_successor(manager, first):
            return cause, cause
        if causes := _describe_stalled_disk(manager):
            return causes

        if stage == "path":
            cause = self._describe_unreachable(blocker)
            if manager.store.writable_masters != (first,):
                return cause, cause
            if obstacle := _describe_obstacle(manager, manager.current_stage, NO_CAUSE):
                cause = _join(cause, obstacle)
                return cause, cause
            return cause, _describe_delay("detect", manager)

        if cause := self._describe_blind_check(blocker, manager):
            return cause, cause
        if stage in ("publish", "false-alarm") and (cause := self._describe_misrouting(blocker)):
            return cause, cause
        if cause := self._describe_rejection(blocker, manager):
            return cause, cause

        has_master = bool(manager.store.writable_masters)
        stalled = NO_CAUSE if has_master else self._describe_stalled_master(manager)
        if stage in _DETECTION_STAGES and (cause := self._describe_undetectable(manager)):
            return cause, cause
        if stage in _FAILOVER_STAGES:
            is_gone = stage == "detect" and not (first.is_master and first.process.running)
            obstacle = stalled or _describe_hung_manager(manager) or manager.partition_note
            if is_gone and stalled:
                return obstacle, stalled
            return obstacle, _describe_delay(stage, manager)

        if stage == "false-alarm" and stalled:
            cause = stalled
        elif stage in _DELAYS:
            cause = _describe_delay(stage, manager)
        elif stalled and self._is_refused(blocker, manager):
            cause = stalled
        else:
            cause = _describe_obstacle(manager, stage, stalled) or stalled

        if not cause:
            text = f"{manager.title} does not replace $the_master"
            cause = master_cause(text, key=f"not-replaced/{manager.title}")
        return cause, cause

    def _describe_undetectable(self, manager: Manager) -> Cause:
        """Report a hung master that no wait would replace, however long the hang lasted."""
        history = self._stores[manager.store.name]
        master = history.first_master
        if master.process.running or not master.process.alive or manager.is_superseded(master):
            return NO_CAUSE

        if not master.process.host.running:
            return NO_CAUSE if history.was_protected else _describe_hung_manager(manager)
        if manager.detects_hung_server:
            return NO_CAUSE
        return _describe_undetected_hang(manager, master)

    def _is_refused(self, blocker: Blocker, manager: Manager) -> bool:
        """Return whether a client reaches a healthy master whose own settings refuse writes."""
        route = partial(self._world.network.route, blocker.instance.process.host.name)
        return any(
            server.is_healthy_master and server.refusal.option and route(_host(server)).open
            for server in manager.store.servers.values()
        )

    def _describe_blind_check(self, blocker: Blocker, manager: Manager) -> Cause:
        """Report that HAProxy routes writes to a server that passes its check, but rejects them."""
        pool = blocker.needs
        assert isinstance(pool, Pool)
        if not manager.store.writable_masters:
            return NO_CAUSE

        for relay, server in zip(pool.resolution.relays, pool.resolution.servers, strict=False):
            is_passing = isinstance(relay, CheckedServer) and relay.check.current_result == "passes"
            if is_passing and server.process.running and not server.is_master:
                text = "HAProxy's check also passes on servers that reject writes"
                return Cause(f"{text}, so it routes clients to them", key="blind-check")
        return NO_CAUSE

    def _describe_rejection(self, blocker: Blocker, manager: Manager) -> Cause:
        """Return why a pool does not use the store's master although it runs, if so."""
        pool = blocker.needs
        assert isinstance(pool, Pool)

        masters = manager.store.writable_masters
        if masters and all(master.refuses_logins for master in masters):
            if len(manager.store.co_writers(masters[0])) > 1:
                return self._describe_misrouting(blocker)
            text = f"the $master on {{}} refuses logins, and {manager.title} does not replace it"
            key = f"refused-logins/{manager.title}"
            return master_cause(text, (_host(masters[0]),), key=key, kind="undetected")

        if blocker.stage == "stuck" and pool.reached_server is not self._first_master(manager):
            return Cause(
                "clients connect to a read-only replica, and keep those connections",
                key="connected-to-replica",
            )

        if blocker.stage == "false-alarm":
            successors = {master for master in masters if not manager.is_superseded(master)}
            if successors.intersection(pool.resolution.servers):
                return _describe_delay("reconnect", manager)
        return NO_CAUSE

    def _describe_misrouting(self, blocker: Blocker) -> Cause:
        """Return why a pool cannot reach a writable master, unless it is only waiting."""
        pool = blocker.needs
        assert isinstance(pool, Pool)
        masters = self._world.stores[pool.store].writable_masters
        proxy = pool.resolution.proxy
        if not masters:
            return NO_CAUSE

        if stale_arp := describe_stale_arp(self._world, [pool]):
            return stale_arp
        if pool.spec.keeps_slots:
            return Cause(
                "clients never refresh the slot map, and do not follow the failover",
                key="stale-slot-map",
            )

        if proxy is None:
            is_fixed = pool.spec.resolver == "fixed" and not pool.spec.haproxy
            if is_fixed and not resolves_to_master(self._world, pool):
                return Cause(
                    "clients use a fixed address, and do not follow the failover",
                    key="fixed-address",
                )
            return describe_stale_master_name(self._world, pool)

        route = self._world.network.route
        client = _name_program(blocker.instance.name, pool.process.host.name)
        if not route(pool.process.host.name, proxy.host.name).open:
            return Cause("{} cannot reach {}", (client, self._name(proxy)), key="unreachable")
        if not any(route(proxy.host.name, _host(master)).open for master in masters):
            return self._describe_partition(client, pool)

        for server in pool.resolution.servers:
            if server.process.alive and (not server.process.running or server.refuses_logins):
                names = self._name(proxy), self._name(server.process)
                if server.process.running:
                    text = "{} still routes to {}, which refuses logins"
                    return Cause(text, names, key="routes-to-refusing")
                return Cause("{} still routes to {}, which hangs", names, key="routes-to-hung")
        return NO_CAUSE

    def _describe_stalled_master(self, manager: Manager) -> Cause:
        """Return why a running master acknowledges no writes, if a master is running."""
        servers = manager.store.servers.values()

        def unreachable_from(master: Server) -> list[str]:
            route = partial(self._world.network.route, _host(master))
            return [
                _host(server)
                for server in servers
                if not (server.process.running and route(_host(server)).open)
            ]

        first = self._first_master(manager)
        masters = [
            server
            for server in servers
            if server.is_master and server.process.running and server.listening
        ]
        if first.process.disk_full and all(master is first for master in masters):
            text = "the $master on {} has a full disk${not_replaced}"
            return master_cause(text, (_host(first),), key="full-disk", kind="undetected")
        if not masters:
            return NO_CAUSE

        master = min(
            masters,
            key=lambda server: (manager.is_superseded(server), len(unreachable_from(server))),
        )
        host = _host(master)
        refusal = master.refusal
        refuses = f"the $master on {{}} {refusal.reason}"
        refusal_cause = master_cause(refuses, (host,), key=f"refusal/{refusal.key}")
        if master.refuses_for_other_shards:
            return refusal_cause

        unreachable = tuple(unreachable_from(master))
        if unreachable:
            if refusal.option or manager.stall_option:
                text = "the $master on {} acknowledges no writes while it waits for {}"
                key = "waits-for-peers"
            else:
                text = refuses + " while it cannot reach {}"
                key = f"isolated-refusal/{refusal.key}"
            return master_cause(text, (host, unreachable), key=key).suspecting(manager.stall_option)

        if refusal.option:
            return refusal_cause.suspecting(refusal.option)
        text = "the $master on {} runs but serves no writes${not_replaced}"
        return master_cause(text, (host,), key="stalled-master")

    def _describe_unreachable(self, blocker: Blocker) -> Cause:
        """Return why an application instance, or a process that it needs, does not answer."""
        stage, instance, needs = blocker
        name = _name_program(instance.name, instance.process.host.name)

        if isinstance(needs, Pool):
            if stage == "path":
                return self._describe_partition(name, needs)
            needs = needs.resolution.proxy

        if isinstance(needs, Process):
            if stage == "backend":
                return self._describe_halted(needs)
            return Cause("{} cannot reach {}", (name, self._name(needs)), key="unreachable")

        if stage != "publish":
            return self._describe_failed_instance(instance, stage)

        if agent := describe_halted_agent(self._world, instance.process):
            return Cause("{} cannot resolve names, because {}", (name, agent), key="cannot-resolve")
        if stale_arp := describe_stale_arp(self._world, instance.calls):
            return stale_arp
        text = f"the name or proxy that {instance.name} calls routes to no backend"
        return Cause(text, key=f"no-backend/{instance.name}")

    def _describe_failed_instance(self, instance: Application, stage: Stage) -> Cause:
        """Return why an application instance itself does not serve its users."""
        name = instance.name
        sole = partial(Cause, kind="sole-instance", subject=name)

        if stage == "path":
            text = f"users cannot reach any instance of {name}"
            return sole(text, key=f"instances-unreachable/{name}")
        if stage == "reconnect":
            text = f"the load balancer waits for {name} to pass its readiness check"
            return Cause(text, key=f"not-ready/{name}")
        if instance.process.running:
            text = f"the remaining instances of {name} are overloaded"
            return Cause(text, key=f"overloaded/{name}")

        peers = self._world.service.applications[name]
        if any(peer.process.running for peer in peers):
            return self._describe_halted(instance.process)
        if instance.process.alive:
            text = "{} hangs, and no other instance is running"
            hung = _name_program(name, instance.process.host.name)
            return sole(text, (hung,), key="sole-instance-hung")
        return sole(f"no instance of {name} is running", key=f"instances-down/{name}")

    def _describe_partition(self, client: Cause, pool: Pool) -> Cause:
        """Describe the broken link to the master, from the pool's proxy or else from its client."""
        masters = tuple(map(_host, self._world.stores[pool.store].writable_masters))
        proxy = pool.resolution.proxy
        if proxy is not None:
            route = partial(self._world.network.route, proxy.host.name)
            if not any(route(host).open for host in masters):
                client = self._name(proxy)

        text = "{} cannot reach the $master on {}"
        return master_cause(
            text, (client, masters), key="client-partition", kind="client-partition"
        )

    def _describe_halted(self, process: Process) -> Cause:
        """Describe a dead or hung proxy or backend that clients still depend on."""
        design = self._trial.config.design
        groups = {
            f"{program.process}@{program.host}": (program.system, program.group)
            for program in design.programs()
        }
        own_group = groups.get(process.path)
        is_alone = sum(group == own_group for group in groups.values()) == 1

        state = "hung" if process.alive else "down"
        failure = "{} hangs" if process.alive else "{} is down"
        details = (self._name(process),)
        if is_alone:
            cause = Cause(f"{failure}, and has no redundant instance", details, key=f"{state}/sole")
        else:
            cause = Cause(f"{failure}, and still gets requests", details, key=f"{state}/still-used")

        for vrrp in design.keepalived.values():
            if process.host.name not in vrrp.hosts:
                continue
            checks = {script.asks for script in vrrp.track_script.values()}
            if not checks:
                return cause.suspecting("track-script", "keepalived has no track_script")
            if checks == {"alive"} and process.alive:
                hint = "keepalived only asks whether the process exists"
                return cause.suspecting("track-script", hint)
        return cause

    def _name(self, process: Process) -> Cause:
        """Name a process. The instances of an application differ only in their details."""
        name, _, host = process.path.partition("@")
        if any(instance.process is process for instance in self._world.instances):
            return Cause("{} on {}", (name, host), key="instance")
        return _name_program(name, host)

    # Split brain and lost writes ---------------------------------------------------------------

    def _split_cause(self) -> Cause:
        """Return the cause of the longest split brain, and of the long ones of other stores."""
        splits = {name: store.find_longest_split() for name, store in self._stores.items()}
        names = sorted(splits, key=lambda name: -splits[name].lasted_ns)
        factors = tuple(
            Factor(name, splits[name].cause) for name in names if splits[name].lasted_ns >= _LONG_NS
        )
        if len(factors) < 2:
            return splits[names[0]].cause if names else NO_CAUSE

        first, *others = (factor.cause for factor in factors)
        # A second mechanism says more than the same one in another store.
        second = min(others, key=lambda cause: cause.mechanism == first.mechanism)
        return Cause("{}; {}", (first, second), key="both", factors=factors)

    def _loss_cause(self, trial: Trial) -> Cause:
        """Return the cause of the worst loss, with a factor for each store if several lose writes.

        The worst shard of a cluster stands for it.
        """
        harms = self.measure_stores(trial)
        harms.sort(key=attrgetter("is_total", "lost"), reverse=True)

        causes: dict[str, Cause] = {}
        for harm in harms:
            name = self._names.get(harm.store, harm.store)
            if not causes or (harm.lost >= 1 and name not in causes):
                has_failed_over = self.failover_s(trial, harm.store) is not None
                store = self._stores[harm.store]
                causes[name] = store.explain_loss(trial, harm, has_failed_over=has_failed_over)

        main = next(iter(causes.values()), NO_CAUSE)
        if len(causes) < 2:
            return main
        factors = tuple(Factor(name, cause) for name, cause in causes.items())
        return main._replace(factors=factors)


def _name_program(name: str, host: str) -> Cause:
    return Cause(f"{name} on {{}}", (host,), key=f"process/{name}")


def _join(first: Cause, second: Cause) -> Cause:
    return Cause("{}, and {}", (first, second), key="and")


def _describe_read_only_successor(manager: Manager, first_master: Server) -> Cause:
    """Report that a promoted server still rejects writes, if one does."""
    store = manager.store
    if any(not manager.is_superseded(server) for server in store.writable_masters):
        return NO_CAUSE

    for server in store.servers.values():
        is_promoted = server.is_master and server is not first_master
        if is_promoted and server.process.running and server.read_only:
            text = f"{manager.title} promotes {{}}, but leaves it read-only"
            cause = Cause(text, (_host(server),), key=f"read-only-successor/{manager.title}")
            return cause.suspecting(server.refusal.option)
    return NO_CAUSE


def _describe_stalled_disk(manager: Manager) -> tuple[Cause, Cause] | None:
    """Report a stalled disk that blocks all commits: without a later failover, and with one."""
    store = manager.store
    if store.writable_masters:
        return None

    for master in store.servers.values():
        is_current = master.is_master and master.process.alive and not manager.is_superseded(master)
        if not is_current:
            continue
        host = master.blocking_disk
        if not host:
            continue

        if not master.process.running:
            text = "$the_master hangs while the disk of {} stalls"
            cause = master_cause(text, (host,), key="disk-hangs-master")
            return cause, _join(cause, _describe_delay("detect", manager))

        cause = Cause("commits wait for the stalled disk of {}", (host,), key="disk-blocks-commits")
        if not (manager.programs or manager.needs_bootstrap):
            return cause, cause

        text = f"{{}}, and {manager.title} does not detect it"
        undetected = Cause(text, (cause,), key=f"undetected/{manager.title}", kind="undetected")
        return undetected, cause
    return None


def _describe_undetected_hang(manager: Manager, master: Server) -> Cause:
    text = f"{manager.title} does not detect that the $master on {{}} hangs"
    return master_cause(text, (_host(master),), key=f"undetected-hang/{manager.title}")


def _describe_hung_manager(manager: Manager) -> Cause:
    """Report that a hung failover manager prevents the failover, if one is hung."""
    processes = (program.process for program in manager.programs)
    hosts = {process.host.name for process in processes if process.alive and not process.running}
    if not hosts:
        return NO_CAUSE

    text = f"no failover takes place while {manager.title} hangs on {{}}"
    return Cause(text, (tuple(sorted(hosts)),), key=f"hung-manager/{manager.title}")


def _choose_blocker(ranked: Sequence[Blocker]) -> Blocker:
    """Return the blocker that is furthest from recovery."""
    furthest = (blocker for blocker in ranked if blocker.stage == ranked[0].stage)
    # A shard that still has its master may only be waiting for another shard.
    return min(furthest, key=_reaches_master)


def _reaches_master(blocker: Blocker) -> bool:
    server = blocker.needs.reached_server if isinstance(blocker.needs, Pool) else None
    return server is not None and server.is_master


def _describe_delay(stage: Stage, manager: Manager) -> Cause:
    text = _DELAYS[stage].format(manager=manager.title)
    is_detecting = stage in _DETECTION_STAGES
    key = "delay/detect" if is_detecting else f"delay/{stage}"
    if is_detecting or stage == "false-alarm":
        key += f"/{manager.title}"

    if is_detecting and manager.detection_gap:
        return Cause(f"{text}: {{}}", (manager.detection_gap,), key=f"slow-{key}", kind="failover")
    return master_cause(text, key=key, kind="failover" if stage in _FAILOVER_STAGES else "")


def _describe_obstacle(manager: Manager, stage: Stage, stalled: Cause) -> Cause:
    """Return why failover is impossible, unless it is possible or ``stalled`` is the cause."""
    store = manager.store
    servers = store.servers.values()
    if stage == "repair":
        return manager.obstacle
    if stage != "no-spare":
        return NO_CAUSE

    if any(not server.is_master for server in store.spares):
        return Cause(
            f"the settings of {manager.title} exclude all remaining replicas from promotion",
            key=f"replicas-excluded/{manager.title}",
        )
    if len(store.servers) == 1:
        return Cause(f"{store.name} has no replica", key=f"no-replica/{store.name}")

    hosts = [server.process.host for server in servers]
    if manager.needs_bootstrap and all(host.running for host in hosts):
        return Cause(
            f"{manager.title} does not recover by itself: an operator must bootstrap the cluster",
            key=f"needs-bootstrap/{manager.title}",
        )

    if stalled:
        return NO_CAUSE
    if not any(host.running for host in hosts):
        return Cause(f"all hosts of {store.name} are down", key=f"all-hosts-down/{store.name}")

    has_replica = any(server.process.running and not server.is_master for server in servers)
    if has_replica and manager.has_manual_failover and not manager.programs:
        return manager.obstacle
    if note := manager.partition_note:
        return note
    return Cause(f"no replica of {store.name} can be promoted", key=f"no-candidate/{store.name}")


def _host(server: Server) -> str:
    return server.process.host.name
