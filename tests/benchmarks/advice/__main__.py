"""The harm that the advice leaves, relative to the best design known, and its CPU time.

``cases.json`` has each design and profile, with what is known: the advice of 0.14.0 (``previous``),
a design that was improved without sengu (``reference``; model-written), and the ``best`` so far.
All are estimated with the present models, on a seed that no search has used.
"""

from __future__ import annotations

import json
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.fmea.annual_effect import weigh_year
from sengu.experiments.spec.catalogue import read_path
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.changes import merge_settings
from tests.benchmarks.earlier import measure, unpack
from tests.support.paths import ROOT

CASES: Final = Path(__file__).with_name("cases.json")
PREVIOUS: Final = "7369c3ea5"
ESTIMATE_SEED: Final = 1000

Case = dict[str, Any]


class Result(NamedTuple):
    """A design file with overrides, its weighted harm a year, and its purchases."""

    design: str
    settings: list[str]
    harm_s: float
    added_hosts: int
    added_sites: int


def advise(
    case: Case, source: Path, seed: int = 0, base: Sequence[str] = ()
) -> tuple[list[str], float]:
    """Return ``base`` with the overrides that one version advises on top, and its CPU seconds."""
    script = str(Path(__file__).with_name("advise.py"))
    command = [sys.executable, script, case["design"], case["profile"], str(seed), *base]
    usage = measure(command, ROOT, source)
    if usage.code:
        raise SystemExit(f"this command failed: {command}")

    settings = merge_settings(*base, *json.loads(usage.output), identify=read_path)
    return list(settings), usage.cpu_s


def estimate(case: Case, path: str, settings: list[str]) -> Result:
    """Estimate a variant of a case's design."""
    original = Design.of(case["design"]).spec
    design = Design.of(path, settings).spec
    year = estimate_year(design, sengu.profile(case["profile"]).spec, ESTIMATE_SEED)
    return Result(
        design=path,
        settings=settings,
        harm_s=round(weigh_year(year), 1),
        added_hosts=len(list_paid_hosts(design)) - len(list_paid_hosts(original)),
        added_sites=len(design.sites) - len(original.sites),
    )


def run_case(case: Case, previous_source: Path, options: Namespace) -> None:
    """Print a line for each variant of a design, and update what the case knows."""
    runs = {f"seed {seed}": advise(case, ROOT, seed) for seed in range(options.seeds)}
    if options.again:
        first_settings, _ = runs["seed 0"]
        runs["second run"] = advise(case, ROOT, base=first_settings)
    if options.time_previous or "previous" not in case:
        runs["0.14.0"] = advise(case, previous_source)
        case["previous"], _ = runs["0.14.0"]

    variants = {label: (case["design"], settings) for label, (settings, _) in runs.items()}
    variants["0.14.0"] = (case["design"], case["previous"])
    if "reference" in case:
        variants["reference"] = (case["reference"], [])
    if "best" in case:
        variants["recorded"] = (case["best"]["design"], case["best"]["settings"])

    results = {label: estimate(case, *variant) for label, variant in variants.items()}
    best = min(results.values(), key=lambda result: result.harm_s)
    case["best"] = best._asdict()

    for label, result in results.items():
        harm = f"{result.harm_s:8.0f} s {result.harm_s / best.harm_s:6.2f} of the best"
        purchases = f"{result.added_hosts:+} hosts, {result.added_sites:+} sites"
        cpu = f"{runs[label][1]:.0f} CPU s" if label in runs else ""
        print(f"  {label:10} {harm}   {purchases}   {cpu}", flush=True)


def main() -> None:
    """Run the named cases, or all. The current directory must be the checkout."""
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds to search with")
    parser.add_argument("--again", action="store_true", help="search again on the advised design")
    parser.add_argument("--time-previous", action="store_true", help="also time 0.14.0")
    parser.add_argument("--record", action="store_true", help="update cases.json")
    options = parser.parse_args()

    cases: dict[str, Case] = json.loads(CASES.read_text(encoding="utf-8"))
    with TemporaryDirectory() as directory:
        unpack(PREVIOUS, Path(directory))
        for name in options.names or cases:
            print(name, flush=True)
            run_case(cases[name], Path(directory), options)
            if options.record:
                CASES.write_text(json.dumps(cases, indent=2) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
