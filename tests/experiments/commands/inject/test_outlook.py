"""The end of an outage that outlasts its trial."""

from __future__ import annotations

import pytest

from sengu.experiments.commands.inject.outlook import Outlook, is_down
from tests.support.short_trials import run_faults

UNMANAGED = """
hosts: {lan: [db1, db2, ops, web]}
mysql: {db: [db1, db2]}
hosts-file: {entries: {db: [db1]}}
applications: {shop: {instances: [web], stores: {db: system}}}
"""
MANAGED = UNMANAGED + "orchestrator: {db: [ops]}"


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
    outlook = Outlook(run_faults(design, fault, until_s=300))
    assert outlook.describe_duration(240, is_down) == f"{end} (4 min in this trial)"
    assert f"the outage lasts {end}." in outlook.describe()
