"""Consul's thresholds, deregistration and TTLs, against Consul 1.7.3 and dnsmasq 2.90."""

import csv

import pytest

from tests.support.parameters import slow_unless
from tests.validation.chains.outcomes import DATA, parse_chain, predict
from tests.validation.real_programs.hit_rule import describe, is_hit

with (DATA / "consul-checks.csv").open(encoding="utf-8") as lines:
    MEASURED = [*csv.DictReader(lines)]
SCENARIOS = dict.fromkeys(row["chain"] for row in MEASURED)


@pytest.mark.parametrize(
    "name", slow_unless({"thresholds", "negative-ttl"}.__contains__, SCENARIOS)
)
def test_dns_changes_when_it_did_in_the_lab(name: str) -> None:
    """If this fails, a counter, the reaper or a cache no longer works as in the real programs."""
    rows = [row for row in MEASURED if row["chain"] == name]
    trials = [predict(parse_chain(rows[0]), replication) for replication in range(30)]
    for column in ("down_s", "app1_dns_empty_s", "app1_dns_settled_s"):
        simulated, measured = ([float(row[column]) for row in table] for table in (trials, rows))
        assert is_hit(simulated, measured, 1.0), f"{column}: {describe(simulated, measured)}"
