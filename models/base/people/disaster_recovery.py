"""Disaster recovery: the slow remedies with which operators work around a lasting fault.

Each takes as long as a manual failover. They begin when the ordinary alerts have had their first
attempt, and never delay one: an operator interrupts a long job for a quick one.
"""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Final, NamedTuple

from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator
from sengu.sim.repair import Crew
from sengu.sim.state import hidden, state
from sengu.sim.watch import Watch


class Remedy(NamedTuple):
    """A way around a fault.

    Attributes:
        job: its name in the trace.
        find_targets: returns what it would change now, or nothing; reads only observable state.
        apply: changes those targets, and traces that as an action of the given operator.
    """

    job: str
    find_targets: Callable[[], object]
    apply: Callable[[Operator], object]


class _Agenda(NamedTuple):
    """The remedies that would help, with their targets, and whether they may begin."""

    needed: tuple[tuple[Remedy, object], ...] = ()
    may_begin: bool = False


class DisasterRecovery(Operator):
    """The on-call operator's work on the ``remedies``, which ``crew`` carries out one by one.

    ``is_engaged`` is true while requests have failed for ``alert-after`` during a fault.
    ``fixes_before`` is the number of jobs that had been done when the last such episode ended.
    """

    on_call: Final[OnCall]
    crew: Final[Crew]
    remedies: Final[tuple[Remedy, ...]]
    is_engaged: bool = state(False)
    fixes_before: int = hidden(0)

    def __init__(
        self,
        on_call: OnCall,
        crew: Crew,
        remedies: Iterable[Remedy],
        is_failing: Callable[[], bool],
    ) -> None:
        super().__init__(crew.kernel, "disaster-recovery", on_call.trace)
        self.on_call = on_call
        self.crew = crew
        self.remedies = tuple(remedies)

        delay_ns = on_call.spec.alert_after
        self.call_when_sustained(is_failing, delay_ns, self._engage, self._stand_down)
        Watch(self.kernel, f"{self.path}/agenda", self._read_agenda, self._follow, _Agenda())

    def _engage(self) -> None:
        self.is_engaged = True

    def _stand_down(self) -> None:
        self.is_engaged = False
        self.fixes_before = self._fixes

    @property
    def _fixes(self) -> int:
        return self.on_call.crew.fixes + self.crew.fixes

    def _read_agenda(self) -> _Agenda:
        if not self.is_engaged:
            return _Agenda()

        found = ((remedy, remedy.find_targets()) for remedy in self.remedies)
        needed = tuple((remedy, targets) for remedy, targets in found if targets)
        return _Agenda(needed, may_begin=bool(needed) and not self.on_call.has_untried_alert)

    def _follow(self, agenda: _Agenda) -> None:
        """Drop the jobs that have become unnecessary, and begin the new ones."""
        needed = [remedy for remedy, _ in agenda.needed]
        for remedy in self.remedies:
            if remedy not in needed:
                self.crew.withdraw(remedy.job)
            elif agenda.may_begin and remedy.job not in self.crew.open_jobs:
                self.crew.call(
                    remedy.job,
                    partial(self._apply, remedy),
                    wanted=partial(self._is_needed, remedy),
                    is_involved=self._fixes > self.fixes_before,
                )

    def _is_needed(self, remedy: Remedy) -> bool:
        return self.is_engaged and bool(remedy.find_targets())

    def _apply(self, remedy: Remedy) -> None:
        remedy.apply(self)
        self.on_call.retry_soon()
