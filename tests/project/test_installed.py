"""Installed as any other package, sengu does its main job, away from the checkout.

`pyproject.toml` says what goes into the package: if that has changed, the wheel is tried at once,
and otherwise with the slow tests. These take what sengu needs from the package registry: the newest
versions on each Python that is on the path, and together the lowest that `pyproject.toml` admits.
"""

from __future__ import annotations

import subprocess
import tomllib
import zipfile
from pathlib import Path
from typing import Final

import pytest

from tests.support.deployments import write
from tests.support.nearest import changed_files
from tests.support.parameters import slow_if
from tests.support.rendered_pairs import playbook
from tests.support.virtual_environment import ROOT, VERSION, Environment, built, do_main_job, run

PYTHONS: Final = ("python3.11", "python3.12", "python3.13", "python3.14")


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The wheel that pip makes of the checkout."""
    return built(ROOT, tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def repository(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A git repository of the checkout's files as they are now, committed or not."""
    place = tmp_path_factory.mktemp("repository") / "sengu.git"
    git = ("git", f"--git-dir={place}", f"--work-tree={ROOT}")
    run(*git, "init", "--quiet")
    run(*git, "add", "--all")
    author = ("-c", "user.name=sengu", "-c", "user.email=sengu@localhost")
    run(*git, *author, "commit", "--quiet", "--message", "The checkout as it is")
    return place


def contents(wheel: Path) -> dict[str, int]:
    """Names and checksums of a wheel's files, but for the list that has the same in it."""
    with zipfile.ZipFile(wheel) as files:
        return {one.filename: one.CRC for one in files.infolist() if "RECORD" not in one.filename}


@slow_if("pyproject.toml" not in changed_files())
def test_the_wheel_works_beside_folders_of_a_users_own(wheel: Path, tmp_path: Path) -> None:
    """Who installs sengu would find a command that fails, or `models` in place of their own."""
    environment = Environment(tmp_path / "environment")
    environment.link_needs()
    before = set(environment.packages.iterdir())
    environment.install("--no-deps", wheel)
    added = {path.name for path in set(environment.packages.iterdir()) - before}
    assert added == {"sengu", f"sengu-{VERSION}.dist-info"}
    do_main_job(environment, tmp_path / "user")


@pytest.mark.slow
def test_an_sdist_makes_the_same_wheel(wheel: Path, tmp_path: Path) -> None:
    """Who builds from source would get a package without some of its parts."""
    builder = Environment(tmp_path / "builder")
    builder.install("hatchling")
    run(builder.python, "-m", "hatchling", "build", "-t", "sdist", "-d", tmp_path, folder=ROOT)
    (sdist,) = tmp_path.glob("*.tar.gz")
    assert contents(built(sdist, tmp_path)) == contents(wheel)


@pytest.mark.slow
def test_a_git_url_makes_the_same_wheel(wheel: Path, repository: Path, tmp_path: Path) -> None:
    """`pip install git+https://...` would install something else than a checkout does."""
    assert contents(built(f"git+file://{repository}", tmp_path)) == contents(wheel)


@pytest.mark.slow
def test_a_checkout_needs_no_symbolic_links(wheel: Path, repository: Path, tmp_path: Path) -> None:
    """On Windows git writes files in place of links: nothing could be imported or installed."""
    clone = tmp_path / "clone"
    run("git", "clone", "--quiet", "--config", "core.symlinks=false", repository, clone)
    assert (clone / "sengu" / "sim").is_file()
    assert contents(built(clone, tmp_path)) == contents(wheel)
    environment = Environment(tmp_path / "environment")
    environment.link_needs()
    environment.install("--no-deps", "--editable", clone)
    do_main_job(environment, tmp_path / "user")


def can_run(python: str) -> bool:
    """Whether the interpreter is there; a version manager may have names that lead nowhere."""
    try:
        return (
            subprocess.run([python, "--version"], capture_output=True, check=False).returncode == 0
        )
    except FileNotFoundError:
        return False


@pytest.mark.slow
@pytest.mark.parametrize("python", PYTHONS)
def test_the_newest_versions_work(python: str, wheel: Path, tmp_path: Path) -> None:
    """Who installs sengu today, with what was released since the pins were written, is stuck."""
    if not can_run(python):
        pytest.skip(f"there is no {python}")
    environment = Environment(tmp_path / "environment", python)
    environment.install(wheel)
    do_main_job(environment, tmp_path / "user")


@pytest.mark.slow
def test_the_lowest_versions_work_together(wheel: Path, tmp_path: Path) -> None:
    """An old version that sengu calls new enough would stay installed, and commands would fail."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    environment = Environment(tmp_path / "environment")
    extras = project["optional-dependencies"]
    needs = [*project["dependencies"], *extras["dask"], *extras["sensitivity"]]
    environment.install(wheel, *(need.replace(">=", "==") for need in needs))
    do_main_job(environment, tmp_path / "user")
    # Jinja's sandbox, the YAML loaders and tree-sitter, which 0.26.0 crashes on a long script.
    script = (
        "".join(f"X{n}={n}\n" for n in range(400))
        + "echo 'appendonly yes' >> /etc/redis/redis.conf"
    )
    files = playbook("{{ 7 * 1000 }}", "- script: tune.sh") | {"files/tune.sh": script}
    design = environment.sengu("design", ".", folder=write(tmp_path / "repository", files))
    assert "down-after-milliseconds: 7s" in design
    study = ("deck-redis", "--profile", "cloud-2015", "--years", "1", "--horizon", "60d")
    environment.sengu("run", *study, "--dask", "local", folder=tmp_path)
    varied = ("--vary", "sentinel.foo.down-after-milliseconds=1s,60s", "--samples", "4")
    for method in ("morris", "sobol"):
        environment.sengu("sensitivity", *study, *varied, "--method", method, folder=tmp_path)
