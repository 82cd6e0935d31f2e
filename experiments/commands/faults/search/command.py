"""``sengu faults --find``: reads the arguments, searches, and analyses each chain found."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final

from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import (
    ArgumentError,
    read_choice,
    read_duration,
    read_integer,
    read_workers,
)
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design
from sengu.experiments.api.progress import show_progress
from sengu.experiments.commands.faults.search.answer import FaultChains, Finding
from sengu.experiments.commands.faults.search.experiment import Experiment, Run, release_worlds
from sengu.experiments.commands.faults.search.explore import Search
from sengu.experiments.commands.faults.search.goals import GOALS, Goal
from sengu.experiments.commands.faults.search.rate import yearly_rate
from sengu.experiments.commands.faults.search.remedy import find_remedies
from sengu.experiments.commands.faults.search.shrinking import drop_faults, shorten_faults
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.commands.faults.search.story import cause_of
from sengu.experiments.commands.faults.search.window import window_of
from sengu.experiments.fmea.table import design_words
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.clock import to_seconds

DEPTH: Final = 3
MOST_DEPTH: Final = 8

BUDGET: Final = 2000
"""Chosen: about half a minute of CPU for seven hosts."""

BEYOND_SINGLES: Final = 1000
"""Chosen: the default budget grows until it leaves so many chains after all single faults."""

MOST_BUDGET: Final = 10_000_000

REMEDY_SHARE: Final = 10
"""Chosen: the search that verifies a remedy gets one part in so many of the budget."""


def find_chains(
    of: DesignLike,
    find: str,
    *,
    depth: int | None,
    budget: int | None,
    threshold: str | int | None,
    profile: ProfileLike | None,
    settings: Sequence[str],
    seed: int,
    workers: int,
    dask: str | None,
) -> FaultChains:
    """Search a design for chains that cause a harm; the arguments are those of `sengu.faults`."""
    goal = _read_goal(find, threshold)
    depth = read_integer("depth", DEPTH if depth is None else depth, 1, MOST_DEPTH)
    budget = None if budget is None else read_integer("budget", budget, 1, MOST_BUDGET)
    for_design, for_profile = split_overrides(settings)
    design = Design.of(of, for_design).require_service()
    rates = choose_profile(design, profile, for_profile)
    experiment = Experiment(design.spec, goal, read_integer("seed", seed))
    search = Search(experiment, FaultSpace(design.spec), depth, singles_first=True)
    budget = budget or max(BUDGET, search.untried_singles + BEYOND_SINGLES)
    with (
        show_progress(0) as progress,
        worker_map(read_workers(workers), dask, short=True) as map_over,
    ):
        search.run(budget, map_over, progress.make_counter(budget))
        findings = search.experiment.map(map_over, partial(_analyse, rates.spec), search.found)
        findings.sort(key=lambda found: (len(found.run.chain.steps), -found.run.harm))
        runs = [finding.run for finding in findings]
        remedies = find_remedies(design, search, runs, max(budget // REMEDY_SHARE, 50), map_over)
    release_worlds()
    findings = [found._replace(remedy=remedies.get(found.run.chain)) for found in findings]
    return FaultChains(design, search, findings, rates.name, design_words(design.word, for_design))


def _read_goal(find: str, threshold: str | int | None) -> Goal:
    goal = GOALS[read_choice("find", find, [*GOALS])]
    if threshold is None:
        return goal
    if goal.name != "lost-writes":
        least_ns = int(goal.name == "outage")
        return goal.with_threshold(
            to_seconds(read_duration("threshold", threshold, least_ns=least_ns))
        )
    if isinstance(threshold, str):
        if not (threshold.isdecimal() and len(threshold) < 16):
            raise ArgumentError("threshold", "expected a number of writes, such as 50")
        threshold = int(threshold)
    # Writes are a fluid: less than one is the chance that one was in flight.
    return goal.with_threshold(max(read_integer("threshold", threshold), 0.01))


def _analyse(profile: ProfileSpec, experiment: Experiment, run: Run) -> Finding:
    # The shorter faults are preferred, unless they make the harm depend more on chance.
    runs = (drop_faults(experiment, shorten_faults(experiment, run)), run)
    counts = [experiment.harmful_seeds(candidate.chain) for candidate in runs]
    run = runs[counts.index(max(counts))]
    window = window_of(experiment, run.chain)
    lingers = window is not None and window.latest_s is None
    rate = yearly_rate(experiment, profile, run.chain, lingers=lingers)
    return Finding(run, max(counts), window, rate, cause_of(experiment, run.chain))
