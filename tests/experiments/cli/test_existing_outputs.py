"""An output respects the protection, the mode and the link of the file that it replaces."""

import shlex
import stat
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.results.atomic_write import atomic_replace, atomic_write
from sengu.sim.engine import Kernel

INJECT = "inject shop.yaml --fault 'down a at 5s' --until 10s"
RUN = "run shop.yaml --profile rates.yaml --workers 1 --out results"


@pytest.fixture(autouse=True)
def _write_inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text("hosts: [a, w]\nredis: {db: [a]}\napplications: {web: [w]}")
    Path("rates.yaml").write_text("faults: {crash: {fault: kill, on: redis, mtbf: 2y}}")


def create(name: str, mode: int) -> Path:
    path = Path(name)
    path.parent.mkdir(exist_ok=True)
    path.write_text("mine")
    path.chmod(mode)
    return path


@pytest.mark.parametrize(
    ("command", "name"),
    [
        ("shop.yaml rates.yaml --save new.yaml", "new.yaml"),
        ("faults shop.yaml --csv faults.csv", "faults.csv"),
        ("review shop.yaml --out page.html", "page.html"),
        (f"{INJECT} --timeline trial.png", "trial.png"),
        ("demo --out demo", "demo/downtime.png"),
    ],
)
def test_a_protected_file_is_refused_before_simulating(command, name, capsys, monkeypatch):
    """A user would lose a file that the shell's ``>`` refuses, or wait minutes for the error."""
    monkeypatch.setattr(Kernel, "run_until", lambda *_, **__: pytest.fail("simulated"))
    path = create(name, 0o400)

    assert main(shlex.split(command)) == 2
    assert f"{name}: permission denied" in capsys.readouterr().err
    assert path.read_text() == "mine"


def test_a_protected_study_is_read_but_never_changed(capsys, monkeypatch):
    """More years, or ``--force``, would replace tables that the user has protected."""
    assert main(f"{RUN} --years 1".split()) == 0
    Path("results/runs.parquet").chmod(0o400)
    # Root may write any file, so apply the owner's permissions.
    monkeypatch.setattr("os.access", lambda path, mode: Path(path).stat().st_mode & (mode << 6))

    for options in ("--years 2", "--years 2 --force"):
        assert main(f"{RUN} {options}".split()) == 2
        assert "runs.parquet: permission denied" in capsys.readouterr().err.lower()
    assert main(f"{RUN} --years 1".split()) == 0


@pytest.mark.parametrize("mode", [0o600, 0o664, 0o755])
def test_a_link_and_the_mode_of_its_file_stay(mode):
    """A private file would become readable, even briefly, or the linked file would be stale."""
    target = create("elsewhere/table.csv", mode)
    link = Path("link.csv")
    link.symlink_to(target)

    with atomic_write(link) as temporary:
        temporary.write_text("new")
        assert stat.S_IMODE(temporary.stat().st_mode) == 0o600

    assert link.is_symlink()
    assert target.read_text() == "new"
    assert stat.S_IMODE(target.stat().st_mode) == mode


@pytest.mark.parametrize(("target", "code"), [("new.csv", 0), ("no/new.csv", 2), ("link.csv", 2)])
def test_a_link_to_no_file_creates_it_or_is_refused(target, code):
    """A dangling link would be replaced, or a loop would give a traceback."""
    link = Path("link.csv")
    link.symlink_to(target)

    assert main(shlex.split(f"{INJECT} --repeat 2 --workers 1 --csv link.csv")) == code
    assert link.is_symlink()
    assert link.exists() == (code == 0)


def test_a_link_in_a_study_is_not_followed():
    """A study from somebody else could make sengu overwrite any file."""
    target = create("notes.txt", 0o644)
    link = Path("study-context.json")
    link.symlink_to(target)

    with atomic_replace(link) as temporary:
        temporary.write_text("new")
    assert target.read_text() == "mine"
