"""Test which of a near and a far replica is promoted, against ``data/elections``."""

import csv
from pathlib import Path
from typing import Final

import pytest
from scipy.stats import fisher_exact

from sengu.experiments.simulation.trials.trial import Trial
from tests.support.short_trials import run_faults

DATA: Final = Path(__file__).parent / "data/elections"
FAULTS: Final = {"kill": "kill redis@first at 10s", "down": "down first at 10s"}
TRIALS: Final = 30


def simulate(fault: str, rate_per_s: int, number: int, *sets: str) -> Trial:
    design = (DATA / "design.yaml").read_text(encoding="utf-8")
    rate = f"applications.web.stores.cache.write-rate={rate_per_s}/s"
    return run_faults(design, FAULTS[fault], until_s=40, sets=(rate, *sets), replication=number)


def find_promoted(trial: Trial) -> str:
    (master,) = trial.world.stores["cache"].writable_masters
    return master.process.host.name


@pytest.mark.parametrize("rate_per_s", [40, 2000])
@pytest.mark.parametrize("fault", FAULTS)
def test_the_far_replica_wins_as_often_as_measured(fault: str, rate_per_s: int) -> None:
    """If this fails, a replica beside the master would seem to keep the master at its site."""
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as file:
        rows = [row for row in csv.DictReader(file) if row["fault"] == fault]
    measured = [row["promoted"] for row in rows if int(row["rate_per_s"]) == rate_per_s]
    simulated = [find_promoted(simulate(fault, rate_per_s, number)) for number in range(TRIALS)]

    assert {*simulated} == {*measured} == {"near", "far"}
    counts = [[hosts.count("near"), hosts.count("far")] for hosts in (measured, simulated)]
    assert fisher_exact(counts).pvalue > 0.01


@pytest.mark.parametrize("number", range(4))
def test_latency_decides_neither_the_winner_nor_the_resync(number: int) -> None:
    """If this fails, 50 µs decide an election, or cost the other replica a full resync."""
    settings = [f"network.between-sites={latency}" for latency in ("50us", "100us", "5ms")]
    trials = [simulate("kill", 2000, number, setting) for setting in settings]

    assert len({find_promoted(trial) for trial in trials}) == 1
    for trial in trials:
        resyncs = [record for record in trial.world.trace.records if record.event == "link-up"]
        assert dict(resyncs[-1].fields)["how"] == "partial-resync"
