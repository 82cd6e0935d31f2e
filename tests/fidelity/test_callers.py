"""Test simulated calls against real HTTP clients with three hosts lines (``data/hosts-real``)."""

from __future__ import annotations

import pytest

from tests.support.caller_trials import find_differences, predict, read_medians

FILES = ("trials.csv",)


@pytest.mark.parametrize(
    ("file", "scenario", "caller"),
    [(file, *pair) for file in FILES for pair in read_medians(file)],
)
def test_a_caller_behaves_as_measured(file: str, scenario: str, caller: str) -> None:
    """If this fails, requests fail, wait or go to another backend than with the real client."""
    predicted, measured = predict(scenario, caller), read_medians(file)[scenario, caller]
    assert not find_differences(scenario, caller, predicted, measured), (predicted, measured)
