"""``python -m tests.benchmarks.search``: the guided fault search against a blind one.

Both use the same kinds of faults and the same simulator. The blind search draws one to three
faults, each 2 to 180 s long and 1 to 90 s after the one before. The guided search runs with a few
seeds, each time up to its first chain. For both, the expected cost to the first harmful chain is
the total cost divided by the hits; without a hit, the total is a lower bound.
"""

import sys
import time
from statistics import geometric_mean
from typing import Final, NamedTuple

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.search.chain import Chain, ChainStep
from sengu.experiments.commands.faults.search.experiment import WORLDS, Experiment
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import GOALS
from sengu.experiments.commands.faults.search.space import VARIANTS, FaultSpace
from sengu.experiments.outcomes.failure_modes import BEGINS_NS
from sengu.experiments.simulation.recording.garbage import freeze_modules
from sengu.sim.clock import NS_PER_S
from sengu.sim.streams import Streams

BLIND_TRIALS: Final = 1500
ENOUGH_HITS: Final = 4
GUIDED_SEEDS: Final = 3
GUIDED_BUDGET: Final = 600

KINDS: Final = tuple(
    variant
    for variant in VARIANTS
    if variant.kind in ("down", "hang", "isolate", "reboot", "cut", "loss", "kill")
    and variant.sort != "site"
    and (variant.kind, variant.sort) not in (("down", "process"), ("loss", "pair"))
    and variant.options in ("", "one-way", "p 40%")
)
"""The fault kinds to search. Partitions are excluded: one alone causes most of these harms."""

LAB: Final = "tests/fidelity/data/chains"


class Case(NamedTuple):
    """A design, and a harm that few random chains cause in it."""

    design: str
    harm: str
    threshold: float | None = None


CASES: Final = (
    Case("patroni-3-sites", "lost-writes"),
    Case("patroni-3-sites", "lost-writes", 2000),
    Case("patroni-haproxy", "lost-writes", 1000),
    Case(f"{LAB}/patroni-async.yaml", "lost-writes", 500),
    Case(f"{LAB}/redis-durable.yaml", "lost-writes", 1000),
    Case("patroni-kubernetes", "lost-writes", 1000),
    Case("cloudnative-pg", "lost-writes", 1000),
    Case("galera-haproxy", "outage"),
    Case("patroni-vip-manager", "lost-writes", 1000),
    Case("innodb-cluster", "lost-writes"),
)


class Cost(NamedTuple):
    """The total cost of several searches, and the number of harmful chains that they found."""

    trials: int
    cpu_s: float
    hits: int

    def __str__(self) -> str:
        hits, bound = max(self.hits, 1), " " if self.hits else ">"
        return f"{bound}{self.trials / hits:6.0f} {self.cpu_s / hits:6.1f} {self.hits:5}"


def run_blind_search(experiment: Experiment, space: FaultSpace) -> Cost:
    """Try random chains until there are enough hits or the budget is spent."""
    random, began_s = Streams(0, 0).stream("blind"), time.process_time()
    trials = hits = 0
    while trials < BLIND_TRIALS and hits < ENOUGH_HITS:
        steps, at_ns = [], BEGINS_NS
        for _ in range(random.choice((1, 2, 3))):
            fault = random.choice(random.choice([*space.candidates.values()]))
            steps.append(
                ChainStep(fault, at_ns, random.between(2, 180) * NS_PER_S * fault.has_duration)
            )
            at_ns += random.between(1, 90) * NS_PER_S
        hits += experiment.causes_harm(Chain(tuple(steps), random.choice(experiment.seeds)))
        trials += 1
    return Cost(trials, time.process_time() - began_s, hits)


def run_guided_search(experiment: Experiment, space: FaultSpace) -> Cost:
    """Search with several seeds, each time until the first chain is found and shrunk."""
    trials, hits, began_s = 0, 0, time.process_time()
    for seed in range(0, GUIDED_SEEDS * WORLDS, WORLDS):
        search = ChainSearch(experiment._replace(seed=seed), space, 3)
        while not search.harmful_runs and (chains := search.next_round(GUIDED_BUDGET)):
            search.evaluate(chains)
        trials += search.searched.total()
        hits += bool(search.harmful_runs)
    return Cost(trials, time.process_time() - began_s, hits)


def main() -> int:
    """Run the benchmark and print the results. Always returns 0."""
    freeze_modules()
    print(f"{'to the first chain':<44}{'blind: trials, CPU s, hits':<28}{'guided':<22}CPU ratio")
    ratios = []
    for name, harm, threshold in CASES:
        design = Design.of(name).spec
        goal = GOALS[harm] if threshold is None else GOALS[harm].with_threshold(threshold)
        problem = Experiment(design, goal), FaultSpace(design, KINDS)
        baseline, result = run_blind_search(*problem), run_guided_search(*problem)
        ratio = baseline.cpu_s / max(baseline.hits, 1) / (result.cpu_s / max(result.hits, 1))
        ratios += [ratio] if baseline.hits or result.hits else []
        label = f"{name.rpartition('/')[2]} {harm} > {goal.limit:g}"
        print(f"{label:<44}{baseline!s:<28}{result!s:<22}{ratio:6.1f}", flush=True)
    print(f"geometric mean of the {len(ratios)} cases with a chain: {geometric_mean(ratios):.1f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
