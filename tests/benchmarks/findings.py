"""The share of each notable annual harm that the findings explain, in the cases of ``advice/``.

The findings are those of ``sengu FILE --all``. A share below `TARGET` is printed with the largest
source that has no finding, and makes the exit code 1.
"""

import json
from argparse import ArgumentParser
from pathlib import Path
from typing import Final

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.findings.harm_coverage import (
    ANNUAL_HARMS,
    HarmCoverage,
    measure_coverage,
)
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.results.metrics import SPLIT_BRAIN

CASES: Final = Path(__file__).with_name("advice") / "cases.json"
TARGET: Final = 0.8


def measure(path: str, profile_name: str, seed: int) -> list[HarmCoverage]:
    """Analyse a design without a search for fixes, and return the coverage of each harm."""
    design = Design.of(path)
    profile = sengu.profile(profile_name).spec
    faults = analyse_design(design, seed=seed, workers=1, profile=profile, no_fixes=True)

    assert faults._year is not None
    metrics = (*ANNUAL_HARMS, SPLIT_BRAIN)
    return measure_coverage(faults._analysis.findings, faults._year, design.spec, profile, metrics)


def describe(coverage: HarmCoverage) -> str:
    """Return the explained share; below the target, also the largest source of the rest."""
    text = f"{coverage.metric.name} {coverage.explained:.0%}"
    gap = coverage.largest_gap
    if gap and coverage.explained < TARGET:
        text += f" (MISSED; {gap.share:.0%} from {gap.cause}: {gap.event})"
    return text


def main() -> int:
    """Run the named cases, or all. The current directory must be the checkout."""
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()

    cases = json.loads(CASES.read_text(encoding="utf-8"))
    shares = []
    for name in options.names or cases:
        coverages = measure(cases[name]["design"], cases[name]["profile"], options.seed)
        shares += [coverage.explained for coverage in coverages]
        print(f"{name:20}", ", ".join(map(describe, coverages)), flush=True)
    return int(any(share < TARGET for share in shares))


if __name__ == "__main__":
    raise SystemExit(main())
