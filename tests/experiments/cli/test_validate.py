"""``sengu validate`` in a checkout, and in an installed package."""

from __future__ import annotations

import sys
from types import SimpleNamespace

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.validate import NAMES
from tests.validation.real_programs import consul
from tests.validation.registry import VALIDATIONS


def test_the_command_lists_every_validation() -> None:
    """If this fails, the command's list of validations would differ from the registry."""
    assert list(VALIDATIONS) == list(NAMES)


def test_a_missing_checkout_is_explained(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a user without a checkout would get a traceback instead of an explanation."""
    monkeypatch.setitem(sys.modules, "tests.validation.registry", None)
    assert main(["validate", "exact"]) == 2
    assert capsys.readouterr().err == (
        "sengu: validate exact needs a checkout of sengu's repository, because "
        "tests/validation is not installed\n"
    )
    assert main(["validate", "no-such"]) == 2
    assert "choose from redis-sentinel, mysqlfailover" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("misses", "summary", "exit_code"),
    [
        ((), "3 of 3 checks pass.", 0),
        (("listed",), "2 of 3 checks pass, 1 known difference.", 0),
        (("listed", "other"), "1 of 3 checks pass, 1 known difference.", 1),
    ],
)
def test_known_differences_are_counted_separately(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    misses: tuple[str, ...],
    summary: str,
    exit_code: int,
) -> None:
    """If this fails, a known difference from real Consul counts as agreement, or as a failure."""
    quantities = [
        SimpleNamespace(name=name, simulated=[1.0], measured=[1.0], is_hit=name not in misses)
        for name in ("listed", "other", "third")
    ]
    monkeypatch.setattr(consul, "SCENARIOS", {"failover": {}})
    monkeypatch.setattr(consul, "KNOWN_MISSES", {("failover", "listed")})
    monkeypatch.setattr(consul, "compare", lambda name, trials: quantities)
    assert main(["validate", "consul"]) == exit_code
    lines = capsys.readouterr().out.splitlines()
    assert summary in lines
    assert any(line.startswith("  known listed:") for line in lines) == ("listed" in misses)
