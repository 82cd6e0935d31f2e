"""Validate the Redis and Sentinel models against measured failovers, for each configuration."""

from collections.abc import Sequence
from concurrent.futures import Executor
from functools import partial
from pathlib import Path
from typing import Final

from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.workers.pool import map_in_order, process_pool
from tests.validation.comparison import Comparison
from tests.validation.real_programs.redis_configurations import (
    CONFIGURATIONS,
    MEASURED,
    Configuration,
    simulate_trials,
)
from tests.validation.real_programs.redis_measurements import (
    DATA,
    compute_intervals,
    read_measured,
    read_numbers,
)
from tests.validation.report import Fact, Report

TRIALS: Final = 1000
_CHUNK: Final = 50

_PER_TRIAL: Final = (
    "sdown_first",
    "sdown_last",
    "odown_first",
    "try_first",
    "try_last",
    "elected",
    "selected_slave",
    "slaveof_noone_sent",
    "new_master_first_write",
    "promoted",
    "addr_visible_first",
    "addr_visible_last",
    "switch_first",
    "switch_last",
    "reconf_sent",
    "reconf_done",
    "failover_end",
    "convert_first",
    "old_demoted",
    "old_link_up",
    "demote_after_restart",
    "demote_after_cont",
    "demote_after_heal",
    "linkup_after_restart",
    "dual_master_s",
)
_BY_SENTINEL: Final = (
    "sdown",
    "sdown_replica",
    "sdown_sentinel",
    "odown",
    "try",
    "elected",
    "promoted",
    "addr_visible",
    "switch",
    "convert",
    "unsdown",
)
_WRITES: Final = ("w_acked_after_fault", "lost_after_fault", "ret_lost")

# (later, earlier) pairs: the duration of a stage, independent of when the previous one ended.
_STAGES: Final = (
    ("elected", "try_first"),
    ("slaveof_noone_sent", "try_first"),
    ("new_master_first_write", "try_first"),
    ("promoted", "try_first"),
    ("switch_first", "try_first"),
    ("failover_end", "try_first"),
)

_COLUMNS: Final = (
    *_PER_TRIAL,
    *(f"S{number}_{column}" for number in (1, 2, 3) for column in _BY_SENTINEL),
    *_WRITES,
)


def validate_redis_sentinel(
    trials: int = TRIALS, data: Path = DATA, *, seed: int = 0, workers: int = 1
) -> list[Report]:
    """Simulate ``trials`` of each configuration, and compare them with the measurements.

    With the repository's own directory, the project's measurements are included. Raises
    MeasurementsMissing if ``data`` has none.
    """
    directories = MEASURED if data == DATA else dict.fromkeys(CONFIGURATIONS.values(), data)
    cases = [
        (configuration, read_measured(directory, configuration.table))
        for configuration, directory in directories.items()
    ]
    if workers <= 1:
        return [
            compare(
                configuration,
                measured,
                simulate_trials(configuration, measured, range(trials), seed),
            )
            for configuration, measured in cases
        ]
    with process_pool(workers) as pool:
        return [
            compare(configuration, measured, _submit(pool, configuration, measured, trials, seed))
            for configuration, measured in cases
        ]


def _submit(
    pool: Executor,
    configuration: Configuration,
    measured: list[dict[str, str]],
    trials: int,
    seed: int,
) -> list[Milestones]:
    chunks = [range(at, min(at + _CHUNK, trials)) for at in range(0, trials, _CHUNK)]
    parts = map_in_order(pool, partial(simulate_trials, configuration, measured, seed=seed), chunks)
    return [*part for part in parts]


def compare(
    configuration: Configuration, measured: list[dict[str, str]], rows: list[Milestones]
) -> Report:
    """Return the comparison of one configuration."""
    comparisons = []
    for column in _COLUMNS:
        real, simulated = read_numbers(measured, column), read_numbers(rows, column)
        if real:
            comparisons.append(Comparison(column, real, simulated, column in _WRITES))
    for later, earlier in _STAGES:
        real, simulated = (
            compute_intervals(measured, later, earlier),
            compute_intervals(rows, later, earlier),
        )
        if real:
            comparisons.append(Comparison(f"{later} - {earlier}", real, simulated))
    title = f"{configuration.name} ({configuration.table}): {configuration.title}"
    facts = [
        _compare_failover_share(measured, rows),
        *_check_outcomes(configuration, measured, rows),
    ]
    return Report(title, comparisons, facts)


def _compare_failover_share(measured: list[dict[str, str]], rows: Sequence[Milestones]) -> Fact:
    failed_over = len(read_numbers(measured, "switch_first"))
    interval = proportion(failed_over, len(measured), confidence=0.99)
    share = len(read_numbers(list(rows), "switch_first")) / len(rows)
    low, high = interval.low or 0.0, 1.0 if interval.high is None else interval.high
    text = (
        f"failovers: measured {failed_over} of {len(measured)} "
        f"(99 % interval {low:.3f} to {high:.3f}), simulated {share:.3f}"
    )
    return Fact(text, low <= share <= high)


def _check_outcomes(
    configuration: Configuration, measured: list[dict[str, str]], rows: list[Milestones]
) -> list[Fact]:
    """Check qualitative outcomes: C9 loses all writes, and C10's new master accepts none."""
    if configuration.name == "C9":
        lost_all = [
            abs(float(row["lost_before_fault"]) - float(row["w_acked_before_fault"])) < 0.5
            for row in rows
        ]
        quiet = [row["n_sdown"] == row["n_switch"] == 0 for row in rows]
        measured_lost_all = [row["lost_before_fault"] == row["w_acked_pre"] for row in measured]
        return [
            Fact(
                "everything acknowledged before the fault is lost: measured in "
                f"{sum(measured_lost_all)} of {len(measured)}, "
                f"simulated in {sum(lost_all)} of {len(rows)}",
                all(lost_all),
            ),
            Fact(
                f"no Sentinel logs anything: simulated in {sum(quiet)} of {len(rows)}", all(quiet)
            ),
        ]
    if configuration.name == "C10":
        real_writable = len(read_numbers(measured, "new_master_first_write"))
        writable = len(read_numbers(rows, "new_master_first_write"))
        text = (
            f"the new master becomes writable: measured in {real_writable} of {len(measured)}, "
            f"simulated in {writable} of {len(rows)}"
        )
        return [Fact(text, writable == 0)]
    lost = read_numbers(measured, "lost_before_fault")
    if lost:
        # Up to 3 in C7 are an artefact of the harness (README "Limits").
        simulated = max(read_numbers(rows, "lost_before_fault"))
        text = f"acknowledged before the fault and lost: at most {max(lost):.0f} measured"
        return [Fact(f"{text}, {simulated:.2f} simulated", simulated < 1)]
    return []
