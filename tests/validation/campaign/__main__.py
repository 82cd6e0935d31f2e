"""Check each shortcut of the simulator against its slow path, on generated designs.

Prints each disagreement with its seed and a shrunken design, and then a table. The exit code is 1
if there is any.
"""

import argparse
import json
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import fmean
from time import monotonic

from sengu.experiments.simulation.recording.garbage import collect_after_run, collect_between_runs
from tests.validation.campaign.accuracy import format_errors
from tests.validation.campaign.annual import format_accuracy
from tests.validation.campaign.cases import Case
from tests.validation.campaign.rows import ROWS, Result, describe_failure, run_check
from tests.validation.campaign.seeds import format_coverage


def parse_arguments() -> argparse.Namespace:
    """Read the command line."""
    parser = argparse.ArgumentParser("python -m tests.validation.campaign", description=__doc__)
    add = parser.add_argument
    add("rows", nargs="*", default=[*ROWS], metavar="ROW", help=f"some of {', '.join(ROWS)}")
    add("--first", type=int, default=0, help="the first seed")
    add("--designs", type=int, help="the seeds per row; by default 300, or 40 for the slow rows")
    add("--stores", type=int, help="data stores per design; by default 1, and sometimes 2 or 3")
    add("--thorough", action="store_true", help="all faults and commands, at full precision")
    add("--events", type=int, default=Case.events, help="the most work for each reference")
    add("--references", type=Path, help="cache whole years here; empty it when a model changes")
    add("--out", type=Path, help="append results to this file, and skip the seeds that it has")
    add("--limit-s", type=float, default=float("inf"), help="start no design after this time")
    add("--shrink-s", type=float, default=60.0, help="the CPU time for shrinking each failure")
    options = parser.parse_args()
    if unknown := {*options.rows} - ROWS.keys():
        parser.error(f"unknown row: {', '.join(sorted(unknown))}")
    return options


def read_results(path: Path | None) -> list[Result]:
    """Return the results in a file of JSON lines, if it exists."""
    lines = path.read_text().splitlines() if path and path.exists() else []
    return [Result(**json.loads(line)) for line in lines]


def run_campaign(options: argparse.Namespace, done: Sequence[Result]) -> Iterator[Result]:
    """Check the designs that have no result yet, and print each failure."""
    until_s, skipped = monotonic() + options.limit_s, {result[:2] for result in done}
    for row in options.rows:
        designs = ROWS[row].designs if options.designs is None else options.designs
        for seed in range(options.first, options.first + designs):
            if (row, seed) in skipped or monotonic() > until_s:
                continue
            document = ROWS[row].generate(seed, options.stores)
            case = Case(seed, document, options.thorough, options.events, options.references)
            yield (result := run_check(row, case))
            if result.problem:
                print(describe_failure(result, case, options.shrink_s), flush=True)
            collect_after_run()


def format_table(results: Sequence[Result]) -> Iterator[str]:
    """Yield a Markdown table with a line for each row."""
    yield "| row | designs | disagreements | CPU s per design | kinds |"
    yield "| --- " * 5 + "|"
    for row in ROWS:
        if own := [result for result in results if result.row == row]:
            problems = Counter(result.problem for result in own if result.problem)
            kinds = "; ".join(f"{problem} ({count})" for problem, count in problems.most_common())
            cpu_s = fmean(result.cpu_s for result in own)
            yield f"| {row} | {len(own)} | {problems.total()} | {cpu_s:.1f} | {kinds} |"


def main() -> int:
    """Run the campaign, and return the exit code."""
    options = parse_arguments()
    collect_between_runs()
    results = read_results(options.out)
    for result in run_campaign(options, results):
        results.append(result)
        if options.out:
            with options.out.open("a") as file:
                print(json.dumps(result._asdict()), file=file)
    print(*format_table(results), sep="\n")
    if annual := [result.figures for result in results if result.row == "annual"]:
        print("", *format_accuracy(annual), sep="\n")
    if accuracy := [result.figures for result in results if result.row == "accuracy"]:
        print("", *format_errors(accuracy), sep="\n")
    if seeds := [result.figures for result in results if result.row == "seeds"]:
        print("", *format_coverage(seeds), sep="\n")
    return int(any(result.problem for result in results))


if __name__ == "__main__":
    sys.exit(main())
