"""The registry of faults in progress.

Every fault begins and ends here, whether it is random
(:class:`sengu.sim.fault_sources.FaultSource`) or scripted (:class:`ScriptedFault`). The trace, the
incident records and the models therefore treat both alike.

The models supply each fault's :class:`Effect` (``models/assembly/faults/kinds.py``). A fault's
start and end are traced before the effect is applied or undone, so causes precede their
consequences in the trace.

A *dormant* fault, such as a broken replica, stays hidden until its target is used. It is traced
when it begins, but listeners and repair crews learn of it only when it is noticed.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.sim.engine import Kernel, do_nothing
from sengu.sim.state import Entity, hidden, state
from sengu.sim.trace import Trace

SCRIPT: Final = "script"
"""The cause of a scripted fault."""


class FaultOccurrence(NamedTuple):
    """An occurrence of a fault.

    ``number`` counts from 1 in order of occurrence. ``cause`` is the fault's name in the profile,
    or ``script``. ``target`` names the affected component, such as ``a01`` or ``redis@a01``.
    """

    number: int
    cause: str
    kind: str
    target: str
    start_ns: int


@dataclass(frozen=True, slots=True, eq=False)
class Effect:
    """The effect of a fault: ``begin`` applies it and ``end`` undoes it.

    An effect belongs to one source. It can be applied repeatedly, but not twice at the same time.

    ``on_duration`` is for effects that depend on the fault's duration, such as a partition. It
    is called just before ``begin`` with the duration in ns, or None if that is unknown.

    ``await_notice`` makes the fault dormant. It is called just after ``begin`` with a callback, and
    must call that callback once, when the fault is noticed (which may be immediately).
    """

    begin: Callable[[], object]
    end: Callable[[], object]
    on_duration: Callable[[int | None], object] | None = None
    await_notice: Callable[[Callable[[], object]], object] | None = None

    def apply(self, lasts_ns: int | None) -> None:
        """Begin the effect of a fault that lasts ``lasts_ns``, or for an unknown time if None."""
        if self.on_duration is not None:
            self.on_duration(lasts_ns)
        self.begin()

    def apply_threshold(self, lasts_ns: int | None, threshold_ns: int) -> Effect:
        """Return this effect, or a no-op if the fault is shorter than ``threshold_ns``."""
        return (
            self if lasts_ns is None or lasts_ns >= threshold_ns else Effect(do_nothing, do_nothing)
        )


Listener = Callable[[FaultOccurrence, bool], object]
"""Callback that receives a fault and whether it began (True) or ended (False).

A dormant fault is reported when it is noticed, and not at all if it never is.
"""


class ScriptedFault(NamedTuple):
    """A scripted fault that begins at ``at_ns`` and lasts ``lasts_ns``.

    A duration of 0 is instantaneous, like a kill. None means that the fault never ends.
    """

    kind: str
    target: str
    at_ns: int
    lasts_ns: int | None


class FaultBoard(Entity):
    """The faults of a run; ``active`` counts those in progress, excluding dormant ones.

    ``active_kinds`` has the kind of each of those.
    """

    trace: Final[Trace]
    active: int = state(0)
    active_kinds: tuple[str, ...] = state(())
    numbered: int = hidden(0)
    in_progress: tuple[tuple[FaultOccurrence, Effect], ...] = hidden(())
    dormant: frozenset[int] = hidden(frozenset())
    listeners: tuple[Listener, ...] = hidden(())

    def __init__(self, kernel: Kernel, trace: Trace, path: str = "faults") -> None:
        super().__init__(kernel, path)
        self.trace = trace

    @property
    def faults(self) -> tuple[FaultOccurrence, ...]:
        """The faults in progress, oldest first."""
        return tuple(fault for fault, _ in self.in_progress)

    def listen(self, listener: Listener) -> None:
        """Call ``listener(fault, began)`` just before each effect is applied or undone.

        The start of a dormant fault is reported when it is noticed.
        """
        self.listeners = (*self.listeners, listener)

    def begin(
        self,
        cause: str,
        kind: str,
        target: str,
        effect: Effect,
        lasts_ns: int | None = None,
        on_noticed: Callable[[FaultOccurrence], object] | None = None,
    ) -> FaultOccurrence:
        """Start a fault now and return it; ``lasts_ns`` is its duration, if known.

        ``on_noticed(fault)`` is called immediately, or later if the fault is dormant. Raises
        ValueError if this effect is already applied.
        """
        if any(effect is other for _, other in self.in_progress):
            raise ValueError(f"the effect of {kind} {target} ({cause}) is already applied")
        self.numbered += 1
        fault = FaultOccurrence(self.numbered, cause, kind, target, self.kernel.now)
        self.in_progress = (*self.in_progress, (fault, effect))
        self._record("fault-begin", fault)
        if effect.await_notice is None:
            self._activate(fault)
        else:
            self.dormant |= {fault.number}
        effect.apply(lasts_ns)
        if effect.await_notice is not None:
            effect.await_notice(lambda: self._notice(fault, on_noticed))
        elif on_noticed is not None:
            on_noticed(fault)
        return fault

    def end(self, fault: FaultOccurrence) -> None:
        """End ``fault`` now. Raises ValueError if it is not in progress."""
        effect = next((effect for other, effect in self.in_progress if other == fault), None)
        if effect is None:
            raise ValueError(f"{fault} is not in progress")
        self.in_progress = tuple(pair for pair in self.in_progress if pair[0] != fault)
        self._record("fault-end", fault)
        if fault.number in self.dormant:
            self.dormant -= {fault.number}
        else:
            self.active -= 1
            kinds = list(self.active_kinds)
            kinds.remove(fault.kind)
            self.active_kinds = tuple(kinds)
            self._notify(fault, began=False)
        effect.end()

    def schedule_scripted(self, scripted: ScriptedFault, effect: Effect) -> None:
        """Schedule a scripted fault. Raises ValueError if its start is in the past."""
        if scripted.at_ns < self.kernel.now:
            raise ValueError(
                f"{scripted.kind} {scripted.target} at {scripted.at_ns} ns is in the past"
            )
        name = f"{self.path}/{SCRIPT}/{scripted.kind}/{scripted.target}/{scripted.at_ns}"
        rank = self.kernel.claim_rank(name)

        def start() -> None:
            fault = self.begin(SCRIPT, scripted.kind, scripted.target, effect, scripted.lasts_ns)
            if scripted.lasts_ns == 0:
                self.end(fault)
            elif scripted.lasts_ns is not None:
                self.kernel.call_at(
                    scripted.at_ns + scripted.lasts_ns, rank, lambda: self.end(fault)
                )

        self.kernel.call_at(scripted.at_ns, rank, start)

    def _notice(
        self, fault: FaultOccurrence, on_noticed: Callable[[FaultOccurrence], object] | None
    ) -> None:
        """Activate a dormant fault that has been noticed, unless it has already ended."""
        if fault.number not in self.dormant:
            return
        self.dormant -= {fault.number}
        self._record("fault-noticed", fault)
        self._activate(fault)
        if on_noticed is not None:
            on_noticed(fault)

    def _activate(self, fault: FaultOccurrence) -> None:
        self.active += 1
        self.active_kinds = (*self.active_kinds, fault.kind)
        self._notify(fault, began=True)

    def _notify(self, fault: FaultOccurrence, *, began: bool) -> None:
        for listener in self.listeners:
            listener(fault, began)

    def _record(self, event: str, fault: FaultOccurrence) -> None:
        self.trace.add(
            self.kernel.now,
            self.path,
            event,
            cause=fault.cause,
            kind=fault.kind,
            target=fault.target,
            fault=fault.number,
        )
