"""Coordinate search from the current timeouts to the best ones.

One timeout is varied at a time. Its values are screened with a small sample, and the best one is
kept if a full sample confirms a gain. The first round tries widely spaced values. Later rounds try
the neighbours of the best value, until nothing changes. If a program rejects a combination, the
program's other timeouts are adjusted as little as possible.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product
from math import sqrt
from statistics import fmean, stdev
from typing import Final

from sengu.experiments.commands.tune.measuring import CandidateEvaluator, Measured
from sengu.experiments.commands.tune.timeouts import TunableOption, Values, compute_distance
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.results.margins import NOTABLE_S, judge_trials
from sengu.experiments.results.metrics import WEIGHTED_HARM, WRITES_LOST, Metric

MAX_ROUNDS: Final = 4

_MAX_EXHAUSTIVE: Final = 4
"""If a timeout has at most this many candidates, the first round tries all of them."""

_MIN_GAIN_SHARE: Final = 0.2
"""Heuristic: a change that contributes less than this share of the total gain is dropped."""


_SIGNIFICANCE_Z: Final = 2.5
"""Heuristic: a difference of this many standard errors is significant."""


@dataclass(frozen=True)
class TuningGoal:
    """The objective: the least weighted harm, or the shortest outage within some bounds.

    ``at_most`` holds the maximum yearly mean of each bounded metric.
    """

    baseline: Measured
    at_most: Mapping[Metric, float] = field(default_factory=dict)

    def excess(self, candidate: Measured) -> float:
        """Return by how much the candidate exceeds the bounds, or 0 if it meets them."""
        excess = sum(
            max(0.0, candidate.mean_of(metric) - limit) for metric, limit in self.at_most.items()
        )

        # The shortest outage must not be bought with lost writes, which it does not weigh.
        if self.at_most and WRITES_LOST not in self.at_most:
            is_lossier = judge_harm(WRITES_LOST, self.baseline, candidate) == "worse"
            if is_lossier:
                excess -= candidate.reduction(WRITES_LOST, self.baseline).estimate
        return excess

    def sort_key(self, candidate: Measured) -> tuple[float, float]:
        """Return a sort key that is smaller for the better candidate."""
        return self.excess(candidate), fmean(
            candidate.waits_s
        ) if self.at_most else candidate.weigh_s()

    def is_promising(self, candidate: Measured, other: Measured, min_gain_s: float) -> bool:
        """Return whether two screenings justify a full measurement of the candidate."""
        (excess, harm_s), (other_excess, other_s) = map(self.sort_key, (candidate, other))
        return excess < other_excess or other_s - harm_s > min_gain_s

    def is_better(self, candidate: Measured, other: Measured) -> bool:
        """Return whether a candidate beats another by a significant and worthwhile margin."""
        if self.excess(candidate) != self.excess(other):
            return self.excess(candidate) < self.excess(other)
        if not self.at_most:
            before, after = map(self.baseline.priorities.apply, (other, candidate))
            return judge_harm(WEIGHTED_HARM, before, after) == "better"
        savings = [b - a for a, b in zip(candidate.waits_s, other.waits_s, strict=True)]
        is_significant = fmean(savings) > _SIGNIFICANCE_Z * stdev(savings) / sqrt(len(savings))
        waits_s = fmean(other.waits_s), fmean(candidate.waits_s)
        return is_significant and judge_trials(*waits_s, NOTABLE_S) == "better"


def search_timeouts(
    evaluator: CandidateEvaluator, timeouts: Sequence[TunableOption], goal: TuningGoal
) -> tuple[Measured, list[Measured]]:
    """Return the best candidate and all screening results, starting with the current values."""
    evaluator.set_remaining_count(sum(len(timeout.tried) + 1 for timeout in timeouts))
    extremes = evaluator.measure(
        [evaluator.current_values, *find_extreme_settings(evaluator, timeouts)], screening=True
    )
    screened = {result.values: result for result in extremes}
    best = goal.baseline
    if not evaluator.accepts(evaluator.current_values) and (
        nearest := _find_nearest_valid(evaluator, timeouts, evaluator.current_values, None)
    ):
        (best,) = evaluator.measure([nearest])
        screened |= {
            result.values: result for result in evaluator.measure([nearest], screening=True)
        }
    start = best
    for number in range(MAX_ROUNDS):
        previous_best = best
        for index, timeout in enumerate(timeouts):
            wanted = (
                _find_neighbours(timeout, best.values[index])
                if number
                else _select_spread_values(timeout)
            )
            moves = [*_list_valid_moves(evaluator, timeouts, best.values, index, wanted)]
            results = evaluator.measure(moves, screening=True)
            screened |= {result.values: result for result in results}
            incumbent = screened[best.values]
            front_runner = min([incumbent, *results], key=goal.sort_key)
            if goal.is_promising(front_runner, incumbent, _find_min_gain_s(goal, start, best)):
                (front_runner,) = evaluator.measure([front_runner.values])
                best = front_runner if goal.is_better(front_runner, best) else best
        if number and best is previous_best:
            break
    return _revert_minor_changes(evaluator, goal, start, best), [*screened.values()]


def _find_min_gain_s(goal: TuningGoal, start: Measured, best: Measured) -> float:
    """Return the smallest gain that is worth a further change, given the gain so far."""
    return max(
        NOTABLE_S.amount, _MIN_GAIN_SHARE * (goal.sort_key(start)[1] - goal.sort_key(best)[1])
    )


def _revert_minor_changes(
    evaluator: CandidateEvaluator, goal: TuningGoal, start: Measured, best: Measured
) -> Measured:
    """Revert the changes that contribute little to the gain."""
    threshold_s = _find_min_gain_s(goal, start, best)
    for index, value in enumerate(start.values):
        reverted_values = (*best.values[:index], value, *best.values[index + 1 :])
        if reverted_values != best.values and evaluator.accepts(reverted_values):
            (reverted,) = evaluator.measure([reverted_values])
            worse = [
                a - b for a, b in zip(goal.sort_key(reverted), goal.sort_key(best), strict=True)
            ]
            best = reverted if worse[0] <= 0 and worse[1] < threshold_s else best
    return best


def _select_spread_values(timeout: TunableOption) -> Sequence[str]:
    """Return every second candidate value, including both ends."""
    tried = timeout.tried
    return tried if len(tried) <= _MAX_EXHAUSTIVE else (*tried[:-1:2], tried[-1])


def _find_neighbours(timeout: TunableOption, value: str) -> Sequence[str]:
    """Return the two candidate values that are closest to ``value``."""
    others = (other for other in timeout.tried if other != value)
    return sorted(others, key=lambda other: compute_distance(other, value))[:2]


def _list_valid_moves(
    evaluator: CandidateEvaluator,
    timeouts: Sequence[TunableOption],
    values: Values,
    index: int,
    wanted: Sequence[str],
) -> Iterator[Values]:
    """Yield valid settings in which the timeout at ``index`` takes each value in ``wanted``."""
    for value in wanted:
        if value != values[index]:
            moved = _find_nearest_valid(
                evaluator, timeouts, (*values[:index], value, *values[index + 1 :]), index
            )
            if moved is not None:
                yield moved


def _find_nearest_valid(
    evaluator: CandidateEvaluator,
    timeouts: Sequence[TunableOption],
    values: Values,
    fixed: int | None,
) -> Values | None:
    """Return the nearest valid setting that leaves the timeout at index ``fixed`` unchanged."""
    system = None if fixed is None else timeouts[fixed].system
    options = [
        {value, *timeout.tried} if system in (None, timeout.system) and index != fixed else {value}
        for index, (timeout, value) in enumerate(zip(timeouts, values, strict=True))
    ]
    near = sorted(product(*options), key=lambda setting: (_sum_distances(setting, values), setting))
    return next((setting for setting in near if evaluator.accepts(setting)), None)


def _sum_distances(values: Values, other: Values) -> float:
    return sum(compute_distance(a, b) for a, b in zip(values, other, strict=True))


def find_extreme_settings(
    evaluator: CandidateEvaluator, timeouts: Sequence[TunableOption]
) -> list[Values]:
    """Return the valid settings with the shortest and with the longest timeouts."""
    return [_find_extreme_setting(evaluator, timeouts, end) for end in (0, -1)]


def _find_extreme_setting(
    evaluator: CandidateEvaluator, timeouts: Sequence[TunableOption], end: int
) -> Values:
    values = tuple(timeout.tried[end] for timeout in timeouts)
    for index in (*range(len(timeouts)), None):
        valid = _find_nearest_valid(evaluator, timeouts, values, index)
        if valid is not None:
            return valid
    return evaluator.current_values
