"""``make bench``: engine speed on this machine, as ratios measured in one run.

Absolute times vary with the machine and its load; ratios of CPU times taken alternately in one
process hardly do. Results are medians over the rounds. A year under the naive engine would take
hours, so a few minutes are timed and extrapolated. That is valid because the naive engine simulates
every tick, so its cost does not depend on faults.
"""

import argparse
import json
import resource
import sys
import time
from dataclasses import dataclass, replace
from itertools import chain
from statistics import median
from typing import Final, NamedTuple

import simpy
from rich.console import Console
from rich.table import Table

from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.garbage import (
    collect_after_run,
    collect_between_runs,
    freeze_modules,
)
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.study.chunk_files import pack_tables
from sengu.experiments.study.chunk_work import chunk_tables
from sengu.sim.clock import YEAR_NS, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, source_path
from sengu.sim.faults import Effect, FaultBoard
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace
from tests.support.shipped_specs import design_of, profile_of

DESIGN: Final = "deck-redis"
PROFILE: Final = "cloud-2015"
NAIVE_S: Final = 200.0
TIMEOUTS: Final = 100_000
ROUNDS: Final = 5
WARM_UP_RUNS: Final = 10
MEMORY_RUNS: Final = 100
MEMORY_CPU_S: Final = 30.0
"""The CPU budget of the memory benchmark."""


@dataclass(frozen=True)
class Figure:
    """A measured ratio, its goal (empty if none), and whether the goal is met."""

    name: str
    ratio: float
    goal: str = ""
    met: bool | None = None


class Variant(NamedTuple):
    """A design to compare with the Redis design, and its goals.

    Attributes:
        design: its name.
        max_cost: the allowed CPU time per fault, relative to the Redis design.
        min_speed_up: the required speed-up over the naive engine; None for no goal.
    """

    design: str
    max_cost: float
    min_speed_up: float | None = None


VARIANTS: Final = (Variant("deck-full", 3, min_speed_up=100_000), Variant("patroni-3-hosts", 2))


def main(arguments: list[str] | None = None) -> int:
    """Run the benchmark and print the results. Always returns 0."""
    parser = argparse.ArgumentParser(prog="bench", description="Ratios measured in one run.")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    parser.add_argument("--memory-runs", type=int, default=MEMORY_RUNS)
    options = parser.parse_args(arguments)
    # Use the garbage collection settings of a study's workers.
    freeze_modules()
    collect_between_runs()
    figures = measure_speed(options.rounds) + measure_memory(options.memory_runs)
    for variant in VARIANTS:
        figures += measure_variant(variant, options.rounds)
    if options.json:
        print(json.dumps({figure.name: figure.ratio for figure in figures}, indent=2))
    else:
        Console().print(_make_table(figures))
    return 0


def _make_table(figures: list[Figure]) -> Table:
    table = Table(title=f"{DESIGN} under {PROFILE}, CPU time", box=None, title_justify="left")
    table.add_column("")
    for name in ("measured", "goal", ""):
        table.add_column(name, justify="right")
    for figure in figures:
        verdict = "" if figure.met is None else "met" if figure.met else "missed"
        table.add_row(figure.name, f"{figure.ratio:,.4g}", figure.goal, verdict)
    return table


# ------------------------------------------------------------------ speed


@dataclass(frozen=True)
class Round:
    """The CPU times of one round, and the faults and events in its simulated year."""

    timeout_s: float
    naive_year_s: float
    fast_year_s: float
    drawing_s: float
    faults: int
    drawn: int
    events: int


def measure_speed(rounds: int) -> list[Figure]:
    """Return the speed ratios, as medians over the rounds."""
    measured = [_time_round(_make_order(number)) for number in range(rounds)]
    speed_up = median(timing.naive_year_s / timing.fast_year_s for timing in measured)
    events = median(timing.events / timing.faults for timing in measured)
    cost = median(timing.fast_year_s / timing.faults / timing.timeout_s for timing in measured)
    drawing = median(timing.drawing_s / timing.drawn / timing.timeout_s for timing in measured)
    return [
        Figure("fast / naive (naive extrapolated)", speed_up, ">= 100,000", speed_up >= 100_000),
        Figure("kernel events per fault", events),
        Figure("cost of a fault, in bare SimPy timeouts", cost, "<= 500", cost <= 500),
        Figure("of which drawing the fault", drawing),
        Figure("bare SimPy timeout, us", 1e6 * median(timing.timeout_s for timing in measured)),
        Figure("CPU s per year", median(timing.fast_year_s for timing in measured)),
        Figure("CPU s of the slowest year", max(timing.fast_year_s for timing in measured)),
        Figure("faults per year", median(timing.faults for timing in measured)),
    ]


def measure_variant(variant: Variant, rounds: int) -> list[Figure]:
    """Return the ratios of another design; each round also times a year of the Redis design."""
    design, max_cost, min_speed_up = variant
    measured = [
        (_time_round(_make_order(n, design)), _time_round(_make_order(n))) for n in range(rounds)
    ]
    speed_up = median(timing.naive_year_s / timing.fast_year_s for timing, _ in measured)
    events = median(timing.events / timing.faults for timing, _ in measured)
    relative_cost = median(
        (timing.fast_year_s / timing.faults) / (redis.fast_year_s / redis.faults)
        for timing, redis in measured
    )
    goal = (f">= {min_speed_up:,.0f}", speed_up >= min_speed_up) if min_speed_up else ()
    return [
        Figure(f"{design}: fast / naive (extrapolated)", speed_up, *goal),
        Figure(f"{design}: kernel events per fault", events),
        Figure(
            f"{design}: cost of a fault / {DESIGN}'s",
            relative_cost,
            f"<= {max_cost}",
            relative_cost <= max_cost,
        ),
        Figure(f"{design}: CPU s per year", median(timing.fast_year_s for timing, _ in measured)),
    ]


def _make_order(replication: int, design: str = DESIGN) -> RunConfig:
    spec, profile = design_of(design), profile_of(PROFILE)
    return RunConfig(design, spec, PROFILE, profile, replication=replication)


def _time_round(order: RunConfig) -> Round:
    timeout_s = time_timeouts()
    naive = replace(order, engine="naive", horizon_ns=from_seconds(NAIVE_S))
    naive_s, _, _ = time_run(naive)
    # Collect the naive run's garbage now, so that it is not charged to the fast run.
    time_collecting()
    fast_s, faults, events = time_run(order)
    fast_s += time_collecting()
    drawing_s, drawn = time_drawing(order)
    extrapolated_s = naive_s * YEAR_NS / naive.horizon_ns
    return Round(timeout_s, extrapolated_s, fast_s, drawing_s, faults, drawn, events)


def time_timeouts() -> float:
    """Return the CPU seconds of one timeout in an otherwise empty SimPy process."""
    environment = simpy.Environment()

    def loop() -> simpy.events.ProcessGenerator:
        for _ in range(TIMEOUTS):
            yield environment.timeout(1)

    environment.process(loop())
    started_s = time.process_time()
    environment.run()
    return (time.process_time() - started_s) / TIMEOUTS


def time_run(order: RunConfig) -> tuple[float, int, int]:
    """Return a run's CPU seconds (without building), its faults, and its kernel events."""
    kernel = Kernel(engine=order.engine, seed=order.seed, replication=order.replication)
    world = build_world(order.design, order.profile, kernel, traced=False)
    Recorder(world)
    started_s = time.process_time()
    kernel.run_until(order.horizon_ns)
    return time.process_time() - started_s, world.board.numbered, kernel.events


def time_collecting() -> float:
    """Return the CPU seconds of the garbage collection that follows each run."""
    started_s = time.process_time()
    collect_after_run()
    return time.process_time() - started_s


def time_drawing(order: RunConfig) -> tuple[float, int]:
    """Return the CPU seconds and the fault count of a year whose faults have no effect."""
    kernel = Kernel(seed=order.seed, replication=order.replication)
    trace = Trace(enabled=False)
    board, people = FaultBoard(kernel, trace), order.profile.people
    crew = None
    if people is not None:
        crew = Crew(kernel, "crew", people.crew, people.acknowledge, people.fix, trace)
    for cause, spec in order.profile.faults.items():
        for target in resolve_targets(spec, order.design):
            effects = [(target, Effect(lambda: None, lambda: None))]
            path, repairer = source_path(cause, target), crew if spec.repaired_by else None
            if spec.every is None:
                continue
            FaultSource(
                kernel, board, path, cause, spec.fault, effects, spec.every, spec.lasts, repairer
            )
    started_s = time.process_time()
    kernel.run_until(order.horizon_ns)
    return time.process_time() - started_s, board.numbered


# ------------------------------------------------------------------ memory


def measure_memory(runs: int) -> list[Figure]:
    """Return the growth of a worker's peak memory over at most ``runs`` years.

    Each chunk is retained as in a study. The figure for 10,000 years is extrapolated.
    """
    chunks: list[list[bytes]] = []
    rows = 0
    for number in range(WARM_UP_RUNS):
        _run_and_retain(number, chunks)
    before_mb = _read_peak_mb()
    end_s = time.process_time() + MEMORY_CPU_S
    years = 0
    while years < runs and time.process_time() < end_s:
        rows += _run_and_retain(WARM_UP_RUNS + years, chunks)
        years += 1
    retained_mb_per_year = sum(map(len, chain(*chunks))) / len(chunks) / 1e6
    per_1000_years_mb = (_read_peak_mb() - before_mb) / years * 1000
    return [
        Figure("rows stored per year", rows / years),
        Figure("of which memory, MB per 1,000 years", 1000 * retained_mb_per_year),
        Figure(f"growth of the peak, MB per 1,000 years (from {years})", per_1000_years_mb),
        Figure("10,000 years, MB (extrapolated)", before_mb + 10 * per_1000_years_mb),
    ]


def _run_and_retain(replication: int, chunks: list[list[bytes]]) -> int:
    """Simulate a year, retain its tables as a study does, and return the number of rows."""
    tables = chunk_tables([simulate(_make_order(replication))])
    chunks.append([*pack_tables(tables).values()])
    return sum(map(len, tables))


def _read_peak_mb() -> float:
    # Linux counts in kB, macOS in bytes.
    unit = 1 if sys.platform == "darwin" else 1024
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit / 1e6


if __name__ == "__main__":
    sys.exit(main())
