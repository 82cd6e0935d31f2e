"""A ``down-after-milliseconds`` below one second, against Redis 7.0.15 (redis issue 8607)."""

import pytest
from scipy.stats import fisher_exact

from sengu.experiments.api.configs import check_design
from sengu.experiments.api.designs import Design
from sengu.experiments.simulation.trials.trial import run_trial
from tests.support.parameters import slow_unless
from tests.validation.chains.outcomes import DATA, Chain, read_trials, simulate

MEASURED = read_trials(DATA / "second-failover.csv")


def count_split_brains(chain: Chain, trials: int) -> int:
    return sum("split-brain" in outcome.harms for outcome in simulate(chain, trials))


@pytest.mark.parametrize("name", slow_unless({"kill-300"}.__contains__, MEASURED))
def test_a_second_failover_is_as_frequent_as_measured(name: str) -> None:
    """If this fails, Sentinel reaches a new master sooner or later than the real one does."""
    chain, measured = MEASURED[name]
    counts = count_split_brains(chain, 30), sum("split-brain" in real.harms for real in measured)
    assert fisher_exact([(count, 30 - count) for count in counts]).pvalue > 0.01


def test_the_leader_waits_only_for_its_next_connection_attempt() -> None:
    """A dead host gets no attempt in the second before the switch, so nobody has to wait.

    If this fails, the order of the events within a tick decides whether the leader waits.
    """
    chain = MEASURED["down-500"][0]._replace(faults=("down a at 1s",))
    for replication in range(10):
        records = run_trial(chain.order(replication)).world.trace.records
        assert sum(record.event == "+promoted-slave" for record in records) == 1


def test_the_last_query_before_a_switch_withdraws_the_old_reports() -> None:
    """Real Sentinels suspected the new master in 10 of 120 failovers, but replaced it in only one.

    If this fails, the peers' reports about the old master always count against the new one.
    """
    chain, suspected, replaced = MEASURED["kill-500"][0], 0, 0
    for replication in range(30):
        records = run_trial(chain.order(replication)).world.trace.records
        suspected += any(record.event == "-sdown" for record in records)
        replaced += sum(record.event == "+promoted-slave" for record in records) > 1
    assert replaced < suspected


@pytest.mark.parametrize(("down_after", "is_short"), [("300ms", True), ("2s", False)])
def test_the_advised_timeout_prevents_it(down_after: str, is_short: bool) -> None:
    """If this fails, ``down-after-too-short`` would demand a longer outage for no benefit."""
    chain = MEASURED["kill-300"][0]
    setting = f"sentinel.shop.down-after-milliseconds={down_after}"
    changed = chain._replace(design=f"{chain.design} --set {setting}", until_s=12)
    assert (count_split_brains(changed, 10) > 0) == is_short
    findings = check_design(Design.of(DATA / "redis-defaults.yaml", [setting]))
    assert ("down-after-too-short" in {finding.rule.name for finding in findings}) == is_short
