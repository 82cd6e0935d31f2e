"""A cause names an option only if another value of it changes the harm."""

import pytest

import sengu
from sengu.experiments.assessment.causes.attribution import find_responsible_options
from sengu.models.base.system import ProposedChange

ENABLE = "mysql.db.rpl-semi-sync-master-enabled=yes"
WAIT = "mysql.db.rpl-semi-sync-master-timeout=infinite"

DESIGN = sengu.parse_design("""
    hosts: [a, b]
    mysql: {db: {master: a, slaves: [b], rpl-semi-sync-master-timeout: 1min}}
    applications: {web: {instances: [a], stores: [db]}}
""")


@pytest.mark.parametrize(
    ("cure", "is_blamed"),
    [({WAIT}, True), ({ENABLE, WAIT}, False)],
    ids=["it is enough", "its feature is off"],
)
def test_an_option_is_blamed_only_if_it_matters_alone(cure, is_blamed):
    """A finding would blame the timeout of semi-synchronous replication, which is disabled."""

    def harm_with(settings):
        return 0.0 if cure.issubset(settings) else 600.0

    change = ProposedChange("Wait for a replica", (ENABLE, WAIT))
    blamed = find_responsible_options(DESIGN.spec, [change], 600.0, harm_with, overridden=True)
    assert len(blamed) == is_blamed
