"""``python -m tests.validation``: its list of validations, and its verdict."""

import re
from types import SimpleNamespace

import pytest

from tests.support.paths import TESTS
from tests.validation.__main__ import main
from tests.validation.real_programs import consul
from tests.validation.registry import VALIDATIONS


def test_every_validation_is_described() -> None:
    """If this fails, a validation could be discovered only by reading the source."""
    text = (TESTS / "validation/README.md").read_text(encoding="utf-8")
    assert [name for name in VALIDATIONS if f"\n| `{name}` |" not in text] == []


def test_the_quickest_validation_runs(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, `make validate` would end at its start."""
    assert main(["source-rules"]) == 0
    assert re.search(r"\d+ functions compared", capsys.readouterr().out)


def test_an_unknown_name_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a typo would validate nothing, and pass."""
    with pytest.raises(SystemExit, match="2"):
        main(["mysql"])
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
    assert main(["consul"]) == exit_code
    lines = capsys.readouterr().out.splitlines()
    assert summary in lines
    assert any(line.startswith("  known listed:") for line in lines) == ("listed" in misses)
