"""Measure the wall time of `sengu FILE` and `review` with one worker and with two.

Run with ``python -m tests.benchmarks.parallel [NAME ...]``. Two independent one-worker runs show
the speed-up that the machine can give at best. The time for eight workers is a projection: the
items of each map are timed in one process, and scheduled greedily. It leaves out the start of the
processes, and the worlds that several of them build. Each figure is the median of three rounds.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from heapq import heapreplace
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final
from unittest.mock import patch

from tests.benchmarks.earlier import Usage, measure

_ROOT: Final = Path(__file__).parents[2]
_INPUTS: Final = Path(__file__).with_name("inputs")
_README: Final = (str(_INPUTS / "readme.yaml"), "--profile", "two-regions")
_TICKETS: Final = (str(_INPUTS / "tickets.yaml"), "--profile", str(_INPUTS / "ours.yaml"))

COMMANDS: Final = {"screen": _README, "review": ("review", *_README)}
ON_REQUEST: Final = {"large-screen": _TICKETS, "large-review": ("review", *_TICKETS)}
"""Seven hosts with Redis, MySQL and Consul; allow an hour for each."""

MANY: Final = 8
ROUNDS: Final = 3

_ONE: Final = "one worker"
_INDEPENDENT: Final = "two independent runs"

_SENGU: Final = ("-m", "sengu")
_PROJECTION: Final = ("-c", "from tests.benchmarks.parallel import project; project()")


def run(arguments: Sequence[str], workers: int, program: Sequence[str] = _SENGU) -> Usage:
    """Run a command in an empty directory."""
    command = [sys.executable, *program, *arguments, "--workers", str(workers)]
    with TemporaryDirectory() as directory:
        usage = measure(command, Path(directory), _ROOT)
    if usage.code:
        raise RuntimeError(f"{command} has failed")
    return usage


def project() -> None:
    """Run this process's command line, and print the seconds that `MANY` workers would save."""
    from sengu.experiments import cli

    savings_s = []

    def time_items(
        _: object, work: Callable[[object], object], items: Iterable[object]
    ) -> Iterator[object]:
        loads_s = [0.0] * MANY
        results = []
        for item in items:
            began_s = time.monotonic()
            results.append(work(item))
            heapreplace(loads_s, loads_s[0] + time.monotonic() - began_s)
        savings_s.append(sum(loads_s) - max(loads_s))
        return iter(results)

    with patch("sengu.experiments.study.process_map.ProcessMap.__call__", time_items):
        code = cli.main()
    print(sum(savings_s))
    sys.exit(code)


def time_round(arguments: Sequence[str]) -> dict[str, float]:
    """Return the wall time of a command in each way of running it."""
    one = run(arguments, 1)
    two = run(arguments, 2)
    if two.output != one.output:
        raise RuntimeError("the answer depends on the number of workers")
    with ThreadPoolExecutor(2) as threads:
        independent = list(threads.map(run, [arguments, arguments], [1, 1]))
    timed = run(arguments, MANY, _PROJECTION)
    return {
        _ONE: one.wall_s,
        "two workers": two.wall_s,
        _INDEPENDENT: max(usage.wall_s for usage in independent),
        f"{MANY} workers, projected": timed.wall_s - float(timed.output.split()[-1]),
    }


def compare(name: str, arguments: Sequence[str]) -> None:
    """Print the median times and speed-ups of one command."""
    rounds = [time_round(arguments) for _ in range(ROUNDS)]
    for label in rounds[0]:
        runs = 2 if label == _INDEPENDENT else 1
        wall_s = median(times_s[label] for times_s in rounds)
        speed_up = median(runs * times_s[_ONE] / times_s[label] for times_s in rounds)
        print(f"{name:<14}{label:<24}{wall_s:6.1f} s  speed-up {speed_up:.2f}", flush=True)


def main() -> None:
    """Run the benchmark and print the results."""
    commands = COMMANDS | ON_REQUEST
    parser = argparse.ArgumentParser(prog="parallel", description=__doc__)
    parser.add_argument("names", nargs="*", default=[*COMMANDS], help=", ".join(commands))
    for name in parser.parse_args().names:
        compare(name, commands[name])


if __name__ == "__main__":
    main()
