"""``make validate``: run every validation and print its report.

Exits with 1 if a simulated milestone deviates by more than the sampling error of the measurements.
"""

from __future__ import annotations

import os
import sys

from rich.console import Console

from tests.validation.real_programs.redis_measurements import MeasurementsMissing
from tests.validation.registry import VALIDATIONS
from tests.validation.report import WIDTH, print_reports


def main() -> int:
    """Run all validations and return the exit code."""
    console = Console()
    if not console.is_terminal:
        console = Console(width=WIDTH)
    missed = False
    for name, validation in VALIDATIONS.items():
        console.rule(f"{name}: {validation.title}")
        try:
            reports = validation.run(os.cpu_count() or 1)
        except MeasurementsMissing as error:
            print(f"sengu: {error}", file=sys.stderr)
            return 2
        print_reports(reports, console)
        missed = missed or any(report.missed for report in reports)
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
