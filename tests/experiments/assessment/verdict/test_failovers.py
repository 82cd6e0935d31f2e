"""The outage of a failover ends at the repair, and its median does not hide slow trials."""

import re

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.analysis import analyse
from sengu.experiments.assessment.differences.evaluator import TRIALS, FixEvaluator
from sengu.experiments.assessment.verdict.outcome_wording import format_trial_share
from sengu.experiments.simulation.trials.slow_failovers import find_slow_case
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.trials.waits import measure_wait_s
from sengu.experiments.text.outcomes.fault_table import describe_outcome
from tests.support.single_faults import outcome_rows, survey

SLOW_RETRY = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [a, b], stores: {shop: {retry-interval: 10s}}}}
""")
MYSQL_PAIR = parse_design("""
hosts: [db1, db2, ops, web1, web2]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: ops}
consul: {servers: [ops, web1, web2]}
applications:
  shop:
    instances: [web1, web2]
    stores: {orders: {resolver: consul, write-rate: 10/s, connect-timeout: 3s, read-timeout: 10s}}
""")


def judge(design, fault, trials):
    outcomes = survey(design, fault, trials=trials)
    return analyse(FixEvaluator(design, map, outcomes), outcomes, [], None).verdict


def test_the_screen_the_page_and_a_sweep_agree():
    """A second outage when the old master returns would be counted as part of the failover."""
    verdict = judge(SLOW_RETRY, "down a", trials=1)
    (failover,) = verdict.survival.failovers

    assert outcome_rows(SLOW_RETRY, verdict)["a dies"] == "11 s, two masters for 10 s"
    assert describe_outcome(failover.outcome).startswith(
        "11 s, two masters for 10 s; at worst 21 s"
    )
    assert round(measure_wait_s(SLOW_RETRY.spec, no_faults(), 0, 0)) == 11


def test_slow_trials_are_counted():
    """A typical 90 s would hide that many failovers take a quarter of an hour."""
    verdict = judge(MYSQL_PAIR, "down db1", trials=TRIALS)
    cell = outcome_rows(MYSQL_PAIR, verdict)["db1 dies"]
    (failover,) = verdict.survival.failovers

    assert re.match(r"(1\.\d min|\d\d s)", cell)
    assert "two masters" in cell, "a clearly fatal loss has 30 trials"
    assert failover.remark.endswith(" of 30 trials take over 5 min: waiting for a TCP timeout")
    assert f"over 5 min {format_trial_share(failover.slow_trials, 30)}" in cell


@pytest.mark.parametrize(
    ("slow", "trials", "slow_s", "is_reported"),
    [
        (2, 8, 301, True),
        (1, 8, 301, False),
        (2, 8, 300, False),
        (3, 30, 900, True),
        (2, 30, 900, False),
    ],
)
def test_the_slow_case_needs_two_trials_and_a_tenth(slow, trials, slow_s, is_reported):
    """One unlucky trial would raise an alarm, or a frequent delay none."""
    outages_s = [slow_s] * slow + [10] * (trials - slow)
    assert find_slow_case(outages_s) == ((slow, trials, slow_s) if is_reported else None)
