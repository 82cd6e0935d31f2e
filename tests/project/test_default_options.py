"""Run the installed command as users do: in a terminal, on several processors, with two stores.

No sample size is patched. The reference is the same command with one worker, in a pipe.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.terminal import COLUMNS, run_in_terminal

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs a pseudo-terminal")

SENGU = Path(sys.executable).with_name("sengu")

SITE_CUSTOMIZE = """\
import atexit, os, sys

# Each pytest process has only its share of the processors. A laptop has several.
os.sched_getaffinity = lambda pid: range(2)

@atexit.register
def record_work():
    survey = sys.modules.get("sengu.experiments.outcomes.survey")
    if "--multiprocessing-fork" in sys.orig_argv and survey and survey._RUNNERS._entries:
        open(f"worker-{os.getpid()}", "w").close()
"""

PROGRESS = re.compile(
    r"(?m)^sengu: ((.*, )?about [\d.]+ (s|min|h)( left)?|searching for .*|stage \d+ of \d+: .*)$"
)
"""A pipe has these lines in place of a progress bar and the provisional results."""


def copy_inputs(directory):
    shutil.copytree(Path(__file__).with_name("data"), directory)
    design = (directory / "shop.yaml").read_text()
    (directory / "faster.yaml").write_text(design.replace("interval: 15s", "interval: 5s"))
    return directory


@pytest.mark.parametrize(
    "arguments",
    [
        "shop.yaml --no-fixes",
        "shop.yaml",
        "compare shop.yaml faster.yaml",
        "review shop.yaml",
    ],
)
def test_several_workers_leave_the_screen_of_one(arguments, tmp_path):
    """A user would get a crash, another answer, remains of a progress bar, or broken words."""
    command = [SENGU, *arguments.split(), "--profile", "three-faults.yaml"]
    shared = copy_inputs(tmp_path / "shared")
    (tmp_path / "sitecustomize.py").write_text(SITE_CUSTOMIZE)
    path = os.pathsep.join(filter(None, [str(tmp_path), os.environ.get("PYTHONPATH")]))
    screen = run_in_terminal(command, shared, PYTHONPATH=path)

    alone = copy_inputs(tmp_path / "alone")
    piped = subprocess.check_output(
        [*command, "--workers", "1"],
        cwd=alone,
        env=os.environ | {"COLUMNS": str(COLUMNS), "PYTHONUNBUFFERED": "1"},
        stderr=subprocess.STDOUT,
        encoding="utf-8",
    )
    assert screen.split() == PROGRESS.sub("", piped).split()
    assert len([*shared.glob("worker-*")]) == 2, "one pool must have served the whole command"
    if arguments.startswith("review"):
        assert (shared / "review.html").read_bytes() == (alone / "review.html").read_bytes()
