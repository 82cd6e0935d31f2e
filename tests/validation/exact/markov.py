"""Numerical solution of small continuous-time Markov chains, for models without a formula.

A chain is explored from its initial state, using a function that yields the transitions out of a
state. Transient results use uniformization: the chain is observed at the events of a Poisson
process of rate q, and the powers of the jump matrix are weighted by the Poisson probabilities.
"""

from collections import deque
from collections.abc import Callable, Hashable, Iterable
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray
from scipy.sparse import csc_matrix, csr_matrix, diags, identity
from scipy.sparse.linalg import splu
from scipy.stats import poisson

Vector = NDArray[np.float64]

_NEGLIGIBLE: Final = 1e-15
"""The Poisson tail probability at which the sum is truncated."""


class Chain[S: Hashable]:
    """A Markov chain; ``states`` are in order of discovery, starting with the initial state."""

    def __init__(
        self,
        start: S,
        rates: Callable[[S], Iterable[tuple[float, S]]],
        *,
        until: Callable[[S], bool] = lambda _: False,
    ) -> None:
        """Explore the state space; states for which ``until`` is true are absorbing."""
        self.states = [start]
        index = {start: 0}
        entries: list[tuple[float, int, int]] = []
        queue = deque([start])
        while queue:
            state = queue.popleft()
            for rate, successor in () if until(state) else rates(state):
                if successor not in index:
                    index[successor] = len(self.states)
                    self.states.append(successor)
                    queue.append(successor)
                entries.append((rate, index[state], index[successor]))
        self.transitions = len({(row, column) for _, row, column in entries})
        values, rows, columns = zip(*entries, strict=True)
        size = len(self.states)
        out: Any = csr_matrix((values, (rows, columns)), shape=(size, size))
        self._generator: Any = out - diags(np.asarray(out.sum(axis=1)).ravel())

    def where(self, condition: Callable[[S], bool]) -> Vector:
        """Return 1 for the states that meet the condition, 0 for the others."""
        return np.array([float(condition(state)) for state in self.states])

    def values(self, value: Callable[[S], float]) -> Vector:
        """Return ``value`` for each state."""
        return np.array([value(state) for state in self.states], dtype=np.float64)

    def stationary(self) -> Vector:
        """Return the stationary distribution of an irreducible chain."""
        system = self._generator.T.tolil()
        system[0, :] = 1.0
        rhs = np.zeros(len(self.states))
        rhs[0] = 1.0
        solution: Vector = splu(csc_matrix(system)).solve(rhs)
        return solution

    def variance_rate(self, values: Vector) -> float:
        """Return the asymptotic variance per unit time of the time integral of ``values``.

        Solves the Poisson equation Q g = mean - values.
        """
        stationary = self.stationary()
        centred = values - float(stationary @ values)
        system = self._generator.tolil()
        system[0, :] = stationary
        rhs = -centred
        rhs[0] = 0.0
        return 2 * float((stationary * centred) @ splu(csc_matrix(system)).solve(rhs))

    def transient(self, time: float) -> tuple[Vector, Vector]:
        """Return the probabilities at ``time``, and the expected time in each state until then."""
        rate = 1.02 * float(-self._generator.diagonal().min())
        jumps: Any = (identity(len(self.states)) + self._generator / rate).T.tocsr()
        ticks = int(poisson.isf(_NEGLIGIBLE, rate * time)) + 1
        counts = np.arange(ticks + 1)
        at_weights = poisson.pmf(counts, rate * time)
        until_weights = poisson.sf(counts, rate * time) / rate
        now = np.zeros(len(self.states))
        now[0] = 1.0
        at, until = np.zeros_like(now), np.zeros_like(now)
        for at_weight, until_weight in zip(at_weights, until_weights, strict=True):
            at += at_weight * now
            until += until_weight * now
            now = jumps @ now
        return at, until

    def absorption(self) -> tuple[Vector, Vector]:
        """Return the expected time in each state, and the absorption probabilities."""
        absorbing = np.asarray(self._generator.diagonal()) == 0
        transient, terminal = np.flatnonzero(~absorbing), np.flatnonzero(absorbing)
        start = np.zeros(len(transient))
        start[0] = 1.0
        times = splu(csc_matrix(-self._generator[transient][:, transient].T)).solve(start)
        spent, ends = np.zeros(len(self.states)), np.zeros(len(self.states))
        spent[transient] = times
        ends[terminal] = times @ self._generator[transient][:, terminal]
        return spent, ends
