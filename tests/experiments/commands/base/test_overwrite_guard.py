"""No command or function overwrites its own input, or a directory with user data."""

import shlex
import tempfile
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.cli import main
from sengu.experiments.commands.overview.files import write_draft

FAULT = "kill redis@a at 60s"
QUICK = "--years 1 --horizon 1d --workers 1"


@pytest.fixture(autouse=True)
def workdir(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A working directory with a design, profiles and configuration files."""
    monkeypatch.chdir(tmp_path)
    files = {
        "shop.yaml": sengu.design("sentinel-3-hosts").text,
        "base.yaml": "extends: cloud-2015\ntitle: base\n",
        "ours.yaml": "extends: base.yaml\ntitle: ours\nfaults:\n  crash: {fault: down, on: hosts, "
        "every: 1y, lasts: {law: trace, file: repairs.csv}, source: ours}\n",
        "repairs.csv": "60\n90\n",
        "conf/sentinel.conf": "include timers.conf\n",
        "conf/timers.conf": "sentinel monitor shop 10.0.0.1 6379 2\n",
        "hook.py": "def hook(host):\n    yield host.timeout(1)\n",
    }
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    Path("link.yaml").symlink_to("shop.yaml")
    return tmp_path


def _snapshot() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("plan shop.yaml --out shop.yaml", "is also an input"),
        ("plan link.yaml --out conf/../shop.yaml", "is also an input"),
        ("plan shop.yaml --script hook.py --out hook.py", "is also an input"),
        ("conf/sentinel.conf --out conf/sentinel.conf", "is also an input"),
        ("conf/sentinel.conf --out conf/timers.conf", "is also an input"),
        ("link.yaml --save shop.yaml", "is also an input"),
        ("shop.yaml ours.yaml --save base.yaml", "is also an input"),
        ("conf/sentinel.conf --save conf/timers.conf", "is also an input"),
        ("conf --out both --save both", "is used for two outputs"),
        ("tune conf --patch conf/timers.conf", "is also an input"),
        ("faults deck-redis --against shop.yaml --csv shop.yaml", "is also an input"),
        ("review shop.yaml --profile ours.yaml --out base.yaml", "is also an input"),
        ("faults shop.yaml --profile ours.yaml --csv repairs.csv", "is also an input"),
        (f"inject shop.yaml --fault '{FAULT}' --csv shop.yaml", "is also an input"),
    ],
)
def test_a_command_refuses_before_starting_work(
    words: str, reason: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, one mistyped option would destroy a configuration file or a design."""
    before = _snapshot()
    assert main(shlex.split(words)) == 2
    printed = capsys.readouterr()
    assert printed.out == ""
    assert reason in printed.err.splitlines()[-1]
    assert _snapshot() == before


def test_python_is_guarded_too() -> None:
    """If this fails, a notebook would destroy what the command line protects."""
    before = _snapshot()
    for design in ("shop.yaml", sengu.design("shop.yaml")):
        with pytest.raises(sengu.ArgumentError, match=r"out: shop\.yaml is also an input"):
            sengu.review(design, out="shop.yaml")
    assert _snapshot() == before


def test_report_in_an_input_directory_can_be_rewritten() -> None:
    """If this fails, the same command would work only once."""
    Path("conf/runbook.md").write_text("# earlier\n")
    assert main(["plan", "conf", "--repeat", "1", "--out", "conf/runbook.md"]) == 0
    assert "earlier" not in Path("conf/runbook.md").read_text()


def test_a_stored_study_is_not_overwritten(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, hours of simulation would be lost to a report, or to the demo."""
    assert main(shlex.split(f"run shop.yaml --profile clean-lab {QUICK} --out results")) == 0
    before = _snapshot()
    assert main(["plan", "shop.yaml", "--out", "results/spec.json"]) == 2
    assert main(["demo", "--out", "results"]) == 2
    errors = capsys.readouterr().err
    assert "is part of a stored study" in errors
    assert "contains another complete study" in errors
    assert _snapshot() == before


@pytest.mark.parametrize(
    ("start", "argument"), [(".", "conf"), ("conf", "."), (".", "conf/timers.conf")]
)
def test_draft_is_never_written_to_an_input_directory(
    workdir: Path, monkeypatch: pytest.MonkeyPatch, start: str, argument: str
) -> None:
    """If this fails, Patroni would read the draft as a part of its configuration."""
    monkeypatch.chdir(start)
    (workdir / "temporary").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(workdir / "temporary"))
    path, _ = write_draft(read_deployment([workdir / "conf/timers.conf"]), None, [argument])
    assert Path(path).is_file()
    assert not [*(workdir / "conf").rglob("*.yaml")]
    assert (path == "my-design.yaml") == (start == ".")
