"""Lead a world to a state with faults that are known to cause it, and verify the result."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.simulation.recording.rest_state import RestState, read_rest_state
from sengu.experiments.simulation.world.world import World

Subjects = frozenset[str] | None
"""The result of `DesignParts.subjects_of`: whose state is read."""

_STEPS_PER_PART: Final = 4
"""Heuristic: the most faults for each part on the way to a joint state."""


class Move(NamedTuple):
    """A fault that has led a part out of a state; a wide one touches other parts too."""

    is_wide: bool
    lasts_s: float
    origin: RestState
    injection: Injection

    @property
    def disturbance(self) -> tuple[bool, float]:
        """A sort key: wide and long faults disturb other parts most."""
        return self.is_wide, self.lasts_s


class RouteGoal(NamedTuple):
    """The state in which a part must be, and the moves that lead there, the best first."""

    subjects: Subjects
    state: RestState
    moves: tuple[Move, ...] = ()


def pursue(
    goals: Sequence[RouteGoal], world: World, run_incident: Callable[[Injection], object]
) -> frozenset[Subjects]:
    """Inject faults until every goal is met. Otherwise, return the parts that are to blame.

    Those are the parts in a wrong state, and the parts that one fault has moved together with them.
    A wide move may undo another, so none is tried twice from the same joint state.
    """
    tried = defaultdict[tuple[RestState, ...], set[Move]](set)
    moved_together: list[set[Subjects]] = []
    states = _read_states(world, goals)
    for _ in range(_STEPS_PER_PART * len(goals)):
        move = _choose_move(goals, states, tried[states])
        if move is None:
            break
        tried[states].add(move)
        before = states
        run_incident(move.injection)
        states = _read_states(world, goals)
        changes = zip(goals, before, states, strict=True)
        moved_together.append({goal.subjects for goal, old, new in changes if old != new})
    ends = zip(goals, states, strict=True)
    wrong = frozenset(goal.subjects for goal, state in ends if state != goal.state)
    return wrong.union(*(parts for parts in moved_together if parts & wrong))


def _read_states(world: World, goals: Sequence[RouteGoal]) -> tuple[RestState, ...]:
    return tuple(read_rest_state(world, goal.subjects) for goal in goals)


def _choose_move(
    goals: Sequence[RouteGoal], states: Sequence[RestState], tried: set[Move]
) -> Move | None:
    """Return the next move from a joint state, or None if no part has one left."""
    candidates = []
    for goal, state in zip(goals, states, strict=True):
        untried = [move for move in goal.moves if move.origin == state and move not in tried]
        if untried:
            candidates.append(untried[0])
    # Wide moves come first, so that the others can repair what they disturb.
    return max(candidates, key=lambda move: move.disturbance, default=None)
