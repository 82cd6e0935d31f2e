"""Virtual environments outside the checkout, and a smoke test of sengu installed in one."""

import os
import subprocess
import sys
import tomllib
from importlib.metadata import distribution
from pathlib import Path
from typing import Final

from packaging.requirements import Requirement

from tests.support.paths import ROOT

VERSION: Final = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]["version"]
PIP: Final = (sys.executable, "-m", "pip")

PROGRAM: Final = """\
import experiments, models, sim  # the user's own
import sengu

if __name__ == "__main__":
    assert (experiments.OWNER, models.OWNER, sim.OWNER) == ("user", "user", "user")
    results = sengu.run("deck-redis", "clean-lab", years=2, workers=2)
    print("years:", len(results.tables.runs), "version:", sengu.__version__)
"""


class Environment:
    """An empty virtual environment in ``place``, without even pip."""

    def __init__(self, place: Path) -> None:
        self.place = place
        run(sys.executable, "-m", "venv", "--without-pip", str(place))
        self.python = next(place.glob("*/python"), place / "Scripts" / "python.exe")
        output = run(self.python, "-c", "import sysconfig; print(sysconfig.get_path('purelib'))")
        self.packages = Path(output.strip())

    def install(self, *requirements: str | Path) -> None:
        """Install packages with pip, from its configured index."""
        run(*PIP, "--python", self.python, "install", "--quiet", "--no-compile", *requirements)

    def link_dependencies(self) -> None:
        """Symlink sengu's declared dependencies, recursively, from the test environment.

        This is an instant substitute for installing them. Undeclared packages stay missing.
        """
        todo, linked = ["sengu"], {"sengu"}
        while todo:
            requirements = [Requirement(text) for text in distribution(todo.pop()).requires or ()]
            for requirement in requirements:
                applies = requirement.marker is None or requirement.marker.evaluate({"extra": ""})
                if applies and requirement.name not in linked:
                    self._link(requirement.name)
                    linked.add(requirement.name)
                    todo.append(requirement.name)

    def _link(self, name: str) -> None:
        package = distribution(name)
        for top in {file.parts[0] for file in package.files or ()} - {"..", "__pycache__"}:
            if not (self.packages / top).exists():
                (self.packages / top).symlink_to(str(package.locate_file(top)))

    def sengu(self, *words: str, folder: Path) -> str:
        """Run the installed command in a directory, and return its output."""
        return run(self.python.with_name("sengu"), *words, folder=folder)


def build_wheel(source: str | Path, place: Path) -> Path:
    """Build a wheel from a checkout, an sdist or a URL, in a directory of its own."""
    folder = place / "wheel"
    run(*PIP, "wheel", "--quiet", "--no-deps", "--wheel-dir", folder, source)
    (wheel,) = folder.glob("*.whl")
    return wheel


def run(*words: str | Path, folder: Path | None = None) -> str:
    """Run a program and return its output. A non-zero exit code fails the test."""
    # Always cache bytecode: there are many short-lived processes.
    excluded = {"PYTHONPATH", "PYTHONDONTWRITEBYTECODE"}
    environment = {name: value for name, value in os.environ.items() if name not in excluded}
    result = subprocess.run(
        [str(word) for word in words],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, f"{' '.join(map(str, words))}\n{result.stdout}\n{result.stderr}"
    return result.stdout


def run_smoke_test(environment: Environment, folder: Path) -> None:
    """Use the installed package as a user would: run, inject, plot, review and import it.

    The user's directory has modules with the same names as sengu's top-level directories.
    """
    for name in ("experiments", "models", "sim"):
        (folder / name).mkdir(parents=True)
        (folder / name / "__init__.py").write_text('OWNER = "user"\n')
    (folder / "program.py").write_text(PROGRAM)

    def sengu(*words: str) -> str:
        return environment.sengu(*words, folder=folder)

    study = ("deck-redis", "--profile", "clean-lab", "--years", "2", "--workers", "1")
    sengu("run", *study, "--out", "results")
    cut = ("--fault", "cut east-west at 60s for 45s")
    sengu("inject", "deck-redis", *cut, "--timeline", "cut.png")
    sengu("plot", "waterfall", "results", "--out", "waterfall.png")
    sengu("review", *study, "--out", "review.html")
    for output in ("cut.png", "waterfall.png", "review.html"):
        assert (folder / output).stat().st_size > 10_000, output
    expected = f"years: 2 version: {VERSION}\n"
    assert run(environment.python, "program.py", folder=folder) == expected
