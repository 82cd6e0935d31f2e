"""What a Redis master without persistence restarts with (``data/resync-dumps``)."""

import csv
from pathlib import Path

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S

TRIALS = Path(__file__).parent / "data" / "resync-dumps" / "trials.csv"
RESYNC_S, CRASH_S = 3600, 7200


def simulate_kept_share(scenario: str) -> float:
    """Return the writes that survive the crash, as a share of those before the full resync."""
    redis = {"master": "a", "replicas": ["b"], "save": "", "version": "7.0.15", "restart": "1s"}
    document = {
        "hosts": ["a", "b", "c"],
        "redis": {"shop": redis | {"repl-diskless-sync": scenario != "first-master-disk"}},
        "sentinel": {"shop": {"processes": ["c"], "quorum": 1}},
        "applications": {"site": {"instances": ["c"], "stores": {"shop": {"write-rate": "10/s"}}}},
    }
    faults = [f"down b at 60s for {RESYNC_S - 60}s"]
    if scenario == "promoted":
        faults += ["down a at 90min for 1d", f"kill redis@b at {CRASH_S}s"]
    else:
        faults += [f"kill redis@a at {CRASH_S}s"]

    design = sengu.Design.of(document).spec
    trial = run_trial(TrialConfig(design, parse_script(design, faults), (CRASH_S + 600) * NS_PER_S))
    return (CRASH_S - trial.world.stores["shop"].lost_writes / 10) / RESYNC_S


@pytest.mark.parametrize("scenario", ["promoted", "first-master", "first-master-disk"])
def test_a_master_restarts_with_the_dump_of_a_resync_that_reached_its_disk(scenario):
    """The size of a total loss would rest on a dump that the real Redis does not load."""
    with TRIALS.open() as file:
        rows = [row for row in csv.DictReader(file) if row["scenario"] == scenario]
    (measured,) = {int(row["keys_after_restart"]) / int(row["keys_at_resync"]) for row in rows}
    # The simulated resync waits a few minutes for its host to boot.
    assert simulate_kept_share(scenario) == pytest.approx(measured, abs=0.05)
