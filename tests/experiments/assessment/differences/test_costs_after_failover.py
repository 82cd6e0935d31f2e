"""The faults that are compared after a failover."""

import sengu
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.outcomes.placements import Placement, list_exposed_masters
from sengu.models.base.system import ProposedChange

DESIGN = sengu.parse_design("""
hosts: [h1, h2, h3, h4]
mysql: {db: {master: h1, slaves: [h2, h3], gtid-mode: yes, read-only: yes}}
orchestrator: {db: {hosts: [h4]}}
applications: {web: {instances: [h2], stores: [db]}}
""")
FENCING = ("orchestrator.db.pre-failover-processes=power-off-old-master",)


def test_only_a_master_that_shares_its_host_is_exposed():
    """Every placement would repeat the faults of its master."""
    assert list_exposed_masters(DESIGN.spec, Placement("db", "h2")) == {"mysql@h2"}
    assert list_exposed_masters(DESIGN.spec, Placement("db", "h3")) == set()


def test_fencing_a_crashed_master_can_take_down_the_application():
    """The advice would omit that a crash of mysqld now stops the only web server."""
    change = ProposedChange("Fence", FENCING)
    costs = screen_change(FixEvaluator(DESIGN, map).trials, change, Placement("db", "h2"))
    assert "kill mysql@h2" in {cost.fault for cost in costs if cost.is_serious}
