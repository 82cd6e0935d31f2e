"""Measure the time and memory of every main command: first, repeated, and in the previous release.

Run with ``python -m tests.benchmarks.answers [NAME ...] [--runs RUN ...]``. Each command runs in a
process of its own, start-up included, with one worker unless it says otherwise. Each ratio is to
the line above it. The annual downtime is printed too, since a wider interval is no speed-up.
"""

import argparse
import json
import shlex
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmarks.earlier import Usage, measure, unpack
from tests.benchmarks.stores import build_service

RELEASE: Final = "9c64f4166"
"""The commit of the previous release, 0.17.0."""

_ROOT: Final = Path(__file__).parents[2]

RUNS: Final = ("release", "no-cache", "first", "repeated")
"""The previous release and this checkout without a cache, then with an empty one, and once more."""

COMMANDS: Final = {
    "readme": "readme.yaml --profile two-regions",
    "readme-run": "run readme.yaml --profile two-regions",
    "baseline": "baseline.yaml --profile two-regions",
    "baseline-sweep": "sweep baseline.yaml --profile two-regions "
    "--vary sentinel.cache.quorum=1,2,3",
    "shop-run": "run shop.yaml --profile evidence-2026",
    "1-store": "run 1-store.yaml --profile evidence-2026",
    "10-stores": "run 10-stores.yaml --profile evidence-2026",
    "100-hosts": "run 100-hosts.yaml --profile evidence-2026",
    "review": "review mysql.yaml --out review.html",
    "compare": "compare readme.yaml sentinel-3-hosts --profile two-regions",
    "sweep": "sweep readme.yaml --profile two-regions --vary sentinel.shop.quorum=1,2,3",
    "faults": "faults mysql.yaml",
    "faults-talk": "faults deck-full",
    "tune": "tune patroni.yml haproxy.cfg",
    "inject": "inject patroni-haproxy --fault 'down a at 60s' --repeat 100",
    "years": "run patroni-haproxy --profile cloud-2026 --years 100",
}

CURRENT_ONLY: Final = {
    "6-webs": "run 6-webs.yaml --profile evidence-2026",
    "60-webs": "run 60-webs.yaml --profile evidence-2026",
    "shop": "shop.yaml --profile evidence-2026",
    "fleet": "100-hosts.yaml --profile evidence-2026",
    "2-workers": f"{COMMANDS['shop-run']} --workers 2",
    "dask": f"{COMMANDS['shop-run']} --workers 2 --dask local",
}
"""The release takes too long for these, or they are compared with each other."""

SIZES: Final = {
    "1-store": (1, 0),
    "10-stores": (10, 0),
    "6-webs": (3, 12),
    "60-webs": (3, 66),
    "100-hosts": (10, 100),
}
"""The data stores and the hosts of each generated design."""


def write_inputs(directory: Path) -> None:
    """Put the files that the commands name into a directory."""
    shutil.copytree(Path(__file__).parent / "inputs", directory)
    shutil.copy(_ROOT / "notebooks/baseline.yaml", directory)
    for name, size in SIZES.items():
        (directory / f"{name}.yaml").write_text(json.dumps(build_service(*size)))


def describe(usage: Usage) -> str:
    """Format the cost of a command, and the annual downtime that it printed."""
    lines = (" ".join(line.split()) for line in usage.output.decode().splitlines())
    downtime = next((line for line in lines if line.startswith("downtime ")), "")
    return (
        f"{usage.cpu_s:6.1f} CPU s {usage.wall_s:6.1f} s {usage.peak_bytes / 1e6:5.0f} MB "
        f"exit {usage.code}  {downtime[:64]}"
    )


def measure_runs(name: str, runs: Sequence[str], root: Path) -> dict[str, Usage]:
    """Run a command in several ways, each in a new directory, and print a line for each."""
    words = [sys.executable, "-m", "sengu", *shlex.split((COMMANDS | CURRENT_ONLY)[name])]
    if "--workers" not in words:
        words += ["--workers", "1"]
    usages: dict[str, Usage] = {}
    previous = None
    for run in runs:
        if run == "release" and name in CURRENT_ONLY:
            continue
        inputs = root / name / run
        write_inputs(inputs)
        source = root / RELEASE if run == "release" else _ROOT
        cache = root / name / "cache" if run in ("first", "repeated") else None
        usage = measure(words, inputs, source, cache)
        ratio = ""
        if previous is not None and previous.code == usage.code:
            ratio = f"  ratio {usage.cpu_s / previous.cpu_s:.2f}"
        print(f"{name:<16}{run:<9}{describe(usage)}{ratio}", flush=True)
        usages[run] = usage
        previous = usage
    return usages


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Returns 1 if the cache has changed an answer."""
    names = [*COMMANDS, *CURRENT_ONLY]
    parser = argparse.ArgumentParser(prog="answers", description=__doc__)
    parser.add_argument("names", nargs="*", default=names, help=", ".join(names))
    parser.add_argument("--runs", nargs="+", choices=RUNS, default=("release", "first", "repeated"))
    options = parser.parse_args(arguments)
    if unknown := {*options.names} - {*names}:
        parser.error(f"unknown name {min(unknown)!r}")
    runs = [run for run in RUNS if run in options.runs]
    if "repeated" in runs and "first" not in runs:
        parser.error("repeated needs first")
    code = 0
    with TemporaryDirectory(prefix="sengu-answers-") as directory:
        if "release" in runs:
            unpack(RELEASE, Path(directory, RELEASE))
        for name in dict.fromkeys(options.names):
            usages = measure_runs(name, runs, Path(directory))
            if len({usage.output for run, usage in usages.items() if run != "release"}) > 1:
                print(f"{name}: the output depends on the cache")
                code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
