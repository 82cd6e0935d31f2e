"""Compare the time and memory of every main command with those of the previous release.

Run with ``python -m tests.benchmarks.answers [NAME ...]``. Each command runs in a process of its
own, start-up included, with one worker unless it says otherwise. The versions alternate. A
command's line about the annual downtime is printed too, since a wider interval is no speed-up.
"""

from __future__ import annotations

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

RELEASE: Final = "7ca7f88d"
_ROOT: Final = Path(__file__).parents[2]

COMMANDS: Final = {
    "readme": "readme.yaml --profile two-regions",
    "readme-run": "run readme.yaml --profile two-regions",
    "shop-run": "run shop.yaml --profile evidence-2026",
    "1-store": "run 1-store.yaml --profile evidence-2026",
    "10-stores": "run 10-stores.yaml --profile evidence-2026",
    "100-hosts": "run 100-hosts.yaml --profile evidence-2026",
    "improve": "improve mysql.yaml",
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


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Always returns 0."""
    commands = COMMANDS | CURRENT_ONLY
    parser = argparse.ArgumentParser(prog="answers", description=__doc__)
    parser.add_argument("names", nargs="*", default=[*commands], help=", ".join(commands))
    with TemporaryDirectory(prefix="sengu-earlier-") as directory:
        release, inputs = Path(directory, "release"), Path(directory, "inputs")
        unpack(RELEASE, release)
        write_inputs(inputs)
        for name in parser.parse_args(arguments).names:
            words = [sys.executable, "-m", "sengu", *shlex.split(commands[name])]
            if "--workers" not in words:
                words += ["--workers", "1"]
            before = measure(words, inputs, release) if name in COMMANDS else None
            if before is not None:
                print(f"{name:<12}{RELEASE:<9}{describe(before)}", flush=True)
            now = measure(words, inputs, _ROOT)
            ratio = ""
            if before is not None and before.code == now.code:
                ratio = f"  ratio {now.cpu_s / before.cpu_s:.2f}"
            print(f"{name:<12}{'now':<9}{describe(now)}{ratio}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
