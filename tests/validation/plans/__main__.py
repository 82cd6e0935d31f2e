"""Follow a plan that sengu prints on the real programs, and compare faults with its predictions.

The exit code is 1 if a trial differs or fails. A complete run in which all agree is recorded in the
plan's directory. Existing valid trials are reused. tests/validation/README.md lists the programs.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path
from typing import Any, Final

from sengu.experiments.simulation.trials.event_log import as_events
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from tests.validation.chains.__main__ import MAX_LAG_S, UNSHARE, read_truth
from tests.validation.chains.outcomes import Chain, Outcome, find_contradictions, summarise_trial
from tests.validation.plans.catalogue import PLANS, PROFILE, Plan
from tests.validation.plans.printed import Instruction, InstructionError, leave_out, parse_plan
from tests.validation.plans.proof import write_proof

_RUNS: Final = 3
_SIMULATED: Final = 20


def print_plan(plan: Plan, out: Path) -> str:
    """Run sengu on the plan's design, save its advice in ``out``, and return its output."""
    shutil.copyfile(plan.directory / "design.yaml", out / "design.yaml")
    (out / "improved.yaml").unlink(missing_ok=True)
    options = f"design.yaml --profile {PROFILE} --all --save improved.yaml --workers 1"

    # On a line of this width, no comment is wrapped.
    environment = {**os.environ, "COLUMNS": "1000"}
    command = [sys.executable, "-m", "sengu", *options.split()]
    return subprocess.check_output(command, cwd=out, env=environment, encoding="utf-8")


def predict(plan: Plan, chain: Chain) -> list[Outcome]:
    """Return the outcomes of ``sengu inject``, in trials that start as the lab's do."""
    trials = (run_trial(chain.order(replication)) for replication in range(10 * _SIMULATED))
    if plan.consul_leader:
        leader = f"consul/server/{plan.consul_leader}"
        trials = (trial for trial in trials if _find_first_leader(trial) == leader)
    return [summarise_trial(trial) for trial in islice(trials, _SIMULATED)]


def _find_first_leader(trial: Trial) -> object:
    events = as_events(trial.world.trace.records, trial.start_ns)
    return next(event["entity"] for event in events if event["event"] == "leader-established")


def measure(
    plan: Plan, chain: Chain, instructions: Sequence[Instruction], out: Path
) -> dict[str, Any] | None:
    """Return the result of a valid trial, reusing an equal one in ``out``; None if it fails."""
    order = json.dumps([plan.name, chain, instructions])
    file = out / "trial.json"
    truth = read_truth(out)
    if truth is None or truth["late_s"] > MAX_LAG_S or file.read_text(encoding="utf-8") != order:
        shutil.rmtree(out, ignore_errors=True)
        out.mkdir()
        file.write_text(order, encoding="utf-8")
        command = [*UNSHARE.split(), sys.executable, "-u", "-m", f"{__package__}.trial", str(out)]
        with (out / "lab.log").open("w") as log:
            subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)
        truth = read_truth(out)

    if truth is None:
        print(f"{out.name}: the trial failed, see {out / 'lab.log'}", file=sys.stderr)
    elif truth["late_s"] > MAX_LAG_S:
        print(f"{out.name}: the machine was overloaded; repeat the command", file=sys.stderr)
    else:
        return truth
    return None


def compare(measured: Sequence[Outcome], predicted: Sequence[Outcome]) -> dict[str, str]:
    """Return the real values of each quantity, beside its simulated range."""
    comparison = {}
    for field in Outcome._fields:
        real = ", ".join(_format(getattr(outcome, field)) for outcome in measured)
        values = [getattr(outcome, field) for outcome in predicted]
        ends = dict.fromkeys(map(_format, (min(values), max(values))))
        comparison[field] = f"{real} (predicted: {' to '.join(ends)})"
    return comparison


def _format(value: object) -> str:
    return f"{round(value, 1):g}" if isinstance(value, float) else str(value)


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=f"python -m {__package__}", description=__doc__)
    parser.add_argument("plan", choices=PLANS)
    parser.add_argument("--out", type=Path, required=True, help="a directory for the results")
    parser.add_argument("--fault", action="append", help="such as 'down a', instead of the plan's")
    parser.add_argument("--without", help="leave out the lines and targets that contain this text")
    parser.add_argument("--reuse", action="store_true", help="take the plan and predictions in OUT")
    parser.add_argument("--runs", type=int, default=_RUNS, help="real trials of each fault")
    parser.add_argument("--jobs", type=int, default=3, help="trials to run in parallel")
    return parser


def _require_programs(plan: Plan) -> None:
    """Raise ValueError unless the lab can run."""
    needed = ("unshare", "ip", "nft", "haproxy", *plan.programs)
    if missing := [program for program in needed if shutil.which(program) is None]:
        raise ValueError(f"not on the PATH: {', '.join(missing)}")
    if os.geteuid():
        raise ValueError("must run as root to create network namespaces")


def read_instructions(plan: Plan, screen: str) -> list[Instruction]:
    """Return the instructions that the plan's operator follows."""
    instructions = parse_plan(screen)
    if not instructions:
        raise InstructionError("sengu has printed no plan")
    return leave_out(instructions, plan.declined) if plan.declined else instructions


def _save_predictions(plan: Plan, chains: Mapping[str, Chain], out: Path) -> None:
    """Search for the plan, and predict its faults before any server starts."""
    out.mkdir(parents=True, exist_ok=True)
    (out / "printed.txt").write_text(print_plan(plan, out), encoding="utf-8")

    predicted = {fault: predict(plan, chain) for fault, chain in chains.items()}
    (out / "predicted.json").write_text(json.dumps(predicted), encoding="utf-8")


def _read_predictions(faults: Iterable[str], out: Path) -> dict[str, list[Outcome]]:
    saved = json.loads((out / "predicted.json").read_bytes())
    if missing := [fault for fault in faults if fault not in saved]:
        raise ValueError(f"{out} has no prediction of '{missing[0]}'; omit --reuse")
    return {fault: [Outcome(*row) for row in rows] for fault, rows in saved.items()}


def _find_differences(measured: Sequence[Outcome], predicted: Sequence[Outcome]) -> list[str]:
    """Return what contradicts the prediction in any single trial."""
    masters = {outcome.final_master for outcome in predicted}
    differences = []
    for real in measured:
        differences += find_contradictions([real], predicted)
        if real.final_master not in masters:
            differences.append(f"the final master '{real.final_master}' was not predicted")
    return differences


def main() -> int:
    """Print the plan, predict, measure and compare; return the exit code."""
    parser = _make_parser()
    arguments = parser.parse_args()
    plan = PLANS[arguments.plan]
    out: Path = arguments.out.resolve()
    improved = out / "improved.yaml"
    chains = {fault: plan.make_chain(improved, fault) for fault in arguments.fault or plan.faults}
    try:
        _require_programs(plan)
        if not arguments.reuse:
            _save_predictions(plan, chains, out)
        predicted = _read_predictions(chains, out)
        instructions = read_instructions(plan, (out / "printed.txt").read_text(encoding="utf-8"))
        if arguments.without:
            instructions = leave_out(instructions, arguments.without)
    except (OSError, ValueError, InstructionError) as error:
        parser.error(str(error))

    with ThreadPoolExecutor(arguments.jobs) as pool:
        futures = {
            fault: [
                pool.submit(measure, plan, chain, instructions, out / _name_trial(fault, run))
                for run in range(arguments.runs)
            ]
            for fault, chain in chains.items()
        }

    is_proved = True
    results: dict[str, Any] = {"versions": {}, "faults": {}}
    for fault, trials in futures.items():
        truths = [truth for trial in trials if (truth := trial.result())]
        measured = [Outcome(*(truth[field] for field in Outcome._fields)) for truth in truths]
        differences = _find_differences(measured, predicted[fault])
        if len(truths) < len(trials):
            differences.append("not all trials are valid")
        is_proved &= not differences

        comparison = compare(measured, predicted[fault])
        verdict = "as predicted" if trials else "not run"
        print(f"{fault}: {'; '.join(dict.fromkeys(differences)) or verdict}")
        print(*(f"  {field:14} {text}" for field, text in comparison.items()), sep="\n")
        results["faults"][fault] = comparison
        for truth in truths:
            results["versions"] |= truth["versions"]

    if is_proved and arguments.runs >= _RUNS and not (arguments.fault or arguments.without):
        write_proof(plan, improved, instructions, results)
    return 0 if is_proved else 1


def _name_trial(fault: str, run: int) -> str:
    return re.sub(r"\W+", "-", f"{fault} {run + 1}")


if __name__ == "__main__":
    sys.exit(main())
