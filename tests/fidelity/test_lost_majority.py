"""Patroni's recovery from the loss of etcd's majority (``data/lost-majority``)."""

import csv
from pathlib import Path
from statistics import median

import pytest

from tests.support.people_worlds import OperatorWorld

DATA = Path(__file__).parent / "data" / "lost-majority"
LOST_SERVERS = {"primary-lost": "pg1", "standby-lost": "pg2"}
LOSS_S, RETURN_S, END_S = 60, 7200, 7800
REPLICATIONS = 40
LOOP_WAIT_S = 10.0

# About two standard errors of the difference between the measured and the simulated median.
TOLERANCE_S = 0.3

# The lab's own delays reach half a second; a demotion stops writes for several seconds.
INTERRUPTION_S = 1.0


def read_trials(scenario: str) -> list[dict[str, str]]:
    with (DATA / "trials.csv").open(encoding="utf-8") as file:
        return [row for row in csv.DictReader(file) if row["scenario"] == scenario]


def lose_majority(scenario: str, replication: int = 0) -> OperatorWorld:
    """Return a world just before its lost hosts return."""
    hosts = LOST_SERVERS[scenario], "ops"
    faults = tuple(f"down {host} at {LOSS_S}s for {RETURN_S - LOSS_S}s" for host in hosts)
    world = OperatorWorld(str(DATA / "design.yaml"), faults=faults, replication=replication)
    world.run_until(RETURN_S - 1)
    return world


def simulate_first_write_s(scenario: str, replication: int) -> float:
    """Return the time from the rebuild of etcd to the only promotion."""
    world = lose_majority(scenario, replication)
    ((rebuilt_s, _),) = world.log("rebuilds-cluster")
    (promoted_s,) = (at_s for at_s, fields in world.log("role") if fields["role"] == "primary")
    return promoted_s - rebuilt_s


def list_first_writes_s(scenario: str) -> tuple[list[float], list[float]]:
    """Return the measured and the simulated times."""
    measured_s = [float(row["first_write_s"]) for row in read_trials(scenario)]
    return measured_s, [simulate_first_write_s(scenario, number) for number in range(REPLICATIONS)]


def test_a_standby_is_promoted_as_long_after_the_rebuild_as_measured():
    """The outage of a lost site would end sooner or later than that of a real cluster."""
    measured_s, simulated_s = list_first_writes_s("primary-lost")
    assert median(simulated_s) == pytest.approx(median(measured_s), abs=TOLERANCE_S)


def test_a_demoted_primary_resumes_within_a_cycle():
    """It would wait for its own key to expire. The model's median is late; see the data."""
    for times_s in list_first_writes_s("standby-lost"):
        assert median(times_s) < LOOP_WAIT_S


@pytest.mark.parametrize("scenario", LOST_SERVERS)
def test_the_lost_members_return_without_harm(scenario):
    """The end of a site's outage would cause a failover that a real cluster does not have."""
    world = lose_majority(scenario)
    store = world.world.stores["orders"]
    (primary,) = store.writable_masters
    disconnections = world.log("disconnected")

    world.run_until(END_S)
    recorder = world.close()
    roles = [fields["role"] for at_s, fields in world.log("role") if at_s > RETURN_S]

    assert store.writable_masters == (primary,)
    assert roles == ["standby"]
    assert world.log("disconnected") == disconnections
    assert recorder.split_brains == 0
    for row in read_trials(scenario):
        assert row["accepted_by"] == row["primaries"] == primary.process.host.name
        assert row["streaming"] == "1"
        assert float(row["longest_gap_s"]) < INTERRUPTION_S
        assert float(row["split_brain_s"]) == int(row["lost_after_t0"]) == 0
