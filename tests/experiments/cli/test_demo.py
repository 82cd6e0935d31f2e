"""``sengu demo`` answers on one screen, and its next steps work."""

import re
import shlex
from pathlib import Path

import pytest

from sengu.experiments.cli import demo, main
from tests.support.paths import ROOT


def test_the_demo_has_the_design_of_the_readme() -> None:
    """If this fails, a newcomer's first two results would be of different designs."""
    assert demo.DESIGN in (ROOT / "README.md").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.usefixtures("few_trials")
def test_the_demo_fits_one_screen(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the answer would scroll away, or a suggested command would be refused."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "80")
    assert main(["demo", "--workers", "1"]) == 0
    printed = capsys.readouterr().out
    assert re.search(r"(?s)original.*fixed.*split-brain risk.*Why it fails: .*The fix: ", printed)
    assert "on these faults" not in " ".join(printed.split()), "the table has the annual gain"
    assert len(printed.splitlines()) <= 30 and max(map(len, printed.splitlines())) <= 80
    assert {"downtime.png", "incident.png", "demo-design.yaml"} <= {
        p.name for p in demo.OUT.iterdir()
    }
    assert main(shlex.split(printed.splitlines()[-1])[1:]) == 0
