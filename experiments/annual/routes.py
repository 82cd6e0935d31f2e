"""Lead a world to a state with faults that are known to cause it, and verify the result."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.annual.sampling import Injection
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


class Goal(NamedTuple):
    """The state in which a part must be, and the moves that lead there, the best first."""

    subjects: Subjects
    state: RestState
    moves: tuple[Move, ...] = ()


def pursue(
    goals: Sequence[Goal], world: World, run_incident: Callable[[Injection], object]
) -> frozenset[Subjects]:
    """Inject faults until every goal is met. Otherwise, return the parts that are to blame.

    Those are the parts in a wrong state, and the parts that one fault has moved together with them.
    A wide move may undo another, so none is tried twice from the same joint state.
    """
    tried: set[tuple[tuple[RestState, ...], Move]] = set()
    moved_together: list[set[Subjects]] = []
    states = tuple(read_rest_state(world, goal.subjects) for goal in goals)
    for _ in range(_STEPS_PER_PART * len(goals)):
        untried = (
            next((m for m in goal.moves if m.origin == state and (states, m) not in tried), None)
            for goal, state in zip(goals, states, strict=True)
        )
        # Wide moves come first, so that the others can repair what they disturb.
        move = max(filter(None, untried), key=lambda move: move[:2], default=None)
        if move is None:
            break
        tried.add((states, move))
        run_incident(move.injection)
        before, states = states, tuple(read_rest_state(world, goal.subjects) for goal in goals)
        changes = zip(goals, before, states, strict=True)
        moved_together.append({goal.subjects for goal, old, new in changes if old != new})
    ends = zip(goals, states, strict=True)
    wrong = frozenset(goal.subjects for goal, state in ends if state != goal.state)
    return wrong.union(*(parts for parts in moved_together if parts & wrong))
