"""Install sengu as a package, and run its main commands outside the checkout.

The wheel test is marked slow unless `pyproject.toml` has changed. The slow tests
install dependencies from the package registry: the newest versions, and
the lowest versions that `pyproject.toml` allows.
"""

import tomllib
import zipfile
from pathlib import Path

import pytest

from tests.support.deployments import write
from tests.support.nearest import changed_files
from tests.support.parameters import slow_if
from tests.support.rendered_pairs import playbook
from tests.support.virtual_environment import (
    ROOT,
    VERSION,
    Environment,
    build_wheel,
    run,
    run_smoke_test,
)


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The wheel that pip builds from the checkout."""
    return build_wheel(ROOT, tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def repository(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A git repository with the current files of the checkout, committed or not."""
    git_dir = tmp_path_factory.mktemp("repository") / "sengu.git"
    git = ("git", f"--git-dir={git_dir}", f"--work-tree={ROOT}")
    run(*git, "init", "--quiet")
    run(*git, "add", "--all")
    author = ("-c", "user.name=sengu", "-c", "user.email=sengu@localhost")
    run(*git, *author, "commit", "--quiet", "--message", "The checkout as it is")
    return git_dir


def read_checksums(wheel: Path) -> dict[str, int]:
    """Return the names and checksums of a wheel's files, except RECORD, which repeats them."""
    with zipfile.ZipFile(wheel) as files:
        return {
            entry.filename: entry.CRC
            for entry in files.infolist()
            if "RECORD" not in entry.filename
        }


@slow_if("pyproject.toml" not in changed_files())
def test_the_wheel_works_next_to_user_packages(wheel: Path, tmp_path: Path) -> None:
    """An installed command would fail, or sengu's `models` would shadow the user's own."""
    environment = Environment(tmp_path / "environment")
    environment.link_dependencies()
    before = set(environment.packages.iterdir())
    environment.install("--no-deps", wheel)
    added = {path.name for path in set(environment.packages.iterdir()) - before}
    assert added == {"sengu", f"sengu-{VERSION}.dist-info"}
    run_smoke_test(environment, tmp_path / "user")


@pytest.mark.slow
def test_an_sdist_makes_the_same_wheel(wheel: Path, tmp_path: Path) -> None:
    """A build from source would lack some files."""
    builder = Environment(tmp_path / "builder")
    builder.install("hatchling")
    run(builder.python, "-m", "hatchling", "build", "-t", "sdist", "-d", tmp_path, folder=ROOT)
    (sdist,) = tmp_path.glob("*.tar.gz")
    assert read_checksums(build_wheel(sdist, tmp_path)) == read_checksums(wheel)


@pytest.mark.slow
def test_a_git_url_makes_the_same_wheel(wheel: Path, repository: Path, tmp_path: Path) -> None:
    """`pip install git+https://...` would install different files from a checkout."""
    assert read_checksums(build_wheel(f"git+file://{repository}", tmp_path)) == read_checksums(
        wheel
    )


@pytest.mark.slow
def test_a_checkout_needs_no_symbolic_links(wheel: Path, repository: Path, tmp_path: Path) -> None:
    """On Windows, where git writes files instead of links, import and installation would fail."""
    clone = tmp_path / "clone"
    run("git", "clone", "--quiet", "--config", "core.symlinks=false", repository, clone)
    assert (clone / "sengu" / "sim").is_file()
    assert read_checksums(build_wheel(clone, tmp_path)) == read_checksums(wheel)
    environment = Environment(tmp_path / "environment")
    environment.link_dependencies()
    environment.install("--no-deps", "--editable", clone)
    run_smoke_test(environment, tmp_path / "user")


@pytest.mark.slow
def test_the_newest_versions_work(wheel: Path, tmp_path: Path) -> None:
    """Commands would fail with dependencies released after the pins were written."""
    environment = Environment(tmp_path / "environment")
    environment.install(wheel)
    run_smoke_test(environment, tmp_path / "user")


@pytest.mark.slow
def test_the_lowest_versions_work_together(wheel: Path, tmp_path: Path) -> None:
    """Commands would fail with a dependency version that is declared as supported."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    environment = Environment(tmp_path / "environment")
    extras = project["optional-dependencies"]
    requirements = [*project["dependencies"], *extras["dask"], *extras["sensitivity"]]
    environment.install(wheel, *(requirement.replace(">=", "==") for requirement in requirements))
    run_smoke_test(environment, tmp_path / "user")
    # Exercise Jinja's sandbox, the YAML loaders and tree-sitter, with a long script.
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
