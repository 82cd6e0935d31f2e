"""Test what progress and long lines leave on the screen of a terminal."""

import shlex
import sys

import pytest

from sengu.experiments.display.terminal import pad_line
from tests.support.terminal import run_in_terminal

PROGRAM = """\
import time
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.display.progress import emit, print_status, show_phase, show_progress
from sengu.experiments.cli.reporting import stream_output

with stream_output():
    emit("before")
    with show_progress(10) as progress:
        progress.show(lambda: "interim\\n" * 40)
        time.sleep(0.3)
        emit("inside", Verbatim("verbatim"))
        with show_phase("nested"):
            print_status("a note")
    emit("after")
"""

needs_terminal = pytest.mark.skipif(sys.platform == "win32", reason="needs a pseudo-terminal")


@needs_terminal
def test_progress_leaves_only_the_output(tmp_path):
    """A tall interim table would stay in the scrollback, or text would be printed into a bar."""
    screen = run_in_terminal([sys.executable, "-c", PROGRAM], tmp_path)
    assert screen.splitlines() == ["before", "inside", "verbatim", "sengu: a note", "after"]


@needs_terminal
def test_redirected_output_is_complete(tmp_path):
    """What a command prints while its bar is shown would be missing from the file."""
    command = shlex.join([sys.executable, "-c", PROGRAM])
    assert run_in_terminal(["sh", "-c", f"{command} > out"], tmp_path) == "sengu: a note"
    assert (tmp_path / "out").read_text().split() == ["before", "inside", "verbatim", "after"]


def test_a_wrapped_command_has_whole_words_and_the_same_arguments():
    """A word would be broken in two, or a copied command would name another file."""
    line = r"""sengu inject 'my  shop.yaml' --fault "down a at 60s" --set=a='b c' my\ file 12 min"""
    for columns in range(20, 90):
        padded = pad_line(line, columns)
        rows = [padded[first : first + columns] for first in range(0, len(padded), columns)]
        assert " ".join(rows).split() == line.split()
        assert shlex.split(padded) == shlex.split(line)
        assert any("12 min" in row for row in rows)
