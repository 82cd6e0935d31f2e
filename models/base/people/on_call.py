"""On-call response: the alerts about a data store, and what the operator does."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.people.operator import Operator, OperatorSpec
from sengu.models.base.stores.fronts import WrittenAddress
from sengu.models.base.stores.runbook import Runbook
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.faults import FaultBoard
from sengu.sim.repair import Crew
from sengu.sim.state import hidden, state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.application.pool import Pool

PROMOTE: Final = "promote"
TWO_MASTERS: Final = "two-masters"
REJOIN: Final = "rejoin"

ABOUT_THE_MASTER: Final = (PROMOTE, TWO_MASTERS, REJOIN)
"""The kinds of job that decide who is the master, and take as long as a failover by hand."""


class OnCall(NamedTuple):
    """The operators on call, and how long something must be wrong before they are paged."""

    crew: Crew
    spec: OperatorSpec
    trace: Trace
    board: FaultBoard

    def see_to(
        self,
        job: str,
        wrong: Callable[[], object],
        act: Callable[[Operator], bool],
        *,
        name: str = "",
        looks_first: bool = True,
    ) -> None:
        """Page the crew when ``wrong()`` has held for long enough; ``act`` is what it then does.

        ``act`` says whether to look again: it may not have helped. Who ``looks_first`` leaves if
        all is well by then. ``name`` is that of the operator in the trace, if not the job's.
        """
        Trouble(self, job, wrong, act, name or job, looks_first=looks_first)


class Trouble(Operator):
    """An alert condition: operators are paged once while it lasts, and try its remedy.

    If that does not help, they look again after twice as long each time, or soon after a fault has
    begun or ended. They tell a thing once. ``tries``: how often they have tried.
    """

    on_call: Final[OnCall]
    job: Final[str]
    wrong: Final[Callable[[], object]]
    act: Final[Callable[[Operator], bool]]
    looks_first: Final[bool]
    tries: int = state(0)
    told: frozenset[str] = hidden(frozenset())

    def __init__(
        self,
        on_call: OnCall,
        job: str,
        wrong: Callable[[], object],
        act: Callable[[Operator], bool],
        name: str,
        *,
        looks_first: bool,
    ) -> None:
        kernel = on_call.crew.kernel
        super().__init__(kernel, name, on_call.trace)
        self.on_call, self.job, self.wrong, self.act = on_call, job, wrong, act
        self.looks_first = looks_first
        self.act_if_lasting(wrong, on_call.spec.alert_after, self._call, self._over)
        Watch(kernel, f"{self.path}/faults", lambda: self._faults, self._look_soon, initial=0)

    @property
    def _faults(self) -> int:
        return self.on_call.board.active if self.tries else 0

    def _call(self) -> bool:
        crew = self.on_call.crew
        if self.wrong() and self.job not in crew.open_jobs:
            wanted = self.wrong if self.looks_first else lambda: True
            crew.call(self.job, self._work, wanted=wanted, again=self.tries > 0)
        return False

    def _work(self) -> None:
        if not self.act(self):
            return
        self.tries += 1
        if self.tries > 1 and self.wrong():
            struck = sorted({one.target for one in self.on_call.board.faults})
            self.record("nothing-helps", **({"until": " ".join(struck)} if struck else {}))
        self._look_after(self.on_call.spec.alert_after << (self.tries - 1))

    def _look_soon(self, faults: int) -> None:
        if self.tries and self.job not in self.on_call.crew.open_jobs:
            self.tries = 1
            self._look_after(self.on_call.spec.alert_after)

    def _look_after(self, wait_ns: int) -> None:
        self.do_after(Fixed(to_seconds(wait_ns)), self._call)

    def _over(self) -> None:
        self.on_call.crew.withdraw(self.job)
        self.tries, self.told = 0, frozenset()

    def record(self, event: str, **fields: object) -> None:
        """Trace what is done, unless it has been before."""
        said = f"{event} {fields}"
        if said not in self.told:
            self.told |= {said}
            super().record(event, **fields)


def promote_by_hand(on_call: OnCall, runbook: Runbook) -> None:
    """Have operators promote a replica when nobody accepts writes: a failover without automation.

    A master that has come back meanwhile is left alone.
    """
    store = runbook.store

    def nobody_serves() -> bool:
        return not (runbook.planned or store.accepting) and runbook.candidate() is not None

    def promote(operator: Operator) -> bool:
        candidate = runbook.candidate()
        if store.accepting or candidate is None:
            return False
        operator.record("promotes", server=candidate.address)
        runbook.promote(candidate)
        # It may be master and not work.
        return nobody_serves()

    on_call.see_to(f"{PROMOTE}/{store.name}", nobody_serves, promote, looks_first=False)


def settle_two_masters(on_call: OnCall, runbook: Runbook) -> None:
    """Have operators put a store right in which two masters accept writes, and nothing demotes one.

    Without them a split brain could last for the rest of the year, and decide its mean.
    """
    store = runbook.store

    def two() -> bool:
        return not runbook.planned and len(store.accepting) > 1

    def put_right(operator: Operator) -> bool:
        if two():
            operator.record("puts-right", what=" ".join(runbook.astray()))
            runbook.put_right()
            return True  # One of them may have been out of reach.
        return False

    on_call.see_to(f"{TWO_MASTERS}/{store.name}", two, put_right)


def start_dead_programs(
    on_call: OnCall, programs: Iterable[Process], felt: Callable[[], bool]
) -> None:
    """Have operators start what has crashed and nothing else starts, once ``felt()`` by somebody.

    Nobody looks at a replica or a monitor that is dead while all goes well.
    """
    programs = tuple(programs)

    def missed() -> bool:
        return felt() and any(one.lies_dead for one in programs)

    def start(operator: Operator) -> bool:
        for program in programs:
            if program.lies_dead:
                operator.record("starts", program=program.path)
                program.start()
        return False

    on_call.see_to("dead-programs", missed, start)


def reconnect_clients(
    on_call: OnCall,
    pools: tuple[Pool, ...],
    runbook: Runbook,
    written: WrittenAddress,
    misled: Callable[[], Iterable[Process]],
) -> None:
    """Have operators look when clients of a store have failed for too long, whatever the reason.

    One page a store: whoever comes sees to it that the master has its name and may write, writes
    its address into the settings that have another one, restarts the programs that are ``misled``
    about it, and breaks the connections of all instances that are stuck.
    """
    store = runbook.store
    by_hand = store.name in on_call.spec.promote_by_hand

    def failing() -> bool:
        if runbook.planned or (by_hand and not store.accepting):
            return False  # Somebody is at it, or is called to promote.
        return any(pool.process.running and pool.writes_to is None for pool in pools)

    def reconnect(operator: Operator) -> bool:
        if not failing():
            return False
        runbook.make_serve()
        if len(store.accepting) == 1 and written.server not in store.accepting:
            written.correct(*store.accepting)
            operator.record("corrects-settings", store=store.name, server=written.server.address)
        for program in misled():
            operator.record("restarts", program=program.path)
            program.kill()
            program.start()
        for pool in pools:
            if _is_stuck(pool, runbook):
                operator.record("reconnects", application=pool.process.path, store=store.name)
                pool.disconnect("operator")
        return True  # It may not have helped: a path may be cut.

    on_call.see_to(f"stuck/{store.name}", failing, reconnect, name=f"clients/{store.name}")


def _is_stuck(pool: Pool, runbook: Runbook) -> bool:
    """Whether a pool fails for a reason that somebody at its host, or at the names, can mend."""
    if not pool.process.running or pool.writes_to is not None:
        return False
    if pool.server is not None and pool.server.process.running:
        return True
    return bool(runbook.store.accepting) and runbook.misnamed()
