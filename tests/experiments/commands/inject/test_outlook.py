"""The end of an outage that outlasts its trial."""

import pytest

from sengu.experiments.commands.inject.outlook import TrialOutlook, is_down
from tests.support.short_trials import run_faults

UNMANAGED = """
hosts: {lan: [db1, db2, ops, web]}
mysql: {db: [db1, db2]}
hosts-file: {entries: {db: [db1]}}
applications: {shop: {instances: [web], stores: {db: system}}}
"""
READ_ONLY = UNMANAGED.replace("[db1, db2]}", "{master: db1, slaves: [db2], read-only: yes}}")
MANAGED = READ_ONLY + "orchestrator: {db: [ops]}"


@pytest.mark.parametrize(
    ("design", "fault", "end"),
    [
        (UNMANAGED, "hang db1 at 60s", "until db1 is back"),
        (MANAGED, "down web at 60s", "until web is back"),
        # The server returns read-only.
        (MANAGED, "down db1 at 60s", "until an operator acts"),
        (MANAGED, "down db1 at 60s for 2d", "until an operator acts"),
    ],
)
def test_a_repair_is_promised_only_if_it_helps(design: str, fault: str, end: str) -> None:
    """If this fails, users are told that an outage ends with a repair that does not end it."""
    outlook = TrialOutlook(run_faults(design, fault, until_s=300))
    assert outlook.describe_duration(240, is_down) == f"{end} (4 min in this trial)"
    assert f"the outage lasts {end}." in outlook.describe()


CACHED_NAME = """
hosts: {lan: [pg1, pg2, pg3, web]}
postgresql: {catalog: [pg1, pg2, pg3]}
patroni: {catalog: {postgresql: {use-pg-rewind: yes}}}
endpoint: {catalog: {leads-by: name, ttl: 12h}}
applications: {web: {instances: [web], stores: [catalog]}}
"""


@pytest.mark.parametrize("ttl", ["3h", "12h"])
def test_an_outage_that_a_ttl_ends_needs_no_operator(ttl: str) -> None:
    """If this fails, an outage that outlasts the longer trial passes for an endless one."""
    design = CACHED_NAME.replace("12h", ttl)
    outlook = TrialOutlook(run_faults(design, "down pg1 at 60s", until_s=300))

    assert outlook.describe_duration(240, is_down) == "for more than 4 min (the trial ends first)"
    assert outlook.describe().startswith("The outage also outlasts a trial of 1h.")
    assert not is_down(run_faults(design, "down pg1 at 60s", until_s=13 * 3600).world)


@pytest.mark.parametrize(
    ("other", "end"), [("ops", "until db1 is back"), ("web", "until db1 and web are back")]
)
def test_only_the_needed_repairs_are_named(other: str, end: str) -> None:
    """If this fails, users wait for a host that has no part in the outage."""
    trial = run_faults(UNMANAGED, "hang db1 at 60s", f"down {other} at 60s", until_s=300)
    assert TrialOutlook(trial).describe_duration(240, is_down).startswith(end)
