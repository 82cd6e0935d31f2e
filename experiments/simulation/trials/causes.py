"""Root causes: why a trial had an outage, a split brain or lost writes, from the models' state."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from operator import attrgetter
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.simulation.world.outage_stage import Blocker
from sengu.experiments.spec.phrases import join_words
from sengu.models.application.pool import Pool
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import NS_PER_S, format_duration, to_seconds
from sengu.sim.metering import StateMeter

HarmKind = Literal["split brain", "lost writes", "outage"]

_DETECTION: Final = "failure detection by {manager} takes most of that time"

_DELAYS: Final[dict[Stage, str]] = {
    "detect": _DETECTION,
    "agree": _DETECTION,
    "elect": "the election that precedes the failover takes most of that time",
    "promote": "promoting the replica takes most of that time",
    "publish": "a master accepts writes, but the name or proxy of the clients does not lead to it",
    "reconnect": "a master accepts writes, but clients wait on old connections or for a retry",
    "stuck": "clients keep their connections to the old master, which is read-only",
    "false-alarm": "{manager} replaces a master that is still running",
    "planned-swap": "writes are stopped for the switchover",
}


class _OutageCause(NamedTuple):
    """The cause of an outage; which of the two is true shows only at the end of the trial."""

    without_failover: str
    with_failover: str


class CauseRecorder:
    """Follows a trial, and names the cause of each harm that it has, in a clause."""

    def __init__(self, trial: Trial) -> None:
        self._trial, self._world = trial, trial.world
        kernel = self._world.kernel
        none: _OutageCause | None = None
        self._outages = StateMeter(kernel, "faults/cause/outage", self._outage, none)
        self._splits = StateMeter[str | None](kernel, "faults/cause/split", self._split, None)
        self._alone = StateMeter(kernel, "faults/cause/alone", self._is_unreplicated, False)

    def causes(self, trial: Trial) -> dict[HarmKind, str]:
        """Return each harm's cause in a finished trial: the one that remains, or the longest."""
        self._outages.close()
        self._splits.close()
        self._alone.close()
        failed_over = self.failover_s(trial) is not None
        causes: dict[HarmKind, str] = {}
        outages: dict[str, int] = {}
        choose = attrgetter("with_failover" if failed_over else "without_failover")
        for cause, lasted_ns in self._outages.totals_ns.items():
            if cause is not None:
                outages[choose(cause)] = outages.get(choose(cause), 0) + lasted_ns
        splits = {cause: ns for cause, ns in self._splits.totals_ns.items() if cause is not None}
        if splits:
            causes["split brain"] = max(splits, key=splits.__getitem__)
        if (last := self._outages.value) is not None:
            causes["outage"] = choose(last)  # it outlasts the fault
        elif outages and not (splits and self._world.service.failing):
            causes["outage"] = max(outages, key=outages.__getitem__)
        elif splits:
            causes["outage"] = causes["split brain"]
        causes["lost writes"] = self._loss(causes.get("split brain"), failed_over=failed_over)
        return causes

    def failover_s(self, trial: Trial) -> float | None:
        """Return the time from the first fault until a replica accepted writes, if one did."""
        starts = [
            start_ns
            for meter in trial.servers.values()
            for start_ns, _ in meter.accepting[:1]
            if start_ns > trial.fault_ns
        ]
        return to_seconds(min(starts) - trial.fault_ns) if starts else None

    # Outage ------------------------------------------------------------------------------------

    def _outage(self) -> _OutageCause | None:
        """The cause right now; None while service is not down."""
        blocker = self._trial.recorder.outage.blocker()
        if blocker is None:
            return None
        stage, pool = blocker.stage, blocker.needs
        if not isinstance(pool, Pool) or stage == "backend":
            cause = self._unreachable(blocker)
            return _OutageCause(cause, cause)
        manager = self._world.managers[pool.store]
        first = manager.store.first_master
        if stage == "path":
            cause = self._unreachable(blocker)
            if first not in manager.store.accepting:
                return _OutageCause(cause, cause)
            obstacle = _obstacle(manager, manager.awaits, "")
            stays = f"{cause}, and {obstacle}" if obstacle else cause
            return _OutageCause(stays, self._delay("detect", manager))
        stalled = "" if manager.store.accepting else self._stalled_master(manager)
        if stage in ("detect", "agree", "elect", "promote"):
            is_over = stage == "detect" and not (first.is_master and first.process.running)
            return _OutageCause(
                stalled or "no failover takes place, so service returns only with the master",
                (is_over and stalled) or self._delay(stage, manager),
            )
        if stage in _DELAYS:
            cause = (stage == "false-alarm" and stalled) or self._delay(stage, manager)
        else:
            cause = _obstacle(manager, stage, stalled) or stalled
        cause = cause or f"{manager.title} takes the master for healthy"
        return _OutageCause(cause, cause)

    def _stalled_master(self, manager: Manager) -> str:
        """Why a master that runs acknowledges no write; empty if none runs."""
        servers = manager.store.servers.values()

        def missing(master: Server) -> list[str]:
            route = partial(self._world.network.route, _host(master))
            lost = (one for one in servers if not (one.process.running and route(_host(one)).open))
            return [*map(_host, lost)]

        masters = [
            one for one in servers if one.is_master and one.process.running and one.listening
        ]
        if not masters:
            return ""
        master = min(masters, key=lambda server: (manager.superseded(server), len(missing(server))))
        name = f"the master on {_host(master)}"
        if master.process.disk_full:
            return f"{name} has a full disk, and is not replaced for that"
        if hosts := missing(master):
            option = f" ({manager.stall_option})" * bool(manager.stall_option)
            return f"{name} acknowledges no writes while it waits for {join_words(hosts)}{option}"
        reason, option = master.refusal
        state = f"{reason} ({option})" if option else "runs but serves no writes"
        return f"{name} {state}, and is not replaced"

    def _unreachable(self, blocker: Blocker) -> str:
        """Why an application instance, or a process that it needs, does not answer."""
        stage, instance, needs = blocker
        process = instance.process
        name = f"{instance.name} on {process.host.name}"
        if isinstance(needs, Pool):
            if stage == "path":
                masters = [_host(server) for server in self._world.stores[needs.store].accepting]
                return f"{name} cannot reach the master on {join_words(masters)}"
            needs = needs.resolution.proxy
        if isinstance(needs, Process):
            other = needs.path.replace("@", " on ")
            if stage == "backend":
                programs = self._trial.config.design.programs()
                kind = needs.path.partition("@")[0]
                callees = (peer for peer in self._world.instances if peer.process is needs)
                if callee := next(callees, None):
                    is_alone = len(callee.spec.instances) == 1
                else:
                    is_alone = sum(program.process == kind for program in programs) == 1
                rest = "there is no second one" if is_alone else "still gets requests"
                text = f"{other} {'hangs' if needs.alive else 'is down'}, and {rest}"
                is_untracked = any(
                    needs.host.name in vrrp.hosts and not vrrp.track_script
                    for vrrp in self._trial.config.design.keepalived.values()
                )
                return text + " (keepalived has no track_script)" * is_untracked
            return f"{name} cannot reach {other}"
        if stage == "publish":
            return f"the name or proxy that {instance.name} calls leads to no backend"
        if stage == "path":
            return f"users cannot reach any instance of {instance.name}"
        if not process.alive:
            return f"no instance of {instance.name} is running"
        if process.running:
            return f"the remaining instances of {instance.name} are overloaded"
        return f"{name} hangs, and still gets its share of the requests"

    def _delay(self, stage: Stage, manager: Manager) -> str:
        """Word a stage, with the design's options that decide its length."""
        text = _DELAYS[stage]
        stages = [other for other in _DELAYS if _DELAYS[other] == text]
        options = [option for one in stages for option in self._options(one, manager.store.name)]
        if text == _DETECTION and manager.detection_gap:
            options = [manager.detection_gap]
        values = f" ({', '.join(dict.fromkeys(options))})" if options else ""
        return text.format(manager=manager.title) + values

    def _options(self, stage: Stage, store: str) -> Iterator[str]:
        design = self._trial.config.design
        systems = dict.fromkeys(program.system for program in design.programs())
        wanted = [option for system in systems for option in system.decides.get(stage, ())]
        for place, name, block in design.blocks():
            of_store = getattr(block, "of", name)
            if of_store in design.stores and of_store != store:
                continue
            for key, option in wanted:
                value_ns = getattr(block, option.replace("-", "_"), None)
                if place[0] == key.replace("-", "_") and isinstance(value_ns, int):
                    yield f"{option}: {format_duration(value_ns)}"

    # Split brain and lost writes ---------------------------------------------------------------

    def _split(self) -> str | None:
        for manager in self._world.managers.values():
            if len(masters := manager.store.accepting) < 2:
                continue
            first = manager.store.first_master
            old, *_, new = sorted(
                masters, key=lambda server: (not manager.superseded(server), server is not first)
            )
            if manager.needs_bootstrap:  # its members promote nobody without a majority
                return f"{_host(old)} and {_host(new)} both accept writes: {manager.fencing_gap}"
            is_apart = not self._world.network.route(_host(old), _host(new)).open
            state = "is partitioned" if is_apart else "is still a master"
            promotes = f"{manager.title} promotes {_host(new)}"
            if old.process.incarnation > 1 and not is_apart:
                return f"{promotes}, {_host(old)} restarts as a master, and {manager.fencing_gap}"
            return f"{promotes} while {_host(old)} {state}, and {manager.fencing_gap}"
        return None

    def _is_unreplicated(self) -> bool:
        """Whether an original master accepts writes while no replica receives them."""
        return any(
            store.first_master in store.accepting and not store.in_sync(store.first_master)
            for store in self._world.stores.values()
            if len(store.servers) > 1
        )

    def _loss(self, split: str | None, *, failed_over: bool) -> str:
        stores = self._world.stores.values()
        if failed_over and all(store.accepting == (store.first_master,) for store in stores):
            return "the old master takes its role back without the writes of its successor"
        if split:
            return split
        if failed_over and self._alone.totals_ns.get(True, 0) > NS_PER_S:
            return "the master goes on acknowledging writes that reach no replica, and is replaced"
        if failed_over:
            return "the promoted replica had not received the last writes"
        for manager in self._world.managers.values():
            if manager.needs_bootstrap:
                return f"members diverge, and one side's writes are dropped: {manager.fencing_gap}"
        return "the master restarts with older data or none, and its replicas copy that"


def _obstacle(manager: Manager, stage: Stage, stalled: str) -> str:
    """Why no failover can come; empty if one can, or a ``stalled`` master explains more."""
    store = manager.store
    if stage != "no-spare":
        return manager.obstacle if stage == "repair" else ""
    if any(not server.is_master for server in store.spares):
        return f"the settings of {manager.title} bar each remaining replica from promotion"
    if len(store.servers) == 1:
        return f"{store.name} has no replica"
    if manager.needs_bootstrap and all(one.process.host.running for one in store.servers.values()):
        return f"{manager.title} does not form again by itself: an operator must bootstrap it"
    return "" if stalled else f"no replica of {store.name} is left that could be promoted"


def _host(server: Server) -> str:
    return server.process.host.name
