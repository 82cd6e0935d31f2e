"""Fuzz test: invariants that every design must satisfy under frequent faults.

A design may be rejected with a reason. Otherwise it must not raise, have an outage without a fault,
have an outage that operators never end, or exceed a CPU limit. Its tables must be consistent, and
identical for any key order, for the output of `sengu show`, and under all engines.
"""

import json
import traceback
import warnings
from dataclasses import replace
from functools import partial
from statistics import median
from time import process_time
from typing import Any, Final, NamedTuple

from sengu.experiments.api.configs import check_design
from sengu.experiments.api.designs import parse_design, parse_profile
from sengu.experiments.results.tables import table_from_rows
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import RunRecord, simulate
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.experiments.workers.pool import map_in_order, process_pool
from sengu.sim.clock import NS_PER_S
from tests.support.random_designs import Block, drawn
from tests.support.shrinking import CpuLimitError, cpu_limit, shrink_document
from tests.validation.consistency.engines import COST_COLUMN, compare_engines, stress
from tests.validation.report import Fact, Report

DESIGNS: Final = 1000
DAYS: Final = 10.0
MAX_CPU_S: Final = 30.0
"""The CPU time after which a run is considered not to terminate."""

MAX_OUTAGE_S: Final = 3 * 86_400.0
"""Heuristic: few faults last a day, and operators clear their after-effects within hours."""

_DAY_NS: Final = 86_400 * NS_PER_S
_STRESS_HORIZON_NS: Final = 300 * NS_PER_S
_STRESS_FACTOR: Final = 4000.0
"""The fault rate factor for the engine comparison, which is short as the naive engine is slow."""

_SHRINKING_S: Final = 120.0


class Outcome(NamedTuple):
    """The outcome of one design; ``fault`` names the violated invariant, and is empty if none."""

    fault: str = ""
    details: str = ""
    refused: bool = False
    cpu_s: float = 0.0


class Refused(Exception):
    """Raised when a design is rejected with a reason, which is allowed."""


def trial(seed: int, days: float = DAYS) -> Outcome:
    """Check the invariants on one random design, and shrink it if one is violated."""
    design, profile_block = drawn(seed)
    outcome = check_invariants(design, profile_block, days)
    if outcome.fault:
        design = shrink_document(
            design,
            lambda smaller: check_invariants(smaller, profile_block, days).fault == outcome.fault,
            _SHRINKING_S,
        )
        shrunk = check_invariants(design, profile_block, days)
        reproduction = f"{shrunk.details}\n{json.dumps(design)}\n{json.dumps(profile_block)}"
        return outcome._replace(details=f"seed {seed}: {shrunk.fault}\n{reproduction}")
    return outcome


def check_invariants(design: Block, profile_block: Block, days: float) -> Outcome:
    """Check the invariants on a design under a profile."""
    began_s = process_time()
    try:
        with cpu_limit(MAX_CPU_S), warnings.catch_warnings():
            warnings.simplefilter("ignore")
            fault = _find_violation(design, profile_block, round(days * _DAY_NS))
    except Refused:
        return Outcome(refused=True)
    except Exception as error:
        last = traceback.extract_tb(error.__traceback__)[-1]
        location = "" if isinstance(error, CpuLimitError) else f" in {last.name}"
        fault = f"{type(error).__name__}{location}", traceback.format_exc()
    return Outcome(*fault, cpu_s=process_time() - began_s)


def _find_violation(design: Block, profile_block: Block, horizon_ns: int) -> tuple[str, str]:
    text = json.dumps(design)
    try:
        loaded = parse_design(text).require_service()
        storms = parse_profile(json.dumps(profile_block)).spec
    except SpecError as error:
        raise Refused(str(error)) from None
    check_design(loaded)
    order = RunConfig("random", loaded.spec, "storms", storms, horizon_ns=horizon_ns)

    unplanned = {**design, "operator": {**(design.get("operator") or {}), "swaps": None}}
    fault_free = storms.model_copy(update={"faults": {}})
    unswapped = parse_design(json.dumps(unplanned)).spec
    run = simulate(replace(order, design=unswapped, profile=fault_free)).run
    if wrong := {key: run[key] for key in ("class_down_s", "split_brain_s") if run[key]}:
        return "an outage without any fault", str(wrong)

    record = simulate(order)
    for name, rows in record.rows.items():
        table_from_rows(name, rows)
    for incident in record.rows["incidents"]:
        if incident["class_down_s"] > MAX_OUTAGE_S:
            return "an outage that operators never end", str(incident)
    others = {"reversed key order": _reverse_keys(design), "show": resolved_yaml(loaded.spec)}
    for variant, other in others.items():
        rerun = simulate(replace(order, design=parse_design(other).spec))
        if difference := _describe_difference(record, rerun):
            return f"a different result with {variant}", difference

    storm = replace(order, profile=stress(storms, _STRESS_FACTOR), horizon_ns=_STRESS_HORIZON_NS)
    disagreement = compare_engines(storm).difference
    return ("engines that disagree", disagreement) if disagreement else ("", "")


def _reverse_keys(design: Block) -> str:
    """Return the design as JSON with the keys of each block reversed."""

    def reverse(node: Any) -> Any:
        if isinstance(node, dict):
            return {key: reverse(node[key]) for key in reversed(node)}
        return node

    return json.dumps(reverse(design))


def _describe_difference(record: RunRecord, other: RunRecord) -> str:
    """Describe the first differing value; return an empty string if there is none."""
    for name, rows in record.rows.items():
        others = other.rows[name]
        if len(rows) != len(others):
            return f"{name}: {len(rows)} and {len(others)} rows"
        for row, other_row in zip(rows, others, strict=True):
            for key in row.keys() - {COST_COLUMN}:
                if row[key] != other_row[key]:
                    return f"{name}.{key}: {row[key]!r} and {other_row[key]!r}"
    return ""


def validate_random_designs(trials: int, *, seed: int, workers: int) -> list[Report]:
    """Test ``trials`` designs, and report the smallest design for each kind of violation."""
    with process_pool(workers) as pool:
        outcomes = list(map_in_order(pool, partial(trial, days=DAYS), range(seed, seed + trials)))
    accepted = [outcome for outcome in outcomes if not outcome.refused]
    kinds: dict[str, list[str]] = {}
    for outcome in accepted:
        if outcome.fault:
            kinds.setdefault(outcome.fault, []).append(outcome.details)
    times_s = [outcome.cpu_s for outcome in accepted] or [0.0]
    text = (
        f"{sum(map(len, kinds.values()))} of {len(accepted)} designs violate an invariant "
        f"({trials - len(accepted)} others are rejected with a reason); "
        f"median {median(times_s):.1f} s, longest {max(times_s):.1f} s"
    )
    facts = [Fact(text, not kinds)]
    facts += [
        Fact(f"{kind}, {len(examples)} times\n{min(examples, key=len)}", holds=False)
        for kind, examples in kinds.items()
    ]
    return [Report(f"{trials} random designs, {DAYS:g} days under frequent faults", facts=facts)]
