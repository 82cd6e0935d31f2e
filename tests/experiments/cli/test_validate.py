"""``sengu validate`` in a checkout, and in an installed package."""

from __future__ import annotations

import sys

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.validate import NAMES
from tests.validation.registry import VALIDATIONS


def test_the_command_knows_every_validation() -> None:
    """The command's list of validations would differ from the registry."""
    assert list(VALIDATIONS) == list(NAMES)


def test_without_a_checkout_it_says_what_is_needed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A user without a checkout would get a traceback instead of an explanation."""
    monkeypatch.setitem(sys.modules, "tests.validation.registry", None)
    assert main(["validate", "exact"]) == 2
    assert capsys.readouterr().err == (
        "sengu: validate exact needs a checkout of sengu's repository, because "
        "tests/validation is not installed\n"
    )
    assert main(["validate", "no-such"]) == 2
    assert "choose from redis-sentinel, mysqlfailover" in capsys.readouterr().err
