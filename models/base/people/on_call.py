"""On-call response: the alerts for a data store, and the operator's remedy for each."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.people.operator import Operator, OperatorSpec
from sengu.models.base.people.stalled_disks import StalledServers
from sengu.models.base.stores.fronts import StaticAddress
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.faults import FaultBoard
from sengu.sim.gather import gather
from sengu.sim.repair import Crew
from sengu.sim.state import hidden, state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.application.pool import Pool

PROMOTE: Final = "promote"
TWO_MASTERS: Final = "two-masters"
REJOIN: Final = "rejoin"
FENCE: Final = "stalled-disk"

FAILOVER_JOBS: Final = (PROMOTE, TWO_MASTERS, REJOIN, FENCE)
"""The kinds of job that change the master. Each takes as long as a manual failover."""


class OnCall(NamedTuple):
    """The on-call crew and its alerting settings. `add_alert` fills ``alerts``."""

    crew: Crew
    spec: OperatorSpec
    trace: Trace
    board: FaultBoard
    alerts: list[Alert]

    @property
    def is_responding(self) -> bool:
        """Whether the crew has yet to finish its first attempt at some alert."""
        return any(alert.job in self.crew.open_jobs and not alert.attempts for alert in self.alerts)

    @property
    def has_untried_alert(self) -> bool:
        """Whether an alert is firing whose remedy has not been tried. Observable."""
        return any(not alert.was_tried and alert.is_firing() for alert in self.alerts)

    def retry_soon(self) -> None:
        """Repeat the remedies that have not helped yet, because the situation has changed."""
        for alert in self.alerts:
            alert.retry_soon()

    def add_alert(
        self,
        job: str,
        is_firing: Callable[[], object],
        act: Callable[[Alert], bool],
        *,
        name: str = "",
        verify_first: bool = True,
    ) -> None:
        """Add an alert: if ``is_firing()`` stays true, the crew is paged and calls ``act``.

        ``act`` returns whether to check again later, in case the remedy did not help. With
        ``verify_first``, the job is dropped if the alert has cleared when the operator responds.
        ``name`` is the operator's name in the trace, and defaults to ``job``.
        """
        self.alerts.append(Alert(self, job, is_firing, act, name or job, verify_first=verify_first))


class Alert(Operator):
    """An alert, which pages an operator once per episode to apply a remedy.

    If the remedy fails, the operator retries with exponential backoff, or soon after a fault begins
    or ends. ``attempts`` counts the attempts that need a check, and ``was_tried`` is true after any
    attempt. Each distinct action is traced once per episode.
    """

    on_call: Final[OnCall]
    job: Final[str]
    is_firing: Final[Callable[[], object]]
    act: Final[Callable[[Alert], bool]]
    verify_first: Final[bool]
    attempts: int = state(0)
    was_tried: bool = state(False)
    traced_actions: frozenset[str] = hidden(frozenset())

    def __init__(
        self,
        on_call: OnCall,
        job: str,
        is_firing: Callable[[], object],
        act: Callable[[Alert], bool],
        name: str,
        *,
        verify_first: bool,
    ) -> None:
        kernel = on_call.crew.kernel
        super().__init__(kernel, name, on_call.trace)
        self.on_call, self.job, self.is_firing, self.act = on_call, job, is_firing, act
        self.verify_first = verify_first
        self.call_when_sustained(is_firing, on_call.spec.alert_after, self._page, self._on_resolved)
        Watch(
            kernel, f"{self.path}/faults", lambda: self._faults, self._on_faults_changed, initial=0
        )

    @property
    def _faults(self) -> int:
        return self.on_call.board.active if self.attempts else 0

    def _page(self) -> bool:
        crew = self.on_call.crew
        if self.is_firing() and self.job not in crew.open_jobs:
            wanted = self.is_firing if self.verify_first else lambda: True
            crew.call(self.job, self._apply_remedy, wanted=wanted, again=self.attempts > 0)
        else:
            self.was_tried = self.job in crew.open_jobs  # Its job is already in hand.
        return False

    def _apply_remedy(self) -> None:
        self.was_tried = bool(self.is_firing())
        if not self.act(self):
            return
        self.attempts += 1
        if self.attempts > 1 and self.is_firing():
            targets = sorted({fault.target for fault in self.on_call.board.faults})
            self.record("nothing-helps", **({"until": " ".join(targets)} if targets else {}))
        self._retry_after(self.on_call.spec.alert_after << (self.attempts - 1))

    def _on_faults_changed(self, faults: int) -> None:
        self.retry_soon()

    def retry_soon(self) -> None:
        """Restart the backoff, if a remedy has failed."""
        if self.attempts and self.job not in self.on_call.crew.open_jobs:
            self.attempts = 1
            self._retry_after(self.on_call.spec.alert_after)

    def _retry_after(self, wait_ns: int) -> None:
        self.do_after(Fixed(to_seconds(wait_ns)), self._page)

    def _on_resolved(self) -> None:
        self.on_call.crew.withdraw(self.job)
        self.attempts, self.traced_actions = 0, frozenset()
        self.was_tried = False

    def record(self, event: str, **fields: object) -> None:
        """Trace an action, unless it was already traced in this episode."""
        entry = f"{event} {fields}"
        if entry not in self.traced_actions:
            self.traced_actions |= {entry}
            super().record(event, **fields)


def _has_lost_master(runbook: Runbook, pools: tuple[Pool, ...]) -> bool:
    """Return whether a store needs a new master.

    A healthy master that clients reach may refuse writes, for example for lack of replicas.
    Replacing it would lose the writes that those replicas have missed.
    """
    return not runbook.store.writable_masters and not any(
        pool.network.route(pool.process.host.name, server.process.host.name).open
        for server in runbook.store.servers.values()
        if server.is_healthy_master and not runbook.manager.is_superseded(server)
        for pool in pools
    )


def _has_broken_master(runbook: Runbook) -> bool:
    """Return whether a running master cannot serve because of a latent fault."""
    return any(
        server.process.latent_noticed and server.is_master and server.process.running
        for server in runbook.store.servers.values()
    )


def add_promotion_alert(on_call: OnCall, pools: tuple[Pool, ...], runbook: Runbook) -> None:
    """Add an alert for manual failover: promote a replica when the master has failed.

    Without ``promote-by-hand``, this applies only to a master with a latent fault, which passes the
    health checks of its manager. Nothing is done if the master has recovered meanwhile.
    """
    store = runbook.store
    is_manual = store.name in on_call.spec.promote_by_hand

    def has_failed() -> bool:
        if not (is_manual or _has_broken_master(runbook)):
            return False
        return _has_lost_master(runbook, pools) and not runbook.stalled_server()

    def needs_promotion() -> bool:
        return not runbook.planned and has_failed() and runbook.candidate() is not None

    def promote(operator: Operator) -> bool:
        if not has_failed():
            return False
        if (candidate := runbook.reachable_candidate()) is not None:
            runbook.promote_by_hand(operator, candidate)
        # All replicas may be cut off, or the promoted server may turn out not to work.
        return needs_promotion()

    on_call.add_alert(f"{PROMOTE}/{store.name}", needs_promotion, promote, verify_first=False)


def add_stalled_disk_alert(on_call: OnCall, runbook: Runbook) -> None:
    """Add an alert that fences a server whose stalled disk blocks the commits of a store."""
    fence = StalledServers(runbook, on_call.trace).fence
    on_call.add_alert(f"{FENCE}/{runbook.store.name}", runbook.stalled_server, fence)


def add_split_brain_alert(on_call: OnCall, runbook: Runbook) -> None:
    """Add an alert for a split brain that no program resolves.

    Without it, a split brain could last for the rest of the year and dominate the mean.
    """
    store = runbook.store

    def has_two_masters() -> bool:
        masters = runbook.manager.select_present(store.writable_masters)
        return not runbook.planned and len(masters) > 1

    def resolve(operator: Operator) -> bool:
        if has_two_masters():
            operator.record("puts-right", what=" ".join(runbook.misconfigured_servers()))
            runbook.reconfigure()
            return True  # One of the masters may have been unreachable.
        return False

    on_call.add_alert(f"{TWO_MASTERS}/{store.name}", has_two_masters, resolve)


def add_dead_program_alert(
    on_call: OnCall,
    programs: Mapping[str, Process],
    runbooks: Iterable[Runbook],
    is_noticed: Callable[[], bool],
) -> None:
    """Add an alert that restarts crashed, unsupervised programs once ``is_noticed()`` is true."""
    initial, runbooks = tuple(programs.values()), tuple(runbooks)

    def has_dead_program() -> bool:
        return is_noticed() and any(program.needs_manual_start for program in initial)

    def start(operator: Operator) -> bool:
        start_dead_programs(operator, programs, runbooks)
        return False

    on_call.add_alert("dead-programs", has_dead_program, start)


def start_dead_programs(
    operator: Operator, programs: Mapping[str, Process], runbooks: Iterable[Runbook]
) -> None:
    """Start the programs that need a manual start. A replaced master does not return as a writer.

    Servers start last, because their monitors may be needed to identify the current master.
    """
    starts = {
        server.process: partial(runbook.start_server, server)
        for runbook in runbooks
        for server in runbook.store.servers.values()
    }
    for program in sorted(programs.values(), key=lambda program: (program in starts, program.path)):
        if program.needs_manual_start:
            operator.record("starts", program=program.path)
            starts.get(program, program.start)()


def add_stuck_client_alert(
    on_call: OnCall,
    pools: tuple[Pool, ...],
    runbook: Runbook,
    static_address: StaticAddress,
    correct_names: Callable[[Operator], object],
) -> None:
    """Add an alert for clients of a store that keep failing, whatever the cause.

    The operator makes the master writable and publishes its name, corrects client settings that
    point to another server, restarts clients that have cached a wrong address, and resets all stuck
    connections. ``correct_names`` is for names that publishing does not correct.
    """
    store = runbook.store
    is_manual = store.name in on_call.spec.promote_by_hand
    failing = gather(store.kernel, f"failing/{store.name}", pools, lambda pool: pool.is_failing)

    def is_failing() -> bool:
        awaits_promotion = is_manual and _has_lost_master(runbook, pools)
        if runbook.planned or awaits_promotion or runbook.stalled_server():
            return False  # Planned work is in progress, or another alert applies.
        return any(failing())

    def reconnect(operator: Alert) -> bool:
        if not is_failing():
            return False
        awaits_publishing = runbook.is_name_stale() and not operator.attempts
        runbook.restore_service()
        if not awaits_publishing:
            correct_names(operator)
        masters = runbook.manager.select_present(store.writable_masters)
        if len(masters) == 1 and static_address.server not in masters:
            static_address.write_all(*masters)
            operator.record(
                "corrects-settings", store=store.name, server=static_address.server.address
            )
        for pool in pools:
            if _has_cached_wrong_server(pool, runbook):
                operator.restart(pool.process)
            elif _is_stuck(pool, runbook):
                operator.record("reconnects", application=pool.process.path, store=store.name)
                pool.disconnect("operator")
        return True  # This may not have helped, for example during a partition.

    on_call.add_alert(f"stuck/{store.name}", is_failing, reconnect, name=f"clients/{store.name}")


def _has_cached_wrong_server(pool: Pool, runbook: Runbook) -> bool:
    """Return whether a failing client's runtime caches names, and has none of the masters."""
    if not pool.is_failing or pool.spec.runtime == "libc":
        return False
    masters = runbook.manager.select_present(runbook.store.writable_masters)
    return bool(masters) and not any(master in pool.resolution.servers for master in masters)


def _is_stuck(pool: Pool, runbook: Runbook) -> bool:
    """Return whether a pool is failing in a way that a reconnect or a corrected name can fix."""
    if not pool.is_failing:
        return False
    if pool.server is not None and pool.server.process.running:
        return True

    waits_for_old_master = pool.server is not None and runbook.manager.has_disaster_recovery
    can_move = waits_for_old_master or runbook.is_name_stale()
    return bool(runbook.store.writable_masters) and can_move
