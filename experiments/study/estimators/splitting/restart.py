"""The RESTART algorithm: simulate a run, and branch it whenever it approaches an outage.

Whenever a run reaches a higher level it is split, and each copy but the first is terminated when it
falls below the level at which it was created. Harm at a level is divided by the number of copies
made up to that level, which preserves the mean and reduces the variance (M. and J.
Villén-Altamirano, "RESTART: a method for accelerating rare event simulations", ITC-13, 1991).

A world cannot be copied, so a branch repeats its run up to a given event count and then uses
different random numbers. Repeating is cheap when faults are rare, because idle time costs nothing.
Forking the process would be faster, but it is not portable, and Dask's workers have threads.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Literal, NamedTuple, Protocol

from sengu.experiments.simulation.recording.driven_world import RunConfig, build_run
from sengu.sim.engine import Kernel


class Fork(NamedTuple):
    """A branch point: the number of events before it, and the number of the branch."""

    events: int
    number: int


class Branch(NamedTuple):
    """A branch: the forks that lead to it, and the level below which it ends (0 for the root)."""

    forks: tuple[Fork, ...] = ()
    min_level: int = 0


@dataclass
class Tree:
    """The results of a run (the root) and its branches.

    Attributes:
        harm_s: the weighted outage seconds of all branches; it has the same mean as a plain run.
        own_s: the outage seconds of the root alone, which is a plain run.
        reached: the number of times that any branch reached level 1, 2, ...
        branches: the number of branches, including the root.
    """

    harm_s: float = 0.0
    own_s: float = 0.0
    reached: list[int] = field(default_factory=list)
    branches: int = 0


class Splits:
    """The splitting factors for levels 1, 2, ...; higher levels do not split a run."""

    def __init__(self, by_level: Sequence[int]) -> None:
        self.by_level = tuple(by_level)
        self.top = len(self.by_level)
        self.weights = [1.0 / copies for copies in accumulate((1, *by_level), int.__mul__)]
        self._numbers_before = list(accumulate((0, *by_level)))

    def branches(self, forks: tuple[Fork, ...], events: int, level: int) -> list[Branch]:
        """Return the new branches of a run that has just reached ``level``."""
        before = self._numbers_before[level - 1]
        return [
            Branch((*forks, Fork(events, before + number)), level)
            for number in range(1, self.by_level[level - 1])
        ]


def simulate_tree(begin: Callable[[], Trajectory], splits: Splits, horizon_ns: int) -> Tree:
    """Simulate a root and all its branches to ``horizon_ns``; ``begin`` builds a new run."""
    tree = Tree(reached=[0] * splits.top)
    waiting = [Branch()]
    while waiting:
        branch = waiting.pop()
        tree.branches += 1
        _BranchRunner(begin(), branch, splits, tree, waiting).simulate(horizon_ns)
    return tree


class _BranchRunner:
    """The simulation of one branch, from its fork to its end."""

    def __init__(
        self, run: Trajectory, branch: Branch, splits: Splits, tree: Tree, waiting: list[Branch]
    ) -> None:
        self.run = run
        self.branch = branch
        self.splits = splits
        self.tree = tree
        self.waiting = waiting
        self._replay_to_fork()
        self.level = branch.min_level
        self.counted_s = run.harm_s()

    def _replay_to_fork(self) -> None:
        """Repeat the run up to the branch's last fork."""
        kernel = self.run.kernel
        for events, number in self.branch.forks:
            while kernel.events < events:
                kernel.step()
            kernel.branch(number)

    def simulate(self, horizon_ns: int) -> None:
        """Simulate until the branch is terminated or reaches the horizon."""
        kernel = self.run.kernel
        while True:
            level = min(self.run.level(), self.splits.top)
            if level != self.level:
                self._change_level(level)
                if level < self.branch.min_level:
                    return
            due_ns = kernel.next_due_ns()
            if due_ns is None or due_ns >= horizon_ns:
                break
            kernel.step()
        kernel.run_until(horizon_ns)
        self._accumulate()

    def _change_level(self, level: int) -> None:
        self._accumulate()
        for reached in range(self.level + 1, level + 1):
            self.tree.reached[reached - 1] += 1
            self.waiting += self.splits.branches(self.branch.forks, self.run.kernel.events, reached)
        self.level = level

    def _accumulate(self) -> None:
        """Add the outage seconds since the last call, weighted for the current level."""
        total_s = self.run.harm_s()
        self.tree.harm_s += (total_s - self.counted_s) * self.splits.weights[self.level]
        if not self.branch.forks:
            self.tree.own_s += total_s - self.counted_s
        self.counted_s = total_s


TargetState = Literal["down", "split-brain"]


class Trajectory(Protocol):
    """A run that can be split; two runs with the same history are bit-identical.

    Its *level* is the number of active faults, including dormant ones. It is at least 1 while the
    availability class is not "good", because a killed process may still be missing after its fault
    has ended. The higher the level, the fewer further faults are needed for an outage.
    """

    kernel: Kernel

    def level(self) -> int:
        """Return the importance level of the current state."""

    def harm_s(self) -> float:
        """Return the outage seconds so far."""


class WorldTrajectory:
    """A simulation of a design under a profile; ``harm`` selects downtime or split brain."""

    def __init__(self, config: RunConfig, harm: TargetState) -> None:
        self._world, self._recorder = build_run(config)
        self.kernel = self._world.kernel
        self._harm = harm

    def level(self) -> int:
        """Return the number of active faults; at least 1 while the service is impaired."""
        world = self._world
        return max(len(world.board.faults), int(world.service.availability_class != "good"))

    def harm_s(self) -> float:
        """Return the seconds of downtime or split brain so far."""
        recorder = self._recorder
        recorder.classes.close()
        recorder.unserved.close()
        return recorder.unserved_s if self._harm == "down" else recorder.class_seconds(self._harm)
