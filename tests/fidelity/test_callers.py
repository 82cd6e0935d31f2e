"""Test simulated calls against real HTTP clients with three hosts lines (``data/hosts-real``)."""

from typing import Final

import pytest

from tests.support.caller_trials import find_differences, predict, read_medians

FILES: Final = ("trials.csv", "new.csv", "advice.csv")
KNOWN_DIFFERENCES: Final = {
    # Each retry of a skipped backend fills a whole interval of the measurement.
    ("off-hang", "nginx"): ["slow_s"],
    # A delay of 1 s is at the threshold.
    ("drop", "ruby-advised"): ["slow_s"],
    # curl sometimes reaches the next address in time.
    ("drop", "curl-connect-2s"): ["share_b"],
    ("off", "curl-connect-4s"): ["share_b"],
}
QUICK_SCENARIOS: Final = ("drop", "drop-two", "return", "rewrite")
QUICK_CALLERS: Final = ("curl", "go-keepalive", "nginx", "nginx-default")

CASES: Final = [
    pytest.param(
        file,
        scenario,
        caller,
        marks=() if scenario in QUICK_SCENARIOS and caller in QUICK_CALLERS else pytest.mark.slow,
    )
    for file in FILES
    for scenario, caller in read_medians(file)
]


@pytest.mark.parametrize(("file", "scenario", "caller"), CASES)
def test_a_caller_behaves_as_measured(file: str, scenario: str, caller: str) -> None:
    """If this fails, requests fail, wait or go to another backend than with the real client."""
    predicted, measured = predict(scenario, caller), read_medians(file)[scenario, caller]
    differences = find_differences(scenario, caller, predicted, measured)
    assert differences == KNOWN_DIFFERENCES.get((scenario, caller), []), (predicted, measured)
