"""Run chains of faults on real servers, and compare them with sengu's predictions.

Writes predicted.csv first, then a directory for each trial with the servers' logs and truth.json,
and finally measured.csv. Existing valid trials are reused. The exit code is 1 if a chain differs or
a trial fails. tests/validation/README.md lists the required programs.
"""

import argparse
import csv
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Final

from tests.validation.chains.consul import PROGRAMS as CONSUL_PROGRAMS
from tests.validation.chains.name_metrics import list_name_columns
from tests.validation.chains.outcomes import (
    Chain,
    Outcome,
    find_contradictions,
    parse_chain,
    predict,
    read_trials,
)
from tests.validation.chains.trial import LabTrial

# A trial is invalid if a lab timer was later than this, because its writer then lacked CPU time.
MAX_LAG_S: Final = 0.3
# Chains of over ten minutes are compared by totals of minutes, so they tolerate a longer delay.
_LONG_CHAIN_S, _MAX_LAG_IN_LONG_CHAIN_S = 600.0, 1.0
UNSHARE: Final = "unshare --net --ipc --pid --mount-proc --kill-child"
_COLUMNS: Final = ("chain", *Chain._fields, *Outcome._fields)


def write_rows(file: Path, rows: Iterable[Mapping[str, Any]], *extra_columns: str) -> None:
    """Write trials in the format of ``read_trials``, with extra columns."""
    with file.open("w", newline="", encoding="utf-8") as lines:
        table = csv.DictWriter(
            lines, (*_COLUMNS, *extra_columns), extrasaction="ignore", lineterminator="\n"
        )
        table.writeheader()
        for row in rows:
            numbers = {name: f"{round(row[name], 1):g}" for name in Outcome._fields[:3]}
            converted = {"faults": "; ".join(row["faults"]), "back_at_end": int(row["back_at_end"])}
            table.writerow({**row, **numbers, **converted})


def measure(name: str, chain: Chain, out: Path) -> dict[str, Any] | None:
    """Return the result of a valid trial, reusing the one in ``out``; None if the trial fails."""
    max_lag_s = _MAX_LAG_IN_LONG_CHAIN_S if chain.until_s > _LONG_CHAIN_S else MAX_LAG_S
    truth = read_truth(out)
    if truth is None or truth["late_s"] > max_lag_s:
        shutil.rmtree(out, ignore_errors=True)
        out.mkdir()
        (out / "chain.json").write_text(json.dumps(chain), encoding="utf-8")
        command = [*UNSHARE.split(), sys.executable, "-m", f"{__package__}.trial", str(out)]
        with (out / "lab.log").open("w") as log:
            subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)
        truth = read_truth(out)
    if truth is None:
        print(f"{out.name}: the lab failed, see {out / 'lab.log'}", file=sys.stderr)
    elif truth["late_s"] > max_lag_s:
        print(f"{out.name}: the machine was overloaded; repeat with fewer --jobs", file=sys.stderr)
    else:
        return {"chain": name, **truth}
    return None


def read_truth(out: Path) -> dict[str, Any] | None:
    """Return the result of the trial in a directory; None if it has none."""
    file = out / "truth.json"
    return dict(json.loads(file.read_text(encoding="utf-8"))) if file.exists() else None


def print_report(out: Path) -> bool:
    """Print each chain's measured harms and differences; return whether all agree."""
    predicted, measured = read_trials(out / "predicted.csv"), read_trials(out / "measured.csv")
    agreed = 0
    for name, (_, outcomes) in measured.items():
        contradictions = find_contradictions(outcomes, predicted[name][1])
        harms = " | ".join(", ".join(outcome.harms) or "harmless" for outcome in outcomes)
        print(f"{name}: {harms}: {'; '.join(contradictions) or 'as predicted'}")
        agreed += not contradictions
    print(f"{agreed} of {len(predicted)} chains happened as predicted")
    return agreed == len(predicted)


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=f"python -m {__package__}", description=__doc__)
    parser.add_argument("input", help="a design, or a CSV with chain, design, faults and until_s")
    parser.add_argument("--fault", action="append", default=[], help="a fault, as in sengu inject")
    parser.add_argument("--until", type=float, default=120.0, help="trial length in seconds")
    parser.add_argument("--out", type=Path, required=True, help="a directory for the results")
    parser.add_argument(
        "--runs", type=int, default=1, help="real trials per chain; 0 only predicts"
    )
    parser.add_argument("--simulated", type=int, default=20, help="simulated trials of each chain")
    parser.add_argument("--jobs", type=int, default=3, help="clusters to run in parallel")
    return parser


def _read_chains(arguments: argparse.Namespace) -> dict[str, Chain]:
    """Return the chains by name; raises ValueError if the lab cannot run all of them."""
    chains = {"chain": Chain(arguments.input, tuple(arguments.fault), arguments.until)}
    if arguments.input.endswith(".csv"):
        with open(arguments.input, newline="", encoding="utf-8-sig") as lines:
            rows = csv.DictReader(lines, restval="")
            if missing_columns := sorted({"chain", *Chain._fields} - {*(rows.fieldnames or ())}):
                raise ValueError(f"{arguments.input} has no column {missing_columns[0]}")
            chains = {row["chain"]: parse_chain(row) for row in rows}
    if invalid := [name for name in chains if not re.fullmatch(r"\w[\w.-]*", name)]:
        raise ValueError(
            f"invalid chain name '{invalid[0]}': it must be usable as a directory name"
        )
    needed = {"unshare", "ip", "nft"}
    for chain in chains.values():
        LabTrial(chain)
        needed |= {"redis-server"} if chain.spec.redis else {"patroni", "etcd", "haproxy"}
        needed |= {*CONSUL_PROGRAMS} if chain.spec.consul else set()
        needed |= {"consul-template"} if chain.spec.generates_hosts_file else set()
    if not arguments.runs:
        return chains
    if missing := sorted(program for program in needed if shutil.which(program) is None):
        raise ValueError(f"not on the PATH: {', '.join(missing)}")
    if os.geteuid():
        raise ValueError("must run as root to create network namespaces")
    return chains


def main() -> int:
    """Predict, measure and compare; return the exit code."""
    parser = _make_parser()
    arguments = parser.parse_args()
    try:
        chains = _read_chains(arguments)
    except (OSError, ValueError) as error:
        parser.error(str(error))
    out: Path = arguments.out
    out.mkdir(parents=True, exist_ok=True)
    names = list_name_columns(sorted({*chain.lookups for chain in chains.values()}))
    if not (out / "predicted.csv").exists():
        predictions = [
            {"chain": name, **predict(chain, replication)}
            for name, chain in chains.items()
            for replication in range(arguments.simulated)
        ]
        write_rows(out / "predicted.csv", predictions, *names)
    elif chains != {name: trials[0] for name, trials in read_trials(out / "predicted.csv").items()}:
        parser.error(f"{out} contains results for other chains; choose another --out")
    if not arguments.runs:
        return 0
    with ThreadPoolExecutor(arguments.jobs) as pool:
        trials = [
            pool.submit(measure, name, chain, out / f"{name}-{run + 1}")
            for name, chain in chains.items()
            for run in range(arguments.runs)
        ]
    truths = [truth for trial in trials if (truth := trial.result()) is not None]
    write_rows(out / "measured.csv", truths, *names, "acked", "late_s")
    return 0 if print_report(out) and len(truths) == len(trials) else 1


if __name__ == "__main__":
    sys.exit(main())
