"""``python -m tests.validation [NAME ...]``: run validations, by default all, and print reports.

Exits with 1 if a simulated milestone deviates by more than the sampling error of the measurements.
"""

import argparse
import os
import sys
from collections.abc import Sequence
from pathlib import Path

from rich.console import Console

from tests.validation.real_programs.redis_measurements import MeasurementsMissing
from tests.validation.registry import VALIDATIONS, Settings
from tests.validation.report import WIDTH, print_reports


def parse_arguments(arguments: Sequence[str] | None) -> tuple[list[str], Settings]:
    """Return the names of the validations to run, and their settings; exit if they are invalid."""
    parser = argparse.ArgumentParser(prog="python -m tests.validation")
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(VALIDATIONS))
    parser.add_argument("--trials", type=int, help="trials of each configuration")
    parser.add_argument("--seed", type=int, help="the same seed gives the same numbers")
    parser.add_argument("--data", type=Path, help="other measurements of redis-sentinel")
    parser.add_argument("--workers", type=int, default=os.cpu_count() or 1)
    options = parser.parse_args(arguments)

    settings = Settings(
        workers=options.workers, trials=options.trials, seed=options.seed, data=options.data
    )
    names = options.names or list(VALIDATIONS)
    for name in names:
        if name not in VALIDATIONS:
            parser.error(f"unknown validation '{name}'; choose from {', '.join(VALIDATIONS)}")
        for setting in VALIDATIONS[name].ignored_settings(settings):
            parser.error(f"{name}: --{setting} has no effect; leave it out")
    return names, settings


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the validations and return the exit code."""
    names, settings = parse_arguments(arguments)
    console = Console()
    if not console.is_terminal:
        console = Console(width=WIDTH)

    missed = False
    for name in names:
        validation = VALIDATIONS[name]
        console.rule(f"{name}: {validation.title}")
        try:
            reports = validation.execute(settings)
        except MeasurementsMissing as error:
            print(f"sengu: {error}", file=sys.stderr)
            return 2
        print_reports(reports, console)
        missed = missed or any(report.missed for report in reports)
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
