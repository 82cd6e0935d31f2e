"""The workarounds of a world's operators for lasting faults, and their end after the repair."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

from sengu.experiments.simulation.world.failover_plan import (
    could_serve,
    list_usable_masters,
    plan_failovers,
)
from sengu.experiments.simulation.world.restoration import publish_masters
from sengu.models.application.bypass import Bypass
from sengu.models.application.draining import Draining
from sengu.models.base.people.disaster_recovery import DisasterRecovery, Remedy
from sengu.models.base.people.forced_failover import ForcedFailover
from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator, RestoreSpec
from sengu.models.base.people.stale_replicas import StaleReplicas
from sengu.models.base.people.takeover import Takeover
from sengu.models.base.people.write_quorum import WriteQuorum
from sengu.sim.repair import Crew
from sengu.sim.watch import Watch
lazy from sengu.experiments.simulation.world.world import World


class Workarounds:
    """All remedies of disaster recovery: those of the on-call operator, and the escalated one.

    ``has_fault`` returns whether an active fault may explain a harm. ``routine`` has the delay
    after the last repair until operators remove the workarounds that have not ended by themselves.
    """

    def __init__(
        self,
        world: World,
        on_call: OnCall,
        crew: Crew,
        routine: RestoreSpec,
        has_fault: Callable[[], bool],
    ) -> None:
        trace = world.trace
        self.world: Final = world
        self.routine: Final = routine
        self.bypass: Final = Bypass(world.applications, world.runbooks, trace)
        self.drainings: Final = [
            Draining(group, trace) for _, group in sorted(world.applications.items()) if group[1:]
        ]
        self.forced: Final = {
            name: ForcedFailover(runbook, trace) for name, runbook in sorted(world.runbooks.items())
        }
        for _, runbook in sorted(world.runbooks.items()):
            StaleReplicas(runbook, trace)

        def is_failing() -> bool:
            return world.service.success_share < 1.0 and has_fault()

        self.recovery: Final = DisasterRecovery(on_call, crew, self._iter_remedies(), is_failing)
        self.cleaner: Final = Operator(world.kernel, "workarounds", trace)
        Watch(world.kernel, f"{self.cleaner.path}/left", self._are_left, self._on_left, False)

    def _iter_remedies(self) -> Iterator[Remedy]:
        """Yield the on-call operator's remedies, in the order in which to try them."""
        trace = self.world.trace
        for name, runbook in sorted(self.world.runbooks.items()):
            manager = runbook.manager
            if not (manager.is_run_by_provider or manager.fails_over_by_quorum):
                yield Takeover(runbook, partial(self._needs_master, name), trace).remedy
            yield WriteQuorum(runbook, trace).remedy

        yield self.bypass.remedy
        yield from (draining.remedy for draining in self.drainings)

    def _needs_master(self, store: str) -> bool:
        return store in plan_failovers(self.world)

    # After an escalation -----------------------------------------------------------------------

    def needs_escalation(self) -> bool:
        """Return whether users are down, and only a forced failover would serve them."""
        if not (self.recovery.is_engaged and self.world.service.failing_applications):
            return False
        if any(remedy.find_targets() for remedy in self.recovery.remedies):
            return False
        return bool(plan_failovers(self.world))

    def force_failovers(self, team: Operator) -> None:
        """Give each store a master that clients reach, and drain the instances that do not."""
        world = self.world
        plan = plan_failovers(world)
        masters = {**list_usable_masters(world), **plan}

        for name, candidates in plan.items():
            if not world.managers[name].restore_quorum(team):
                self.forced[name].promote(candidates)

        for draining in self.drainings:
            reachable = [instance for instance in draining.instances if instance.is_reachable]
            stranded = [each for each in reachable if not could_serve(world, each, masters)]
            if len(stranded) < len(reachable):
                draining.drain(stranded)

        self.recovery.on_call.retry_soon()

    # After the repair --------------------------------------------------------------------------

    def _are_left(self) -> bool:
        is_in_use = self.bypass.redirected or any(each.drained for each in self.drainings)
        return bool(is_in_use) and not self.world.board.active

    def _on_left(self, are_left: bool) -> None:
        self.cleaner.cancel()
        if are_left:
            self.cleaner.do_after(self.routine.after, self._clean_up)

    def _clean_up(self) -> None:
        """Correct the usual way to each master, and send all clients that way again."""
        publish_masters(self.world)
        self.bypass.remove([*self.bypass.redirected])

        for draining in self.drainings:
            for instance in draining.drained:
                if instance.process.running:
                    self.cleaner.restart(instance.process)
            draining.put_back([*draining.drained])
