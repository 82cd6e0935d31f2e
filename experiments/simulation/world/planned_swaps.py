"""Operator-initiated swaps of master and replica, either once or on a schedule.

Scheduled swaps exercise the failover procedure, so that it can be trusted in a real failure. The
idea comes from the author of the case study (kenjiskywalker's weblog, 11 August 2013). Each swap
interrupts writes, may reveal a broken replica, and may itself go wrong.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.application.pool import Pool
from sengu.models.base.network.server import Server
from sengu.models.base.people.operator import Operator, SwapSpec
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution
from sengu.sim.repair import Crew
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch

_POLL_NS: Final = NS_PER_S
_CATCH_UP_LIMIT_NS: Final = 60 * NS_PER_S
_VERIFY_AFTER_NS: Final = 60 * NS_PER_S
"""The assumed times of a scripted switchover: its poll interval, its catch-up limit, and the delay
until the operator verifies the result.
"""


class Swaps(Entity):
    """The planned master-replica swaps of one store.

    ``is_name_published`` returns whether the store's name resolves to the serving master. ``takes``
    is the time for which writes are stopped while operators follow the runbook. ``old_master`` is
    the outgoing master; only `Switchovers` sets it. ``done``, ``skipped`` and ``wrong`` count the
    swaps that were completed, were skipped or abandoned, and went wrong. Without a ``crew``, nobody
    repairs a swap that went wrong. ``last_serving`` is the master when the latest swap began.
    """

    takes: Final[Distribution]
    p_goes_wrong: Final[float]
    runbook: Final[Runbook]
    pools: Final[tuple[Pool, ...]]
    crew: Final[Crew | None]
    operator: Final[Operator]
    is_name_published: Final[Callable[[], bool]]
    rank: Final[int]
    waits_for_name: bool = state(False)
    old_master: Server | None = state(None)
    last_serving: Server | None = hidden(None)
    number: int = hidden(0)
    done: int = hidden(0)
    skipped: int = hidden(0)
    wrong: int = hidden(0)

    def __init__(
        self,
        path: str,
        takes: Distribution,
        p_goes_wrong: float,
        runbook: Runbook,
        pools: tuple[Pool, ...],
        crew: Crew | None,
        operator: Operator,
        is_name_published: Callable[[], bool],
    ) -> None:
        kernel = runbook.kernel
        super().__init__(kernel, path)
        self.takes = takes
        self.p_goes_wrong = p_goes_wrong
        self.runbook = runbook
        self.pools = pools
        self.crew = crew
        self.operator = operator
        self.is_name_published = is_name_published
        self.rank = kernel.claim_rank(self.path)

        Watch(kernel, f"{self.path}/name", self._is_new_master_published, self._finish, False)
        Watch(
            kernel,
            f"{self.path}/masters",
            lambda: runbook.store.writable_masters,
            self._on_masters_changed,
            initial=runbook.store.writable_masters,
        )

    def _on_masters_changed(self, masters: tuple[Server, ...]) -> None:
        if masters:
            self._set_proven(False)

    def _set_proven(self, is_proven: bool) -> None:
        """Begin or end the time in which a promotion of the old master is only a rollback."""
        if self.last_serving is not None:
            self.last_serving.process.is_proven = is_proven

    def _open_swap(self, master: Server) -> None:
        self.number += 1
        self.runbook.planned = True
        self.last_serving = master
        self._set_proven(True)

    def _schedule(self, wait_ns: int, callback: Callable[[], object]) -> None:
        self.kernel.call_at(self.kernel.now + wait_ns, self.rank, callback)

    def begin(self) -> None:
        """Stop writes if the store is healthy; otherwise skip this swap."""
        if not self.runbook.is_ready_to_swap():
            self.skipped += 1
            self.operator.record("swap-skipped")
            return

        self._open_swap(self.runbook.store.writable_masters[0])
        self.operator.acts += 1
        self.operator.record("swap-begins", number=self.number)
        self.runbook.stop_writes()

        stream = self.kernel.stream(self.path, "takes")
        self._schedule(self.takes.sample_ns(stream), self._promote_if_ready)

    def _promote_if_ready(self) -> None:
        """Promote the replica, or roll back if it is no longer ready."""
        candidate = self.runbook.candidate()
        ready = candidate is not None and self.runbook.has_caught_up(candidate)
        if self.runbook.store.writable_masters or candidate is None or not ready:
            self._abandon()
            return

        draw = self.kernel.stream(self.path, "goes-wrong").uniform_at(self.number)
        if draw < self.p_goes_wrong:
            self.wrong += 1
            self.operator.record("swap-goes-wrong")
            if self.crew is not None:
                self.crew.call(f"{self.path}/{self.number}", self._repair)
            return

        self._promote(candidate)

    def _abandon(self) -> None:
        """Abandon the swap, and resume writes on the old master unless there is a new master."""
        self.skipped += 1
        self.operator.record("swap-given-up")
        if not self.runbook.store.writable_masters:
            self.runbook.resume_writes()
        self.runbook.planned = False

    def _repair(self) -> None:
        """Complete a swap that went wrong, once the on-call operator has found the missed step."""
        candidate = self.runbook.candidate()
        if candidate is not None and not self.runbook.store.writable_masters:
            self._promote(candidate)
            return

        if not self.runbook.store.writable_masters:
            self.runbook.resume_writes()
        self.runbook.planned = False

    def _promote(self, server: Server) -> None:
        self.done += 1
        self.operator.record("swap-done", master=server.address)
        self._hand_over(server)

    def _hand_over(self, server: Server) -> None:
        """Promote a server, and schedule the verification of the result."""
        self.runbook.promote(server)
        self.waits_for_name = True
        self._schedule_verification()

    def _schedule_verification(self) -> None:
        number = self.number
        stream = self.kernel.stream(self.path, "takes")
        self._schedule(self.takes.sample_ns(stream), lambda: self._verify(number))

    def _verify(self, number: int) -> None:
        """Roll back if the new master does not work or was never promoted."""
        if number != self.number:
            return

        if self.runbook.is_promoting:
            self._schedule_verification()
        elif self.runbook.store.writable_masters:
            self._set_proven(False)
            self.runbook.planned = False
        else:
            self._roll_back()

    def _roll_back(self) -> None:
        if self.runbook.is_resynchronising:  # Another promotion would only restart the copy.
            self._schedule_verification()
            return

        self.operator.record("swap-back")
        self._set_proven(True)
        self.runbook.resume_writes()

        fallback = self.runbook.candidate()
        if self.runbook.store.writable_masters or fallback is None:
            self.runbook.planned = False
        else:
            self._hand_over(fallback)

    def _is_new_master_published(self) -> bool:
        masters = self.runbook.store.writable_masters
        manager = self.runbook.manager
        is_new = (
            len(masters) == 1
            and masters[0] is not self.old_master
            and manager.reports_as_master(masters[0])
        )
        return self.waits_for_name and is_new and self.is_name_published()

    def _finish(self, is_published: bool) -> None:
        if is_published:
            self.waits_for_name = False
            self._restart_clients()
            self.runbook.prepare_replica()
            self.runbook.planned = False

    def _restart_clients(self) -> None:
        """Close the connections that still go to the old master."""
        for pool in self.pools:
            if pool.write_target is None:
                pool.disconnect("swap")


class PlannedSwaps(Swaps):
    """Swaps that follow the schedule in the design."""

    spec: Final[SwapSpec]

    def __init__(
        self,
        spec: SwapSpec,
        runbook: Runbook,
        pools: tuple[Pool, ...],
        crew: Crew | None,
        operator: Operator,
        is_name_published: Callable[[], bool],
    ) -> None:
        super().__init__(
            path=f"swaps/{runbook.store.name}",
            takes=spec.takes,
            p_goes_wrong=spec.p_goes_wrong,
            runbook=runbook,
            pools=pools,
            crew=crew,
            operator=operator,
            is_name_published=is_name_published,
        )
        self.spec = spec

        # Stagger the stores over the period: one operator cannot swap them all at once.
        index = spec.stores.index(runbook.store.name)
        offset_ns = spec.every * index // len(spec.stores)
        self._schedule(spec.every + offset_ns, self._on_date)

    def _on_date(self) -> None:
        self._schedule(self.spec.every, self._on_date)
        self.begin()


class Switchovers(Swaps):
    """On-demand switchovers of a store.

    If ``is_delegated``, the store's manager performs the switchover. Otherwise an operator does,
    with a script that waits until the replica has caught up. A promotion is rolled back only if
    ``is_attended``, which means that operators are on call.
    """

    is_attended: Final[bool]
    is_delegated: bool = state(False)
    begun_ns: int = hidden(0)

    def __init__(
        self,
        path: str,
        takes: Distribution,
        runbook: Runbook,
        pools: tuple[Pool, ...],
        operator: Operator,
        is_name_published: Callable[[], bool],
        *,
        is_attended: bool,
    ) -> None:
        super().__init__(
            path=path,
            takes=takes,
            p_goes_wrong=0.0,
            runbook=runbook,
            pools=pools,
            crew=None,
            operator=operator,
            is_name_published=is_name_published,
        )
        self.is_attended = is_attended

        initial: Server | None = None
        Watch(self.kernel, f"{self.path}/new", self._new_master, self._demote_old_master, initial)

    def _new_master(self) -> Server | None:
        """Return the server that has replaced the fenced master."""
        if self.is_delegated or not self.waits_for_name:
            return None

        for server in self.runbook.store.writable_masters:
            if server is not self.old_master and self.runbook.manager.reports_as_master(server):
                return server
        return None

    def _demote_old_master(self, new: Server | None) -> None:
        if new is not None and self.old_master is not None:
            self.runbook.demote_now(self.old_master, new)

    def request_switchover(self, *, fenced: bool) -> None:
        """Switch over if a replica is in sync. If ``fenced``, stop writes first."""
        runbook = self.runbook
        candidate = runbook.candidate()
        if candidate is None or not runbook.is_ready_to_swap():
            self.skipped += 1
            self.operator.record("switchover-refused")
            return

        (self.old_master,) = runbook.store.writable_masters
        self.begun_ns = self.kernel.now
        self.is_delegated = not fenced and runbook.request_switchover(candidate)
        if not self.is_delegated:
            self.begin()
            return

        self._open_swap(self.old_master)
        self.operator.record("switchover", to=candidate.address)
        self.waits_for_name = True
        self._schedule_verification()

    def _promote_if_ready(self) -> None:
        candidate = self.runbook.candidate()
        is_overdue = self.kernel.now - self.begun_ns > _CATCH_UP_LIMIT_NS
        if is_overdue or candidate is None or self.runbook.has_caught_up(candidate):
            super()._promote_if_ready()
        else:
            self._schedule(_POLL_NS, self._promote_if_ready)

    def _schedule_verification(self) -> None:
        number = self.number
        self._schedule(_VERIFY_AFTER_NS, lambda: self._verify(number))

    def _roll_back(self) -> None:
        servers = self.runbook.store.servers.values()
        if self.is_attended:
            super()._roll_back()
        elif any(server.is_master and server is not self.old_master for server in servers):
            self.runbook.planned = False
        else:
            self._abandon()

    def _hand_over(self, server: Server) -> None:
        if server is self.old_master:  # A rollback: now the failed successor is outgoing.
            servers = self.runbook.store.servers.values()
            successors = (other for other in servers if other.is_master and other is not server)
            self.old_master = next(successors, None)
        super()._hand_over(server)

    def _is_new_master_published(self) -> bool:
        return super()._is_new_master_published() and not self._routes_to_old_master

    @property
    def _routes_to_old_master(self) -> bool:
        """Whether a proxy still routes new clients to the old master, where they would stay."""
        resolutions = (pool.resolution for pool in self.pools if pool.process.running)
        return any(route.relays and self.old_master in route.servers for route in resolutions)

    def _restart_clients(self) -> None:
        """Close the connections to an old master that is still running, once no proxy uses it."""
        old_master = self.old_master
        if old_master is not self.last_serving:  # An operator has rolled back.
            super()._restart_clients()
            return

        if old_master is None or not old_master.process.running:
            return
        # A Galera node keeps accepting writes.
        if self.is_delegated and not old_master.accepts_writes:
            return

        host = old_master.process.host.name
        command_by_proxy = {}
        for pool in self.pools:
            for relay in pool.resolution.relays:
                command = f"{relay.state_command}   # until {host} {relay.removed_label}"
                command_by_proxy[relay.process.path] = command

        commands = [command_by_proxy[path] for path in sorted(command_by_proxy)]
        self.runbook.execute(lambda: None, *commands)
        self.runbook.drop_clients(old_master)
