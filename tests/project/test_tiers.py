"""CI runs every test that is not slow exactly once, whatever the list of long tests says."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.machine import require_program
from tests.support.paths import ROOT
from tests.support.tiers import LIST, Timing, format_list, read_list, select_long

SAMPLE = """
import time
import pytest

@pytest.fixture(scope="module")
def costly(): time.sleep(0.5)

def test_first_user(costly): pass
def test_second_user(costly): pass
def test_new(): pass

@pytest.mark.parametrize("tier", [
    "plain",
    pytest.param("pinned", marks=pytest.mark.quick),
    pytest.param("nightly", marks=pytest.mark.slow),
    pytest.param("repeated", marks=[pytest.mark.slow, pytest.mark.campaign]),
])
def test_listed(tier): pass
"""
CONFTEST = """
from tests.support import tiers
tiers.QUICK_BUDGET_S = 0.4
pytest_plugins = ["tests.support.tiers", "xdist.plugin"]
"""


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A project with a few tests, and a stale list."""
    (tmp_path / "tests").mkdir()
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = quick\n long\n slow\n campaign\n")
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_sample.py").write_text(SAMPLE)
    listed = ["test_sample.py::test_listed", "test_sample.py::test_gone", "test_gone.py::test_new"]
    (tmp_path / LIST).write_text(format_list(listed))
    return tmp_path


def run_pytest(project: Path, *options: str) -> list[str]:
    """Return the names of the tests that pytest prints."""
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    words = [sys.executable, "-m", "pytest", "-q", *options]
    printed = subprocess.check_output(words, cwd=project, env=environment, text=True)
    return re.findall(r"^test_sample.py::(\S+)", printed, re.MULTILINE)


def test_each_test_is_in_one_tier(project: Path) -> None:
    """If this fails, a new, renamed or listed test would run twice, or never."""
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")
    recipes = dict(re.findall(r"^([\w-]+):.*\n\t\$\(BIN\)/pytest (.*)", makefile, re.MULTILINE))
    assert {
        target: run_pytest(project, "--collect-only", *shlex.split(recipes[target]))
        for target in ("test", "long", "slow", "repetitions")
    } == {
        "test": ["test_first_user", "test_second_user", "test_new", "test_listed[pinned]"],
        "long": ["test_listed[plain]"],
        "slow": ["test_listed[nightly]"],
        "repetitions": ["test_listed[repeated]"],
    }


@pytest.mark.skipif(os.name == "nt", reason="needs bash")
@pytest.mark.parametrize(("arguments", "targets"), [([], "test lint long"), (["slow"], "slow")])
def test_ci_runs_both_tiers_and_lint(arguments: list[str], targets: str, tmp_path: Path) -> None:
    """If this fails, a merge would skip lint or the long tests."""
    for program in ("make", "chromium"):  # With a Chromium, the script installs nothing.
        (tmp_path / program).write_text('#!/bin/sh\necho "$@"\n')
        (tmp_path / program).chmod(0o755)
    environment = os.environ | {"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}"}
    words = [require_program("bash"), ROOT / ".ci/run", *arguments]
    assert subprocess.check_output(words, env=environment, text=True).split() == targets.split()


@pytest.mark.skipif(os.name == "nt", reason="needs bash")
def test_ci_runs_the_quick_tests_before_it_installs_anything(tmp_path: Path) -> None:
    """If this fails, CI would not notice that `make test` needs Chromium or its fonts."""
    log = tmp_path / "log"
    scripts = {"make": 'echo make "$@" >> "$LOG"', "apt-get": 'echo "$1" >> "$LOG"', "id": "echo 0"}
    for program, script in scripts.items():
        (tmp_path / program).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / program).chmod(0o755)
    (tmp_path / "dirname").symlink_to(require_program("dirname"))

    environment = {"PATH": str(tmp_path), "LOG": str(log)}
    subprocess.run([require_program("bash"), ROOT / ".ci/run"], env=environment, check=True)
    assert log.read_text().splitlines() == ["make test", "update", "install", "make lint long"]


def test_every_user_of_a_costly_fixture_is_long(project: Path) -> None:
    """If this fails, the cost of a shared fixture would move to the next quick test."""
    run_pytest(project, "-n1", "--record-tiers")
    users = {"test_sample.py::test_first_user", "test_sample.py::test_second_user"}
    assert read_list(project / LIST) == users
    run_pytest(project, "-m", "not long", "--record-tiers")
    assert read_list(project / LIST) == users, "a second pass keeps the earlier timings"


def test_the_cheapest_tests_fill_the_budget() -> None:
    """If this fails, `make test` would exceed its time, or lose a table of many quick cases."""
    timings = {f"a::table[{number}]": Timing(0.1) for number in range(30)}
    timings |= {"a::short": Timing(1.0), "a::longer": Timing(2.0), "a::command": Timing(5.0, True)}
    assert select_long(timings, budget_s=12) == []
    assert select_long(timings, budget_s=10) == ["a::longer"]
    assert select_long(timings, budget_s=8.5) == ["a::short", "a::longer"]
