"""A file that the user did not name is replaced only if sengu wrote it, and it is unchanged."""

import shlex
from pathlib import Path

import pytest
from PIL import Image

from sengu.experiments.cli import demo, main
from sengu.sim.engine import Kernel

STUDY = "shop.yaml --profile rates.yaml --workers 1 --years 3"
REVIEW = f"review {STUDY} --no-fixes --incidents 0"
PLOT = "plot ccdf results"


@pytest.fixture(autouse=True)
def _write_inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text("hosts: [a, w]\nredis: {db: [a]}\napplications: {web: [w]}")
    Path("rates.yaml").write_text("faults: {crash: {fault: kill, on: redis, mtbf: 30d}}")


def run(command: str) -> int:
    return main(shlex.split(command))


@pytest.mark.parametrize(
    ("command", "name"),
    [
        (REVIEW, "review.html"),
        (PLOT, "ccdf.png"),
        ("demo", "demo-output/demo-design.yaml"),
        ("demo", "demo-output/demo-fixed.yaml"),
        ("demo", "demo-output/incident.png"),
        ("demo --out mine", "mine/downtime.png"),
    ],
)
def test_a_foreign_file_is_refused_before_simulating(command, name, capsys, monkeypatch):
    """A user would lose a file without having named it, or wait minutes for the error."""
    monkeypatch.setattr(Kernel, "run_until", lambda *_, **__: pytest.fail("simulated"))
    path = Path(name)
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"{demo.DESIGN}# mine\n")

    assert run(command) == 2
    assert f"{path} was edited, or not written by sengu" in capsys.readouterr().err
    assert path.read_text().endswith("# mine\n")


@pytest.mark.parametrize(("command", "name"), [(REVIEW, "review.html"), (PLOT, "ccdf.png")])
def test_sengu_replaces_its_own_file_until_it_is_edited(command, name):
    """A command could not be repeated, or would discard the user's edits."""
    assert run(f"run {STUDY} --out results") == 0
    assert run(command) == 0
    assert run(command) == 0

    path = Path(name)
    content = path.read_bytes()
    edited = content[:200] + b"mine" + content[204:]
    path.write_bytes(edited)
    assert run(command) == 2
    assert path.read_bytes() == edited

    assert run(f"{command} --out {name}") == 0
    assert path.read_bytes() != edited


def test_a_sealed_picture_is_a_valid_png():
    """Strict programs would refuse every figure."""
    assert run("inject shop.yaml --fault 'down a at 5s' --until 10s --timeline trial.png") == 0
    with Image.open("trial.png") as image:
        image.verify()


def test_the_demo_keeps_another_study_in_its_default_directory(capsys):
    """Hours of simulation would be lost."""
    assert run(f"run {STUDY} --out demo-output") == 0
    before = Path("demo-output/spec.json").read_bytes()

    assert run("demo") == 2
    assert "demo-output contains another complete study" in capsys.readouterr().err
    assert Path("demo-output/spec.json").read_bytes() == before


def test_a_study_keeps_a_foreign_table(capsys):
    """A user's spreadsheet would be lost because it has the name of a study's table."""
    table = Path("results/sensitivity.csv")
    table.parent.mkdir()
    table.write_text("mine")
    command = f"sensitivity {STUDY} --vary profile.faults.crash.mtbf=20d,40d --out results --force"

    assert run(command) == 2
    assert f"{table} was not written by sengu" in capsys.readouterr().err
    assert table.read_text() == "mine"

    table.unlink()
    assert run(command) == 0
    assert run(command) == 0
