"""``sengu faults --find``: read the arguments, search, and analyse each chain found."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Final

from sengu.experiments.api.arguments import (
    ArgumentError,
    read_choice,
    read_duration,
    read_integer,
    read_workers,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.causes.attribution import verify_options
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.commands.base.profile_choice import choose_profile
from sengu.experiments.commands.faults.search.answer import (
    ChainFinding,
    FaultChains,
    describe_interrupted,
)
from sengu.experiments.commands.faults.search.experiment import Experiment, Run, release_worlds
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import GOALS, Goal
from sengu.experiments.commands.faults.search.rate import yearly_rate
from sengu.experiments.commands.faults.search.shrinking import drop_faults, shorten_faults
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.commands.faults.search.story import cause_of
from sengu.experiments.commands.faults.search.window import find_window
from sengu.experiments.display.progress import emit, print_status, show_progress
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.phrases import pluralise
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.text.outcomes.replay_commands import design_arguments
from sengu.experiments.workers.worker_map import worker_map
from sengu.sim.clock import to_seconds

DEPTH: Final = 3
MAX_DEPTH: Final = 8

BUDGET: Final = 2000
"""Heuristic: the default number of chains, which takes about 30 s of CPU time for seven hosts."""

BEYOND_SINGLES: Final = 1000
"""Heuristic: the default budget leaves at least this many chains after all single faults."""

MAX_BUDGET: Final = 10_000_000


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
    """Search a design for chains that cause the given harm; see `sengu.faults` for arguments."""
    goal = _read_goal(find, threshold)
    depth = read_integer("depth", DEPTH if depth is None else depth, 1, MAX_DEPTH)
    if budget is not None:
        budget = read_integer("budget", budget, 1, MAX_BUDGET)

    design_settings, profile_settings = split_overrides(settings)
    design = Design.of(of, design_settings).require_service()
    rates = choose_profile(design, profile, profile_settings)
    called = design_arguments(design.word, design_settings)

    experiment = Experiment(design.spec, goal, read_integer("seed", seed))
    search = ChainSearch(experiment, FaultSpace(design.spec), depth, singles_first=True)
    if budget is None:
        budget = max(BUDGET, search.untried_single_count + BEYOND_SINGLES)

    with (
        _print_chains_on_interrupt(search, called),
        show_progress(0) as progress,
        worker_map(read_workers(workers), dask) as map_over,
    ):
        search.run(budget, map_over, progress.make_counter(budget))
        if search.harmful_runs:
            print_status(f"analysing {pluralise(len(search.harmful_runs), 'harmful chain')}")

        analyse = partial(_analyse_run, rates.spec)
        findings = search.experiment.map(map_over, analyse, search.harmful_runs)
        # The analysis may shorten chains, so sort again: fewest faults, then most harm.
        findings.sort(key=lambda finding: (len(finding.run.chain.steps), -finding.run.harm))

        evaluator = FixEvaluator(design, map_over, seed=seed, reporter=ProgressDisplay())
        findings = [_verify_cause(finding, experiment, evaluator) for finding in findings]
    release_worlds()

    return FaultChains(design, search, findings, rates.name, called)


@contextmanager
def _print_chains_on_interrupt(search: ChainSearch, called: Sequence[str]) -> Iterator[None]:
    """Print the chains found so far if the ``with`` block is interrupted."""
    try:
        yield
    except KeyboardInterrupt:
        emit(*describe_interrupted(search, called))
        raise


def _verify_cause(
    finding: ChainFinding, experiment: Experiment, evaluator: FixEvaluator
) -> ChainFinding:
    """Remove any setting that does not affect a chain's harm from the explanation of its cause."""

    def measure_harm(settings: tuple[str, ...]) -> float | None:
        design = evaluator.variants.build(Scenario(settings))
        if design is None:
            return None

        run = experiment._replace(design=design).run(finding.run.chain)
        return None if run.error else run.harm

    cause = verify_options(finding.cause, experiment.design, finding.run.harm, measure_harm)
    return finding._replace(cause=cause)


def _read_goal(find: str, threshold: str | int | None) -> Goal:
    """Return the goal that ``--find`` and ``--threshold`` select; raises ArgumentError."""
    goal = GOALS[read_choice("find", find, list(GOALS))]
    if threshold is None:
        return goal

    if goal.name != "lost-writes":
        least_ns = 1 if goal.name == "outage" else 0
        threshold_ns = read_duration("threshold", threshold, least_ns=least_ns)
        return goal.with_threshold(to_seconds(threshold_ns))

    if isinstance(threshold, str):
        if not (threshold.isdecimal() and len(threshold) < 16):
            raise ArgumentError("threshold", "expected a number of writes, such as 50")
        threshold = int(threshold)
    writes = read_integer("threshold", threshold)

    # Writes are modelled as a fluid: a fraction is the probability that one was in flight.
    return goal.with_threshold(max(writes, 0.01))


def _analyse_run(profile: ProfileSpec, experiment: Experiment, run: Run) -> ChainFinding:
    """Minimise a harmful chain, and find its time window, its annual rate and its cause."""
    shortened = drop_faults(experiment, shorten_faults(experiment, run))
    shortened_seeds = experiment.count_harmful_seeds(shortened.chain)
    harmful_seeds = experiment.count_harmful_seeds(run.chain)

    # The shorter faults are preferred, unless they make the harm depend more on chance.
    if shortened_seeds >= harmful_seeds:
        run = shortened
        harmful_seeds = shortened_seeds

    window = find_window(experiment, run.chain)
    is_unlimited = window is not None and window.latest_s is None
    return ChainFinding(
        run=run,
        harmful_seeds=harmful_seeds,
        window=window,
        rate=yearly_rate(experiment, profile, run.chain, lingers=is_unlimited),
        cause=cause_of(experiment, run.chain),
    )
