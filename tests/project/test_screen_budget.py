"""The first screen has a budget. A new fact replaces an old one, or goes to ``--all``."""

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


def test_the_readme_s_design_takes_at_most_320_words(capsys):
    """A newcomer's first answer would take more than half a minute to read."""
    Path("my-design.yaml").write_text(demo.DESIGN)
    screen = print_screen(capsys, "my-design.yaml", "--profile", demo.PROFILE)
    assert len(screen.split()) <= 320


@pytest.mark.slow
@pytest.mark.parametrize(
    "design",
    [
        pytest.param(
            ROOT / "notebooks/baseline.yaml",
            marks=pytest.mark.xfail(reason="its seven steps and eleven rows take about 550 words"),
        ),
        SCREENS / "tickets.yaml",
        SCREENS / "billing.yaml",
    ],
    ids=lambda path: path.stem,
)
def test_an_ordinary_design_takes_at_most_480_words(design, capsys):
    """The answer for two stores would hide in a screen that nobody reads."""
    shutil.copy(design, design.name)
    screen = print_screen(capsys, design.name)

    assert len(screen.split()) <= 480
    assert len(screen.splitlines()) <= 56
