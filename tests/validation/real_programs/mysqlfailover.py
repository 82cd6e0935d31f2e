"""Validate the mysqlfailover model against the real tool's detection times and false failovers.

The reference figures are in this file and in ``mysqlfailover_outages.py``. Most come from running
the loops of mysqlfailover 1.6.2 and 1.6.5 against stub servers on a virtual clock, with 4000
crashes spread over the cycle. The others come from a simulation of the 1.5.3 daemon. Both are
samples, so a figure within their sampling error gets the verdict ``sample``.
"""

from collections.abc import Sequence
from concurrent.futures import Executor
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

import numpy as np

from sengu.experiments.workers.pool import process_pool
from sengu.models.mysqlfailover.spec import MysqlFailoverSpec
from sengu.sim.clock import NS_PER_S
from tests.validation.comparison import Figure
from tests.validation.real_programs.mysqlfailover_bench import Bench, Outcome, run_stratified_trials
from tests.validation.real_programs.mysqlfailover_outages import (
    DECK,
    DECK_DETECTION,
    DECK_SPEC,
    OUTAGES,
    Outages,
)
from tests.validation.report import Report

TRIALS: Final = 4000
REFERENCE_PHASES: Final = 4000
"""The number of crash phases behind each row of the published table."""

WITHIN_SHARE: Final = 0.02
WITHIN_S: Final = 0.5
EXITS_WITHIN_POINTS: Final = 0.3
OUTAGES_WITHIN_POINTS: Final = 3.0

_Z99: Final = 2.576
_ARTEFACT: Final = "differs from the formula; see Row in validation/real_programs/mysqlfailover.py"


class Published(NamedTuple):
    """The figures of one row: exits without a failover, and times since the fault."""

    exits_percent: float
    min_s: float
    mean_s: float
    p50_s: float
    p95_s: float
    max_s: float
    over_300_percent: float | None = None


@dataclass(frozen=True)
class Row:
    """A row of the table: the setup and the reference figures.

    ``least_s`` and ``average_s`` are the minimum and mean by formula. Where the reference disagrees
    with the formula, they are used instead. The reference minima for silent servers are one connect
    too short, because on that bench a crash failed a connect in progress at once. The daemon's mean
    of 27.4 s is below the formula's 28.0 s; the simulation of 1.5.3 gives 28.4 s, as does the model
    with the same setup.
    """

    title: str
    bench: Bench
    published: Published
    least_s: float | None = None
    average_s: float | None = None


def _make_spec(**options: Any) -> MysqlFailoverSpec:
    # In mode `fail`, detection takes equally long, and ends the trial.
    return MysqlFailoverSpec(master="master", slaves=("slave",), failover_mode="fail", **options)


ROWS: Final = (
    Row(
        "mysqld crash, console, interval 15 s",
        Bench(_make_spec(), "crash"),
        Published(0.8, 9.0, 28.2, 30.4, 38.2, 38.9),
    ),
    Row(
        "the same, daemon",
        Bench(_make_spec(daemon=True), "crash"),
        Published(0.7, 9.0, 27.4, 29.7, 38.4, 39.1),
        # (I (I/2 + 24) + w 10.5) / (I + w), I = 15, w = 3.
        average_s=28.0,
    ),
    Row(
        "the same, console, interval 5 s",
        Bench(_make_spec(interval=5 * NS_PER_S), "crash"),
        Published(1.5, 9.0, 20.0, 24.7, 28.5, 28.9),
    ),
    Row(
        "host dead, same L2",
        Bench(_make_spec(), "host-loss"),
        Published(0.8, 42, 209, 54.9, 945, 946, over_300_percent=17),
        least_s=7 * 3 + 24,
    ),
    Row(
        "black hole, SYN retries 5 (63 s)",
        Bench(_make_spec(tcp_syn_retries=5), "silence", routed=True),
        Published(0.8, 402, 587, 475, 1125, 1126),
        least_s=7 * 63 + 24,
    ),
    Row(
        "black hole, SYN retries 6 (127 s)",
        Bench(_make_spec(), "silence", routed=True),
        Published(0.8, 786, 990, 923, 1317, 1448),
        least_s=7 * 127 + 24,
    ),
    Row(
        "if 10 s connect and read timeouts existed",
        Bench(_make_spec(connector_timeout=10 * NS_PER_S), "silence", routed=True),
        Published(0.8, 49, 93, 100, 108, 109),
    ),
)


def validate_mysqlfailover(trials: int = TRIALS, *, workers: int = 1) -> list[Report]:
    """Run ``trials`` evenly spread phases of each setup, and compare with the reference."""
    if workers <= 1:
        return _make_reports(trials, None)
    with process_pool(workers) as pool:
        return _make_reports(trials, pool)


def _make_reports(trials: int, pool: Executor | None) -> list[Report]:
    reports = [compare(row, run_stratified_trials(row.bench, trials, pool)) for row in ROWS]
    reports += [_compare_false_failovers(outages, trials, pool) for outages in (*OUTAGES, DECK)]
    return [*reports, _compare_talk_detection(trials, pool)]


def compare(row: Row, outcomes: Sequence[Outcome]) -> Report:
    """Compare one row of the table, figure by figure."""
    detected_s = np.sort(
        [outcome.detected_s for outcome in outcomes if outcome.detected_s is not None]
    )
    exits = [outcome.exited for outcome in outcomes]
    figures = [
        _compare_share(
            "exits without failover", row.published.exits_percent, exits, EXITS_WITHIN_POINTS
        ),
        *_compare_extremes(row, detected_s),
        *_compare_means(row, detected_s),
        _compare_quantile("p50", row.published.p50_s, detected_s, 0.5),
        _compare_quantile("p95", row.published.p95_s, detected_s, 0.95),
    ]
    if row.published.over_300_percent is not None:
        over = [outcome.detected_s is not None and outcome.detected_s > 300 for outcome in outcomes]
        figures.append(
            _compare_share(
                "more than 300 s", row.published.over_300_percent, over, EXITS_WITHIN_POINTS
            )
        )
    return Report(f"Detection time: {row.title}", figures=figures)


def _compare_extremes(row: Row, detected_s: np.ndarray[Any, Any]) -> list[Figure]:
    """Compare minimum and maximum, which lie in the outer 5.3 / n of the distribution (99 %).

    The longest detections begin within the few milliseconds of the alive check. Fewer phases than
    in the reference may miss them all, so such a run is not judged by them.
    """
    outermost = -np.log(0.005) / REFERENCE_PHASES
    low, high = (float(q) for q in np.quantile(detected_s, (outermost, 1 - outermost)))
    least, most = float(detected_s[0]), float(detected_s[-1])
    published, enough = row.published, len(detected_s) > 0.9 * REFERENCE_PHASES
    longest = Figure(
        "max",
        published.max_s,
        most,
        _get_tolerance_s(published.max_s),
        sampling=(high, most),
        judged=enough,
    )
    if row.least_s is None:
        sampling = (least, low)
        shortest = Figure(
            "min", published.min_s, least, _get_tolerance_s(published.min_s), sampling=sampling
        )
        return [shortest, longest]
    return [
        Figure("min", published.min_s, least, 0.0, judged=False, note=_ARTEFACT),
        Figure("min, closed form", row.least_s, least, _get_tolerance_s(row.least_s)),
        longest,
    ]


def _get_tolerance_s(real_s: float) -> float:
    return max(WITHIN_S, WITHIN_SHARE * real_s)


def _compare_means(row: Row, detected_s: np.ndarray[Any, Any]) -> list[Figure]:
    mean_s = float(np.mean(detected_s))
    if row.average_s is not None:
        return [
            Figure("mean", row.published.mean_s, mean_s, 0.0, judged=False, note=_ARTEFACT),
            Figure("mean, closed form", row.average_s, mean_s, _get_tolerance_s(row.average_s)),
        ]
    error_s = _Z99 * float(np.std(detected_s)) / REFERENCE_PHASES**0.5
    sampling = (mean_s - error_s, mean_s + error_s)
    return [
        Figure(
            "mean",
            row.published.mean_s,
            mean_s,
            _get_tolerance_s(row.published.mean_s),
            sampling=sampling,
        )
    ]


def _compare_quantile(
    name: str, real_s: float, detected_s: np.ndarray[Any, Any], p: float
) -> Figure:
    error = _Z99 * (p * (1 - p) / REFERENCE_PHASES) ** 0.5
    low, middle, high = (
        float(q) for q in np.quantile(detected_s, (p - error, p, min(p + error, 1.0)))
    )
    return Figure(name, real_s, middle, _get_tolerance_s(real_s), sampling=(low, high))


def _compare_share(
    name: str, real_percent: float, happened: Sequence[bool], within: float
) -> Figure:
    share = sum(happened) / len(happened)
    error = _Z99 * (share * (1 - share) / REFERENCE_PHASES) ** 0.5
    sampling = (100 * (share - error), 100 * (share + error))
    return Figure(name, real_percent, 100 * share, within, "%", sampling)


def _compare_false_failovers(outages: Outages, trials: int, pool: Executor | None) -> Report:
    figures = []
    for lasts_s, percent in outages.false_percent:
        outcomes = run_stratified_trials(outages.bench(lasts_s), max(trials // 4, 20), pool)
        share = sum(outcome.detected_s is not None for outcome in outcomes) / len(outcomes)
        name = f"failover after {lasts_s:g} s"
        allowed = OUTAGES_WITHIN_POINTS + 100 * outages.rounding_share
        figures.append(Figure(name, percent, 100 * share, allowed, "%"))
    return Report(f"False failovers: {outages.title}", figures=figures)


def _compare_talk_detection(trials: int, pool: Executor | None) -> Report:
    """Compare the detection of a killed mysqld with the simulation of 1.5.3."""
    outcomes = run_stratified_trials(Bench(DECK_SPEC, "crash", delay_s=DECK.delay_s), trials, pool)
    detected_s = np.sort(
        [outcome.detected_s for outcome in outcomes if outcome.detected_s is not None]
    )
    minimum_s, mean_s, maximum_s = DECK_DETECTION
    figures = [
        Figure("min", minimum_s, float(detected_s[0]), _get_tolerance_s(minimum_s)),
        Figure("mean", mean_s, float(np.mean(detected_s)), _get_tolerance_s(mean_s)),
        Figure("max", maximum_s, float(detected_s[-1]), _get_tolerance_s(maximum_s)),
    ]
    return Report("Detection time: the talk's 1.5.3 daemon", figures=figures)
