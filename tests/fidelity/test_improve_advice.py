"""What ``sengu improve`` advises was followed on the real program."""

from __future__ import annotations

import csv

import pytest

import sengu
from sengu.models.application.clients import CLIENTS
from sengu.models.application.system import (
    APPLICATION,
    propose_client_timeout,
    propose_master_discovery,
)
from tests.validation.real_programs.client_advice import CASES, said
from tests.validation.real_programs.run_sheets import ADVICE, ADVICE_TABLE

DRIVER = {key: said(one.text, one.client, one.file).driver.lower() for key, one in CASES.items()}
DESIGN = """
hosts: {{dc: [a, b, web]}}
{store}: {{shop: [a, b]}}
applications: {{app: {{instances: [web], stores: {{shop: {{resolver: fixed, client: {client}}}}}}}}}
"""


@pytest.mark.parametrize(
    ("store", "client"), [(store, name) for name, one in CLIENTS.items() for store in one.drivers]
)
def test_a_client_is_told_what_was_tried_with_it(store: str, client: str) -> None:
    """If this fails, the client has no such option, or takes the number in another unit."""
    design = sengu.parse_design(DESIGN.format(store=store, client=client)).spec
    driver = said(f"URL={store}://app@db1/shop", client).driver.lower()
    tried = [text for key, case in CASES.items() if DRIVER[key] == driver for text in case.takes]
    words = {word for text in tried for word in (text, text.replace(": ", "="), *text.split("&"))}
    for change in (
        *propose_client_timeout(design, APPLICATION),
        *propose_master_discovery(design, APPLICATION),
    ):
        option = change.text.removeprefix("Set ").removesuffix(" in the clients of app")
        assert option.rpartition("all hosts, and ")[2] in words, change.text


def test_advice_works_with_all_that_it_names_and_not_without() -> None:
    """If this fails, somebody has kept a trial in which the advice was in vain."""
    rows = csv.DictReader(ADVICE_TABLE.read_text(encoding="utf-8").splitlines())
    came = {(row["advice"], row["whole"], row["works"]) for row in rows}
    assert came == {(one, whole, whole) for one in ADVICE for whole in ("True", "False")}
