"""Validate the Patroni model against measured failures of real clusters, by setting and fault."""

from collections.abc import Sequence
from functools import partial
from typing import Final

import numpy as np

from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.workers.pool import map_in_order, process_pool
from tests.validation.comparison import Comparison, Tolerance
from tests.validation.real_programs.patroni_trials import (
    Row,
    Setting,
    read_measurements,
    simulate_trials,
)
from tests.validation.real_programs.redis_measurements import Rows, read_numbers
from tests.validation.report import Fact, Report

TRIALS: Final = 120
_CHUNK: Final = 20

_TIME_TOLERANCE: Final = Tolerance(0.05, 0.3, 0.10, 0.6)
_LOST_TOLERANCE: Final = Tolerance(0.05, 6.0, 0.10, 12.0)
"""At 20 writes a second, 0.3 s and 0.6 s are 6 and 12 writes."""

_MIN_SAMPLES: Final = 10
"""The minimum number of the ten to fourteen trials that must have a milestone."""

_STALL_S: Final = 2.0
"""Shorter gaps are caused by the disk, and also occur without a fault."""

_COLUMNS: Final = (
    "demote_decided",
    "old_stopping",
    "old_last_write",
    "key_gone",
    "key_taken",
    "promoted",
    "first_write",
    "gap_direct",
    "lost_direct",
)


def validate_patroni(trials: int = TRIALS, *, seed: int = 0, workers: int = 1) -> list[Report]:
    """Simulate ``trials`` of each setting and fault, and compare them with the measured ones."""
    if workers <= 1:
        return [
            compare(setting, fault, rows, simulate_trials(setting, fault, range(trials), seed))
            for (setting, fault), rows in read_measurements().items()
        ]
    chunks = [range(at, min(at + _CHUNK, trials)) for at in range(0, trials, _CHUNK)]
    reports = []
    with process_pool(workers) as pool:
        for (setting, fault), rows in read_measurements().items():
            parts = map_in_order(pool, partial(simulate_trials, setting, fault, seed=seed), chunks)
            reports.append(compare(setting, fault, rows, [*part for part in parts]))
    return reports


def compare(
    setting: Setting, fault: str, rows: Sequence[Row], simulated_rows: Sequence[Milestones]
) -> Report:
    """Return the comparison of one setting and fault."""
    comparisons = []
    for column in _COLUMNS:
        values = read_numbers(rows, column)
        if values and _is_informative(column, rows):
            writes = column == "lost_direct"
            tolerance = _LOST_TOLERANCE if writes else _TIME_TOLERANCE
            simulated_values = read_numbers(simulated_rows, column)
            comparisons.append(
                Comparison(column, values, simulated_values, writes, tolerance, _MIN_SAMPLES)
            )
    facts = [
        _compare_frequency("another server takes over", rows, simulated_rows, "moved", 0.5),
        _compare_frequency(
            "acknowledged writes are lost", rows, simulated_rows, "lost_direct", 2.0
        ),
        _compare_frequency(
            f"no write for {_STALL_S:.0f} s or longer", rows, simulated_rows, "gap_direct", _STALL_S
        ),
    ]
    return Report(f"Patroni {setting.patroni}, {setting.name}: {fault}", comparisons, facts)


def _is_informative(column: str, rows: Rows) -> bool:
    """Return whether the column reflects the fault rather than the disk."""
    if column == "old_last_write":
        return float(np.median(read_numbers(rows, column))) > 0.1
    if column in ("gap_direct", "first_write"):
        return float(np.median(read_numbers(rows, "gap_direct"))) > _STALL_S
    if column in ("key_taken", "promoted"):
        return float(np.median(read_numbers(rows, "moved"))) == 1.0
    return column != "lost_direct" or max(read_numbers(rows, column)) > 0


def _compare_frequency(
    label: str, rows: Sequence[Row], simulated_rows: Sequence[Milestones], column: str, above: float
) -> Fact:
    """Compare a frequency with the 99 % interval of the measured one."""
    count = sum(value > above for value in read_numbers(rows, column))
    interval = proportion(count, len(rows), confidence=0.99)
    share = sum(value > above for value in read_numbers(simulated_rows, column)) / len(
        simulated_rows
    )
    low, high = interval.low or 0.0, 1.0 if interval.high is None else interval.high
    rounding = 0.5 / len(simulated_rows)
    text = f"{label}: measured {count} of {len(rows)}, simulated {share:.2f}"
    return Fact(
        f"{text} (99 % interval {low:.2f} to {high:.2f})",
        low - rounding <= share <= high + rounding,
    )
