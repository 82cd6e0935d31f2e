"""Operators' remedy for failing instances: take them out of the users' load balancer.

A drained instance sends no calls and no writes. A backend is drained only when its callers have
left it; see ``bypass.py``.
"""

from typing import Final

from sengu.models.application.application import Application
from sengu.models.base.people.disaster_recovery import Remedy
from sengu.models.base.people.operator import Operator
from sengu.sim.state import state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class Draining(Operator):
    """The operator who drains the failing ``instances`` of an application, and puts them back."""

    instances: Final[tuple[Application, ...]]
    drained: tuple[Application, ...] = state(())

    def __init__(self, instances: tuple[Application, ...], trace: Trace) -> None:
        first = instances[0]
        super().__init__(first.kernel, f"draining/{first.name}", trace)
        self.instances = instances

        nothing: list[Application] = []
        Watch(self.kernel, f"{self.path}/useful", self._find_useful, self.put_back, nothing)

    @property
    def remedy(self) -> Remedy:
        """Draining, as a job of disaster recovery."""
        job = f"drain/{self.instances[0].name}"
        return Remedy(job, self._find_failing, lambda operator: self.drain(self._find_failing()))

    def _find_failing(self) -> list[Application]:
        """Return the instances whose requests fail, if another instance serves all of its own."""
        active = [each for each in self.instances if each.process.running and not each.is_drained]
        failing = [instance for instance in active if instance.success_share < 1.0]
        has_relief = any(each.is_reachable and each not in failing for each in active)
        return [instance for instance in failing if has_relief and not instance.load_per_s]

    def drain(self, instances: list[Application]) -> None:
        """Send the users of these instances to the others."""
        for instance in instances:
            if instance not in self.drained:
                self.record("drains", application=instance.process.path)
                self._set_drained((*self.drained, instance))

    def _find_useful(self) -> list[Application]:
        """Return the drained instances that serve as well as any other, or all if none is left."""
        if not self.drained:
            return []

        others = [each for each in self.instances if each.is_reachable and not each.is_drained]
        if not others:
            return [*self.drained]

        best_share = max(instance.success_share for instance in others)
        serving = (instance for instance in self.drained if instance.success_share > 0.0)
        return [instance for instance in serving if instance.success_share >= best_share]

    def put_back(self, instances: list[Application]) -> None:
        """Send users to these drained instances again."""
        for instance in instances:
            self.record("puts-back", application=instance.process.path)
            self._set_drained(tuple(other for other in self.drained if other is not instance))

    def _set_drained(self, drained: tuple[Application, ...]) -> None:
        self.drained = drained
        for instance in self.instances:
            instance.is_drained = instance in drained
            instance.relieves = self.instances if drained else ()
