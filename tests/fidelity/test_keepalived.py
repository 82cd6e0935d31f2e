"""An address of keepalived moves, and comes back, as it was measured to (``data/keepalived``)."""

from __future__ import annotations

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
LASTS_S: Final = 8.0
FAULTS: Final = {
    "silent": "isolate lb1 at 10s for 8s",
    "adverts-cut": "cut lb1-lb2 at 10s for 8s",
    "killed": "kill keepalived@lb1 at 10s",
}
SETS: Final = (
    "keepalived.shop-address.track-script={}",
    "keepalived.shop-address.restart=8s",
    "applications.shop.stores.cart.connect-timeout=300ms",
    "applications.shop.stores.cart.read-timeout=300ms",
    "applications.shop.stores.cart.retry-interval=100ms",
)


class Moves(NamedTuple):
    """Seconds until the other host has the address, and without service once that is over."""

    taken_s: list[float]
    unanswered_s: list[float]


@cache
def measured(fault: str) -> Moves:
    """The trials with the real program."""
    file = Path(__file__).parent / "data/keepalived/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["fault"] == fault]
    # Twice the process that sends the advertisements outlived the other one, and said goodbye.
    rows = [row for row in rows if float(row["taken"]) > 1.0]
    return Moves([float(row["taken"]) for row in rows], [float(row["unanswered"]) for row in rows])


@cache
def simulated(fault: str) -> Moves:
    """The same in the model."""
    design = design_of("keepalived-pair", SETS)
    found = Moves([], [])
    for number in range(TRIALS):
        script = parse_script(design, (FAULTS[fault],))
        trial = run_trial(TrialConfig(design, script, from_seconds(90), 0, number))
        records = trial.world.trace.records
        taken = next(one for one in records if one.event == "Entering MASTER STATE")
        found.taken_s.append(to_seconds(taken.time_ns - trial.fault_ns))
        over_ns = trial.fault_ns + from_seconds(LASTS_S)
        down = [one for one in trial.classes if one[0] == "down" and one[2] > over_ns]
        found.unanswered_s.append(
            sum(to_seconds(end - max(begin, over_ns)) for _, begin, end in down)
        )
    return found


@pytest.mark.parametrize("fault", one_in(3, FAULTS))
def test_the_address_moves_when_measured(fault: str) -> None:
    """If this fails, clients are without the address for longer, or less long, than in truth."""
    found, model = measured(fault).taken_s, simulated(fault).taken_s
    assert min(model) - 0.05 < min(found)
    assert max(found) < max(model) + 0.2


@pytest.mark.parametrize("fault", ["silent", "adverts-cut"])
def test_a_healed_path_costs_what_was_measured(fault: str) -> None:
    """If this fails, the model misses that nobody tells the clients, or tells them never."""
    found = [one for one in measured(fault).unanswered_s if one > 10.0]
    model = [one for one in simulated(fault).unanswered_s if one > 10.0]
    assert min(model) - 1.0 < min(found)
    assert max(found) < max(model) + 1.0
    assert 0.2 < len(model) / TRIALS < 0.6
