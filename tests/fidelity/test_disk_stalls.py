"""Stalled disks, compared with real Redis, MySQL and PostgreSQL servers and their managers."""

import json
from typing import Final

import pytest

from tests.support.parameters import slow_unless
from tests.validation.real_programs.disk_stalls import DATA, SCENARIOS, compare, predict

QUICK: Final = ("redis-everysec-short", "mysql-semi-sync-replica-long", "patroni-standby-long")


@pytest.mark.parametrize("name", slow_unless(QUICK.__contains__, SCENARIOS))
def test_the_model_agrees_with_the_real_stalls(name: str) -> None:
    """If this fails, a stall no longer has the measured outage, failover or split brain."""
    assert [str(row) for row in compare(name, predict(name)) if not row.agrees] == []


def test_the_reported_first_result_is_that_of_the_saved_predictions() -> None:
    """If this fails, the predictions or the tolerance were changed after the trials."""
    saved = json.loads((DATA / "predicted.json").read_text(encoding="utf-8"))
    agrees = [row.agrees for name in SCENARIOS for row in compare(name, saved[name])]
    assert (sum(agrees), len(agrees)) == (50, 57)
