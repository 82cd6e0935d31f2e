"""A study with a custom script can be resumed only with the same code."""

import html
import re
import shlex
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.errors import StudyRefused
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
def interruption_message(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    ctrl_c_after: Callable[[int], AbstractContextManager[None]],
) -> str:
    """The stderr of a study in the directory `kept` that is interrupted after 3 years."""
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("my own.py").write_text(CODE)
    study = ["run", "shop.yaml", "--profile", "no-faults", "--years", str(YEARS), "--horizon", "1h"]
    options = ["--workers", "1", "--chunk-runs", "1", "--out", "kept", "--script", "my own.py"]
    with ctrl_c_after(3):
        assert main([*study, *options]) == 130
    # Forget the code, as a new process would.
    code._KNOWN.clear()
    return capsys.readouterr().err


def test_resuming_requires_the_same_code(
    interruption_message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, following the printed command would make every further year fail and spoil the
    study.
    """
    assert (
        "3 runs are saved, and `sengu resume kept --script 'my own.py'` continues"
        in interruption_message
    )
    Path("other.py").write_text(f"{CODE}    # another\n")
    for script_options in ([], ["--script", "other.py"]):
        assert main(["resume", "kept", *script_options]) == 2
    assert "the script's code is missing" in (errors := capsys.readouterr().err)
    assert "ran with different code from that in other.py" in errors
    assert len([*Path("kept/chunks").iterdir()]) == 3
    _, *arguments = shlex.split(interruption_message.split("`")[1])
    assert main(arguments) == 0
    assert sengu.open_study("kept").tables.runs["status"].tolist() == ["ok"] * YEARS


def test_python_can_resume_with_the_code(interruption_message: str) -> None:
    """If this fails, such a study could not be resumed from a notebook."""
    with pytest.raises(StudyRefused, match="the script's code is missing"):
        sengu.resume("kept")
    results = sengu.resume("kept", scripts="my own.py", workers=1)
    assert results.tables.runs["status"].tolist() == ["ok"] * YEARS


@pytest.mark.slow
def test_printed_commands_include_the_script(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a command copied from a post-mortem or a review would fail for lack of the
    script.
    """
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("own.py").write_text(CODE)
    frequent_fault = "{fault: down, on: hosts, every: 200d, lasts: 60s, source: x}"
    Path("often.yaml").write_text(f"title: often\nfaults: {{down: {frequent_fault}}}\n")
    short = ["--profile", "often.yaml", "--years", "2", "--horizon", "500d", "--workers", "1"]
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
