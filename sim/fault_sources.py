"""Sources of random faults, which occur after a random uptime or are triggered by an event.

``every`` is the distribution of the **uptime**, from the end of one fault to the start of the next.
Field data often give the time from start to start; subtract the time to repair.

Systems are already in service when a run starts, so the first fault occurs after a residual life
(``first_residual_ns``), as in a stationary renewal process. This matters: with Weibull(0.7) lives,
a new unit fails 1.4 times during its first mean life, and a unit in service 1.0 times. No fault is
in progress at time 0.

Some faults are triggered by an event, such as a boot that overwrites a file. Instead of an uptime,
they have a probability of occurring at each *trigger*.

Draws are keyed only by cause and target. Adding or reordering hosts changes no other host's faults,
and two designs that share a host see the same faults on it.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from sengu.sim.distributions import Distribution, Fixed, Replay
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect, FaultBoard, FaultOccurrence
from sengu.sim.repair import Crew
from sengu.sim.streams import Stream
from sengu.sim.timer import Timer


def source_path(cause: str, target: str) -> str:
    """Return the path of a fault source; ``target`` is a single target or the name of a group."""
    return f"fault/{cause}/{target}"


class _Lifecycle:
    """The life cycle of one target's faults, which end after a drawn time or after a repair."""

    __slots__ = (
        "_rank",
        "board",
        "cause",
        "crew",
        "effect",
        "kernel",
        "kind",
        "lasts",
        "target",
        "threshold_ns",
    )

    _rank: Final[int]
    board: Final[FaultBoard]
    cause: Final[str]
    crew: Final[Crew | None]
    effect: Final[Effect]
    threshold_ns: Final[int]
    kernel: Final[Kernel]
    kind: Final[str]
    lasts: Final[Distribution | None]
    target: Final[str]

    def __init__(
        self,
        kernel: Kernel,
        board: FaultBoard,
        path: str,
        cause: str,
        kind: str,
        member: tuple[str, Effect],
        lasts: Distribution | None,
        crew: Crew | None,
        threshold_ns: int = 0,
    ) -> None:
        self.kernel = kernel
        self.threshold_ns = threshold_ns
        self.board = board
        self.cause = cause
        self.kind = kind
        self.target, self.effect = member
        self.lasts = lasts
        self.crew = crew
        self._rank = kernel.claim_rank(f"{path}/{self.target}/end")

    def begin(self, on_end: Callable[[], object]) -> None:
        """Start a fault now, and call ``on_end`` when it has ended.

        The crew is paged when the fault is noticed, which may never happen for a dormant fault.
        """
        lasts_ns = self._duration_ns()
        page = None if self.crew is None else partial(self._page, self.crew, on_end)
        effect = self.effect.apply_threshold(lasts_ns, self.threshold_ns)
        fault = self.board.begin(self.cause, self.kind, self.target, effect, lasts_ns, page)
        if self.crew is not None:
            return
        if not lasts_ns:
            self._end(on_end, fault)
        else:
            end = partial(self._end, on_end, fault)
            self.kernel.call_at(self.kernel.now + lasts_ns, self._rank, end)

    def _page(self, crew: Crew, on_end: Callable[[], object], fault: FaultOccurrence) -> None:
        crew.call(self._job_name, partial(self._end, on_end, fault))

    def _end(self, on_end: Callable[[], object], fault: FaultOccurrence) -> None:
        self.board.end(fault)
        on_end()

    @property
    def duration_source(self) -> tuple[Distribution, Stream] | None:
        """The distribution and stream of the fault's duration or repair time, if it has one."""
        if self.crew is not None:
            return self.crew.repair_time_source(self._job_name)
        if self.lasts is None:
            return None
        return self.lasts, self.kernel.stream(source_path(self.cause, self.target), "lasts")

    @property
    def _job_name(self) -> str:
        return f"{self.cause}/{self.target}"

    def _duration_ns(self) -> int | None:
        """Draw the duration of the fault in ns, or return None if a crew ends it."""
        if self.crew is not None:
            return None
        source = self.duration_source
        if source is None:
            return 0
        distribution, stream = source
        return distribution.sample_ns(stream)


class FaultSource:
    """A recurring fault that affects all its members at once.

    ``path`` (:func:`source_path`) keys the draws of ``every``. The draws of ``lasts`` are keyed by
    the cause and each member's target, so the members of a common-cause group recover
    independently. The next uptime begins when the last member has recovered.

    A fault ends after ``lasts``, or when the ``crew`` has repaired it. With neither, it ends
    immediately, like a kill. The crew is paged when the fault begins or, if it is dormant, when it
    is noticed. A fault shorter than ``threshold_ns`` is counted but has no effect.

    A ``driven`` source draws no uptimes and fails only on :meth:`trigger`.

    Raises ValueError if both ``lasts`` and ``crew`` are given, if the targets are empty or
    repeated, or if the mean uptime is 0, which would stop the clock.
    """

    __slots__ = (
        "_arrivals",
        "_down",
        "_life_ns",
        "_lifecycles",
        "_next_fault",
        "_since_ns",
        "driven",
        "every",
        "kernel",
        "path",
    )

    _lifecycles: Final[tuple[_Lifecycle, ...]]
    _next_fault: Final[Timer]
    every: Final[Distribution]
    kernel: Final[Kernel]
    path: Final[str]

    def __init__(
        self,
        kernel: Kernel,
        board: FaultBoard,
        path: str,
        cause: str,
        kind: str,
        members: Sequence[tuple[str, Effect]],
        every: Distribution,
        lasts: Distribution | None,
        crew: Crew | None = None,
        *,
        driven: bool = False,
        threshold_ns: int = 0,
    ) -> None:
        targets = [target for target, _ in members]
        if not targets or len(set(targets)) != len(targets):
            raise ValueError(f"{path} needs one or more distinct targets, not {targets}")
        if lasts is not None and crew is not None:
            raise ValueError(f"{path} takes a duration or a repair crew, not both")
        if every.mean_s <= 0:
            raise ValueError(f"{path}: the time between two faults must not be 0")
        self.kernel = kernel
        self.path = path
        self.every = every
        self.driven = driven
        self._lifecycles = tuple(
            _Lifecycle(kernel, board, path, cause, kind, member, lasts, crew, threshold_ns)
            # Sorted, so that the order in a file affects neither the crew's queue nor the trace.
            for member in sorted(members, key=lambda member: member[0])
        )
        self._down = 0
        self._next_fault = Timer(kernel, path)
        if not driven:
            self._schedule_next(every.first_residual_ns)

    @property
    def targets(self) -> tuple[str, ...]:
        """The names of the source's members, such as ``a01`` or ``redis@a01``."""
        return tuple(lifecycle.target for lifecycle in self._lifecycles)

    @property
    def cause(self) -> str:
        """The name of the cause, such as ``host-crash``."""
        return self._lifecycles[0].cause

    @property
    def duration_source(self) -> tuple[Distribution, Stream] | None:
        """The distribution and stream of the first member's fault duration or repair time.

        None for an instantaneous fault, such as a kill.
        """
        return self._lifecycles[0].duration_source

    @property
    def random_duration_source(self) -> tuple[Distribution, Stream] | None:
        """Like `duration_source`, but None if the duration is deterministic."""
        source = self.duration_source
        return None if source is None or isinstance(source[0], Fixed | Replay) else source

    @property
    def is_active(self) -> bool:
        """Whether any member is faulty. No new fault begins until all have recovered."""
        return self._down > 0

    def trigger(self) -> None:
        """Start a fault on all members now, unless one is in progress."""
        if self.is_active:
            return
        self._down = len(self._lifecycles)
        for lifecycle in self._lifecycles:
            lifecycle.begin(self._on_recovered)

    def _schedule_next(self, life_ns: Callable[[Stream], int]) -> None:
        due_ns = self.kernel.now + life_ns(self.kernel.stream(self.path, "every"))
        self._next_fault.set(due_ns, self.trigger)

    def _on_recovered(self) -> None:
        self._down -= 1
        if not self._down and not self.driven:
            self._schedule_next(self.every.sample_ns)


class TriggeredSource:
    """A fault that affects one target with probability ``p_trigger`` at each triggering event.

    Call :meth:`on_trigger` at each such event. A trigger during a fault is counted but starts no
    second fault. Draws are indexed by the trigger count, so the duration of one fault does not
    affect later ones. Faults end as in :class:`FaultSource`.

    Raises ValueError unless exactly one of ``lasts`` and ``crew`` is given, or if the probability
    is outside 0 to 1.

    Attributes:
        triggers: the number of triggering events so far.
    """

    __slots__ = ("_is_active", "_rank", "kernel", "lifecycle", "p_trigger", "path", "triggers")

    def __init__(
        self,
        kernel: Kernel,
        board: FaultBoard,
        path: str,
        cause: str,
        kind: str,
        member: tuple[str, Effect],
        p_trigger: float,
        lasts: Distribution | None,
        crew: Crew | None = None,
    ) -> None:
        if (lasts is None) == (crew is None):
            raise ValueError(f"{path} needs either a duration or a repair crew")
        if not 0 <= p_trigger <= 1:
            raise ValueError(f"{path}: a probability must be between 0 and 1, not {p_trigger:g}")
        self.kernel = kernel
        self.path = path
        self.p_trigger = p_trigger
        self.lifecycle = _Lifecycle(kernel, board, path, cause, kind, member, lasts, crew)
        self._rank = kernel.claim_rank(path)
        self.triggers = 0
        self._is_active = False

    def on_trigger(self) -> None:
        """Handle a triggering event: draw whether the fault occurs now.

        The fault starts in a separate event at this instant, because the caller, such as a booting
        host, may be in the middle of a state change.
        """
        self.triggers += 1
        if self._draws.pop_inserted_or_uniform_at(self.triggers) < self.p_trigger:
            self.kernel.call_at(self.kernel.now, self._rank, self._on_due)

    @property
    def is_next_drawn(self) -> bool:
        """Whether the fault occurs at the next trigger, unless `decide_next` overrides that."""
        return self._draws.uniform_at(self.triggers + 1) < self.p_trigger

    def decide_next(self, *, occurs: bool) -> None:
        """Decide whether the fault occurs at the next trigger."""
        self._draws.put(0.0 if occurs else 1.0)

    @property
    def _draws(self) -> Stream:
        return self.kernel.stream(self.path, "occasion")

    def _on_due(self) -> None:
        if not self._is_active:
            self._is_active = True
            self.lifecycle.begin(self._on_recovered)

    def _on_recovered(self) -> None:
        self._is_active = False
