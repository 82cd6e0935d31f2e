"""Test the Consul, consul-template and dnsmasq models against a real cluster.

The data are in ``data/consul-real`` and ``data/compressed-years``.
"""

from statistics import fmean

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.name_events import trace_names
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.sim.engine import Engine
from tests.validation.chains.outcomes import Chain, simulate
from tests.validation.chains.years import METRICS, read_chains, read_samples, sum_means
from tests.validation.real_programs.consul import KNOWN_MISSES, SCENARIOS, compare


def run(*faults: str, until_s: float, replication: int = 0) -> EventLog:
    """Run a trial of the measured design, and return its events since the start of the script."""
    trial = run_trial(Chain("consul-5s", faults, until_s).order(replication), trace_names)
    return EventLog(trial.world.trace.records, trial.start_ns)


@pytest.mark.slow
@pytest.mark.parametrize("name", SCENARIOS)
def test_a_scenario_matches_the_measurement(name: str) -> None:
    """If this fails, a quantity that agreed with the real cluster no longer does."""
    assert {(name, quantity.name) for quantity in compare(name) if not quantity.is_hit} <= (
        KNOWN_MISSES
    )


@pytest.mark.parametrize(
    ("name", "trials", "quantities"),
    [
        ("stop-agent", 3, {"dns_drops_s", "own_hosts_drops_s", "own_hosts_right_after_start_s"}),
        ("quorum-lost-long", 1, {"template_ends_s"}),
        ("servers-one-by-one", 10, {"dns_fails_s"}),
    ],
)
def test_a_mechanism_matches_the_measurement(name: str, trials: int, quantities: set[str]) -> None:
    """If this fails, leaving, stale queries or server rotation differ from the real programs."""
    assert quantities <= {quantity.name for quantity in compare(name, trials) if quantity.is_hit}


def test_recovery_from_a_partition_is_as_fast_as_measured() -> None:
    """If this fails, the merge or the re-election takes as long as for a single lost server."""
    means = {
        quantity.name: (fmean(quantity.simulated), fmean(quantity.measured))
        for quantity in compare("cut-90-majority-east", 20)
    }
    for name in ("web2_hosts_right_after_heal_s", "no_leader_after_heal_s"):
        assert means[name][0] == pytest.approx(means[name][1], rel=0.25)


def test_a_client_drops_a_silent_server_when_gossip_does() -> None:
    """If this fails, DNS waits 10 to 40 s for the keepalive; the real agents took 5 to 10 s."""
    outages_s = []
    for server in ("c1", "c2", "c3"):
        log = run(f"down {server} at 1s", until_s=60)
        outages_s += [event.at_s - 1 for event in log.find_all("dns-answer", status="noerror")]
    assert len(outages_s) == 2
    assert all(5 < outage_s < 10 for outage_s in outages_s)


def test_an_update_that_is_forwarded_to_a_silent_leader_blocks_the_agent() -> None:
    """If this fails, a dead Redis is delisted too soon: always right after the election."""
    delays_s = []
    for replication in range(8):
        log = run(
            "down consul-leader at 1s",
            "down redis@redis1 at 1s",
            until_s=70,
            replication=replication,
        )
        elected = log.first("leader-established")
        removed = log.first("synced", entity="consul@redis1", status="critical")
        assert elected is not None and removed is not None
        delays_s.append(removed.at_s - elected.at_s)
    assert max(delays_s) > 10


@pytest.mark.parametrize(("isolated_s", "at_once"), [(50, True), (200, False)])
def test_an_isolated_client_drops_its_servers_slowly(isolated_s: int, at_once: bool) -> None:
    """If this fails, DNS waits for serf's merge after 50 s of isolation, or not after 200 s."""
    log = run(f"isolate app2 at 1s for {isolated_s}s", until_s=isolated_s + 40)
    answered = log.find_all("dns-answer", entity="consul@app2", status="noerror")[-1]
    assert (answered.at_s < isolated_s + 1.5) is at_once


def test_an_agent_that_restarts_while_leaving_is_listed_again() -> None:
    """If this fails, a quick `systemctl restart consul` removes the node for good."""
    log = run("down consul@redis1 at 1s for 1s", until_s=20)
    entries = log.find_all("hosts-entry", entity="hosts@app1")
    assert [event.words["addresses"] for event in entries] == ["", "redis1"]


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_the_engines_agree(engine: Engine) -> None:
    """If this fails, a guard of the recovery mechanisms reads state that is not tracked."""
    faults = "cut east-west at 1s for 20s", "restart consul@c2 at 35s after 15s", "down c3 at 36s"
    chain = Chain("consul-5s", faults, 80)
    fast, other = (run_trial(chain.order(0, name)).world.trace for name in ("fast", engine))
    assert fast.records == other.records


@pytest.mark.slow
def test_the_compressed_years_match_the_measurement() -> None:
    """If this fails, a simulated ten-year total differs from the measured one by over 15 %."""
    years = [simulate(chain, 10) for chain in read_chains("years").values()]
    measured = read_samples("years-measured")
    for metric in METRICS:
        simulated = sum(fmean(getattr(outcome, metric) for outcome in year) for year in years)
        assert sum_means(measured, metric) == pytest.approx(simulated, rel=0.15)
