"""Check that no simulated year costs a thousand times as much as the median year.

A program that can never succeed could retry for months, event by event, and the one study in a
hundred with such a year would take an hour instead of a minute. Cost is measured in events, which
do not depend on the machine.
"""

from collections.abc import Iterator
from functools import partial
from itertools import product
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.workers.pool import map_in_order, process_pool
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report

YEARS: Final = 100
MAX_RATIO: Final = 1000

_BATCH_YEARS: Final = 10
"""The number of years in one worker task."""


class Years(NamedTuple):
    """A range of years of a design under a profile."""

    design: str
    profile: str
    replications: range


def count_events(years: Years, seed: int) -> list[int]:
    """Return the number of events in each year."""
    design, profile = design_of(years.design), profile_of(years.profile)
    events = []
    for number in years.replications:
        order = RunConfig(years.design, design, years.profile, profile, seed, number)
        events.append(int(simulate(order).run["kernel_events"]))
        collect_after_run()
    return events


def compare_with_median(design: str, profile: str, events: list[int]) -> Fact:
    """Compare the most expensive year with the median year."""
    typical, largest = median(events), max(events)
    return Fact(
        f"{design}, {profile}: the median year has {typical:,.0f} events, the longest (number "
        f"{events.index(largest)}) {largest:,}: {largest / typical:.1f} times as many",
        largest <= MAX_RATIO * typical,
    )


def validate_longest_years(years: int, *, seed: int, workers: int) -> list[Report]:
    """Simulate ``years`` years of each built-in design under each profile."""
    profiles = [name for name in shipped("profile") if profile_of(name).faults]
    pairs = list(product(shipped("design"), profiles))
    tasks = [Years(*pair, batch) for pair in pairs for batch in _split_into_batches(range(years))]
    with process_pool(workers) as pool:
        results = map_in_order(pool, partial(count_events, seed=seed), tasks)
        events: dict[tuple[str, str], list[int]] = {pair: [] for pair in pairs}
        for task, counts in zip(tasks, results, strict=True):
            events[task.design, task.profile] += counts
    facts = [compare_with_median(*pair, yearly_events) for pair, yearly_events in events.items()]
    return [Report(f"The longest of {years:,} years", facts=facts)]


def _split_into_batches(years: range) -> Iterator[range]:
    for first in range(0, len(years), _BATCH_YEARS):
        yield years[first : first + _BATCH_YEARS]
