"""Differential test of the fast and audit engines against the naive engine.

The naive engine visits every tick, so a guard that reads unobservable state, or a Sentinel timer
that misses a case, produces a different trace. The audit engine detects the same mistakes
internally. Fault rates are far above those of any real profile, because engine bugs show when
faults overlap.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product, zip_longest
from typing import Final

from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.recording.simulation import RunRecord, simulate
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.workers.pool import map_in_order, process_pool
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report

LINES_OF_CONTEXT: Final = 6
COST_COLUMN: Final = "kernel_events"
"""The only result column in which engines may differ."""


def stress(profile: ProfileSpec, factor: float) -> ProfileSpec:
    """Return the profile with all fault rates multiplied by ``factor``; durations are unchanged."""
    if factor <= 0:
        raise ValueError(f"factor must be positive, not {factor}")
    faults = {cause: fault.scale_rate(factor) for cause, fault in profile.faults.items()}
    return profile.model_copy(update={"faults": faults})


def make_stressed_run(
    design: str, profile: str, replication: int, *, factor: float, horizon_s: float, seed: int = 0
) -> RunConfig:
    """Return a run of a built-in design under a built-in profile with multiplied fault rates."""
    return RunConfig(
        design,
        design_of(design),
        f"{profile} x{factor:g}",
        stress(profile_of(profile), factor),
        seed,
        replication,
        from_seconds(horizon_s),
    )


@dataclass(frozen=True)
class Comparison:
    """The result of one run under several engines; ``difference`` is None if they agree."""

    order: RunConfig
    lines: int
    faults: int
    difference: str | None


def compare_engines(order: RunConfig, engines: Sequence[Engine] = ("fast", "audit")) -> Comparison:
    """Run ``order`` under the naive engine and under ``engines``; stop at the first difference.

    Compares the traces line by line and then the result rows. Model exceptions propagate;
    :class:`~sengu.sim.engine.AuditError` means that the audit engine found a missed wake-up.
    """
    oracle = simulate(replace(order, engine="naive"), traced=True)
    expected = [str(record) for record in oracle.trace]
    faults = sum(record.event == "fault-begin" for record in oracle.trace)
    difference = None
    for engine in engines:
        other = simulate(replace(order, engine=engine), traced=True)
        difference = first_difference(expected, [str(record) for record in other.trace], engine)
        difference = difference or _find_differing_row(oracle, other, engine)
        if difference is not None:
            break
    return Comparison(order, len(expected), faults, difference)


def first_difference(expected: Sequence[str], actual: Sequence[str], engine: str) -> str | None:
    """Return the first line that differs from the naive trace, with context; None if none does."""
    for number, (line, other) in enumerate(zip_longest(expected, actual), start=1):
        if line != other:
            first = max(0, number - 1 - LINES_OF_CONTEXT)
            last = number + LINES_OF_CONTEXT
            return "\n".join(
                (
                    f"line {number} differs ({len(expected)} naive, {len(actual)} {engine})",
                    *(f"  both    {text}" for text in expected[first : number - 1]),
                    *(f"  naive   {text}" for text in expected[number - 1 : last]),
                    *(f"  {engine:<7} {text}" for text in actual[number - 1 : last]),
                )
            )
    return None


def _find_differing_row(oracle: RunRecord, other: RunRecord, engine: str) -> str | None:
    """Return the first result that differs between equal traces; None if none does."""
    rows, others = _list_result_rows(oracle), _list_result_rows(other)
    if len(rows) != len(others):
        return f"the traces agree, but naive has {len(rows)} rows, {engine} {len(others)}"
    for number, (row, actual) in enumerate(zip(rows, others, strict=True)):
        for column in sorted({*row, *actual} - {COST_COLUMN}):
            if row.get(column) != actual.get(column):
                return (
                    f"the traces agree, but row {number} of the results has {column} = "
                    f"{row.get(column)!r} naive, {actual.get(column)!r} {engine}"
                )
    return None


def _list_result_rows(record: RunRecord) -> list[Row]:
    return [*rows for rows in record.rows.values()]


def describe_run(order: RunConfig) -> str:
    """Describe a run in one line, with all that is needed to repeat it."""
    return (
        f"{order.design_name} under {order.profile_name}, seed {order.seed}, "
        f"replication {order.replication}, {order.horizon_ns / 1e9:g} s"
    )


RUNS_PER_DESIGN: Final = 25
PROFILE: Final = "cloud-2015"

# Rate factor and horizon. At 500 times the rates, faults occur one at a time. At 8,000 times they
# overlap, about thirty at once in the talk's design.
_STRESS_LEVELS: Final = ((8000.0, 900.0), (8000.0, 900.0), (2000.0, 1500.0), (500.0, 1800.0))


def validate_engines(*, workers: int) -> list[Report]:
    """Compare the naive, fast and audit engines on 25 runs of each design."""
    orders = list(_make_orders())
    with process_pool(workers) as pool:
        comparisons = list(map_in_order(pool, compare_engines, orders))
    differing = [comparison for comparison in comparisons if comparison.difference is not None]
    lines = sum(comparison.lines for comparison in comparisons)
    faults = sum(comparison.faults for comparison in comparisons)
    designs = len({comparison.order.design_name for comparison in comparisons})
    text = (
        f"{len(differing)} of {len(comparisons)} runs of {designs} designs differ "
        f"({faults} faults, {lines} lines of trace each under naive, fast and audit)"
    )
    facts = [
        Fact(text, not differing),
        *(_describe_difference(comparison) for comparison in differing),
    ]
    return [
        Report("Traces of the naive, fast and audit engines, compared line by line", facts=facts)
    ]


def _make_orders() -> Iterator[RunConfig]:
    for design, replication in product(shipped("design"), range(RUNS_PER_DESIGN)):
        factor, horizon_s = _STRESS_LEVELS[replication % len(_STRESS_LEVELS)]
        yield make_stressed_run(design, PROFILE, replication, factor=factor, horizon_s=horizon_s)


def _describe_difference(comparison: Comparison) -> Fact:
    return Fact(f"{describe_run(comparison.order)}\n{comparison.difference}", holds=False)
