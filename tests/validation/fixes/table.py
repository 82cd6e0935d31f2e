"""Write ``kinds.csv``: each kind of fix with its text, its round trip and its real effect.

Run ``python -m tests.validation.fixes.table [PROGRAM ...]``. The results of the real programs that
are not named are kept from the present table, as long as the lines of the fix are the same.
"""

import csv
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.base.instructions import format_steps
from tests.validation.fixes.kinds import Fix, list_fixes, run_round_trip
from tests.validation.fixes.real import PROGRAMS, is_out_of_reach

TABLE: Final = Path(__file__).with_name("kinds.csv")
NOT_TRIED: Final = "not tried: "


def read_table() -> dict[str, dict[str, str]]:
    """Return the rows of the table, by kind."""
    with TABLE.open(encoding="utf-8", newline="") as file:
        return {row["kind"]: row for row in csv.DictReader(file)}


def list_lines(row: Mapping[str, str]) -> list[str]:
    """Return the lines and commands of a row, without the comments."""
    return [line for line in row["text"].splitlines() if not line.startswith("#")]


def find_missing(program: str) -> list[str]:
    """Return the executables that the trials of a program need, but do not find."""
    needs = ("unshare", "ip", *PROGRAMS[program].needs)
    missing = [name for name in needs if not shutil.which(name)]
    if program == "MySQL" and not missing and not _has_mysql_8():
        return ["the mysqld of MySQL 8"]
    return missing


def _has_mysql_8() -> bool:
    return b" Ver 8." in subprocess.check_output(["mysqld", "--version"])


def run_isolated(module: str, *arguments: str) -> bytes:
    """Run a module in a new network namespace, and return its output."""
    unshare = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid():
        unshare += ["--user", "--map-root-user"]
    command = [*unshare, sys.executable, "-m", module, *arguments]
    process = subprocess.run(
        command, cwd=Path(__file__).parents[3], stdout=subprocess.PIPE, check=True
    )
    return process.stdout


def run_real(program: str) -> dict[str, str]:
    """Try the fixes of a program in a new network namespace, and return the result of each kind."""
    results: dict[str, str] = json.loads(run_isolated("tests.validation.fixes.real", program))
    return results


def _explain_omission(fix: Fix) -> str:
    if not fix.lines:
        return "no line to apply; the text states the target"
    return is_out_of_reach(fix) or "no trial loads this example in its program"


def write_table(real: Mapping[str, str]) -> None:
    """Write the table, with these new results of the real programs."""
    old = read_table() if TABLE.exists() else {}
    rows = []
    for fix in sorted(list_fixes(), key=lambda fix: fix.kind):
        previous = old.get(fix.kind)
        kept = previous["real program"] if previous and list_lines(previous) == fix.lines else ""
        tried = real.get(fix.kind) or ("" if kept.startswith(NOT_TRIED) else kept)
        rows.append(
            {
                "kind": fix.kind,
                "form": fix.form,
                "example": fix.source,
                "sentence": fix.change.text,
                "text": "\n".join(format_steps(fix.steps)),
                "round trip": run_round_trip(fix),
                "real program": tried or NOT_TRIED + _explain_omission(fix),
            }
        )
    with TABLE.open("w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, [*rows[0]], lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)


def main(programs: Iterable[str]) -> None:
    """Try the fixes of some programs, and write the table."""
    write_table({kind: result for name in programs for kind, result in run_real(name).items()})


if __name__ == "__main__":
    main(sys.argv[1:])
