"""RESTART: a run, and branches that continue it differently from where it came near a disaster.

Whenever a run reaches a higher level it is split into several, and each but the first is given up
when it falls below the level at which it was born. What happens at a level is divided by the number
of runs that were made of one there. So the mean stays what it is, and varies less (M. and J.
Villén-Altamirano, "RESTART: a method for accelerating rare event simulations", ITC-13, 1991).

A simulated world cannot be copied, but it can be simulated again: a branch is the same run up to an
event, told by its number, and draws other random numbers from there. That costs the past once more.
Where little goes wrong a past is short, as quiet time costs nothing. (A forked process would be
quicker, but not every system has them, and Dask's workers have threads.)
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Literal, NamedTuple, Protocol

from sengu.experiments.simulation.recording.driven_world import RunOrder, build_run
from sengu.sim.engine import Kernel


class Fork(NamedTuple):
    """A branch point: the number of events before it, and the number of the branch."""

    events: int
    number: int


class Branch(NamedTuple):
    """All forks that lead to it, and the level below which it is given up (0 for the root)."""

    forks: tuple[Fork, ...] = ()
    born_at: int = 0


@dataclass
class Tree:
    """The results of a run (the root) and its branches.

    Attributes:
        harm_s: the weighted harm of all of them; its mean over roots is that of plain runs.
        own_s: the harm of the root alone, which is a plain run.
        reached: how often any of them reached level 1, 2, ...
        branches: how many there were, the root included.
    """

    harm_s: float = 0.0
    own_s: float = 0.0
    reached: list[int] = field(default_factory=list)
    branches: int = 0


class Splits:
    """Into how many a run is split on reaching level 1, 2, ...; higher levels do not split it."""

    def __init__(self, by_level: Sequence[int]) -> None:
        self.by_level = tuple(by_level)
        self.top = len(self.by_level)
        self.weights = [1.0 / whole for whole in accumulate((1, *by_level), int.__mul__)]
        self._numbers_before = list(accumulate((0, *by_level)))

    def branches(self, forks: tuple[Fork, ...], events: int, level: int) -> list[Branch]:
        """The further branches of a run that reaches ``level`` now."""
        before = self._numbers_before[level - 1]
        return [
            Branch((*forks, Fork(events, before + number)), level)
            for number in range(1, self.by_level[level - 1])
        ]


def grow(begin: Callable[[], Trajectory], splits: Splits, horizon_ns: int) -> Tree:
    """Follow a root and all its branches up to ``horizon_ns``; ``begin`` builds the run anew."""
    tree = Tree(reached=[0] * splits.top)
    waiting = [Branch()]
    while waiting:
        branch = waiting.pop()
        tree.branches += 1
        _Follower(begin(), branch, splits, tree, waiting).follow(horizon_ns)
    return tree


class _Follower:
    """Follows one branch from its birth to its end."""

    def __init__(
        self, run: Trajectory, branch: Branch, splits: Splits, tree: Tree, waiting: list[Branch]
    ) -> None:
        self.run = run
        self.branch = branch
        self.splits = splits
        self.tree = tree
        self.waiting = waiting
        self._simulate_past()
        self.level = branch.born_at
        self.counted_s = run.harm_s()

    def _simulate_past(self) -> None:
        """Repeat the run up to where the branch leaves it."""
        kernel = self.run.kernel
        for events, number in self.branch.forks:
            while kernel.events < events:
                kernel.step()
            kernel.branch(number)

    def follow(self, horizon_ns: int) -> None:
        """Simulate until it is given up, or to the end."""
        kernel = self.run.kernel
        while True:
            level = min(self.run.level(), self.splits.top)
            if level != self.level:
                self._change_level(level)
                if level < self.branch.born_at:
                    return
            due_ns = kernel.next_due_ns()
            if due_ns is None or due_ns >= horizon_ns:
                break
            kernel.step()
        kernel.run_until(horizon_ns)
        self._count()

    def _change_level(self, level: int) -> None:
        self._count()
        for reached in range(self.level + 1, level + 1):
            self.tree.reached[reached - 1] += 1
            self.waiting += self.splits.branches(self.branch.forks, self.run.kernel.events, reached)
        self.level = level

    def _count(self) -> None:
        """Count the harm since the last time, which was all at the present level."""
        total_s = self.run.harm_s()
        self.tree.harm_s += (total_s - self.counted_s) * self.splits.weights[self.level]
        if not self.branch.forks:
            self.tree.own_s += total_s - self.counted_s
        self.counted_s = total_s


Harm = Literal["down", "split-brain"]


class Trajectory(Protocol):
    """A run that can be split: two with the same past are the same, bit for bit.

    Its *level* says how near it is to a disaster: how many faults stand at once, dormant ones too.
    It is at least 1 while the service is not good: a killed process is no fault any more, but may
    still be missed. The higher the level, the fewer things must still go wrong.
    """

    kernel: Kernel

    def level(self) -> int:
        """The importance level of the current state: its closeness to a disaster."""

    def harm_s(self) -> float:
        """How long the harm has lasted so far, s."""


class WorldTrajectory:
    """A design under a profile; the harm is its downtime or its split brain."""

    def __init__(self, order: RunOrder, harm: Harm) -> None:
        self._world, self._recorder = build_run(order)
        self.kernel = self._world.kernel
        self._harm = harm

    def level(self) -> int:
        """The number of faults, or 1 while the service is not good."""
        world = self._world
        return max(len(world.board.faults), int(world.service.second != "good"))

    def harm_s(self) -> float:
        """The seconds of the harm so far."""
        recorder = self._recorder
        recorder.classes.close()
        recorder.unserved.close()
        return recorder.unserved_s if self._harm == "down" else recorder.seconds(self._harm)
