"""Compare when HAProxy marks servers DOWN and UP with measurements (``data/patroni-real``)."""

import csv
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

import pytest

from tests.support.haproxy_worlds import HaproxyWorld

CHECKS: Final[Mapping[str, Mapping[str, object]]] = {
    "http, HAProxy's defaults": {"check": "httpchk", "uri": "/"},
    "http, Patroni's example": {"check": "httpchk", "uri": "/", "inter": "3s"},
    "connect only, HAProxy's defaults": {},
}
TRIALS: Final = 100
FAULT_AT_S: Final = 100.0
EARLY_S: Final = 0.05
LATE_S: Final = 0.2
"""Tolerance for the machine's noise, and for the backlog of a server that was hung."""

Times = tuple[list[float], list[float]]
"""Seconds until the server is marked down, and from its return until it is marked up."""


@cache
def read_measurements(check: str, fault: str) -> Times:
    """Return the measured trials of one kind. A killed server's start-up time varied."""
    file = Path(__file__).parent / "data/patroni-real/haproxy.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["check"] == check]
    downs, ups = (
        [float(row[column]) for row in rows if row["fault"] == fault and row[column]]
        for column in ("down", "up")
    )
    return downs, ups


@cache
def simulate_trials(check: str, fault: str) -> Times:
    """Return simulated trials, with different times from the fault to the return."""
    downs, ups = [], []
    options = {"timeout-check": "5s"} if "Patroni" in check else {}
    for seed in range(TRIALS):
        world = HaproxyWorld(CHECKS[check], options=options, seed=seed)
        process, returned_s = world.ports["a"].process, FAULT_AT_S + 25.0 + seed / TRIALS * 5
        actions = {
            "silent": (lambda world=world: world.cut("a"), lambda world=world: world.cut("a", -1)),
            "killed": (process.stop, lambda process=process: _start(process)),
            "hung": (process.hang, process.end_hang),
        }
        begin, end = actions[fault]
        world.at(FAULT_AT_S, begin)
        world.at(returned_s, end)
        world.run_until(FAULT_AT_S + 60)
        downs += [at_s - FAULT_AT_S for at_s in world.marked("DOWN")]
        ups += [at_s - returned_s for at_s in world.marked("UP")]
    return downs, ups


def _start(process: object) -> None:
    process.enabled = True  # type: ignore[attr-defined]
    process.start()  # type: ignore[attr-defined]


CASES = [(check, fault) for check in CHECKS for fault in ("silent", "killed", "hung")]


@pytest.mark.parametrize(("check", "fault"), CASES)
def test_servers_are_marked_down_at_the_measured_time(check: str, fault: str) -> None:
    """If this fails, clients are routed to a failed server for longer or shorter than measured."""
    (measured_s, _), (model, _) = read_measurements(check, fault), simulate_trials(check, fault)
    assert bool(measured_s) == bool(model)
    if measured_s:
        # With eight trials, require that all are in the model's range and that the medians are
        # close.
        assert min(model) - EARLY_S <= min(measured_s) <= max(measured_s) <= max(model) + LATE_S
        spread_s = max(model) - min(model)
        assert abs(median(measured_s) - median(model)) < 0.45 * spread_s


@pytest.mark.parametrize(("check", "fault"), [case for case in CASES if case[1] != "killed"])
def test_servers_are_marked_up_at_the_measured_time(check: str, fault: str) -> None:
    """If this fails, a returning server gets connections too early or too late."""
    (_, measured_s), (_, model) = read_measurements(check, fault), simulate_trials(check, fault)
    assert bool(measured_s) == bool(model)
    if measured_s:
        assert min(model) - EARLY_S <= min(measured_s) <= max(measured_s) <= max(model) + LATE_S
