"""``sengu demo`` answers on one screen, with the fix of ``sengu FILE``, and its next steps work."""

import re
import shlex
from pathlib import Path

import pytest

from sengu import parse_design
from sengu.experiments.cli import demo, main
from sengu.experiments.estimate import annual_tables
from tests.support.paths import ROOT


@pytest.fixture(scope="module")
def _few_trials() -> None:
    """Override this directory's fixture: the screen and the advice must be those of a real run."""


@pytest.fixture(autouse=True)
def in_a_small_terminal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run each test in an empty directory, with 80 columns."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "80")


def test_the_demo_has_the_design_of_the_readme() -> None:
    """If this fails, a newcomer's first two results would be of different designs."""
    assert demo.DESIGN in (ROOT / "README.md").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_demo_fits_one_screen(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the answer would scroll away, or a suggested command would be refused."""
    assert main(["demo", "--workers", "1"]) == 0

    printed = capsys.readouterr().out
    lines = printed.splitlines()
    assert re.search(r"(?s)\nA  .*Changes .*now +with the changes.*split-brain risk", printed)
    assert len(lines) <= 30
    assert max(map(len, lines)) <= 80

    # The first cause is that of the split brain, and the second that of the downtime.
    assert re.search(r"\nA  Two masters .*\n   Cause: nothing stops the old master", printed)
    cause = "Cause: .*web on a cannot reach the master on b"
    assert re.search(rf"\nB  Half of the users .*\n(   .*\n)?   {cause}", printed)

    saved = {path.name for path in demo.OUT.iterdir()}
    assert saved >= {"downtime.png", "incident.png", "demo-design.yaml", "demo-fixed.yaml"}
    assert (demo.OUT / "demo-fixed.yaml").read_text(encoding="utf-8") == demo.FIXED_DESIGN
    assert main(shlex.split(lines[-1])[1:]) == 0


@pytest.mark.slow
def test_the_original_is_simulated_once_and_printed_first(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a newcomer would wait for both designs, or twice for the original."""
    tabulate = annual_tables.tabulate
    simulated = []

    def stop_at_the_fix(task: annual_tables.TableTask, **options: object) -> object:
        simulated.append(task.point.design_name)
        if task.point.design_name == "fixed":
            raise KeyboardInterrupt
        return tabulate(task, **options)

    monkeypatch.setattr(annual_tables, "tabulate", stop_at_the_fix)
    assert main(["demo", "--workers", "1", "--no-cache", "--out", "first"]) == 130

    assert simulated == ["original", "fixed"]
    assert re.search(r"Its average year: downtime \d.*split brain \d", capsys.readouterr().out)
    assert not list(Path("first").glob("*.png"))

    # The interrupted demo is replaced by the next one, even if that has other options.
    assert main(["demo", "--workers", "1", "--years", "5", "--out", "first"]) == 0
    assert "\nA  Two masters" in capsys.readouterr().out


@pytest.mark.slow
def test_the_fix_is_the_advice_of_sengu_file(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the demo would credit `sengu FILE` with other changes, or hide their costs."""
    Path("my-design.yaml").write_text(demo.DESIGN, encoding="utf-8")
    assert main(["my-design.yaml", "--profile", demo.PROFILE, "--save", "new.yaml"]) == 0
    printed = capsys.readouterr().out
    advice = " ".join(printed.split())

    advised = parse_design(Path("new.yaml").read_text(encoding="utf-8"))
    assert advised.spec == parse_design(demo.FIXED_DESIGN).spec

    assert re.findall(r"(?m)^(\d)[* ] ", printed) == ["1", "2", "3", "4", "5"]
    assert "needs 1 more site" in advice and "web's load balancer" in advice
    assert "Cost" not in advice and "Worse" not in advice  # The demo omits no line of costs.
    assert "a command that blocks the master for 5s" in Path("new.yaml").read_text(encoding="utf-8")


@pytest.mark.parametrize(("design", "refuses"), [(demo.DESIGN, False), (demo.FIXED_DESIGN, True)])
def test_only_the_fixed_master_refuses_writes_without_a_replica(
    design: str, refuses: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the demo would name a cost that its fix does not add."""
    Path("design.yaml").write_text(design, encoding="utf-8")
    replicas = parse_design(design).spec.redis["shop"].replicas
    faults = [f"--fault=hang redis@{host} at 60s for 1min" for host in replicas]

    assert main(["inject", "design.yaml", *faults]) == 0
    assert capsys.readouterr().out.startswith("Users were down for ") == refuses
