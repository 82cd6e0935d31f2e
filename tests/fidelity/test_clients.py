"""Test simulated connection pools against real clients after a failover (``data/clients-real``)."""

import pytest

from tests.validation.real_programs.clients import (
    SETTINGS,
    Case,
    compare,
    find_settings_key,
    measured,
)

CASES = measured()


def test_every_measured_setting_is_simulated() -> None:
    """If this fails, a measured client setting is not compared with the model."""
    assert {find_settings_key(case.client, case.setting) for case in CASES} == set(SETTINGS)


@pytest.mark.parametrize(
    "case", [case for case in CASES if case.period_s == 0.5], ids=lambda c: c.name
)
def test_a_client_recovers_as_measured(case: Case) -> None:
    """If this fails, sengu predicts recovery where the real client stays down, or the reverse."""
    fact = compare(case, CASES[case])
    assert fact.holds, fact.text
