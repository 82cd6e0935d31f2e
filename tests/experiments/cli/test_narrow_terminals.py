"""Tables in narrow terminals: no line overflows, and no number is split."""

import pytest

from sengu.experiments.cli import main
from sengu.experiments.display.number_table import number_table
from sengu.experiments.display.rendering import render_text
from tests.support.parameters import one_in
from tests.support.paths import STORED_STUDIES

STUDY = STORED_STUDIES / "0.1.0a-run-two-designs"


@pytest.mark.parametrize("columns", one_in(3, [60, 80, 100]))
@pytest.mark.parametrize(
    "words",
    [
        ["resume", STUDY.name],
        ["resume", STUDY.name, "--all"],
        ["incidents", STUDY.name],
        ["list"],
    ],
    ids=" ".join,
)
def test_a_table_fits_the_terminal(
    words: list[str],
    columns: int,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a number would be split across lines and misread."""
    monkeypatch.setenv("COLUMNS", str(columns))
    monkeypatch.chdir(STUDY.parent)
    assert main(words) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines and max(map(len, lines)) <= columns
    assert [line for line in lines if line.count("[") != line.count("]")] == []


def test_table_that_cannot_fit_becomes_a_list() -> None:
    """If this fails, a long label would push its numbers off the screen."""
    table = number_table("what matters", ("at low", "at high"))
    table.add_row("profile.faults.vpn-flap.every.mean", "104 [93, 123]", "12 [9, 15]")
    assert render_text([table], width=40).splitlines() == [
        "what matters",
        "profile.faults.vpn-flap.every.mean",
        "  at low     104 [93, 123]",
        "  at high    12 [9, 15]",
    ]
