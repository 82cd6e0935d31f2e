"""A replica whose data is too old for ``cluster-replica-validity-factor`` is not promoted."""

import pytest

from tests.support.short_trials import run_faults

DESIGN = """
hosts: [m1, m2, m3, r1, r2, r3, web]
redis-cluster:
  cache: {cluster-node-timeout: 2s, appendonly: yes, shards: [[m1, r1], [m2, r2], [m3, r3]]}
applications: {shop: [web]}
"""
OPTION = "cluster-replica-validity-factor"


@pytest.mark.parametrize(("factor", "is_blocked"), [(10, True), (0, False)])
def test_the_option_is_named_when_it_blocks_a_failover(factor: int, is_blocked: bool) -> None:
    """The outage would be blamed on a missing shard, without the reason why it stays missing."""
    faults = "down cache-2@m2 at 60s for 45s", "down cache-3@m3 at 60s"
    sets = (f"redis-cluster.cache.{OPTION}={factor}",)
    world = run_faults(DESIGN, *faults, until_s=200, sets=sets).world

    reports = [record for record in world.trace.records if record.event == "unable-to-failover"]
    assert any("cache-3@r3" in str(record) for record in reports) == is_blocked
    assert (OPTION in world.stores["cache-1"].first_master.refusal.reason) == is_blocked
    assert (OPTION in world.managers["cache-3"].obstacle.template) == is_blocked
