"""The first screen has a budget. A new fact replaces an old one, or goes to ``--all``.

Never shorten a sentence to meet it; omit a fact.
"""

import shutil
from pathlib import Path

import pytest

from sengu.experiments.cli import demo, main
from tests.support.paths import ROOT

SCREENS = Path(__file__).with_name("screens")


def print_screen(capsys, *arguments):
    assert main(list(arguments)) == 0
    screen = capsys.readouterr().out
    assert "with the changes" in screen
    return screen


@pytest.fixture(autouse=True)
def _use_80_columns(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "80")


def test_the_readme_s_design_takes_at_most_40_lines(capsys):
    """A newcomer's first answer would take more than half a minute to read."""
    Path("my-design.yaml").write_text(demo.DESIGN)
    screen = print_screen(capsys, "my-design.yaml", "--profile", demo.PROFILE)
    assert len(screen.splitlines()) <= 40


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "lines"),
    [
        (SCREENS / "tickets.yaml", 63),
        (SCREENS / "billing.yaml", 57),
        (ROOT / "notebooks/baseline.yaml", 54),
    ],
    ids=["tickets", "billing", "baseline"],
)
def test_a_design_with_two_stores_keeps_its_budget(design, lines, capsys):
    """The answer for two stores would hide in a screen that nobody reads."""
    shutil.copy(design, design.name)
    assert len(print_screen(capsys, design.name).splitlines()) <= lines
