"""Test the failover and failback of a keepalived address against ``data/keepalived``."""

import csv
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.parameters import one_in
from tests.support.shipped_specs import design_of

TRIALS: Final = 60
FAULT_DURATION_S: Final = 8.0
FAULTS: Final = {
    "silent": "isolate lb1 at 10s for 8s",
    "adverts-cut": "cut lb1-lb2 at 10s for 8s",
    "killed": "kill keepalived@lb1 at 10s",
}
OVERRIDES: Final = (
    "keepalived.shop-address.track-script={}",
    "keepalived.shop-address.restart=8s",
    "applications.shop.stores.cart.connect-timeout=300ms",
    "applications.shop.stores.cart.read-timeout=300ms",
    "applications.shop.stores.cart.retry-interval=100ms",
)


class Timings(NamedTuple):
    """For each trial, the seconds until the takeover, and those of downtime after the fault."""

    takeover_s: list[float]
    outage_s: list[float]


@cache
def read_measurements(fault: str) -> Timings:
    """Return the measured trials."""
    file = Path(__file__).parent / "data/keepalived/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["fault"] == fault]
    # In two trials the VRRP process outlived its parent, and sent a final advertisement.
    rows = [row for row in rows if float(row["taken"]) > 1.0]
    return Timings(
        [float(row["taken"]) for row in rows], [float(row["unanswered"]) for row in rows]
    )


@cache
def simulate_trials(fault: str) -> Timings:
    """Return the simulated trials."""
    design = design_of("keepalived-pair", OVERRIDES)
    timings = Timings([], [])
    for number in range(TRIALS):
        script = parse_script(design, (FAULTS[fault],))
        trial = run_trial(TrialConfig(design, script, from_seconds(90), 0, number))
        records = trial.world.trace.records
        takeover = next(record for record in records if record.event == "Entering MASTER STATE")
        timings.takeover_s.append(to_seconds(takeover.time_ns - trial.fault_ns))
        fault_end_ns = trial.fault_ns + from_seconds(FAULT_DURATION_S)
        down = [span for span in trial.classes if span[0] == "down" and span[2] > fault_end_ns]
        timings.outage_s.append(
            sum(to_seconds(end - max(begin, fault_end_ns)) for _, begin, end in down)
        )
    return timings


@pytest.mark.parametrize("fault", one_in(3, FAULTS))
def test_the_address_moves_at_the_measured_time(fault: str) -> None:
    """If this fails, the address is unavailable for longer or shorter than measured."""
    measured_s, model = read_measurements(fault).takeover_s, simulate_trials(fault).takeover_s
    assert min(model) - 0.05 < min(measured_s)
    assert max(measured_s) < max(model) + 0.2


@pytest.mark.parametrize("fault", ["silent", "adverts-cut"])
def test_the_outage_after_a_heal_matches_the_measurement(fault: str) -> None:
    """If this fails, clients learn the new MAC address at once after a heal, or never."""
    measured_s = [gap_s for gap_s in read_measurements(fault).outage_s if gap_s > 10.0]
    model = [gap_s for gap_s in simulate_trials(fault).outage_s if gap_s > 10.0]
    assert min(model) - 1.0 < min(measured_s)
    assert max(measured_s) < max(model) + 1.0
    assert 0.2 < len(model) / TRIALS < 0.6
