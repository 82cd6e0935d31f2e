"""A study that has a script goes on with its code, and not without."""

from __future__ import annotations

import html
import re
import shlex
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.study.errors import StudyRefused
from sengu.models.script import code

DESIGN = """\
hosts: {a: east, b: west}
redis: {shop: [a, b]}
applications: {web: {instances: [a, b], stores: [shop]}}
scripts: {own: b}
"""
CODE = "def own(host):\n    yield host.timeout(60)\n"
YEARS = 6


@pytest.fixture
def told(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    ctrl_c_after: Callable[[int], AbstractContextManager[None]],
) -> str:
    """What is said when a study in the directory `kept` is interrupted after 3 years."""
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("my own.py").write_text(CODE)
    study = ["run", "shop.yaml", "--profile", "no-faults", "--years", str(YEARS), "--horizon", "1h"]
    how = ["--workers", "1", "--chunk-runs", "1", "--out", "kept", "--script", "my own.py"]
    with ctrl_c_after(3):
        assert main([*study, *how]) == 130
    # As in a new process, which knows no code yet.
    code._KNOWN.clear()
    return capsys.readouterr().err


def test_it_is_refused_without_its_code_and_goes_on_as_told(
    told: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """Whoever typed what sengu said would have each further year fail, and the study spoilt."""
    assert "3 runs are saved, and `sengu resume kept --script 'my own.py'` continues" in told
    Path("other.py").write_text(f"{CODE}    # another\n")
    for given in ([], ["--script", "other.py"]):
        assert main(["resume", "kept", *given]) == 2
    assert "its code is missing" in (said := capsys.readouterr().err)
    assert "ran with different code from that in other.py" in said
    assert len([*Path("kept/chunks").iterdir()]) == 3
    _, *words = shlex.split(told.split("`")[1])
    assert main(words) == 0
    assert sengu.open_study("kept").tables.runs["status"].tolist() == ["ok"] * YEARS


def test_it_goes_on_from_python(told: str) -> None:
    """A notebook could only end such a study, or fail."""
    with pytest.raises(StudyRefused, match="its code is missing"):
        sengu.resume("kept")
    found = sengu.resume("kept", scripts="my own.py", workers=1)
    assert found.tables.runs["status"].tolist() == ["ok"] * YEARS


@pytest.mark.slow
def test_commands_that_are_printed_carry_the_code(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Who copies a line of a post-mortem or a page would be told that the code is not here."""
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("own.py").write_text(CODE)
    often = "{fault: down, on: hosts, every: 2h, lasts: 60s, source: x}"
    Path("often.yaml").write_text(f"title: often\nfaults: {{down: {often}}}\n")
    short = ["--profile", "often.yaml", "--years", "2", "--horizon", "5h", "--workers", "1"]
    study = ["shop.yaml", *short, "--script", "own.py"]
    assert main(["run", *study, "--out", "kept"]) == 0
    worst = str(sengu.open_study("kept").tables.incidents["id"][0])
    code._KNOWN.clear()
    assert sengu.open_study("kept", scripts="own.py").replay(worst).records
    code._KNOWN.clear()
    assert main(["replay", "kept", worst, "--script", "own.py", "--post-mortem", "it.md"]) == 0
    assert main(["review", *study, "--out", "page.html"]) == 0
    page = html.unescape(re.sub("<[^>]*>", "\n", Path("page.html").read_text("utf-8")))
    text = Path("it.md").read_text("utf-8") + page
    lines = re.findall(r"^sengu (?:replay|shrink|review|inject|faults) .*$", text, re.MULTILINE)
    assert {line.split()[1] for line in lines} == {"replay", "shrink", "review", "inject", "faults"}
    assert all("--script own.py" in line for line in lines)
