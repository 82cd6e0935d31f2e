"""Compare the CPU time of common commands with that at an earlier commit.

Run with ``python -m tests.benchmarks.answers``. Each command runs in one process, start-up
included. The versions alternate; the fastest run counts.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmarks.earlier import measure_cpu, unpack

BASELINE_COMMIT: Final = "61e18e16"
ROUNDS: Final = 2

DRAFT: Final = "draft.yaml"
_ONE_WORKER: Final = ("--workers", "1")
_CRASH: Final = ("--fault", "down a at 60s", "--repeat", "100")
_YEARS: Final = ("--profile", "cloud-2026", "--years", "100", *_ONE_WORKER)

COMMANDS: Final = {
    "a first look at deck-redis": ("deck-redis", *_ONE_WORKER),
    "what to change in deck-redis": ("improve", "deck-redis", *_ONE_WORKER),
    "all faults of deck-full": ("faults", "deck-full", *_ONE_WORKER),
    "all faults of patroni-haproxy": ("faults", "patroni-haproxy", *_ONE_WORKER),
    "all faults of a drafted Patroni": ("faults", DRAFT, *_ONE_WORKER),
    "a crash in patroni-haproxy, 100 times": ("inject", "patroni-haproxy", *_CRASH),
    "100 years of deck-redis": ("run", "deck-redis", *_YEARS),
    "100 years of patroni-haproxy": ("run", "patroni-haproxy", *_YEARS),
}


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Always returns 0."""
    parser = argparse.ArgumentParser(prog="answers", description="CPU time of common commands.")
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    rounds = parser.parse_args(arguments).rounds
    program = [sys.executable, "-m", "sengu"]
    with TemporaryDirectory(prefix="sengu-earlier-") as directory:
        earlier, current = Path(directory), Path()
        unpack(BASELINE_COMMIT, earlier)
        _, draft = measure_cpu([*program, "design", "--template", "patroni"], earlier)
        (earlier / DRAFT).write_bytes(draft)
        print(f"{'CPU s':<40}{BASELINE_COMMIT:>9}{'now':>7}{'ratio':>7}")
        for label, template in COMMANDS.items():
            command_line = [str(earlier / word) if word == DRAFT else word for word in template]
            pairs = [
                [
                    measure_cpu([*program, *command_line], version)[0]
                    for version in (earlier, current)
                ]
                for _ in range(rounds)
            ]
            before_s, now_s = map(min, zip(*pairs, strict=True))
            print(f"{label:<40}{before_s:>9.1f}{now_s:>7.1f}{before_s / now_s:>7.1f}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
