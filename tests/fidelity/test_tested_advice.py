"""Check that every change that sengu recommends was tested on the real programs."""

import csv
from itertools import permutations

import pytest

import sengu
from sengu.models.application.clients import CLIENTS
from sengu.models.application.system import (
    APPLICATION,
    propose_client_timeout,
    propose_master_discovery,
)
from tests.validation.real_programs.client_advice import CASES, get_advice
from tests.validation.real_programs.run_sheets import ADVICE, ADVICE_TABLE

DRIVER = {
    key: get_advice(case.text, case.client, case.file).driver.lower() for key, case in CASES.items()
}
DESIGN = """
hosts: {{dc: [a, b, web]}}
{store}: {{shop: [a, b]}}
applications: {{app: {{instances: [web], stores: {{shop: {{resolver: fixed, client: {client}}}}}}}}}
"""


@pytest.mark.parametrize(
    ("store", "client"),
    [(store, name) for name, client_spec in CLIENTS.items() for store in client_spec.drivers],
)
def test_the_setting_recommended_for_each_client_was_tested(store: str, client: str) -> None:
    """If this fails, sengu may recommend an option that the client lacks, or in the wrong unit."""
    design = sengu.parse_design(DESIGN.format(store=store, client=client)).spec
    driver = get_advice(f"URL={store}://app@db1/shop", client).driver.lower()
    tested = [*case.takes for key, case in CASES.items() if DRIVER[key] == driver]
    tested_options = {
        word for text in tested for word in (text, text.replace(": ", "="), *text.split("&"))
    }
    for change in (
        *propose_client_timeout(design, APPLICATION),
        *propose_master_discovery(design, APPLICATION),
    ):
        option = change.text.removeprefix("Set ").removesuffix(" in the clients of app")
        # Two options must have been tested together, in either order.
        orders = permutations(option.rpartition("all hosts, with ")[2].split(" and "))
        assert tested_options.intersection(map("&".join, orders)), change.text


def test_advice_works_only_if_applied_in_full() -> None:
    """If this fails, a real trial failed with the full advice, or worked with only part of it."""
    rows = csv.DictReader(ADVICE_TABLE.read_text(encoding="utf-8").splitlines())
    outcomes = {(row["advice"], row["whole"], row["works"]) for row in rows}
    assert outcomes == {
        (advice, is_full, is_full) for advice in ADVICE for is_full in ("True", "False")
    }
