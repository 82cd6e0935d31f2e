"""Random faults: after a random up time, or with a probability at each occasion.

``every`` is the distribution of the **up time**: from the end of one fault to the start of the
next. Field data often give the time from start to start; subtract the time to repair.

A run begins with systems in service, not with new ones. So the first fault comes after the rest of
a life that has already begun (``first_residual_ns``), as in a renewal process that has been
going on for ever. That matters: a new unit with Weibull(0.7) lives fails 1.4 times in its first
mean life, one in service 1.0 times. No fault is in progress at time 0, though.

Some faults come with an event, not by themselves: a boot that overwrites a file, for example. They
have a probability at each *occasion* instead of a distribution of up times.

Draws are keyed by the cause and the target, and by nothing else. So another host, or another order
of the list, changes nobody's failures, and two designs that share a host see the same failures of
it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from sengu.sim.control_variates import Arrivals
from sengu.sim.distributions import Distribution, Fixed, Replay
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.faults import Effect, Fault, FaultBoard
from sengu.sim.repair import Crew
from sengu.sim.streams import Stream

_REDRAWS: Final = 100
"""How often to draw a life that is longer than the time that has passed. If none is, the life that
was drawn first stays: it is longer, too."""


def source_path(cause: str, struck: str) -> str:
    """Return the path of a source: ``struck`` is its one target, or the name of its group."""
    return f"fault/{cause}/{struck}"


class _Course:
    """Begins and ends the faults of one cause and target; a draw or a crew says when they end."""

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

    def begin(self, over: Callable[[], object]) -> None:
        """Begin a fault now; ``over`` is called when it has ended.

        The crew is paged when the fault is noticed, which a dormant one may never be.
        """
        lasts_ns = self._duration_ns()
        page = None if self.crew is None else partial(self._page, self.crew, over)
        effect = self.effect.felt(lasts_ns, self.threshold_ns)
        fault = self.board.begin(self.cause, self.kind, self.target, effect, lasts_ns, page)
        if self.crew is not None:
            return
        if not lasts_ns:
            self._end(over, fault)
        else:
            end = partial(self._end, over, fault)
            self.kernel.call_at(self.kernel.now + lasts_ns, self._rank, end)

    def _page(self, crew: Crew, over: Callable[[], object], fault: Fault) -> None:
        crew.call(self._job, partial(self._end, over, fault))

    def _end(self, over: Callable[[], object], fault: Fault) -> None:
        self.board.end(fault)
        over()

    @property
    def length(self) -> tuple[Distribution, Stream] | None:
        """The law of how long a fault lasts, or its repair, and the stream of draws; else None."""
        if self.crew is not None:
            return self.crew.length_of(self._job)
        if self.lasts is None:
            return None
        return self.lasts, self.kernel.stream(source_path(self.cause, self.target), "lasts")

    @property
    def _job(self) -> str:
        return f"{self.cause}/{self.target}"

    def _duration_ns(self) -> int | None:
        """Return how long the fault will last, ns; None if a crew ends it."""
        if self.crew is not None:
            return None
        length = self.length
        if length is None:
            return 0
        law, stream = length
        lasts_ns = law.sample_ns(stream)
        foretold = self.effect.on_duration is not None or self.threshold_ns > 0
        self.kernel.controls.drawn(f"lasts/{self.cause}", law, lasts_ns, foretold=foretold)
        return lasts_ns


class FaultSource:
    """Strikes all its members at once, again and again.

    ``path`` (:func:`source_path`) keys the draws of ``every``; the draws of ``lasts`` are keyed by
    the cause and the member's own target. With several members (a group with a common cause) each
    recovers on its own draw, or when the crew has got round to it, and the next up time begins
    when the last one has recovered.

    How a fault ends: after ``lasts``; or when the ``crew`` has repaired it; with neither it ends
    at once after beginning (a kill: what follows is the supervisor's business). A crew is paged
    when the fault begins, or, if it is dormant, when it is noticed.

    A fault that is over before ``threshold_ns`` is counted, and does nothing.

    One that is ``driven`` draws no up times: it strikes when it is told to (:meth:`strike`).

    Raises ValueError for both ``lasts`` and ``crew``, for no member or a target named twice, and
    for an up time of mean 0, with which the clock would stand still.
    """

    __slots__ = (
        "_arrivals",
        "_courses",
        "_down",
        "_life_ns",
        "_occurrence",
        "_rank",
        "_since_ns",
        "driven",
        "every",
        "kernel",
        "path",
    )

    _arrivals: Final[Arrivals | None]
    _courses: Final[tuple[_Course, ...]]
    _rank: Final[int]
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
            raise ValueError(f"{path}: needs targets, each once, not {targets}")
        if lasts is not None and crew is not None:
            raise ValueError(f"{path}: lasts a drawn time or is repaired by a crew, not both")
        if every.mean_s <= 0:
            raise ValueError(f"{path}: the time between two faults must not be 0")
        self.kernel = kernel
        self.path = path
        self.every = every
        self.driven = driven
        self._courses = tuple(
            _Course(kernel, board, path, cause, kind, member, lasts, crew, threshold_ns)
            # By name, so that the order of a file's list decides nothing (the crew's queue, the
            # trace).
            for member in sorted(members, key=lambda member: member[0])
        )
        self._down = 0
        self._rank = kernel.claim_rank(path)
        self._arrivals = None if driven else kernel.controls.arrivals(f"every/{cause}", every)
        if not driven:
            self._await(every.first_residual_ns)
            # A replayed trace of lives cannot be drawn again.
            if not isinstance(every, Replay):
                kernel.redraws.append(self._redraw)

    @property
    def targets(self) -> tuple[str, ...]:
        """The names of its members, ``a01`` or ``redis@a01``."""
        return tuple(course.target for course in self._courses)

    @property
    def cause(self) -> str:
        """The name of what goes wrong, ``host-crash``."""
        return self._courses[0].cause

    @property
    def length(self) -> tuple[Distribution, Stream] | None:
        """The law of how long a fault of its first member lasts, or its repair, and its stream.

        None for a fault that is over at once, such as a kill.
        """
        return self._courses[0].length

    @property
    def drawn_length(self) -> tuple[Distribution, Stream] | None:
        """The same if it differs from fault to fault."""
        length = self.length
        return None if length is None or isinstance(length[0], Fixed | Replay) else length

    @property
    def standing(self) -> bool:
        """Whether a member is struck now; none is struck again before all have recovered."""
        return self._down > 0

    def trigger(self) -> None:
        """Strike all members now; does nothing while one of them is struck."""
        if self.standing:
            return
        self._down = len(self._courses)
        for course in self._courses:
            course.begin(self._recovered)

    def disable_random_arrivals(self) -> None:
        """Draw no up times from now on; what stands goes on to its end."""
        if not self.driven and not self.standing:
            self._occurrence.cancel()
        self.driven = True

    def _await(self, life_ns: Callable[[Stream], int]) -> None:
        if self._arrivals is not None:
            self._arrivals.wait(self.kernel.now)
        self._life_ns, self._since_ns = life_ns, self.kernel.now
        self._strike_after(life_ns(self.kernel.stream(self.path, "every")))

    def _strike_after(self, life_ns: int) -> None:
        at_ns = self._since_ns + life_ns
        self._occurrence: ScheduledCall = self.kernel.call_at(at_ns, self._rank, self._strike)

    def _redraw(self) -> None:
        """Draw anew when to strike, given that it has not happened so far."""
        if self.standing:
            return
        passed_ns = self.kernel.now - self._since_ns
        stream = self.kernel.stream(self.path, "every")
        lives_ns = (self._life_ns(stream) for _ in range(_REDRAWS))
        life_ns = next((one for one in lives_ns if one > passed_ns), None)
        if life_ns is not None:
            self._occurrence.cancel()
            self._strike_after(life_ns)

    def _strike(self) -> None:
        if self._arrivals is not None:
            self._arrivals.strike(self.kernel.now)
        self.trigger()

    def _recovered(self) -> None:
        self._down -= 1
        if not self._down and not self.driven:
            self._await(self.every.sample_ns)


class OccasionalSource:
    """Strikes one target with probability ``p_trigger`` at each :meth:`occasion`.

    An occasion during a fault adds none, but is counted: the draws are keyed by the number of the
    occasion, so that the length of a fault changes nothing at later ones. Faults end as those of
    :class:`FaultSource` do.

    Raises ValueError unless exactly one of ``lasts`` and ``crew`` is there, and for a probability
    outside 0 to 1.
    """

    __slots__ = ("_course", "_occasions", "_rank", "_standing", "kernel", "p_trigger", "path")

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
            raise ValueError(f"{path}: either lasts a drawn time or is repaired by a crew")
        if not 0 <= p_trigger <= 1:
            raise ValueError(f"{path}: a probability is between 0 and 1, not {p_trigger:g}")
        self.kernel = kernel
        self.path = path
        self.p_trigger = p_trigger
        self._course = _Course(kernel, board, path, cause, kind, member, lasts, crew)
        self._rank = kernel.claim_rank(path)
        self._occasions = 0
        self._standing = False

    def occasion(self) -> None:
        """Draw whether the target is struck now.

        It is struck in an event of its own at this instant, because whoever tells of the occasion
        (a host that is booting) may be in the middle of it.
        """
        self._occasions += 1
        draw = self.kernel.stream(self.path, "occasion").uniform_at(self._occasions)
        if draw < self.p_trigger:
            self.kernel.call_at(self.kernel.now, self._rank, self._strike)

    def _strike(self) -> None:
        if not self._standing:
            self._standing = True
            self._course.begin(self._recovered)

    def _recovered(self) -> None:
        self._standing = False
