"""Whether a single trial is typical: the same faults with further seeds, within a budget."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.commands.inject.milestones import outcome
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.models.base.errors import SenguError

MAX_SEEDS: Final = 19
"""With the trial itself these are 20, which usually include an ending that one trial in ten has."""

MAX_EVENTS: Final = 10_000
"""Heuristic: the events of all further trials. A trial of a built-in design has 20 to 400."""

_FEW_SEEDS: Final = 10
"""Heuristic: fewer seeds miss an ending that one trial in five has more than once in ten times."""

_MAX_CLAUSES: Final = 3

_CHECKPOINTS: Final = 200
"""The number of times that a running trial is compared with the budget."""


class TrialMeasure(NamedTuple):
    """A column of a trial's row, and what counts as a different ending.

    One value is clearly larger than another if it is more than twice as large plus ``margin``.
    If the other is zero, it need only exceed ``least``.
    """

    column: str
    least: float = 0.0
    margin: float = float("inf")

    def read(self, row: Milestones) -> float:
        """Return the value of a trial; a column is absent if its harm did not occur."""
        return float(row.get(self.column, 0.0))

    def exceeds(self, row: Milestones, other: Milestones) -> bool:
        """Return whether a trial has clearly more of this harm than another."""
        if self.read(other) == 0:
            return self.read(row) > self.least
        return self.read(row) > 2 * self.read(other) + self.margin


SPLIT_BRAIN: Final = TrialMeasure("split_brain_s", margin=60)
LASTING_SPLIT_BRAIN: Final = TrialMeasure("split_brain_at_end")
LASTING_OUTAGE: Final = TrialMeasure("outage_at_end")
LOST_WRITES: Final = TrialMeasure("lost_in_the_end", least=2, margin=100)
DOWNTIME: Final = TrialMeasure("total_downtime_s", least=1, margin=10)
"""Heuristic: the margins exclude what timer phases alone change, such as a write in flight."""

_MEASURES: Final = (SPLIT_BRAIN, LASTING_OUTAGE, LASTING_SPLIT_BRAIN, LOST_WRITES, DOWNTIME)
"""The measures, most serious first."""


class SeedDifference(NamedTuple):
    """The trials that have clearly more, or clearly less, of one harm, with its value by seed."""

    measure: TrialMeasure
    is_worse: bool
    values: Mapping[int, float]


class _OverBudgetError(Exception):
    """Ends a trial that has used up the remaining events."""


def run_other_seeds(config: TrialConfig, max_events: int = MAX_EVENTS) -> dict[int, Milestones]:
    """Return the rows of the next seeds. A trial that exceeds the budget is abandoned."""
    rows = {}
    remaining = max_events
    for seed in range(config.seed + 1, config.seed + 1 + MAX_SEEDS):
        try:
            trial = run_trial(replace(config, seed=seed), partial(_limit_events, remaining))
        except _OverBudgetError, SenguError:  # a user's script may fail with another seed only
            break
        rows[seed] = outcome(trial)
        remaining -= trial.world.kernel.events - _CHECKPOINTS
        collect_after_run()
    return rows


def _limit_events(max_events: int, trial: Trial) -> None:
    """Schedule evenly spaced checks that abandon the trial once it has over ``max_events``."""
    kernel = trial.world.kernel
    rank = kernel.claim_rank("inject/budget")

    def check(checkpoints: int) -> None:
        # The checks are kernel events too, but do not count.
        if kernel.events - checkpoints > max_events:
            raise _OverBudgetError

    for number in range(1, _CHECKPOINTS + 1):
        at_ns = (trial.end_ns - 1) * number // _CHECKPOINTS
        kernel.call_at(at_ns, rank, partial(check, number))


def find_differences(row: Milestones, others: Mapping[int, Milestones]) -> list[SeedDifference]:
    """Return the worse endings of other seeds or, if there are none, the better ones.

    A recovery from a lasting outage is never left out: the others would seem to share that outage.
    """
    worse = []
    better = []
    for measure in _MEASURES:
        more = {}
        less = {}
        for seed, other in others.items():
            if measure.exceeds(other, row):
                more[seed] = measure.read(other)
            if measure.exceeds(row, other):
                less[seed] = measure.read(other)

        if more:
            worse.append(SeedDifference(measure, is_worse=True, values=more))
        if less:
            better.append(SeedDifference(measure, is_worse=False, values=less))
    if not worse:
        return better

    recovered = [difference for difference in better if difference.measure == LASTING_OUTAGE]
    return [worse[0], *recovered, *worse[1:]]


def choose_seed(differences: Sequence[SeedDifference]) -> int:
    """Return the first seed that shows the most serious difference, and the most further ones."""
    return max(
        differences[0].values,
        key=lambda seed: [seed in difference.values for difference in differences],
    )


def describe_other_seeds(row: Milestones, others: Mapping[int, Milestones]) -> str:
    """Describe how other seeds end, and how to see one; empty if they all end alike."""
    differences = find_differences(row, others)
    if not differences:
        return ""

    shown = differences[:_MAX_CLAUSES]
    clauses = [f"{len(difference.values)} {_describe(difference, row)}" for difference in shown]
    return (
        f"Other seeds end differently. Of {len(others)} more, {'; '.join(clauses)}. "
        f"To see one: --seed {choose_seed(differences)}"
    )


def describe_few_seeds(count: int) -> str:
    """Warn that too few other seeds were tried to call a trial typical; empty if enough were."""
    if count >= _FEW_SEEDS:
        return ""

    if count == 0:
        tried = "No other seed was"
    elif count == 1:
        tried = "Only 1 other seed was"
    else:
        tried = f"Only {count} other seeds were"
    return f"{tried} tried, so this trial may not be typical. To try more: --repeat {MAX_SEEDS + 1}"


def _describe(difference: SeedDifference, row: Milestones) -> str:
    """Return a predicate for the number of trials, such as "had a split brain"."""
    measure, is_worse, values = difference
    largest = max(values.values())
    if measure == SPLIT_BRAIN:
        if is_worse and measure.read(row):
            return f"had a longer split brain (up to {format_elapsed(largest)})"
        if is_worse:
            return "had a split brain"
        return "had far less split brain" if largest else "had no split brain"
    if measure == LASTING_SPLIT_BRAIN:
        return "ended with two masters" if is_worse else "ended without a split brain"
    if measure == LASTING_OUTAGE:
        return "ended with users still down" if is_worse else "ended with users served"
    if measure == LOST_WRITES:
        if is_worse:
            return f"lost more writes (up to {largest:,.0f})"
        return "lost far fewer writes" if largest else "lost no writes"
    if is_worse:
        return f"had more downtime (up to {format_elapsed(largest)})"
    if largest:
        return f"had less downtime (at most {format_elapsed(largest)})"
    return "had no downtime"
