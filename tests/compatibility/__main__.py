"""Replay the transcripts of the releases, record corrected output, or snapshot a new release."""

from __future__ import annotations

import argparse
import multiprocessing
import sys
from concurrent.futures import ProcessPoolExecutor
from pathlib import PurePosixPath

from sengu.experiments.study.workers import count_processors
from tests.compatibility.outputs import Severity
from tests.compatibility.transcripts import FOLDERS, record, replay
from tests.support.paths import RELEASES


def parser() -> argparse.ArgumentParser:
    selection = argparse.ArgumentParser(add_help=False)
    selection.add_argument(
        "folders", nargs="*", help="such as 0.4.0 or 0.3.0/designs; default: all"
    )
    selection.add_argument("--only", default="", help="commands that contain this text")
    selection.add_argument("--wording", action="store_true", help="include reworded text")
    top = argparse.ArgumentParser(prog="python -m tests.compatibility", description=__doc__)
    tasks = top.add_subparsers(dest="task", required=True)
    tasks.add_parser("check", parents=[selection], help="print differences; exit code 1 on a break")
    recording = tasks.add_parser("record", parents=[selection], help="print and accept differences")
    recording.add_argument("--reason", required=True, help="why the new output is right")
    recording.add_argument(
        "--exit-code", action="store_true", help="accept a new exit code of a single command"
    )
    tasks.add_parser("snapshot", help="write api.json and cli.json").add_argument("release")
    return top


def replay_folders(folders: list[str], options: argparse.Namespace) -> int:
    """Print the differences of each folder, record them if asked, and return the exit code."""
    threshold = Severity.WORDING if options.wording else Severity.CHANGED
    broken = False
    with ProcessPoolExecutor(count_processors(), multiprocessing.get_context("spawn")) as pool:
        for folder, steps in zip(folders, pool.map(replay, folders), strict=True):
            differing = [
                step
                for step in steps
                if step.difference.severity >= threshold and options.only in step.command
            ]
            print(
                f"{folder}: {len(differing)} of {len(steps)} differ",
                *differing,
                sep="\n",
                flush=True,
            )
            if options.task == "record":
                record(RELEASES / folder, differing, options.reason, exit_code=options.exit_code)
            else:
                broken |= any(step.difference.severity == Severity.BREAK for step in differing)
    return int(broken)


def main() -> int:
    options = parser().parse_args()
    if options.task == "snapshot":
        from tests.compatibility.snapshot import write_snapshot

        write_snapshot(RELEASES / options.release)
        return 0
    selected = set()
    for prefix in options.folders or ["."]:
        below = {folder for folder in FOLDERS if PurePosixPath(folder).is_relative_to(prefix)}
        if not below:
            parser().error(f"no transcript in {RELEASES / prefix}")
        selected |= below
    return replay_folders(sorted(selected), options)


if __name__ == "__main__":
    sys.exit(main())
