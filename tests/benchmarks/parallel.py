"""Measure the main commands with one worker, two real ones, and more on a virtual clock.

Run with ``python -m tests.benchmarks.parallel [NAME ...]``. The real times are medians, without a
cache; two independent one-worker runs show the speed-up that the machine can give at best. Each
virtual time is one run of ``virtual_clock.py`` with an empty cache, and needs only one core.
"""

import argparse
import json
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmarks.earlier import Usage, measure
from tests.benchmarks.virtual_clock import VirtualUsage

_ROOT: Final = Path(__file__).parents[2]
_INPUTS: Final = Path(__file__).with_name("inputs")
_README: Final = (str(_INPUTS / "readme.yaml"), "--profile", "two-regions")
_BASELINE: Final = (str(_ROOT / "notebooks" / "baseline.yaml"), "--profile", "two-regions")
_TICKETS: Final = (str(_INPUTS / "tickets.yaml"), "--profile", str(_INPUTS / "ours.yaml"))

COMMANDS: Final = {"screen": _README, "review": ("review", *_README), "run": ("run", *_README)}
ON_REQUEST: Final = {
    "sweep": ("sweep", *_README, "--vary", "sentinel.shop.quorum=1,2,3"),
    "baseline": _BASELINE,
    "baseline-answer": (*_BASELINE, "--no-fixes"),
    "large-screen": _TICKETS,
    "large-review": ("review", *_TICKETS),
}
"""The large design has seven hosts with Redis, MySQL and Consul; allow an hour for each command."""

_ONE: Final = "one worker"
_INDEPENDENT: Final = "two independent runs"

_SENGU: Final = ("-m", "sengu")
_VIRTUAL_CLOCK: Final = ("-P", str(Path(__file__).with_name("virtual_clock.py")))


def run(arguments: Sequence[str], workers: int, source: Path) -> Usage:
    """Run a command in an empty directory."""
    command = [sys.executable, *_SENGU, *arguments, "--workers", str(workers)]
    with TemporaryDirectory() as directory:
        usage = measure(command, Path(directory), source)
    if usage.code:
        raise RuntimeError(f"{command} has failed")
    return usage


def run_virtually(
    arguments: Sequence[str], workers: int, source: Path = _ROOT
) -> tuple[VirtualUsage, bytes]:
    """Run a command on the virtual clock, and return its cost and its output."""
    command = [sys.executable, *_VIRTUAL_CLOCK, "usage.json", *arguments, "--workers", str(workers)]
    with TemporaryDirectory() as name:
        directory = Path(name)
        usage = measure(command, directory, source, cache=directory / "cache")
        if usage.code:
            raise RuntimeError(f"{command} has failed")
        report = json.loads((directory / "usage.json").read_text())
    return VirtualUsage(**report), usage.output


def time_round(arguments: Sequence[str], source: Path) -> dict[str, float]:
    """Return the wall time of a command in each way of running it."""
    one = run(arguments, 1, source)
    two = run(arguments, 2, source)
    if two.output != one.output:
        raise RuntimeError("the answer depends on the number of workers")

    with ThreadPoolExecutor(2) as threads:
        independent = list(threads.map(lambda _: run(arguments, 1, source), range(2)))
    return {
        _ONE: one.wall_s,
        "two workers": two.wall_s,
        _INDEPENDENT: max(usage.wall_s for usage in independent),
    }


def print_real(name: str, arguments: Sequence[str], source: Path, count: int) -> None:
    """Print the median times and speed-ups of one command."""
    rounds = [time_round(arguments, source) for _ in range(count)]
    for label in rounds[0]:
        runs = 2 if label == _INDEPENDENT else 1
        wall_s = median(times_s[label] for times_s in rounds)
        speed_up = median(runs * times_s[_ONE] / times_s[label] for times_s in rounds)
        print(f"{name:<17}{label:<22}{wall_s:6.1f} s  speed-up {speed_up:.2f}", flush=True)


def print_virtual(name: str, arguments: Sequence[str], source: Path, counts: Sequence[int]) -> None:
    """Print the cost of one command with each number of virtual workers."""
    outputs = set()
    for workers in counts:
        usage, output = run_virtually(arguments, workers, source)
        outputs.add(output)

        label = f"{workers} on a virtual clock"
        cpu = f"CPU {usage.cpu_s:.1f} s, of which {usage.parent_s:.1f} s in the parent"
        memory = f"{usage.memory_bytes / 1e6:.0f} MB"
        print(f"{name:<17}{label:<22}{usage.wall_s:6.1f} s  {cpu}; {memory}", flush=True)

    if len(outputs) > 1:
        raise RuntimeError("the answer depends on the number of workers")


def main() -> None:
    """Run the benchmark and print the results."""
    commands = COMMANDS | ON_REQUEST
    parser = argparse.ArgumentParser(prog="parallel", description=__doc__)
    parser.add_argument("names", nargs="*", default=[*COMMANDS], help=", ".join(commands))
    parser.add_argument("--source", type=Path, default=_ROOT, help="the checkout to measure")
    parser.add_argument("--rounds", type=int, default=3, help="of real times; 0 skips them")
    parser.add_argument("--virtual", type=int, nargs="*", default=[1, 8], metavar="WORKERS")
    options = parser.parse_args()

    for name in options.names:
        if options.rounds:
            print_real(name, commands[name], options.source, options.rounds)
        print_virtual(name, commands[name], options.source, options.virtual)


if __name__ == "__main__":
    main()
