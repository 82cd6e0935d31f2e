"""The harm that the advice leaves, relative to the best design known, and its CPU time.

``cases.json`` has each design and profile, with what is known: the advice of 0.15.0 (``previous``),
a design that was improved without sengu (``reference``; model-written), and the ``best`` so far.
All are estimated with the present models, on a seed that no search has used.
Each timed search starts with an empty cache.
"""

import json
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Sequence
from functools import cache
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.advice.search.disarmed_failovers import list_disarming_chains
from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.weaknesses import MAX_PLACEMENTS
from sengu.experiments.assessment.verdict.survival import judge_losses
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.outcomes.placements import INITIAL, reached_placements
from sengu.experiments.spec.catalogue import read_path
from sengu.models.base.changes import merge_settings
from tests.benchmarks.earlier import measure, unpack
from tests.support.paths import ROOT

CASES: Final = Path(__file__).with_name("cases.json")
PREVIOUS: Final = "2fc9babfb"
ESTIMATE_SEED: Final = 1000
LOSS_SEEDS: Final = range(ESTIMATE_SEED, ESTIMATE_SEED + 4)
NO_PURCHASES: Final = ("constraints.new-hosts=0", "constraints.new-sites=0")

Case = dict[str, Any]


class Result(NamedTuple):
    """A design file with overrides: its weighted harm a year, purchases and fatal losses."""

    design: str
    settings: tuple[str, ...]
    harm_s: float
    added_hosts: int
    added_sites: int
    fatal_losses: list[str]


class Search(NamedTuple):
    """The overrides of one search's steps and of its plan without purchases, and its CPU time."""

    settings: list[str]
    free: list[str]
    cpu_s: float


def advise(
    case: Case, source: Path, cache_directory: Path, seed: int = 0, base: Sequence[str] = ()
) -> Search:
    """Return ``base`` with the overrides that one version advises on top."""
    script = str(Path(__file__).with_name("advise.py"))
    command = [sys.executable, script, case["design"], case["profile"], str(seed), *base]
    usage = measure(command, ROOT, source, cache_directory)
    if usage.code:
        raise SystemExit(f"this command failed: {command}")

    plans = json.loads(usage.output)
    settings = merge_settings(*base, *plans["steps"], identify=read_path)
    return Search(list(settings), plans.get("free", []), usage.cpu_s)


def list_fatal_losses(design: Design) -> list[str]:
    """Return the hosts and sites whose loss is fatal, wherever failovers leave the masters."""
    evaluator = FixEvaluator(design, map)
    tables = {}

    placements = [INITIAL]
    for placement in islice(placements, 1 + MAX_PLACEMENTS):
        scenario = Scenario((), placement)
        losses = [
            mode for fault, mode in evaluator.variants.faults(scenario).items() if fault.is_loss
        ]
        outcomes = list(evaluator.trials.replay(scenario, losses, LOSS_SEEDS).values())
        tables[placement] = outcomes
        placements += [new for new in reached_placements(outcomes) if new not in placements]

    return [loss.fault.target for loss in judge_losses(design.spec, tables).losses]


@cache
def estimate(original_path: str, profile: str, path: str, settings: tuple[str, ...]) -> Result:
    """Estimate a variant of a design."""
    original = Design.of(original_path).spec
    design = Design.of(path, settings)
    year = estimate_year(design.spec, sengu.profile(profile).spec, ESTIMATE_SEED)
    return Result(
        design=path,
        settings=settings,
        harm_s=round(NO_PRIORITIES.weigh_year(year), 1),
        added_hosts=len(list_paid_hosts(design.spec)) - len(list_paid_hosts(original)),
        added_sites=len(design.spec.sites) - len(original.sites),
        fatal_losses=list_fatal_losses(design),
    )


def count_purchases(path: str, settings: Sequence[str]) -> int:
    """Count the hosts and sites that some overrides add to a design."""
    before, after = Design.of(path).spec, Design.of(path, settings).spec
    return len({*after.hosts, *after.sites} - {*before.hosts, *before.sites})


def list_disarmed(path: str, settings: Sequence[str]) -> list[str]:
    """Return the restarts of a failover manager after which the master's death is fatal."""
    chains = list_disarming_chains(
        FixEvaluator(Design.of(path, settings), map, seed=ESTIMATE_SEED), ()
    )
    return list(dict.fromkeys(chain.restart.name for chain in chains))


def run_searches(case: Case, previous_source: Path, options: Namespace) -> dict[str, Search]:
    """Return each search that the options ask for."""
    with TemporaryDirectory() as directory:
        caches = Path(directory)
        runs = {}
        for seed in range(options.seeds):
            runs[f"seed {seed}"] = advise(case, ROOT, caches / str(seed), seed)

        first = runs["seed 0"]
        if options.again:
            runs["second run"] = advise(case, ROOT, caches / "0", base=first.settings)
        if options.free and count_purchases(case["design"], first.settings):
            search = advise(case, ROOT, caches / "0", base=NO_PURCHASES)
            steps = [setting for setting in search.settings if setting not in NO_PURCHASES]
            runs["no budget"] = search._replace(settings=steps)
        if options.time_previous or "previous" not in case:
            runs["0.15.0"] = advise(case, previous_source, caches / "previous")
    return runs


def run_case(case: Case, previous_source: Path, options: Namespace) -> None:
    """Print a line for each variant of a design, and update what the case knows."""
    runs = run_searches(case, previous_source, options)
    if "0.15.0" in runs:
        case["previous"] = runs["0.15.0"].settings

    variants = {label: (case["design"], run.settings) for label, run in runs.items()}
    if "no budget" in runs:
        variants["free plan"] = (case["design"], runs["seed 0"].free)
    variants["0.15.0"] = (case["design"], case["previous"])
    if "reference" in case:
        variants["reference"] = (case["reference"], [])
    if "best" in case:
        variants["recorded"] = (case["best"]["design"], case["best"]["settings"])

    results = {
        label: estimate(case["design"], case["profile"], path, tuple(settings))
        for label, (path, settings) in variants.items()
    }
    best = min(results.values(), key=lambda result: result.harm_s)
    case["best"] = best._asdict()

    for label, result in results.items():
        ratio = result.harm_s / best.harm_s if best.harm_s else 1.0
        harm = f"{result.harm_s:8.0f} s {ratio:6.2f} of the best"
        purchases = f"{result.added_hosts:+} hosts, {result.added_sites:+} sites"
        cpu = f"{runs[label].cpu_s:4.0f} CPU s" if label in runs else ""
        fatal = ", ".join(result.fatal_losses) or "none"
        print(f"  {label:10} {harm}   {purchases}   {cpu:10}   fatal: {fatal}", flush=True)
        if label in runs and (disarmed := list_disarmed(result.design, result.settings)):
            print(f"{'':15}no failover after: {', '.join(disarmed)}", flush=True)
        if options.settings:
            print("".join(f"{'':15}{setting}\n" for setting in result.settings), end="")


def main() -> None:
    """Run the named cases, or all. The current directory must be the checkout."""
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds to search with")
    parser.add_argument("--again", action="store_true", help="search again on the advised design")
    parser.add_argument("--free", action="store_true", help="also search with nothing to buy")
    parser.add_argument("--time-previous", action="store_true", help="also time 0.15.0")
    parser.add_argument("--settings", action="store_true", help="print each variant's overrides")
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
