"""Draw fault schedules for compressed years, and print them as chains for the lab.

A compressed year is a quarter of an hour under a profile with raised rates. Faults overlap, and the
cluster is not reset between them. A seed that yields fewer than 20 faults is skipped.
"""

import argparse
import csv
import itertools
import sys
from collections.abc import Iterator
from typing import Final

from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.faults import FaultOccurrence
from tests.validation.chains.outcomes import Chain

MIN_FAULTS: Final = 20
_FAULTS_S: Final = 780
_RECOVERY_S: Final = 120


def draw_schedule(design: DesignSpec, profile: ProfileSpec, seed: int) -> tuple[str, ...]:
    """Return the faults of a simulated run, in the syntax of ``sengu inject``."""
    kernel = Kernel(seed=seed)
    world = build_world(design, profile, kernel, traced=False)
    starts: dict[FaultOccurrence, int] = {}
    ends: dict[FaultOccurrence, int] = {}

    def record(fault: FaultOccurrence, began: bool) -> None:
        (starts if began else ends)[fault] = kernel.now

    world.board.listen(record)
    kernel.run_until(from_seconds(_FAULTS_S))
    schedule = []
    for fault, start_ns in starts.items():
        text = f"{fault.kind} {fault.target} at {to_seconds(start_ns):.1f}s"
        if length_ns := ends.get(fault, kernel.now) - start_ns:
            word = "after" if fault.kind == "restart" else "for"
            text += f" {word} {max(0.1, to_seconds(length_ns)):.1f}s"
        schedule.append(text)
    return tuple(schedule)


def draw_schedules(design: DesignSpec, profile: ProfileSpec) -> Iterator[tuple[str, ...]]:
    """Yield the schedules of the seeds 0 to 999 that have enough faults."""
    schedules = (draw_schedule(design, profile, seed) for seed in range(1000))
    return (schedule for schedule in schedules if len(schedule) >= MIN_FAULTS)


def main() -> None:
    """Print a CSV file with each schedule once for each design."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profile")
    parser.add_argument("designs", nargs="+", help="designs with the same hosts and programs")
    parser.add_argument("--count", type=int, default=5, help="the number of schedules")
    arguments = parser.parse_args()
    until_s = _FAULTS_S + _RECOVERY_S
    design = Chain(arguments.designs[0], (), until_s).spec
    schedules = draw_schedules(design, load_profile(arguments.profile)[1])
    table = csv.writer(sys.stdout, lineterminator="\n")
    table.writerow(("chain", *Chain._fields))
    for number, faults in enumerate(itertools.islice(schedules, arguments.count), start=1):
        for index, name in enumerate(arguments.designs):
            table.writerow(
                (f"year-{number}{chr(ord('a') + index)}", name, "; ".join(faults), until_s)
            )


if __name__ == "__main__":
    main()
